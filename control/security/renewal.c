/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Follows changes of credentials within a session, so that matches and keys stay.
 *
 * A participant offers its new certificate and permissions over the key exchange. The new key signs
 * them together with both challenges of the session. The receiver keeps an offer that it cannot
 * accept yet, and the earlier credentials serve meanwhile.
 */
#include "control/security/public_key.h"
#include "control/security/state.h"

#include <openssl/err.h>

/* With its message around it, a part fits one datagram of the key exchange. */
#define PART_BYTES 768

static void put_signed(struct encoder *text, struct span pem, struct span permissions,
		       const uint8_t *sender, const uint8_t *receiver)
{
	const struct property values[] = {{RENEWAL_CLASS, pem},
					  {"c.perm", permissions},
					  {"sender", {sender, SECRET_BYTES}},
					  {"receiver", {receiver, SECRET_BYTES}}};

	put_properties(text, values, APUS_ARRAY_LENGTH(values));
}

/* A part's related sequence number is its offset. Returns false if the offer must be sent again. */
static bool send_offer(struct apus_sec *s, struct peer *peer)
{
	const struct identity *self = s->enclave->self;
	struct encoder text = {0}, offer = {0};
	uint8_t signature[SIGNATURE_BYTES_MAX];
	size_t bytes;
	bool ok;

	put_signed(&text, self->pem, self->signed_permissions, peer->own_challenge,
		   peer->challenge);
	bytes = signature_make(s->enclave->private_key, encoded(&text), signature);
	put_octets(&offer, self->pem);
	put_octets(&offer, self->signed_permissions);
	put_octets(&offer, (struct span){signature, bytes});
	ok = bytes && !offer.failed;
	for (size_t at = 0; ok && at < offer.bytes; at += PART_BYTES) {
		const bool is_last = offer.bytes - at <= PART_BYTES;
		const struct property part = {
			"part", {offer.at + at, is_last ? offer.bytes - at : PART_BYTES}};
		const struct message m = {.related.seq = at,
					  .class_id = RENEWAL_CLASS,
					  .count = 1,
					  .tokens = {{is_last ? "last" : "more", 1, {part}}}};

		ok = channel_enqueue(&peer->channel, &m) != 0;
	}
	encoder_free(&text);
	encoder_free(&offer);
	return ok;
}

void renewal_receive(struct peer *peer, const struct message *m)
{
	const struct span part = m->count ? token_get(m->tokens, "part") : (struct span){0};
	struct renewal *r = &peer->renewal;

	if (m->related.seq == 0)
		encoder_free(&r->offer);
	r->is_complete = false;
	if (!part.bytes || m->related.seq != r->offer.bytes ||
	    r->offer.bytes + part.bytes > HANDSHAKE_BYTES_MAX)
		return;
	put_raw(&r->offer, part.at, part.bytes);
	r->is_due = r->is_complete = !r->offer.failed && strcmp(m->tokens->class_id, "last") == 0;
}

static struct identity *check_offer(const struct apus_sec *s, const struct peer *peer, char *why)
{
	struct apus_wire_value v =
		apus_wire_value_make(peer->renewal.offer.at, peer->renewal.offer.bytes, false);
	const struct span pem = take_octets(&v), permissions = take_octets(&v),
			  signature = take_octets(&v);
	struct identity *id = identity_check(s->enclave, pem, permissions, why);
	struct encoder text = {0};
	bool ok;

	put_signed(&text, pem, permissions, peer->challenge, peer->own_challenge);
	ok = id &&
	     (span_equal(id->pem, peer->identity->pem) || identity_has_current_lists(id, why)) &&
	     (identity_has_same_subject(id, peer->identity) ||
	      FAIL(why, "they have another subject")) &&
	     (signature_is_valid(X509_get0_pubkey(id->certificate), encoded(&text), signature) ||
	      FAIL(why, "they are not signed with the key of %s", id->subject));
	encoder_free(&text);
	if (ok)
		return id;
	identity_free(id);
	return NULL;
}

/* The peer may hold the keys of a topic that it loses, or lack the filters of one that it gains. */
static void compare_rights(struct apus_sec *s, const struct identity *old,
			   const struct identity *id)
{
	for (uint32_t i = 0; i < s->locals.count; i++) {
		const struct local *l = s->locals.rows[i].item;
		const bool could =
			l->topic && identity_may_use(s->enclave, old, l->topic, !l->is_writer);
		const bool can =
			l->topic && identity_may_use(s->enclave, id, l->topic, !l->is_writer);

		if (could && !can)
			exchange_limit_keys(s, time(NULL));
		if (can && !could && !l->is_writer)
			s->host.repeat_record(s->host.user, (struct apus_eid){l->eid});
	}
}

static void replace_identity(struct apus_sec *s, struct peer *peer, struct identity *id)
{
	struct identity *old = peer->identity;
	const bool has_refused = peer->has_refused_endpoints;

	peer->identity = id;
	if (old->ends[PERMISSIONS] != id->ends[PERMISSIONS] ||
	    !span_equal(old->signed_permissions, id->signed_permissions)) {
		peer->has_refused_endpoints = false;
		compare_rights(s, old, id);
		s->host.review(s->host.user, &peer->prefix, has_refused);
	}
	identity_free(old);
}

static void consider_offer(struct apus_sec *s, struct peer *peer)
{
	char why[APUS_SEC_WHY_BYTES];
	struct identity *id = check_offer(s, peer, why);

	peer->renewal.is_due = !id && blames_date(why);
	if (!id) {
		explain(why, "its new credentials are not accepted yet: %s", why);
		peer_refuse(s, peer, why);
		return;
	}
	peer->problem[0] = '\0';
	peer->renewal.is_complete = false;
	encoder_free(&peer->renewal.offer);
	replace_identity(s, peer, id);
}

/* At an expiry, another CA or grant of the same files may take over. */
static bool keeps_rights(struct apus_sec *s, struct peer *peer, unsigned int changes, char *why)
{
	const struct identity *self = s->enclave->self;
	struct identity *id;

	if (time(NULL) >= self->end)
		return FAIL(why, "%s of %s " TOO_LATE " %s", self->ending, self->subject,
			    date_text(self->end).text);
	if (!(changes & NEW_TRUST) && time(NULL) < peer->identity->end)
		return true;
	id = identity_check(s->enclave, peer->identity->pem, peer->identity->signed_permissions,
			    why);
	if (id)
		replace_identity(s, peer, id);
	else
		exchange_limit_keys(s, time(NULL));
	return id != NULL;
}

static bool may_both_join(struct apus_sec *s, const struct peer *peer, char *why)
{
	if (identity_may_join(s->enclave, peer->identity, why))
		return identity_may_join(s->enclave, s->enclave->self, why);
	exchange_limit_keys(s, time(NULL));
	return false;
}

static void follow_peer(struct apus_sec *s, struct peer *peer, unsigned int changes)
{
	bool begins_again = peer->handshake && (changes & (NEW_TRUST | NEW_CREDENTIALS));
	struct renewal *r = &peer->renewal;
	char why[APUS_SEC_WHY_BYTES];

	if (r->is_complete && (r->is_due || (changes & NEW_TRUST)))
		consider_offer(s, peer);
	if (peer->identity &&
	    !(keeps_rights(s, peer, changes, why) && may_both_join(s, peer, why))) {
		peer_end_session(s, peer);
		peer_refuse(s, peer, why);
		begins_again = true; /* a peer that makes no offers may have been renewed */
	}
	if (begins_again)
		handshake_drop(peer);
	if (begins_again && !peer->identity)
		handshake_begin(s, peer);
	r->is_owed |= peer->identity && (changes & NEW_CREDENTIALS);
	/* One offer at a time waits for a peer that does not answer. */
	if (r->is_owed && peer->has_extensions && r->last_seq <= peer->channel.acked) {
		r->is_owed = !send_offer(s, peer);
		r->last_seq = peer->channel.last;
	}
}

void renewal_sweep(struct apus_sec *s)
{
	const unsigned int changes = enclave_refresh(s->enclave);

	if (changes & LESS_TRUST) /* a peer that has left can be revoked too */
		exchange_limit_keys(s, time(NULL));
	if ((changes & NEW_TRUST) && stateless_update_hint(s))
		s->host.repeat_record(s->host.user, (struct apus_eid){EID_PARTICIPANT});
	if (changes & NEW_CREDENTIALS)
		s->host.review(s->host.user, &s->prefix, false);
	for (uint32_t i = 0; i < s->peers.count; i++)
		follow_peer(s, s->peers.rows[i].item, changes);
	report_sweep(s, changes != 0);
	ERR_clear_error();
}
