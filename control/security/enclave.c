/* SPDX-License-Identifier: Apache-2.0 */
/* Enclaves and identities; see enclave.h. */
#include "control/security/enclave.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <nettle/sha2.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs7.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_BYTES_MAX ((off_t)4 << 20)
/* Room in a handshake message for all but the certificate and the permissions. */
#define HANDSHAKE_REST_BYTES 8192
/* OpenSSL's level for 112 bits: RSA of 2,048 bits or more, and no SHA-1. */
#define AUTH_LEVEL 2

enum { IDENTITY_CA, PERMISSIONS_CA, CERT, KEY, GOVERNANCE, PERMISSIONS, CRL, FILES };

static const char *const names[FILES] = {
	"identity_ca.cert.pem", "permissions_ca.cert.pem", "cert.pem", "key.pem",
	"governance.p7s",       "permissions.p7s",         "crl.pem"};
/* Without a passphrase OpenSSL would ask the terminal, also for a peer's certificate. */
static char no_passphrase[] = "";

static BIO *reader_of(struct span text)
{
	return BIO_new_mem_buf(text.bytes ? (const void *)text.at : "", (int)text.bytes);
}

static X509 *parse_certificate(struct span pem)
{
	BIO *in = reader_of(pem);
	X509 *certificate = in ? PEM_read_bio_X509(in, NULL, NULL, no_passphrase) : NULL;

	BIO_free(in);
	return certificate;
}

static struct span contents_of(BIO *memory)
{
	char *at = NULL;
	const long bytes = BIO_get_mem_data(memory, &at);

	return (struct span){(const uint8_t *)at, (size_t)bytes};
}

static char *subject_of(const X509 *certificate)
{
	BIO *out = BIO_new(BIO_s_mem());
	char *text = NULL;

	if (out && X509_NAME_print_ex(out, X509_get_subject_name(certificate), 0,
				      XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB) > 0)
		text = strndup((const char *)contents_of(out).at, contents_of(out).bytes);
	BIO_free(out);
	return text;
}

static time_t time_of(const ASN1_TIME *date)
{
	struct tm fields;

	return ASN1_TIME_to_tm(date, &fields) ? timegm(&fields) : 0;
}

static void note_end(struct identity *id, time_t end, int file)
{
	if (id->ending && id->end <= end)
		return;
	id->end = end;
	id->ending = names[file];
}

static bool check_dates(struct identity *id, const X509 *certificate, int file, char *why)
{
	const time_t start = time_of(X509_get0_notBefore(certificate)),
		     end = time_of(X509_get0_notAfter(certificate));

	note_end(id, end, file);
	if (time(NULL) < start)
		return FAIL(why, "%s of %s is not valid before %s", names[file], id->subject,
			    date_text(start).text);
	return time(NULL) < end ||
	       FAIL(why, "%s of %s expired on %s", names[file], id->subject, date_text(end).text);
}

static bool check_chain(const struct enclave *e, struct identity *id, char *why)
{
	X509_STORE_CTX *c = X509_STORE_CTX_new();
	bool ok = (c && X509_STORE_CTX_init(c, e->identity_ca, id->certificate, NULL)) ||
		  FAIL(why, "out of memory");

	if (ok) {
		ok = X509_verify_cert(c) == 1 ||
		     FAIL(why, "identity_ca.cert.pem does not vouch for cert.pem of %s: %s",
			  id->subject, X509_verify_cert_error_string(X509_STORE_CTX_get_error(c)));
		for (int i = 0; i < sk_X509_num(X509_STORE_CTX_get0_chain(c)); i++)
			ok &= check_dates(id, sk_X509_value(X509_STORE_CTX_get0_chain(c), i),
					  i ? IDENTITY_CA : CERT, why);
	}
	X509_STORE_CTX_free(c);
	return ok;
}

/* PKCS7_verify() of OpenSSL 3.0 leaks memory if it cannot set up the digests that a peer names. */
static bool has_known_digests(PKCS7 *signature)
{
	BIO *digests = PKCS7_type_is_signed(signature) && signature->d.sign
			       ? PKCS7_dataInit(signature, NULL)
			       : NULL;
	const bool are_known = digests != NULL;

	BIO_free_all(digests);
	return are_known;
}

/* Only the CA itself may sign. A signer that merely chains to it could be any participant. */
static struct element *open_document(const struct enclave *e, struct span smime,
				     struct span *text_out, char *why)
{
	BIO *in = reader_of(smime), *content = NULL, *out = BIO_new(BIO_s_mem());
	PKCS7 *signature = in ? SMIME_read_PKCS7(in, &content) : NULL;
	STACK_OF(X509) *signers = sk_X509_new_null();
	struct element *tree = NULL;

	if (!signature || !out || !signers || !sk_X509_push(signers, e->permissions_ca))
		explain(why, "it is no signed S/MIME document");
	else if (!has_known_digests(signature))
		explain(why, "its signature uses an unknown digest; sign it with SHA-256");
	else if (PKCS7_verify(signature, signers, NULL, content, out,
			      PKCS7_TEXT | PKCS7_NOINTERN | PKCS7_NOVERIFY) != 1)
		explain(why, ERR_GET_REASON(ERR_peek_last_error()) == PKCS7_R_SMIME_TEXT_ERROR
				     ? "it lacks a text header; sign it with openssl smime -text"
				     : "it has no valid signature of permissions_ca.cert.pem");
	else if (!text_out || span_keep(text_out, contents_of(out)) || FAIL(why, "out of memory"))
		tree = xml_parse(contents_of(out), why);
	sk_X509_free(signers);
	PKCS7_free(signature);
	BIO_free(content);
	BIO_free(in);
	BIO_free(out);
	return tree;
}

static bool fill_identity(const struct enclave *e, struct identity *id, char *why)
{
	time_t end = 0;

	id->certificate = parse_certificate(id->pem);
	id->subject = id->certificate ? subject_of(id->certificate) : NULL;
	if (!id->subject)
		return FAIL(why, "cert.pem holds no PEM certificate with a subject");
	if (!check_chain(e, id, why) || !check_dates(id, e->permissions_ca, PERMISSIONS_CA, why))
		return false;
	id->permissions = open_document(e, id->signed_permissions, NULL, why);
	if (id->permissions)
		id->grant = grant_find(id->permissions, id->subject, time(NULL), &end, why);
	if (!id->grant)
		return FAIL(why, "permissions.p7s of %s: %s", id->subject, why);
	note_end(id, end, PERMISSIONS);
	return !e->governance.join_control || grant_allows(id->grant, e->domain, NULL, why);
}

struct identity *identity_check(const struct enclave *e, struct span pem, struct span permissions,
				char *why)
{
	struct identity *id = calloc(1, sizeof(*id));

	explain(why, "out of memory");
	if (id && span_keep(&id->pem, pem) && span_keep(&id->signed_permissions, permissions) &&
	    fill_identity(e, id, why))
		return id;
	identity_free(id);
	return NULL;
}

void identity_free(struct identity *id)
{
	if (!id)
		return;
	X509_free(id->certificate);
	xml_free(id->permissions);
	free((void *)id->pem.at);
	free((void *)id->signed_permissions.at);
	free(id->subject);
	free(id);
}

bool identity_mark_prefix(const struct identity *id, struct apus_prefix *prefix)
{
	uint8_t bits[1 + EVP_MAX_MD_SIZE] = {1};

	if (!X509_NAME_digest(X509_get_subject_name(id->certificate), EVP_sha256(), bits + 1, NULL))
		return false;
	for (int i = 0; i < 6; i++)
		prefix->bytes[i] = (uint8_t)(bits[i] << 7 | bits[i + 1] >> 1);
	return true;
}

/* ---- files ---- */

static bool read_file(struct enclave *e, const char *folder, int file, struct span *out, char *why)
{
	char path[PATH_MAX];
	struct stat info;
	bool ok;
	int fd;

	snprintf(path, sizeof(path), "%s/%s", folder, names[file]);
	if (file == CRL && lstat(path, &info) != 0 && errno == ENOENT)
		return true;
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0)
		return FAIL(why, "cannot read %s: %s", names[file], strerror(errno));
	ok = fstat(fd, &info) == 0 && info.st_size > 0 && info.st_size <= FILE_BYTES_MAX;
	if (ok) {
		*out = (struct span){malloc((size_t)info.st_size), (size_t)info.st_size};
		ok = out->at && read(fd, (void *)out->at, out->bytes) == info.st_size;
		e->is_key_exposed |= file == KEY && (info.st_mode & S_IROTH);
	}
	close(fd);
	return ok || FAIL(why, "%s must be a file of 1 byte to 4 MiB", names[file]);
}

/* Adds the certificates or the revocation lists of a file to the store. */
static bool trust(X509_STORE *store, const struct span *files, int file, char *why)
{
	BIO *in = reader_of(files[file]);
	STACK_OF(X509_INFO) *items =
		in ? PEM_X509_INFO_read_bio(in, NULL, NULL, no_passphrase) : NULL;
	int count = 0;

	for (int i = 0; i < sk_X509_INFO_num(items); i++) {
		const X509_INFO *item = sk_X509_INFO_value(items, i);

		count += file == CRL ? item->crl && X509_STORE_add_crl(store, item->crl)
				     : item->x509 && X509_STORE_add_cert(store, item->x509);
	}
	sk_X509_INFO_pop_free(items, X509_INFO_free);
	BIO_free(in);
	X509_STORE_set_flags(store,
			     file == CRL ? X509_V_FLAG_CRL_CHECK : X509_V_FLAG_PARTIAL_CHAIN);
	return count || FAIL(why, "%s holds no PEM %s", names[file],
			     file == CRL ? "revocation list" : "certificate");
}

/* The handshake sends the certificate in clear, so nothing else of cert.pem may go with it. */
static bool keep_certificate_only(struct identity *id)
{
	BIO *out = BIO_new(BIO_s_mem());
	const bool ok = out && PEM_write_bio_X509(out, id->certificate) &&
			span_keep(&id->pem, contents_of(out));

	BIO_free(out);
	return ok;
}

static void hash_trust(struct enclave *e, const struct span *files)
{
	struct sha256_ctx hash;

	sha256_init(&hash);
	for (int i = 0; i < FILES; i++)
		if (files[i].at && (i == IDENTITY_CA || i == PERMISSIONS_CA || i == CRL))
			sha256_update(&hash, files[i].bytes, files[i].at);
	sha256_digest(&hash, sizeof(e->trust_hash), e->trust_hash);
}

static bool fill_enclave(struct enclave *e, const struct span *files, char *why)
{
	BIO *in = reader_of(files[KEY]);

	e->private_key = in ? PEM_read_bio_PrivateKey(in, NULL, NULL, no_passphrase) : NULL;
	BIO_free(in);
	if (!e->private_key ||
	    !(EVP_PKEY_is_a(e->private_key, "EC") || EVP_PKEY_is_a(e->private_key, "RSA")))
		return FAIL(why, "key.pem holds no EC or RSA key without a passphrase");
	e->permissions_ca = parse_certificate(files[PERMISSIONS_CA]);
	e->identity_ca = X509_STORE_new();
	if (!e->permissions_ca || !e->identity_ca)
		return FAIL(why, "permissions_ca.cert.pem holds no PEM certificate");
	X509_VERIFY_PARAM_set_auth_level(X509_STORE_get0_param(e->identity_ca), AUTH_LEVEL);
	e->has_crl = files[CRL].at != NULL;
	if (!trust(e->identity_ca, files, IDENTITY_CA, why) ||
	    (e->has_crl && !trust(e->identity_ca, files, CRL, why)))
		return false;
	e->governance_tree = open_document(e, files[GOVERNANCE], &e->governance_text, why);
	if (!e->governance_tree ||
	    !governance_read(e->governance_tree, e->domain, &e->governance, why))
		return FAIL(why, "governance.p7s: %s", why);
	if (files[CERT].bytes + files[PERMISSIONS].bytes >
	    HANDSHAKE_BYTES_MAX - HANDSHAKE_REST_BYTES)
		return FAIL(why,
			    "cert.pem and permissions.p7s exceed %zu bytes; use topic patterns",
			    HANDSHAKE_BYTES_MAX - HANDSHAKE_REST_BYTES);
	e->self = identity_check(e, files[CERT], files[PERMISSIONS], why);
	return e->self && (keep_certificate_only(e->self) || FAIL(why, "out of memory")) &&
	       (X509_check_private_key(e->self->certificate, e->private_key) == 1 ||
		FAIL(why, "key.pem is not the key of cert.pem"));
}

struct enclave *enclave_load(const char *folder, uint32_t domain, char *why)
{
	struct enclave *e = calloc(1, sizeof(*e));
	struct span files[FILES] = {{0}};
	bool ok = e || FAIL(why, "out of memory");

	for (int i = 0; ok && i < FILES; i++)
		ok = read_file(e, folder, i, &files[i], why);
	if (ok) {
		e->domain = domain;
		hash_trust(e, files);
		ok = fill_enclave(e, files, why);
	}
	if (files[KEY].at)
		explicit_bzero((void *)files[KEY].at, files[KEY].bytes);
	for (int i = 0; i < FILES; i++)
		free((void *)files[i].at);
	ERR_clear_error();
	if (ok)
		return e;
	explain(why, "%s: %s", folder, why);
	enclave_free(e);
	return NULL;
}

void enclave_free(struct enclave *e)
{
	if (!e)
		return;
	identity_free(e->self);
	xml_free(e->governance_tree);
	free((void *)e->governance_text.at);
	EVP_PKEY_free(e->private_key);
	X509_free(e->permissions_ca);
	X509_STORE_free(e->identity_ca);
	free(e);
}

uint64_t enclave_version(const char *folder)
{
	uint64_t sum = 0;

	for (int i = 0; i < FILES; i++) {
		char path[PATH_MAX];
		struct stat info;

		snprintf(path, sizeof(path), "%s/%s", folder, names[i]);
		if (stat(path, &info) == 0)
			sum += info.st_ino + (uint64_t)info.st_size +
			       (uint64_t)info.st_ctim.tv_sec * APUS_NS_PER_SEC +
			       (uint64_t)info.st_ctim.tv_nsec;
	}
	return sum;
}
