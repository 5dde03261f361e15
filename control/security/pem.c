/* SPDX-License-Identifier: Apache-2.0 */
/* Parsing with OpenSSL; see pem.h. */
#include "control/security/pem.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/store.h>
#include <openssl/ui.h>

/* A provider's URI may name other objects before the key. */
#define OBJECTS_MAX 64

BIO *reader_of(struct span text)
{
	return BIO_new_mem_buf(text.bytes ? (const void *)text.at : "", (int)text.bytes);
}

struct span contents_of(BIO *memory)
{
	char *at = NULL;
	const long bytes = BIO_get_mem_data(memory, &at);

	return (struct span){(const uint8_t *)at, (size_t)bytes};
}

char *name_text(const X509_NAME *name)
{
	BIO *out = BIO_new(BIO_s_mem());
	char *text = NULL;

	if (out && X509_NAME_print_ex(out, name, 0, XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB) > 0)
		text = strndup((const char *)contents_of(out).at, contents_of(out).bytes);
	BIO_free(out);
	return text;
}

time_t time_of(const ASN1_TIME *date)
{
	struct tm fields;

	return ASN1_TIME_to_tm(date, &fields) ? timegm(&fields) : 0;
}

/* Without this callback OpenSSL would ask the terminal, also for a peer's certificate. */
static int give_passphrase(char *out, int room, int, void *user)
{
	const struct span *passphrase = user;

	if (!passphrase || !passphrase->bytes || passphrase->bytes > (size_t)room)
		return -1;
	memcpy(out, passphrase->at, passphrase->bytes);
	return (int)passphrase->bytes;
}

static bool close_at_end(BIO *in)
{
	const bool is_at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;

	ERR_clear_error();
	BIO_free(in);
	return is_at_end;
}

STACK_OF(X509) * pem_certificates(struct span text)
{
	STACK_OF(X509) *all = sk_X509_new_null();
	BIO *in = reader_of(text);
	X509 *one = NULL;

	while (all && in && (one = PEM_read_bio_X509_AUX(in, NULL, give_passphrase, NULL)) &&
	       sk_X509_push(all, one))
		continue;
	if (close_at_end(in) && !one && sk_X509_num(all) > 0)
		return all;
	X509_free(one);
	sk_X509_pop_free(all, X509_free);
	return NULL;
}

STACK_OF(X509_CRL) * pem_lists(struct span text)
{
	STACK_OF(X509_CRL) *all = sk_X509_CRL_new_null();
	BIO *in = reader_of(text);
	X509_CRL *one = NULL;

	while (all && in && (one = PEM_read_bio_X509_CRL(in, NULL, give_passphrase, NULL)) &&
	       sk_X509_CRL_push(all, one))
		continue;
	if (close_at_end(in) && !one && sk_X509_CRL_num(all) > 0)
		return all;
	X509_CRL_free(one);
	sk_X509_CRL_pop_free(all, X509_CRL_free);
	return NULL;
}

static EVP_PKEY *fetch_key(const char *uri, struct span *passphrase)
{
	UI_METHOD *method = UI_UTIL_wrap_read_pem_callback(give_passphrase, false);
	OSSL_STORE_CTX *store =
		method ? OSSL_STORE_open(uri, method, passphrase, NULL, NULL) : NULL;
	EVP_PKEY *key = NULL;

	if (store)
		(void)OSSL_STORE_expect(store, OSSL_STORE_INFO_PKEY);
	/* An error ends the search, because a token locks itself after a few wrong PINs. */
	for (int i = 0;
	     store && !key && i < OBJECTS_MAX && !OSSL_STORE_eof(store) && !OSSL_STORE_error(store);
	     i++) {
		OSSL_STORE_INFO *object = OSSL_STORE_load(store);

		key = object ? OSSL_STORE_INFO_get1_PKEY(object) : NULL;
		OSSL_STORE_INFO_free(object);
	}
	OSSL_STORE_close(store);
	UI_destroy_method(method);
	return key;
}

EVP_PKEY *pem_private_key(struct span text, struct span passphrase)
{
	BIO *in = reader_of(text);
	EVP_PKEY *key = NULL;
	char uri[4096];

	if (in && memmem(text.at, text.bytes, "-----BEGIN", strlen("-----BEGIN"))) {
		key = PEM_read_bio_PrivateKey(in, NULL, give_passphrase, &passphrase);
	} else if (in && BIO_gets(in, uri, sizeof(uri)) > 0 && strchr(uri, ':')) {
		uri[strcspn(uri, "\r\n")] = '\0';
		key = fetch_key(uri, &passphrase);
	}
	explicit_bzero(uri, sizeof(uri)); /* it may hold a PIN */
	BIO_free(in);
	return key;
}
