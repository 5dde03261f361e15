/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The part of reception that all routes share. A route describes each change as an arrival, puts
 * the arrivals in order, and calls
 *
 *     apus_dp_batch_begin();  apus_dp_reader_receive() for each;  apus_dp_batch_end();
 *
 * The batch does once what need not be done for each sample: timers before, and wake-ups after.
 */
#ifndef APUS_DATAPLANE_READER_RECEIVE_H
#define APUS_DATAPLANE_READER_RECEIVE_H

#include "dataplane/reader/internal.h"
#include "dataplane/rhc/steps.h"

struct apus_dp_batch {
	struct apus_mono now;
	struct apus_sample *direct; /* where the next sample may be delivered; NULL once it is */
	const struct apus_dp_origin *origin; /* for a sink; may be NULL */
	uint32_t news;                       /* times that something became readable */
};

/** receive.c: the work of apus_dp_batch_begin() for a reader with timed QoS. */
void apus_dp_batch_catch_up(struct apus_dp_reader *r, struct apus_mono now);
/** apus_dp_reader_receive() for any change and any plan. */
enum apus_dp_admit_result apus_dp_reader_receive_any(struct apus_dp_reader_state *s,
						     struct apus_dp_arrival *a,
						     struct apus_dp_batch *batch);
/** Refuses a sample because there is no slot for its payload. Returns APUS_DP_REFUSED. */
enum apus_dp_admit_result apus_dp_reader_lack_slot(struct apus_dp_reader_state *s, apus_seq seq,
						   bool refused_before);
/** Counts a change that names no instance. Returns APUS_DP_MALFORMED. */
enum apus_dp_admit_result apus_dp_reader_bad_key(struct apus_dp_reader_state *s);
/** Reports a limit, a loss or a displacement to the watchers and the log. */
void apus_dp_reader_note_trouble(struct apus_dp_reader_state *s, apus_seq seq,
				 enum apus_dp_admit_result result, enum apus_dp_refusal refusal,
				 apus_instance instance);

static APUS_ALWAYS_INLINE void apus_dp_batch_begin(struct apus_dp_reader *r, struct apus_mono now)
{
	const struct apus_dp_history *h = &r->inbox.history;

	if (APUS_UNLIKELY(apus_dp_inbox_is_behind(&r->inbox, now) || h->purges || h->any_expires))
		apus_dp_batch_catch_up(r, now);
}

static APUS_ALWAYS_INLINE void apus_dp_batch_end(struct apus_dp_reader *r,
						 const struct apus_dp_batch *batch)
{
	if (APUS_INVARIANTS && !r->config.sink)
		apus_dp_history_check(&r->inbox.history);
	if (APUS_LIKELY(batch->news)) {
		apus_counter_add(&r->counters.delivered, batch->news);
		r->news += batch->news;
		if (APUS_UNLIKELY(r->watched.mask || r->event_interest)) {
			r->news--;
			apus_dp_reader_raise(r);
		}
	}
	if (APUS_UNLIKELY(r->alarm.wanted))
		apus_dp_reader_hint_alarm(r, batch->now);
	if (APUS_UNLIKELY(r->flips_told != r->inbox.peers.flips))
		apus_dp_reader_note_flips(r);
}

/** False if samples must pass through the history. A group orders samples across readers, and a
 *  refused sample may be due before any other. */
static inline bool apus_dp_reader_delivers_directly(const struct apus_dp_reader *r)
{
	return APUS_LIKELY(!r->config.subscriber) && APUS_LIKELY(!r->any_refused);
}

/** Begins a take that may get up to `max` samples directly. */
static inline struct apus_dp_taker apus_dp_taker_begin(const struct apus_dp_reader *r,
						       struct apus_sample *samples, uint32_t max)
{
	return (struct apus_dp_taker){samples, 0, apus_dp_reader_delivers_directly(r) ? max : 0};
}

/** Where the next sample may be delivered, or NULL. Unless the reader is a plain queue, that sample
 *  must be the only one: a later one could displace it or change its instance's state. */
static APUS_ALWAYS_INLINE struct apus_sample *apus_dp_taker_next(struct apus_dp_reader *r,
								 const struct apus_dp_taker *taker,
								 bool is_queue, bool is_last)
{
	bool is_allowed = taker->count < taker->max && (is_queue || (is_last && taker->count == 0));

	return is_allowed && apus_dp_loan_reserve(r) ? &taker->samples[taker->count] : NULL;
}

/** Ends the take, and returns how many samples it has got. Only those of a queue share an instance. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_taker_end(struct apus_dp_reader *r,
						     const struct apus_dp_taker *taker)
{
	if (taker->count == 0)
		return 0;
	for (uint32_t i = 0; i + 1 < taker->count && r->is_queue; i++)
		taker->samples[i].info.sample_rank = (int32_t)(taker->count - 1 - i);
	apus_counter_add(&r->counters.express, taker->count);
	r->has_taken = true;
	if (APUS_UNLIKELY(r->event_raised) && r->inbox.history.first == APUS_DP_NONE)
		apus_dp_reader_lower_event(r);
	return taker->count;
}

/* Describes a sample that has bypassed the history, as a take from the history would. */
static APUS_ALWAYS_INLINE void
apus_dp_reader_describe(const struct apus_dp_reader *r, const struct apus_dp_reader_state *s,
			const struct apus_dp_arrival *a, const struct apus_dp_instance *i,
			struct apus_mono now, struct apus_sample_info *info)
{
	apus_dp_info_clear(info);
	info->writer = s->guid;
	info->seq = a->seq;
	info->source_time_ns = a->source_time.ns;
	info->reception_time_ns = a->received.ns ? a->received.ns : now.ns;
	info->instance = apus_dp_history_handle(i);
	info->instance_state = APUS_STATE_ALIVE;
	info->valid_data = true;
	info->filter_generation = r->inbox.filter_generation;
	if (APUS_UNLIKELY(i->is_reborn)) {
		const struct apus_dp_generations generations =
			apus_dp_instance_generations(&r->inbox.history.instances, i);

		info->disposed_generation_count = generations.disposed;
		info->no_writers_generation_count = generations.no_writers;
	}
	if (APUS_UNLIKELY(a->marks))
		apus_dp_marks_show(a->marks, info);
}

/* Filter, key and copy, for a sample with data. Returns APUS_DP_STORED if admission follows. */
static APUS_ALWAYS_INLINE enum apus_dp_admit_result
apus_dp_reader_prepare(struct apus_dp_reader *r, struct apus_dp_reader_state *s,
		       struct apus_dp_arrival *a, uint32_t steps, struct apus_mono now,
		       uint8_t key[APUS_DP_KEY_BYTES_MAX])
{
	a->key = key;
	a->key_is_padded = true;
	if (steps & APUS_DP_STEP_FILTER) {
		a->filter_word = apus_dp_inbox_filter(&r->inbox, a);
		if (a->filter_word == APUS_DP_FILTER_REJECTED && !(steps & APUS_DP_STEP_LAST_VALUE))
			return APUS_DP_STORED; /* admission needs no more to reject it */
	}
	if (steps & APUS_DP_STEP_KEY) {
		int bytes = apus_wire_key_path_padded(&r->key_path, r->plan, a->payload,
						      a->payload_bytes, key);

		if (APUS_UNLIKELY(bytes < 0))
			return apus_dp_reader_bad_key(s);
		a->key_bytes = (size_t)bytes;
	}
	if (APUS_UNLIKELY(steps & (APUS_DP_STEP_LIFESPAN | APUS_DP_STEP_ORDER)))
		a->wall_now = apus_quick_wall_at(&r->worker->clock, now);
	if (a->slot_ref == APUS_DP_NONE) {
		struct apus_dp_slot *slot =
			apus_dp_slot_copy(r, a->payload, (uint32_t)a->payload_bytes);

		if (APUS_UNLIKELY(!slot))
			return apus_dp_reader_lack_slot(s, a->seq, a->refused_before);
		a->slot_ref = (uintptr_t)slot;
	}
	return APUS_DP_STORED;
}

/* Delivery and bookkeeping after admission. */
static APUS_ALWAYS_INLINE enum apus_dp_admit_result
apus_dp_reader_conclude(struct apus_dp_reader *r, struct apus_dp_reader_state *s,
			struct apus_dp_arrival *a, enum apus_dp_admit_result result,
			const struct apus_dp_admission *out, struct apus_dp_batch *batch)
{
	if (out->direct) {
		apus_dp_reader_describe(r, s, a, out->direct, batch->now, &batch->direct->info);
		apus_dp_history_pin(&r->inbox.history, out->direct);
		apus_dp_loan_open(r, apus_dp_slot_of(a->slot_ref),
				  apus_dp_instance_idx(out->direct), batch->direct);
		batch->direct = NULL;
		a->slot_ref = APUS_DP_NONE;
		batch->news++;
		apus_counter_add(&r->counters.results[APUS_DP_STORED], 1);
		return APUS_DP_STORED;
	}
	if (APUS_UNLIKELY(out->refusal || result == APUS_DP_MALFORMED ||
			  r->watched.mask & APUS_STATUS_SAMPLE_LOST))
		apus_dp_reader_note_trouble(s, a->seq, result, out->refusal, out->instance);
	if (out->keeps_slot)
		a->slot_ref = APUS_DP_NONE;
	batch->news += out->available;
	apus_counter_add(&r->counters.results[result], 1);
	return result;
}

/** The plan for a sample with data of this size. It has one of APUS_DP_STEPS_RARE if the sample needs
 *  apus_dp_reader_receive_any(). */
static APUS_ALWAYS_INLINE uint32_t apus_dp_reader_steps(const struct apus_dp_reader *r,
							const struct apus_dp_reader_state *s,
							size_t payload_bytes)
{
	if (APUS_UNLIKELY(r->config.sink || payload_bytes > r->config.payload_bytes_max))
		return APUS_DP_STEP_SINK;
	return r->inbox.peers.peers[s->slot].steps;
}

/** apus_dp_reader_receive() for a sample with data whose plan has no rare step. */
static APUS_ALWAYS_INLINE enum apus_dp_admit_result
apus_dp_reader_receive_data(struct apus_dp_reader *r, struct apus_dp_reader_state *s,
			    struct apus_dp_arrival *a, uint32_t steps, struct apus_dp_batch *batch)
{
	struct apus_dp_admission out = {0};
	uint8_t key[APUS_DP_KEY_BYTES_MAX];
	enum apus_dp_admit_result result;

	steps &= ~APUS_DP_STEPS_RARE; /* lets the compiler drop those steps */
	a->match_slot = s->slot;
	a->reliable = s->reliable;
	a->may_bypass = batch->direct != NULL;
	if ((result = apus_dp_reader_prepare(r, s, a, steps, batch->now, key)))
		return result;
	result = apus_dp_admit_data(&r->inbox, a, steps, batch->now, &out);
	return apus_dp_reader_conclude(r, s, a, result, &out, batch);
}

/**
 * Takes the next change of a writer through admission.
 *
 * a->slot_ref is a slot with the payload, or APUS_DP_NONE if the payload is yet to be copied. If it
 * is a slot on return, the caller releases that slot.
 */
static APUS_ALWAYS_INLINE enum apus_dp_admit_result
apus_dp_reader_receive(struct apus_dp_reader_state *s, struct apus_dp_arrival *a,
		       struct apus_dp_batch *batch)
{
	struct apus_dp_reader *r = s->reader;
	const uint32_t steps = apus_dp_reader_steps(r, s, a->payload_bytes);
	enum apus_dp_admit_result result;
	struct apus_dp_arrival any;
	struct apus_dp_batch same;

	if (APUS_LIKELY(!(steps & APUS_DP_STEPS_RARE) && a->has_data && !a->change))
		return apus_dp_reader_receive_data(r, s, a, steps, batch);
	/* Copies, so that the originals can stay in registers. */
	any = *a;
	same = *batch;
	result = apus_dp_reader_receive_any(s, &any, &same);
	a->slot_ref = any.slot_ref;
	batch->direct = same.direct;
	batch->news = same.news;
	return result;
}

#endif
