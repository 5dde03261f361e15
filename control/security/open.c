/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks incoming datagrams. A datagram is copied first, because another process may be able to
 * change the queue's buffer. Each submessage that has the protection of its topic is then appended
 * to a new, clear datagram. Everything else is left out.
 */
#include "control/security/frame.h"

#include <openssl/crypto.h>

struct opener {
	struct apus_sec *s;
	struct lane *lane;
	uint32_t lane_idx;
	const struct apus_dp_rx *rx;
	struct apus_prefix source;
	struct peer *peer;                /* NULL: unknown */
	const struct remote *participant; /* NULL: not authenticated */
	const struct remote *recent;
	bool is_wrapped, is_for_another, has_content;
	uint8_t *out;
};

/* A protected message or submessage. */
struct envelope {
	const uint8_t *header, *tag;
	uint8_t *text;
	uint32_t bytes, mac_count;
};

enum outcome { TAKEN, NO_KEY, REJECTED };

static inline uint32_t load_big(const uint8_t *at)
{
	return apus_wire_load_u32(at, false);
}

/* Reads from behind a prefix to behind its postfix. */
static bool take_envelope(const struct frame *prefix, uint8_t **at, const uint8_t *end,
			  struct envelope *e)
{
	struct frame f;

	e->header = prefix->at + 4;
	e->text = *at;
	do {
		if (!frame_next(at, end, &f))
			return false;
	} while (f.at[0] != prefix->at[0] + 1);
	if (prefix->bytes < 4 + HEADER_BYTES || f.bytes < 4 + FOOTER_BYTES)
		return false;
	e->bytes = (uint32_t)(f.at - e->text);
	e->tag = f.at + 4;
	e->mac_count = load_big(e->tag + TAG_BYTES);
	if (load_big(e->header) % 2 == 0) {
		if (e->bytes < 8 || e->text[0] != SEC_BODY || load_big(e->text + 4) > e->bytes - 8)
			return false;
		e->bytes = load_big(e->text + 4);
		e->text += 8;
	}
	return e->mac_count <= (f.bytes - 4 - FOOTER_BYTES) / MAC_BYTES;
}

static bool has_our_mac(const struct opener *x, const struct remote *r, const struct envelope *e)
{
	for (uint32_t i = 0; i < r->pairs.count; i++) {
		struct key *key = ((const struct pair *)r->pairs.rows[i].item)->their_specific;
		const uint8_t *mac = e->tag + FOOTER_BYTES;
		uint8_t expected[TAG_BYTES];

		for (uint32_t k = 0; key && k < e->mac_count; k++, mac += MAC_BYTES) {
			if (load_big(mac) != key->material.id)
				continue;
			key_sign_tag(key, x->lane_idx, e->header, e->tag, expected);
			return CRYPTO_memcmp(expected, mac + 4, TAG_BYTES) == 0;
		}
	}
	return false;
}

static inline bool is_strong_enough(const struct key *key, uint8_t protection)
{
	return key_encrypts(key) || !(protection & ENCRYPTED);
}

static enum outcome unwrap(const struct opener *x, const struct remote *r, const struct envelope *e)
{
	if (!r || !r->has_rule || !r->keys[0])
		return NO_KEY;
	return is_strong_enough(r->keys[0], r->rule.metadata) &&
			       (!(r->rule.metadata & ORIGIN) || has_our_mac(x, r, e)) &&
			       key_open(r->keys[0], x->lane_idx, e->header, e->text, e->bytes,
					e->tag)
		       ? TAKEN
		       : REJECTED;
}

/* Appends a submessage with an explicit, aligned length, so that the worker's parser sees the same
 * boundaries as this one. */
static inline enum outcome append(struct opener *x, struct span head, struct span payload)
{
	const uint32_t bytes = apus_wire_padded((uint32_t)(head.bytes + payload.bytes));
	const uint16_t length = (uint16_t)(bytes - 4);

	if (bytes > (size_t)(x->lane->opened + sizeof(x->lane->opened) - x->out) ||
	    (length == 0 && head.at[0] != APUS_WIRE_INFO_TS))
		return REJECTED;
	memset(x->out + bytes - 4, 0, 4);
	memcpy(x->out, head.at, head.bytes);
	if (payload.bytes)
		memcpy(x->out + head.bytes, payload.at, payload.bytes);
	apus_wire_store_u16le(x->out + 2, head.at[1] & 1 ? length : __builtin_bswap16(length));
	x->out += bytes;
	return TAKEN;
}

static inline enum outcome pass(struct opener *x, const struct frame *f)
{
	const enum outcome outcome = append(x, (struct span){f->at, f->bytes}, (struct span){0});

	if (outcome != TAKEN || !f->tail_bytes)
		return outcome;
	return append(x, (struct span){f->at + f->bytes, f->tail_bytes}, (struct span){0});
}

static enum outcome open_payload(struct opener *x, const struct remote *r, const struct frame *f)
{
	uint32_t hash_at, offset = frame_payload_offset(f, &hash_at), bytes = f->bytes - offset;
	uint8_t *header = f->at + offset, *text;
	struct key *key = r->keys[1] ? r->keys[1] : r->keys[0];

	if (!key)
		return NO_KEY;
	if (!offset || bytes < PAYLOAD_EXTRA_BYTES || !is_strong_enough(key, r->rule.data))
		return REJECTED;
	text = header + HEADER_BYTES;
	bytes -= HEADER_BYTES + FOOTER_BYTES;
	if (key_encrypts(key)) {
		if (load_big(text) > bytes - 4)
			return REJECTED;
		bytes = load_big(text);
		text += 4;
	}
	if (!key_open(key, x->lane_idx, header, text, bytes, text + bytes))
		return REJECTED;
	return append(x, (struct span){f->at, offset}, (struct span){text, bytes});
}

static inline enum outcome pass_from(struct opener *x, const struct remote *r,
				     const struct frame *f)
{
	const enum outcome outcome =
		r && r->rule.data && frame_has_payload(f) ? open_payload(x, r, f) : pass(x, f);

	x->has_content |= outcome == TAKEN;
	return outcome;
}

/* Handles a submessage that is for the plug-in itself. It may create a peer or replace its session. */
static enum outcome consume(struct opener *x, const struct frame *f)
{
	struct apus_wire_message m = {
		.receiver = {.source = x->source,
			     .vendor = apus_wire_load_u16(x->lane->received + 6, false)},
		.bytes = f->at,
		.length = f->bytes};
	struct apus_wire_submessage sub;

	if (x->lane_idx != 0 || apus_wire_next(&m, &sub) != APUS_WIRE_ACCEPT)
		return REJECTED;
	if (f->writer == EID_SPDP_WRITER && x->s->host.on_spdp &&
	    x->s->host.on_spdp(x->s->host.user, &x->source, &sub, &x->rx->from))
		return TAKEN;
	x->s->now = apus_mono_now();
	if (f->writer == EID_VOLATILE_WRITER)
		exchange_receive(x->s, x->peer, &sub);
	else if (f->writer == EID_STATELESS_WRITER && x->peer)
		stateless_receive(x->s, x->peer, &sub);
	else if (f->writer == EID_SPDP_WRITER && sub.id == APUS_WIRE_DATA && sub.data.payload &&
		 !sub.data.key_only)
		stateless_on_announcement(x->s, &m.receiver,
					  (struct span){sub.data.payload, sub.data.payload_bytes},
					  &x->rx->from);
	x->peer = table_find(&x->s->peers, guid_row(&x->source, 0));
	x->participant =
		x->peer ? table_find(&x->peer->remotes, number_row(EID_PARTICIPANT)) : NULL;
	x->recent = NULL;
	return TAKEN;
}

static inline bool take_content(const struct envelope *e, struct frame *f)
{
	uint8_t *at = e->text;

	return frame_next(&at, e->text + e->bytes, f) && frame_address(f);
}

static enum outcome on_key_exchange(struct opener *x, const struct envelope *e)
{
	const struct channel *c = &x->peer->channel;
	enum outcome outcome = REJECTED;
	struct frame f;

	/* Both directions have one key, so our own session id marks a reflected message. */
	if (x->lane_idx == 0 && load_big(e->header + HEADER_IV_AT) != c->seal_key->first_session &&
	    key_open(c->open_key, 0, e->header, e->text, e->bytes, e->tag))
		outcome = take_content(e, &f) && f.writer == EID_VOLATILE_WRITER ? consume(x, &f)
										 : TAKEN;
	explicit_bzero(e->text, e->bytes);
	return outcome;
}

static enum outcome on_protected(struct opener *x, const struct envelope *e)
{
	const uint32_t key_id = load_big(e->header + HEADER_KEY_AT);
	const struct remote *r;
	enum outcome outcome;
	struct frame f;

	if (!x->participant)
		return NO_KEY;
	if (key_id == 0)
		return on_key_exchange(x, e);
	r = table_find(&x->peer->by_key, number_row(key_id));
	/* Interop: a Discovery Server of Fast DDS 3.1 protects only the submessages of secure SPDP. */
	if (x->s->rtps && !x->is_wrapped &&
	    !(x->s->host.on_spdp && r && r->eid >> 8 == EID_SECURE_SPDP_WRITER >> 8))
		return REJECTED;
	outcome = unwrap(x, r, e);
	if (outcome != TAKEN)
		return outcome;
	if (e->bytes == INFO_TS_BYTES && e->text[0] == APUS_WIRE_INFO_TS) /* Interop: Fast DDS */
		return append(x, (struct span){e->text, e->bytes}, (struct span){0});
	if (!take_content(e, &f) || f.sender != r->eid || f.writer == EID_SPDP_WRITER)
		return REJECTED;
	return pass_from(x, r, &f);
}

static enum outcome on_clear(struct opener *x, const struct frame *f)
{
	const bool lacks_wrapping = x->s->rtps && !x->is_wrapped;

	if (f->writer == EID_SPDP_WRITER || f->writer == EID_STATELESS_WRITER)
		return consume(x, f);
	if (!x->participant)
		return NO_KEY;
	/* Interop: Cyclone DDS never protects the messages of the plain built-in endpoints. */
	if (frame_is_plain(f))
		return lacks_wrapping && x->peer->vendor != APUS_WIRE_VENDOR_CYCLONE
			       ? REJECTED
			       : pass_from(x, NULL, f);
	if (!x->recent || x->recent->eid != f->sender)
		x->recent = table_find(&x->peer->remotes, number_row(f->sender));
	if (!x->recent || !x->recent->has_rule)
		return NO_KEY;
	return lacks_wrapping || x->recent->rule.metadata ? REJECTED : pass_from(x, x->recent, f);
}

static void count(struct opener *x, enum outcome outcome)
{
	if (outcome != TAKEN)
		apus_counter_add(outcome == NO_KEY ? &x->lane->rx_no_key : &x->lane->rx_rejected,
				 1);
}

/* Returns false if the rest of the message is not to be trusted. */
static inline bool on_submessage(struct opener *x, struct frame *f, uint8_t **at,
				 const uint8_t *end)
{
	static const struct apus_prefix everyone;
	struct envelope e;

	switch (f->at[0]) {
	case APUS_WIRE_INFO_SRC: /* a participant speaks only for itself */
		return f->bytes >= INFO_SRC_BYTES &&
		       memcmp(f->at + 12, &x->source, sizeof(x->source)) == 0;
	case APUS_WIRE_INFO_DST:
		if (f->bytes < INFO_DST_BYTES)
			return false;
		x->is_for_another = memcmp(f->at + 4, &x->s->prefix, sizeof(everyone)) != 0 &&
				    memcmp(f->at + 4, &everyone, sizeof(everyone)) != 0;
		return pass(x, f) == TAKEN;
	case APUS_WIRE_INFO_TS: return pass(x, f) == TAKEN;
	case APUS_WIRE_COPY: /* it numbers the datagram, so the merger must see it even alone */
		x->has_content |= x->is_wrapped;
		return (x->s->rtps && !x->is_wrapped) || pass(x, f) == TAKEN;
	case SEC_PREFIX:
		if (!take_envelope(f, at, end, &e))
			return false;
		if (!x->is_for_another)
			count(x, on_protected(x, &e));
		return true;
	default:
		if (!x->is_for_another && frame_address(f))
			count(x, on_clear(x, f));
		return true;
	}
}

static enum outcome on_message(struct opener *x, uint8_t *at, const uint8_t *end)
{
	struct envelope e;
	struct frame f;

	x->peer = table_find(&x->s->peers, guid_row(&x->source, 0));
	x->participant =
		x->peer ? table_find(&x->peer->remotes, number_row(EID_PARTICIPANT)) : NULL;
	if (*at == SRTPS_PREFIX) { /* what follows the postfix is ignored */
		const enum outcome outcome =
			frame_next(&at, end, &f) && take_envelope(&f, &at, end, &e)
				? unwrap(x, x->participant, &e)
				: REJECTED;

		if (outcome != TAKEN)
			return outcome;
		x->is_wrapped = true;
		at = e.text;
		end = at + e.bytes;
	}
	while (frame_next(&at, end, &f))
		if (!on_submessage(x, &f, &at, end))
			return REJECTED;
	return TAKEN;
}

const struct apus_dp_rx *open_datagram(struct apus_sec *s, uint32_t lane,
				       const struct apus_dp_rx *rx)
{
	struct lane *l = &s->lanes[lane];
	struct opener x = {s, l, lane, rx};

	if (rx->length <= APUS_WIRE_HEADER_BYTES || rx->length > sizeof(l->received))
		return NULL;
	memcpy(l->received, rx->bytes, rx->length);
	memcpy(&x.source, l->received + 8, sizeof(x.source));
	if (memcmp(l->received, "RTPS\2", 5) != 0 ||
	    (apus_prefix_equal(&x.source, &s->prefix) && (lane == 0 || !s->self)))
		return NULL;
	x.out = mempcpy(l->opened, l->received, APUS_WIRE_HEADER_BYTES);
	if (lane != 0) /* on lane 0 the participant's lock keeps changes out */
		pthread_mutex_lock(&l->lock);
	count(&x, on_message(&x, l->received + APUS_WIRE_HEADER_BYTES, l->received + rx->length));
	if (x.participant) /* no MAC covers the header */
		apus_wire_store_u16le(l->opened + 6, __builtin_bswap16(x.peer->vendor));
	if (lane != 0)
		pthread_mutex_unlock(&l->lock);
	l->rx = *rx;
	l->rx.bytes = l->opened;
	l->rx.length = (uint32_t)(x.out - l->opened);
	return x.has_content ? &l->rx : NULL;
}
