/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The instances of a reader: a key table, and a hash table over 16-byte key hashes for peers that send
 * only those. A keyless topic has one instance. What an ordinary sample needs of its instance is one
 * cache line. The rest is in a cold array, whose pages stay untouched until a QoS or a state needs them.
 *
 * An instance keeps its index for life. A table that follows use moves when it grows, so a pointer
 * to an instance is valid only until the next insertion or match.
 *
 * An instance is *idle* if it has no sample and no reference, and is disposed or has no writer. A
 * full table evicts the instance that has been idle longest.
 */
#ifndef APUS_DATAPLANE_INSTANCE_H
#define APUS_DATAPLANE_INSTANCE_H

#include <apus/participant.h>

#include "dataplane/core/deadlines.h"
#include "dataplane/core/slice.h"

/** "No index" and "no payload slot", everywhere in the RHC. */
#define APUS_DP_NONE UINT32_MAX

/** So many match slots have a bit in `writers`. The next bit stands for all others. */
#define APUS_DP_NEAR_WRITERS 31

/** Instances for each bit, and for each word, of a writer's footprint. */
#define APUS_DP_FOOTPRINT_BIT  8
#define APUS_DP_FOOTPRINT_WORD (64 * APUS_DP_FOOTPRINT_BIT)

/** The lists of instances, each oldest first. APUS_DP_PURGE is one list for each of two states. */
enum apus_dp_list { APUS_DP_IDLE, APUS_DP_LATE, APUS_DP_PURGE, APUS_DP_LISTS };

struct apus_dp_instance {
	APUS_DP_KEY_FIELDS;
	uint8_t state;          /* enum apus_instance_state */
	bool view_new : 1;      /* not accessed since it was born or reborn */
	bool ever_stored : 1;   /* false: the application has not been shown the instance */
	uint8_t listed : 3;     /* a bit for each enum apus_dp_list */
	bool has_invalid : 1;   /* its last entry is a notice; history.h */
	bool has_cold : 1;      /* its cold part is initialised */
	bool is_reborn : 1;     /* its generation counts are not 0 */
	uint32_t owner;         /* match slot, or APUS_DP_NONE */
	apus_instance handle;   /* uses of the index << 32 | (index + 1); 0: free */
	uint32_t first, last;   /* its entries, oldest first */
	uint32_t sample_count;  /* its entries with data */
	uint32_t refs;          /* loans and waiting samples that need the instance */
	uint32_t writers;       /* those that are registered */
	uint32_t epoch : 8;     /* the table's, when it was last current; sweep.c */
	uint32_t selected : 24; /* its entries in the present access; walk.h */
};
static_assert(sizeof(struct apus_dp_instance) == APUS_LINE_BYTES, "a line of the key table");

struct apus_dp_links {
	uint32_t prev, next;
};

struct apus_dp_generations {
	uint32_t disposed, no_writers;
};

struct apus_dp_instance_cold {
	struct apus_dp_generations generations;
	uint32_t selected_generation;              /* of its last entry in the present access */
	uint32_t withheld_count;                   /* its samples in incomplete coherent sets */
	struct apus_mono last_accepted;            /* for the time-based filter; 0: never */
	uint64_t last_identity;                    /* of that sample; see apus_dp_late_screen() */
	uint32_t kept, kept_current;               /* last_value.c */
	uint32_t far_writers;                      /* registered in `more_writers` */
	uint32_t waiting;                          /* late.c: an entry, or APUS_DP_NONE */
	struct apus_mono due;                      /* late.c */
	struct apus_dp_links links[APUS_DP_LISTS]; /* not valid at the ends of a list */
	struct apus_mono not_alive_since;
	/* Destination order by source: the reader accepts nothing older than this sample. */
	struct apus_wall floor_time;
	struct apus_guid floor_writer;
	apus_seq floor_seq;
};

/** A change that concerns many instances; sweep.c. */
struct apus_dp_event {
	enum {
		APUS_DP_EVENT_DEPARTURE,
		APUS_DP_EVENT_RESTORE, /* stores the last values that the application should have and lacks */
		APUS_DP_EVENT_UNWATCH /* forgets the instances that are not on the watch list */
	} kind;
	uint32_t slot; /* of the writer that has left */
	struct apus_guid writer;
	struct apus_mono at;
	bool is_stored; /* the values of that writer outlive it */
	bool disposes;  /* the instances that lose their last writer */
};

/** Vendors hash a key in different ways. A table can find its instances by this many of them. */
#define APUS_DP_HASH_FORMS 3

/** Computes one form of the key hash of a key; see apus_wire_key_hash_in(). */
typedef void apus_dp_key_hash_fn(const void *context, int form, const uint8_t *key,
				 size_t key_bytes, uint8_t hash_out[16]);

struct apus_dp_instances_options {
	uint32_t capacity;        /* 1 … 2^24 */
	uint32_t key_bytes_max;   /* 0: keyless, and the capacity must be 1 */
	uint32_t match_count_max; /* match slots at first; see apus_dp_instances_add_slots() */
	bool grows;               /* the table begins small, and `capacity` is its ceiling */
	struct apus_budget *budget;
	uint64_t seed;      /* of the hash tables */
	uint8_t hash_forms; /* a bit for each form of key hash that is looked up */
	apus_dp_key_hash_fn *key_hash;
	const void *key_hash_context;
};

/** Must not move after init. */
struct apus_dp_instances {
	struct apus_dp_instance *items; /* the lines of `keys` */
	uint8_t epoch;                  /* events so far */
	bool keeps_idle;    /* a watch list bounds the table, so it grows rather than evict */
	bool has_forgotten; /* the application may know an instance that the table lacks */
	uint32_t event_count;
	struct apus_mono clock; /* the latest time seen */
	struct apus_dp_keytable keys;
	struct apus_dp_deadlines deadlines;
	struct apus_dp_instances_options options;
	struct apus_dp_instance_cold *cold;
	struct apus_dp_event *events;    /* that a sweep has yet to finish, oldest first */
	struct apus_dp_hash by_key_hash; /* has form_count items for each instance */
	uint32_t *hashes;                /* of those items; 0: free */
	uint64_t *more_writers; /* a bit for each match slot, in more_words for each instance */
	uint64_t *occupied;     /* bit for each instance that has entries; state_index.c keeps it */
	uint64_t *footprints;   /* see apus_dp_instances_footprint() */
	uint64_t *unswept;      /* as one footprint: the instances that a sweep has to visit */
	uint32_t more_words, form_count;
	struct apus_dp_instance_list {
		uint32_t first, last, count; /* the ends are valid unless count is 0 */
	} lists[APUS_DP_LISTS + 1];          /* the last is the purge list of disposed instances */
	struct apus_dp_block block, writer_block;
};

/** The most events that wait. A sweep also visits each instance once in so many events, so an
 *  instance lags by fewer than the 256 events that its epoch can count. */
#define APUS_DP_EVENTS_MAX 128

/** The length of `events`. A small table is swept at once. */
static inline uint32_t apus_dp_instances_event_room(uint32_t capacity)
{
	return capacity > APUS_DP_SLICE ? APUS_DP_EVENTS_MAX : 1;
}

/** Lays the table out in `arena`. Returns false if the options are out of range. */
bool apus_dp_instances_init(struct apus_dp_instances *t, const struct apus_dp_instances_options *o,
			    struct apus_shm_arena *arena);
/** Frees what the table has allocated to grow. */
void apus_dp_instances_fini(struct apus_dp_instances *t);
/** Makes room for writers in so many instances and match slots. Returns false without memory. */
bool apus_dp_instances_add_slots(struct apus_dp_instances *t, uint32_t capacity, uint32_t slots,
				 struct apus_shm_arena *arena);

static inline uint32_t apus_dp_instance_idx(const struct apus_dp_instance *i)
{
	return (uint32_t)i->handle - 1;
}

/**
 * A writer's *footprint* is a bitmap that covers at least the instances that its departure can change: those
 * that it has registered or owns, or for which it has a withheld entry. Returns the word for one instance.
 */
static inline uint64_t *apus_dp_instances_footprint(const struct apus_dp_instances *t,
						    uint32_t slot, uint32_t idx)
{
	return &t->footprints[(size_t)(idx / APUS_DP_FOOTPRINT_WORD) * t->options.match_count_max +
			      slot];
}

/** Adds an instance to the footprint of a match slot, if the table has that slot. */
static inline void apus_dp_instances_mark(struct apus_dp_instances *t,
					  const struct apus_dp_instance *i, uint32_t slot)
{
	const uint32_t idx = apus_dp_instance_idx(i);

	if (slot < t->options.match_count_max)
		*apus_dp_instances_footprint(t, slot, idx) |= UINT64_C(1)
							      << idx / APUS_DP_FOOTPRINT_BIT % 64;
}

/** The cold part of an instance, which its first use initialises. */
struct apus_dp_instance_cold *apus_dp_instance_cold(const struct apus_dp_instances *t,
						    const struct apus_dp_instance *i);

static inline struct apus_dp_generations
apus_dp_instance_generations(const struct apus_dp_instances *t, const struct apus_dp_instance *i)
{
	return APUS_UNLIKELY(i->is_reborn) ? t->cold[apus_dp_instance_idx(i)].generations
					   : (struct apus_dp_generations){0, 0};
}

static inline uint32_t apus_dp_instance_withheld(const struct apus_dp_instances *t,
						 const struct apus_dp_instance *i)
{
	return APUS_UNLIKELY(i->has_cold) ? t->cold[apus_dp_instance_idx(i)].withheld_count : 0;
}

/** The canonical key, of `instance->key_bytes` bytes. It is valid to the end of the caller's block. */
#define apus_dp_instances_key(t, instance)                               \
	apus_dp_keytable_key(&(t)->keys, apus_dp_instance_idx(instance), \
			     (uint8_t[APUS_SHORT_KEY_BYTES]){0})

/** The lookups return NULL if there is no such instance. */
static APUS_ALWAYS_INLINE struct apus_dp_instance *
apus_dp_instances_find(const struct apus_dp_instances *t, const uint8_t *key, size_t key_bytes)
{
	const uint32_t idx = apus_dp_keytable_find(&t->keys, key, (uint32_t)key_bytes);

	return APUS_LIKELY(idx != APUS_DP_NO_KEY) ? &t->items[idx] : NULL;
}
struct apus_dp_instance *apus_dp_instances_find_hash(const struct apus_dp_instances *t,
						     const uint8_t key_hash[16], int form);
struct apus_dp_instance *apus_dp_instances_get(const struct apus_dp_instances *t,
					       apus_instance handle);

/** Grows a table that follows use, if a new key of this length needs it and the budget allows. */
void apus_dp_instances_reserve(struct apus_dp_instances *t, size_t key_bytes);
/** True if a new key of this length fits without growth. */
bool apus_dp_instances_room(const struct apus_dp_instances *t, size_t key_bytes);
/** Adds an ALIVE, NEW and idle instance for an unknown key. Returns NULL if the table cannot make room. */
struct apus_dp_instance *apus_dp_instances_insert(struct apus_dp_instances *t, const uint8_t *key,
						  size_t key_bytes);
/** Frees an idle instance. */
void apus_dp_instances_drop(struct apus_dp_instances *t, struct apus_dp_instance *instance);

/** Both return true if the registration has changed. The caller settles the instance. */
bool apus_dp_instances_register(struct apus_dp_instances *t, struct apus_dp_instance *instance,
				uint32_t slot);
bool apus_dp_instances_unregister(struct apus_dp_instances *t, struct apus_dp_instance *instance,
				  uint32_t slot);
bool apus_dp_instances_is_registered(const struct apus_dp_instances *t,
				     const struct apus_dp_instance *instance, uint32_t slot);

/** The same for a slot from APUS_DP_NEAR_WRITERS up to match_count_max. */
static inline bool apus_dp_instances_has_far_writer(const struct apus_dp_instances *t,
						    const struct apus_dp_instance *i, uint32_t slot)
{
	return i->writers >> APUS_DP_NEAR_WRITERS &&
	       t->more_writers[(size_t)apus_dp_instance_idx(i) * t->more_words + slot / 64] >>
			       slot % 64 &
		       1;
}

/** Appends an instance to a list, or takes it out. Does nothing if `is_listed` holds already. */
void apus_dp_instances_list(struct apus_dp_instances *t, struct apus_dp_instance *i,
			    enum apus_dp_list list, bool is_listed);

static inline bool apus_dp_instance_is_in(const struct apus_dp_instance *i, enum apus_dp_list list)
{
	return i->listed & 1 << list;
}

static inline uint32_t apus_dp_instance_waiting(const struct apus_dp_instances *t,
						const struct apus_dp_instance *i)
{
	return apus_dp_instance_is_in(i, APUS_DP_LATE) ? t->cold[apus_dp_instance_idx(i)].waiting
						       : APUS_DP_NONE;
}

void apus_dp_instances_update_idle(struct apus_dp_instances *t, struct apus_dp_instance *i);
/** Updates the idle list after a change of entries, references, writers or state. */
static inline void apus_dp_instances_settle(struct apus_dp_instances *t, struct apus_dp_instance *i)
{
	if (APUS_UNLIKELY(apus_dp_instance_is_in(i, APUS_DP_IDLE) || i->state != APUS_STATE_ALIVE ||
			  i->writers == 0))
		apus_dp_instances_update_idle(t, i);
}

#endif
