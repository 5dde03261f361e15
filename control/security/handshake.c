/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The PKI-DH handshake (DDS Security 1.1 §9.3.2). The participant with the lower GUID sends the
 * Request and the Final. The other one asks for a Request, and sends the Reply.
 *
 * A session lasts until a newer handshake is complete, so forged messages cannot end it.
 */
#include "control/security/public_key.h"
#include "control/security/state.h"

#include <openssl/err.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#define HANDSHAKE_MESSAGE "dds.sec.auth"
#define ASKING_MESSAGE    "dds.sec.auth_request"
/* In the big-endian c.pdata, this vendor parameter holds the announcement as SPDP carries it. */
#define PID_ANNOUNCEMENT 0x8e7fu
#define CREDENTIALS      5
#define SIGNED_VALUES    6
#define DH_BYTES_MAX     256

/* What one participant contributes. */
struct side {
	uint8_t hash[SECRET_BYTES], challenge[SECRET_BYTES];
	struct span dh; /* owned */
};

struct handshake {
	struct side ours, theirs;
	EVP_PKEY *agreement;
	struct identity *claimed; /* valid, but the peer has yet to prove that it has the key */
	struct span announcement; /* owned */
	uint8_t promised[SECRET_BYTES]; /* the challenge with which the peer asked for a Request */
};

static const char *const credential_names[CREDENTIALS] = {"c.id", "c.perm", "c.pdata",
							  "c.dsign_algo", "c.kagree_algo"};

static struct span secret_span(const uint8_t *bytes)
{
	return (struct span){bytes, SECRET_BYTES};
}

static bool has_value(const struct token *t, const char *name, const uint8_t *value)
{
	return span_equal(token_get(t, name), secret_span(value));
}

/* Interop: Cyclone DDS ends texts with a NUL. */
static struct span text_of(const struct token *t, const char *name)
{
	struct span text = token_get(t, name);

	text.bytes -= text.bytes && !text.at[text.bytes - 1];
	return text;
}

static void add(struct token *t, const char *name, struct span value)
{
	t->properties[t->count++] = (struct property){name, value};
}

static bool initiates(const struct apus_sec *s, const struct peer *peer)
{
	return memcmp(&s->prefix, &peer->prefix, sizeof(s->prefix)) < 0;
}

static struct handshake *handshake_of(struct apus_sec *s, struct peer *peer)
{
	if (peer->handshake)
		return peer->handshake;
	peer->heard = s->now;
	peer->mailbox.related = (struct message_id){0};
	encoder_free(&peer->mailbox.out);
	peer->handshake = calloc(1, sizeof(*peer->handshake));
	if (peer->handshake && RAND_bytes(peer->handshake->ours.challenge, SECRET_BYTES) != 1)
		handshake_drop(peer);
	return peer->handshake;
}

void handshake_drop(struct peer *peer)
{
	struct handshake *h = peer->handshake;

	if (!h)
		return;
	EVP_PKEY_free(h->agreement);
	identity_free(h->claimed);
	free((void *)h->ours.dh.at);
	free((void *)h->theirs.dh.at);
	free((void *)h->announcement.at);
	free(h);
	peer->handshake = NULL;
}

static bool hash_credentials(const struct token *t, uint8_t *hash_out)
{
	struct token list = {0};
	struct encoder e = {0};
	bool ok;

	for (int i = 0; i < CREDENTIALS; i++)
		add(&list, credential_names[i], token_get(t, credential_names[i]));
	put_properties(&e, list.properties, list.count);
	ok = !e.failed && SHA256(e.at, e.bytes, hash_out);
	encoder_free(&e);
	return ok;
}

/* Starts a Request or a Reply with our credentials, and makes a new key for the agreement. */
static bool introduce(struct apus_sec *s, struct handshake *h, bool is_modp, struct token *t,
		      struct encoder *pdata)
{
	const struct apus_guid guid =
		apus_guid_make(&s->prefix, (struct apus_eid){EID_PARTICIPANT});
	struct span announcement = s->announcement;

	if (s->host.timed_announcement)
		announcement.at = s->host.timed_announcement(s->host.user, &announcement.bytes);
	put_u32(pdata, (uint32_t)APUS_PID_PARTICIPANT_GUID << 16 | sizeof(guid));
	put_raw(pdata, &guid, sizeof(guid));
	put_u32(pdata, PID_ANNOUNCEMENT << 16 | (uint32_t)announcement.bytes);
	put_raw(pdata, announcement.at, announcement.bytes);
	put_u32(pdata, (uint32_t)APUS_PID_SENTINEL << 16);
	add(t, "c.id", s->enclave->self->pem);
	add(t, "c.perm", s->enclave->self->signed_permissions);
	add(t, "c.pdata", encoded(pdata));
	add(t, "c.dsign_algo", span_of(signature_algorithm(s->enclave->private_key)));
	add(t, "c.kagree_algo", span_of(is_modp ? AGREEMENT_MODP : AGREEMENT_ECDH));
	EVP_PKEY_free(h->agreement);
	h->agreement = agreement_begin(is_modp, &h->ours.dh);
	return h->agreement && !pdata->failed && hash_credentials(t, h->ours.hash);
}

/* Adds the values that a signature covers, and serialises them. */
static void add_signed(struct token *t, const struct side *signer, const struct side *other,
		       bool is_reply, struct encoder *text)
{
	add(t, is_reply ? "hash_c2" : "hash_c1", secret_span(signer->hash));
	add(t, is_reply ? "challenge2" : "challenge1", secret_span(signer->challenge));
	add(t, is_reply ? "dh2" : "dh1", signer->dh);
	add(t, is_reply ? "challenge1" : "challenge2", secret_span(other->challenge));
	add(t, is_reply ? "dh1" : "dh2", other->dh);
	add(t, is_reply ? "hash_c1" : "hash_c2", secret_span(other->hash));
	put_properties(text, t->properties + t->count - SIGNED_VALUES, SIGNED_VALUES);
}

static void sign_and_post(struct apus_sec *s, struct peer *peer, struct token *t,
			  const struct message *answered)
{
	uint8_t signature[SIGNATURE_BYTES_MAX];
	struct encoder text = {0};

	add_signed(t, &peer->handshake->ours, &peer->handshake->theirs, !initiates(s, peer), &text);
	add(t, "signature",
	    (struct span){signature,
			  signature_make(s->enclave->private_key, encoded(&text), signature)});
	encoder_free(&text);
	peer->mailbox.related = answered->id;
	stateless_post(s, peer, HANDSHAKE_MESSAGE, t);
}

static bool keep_announcement(struct handshake *h, const struct peer *peer, struct span pdata)
{
	struct apus_wire_value v;
	struct encoder list = {0};
	const uint8_t *guid;

	put_raw(&list, "\0\2\0", 4); /* PL_CDR_BE */
	put_raw(&list, pdata.at, pdata.bytes);
	v = parameter_find(encoded(&list), PID_ANNOUNCEMENT);
	(void)span_keep(&h->announcement,
			v.cursor.failed ? encoded(&list)
					: (struct span){v.start, apus_wire_cursor_left(&v.cursor)});
	encoder_free(&list);
	v = parameter_find(h->announcement, APUS_PID_PARTICIPANT_GUID);
	guid = apus_wire_value_bytes(&v, sizeof(struct apus_guid));
	return guid && memcmp(guid, &peer->prefix, sizeof(peer->prefix)) == 0;
}

/* Checks the credentials of a Request or a Reply, and keeps the peer's values. */
static bool examine(struct apus_sec *s, struct peer *peer, const struct token *t, char *why)
{
	const struct span challenge =
		token_get(t, initiates(s, peer) ? "challenge2" : "challenge1");
	const struct span dh = token_get(t, initiates(s, peer) ? "dh2" : "dh1");
	struct handshake *h = peer->handshake;
	struct apus_prefix expected = peer->prefix;
	struct identity *id;

	if (challenge.bytes != SECRET_BYTES || dh.bytes > DH_BYTES_MAX)
		return FAIL(why, "its handshake message is malformed");
	id = identity_check(s->enclave, text_of(t, "c.id"), text_of(t, "c.perm"), why);
	if (!id)
		return false;
	identity_free(h->claimed);
	h->claimed = NULL;
	memcpy(h->theirs.challenge, challenge.at, SECRET_BYTES);
	explain(why, "its GUID does not belong to the certificate of %s", id->subject);
	if (identity_may_join(s->enclave, id, why) && identity_has_current_lists(id, why) &&
	    identity_mark_prefix(id, &expected) && apus_prefix_equal(&expected, &peer->prefix) &&
	    keep_announcement(h, peer, token_get(t, "c.pdata")) &&
	    check_participant_info(s, h->announcement, why) && span_keep(&h->theirs.dh, dh) &&
	    hash_credentials(t, h->theirs.hash))
		h->claimed = id;
	else
		identity_free(id);
	return h->claimed != NULL;
}

static void start_session(struct apus_sec *s, struct peer *peer, const uint8_t *secret)
{
	struct handshake *h = peer->handshake;
	struct apus_wire_value vendor = parameter_find(h->announcement, APUS_PID_VENDOR_ID);
	const bool is_first = initiates(s, peer);
	struct channel *c = &peer->channel;
	struct material m;

	peer_end_session(s, peer);
	material_for_exchange(secret, (is_first ? &h->ours : &h->theirs)->challenge,
			      (is_first ? &h->theirs : &h->ours)->challenge, &m);
	c->seal_key = key_create(&m, false, 1);
	c->open_key = key_create(&m, false, 1);
	explicit_bzero(&m, sizeof(m));
	if (!c->seal_key || !c->open_key || !span_keep(&peer->announcement, h->announcement))
		return;
	/* Both sides seal with this key, so each has its own half of the session ids. */
	c->seal_key->first_session = c->seal_key->first_session >> 2 | (uint32_t)is_first << 31;
	vendor.cursor.little = false;
	peer->vendor = apus_wire_value_u16(&vendor);
	stateless_read_hint(s, peer, h->announcement);
	peer->has_failed = false;
	memcpy(peer->own_challenge, h->ours.challenge, SECRET_BYTES);
	peer->identity = h->claimed;
	h->claimed = NULL;
	memcpy(peer->challenge, h->theirs.challenge, SECRET_BYTES);
	peer->heard = s->now;
	peer->problem[0] = '\0';
	s->spare_bytes += peer->mailbox.borrowed_bytes;
	s->spare_checks += 2;
	peer->mailbox.borrowed_bytes = 0;
	apus_counter_add(&s->handshakes, 1);
	exchange_begin(s, peer);
}

/* Checks the signature of a Reply or a Final, which completes the handshake. */
static bool conclude(struct apus_sec *s, struct peer *peer, const struct message *m, char *why)
{
	const struct handshake *h = peer->handshake;
	struct token values = {0}, final = {.class_id = AUTH_CLASS "+Final"};
	struct encoder text = {0};
	uint8_t secret[SECRET_BYTES];
	bool is_valid;

	add_signed(&values, &h->theirs, &h->ours, initiates(s, peer), &text);
	is_valid = signature_is_valid(X509_get0_pubkey(h->claimed->certificate), encoded(&text),
				      token_get(m->tokens, "signature"));
	encoder_free(&text);
	if (!is_valid)
		return FAIL(why, "its handshake is not signed with the key of %s",
			    h->claimed->subject);
	if (!agreement_finish(h->agreement, h->theirs.dh, secret))
		return FAIL(why, "%s sent an invalid Diffie-Hellman value", h->claimed->subject);
	if (initiates(s, peer))
		sign_and_post(s, peer, &final, m);
	start_session(s, peer, secret);
	explicit_bzero(secret, sizeof(secret));
	handshake_drop(peer);
	return true;
}

void handshake_begin(struct apus_sec *s, struct peer *peer)
{
	struct handshake *h = !initiates(s, peer) || stateless_may_compute(s, peer)
				      ? handshake_of(s, peer)
				      : NULL;
	struct token t = {.class_id = AUTH_CLASS "+Req"};
	struct encoder pdata = {0};

	if (h && !initiates(s, peer)) {
		t.class_id = AUTH_CLASS "+AuthReq";
		add(&t, "future_challenge", secret_span(h->ours.challenge));
		stateless_post(s, peer, ASKING_MESSAGE, &t);
	} else if (h && introduce(s, h, false, &t, &pdata)) {
		add(&t, "hash_c1", secret_span(h->ours.hash));
		add(&t, "dh1", h->ours.dh);
		add(&t, "challenge1", secret_span(h->ours.challenge));
		stateless_post(s, peer, HANDSHAKE_MESSAGE, &t);
	} else {
		handshake_drop(peer);
	}
	encoder_free(&pdata);
}

/* A new challenge from an authenticated peer means that it has forgotten the session. */
static void on_asking(struct apus_sec *s, struct peer *peer, const struct token *t)
{
	const struct span challenge = token_get(t, "future_challenge");

	if (!peer->identity || challenge.bytes != SECRET_BYTES ||
	    span_equal(challenge, secret_span(peer->challenge)))
		return;
	if (!peer->handshake)
		handshake_begin(s, peer);
	if (peer->handshake)
		memcpy(peer->handshake->promised, challenge.at, SECRET_BYTES);
}

static bool answer_again(struct apus_sec *s, struct peer *peer, const struct message *m)
{
	peer->mailbox.related = m->id;
	stateless_repeat(s, peer);
	return true;
}

static bool on_request(struct apus_sec *s, struct peer *peer, const struct message *m, char *why)
{
	const struct token *t = m->tokens;
	const struct span algorithm = text_of(t, "c.kagree_algo");
	const bool is_modp = span_equal(algorithm, span_of(AGREEMENT_MODP));
	struct token reply = {.class_id = AUTH_CLASS "+Reply"};
	struct handshake *h = peer->handshake;
	struct encoder pdata = {0};
	uint8_t hash[SECRET_BYTES];

	if (peer->identity && has_value(t, "challenge1", peer->challenge))
		return true;
	if (h && h->claimed && has_value(t, "challenge1", h->theirs.challenge) &&
	    span_equal(token_get(t, "dh1"), h->theirs.dh) && hash_credentials(t, hash) &&
	    memcmp(hash, h->theirs.hash, sizeof(hash)) == 0)
		return answer_again(s, peer, m);
	if (!is_modp && !span_equal(algorithm, span_of(AGREEMENT_ECDH)))
		return FAIL(why,
			    "its key agreement is neither " AGREEMENT_ECDH " nor " AGREEMENT_MODP);
	if (!stateless_may_compute(s, peer) || !(h = handshake_of(s, peer)))
		return true;
	if (!examine(s, peer, t, why))
		return false;
	if (introduce(s, h, is_modp, &reply, &pdata))
		sign_and_post(s, peer, &reply, m);
	else
		handshake_drop(peer);
	encoder_free(&pdata);
	return true;
}

static bool on_reply(struct apus_sec *s, struct peer *peer, const struct message *m, char *why)
{
	const struct handshake *h = peer->handshake;
	const struct token *t = m->tokens;

	if (!h && peer->identity && has_value(t, "challenge2", peer->challenge))
		return answer_again(s, peer, m);
	if (!h || !has_value(t, "challenge1", h->ours.challenge) ||
	    (peer->identity && !has_value(t, "challenge2", h->promised)) ||
	    !stateless_may_compute(s, peer))
		return true;
	return examine(s, peer, t, why) && conclude(s, peer, m, why);
}

static bool on_final(struct apus_sec *s, struct peer *peer, const struct message *m, char *why)
{
	const struct handshake *h = peer->handshake;

	if (!h || !h->claimed || !has_value(m->tokens, "challenge2", h->ours.challenge) ||
	    !stateless_may_compute(s, peer))
		return true;
	return conclude(s, peer, m, why);
}

void handshake_receive(struct apus_sec *s, struct peer *peer, const struct message *m)
{
	const char *class_id = m->tokens[0].class_id, *step = strchr(class_id, '+');
	char why[APUS_SEC_WHY_BYTES];
	bool ok = true;

	if (!step ||
	    strncmp(class_id, AUTH_CLASS, strlen(AUTH_CLASS) - 1) != 0) /* any minor version */
		return;
	if (initiates(s, peer) && strcmp(step, "+AuthReq") == 0)
		on_asking(s, peer, m->tokens);
	else if (initiates(s, peer))
		ok = strcmp(step, "+Reply") != 0 || on_reply(s, peer, m, why);
	else if (strcmp(step, "+Req") == 0)
		ok = on_request(s, peer, m, why);
	else if (strcmp(step, "+Final") == 0)
		ok = on_final(s, peer, m, why);
	peer->has_failed |= !ok;
	if (!ok)
		peer_refuse(s, peer, why);
	ERR_clear_error();
}
