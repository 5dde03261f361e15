/* SPDX-License-Identifier: Apache-2.0 */
/* The keystore of scenes with secure=1. The plug-in is linked in, so that its calls are simulated too. */
#ifndef APUS_TESTS_SIM_KEYSTORE_H
#define APUS_TESTS_SIM_KEYSTORE_H

#include <stdint.h>

/** The values of the protect_* keys. The two with origin authentication follow ENCRYPT. */
enum { NONE, SIGN, ENCRYPT };

/** False in a build without DDS Security. */
extern const bool keystore_exists;

/** Creates the keystore, once for all scenes, and makes it the current directory. */
void keystore_create(void);
void keystore_remove(void);
/** Signs the governance of a scene. */
void keystore_govern(int64_t messages, int64_t submessages, int64_t payloads, int64_t discovery);
/** The enclave decides which of two nodes begins their handshake. */
const char *keystore_enclave(int64_t number);
/** What OpenSSL has kept of the heap from keystore_create(). */
int64_t keystore_heap_bytes(void);

#endif
