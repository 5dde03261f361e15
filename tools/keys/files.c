/* SPDX-License-Identifier: Apache-2.0 */
/* Reading and replacing files; see files.h. */
#include "tools/keys/files.h"

#include "toolkit/common/terminal.h"

#include <errno.h>
#include <ftw.h>
#include <openssl/err.h>
#include <string.h>
#include <unistd.h>

_Noreturn void give_up(const char *action, const char *path)
{
	const char *reason = ERR_reason_error_string(ERR_peek_last_error());

	exit(complain_failed("cannot %s %s: %s", action, path, reason ? reason : strerror(errno)));
}

struct path path_in(const char *folder, const char *name)
{
	struct path path;

	if (snprintf(path.text, sizeof(path.text), "%s/%s", folder, name) >= PATH_MAX)
		exit(complain_failed("%s: the path is too long", folder));
	return path;
}

FILE *open_file(const char *path)
{
	FILE *file = fopen(path, "re");

	if (!file)
		give_up("read", path);
	return file;
}

char *load_text(const char *path)
{
	FILE *file = open_file(path);
	char *text = NULL;

	errno = ENODATA;
	if (getdelim(&text, &(size_t){0}, '\0', file) < 0)
		give_up("read", path);
	if (!feof(file))
		exit(complain_failed("%s has a NUL byte; save it as UTF-8", path));
	fclose(file);
	return text;
}

bool exists(const char *path)
{
	return access(path, F_OK) == 0;
}

bool is_same_file(const char *a, const char *b)
{
	char x[PATH_MAX], y[PATH_MAX];

	return realpath(a, x) && realpath(b, y) && strcmp(x, y) == 0;
}

bool try_store(const char *path, BIO *contents, mode_t mode)
{
	char name[PATH_MAX + 16], *at;
	const long bytes = BIO_get_mem_data(contents, &at);
	int fd;
	bool ok;

	snprintf(name, sizeof(name), "%s.new-XXXXXX", path);
	fd = mkstemp(name);
	ok = fd >= 0 && write(fd, at, (size_t)bytes) == bytes && fchmod(fd, mode) == 0;
	ok = fd >= 0 && close(fd) == 0 && ok && rename(name, path) == 0;
	if (!ok && fd >= 0)
		unlink(name);
	BIO_free(contents);
	return ok;
}

void store(const char *path, BIO *contents, mode_t mode)
{
	ERR_clear_error();
	if (!try_store(path, contents, mode))
		give_up("write", path);
}

void store_text(const char *path, const char *text)
{
	BIO *contents = BIO_new_mem_buf(text, -1);

	if (!contents)
		give_up("write", path);
	store(path, contents, 0644);
}

static void *loaded(void *object, FILE *file, const char *path)
{
	if (!object)
		give_up("parse", path);
	fclose(file);
	return object;
}

X509 *load_certificate(const char *path)
{
	FILE *file = open_file(path);

	return loaded(PEM_read_X509(file, NULL, NULL, NULL), file, path);
}

EVP_PKEY *load_key(const char *path)
{
	FILE *file = open_file(path);

	return loaded(PEM_read_PrivateKey(file, NULL, NULL, NULL), file, path);
}

/* The link is relative, so the keystore can move. */
bool link_into(const char *folder, const char *shared)
{
	struct path target = path_in("..", shared);

	for (const char *slash = folder; (slash = strchr(slash + 1, '/'));)
		target = path_in("..", target.text);
	return !exists(shared) ||
	       symlink(target.text, path_in(folder, strrchr(shared, '/') + 1).text) == 0 ||
	       errno == EEXIST;
}

static bool is_at_end(void)
{
	const bool is_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;

	ERR_clear_error();
	errno = EBADMSG;
	return is_end;
}

STACK_OF(X509) * load_certificates(const char *path)
{
	STACK_OF(X509) *all = sk_X509_new_null();
	FILE *file = open_file(path);

	for (X509 *c; all && (c = PEM_read_X509(file, NULL, NULL, NULL));)
		if (!sk_X509_push(all, c))
			give_up("parse", path);
	return loaded(is_at_end() && sk_X509_num(all) > 0 ? all : NULL, file, path);
}

STACK_OF(X509_CRL) * load_lists(const char *path)
{
	FILE *file = fopen(path, "re");
	STACK_OF(X509_CRL) *all = file || errno == ENOENT ? sk_X509_CRL_new_null() : NULL;

	if (!file)
		return all;
	for (X509_CRL *list; all && (list = PEM_read_X509_CRL(file, NULL, NULL, NULL));)
		if (!sk_X509_CRL_push(all, list))
			give_up("parse", path);
	fclose(file);
	if (is_at_end() && sk_X509_CRL_num(all) > 0)
		return all;
	sk_X509_CRL_pop_free(all, X509_CRL_free);
	return NULL;
}

/* nftw() passes no argument to its callback. */
static struct walk {
	bool (*visit)(const char *folder, void *user);
	void *user;
	bool ok;
} walk;

static int visit_entry(const char *path, const struct stat *, int kind, struct FTW *)
{
	if (kind == FTW_DNR || kind == FTW_NS) {
		complain_failed("%s cannot be read, and stays as it is", path);
		walk.ok = false;
	} else if (kind == FTW_D && exists(path_in(path, "cert.pem").text)) {
		walk.ok &= walk.visit(path, walk.user);
	}
	return 0;
}

bool visit_enclaves(bool (*visit)(const char *folder, void *user), void *user)
{
	walk = (struct walk){visit, user, true};
	if (nftw("enclaves", visit_entry, 16, 0) != 0)
		give_up("read", "enclaves");
	walk.user = NULL;
	return walk.ok;
}
