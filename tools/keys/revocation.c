/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the revocation lists of a keystore equal. An enclave may have its own copy of crl.pem. The
 * entries of our CAs in all copies are merged, and the lists of other CAs stay where they are.
 */
#include "toolkit/common/terminal.h"
#include "tools/keys/authority.h"

#include <errno.h>
#include <openssl/err.h>
#include <string.h>
#include <sys/stat.h>

#define RETIRED_FILE "private/retired_crl.pem"
/* A certificate for each revoked key. The lists have only serial numbers. */
#define KEYS_FILE "public/revoked.pem"

/* The present identity CA, and the previous one during a replacement. */
struct issuers {
	struct authority cas[2];
	X509_CRL *lists[2];
	int count, published_count;
};

static int signer_of(const struct issuers *all, X509_CRL *list)
{
	int i = all->count - 1;

	while (i >= 0 && X509_CRL_verify(list, all->cas[i].key) != 1)
		i--;
	ERR_clear_error();
	return i;
}

static void add_entry(X509_CRL *list, const ASN1_INTEGER *serial, const ASN1_TIME *date)
{
	X509_REVOKED *entry;

	if (X509_CRL_get0_by_serial(list, NULL, serial) == 1)
		return;
	entry = X509_REVOKED_new();
	if (!entry || !X509_REVOKED_set_serialNumber(entry, (ASN1_INTEGER *)serial) ||
	    !X509_REVOKED_set_revocationDate(entry, (ASN1_TIME *)date) ||
	    !X509_CRL_add0_revoked(list, entry))
		give_up("extend", CRL_FILE);
}

static bool merge_from(const char *folder, void *user)
{
	STACK_OF(X509_CRL) *lists = load_lists(path_in(folder, "crl.pem").text);
	const bool is_readable = lists != NULL;
	struct issuers *all = user;

	for (int i = 0; i < sk_X509_CRL_num(lists); i++) {
		const STACK_OF(X509_REVOKED) *entries =
			X509_CRL_get_REVOKED(sk_X509_CRL_value(lists, i));
		const int ca = signer_of(all, sk_X509_CRL_value(lists, i));

		for (int k = 0; ca >= 0 && k < sk_X509_REVOKED_num(entries); k++) {
			const X509_REVOKED *entry = sk_X509_REVOKED_value(entries, k);

			add_entry(all->lists[ca], X509_REVOKED_get0_serialNumber(entry),
				  X509_REVOKED_get0_revocationDate(entry));
		}
	}
	sk_X509_CRL_pop_free(lists, X509_CRL_free);
	return is_readable;
}

/* A list starts a day early, for clocks that are behind, and lasts as long as its CA. */
static struct issuers open_lists(void)
{
	struct issuers all = {.count = exists(role_files[FOR_IDENTITY].previous_key) ? 2 : 1};
	ASN1_TIME *start = ASN1_TIME_set(NULL, time(NULL) - DAY_SECONDS);

	all.published_count = all.count;
	for (int i = 0; i < all.count; i++) {
		X509_CRL *list = all.lists[i] = X509_CRL_new();

		all.cas[i] = authority_load(FOR_IDENTITY, i > 0);
		if (!list || !start ||
		    !X509_CRL_set_issuer_name(list,
					      X509_get_subject_name(all.cas[i].certificate)) ||
		    !X509_CRL_set1_lastUpdate(list, start) ||
		    !X509_CRL_set1_nextUpdate(list, X509_get0_notAfter(all.cas[i].certificate)))
			give_up("create", CRL_FILE);
	}
	ASN1_TIME_free(start);
	if (!merge_from("public", &all))
		give_up("read", CRL_FILE);
	(void)visit_enclaves(merge_from, &all); /* update_enclave() names those that fail */
	return all;
}

static bool rewrite(const struct issuers *all, const char *path)
{
	STACK_OF(X509_CRL) *lists = load_lists(path);
	BIO *out = lists ? BIO_new(BIO_s_mem()) : NULL;
	bool ok = out != NULL;

	for (int i = all->published_count; ok && i-- > 0;)
		ok = PEM_write_bio_X509_CRL(out, all->lists[i]);
	for (int i = 0; ok && i < sk_X509_CRL_num(lists); i++)
		ok = signer_of(all, sk_X509_CRL_value(lists, i)) >= 0 ||
		     PEM_write_bio_X509_CRL(out, sk_X509_CRL_value(lists, i));
	sk_X509_CRL_pop_free(lists, X509_CRL_free);
	if (!ok)
		BIO_free(out);
	return ok && try_store(path, out, 0644);
}

static bool update_enclave(const char *folder, void *user)
{
	const struct path path = path_in(folder, "crl.pem");
	struct stat info;

	/* In an enclave that is itself behind a link, our relative link leads nowhere. */
	if (lstat(path.text, &info) != 0)
		info.st_mode = link_into(folder, CRL_FILE) ? S_IFREG : 0;
	if (is_same_file(path.text, CRL_FILE) ||
	    (!S_ISLNK(info.st_mode) && rewrite(user, path.text)))
		return true;
	complain_failed(
		"%s is not updated (%s), so that enclave still admits revoked peers; replace it with " CRL_FILE,
		path.text,
		S_ISLNK(info.st_mode) ? "it is a link to another file" : strerror(errno));
	return false;
}

static void sign_lists(struct issuers *all)
{
	for (int i = 0; i < all->count; i++)
		if (!X509_CRL_sign(all->lists[i], all->cas[i].key, EVP_sha256()))
			give_up("sign", CRL_FILE);
}

static bool publish_lists(struct issuers *all)
{
	bool ok;

	sign_lists(all);
	if (!rewrite(all, CRL_FILE))
		give_up("write", CRL_FILE);
	ok = visit_enclaves(update_enclave, all);
	for (int i = 0; i < all->count; i++) {
		X509_CRL_free(all->lists[i]);
		authority_free(&all->cas[i]);
	}
	return ok;
}

/* False if none of our CAs has issued the certificate. */
static bool add_certificate(struct issuers *all, X509 *c)
{
	for (int i = 0; i < all->count; i++) {
		if (!has_issued(&all->cas[i], c))
			continue;
		add_entry(all->lists[i], X509_get0_serialNumber(c),
			  X509_CRL_get0_lastUpdate(all->lists[i]));
		return true;
	}
	return false;
}

/* True if a certificate comes from a CA that the enclave still trusts. */
static bool is_trusted(const char *folder, X509 *c)
{
	STACK_OF(X509) *cas = load_certificates(path_in(folder, "identity_ca.cert.pem").text);
	bool is_found = false;

	for (int i = 0; i < sk_X509_num(cas); i++)
		is_found |= has_issued(&(struct authority){sk_X509_value(cas, i),
							   X509_get0_pubkey(sk_X509_value(cas, i))},
				       c);
	sk_X509_pop_free(cas, X509_free);
	return is_found;
}

static bool has_key(const X509 *c, const EVP_PKEY *key)
{
	const bool has = EVP_PKEY_eq(X509_get0_pubkey(c), key) == 1;

	ERR_clear_error();
	return has;
}

bool is_revoked_key(const EVP_PKEY *key)
{
	STACK_OF(X509) *all = exists(KEYS_FILE) ? load_certificates(KEYS_FILE) : NULL;
	bool is_found = false;

	for (int i = 0; i < sk_X509_num(all); i++)
		is_found |= has_key(sk_X509_value(all, i), key);
	sk_X509_pop_free(all, X509_free);
	return is_found;
}

static void remember_key(const X509 *c)
{
	char *known;
	BIO *out;

	if (is_revoked_key(X509_get0_pubkey(c)))
		return;
	known = exists(KEYS_FILE) ? load_text(KEYS_FILE) : NULL;
	out = BIO_new(BIO_s_mem());
	if (!out || (known && BIO_puts(out, known) <= 0) || !PEM_write_bio_X509(out, c))
		give_up("extend", KEYS_FILE);
	free(known);
	store(KEYS_FILE, out, 0644);
}

static bool add_enclave(struct issuers *all, const char *folder, bool keeps_present)
{
	const struct path path = path_in(folder, "earlier.pem");
	X509 *present = load_certificate(path_in(folder, "cert.pem").text);
	STACK_OF(X509) *earlier = exists(path.text) ? load_certificates(path.text) : NULL;
	bool ok = keeps_present || add_certificate(all, present);
	bool excludes_key = !keeps_present;

	if (!keeps_present)
		remember_key(present);
	for (int i = 0; i < sk_X509_num(earlier); i++) {
		X509 *c = sk_X509_value(earlier, i);

		if (X509_subject_name_cmp(c, present) != 0 || X509_cmp(c, present) == 0)
			continue;
		ok &= add_certificate(all, c) || !is_trusted(folder, c);
		if (!has_key(c, X509_get0_pubkey(present))) {
			remember_key(c);
			excludes_key = true;
		}
	}
	sk_X509_pop_free(earlier, X509_free);
	X509_free(present);
	if (!ok)
		complain_failed(
			"%s is not revoked: another CA has issued a certificate of it; revoke it there, and add that CA's list to " CRL_FILE,
			folder);
	if (!excludes_key)
		complain_failed(
			"%s has never changed its key, so whoever has that key keeps access; renew it with --request first",
			folder);
	return ok && excludes_key;
}

bool revoke_enclave(const char *folder, bool keeps_present)
{
	struct issuers all = open_lists();
	const bool ok = !folder || add_enclave(&all, folder, keeps_present);

	return publish_lists(&all) && ok;
}

/* The keystore keeps a copy, so that an enclave that this CA has revoked cannot be renewed. */
bool retire_previous_list(void)
{
	struct issuers all = open_lists();

	sign_lists(&all);
	if (!rewrite(&all, RETIRED_FILE))
		give_up("write", RETIRED_FILE);
	all.published_count = 1;
	return publish_lists(&all);
}

bool is_revoked(X509 *certificate, const char *path)
{
	char beside[PATH_MAX + 8];
	const char *const files[] = {CRL_FILE, beside, RETIRED_FILE};
	bool is_listed = false;

	snprintf(beside, sizeof(beside), "%.*s/crl.pem", (int)(strrchr(path, '/') - path), path);
	for (int place = 0; place < 2 + exists(RETIRED_FILE); place++) {
		STACK_OF(X509_CRL) *lists = load_lists(files[place]);

		if (!lists)
			give_up("read", files[place]);
		for (int i = 0; i < sk_X509_CRL_num(lists); i++)
			is_listed |= X509_CRL_get0_by_cert(sk_X509_CRL_value(lists, i), NULL,
							   certificate) == 1;
		sk_X509_CRL_pop_free(lists, X509_CRL_free);
	}
	return is_listed;
}
