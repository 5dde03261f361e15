/* SPDX-License-Identifier: Apache-2.0 */
/* The files of an enclave, and the check of a participant's certificate and permissions. */
#ifndef APUS_CONTROL_SECURITY_ENCLAVE_H
#define APUS_CONTROL_SECURITY_ENCLAVE_H

#include "control/security/rules.h"

#include <openssl/x509.h>

/** A handshake message holds a certificate and a permissions file, and has at most this size. */
#define HANDSHAKE_BYTES_MAX ((size_t)256 * 1024)

struct identity {
	X509 *certificate;
	struct span pem, signed_permissions; /* owned */
	char *subject;
	struct element *permissions;
	const struct element *grant;
	time_t end;         /* when the first part expires, */
	const char *ending; /* and the file of that part */
};

struct enclave {
	uint32_t domain;
	X509_STORE *identity_ca;
	X509 *permissions_ca;
	uint8_t trust_hash[32]; /* of the two CAs and the revocation list */
	bool has_crl;
	EVP_PKEY *private_key;
	bool is_key_exposed;         /* all users can read key.pem */
	struct span governance_text; /* owned */
	struct element *governance_tree;
	struct governance governance;
	struct identity *self;
};

struct enclave *enclave_load(const char *folder, uint32_t domain, char *why);
void enclave_free(struct enclave *e);
/** A number that changes when a file of the enclave does. */
uint64_t enclave_version(const char *folder);

/** Returns NULL unless the CAs vouch for both parts now, and their subject may join the domain. */
struct identity *identity_check(const struct enclave *e, struct span pem, struct span permissions,
				char *why);
void identity_free(struct identity *id);
/** Sets the first 6 bytes of a GUID prefix, which depend on the subject (DDS Security 1.1 §9.3.3). */
bool identity_mark_prefix(const struct identity *id, struct apus_prefix *prefix);

#endif
