/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The exchange of keys over DCPSParticipantVolatileMessageSecure (DDS Security 1.1 §7.4.4).
 *
 * Each message is for one peer, which discovery may not know yet. So each peer has a small reliable
 * channel with its own sequence numbers, and no peer is sent GAPs for the keys of the others.
 */
#include "control/security/state.h"

#define KEY_CLASS    "DDS:Crypto:AES_GCM_GMAC"
#define KEY_PROPERTY "dds.cryp.keymat"
/* Messages that may be unacknowledged at once. */
#define WINDOW         64
#define RETRY_NS       (50 * APUS_NS_PER_MS)
#define DOUBLINGS_MAX  5
#define DATAGRAM_BYTES 1152
#define SEALING_BYTES  56

/* ---- tokens ---- */

static void put_material(struct encoder *e, const struct key *key, const struct key *specific)
{
	put_u32(e, key->material.kind);
	put_octets(e, (struct span){key->material.salt, SECRET_BYTES});
	put_u32(e, key->material.id);
	put_octets(e, (struct span){key->material.master, SECRET_BYTES});
	put_u32(e, specific ? specific->material.id : 0);
	put_octets(e, specific ? (struct span){specific->material.master, SECRET_BYTES}
			       : (struct span){0});
}

static bool take_secret(struct apus_wire_value *v, uint32_t kind, uint8_t *out)
{
	const struct span secret = take_octets(v);

	if (secret.bytes < key_bytes_of(kind) || secret.bytes > SECRET_BYTES)
		return false;
	memcpy(out, secret.at, secret.bytes);
	return true;
}

/* Returns the sender's key, or NULL. `specific_out` may be NULL. */
static struct key *take_keys(const struct apus_sec *s, const struct token *t,
			     struct key **specific_out)
{
	const struct span bytes = token_get(t, KEY_PROPERTY);
	struct material m = {0};
	struct apus_wire_value v;
	struct key *key = NULL;

	if (!bytes.at || strcmp(t->class_id, KEY_CLASS) != 0)
		return NULL;
	v = apus_wire_value_make(bytes.at, bytes.bytes, false);
	m.kind = apus_wire_value_u32(&v);
	if (m.kind < AES128_GMAC || m.kind > AES256_GCM || !take_secret(&v, m.kind, m.salt))
		return NULL;
	m.id = apus_wire_value_u32(&v);
	if (take_secret(&v, m.kind, m.master))
		key = key_create(&m, false, s->lane_count);
	m.id = apus_wire_value_u32(&v);
	if (key && specific_out && m.id && take_secret(&v, m.kind, m.master))
		*specific_out = key_create(&m, true, s->lane_count);
	explicit_bzero(&m, sizeof(m));
	return key;
}

static void replace(struct key **place, struct key *key)
{
	key_destroy(*place);
	*place = key;
}

static const char *class_of(uint32_t eid, bool is_writer)
{
	if (eid == EID_PARTICIPANT)
		return "dds.sec.participant_crypto_tokens";
	return is_writer ? "dds.sec.datawriter_crypto_tokens" : "dds.sec.datareader_crypto_tokens";
}

static void install_keys(struct remote *r, struct key *first, struct key *second, apus_seq seq)
{
	struct table *by_key = &r->peer->by_key;
	const struct row id = number_row(first->material.id);

	if (seq < r->keys_seq) { /* a repair that newer keys have overtaken */
		key_destroy(first);
		key_destroy(second);
		return;
	}
	if (r->keys[0])
		table_remove(by_key, number_row(r->keys[0]->material.id), r);
	replace(&r->keys[0], first);
	replace(&r->keys[1], second);
	r->keys_seq = seq;
	r->is_awaited = true;
	r->absences = 0;
	/* A peer may give the key id of a deleted endpoint to a new one. */
	table_remove(by_key, id, table_find(by_key, id));
	if (!table_add(by_key, id, r))
		replace(&r->keys[0], NULL);
}

/* Tokens may come before their endpoint is discovered. They always belong to the sending peer. */
static void install(struct apus_sec *s, struct peer *peer, const struct message *m, apus_seq seq)
{
	const bool is_participant = strcmp(m->class_id, class_of(EID_PARTICIPANT, false)) == 0;
	struct local *l =
		is_participant
			? s->participant
			: table_find(&s->locals, number_row(apus_guid_eid(&m->to_endpoint).value));
	struct key *first, *second, *specific = NULL;
	struct pair *p;

	if (!l || m->count == 0 || strcmp(m->class_id, class_of(l->eid, !l->is_writer)) != 0 ||
	    memcmp(&m->participant, &s->prefix, sizeof(s->prefix)) != 0)
		return;
	p = pair_get(s, l, peer,
		     is_participant ? EID_PARTICIPANT : apus_guid_eid(&m->from_endpoint).value);
	first = p ? take_keys(s, &m->tokens[0], &specific) : NULL;
	if (!first)
		return;
	second = m->count > 1 ? take_keys(s, &m->tokens[1], NULL) : NULL;
	lanes_lock(s);
	install_keys(p->remote, first, second, seq);
	replace(&p->their_specific, specific);
	p->has_tokens = p->remote->keys[0] != NULL;
	lanes_unlock(s);
	*(l->eid & EID_BUILTIN ? &peer->needs_greeting : &s->needs_rematch) = true;
}

apus_seq channel_enqueue(struct channel *c, const struct message *m)
{
	struct encoder *e = calloc(1, sizeof(*e));

	if (!e)
		return 0;
	put_message(e, m);
	if (!e->failed && table_add(&c->unacked, number_row((uint64_t)c->last + 1), e))
		return ++c->last;
	encoder_free(e);
	free(e);
	return 0;
}

/* Returns the number of the message, or 0 without memory. */
static apus_seq send_tokens(struct apus_sec *s, const struct pair *p)
{
	const struct local *l = p->local;
	const struct key *keys[TOKENS_MAX] = {p->our_key ? p->our_key : l->key, l->payload_key};
	struct peer *peer = p->remote->peer;
	struct encoder materials[TOKENS_MAX] = {{0}};
	struct message m = {
		.id = {apus_guid_make(&s->prefix, (struct apus_eid){EID_PARTICIPANT}),
		       (uint64_t)peer->channel.last + 1},
		.participant = apus_guid_make(&peer->prefix, (struct apus_eid){EID_PARTICIPANT}),
		.class_id = class_of(l->eid, l->is_writer)};
	apus_seq seq = 1;

	if (l != s->participant) {
		m.to_endpoint = apus_guid_make(&peer->prefix, (struct apus_eid){p->remote->eid});
		m.from_endpoint = apus_guid_make(&s->prefix, (struct apus_eid){l->eid});
	}
	for (int i = 0; i < TOKENS_MAX; i++) {
		if (!keys[i])
			continue;
		put_material(&materials[i], keys[i], i == 0 ? p->our_specific : NULL);
		m.tokens[m.count++] =
			(struct token){KEY_CLASS, 1, {{KEY_PROPERTY, encoded(&materials[i])}}};
	}
	if (peer == s->self)
		install(s, peer, &m, seq);
	else
		seq = channel_enqueue(&peer->channel, &m);
	for (int i = 0; i < TOKENS_MAX; i++)
		encoder_free(&materials[i]);
	return seq;
}

bool exchange_offer(struct apus_sec *s, struct local *l, struct peer *peer, uint32_t remote_eid)
{
	const bool sends = l->rule.metadata || l->payload_key || l == s->participant ||
			   (l->key && peer->vendor == APUS_WIRE_VENDOR_FASTDDS);
	const bool expects = l->rule.metadata || (l->rule.data && !l->is_writer);
	struct pair *p = pair_get(s, l, peer, remote_eid);

	if (!p)
		return false;
	if (!p->remote->has_rule || memcmp(&p->remote->rule, &l->rule, sizeof(l->rule)) != 0) {
		lanes_lock(s);
		p->remote->rule = l->rule;
		p->remote->has_rule = true;
		lanes_unlock(s);
	}
	if (sends && !p->sent_seq)
		p->sent_seq = send_tokens(s, p);
	/* A writer also waits until the reader can open its first sample. */
	return (!expects || p->has_tokens) &&
	       (!sends || !l->is_writer || (p->sent_seq && p->sent_seq <= peer->channel.acked));
}

void exchange_limit_keys(struct apus_sec *s, time_t end)
{
	if (!s->keys_end || end < s->keys_end)
		s->keys_end = end;
}

/* Interop: the standard has no change of master keys, so other vendors need not take a second set. */
static bool has_only_apus_peers(const struct local *l)
{
	for (uint32_t i = 0; i < l->pairs.count; i++)
		if (((struct pair *)l->pairs.rows[i].item)->remote->peer->vendor !=
		    APUS_WIRE_VENDOR)
			return false;
	return true;
}

static bool renew_keys_of(struct apus_sec *s, struct local *l)
{
	bool ok = local_change_keys(s, l);

	for (uint32_t i = 0; i < l->pairs.count; i++) {
		struct pair *p = l->pairs.rows[i].item;
		const struct identity *id = p->remote->peer->identity;

		if (id && l->topic && !identity_may_use(s->enclave, id, l->topic, !l->is_writer))
			p->sent_seq = 0;
		ok &= !p->sent_seq || send_tokens(s, p);
	}
	return ok;
}

void exchange_renew_keys(struct apus_sec *s)
{
	bool has_kept = false;

	if (!s->keys_end || time(NULL) < s->keys_end)
		return;
	s->keys_end = 0;
	for (uint32_t i = 0; i < s->locals.count; i++) {
		struct local *l = s->locals.rows[i].item;

		if (!has_only_apus_peers(l))
			has_kept = true;
		else if (!renew_keys_of(s, l))
			exchange_limit_keys(s, time(NULL));
	}
	if (has_kept)
		s->host.warn(
			"a peer may have lost its rights, but keys that are shared with other vendors cannot be replaced; restart this program to replace them");
}

void exchange_begin(struct apus_sec *s, struct peer *peer)
{
	(void)exchange_offer(s, s->participant, peer, EID_PARTICIPANT);
	for (uint32_t i = table_position(&s->locals, number_row(APUS_SEC_EID_SECURE));
	     i < s->locals.count; i++) {
		struct local *l = s->locals.rows[i].item;

		if (l->eid & EID_BUILTIN)
			(void)exchange_offer(s, l, peer, l->eid ^ EID_COUNTERPART);
	}
}

/* ---- the channel ---- */

struct packet {
	struct apus_sec *s;
	struct peer *peer;
	struct apus_wire_builder sealed, clear;
	uint8_t sealed_bytes[2 * DATAGRAM_BYTES], clear_bytes[DATAGRAM_BYTES];
};

static void flush(struct packet *p)
{
	if (p->sealed.length)
		p->s->host.send(p->s->host.user, &p->peer->addr, p->sealed_bytes, p->sealed.length);
	p->sealed.length = 0;
}

static struct apus_wire_builder *begin_submessage(struct packet *p)
{
	p->clear = (struct apus_wire_builder){.bytes = p->clear_bytes,
					      .capacity = sizeof(p->clear_bytes)};
	return &p->clear;
}

static void end_submessage(struct packet *p)
{
	const struct span clear = {p->clear_bytes, p->clear.length};

	if (p->sealed.length + clear.bytes + SEALING_BYTES > DATAGRAM_BYTES)
		flush(p);
	if (p->sealed.length == 0) {
		apus_wire_begin(&p->sealed, p->sealed_bytes, sizeof(p->sealed_bytes),
				&p->s->prefix);
		apus_wire_info_dst(&p->sealed, &p->peer->prefix);
	}
	p->sealed.length = (uint32_t)(seal_for_channel(p->peer->channel.seal_key, clear,
						       p->sealed_bytes + p->sealed.length) -
				      p->sealed_bytes);
	explicit_bzero(p->clear_bytes, clear.bytes);
}

static void put_data(struct packet *p, apus_seq seq)
{
	const struct encoder *e = table_find(&p->peer->channel.unacked, number_row((uint64_t)seq));

	if (e && apus_wire_data(begin_submessage(p),
				&(struct apus_wire_data_out){{EID_VOLATILE_READER},
							     {EID_VOLATILE_WRITER},
							     seq,
							     e->at,
							     (uint32_t)e->bytes}) == 0)
		end_submessage(p);
}

static void put_heartbeat(struct packet *p)
{
	struct channel *c = &p->peer->channel;
	const struct apus_wire_heartbeat h = {{EID_VOLATILE_READER}, {EID_VOLATILE_WRITER},
					      c->acked + 1,          c->sent,
					      ++p->s->count,         c->acked == c->sent};

	if (apus_wire_heartbeat(begin_submessage(p), &h) == 0)
		end_submessage(p);
	c->due = apus_mono_add(p->s->now, RETRY_NS << c->tries);
}

void channel_acknowledge(struct channel *c, apus_seq seq)
{
	for (; c->acked < seq; c->tries = 0) {
		const struct row key = number_row((uint64_t)++c->acked);
		struct encoder *e = table_find(&c->unacked, key);

		table_remove(&c->unacked, key, e);
		encoder_free(e);
		free(e);
	}
}

/* Notes that from … to - 1 have arrived or never will. */
static void mark(struct channel *c, apus_seq from, apus_seq to)
{
	if (from <= c->received + 1 && to - 1 - c->received > APUS_WIRE_SET_BITS) {
		memset(c->has_arrived, 0, sizeof(c->has_arrived));
		c->received = to - 1;
	}
	for (apus_seq seq = apus_seq_max(from, c->received + 1);
	     seq < to && seq - c->received <= APUS_WIRE_SET_BITS; seq++)
		c->has_arrived[seq % APUS_WIRE_SET_BITS] = true;
	while (c->has_arrived[(c->received + 1) % APUS_WIRE_SET_BITS])
		c->has_arrived[++c->received % APUS_WIRE_SET_BITS] = false;
}

static void on_heartbeat(struct packet *p, const struct apus_wire_heartbeat *h)
{
	struct channel *c = &p->peer->channel;
	struct apus_wire_acknack a = {.reader = {EID_VOLATILE_READER},
				      .writer = {EID_VOLATILE_WRITER},
				      .count = ++p->s->count};

	mark(c, 1, h->first);
	a.set.base = c->received + 1;
	for (apus_seq seq = a.set.base; seq <= h->last && seq - a.set.base < APUS_WIRE_SET_BITS;
	     seq++)
		if (!c->has_arrived[seq % APUS_WIRE_SET_BITS])
			apus_wire_seqset_add(&a.set, seq);
	a.final = a.set.num_bits == 0;
	if (!(a.final && h->final) && apus_wire_acknack(begin_submessage(p), &a) == 0)
		end_submessage(p);
}

/* Repairs follow a HEARTBEAT of the timer, so a peer that cannot use them starts no loop. */
static void on_acknack(struct packet *p, const struct apus_wire_acknack *a)
{
	struct channel *c = &p->peer->channel;

	p->s->needs_rematch |= p->peer->is_admitted && a->set.base - 1 > c->acked;
	channel_acknowledge(c, apus_seq_min(a->set.base - 1, c->sent));
	for (apus_seq seq = c->acked + 1; seq <= c->sent; seq++)
		if (apus_wire_seqset_test(&a->set, seq))
			put_data(p, seq);
}

static void on_data(struct apus_sec *s, struct peer *peer, apus_seq seq, struct span payload)
{
	struct channel *c = &peer->channel;
	struct message m;

	if (seq > c->received && message_parse(payload, &m)) {
		if (strcmp(m.class_id, RENEWAL_CLASS) != 0)
			install(s, peer, &m, seq);
		else if (seq == c->received + 1)
			renewal_receive(peer, &m);
		else
			return; /* parts are taken in order, so the peer must repeat this one */
	}
	mark(c, seq, seq + 1);
}

void exchange_receive(struct apus_sec *s, struct peer *peer, const struct apus_wire_submessage *m)
{
	struct packet p = {s, peer};
	struct channel *c = &peer->channel;

	switch (m->id) {
	case APUS_WIRE_DATA:
		on_data(s, peer, m->data.seq,
			(struct span){m->data.payload, m->data.payload_bytes});
		break;
	case APUS_WIRE_GAP:
		mark(c, m->gap.start, m->gap.set.base);
		for (uint32_t i = 0; i < m->gap.set.num_bits; i++)
			if (apus_wire_bit_test(m->gap.set.bitmap, i))
				mark(c, m->gap.set.base + i, m->gap.set.base + i + 1);
		break;
	case APUS_WIRE_HEARTBEAT: on_heartbeat(&p, &m->heartbeat); break;
	case APUS_WIRE_ACKNACK: on_acknack(&p, &m->acknack); break;
	default: break;
	}
	flush(&p);
}

void exchange_poll(struct apus_sec *s, struct peer *peer)
{
	struct channel *c = &peer->channel;
	const apus_seq end = apus_seq_min(c->last, c->acked + WINDOW);

	if (c->sent < end || (c->acked < c->sent && !apus_mono_before(s->now, c->due))) {
		struct packet p = {s, peer};

		c->tries += c->sent >= end && c->tries < DOUBLINGS_MAX;
		if (c->sent == 0) /* Interop: Cyclone DDS drops DATA before the first HEARTBEAT. */
			put_heartbeat(&p);
		while (c->sent < end)
			put_data(&p, ++c->sent);
		put_heartbeat(&p);
		flush(&p);
	}
	if (peer->is_admitted && peer->needs_greeting)
		s->host.greet(s->host.user, &peer->prefix);
	peer->needs_greeting = false;
	if (!peer->is_admitted && c->acked == c->last &&
	    exchange_offer(s, s->participant, peer, EID_PARTICIPANT))
		peer->is_admitted =
			s->host.admit(s->host.user, &peer->prefix, peer->announcement.at,
				      peer->announcement.bytes, &peer->from);
}
