/* SPDX-License-Identifier: Apache-2.0 */
/* The files that a certificate authority issues. Paths start at the keystore, which is the current
 * directory. A failure ends the command with a message, and no file is left half written. */
#ifndef APUS_TOOLS_KEYS_AUTHORITY_H
#define APUS_TOOLS_KEYS_AUTHORITY_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <time.h>

#define DAY_SECONDS ((time_t)86400)
#define CRL_FILE    "public/crl.pem"

struct path {
	char text[PATH_MAX];
};

struct path path_in(const char *folder, const char *name);
_Noreturn void give_up(const char *action, const char *path);
/** Returns the text of a file, from malloc(). */
char *load_text(const char *path);
void store_text(const char *path, const char *text);

void create_key(const char *path, bool is_rsa);
/** The identity CA signs the certificate, unless it is the CA's own. With `name` NULL, the
 *  certificate at `path` is renewed. */
void certify(const char *path, const char *key_path, const char *name, time_t end, bool is_ca);
void sign_document(const char *xml_path, const char *signed_path);
/** Revokes all certificates in a file. */
void revoke_certificates(const char *path);
time_t certificate_end(const char *path, bool *is_revoked_out);

#endif
