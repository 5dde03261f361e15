/* SPDX-License-Identifier: Apache-2.0 */
/* Keys, certificates, signatures and revocation lists, from OpenSSL; see authority.h. */
#include "tools/keys/authority.h"

#include "tools/common/terminal.h"

#include <errno.h>
#include <expat.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CA_CERT "public/identity_ca.cert.pem"
#define CA_KEY  "private/identity_ca.key.pem"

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

static FILE *open_file(const char *path)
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
	fclose(file);
	return text;
}

/* Replaces a file in one step, because running programs read it. Frees `contents`. */
static void store(const char *path, BIO *contents, mode_t mode)
{
	char name[] = ".new-XXXXXX", *at;
	const long bytes = BIO_get_mem_data(contents, &at);
	const int fd = mkstemp(name);

	if (fd < 0)
		give_up("write", path);
	if (write(fd, at, (size_t)bytes) != bytes || fchmod(fd, mode) != 0 || close(fd) != 0 ||
	    rename(name, path) != 0) {
		unlink(name);
		give_up("write", path);
	}
	BIO_free(contents);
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

static X509 *load_certificate(const char *path)
{
	FILE *file = open_file(path);

	return loaded(PEM_read_X509(file, NULL, NULL, NULL), file, path);
}

static EVP_PKEY *load_key(const char *path)
{
	FILE *file = open_file(path);

	return loaded(PEM_read_PrivateKey(file, NULL, NULL, NULL), file, path);
}

static X509_CRL *load_list(void)
{
	FILE *file = access(CRL_FILE, F_OK) == 0 ? open_file(CRL_FILE) : NULL;

	return file ? loaded(PEM_read_X509_CRL(file, NULL, NULL, NULL), file, CRL_FILE)
		    : X509_CRL_new();
}

void create_key(const char *path, bool is_rsa)
{
	EVP_PKEY *key = is_rsa ? EVP_RSA_gen(2048) : EVP_EC_gen("P-256");
	BIO *out = BIO_new(BIO_s_mem());

	if (!key || !out || !PEM_write_bio_PrivateKey(out, key, NULL, NULL, 0, NULL, NULL))
		give_up("create", path);
	store(path, out, 0600);
	EVP_PKEY_free(key);
}

static bool set_subject(X509 *c, const char *name, bool is_ca)
{
	BASIC_CONSTRAINTS constraints = {.ca = is_ca ? 0xff : 0};

	return X509_set_version(c, X509_VERSION_3) &&
	       X509_NAME_add_entry_by_txt(X509_get_subject_name(c), "CN", MBSTRING_UTF8,
					  (const uint8_t *)name, -1, -1, 0) &&
	       X509_add1_ext_i2d(c, NID_basic_constraints, &constraints, true, 0) == 1;
}

/* A certificate starts a day early, for clocks that are behind. */
void certify(const char *path, const char *key_path, const char *name, time_t end, bool is_ca)
{
	X509 *c = name ? X509_new() : load_certificate(path),
	     *ca = is_ca ? NULL : load_certificate(CA_CERT);
	EVP_PKEY *key = load_key(key_path), *ca_key = load_key(is_ca ? key_path : CA_KEY);
	BIO *out = BIO_new(BIO_s_mem());
	uint64_t serial;

	if (!c || !out || (name && !set_subject(c, name, is_ca)) ||
	    RAND_bytes((uint8_t *)&serial, sizeof(serial)) != 1 ||
	    !ASN1_INTEGER_set_uint64(X509_get_serialNumber(c), serial | 1) ||
	    !X509_set_issuer_name(c, X509_get_subject_name(ca ? ca : c)) ||
	    !ASN1_TIME_set(X509_getm_notBefore(c), time(NULL) - DAY_SECONDS) ||
	    !ASN1_TIME_set(X509_getm_notAfter(c), end) || !X509_set_pubkey(c, key) ||
	    !X509_sign(c, ca_key, EVP_sha256()) || !PEM_write_bio_X509(out, c))
		give_up("create", path);
	store(path, out, 0644);
	X509_free(c);
	X509_free(ca);
	EVP_PKEY_free(key);
	EVP_PKEY_free(ca_key);
}

/* Newer versions of Expat deprecate XML_GetCurrentLineNumber(), and older ones lack its successor. */
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

/* A damaged document must not replace one that works. Returns the file, at its start. */
static FILE *open_document(const char *path)
{
	XML_Parser parser = XML_ParserCreate(NULL);
	FILE *file = open_file(path);
	char bytes[4096];

	if (!parser)
		give_up("parse", path);
	for (size_t count = 1; count;) {
		count = fread(bytes, 1, sizeof(bytes), file);
		if (memchr(bytes, 0, count))
			exit(complain_failed("%s is not signed: save it as UTF-8", path));
		if (XML_Parse(parser, bytes, (int)count, count == 0) != XML_STATUS_OK)
			exit(complain_failed("%s is not signed: line %lu: %s", path,
					     XML_GetCurrentLineNumber(parser),
					     XML_ErrorString(XML_GetErrorCode(parser))));
	}
	XML_ParserFree(parser);
	rewind(file);
	return file;
}

void sign_document(const char *xml_path, const char *signed_path)
{
	const int flags = PKCS7_DETACHED | PKCS7_TEXT | PKCS7_STREAM | PKCS7_NOSMIMECAP;
	X509 *ca = load_certificate("public/permissions_ca.cert.pem");
	EVP_PKEY *key = load_key("private/permissions_ca.key.pem");
	BIO *in = BIO_new_fp(open_document(xml_path), BIO_CLOSE), *out = BIO_new(BIO_s_mem());
	PKCS7 *signature = in ? PKCS7_sign(ca, key, NULL, in, flags) : NULL;

	if (!signature || !out || !SMIME_write_PKCS7(out, signature, in, flags))
		give_up("sign", xml_path);
	store(signed_path, out, 0644);
	PKCS7_free(signature);
	BIO_free(in);
	EVP_PKEY_free(key);
	X509_free(ca);
}

void revoke_certificates(const char *path)
{
	ASN1_TIME *date = ASN1_TIME_set(NULL, time(NULL) - DAY_SECONDS);
	X509 *ca = load_certificate(CA_CERT);
	EVP_PKEY *key = load_key(CA_KEY);
	X509_CRL *list = load_list();
	BIO *out = BIO_new(BIO_s_mem());
	FILE *file = open_file(path);
	bool ok = date && list && out;

	for (X509 *c; ok && (c = PEM_read_X509(file, NULL, NULL, NULL)); X509_free(c)) {
		X509_REVOKED *entry = X509_REVOKED_new();

		ok = entry && X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(c)) &&
		     X509_REVOKED_set_revocationDate(entry, date) &&
		     X509_CRL_add0_revoked(list, entry);
	}
	ERR_clear_error(); /* the end of the file */
	if (!ok || !X509_CRL_set_issuer_name(list, X509_get_subject_name(ca)) ||
	    !X509_CRL_set1_lastUpdate(list, date) ||
	    !X509_CRL_set1_nextUpdate(list, X509_get0_notAfter(ca)) ||
	    !X509_CRL_sign(list, key, EVP_sha256()) || !PEM_write_bio_X509_CRL(out, list))
		give_up("revoke", path);
	store(CRL_FILE, out, 0644);
	fclose(file);
	X509_CRL_free(list);
	EVP_PKEY_free(key);
	X509_free(ca);
	ASN1_TIME_free(date);
}

time_t certificate_end(const char *path, bool *is_revoked_out)
{
	X509 *c = load_certificate(path);
	X509_CRL *list = load_list();
	struct tm date;

	if (!list || !ASN1_TIME_to_tm(X509_get0_notAfter(c), &date))
		give_up("parse", path);
	*is_revoked_out = X509_CRL_get0_by_cert(list, NULL, c) == 1;
	X509_CRL_free(list);
	X509_free(c);
	return timegm(&date);
}
