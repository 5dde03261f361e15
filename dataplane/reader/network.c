/* SPDX-License-Identifier: Apache-2.0 */
/* DATA, BATCH, HEARTBEAT and GAP of a matched writer: the window puts its samples in order. */
#include "dataplane/reader/receive.h"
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
	enum apus_dp_seq_verdict v = apus_dp_window_check(&s->window, seq);

	if (v == APUS_DP_SEQ_BEYOND && seq > 0 && seq <= APUS_DP_SEQ_MAX) {
		if (s->reports.is_on)
			return APUS_DP_SEQ_NEW_OUT_OF_ORDER;
		apus_dp_window_drop(&s->window, seq);
	}
	if (APUS_LIKELY(v != APUS_DP_SEQ_DUPLICATE))
		return v;
	/* Interop: Cyclone DDS 0.10.2 frees its samples when a reader acknowledges a
	 * forged jump, so it could not repeat this one (cases hostile/forged-traffic). */
	apus_dp_window_deny(&s->window, seq);
	return apus_dp_window_check(&s->window, seq);
}

static APUS_ALWAYS_INLINE void deliver(struct apus_dp_reader_state *s, struct apus_dp_arrival *a,
				       const struct apus_dp_origin *origin, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_batch batch = {.now = now, .origin = origin};
	struct apus_sample *direct = NULL;
	enum apus_dp_admit_result result;

	apus_dp_batch_begin(r, now);
	if (r->taker)
		direct = apus_dp_taker_next(r, r->taker, r->is_queue,
					    origin && origin->is_last &&
						    !s->window.ahead.held_count);
	batch.direct = direct;
	a->refused_before = s->window.refused == a->seq;
	if (a->filter_word != APUS_DP_FILTER_UNKNOWN)
		apus_counter_add(&r->counters.filter_info, 1);
	result = apus_dp_reader_receive(s, a, &batch);
	if (direct != batch.direct)
		r->taker->count++;
	apus_dp_slot_release_ref(r, a->slot_ref);
	r->any_refused |= result == APUS_DP_REFUSED;
	if (APUS_UNLIKELY(result == APUS_DP_REFUSED) && s->reliable) {
		apus_dp_window_refuse(&s->window, a->seq);
	} else {
		if (APUS_UNLIKELY(result == APUS_DP_MALFORMED) && s->reliable)
			apus_dp_window_reject(&s->window, a->seq);
		else
			apus_dp_window_done(&s->window, a->seq);
		apus_dp_reader_note_arrived(s, a->seq, result == APUS_DP_REJECTED_FILTER);
	}
	apus_dp_batch_end(r, &batch);
}

void apus_dp_reader_follow_window(struct apus_dp_reader_state *s, struct apus_mono now)
{
	for (struct apus_dp_held *h;
	     (h = (struct apus_dp_held *)apus_dp_window_take(&s->window));) {
		s->reader->held_count--;
		s->reader->held_bytes -= h->arrival.payload_bytes;
		deliver(s, &h->arrival, NULL, now);
		apus_dp_free_list_put(&s->reader->held_pool, h);
	}
	if (s->assemblies)
		apus_dp_reader_sweep_fragments(s);
	apus_dp_reader_note_lost(s);
}

APUS_ALWAYS_INLINE void apus_dp_reader_arrive(struct apus_dp_reader_state *s,
					      struct apus_dp_arrival *a,
					      const struct apus_dp_origin *origin,
					      struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	enum apus_dp_seq_verdict v = apus_dp_reader_check(s, a->seq);

	if (APUS_LIKELY(v == APUS_DP_SEQ_NEW_IN_ORDER)) {
		deliver(s, a, origin, now);
		if (s->assemblies || s->window.ahead.first ||
		    apus_dp_window_has_missing(&s->window)) {
			apus_dp_reader_follow_window(s, now);
			apus_dp_reader_keep_asking(s, now); /* the start may have moved down */
		}
	} else if (v == APUS_DP_SEQ_NEW_OUT_OF_ORDER) {
		apus_dp_reader_note_seen(s, a->seq, a->seq);
		apus_dp_reader_hold_back(s, a);
		apus_dp_reader_ask(s, now, APUS_DP_HOLE_NS);
	} else {
		apus_counter_add(
			v == APUS_DP_SEQ_BEYOND ? &r->counters.beyond : &r->counters.duplicates, 1);
		apus_dp_slot_release_ref(r, a->slot_ref);
	}
	apus_counter_add(&r->counters.received, 1);
	apus_dp_reader_note_lost(s);
}

/* The DATA of a writer that keeps only its last numbers also says what is gone. The sample then need
 * not wait a round trip for a GAP (scene reader/data-tells-what-is-gone). */
static APUS_NOINLINE void infer_heartbeat(struct apus_dp_reader_state *s, apus_seq last,
					  struct apus_mono now)
{
	struct apus_dp_window *w = &s->window;

	if (!s->kept || !apus_wire_peer_is_apus(&s->peer) || !w->heartbeat_seen ||
	    last > APUS_DP_SEQ_MAX || last - w->next >= APUS_DP_WINDOW_NUMBERS)
		return;
	apus_dp_window_believe(w, last - s->kept + 1, apus_seq_max(last, w->highest));
	apus_dp_reader_follow_window(s, now);
	apus_dp_reader_keep_asking(s, now);
}

static APUS_ALWAYS_INLINE void describe(const struct apus_dp_reader_state *s,
					const struct apus_wire_data *data,
					const struct apus_dp_origin *origin,
					struct apus_dp_marks *marks, struct apus_dp_arrival *a)
{
	*a = (struct apus_dp_arrival){
		.seq = data->seq,
		.source_time = origin->timestamp,
		.received = origin->received,
		.payload = data->payload,
		.payload_bytes = data->payload ? data->payload_bytes : 0,
		.slot_ref = APUS_DP_NONE,
		.has_data = data->payload && !data->key_only,
	};
	if (!data->qos.list)
		return;
	if (APUS_UNLIKELY(data->qos.coherent_seq | data->qos.group_coherent_seq |
			  data->qos.group_seq | data->qos.has_related)) {
		*marks = (struct apus_dp_marks){0};
		apus_dp_marks_read(&data->qos, marks);
		a->marks = marks;
	}
	a->change = data->qos.status_info & (APUS_DP_DISPOSE | APUS_DP_UNREGISTER);
	a->key_hash = data->qos.has_key_hash ? data->qos.key_hash : NULL;
	if (a->has_data)
		a->filter_word = filter_word(s, &data->qos);
}

void apus_dp_reader_describe_frag(const struct apus_dp_reader_state *s,
				  const struct apus_wire_data_frag *f,
				  const struct apus_dp_origin *origin, struct apus_dp_held *out)
{
	const struct apus_wire_data data = {f->reader,       f->writer,   f->seq, f->payload,
					    f->sample_bytes, f->key_only, f->qos};
	struct apus_dp_marks marks;
	struct apus_dp_arrival a;

	describe(s, &data, origin, &marks, &a);
	apus_dp_held_set(out, &a);
}

void apus_dp_reader_data(struct apus_dp_reader_state *state, const struct apus_wire_data *data,
			 const struct apus_dp_origin *origin, struct apus_mono now)
{
	struct apus_dp_marks marks;
	struct apus_dp_arrival a;

	if (APUS_UNLIKELY(state->local || state->shm)) {
		apus_counter_add(&state->reader->counters.other_route, 1);
		return;
	}
	state->tallies.is_shared |= data->reader.value == 0;
	state->reports.kept_bytes += data->payload_bytes + APUS_WIRE_OVERHEAD_BYTES;
	if (APUS_UNLIKELY(data->seq == state->reports.reordering.watched.seq))
		apus_dp_reader_note_watched(state, origin->is_unicast, 1, 1, now);
	describe(state, data, origin, &marks, &a);
	apus_dp_reader_arrive(state, &a, origin, now);
	if (APUS_UNLIKELY(state->window.next <= data->seq) && data->reader.value && a.has_data &&
	    !data->qos.list)
		infer_heartbeat(state, data->seq, now);
}

void apus_dp_reader_batch(struct apus_dp_reader_state *state, const struct apus_wire_batch *samples,
			  const struct apus_dp_origin *origin, struct apus_mono now)
{
	struct apus_wire_record record = apus_wire_batch_begin(samples, origin->timestamp);
	struct apus_dp_origin own = *origin;

	own.is_last = false;
	while (apus_wire_batch_next(&record)) {
		const struct apus_wire_data data = apus_wire_batch_data(samples, record);

		own.timestamp = record.timestamp;
		if (APUS_UNLIKELY(record.skip)) {
			const struct apus_wire_gap gap = apus_wire_batch_gap(samples, record);

			apus_dp_reader_gap(state, &gap, now);
		}
		apus_dp_reader_data(state, &data, &own, now);
	}
}

void apus_dp_reader_stateless(struct apus_dp_reader *reader, const struct apus_guid *writer,
			      const struct apus_wire_data *data,
			      const struct apus_dp_origin *origin, struct apus_mono now)
{
	struct apus_dp_reader_state anybody = {.guid = *writer, .reader = reader};
	struct apus_dp_batch batch = {.now = now, .origin = origin};
	struct apus_dp_marks marks;
	struct apus_dp_arrival a;

	describe(&anybody, data, origin, &marks, &a);
	apus_counter_add(&reader->counters.received, 1);
	apus_dp_reader_receive_any(&anybody, &a, &batch);
}

/* ---- HEARTBEAT and GAP ---------------------------------------------------------------------- */

/* An Apus writer's first HEARTBEAT says where this reader's share begins. One that names no reader may
 * be for other readers at the address, which still get earlier samples. It denies nothing
 * (scenes found/joiner-beside-backlog, found/joiner-on-long-link and found/joiner-at-dead-address). */
static bool precedes_share(const struct apus_dp_reader_state *s,
			   const struct apus_wire_heartbeat *heartbeat)
{
	return s->reliable && !heartbeat->reader.value &&
	       heartbeat->last < apus_seq_max(s->window.first, s->window.jump_end) - 1 &&
	       !s->reader->config.sink && apus_wire_peer_is_apus(&s->peer);
}

void apus_dp_reader_heartbeat(struct apus_dp_reader_state *state,
			      const struct apus_wire_heartbeat *heartbeat, struct apus_mono now)
{
	const int64_t delay_ns = state->reader->worker->config.ack_delay_ns;
	struct apus_dp_window *w = &state->window;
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
	if (!w->heartbeat_seen)
		state->shared_after = heartbeat->last;
	if ((ask_at = apus_dp_window_heartbeat(w, heartbeat->first, heartbeat->last, now)).ns) {
		apus_dp_reader_answer_by(state, ask_at);
		return;
	}
	apus_dp_reader_follow_window(state, now);
	if (heartbeat->final && !apus_dp_window_has_missing(w))
		return;
	/* A HEARTBEAT says that no more fragments of the samples up to `last` are on their way. */
	if (!heartbeat->final && !state->reports.is_on)
		for (struct apus_dp_assembly *a = state->assemblies; a && a->seq <= heartbeat->last;
		     a = a->next)
			a->settled = !(state->peer.quirks & APUS_QUIRK_HEARTBEATS_ASIDE);
	if (apus_dp_window_has_missing(&state->window))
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
	if ((s->reader->config.sink && !s->reader->topic) || !apus_wire_peer_is_apus(&s->peer) ||
	    gap->filtered_count)
		return APUS_DP_RANGE_IRRELEVANT;
	return gap->has_filtered_count ? APUS_DP_RANGE_LOST : APUS_DP_RANGE_UNKNOWN;
}

void apus_dp_reader_gap(struct apus_dp_reader_state *state, const struct apus_wire_gap *gap,
			struct apus_mono now)
{
	if (state->local || state->shm)
		return;
	/* What the filters of a group rejected before this reader joined may be history that it wants.
	 * A best-effort reader without a filter overhears such GAPs while it joins (scene reader/overheard-gaps). */
	if (!gap->reader.value && ((gap->filtered_count && gap->start <= state->shared_after) ||
				   (!state->reliable && apus_wire_peer_is_apus(&state->peer) &&
				    !apus_dp_reader_is_selective(state->reader))))
		return;
	apus_counter_add(&state->reader->counters.gaps, 1);
	apus_dp_reader_note_seen(state, gap->start, gap->set.base - 1);
	apus_dp_window_gap(&state->window, gap->start, &gap->set, state_of(state, gap));
	apus_dp_reader_follow_window(state, now);
	apus_dp_reader_keep_asking(state, now);
}
