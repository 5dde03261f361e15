/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The direct path of a take: from a shared-memory log to the caller, past the empty history; see take.h.
 *
 * The path lists the records, finds their instances, puts them into the order that the history would give them, and
 * emits them. The reader changes only at the end, so any obstacle before that leaves all the records to the history.
 * Where no instance can change the results, it only notes the keys (core/noted.h).
 *
 * Another process can change the log at any time. A payload is therefore parsed only in a copy, except for a short
 * key. A fixed layout needs no parsing, so it is copied once. The log's floor then validates all copies together.
 *
 * Only logs.c includes this file, so that a lone sample pays for no call in between.
 */
#ifndef APUS_DATAPLANE_READER_DIRECT_H
#define APUS_DATAPLANE_READER_DIRECT_H

#include "dataplane/reader/lookup.h"
#include "dataplane/reader/shm/record.h"
#include "dataplane/reader/take/take.h"

#include <sys/param.h>

#define RUN APUS_WIRE_RUN_MAX
/* With any other step, a writer's samples go through the history. */
#define DIRECT_STEPS                                                                               \
	(APUS_DP_STEP_KEY | APUS_DP_STEP_FILTER | APUS_DP_STEP_OWNERSHIP | APUS_DP_STEP_DEADLINE | \
	 APUS_DP_STEP_LIFESPAN)
/* The largest payload that becomes a value here. Beside a larger one, the history costs little. */
#define COPY_BYTES 2048
/* With more records their cache misses overlap anyway, and comparing all keys would cost more. */
#define NOTED_RUN 16

/* The arrays have an item for each listed record. */
struct direct {
	struct apus_dp_listing list;
	uint64_t rejected;               /* a bit for each that the filter rejects */
	struct apus_dp_slot *slots[RUN]; /* for loans */
	struct apus_dp_lookup lookups[RUN];
	uint8_t ranks[RUN]; /* how many later samples its instance has */
	uint8_t order[RUN]; /* the records of the results */
	alignas(APUS_LINE_BYTES) uint8_t copy[COPY_BYTES + APUS_LINE_BYTES];
};

/* ---- payloads ------------------------------------------------------------------------------- */

/* Returns a payload that no other process can change. A copy is valid until the next call. */
static APUS_ALWAYS_INLINE const uint8_t *own_payload(struct direct *d, uint32_t k, bool is_loan)
{
	const struct apus_wire_sample *sample = &d->list.samples[k];
	uint8_t *copy = d->copy + APUS_LINE_BYTES - APUS_WIRE_ENCAP_BYTES;

	if (is_loan)
		return d->slots[k]->payload;
	apus_wire_join(copy, apus_wire_parts_of(sample->payload, sample->payload_bytes));
	return copy;
}

static APUS_ALWAYS_INLINE void release_slots(struct apus_dp_reader *r, struct direct *d,
					     uint32_t count)
{
	while (count)
		apus_dp_slot_release(r, d->slots[--count]);
}

/* Gives each payload a slot. A large one that cannot stay in its writer's memory is a case for the history. */
static APUS_ALWAYS_INLINE bool fill_slots(struct apus_dp_reader_state *s, struct direct *d,
					  uint32_t count)
{
	struct apus_dp_reader *r = s->reader;
	uint32_t k = 0;

	for (; k < count; k++) {
		const struct apus_wire_sample *sample = &d->list.samples[k];

		if (APUS_LIKELY(sample->payload_bytes < APUS_DP_BORROW_MIN_BYTES))
			d->slots[k] =
				apus_dp_slot_try_copy(r, sample->payload, sample->payload_bytes);
		else
			d->slots[k] =
				apus_dp_slot_borrow(s, d->list.flags[k] >> APUS_DP_SHM_TICKET_SHIFT,
						    sample->payload, sample->payload_bytes);
		if (APUS_UNLIKELY(!d->slots[k]))
			break;
	}
	if (APUS_LIKELY(k == count) && apus_dp_listing_is_valid(s, &d->list))
		return true;
	release_slots(r, d, k);
	return false;
}

/* ---- instances and order -------------------------------------------------------------------- */

/* Applies the lifespan and the filter, and extracts the keys. Returns false if a sample is not routine. */
static APUS_ALWAYS_INLINE bool screen(struct apus_dp_reader_state *s, struct direct *d,
				      uint32_t count, uint32_t steps, bool is_loan,
				      struct apus_mono now)
{
	const struct apus_dp_reader *r = s->reader;

	for (uint32_t k = 0; k < count; k++) {
		const struct apus_wire_sample *sample = &d->list.samples[k];
		const uint32_t bytes = sample->payload_bytes;

		if (steps & APUS_DP_STEP_LIFESPAN &&
		    !apus_mono_before(now, apus_dp_reader_expiry(s, sample->timestamp, now)))
			return false;
		if (steps & APUS_DP_STEP_FILTER) {
			const uint8_t *payload = own_payload(d, k, is_loan);
			/* The filter may be the application's code, which must not see a torn copy. */
			const enum apus_dp_filter_word word =
				apus_dp_listing_is_valid(s, &d->list)
					? apus_dp_inbox_filter(&r->inbox, 0, payload, bytes)
					: APUS_DP_FILTER_FAILED;

			if (word == APUS_DP_FILTER_FAILED)
				return false;
			if (word == APUS_DP_FILTER_REJECTED) {
				d->rejected |= UINT64_C(1) << k;
				continue;
			}
		}
		if (steps & APUS_DP_STEP_KEY &&
		    !apus_dp_lookup_short_key(r, sample->payload, bytes, &d->lookups[k]))
			apus_dp_lookup_any_key(r, own_payload(d, k, is_loan), bytes,
					       &d->lookups[k]);
	}
	return true;
}

static APUS_ALWAYS_INLINE bool is_rejected(const struct direct *d, uint32_t k, uint32_t steps)
{
	return steps & APUS_DP_STEP_FILTER && d->rejected >> k & 1;
}

static APUS_ALWAYS_INLINE uint32_t instance_idx(const struct direct *d, uint32_t k, uint32_t steps)
{
	return steps & APUS_DP_STEP_KEY ? d->lookups[k].instance_idx : 0;
}

/* True if any instance would take these samples, and nothing but a call can ask for it. */
static APUS_ALWAYS_INLINE bool may_note(const struct apus_dp_reader_state *s,
					const struct direct *d, uint32_t count,
					const struct apus_dp_take *take, uint32_t steps)
{
	const struct apus_dp_reader *r = s->reader;
	const struct apus_dp_history *h = &r->inbox.history;

	if ((steps & (APUS_DP_STEP_KEY | APUS_DP_STEP_OWNERSHIP)) != APUS_DP_STEP_KEY ||
	    take->infos || count > NOTED_RUN ||
	    h->instances.keys.count + r->noted_count + count > h->instances.keys.capacity ||
	    h->loan_count | h->purges | r->inbox.peers.leased | r->alarm.wanted | s->durable.is_on)
		return false;
	for (uint32_t k = 0; k < count; k++)
		if (!is_rejected(d, k, steps) && !apus_dp_lookup_has_key(&d->lookups[k]))
			return false;
	return true;
}

static APUS_ALWAYS_INLINE void note(struct apus_dp_reader_state *s, const struct apus_dp_lookup *l,
				    struct apus_mono now)
{
	struct apus_dp_noted *noted = &s->reader->worker->noted;

	if (APUS_UNLIKELY(noted->count == APUS_DP_NOTED_MAX))
		apus_dp_noted_apply(noted);
	noted->keys[noted->count++] =
		(struct apus_dp_noted_key){s, {l->key_words, l->key_bytes, l->hash}, now};
	s->reader->noted_count++;
}

/* True if all instances are routine, and known to the application. */
static APUS_ALWAYS_INLINE bool find_instances(const struct apus_dp_reader_state *s,
					      struct direct *d, uint32_t count, uint32_t steps)
{
	const struct apus_dp_inbox *inbox = &s->reader->inbox;
	const struct apus_dp_instances *t = &inbox->history.instances;
	const uint32_t bit = (uint32_t)inbox->peers.peers[s->slot].bit;

	if (!(steps & APUS_DP_STEP_KEY))
		return t->keys.count && !t->items->view_new &&
		       apus_dp_is_routine(t, t->items, bit, s->slot, steps);
	apus_dp_reader_find_noted(s->reader);
	for (uint32_t k = 0; k < count; k++)
		if (!is_rejected(d, k, steps))
			apus_dp_lookup_guess(t, &d->lookups[k]);
	for (uint32_t k = 0; k < count; k++) {
		const struct apus_dp_instance *i;

		if (is_rejected(d, k, steps))
			continue;
		i = apus_dp_lookup_instance(t, &d->lookups[k]);
		if (APUS_UNLIKELY(!i || i->view_new ||
				  !apus_dp_is_routine(t, i, bit, s->slot, steps)))
			return false;
	}
	return true;
}

/* The next record that has the key of record `k`, plus 1; 0: none. */
static APUS_ALWAYS_INLINE uint32_t next_with_key(const struct direct *d, uint32_t k, uint32_t count,
						 uint32_t steps)
{
	const struct apus_dp_lookup *own = &d->lookups[k];

	while (++k < count)
		if (!is_rejected(d, k, steps) && d->lookups[k].hash == own->hash &&
		    d->lookups[k].key_bytes == own->key_bytes &&
		    memcmp(&d->lookups[k].key_words, &own->key_words, sizeof(own->key_words)) == 0)
			return k + 1;
	return 0;
}

static APUS_ALWAYS_INLINE uint32_t count_accepted(const struct direct *d, uint32_t count,
						  uint32_t steps)
{
	return steps & APUS_DP_STEP_FILTER && d->rejected
		       ? count - (uint32_t)__builtin_popcountll(d->rejected)
		       : count;
}

/* Orders the results as the history does: each instance keeps its newest `depth` samples, and those follow each
 * other, at the place of the oldest. Returns the number of results. */
static APUS_ALWAYS_INLINE uint32_t group(struct apus_dp_instance *items, struct direct *d,
					 uint32_t count, uint32_t depth, uint32_t steps,
					 bool is_noted)
{
	uint8_t later[RUN]; /* the next record of the instance, plus 1; 0: none */
	uint32_t result_count = 0;
	uint64_t placed = 0;

	for (uint32_t k = count; k-- > 0;) {
		if (is_rejected(d, k, steps))
			continue;
		if (is_noted) {
			later[k] = (uint8_t)next_with_key(d, k, count, steps);
		} else {
			later[k] = (uint8_t)items[instance_idx(d, k, steps)].selected;
			items[instance_idx(d, k, steps)].selected = k + 1;
		}
		d->ranks[k] = later[k] ? d->ranks[later[k] - 1] + 1 : 0;
	}
	for (uint32_t k = 0; k < count; k++) {
		if (is_rejected(d, k, steps) || d->ranks[k] >= depth || placed >> k & 1)
			continue;
		for (uint32_t next = k + 1; next; next = later[next - 1]) {
			d->order[result_count++] = (uint8_t)(next - 1);
			placed |= UINT64_C(1) << (next - 1);
		}
		if (!is_noted)
			items[instance_idx(d, k, steps)].selected = 0;
	}
	return result_count;
}

/* ---- results -------------------------------------------------------------------------------- */

static APUS_ALWAYS_INLINE void describe(const struct apus_dp_reader_state *s,
					const struct apus_wire_sample *sample,
					const struct apus_dp_instance *i, uint32_t rank,
					struct apus_mono now, struct apus_sample_info *info)
{
	const struct apus_dp_inbox *inbox = &s->reader->inbox;
	const struct apus_dp_generations generations =
		apus_dp_instance_generations(&inbox->history.instances, i);

	apus_dp_info_clear(info);
	info->writer = s->guid;
	info->seq = sample->seq;
	info->source_time_ns = sample->timestamp.ns;
	info->reception_time_ns = now.ns;
	info->instance = apus_dp_history_handle(i);
	info->instance_state = APUS_STATE_ALIVE;
	info->valid_data = true;
	info->disposed_generation_count = generations.disposed;
	info->no_writers_generation_count = generations.no_writers;
	info->sample_rank = (int32_t)rank;
	info->filter_generation = inbox->filter_generation;
}

/* Emits the results. is_grouped: group() has ordered them; otherwise they are the newest records. Returns false if
 * one does not become a value. */
static APUS_ALWAYS_INLINE bool emit(struct apus_dp_reader_state *s, struct direct *d,
				    uint32_t count, uint32_t result_count,
				    struct apus_dp_take *take, uint32_t steps, bool is_grouped,
				    bool is_loan, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_history *h = &r->inbox.history;
	const uint32_t first = take->count;

	for (uint32_t n = 0; n < result_count; n++) {
		const uint32_t k = is_grouped ? d->order[n] : count - result_count + n;
		const struct apus_wire_sample *sample = &d->list.samples[k];
		struct apus_sample_info *info = apus_dp_take_info(take, first + n, is_loan);
		const uint32_t idx = info ? instance_idx(d, k, steps) : 0,
			       bytes = sample->payload_bytes;

		if (info)
			describe(s, sample, &h->instances.items[idx],
				 is_grouped ? d->ranks[k] : count - 1 - k, now, info);
		if (is_loan) {
			apus_dp_history_ref(h, &h->instances.items[idx]);
			d->slots[k]->holders += count > 1; /* a lone loan takes the hold over */
			apus_dp_loan_open(r, d->slots[k], idx, &take->loans[first + n]);
			if (APUS_UNLIKELY(bytes >= APUS_DP_BORROW_MIN_BYTES))
				apus_counter_add(&r->counters.lent, 1);
		} else if (!apus_dp_take_copy(take, first + n, sample->payload, bytes) &&
			   !apus_dp_take_decode(take, first + n, own_payload(d, k, false), bytes,
						false)) {
			return false;
		}
	}
	return is_loan || apus_dp_listing_is_valid(s, &d->list);
}

/* Books the records as received, and their samples as stored and taken. */
static APUS_ALWAYS_INLINE void book(struct apus_dp_reader_state *s, const struct direct *d,
				    uint32_t count, uint32_t result_count, uint32_t steps,
				    bool is_noted, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_inbox *inbox = &r->inbox;
	const uint32_t accepted_count = count_accepted(d, count, steps);
	const uint32_t replaced = accepted_count - result_count;

	for (uint32_t k = 0; (is_noted || steps & APUS_DP_STEP_DEADLINE) && k < count; k++) {
		if (is_rejected(d, k, steps))
			continue;
		if (is_noted)
			note(s, &d->lookups[k], now);
		else
			apus_dp_deadlines_activity(&inbox->history.instances.deadlines,
						   instance_idx(d, k, steps), now);
	}
	if (steps & APUS_DP_STEP_FILTER)
		apus_counter_add(&r->counters.results[APUS_DP_REJECTED_FILTER],
				 count - accepted_count);
	if (APUS_UNLIKELY(replaced)) {
		apus_dp_count_loss(&inbox->counters, APUS_DP_LOST_REPLACED, replaced);
		apus_counter_add(&r->counters.results[APUS_DP_DISPLACED], replaced);
		apus_dp_watched_tell(&r->watched, APUS_STATUS_SAMPLE_LOST);
	}
	if (accepted_count)
		apus_dp_admit_renew(inbox, &inbox->peers.peers[s->slot], now);
	apus_dp_history_tick(&inbox->history, now);
	inbox->counters.available += accepted_count;
	apus_counter_add(&r->counters.results[APUS_DP_STORED], result_count);
	apus_counter_add(&r->counters.express, count == 1 && result_count);
	apus_dp_listing_pass(s, &d->list, count);
	apus_dp_shm_conclude(s, &(struct apus_dp_reception){.now = now, .news = accepted_count});
}

/* ---- the path ------------------------------------------------------------------------------- */

/* Returns false if the records need the history. */
static APUS_ALWAYS_INLINE bool deliver(struct apus_dp_reader_state *s, struct direct *d,
				       uint32_t count, struct apus_dp_take *take, uint32_t steps,
				       bool is_loan, struct apus_mono now)
{
	const struct apus_dp_history *h = &s->reader->inbox.history;
	const uint32_t depth =
		h->options.keep_all ? h->options.max_samples_per_instance : h->options.depth;
	const bool is_grouped = count > 1 && steps & (APUS_DP_STEP_KEY | APUS_DP_STEP_FILTER);
	uint32_t accepted_count,
		result_count; /* the latter without those that KEEP_LAST replaces */
	bool is_noted;

	d->rejected = 0;
	if (steps & (APUS_DP_STEP_LIFESPAN | APUS_DP_STEP_FILTER | APUS_DP_STEP_KEY) &&
	    !screen(s, d, count, steps, is_loan, now))
		return false;
	is_noted = !is_loan && may_note(s, d, count, take, steps);
	if (!is_noted && !find_instances(s, d, count, steps))
		return false;
	accepted_count = count_accepted(d, count, steps);
	result_count = is_grouped   ? group(h->instances.items, d, count, depth, steps, is_noted)
		       : count == 1 ? accepted_count
				    : MIN(accepted_count, depth);
	if (h->options.keep_all && result_count < accepted_count)
		return false; /* the history refuses some */
	if (!emit(s, d, count, result_count, take, steps, is_grouped, is_loan, now))
		return false;
	take->count += result_count;
	book(s, d, count, result_count, steps, is_noted, now);
	return true;
}

/* True if the history would give the take these records and no others. It receives at least a run of them. */
static APUS_ALWAYS_INLINE bool is_complete(const struct apus_dp_reader *r,
					   const struct apus_dp_listing *list, uint64_t until,
					   const struct apus_dp_take *take, bool is_loan)
{
	const struct apus_dp_history *h = &r->inbox.history;

	/* A loan keeps a slot, which the history would lack. */
	if (!list->count ||
	    h->loan_count + (is_loan ? 0 : take->count) + list->count > h->options.max_samples)
		return false;
	if (list->behind >= until)
		return true;
	return list->count == MIN(take->max - take->count, RUN) &&
	       (take->max == RUN || (take->max > RUN && r->plan.is_queue));
}

static APUS_ALWAYS_INLINE bool take_records(struct apus_dp_shm_in *end, uint64_t until,
					    struct apus_dp_take *take, uint32_t steps, bool is_lone,
					    bool is_loan, struct apus_mono now)
{
	struct apus_dp_reader_state *s = end->state;
	struct apus_dp_reader *r = s->reader;
	const uint32_t arena_bytes = take->arena_bytes;
	const uint64_t payload_bytes = take->payload_bytes;
	uint8_t *const arena = take->arena;
	struct direct d;
	uint32_t count;
	bool is_delivered;

	apus_dp_log_list(end, until, is_lone ? 1 : MIN(take->max - take->count, RUN), 0,
			 is_loan ? UINT32_MAX : COPY_BYTES, &d.list);
	if (!is_complete(r, &d.list, until, take, is_loan))
		return false;
	count = is_lone ? 1 : d.list.count;
	if (steps & APUS_DP_STEP_FILTER &&
	    apus_dp_record_filter_word(s, d.list.all_flags, d.list.samples[0].seq))
		steps &= ~APUS_DP_STEP_FILTER;
	if (is_loan && (count > r->loans.used - r->inbox.history.loan_count ||
			!apus_dp_listing_is_valid(s, &d.list) || !fill_slots(s, &d, count)))
		return false;
	is_delivered = deliver(s, &d, count, take, steps, is_loan, now);
	if (is_loan) {
		if (count > 1 || !is_delivered || is_rejected(&d, 0, steps))
			release_slots(r, &d, count);
	} else if (APUS_UNLIKELY(!is_delivered)) {
		take->has_failed = false;
		take->arena = arena;
		take->arena_bytes = arena_bytes;
		take->payload_bytes = payload_bytes;
	}
	return is_delivered;
}

/* The compiler drops the loops from its copies for a lone record, and the stages from those for the usual topics. */
static APUS_ALWAYS_INLINE bool specialise(struct apus_dp_shm_in *end, uint64_t until,
					  struct apus_dp_take *take, uint32_t steps, bool is_lone,
					  struct apus_mono now)
{
	until = is_lone ? end->log.next.position + 1 : until;
	return take->loans ? take_records(end, until, take, steps, is_lone, true, now)
			   : take_records(end, until, take, steps, is_lone, false, now);
}

static APUS_ALWAYS_INLINE uint32_t steps_of(const struct apus_dp_shm_in *end)
{
	return end->state->reader->inbox.peers.peers[end->state->slot].steps;
}

/* Hands the next records of a log to a take. `until` is the position behind those that were there when the take
 * began. Returns false, with nothing changed, if they need the history. */
static APUS_NOINLINE bool take_run(struct apus_dp_shm_in *end, uint64_t until,
				   struct apus_dp_take *take, struct apus_mono now)
{
	const uint32_t steps = steps_of(end);

	if (steps & ~DIRECT_STEPS)
		return false;
	if (until == end->log.next.position + 1)
		return specialise(end, until, take, steps, true, now);
	return steps ? specialise(end, until, take, steps, false, now)
		     : specialise(end, until, take, 0, false, now);
}

/* The same for one record. */
static APUS_ALWAYS_INLINE bool take_lone(struct apus_dp_shm_in *end, struct apus_dp_take *take,
					 struct apus_mono now)
{
	const uint32_t steps = steps_of(end);

	if (!steps)
		return specialise(end, 0, take, 0, true, now);
	if (steps == APUS_DP_STEP_KEY)
		return specialise(end, 0, take, APUS_DP_STEP_KEY, true, now);
	return take_run(end, end->log.next.position + 1, take, now);
}

#endif
