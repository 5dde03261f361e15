/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What unauthenticated participants can reach: announcements and the transport of the handshake.
 *
 * A handshake message is several times as large as the announcement that calls for it. Each peer
 * may be sent three times what came from it. The rest is borrowed from an allowance that all peers
 * share, and a completed handshake pays it back.
 */
#include "control/security/state.h"

#define STRANGERS_MAX     256
#define STRANGER_GRACE_NS (2 * APUS_NS_PER_SEC)
#define AMPLIFICATION     3
#define SPARE_BYTES_MAX   INT64_C(1048576)
#define SPARE_BYTES_RATE  16384
#define SPARE_CHECKS_MAX  512
#define SPARE_CHECKS_RATE 64
#define FRAGMENT_BYTES    1056
#define WHOLE_BYTES_MAX   65000
/* The IP, UDP and RTPS headers around a payload. */
#define HEAD_BYTES    128
#define RETRY_NS      (250 * APUS_NS_PER_MS)
#define PAUSE_NS      (50 * APUS_NS_PER_MS)
#define DOUBLINGS_MAX 3
#define SILENT_TRIES  5

static int64_t lesser(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

void stateless_refill(struct apus_sec *s, bool is_first)
{
	s->spare_bytes =
		lesser(SPARE_BYTES_MAX, is_first ? INT64_MAX : s->spare_bytes + SPARE_BYTES_RATE);
	s->spare_checks = lesser(SPARE_CHECKS_MAX,
				 is_first ? INT64_MAX : s->spare_checks + SPARE_CHECKS_RATE);
}

static void earn(struct mailbox *box, size_t bytes)
{
	box->credit_bytes =
		lesser(box->credit_bytes + AMPLIFICATION * (int64_t)bytes, 2 * HANDSHAKE_BYTES_MAX);
}

static bool spend(struct apus_sec *s, struct mailbox *box, int64_t bytes)
{
	const int64_t own = lesser(bytes, box->credit_bytes);

	if (bytes - own > s->spare_bytes)
		return false;
	box->credit_bytes -= own;
	box->borrowed_bytes += bytes - own;
	s->spare_bytes -= bytes - own;
	return true;
}

static void transmit(struct apus_sec *s, const struct peer *peer, struct span payload)
{
	/* Interop: Fast DDS takes a handshake message in one datagram only. */
	const bool is_whole =
		payload.bytes <=
		(peer->vendor == APUS_WIRE_VENDOR_FASTDDS ? WHOLE_BYTES_MAX : FRAGMENT_BYTES);
	const struct apus_wire_data_out data = {.reader = {EID_STATELESS_READER},
						.writer = {EID_STATELESS_WRITER},
						.seq = ++s->stateless_seq,
						.payload = payload.at,
						.payload_bytes = (uint32_t)payload.bytes};
	struct apus_wire_data_frag_out frag = {.reader = data.reader,
					       .writer = data.writer,
					       .seq = data.seq,
					       .count = 1,
					       .fragment_bytes = FRAGMENT_BYTES,
					       .sample_bytes = data.payload_bytes};
	struct apus_wire_builder b;

	for (uint32_t at = 0; at < payload.bytes;
	     at += is_whole ? data.payload_bytes : FRAGMENT_BYTES) {
		frag.first++;
		frag.payload = payload.at + at;
		frag.payload_bytes = (uint32_t)lesser(FRAGMENT_BYTES, data.payload_bytes - at);
		apus_wire_begin(&b, s->lanes[0].sealed, LANE_BUFFER_BYTES, &s->prefix);
		apus_wire_info_dst(&b, &peer->prefix);
		if ((is_whole ? apus_wire_data(&b, &data) : apus_wire_data_frag(&b, &frag)) == 0)
			s->host.send(s->host.user, &peer->addr, b.bytes, b.length);
	}
}

void stateless_repeat(struct apus_sec *s, struct peer *peer)
{
	struct mailbox *box = &peer->mailbox;
	const struct span payload = encoded(&box->out);
	const size_t related_at = 4 + sizeof(struct message_id);
	const struct message_id related = {box->related.source, htole64(box->related.seq)};

	if (box->tries && s->now.ns - box->sent.ns < PAUSE_NS)
		return;
	box->sent = s->now;
	box->due = apus_mono_add(s->now, RETRY_NS << lesser(box->tries++, DOUBLINGS_MAX));
	if (box->tries == SILENT_TRIES && !peer->problem[0] && !peer->identity)
		peer_refuse(
			s, peer,
			"it does not complete the handshake; its log may say why it refuses our certificate or permissions");
	if (!payload.bytes || !spend(s, box,
				     (int64_t)(s->announcement.bytes + payload.bytes +
					       (2 + payload.bytes / FRAGMENT_BYTES) * HEAD_BYTES)))
		return;
	memcpy(box->out.at + related_at, &related, sizeof(related));
	if (!related.seq) /* the peer may not know us yet */
		s->host.announce(s->host.user, &peer->addr);
	transmit(s, peer, payload);
}

void stateless_post(struct apus_sec *s, struct peer *peer, const char *class_id,
		    const struct token *token)
{
	const struct apus_eid eid = {EID_PARTICIPANT};
	const struct message m = {
		.id = {apus_guid_make(&s->prefix, eid), (uint64_t)s->stateless_seq + 1},
		.participant = apus_guid_make(&peer->prefix, eid),
		.class_id = class_id,
		.count = 1,
		.tokens = {*token}};

	encoder_free(&peer->mailbox.out);
	put_message(&peer->mailbox.out, &m);
	peer->mailbox.tries = 0;
	stateless_repeat(s, peer);
}

/* Returns true when the sample is complete. */
static bool assemble(struct mailbox *box, const struct apus_wire_data_frag *f)
{
	if (f->sample_bytes > HANDSHAKE_BYTES_MAX ||
	    f->sample_bytes / f->fragment_bytes > HANDSHAKE_BYTES_MAX / HEAD_BYTES)
		return false;
	if (!box->in || box->in_seq != f->seq || box->in_bytes != f->sample_bytes ||
	    box->fragment_bytes != f->fragment_bytes) {
		box->in_seq = f->seq;
		box->in_bytes = f->sample_bytes;
		box->fragment_bytes = f->fragment_bytes;
		box->missing_count = (f->sample_bytes - 1) / f->fragment_bytes + 1;
		free(box->in);
		box->in = malloc(box->in_bytes + box->missing_count);
		if (!box->in)
			return false;
		memset(box->in + box->in_bytes, 0, box->missing_count);
	}
	memcpy(box->in + (size_t)(f->first - 1) * f->fragment_bytes, f->payload, f->payload_bytes);
	for (uint32_t i = f->first - 1; i < f->first - 1 + f->count; i++) {
		box->missing_count -= !box->in[box->in_bytes + i];
		box->in[box->in_bytes + i] = true;
	}
	return box->missing_count == 0;
}

static void deliver(struct apus_sec *s, struct peer *peer, struct span payload)
{
	struct message m;

	if (message_parse(payload, &m) && m.count == 1 &&
	    memcmp(&m.participant, &s->prefix, sizeof(s->prefix)) == 0)
		handshake_receive(s, peer, &m);
}

void stateless_receive(struct apus_sec *s, struct peer *peer, const struct apus_wire_submessage *m)
{
	struct mailbox *box = &peer->mailbox;

	earn(box, m->bytes);
	if (m->id == APUS_WIRE_DATA) {
		deliver(s, peer, (struct span){m->data.payload, m->data.payload_bytes});
	} else if (m->id == APUS_WIRE_DATA_FRAG && assemble(box, &m->data_frag)) {
		deliver(s, peer, (struct span){box->in, box->in_bytes});
		free(box->in);
		box->in = NULL;
	}
}

/* ---- announcements ---- */

void participant_info(const struct governance *g, uint32_t info_out[2])
{
	const uint8_t kinds[] = {g->rtps, g->discovery, g->liveliness};

	info_out[0] = info_out[1] = INFO_IS_VALID;
	for (int i = 0; i < 3; i++) {
		info_out[0] |= (kinds[i] ? 1u : 0) << i;
		info_out[1] |= ((kinds[i] & ENCRYPTED ? 1u : 0) | (kinds[i] & ORIGIN ? 8u : 0))
			       << i;
	}
}

bool check_participant_info(const struct apus_sec *s, struct span payload, char *why)
{
	static const char *const names[] = {"rtps", "discovery", "liveliness"};
	const struct governance *g = &s->enclave->governance;
	const uint8_t ours[] = {g->rtps, g->discovery, g->liveliness};
	struct apus_wire_value v = parameter_find(payload, PID_PARTICIPANT_INFO);
	const uint32_t mask = apus_wire_value_u32(&v), details = apus_wire_value_u32(&v);

	for (int i = 0; (mask & details & INFO_IS_VALID) && i < 3; i++) {
		const unsigned int kind = PROTECTED | (details >> i & 1 ? ENCRYPTED : 0) |
					  (details >> i & 8 ? ORIGIN : 0);
		const unsigned int theirs = mask >> i & 1 ? kind : 0;

		if (theirs != ours[i])
			return FAIL(
				why,
				"its governance has %s_protection_kind %s, and ours has %s; give both the same governance.p7s",
				names[i], protection_name(theirs), protection_name(ours[i]));
	}
	return true;
}

static bool make_room(struct apus_sec *s)
{
	struct peer *oldest = NULL;
	uint32_t count = 0;

	for (uint32_t i = 0; i < s->peers.count; i++) {
		struct peer *peer = s->peers.rows[i].item;

		if (peer->identity || peer == s->self)
			continue;
		count++;
		if (!oldest || peer->heard.ns < oldest->heard.ns)
			oldest = peer;
	}
	if (count < STRANGERS_MAX)
		return true;
	if (s->now.ns - oldest->heard.ns < STRANGER_GRACE_NS)
		return false;
	peer_destroy(s, oldest);
	return true;
}

/* Anyone can forge an announcement, so it changes nothing about an authenticated peer. */
void stateless_on_announcement(struct apus_sec *s, const struct apus_wire_receiver *source,
			       struct span payload, const struct apus_dp_addr *from)
{
	struct peer *peer = table_find(&s->peers, guid_row(&source->source, 0));
	char why[APUS_SEC_WHY_BYTES];
	struct apus_dp_addr addr;

	if ((peer && peer->identity) ||
	    !s->host.locate(s->host.user, payload.at, payload.bytes, from, &addr))
		return;
	if (!peer && (!make_room(s) || !(peer = peer_create(s, &source->source))))
		return;
	peer->vendor = source->vendor;
	peer->addr = addr;
	peer->from = *from;
	peer->heard = s->now;
	earn(&peer->mailbox, payload.bytes);
	if (parameter_find(payload, PID_IDENTITY_TOKEN).cursor.failed) {
		explain(why, "it does not use DDS Security; give it an enclave");
	} else if (check_participant_info(s, payload, why)) {
		if (!peer->handshake)
			handshake_begin(s, peer);
		return;
	}
	/* With our announcement, the other side can name the cause too. */
	if (!peer->problem[0] &&
	    spend(s, &peer->mailbox, (int64_t)s->announcement.bytes + HEAD_BYTES))
		s->host.announce(s->host.user, &addr);
	peer_refuse(s, peer, why);
}
