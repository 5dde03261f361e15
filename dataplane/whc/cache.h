/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The writer history cache (RTPS 2.5 §8.2.2): the samples that a reader may still need.
 *
 * A slot is an entry with a payload buffer. It has one reference from whoever acquired it (later from
 * the history), and one from each shared-memory reader or device that uses its payload. The samples
 * of the history are ordered by sequence number (chunks.h), and form a list for each instance. An entry
 * and an instance are one cache line each. A new sample gets the slot that was freed last.
 *
 * Declared limits are allocated at creation. Limits in `grows` are ceilings, and their memory follows
 * use. Slot and instance indices are stable, but pointers to entries end with the next acquire. All
 * calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_CACHE_H
#define APUS_DATAPLANE_CACHE_H

#include "base/clock.h"
#include "base/guid.h"
#include "base/invariant.h"
#include "dataplane/core/deadlines.h"
#include "dataplane/core/journal.h"
#include "dataplane/memory/keytable.h"
#include "dataplane/core/marks.h"
#include "dataplane/memory/pool.h"
#include "dataplane/core/slice.h"
#include "dataplane/whc/chunks.h"

#include <apus/participant.h>

/** Sizes of a cache. */
struct apus_dp_cache_limits {
	uint32_t max_samples;
	uint32_t max_instances;
	uint32_t max_samples_per_instance; /* KEEP_ALL */
	uint32_t depth;                    /* KEEP_LAST; 0: KEEP_ALL */
	uint32_t payload_bytes_max;
	uint32_t key_bytes_max;  /* 0: the topic has no key */
	uint32_t grows;          /* enum apus_grows */
	bool shares_later;       /* the pool is private until apus_dp_cache_share() */
	uint32_t loaned_slots;   /* that the application may be filling */
	uint32_t lent_slots;     /* that shared-memory readers may use, beyond the history */
	uint32_t attached_slots; /* that a device may use (writer/send/attach.h) */
	uint32_t repeat_slots;   /* see apus_dp_cache_add_repeat() */
	uint32_t detached_slots; /* see apus_dp_cache_detach() */
};

/** A slot. */
struct apus_dp_entry {
	apus_seq seq; /* 0: not in the history; negative: on loan */
	struct apus_wall source;
	uint64_t offset_bytes; /* window bytes of all samples before this one */
	uint8_t *payload;      /* NULL: no buffer */
	uint32_t room_bytes;   /* of the buffer */
	uint32_t payload_bytes;
	uint32_t instance_idx;
	uint32_t position; /* in the order */
	uint32_t link; /* the next newer sample of the instance, free slot, or loan of the bucket */
	uint32_t refs;
	uint32_t passed;    /* the first filter results; see writer/filter.c */
	uint8_t kind;       /* enum apus_change */
	bool evaluated;     /* the writer has filter results for this sample */
	bool unsure : 1;    /* some filter could not be evaluated */
	bool is_repeat : 1; /* `passed` is then the state of its reader */
	bool key_only : 1;
	bool marked : 1;  /* inline QoS stands at the start of the buffer */
	bool expires : 1; /* it has an instant in `expiries` */
	bool detached : 1;
	bool passed_many : 1;
} __attribute__((aligned(APUS_LINE_BYTES)));
static_assert(sizeof(struct apus_dp_entry) == APUS_LINE_BYTES, "one cache line");

/** Begins a new change in a slot. It has no filter results, inline QoS or lifespan. */
static APUS_ALWAYS_INLINE void apus_dp_entry_reset(struct apus_dp_entry *e, uint8_t kind,
						   bool key_only)
{
	const size_t from = offsetof(struct apus_dp_entry, passed);

	memset((char *)e + from, 0, sizeof(*e) - from);
	e->kind = kind;
	e->key_only = key_only;
}

struct apus_dp_cache_instance {
	APUS_DP_KEY_FIELDS;
	bool unregistered;
	bool is_listed; /* in the queue of instances that were unregistered at some time */
	bool has_key_hash;
	uint32_t oldest, newest; /* slots; valid if count is not 0 */
	uint32_t count;
	uint32_t next_listed;
	union {
		uint8_t key_hash[16];
		struct apus_mono moved; /* writer/replies.h: the share's last progress; 0: unused */
	};
};
static_assert(sizeof(struct apus_dp_cache_instance) == APUS_LINE_BYTES, "a line of the key table");

/** Must not move after init. */
struct apus_dp_cache {
	struct apus_dp_entry *entries;
	struct apus_dp_cache_instance *instances; /* the lines of `keys` */
	struct apus_dp_chunks order;
	uint32_t head; /* the lowest sequence number; APUS_SHM_NO_SLOT: empty */
	uint32_t tail; /* the sample that was added last; APUS_SHM_NO_SLOT once that is removed */
	uint32_t count;
	uint32_t first_free;
	uint32_t keep_bytes; /* a free slot keeps a buffer of up to this size */
	uint64_t end_bytes;  /* payload of all samples in the history, ever */
	struct apus_dp_cache_limits limits;
	struct apus_dp_keytable keys;
	struct apus_dp_deadlines deadlines; /* by instance */
	uint32_t slot_count, slots_used;    /* slots from slots_used on have never been acquired */
	uint32_t first_listed, last_listed, listed_count;
	uint32_t unchecked;         /* see check.c */
	apus_seq evicted_seq;       /* the highest of an evicted instance; see writer/stored.c */
	struct apus_mono *expiries; /* by slot */
	uint32_t *loans;            /* buckets by address: slot + 1 */
	uint32_t repeat_count;
	uint32_t lent_count;   /* references of shared-memory readers */
	bool lacks_lent_slots; /* it began without them; see apus_dp_cache_share() */
	struct apus_budget *budget;
	struct apus_dp_block slot_block, instance_block;
	struct apus_dp_pool pool;
	struct apus_dp_pool *private_pool; /* the pool from before apus_dp_cache_share(), or NULL */
};

/** Allocates what the limits declare, in `arena` unless that is NULL. Returns 0, APUS_EINVAL or
 *  APUS_ENOMEM; fini is due in either case. */
int apus_dp_cache_init(struct apus_dp_cache *cache, const struct apus_dp_cache_limits *limits,
		       struct apus_shm_arena *arena, struct apus_budget *budget,
		       unsigned segment_flags);
/** Asserts the invariants. Call it between operations, behind `if (APUS_INVARIANTS)`. */
void apus_dp_cache_check(struct apus_dp_cache *cache);
/** A zeroed cache is allowed. */
void apus_dp_cache_fini(struct apus_dp_cache *cache);
/** Allocates in `spare_out` what apus_dp_cache_share() needs. It takes no worker lock, so writes go on, but only one
 *  thread may share a cache. Returns 0 or APUS_ENOMEM. In either case, fini the spare afterwards, also without that lock. */
int apus_dp_cache_prepare_sharing(const struct apus_dp_cache *cache,
				  struct apus_dp_cache *spare_out);
/** Changes to a pool that other processes can map, unless the cache has one, and makes no system call. Payloads stay
 *  where they are. Returns 0, or APUS_ENOMEM with nothing changed if a slot may be on loan. */
int apus_dp_cache_share(struct apus_dp_cache *cache, struct apus_dp_cache *spare);
/** Moves a payload into that pool, unless it is there. Returns false without memory. */
bool apus_dp_cache_share_slot(struct apus_dp_cache *cache, uint32_t slot);
/** Gives unused payload memory back. No datagram may refer to a free buffer. */
void apus_dp_cache_trim(struct apus_dp_cache *cache);
/** Slots that have a reference. O(slots). */
uint32_t apus_dp_cache_slots_in_use(const struct apus_dp_cache *cache);

/** The slow halves of apus_dp_cache_acquire() and apus_dp_cache_release(). */
uint32_t apus_dp_cache_acquire_new(struct apus_dp_cache *cache, uint32_t payload_bytes);
void apus_dp_cache_free_buffer(struct apus_dp_cache *cache, struct apus_dp_entry *entry);

/** A slot for a payload of at most limits.payload_bytes_max, to be passed to append() or abandon().
 *  Returns APUS_SHM_NO_SLOT if memory is refused. A cache with declared limits always has a slot. */
static inline uint32_t apus_dp_cache_acquire(struct apus_dp_cache *cache, uint32_t payload_bytes)
{
	const uint32_t slot = cache->first_free;

	if (APUS_UNLIKELY(slot == APUS_SHM_NO_SLOT ||
			  cache->entries[slot].room_bytes < payload_bytes))
		return apus_dp_cache_acquire_new(cache, payload_bytes);
	cache->first_free = cache->entries[slot].link;
	cache->entries[slot].refs = 1;
	return slot;
}

/** Begins to fetch the slot that the next write gets, which has mostly held an old sample, and the entry of the one after. */
static APUS_ALWAYS_INLINE void apus_dp_cache_prefetch_free(const struct apus_dp_cache *cache)
{
	if (cache->first_free == APUS_SHM_NO_SLOT)
		return;
	apus_prefetch_owned(cache->entries[cache->first_free].payload, (size_t)2 * APUS_LINE_BYTES);
	__builtin_prefetch(cache->entries + cache->entries[cache->first_free].link);
}

/** Acquires a slot with a copy of a payload. */
uint32_t apus_dp_cache_keep(struct apus_dp_cache *cache, const uint8_t *payload,
			    uint32_t payload_bytes);

/** Drops one reference. The last one frees the slot. */
static inline void apus_dp_cache_release(struct apus_dp_cache *cache, uint32_t slot)
{
	struct apus_dp_entry *e = &cache->entries[slot];

	if (--e->refs)
		return;
	e->link = cache->first_free;
	cache->first_free = slot;
	if (APUS_UNLIKELY(e->room_bytes > cache->keep_bytes))
		apus_dp_cache_free_buffer(cache, e);
}

/** Gives up an acquired slot that is not in the history. */
static inline void apus_dp_cache_abandon(struct apus_dp_cache *cache, uint32_t slot)
{
	cache->entries[slot].seq = 0;
	apus_dp_cache_release(cache, slot);
}

/** The payload of a slot. */
static inline uint8_t *apus_dp_cache_payload(const struct apus_dp_cache *cache, uint32_t slot)
{
	return cache->entries[slot].payload;
}

/** When the lifespan of a sample ends; INT64_MAX: never. */
static inline struct apus_mono apus_dp_cache_expiry(const struct apus_dp_cache *cache,
						    uint32_t slot)
{
	return cache->entries[slot].expires ? cache->expiries[slot] : (struct apus_mono){INT64_MAX};
}

static inline void apus_dp_cache_set_expiry(struct apus_dp_cache *cache, uint32_t slot,
					    struct apus_mono at)
{
	cache->entries[slot].expires = true;
	cache->expiries[slot] = at;
}

/** The inline QoS of a sample; all zero if it has none. */
static inline const struct apus_dp_marks *apus_dp_cache_marks(const struct apus_dp_entry *e)
{
	static const struct apus_dp_marks none;

	return e->marked ? (const void *)apus_dp_buffer_of(e->payload)->user : &none;
}

/** Records that the application has an acquired slot, under the address that it will pass back. */
void apus_dp_cache_begin_loan(struct apus_dp_cache *cache, uint32_t slot, const void *address);
/** Ends that record and returns the slot. Returns APUS_SHM_NO_SLOT for any other address. */
uint32_t apus_dp_cache_end_loan(struct apus_dp_cache *cache, const void *address);

/** The instance of a key, or APUS_DP_NO_KEY. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_cache_find_instance(const struct apus_dp_cache *cache,
							       const uint8_t *key,
							       uint32_t key_bytes)
{
	if (key_bytes == 0)
		return cache->keys.count - 1; /* the only instance, or none */
	return apus_dp_keytable_find(&cache->keys, key, key_bytes);
}

static APUS_ALWAYS_INLINE bool apus_dp_cache_has_free_slot(const struct apus_dp_cache *cache,
							   uint32_t payload_bytes)
{
	return cache->first_free != APUS_SHM_NO_SLOT &&
	       cache->entries[cache->first_free].room_bytes >= payload_bytes;
}

/** True if apus_dp_cache_add_instance() succeeds after `pending` other such calls, and if KEEP_LAST then has a
 *  spare slot to replace a sample by. */
static inline bool apus_dp_cache_has_spares(const struct apus_dp_cache *cache, uint32_t pending,
					    uint32_t key_bytes, uint32_t payload_bytes)
{
	return cache->keys.count + pending < cache->keys.capacity &&
	       key_bytes <= cache->limits.key_bytes_max &&
	       apus_dp_keytable_fits(&cache->keys, key_bytes) &&
	       (cache->pool.fixed_bytes || !cache->limits.depth ||
		apus_dp_cache_has_free_slot(cache, payload_bytes + !payload_bytes));
}

/** Adds an instance, and evicts others first if the table is full. Returns its index, APUS_ELIMIT at
 *  max_instances, or APUS_ENOMEM. */
int apus_dp_cache_add_instance(struct apus_dp_cache *cache, const uint8_t *key, uint32_t key_bytes,
			       apus_seq acked);

/** Forgets a slice of the unregistered instances whose samples are all at most `acked`. A late joiner need
 *  not learn of them (DDS 1.4 §2.2.3.5, service_cleanup_delay 0). Returns how many. */
uint32_t apus_dp_cache_evict(struct apus_dp_cache *cache, apus_seq acked);

/** Samples that a KEEP_ALL history holds. Without a key, those of its one instance. */
static inline uint32_t apus_dp_cache_capacity(const struct apus_dp_cache *cache)
{
	const struct apus_dp_cache_limits *limits = &cache->limits;

	if (limits->key_bytes_max == 0 && limits->max_samples_per_instance < limits->max_samples)
		return limits->max_samples_per_instance;
	return limits->max_samples;
}

/** True if one more sample of the instance makes KEEP_LAST replace its oldest. */
static inline bool apus_dp_cache_would_replace(const struct apus_dp_cache *cache,
					       uint32_t instance_idx)
{
	return cache->limits.depth && cache->instances[instance_idx].count >= cache->limits.depth;
}

/** Appends samples whose entries are filled in, and whose numbers rise above all others. They can then be
 *  found, but must not be removed before apus_dp_cache_link(). */
static APUS_ALWAYS_INLINE void apus_dp_cache_append(struct apus_dp_cache *cache,
						    const uint32_t *slots, uint32_t count)
{
	struct apus_dp_entry *const entries = cache->entries;
	uint64_t offset_bytes = cache->end_bytes;

	if (cache->head == APUS_SHM_NO_SLOT)
		cache->head = slots[0];
	cache->tail = slots[count - 1];
	cache->count += count;
	while (count) {
		uint32_t n = count, position = apus_dp_chunks_add(&cache->order, entries,
								  entries[*slots].seq, &n);
		uint32_t *place = apus_dp_chunks_place(&cache->order, position);

		for (count -= n; n; n--) {
			struct apus_dp_entry *e = &entries[ *place++ = *slots++];

			e->position = position++;
			e->offset_bytes = offset_bytes;
			offset_bytes += e->payload_bytes;
		}
	}
	cache->end_bytes = offset_bytes;
}

/** Makes up to 64 appended samples the newest of their instances. Returns how many samples KEEP_LAST has
 *  removed for them. */
uint32_t apus_dp_cache_link(struct apus_dp_cache *cache, const uint32_t *slots,
			    const uint32_t *instances, uint32_t count);

/** The same for one sample that replaces none. Its instance must have `depth` samples, and then has one more. */
void apus_dp_cache_link_extra(struct apus_dp_cache *cache, uint32_t slot);

/** Notes that an instance has been unregistered. */
void apus_dp_cache_unregister(struct apus_dp_cache *cache, uint32_t instance_idx);
/** The slot of a sequence number, or APUS_SHM_NO_SLOT. */
uint32_t apus_dp_cache_find(const struct apus_dp_cache *cache, apus_seq seq);
/** The oldest sample from `seq` on, or APUS_SHM_NO_SLOT. Both searches take O(log samples). */
uint32_t apus_dp_cache_find_from(const struct apus_dp_cache *cache, apus_seq seq);
void apus_dp_cache_remove(struct apus_dp_cache *cache, uint32_t slot);
/** Takes a sample out of its instance and of `count`. It keeps its place among the sequence numbers
 *  until it is removed. At most limits.detached_slots samples may be detached at a time. */
void apus_dp_cache_detach(struct apus_dp_cache *cache, uint32_t slot);
/** Adds a detached copy of a sample under the new highest number; the caller writes its inline QoS. There may
 *  be limits.repeat_slots of them. Returns the slot, or APUS_SHM_NO_SLOT without memory. */
uint32_t apus_dp_cache_add_repeat(struct apus_dp_cache *cache, uint32_t original, apus_seq seq);
/** Removes a slice of the samples up to and including `seq`. Returns false if some are left. */
bool apus_dp_cache_remove_to(struct apus_dp_cache *cache, apus_seq seq);

/** The next newer sample of the history, or APUS_SHM_NO_SLOT. */
static inline uint32_t apus_dp_cache_next(const struct apus_dp_cache *cache, uint32_t slot)
{
	return apus_dp_chunks_next(&cache->order, cache->entries[slot].position);
}

/** The lowest sequence number in the history, or `otherwise` if that is empty. */
static inline apus_seq apus_dp_cache_first(const struct apus_dp_cache *cache, apus_seq otherwise)
{
	return cache->head == APUS_SHM_NO_SLOT ? otherwise : cache->entries[cache->head].seq;
}

#endif
