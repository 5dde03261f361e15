/* SPDX-License-Identifier: Apache-2.0 */
/* Loads each file of an enclave by itself, so that a file that must wait delays no other. */
#include "control/security/enclave.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <openssl/err.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_BYTES_MAX ((off_t)4 << 20)
/* Room in a handshake message for all but the certificate and the permissions. */
#define HANDSHAKE_REST_BYTES 8192

const char *const file_names[FILES] = {"identity_ca.cert.pem",
				       "permissions_ca.cert.pem",
				       "crl.pem",
				       "governance.p7s",
				       "key.pem",
				       "cert.pem",
				       "permissions.p7s"};

/* ---- files ---- */

static void wipe(struct span *owned)
{
	if (owned->at)
		explicit_bzero((void *)owned->at, owned->bytes);
	free((void *)owned->at);
	*owned = (struct span){0};
}

static bool read_file(const char *path, struct span *out, char *why)
{
	const char *name = strrchr(path, '/') + 1;
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	struct stat info;
	bool ok;

	if (fd < 0)
		return FAIL(why, "cannot read %s: %s", name, strerror(errno));
	ok = fstat(fd, &info) == 0 && info.st_size > 0 && info.st_size <= FILE_BYTES_MAX;
	if (ok) {
		*out = (struct span){malloc((size_t)info.st_size), (size_t)info.st_size};
		ok = out->at && read(fd, (void *)out->at, out->bytes) == info.st_size;
	}
	close(fd);
	if (!ok)
		wipe(out);
	return ok || FAIL(why, "%s must be a file of 1 byte to 4 MiB", name);
}

static uint64_t version_of(const char *path)
{
	struct stat info;

	if (!path || stat(path, &info) != 0)
		return 1;
	return info.st_ino + (uint64_t)info.st_size +
	       (uint64_t)info.st_ctim.tv_sec * APUS_NS_PER_SEC + (uint64_t)info.st_ctim.tv_nsec;
}

/* Returns true if a file has new contents. A file that cannot be read is tried at each call. */
static bool read_source(struct enclave *e, enum file file, uint64_t version, unsigned int *changes)
{
	struct source *source = &e->sources[file];
	char path[PATH_MAX], why[APUS_SEC_WHY_BYTES] = "";
	struct stat info;

	snprintf(path, sizeof(path), "%s/key.p11", e->folder); /* ROS 2's name for a key's URI */
	if (file != KEY || access(path, F_OK) != 0)
		snprintf(path, sizeof(path), "%s/%s", e->folder, file_names[file]);
	version += version_of(path);
	if (version == source->version)
		return false;
	wipe(&source->text);
	source->version = 0;
	if (file == CRL && lstat(path, &info) != 0 && errno == ENOENT) {
		if (e->lists)
			explain(why,
				"crl.pem is gone, and admitting revoked peers again needs a restart");
	} else if (read_file(path, &source->text, why)) {
		source->version = version;
		if (file == KEY)
			e->is_key_exposed = stat(path, &info) == 0 && (info.st_mode & S_IROTH) &&
					    memmem(source->text.at, source->text.bytes, "PRIVATE",
						   strlen("PRIVATE"));
	}
	if (source->version || strcmp(why, source->problem) != 0)
		*changes |= NEW_FILES;
	explain(source->problem, "%s", why);
	return source->version != 0;
}

/* ---- CAs and lists ---- */

static bool has_certificate(const STACK_OF(X509) * all, const X509 *c)
{
	for (int i = 0; i < sk_X509_num(all); i++)
		if (X509_cmp(sk_X509_value(all, i), c) == 0)
			return true;
	return false;
}

static unsigned int take_cas(struct enclave *e, enum file file)
{
	STACK_OF(X509) *cas = pem_certificates(e->sources[file].text);
	unsigned int changes = NEW_TRUST;

	if (!cas) {
		explain(e->sources[file].problem, "%s holds no PEM certificate, or a damaged one",
			file_names[file]);
		return 0;
	}
	for (int i = 0; i < sk_X509_num(e->cas[file]); i++)
		if (!has_certificate(cas, sk_X509_value(e->cas[file], i)))
			changes |= LESS_TRUST;
	sk_X509_pop_free(e->cas[file], X509_free);
	e->cas[file] = cas;
	return changes;
}

/* True if a list revokes a certificate that none of the others does. */
static bool revokes_more(X509_CRL *list, const STACK_OF(X509_CRL) * others)
{
	const STACK_OF(X509_REVOKED) *entries = X509_CRL_get_REVOKED(list);
	bool is_known = true;

	for (int i = 0; is_known && i < sk_X509_REVOKED_num(entries); i++) {
		const ASN1_INTEGER *serial =
			X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(entries, i));

		is_known = false;
		for (int k = 0; !is_known && k < sk_X509_CRL_num(others); k++)
			is_known = X509_CRL_cmp(sk_X509_CRL_value(others, k), list) == 0 &&
				   X509_CRL_get0_by_serial(sk_X509_CRL_value(others, k), NULL,
							   serial) == 1;
	}
	return !is_known;
}

/* Only a later list of the same CA takes a revocation back. A stale copy of the file does not. */
static void carry_lists(struct enclave *e, STACK_OF(X509_CRL) * lists, const STACK_OF(X509) * cas)
{
	for (int i = 0; i < sk_X509_num(cas); i++) {
		X509_CRL *old = list_find(e->lists, sk_X509_value(cas, i));
		const X509_CRL *next = old ? list_find(lists, sk_X509_value(cas, i)) : NULL;

		if (!old || (next && (!revokes_more(old, lists) ||
				      ASN1_TIME_compare(X509_CRL_get0_lastUpdate(next),
							X509_CRL_get0_lastUpdate(old)) > 0)))
			continue;
		if (sk_X509_CRL_unshift(lists, old))
			X509_CRL_up_ref(old);
		explain(e->sources[CRL].problem, "crl.pem has %s list of a CA",
			next ? "an outdated" : "no validly signed");
	}
}

static unsigned int take_lists(struct enclave *e)
{
	STACK_OF(X509_CRL) *lists = pem_lists(e->sources[CRL].text);
	char *why = e->sources[CRL].problem;
	unsigned int changes = NEW_TRUST;

	explain(why, "%s", lists ? "" : "crl.pem holds no PEM revocation list, or a damaged one");
	for (int i = 0; i < sk_X509_CRL_num(lists); i++) {
		if (!list_is_strong(sk_X509_CRL_value(lists, i)))
			explain(why, "a signature in crl.pem is too weak; " STRENGTH_ADVICE);
		if (revokes_more(sk_X509_CRL_value(lists, i), e->lists))
			changes |= LESS_TRUST;
	}
	if (*why) {
		sk_X509_CRL_pop_free(lists, X509_CRL_free);
		return 0;
	}
	carry_lists(e, lists, e->cas[IDENTITY_CA]);
	carry_lists(e, lists, e->self ? e->self->chain : NULL);
	sk_X509_CRL_pop_free(e->lists, X509_CRL_free);
	e->lists = lists;
	return changes;
}

/* ---- our own files ---- */

/* Returns the signer, or NULL. */
static X509 *take_governance(struct enclave *e)
{
	char *why = e->sources[GOVERNANCE].problem;
	struct span text = {0};
	X509 *signer = document_open(e, e->sources[GOVERNANCE].text, &text, why);
	bool ok = signer != NULL;

	if (ok && e->governance_text.at) {
		ok = span_equal(text, e->governance_text) ||
		     FAIL(why, "a new governance needs a restart");
		wipe(&text);
	} else if (ok) {
		e->governance_text = text;
		e->governance_tree = document_parse(text, why);
		ok = e->governance_tree &&
		     governance_read(e->governance_tree, e->domain, &e->governance, why);
	}
	if (ok)
		*why = '\0';
	else
		explain(why, "governance.p7s: %s", why);
	return ok ? signer : NULL;
}

static void take_key(struct enclave *e)
{
	struct source *source = &e->sources[KEY];
	struct span secret = {0};
	EVP_PKEY *key = NULL;
	size_t line = 0;

	if (!e->passphrase_file || read_file(e->passphrase_file, &secret, source->problem)) {
		while (line < secret.bytes && secret.at[line] != '\n')
			line++;
		key = pem_private_key(source->text, (struct span){secret.at, line});
	}
	wipe(&secret);
	wipe(&source->text);
	if (key && (EVP_PKEY_is_a(key, "EC") || EVP_PKEY_is_a(key, "RSA"))) {
		EVP_PKEY_free(e->latest_key);
		e->latest_key = key;
		return;
	}
	EVP_PKEY_free(key);
	if (!source->problem[0])
		explain(source->problem,
			"key.pem or key.p11 gives no EC or RSA key; a passphrase or PIN must be in "
			"security.passphrase_file, and a URI's provider in openssl.cnf");
}

static EVP_PKEY *key_for(const struct enclave *e, const struct identity *id)
{
	if (e->latest_key && X509_check_private_key(id->certificate, e->latest_key) == 1)
		return e->latest_key;
	return e->private_key && X509_check_private_key(id->certificate, e->private_key) == 1
		       ? e->private_key
		       : NULL;
}

static bool may_become(const struct enclave *e, const struct identity *id, char *why)
{
	if (id->pem.bytes + id->signed_permissions.bytes >
	    HANDSHAKE_BYTES_MAX - HANDSHAKE_REST_BYTES)
		return FAIL(why,
			    "cert.pem and permissions.p7s exceed %zu bytes; use topic patterns",
			    HANDSHAKE_BYTES_MAX - HANDSHAKE_REST_BYTES);
	if (e->self && !identity_has_same_subject(id, e->self))
		return FAIL(why, "a new subject in cert.pem needs a restart");
	return key_for(e, id) || FAIL(why, "key.pem is not the key of cert.pem");
}

static bool try_credentials(struct enclave *e, struct span pem, struct span permissions,
			    unsigned int *changes, char *why)
{
	struct identity *id = identity_check(e, pem, permissions, why);
	EVP_PKEY *key = id && may_become(e, id, why) ? key_for(e, id) : NULL;

	if (!key || !EVP_PKEY_up_ref(key)) {
		identity_free(id);
		return false;
	}
	if (!e->self || !span_equal(id->pem, e->self->pem) ||
	    id->grant->line != e->self->grant->line ||
	    id->ends[PERMISSIONS] != e->self->ends[PERMISSIONS] ||
	    !span_equal(id->signed_permissions, e->self->signed_permissions))
		*changes |= NEW_CREDENTIALS;
	EVP_PKEY_free(e->private_key);
	identity_free(e->self);
	e->private_key = key;
	e->self = id;
	*why = '\0';
	return true;
}

/* A new certificate can serve with the earlier permissions, and the other way round. */
static void take_credentials(struct enclave *e, unsigned int *changes)
{
	const struct span pem = e->sources[CERT].text, permissions = e->sources[PERMISSIONS].text;
	char why[APUS_SEC_WHY_BYTES];

	if (try_credentials(e, pem, permissions, changes, e->self_problem) || !e->self ||
	    try_credentials(e, e->self->pem, permissions, changes, why))
		return;
	if (strcmp(why, e->self_problem) != 0)
		explain(e->self_problem, "%s; %s", e->self_problem, why);
	if (!try_credentials(e, pem, e->self->signed_permissions, changes, why))
		(void)try_credentials(e, e->self->pem, e->self->signed_permissions, changes, why);
}

unsigned int enclave_refresh(struct enclave *e)
{
	unsigned int changes = 0;
	X509 *signer = NULL;
	char why[APUS_SEC_WHY_BYTES];

	for (enum file file = IDENTITY_CA; file <= PERMISSIONS_CA; file++)
		if (read_source(e, file, 0, &changes))
			changes |= take_cas(e, file);
	if (read_source(e, CRL, e->sources[IDENTITY_CA].version, &changes))
		changes |= take_lists(e);
	if (read_source(e, GOVERNANCE, e->sources[PERMISSIONS_CA].version, &changes))
		signer = take_governance(e);
	(void)read_source(e, CERT, 0, &changes);
	(void)read_source(e, PERMISSIONS, 0, &changes);
	/* With a new certificate, the same URI may lead to a new key. */
	if (read_source(e, KEY, e->sources[CERT].version + version_of(e->passphrase_file),
			&changes))
		take_key(e);
	if (changes || !e->self || blames_date(e->self_problem) || time(NULL) >= e->self->end)
		take_credentials(e, &changes);
	if (signer && e->self && !document_signer_is_valid(e, signer, why))
		explain(e->sources[GOVERNANCE].problem, "governance.p7s: %s", why);
	ERR_clear_error();
	return changes;
}

/* ---- life ---- */

/* The program may change its directory. Symbolic links stay, because a renewal may move them. */
static bool make_absolute(const char *path, char **out)
{
	char *current = *path == '/' ? strdup("") : realpath(".", NULL);

	if (!current || asprintf(out, "%s%s%s", current, *current ? "/" : "", path) < 0)
		*out = NULL;
	free(current);
	return *out != NULL;
}

static bool is_complete(const struct enclave *e, char *why)
{
	for (int i = 0; i < FILES; i++)
		if (e->sources[i].problem[0])
			return FAIL(why, "%s", e->sources[i].problem);
	return e->self ? identity_may_join(e, e->self, why) &&
				 identity_has_current_lists(e->self, why)
		       : FAIL(why, "%s", e->self_problem);
}

struct enclave *enclave_load(const char *folder, const char *passphrase_file, uint32_t domain,
			     char *why)
{
	struct enclave *e = calloc(1, sizeof(*e));

	explain(why, "out of memory");
	if (e && make_absolute(folder, &e->folder) &&
	    (!passphrase_file || !*passphrase_file ||
	     make_absolute(passphrase_file, &e->passphrase_file))) {
		e->domain = domain;
		(void)enclave_refresh(e);
		if (is_complete(e, why))
			return e;
	}
	explain(why, "%s: %s", folder, why);
	enclave_free(e);
	return NULL;
}

void enclave_free(struct enclave *e)
{
	if (!e)
		return;
	for (int i = 0; i < FILES; i++)
		wipe(&e->sources[i].text);
	identity_free(e->self);
	xml_free(e->governance_tree);
	wipe(&e->governance_text);
	EVP_PKEY_free(e->private_key);
	EVP_PKEY_free(e->latest_key);
	sk_X509_pop_free(e->cas[IDENTITY_CA], X509_free);
	sk_X509_pop_free(e->cas[PERMISSIONS_CA], X509_free);
	sk_X509_CRL_pop_free(e->lists, X509_CRL_free);
	free(e->passphrase_file);
	free(e->folder);
	free(e);
}
