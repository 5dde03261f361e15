/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Protects outgoing datagrams: payloads, then submessages, then the message.
 *
 * Protection makes submessages longer, so they are packed again. A submessage of an unknown kind or
 * endpoint is dropped, never sent in clear.
 */
#include "control/security/frame.h"

/* The INFO_DST and INFO_TS that are in force. Zeros stand for none. */
struct context {
	struct apus_prefix dest;
	uint8_t timestamp[INFO_TS_BYTES];
};

struct sealer {
	struct apus_sec *s;
	struct lane *lane;
	uint32_t lane_idx, limit_bytes;
	const struct apus_sec_output *output;
	int count;
	const struct apus_dp_tx *input;
	const uint8_t *header; /* of the input */
	struct context wanted, written;
	const struct local *recent;
	uint8_t *start, *at;     /* the open datagram, or NULL; its end */
	uint32_t reserved_bytes; /* for what is added to it later */
	bool is_wrapped, is_overflow;
};

/* The pairs that get a receiver-specific MAC. */
struct audience {
	const struct row *rows;
	uint32_t count;
};

static const struct apus_prefix everyone;

static inline struct audience audience_of(const struct local *l, const struct apus_prefix *dest,
					  uint32_t eid)
{
	uint32_t from = 0, to = l->pairs.count;

	if (!(l->rule.metadata & ORIGIN) || to == 0)
		return (struct audience){0};
	if (!apus_prefix_equal(dest, &everyone)) {
		from = table_position(&l->pairs, guid_row(dest, eid));
		to = table_position(&l->pairs,
				    guid_row(dest, eid && eid < UINT32_MAX ? eid + 1 : UINT32_MAX));
	}
	return (struct audience){l->pairs.rows + from, to - from};
}

static inline void put_head(uint8_t *at, uint8_t id, size_t body_bytes)
{
	apus_wire_store_u32le(at, id | 1u << 8 | (uint32_t)body_bytes << 16);
}

static inline void put_big(uint8_t *at, size_t value)
{
	memcpy(at, &(uint32_t){htobe32((uint32_t)value)}, 4);
}

static inline uint8_t *text_behind(uint8_t *prefix, const struct key *key)
{
	return prefix + 4 + HEADER_BYTES + (key_encrypts(key) ? 8 : 0);
}

/* Seals what lies between text_behind(prefix) and `end`, and returns the new end. */
static uint8_t *wrap(struct key *key, uint32_t lane, uint8_t id, uint8_t *prefix, uint8_t *end,
		     struct audience audience)
{
	uint8_t *text = text_behind(prefix, key), *tag = end + 4, *mac = tag + FOOTER_BYTES;
	const size_t bytes = (size_t)(end - text);

	put_head(prefix, id, HEADER_BYTES);
	if (key_encrypts(key)) {
		put_head(text - 8, SEC_BODY, 4 + bytes);
		put_big(text - 4, bytes);
	}
	key_seal(key, lane, prefix + 4, text, bytes, tag);
	put_head(end, id + 1, FOOTER_BYTES + audience.count * MAC_BYTES);
	put_big(tag + TAG_BYTES, audience.count);
	for (uint32_t i = 0; i < audience.count; i++, mac += MAC_BYTES) {
		const struct pair *p = audience.rows[i].item;

		put_big(mac, p->our_specific->material.id);
		key_sign_tag(p->our_specific, lane, prefix + 4, tag, mac + 4);
	}
	return mac;
}

uint8_t *seal_for_channel(struct key *key, struct span submessage, uint8_t *out)
{
	return wrap(key, 0, SEC_PREFIX, out,
		    mempcpy(text_behind(out, key), submessage.at, submessage.bytes),
		    (struct audience){0});
}

/* Writes what precedes the submessages of a protected message, and returns the end. */
static uint8_t *begin_message(const struct key *key, const uint8_t *header, uint8_t *out)
{
	out = text_behind(mempcpy(out, header, APUS_WIRE_HEADER_BYTES), key);
	put_head(out, APUS_WIRE_INFO_SRC, APUS_WIRE_HEADER_BYTES);
	put_big(out + 4, 0);
	return mempcpy(out + 8, header + 4, APUS_WIRE_HEADER_BYTES - 4);
}

static void send_all(struct sealer *x)
{
	if (x->count)
		x->output->send(x->output->user, x->lane->tx, x->count);
	x->count = 0;
	x->at = x->lane->sealed;
}

static void close_datagram(struct sealer *x)
{
	const struct local *l = x->s->participant;

	if (!x->start)
		return;
	if (x->is_wrapped && !x->output->wraps_later)
		x->at = wrap(l->key, x->lane_idx, SRTPS_PREFIX, x->start + APUS_WIRE_HEADER_BYTES,
			     x->at, audience_of(l, &x->written.dest, 0));
	x->lane->tx[x->count++].iov[0] = (struct iovec){x->start, (size_t)(x->at - x->start)};
	x->start = NULL;
	if (x->count == APUS_DP_BURST_MAX || x->at > x->lane->sealed + LANE_BUFFER_BYTES)
		send_all(x);
}

static void begin_datagram(struct sealer *x, bool is_wrapped)
{
	const struct local *l = x->s->participant;
	struct apus_dp_tx *tx = &x->lane->tx[x->count];

	tx->to = x->input->to;
	tx->interface_idx = x->input->interface_idx;
	tx->iov_count = 1;
	x->start = x->at;
	x->written = (struct context){0};
	x->is_wrapped = is_wrapped;
	x->at = is_wrapped && !x->output->wraps_later
			? begin_message(l->key, x->header, x->at)
			: mempcpy(x->at, x->header, APUS_WIRE_HEADER_BYTES);
	x->reserved_bytes = x->output->wraps_later ? APUS_WIRE_COPY_BYTES : 0;
	if (is_wrapped)
		x->reserved_bytes += APUS_WIRE_HEADER_BYTES + INFO_SRC_BYTES +
				     wrapping_bytes(x->s->rtps & ~ORIGIN) +
				     audience_of(l, &x->wanted.dest, 0).count * MAC_BYTES -
				     (uint32_t)(x->at - x->start);
}

static inline bool needs_dest(const struct sealer *x)
{
	return !apus_prefix_equal(&x->wanted.dest, &x->written.dest);
}

static inline bool needs_timestamp(const struct sealer *x, const struct frame *f)
{
	return frame_is_data(f) &&
	       memcmp(x->wanted.timestamp, x->written.timestamp, INFO_TS_BYTES) != 0;
}

static inline size_t length_with(const struct sealer *x, const struct frame *f, size_t bytes)
{
	return (size_t)(x->at - x->start) + (needs_dest(x) ? INFO_DST_BYTES : 0) +
	       (needs_timestamp(x, f) ? INFO_TS_BYTES : 0) + bytes + x->reserved_bytes;
}

/* Prepares a datagram for a submessage that has `bytes` when it is sealed. */
static inline bool make_room(struct sealer *x, const struct frame *f, size_t bytes)
{
	const bool is_wrapped = x->s->rtps && f->writer != EID_SPDP_WRITER;

	if (x->start && (is_wrapped != x->is_wrapped || length_with(x, f, bytes) > x->limit_bytes ||
			 ((x->s->rtps & ORIGIN) && needs_dest(x)))) {
		close_datagram(x);
		x->is_overflow = true;
	}
	if (!x->start) {
		begin_datagram(x, is_wrapped);
		if (length_with(x, f, bytes) > APUS_DP_DATAGRAM_MAX_BYTES) {
			x->at = x->start;
			x->start = NULL;
			return false;
		}
	}
	if (needs_dest(x)) {
		put_head(x->at, APUS_WIRE_INFO_DST, sizeof(x->wanted.dest));
		x->at = mempcpy(x->at + 4, &x->wanted.dest, sizeof(x->wanted.dest));
		x->written.dest = x->wanted.dest;
	}
	if (needs_timestamp(x, f)) {
		static const uint8_t invalidate[] = {APUS_WIRE_INFO_TS, 3, 0, 0};

		x->at = x->wanted.timestamp[0] ? mempcpy(x->at, x->wanted.timestamp, INFO_TS_BYTES)
					       : mempcpy(x->at, invalidate, sizeof(invalidate));
		memcpy(x->written.timestamp, x->wanted.timestamp, INFO_TS_BYTES);
	}
	return true;
}

/* Copies a DATA or DATA_FRAG with its payload protected, and returns the end. */
static uint8_t *put_with_payload(struct sealer *x, struct key *key, const struct frame *f,
				 uint32_t offset, uint8_t *out)
{
	uint8_t *header = mempcpy(out, f->at, offset);
	uint8_t *text = header + HEADER_BYTES + (key_encrypts(key) ? 4 : 0), *tag;
	const size_t bytes = f->bytes - offset;

	put_big(header + HEADER_BYTES, bytes);
	tag = mempcpy(text, f->at + offset, bytes);
	key_seal(key, x->lane_idx, header, text, bytes, tag);
	put_big(tag + TAG_BYTES, 0);
	apus_wire_store_u16le(out + 2, (uint16_t)(tag + FOOTER_BYTES - out - 4));
	return tag + FOOTER_BYTES;
}

static inline const struct local *sender_of(struct sealer *x, const struct frame *f)
{
	static const struct local plain;

	if (frame_is_plain(f) || f->writer == EID_SPDP_WRITER)
		return &plain;
	if (!x->recent || x->recent->eid != f->sender)
		x->recent = table_find(&x->s->locals, number_row(f->sender));
	return x->recent;
}

static inline struct key *key_for(const struct local *l, const struct apus_prefix *dest)
{
	const struct pair *p;

	if (l->eid != EID_SECURE_SUBSCRIPTIONS)
		return l->key;
	p = table_find(&l->pairs, guid_row(dest, l->eid ^ EID_COUNTERPART));
	return p ? p->our_key : l->key; /* no peer has the latter */
}

static bool put_submessage(struct sealer *x, struct frame *f)
{
	const struct local *l = frame_address(f) ? sender_of(x, f) : NULL;
	uint32_t offset = 0, hash_at = 0, bytes = f->bytes + f->tail_bytes;
	struct audience audience;
	uint8_t *text, *end;

	if (!l || (l->payload_key && frame_has_payload(f) &&
		   !(offset = frame_payload_offset(f, &hash_at))))
		return false;
	audience = audience_of(l, &x->wanted.dest, f->receiver);
	if (!make_room(x, f,
		       bytes + (offset ? PAYLOAD_EXTRA_BYTES : 0) +
			       wrapping_bytes(l->rule.metadata & ~ORIGIN) +
			       audience.count * MAC_BYTES))
		return false;
	text = l->rule.metadata ? text_behind(x->at, l->key) : x->at;
	end = offset ? put_with_payload(x, l->payload_key, f, offset, text)
		     : mempcpy(text, f->at, bytes);
	/* A readable key hash would betray an encrypted key, so it becomes a PID_PAD. */
	if (hash_at && (l->rule.data & ~l->rule.metadata & ~x->s->rtps & ENCRYPTED)) {
		apus_wire_store_u16le(text + hash_at, 0);
		memset(text + hash_at + 4, 0, apus_wire_load_u16(text + hash_at + 2, true));
	}
	x->at = l->rule.metadata ? wrap(key_for(l, &x->wanted.dest), x->lane_idx, SEC_PREFIX, x->at,
					end, audience)
				 : end;
	return true;
}

/* Padding gives datagrams one size or probes a path. It is useless once submessages have grown. */
static void put_padding(struct sealer *x, const struct frame *f, size_t input_bytes)
{
	const size_t limit =
		input_bytes > x->limit_bytes ? APUS_DP_DATAGRAM_MAX_BYTES : x->limit_bytes;

	if (x->start && !x->is_overflow && length_with(x, f, f->bytes) <= limit)
		x->at = mempcpy(x->at, f->at, f->bytes);
}

static void put_datagram(struct sealer *x, const struct apus_dp_tx *tx)
{
	uint8_t *at = tx->iov[0].iov_base, *end = at + tx->iov[0].iov_len;
	struct frame f;

	/* The rest of a datagram that was split is filled up from the next one. */
	if (!x->is_overflow || !apus_dp_addr_equal(&x->input->to, &tx->to) ||
	    x->input->interface_idx != tx->interface_idx) {
		close_datagram(x);
		x->is_overflow = false;
	}
	if (tx->iov_count > 1) {
		at = end = x->lane->gathered;
		for (int i = 0; i < tx->iov_count; i++)
			end = mempcpy(end, tx->iov[i].iov_base, tx->iov[i].iov_len);
	}
	x->input = tx;
	x->header = at;
	x->wanted = (struct context){0};
	for (at += APUS_WIRE_HEADER_BYTES; frame_next(&at, end, &f);) {
		if (f.at[0] == APUS_WIRE_INFO_DST)
			memcpy(&x->wanted.dest, f.at + 4, sizeof(x->wanted.dest));
		else if (f.at[0] == APUS_WIRE_INFO_TS && f.bytes == INFO_TS_BYTES)
			memcpy(x->wanted.timestamp, f.at, INFO_TS_BYTES);
		else if (f.at[0] == APUS_WIRE_INFO_TS)
			memset(x->wanted.timestamp, 0, INFO_TS_BYTES);
		else if (f.at[0] == APUS_WIRE_PAD)
			put_padding(x, &f, (size_t)(end - x->header));
		else if (!put_submessage(x, &f))
			apus_counter_add(&x->lane->tx_dropped, 1);
	}
}

void seal_datagrams(struct apus_sec *s, uint32_t lane, const struct apus_dp_tx *tx, int n,
		    const struct apus_sec_output *output)
{
	struct sealer x = {
		s, &s->lanes[lane], lane, output->limit_bytes, output, .at = s->lanes[lane].sealed};

	if (s->fork_count != cipher_fork_count) {
		apus_counter_add(&x.lane->tx_dropped, (uint64_t)n);
		return;
	}
	pthread_mutex_lock(&x.lane->lock);
	for (int i = 0; i < n; i++)
		put_datagram(&x, &tx[i]);
	close_datagram(&x);
	if (output->wraps_later) /* wrap_datagrams() relies on the lock */
		send_all(&x);
	pthread_mutex_unlock(&x.lane->lock);
	send_all(&x);
}

/* With origin authentication a datagram has one destination, and begins with its INFO_DST. */
static uint8_t *wrap_datagram(const struct local *l, uint32_t lane, const struct apus_dp_tx *tx,
			      uint8_t *out)
{
	uint8_t *first = begin_message(l->key, tx->iov[0].iov_base, out), *end = first;
	struct apus_prefix dest = everyone;

	for (int i = 0; i < tx->iov_count; i++) {
		const size_t skipped = i ? 0 : APUS_WIRE_HEADER_BYTES;

		end = mempcpy(end, (uint8_t *)tx->iov[i].iov_base + skipped,
			      tx->iov[i].iov_len - skipped);
	}
	first += *first == APUS_WIRE_COPY ? APUS_WIRE_COPY_BYTES : 0;
	if (*first == APUS_WIRE_INFO_DST)
		memcpy(&dest, first + 4, sizeof(dest));
	return wrap(l->key, lane, SRTPS_PREFIX, out + APUS_WIRE_HEADER_BYTES, end,
		    audience_of(l, &dest, 0));
}

void wrap_datagrams(struct apus_sec *s, uint32_t lane, const struct apus_dp_tx *tx, int n,
		    const struct apus_sec_output *output)
{
	uint8_t *const buffer = s->lanes[lane].wrapped, *at = buffer;
	struct apus_dp_tx wrapped[APUS_DP_BURST_MAX];
	int count = 0;

	if (!s->rtps) {
		output->send(output->user, tx, n);
		return;
	}
	for (int i = 0; i < n; i++) {
		uint8_t *start = at;

		at = wrap_datagram(s->participant, lane, &tx[i], start);
		wrapped[count++] = (struct apus_dp_tx){.to = tx[i].to,
						       .interface_idx = tx[i].interface_idx,
						       .iov_count = 1,
						       .iov = {{start, (size_t)(at - start)}}};
		if (i == n - 1 || at > buffer + LANE_BUFFER_BYTES / 2) {
			output->send(output->user, wrapped, count);
			count = 0;
			at = buffer;
		}
	}
}
