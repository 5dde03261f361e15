/* SPDX-License-Identifier: Apache-2.0 */
/* The files that a certificate authority issues. Paths and failures are as in files.h. */
#ifndef APUS_TOOLS_KEYS_AUTHORITY_H
#define APUS_TOOLS_KEYS_AUTHORITY_H

#include "tools/keys/files.h"

#include <time.h>

#define DAY_SECONDS ((time_t)86400)
#define CA_DAYS     10950
#define CRL_FILE    "public/crl.pem"

enum role { FOR_IDENTITY, FOR_PERMISSIONS, ROLES };

/** While a CA is being replaced, `certificates` holds both, and `previous_key` exists. */
extern const struct role_files {
	const char *certificates, *key, *previous_key;
} role_files[ROLES];

struct authority {
	X509 *certificate;
	EVP_PKEY *key;
};

/* ---- authority.c ---- */

struct authority authority_load(enum role role, bool is_previous);
void authority_free(struct authority *ca);
bool has_issued(const struct authority *ca, X509 *certificate);

void create_key(const char *path, bool is_rsa);
void print_request(const char *key_path);
/** Returns the public key of a signing request that is authentic and strong enough. */
EVP_PKEY *read_request(const char *path);
/** Returns a private key, or NULL if it is absent, has a passphrase or is a URI. */
EVP_PKEY *try_key(const char *path);
/** The identity CA signs the certificate, unless it is the CA's own. With `name` NULL, the
 *  certificate at `path` is renewed, and then `key` may be NULL for the same key. */
void certify_key(const char *path, EVP_PKEY *key, const char *name, time_t end, bool is_ca);
void certify(const char *path, const char *key_path, const char *name, time_t end, bool is_ca);
void sign_document(const char *xml_path, const char *signed_path);
/** Returns a signed document's text, from malloc(). NULL if it is damaged, or if `signer` is given
 *  and has not signed it. */
char *read_document(const char *path, X509 *signer);
/** Returns the place behind the next <not_after> that is outside a comment, or NULL. */
const char *next_end_date(const char *xml);

/* ---- revocation.c ---- */

/** Revokes the earlier certificates of an enclave, and the present one unless it is to stay. With
 *  `folder` NULL, only gives each CA a list. Returns false after naming what it has left undone. */
bool revoke_enclave(const char *folder, bool keeps_present);
/** Takes the previous CA's list out of each crl.pem. Returns as above. */
bool retire_previous_list(void);
/** True if the keystore's list, or the list beside the file, has a certificate of that file. */
bool is_revoked(X509 *certificate, const char *path);
/** True if this keystore has revoked the holder of a key, under any name. */
bool is_revoked_key(const EVP_PKEY *key);

/* ---- rotation.c and list.c ---- */

/** These return false after naming the enclaves that they could not update. */
bool add_ca(bool is_rsa);
bool drop_ca(void);
bool sign_governance(void);
/** Prints when each certificate, grant and list under a folder expires. */
void list_folder(const char *folder);

#endif
