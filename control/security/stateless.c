/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What unauthenticated participants can reach: announcements and the transport of the handshake.
 *
 * A handshake message is several times as large as the announcement that calls for it. Each peer
 * may be sent three times what came from it. The rest is borrowed from an allowance that all peers
 * share, and a completed handshake pays it back. A part of the allowance is reserved for each higher
 * rank, so participants of another CA cannot use it up.
 *
 * A peer with our extensions gets only the start of a long message, and asks for the rest with
 * NACK_FRAG. The sequence number is random, so that request also validates the peer's address.
 */
#include "control/security/state.h"

#include <openssl/rand.h>

#define UNKNOWN_PEERS_MAX     256
#define UNKNOWN_PEER_GRACE_NS (2 * APUS_NS_PER_SEC)
#define AMPLIFICATION         3
#define SPARE_BYTES_MAX       INT64_C(1048576)
#define SPARE_BYTES_RATE      16384
#define SPARE_CHECKS_MAX      512
#define SPARE_CHECKS_RATE     64
#define FRAGMENT_BYTES        1056
#define WHOLE_BYTES_MAX       65000
/* The IP, UDP and RTPS headers around a payload. */
#define HEAD_BYTES    128
#define RETRY_NS      (250 * APUS_NS_PER_MS)
#define PAUSE_NS      (50 * APUS_NS_PER_MS)
#define DOUBLINGS_MAX 3
#define SILENT_TRIES  5
/* Fragments that are sent unasked, and for one NACK_FRAG. */
#define FIRST_FRAGMENTS 8
#define ASKED_FRAGMENTS 32
/* The pause before a NACK_FRAG doubles so many times. Then the sample is dropped. */
#define NACK_NS   (20 * APUS_NS_PER_MS)
#define NACKS_MAX 8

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

static enum rank rank_of(const struct peer *peer)
{
	const bool is_suspect = peer->has_failed || peer->mailbox.sent_count >= SILENT_TRIES;

	return is_suspect && peer->rank != RANK_FOREIGN ? peer->rank - 1 : peer->rank;
}

/* The part of an allowance that a peer must leave to higher ranks. */
static int64_t reserve(const struct peer *peer, int64_t allowance)
{
	return allowance / 4 * (RANK_OURS - rank_of(peer));
}

bool stateless_may_compute(struct apus_sec *s, const struct peer *peer)
{
	if (s->spare_checks <= reserve(peer, SPARE_CHECKS_MAX) ||
	    time(NULL) >= s->enclave->self->end)
		return false;
	s->spare_checks--;
	return true;
}

static bool spend(struct apus_sec *s, struct peer *peer, int64_t bytes)
{
	struct mailbox *box = &peer->mailbox;
	const int64_t own = lesser(bytes, box->credit_bytes);

	if (bytes > own && bytes - own > s->spare_bytes - reserve(peer, SPARE_BYTES_MAX))
		return false;
	box->credit_bytes -= own;
	box->borrowed_bytes += bytes - own;
	s->spare_bytes -= bytes - own;
	return true;
}

/* ---- sending ---- */

static uint32_t fragments_of(size_t bytes, uint32_t fragment_bytes)
{
	return (uint32_t)((bytes + fragment_bytes - 1) / fragment_bytes);
}

static uint32_t sent_unasked(const struct peer *peer, uint32_t fragment_count)
{
	return peer->has_extensions && fragment_count > FIRST_FRAGMENTS ? FIRST_FRAGMENTS
									: fragment_count;
}

static void begin_datagram(struct apus_sec *s, const struct peer *peer, struct apus_wire_builder *b)
{
	apus_wire_begin(b, s->lanes[0].sealed, LANE_BUFFER_BYTES, &s->prefix);
	apus_wire_info_dst(b, &peer->prefix);
}

static void send_fragment(struct apus_sec *s, const struct peer *peer, uint32_t idx)
{
	const struct span payload = encoded(&peer->mailbox.out);
	const size_t at = (size_t)idx * FRAGMENT_BYTES;
	const struct apus_wire_data_frag_out frag = {
		.reader = {EID_STATELESS_READER},
		.writer = {EID_STATELESS_WRITER},
		.seq = peer->mailbox.out_seq,
		.first = idx + 1,
		.count = 1,
		.fragment_bytes = FRAGMENT_BYTES,
		.sample_bytes = (uint32_t)payload.bytes,
		.payload = payload.at + at,
		.payload_bytes = (uint32_t)lesser(FRAGMENT_BYTES, (int64_t)(payload.bytes - at))};
	struct apus_wire_builder b;

	begin_datagram(s, peer, &b);
	if (apus_wire_data_frag(&b, &frag) == 0)
		s->host.send(s->host.user, &peer->addr, b.bytes, b.length);
}

/* Repeats keep their number, so that their fragments add up. Interop: other vendors take each number
 * once, so they get a new one each time, or every few times for a long message. */
static bool choose_seq(struct apus_sec *s, struct peer *peer, bool is_long)
{
	struct mailbox *box = &peer->mailbox;
	uint64_t random;

	if (box->out_seq &&
	    (peer->vendor == APUS_WIRE_VENDOR || (is_long && box->sent_count % SILENT_TRIES)))
		return true;
	if (RAND_bytes((uint8_t *)&random, sizeof(random)) != 1)
		return false;
	s->stateless_seq++;
	box->out_seq =
		peer->vendor == APUS_WIRE_VENDOR ? (apus_seq)(random >> 16) + 1 : s->stateless_seq;
	box->is_seq_secret = peer->vendor == APUS_WIRE_VENDOR;
	return true;
}

static void transmit(struct apus_sec *s, struct peer *peer, struct span payload, uint32_t count)
{
	/* Interop: Fast DDS takes a handshake message in one datagram only. */
	const bool is_whole =
		payload.bytes <=
		(peer->vendor == APUS_WIRE_VENDOR_FASTDDS ? WHOLE_BYTES_MAX : FRAGMENT_BYTES);
	const bool is_long = !is_whole && count > FIRST_FRAGMENTS;
	/* A full queue drops the end of each burst, so a repeat starts elsewhere. */
	const uint32_t first =
		is_long ? peer->mailbox.sent_count % SILENT_TRIES * count / SILENT_TRIES : 0;
	struct apus_wire_data_out data = {.reader = {EID_STATELESS_READER},
					  .writer = {EID_STATELESS_WRITER},
					  .payload = payload.at,
					  .payload_bytes = (uint32_t)payload.bytes};
	struct apus_wire_builder b;

	if (!choose_seq(s, peer, is_long))
		return;
	peer->mailbox.sent_count++;
	for (uint32_t i = 0; !is_whole && i < count; i++)
		send_fragment(s, peer, (first + i) % count);
	data.seq = peer->mailbox.out_seq;
	begin_datagram(s, peer, &b);
	if (is_whole && apus_wire_data(&b, &data) == 0)
		s->host.send(s->host.user, &peer->addr, b.bytes, b.length);
}

static void on_nack(struct apus_sec *s, struct peer *peer, const struct apus_wire_nack_frag *n)
{
	struct mailbox *box = &peer->mailbox;
	const uint32_t count = fragments_of(encoded(&box->out).bytes, FRAGMENT_BYTES);

	if (!peer->handshake || !box->is_seq_secret || !box->out_seq || n->seq != box->out_seq)
		return;
	s->spare_bytes += box->borrowed_bytes;
	box->borrowed_bytes = 0;
	box->tries = box->sent_count = 1;
	box->due = apus_mono_add(s->now, RETRY_NS);
	for (uint32_t i = 0, sent = 0; i < n->set.num_bits && sent < ASKED_FRAGMENTS; i++) {
		if (n->set.base - 1 + i >= count || !apus_wire_bit_test(n->set.bitmap, i))
			continue;
		send_fragment(s, peer, n->set.base - 1 + i);
		sent++;
	}
}

const char *stateless_silence_cause(const struct peer *peer)
{
	return peer->rank == RANK_FOREIGN
		       ? "it trusts none of the CAs in our identity_ca.cert.pem; give both an enclave of the same keystore"
		       : "its log may say why it refuses our certificate or permissions";
}

/* Interop: Fast DDS 2.9.1 can damage its record of a participant whose first announcements reach two of its
 * threads at once. It then ignores the handshake until that participant leaves and is discovered again. */
static void announce_departure(struct apus_sec *s, const struct peer *peer)
{
	const struct apus_guid key = apus_guid_make(&s->prefix, (struct apus_eid){EID_PARTICIPANT});
	const struct apus_wire_data_out data = {
		.writer = {EID_SPDP_WRITER},
		.seq = INT32_MAX,
		.qos = &(const struct apus_wire_inline_out){
			.key_hash = key.bytes,
			.status_info = APUS_WIRE_STATUS_DISPOSED | APUS_WIRE_STATUS_UNREGISTERED}};
	struct apus_wire_builder b;

	begin_datagram(s, peer, &b);
	if (apus_wire_data(&b, &data) == 0)
		s->host.send(s->host.user, &peer->addr, b.bytes, b.length);
}

void stateless_repeat(struct apus_sec *s, struct peer *peer)
{
	struct mailbox *box = &peer->mailbox;
	const struct span payload = encoded(&box->out);
	const size_t related_at = 4 + sizeof(struct message_id);
	const struct message_id related = {box->related.source, htole64(box->related.seq)};
	const uint32_t count = sent_unasked(peer, fragments_of(payload.bytes, FRAGMENT_BYTES));
	const int64_t bytes = lesser((int64_t)payload.bytes, (int64_t)count * FRAGMENT_BYTES) +
			      (int64_t)s->announcement.bytes + (int64_t)(count + 1) * HEAD_BYTES;
	char why[APUS_SEC_WHY_BYTES];

	if (box->tries && s->now.ns - box->sent.ns < PAUSE_NS)
		return;
	box->sent = s->now;
	box->due = apus_mono_add(s->now, RETRY_NS << lesser(box->tries++, DOUBLINGS_MAX));
	if (box->tries == SILENT_TRIES && !peer->problem[0] && !peer->identity) {
		explain(why, "it does not complete the handshake; %s",
			stateless_silence_cause(peer));
		peer_refuse(s, peer, why);
	}
	if (!payload.bytes || !spend(s, peer, bytes))
		return;
	memcpy(box->out.at + related_at, &related, sizeof(related));
	if (box->tries == SILENT_TRIES + 1 && !peer->identity &&
	    peer->vendor == APUS_WIRE_VENDOR_FASTDDS && spend(s, peer, HEAD_BYTES))
		announce_departure(s, peer);
	/* The peer may not know us yet, or may have forgotten us (scene address/final-lost). */
	if (!related.seq || box->tries > SILENT_TRIES)
		s->host.announce(s->host.user, &peer->addr);
	transmit(s, peer, payload, count);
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
	peer->mailbox.tries = peer->mailbox.sent_count = 0;
	peer->mailbox.out_seq = 0;
	stateless_repeat(s, peer);
}

/* ---- receiving ---- */

/* A peer without our extensions gives each repeat a new number, so only the bytes can tell. */
static bool continues_sample(const struct peer *peer, const struct apus_wire_data_frag *f)
{
	const struct mailbox *box = &peer->mailbox;

	if (!box->in || box->in_bytes != f->sample_bytes ||
	    box->fragment_bytes != f->fragment_bytes ||
	    (peer->has_extensions && box->in_seq != f->seq))
		return false;
	for (uint32_t at = 0, i = f->first - 1; at < f->payload_bytes; at += f->fragment_bytes, i++)
		if (box->in[box->in_bytes + i] &&
		    memcmp(box->in + (size_t)i * f->fragment_bytes, f->payload + at,
			   (size_t)lesser(f->fragment_bytes, f->payload_bytes - at)) != 0)
			return false;
	return true;
}

/* Returns true when the sample becomes complete, and again when most of a repeat has arrived. */
static bool assemble(struct peer *peer, const struct apus_wire_data_frag *f)
{
	struct mailbox *box = &peer->mailbox;
	const uint32_t count = fragments_of(f->sample_bytes, f->fragment_bytes);

	if (f->sample_bytes > HANDSHAKE_BYTES_MAX ||
	    f->sample_bytes / f->fragment_bytes > HANDSHAKE_BYTES_MAX / HEAD_BYTES)
		return false;
	if (!continues_sample(peer, f)) {
		box->in_seq = f->seq;
		box->in_bytes = f->sample_bytes;
		box->fragment_bytes = f->fragment_bytes;
		box->missing_count = count;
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
	box->repeated_count += f->count;
	if (box->missing_count || 2 * box->repeated_count <= sent_unasked(peer, count))
		return false;
	box->repeated_count = 0;
	return true;
}

static void send_nack(struct apus_sec *s, struct peer *peer)
{
	const struct mailbox *box = &peer->mailbox;
	const uint32_t count = fragments_of(box->in_bytes, box->fragment_bytes);
	struct apus_wire_nack_frag n = {
		.reader = {EID_STATELESS_READER},
		.writer = {EID_STATELESS_WRITER},
		.seq = box->in_seq,
		.set = {.base = 1, .num_bits = (uint32_t)lesser(count, APUS_WIRE_SET_BITS)},
		.count = ++s->count};
	struct apus_wire_builder b;

	for (uint32_t i = 0; i < n.set.num_bits; i++)
		if (!box->in[box->in_bytes + i])
			apus_wire_bit_set(n.set.bitmap, i);
	begin_datagram(s, peer, &b);
	if (apus_wire_nack_frag(&b, &n) == 0 && spend(s, peer, HEAD_BYTES))
		s->host.send(s->host.user, &peer->addr, b.bytes, b.length);
}

struct apus_mono stateless_poll(struct apus_sec *s, struct peer *peer, struct apus_mono next)
{
	struct mailbox *box = &peer->mailbox;
	const bool asks = box->missing_count && peer->has_extensions;

	if (peer->handshake && !apus_mono_before(s->now, box->due))
		stateless_repeat(s, peer);
	if (peer->handshake && apus_mono_before(box->due, next))
		next = box->due;
	if (box->in && !apus_mono_before(s->now, box->in_due)) {
		box->in_due = apus_mono_add(s->now, NACK_NS << ++box->nack_count);
		if (box->nack_count > NACKS_MAX) {
			free(box->in);
			box->in = NULL;
		} else if (asks) {
			send_nack(s, peer);
		}
	}
	return box->in && asks && apus_mono_before(box->in_due, next) ? box->in_due : next;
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
	} else if (m->id == APUS_WIRE_NACK_FRAG) {
		on_nack(s, peer, &m->nack_frag);
	} else if (m->id == APUS_WIRE_DATA_FRAG) {
		box->nack_count = 0;
		box->in_due = apus_mono_add(s->now, NACK_NS);
		if (assemble(peer, &m->data_frag))
			deliver(s, peer, (struct span){box->in, box->in_bytes});
	}
}

/* ---- announcements ---- */

bool stateless_update_hint(struct apus_sec *s)
{
	const STACK_OF(X509) *cas = s->enclave->cas[IDENTITY_CA];
	const struct ca_hint old = s->hint;
	uint8_t hash[EVP_MAX_MD_SIZE];

	s->hint = (struct ca_hint){.count = 0};
	for (int i = 0; i < sk_X509_num(cas) && s->hint.count < APUS_ARRAY_LENGTH(old.cas); i++)
		if (X509_pubkey_digest(sk_X509_value(cas, i), EVP_sha256(), hash, NULL))
			memcpy(s->hint.cas[s->hint.count++], hash, sizeof(old.cas[0]));
	return memcmp(&old, &s->hint, sizeof(old)) != 0;
}

static enum rank announced_rank(const struct apus_sec *s, uint16_t vendor, struct span payload)
{
	struct apus_wire_value v = parameter_find(payload, PID_CA_HINT);
	const uint8_t *ca;

	if (vendor != APUS_WIRE_VENDOR || v.cursor.failed)
		return RANK_UNKNOWN;
	while ((ca = apus_wire_value_bytes(&v, sizeof(s->hint.cas[0]))))
		for (uint32_t i = 0; i < s->hint.count; i++)
			if (memcmp(ca, s->hint.cas[i], sizeof(s->hint.cas[0])) == 0)
				return RANK_OURS;
	return RANK_FOREIGN;
}

void stateless_read_hint(const struct apus_sec *s, struct peer *peer, struct span payload)
{
	peer->rank = announced_rank(s, peer->vendor, payload);
	peer->has_extensions = peer->rank != RANK_UNKNOWN;
}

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

/* The oldest peer of the lowest rank gives way. */
static bool make_room(struct apus_sec *s, enum rank rank)
{
	struct peer *oldest = NULL;
	uint32_t count = 0;

	for (uint32_t i = 0; i < s->peers.count; i++) {
		struct peer *peer = s->peers.rows[i].item;

		if (peer->identity || peer == s->self)
			continue;
		count++;
		if (!oldest || rank_of(peer) < rank_of(oldest) ||
		    (rank_of(peer) == rank_of(oldest) && peer->heard.ns < oldest->heard.ns))
			oldest = peer;
	}
	if (count < UNKNOWN_PEERS_MAX)
		return true;
	if (rank <= rank_of(oldest) && s->now.ns - oldest->heard.ns < UNKNOWN_PEER_GRACE_NS)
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
	if (!peer && (!make_room(s, announced_rank(s, source->vendor, payload)) ||
		      !(peer = peer_create(s, &source->source))))
		return;
	peer->vendor = source->vendor;
	stateless_read_hint(s, peer, payload);
	if (!apus_dp_addr_equal(&peer->addr, &addr)) /* a number validates only one address */
		peer->mailbox.out_seq = 0;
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
	peer->has_failed = true;
	/* With our announcement, the other side can name the cause too. */
	if (!peer->problem[0] && spend(s, peer, (int64_t)s->announcement.bytes + HEAD_BYTES))
		s->host.announce(s->host.user, &addr);
	peer_refuse(s, peer, why);
}
