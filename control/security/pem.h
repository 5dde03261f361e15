/* SPDX-License-Identifier: Apache-2.0 */
/* Certificates, revocation lists and private keys, from the text of their files. */
#ifndef APUS_CONTROL_SECURITY_PEM_H
#define APUS_CONTROL_SECURITY_PEM_H

#include "control/security/common.h"

#include <openssl/x509.h>

BIO *reader_of(struct span text);
struct span contents_of(BIO *memory);
time_t time_of(const ASN1_TIME *date);
/** A name in the format of RFC 2253, from malloc(); NULL if it is empty. */
char *name_text(const X509_NAME *name);

/** These return NULL if the text holds no such item, or a damaged one. */
STACK_OF(X509) * pem_certificates(struct span text);
STACK_OF(X509_CRL) * pem_lists(struct span text);
/** `text` is PEM, or the URI of a key for an OpenSSL provider. */
EVP_PKEY *pem_private_key(struct span text, struct span passphrase);

#endif
