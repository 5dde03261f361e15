/* SPDX-License-Identifier: Apache-2.0 */
/* The signatures and the key agreement of the handshake, from OpenSSL. */
#ifndef APUS_CONTROL_SECURITY_PUBLIC_KEY_H
#define APUS_CONTROL_SECURITY_PUBLIC_KEY_H

#include "control/security/common.h"

#include <openssl/evp.h>

#define AGREEMENT_ECDH      "ECDH+prime256v1-CEUM"
#define AGREEMENT_MODP      "DH+MODP-2048-256"
#define SIGNATURE_BYTES_MAX 1024

const char *signature_algorithm(const EVP_PKEY *key);
/** Returns the signature's length, or 0. */
size_t signature_make(EVP_PKEY *key, struct span text, uint8_t out[SIGNATURE_BYTES_MAX]);
bool signature_is_valid(EVP_PKEY *key, struct span text, struct span signature);

/** Generates a key for one handshake, and stores its public value in an owned span. */
EVP_PKEY *agreement_begin(bool is_modp, struct span *public_out);
/** Validates the peer's public value, and stores the SHA-256 of the shared secret. */
bool agreement_finish(EVP_PKEY *own, struct span theirs, uint8_t *secret_out);

#endif
