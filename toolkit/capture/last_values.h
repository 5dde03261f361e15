/* SPDX-License-Identifier: Apache-2.0 */
/* Copies of the latest changes of each instance, as a durable writer holds them. One thread uses a set. */
#ifndef APUS_TOOLKIT_CAPTURE_LAST_VALUES_H
#define APUS_TOOLKIT_CAPTURE_LAST_VALUES_H

#include "toolkit/capture/publication.h"

/** Names an instance. It has no padding. */
struct last_key {
	uint64_t scope[2]; /**< the caller's: whose instance it is */
	uint8_t hash[APUS_KEY_HASH_BYTES];
};

/** Whose changes they are. It outlasts them. */
struct last_owner {
	void *user;
	size_t count; /**< of its changes in the set */
};

struct last_value {
	struct last_value *next; /**< in order of arrival */
	struct last_owner *owner;
	struct apus_raw_sample sample;
	/* Private. */
	struct last_value *previous, *newer, *older;
	struct last_instance *instance;
};

/** Zero-initialise. */
struct last_values {
	struct last_value *first, *last;
	size_t bytes;    /**< of all memory */
	void *instances; /* a tsearch() tree */
};

/** Sets the key's hash. The type may be NULL. Returns false if the change does not show its instance. */
bool last_key_find(struct last_key *key, bool is_keyed, const struct apus_type *type,
		   const struct apus_raw_sample *sample);

/** Copies a change, and drops the instance's older ones beyond `depth`, which is at least 1. Returns false
 *  without memory. */
bool last_values_add(struct last_values *values, const struct last_key *key,
		     struct last_owner *owner, const struct apus_raw_sample *sample,
		     uint64_t depth);
/** Drops one change, all changes of an instance, or all of an owner. */
void last_values_drop(struct last_values *values, struct last_value *value);
void last_values_drop_instance(struct last_values *values, const struct last_key *key);
void last_values_drop_owner(struct last_values *values, const struct last_owner *owner);
/** Does not touch the owners. */
void last_values_fini(struct last_values *values);

#endif
