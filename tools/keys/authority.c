/* SPDX-License-Identifier: Apache-2.0 */
/* Keys, certificates and signatures, from OpenSSL; see authority.h. */
#include "tools/keys/authority.h"

#include "toolkit/common/terminal.h"

#include <errno.h>
#include <expat.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <string.h>

#define STRENGTH_BITS 112

const struct role_files role_files[ROLES] = {
	{"public/identity_ca.cert.pem", "private/identity_ca.key.pem",
	 "private/previous_identity_ca.key.pem"},
	{"public/permissions_ca.cert.pem", "private/permissions_ca.key.pem",
	 "private/previous_permissions_ca.key.pem"}};

struct authority authority_load(enum role role, bool is_previous)
{
	const struct role_files *files = &role_files[role];
	const char *key_path = is_previous ? files->previous_key : files->key;
	STACK_OF(X509) *all = load_certificates(files->certificates);
	struct authority ca = {NULL, load_key(key_path)};

	for (int i = sk_X509_num(all); !ca.certificate && i-- > 0;)
		if (X509_check_private_key(sk_X509_value(all, i), ca.key) == 1)
			ca.certificate = sk_X509_delete(all, i);
	sk_X509_pop_free(all, X509_free);
	ERR_clear_error();
	if (!ca.certificate)
		exit(complain_failed("%s has no certificate for %s", files->certificates,
				     key_path));
	return ca;
}

void authority_free(struct authority *ca)
{
	X509_free(ca->certificate);
	EVP_PKEY_free(ca->key);
}

bool has_issued(const struct authority *ca, X509 *certificate)
{
	const bool has = X509_NAME_cmp(X509_get_issuer_name(certificate),
				       X509_get_subject_name(ca->certificate)) == 0 &&
			 X509_verify(certificate, ca->key) == 1;

	ERR_clear_error();
	return has;
}

EVP_PKEY *try_key(const char *path)
{
	BIO *in = BIO_new_file(path, "r");
	EVP_PKEY *key = in ? PEM_read_bio_PrivateKey(in, NULL, NULL, (char[]){""}) : NULL;

	BIO_free(in);
	ERR_clear_error();
	return key;
}

/* The CA chooses the subject, so the request has none. */
void print_request(const char *key_path)
{
	EVP_PKEY *key = load_key(key_path);
	X509_REQ *request = X509_REQ_new();

	if (!request || !X509_REQ_set_pubkey(request, key) ||
	    !X509_REQ_sign(request, key, EVP_sha256()) || !PEM_write_X509_REQ(stdout, request) ||
	    fflush(stdout) != 0)
		give_up("write a request for", key_path);
	X509_REQ_free(request);
	EVP_PKEY_free(key);
}

EVP_PKEY *read_request(const char *path)
{
	FILE *file = open_file(path);
	X509_REQ *request = PEM_read_X509_REQ(file, NULL, NULL, NULL);
	EVP_PKEY *key = request ? X509_REQ_get_pubkey(request) : NULL;
	int digest = NID_undef;

	fclose(file);
	if (!key || X509_REQ_verify(request, key) != 1)
		exit(complain_failed(
			"%s is no valid signing request; make one with `apus keys request` or `openssl req`",
			path));
	(void)OBJ_find_sigid_algs(X509_REQ_get_signature_nid(request), &digest, NULL);
	if (!(EVP_PKEY_is_a(key, "EC") || EVP_PKEY_is_a(key, "RSA")) ||
	    EVP_PKEY_get_security_bits(key) < STRENGTH_BITS ||
	    (digest != NID_undef &&
	     8 * EVP_MD_get_size(EVP_get_digestbynid(digest)) < 2 * STRENGTH_BITS))
		exit(complain_failed(
			"%s has a weak or unsupported algorithm; use SHA-256, and P-256 or RSA with 2,048 bits",
			path));
	X509_REQ_free(request);
	return key;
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

/* These identifiers would name the earlier key and CA. */
static void drop_key_ids(X509 *c)
{
	X509_EXTENSION_free(
		X509_delete_ext(c, X509_get_ext_by_NID(c, NID_subject_key_identifier, -1)));
	X509_EXTENSION_free(
		X509_delete_ext(c, X509_get_ext_by_NID(c, NID_authority_key_identifier, -1)));
}

/* A certificate starts a day early, for clocks that are behind. A subordinate CA follows it. */
void certify_key(const char *path, EVP_PKEY *key, const char *name, time_t end, bool is_ca)
{
	X509 *c = name ? X509_new() : load_certificate(path);
	struct authority ca =
		is_ca ? (struct authority){NULL} : authority_load(FOR_IDENTITY, false);
	BIO *out = BIO_new(BIO_s_mem());
	uint64_t serial;

	if (!name)
		drop_key_ids(c);
	if (!c || !out || (name && !set_subject(c, name, is_ca)) ||
	    RAND_bytes((uint8_t *)&serial, sizeof(serial)) != 1 ||
	    !ASN1_INTEGER_set_uint64(X509_get_serialNumber(c), serial | 1) ||
	    !X509_set_issuer_name(c, X509_get_subject_name(is_ca ? c : ca.certificate)) ||
	    !ASN1_TIME_set(X509_getm_notBefore(c), time(NULL) - DAY_SECONDS) ||
	    !ASN1_TIME_set(X509_getm_notAfter(c), end) || (key && !X509_set_pubkey(c, key)) ||
	    !X509_sign(c, is_ca ? key : ca.key, EVP_sha256()) || !PEM_write_bio_X509(out, c) ||
	    (!is_ca && X509_self_signed(ca.certificate, false) != 1 &&
	     !PEM_write_bio_X509(out, ca.certificate)))
		give_up("create", path);
	store(path, out, 0644);
	X509_free(c);
	authority_free(&ca);
}

void certify(const char *path, const char *key_path, const char *name, time_t end, bool is_ca)
{
	EVP_PKEY *key = load_key(key_path);

	certify_key(path, key, name, end, is_ca);
	EVP_PKEY_free(key);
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
	if (fseek(file, 0, SEEK_SET) != 0)
		give_up("rewind", path);
	return file;
}

void sign_document(const char *xml_path, const char *signed_path)
{
	const int flags = PKCS7_DETACHED | PKCS7_TEXT | PKCS7_STREAM | PKCS7_NOSMIMECAP;
	struct authority ca = authority_load(FOR_PERMISSIONS, false);
	BIO *in = BIO_new_fp(open_document(xml_path), BIO_CLOSE), *out = BIO_new(BIO_s_mem());
	PKCS7 *signature = in ? PKCS7_sign(ca.certificate, ca.key, NULL, in, flags) : NULL;

	if (!signature || !out || !SMIME_write_PKCS7(out, signature, in, flags))
		give_up("sign", xml_path);
	store(signed_path, out, 0644);
	PKCS7_free(signature);
	BIO_free(in);
	authority_free(&ca);
}

char *read_document(const char *path, X509 *signer)
{
	BIO *in = BIO_new_fp(open_file(path), BIO_CLOSE), *content = NULL,
	    *out = BIO_new(BIO_s_mem());
	PKCS7 *signature = in ? SMIME_read_PKCS7(in, &content) : NULL;
	STACK_OF(X509) *signers = sk_X509_new_null();
	char *text = NULL, *at;
	BIO *found = signer ? NULL : content;

	if (!found && signature && out && signers && (!signer || sk_X509_push(signers, signer)) &&
	    PKCS7_verify(signature, signers, NULL, content, out,
			 PKCS7_NOVERIFY | (signer ? PKCS7_NOINTERN : 0)) == 1)
		found = out;
	if (found && BIO_get_mem_data(found, &at) > 0)
		text = strndup(at, BIO_ctrl_pending(found));
	sk_X509_free(signers);
	PKCS7_free(signature);
	BIO_free(content);
	BIO_free(out);
	BIO_free(in);
	ERR_clear_error();
	return text;
}

const char *next_end_date(const char *xml)
{
	while (xml && (xml = strchr(xml, '<'))) {
		int tag_bytes = 0;

		(void)sscanf(xml, "<not_after >%n", &tag_bytes);
		if (tag_bytes)
			return xml + tag_bytes;
		xml = strncmp(xml, "<!--", 4) == 0 ? strstr(xml, "-->") : xml + 1;
	}
	return NULL;
}
