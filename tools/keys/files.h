/* SPDX-License-Identifier: Apache-2.0 */
/* The files of a keystore. Paths start at the keystore, which is the current directory. Unless a
 * function says otherwise, a failure ends the command with a message. No file is left half written. */
#ifndef APUS_TOOLS_KEYS_FILES_H
#define APUS_TOOLS_KEYS_FILES_H

#include <limits.h>
#include <openssl/pem.h>
#include <sys/types.h>

struct path {
	char text[PATH_MAX];
};

struct path path_in(const char *folder, const char *name);
_Noreturn void give_up(const char *action, const char *path);
/** Returns the text of a file, from malloc(). */
char *load_text(const char *path);
void store_text(const char *path, const char *text);
bool exists(const char *path);
bool is_same_file(const char *a, const char *b);
FILE *open_file(const char *path);
/** Replaces a file in one step, because running programs read it. Frees `contents`. */
void store(const char *path, BIO *contents, mode_t mode);
/** The same, but it returns false with errno set. */
bool try_store(const char *path, BIO *contents, mode_t mode);
/** Links a file of the keystore into an enclave that lacks it. Returns false with errno set. */
bool link_into(const char *folder, const char *shared);

STACK_OF(X509) * load_certificates(const char *path);
/** The first one. */
X509 *load_certificate(const char *path);
EVP_PKEY *load_key(const char *path);
/** Empty if the file does not exist. NULL if it cannot be read or is damaged. */
STACK_OF(X509_CRL) * load_lists(const char *path);

/** Visits every enclave, also behind symbolic links. Returns false if a visit has, or a folder is closed. */
bool visit_enclaves(bool (*visit)(const char *folder, void *user), void *user);

#endif
