/* SPDX-License-Identifier: Apache-2.0 */
/* Checks certificates and signed documents against an enclave's CAs and lists; see enclave.h. */
#include "control/security/enclave.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs7.h>
#include <openssl/x509v3.h>

/* The least strength of a key or a signature, and OpenSSL's level for it. */
#define STRENGTH_BITS 112
#define AUTH_LEVEL    2
#define CHAIN_MAX     10

/* ---- strength ---- */

static bool is_strong_digest(int nid)
{
	const EVP_MD *digest = EVP_get_digestbynid(nid);

	return digest && nid != NID_md5_sha1 && 8 * EVP_MD_get_size(digest) >= 2 * STRENGTH_BITS;
}

/* A root's signature on itself proves nothing, so its digest does not matter. */
static bool is_strong_certificate(X509 *c)
{
	int bits = 0;

	return X509_get0_pubkey(c) &&
	       EVP_PKEY_get_security_bits(X509_get0_pubkey(c)) >= STRENGTH_BITS &&
	       (X509_self_signed(c, false) == 1 ||
		(X509_get_signature_info(c, NULL, NULL, &bits, NULL) && bits >= STRENGTH_BITS));
}

bool list_is_strong(const X509_CRL *list)
{
	const int nid = X509_CRL_get_signature_nid(list);
	int digest = NID_undef;

	(void)OBJ_find_sigid_algs(nid, &digest, NULL);
	if (nid == NID_rsassaPss) {
		const X509_ALGOR *algorithm;
		RSA_PSS_PARAMS *pss;

		X509_CRL_get0_signature(list, NULL, &algorithm);
		pss = ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(RSA_PSS_PARAMS),
						algorithm->parameter);
		if (pss && pss->hashAlgorithm)
			digest = OBJ_obj2nid(pss->hashAlgorithm->algorithm);
		RSA_PSS_PARAMS_free(pss);
	}
	return nid == NID_ED25519 || nid == NID_ED448 || is_strong_digest(digest);
}

/* ---- revocation ---- */

time_t list_end(const X509_CRL *list)
{
	return X509_CRL_get0_nextUpdate(list) ? time_of(X509_CRL_get0_nextUpdate(list))
					      : END_OF_TIME;
}

static bool is_list_of(X509_CRL *list, const X509 *ca)
{
	return X509_NAME_cmp(X509_CRL_get_issuer(list), X509_get_subject_name(ca)) == 0 &&
	       X509_CRL_verify(list, X509_get0_pubkey(ca)) == 1;
}

X509_CRL *list_find(const STACK_OF(X509_CRL) * lists, const X509 *ca)
{
	X509_CRL *found = NULL;

	for (int i = 0; i < sk_X509_CRL_num(lists); i++) {
		X509_CRL *list = sk_X509_CRL_value(lists, i);

		if ((!found || list_end(list) > list_end(found)) && is_list_of(list, ca))
			found = list;
	}
	return found;
}

/* A list revokes whatever its dates are. If the issuer's certificate is absent, its name suffices. */
static bool is_revoked(const struct enclave *e, X509 *c, const X509 *issuer)
{
	for (int i = 0; i < sk_X509_CRL_num(e->lists); i++) {
		X509_CRL *list = sk_X509_CRL_value(e->lists, i);

		if (X509_CRL_get0_by_cert(list, NULL, c) == 1 &&
		    (!issuer || is_list_of(list, issuer)))
			return true;
	}
	return false;
}

/* ---- chains ---- */

static void note_end(struct identity *id, time_t end, enum file file)
{
	if (!id->ends[file] || end < id->ends[file])
		id->ends[file] = end;
	if (file == CRL || (id->ending && id->end <= end))
		return;
	id->end = end;
	id->ending = file_names[file];
}

/* Finds the issuer that lasts longest. */
static X509 *issuer_among(const STACK_OF(X509) * cas, X509 *c)
{
	X509 *found = NULL;

	for (int i = 0; i < sk_X509_num(cas); i++) {
		X509 *ca = sk_X509_value(cas, i);

		if (X509_cmp(ca, c) != 0 && X509_check_issued(ca, c) == X509_V_OK &&
		    EVP_PKEY_eq(X509_get0_pubkey(ca), X509_get0_pubkey(c)) != 1 &&
		    X509_verify(c, X509_get0_pubkey(ca)) == 1 &&
		    (!found ||
		     ASN1_TIME_compare(X509_get0_notAfter(ca), X509_get0_notAfter(found)) > 0))
			found = ca;
	}
	return found;
}

static bool check_certificate(const struct enclave *e, struct identity *id, X509 *c,
			      const X509 *issuer, enum file file, char *why)
{
	const time_t start = time_of(X509_get0_notBefore(c)), end = time_of(X509_get0_notAfter(c));
	const X509_CRL *list = issuer ? list_find(e->lists, issuer) : NULL;
	const char *name = file_names[file];

	note_end(id, end, file);
	if (list)
		note_end(id, list_end(list), CRL);
	id->lacks_list |= e->lists && issuer && !list && c == id->certificate;
	if (is_revoked(e, c, issuer))
		return FAIL(why, "crl.pem lists %s%s of %s: certificate revoked",
			    c == id->certificate ? "" : "a CA in ", name, id->subject);
	if (!is_strong_certificate(c))
		return FAIL(why, "%s of %s is too weak; " STRENGTH_ADVICE, name, id->subject);
	if (time(NULL) < start)
		return FAIL(why, "%s of %s " TOO_EARLY " %s", name, id->subject,
			    date_text(start).text);
	return time(NULL) < end ||
	       FAIL(why, "%s of %s " TOO_LATE " %s", name, id->subject, date_text(end).text);
}

/* Checks a trusted CA, and the CAs above it in the same file. */
static bool check_ca(const struct enclave *e, struct identity *id, X509 *ca, enum file file,
		     char *why)
{
	for (int depth = 0; ca && depth < CHAIN_MAX; depth++) {
		X509 *issuer = issuer_among(e->cas[file], ca);

		if (!check_certificate(e, id, ca, issuer, file, why))
			return false;
		ca = issuer;
	}
	return true;
}

/* Leaves an earlier reason in `why` if this CA has nothing to do with the certificate. */
static bool check_chain_to(const struct enclave *e, struct identity *id, X509 *ca, char *why)
{
	X509_STORE_CTX *c = X509_STORE_CTX_new();
	STACK_OF(X509) *anchor = sk_X509_new_null(), *path = NULL;
	int error = X509_V_ERR_OUT_OF_MEM;
	bool ok = c && anchor && sk_X509_push(anchor, ca) &&
		  X509_STORE_CTX_init(c, NULL, id->certificate, id->chain);

	if (ok) {
		X509_STORE_CTX_set0_trusted_stack(c, anchor);
		X509_STORE_CTX_set_flags(c, X509_V_FLAG_PARTIAL_CHAIN | X509_V_FLAG_NO_CHECK_TIME);
		X509_STORE_CTX_set_depth(c, CHAIN_MAX);
		X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(c), AUTH_LEVEL);
		ok = X509_verify_cert(c) == 1;
		error = X509_STORE_CTX_get_error(c);
		path = X509_STORE_CTX_get0_chain(c);
	}
	if (!ok && (!*why || (error != X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY &&
			      error != X509_V_ERR_CERT_SIGNATURE_FAILURE)))
		explain(why, "identity_ca.cert.pem does not vouch for cert.pem of %s: %s",
			id->subject, X509_verify_cert_error_string(error));
	for (int i = 0; ok && (i == 0 || i + 1 < sk_X509_num(path)); i++)
		ok = check_certificate(e, id, sk_X509_value(path, i), sk_X509_value(path, i + 1),
				       CERT, why);
	X509_STORE_CTX_free(c);
	sk_X509_free(anchor);
	return ok && check_ca(e, id, ca, IDENTITY_CA, why);
}

/* Each CA is tried alone, because OpenSSL tries only one of several that have the same name. */
static bool check_chain(const struct enclave *e, struct identity *id, char *why)
{
	const struct identity blank = *id;

	*why = '\0';
	for (int i = 0; i < sk_X509_num(e->cas[IDENTITY_CA]); i++) {
		struct identity trial = blank;

		if (check_chain_to(e, &trial, sk_X509_value(e->cas[IDENTITY_CA], i), why) &&
		    trial.ends[IDENTITY_CA] > id->ends[IDENTITY_CA])
			*id = trial;
	}
	return id->ending != NULL;
}

/* ---- documents ---- */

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

static bool has_strong_digests(PKCS7 *signature)
{
	const STACK_OF(PKCS7_SIGNER_INFO) *signers = PKCS7_get_signer_info(signature);

	for (int i = 0; i < sk_PKCS7_SIGNER_INFO_num(signers); i++)
		if (!is_strong_digest(OBJ_obj2nid(
			    sk_PKCS7_SIGNER_INFO_value(signers, i)->digest_alg->algorithm)))
			return false;
	return true;
}

/* Only a CA itself may sign. A signer that merely chains to it could be any participant. */
static X509 *find_signer(const struct enclave *e, PKCS7 *signature, BIO *content, BIO *out,
			 char *why)
{
	X509 *found = NULL;

	explain(why, "it has no valid signature of permissions_ca.cert.pem");
	for (int i = 0; !found && i < sk_X509_num(e->cas[PERMISSIONS_CA]); i++) {
		X509 *ca = sk_X509_value(e->cas[PERMISSIONS_CA], i);
		BIO *in = content ? reader_of(contents_of(content)) : NULL;
		STACK_OF(X509) *signers = sk_X509_new_null();

		if (signers && sk_X509_push(signers, ca) && BIO_reset(out) == 1 &&
		    PKCS7_verify(signature, signers, NULL, in, out,
				 PKCS7_TEXT | PKCS7_NOINTERN | PKCS7_NOVERIFY) == 1)
			found = ca;
		else if (ERR_GET_REASON(ERR_peek_last_error()) == PKCS7_R_SMIME_TEXT_ERROR)
			explain(why, "it lacks a text header; sign it with openssl smime -text");
		sk_X509_free(signers);
		BIO_free(in);
	}
	return found;
}

X509 *document_open(const struct enclave *e, struct span smime, struct span *text_out, char *why)
{
	BIO *in = reader_of(smime), *content = NULL, *out = BIO_new(BIO_s_mem());
	PKCS7 *signature = in ? SMIME_read_PKCS7(in, &content) : NULL;
	X509 *signer = NULL;
	bool ok;

	if (!signature || !out)
		explain(why, "it is no signed S/MIME document");
	else if (!has_known_digests(signature) || !has_strong_digests(signature))
		explain(why, "its signature uses a weak or unknown digest; sign it with SHA-256");
	else
		signer = find_signer(e, signature, content, out, why);
	ok = signer &&
	     (is_strong_certificate(signer) ||
	      FAIL(why, "its signer in permissions_ca.cert.pem is too weak; " STRENGTH_ADVICE)) &&
	     (span_keep(text_out, contents_of(out)) || FAIL(why, "out of memory"));
	PKCS7_free(signature);
	BIO_free(content);
	BIO_free(in);
	BIO_free(out);
	return ok ? signer : NULL;
}

bool document_signer_is_valid(const struct enclave *e, X509 *signer, char *why)
{
	return check_ca(e, &(struct identity){.subject = (char[]){"its signer"}}, signer,
			PERMISSIONS_CA, why);
}

/* ---- identities ---- */

/* The handshake sends the certificates in clear, so nothing else of cert.pem may go with them. */
static bool keep_certificates_only(struct identity *id)
{
	BIO *out = BIO_new(BIO_s_mem());
	bool ok = out != NULL;

	for (int i = 0; ok && i < sk_X509_num(id->chain); i++)
		ok = PEM_write_bio_X509(out, sk_X509_value(id->chain, i));
	ok = ok && span_keep(&id->pem, contents_of(out));
	BIO_free(out);
	return ok;
}

static bool check_permissions(const struct enclave *e, struct identity *id, char *why)
{
	struct span text = {0};
	X509 *signer = document_open(e, id->signed_permissions, &text, why);
	time_t end = 0;

	id->permissions = signer ? document_parse(text, why) : NULL;
	free((void *)text.at);
	if (id->permissions && !check_ca(e, id, signer, PERMISSIONS_CA, why))
		return false;
	if (id->permissions)
		id->grant = grant_find(id->permissions, id->subject, time(NULL), &end, why);
	if (!id->grant)
		return FAIL(why, "permissions.p7s of %s: %s", id->subject, why);
	note_end(id, end, PERMISSIONS);
	return true;
}

bool identity_may_join(const struct enclave *e, const struct identity *id, char *why)
{
	return !e->governance.join_control || grant_allows(id->grant, e->domain, NULL, why);
}

/* Parsing is slow, so a peer's text is measured first. */
static bool has_too_many_blocks(struct span pem)
{
	int count = 0;

	for (size_t i = 0; i + strlen("-BEGIN") <= pem.bytes; i++)
		count += memcmp(pem.at + i, "-BEGIN", strlen("-BEGIN")) == 0;
	return count > CHAIN_MAX;
}

static bool fill_identity(const struct enclave *e, struct identity *id, struct span pem, char *why)
{
	if (has_too_many_blocks(pem))
		return FAIL(why,
			    "cert.pem holds more than %d certificates; keep only its own chain",
			    CHAIN_MAX);
	id->chain = pem_certificates(pem);
	id->certificate = sk_X509_value(id->chain, 0);
	id->subject = id->certificate ? name_text(X509_get_subject_name(id->certificate)) : NULL;
	if (!id->subject)
		return FAIL(why, "cert.pem holds no PEM certificate with a subject");
	return keep_certificates_only(id) && check_chain(e, id, why) &&
	       check_permissions(e, id, why);
}

bool identity_has_current_lists(const struct identity *id, char *why)
{
	if (id->lacks_list)
		return FAIL(why,
			    "crl.pem has no list from the CA of %s; add one, even if it is empty",
			    id->subject);
	return !id->ends[CRL] || time(NULL) < id->ends[CRL] ||
	       FAIL(why, "the list in crl.pem that covers %s " TOO_LATE " %s; install a new one",
		    id->subject, date_text(id->ends[CRL]).text);
}

struct identity *identity_check(const struct enclave *e, struct span pem, struct span permissions,
				char *why)
{
	struct identity *id = calloc(1, sizeof(*id));

	explain(why, "out of memory");
	if (id && span_keep(&id->signed_permissions, permissions) && fill_identity(e, id, pem, why))
		return id;
	identity_free(id);
	return NULL;
}

void identity_free(struct identity *id)
{
	if (!id)
		return;
	sk_X509_pop_free(id->chain, X509_free);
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

bool identity_has_same_subject(const struct identity *a, const struct identity *b)
{
	struct apus_prefix x = {{0}}, y = {{0}};

	return strcmp(a->subject, b->subject) == 0 && identity_mark_prefix(a, &x) &&
	       identity_mark_prefix(b, &y) && apus_prefix_equal(&x, &y);
}

bool identity_allows(const struct enclave *e, const struct identity *id,
		     const struct apus_sec_endpoint *endpoint, struct topic_rule *rule_out,
		     char *why)
{
	return governance_topic(&e->governance, endpoint->topic, rule_out, why) &&
	       (!(endpoint->is_writer ? rule_out->write_control : rule_out->read_control) ||
		grant_allows(id->grant, e->domain, endpoint, why));
}

bool identity_may_use(const struct enclave *e, const struct identity *id, const char *topic,
		      bool as_writer)
{
	const struct apus_sec_endpoint endpoint = {
		.is_writer = as_writer, .topic = topic, .in_any_partition = true};
	char why[APUS_SEC_WHY_BYTES];
	struct topic_rule rule;

	return identity_allows(e, id, &endpoint, &rule, why);
}
