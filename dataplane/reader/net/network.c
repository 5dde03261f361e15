/* SPDX-License-Identifier: Apache-2.0 */
/* DATA, BURST, HEARTBEAT and GAP of a matched writer: the window puts its samples in order. */
#include "dataplane/reader/lookup.h"
#include "dataplane/reader/queue/put.h"
#include "wire/rtps/quirks.h"

/* Apus sends one word of results (RTPS 2.5 §9.6.4.1). */
static enum apus_dp_filter_word filter_word(const struct apus_dp_reader_state *s,
					    const struct apus_wire_inline_qos *qos)
{
	const uint32_t head_bytes = 12;
	const uint8_t *info = qos->filter_info;
	uint32_t results, count;

	if (!info || !s->filter_trusted || !s->reader->inbox.filter ||
	    qos->filter_info_bytes < head_bytes || apus_wire_load_u32(info, true) != 1)
		return APUS_DP_FILTER_UNKNOWN;
	results = apus_wire_load_u32(info + 4, true);
	count = apus_wire_load_u32(info + 8, true);
	if (count > 32 || count > (qos->filter_info_bytes - head_bytes) / 16)
		return APUS_DP_FILTER_UNKNOWN;
	for (size_t i = 0; i < count; i++)
		if (memcmp(info + head_bytes + 16 * i, s->reader->filter_signature, 16) == 0)
			return results >> (31 - i) & 1 ? APUS_DP_FILTER_PASSED
						       : APUS_DP_FILTER_REJECTED;
	return APUS_DP_FILTER_UNKNOWN;
}

/* ---- samples -------------------------------------------------------------------------------- */

APUS_ALWAYS_INLINE enum apus_dp_seq_verdict apus_dp_reader_check(struct apus_dp_reader_state *s,
								 apus_seq seq)
{
	enum apus_dp_seq_verdict v = apus_dp_window_check(&s->net.window, seq);

	if (v == APUS_DP_SEQ_BEYOND && seq > 0 && seq <= APUS_DP_SEQ_MAX) {
		if (s->net.reports.is_on)
			return APUS_DP_SEQ_NEW_OUT_OF_ORDER;
		apus_dp_window_drop(&s->net.window, seq);
	}
	if (APUS_LIKELY(v != APUS_DP_SEQ_DUPLICATE))
		return v;
	/* Interop: Cyclone DDS 0.10.2 frees its samples when a reader acknowledges a
	 * forged jump, so it could not repeat this one (cases hostile/forged-traffic). */
	apus_dp_window_deny(&s->net.window, seq);
	return apus_dp_window_check(&s->net.window, seq);
}

/* Counts the GAPs between samples. Returns the sequence number behind the last GAP. */
static APUS_NOINLINE apus_seq count_gaps(struct apus_dp_reader *r,
					 const struct apus_wire_sample *samples, uint32_t count)
{
	apus_seq end = 0;
	uint32_t gaps = 0;

	for (uint32_t k = 1; k < count; k++) {
		gaps += samples[k].skip != APUS_WIRE_SKIP_NO_GAP;
		end = samples[k].skip ? samples[k].seq : end;
	}
	apus_counter_add(&r->counters.gaps, gaps);
	return end;
}

/* Tells a reliable window of the malformed samples at the end of a run, and of the refused one. */
static APUS_NOINLINE void note_undelivered(struct apus_dp_reader_state *s,
					   const struct apus_wire_sample *samples,
					   struct apus_dp_receipt receipt)
{
	for (int k = receipt.count - receipt.malformed; k < receipt.count + receipt.has_refused;
	     k++) {
		if (k > 0 && samples[k].skip) {
			apus_counter_add(&s->reader->counters.gaps, 1);
			apus_dp_window_skip(&s->net.window, samples[k - 1].seq + 1, samples[k].seq,
					    APUS_DP_RANGE_IRRELEVANT);
		}
		if (k < receipt.count)
			apus_dp_window_reject(&s->net.window, samples[k].seq);
		else
			apus_dp_window_refuse(&s->net.window, samples[k].seq);
	}
}

/* An event queue shows a loss at its place, so the numbers that a sample skips are booked in front of it. */
static APUS_ALWAYS_INLINE void book_skipped(struct apus_dp_reader_state *s, apus_seq seq)
{
	if (APUS_UNLIKELY(!s->reliable && seq > s->net.window.next) && s->net.window.started)
		apus_dp_window_give_up_below(&s->net.window, seq);
	apus_dp_reader_note_lost(s);
}

/* Admits a run that is next in order, and moves the window. Returns how many samples the reader has
 * examined, which includes a refused one. */
static APUS_ALWAYS_INLINE uint32_t deliver(struct apus_dp_reader_state *s,
					   struct apus_dp_sample_run *run,
					   const struct apus_dp_origin *origin,
					   struct apus_mono now)
{
	const struct apus_wire_sample *samples = run->samples;
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_reception reception = {.now = now, .origin = origin};
	struct apus_dp_receipt receipt;
	uint32_t done, examined;

	apus_dp_reception_begin(r, now);
	if (r->member)
		book_skipped(s, samples[0].seq);
	run->refused = s->net.window.refused;
	receipt = apus_dp_reader_receive(s, run, &reception);
	done = examined = receipt.count;
	if (APUS_UNLIKELY(receipt.malformed || receipt.has_refused)) {
		r->room.any_refused |= receipt.has_refused;
		done -= s->reliable ? receipt.malformed : 0;
		examined += s->reliable && receipt.has_refused;
	}
	if (APUS_LIKELY(done)) {
		const apus_seq first = samples[0].seq, last = samples[done - 1].seq;

		apus_dp_window_done_run(&s->net.window, first, last,
					last - first < done ? 0 : count_gaps(r, samples, done));
	}
	if (APUS_UNLIKELY(done < examined))
		note_undelivered(s, samples, receipt);
	if (APUS_LIKELY(receipt.count))
		apus_dp_reader_note_arrived(s, samples[0].seq, receipt.count, receipt.filtered);
	if (run->filter_word != APUS_DP_FILTER_UNKNOWN)
		apus_counter_add(&r->counters.filter_info, examined);
	apus_dp_reception_end(r, &reception);
	return examined;
}

/* In a round of equal shares (retry.c), a writer's held samples must not take the room of the other writers. */
static bool has_had_share(const struct apus_dp_reader_state *s, struct apus_mono now)
{
	return APUS_UNLIKELY(s->share) && s->promised && s->net.window.next >= s->promised_end &&
	       apus_dp_reader_shares(s->reader, now);
}

void apus_dp_reader_follow_window(struct apus_dp_reader_state *s, struct apus_mono now)
{
	for (struct apus_dp_held *h;
	     (h = (struct apus_dp_held *)apus_dp_window_take(&s->net.window));) {
		struct apus_dp_lone_run lone;

		s->reader->held.count--;
		s->reader->held.bytes -= h->arrival.payload_bytes;
		if (has_had_share(s, now)) {
			apus_dp_slot_release_ref(s->reader, h->arrival.slot_ref);
			apus_dp_window_refuse(&s->net.window, h->arrival.seq);
			s->reader->room.any_refused = true;
		} else {
			deliver(s, apus_dp_run_of(&h->arrival, &lone), NULL, now);
		}
		apus_dp_free_list_put(&s->reader->held.pool, h);
	}
	if (s->net.assemblies)
		apus_dp_reader_sweep_fragments(s);
	if (APUS_UNLIKELY(s->order.leader))
		apus_dp_order_wake(s, now);
	apus_dp_reader_note_lost(s);
}

/* Holds back or drops the first sample of a run. */
static APUS_NOINLINE void set_aside(struct apus_dp_reader_state *s,
				    const struct apus_dp_sample_run *run,
				    enum apus_dp_seq_verdict v, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_marks marks;
	const struct apus_dp_arrival a = apus_dp_run_arrival(run, 0, &marks);

	if (v == APUS_DP_SEQ_NEW_OUT_OF_ORDER) {
		apus_dp_reader_note_seen(s, a.seq, a.seq);
		apus_dp_reader_hold_back(s, &a);
		apus_dp_reader_ask(s, now, APUS_DP_HOLE_NS);
	} else {
		apus_counter_add(
			v == APUS_DP_SEQ_BEYOND ? &r->counters.beyond : &r->counters.duplicates, 1);
		apus_dp_slot_release_ref(r, a.slot_ref);
	}
}

/* The window accepts or refuses a run by its first sample. Returns how many samples are dealt with, at least one. */
static APUS_ALWAYS_INLINE uint32_t arrive(struct apus_dp_reader_state *s,
					  struct apus_dp_sample_run *run,
					  const struct apus_dp_origin *origin, struct apus_mono now)
{
	const enum apus_dp_seq_verdict v = apus_dp_reader_check(s, run->samples[0].seq);
	uint32_t count = 1;

	if (APUS_LIKELY(v == APUS_DP_SEQ_NEW_IN_ORDER)) {
		count = deliver(s, run, origin, now);
		if (s->net.assemblies || s->net.window.ahead.first ||
		    apus_dp_window_has_missing(&s->net.window)) {
			apus_dp_reader_follow_window(s, now);
			apus_dp_reader_keep_asking(s, now); /* the start may have moved down */
		}
	} else {
		set_aside(s, run, v, now);
	}
	apus_counter_add(&s->reader->counters.received, count);
	apus_dp_reader_note_lost(s);
	return count;
}

void apus_dp_reader_arrive(struct apus_dp_reader_state *s, struct apus_dp_arrival *a,
			   const struct apus_dp_origin *origin, struct apus_mono now)
{
	struct apus_dp_lone_run lone;

	arrive(s, apus_dp_run_of(a, &lone), origin, now);
}

/* The DATA of a writer that keeps only its last numbers also says what is gone. The sample then need
 * not wait a round trip for a GAP (scene reader/data-tells-what-is-gone). */
static APUS_NOINLINE void infer_heartbeat(struct apus_dp_reader_state *s, apus_seq last,
					  struct apus_mono now)
{
	struct apus_dp_window *w = &s->net.window;

	if (!s->net.kept || !apus_wire_peer_is_apus(&s->peer) || !w->heartbeat_seen ||
	    last > APUS_DP_SEQ_MAX || last - w->next >= APUS_DP_WINDOW_NUMBERS)
		return;
	apus_dp_window_believe(w, last - s->net.kept + 1, apus_seq_max(last, w->highest));
	apus_dp_reader_follow_window(s, now);
	apus_dp_reader_keep_asking(s, now);
}

/* The deadline of a request by this host's clock; see wire/rtps/deadline.h. */
static APUS_NOINLINE int64_t deadline_of(const struct apus_dp_reader *r, const uint8_t *parameter)
{
	const struct apus_wire_deadline deadline = apus_wire_deadline_get(parameter);
	const struct apus_host_clock *clock = &r->inbox.request_clock;

	if (clock->id && deadline.clock == clock->id)
		return deadline.at_ns;
	/* A clock that is being slewed runs up to a twelfth faster or slower. */
	return apus_mono_add(
		       apus_mono_add((struct apus_mono){apus_mono_now().ns - clock->offset_ns},
				     apus_seq_max(deadline.left_ns, 0)),
		       apus_seq_max(deadline.left_ns, 0) / 4)
		.ns;
}

/* Describes what the samples of a DATA or a run share. `run` may then point to `marks`. */
static APUS_ALWAYS_INLINE void describe(const struct apus_dp_reader_state *s,
					const struct apus_wire_data *data,
					const struct apus_dp_origin *origin,
					struct apus_dp_marks *marks, struct apus_dp_sample_run *run)
{
	*run = (struct apus_dp_sample_run){.count = 1,
					   .received = origin->received,
					   .has_data = data->payload && !data->key_only};
	if (!data->qos.list)
		return;
	if (APUS_UNLIKELY(data->qos.coherent_seq | data->qos.group_coherent_seq |
			  data->qos.group_seq | data->qos.has_related)) {
		*marks = (struct apus_dp_marks){0};
		apus_dp_marks_read(&data->qos, marks);
		if (data->qos.deadline && !marks->coherent_seq)
			marks->deadline_ns = deadline_of(s->reader, data->qos.deadline);
		run->marks = marks;
		run->marks_seq = data->seq;
	}
	run->change = data->qos.status_info & (APUS_DP_DISPOSE | APUS_DP_UNREGISTER);
	run->key_hash = data->qos.has_key_hash ? data->qos.key_hash : NULL;
	if (run->has_data)
		run->filter_word = filter_word(s, &data->qos);
}

static inline struct apus_wire_sample sample_of(const struct apus_wire_data *data,
						const struct apus_dp_origin *origin)
{
	return (struct apus_wire_sample){data->seq, origin->timestamp, data->payload,
					 data->payload ? data->payload_bytes : 0};
}

void apus_dp_reader_describe_frag(const struct apus_dp_reader_state *s,
				  const struct apus_wire_data_frag *f,
				  const struct apus_dp_origin *origin, struct apus_dp_held *out)
{
	const struct apus_wire_data data = {f->reader,       f->writer,   f->seq, f->payload,
					    f->sample_bytes, f->key_only, f->qos};
	const struct apus_wire_sample sample = sample_of(&data, origin);
	struct apus_dp_marks marks, own_marks;
	struct apus_dp_sample_run run;
	struct apus_dp_arrival a;

	describe(s, &data, origin, &marks, &run);
	run.samples = &sample;
	a = apus_dp_run_arrival(&run, 0, &own_marks);
	apus_dp_held_set(out, &a);
}

/* Counts the samples of a DATA or a run. Returns false if the match has another route. */
static inline bool count_samples(struct apus_dp_reader_state *s, const struct apus_wire_data *head,
				 uint32_t count, uint32_t payload_bytes)
{
	if (APUS_UNLIKELY(s->local || s->shm)) {
		apus_counter_add(&s->reader->counters.other_route, count);
		return false;
	}
	s->net.tallies.is_shared |= head->reader.value == 0;
	s->net.reports.kept_bytes += payload_bytes + count * APUS_WIRE_OVERHEAD_BYTES;
	return true;
}

/* As arrive(), for a run that `head` describes. */
static APUS_ALWAYS_INLINE uint32_t take_run(struct apus_dp_reader_state *s,
					    const struct apus_wire_data *head,
					    struct apus_dp_sample_run *run,
					    const struct apus_dp_origin *origin,
					    struct apus_mono now)
{
	uint32_t count;

	if (APUS_UNLIKELY(run->samples[0].seq == s->net.reports.reordering.watched.seq))
		apus_dp_reader_note_watched(s, origin->is_unicast, 1, 1, now);
	count = arrive(s, run, origin, now);
	if (APUS_UNLIKELY(s->net.window.next <= run->samples[count - 1].seq) &&
	    head->reader.value && run->has_data && !head->qos.list)
		infer_heartbeat(s, run->samples[count - 1].seq, now);
	return count;
}

void apus_dp_reader_data(struct apus_dp_reader_state *state, const struct apus_wire_data *data,
			 const struct apus_dp_origin *origin, struct apus_mono now)
{
	const struct apus_wire_sample sample = sample_of(data, origin);
	struct apus_dp_sample_run run;
	struct apus_dp_marks marks;

	if (!count_samples(state, data, 1, data->payload_bytes))
		return;
	describe(state, data, origin, &marks, &run);
	run.samples = &sample;
	take_run(state, data, &run, origin, now);
}

void apus_dp_reader_stateless(struct apus_dp_reader *reader, const struct apus_guid *writer,
			      const struct apus_wire_data *data,
			      const struct apus_dp_origin *origin, struct apus_mono now)
{
	const struct apus_wire_sample sample = sample_of(data, origin);
	struct apus_dp_reader_state anybody = {.guid = *writer, .reader = reader};
	struct apus_dp_reception reception = {.now = now, .origin = origin};
	struct apus_dp_sample_run run;
	struct apus_dp_marks marks;

	describe(&anybody, data, origin, &marks, &run);
	run.samples = &sample;
	apus_counter_add(&reader->counters.received, 1);
	apus_dp_reader_receive(&anybody, &run, &reception);
}

/* ---- HEARTBEAT and GAP ---------------------------------------------------------------------- */

/* An Apus writer's first HEARTBEAT says where this reader's share begins. One that names no reader may
 * be for other readers at the address, which still get earlier samples. It denies nothing
 * (scenes found/joiner-beside-backlog, found/joiner-on-long-link and found/joiner-at-dead-address). */
static bool precedes_share(const struct apus_dp_reader_state *s,
			   const struct apus_wire_heartbeat *heartbeat)
{
	return s->reliable && !heartbeat->reader.value &&
	       heartbeat->last < apus_seq_max(s->net.window.first, s->net.window.jump_end) - 1 &&
	       !s->reader->config.sink && apus_wire_peer_is_apus(&s->peer);
}

/* The first HEARTBEAT of a resumed match. What is gone by now was missed in the outage. A writer that is behind the
 * reader has begun anew with the same GUID, which a writer of Apus never does. */
static void check_resumption(struct apus_dp_reader_state *s,
			     const struct apus_wire_heartbeat *heartbeat)
{
	struct apus_dp_window *w = &s->net.window;

	if (heartbeat->last < w->jump_end - 1 && !apus_wire_peer_is_apus(&s->peer)) {
		apus_dp_window_go_back(w, 1);
		w->counted_end = 0;
		s->resumed = (struct apus_dp_bookmark){0};
	} else {
		apus_dp_window_skip(w, 1, heartbeat->first,
				    s->resumed.counted_end ? APUS_DP_RANGE_LOST
							   : APUS_DP_RANGE_IRRELEVANT);
	}
}

void apus_dp_reader_heartbeat(struct apus_dp_reader_state *state,
			      const struct apus_wire_heartbeat *heartbeat, struct apus_mono now)
{
	const int64_t delay_ns = state->reader->worker->config.ack_delay_ns;
	struct apus_dp_window *w = &state->net.window;
	struct apus_mono ask_at;

	/* To a best-effort match it can only say that the writer is alive. */
	if (state->local || state->shm || !(state->reliable || heartbeat->liveliness))
		return;
	apus_counter_add(&state->reader->counters.heartbeats, state->reliable);
	if (precedes_share(state, heartbeat) ||
	    !apus_dp_count_accept(&w->heartbeat_count, (int32_t)heartbeat->count, now))
		return;
	if (heartbeat->liveliness)
		apus_dp_reader_assert_writer(state, now);
	if (!state->reliable)
		return;
	if (APUS_INVARIANTS)
		apus_dp_reader_check_invariants(state);
	if (!w->heartbeat_seen && state->resumed.next)
		check_resumption(state, heartbeat);
	if (!w->heartbeat_seen && state->reader->defers_acks)
		state->durable.steady_since = now;
	if (!w->heartbeat_seen)
		state->net.shared_after = heartbeat->last;
	if ((ask_at = apus_dp_window_heartbeat(w, heartbeat->first, heartbeat->last, now)).ns) {
		apus_dp_reader_answer_by(state, ask_at);
		return;
	}
	apus_dp_reader_follow_window(state, now);
	if (heartbeat->final && !apus_dp_window_has_missing(w))
		return;
	/* A HEARTBEAT says that no more fragments of the samples up to `last` are on their way. */
	if (!heartbeat->final && !state->net.reports.is_on)
		for (struct apus_dp_assembly *a = state->net.assemblies;
		     a && a->seq <= heartbeat->last; a = a->next)
			a->settled = !(state->peer.quirks & APUS_QUIRK_HEARTBEATS_ASIDE);
	if (apus_dp_window_has_missing(&state->net.window))
		apus_dp_reader_ask(state, now, delay_ns);
	else if (delay_ns == 0)
		apus_dp_reader_queue_ack(state);
	else
		apus_dp_reader_answer_by(state, apus_mono_add(now, delay_ns));
}

/* An Apus writer says why a range will not come; see writer/send/gap.c. Discovery needs only the
 * latest records (a_reader_of_discovery_loses_nothing_by_a_gap). */
static enum apus_dp_range_state state_of(const struct apus_dp_reader_state *s,
					 const struct apus_wire_gap *gap)
{
	/* A writer that has matched the reader anew skips what it wrote in the outage. */
	if (APUS_UNLIKELY(s->resumed.counted_end) && s->reliable && !gap->filtered_count &&
	    (!s->net.window.heartbeat_seen || gap->start <= s->net.shared_after))
		return APUS_DP_RANGE_LOST;
	if ((s->reader->config.sink && !s->reader->topic) || !apus_wire_peer_is_apus(&s->peer) ||
	    gap->filtered_count)
		return APUS_DP_RANGE_IRRELEVANT;
	return gap->has_filtered_count ? APUS_DP_RANGE_LOST : APUS_DP_RANGE_UNKNOWN;
}

/* What the filters of a group rejected before this reader joined may be history that it wants.
 * A best-effort reader without a filter overhears such GAPs while it joins (scene reader/overheard-gaps). */
static bool ignores_shared_gap(const struct apus_dp_reader_state *s, apus_seq start,
			       bool is_filtered)
{
	return (is_filtered && start <= s->net.shared_after) ||
	       (!s->reliable && apus_wire_peer_is_apus(&s->peer) &&
		!apus_dp_reader_is_selective(s->reader));
}

void apus_dp_reader_gap(struct apus_dp_reader_state *state, const struct apus_wire_gap *gap,
			struct apus_mono now)
{
	if (state->local || state->shm ||
	    (!gap->reader.value && ignores_shared_gap(state, gap->start, gap->filtered_count)))
		return;
	apus_counter_add(&state->reader->counters.gaps, 1);
	apus_dp_reader_note_seen(state, gap->start, gap->set.base - 1);
	apus_dp_window_gap(&state->net.window, gap->start, &gap->set, state_of(state, gap));
	apus_dp_reader_follow_window(state, now);
	apus_dp_reader_keep_asking(state, now);
}

/* ---- BURST ---------------------------------------------------------------------------------- */

/* True if admission reads or moves the window, which therefore has to follow each sample. */
static inline bool admits_singly(const struct apus_dp_reader_state *s)
{
	const struct apus_dp_reader *r = s->reader;

	return r->inbox.sets ||
	       ((r->config.sink || r->durable.resumes) && (!s->reliable || !r->topic));
}

/* How many samples from an index on form a run. A run ends in front of a number that the window knows
 * already or that a tally or a report waits for, and at skipped numbers unless they were filtered. */
static inline uint32_t run_length(const struct apus_dp_reader_state *s,
				  const struct apus_wire_run *records, uint32_t from)
{
	const struct apus_wire_sample *samples = records->samples;
	const apus_seq first = samples[from].seq, watched = s->net.reports.reordering.watched.seq;
	apus_seq end = apus_dp_window_run_end(&s->net.window, first);
	uint32_t crossed = 0, k = from + 1;

	if (APUS_UNLIKELY(admits_singly(s) || (first != s->net.window.next &&
					       (s->reliable || first < s->net.window.next))))
		return 1;
	if (APUS_UNLIKELY(s->net.tallies.next.end))
		end = apus_seq_min(end, s->net.tallies.next.end);
	if (APUS_UNLIKELY(watched > first))
		end = apus_seq_min(end, watched);
	if (records->skips &&
	    (records->head.reader.value || !ignores_shared_gap(s, first + 1, true)))
		crossed = 1u << APUS_WIRE_SKIP_FILTERED;
	if (APUS_LIKELY(samples[records->count - 1].seq < end && !(records->skips & ~crossed)))
		return records->count - from;
	while (k < records->count && samples[k].seq < end &&
	       (samples[k].seq == samples[k - 1].seq + 1 || crossed >> samples[k].skip & 1))
		k++;
	return k - from;
}

/* Handles the GAP that a record stands for. */
static APUS_NOINLINE void take_skip(struct apus_dp_reader_state *s,
				    const struct apus_wire_data *head, apus_seq start,
				    const struct apus_wire_sample *sample, struct apus_mono now)
{
	const struct apus_wire_gap gap = {.reader = head->reader,
					  .writer = head->writer,
					  .start = start,
					  .set.base = sample->seq,
					  .has_filtered_count = sample->skip != APUS_WIRE_SKIP_GAP,
					  .filtered_count = sample->skip == APUS_WIRE_SKIP_FILTERED
								    ? sample->seq - start
								    : 0};

	apus_dp_reader_gap(s, &gap, now);
}

/* True if a run is next in order and unmarked, and nothing waits for any of its numbers. */
static APUS_ALWAYS_INLINE bool is_uneventful(const struct apus_dp_reader_state *s,
					     const struct apus_wire_run *records)
{
	const struct apus_dp_window *w = &s->net.window;

	return records->next == w->next && w->highest < w->next && w->started &&
	       s->net.reports.reordering.watched.seq < w->next &&
	       !(records->skips | (uintptr_t)records->head.qos.list | (uintptr_t)w->ahead.first |
		 (uintptr_t)s->net.assemblies | (uint64_t)s->net.tallies.next.end);
}

/* Makes events of the first samples of such a run, as far as they need only the filter and decoding. Returns how many. */
static APUS_ALWAYS_INLINE uint32_t put_run(struct apus_dp_reader_state *s,
					   const struct apus_wire_run *records,
					   struct apus_mono received, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_member *m = r->member;
	const uint32_t steps = apus_dp_put_steps(s);
	struct apus_dp_reception reception = {.now = now};
	uint32_t count = 0;

	if (steps & ~APUS_DP_STEP_FILTER)
		return 0;
	apus_dp_reception_begin(r, now);
	if (APUS_UNLIKELY(records->count > apus_dp_put_room(s, m)))
		return 0;
	for (const struct apus_wire_sample *sample = records->samples; count < records->count;
	     sample++, count++)
		if ((steps &&
		     apus_dp_inbox_filter(&r->inbox, APUS_DP_FILTER_UNKNOWN, sample->payload,
					  sample->payload_bytes) != APUS_DP_FILTER_PASSED) ||
		    !apus_dp_put(s, m, sample, received.ns ? received : now))
			break;
	if (APUS_UNLIKELY(count == 0))
		return 0;
	apus_dp_window_done_run(&s->net.window, records->next, records->next + count - 1, 0);
	apus_dp_reader_note_arrived(s, records->next, count, 0);
	apus_counter_add(&r->counters.received, count);
	apus_dp_put_end(s, m, count, &reception);
	apus_dp_reception_end(r, &reception);
	return count;
}

/* Receives the samples of a run from index `k` on. */
static APUS_NOINLINE void take_records(struct apus_dp_reader_state *state,
				       const struct apus_wire_run *records, uint32_t k,
				       const struct apus_dp_lookup *lookups,
				       const struct apus_dp_origin *origin, struct apus_mono now)
{
	const struct apus_wire_data *head = &records->head;
	struct apus_dp_sample_run run;
	struct apus_dp_marks marks;

	describe(state, head, origin, &marks, &run);
	while (k < records->count) {
		run.samples = &records->samples[k];
		run.lookups = lookups ? &lookups[k] : NULL;
		if (APUS_UNLIKELY(run.samples->skip))
			take_skip(state, head, k ? run.samples[-1].seq + 1 : records->next,
				  run.samples, now);
		run.count = k + 1 < records->count ? run_length(state, records, k) : 1;
		k += take_run(state, head, &run, origin, now);
	}
}

/* The samples of many topics alternate, so most runs are short, and their fixed cost counts. */
void apus_dp_reader_run(struct apus_dp_reader_state *state, const struct apus_wire_run *records,
			const struct apus_dp_lookup *lookups, const struct apus_dp_origin *origin,
			struct apus_mono now)
{
	uint32_t count = 0;

	if (!count_samples(state, &records->head, records->count, records->payload_bytes))
		return;
	if (state->reader->member && is_uneventful(state, records))
		count = put_run(state, records, origin->received, now);
	if (count < records->count)
		take_records(state, records, count, lookups, origin, now);
}
