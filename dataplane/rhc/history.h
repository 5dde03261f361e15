/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The reader history cache (RHC): the samples that an application can read or take, and the states
 * of their instances (DDS 1.4 §2.2.2.5).
 *
 * All entries lie in one array. An entry in the history is in two lists: all entries by reception,
 * and the entries of its instance. A history that follows use moves its array when it grows, so a
 * pointer to an entry is valid only until the next entry is added. A loan needs no entry.
 *
 * An entry names its payload by an opaque `slot_ref`. The history calls `release` once for each,
 * unless a take passes it on.
 *
 * A *withheld* entry waits outside the history and has a reference to its instance: for its coherent set (sets.c), for
 * the time-based filter (late.c), or as a last value (last_value.c).
 *
 * An entry without data reports that an instance was disposed or lost its last writer. Such a *notice*
 * does not count against the limits. An instance has at most one, and new data removes it.
 *
 * A history that *keeps disposes* queues each dispose like a sample: the entry counts against max_samples,
 * and stays until it is taken. A dispose that finds no room and cannot wait is a notice until the next
 * entry of its instance comes, which then needs room for both.
 *
 * KEEP_LAST displaces the oldest sample of the same instance at `depth`, and also at max_samples if
 * the instance has a sample to give up. Otherwise a full history refuses the new sample.
 */
#ifndef APUS_DATAPLANE_HISTORY_H
#define APUS_DATAPLANE_HISTORY_H

#include "base/invariant.h"
#include "dataplane/core/marks.h"
#include "dataplane/rhc/instance.h"
#include "dataplane/rhc/related_index.h"
#include "dataplane/rhc/state_index.h"

/** Why there is no room: DDS SampleRejectedStatusKind, and the lack of memory for a payload. */
enum apus_dp_refusal {
	APUS_DP_REFUSED_NOT = 0,
	APUS_DP_REFUSED_INSTANCES = 1,
	APUS_DP_REFUSED_SAMPLES = 2,
	APUS_DP_REFUSED_PER_INSTANCE = 3,
	APUS_DP_REFUSED_SLOTS = 4,
	APUS_DP_REFUSAL_KINDS = 5,
};

struct apus_dp_history_options {
	bool keep_all;
	bool keeps_disposes; /* needs keep_all */
	bool by_source;   /* destination order: by source time, then writer, then sequence number */
	bool by_instance; /* an access returns the samples of an instance together */
	bool grows;       /* entries are allocated as they are needed, from instances.budget */
	bool deadline_outlives_writers;
	bool is_listed;       /* the history has the array `listed` */
	uint32_t depth;       /* KEEP_LAST: 1 … max_samples_per_instance */
	uint32_t max_samples; /* 1 … 2^24 */
	uint32_t max_samples_per_instance;
	uint32_t max_loans; /* 0 … 2^24 */
	uint64_t *stamp;    /* arrival count shared with other histories, from 1; or NULL */
	int64_t purge_no_writers_ns; /* these three: 0 or APUS_INFINITE_NS for none */
	int64_t purge_disposed_ns;
	int64_t deadline_ns;
	void (*release)(void *context, uintptr_t slot_ref);
	void *release_context;
	struct apus_dp_instances_options instances;
};

/** Bits of the status info (RTPS 2.5 §9.6.4.9). */
enum apus_dp_change { APUS_DP_ALIVE = 0, APUS_DP_DISPOSE = 1, APUS_DP_UNREGISTER = 2 };

/** What the history records of one change, apart from its marks. */
struct apus_dp_record {
	struct apus_guid writer;
	apus_seq seq;
	struct apus_wall source_time;
	struct apus_mono reception_time;
	struct apus_mono expires_at; /* INT64_MAX: never */
	uint64_t filter_generation;
	struct apus_eid publisher; /* the writer's; 0: not known */
	uint16_t match_slot;
	uint16_t change;    /* enum apus_dp_change */
	uintptr_t slot_ref; /* APUS_DP_NONE: no payload */
};

enum apus_dp_entry_place : uint8_t {
	APUS_DP_ENTRY_FREE,
	APUS_DP_ENTRY_STORED,
	APUS_DP_ENTRY_WITHHELD
};

/** One entry. */
struct apus_dp_sample {
	struct apus_dp_record record;
	uint64_t stamp; /* position in the order of arrival */
	uint32_t instance_idx;
	uint32_t prev, next; /* by reception; `next` also links free and withheld entries */
	uint32_t instance_prev, instance_next;
	bool valid_data;
	bool read;
	enum apus_dp_entry_place place;
	bool has_extra;
};

/** What is zero for most entries. Its array stays untouched for them. */
struct apus_dp_sample_extra {
	struct apus_dp_marks marks;
	struct apus_dp_generations generations; /* when it was stored */
};

/** Must not move after init. */
struct apus_dp_history {
	struct apus_dp_sample *entries;
	uint32_t first, last; /* by reception */
	uint32_t free_first;
	uint32_t sample_count;   /* entries with data, and queued disposes */
	uint32_t invalid_count;  /* notices */
	uint32_t withheld_count; /* counted against max_samples */
	uint32_t loan_count;
	bool is_closed;   /* it counts as full, because its event queue is (reader/queue/queue.h) */
	bool purges;      /* a purge delay is set */
	bool is_purging;  /* a slice has not sufficed for the purges that are due */
	bool any_expires; /* a sample with a finite lifespan has been stored */
	bool is_indexed;  /* see state_index.h */
	uint64_t *stamp;  /* of the latest entry */
	uint64_t own_stamp;
	struct apus_dp_instances instances;
	struct apus_dp_history_options options;
	struct apus_dp_sample_extra *extras;
	uint64_t *listed; /* room for a stamp per entry; see reader/group.h */
	struct apus_dp_state_index index;
	uint32_t unchecked;                 /* see check.c */
	uint32_t entry_count, entries_used; /* entries from entries_used on are untouched */
	struct apus_dp_block block;
	struct apus_dp_related_index related;
};

/** Lays the history out in `arena`. is_late: each instance may withhold a sample beyond the limits.
 *  Returns false if the options are out of range. */
bool apus_dp_history_init(struct apus_dp_history *h, const struct apus_dp_history_options *o,
			  bool is_late, struct apus_shm_arena *arena);
/** Releases every slot, and frees what the history has allocated to grow. */
void apus_dp_history_fini(struct apus_dp_history *h);
/** Asserts the invariants. Call it between operations, behind `if (APUS_INVARIANTS)`. */
void apus_dp_history_check(struct apus_dp_history *h);

static inline struct apus_dp_instance *apus_dp_history_instance(const struct apus_dp_history *h,
								const struct apus_dp_sample *e)
{
	return &h->instances.items[e->instance_idx];
}

/** The handle that the application sees. */
static inline apus_instance apus_dp_history_handle(const struct apus_dp_instance *instance)
{
	return instance->key_bytes ? instance->handle : APUS_INSTANCE_NONE;
}

static APUS_ALWAYS_INLINE void apus_dp_history_tick(struct apus_dp_history *h, struct apus_mono now)
{
	if (apus_mono_before(h->instances.clock, now))
		h->instances.clock = now;
}

/** False if no access depends on the time, so that the caller need not read a clock. */
static inline bool apus_dp_history_is_timed(const struct apus_dp_history *h)
{
	return h->any_expires || h->purges || apus_dp_deadlines_are_set(&h->instances.deadlines);
}

/* ---- entries -------------------------------------------------------------------------------- */

static inline bool apus_dp_history_is_kept_dispose(const struct apus_dp_history *h,
						   const struct apus_dp_record *record)
{
	return APUS_UNLIKELY(record->change & APUS_DP_DISPOSE) && h->options.keeps_disposes;
}

/** The instance state that an entry shows. A kept dispose stays one when a new value follows it. */
static inline uint8_t apus_dp_history_state_of(const struct apus_dp_history *h,
					       const struct apus_dp_sample *e)
{
	return apus_dp_history_is_kept_dispose(h, &e->record)
		       ? (uint8_t)APUS_STATE_DISPOSED
		       : apus_dp_history_instance(h, e)->state;
}

static inline const struct apus_dp_sample_extra *
apus_dp_history_extra(const struct apus_dp_history *h, const struct apus_dp_sample *e)
{
	static const struct apus_dp_sample_extra none;

	return APUS_UNLIKELY(e->has_extra) ? &h->extras[e - h->entries] : &none;
}

/** Makes a reserved entry a withheld one. `marks` may be NULL. Returns its index. */
uint32_t apus_dp_history_withhold(struct apus_dp_history *h, struct apus_dp_instance *i,
				  const struct apus_dp_record *record,
				  const struct apus_dp_marks *marks);

/** Puts one entry on the empty free list, and grows if need be. Returns false without memory. */
bool apus_dp_history_refill(struct apus_dp_history *h, struct apus_budget *budget);

/** True if apus_dp_history_new_entry() will succeed. */
static inline bool apus_dp_history_reserve(struct apus_dp_history *h)
{
	return APUS_LIKELY(h->free_first != APUS_DP_NONE) ||
	       apus_dp_history_refill(h, h->options.instances.budget);
}

/** Takes a reserved entry, whose record the caller sets. `marks` may be NULL. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_history_new_entry(struct apus_dp_history *h,
							     const struct apus_dp_marks *marks)
{
	const bool has_marks = APUS_UNLIKELY(marks) && apus_dp_marks_any(marks);
	const uint32_t idx = h->free_first;

	h->free_first = h->entries[idx].next;
	h->entries[idx].has_extra = has_marks;
	if (has_marks)
		h->extras[idx] = (struct apus_dp_sample_extra){.marks = *marks};
	return idx;
}

/** Frees an entry that is in no list. The caller inherits its slot. */
static inline void apus_dp_history_free_entry(struct apus_dp_history *h, struct apus_dp_sample *e,
					      uint32_t idx)
{
	e->next = h->free_first;
	h->free_first = idx;
	e->place = APUS_DP_ENTRY_FREE;
}

/** Links a new entry, whose record is set, in front of `later` (APUS_DP_NONE: at the end). */
static APUS_ALWAYS_INLINE void apus_dp_history_link(struct apus_dp_history *h,
						    struct apus_dp_instance *i, uint32_t idx,
						    uint32_t later, bool valid_data)
{
	struct apus_dp_sample *all = h->entries, *e = &all[idx];
	uint32_t *prev = later == APUS_DP_NONE ? &h->last : &all[later].prev;
	uint32_t *own_prev = later == APUS_DP_NONE ? &i->last : &all[later].instance_prev;
	const uint32_t older = *prev, own_older = *own_prev;

	apus_invariant(e->place != APUS_DP_ENTRY_STORED && !i->has_invalid && !i->selected);
	e->stamp = ++*h->stamp;
	if (APUS_UNLIKELY(i->is_reborn)) {
		h->extras[idx] = *apus_dp_history_extra(h, e);
		h->extras[idx].generations = apus_dp_instance_generations(&h->instances, i);
		e->has_extra = true;
	}
	e->instance_idx = apus_dp_instance_idx(i);
	e->valid_data = valid_data;
	e->read = false;
	e->place = APUS_DP_ENTRY_STORED;
	e->prev = older;
	e->instance_prev = own_older;
	e->next = e->instance_next = later;
	*(older == APUS_DP_NONE ? &h->first : &all[older].next) = idx;
	*(own_older == APUS_DP_NONE ? &i->first : &all[own_older].instance_next) = idx;
	*prev = *own_prev = idx;
	if (valid_data) {
		i->sample_count++;
		h->sample_count++;
	} else {
		i->has_invalid = true;
		h->invalid_count++;
	}
	if (APUS_UNLIKELY(h->is_indexed))
		apus_dp_index_add(h, idx);
}

/** Appends a run of samples. The free list links their entries already, so the history takes a piece of
 *  that list over. Nothing else may use the history between begin and end. */
struct apus_dp_appender {
	struct apus_dp_sample *entries;
	uint32_t last, free; /* free is APUS_DP_NONE if no entry is left */
	uint64_t stamp;
};

static inline struct apus_dp_appender apus_dp_append_begin(const struct apus_dp_history *h)
{
	return (struct apus_dp_appender){h->entries, h->last, h->free_first, *h->stamp};
}

/** Adds an entry with data to an instance that is alive. The caller sets its record. */
static APUS_ALWAYS_INLINE struct apus_dp_record *
apus_dp_append(struct apus_dp_appender *a, struct apus_dp_instance *i, uint32_t instance_idx)
{
	const uint32_t idx = a->free, own_older = i->last;
	struct apus_dp_sample *e = &a->entries[idx];

	apus_invariant(e->place == APUS_DP_ENTRY_FREE && !i->has_invalid && !i->selected);
	a->free = e->next;
	e->stamp = ++a->stamp;
	e->instance_idx = instance_idx;
	e->prev = a->last;
	e->instance_prev = own_older;
	e->instance_next = APUS_DP_NONE;
	e->valid_data = true;
	e->read = e->has_extra = false;
	e->place = APUS_DP_ENTRY_STORED;
	if (own_older == APUS_DP_NONE)
		i->first = idx;
	else
		a->entries[own_older].instance_next = idx;
	a->last = i->last = idx;
	i->sample_count++;
	return &e->record;
}

/** Ends a run of at least one entry, and returns its first. The caller sets the entries' extras, adds
 *  them to the index, and removes what they displace. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_append_end(struct apus_dp_history *h,
						      const struct apus_dp_appender *a,
						      uint32_t count)
{
	const uint32_t first = h->free_first;

	*(h->last == APUS_DP_NONE ? &h->first : &a->entries[h->last].next) = first;
	a->entries[a->last].next = APUS_DP_NONE;
	h->last = a->last;
	h->free_first = a->free;
	h->sample_count += count;
	*h->stamp = a->stamp;
	return first;
}

/** Takes an entry out of the lists. The caller frees the entry and settles the instance. */
static APUS_ALWAYS_INLINE void apus_dp_history_unlink(struct apus_dp_history *h,
						      struct apus_dp_instance *i, uint32_t idx)
{
	struct apus_dp_sample *all = h->entries, *e = &all[idx];
	uint32_t prev = e->prev, next = e->next;
	uint32_t own_prev = e->instance_prev, own_next = e->instance_next;

	apus_invariant((prev == APUS_DP_NONE ? h->first : all[prev].next) == idx);
	apus_invariant((own_prev == APUS_DP_NONE ? i->first : all[own_prev].instance_next) == idx);
	*(prev == APUS_DP_NONE ? &h->first : &all[prev].next) = next;
	*(next == APUS_DP_NONE ? &h->last : &all[next].prev) = prev;
	*(own_prev == APUS_DP_NONE ? &i->first : &all[own_prev].instance_next) = own_next;
	*(own_next == APUS_DP_NONE ? &i->last : &all[own_next].instance_prev) = own_prev;
	if (APUS_LIKELY(e->valid_data)) {
		i->sample_count--;
		h->sample_count--;
	} else if (i->has_invalid && own_next == APUS_DP_NONE) {
		i->has_invalid = false;
		h->invalid_count--;
	} else {
		h->sample_count--;
	}
	if (APUS_UNLIKELY(h->is_indexed))
		apus_dp_index_remove(h, idx);
}

/** Frees a stored or withheld entry, and releases its slot. */
void apus_dp_history_remove(struct apus_dp_history *h, uint32_t idx);

/* ---- storing -------------------------------------------------------------------------------- */

/** True if max_samples leaves no room for another entry of `instance` (NULL: of a new one). */
static APUS_ALWAYS_INLINE bool apus_dp_history_is_full(const struct apus_dp_history *h,
						       const struct apus_dp_instance *instance)
{
	const bool has_unqueued =
		instance && APUS_UNLIKELY(instance->has_invalid) &&
		apus_dp_history_is_kept_dispose(h, &h->entries[instance->last].record);

	return h->sample_count + h->withheld_count + has_unqueued >= h->options.max_samples ||
	       h->is_closed;
}

/** True if the application can make room: it has something to take, or to return. */
static inline bool apus_dp_history_may_empty(const struct apus_dp_history *h)
{
	return h->first != APUS_DP_NONE || h->loan_count || h->is_closed;
}

/** Which limit, if any, refuses a sample of `instance` (NULL: of a new one). Changes nothing. */
static APUS_ALWAYS_INLINE enum apus_dp_refusal
apus_dp_history_room(const struct apus_dp_history *h, const struct apus_dp_instance *instance,
		     size_t key_bytes)
{
	if (!instance && !apus_dp_instances_room(&h->instances, key_bytes))
		return APUS_DP_REFUSED_INSTANCES;
	if (instance && !h->options.keep_all && instance->sample_count > 0)
		return APUS_DP_REFUSED_NOT;
	if (apus_dp_history_is_full(h, instance))
		return APUS_DP_REFUSED_SAMPLES;
	if (instance &&
	    instance->sample_count + apus_dp_instance_withheld(&h->instances, instance) >=
		    h->options.max_samples_per_instance)
		return APUS_DP_REFUSED_PER_INSTANCE;
	return APUS_DP_REFUSED_NOT;
}

/** True if one more sample of the instance displaces its oldest. */
static inline bool apus_dp_history_displaces(const struct apus_dp_history *h,
					     const struct apus_dp_instance *i)
{
	return i->sample_count > 0 && !h->options.keep_all &&
	       (i->sample_count >= h->options.depth ||
		h->sample_count + h->withheld_count >= h->options.max_samples);
}

/** Data has come: registers its writer, and revives the instance (DDS 1.4 §2.2.2.5.1.5). */
void apus_dp_history_activate(struct apus_dp_history *h, struct apus_dp_instance *i,
			      uint32_t match_slot);
/** BY_SOURCE: the entry of the instance that a sample goes in front of, or APUS_DP_NONE. */
uint32_t apus_dp_history_later(const struct apus_dp_history *h, const struct apus_dp_instance *i,
			       uint32_t new_idx);

/** Stores the entry of a sample that has room. is_active: apus_dp_history_activate() would do nothing.
 *  Returns true if it has displaced the oldest sample, which `lost` counts unless it was read. */
static APUS_ALWAYS_INLINE bool apus_dp_history_store(struct apus_dp_history *h,
						     struct apus_dp_instance *i, uint32_t idx,
						     bool is_active, bool by_source,
						     struct apus_counter *lost)
{
	const bool displaces = apus_dp_history_displaces(h, i);

	if (displaces) {
		apus_counter_add(lost, !h->entries[i->first].read);
		apus_dp_history_remove(h, i->first);
	}
	if (APUS_UNLIKELY(!is_active))
		apus_dp_history_activate(h, i, h->entries[idx].record.match_slot);
	apus_dp_history_link(h, i, idx, by_source ? apus_dp_history_later(h, i, idx) : APUS_DP_NONE,
			     true);
	return displaces;
}

/** Negative if `a` precedes `b` in the order by source, and positive if it follows. */
int apus_dp_source_order(const struct apus_dp_record *a, const struct apus_dp_record *b);
/** False if the order is by source and a sample (with_data) or dispose is older than what was
 *  taken, what disposed the instance, or what it would displace. `instance` may be NULL. */
bool apus_dp_history_in_order(const struct apus_dp_history *h,
			      const struct apus_dp_instance *instance,
			      const struct apus_dp_record *record, bool with_data);
/** BY_SOURCE: the instance accepts nothing older than this record from now on. */
void apus_dp_history_raise_floor(struct apus_dp_history *h, struct apus_dp_instance *instance,
				 const struct apus_dp_record *record);

/* ---- instance states ------------------------------------------------------------------------ */

/** Applies the record's dispose or unregister. An unregister ends the registration and ownership of
 *  the record's writer. `marks` may be NULL. Returns true if there is something new to read. */
bool apus_dp_history_change(struct apus_dp_history *h, struct apus_dp_instance *i,
			    const struct apus_dp_record *record, const struct apus_dp_marks *marks);

/** True if the purge delay of an instance has passed by the history's clock. */
bool apus_dp_history_is_purge_due(const struct apus_dp_history *h,
				  const struct apus_dp_instance *i);
/** Removes the samples of an instance, and the instance itself if it has no writer. */
void apus_dp_history_purge_instance(struct apus_dp_history *h, struct apus_dp_instance *i);

/** Makes an instance one that the application has never been shown, without entries, writers or a
 *  deadline. Frees the instance unless it has references. */
void apus_dp_history_reset_instance(struct apus_dp_history *h, struct apus_dp_instance *i,
				    struct apus_mono now);

/** True if the instance may have missed some of the work in slices; see sweep.c. */
static inline bool apus_dp_history_is_stale(const struct apus_dp_history *h,
					    const struct apus_dp_instance *i)
{
	return APUS_UNLIKELY(i->epoch != h->instances.epoch) ||
	       (APUS_UNLIKELY(h->is_purging) && apus_dp_history_is_purge_due(h, i));
}

/** Carries out a slice of the purge delays that have passed. */
void apus_dp_history_purge(struct apus_dp_history *h, struct apus_mono now);
/** Sets other purge delays. They run from now for all instances that are not alive. */
void apus_dp_history_set_purge(struct apus_dp_history *h, int64_t no_writers_ns,
			       int64_t disposed_ns, struct apus_mono now);
/** Sets another deadline; see apus_dp_deadlines_set_period(). */
void apus_dp_history_set_deadline(struct apus_dp_history *h, int64_t deadline_ns,
				  struct apus_mono now);

/** Removes a slice of the oldest samples that have expired, if a sample limit may be reached or the
 *  history is longer than a slice. Returns how many. */
uint32_t apus_dp_history_shed(struct apus_dp_history *h, struct apus_mono now);

/** Applies a filter to the payload of an entry. */
typedef bool apus_dp_keep_fn(void *context, const struct apus_dp_sample *entry);

#endif
