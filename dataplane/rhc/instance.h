/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The instances of a reader: an array, a hash table over canonical keys (wire/cdr/key.h), and
 * tables over 16-byte key hashes for peers that send only those. A keyless topic has one instance.
 *
 * An instance keeps its index for life. A table that follows use moves when it grows, so a pointer
 * to an instance is valid only until the next insertion or match.
 *
 * An instance is *idle* if it has no sample, is not pinned, and is disposed or has no writer. A
 * full table evicts the instance that has been idle longest.
 */
#ifndef APUS_DATAPLANE_INSTANCE_H
#define APUS_DATAPLANE_INSTANCE_H

#include <apus/participant.h>

#include "base/short_hash.h"
#include "dataplane/core/block.h"
#include "dataplane/core/deadlines.h"

/** "No index" and "no payload slot", everywhere in the RHC. */
#define APUS_DP_NONE UINT32_MAX

/** The fields that every sample touches come first. */
struct apus_dp_instance {
	struct apus_key_words key_words;
	uint32_t key_bytes;
	uint32_t idx;
	apus_instance handle; /* 0: free. A reused index gets another handle */
	uint64_t writers;     /* bit for each registered writer among the first 64 match slots */
	uint8_t state;        /* enum apus_instance_state */
	bool view_new;        /* not accessed since it was born or reborn */
	bool ever_stored;     /* false: the application has not been shown the instance */
	bool idle;
	uint32_t owner; /* match slot, or APUS_DP_NONE */
	uint32_t disposed_generation_count, no_writers_generation_count;
	uint32_t pins; /* loans and waiting samples that need the instance */
	uint32_t writer_count;

	uint32_t first, last;    /* its entries, oldest first */
	uint32_t invalid;        /* its entry without data, which is the last one */
	uint32_t sample_count;   /* its entries with data */
	uint32_t withheld_count; /* its samples in incomplete coherent sets */
	/* Scratch of one read or take (walk.h). */
	uint32_t ranked_count, ranked_generation;
	uint32_t hash;
	uint64_t walked_stamp, ranked_stamp;
	struct apus_mono last_accepted; /* for the time-based filter; 0: never */

	uint32_t idle_prev, idle_next; /* idle_next also links free instances */
	uint32_t reuse_count;          /* of this index; the upper half of the handle */
	uint32_t kept, kept_current;   /* last_value.c */
	uint32_t purge_prev, purge_next;
	uint8_t purge_state; /* the purge list that it is in; 0: none */
	struct apus_mono not_alive_since;
	/* Destination order by source: the reader accepts nothing older than this sample. */
	struct apus_wall floor_time;
	struct apus_guid floor_writer;
	apus_seq floor_seq;
	uint8_t padding[32]; /* gcc indexes 224 bytes in one instruction, and 192 in two */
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
	uint32_t extra_bytes;     /* of each instance in a parallel array of the owner's… */
	void **extra;             /* …whose address the table keeps up to date here */
	bool grows;               /* the table begins small, and `capacity` is its ceiling */
	bool zeroed;              /* the memory given to init is zero, and init leaves it alone */
	struct apus_budget *budget;
	uint64_t seed;      /* of the hash tables */
	uint8_t hash_forms; /* a bit for each form of key hash that is looked up */
	apus_dp_key_hash_fn *key_hash;
	const void *key_hash_context;
	void (*dropped)(void *context, const struct apus_dp_instance *instance); /* may be NULL */
	void *dropped_context;
};

/** The present dimensions of a table. */
struct apus_dp_instances_shape {
	uint32_t capacity;
	uint32_t key_bytes;  /* room for each key */
	uint32_t more_words; /* of writer bits for each instance, beyond `writers` */
};

struct apus_dp_instances {
	struct apus_dp_instance *items;
	/* By key, then by each form of key hash: an index plus 1, or 0. Linear probing, at most half
	 * full. */
	uint32_t *buckets[1 + APUS_DP_HASH_FORMS];
	uint32_t bucket_mask;
	uint32_t count;
	struct apus_dp_deadlines deadlines;
	struct apus_dp_instances_options options;
	struct apus_dp_instances_shape shape;
	uint8_t *keys;
	uint8_t (*key_hashes[APUS_DP_HASH_FORMS])[16];
	uint64_t *more_writers;
	uint64_t *occupied; /* bit for each instance that has entries; state_index.c keeps it */
	unsigned tables;    /* a bit for each of `buckets` that exists */
	uint32_t used;      /* indices from here on have never been used */
	uint32_t free_first;
	uint32_t idle_first, idle_last, idle_count;
	struct apus_dp_block block;
};

/** Bytes of memory that init needs; 0 if the options are out of range. */
size_t apus_dp_instances_bytes(const struct apus_dp_instances_options *options);
/** Lays the table out in `memory` (16-byte aligned). Returns 0 or APUS_EINVAL. */
int apus_dp_instances_init(struct apus_dp_instances *t,
			   const struct apus_dp_instances_options *options, void *memory);
/** Frees what the table has allocated to grow. */
void apus_dp_instances_fini(struct apus_dp_instances *t);
/** Makes room for writers in `count` match slots. Returns false without memory. */
bool apus_dp_instances_add_slots(struct apus_dp_instances *t, uint32_t count);

static inline struct apus_dp_instance *apus_dp_instances_at(const struct apus_dp_instances *t,
							    uint32_t idx)
{
	return &t->items[idx];
}

/** The canonical key, of `instance->key_bytes` bytes. */
static inline const uint8_t *apus_dp_instances_key(const struct apus_dp_instances *t,
						   const struct apus_dp_instance *instance)
{
	return t->keys + (size_t)instance->idx * t->shape.key_bytes;
}

/** The lookups return NULL if there is no such instance. */
static APUS_ALWAYS_INLINE struct apus_dp_instance *
apus_dp_instances_find(const struct apus_dp_instances *t, const uint8_t *key, size_t key_bytes)
{
	struct apus_key_words words = apus_key_words_of(key, key_bytes);

	for (uint32_t b = apus_key_hash(key, key_bytes, words, t->options.seed);; b++) {
		uint32_t found = t->buckets[0][b & t->bucket_mask];
		struct apus_dp_instance *i;

		if (APUS_UNLIKELY(found == 0))
			return NULL;
		i = &t->items[found - 1];
		if (i->key_words.last == words.last && i->key_words.first == words.first &&
		    i->key_bytes == key_bytes &&
		    (key_bytes <= APUS_SHORT_KEY_BYTES ||
		     memcmp(apus_dp_instances_key(t, i), key, key_bytes) == 0))
			return i;
	}
}
struct apus_dp_instance *apus_dp_instances_find_hash(const struct apus_dp_instances *t,
						     const uint8_t key_hash[16], int form);
struct apus_dp_instance *apus_dp_instances_get(const struct apus_dp_instances *t,
					       apus_instance handle);
/** The first instance at index `idx` or above. */
struct apus_dp_instance *apus_dp_instances_from(const struct apus_dp_instances *t, uint32_t idx);

/** Grows a table that follows use, if a new key of this length needs it and the budget allows. */
void apus_dp_instances_reserve(struct apus_dp_instances *t, size_t key_bytes);
/** True if a new key of this length fits without growth. */
bool apus_dp_instances_room(const struct apus_dp_instances *t, size_t key_bytes);
/** Adds an ALIVE, NEW and idle instance for an unknown key. Returns NULL if there is no room. */
struct apus_dp_instance *apus_dp_instances_insert(struct apus_dp_instances *t, const uint8_t *key,
						  size_t key_bytes);
/** Frees an idle instance, after the `dropped` call. */
void apus_dp_instances_drop(struct apus_dp_instances *t, struct apus_dp_instance *instance);

/** Both return true if the registration has changed. The caller settles the instance. */
bool apus_dp_instances_register(struct apus_dp_instances *t, struct apus_dp_instance *instance,
				uint32_t slot);
bool apus_dp_instances_unregister(struct apus_dp_instances *t, struct apus_dp_instance *instance,
				  uint32_t slot);
bool apus_dp_instances_is_registered(const struct apus_dp_instances *t,
				     const struct apus_dp_instance *instance, uint32_t slot);

void apus_dp_instances_update_idle(struct apus_dp_instances *t, struct apus_dp_instance *instance);
/** Updates the idle list after a change of entries, pins, writers or state. */
static inline void apus_dp_instances_settle(struct apus_dp_instances *t,
					    struct apus_dp_instance *instance)
{
	if (APUS_UNLIKELY(instance->idle || instance->state != APUS_STATE_ALIVE ||
			  instance->writer_count == 0))
		apus_dp_instances_update_idle(t, instance);
}

#endif
