/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The built-in endpoints: they live on the control worker and run on the same protocol engine as everybody
 * else's. What they receive goes to discovery, what discovery wants sent goes out through them.
 */
#include "base/error.h"
#include "base/log.h"
#include "control/participant/builtin/refilter.h"
#include "control/participant/builtin/rendezvous.h"
#include "control/participant/builtin/security.h"
#include "control/participant/builtin/builtin.h"
#include "control/participant/shm/channel.h"
#include "control/participant/shm/shm.h"
#include "dataplane/writer/internal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

/* Largest discovery payload accepted: whatever one datagram can carry. */
#define RX_PAYLOAD_BYTES 65000
/* Discovery samples out of order, per reader. */
#define HELD_MAX 64
/* Fragmented discovery samples (long filters, type objects) put together at a time. */
#define ASSEMBLY_MAX 8
/* Messages about types that may be on their way. We repeat our requests. Interop: Cyclone DDS 0.10.2
 * sends one for each type that differs, all at once, and never again. */
#define TYPE_REQUESTS 32
#define TYPE_REPLIES  256

static const struct {
	uint32_t writer, reader;
	bool transient_local;
} topics[APUS_CTL_BUILTINS] = {
	[APUS_CTL_PUBLICATIONS] = {APUS_CTL_EID_PUBLICATIONS_WRITER,
				   APUS_CTL_EID_PUBLICATIONS_READER, true},
	[APUS_CTL_SUBSCRIPTIONS] = {APUS_CTL_EID_SUBSCRIPTIONS_WRITER,
				    APUS_CTL_EID_SUBSCRIPTIONS_READER, true},
	[APUS_CTL_MESSAGE] = {APUS_CTL_EID_MESSAGE_WRITER, APUS_CTL_EID_MESSAGE_READER, true},
	[APUS_CTL_TYPE_REQUEST] = {APUS_CTL_EID_TYPE_REQUEST_WRITER,
				   APUS_CTL_EID_TYPE_REQUEST_READER, false},
	[APUS_CTL_TYPE_REPLY] = {APUS_CTL_EID_TYPE_REPLY_WRITER, APUS_CTL_EID_TYPE_REPLY_READER,
				 false},
	[APUS_CTL_SECURE_PUBLICATIONS] = {APUS_CTL_EID_SECURE(APUS_CTL_EID_PUBLICATIONS_WRITER),
					  APUS_CTL_EID_SECURE(APUS_CTL_EID_PUBLICATIONS_READER),
					  true},
	[APUS_CTL_SECURE_SUBSCRIPTIONS] = {APUS_CTL_EID_SECURE(APUS_CTL_EID_SUBSCRIPTIONS_WRITER),
					   APUS_CTL_EID_SECURE(APUS_CTL_EID_SUBSCRIPTIONS_READER),
					   true},
	[APUS_CTL_SECURE_MESSAGE] = {APUS_CTL_EID_SECURE(APUS_CTL_EID_MESSAGE_WRITER),
				     APUS_CTL_EID_SECURE(APUS_CTL_EID_MESSAGE_READER), true},
	[APUS_CTL_SECURE_SPDP] = {APUS_CTL_EID_SECURE_SPDP_WRITER, APUS_CTL_EID_SECURE_SPDP_READER,
				  true},
};

/* The secure counterpart of an SEDP or liveliness topic. */
#define SECURE(which) ((which) + APUS_CTL_SECURE_PUBLICATIONS)

static int topic_count(const struct apus_participant *p)
{
	return p->security ? APUS_CTL_BUILTINS : APUS_CTL_SECURE_PUBLICATIONS;
}

/* --- what comes in ------------------------------------------------------------------------------- */

/* Whose end a dispose announces: by key payload, else by key hash (Fast DDS sends no payload). */
static bool gone_guid(const struct apus_dp_sink_sample *s,
		      enum apus_wire_verdict (*decode)(const uint8_t *, size_t, struct apus_guid *),
		      struct apus_guid *guid_out)
{
	if (s->payload && decode(s->payload, s->payload_bytes, guid_out) == APUS_WIRE_ACCEPT)
		return true;
	if (!s->key_hash)
		return false;
	memcpy(guid_out->bytes, s->key_hash, 16);
	return true;
}

static void count_malformed(struct apus_participant *p, const struct apus_dp_sink_sample *s)
{
	apus_counter_add(&p->builtin->malformed_records, 1);
	if (apus_counter_get(&p->builtin->malformed_records) == 1)
		apus_warn("discovery data from " APUS_GUID_FORMAT
			  " is ignored: it is malformed or exceeds the limits of a record",
			  APUS_GUID_ARGS(s->writer));
}

static bool participant_gone(struct apus_participant *p, const struct apus_dp_sink_sample *s,
			     struct apus_guid *gone_out)
{
	const struct apus_prefix source = apus_guid_prefix(&s->writer);
	struct apus_ctl_participant *known = apus_ctl_graph_participant(p->graph, &source);

	if (!gone_guid(s, apus_wire_participant_key_decode, gone_out)) {
		count_malformed(p, s);
		return false;
	}
	/* See end_kind(). */
	if (known && s->change == APUS_UNREGISTER && apus_ctl_graph_is_apus(p->graph, &source) &&
	    memcmp(gone_out, &source, sizeof(source)) == 0)
		known->died = true;
	return true;
}

static bool participant_record(struct apus_participant *p, const struct apus_dp_sink_sample *s,
			       struct apus_wire_participant_record *record_out)
{
	if (s->payload && !s->key_only &&
	    apus_wire_participant_decode(s->payload, s->payload_bytes, record_out) ==
		    APUS_WIRE_ACCEPT)
		return true;
	count_malformed(p, s);
	return false;
}

bool apus_ctl_domain_includes(struct apus_participant *p,
			      const struct apus_wire_participant_record *record)
{
	if (record->has_domain && record->domain != p->config.domain)
		return false;
	if (strcmp(record->domain_tag, p->self.domain_tag) == 0)
		return true;
	p->builtin->has_other_tag = true;
	memcpy(p->builtin->other_tag, record->domain_tag, sizeof(p->builtin->other_tag));
	return false;
}

/* Does a Discovery Server speak of somebody else? */
static bool is_relayed(struct apus_participant *p, const struct apus_prefix *prefix,
		       const struct apus_prefix *source)
{
	return !apus_prefix_equal(prefix, source) &&
	       apus_ctl_discovery_trusts(p->discovery, source);
}

/* What anybody says, in any order: each of itself. What servers tell of others comes in order, see below. */
static void on_spdp(void *user, const struct apus_dp_sink_sample *s, struct apus_mono now)
{
	struct apus_participant *p = user;
	struct apus_prefix source = apus_guid_prefix(&s->writer), prefix;
	struct apus_ctl_heard heard = {.source = source};
	struct apus_wire_participant_record record;
	struct apus_guid gone;

	if (s->change) {
		if (!participant_gone(p, s, &gone))
			return;
		prefix = apus_guid_prefix(&gone);
		if (apus_prefix_equal(&prefix, &source) &&
		    apus_ctl_departure_put_off(p, &prefix, now))
			return;
		if (!is_relayed(p, &prefix, &source))
			apus_ctl_discovery_on_participant_gone(p->discovery, &gone, &source, now);
		else if (p->security)
			apus_ctl_rendezvous_note(p, &prefix, NULL);
		return;
	}
	if (!s->from || !participant_record(p, s, &record))
		return;
	if (is_relayed(p, &record.prefix, &source)) {
		if (p->security && !apus_wire_participant_is_server(s->payload, s->payload_bytes))
			apus_ctl_rendezvous_note(p, &record.prefix, &record);
		return;
	}
	if (apus_ctl_domain_includes(p, &record) && !p->security &&
	    (record.builtin_endpoints & APUS_SEC_HANDSHAKE) &&
	    !apus_ctl_graph_participant(p->graph, &source))
		apus_warn(
			"participant " APUS_GUID_FORMAT
			" requires DDS Security for its protected topics; set security.enclave to reach them",
			APUS_GUID_ARGS(s->writer));
	heard.seq = s->seq;
	heard.stamp = s->source;
	heard.from = apus_ctl_channel_source(p, &source, s->from);
	heard.is_unicast = s->is_unicast;
	heard.is_server = p->config.server_count &&
			  apus_wire_participant_is_server(s->payload, s->payload_bytes);
	heard.bytes = s->datagram_bytes;
	heard.has_clock = apus_wire_clock_find(s->payload, s->payload_bytes, &heard.clock);
	heard.received = apus_wall_now();
	apus_ctl_discovery_on_participant(p->discovery, &record, &heard, now);
}

/* The changes and the end of an authenticated participant. They come in order, within one life. */
static void on_secure_spdp(void *user, const struct apus_dp_sink_sample *s, struct apus_mono now)
{
	struct apus_participant *p = user;
	const struct apus_prefix source = apus_guid_prefix(&s->writer);
	const struct apus_ctl_participant *peer = apus_ctl_graph_participant(p->graph, &source);
	struct apus_dp_sink_sample sample = *s;

	if (!peer)
		return;
	sample.source = APUS_WALL_NONE;
	sample.from = s->from ? s->from : &peer->from;
	on_spdp(user, &sample, now);
}

/* What a matched Discovery Server tells of others. Of itself it has told on_spdp(). */
static void on_spdp_of_server(void *user, const struct apus_dp_sink_sample *s, struct apus_mono now)
{
	struct apus_participant *p = user;
	struct apus_prefix source = apus_guid_prefix(&s->writer), prefix;
	struct apus_ctl_heard heard = {.source = source, .stamp = s->source};
	struct apus_wire_participant_record record;
	struct apus_guid gone;

	if (s->change) {
		if (!participant_gone(p, s, &gone))
			return;
		prefix = apus_guid_prefix(&gone);
		if (!apus_prefix_equal(&prefix, &source))
			apus_ctl_discovery_on_participant_gone(p->discovery, &gone, &source, now);
		return;
	}
	if (!participant_record(p, s, &record) || apus_prefix_equal(&record.prefix, &source))
		return;
	heard.seq = s->related_seq;
	heard.bytes = s->payload_bytes;
	heard.received = apus_wall_now();
	apus_ctl_discovery_on_participant(p->discovery, &record, &heard, now);
}

/* The number of a record among those of its endpoint's participant. Passed on by a Discovery Server it has one of
 * the server's, and beside it the first one, if its participant told that; 0: it did not. */
static apus_seq generation(const struct apus_dp_sink_sample *s, const struct apus_guid *endpoint)
{
	struct apus_prefix of = apus_guid_prefix(endpoint), from = apus_guid_prefix(&s->writer);
	struct apus_prefix related = apus_guid_prefix(&s->related_writer);

	if (apus_prefix_equal(&of, &from))
		return s->seq;
	return s->related_seq > 0 && apus_prefix_equal(&of, &related) ? s->related_seq : 0;
}

static void on_endpoint_gone(struct apus_participant *p, const struct apus_dp_sink_sample *s,
			     struct apus_mono now)
{
	const struct apus_prefix source = apus_guid_prefix(&s->writer);
	struct apus_guid gone;

	if (!gone_guid(s, apus_wire_endpoint_key_decode, &gone)) {
		count_malformed(p, s);
		return;
	}
	if (p->security && !apus_ctl_security_accepts(p, s, &gone, NULL, now))
		return;
	/* See write_builtin(). Only a writer's own participant knows that number. */
	if (s->related_seq > 0 && s->related_seq <= APUS_DP_SEQ_MAX &&
	    apus_guid_equal(&s->related_writer, &gone) &&
	    apus_ctl_graph_is_apus(p->graph, &source) &&
	    memcmp(&gone, &source, sizeof(source)) == 0)
		apus_ctl_departure_note_last(p, &gone,
					     &(struct apus_wire_tally){.end = s->related_seq + 1});
	apus_ctl_discovery_on_endpoint_gone(p->discovery, &gone, &source, now);
}

static void on_sedp(struct apus_participant *p, bool is_writer, const struct apus_dp_sink_sample *s,
		    struct apus_mono now)
{
	struct apus_prefix source = apus_guid_prefix(&s->writer);
	const struct apus_ctl_endpoint *e;
	uint64_t additions;
	bool has_filter;

	if (s->change) {
		on_endpoint_gone(p, s, now);
		return;
	}
	if (!s->payload || s->key_only ||
	    apus_wire_endpoint_decode(s->payload, s->payload_bytes, is_writer, p->scratch) !=
		    APUS_WIRE_ACCEPT) {
		count_malformed(p, s);
		return;
	}
	if (p->security && !apus_ctl_security_accepts(p, s, &p->scratch->guid, p->scratch, now))
		return;
	e = is_writer ? NULL : apus_ctl_graph_endpoint(p->graph, &p->scratch->guid);
	additions =
		e ? apus_ctl_refilter_additions(e) : UINT64_MAX; /* a new reader gets the history */
	has_filter = p->scratch->filter.present || (e && e->record && e->record->filter.present);
	apus_ctl_discovery_on_relayed_endpoint(p->discovery, p->scratch, &source, s->seq,
					       generation(s, &p->scratch->guid), now);
	if (has_filter && (e = apus_ctl_graph_endpoint(p->graph, &p->scratch->guid)))
		apus_ctl_refilter_begin(p, e, additions);
}

static void on_publication(void *user, const struct apus_dp_sink_sample *s, struct apus_mono now)
{
	on_sedp(user, true, s, now);
}

static void on_subscription(void *user, const struct apus_dp_sink_sample *s, struct apus_mono now)
{
	on_sedp(user, false, s, now);
}

/* An assertion of liveliness is a sign of life of its participant, and of its writers. Nobody asserts for
 * somebody else. */
static void on_message(void *user, const struct apus_dp_sink_sample *s, struct apus_mono now)
{
	struct apus_participant *p = user;
	struct apus_prefix source = apus_guid_prefix(&s->writer);
	struct apus_wire_liveliness message;

	if (s->change || !s->payload)
		return;
	if (apus_wire_liveliness_decode(s->payload, s->payload_bytes, &message) !=
		    APUS_WIRE_ACCEPT ||
	    !apus_prefix_equal(&message.prefix, &source)) {
		count_malformed(p, s);
		return;
	}
	apus_ctl_discovery_on_evidence(p->discovery, &source, 0, false, now);
	if (!p->security || apus_ctl_security_uses(p, apus_guid_eid(&s->writer).value, NULL))
		apus_ctl_domain_on_alive(p, &message, now);
}

/* An address has to answer challenges of PROOF_BITS together (docs/internals/networks.md). Interop: a Fast
 * DDS 2.9.1 reader counts through every number it is told to skip, 0.7 us each, so two short ones
 * cost it far less than a long one. */
#define PROOF_BITS       18
#define SHORT_PROOF_BITS 13

/* Whom a Discovery Server tells of, only the writer of liveliness speaks to. */
static uint8_t proof_bits(const struct apus_participant *p, uint32_t eid)
{
	return p->config.server_count && !p->security && eid == topics[APUS_CTL_MESSAGE].writer
		       ? PROOF_BITS
		       : SHORT_PROOF_BITS;
}

/* Discovery may have moved to another address while an answer was on its way. */
static bool has_proved(struct apus_participant *p, const struct apus_prefix *prefix)
{
	const struct apus_ctl_participant *peer = apus_ctl_graph_participant(p->graph, prefix);
	int bits = 0;

	if (!peer || apus_ctl_discovery_proved(p->discovery, peer))
		return peer != NULL;
	for (int i = 0; i < APUS_CTL_BUILTINS; i++) {
		struct apus_guid reader =
			apus_guid_make(prefix, (struct apus_eid){topics[i].reader});
		struct apus_dp_writer *w = p->builtin->pairs[i].writer;

		if (w && apus_dp_writer_has_proof(w, &reader) &&
		    apus_dp_addr_equal(&apus_dp_writer_find_state(w, &reader)->net.addr,
				       &peer->metatraffic))
			bits += w->config.proof_bits;
	}
	return bits >= PROOF_BITS;
}

void apus_ctl_domain_evidence(void *user, const struct apus_prefix *source, uint32_t bytes,
			      bool proved, struct apus_mono now)
{
	struct apus_participant *p = user;

	(void)proved; /* the writers remember an answer that came while another address was tried */
	apus_ctl_discovery_on_evidence(p->discovery, source, bytes, has_proved(p, source), now);
}

/* While the built-in endpoints are being made there is no discovery, and nobody to send to. */
bool apus_ctl_domain_may_send(void *user, const struct apus_prefix *dest, uint32_t bytes)
{
	struct apus_participant *p = user;

	return p->discovery && apus_ctl_discovery_may_send(p->discovery, dest, bytes);
}

void apus_ctl_domain_regressed(void *user, const struct apus_prefix *source, struct apus_mono now)
{
	struct apus_participant *p = user;

	if (p->discovery)
		apus_ctl_discovery_on_regress(p->discovery, source, now);
}

bool apus_ctl_domain_may_hear(void *user, const struct apus_prefix *source,
			      const struct apus_dp_addr *from)
{
	struct apus_participant *p = user;

	if (!p->discovery)
		return true;
	if (!apus_ctl_discovery_may_hear(p->discovery, source, from))
		return false;
	apus_ctl_discovery_on_datagram(p->discovery, source, from, p->builtin->round_began);
	return true;
}

/* --- what goes out ------------------------------------------------------------------------------- */

/* The goodbye of exit() disposes nothing. Its readers have not been deleted, so their writers report what they lack. */
static uint8_t end_kind(const struct apus_participant *p)
{
	return p->is_exiting ? APUS_UNREGISTER : APUS_DISPOSE_UNREGISTER;
}

/* Writes one discovery sample into a writer's cache and to its matches. Under lock and control turn. */
static int write_marked(struct apus_dp_writer *w, const struct apus_guid *key,
			const uint8_t *payload, size_t payload_bytes, uint8_t kind,
			const struct apus_dp_marks *marks)
{
	struct apus_dp_write change = {
		.kind = kind,
		.key_only = kind != APUS_ALIVE,
		.source = apus_wall_now(),
		.key = key->bytes,
		.key_bytes = 16,
		.key_hash = key->bytes, /* a 16-byte key is its own hash */
		.payload_bytes = (uint32_t)payload_bytes,
		.marks = marks,
	};
	uint32_t slot;
	int rc;

	if (payload_bytes > w->config.cache.payload_bytes_max)
		return APUS_ELIMIT;
	slot = apus_dp_cache_keep(&w->cache, payload, (uint32_t)payload_bytes);
	rc = slot == APUS_SHM_NO_SLOT ? APUS_ELIMIT
				      : apus_dp_writer_write(w, slot, &change, apus_mono_now());
	if (rc != 0 && slot != APUS_SHM_NO_SLOT)
		apus_dp_cache_abandon(&w->cache, slot);
	if (rc != APUS_EAGAIN && rc != APUS_ELIMIT)
		return rc;
	return apus_fail(
		APUS_ELIMIT,
		"the discovery history is full, because other participants have not acknowledged earlier changes of endpoints; try again, or raise limits.local_endpoints");
}

/* To a group through every link: a host on one of them may not be reachable through the others. */
static void put_announcement(struct apus_participant *p, const struct apus_dp_addr *to,
			     struct apus_wall stamp, const struct apus_wire_data_out *data)
{
	struct apus_dp_out *out = &p->control->out;
	struct apus_wire_data_out d = *data;
	struct apus_dp_addr groups[APUS_CTL_GROUPS_MAX];
	uint32_t group_count;

	if (!to->family) /* a Discovery Server whose name has not resolved yet */
		return;
	if (!apus_dp_addr_is_multicast(to)) {
		apus_dp_out_data(out, to, NULL, stamp, &d, NULL);
		return;
	}
	group_count = apus_ctl_domain_groups(p, to->port, groups);
	for (size_t i = 0; i < p->interface_count; i++) {
		bool again = false;

		for (size_t k = 0; k < i; k++)
			again |= p->interfaces[k].ifindex == p->interfaces[i].ifindex;
		if (again)
			continue;
		apus_dp_out_interface(out, (int16_t)i);
		for (uint32_t k = 0; k < group_count; k++) {
			d = *data;
			apus_dp_out_data(out, &groups[k], NULL, stamp, &d, NULL);
		}
	}
	apus_dp_out_interface(out, -1);
}

/* Puts a new announcement into the writer, where its number and timestamp are kept. A Discovery Server finds it
 * there, too. Interop: one of Fast DDS 2.9.1 heeds only announcements that name themselves as the related sample. */
static bool renew_announcement(struct apus_participant *p, const struct apus_guid *key,
			       const uint8_t *payload, size_t payload_bytes)
{
	struct apus_dp_writer *w = p->builtin->spdp_writer;
	struct apus_dp_marks marks = {0};
	bool same = w->cache.tail != APUS_SHM_NO_SLOT &&
		    w->cache.entries[w->cache.tail].payload_bytes == payload_bytes &&
		    memcmp(apus_dp_cache_payload(&w->cache, w->cache.tail), payload,
			   payload_bytes) == 0;

	if (same)
		return true;
	if (p->config.server_count) {
		marks.related_writer = w->config.guid;
		marks.related_seq = w->seq.last + 1;
	}
	if (write_marked(w, key, payload, payload_bytes, APUS_ALIVE, &marks) != 0)
		return false;
	p->builtin->spdp_stamp = apus_wall_now();
	return true;
}

/* Interop: a server of Fast DDS 3.1 also checks the vendor of the message. */
static void name_servers_vendor(struct apus_participant *p, const struct apus_dp_addr *to)
{
	struct apus_dp_out *out = &p->control->out;

	if (!to->family)
		return;
	apus_dp_out_flush(out); /* the announcement must follow in the same datagram */
	apus_wire_info_src(apus_dp_out_at(out, to, NULL, 24), &p->prefix, APUS_WIRE_VENDOR_FASTDDS);
}

/* SPDP is stateless and repeats one sample: it is built straight into the datagram, always with the same
 * sequence number and source timestamp unless its contents changed. By these two others tell a repetition
 * from a participant that has started anew. */
static void put_spdp(struct apus_participant *p, const struct apus_dp_addr *to,
		     const struct apus_guid *key, const uint8_t *payload, size_t payload_bytes,
		     bool gone, bool to_server)
{
	struct apus_dp_writer *w = p->builtin->spdp_writer;
	struct apus_wire_inline_out qos = {0};
	struct apus_wire_data_out d = {
		.writer = w->eid,
		.seq = w->seq.last + (gone ? 1 : 0),
		.payload = payload,
		.payload_bytes = (uint32_t)payload_bytes,
		.key_only = gone,
		.qos = &qos,
	};

	if (gone) {
		qos.key_hash = key->bytes;
		qos.status_info = end_kind(p);
	}
	if (to_server) {
		qos.related_guid = &w->config.guid;
		qos.related_seq = d.seq;
		if (p->security) {
			apus_ctl_rendezvous_announce(p, to, &d);
			return;
		}
		name_servers_vendor(p, to);
	}
	put_announcement(p, to, gone ? apus_wall_now() : p->builtin->spdp_stamp, &d);
}

/* With servers, the announcement for them is what decides about numbers: it changes whenever this one does, and
 * goes out first. */
static void announce(void *user, const struct apus_dp_addr *to, const struct apus_guid *key,
		     const uint8_t *payload, size_t payload_bytes, bool gone)
{
	struct apus_participant *p = user;

	if (!gone && !p->config.server_count && !renew_announcement(p, key, payload, payload_bytes))
		return;
	/* Under DDS Security the handshake carries the time, and signs it. */
	if (!gone && !p->security)
		payload = apus_ctl_discovery_timed_self(p->discovery, apus_wall_now(),
							apus_mono_now(), &payload_bytes);
	put_spdp(p, to, key, payload, payload_bytes, gone, false);
}

static void announce_client(void *user, const struct apus_dp_addr *to, const struct apus_guid *key,
			    const uint8_t *payload, size_t payload_bytes, bool gone)
{
	struct apus_participant *p = user;

	if (gone || renew_announcement(p, key, payload, payload_bytes))
		put_spdp(p, to, key, payload, payload_bytes, gone, true);
}

static struct apus_dp_writer *builtin_writer(struct apus_participant *p, struct apus_eid eid)
{
	for (int i = 0; i < APUS_CTL_BUILTINS; i++)
		if (topics[i].writer == eid.value)
			return p->builtin->pairs[i].writer;
	return NULL;
}

static int write_builtin(void *user, struct apus_eid eid, const struct apus_guid *key,
			 const uint8_t *payload, size_t payload_bytes, bool gone)
{
	struct apus_participant *p = user;
	struct apus_dp_writer *w = builtin_writer(p, eid);
	const uint8_t kind = gone ? end_kind(p) : APUS_ALIVE;
	struct apus_dp_marks marks = {0};

	/* The end of a writer names its last sample as the related one. That reaches a reader whose
	 * socket for user data has overflowed. A Discovery Server has its own use for the field. */
	if (gone && p->departures.own_last && !p->config.server_count) {
		marks.related_writer = *key;
		marks.related_seq = p->departures.own_last;
	}
	if (p->security && eid.value != APUS_CTL_EID_SECURE_SPDP_WRITER) {
		const struct apus_eid secure = {APUS_CTL_EID_SECURE(eid.value)};
		int rc = 0;

		if (apus_ctl_security_uses(p, secure.value, key))
			rc = write_marked(builtin_writer(p, secure), key, payload, payload_bytes,
					  kind, &marks);
		if (rc != 0 || !apus_ctl_security_uses(p, eid.value, key))
			return rc;
	}
	return w ? write_marked(w, key, payload, payload_bytes, kind, &marks) : APUS_EINVAL;
}

/* How long the creation of an endpoint waits for others to acknowledge the end of earlier ones: longer than
 * somebody just heard of takes to answer. */
#define ROOM_WAIT_NS APUS_NS_PER_SEC

/* Ends of endpoints that a discovery history keeps although all peers have acknowledged them. */
#define ENDED_KEPT 512

/* Can a record that nobody has heard of yet be kept? Under lock. */
static bool has_room(struct apus_participant *p, int which)
{
	struct apus_dp_writer *w = p->builtin->pairs[which].writer;
	bool room;

	apus_dp_worker_take_turn(p->control);
	/* Every later participant is sent the whole history, so ended endpoints must not pile up. */
	if (w->cache.keys.count >= 2 * apus_ctl_graph_local_count(p->graph) + ENDED_KEPT)
		(void)apus_dp_cache_evict(&w->cache, w->seq.min_acked);
	room = w->cache.keys.count < w->cache.limits.max_instances ||
	       apus_dp_cache_evict(&w->cache, w->seq.min_acked) > 0;
	apus_dp_worker_end_turn(p->control);
	return room;
}

void apus_ctl_domain_await_room(struct apus_participant *p, bool is_writer)
{
	int which = is_writer ? APUS_CTL_PUBLICATIONS : APUS_CTL_SUBSCRIPTIONS;
	struct apus_mono deadline = apus_mono_add(apus_mono_now(), ROOM_WAIT_NS);
	struct apus_dp_wait wait = {.worker = p->control, .never_polls = true};
	bool room;

	for (;;) {
		pthread_mutex_lock(&p->lock);
		room = has_room(p, which) && (!p->security || has_room(p, SECURE(which)));
		pthread_mutex_unlock(&p->lock);
		/* A worker's own thread would wait for itself. */
		if (room || apus_dp_worker_thread || !apus_mono_before(apus_mono_now(), deadline))
			return;
		apus_dp_wait(&wait, deadline);
	}
}

void apus_ctl_domain_send_records(struct apus_participant *p, bool is_writer)
{
	int which = is_writer ? APUS_CTL_PUBLICATIONS : APUS_CTL_SUBSCRIPTIONS;

	apus_dp_worker_take_turn(p->control);
	if (p->security)
		apus_dp_writer_release(p->builtin->pairs[SECURE(which)].writer, apus_mono_now());
	apus_dp_writer_release(p->builtin->pairs[which].writer, apus_mono_now());
	apus_dp_worker_end_turn(p->control);
}

static void ask_again(void *user, const struct apus_guid *writer, apus_seq from)
{
	struct apus_participant *p = user;
	int which = apus_guid_eid(writer).value == APUS_CTL_EID_PUBLICATIONS_WRITER
			    ? APUS_CTL_PUBLICATIONS
			    : APUS_CTL_SUBSCRIPTIONS;

	apus_dp_reader_ask_from(p->builtin->pairs[which].reader, writer, from, apus_mono_now());
	if (p->security) { /* the number may be that of either writer */
		struct apus_guid secure = *writer;

		secure.bytes[12] = 0xff;
		apus_dp_reader_ask_from(p->builtin->pairs[SECURE(which)].reader, &secure, from,
					apus_mono_now());
	}
}

/* Workers are made before discovery takes its first turn, and stay. */
static struct apus_mono heard(void *user, const struct apus_prefix *participant)
{
	const struct apus_participant *p = user;
	struct apus_mono latest = {0};

	if (p->config.shm_keeps_stopped && apus_ctl_domain_shm_lives(p, participant))
		return apus_mono_now();
	for (uint32_t i = 0; i < p->worker_count; i++) {
		struct apus_mono at = apus_dp_heard_at(&p->workers[i]->heard, participant);

		if (apus_mono_before(latest, at))
			latest = at;
	}
	return latest;
}

static void greet(void *user, const struct apus_prefix *participant)
{
	struct apus_participant *p = user;

	for (int i = 0; i < topic_count(p); i++) {
		struct apus_guid reader =
			apus_guid_make(participant, (struct apus_eid){topics[i].reader});

		apus_dp_writer_greet(p->builtin->pairs[i].writer, &reader);
	}
}

/* Among few participants the peer asks again within milliseconds. In a crowd it pauses for long. */
static void repeat_opening(void *user, const struct apus_prefix *participant)
{
	struct apus_participant *p = user;

	if (p->builtin->pairs[APUS_CTL_PUBLICATIONS].writer->readers.match_count <=
	    APUS_DP_GREET_FEW_READERS)
		return;
	for (int i = 0; i < topic_count(p); i++) {
		const struct apus_ctl_builtin_pair *own = &p->builtin->pairs[i];
		const struct apus_guid reader =
			apus_guid_make(participant, (struct apus_eid){topics[i].reader});
		const struct apus_guid writer =
			apus_guid_make(participant, (struct apus_eid){topics[i].writer});
		const struct apus_dp_writer_state *to =
			apus_dp_writer_find_state(own->writer, &reader);

		if (to && to->net.awaited)
			apus_dp_writer_greet(own->writer, &reader);
		for (struct apus_dp_reader_state *s = *apus_dp_writer_bucket(p->control, &writer);
		     s; s = s->chain_next)
			if (apus_guid_equal(&s->guid, &writer))
				apus_dp_reader_send_ack(s, apus_mono_now());
	}
}

static struct apus_mono answered(void *user, const struct apus_prefix *participant)
{
	struct apus_participant *p = user;
	struct apus_mono latest = {0};

	for (int i = 0; i < topic_count(p); i++) {
		struct apus_guid reader =
			apus_guid_make(participant, (struct apus_eid){topics[i].reader});
		const struct apus_dp_writer_state *s =
			apus_dp_writer_find_state(p->builtin->pairs[i].writer, &reader);

		if (s && apus_mono_before(latest, s->net.heard))
			latest = s->net.heard;
	}
	return latest;
}

struct apus_ctl_discovery_ops apus_ctl_domain_ops(struct apus_participant *p)
{
	return (struct apus_ctl_discovery_ops){
		.announce = announce,
		.write = write_builtin,
		.ask_again = ask_again,
		.user = p,
		.announce_client = announce_client,
		.heard = heard,
		.greet = greet,
		.repeat_opening = repeat_opening,
		.authorise = p->security ? apus_ctl_security_authorise : NULL,
		.answered = answered};
}

/* --- life ---------------------------------------------------------------------------------------- */

/* Endpoints are made one by one, but often many: their records leave together, a moment later.
 * The first of a row do not wait (entity/endpoint.c). */
#define SEDP_BATCH_BYTES    16384
#define SEDP_BATCH_DELAY_NS (APUS_NS_PER_MS / 2)

/* Never 0, which would mean that nothing is to be proved. */
static uint64_t random_secret(void)
{
	uint64_t secret = 0;

	if (getrandom(&secret, sizeof(secret), 0) != sizeof(secret))
		secret = (uint64_t)apus_mono_now().ns * UINT64_C(0x9e3779b97f4a7c15);
	return secret | 1;
}

/* Gives an arena that has measured an endpoint its memory: one mapping instead of up to eleven. */
static int map_block(struct apus_participant *p, struct apus_shm_arena *arena)
{
	struct apus_shm_segment *block = &p->builtin->blocks[p->builtin->block_count++];
	int rc = apus_shm_segment_create(arena->used_bytes, APUS_SHM_LAZY, block);

	*arena = (struct apus_shm_arena){.base = block->base};
	return rc;
}

static int add_writer(struct apus_participant *p, const struct apus_dp_writer_config *c,
		      struct apus_dp_writer **writer_out)
{
	struct apus_dp_writer trial = {.worker = NULL}, *w;
	struct apus_shm_arena arena = {0};
	int rc = apus_dp_writer_init(&trial, p->control, c, &arena);

	if (rc == 0)
		rc = map_block(p, &arena);
	if (rc != 0)
		return rc;
	w = *writer_out = calloc(1, sizeof(*w));
	rc = w ? apus_dp_writer_init(w, p->control, c, &arena) : APUS_ENOMEM;
	return rc ? rc : apus_dp_worker_add_writer(p->control, w);
}

static int add_reader(struct apus_participant *p, const struct apus_dp_reader_config *c,
		      struct apus_dp_reader **reader_out)
{
	struct apus_dp_reader trial = {.worker = NULL}, *r;
	struct apus_shm_arena arena = {0};
	int rc = apus_dp_reader_init(&trial, p->control, c, NULL, &arena);

	if (rc == 0)
		rc = map_block(p, &arena);
	if (rc != 0)
		return rc;
	r = *reader_out = calloc(1, sizeof(*r));
	rc = r ? apus_dp_reader_init(r, p->control, c, NULL, &arena) : APUS_ENOMEM;
	return rc ? rc : apus_dp_worker_add_reader(p->control, r);
}

/* The built-in writers take memory as they need it, up to their limits. */
#define BUILTIN_GROWS \
	(APUS_GROWS_SAMPLE_BYTES | APUS_GROWS_INSTANCES | APUS_GROWS_SAMPLES | APUS_GROWS_MATCHES)

static int make_writer(struct apus_participant *p, uint32_t eid, bool reliable,
		       bool transient_local, uint32_t instances, struct apus_dp_writer **writer_out)
{
	struct apus_dp_writer_config c = {
		.guid = apus_guid_make(&p->prefix, (struct apus_eid){eid}),
		.reliable = reliable,
		.transient_local = transient_local,
		.match_max = apus_ctl_config_limit(&p->config, &p->config.participants),
		.proof_secret =
			reliable && eid != APUS_CTL_EID_SPDP_WRITER && !(eid & APUS_SEC_EID_SECURE)
				? random_secret()
				: 0,
		.proof_bits = proof_bits(p, eid),
		.writes_records =
			(eid & ~APUS_SEC_EID_SECURE) == APUS_CTL_EID_PUBLICATIONS_WRITER ||
			(eid & ~APUS_SEC_EID_SECURE) == APUS_CTL_EID_SUBSCRIPTIONS_WRITER,
		.shows_filter = p->security && (eid & ~APUS_SEC_EID_SECURE) ==
							APUS_CTL_EID_SUBSCRIPTIONS_WRITER
					? apus_ctl_security_shows_filter
					: NULL,
		.shows_filter_user = p,
		.batch_bytes = instances > 4 ? SEDP_BATCH_BYTES : 0,
		.batch_delay_ns = SEDP_BATCH_DELAY_NS,
		.cache = {.max_samples = instances,
			  .max_instances = instances,
			  .max_samples_per_instance = 1,
			  .depth = 1,
			  .payload_bytes_max =
				  (eid & ~APUS_SEC_EID_SECURE) == APUS_CTL_EID_SUBSCRIPTIONS_WRITER
					  ? APUS_WIRE_LONG_PAYLOAD_MAX
					  : APUS_WIRE_RECORD_PAYLOAD_MAX,
			  .key_bytes_max = 16,
			  .grows = BUILTIN_GROWS},
	};

	return add_writer(p, &c, writer_out);
}

/* The writers of the TypeLookup service: keyless, volatile, each sample for one participant. */
static int make_type_writer(struct apus_participant *p, uint32_t eid, uint32_t depth,
			    uint32_t payload_bytes, struct apus_dp_writer **writer_out)
{
	struct apus_dp_writer_config c = {
		.guid = apus_guid_make(&p->prefix, (struct apus_eid){eid}),
		.reliable = true,
		.directed = true,
		.match_max = apus_ctl_config_limit(&p->config, &p->config.participants),
		.cache = {.max_samples = depth,
			  .max_instances = 1,
			  .max_samples_per_instance = depth,
			  .depth = depth,
			  .payload_bytes_max = payload_bytes,
			  .grows = BUILTIN_GROWS},
	};

	return add_writer(p, &c, writer_out);
}

static int make_pair_writer(struct apus_participant *p, int which,
			    struct apus_dp_writer **writer_out)
{
	uint32_t instances =
		which == APUS_CTL_MESSAGE || which >= APUS_CTL_SECURE_MESSAGE
			? 4
			: 2 * apus_ctl_config_limit(&p->config, &p->config.local_endpoints);

	if (which == APUS_CTL_TYPE_REQUEST)
		return make_type_writer(p, topics[which].writer, TYPE_REQUESTS,
					APUS_WIRE_TYPE_REQUEST_BYTES, writer_out);
	if (which == APUS_CTL_TYPE_REPLY)
		return make_type_writer(p, topics[which].writer, TYPE_REPLIES,
					APUS_CTL_TYPE_REPLY_BYTES, writer_out);
	return make_writer(p, topics[which].writer, true, topics[which].transient_local, instances,
			   writer_out);
}

static int make_reader(struct apus_participant *p, uint32_t eid, bool reliable,
		       bool transient_local, apus_dp_sink_fn *sink,
		       struct apus_dp_reader **reader_out)
{
	struct apus_dp_reader_config c = {
		.guid = apus_guid_make(&p->prefix, (struct apus_eid){eid}),
		.reliable = reliable,
		.transient_local = transient_local,
		.stateless = !reliable,
		.payload_bytes_max =
			(eid & ~APUS_SEC_EID_SECURE) == APUS_CTL_EID_SUBSCRIPTIONS_READER
				? APUS_WIRE_LONG_PAYLOAD_MAX
				: RX_PAYLOAD_BYTES,
		.match_max = apus_ctl_config_limit(&p->config, &p->config.participants),
		.held_max = HELD_MAX,
		.grows = APUS_GROWS_SAMPLES | (p->config.memory_growth ? APUS_GROWS_MATCHES : 0),
		.assembly_max = ASSEMBLY_MAX,
		.sink = sink,
		.sink_user = p,
	};

	return add_reader(p, &c, reader_out);
}

static int open_pair(struct apus_participant *p, int which)
{
	static apus_dp_sink_fn *const sinks[APUS_CTL_BUILTINS] = {
		[APUS_CTL_PUBLICATIONS] = on_publication,
		[APUS_CTL_SUBSCRIPTIONS] = on_subscription,
		[APUS_CTL_MESSAGE] = on_message,
		[APUS_CTL_TYPE_REQUEST] = apus_ctl_domain_on_type_request,
		[APUS_CTL_TYPE_REPLY] = apus_ctl_domain_on_type_reply,
		[APUS_CTL_SECURE_PUBLICATIONS] = on_publication,
		[APUS_CTL_SECURE_SUBSCRIPTIONS] = on_subscription,
		[APUS_CTL_SECURE_MESSAGE] = on_message,
		[APUS_CTL_SECURE_SPDP] = on_secure_spdp,
	};
	struct apus_ctl_builtin_pair *b = &p->builtin->pairs[which];
	struct apus_ctl_local local = {.owner = NULL};
	int rc = make_pair_writer(p, which, &b->writer);

	if (rc == 0)
		rc = make_reader(p, topics[which].reader, true, topics[which].transient_local,
				 sinks[which], &b->reader);
	if (rc != 0)
		return rc;
	local.writer_port = &b->writer->port;
	rc = apus_ctl_graph_add_builtin(p->graph, (struct apus_eid){topics[which].writer}, &local,
					&b->writer_endpoint);
	if (rc != 0)
		return rc;
	local.writer_port = NULL;
	local.reader_port = &b->reader->port;
	return apus_ctl_graph_add_builtin(p->graph, (struct apus_eid){topics[which].reader}, &local,
					  &b->reader_endpoint);
}

/* With Discovery Servers SPDP is a reliable topic like the others. */
static int open_server_pair(struct apus_participant *p)
{
	struct apus_ctl_local local = {.writer_port = &p->builtin->spdp_writer->port};
	struct apus_ctl_endpoint *unread;
	int rc = make_reader(p, APUS_CTL_EID_SPDP_READER, true, true, on_spdp_of_server,
			     &p->builtin->spdp_server_reader);

	if (rc == 0)
		rc = apus_ctl_graph_add_builtin(
			p->graph, (struct apus_eid){APUS_CTL_EID_SPDP_WRITER}, &local, &unread);
	if (rc != 0)
		return rc;
	local = (struct apus_ctl_local){.reader_port = &p->builtin->spdp_server_reader->port};
	return apus_ctl_graph_add_builtin(p->graph, (struct apus_eid){APUS_CTL_EID_SPDP_READER},
					  &local, &unread);
}

int apus_ctl_domain_open_builtin(struct apus_participant *p)
{
	int rc;

	apus_dp_worker_take_turn(p->control);
	rc = make_writer(p, APUS_CTL_EID_SPDP_WRITER, p->config.server_count > 0, true, 1,
			 &p->builtin->spdp_writer);
	if (rc == 0)
		rc = make_reader(p, APUS_CTL_EID_SPDP_READER, false, false, on_spdp,
				 &p->builtin->spdp_reader);
	if (rc == 0 && p->config.server_count && !p->security)
		rc = open_server_pair(p);
	for (int i = 0; rc == 0 && i < topic_count(p); i++)
		rc = open_pair(p, i);
	apus_dp_worker_end_turn(p->control);
	return rc;
}

static void drop_writer(struct apus_participant *p, struct apus_dp_writer *w)
{
	if (w && apus_dp_worker_writer(p->control, w->eid) == w)
		apus_dp_worker_remove_writer(p->control, w);
	apus_dp_writer_destroy(w);
}

static void drop_reader(struct apus_participant *p, struct apus_dp_reader *r)
{
	for (uint32_t i = 0; r && i < p->control->readers.count; i++)
		if (p->control->readers.at[i].endpoint ==
		    r) { /* not by entity id: both of SPDP have the same */
			apus_dp_worker_remove_reader(p->control, r);
			break;
		}
	apus_dp_reader_destroy(r);
}

/* No thread runs the control worker any more. */
void apus_ctl_domain_close_builtin(struct apus_participant *p)
{
	if (!p->control)
		return;
	for (int i = 0; i < APUS_CTL_BUILTINS; i++) {
		drop_writer(p, p->builtin->pairs[i].writer);
		drop_reader(p, p->builtin->pairs[i].reader);
	}
	drop_writer(p, p->builtin->spdp_writer);
	drop_reader(p, p->builtin->spdp_reader);
	drop_reader(p, p->builtin->spdp_server_reader);
	while (p->builtin->block_count > 0)
		apus_shm_segment_destroy(&p->builtin->blocks[--p->builtin->block_count]);
}

apus_seq apus_ctl_record_seq(const struct apus_dp_cache *records, const struct apus_guid *endpoint)
{
	const uint32_t idx =
		apus_dp_cache_find_instance(records, endpoint->bytes, sizeof(endpoint->bytes));

	if (idx == APUS_DP_NO_KEY || records->instances[idx].count == 0)
		return 0;
	return records->entries[records->instances[idx].newest].seq;
}
