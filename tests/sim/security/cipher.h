/* SPDX-License-Identifier: Apache-2.0 */
/* Makes DDS Security repeatable on the virtual kernel, and lets the observer of the network decrypt. */
#ifndef APUS_TESTS_SIM_CIPHER_H
#define APUS_TESTS_SIM_CIPHER_H

#include <stddef.h>
#include <stdint.h>

/** Restarts the random numbers of OpenSSL. */
void cipher_seed(uint64_t seed);
/** Checks a text against its CryptoHeader and tag, and decrypts it in place. False for a key that
 *  no participant has sent, such as that of the key exchange. */
bool cipher_open(const uint8_t *header, uint8_t *text, size_t bytes, const uint8_t *tag);

#endif
