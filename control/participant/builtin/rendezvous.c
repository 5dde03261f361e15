/* SPDX-License-Identifier: Apache-2.0 */
/*
 * See rendezvous.h. A server without an enclave never enters the graph, so this file speaks reliable SPDP
 * with it. Our announcement has a secret sequence number for each configured address. The ACKNACK of that
 * number validates the server, from whichever host it speaks.
 */
#include "control/participant/builtin/rendezvous.h"

#include "base/fresh.h"
#include "wire/plist/plist.h"

#include <sys/random.h>

/* Interop: Fast DDS counts through the numbers that it skips. */
#define SECRET_BITS       18
#define MARKER_TOPIC      "apus/rendezvous"
#define MARKER_EID        0xffffff04u
#define PID_SECURITY_INFO 0x1005
#define WINDOW            APUS_WIRE_SET_BITS
/* Beyond this number, the contact that has been silent for longest is replaced. */
#define CONTACTS_MAX  4096
#define RETRY_NS      (250 * APUS_NS_PER_MS)
#define DOUBLINGS_MAX 5
/* Announcements in RETRY_NS. This bounds what a lying server can direct at others. */
#define BURST_MAX 64

struct server {
	uint32_t secret;
	struct apus_prefix prefix;
	struct apus_dp_addr host;
	struct apus_mono sent, answered;
	apus_seq sent_seq;
	uint32_t heartbeat_count; /* its latest */
	apus_seq next;            /* the first of its samples that we lack */
	bool has[WINDOW];         /* later ones, by number modulo WINDOW */
};

struct contact {
	struct apus_prefix prefix;
	uint32_t tries, addr_count;
	struct apus_mono due;
	struct apus_dp_addr addrs[APUS_CTL_ADDRESSES_MAX];
};

struct apus_ctl_rendezvous {
	struct server servers[APUS_CTL_SERVERS_MAX];
	uint32_t message_count, contact_count, cursor;
	struct apus_mono due;
	struct contact contacts[CONTACTS_MAX];
};

int apus_ctl_rendezvous_open(struct apus_participant *p)
{
	struct apus_ctl_rendezvous *r = p->builtin->rendezvous = apus_fresh_alloc(1, sizeof(*r));

	for (uint32_t i = 0; r && i < p->config.server_count; i++) {
		uint32_t *secret = &r->servers[i].secret;

		(void)!getrandom(secret, sizeof(*secret), 0);
		/* The low bits keep the numbers of two servers apart. */
		*secret = (*secret % (1u << SECRET_BITS) / (2 * p->config.server_count) *
				   p->config.server_count +
			   i + 1) *
			  2;
	}
	return r ? 0 : APUS_ENOMEM;
}

void apus_ctl_rendezvous_close(struct apus_participant *p)
{
	apus_fresh_free(p->builtin->rendezvous, 1, sizeof(*p->builtin->rendezvous));
}

/* ---- contacts ---- */

void apus_ctl_rendezvous_note(struct apus_participant *p, const struct apus_prefix *prefix,
			      const struct apus_wire_participant_record *record)
{
	struct apus_ctl_rendezvous *r = p->builtin->rendezvous;
	struct contact *c = r->contacts, *stalest = c, *end = c + r->contact_count;

	for (; c < end && !apus_prefix_equal(&c->prefix, prefix); c++)
		stalest = c->tries > stalest->tries ? c : stalest;
	if (c < end || (record && r->contact_count == CONTACTS_MAX))
		*(c < end ? c : stalest) = r->contacts[--r->contact_count];
	if (!record || !(record->builtin_endpoints & APUS_SEC_HANDSHAKE) ||
	    (record->has_domain && record->domain != p->config.domain))
		return;
	c = &r->contacts[r->contact_count++];
	*c = (struct contact){.prefix = *prefix};
	c->addr_count = apus_ctl_locators_candidates(
		apus_ctl_graph_policy(p->graph), &(struct apus_ctl_locator_side){.same_host = true},
		record, c->addrs);
}

struct apus_mono apus_ctl_rendezvous_poll(struct apus_participant *p,
					  void (*announce)(void *user,
							   const struct apus_dp_addr *to),
					  struct apus_mono now)
{
	struct apus_ctl_rendezvous *r = p->builtin->rendezvous;

	if (!r || !r->contact_count)
		return (struct apus_mono){INT64_MAX};
	if (apus_mono_before(now, r->due))
		return r->due;
	for (uint32_t i = 0, sent = 0; i < r->contact_count && sent < BURST_MAX; i++) {
		struct contact *c = &r->contacts[r->cursor++ % r->contact_count];

		if (apus_ctl_graph_participant(p->graph, &c->prefix)) {
			c->tries = 0;
		} else if (!apus_mono_before(now, c->due)) {
			c->due = apus_mono_add(
				now,
				RETRY_NS << (c->tries < DOUBLINGS_MAX ? c->tries : DOUBLINGS_MAX));
			c->tries++;
			for (uint32_t k = 0; k < c->addr_count; k++, sent++)
				announce(p, &c->addrs[k]);
		}
	}
	return r->due = apus_mono_add(now, RETRY_NS);
}

/* ---- our announcement ---- */

static void put_text(struct apus_wire_plist_writer *w, uint16_t pid, const char *text)
{
	apus_wire_plist_open_param(w, pid);
	apus_wire_plist_put_string(w, text, strlen(text));
	apus_wire_plist_close_param(w);
}

/* Interop: a server announces only participants that have an endpoint. It gets one that reveals nothing. */
static void put_marker(const struct apus_participant *p, struct apus_wire_builder *b)
{
	const struct apus_eid eid = {APUS_CTL_EID_SUBSCRIPTIONS_WRITER};
	const struct apus_guid writer = apus_guid_make(&p->prefix, eid);
	const struct apus_guid reader = apus_guid_make(&p->prefix, (struct apus_eid){MARKER_EID});
	uint8_t payload[96];
	struct apus_wire_data_out data = {.reader = {APUS_CTL_EID_SUBSCRIPTIONS_READER},
					  .writer = eid,
					  .seq = 1,
					  .payload = payload,
					  .qos = &(const struct apus_wire_inline_out){
						  .related_guid = &writer, .related_seq = 1}};
	struct apus_wire_plist_writer w;

	apus_wire_plist_begin(&w, payload, sizeof(payload));
	apus_wire_plist_open_param(&w, APUS_PID_ENDPOINT_GUID);
	apus_wire_plist_put_bytes(&w, reader.bytes, sizeof(reader));
	apus_wire_plist_close_param(&w);
	put_text(&w, APUS_PID_TOPIC_NAME, MARKER_TOPIC);
	put_text(&w, APUS_PID_TYPE_NAME, "none");
	data.payload_bytes = (uint32_t)apus_wire_plist_finish(&w);
	(void)apus_wire_data(b, &data);
	(void)apus_wire_heartbeat(b, &(struct apus_wire_heartbeat){
					     data.reader, eid, 1, 1,
					     p->builtin->rendezvous->message_count, .final = true});
}

/* Interop: without an enclave, Fast DDS 3.1 takes no endpoints from a client that names its protection. */
static void hide_protection(uint8_t *payload, uint32_t bytes)
{
	for (uint32_t at = 4; at + 4 <= bytes; at += 4 + apus_wire_load_u16(payload + at + 2, true))
		if (apus_wire_load_u16(payload + at, true) == PID_SECURITY_INFO)
			apus_wire_store_u16le(payload + at, APUS_PID_PAD);
}

/* The message is protected if it has a `dest`.
 * Interop: a server heeds only messages of its own vendor, and the plug-in passes no INFO_SRC. */
static void send_record(struct apus_participant *p, const struct apus_dp_addr *to,
			const struct apus_prefix *dest, struct apus_wire_data_out data)
{
	uint8_t bytes[APUS_WIRE_RECORD_PAYLOAD_MAX + 512];
	struct apus_dp_tx tx = {.to = *to, .interface_idx = -1, .iov_count = 1};
	struct apus_wire_builder b;

	apus_wire_begin(&b, bytes, sizeof(bytes), &p->prefix);
	bytes[6] = APUS_WIRE_VENDOR_FASTDDS >> 8;
	bytes[7] = APUS_WIRE_VENDOR_FASTDDS & UINT8_MAX;
	if (dest)
		apus_wire_info_dst(&b, dest);
	if (apus_wire_data(&b, &data) == 0 && !dest)
		hide_protection(bytes + b.length - data.payload_bytes, data.payload_bytes);
	(void)apus_wire_heartbeat(
		&b, &(struct apus_wire_heartbeat){data.reader, data.writer, data.seq, data.seq,
						  ++p->builtin->rendezvous->message_count});
	put_marker(p, &b);
	tx.iov[0] = (struct iovec){bytes, b.length};
	(void)apus_dp_queue_tx(dest ? p->builtin->control_exit : p->control->config.queue, &tx, 1);
}

void apus_ctl_rendezvous_announce(struct apus_participant *p, const struct apus_dp_addr *to,
				  const struct apus_wire_data_out *data)
{
	struct apus_wire_data_out clear = *data, sealed = *data;
	const struct apus_ctl_participant *peer = NULL;
	const struct apus_mono now = apus_mono_now();

	for (uint32_t i = 0; to->family && i < p->config.server_count; i++) {
		struct server *s = &p->builtin->rendezvous->servers[i];

		clear.seq = data->seq + s->secret;
		if (!apus_dp_addr_equal(apus_ctl_discovery_server(p->discovery, i), to) ||
		    (clear.seq == s->sent_seq && s->answered.ns >= s->sent.ns &&
		     now.ns - s->sent.ns < p->config.announce_period_ns / 2))
			continue;
		s->sent = now;
		s->sent_seq = clear.seq;
		send_record(p, to, NULL, clear);
	}
	sealed.writer.value = APUS_CTL_EID_SECURE_SPDP_WRITER;
	sealed.reader.value = APUS_CTL_EID_SECURE_SPDP_READER;
	while ((peer = apus_ctl_graph_next_participant(p->graph, peer)))
		if (peer->role == APUS_CTL_SERVER && apus_dp_addr_equal(&peer->server, to))
			send_record(p, to, &peer->record.prefix, sealed);
}

/* ---- what a server sends in clear ---- */

static void start_at(struct server *s, apus_seq next)
{
	s->next = next;
	memset(s->has, 0, sizeof(s->has));
}

static void settle(struct server *s, apus_seq first, apus_seq last)
{
	if (last > APUS_DP_SEQ_MAX || last < s->next)
		return;
	if (first <= s->next && last - s->next >= WINDOW)
		start_at(s, last + 1);
	for (apus_seq n = apus_seq_max(first, s->next); n <= last && n - s->next < WINDOW; n++)
		s->has[n % WINDOW] = true;
	while (s->has[s->next % WINDOW])
		s->has[s->next++ % WINDOW] = false;
}

static void on_heartbeat(struct apus_participant *p, uint32_t idx,
			 const struct apus_wire_heartbeat *h)
{
	const uint32_t acknack_bytes = 28 + WINDOW / 8;
	struct server *s = &p->builtin->rendezvous->servers[idx];
	struct apus_wire_acknack a = {.reader = {APUS_CTL_EID_SPDP_READER},
				      .writer = h->writer,
				      .count = ++p->builtin->rendezvous->message_count,
				      .final = true};

	if (h->count < s->heartbeat_count || h->last < s->next - 1) /* the server has restarted */
		start_at(s, 1);
	s->heartbeat_count = h->count;
	settle(s, 1, h->first - 1);
	a.set.base = s->next;
	for (apus_seq n = s->next; n <= h->last && n - s->next < WINDOW; n++)
		if (!s->has[n % WINDOW])
			(void)apus_wire_seqset_add(&a.set, n);
	(void)apus_wire_acknack(apus_dp_out_at(&p->control->out,
					       apus_ctl_discovery_server(p->discovery, idx), NULL,
					       acknack_bytes),
				&a);
}

static void on_gap(struct server *s, const struct apus_wire_gap *gap)
{
	settle(s, gap->start, gap->set.base - 1);
	for (uint32_t i = 0; gap->set.base <= APUS_DP_SEQ_MAX && i < gap->set.num_bits; i++)
		if (apus_wire_seqset_test(&gap->set, gap->set.base + i))
			settle(s, gap->set.base + i, gap->set.base + i);
}

static void on_data(struct apus_participant *p, struct server *s, const struct apus_wire_data *d,
		    const struct apus_wire_participant_record *record)
{
	struct apus_prefix gone;

	settle(s, d->seq, d->seq);
	memcpy(&gone, d->qos.key_hash, sizeof(gone));
	if (d->qos.status_info && d->qos.has_key_hash)
		apus_ctl_rendezvous_note(p, &gone, NULL);
	else if (record && !apus_wire_participant_is_server(d->payload, d->payload_bytes))
		apus_ctl_rendezvous_note(p, &record->prefix, record);
}

bool apus_ctl_rendezvous_receive(void *user, const struct apus_prefix *source,
				 const struct apus_wire_submessage *m,
				 const struct apus_dp_addr *from)
{
	struct apus_participant *p = user;
	struct apus_wire_participant_record record;
	const bool has_record = m->id == APUS_WIRE_DATA && m->data.payload && !m->data.key_only &&
				apus_wire_participant_decode(m->data.payload, m->data.payload_bytes,
							     &record) == APUS_WIRE_ACCEPT;

	for (uint32_t i = 0; i < p->config.server_count; i++) {
		struct server *s = &p->builtin->rendezvous->servers[i];
		const bool is_known = apus_prefix_equal(&s->prefix, source) &&
				      apus_dp_addr_same_host(&s->host, from) &&
				      apus_mono_now().ns - s->answered.ns < p->config.lease_ns;

		if (m->id == APUS_WIRE_ACKNACK && s->sent_seq &&
		    (m->acknack.set.base == s->sent_seq ||
		     m->acknack.set.base == s->sent_seq + 1)) {
			if (!is_known)
				start_at(s, 1);
			s->prefix = *source;
			s->host = *from;
			s->answered = apus_mono_now();
		} else if (is_known && m->id == APUS_WIRE_HEARTBEAT) {
			on_heartbeat(p, i, &m->heartbeat);
		} else if (is_known && m->id == APUS_WIRE_GAP) {
			on_gap(s, &m->gap);
		} else if (is_known && m->id == APUS_WIRE_DATA) {
			on_data(p, s, &m->data, has_record ? &record : NULL);
		}
	}
	return !has_record || !apus_prefix_equal(&record.prefix, source) ||
	       (!(record.builtin_endpoints & APUS_SEC_HANDSHAKE) &&
		apus_wire_participant_is_server(m->data.payload, m->data.payload_bytes));
}
