/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reception: datagrams to submessages, submessages to the endpoints they are for. Nothing a datagram says
 * is acted on unless it comes from an endpoint that one of ours is matched with; the only exception is
 * the announcement of a participant (SPDP), which goes to the stateless reader.
 */
#include "dataplane/reader/internal.h"
#include "dataplane/reader/lookup.h"
#include "dataplane/flow/mirror.h"
#include "dataplane/worker/reorder.h"
#include "dataplane/worker/worker.h"
#include "dataplane/writer/progress.h"
#include "dataplane/writer/writer.h"
#include "wire/rtps/next.h"
#include "wire/rtps/group_probe.h"

#define RX_BURST_SHORT 3
/* About so many bytes are taken from the queue at once: what the first level of a core's own cache and a part of
 * the second hold, with the slots they are copied into. More would be read from further away. */
#define RX_BURST_BYTES  98304
#define EID_SPDP_WRITER 0x000100c2u

/* One datagram under interpretation. */
struct context {
	struct apus_dp_worker *worker;
	const struct apus_wire_receiver *receiver;
	const struct apus_wire_submessage *submessage;
	const struct apus_wire_run *run; /* of that submessage, if it is a BURST */
	struct apus_dp_origin origin; /* datagram_bytes: those not yet credited to a participant */
	struct apus_mono now;
	/* The datagrams of the burst behind this one; NULL: this one does not come from the queue. */
	const struct apus_dp_rx *rest;
	uint32_t rest_count;       /* of these, those that may continue a run of fragments */
	uint32_t run_count;        /* those that have */
	struct apus_dp_pass *pass; /* NULL: all submessages count, for all matches */
	bool is_for_another;       /* participant, as the latest INFO_DST says */
	bool evidence;             /* matched traffic addressed to us has been seen, from: */
	struct apus_prefix evident;
	/* The writer of the latest submessage, because the next one mostly has the same. Matches change when the worker lock
	 * is taken, not within a datagram. eid 0: none. */
	struct apus_eid writer_eid;
	struct apus_guid writer;
	struct apus_dp_reader_state *found; /* its first state */
};

/* Reports what the datagram has shown so far. A relay may speak for several participants in one. */
static void report_evidence(struct context *c, bool proved)
{
	const struct apus_dp_worker_config *config = &c->worker->config;

	if (c->evidence && config->evidence)
		config->evidence(config->control_user, &c->evident, c->origin.datagram_bytes,
				 proved, c->now);
	else if (c->evidence)
		apus_dp_heard_note(&c->worker->heard, &c->evident, c->now);
	c->origin.datagram_bytes = 0;
	c->evidence = false;
}

static inline void note_evidence(struct context *c, bool proved)
{
	if (c->evidence && !apus_prefix_equal(&c->evident, &c->receiver->source))
		report_evidence(c, false);
	if (!c->evidence)
		c->evident = c->receiver->source;
	c->evidence = true;
	if (proved)
		report_evidence(c, true);
}

static struct apus_guid source_guid(const struct context *c, struct apus_eid eid)
{
	return apus_guid_make(&c->receiver->source, eid);
}

/* The next state, from `s` on, of a match with this writer. */
static struct apus_dp_reader_state *next_of(struct apus_dp_reader_state *s,
					    const struct apus_guid *writer)
{
	while (s && !apus_guid_equal(&s->guid, writer))
		s = s->chain_next;
	return s;
}

/* A writer of ours tells a reliable reader by name where its share begins (docs/reference/reliability.md).
 * What names no reader before that is for others at this address. */
static inline bool hears_unnamed(const struct apus_dp_reader_state *s)
{
	return s->net.window.heartbeat_seen || !s->reliable || s->local || s->shm ||
	       s->reader->config.sink || !apus_wire_peer_is_apus(&s->peer);
}

/* A reader with a subflow of its own only counts what its writer multicasts. */
static APUS_NOINLINE bool ignores(const struct context *c, struct apus_dp_reader_state *s)
{
	const struct apus_wire_submessage *m = c->submessage;

	if (c->origin.is_unicast || m->id == APUS_WIRE_PROBE)
		return false;
	if (m->id == APUS_WIRE_DATA)
		s->net.ignored_bytes += m->data.payload_bytes + APUS_WIRE_OVERHEAD_BYTES;
	else if (m->id == APUS_WIRE_DATA_FRAG)
		s->net.ignored_bytes += (c->run_count + 1) *
					(m->data_frag.payload_bytes + APUS_WIRE_OVERHEAD_BYTES);
	else if (m->id == APUS_WIRE_BURST)
		s->net.ignored_bytes +=
			c->run->payload_bytes + c->run->count * APUS_WIRE_OVERHEAD_BYTES;
	return true;
}

/* A sift serves the matches that end. They get no submessage a second time. */
static inline bool is_in_pass(const struct apus_dp_pass *pass, const struct apus_dp_reader_state *s)
{
	return pass->serial >= s->net.spooled_from && (!pass->is_sift || s->net.is_sifted);
}

/* The match of a named reader with c->writer, or NULL. */
static APUS_NOINLINE struct apus_dp_reader_state *search_named(const struct context *c,
							       struct apus_eid reader)
{
	const struct apus_dp_reader *r = apus_dp_worker_reader(c->worker, reader);

	return r ? apus_dp_reader_match_with(r, &c->writer) : NULL;
}

/* The first state of c->writer that a submessage for `reader` may concern. */
static APUS_ALWAYS_INLINE struct apus_dp_reader_state *first_of(const struct context *c,
								struct apus_eid reader)
{
	return !reader.value || !c->found || c->found->reader->eid.value == reader.value
		       ? c->found
		       : search_named(c, reader);
}

/* A group's probe is for every reader, or one that has lost its first HEARTBEAT would count as unreached. */
static APUS_ALWAYS_INLINE bool is_for(struct apus_dp_reader_state *s, const struct context *c,
				      struct apus_eid reader)
{
	return (reader.value || hears_unnamed(s) || c->submessage->id == APUS_WIRE_PROBE) &&
	       (APUS_LIKELY(!c->pass) || is_in_pass(c->pass, s)) &&
	       !(APUS_UNLIKELY(s->net.group_mode) && ignores(c, s));
}

/* A further state, from `s` on, that this submessage of c->writer is for. */
static APUS_ALWAYS_INLINE struct apus_dp_reader_state *
next_for(struct apus_dp_reader_state *s, const struct context *c, struct apus_eid reader)
{
	for (; !reader.value && (s = next_of(s, &c->writer)); s = s->chain_next)
		if (is_for(s, c, reader))
			return s;
	return NULL;
}

/* Sets c->writer and c->found. */
static void find_writer(struct context *c, struct apus_eid writer)
{
	const struct apus_dp_worker *w = c->worker;

	c->writer_eid = writer;
	c->writer = source_guid(c, writer);
	c->found = next_of(*apus_dp_writer_bucket(w, &c->writer), &c->writer);
}

/* The first state of a reader that a submessage of `writer` is for; next_for(…, c, …) goes on. */
static inline struct apus_dp_reader_state *first_for(struct context *c, struct apus_eid writer,
						     struct apus_eid reader)
{
	struct apus_dp_reader_state *s;

	if (c->writer_eid.value != writer.value || writer.value == 0)
		find_writer(c, writer);
	s = first_of(c, reader);
	if (s && !is_for(s, c, reader))
		s = next_for(s->chain_next, c, reader);
	if (s)
		note_evidence(c, false);
	else
		apus_counter_add(&c->worker->counters.rx_unmatched, 1);
	return s;
}

static void on_spdp(struct context *c, const struct apus_wire_data *data)
{
	struct apus_guid writer = source_guid(c, data->writer);
	const struct apus_dp_origin origin = c->origin;

	c->origin.datagram_bytes = 0;
	for (uint32_t i = 0; i < c->worker->readers.count; i++) {
		struct apus_dp_reader *r = c->worker->readers.at[i].endpoint;

		if (r->config.stateless)
			apus_dp_reader_stateless(r, &writer, data, &origin, c->now);
	}
}

/* SPDP comes from anybody; a Discovery Server is matched, too, and its announcements of others are received in order. */
static bool spdp_is_matched(const struct context *c)
{
	struct apus_guid writer = source_guid(c, (struct apus_eid){EID_SPDP_WRITER});
	const struct apus_dp_worker *w = c->worker;

	return next_of(*apus_dp_writer_bucket(w, &writer), &writer) != NULL;
}

static void on_data(struct context *c, const struct apus_wire_data *data)
{
	struct apus_dp_reader_state *s;

	c->worker->is_amid_sample = false;
	if (data->writer.value == EID_SPDP_WRITER) {
		on_spdp(c, data);
		if (!spdp_is_matched(c))
			return;
	}
	for (s = first_for(c, data->writer, data->reader); s;
	     s = next_for(s->chain_next, c, data->reader))
		apus_dp_reader_data(s, data, &c->origin, c->now);
}

/* Also takes the datagrams of the burst that continue this fragment. */
static void on_data_frag(struct context *c, const struct apus_wire_message *message,
			 const struct apus_wire_submessage *m)
{
	const struct apus_wire_data_frag *frag = &m->data_frag;
	struct apus_dp_reader_state *s = first_for(c, frag->writer, frag->reader);
	const uint8_t *payloads[APUS_DP_RX_BURST];
	uint32_t count = 1;

	payloads[0] = frag->payload;
	for (; s && count <= c->rest_count; count++) {
		const struct apus_dp_rx *rx = &c->rest[count - 1];

		if (rx->truncated || (rx->socket_idx == 0) != c->origin.is_unicast ||
		    !apus_dp_addr_equal(&rx->from, c->origin.from) ||
		    !apus_wire_frag_is_continued(message, m, count, rx->bytes, rx->length))
			break;
		payloads[count] = rx->bytes + (frag->payload - message->bytes);
		c->origin.datagram_bytes += rx->length;
		if (c->origin.received.ns)
			c->origin.received.ns = rx->received_ns;
	}
	c->run_count = count - 1;
	c->worker->is_amid_sample =
		(c->worker->config.queue->kind == APUS_DP_QUEUE_SOCKET ||
		 c->worker->config.queue->kind == APUS_DP_QUEUE_URING) &&
		(frag->first - 1 + (uint64_t)count * frag->count) * frag->fragment_bytes <
			frag->sample_bytes;
	apus_counter_add(&c->worker->counters.rx_submessages, c->run_count);
	for (; s; s = next_for(s->chain_next, c, frag->reader))
		apus_dp_reader_frags(s, frag, payloads, count, &c->origin, c->now);
}

/* Returns the writer that an answer is for, with its share of the journal closed, or NULL. */
static struct apus_dp_writer *writer_for(const struct context *c, struct apus_eid eid)
{
	struct apus_dp_writer *w = apus_dp_worker_writer(c->worker, eid);

	if (w)
		apus_dp_writer_close_journal(w, c->now);
	return w;
}

static void on_nack_frag(struct context *c, const struct apus_wire_nack_frag *nack)
{
	struct apus_guid reader = source_guid(c, nack->reader);
	struct apus_dp_writer *w = writer_for(c, nack->writer);

	if (w && apus_dp_writer_nack_frag(w, &reader, nack, c->now))
		note_evidence(c, false);
	else
		apus_counter_add(&c->worker->counters.rx_unmatched, 1);
}

static void on_heartbeat(struct context *c, const struct apus_wire_heartbeat *hb)
{
	const struct apus_dp_worker_config *config = &c->worker->config;
	struct apus_dp_reader_state *s;

	s = config->regressed ? first_for(c, hb->writer, hb->reader) : NULL;
	/* A writer that has restarted may soon have its old numbers, but counts its HEARTBEATs anew. */
	if (s && hb->last >= 0 &&
	    (hb->last + 1 < s->net.window.next ||
	     (int64_t)hb->count < s->net.window.heartbeat_count.last))
		config->regressed(config->control_user, &c->receiver->source, c->now);
	for (s = first_for(c, hb->writer, hb->reader); s;
	     s = next_for(s->chain_next, c, hb->reader))
		apus_dp_reader_heartbeat(s, hb, c->now);
	/* A reader whose own first HEARTBEAT was lost misses all samples (scene found/greeting-lost). */
	for (s = c->found; !hb->reader.value && !hb->final && (s = next_of(s, &c->writer));
	     s = s->chain_next)
		if (!hears_unnamed(s))
			apus_dp_reader_queue_ack(s);
}

static void on_gap(struct context *c, const struct apus_wire_gap *gap)
{
	struct apus_dp_reader_state *s;

	for (s = first_for(c, gap->writer, gap->reader); s;
	     s = next_for(s->chain_next, c, gap->reader))
		apus_dp_reader_gap(s, gap, c->now);
}

static void on_ping(struct context *c, const struct apus_wire_ping *ping)
{
	struct apus_dp_reader_state *s;

	for (s = first_for(c, ping->writer, ping->reader); s;
	     s = next_for(s->chain_next, c, ping->reader))
		apus_dp_reader_ping(s, ping, c->now);
}

/* Follows a writer's probe, and returns the token of the echo. */
static uint64_t follow_probe(struct apus_dp_worker *w, struct apus_dp_reader_state *s,
			     uint64_t token)
{
	struct apus_wire_group_probe probe = apus_wire_group_probe_of(token);

	if (!apus_wire_peer_is_apus(&s->peer))
		return token;
	if (!probe.is_multicast && (probe.mode != s->net.group_mode || !s->net.is_group_probed)) {
		s->net.group_mode = probe.mode;
		/* Relaxed: apus_ctl_membership_poll() reads the modes under the worker lock. */
		atomic_store_explicit(&w->has_group_news, true, memory_order_relaxed);
		if (w->config.backstop)
			apus_dp_worker_wake(w->config.backstop);
	}
	s->net.is_group_probed = true;
	probe.mode = s->net.group_mode;
	probe.ignored_bytes = s->net.ignored_bytes;
	return apus_wire_group_token(probe);
}

static void on_probe(struct context *c, const struct apus_wire_probe *probe)
{
	const struct apus_dp_worker_config *config = &c->worker->config;
	const struct apus_guid reader = source_guid(c, probe->reader);
	struct apus_dp_writer *w = writer_for(c, probe->writer);
	struct apus_dp_reader_state *s = NULL;

	if (config->probe)
		config->probe(config->control_user, c->origin.from, probe);
	else if (!probe->is_echo)
		s = first_for(c, probe->writer, probe->reader);
	else if (w)
		apus_dp_writer_echo(w, &reader, probe->token, c->now);
	for (; s && s->net.addr.family; s = next_for(s->chain_next, c, probe->reader))
		(void)apus_wire_probe(
			apus_dp_out_at(&c->worker->out, &s->net.addr, NULL, APUS_WIRE_PROBE_BYTES),
			&(struct apus_wire_probe){s->reader->eid, s->eid,
						  follow_probe(c->worker, s, probe->token), true});
}

/* True if the merger keeps or drops the datagram. What it delivers later does not return to it. */
static APUS_NOINLINE bool is_merged(const struct context *c,
				    const struct apus_wire_message *message,
				    const struct apus_wire_submessage *m)
{
	const struct apus_dp_rx rx = {.bytes = message->bytes,
				      .length = message->length,
				      .socket_idx = !c->origin.is_unicast,
				      .from = *c->origin.from};

	return c->worker->merger && c->rest && m->offset == APUS_WIRE_HEADER_BYTES &&
	       apus_dp_merge(c->worker->merger, &rx, &m->copy, c->now);
}

static void on_tally(struct context *c, const struct apus_wire_tally *tally)
{
	const struct apus_dp_worker_config *config = &c->worker->config;
	const struct apus_guid writer = source_guid(c, tally->writer);
	struct apus_dp_reader_state *s;

	if (tally->reader.value == 0)
		return;
	if (config->tally)
		config->tally(config->control_user, &writer, tally);
	else if ((s = first_for(c, tally->writer, tally->reader)))
		apus_dp_reader_tally(s, tally, c->now);
}

static void on_acknack(struct context *c, const struct apus_wire_acknack *acknack)
{
	struct apus_guid reader = source_guid(c, acknack->reader);
	struct apus_dp_writer *w = writer_for(c, acknack->writer);
	unsigned answer = APUS_DP_ANSWER_NONE;

	if (w)
		answer = apus_dp_writer_acknack(w, &reader, acknack, c->origin.from, c->now);
	if (answer)
		note_evidence(c, answer & APUS_DP_ANSWER_PROVED);
	else if (acknack->writer.value == APUS_WIRE_EID_KEEPALIVE && c->worker->config.keepalive)
		c->worker->config.keepalive(c->worker, &c->receiver->source,
					    (uint16_t)acknack->count, c->origin.from);
	else
		apus_counter_add(&c->worker->counters.rx_unmatched, 1);
}

static void on_progress(struct context *c, const struct apus_wire_progress *progress)
{
	const struct apus_guid reader = source_guid(c, progress->reader);
	struct apus_dp_reader_state *s;
	struct apus_dp_writer *w;

	if (!progress->is_request) {
		if (progress->reader.value &&
		    (s = first_for(c, progress->writer, progress->reader)))
			apus_dp_order_progress(s, progress, c->now);
	} else if (!(w = writer_for(c, progress->writer)) ||
		   !apus_dp_progress_answer(w, &reader, c->now)) {
		apus_counter_add(&c->worker->counters.rx_unmatched, 1);
	}
}

/* Whom a writer's submessage names, and the number below which a best-effort reader then gives up. */
struct subject {
	struct apus_eid writer, reader;
	apus_seq seq;
};

static struct subject subject_of(const struct apus_wire_submessage *m)
{
	switch (m->id) {
	case APUS_WIRE_DATA: return (struct subject){m->data.writer, m->data.reader, m->data.seq};
	case APUS_WIRE_DATA_FRAG:
		return (struct subject){m->data_frag.writer, m->data_frag.reader, m->data_frag.seq};
	case APUS_WIRE_TALLY:
		return (struct subject){m->tally.writer, m->tally.reader,
					m->tally.is_final ? m->tally.end : 0};
	case APUS_WIRE_GAP: return (struct subject){m->gap.writer, m->gap.reader};
	case APUS_WIRE_HEARTBEAT: return (struct subject){m->heartbeat.writer, m->heartbeat.reader};
	case APUS_WIRE_PROBE:
		return m->probe.is_echo ? (struct subject){0}
					: (struct subject){m->probe.writer, m->probe.reader,
							   APUS_DP_SEQ_MAX};
	default: return (struct subject){0};
	}
}

/* True if a submessage would make a best-effort reader drop samples that the other route may still bring. */
static bool overtakes(const struct context *c, const struct apus_dp_reader_state *s, apus_seq seq)
{
	const struct apus_dp_window *window = &s->net.window;

	if (s->reliable || s->local || s->shm || (s->net.group_mode && !c->origin.is_unicast))
		return false;
	if (c->submessage->id == APUS_WIRE_PROBE) /* it may tell the reader to ignore the group */
		return c->origin.is_unicast && s->net.group_mode == APUS_WIRE_GROUP_TAKE &&
		       apus_wire_group_probe_of(c->submessage->probe.token).mode;
	if (!window->started)
		return seq > 1;
	return seq > window->next && apus_dp_window_skips(window, seq);
}

/* False if this pass leaves out the submessage or run at `offset`, or has to stop in front of it; see reorder.h. */
static APUS_ALWAYS_INLINE bool is_due_at(struct context *c, struct subject subject, uint32_t offset)
{
	struct apus_dp_pass *pass = c->pass;
	bool is_wanted = !pass->is_sift;

	if (offset < pass->offset)
		return false;
	if (!subject.writer.value || c->is_for_another)
		return is_wanted;
	if (c->writer_eid.value != subject.writer.value)
		find_writer(c, subject.writer);
	for (struct apus_dp_reader_state *s = first_of(c, subject.reader); s;
	     s = subject.reader.value ? NULL : next_of(s->chain_next, &c->writer)) {
		if (!is_in_pass(pass, s))
			continue;
		is_wanted = true;
		if (pass->may_wait && overtakes(c, s, subject.seq)) {
			pass->offset = offset;
			pass->waits_for = s;
			pass->seq = subject.seq;
			return false;
		}
	}
	return is_wanted;
}

/* The runs of a BURST are evaluated one by one. */
static APUS_NOINLINE bool is_due(struct context *c, const struct apus_wire_submessage *m)
{
	if (m->id == APUS_WIRE_INFO_TS || m->id == APUS_WIRE_INFO_DST ||
	    m->id == APUS_WIRE_INFO_SRC || (m->id == APUS_WIRE_BURST && !c->is_for_another))
		return true;
	return is_due_at(c, subject_of(m), m->offset);
}

/* Counts a datagram or a submessage that is of no use. Further passes over it do not. */
static void count_unused(const struct context *c, struct apus_counter *counter, uint32_t offset)
{
	if (!c->pass || (!c->pass->is_sift && offset >= c->pass->offset))
		apus_counter_add(counter, 1);
}

/* --- BURST ----------------------------------------------------------------------------------- */

/* The runs of a part go through the stages of reader/lookup.h together, so that their cache misses overlap. */
struct stages {
	struct apus_dp_reader_state
		*found[APUS_WIRE_PART_RUNS]; /* the first state of each run's writer */
	struct staged {
		const struct apus_wire_run *run; /* NULL: the end */
		struct apus_dp_reader_state *state;
		struct apus_dp_lookup *lookups;
	} items[2 * APUS_WIRE_PART_RUNS +
		1]; /* by run; what does not fit looks its keys up later */
	struct apus_dp_lookup lookups[2 * APUS_WIRE_RUN_MAX];
};

static APUS_ALWAYS_INLINE bool has_use_for_keys(const struct apus_dp_reader_state *s)
{
	const struct apus_dp_reader *r = s->reader;

	if (r->member && !apus_dp_match_keeps_instances(s, r->inbox.peers.peers[s->slot].steps))
		return false;
	return r->key_plan && (r->inbox.peers.peers[s->slot].steps &
			       (APUS_DP_STEP_KEY | APUS_DP_STEP_CONVERT)) == APUS_DP_STEP_KEY;
}

/* Finds all matches and keys, and then all instances. It changes no reader. */
static APUS_ALWAYS_INLINE void stage(struct context *c, const struct apus_wire_part *part,
				     struct stages *out)
{
	const struct staged *const items_end = out->items + APUS_ARRAY_LENGTH(out->items) - 1;
	struct apus_dp_lookup *next = out->lookups;
	struct staged *item = out->items;

	for (uint32_t i = 0; i < part->run_count; i++) {
		const struct apus_wire_run *run = &part->runs[i];

		find_writer(c, run->head.writer);
		out->found[i] = c->found;
		for (struct apus_dp_reader_state *s = first_of(c, run->head.reader);
		     s && part->run_count > 1;
		     s = run->head.reader.value ? NULL : next_of(s->chain_next, &c->writer))
			if (has_use_for_keys(s) && item < items_end &&
			    run->count <= out->lookups + APUS_ARRAY_LENGTH(out->lookups) - next &&
			    apus_dp_lookup_short_keys(s->reader, run->samples, run->count, next)) {
				*item++ = (struct staged){run, s, next};
				next += run->count;
			}
	}
	item->run = NULL;
	for (item = out->items; item->run; item++)
		for (uint32_t k = 0; k < item->run->count; k++)
			apus_dp_lookup_guess(&item->state->reader->inbox.history.instances,
					     &item->lookups[k]);
}

/* Gives a run to each reader that it is for. `items` are those of the run, if it has any. Returns false if the pass has
 * to stop. */
static APUS_NOINLINE bool on_run(struct context *c, const struct apus_wire_run *run,
				 struct apus_dp_reader_state *found, const struct staged *items,
				 uint32_t offset)
{
	const struct apus_eid writer = run->head.writer, reader = run->head.reader;

	c->run = run;
	c->writer_eid = writer;
	c->writer = source_guid(c, writer);
	c->found = found;
	if (c->pass &&
	    !is_due_at(c, (struct subject){writer, reader, run->next}, offset + run->offset))
		return !c->pass->waits_for;
	apus_counter_add(&c->worker->counters.rx_submessages, run->count);
	for (struct apus_dp_reader_state *s = first_for(c, writer, reader); s;
	     s = next_for(s->chain_next, c, reader)) {
		const struct staged *own = items;

		while (own->run == run && own->state != s)
			own++;
		apus_dp_reader_run(s, run, own->run == run ? own->lookups : NULL, &c->origin,
				   c->now);
	}
	return true;
}

/* Returns false if the pass has to stop. */
static APUS_ALWAYS_INLINE bool on_part(struct context *c, const struct apus_wire_part *part,
				       uint32_t offset)
{
	struct stages stages;
	const struct staged *items = stages.items;
	uint32_t named_count = 0;

	stage(c, part, &stages);
	for (uint32_t i = 0; i < part->run_count; i++) {
		const struct apus_wire_run *run = &part->runs[i];
		struct apus_dp_reader_state *s = stages.found[i];

		while (items->run && items->run < run)
			items++;
		/* Mostly a run names the only reader of its writer here. */
		if (APUS_LIKELY(s && s->reader->eid.value == run->head.reader.value && !c->pass &&
				!s->net.group_mode)) {
			named_count += run->count;
			apus_dp_reader_run(s, run, items->run == run ? items->lookups : NULL,
					   &c->origin, c->now);
		} else if (!on_run(c, run, s, items, offset)) {
			return false;
		}
	}
	apus_counter_add(&c->worker->counters.rx_submessages, named_count);
	if (named_count)
		note_evidence(c, false);
	return true;
}

/* `part` is the first one, as the parser has decoded it. */
static APUS_NOINLINE void on_burst(struct context *c, struct apus_wire_message *message,
				   struct apus_wire_part *part)
{
	const uint32_t offset = (uint32_t)(part->begin - message->bytes);

	do {
		/* DDS Security has vouched only for the head of the first run. */
		if (APUS_UNLIKELY(c->worker->config.unseal) &&
		    (part->run_count > 1 || part->runs[0].head.payload != part->begin)) {
			count_unused(c, &c->worker->counters.rx_skipped, offset);
			return;
		}
		if (!on_part(c, part, offset)) {
			message->offset = message->length;
			return;
		}
	} while (part->rest < part->end && apus_wire_part_next(part));
}

/* --- any submessage -------------------------------------------------------------------------- */

/* True if a submessage is for this participant, and from one that it may hear. */
static inline bool concerns_us(const struct context *c)
{
	struct apus_dp_worker *w = c->worker;
	const struct apus_dp_worker_config *config = &w->config;

	if (config->may_hear &&
	    !config->may_hear(config->control_user, &c->receiver->source, c->origin.from))
		return false;
	if (APUS_UNLIKELY(c->is_for_another))
		apus_counter_add(&w->counters.rx_other_dest, 1);
	return !c->is_for_another;
}

static APUS_NOINLINE void on_other(struct context *c, const struct apus_wire_message *message,
				   const struct apus_wire_submessage *m)
{
	switch (m->id) {
	case APUS_WIRE_HEARTBEAT: on_heartbeat(c, &m->heartbeat); break;
	case APUS_WIRE_GAP: on_gap(c, &m->gap); break;
	case APUS_WIRE_ACKNACK: on_acknack(c, &m->acknack); break;
	case APUS_WIRE_DATA_FRAG: on_data_frag(c, message, m); break;
	case APUS_WIRE_NACK_FRAG: on_nack_frag(c, &m->nack_frag); break;
	case APUS_WIRE_TALLY: on_tally(c, &m->tally); break;
	case APUS_WIRE_PROBE: on_probe(c, &m->probe); break;
	case APUS_WIRE_PROGRESS: on_progress(c, &m->progress); break;
	case APUS_WIRE_PING: on_ping(c, &m->ping); break;
	default: break;
	}
}

static APUS_ALWAYS_INLINE void on_submessage(struct context *c, struct apus_wire_message *message,
					     const struct apus_wire_submessage *m,
					     struct apus_wire_part *part)
{
	const uint8_t id = m->id;

	apus_counter_add(&c->worker->counters.rx_submessages, id != APUS_WIRE_BURST);
	if (id == APUS_WIRE_INFO_SRC)
		c->writer_eid.value = 0; /* the next writer is another participant's */
	if (id == APUS_WIRE_INFO_DST)
		c->is_for_another =
			message->receiver.has_dest &&
			!apus_prefix_equal(&message->receiver.dest, &c->worker->config.prefix);
	if (!concerns_us(c) || id == APUS_WIRE_INFO_TS || id == APUS_WIRE_INFO_DST)
		return;
	c->origin.timestamp = message->receiver.timestamp;
	if (id == APUS_WIRE_DATA)
		on_data(c, &m->data);
	else if (id == APUS_WIRE_BURST)
		on_burst(c, message, part);
	else if (id != APUS_WIRE_COPY)
		on_other(c, message, m);
	else if (is_merged(c, message, m))
		message->offset = message->length;
}

/* Returns how many datagrams of `rest` it has taken too. */
static uint32_t interpret(struct apus_dp_worker *worker, const struct apus_dp_rx *rx,
			  const struct apus_dp_rx *rest, uint32_t rest_count,
			  struct apus_dp_pass *pass, struct apus_mono now)
{
	struct apus_wire_message m;
	struct apus_wire_submessage sub;
	struct apus_wire_part part;
	struct context c = {.worker = worker,
			    .receiver = &m.receiver,
			    .submessage = &sub,
			    .origin = {.from = &rx->from,
				       .datagram_bytes = rx->length,
				       .is_unicast = rx->socket_idx == 0},
			    .now = now,
			    .pass = pass,
			    .rest = rest,
			    .rest_count = worker->config.unseal ? 0 : rest_count};
	enum apus_wire_verdict v;

	v = apus_wire_open(&m, rx->bytes, rx->length);
	if (worker->config.queue->has_timestamps)
		c.origin.received.ns = rx->received_ns;
	if (v != APUS_WIRE_ACCEPT) {
		count_unused(&c,
			     v == APUS_WIRE_SKIP ? &worker->counters.rx_not_rtps
						 : &worker->counters.rx_malformed,
			     0);
		return 0;
	}
	if (apus_prefix_equal(&m.receiver.source, &worker->config.prefix) &&
	    !worker->config.hear_own) {
		count_unused(&c, &worker->counters.rx_own, 0);
		return 0;
	}
	while (m.offset < m.length) {
		const uint32_t offset = m.offset;

		v = apus_wire_next_inline(&m, &sub, &part);
		if (v != APUS_WIRE_ACCEPT)
			count_unused(&c,
				     v == APUS_WIRE_SKIP ? &worker->counters.rx_skipped
							 : &worker->counters.rx_malformed,
				     offset);
		else if (APUS_LIKELY(!pass) || is_due(&c, &sub))
			on_submessage(&c, &m, &sub, &part);
		else if (pass->waits_for)
			break;
	}
	report_evidence(&c, false);
	return c.run_count;
}

void apus_dp_worker_datagram(struct apus_dp_worker *worker, const uint8_t *bytes, size_t length,
			     const struct apus_dp_addr *from, struct apus_mono now)
{
	struct apus_dp_rx rx = {.bytes = bytes, .length = (uint32_t)length};

	if (from)
		rx.from = *from;
	rx.socket_idx = rx.from.marks == APUS_DP_VIA_GROUP;
	rx.from.marks = 0;
	interpret(worker, &rx, NULL, 0, NULL, now);
}

void apus_dp_worker_interpret(struct apus_dp_worker *worker, const struct apus_dp_rx *rx,
			      struct apus_dp_pass *pass, struct apus_mono now)
{
	interpret(worker, rx, rx + 1, 0, pass, now);
}

APUS_ALWAYS_INLINE const struct apus_dp_rx *apus_dp_worker_unseal(struct apus_dp_worker *worker,
								  const struct apus_dp_rx *rx)
{
	if (rx->truncated)
		apus_counter_add(&worker->counters.rx_malformed, 1);
	if (APUS_UNLIKELY(worker->config.unseal))
		rx = worker->config.unseal(worker->config.unseal_user, rx);
	return rx && !rx->truncated ? rx : NULL;
}

/* As interpret(), for a worker whose datagrams may come in the wrong order. */
static APUS_NOINLINE uint32_t interpret_in_order(struct apus_dp_worker *w,
						 const struct apus_dp_rx *rx,
						 const struct apus_dp_rx *rest, uint32_t rest_count,
						 struct apus_mono now)
{
	struct apus_dp_pass pass = {.serial = w->spool.next_serial,
				    .may_wait = apus_dp_reorder_may_wait(&w->spool, now)};
	const uint32_t taken = w->spool.count ? 0 : interpret(w, rx, rest, rest_count, &pass, now);

	if (w->spool.count || pass.waits_for)
		apus_dp_reorder_put_aside(w, rx, pass.offset, now);
	return taken;
}

/* Returns how many datagrams like the last `n` make a slice. One small datagram among full ones says
 * little, so the result grows by about a quarter, and only after a busy burst, which has used over half of its limit.
 * A socket delivers whole runs of datagrams, and may never reach the limit itself. */
static int next_burst(const struct apus_dp_worker *w, int n, bool was_busy, uint32_t largest,
		      uint64_t submessages)
{
	uint64_t most = (uint64_t)w->rx_burst + (was_busy ? w->rx_burst / 4 + 1 : 0);

	/* A lone sample waits for this, so it divides only where a limit applies. */
	if (most * largest > RX_BURST_BYTES)
		most = RX_BURST_BYTES / largest;
	if (most * (submessages + 1) > (uint64_t)n * APUS_DP_SLICE)
		most = (uint64_t)n * APUS_DP_SLICE / (submessages + 1);
	if (w->config.short_bursts && most > RX_BURST_SHORT)
		most = RX_BURST_SHORT;
	return most ? (int)most : 1;
}

void apus_dp_worker_interpret_burst(struct apus_dp_worker *w, const struct apus_dp_rx *rx, int n,
				    bool was_busy, struct apus_mono now)
{
	struct apus_dp_queue *q = w->config.queue;
	const uint64_t before = apus_counter_get(&w->counters.rx_submessages);
	uint32_t largest = RX_BURST_BYTES / APUS_DP_RX_BURST;

	for (int i = 0; i < n; i++) {
		const struct apus_dp_rx *one = apus_dp_worker_unseal(w, &rx[i]);
		const uint32_t rest_count = (uint32_t)(n - 1 - i);

		if (rx[i].length > largest)
			largest = rx[i].length;
		if (one && w->spool.has_groups)
			i += (int)interpret_in_order(w, one, &rx[i + 1], rest_count, now);
		else if (one)
			i += (int)interpret(w, one, &rx[i + 1], rest_count, NULL, now);
	}
	apus_dp_queue_release(q, rx, n);
	w->rx_burst = next_burst(w, n, was_busy, largest,
				 apus_counter_get(&w->counters.rx_submessages) - before);
	if (APUS_UNLIKELY(w->spool.count))
		(void)apus_dp_reorder(w, n, now);
}
