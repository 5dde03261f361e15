/* SPDX-License-Identifier: Apache-2.0 */
/* The files of an enclave, and the check of a participant's certificate and permissions. */
#ifndef APUS_CONTROL_SECURITY_ENCLAVE_H
#define APUS_CONTROL_SECURITY_ENCLAVE_H

#include "control/security/pem.h"
#include "control/security/rules.h"

/** A handshake message holds a certificate and a permissions file, and has at most this size. */
#define HANDSHAKE_BYTES_MAX ((size_t)256 * 1024)
#define STRENGTH_ADVICE     "use SHA-256, and P-256 or RSA with 2,048 bits"
/** The last second of the year 9999. */
#define END_OF_TIME ((time_t)253402300799)

enum file { IDENTITY_CA, PERMISSIONS_CA, CRL, GOVERNANCE, KEY, CERT, PERMISSIONS, FILES };

extern const char *const file_names[FILES];

struct identity {
	STACK_OF(X509) * chain;
	X509 *certificate;                   /* the first of the chain */
	struct span pem, signed_permissions; /* owned */
	char *subject;
	struct element *permissions;
	const struct element *grant;
	time_t ends[FILES]; /* of the parts of each file that it depends on; 0: there are none */
	time_t end;         /* when the first certificate or the grant expires, */
	const char *ending; /* and the file of that part */
	bool lacks_list;    /* crl.pem has no list from its issuer */
};

/** A file as it was last read. */
struct source {
	uint64_t version;
	struct span text;                 /* owned; empty for the key */
	char problem[APUS_SEC_WHY_BYTES]; /* why it is not in force */
};

struct enclave {
	char *folder, *passphrase_file; /* absolute; the second may be NULL */
	uint32_t domain;
	struct source sources[FILES];
	STACK_OF(X509) * cas[PERMISSIONS_CA + 1];
	STACK_OF(X509_CRL) * lists; /* NULL: there has been no crl.pem */
	EVP_PKEY *private_key;
	EVP_PKEY *latest_key;        /* it may still wait for its certificate */
	bool is_key_exposed;         /* all users can read key.pem */
	struct span governance_text; /* owned */
	struct element *governance_tree;
	struct governance governance;
	struct identity *self;
	char self_problem[APUS_SEC_WHY_BYTES]; /* why the latest credentials are not accepted */
};

/** What enclave_refresh() has found. */
enum change {
	NEW_FILES = 1,
	NEW_TRUST = 2,       /* CAs or lists */
	LESS_TRUST = 4,      /* a CA is gone, or another certificate is revoked */
	NEW_CREDENTIALS = 8, /* our certificate, permissions or grant */
};

/* ---- enclave.c ---- */

/** Returns NULL unless every file is valid. `passphrase_file` may be NULL or empty. */
struct enclave *enclave_load(const char *folder, const char *passphrase_file, uint32_t domain,
			     char *why);
void enclave_free(struct enclave *e);
/** Puts each changed file in force, or notes why it must wait. Returns bits of enum change. */
unsigned int enclave_refresh(struct enclave *e);

/* ---- identity.c ---- */

bool list_is_strong(const X509_CRL *list);
time_t list_end(const X509_CRL *list);
/** The list of this CA that lasts longest, or NULL. */
X509_CRL *list_find(const STACK_OF(X509_CRL) * lists, const X509 *ca);
/** Returns the CA that has signed a document, or NULL. Stores the text in an owned span. */
X509 *document_open(const struct enclave *e, struct span smime, struct span *text_out, char *why);
bool document_signer_is_valid(const struct enclave *e, X509 *signer, char *why);

/** Returns NULL unless the CAs vouch for both parts now. */
struct identity *identity_check(const struct enclave *e, struct span pem, struct span permissions,
				char *why);
bool identity_may_join(const struct enclave *e, const struct identity *id, char *why);
/** A missing or expired list stops new credentials, but ends no session. */
bool identity_has_current_lists(const struct identity *id, char *why);
void identity_free(struct identity *id);
/** Sets the first 6 bytes of a GUID prefix, which depend on the subject (DDS Security 1.1 §9.3.3). */
bool identity_mark_prefix(const struct identity *id, struct apus_prefix *prefix);
/** True if the subjects are equal, also in the encoding that the GUID depends on. */
bool identity_has_same_subject(const struct identity *a, const struct identity *b);
/** Decides on an endpoint by the governance and the grant. */
bool identity_allows(const struct enclave *e, const struct identity *id,
		     const struct apus_sec_endpoint *endpoint, struct topic_rule *rule_out,
		     char *why);
/** The same for a topic, in any partition. */
bool identity_may_use(const struct enclave *e, const struct identity *id, const char *topic,
		      bool as_writer);

#endif
