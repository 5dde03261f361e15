/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces a keystore's CA in two steps, between which the hosts trust both; see authority.h. */
#include "toolkit/common/terminal.h"
#include "tools/keys/authority.h"

#include <string.h>
#include <unistd.h>

#define GOVERNANCE "enclaves/governance.p7s"
#define NEXT_KEY   "private/next.key.pem"
#define NEXT_CERT  "private/next.cert.pem"

struct update {
	const char *shared, *before, *after;
	bool may_differ; /* an enclave may have its own version */
};

static bool update_copy(const char *folder, void *user)
{
	const struct update *u = user;
	const struct path path = path_in(folder, strrchr(u->shared, '/') + 1);
	char *text = exists(path.text) ? load_text(path.text) : NULL;
	const bool is_current = text && strcmp(text, u->after) == 0;
	const bool is_copy = text && strcmp(text, u->before) == 0;

	free(text);
	if (is_copy && !is_current)
		store_text(path.text, u->after);
	if (is_copy || is_current || u->may_differ)
		return true;
	complain_failed("%s is not updated, because it was no copy of %s; change it likewise",
			path.text, u->shared);
	return false;
}

/* Frees `before`, the earlier text of a shared file. */
static bool update_copies(const char *shared, char *before, bool may_differ)
{
	char *after = load_text(shared);
	const bool ok =
		visit_enclaves(update_copy, &(struct update){shared, before, after, may_differ});

	free(before);
	free(after);
	return ok;
}

bool sign_governance(void)
{
	char *before = exists(GOVERNANCE) ? load_text(GOVERNANCE) : NULL;

	sign_document("enclaves/governance.xml", GOVERNANCE);
	return !before || update_copies(GOVERNANCE, before, true);
}

/* Writes behind a symbolic link, so that both roles go on sharing their files. */
static void store_through(const char *path, BIO *contents, mode_t mode)
{
	char real[PATH_MAX];

	if (!contents)
		give_up("write", path);
	store(realpath(path, real) ? real : path, contents, mode);
}

static void copy_key(const char *from, const char *to)
{
	char *text = load_text(from);

	store_through(to, BIO_new_mem_buf(text, -1), 0600);
	explicit_bzero(text, strlen(text));
	free(text);
}

/* A new CA goes last, because other vendors may read only the first. */
static void edit_cas(const char *path, X509 *ca, bool adds)
{
	STACK_OF(X509) *all = load_certificates(path);
	BIO *out = BIO_new(BIO_s_mem());
	bool ok = out != NULL;

	for (int i = 0; ok && i < sk_X509_num(all); i++)
		ok = EVP_PKEY_eq(X509_get0_pubkey(sk_X509_value(all, i)), X509_get0_pubkey(ca)) ==
			     1 ||
		     PEM_write_bio_X509(out, sk_X509_value(all, i));
	if (!ok || (adds && !PEM_write_bio_X509(out, ca)))
		give_up("write", path);
	store_through(path, out, 0644);
	sk_X509_pop_free(all, X509_free);
}

static void create_next(bool is_rsa)
{
	const time_t now = time(NULL);
	char name[64];

	strftime(name, sizeof(name), "Apus CA %F %T", gmtime_r(&now, &(struct tm){0}));
	create_key(NEXT_KEY, is_rsa);
	certify(NEXT_CERT, NEXT_KEY, name, now + CA_DAYS * DAY_SECONDS, true);
}

bool add_ca(bool is_rsa)
{
	char *before[ROLES];
	bool ok = true, is_shared;

	if (exists(role_files[FOR_IDENTITY].previous_key))
		exit(complain_failed("a CA is being replaced already; finish with drop-ca"));
	for (int role = ROLES; role-- > 0;) {
		before[role] = load_text(role_files[role].certificates);
		copy_key(role_files[role].key, role_files[role].previous_key);
	}
	is_shared = strcmp(before[FOR_IDENTITY], before[FOR_PERMISSIONS]) == 0 ||
		    is_same_file(role_files[FOR_IDENTITY].key, role_files[FOR_PERMISSIONS].key);
	for (int role = 0; role < ROLES; role++) {
		X509 *next;

		if (role == 0 || !is_shared)
			create_next(is_rsa);
		next = load_certificate(NEXT_CERT);
		edit_cas(role_files[role].certificates, next, true);
		copy_key(NEXT_KEY, role_files[role].key);
		X509_free(next);
		ok &= update_copies(role_files[role].certificates, before[role], false);
	}
	unlink(NEXT_KEY);
	unlink(NEXT_CERT);
	return (!exists(CRL_FILE) || revoke_enclave(NULL, false)) && ok;
}

static bool has_moved(const char *folder, void *user)
{
	const struct authority *previous = user;
	const struct path path = path_in(folder, "cert.pem");
	X509 *c = load_certificate(path.text);
	char *grant = read_document(path_in(folder, "permissions.p7s").text,
				    previous[FOR_PERMISSIONS].certificate);
	const bool ok =
		is_revoked(c, path.text) || (!grant && !has_issued(&previous[FOR_IDENTITY], c));

	if (!ok)
		complain_failed("%s still needs the previous CA; renew or revoke it first", folder);
	free(grant);
	X509_free(c);
	return ok;
}

bool drop_ca(void)
{
	struct authority previous[ROLES];
	char *before[ROLES];
	bool may_drop, ok = true;

	if (!exists(role_files[FOR_IDENTITY].previous_key))
		exit(complain_failed("there is no previous CA; start with add-ca"));
	for (int role = 0; role < ROLES; role++) {
		previous[role] = authority_load(role, true);
		before[role] = load_text(role_files[role].certificates);
	}
	may_drop = visit_enclaves(has_moved, previous) && sign_governance();
	if (may_drop && exists(CRL_FILE))
		ok = retire_previous_list();
	for (int role = 0; role < ROLES; role++) {
		if (may_drop) {
			edit_cas(role_files[role].certificates, previous[role].certificate, false);
			if (unlink(role_files[role].previous_key) != 0)
				give_up("remove", role_files[role].previous_key);
			ok &= update_copies(role_files[role].certificates, before[role], false);
		} else {
			free(before[role]);
		}
		authority_free(&previous[role]);
	}
	return may_drop && ok;
}
