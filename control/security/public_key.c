/* SPDX-License-Identifier: Apache-2.0 */
/* Signatures and key agreement; see public_key.h. */
#include "control/security/public_key.h"

#include <openssl/rsa.h>
#include <openssl/sha.h>

#define MODP_BYTES 256

const char *signature_algorithm(const EVP_PKEY *key)
{
	return EVP_PKEY_is_a(key, "RSA") ? "RSASSA-PSS-SHA256" : "ECDSA-SHA256";
}

static bool set_padding(const EVP_PKEY *key, EVP_PKEY_CTX *c, int salt)
{
	return !EVP_PKEY_is_a(key, "RSA") ||
	       (EVP_PKEY_CTX_set_rsa_padding(c, RSA_PKCS1_PSS_PADDING) > 0 &&
		EVP_PKEY_CTX_set_rsa_pss_saltlen(c, salt) > 0);
}

size_t signature_make(EVP_PKEY *key, struct span text, uint8_t out[SIGNATURE_BYTES_MAX])
{
	EVP_MD_CTX *digest = EVP_MD_CTX_new();
	size_t bytes = SIGNATURE_BYTES_MAX;
	EVP_PKEY_CTX *c;

	if (!digest || !text.bytes ||
	    EVP_DigestSignInit(digest, &c, EVP_sha256(), NULL, key) != 1 ||
	    !set_padding(key, c, RSA_PSS_SALTLEN_DIGEST) ||
	    EVP_DigestSign(digest, out, &bytes, text.at, text.bytes) != 1)
		bytes = 0;
	EVP_MD_CTX_free(digest);
	return bytes;
}

bool signature_is_valid(EVP_PKEY *key, struct span text, struct span signature)
{
	EVP_MD_CTX *digest = EVP_MD_CTX_new();
	EVP_PKEY_CTX *c;
	const bool ok =
		digest && text.bytes && signature.bytes &&
		EVP_DigestVerifyInit(digest, &c, EVP_sha256(), NULL, key) == 1 &&
		set_padding(key, c, RSA_PSS_SALTLEN_AUTO) &&
		EVP_DigestVerify(digest, signature.at, signature.bytes, text.at, text.bytes) == 1;

	EVP_MD_CTX_free(digest);
	return ok;
}

EVP_PKEY *agreement_begin(bool is_modp, struct span *public_out)
{
	EVP_PKEY_CTX *c = EVP_PKEY_CTX_new_from_name(NULL, is_modp ? "DHX" : "EC", NULL);
	EVP_PKEY *key = NULL;
	uint8_t *value = NULL;
	size_t bytes = 0;

	if (c && EVP_PKEY_keygen_init(c) == 1 &&
	    EVP_PKEY_CTX_set_group_name(c, is_modp ? "dh_2048_256" : "prime256v1") == 1 &&
	    EVP_PKEY_generate(c, &key) == 1)
		bytes = EVP_PKEY_get1_encoded_public_key(key, &value);
	if (!bytes || !span_keep(public_out, (struct span){value, bytes})) {
		EVP_PKEY_free(key);
		key = NULL;
	}
	OPENSSL_free(value);
	EVP_PKEY_CTX_free(c);
	return key;
}

bool agreement_finish(EVP_PKEY *own, struct span theirs, uint8_t *secret_out)
{
	EVP_PKEY_CTX *c = EVP_PKEY_CTX_new(own, NULL);
	EVP_PKEY *peer = EVP_PKEY_new();
	uint8_t padded[MODP_BYTES] = {0}, secret[MODP_BYTES];
	size_t bytes = sizeof(secret);
	bool ok = c && peer && theirs.bytes && theirs.bytes <= MODP_BYTES;

	if (ok && !EVP_PKEY_is_a(own, "EC")) { /* a bare number has no leading zeros */
		memcpy(padded + MODP_BYTES - theirs.bytes, theirs.at, theirs.bytes);
		theirs = (struct span){padded, MODP_BYTES};
	}
	ok = ok && EVP_PKEY_copy_parameters(peer, own) == 1 &&
	     EVP_PKEY_set1_encoded_public_key(peer, theirs.at, theirs.bytes) == 1 &&
	     EVP_PKEY_derive_init(c) == 1 && EVP_PKEY_derive_set_peer_ex(c, peer, 1) == 1 &&
	     EVP_PKEY_derive(c, secret, &bytes) == 1 && SHA256(secret, bytes, secret_out);
	explicit_bzero(secret, sizeof(secret));
	EVP_PKEY_free(peer);
	EVP_PKEY_CTX_free(c);
	return ok;
}
