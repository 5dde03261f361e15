/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What readers ask of a writer: acknowledgements in, samples again and GAPs out (RTPS 2.5 §8.4.9.2); see
 * writer.h. Requests for fragments are in writer/frag.c.
 */
#include "dataplane/writer/internal.h"

#include <string.h>

#define NONE APUS_SHM_NO_SLOT

/* What a DATA costs beside its payload, for the budget of a repair. */
#define DATA_OVERHEAD_BYTES 64
/* After so many probes in vain, the link is slow rather than lossy. A HEARTBEAT would then only make
 * the reader repeat its request. */
#define QUICK_PROBES 3
/* A probe takes no further samples from the start of a request once it has so many bytes. */
#define PROBE_BYTES 1024

struct apus_dp_writer_state *apus_dp_writer_find_state(struct apus_dp_writer *w,
						       const struct apus_guid *guid)
{
	uint32_t low = 0, high = w->match_count;

	while (low < high) {
		uint32_t mid = (low + high) / 2;
		struct apus_dp_writer_state *s = &w->states[w->order[mid]];
		int c = apus_guid_compare(&s->guid, guid);

		if (c == 0)
			return s;
		if (c < 0)
			low = mid + 1;
		else
			high = mid;
	}
	return NULL;
}

bool apus_dp_writer_has_proof(struct apus_dp_writer *writer, const struct apus_guid *reader)
{
	const struct apus_dp_writer_state *s = apus_dp_writer_find_state(writer, reader);

	return writer->config.proof_secret && s && s->reliable && !s->awaited;
}

/* An answer under way. */
struct repair {
	struct apus_mono now;
	struct apus_dp_gap_run run;
	struct apus_wire_seqset sent; /* small samples */
	uint32_t sent_count;
	bool has_sent;   /* any sample or fragment */
	uint32_t budget; /* bytes that may still be sent; what is left over is asked for again */
	apus_seq last_skipped; /* the last requested sample that is in flight; 0: none */
	uint32_t probe_bytes;  /* of those, sent as a probe */
};

/* Puts the DATA of a sample for one reader. */
static void put_again(struct apus_dp_writer *w, const struct apus_dp_writer_state *s, uint32_t slot)
{
	const struct apus_dp_writer_target target = apus_dp_writer_target_of(s);

	apus_dp_writer_put_sample(w, slot, &target);
}

/* Sends a small sample once more, or the first or last fragment that a large one has in flight.
 * Returns the bytes. */
static uint32_t put_probe(struct apus_dp_writer *w, struct apus_dp_writer_state *s, apus_seq seq,
			  bool is_last)
{
	const struct apus_dp_writer_target target = apus_dp_writer_target_of(s);
	const struct apus_dp_flight *flight = apus_dp_flights_find(&s->flights, seq);
	const uint32_t slot = apus_dp_cache_find(&w->cache, seq);

	apus_counter_add(&w->counters.repairs, 1);
	if (!apus_dp_writer_is_large(w, slot, s->form))
		put_again(w, s, slot);
	else if (!is_last)
		apus_dp_writer_put_fragment(w, slot, 1, &target);
	else if (flight && flight->seq == seq && flight->fragment)
		apus_dp_writer_put_fragment(w, slot, flight->fragment, &target);
	else
		apus_dp_writer_put_fragment(
			w, slot, apus_dp_writer_fragment_count(w, slot, s->form), &target);
	return w->cache.entries[slot].payload_bytes + DATA_OVERHEAD_BYTES;
}

/* A requested sample is in flight. If a probe is due, the first packet's worth of those is sent. */
static void skip_or_probe(struct apus_dp_writer *w, struct apus_dp_writer_state *s, apus_seq seq,
			  struct repair *r)
{
	s->flights.is_open = false;
	if (r->probe_bytes ? r->probe_bytes < PROBE_BYTES
			   : apus_dp_flights_try_probe(
				     &s->flights, w->worker->config.nack_suppression_ns, r->now)) {
		r->probe_bytes += put_probe(w, s, seq, false);
		r->has_sent = true;
		if (!apus_dp_flights_find(&s->flights, seq)->fragment)
			return;
	}
	apus_counter_add(&w->counters.suppressed, 1);
	r->last_skipped = seq;
}

/* Sends one sample again, within the budget. */
static void repair_sample(struct apus_dp_writer *w, struct apus_dp_writer_state *s, uint32_t slot,
			  struct repair *r)
{
	const struct apus_dp_entry *e = &w->cache.entries[slot];
	uint32_t bytes = e->payload_bytes + DATA_OVERHEAD_BYTES, fragments = 0;

	if (apus_dp_flights_find(&s->flights, e->seq)) {
		skip_or_probe(w, s, e->seq, r);
		return;
	}
	if (r->budget == 0 || apus_dp_writer_lacks_flight(s, e->seq))
		return;
	if (s->unsent_seq && e->seq >= s->unsent_seq && apus_dp_writer_is_large(w, slot, s->form))
		return; /* it will come unasked */
	if (apus_dp_writer_is_large(w, slot, s->form)) {
		fragments = apus_dp_writer_push_again(w, slot, s, r->budget);
		if (fragments == 0)
			return;
		bytes = fragments * w->worker->config.fragment_bytes;
		apus_counter_add(&w->counters.data_sent, 1);
	} else {
		put_again(w, s, slot);
		(void)apus_wire_seqset_add(&r->sent, e->seq);
		r->sent_count++;
	}
	apus_dp_flights_add_sample(&s->flights, e->seq, fragments, r->now);
	apus_counter_add(&w->counters.repairs, 1);
	r->has_sent = true;
	r->budget -= bytes < r->budget ? bytes : r->budget;
}

/* Answers a request for one number: the sample, or a place in the run of irrelevant ones. */
static void repair_one(struct apus_dp_writer *w, struct apus_dp_writer_state *s, apus_seq seq,
		       struct repair *r)
{
	uint32_t slot = seq >= s->relevant ? apus_dp_cache_find(&w->cache, seq) : NONE;

	const struct apus_dp_marker *marker = slot == NONE && seq >= s->relevant && w->marker_count
						      ? apus_dp_writer_marker(w, seq, seq)
						      : NULL;

	if (marker) {
		apus_dp_writer_put_gap(w, s, &r->run);
		apus_dp_writer_put_marker(w, marker, &s->addr, &s->prefix, s->eid);
		apus_counter_add(&w->counters.repairs, 1);
		return;
	}
	if (slot == NONE || apus_dp_writer_is_rejected(w, slot, s->idx)) {
		enum apus_dp_gap_kind kind = apus_dp_writer_gap_kind(w, s, seq);

		if (r->run.start && r->run.end == seq && r->run.kind == kind) {
			r->run.end = seq + 1;
			return;
		}
		apus_dp_writer_put_gap(w, s, &r->run);
		r->run = (struct apus_dp_gap_run){seq, seq + 1, kind};
		return;
	}
	apus_dp_writer_put_gap(w, s, &r->run);
	repair_sample(w, s, slot, r);
}

/* The whole irrelevant past of a late joiner goes into one GAP, however long it is. */
static apus_seq skip_past(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			  apus_seq base, struct apus_dp_gap_run *run)
{
	apus_seq first = apus_dp_cache_first(&w->cache, w->last + 1);
	const struct apus_dp_marker *marker;

	if (w->marker_count && (marker = apus_dp_writer_marker(w, base, first - 1)))
		first = marker->seq;
	if (first < s->relevant)
		first = s->relevant;
	if (base >= first)
		return base;
	*run = (struct apus_dp_gap_run){base, first, apus_dp_writer_gap_kind(w, s, base)};
	if (run->kind != apus_dp_writer_gap_kind(w, s, first - 1))
		run->kind = APUS_DP_GAP_UNSAID;
	return first;
}

/* Sends the small samples of a repair once more, in datagrams of their own. */
static void send_copy(struct apus_dp_writer *w, struct apus_dp_writer_state *s, struct repair *r)
{
	if (r->sent_count)
		apus_dp_out_flush(&w->worker->out);
	for (uint32_t i = 0; i < r->sent.num_bits && r->budget; i++) {
		uint32_t slot = NONE, bytes;

		if (apus_wire_bit_test(r->sent.bitmap, i))
			slot = apus_dp_cache_find(&w->cache, r->sent.base + i);
		if (slot == NONE)
			continue;
		bytes = w->cache.entries[slot].payload_bytes + DATA_OVERHEAD_BYTES;
		put_again(w, s, slot);
		r->budget -= bytes < r->budget ? bytes : r->budget;
	}
}

/* Returns false if the next HEARTBEAT is left to the timer. */
static bool repair(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
		   const struct apus_wire_seqset *set, struct apus_mono now)
{
	struct repair r = {.now = now, .sent = {.base = set->base}, .budget = s->push_bytes};
	apus_seq from = skip_past(w, s, set->base, &r.run);

	s->flights.is_open = false;
	for (uint32_t i = 0; i < set->num_bits; i++) {
		apus_seq seq = set->base + i;

		if (seq >= from && seq <= apus_dp_writer_told(w, s) &&
		    apus_wire_bit_test(set->bitmap, i))
			repair_one(w, s, seq, &r);
	}
	apus_dp_writer_put_gap(w, s, &r.run);
	for (uint32_t c = apus_dp_writer_copies(s, r.sent_count); c > 1; c--)
		send_copy(w, s, &r);
	if (r.probe_bytes && r.last_skipped)
		put_probe(w, s, r.last_skipped, true);
	return r.has_sent || r.last_skipped == 0 || s->flights.backoff < QUICK_PROBES;
}

void apus_dp_writer_answer(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			   const struct apus_wire_seqset *set, struct apus_mono now)
{
	apus_dp_writer_tally(w, s);
	if (set->num_bits && !repair(w, s, set, now))
		return;
	apus_dp_writer_cover(w, s, apus_dp_writer_told(w, s));
	apus_dp_writer_put_heartbeat(
		w, apus_dp_out_at(&w->worker->out, &s->addr, &s->prefix, APUS_WIRE_HEARTBEAT_BYTES),
		s->eid, apus_dp_writer_first(w, s), apus_dp_writer_told(w, s),
		apus_dp_writer_acked_by(w, s) >= w->sent);
}

static bool acknack_is_fresh(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			     const struct apus_wire_acknack *a, struct apus_mono now)
{
	if (apus_dp_acknack_is_stale(a, s->ack_count, s->heard, now)) {
		apus_counter_add(&w->counters.acknacks_stale, 1);
		return false;
	}
	if (a->set.base > w->last + 1) {
		apus_counter_add(&w->counters.acknacks_forged, 1);
		return false;
	}
	return true;
}

/* Neither a challenge nor a number that was written: only somebody who is looking for those says
 * it. They are a wide target, so there is no second attempt. */
static bool was_never_told(const struct apus_dp_writer *w, apus_seq base)
{
	return base >= (apus_seq)1 << w->config.proof_bits &&
	       (base < w->first || base > w->last + 1);
}

/* Has an awaited reader answered? */
static bool has_answered(const struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			 const struct apus_wire_acknack *a, const struct apus_dp_addr *from)
{
	if (!w->config.proof_secret)
		return apus_dp_acknack_shows_listening(a, &s->early_acks);
	if (s->wrong_answers >= APUS_DP_WRONG_ANSWERS || a->set.base <= 1)
		return false;
	if (a->set.base != s->challenge + 1 && a->set.base < w->first) {
		s->wrong_answers += s->last_wrong_answer != (uint32_t)a->set.base;
		s->last_wrong_answer = (uint32_t)a->set.base;
		return false;
	}
	/* Only a challenge made for this address shows by itself that the reader is there. */
	if ((a->set.base >= w->first || s->challenge_moved) &&
	    (!from || memcmp(from->ip, s->addr.ip, sizeof(from->ip)) != 0))
		return false;
	s->validated = s->addr;
	return true;
}

unsigned apus_dp_writer_acknack(struct apus_dp_writer *writer, const struct apus_guid *reader,
				const struct apus_wire_acknack *acknack,
				const struct apus_dp_addr *from, struct apus_mono now)
{
	struct apus_dp_writer_state *s = apus_dp_writer_find_state(writer, reader);
	bool missing = acknack->set.num_bits > 0, greeted = false;
	unsigned answer = APUS_DP_ANSWER_MATCHED;

	if (!s || !s->reliable || s->local || s->shm)
		return APUS_DP_ANSWER_NONE;
	if (apus_dp_writer_unproved(writer, s) && was_never_told(writer, acknack->set.base))
		s->wrong_answers = APUS_DP_WRONG_ANSWERS;
	if (!acknack_is_fresh(writer, s, acknack, now))
		return answer;
	apus_counter_add(&writer->counters.acknacks, 1);
	if (acknack->set.base - 1 > s->confirmed)
		s->confirmed = acknack->set.base - 1;
	apus_dp_writer_heard(writer, s);
	s->acked = apus_dp_writer_acked_by(writer, s);
	s->heard = now;
	/* A reader without room has refused what was in flight. */
	if ((s->room == 0 && acknack->room > 0) || writer->worker->config.nack_suppression_ns == 0)
		s->flights.count = 0;
	apus_dp_flights_acknack(&s->flights, &acknack->set, now);
	s->room = acknack->has_room ? acknack->room : UINT32_MAX;
	s->ack_count = acknack->count;
	apus_dp_writer_purge(writer, now);
	if (s->awaited && has_answered(writer, s, acknack, from)) {
		/* From here on it is sent to, and asks for what was written meanwhile. */
		s->awaited = false;
		apus_dp_writer_derive(writer);
		greeted = s->acked < writer->sent;
		if (writer->config.proof_secret)
			answer |= APUS_DP_ANSWER_PROVED;
	} else if (apus_dp_writer_unproved(writer, s)) {
		/* A reader that has had a HEARTBEAT would only repeat its answer, without end. */
		if (acknack->set.base <= 1)
			apus_dp_writer_heartbeat(writer, s);
		return answer;
	}
	if (acknack->set.base > 0 && acknack->set.base - 1 > s->acked) {
		apus_dp_writer_window_acked(writer, s, acknack->set.base - 1);
		apus_dp_writer_owing_acked(writer, s, acknack->set.base - 1);
		apus_dp_writer_push_acked(writer, s);
		apus_dp_writer_settle(writer);
		apus_dp_writer_window_learn(writer, s, true, missing);
		if (s->waiting_seq)
			apus_dp_writer_window_move(writer, s, now);
		if (s->unsent_seq && apus_wire_peer_is_apus(&s->peer))
			apus_dp_writer_push_on(writer, s);
		/* It takes what it gets and lacks more: the next HEARTBEAT need not keep it waiting. One that makes
		 * no progress may be full, and is asked ever more rarely. */
		if (missing)
			apus_dp_writer_lagging(writer, now);
	} else {
		apus_dp_writer_window_learn(writer, s, false, missing);
	}
	if (s->request.num_bits)
		apus_dp_writer_request_acked(writer, s, acknack->set.base, now);
	/* A request is followed by where things stand, and an ACKNACK without the final flag is always
	 * answered: a reader that has just matched may be waiting for the first HEARTBEAT. */
	if (greeted || s->awaited) {
		if (missing)
			(void)repair(writer, s, &acknack->set, now);
		apus_dp_writer_heartbeat(writer, s);
	} else if (missing ? !apus_dp_writer_put_off(writer, s, &acknack->set, now)
			   : !acknack->final) {
		apus_dp_writer_answer(writer, s, &acknack->set, now);
	}
	return answer;
}
