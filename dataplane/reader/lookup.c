/* SPDX-License-Identifier: Apache-2.0 */
/* Finding the instances of a run; see lookup.h. */
#include "dataplane/reader/lookup.h"

#define NONE APUS_DP_NONE

/* A long key is searched at once, because its words do not identify it. Its instance counts only if no
 * earlier sample of the run can evict that instance. */
APUS_NOINLINE void apus_dp_lookup_any_key(const struct apus_dp_reader *r, const uint8_t *payload,
					  uint32_t payload_bytes, struct apus_dp_lookup *l)
{
	const struct apus_dp_instances *t = &r->inbox.history.instances;
	uint8_t key[APUS_DP_KEY_BYTES_MAX];
	const int bytes =
		apus_wire_key_path_extract(&r->key_path, r->key_plan, payload, payload_bytes, key);
	const struct apus_dp_key k =
		apus_dp_key_for(&t->keys, key, bytes < 0 ? 0 : (uint32_t)bytes, false);
	const uint32_t idx =
		bytes > APUS_SHORT_KEY_BYTES ? apus_dp_keytable_search(&t->keys, k) : NONE;
	const bool stays = idx != NONE && t->items[idx].state == APUS_STATE_ALIVE &&
			   t->items[idx].writers && t->items[idx].epoch == t->epoch;

	l->key_words = k.words;
	l->key_bytes = k.bytes;
	l->hash = k.hash;
	l->instance_idx = stays ? idx : NONE;
	apus_dp_keytable_prefetch(&t->keys, k.hash);
}

APUS_NOINLINE void apus_dp_lookup_run(const struct apus_dp_reader *r,
				      const struct apus_wire_sample *samples, size_t count,
				      uint64_t skipped, struct apus_dp_lookup *restrict out)
{
	for (struct apus_dp_lookup *l = out; l < out + count; l++, samples++, skipped >>= 1) {
		if (APUS_UNLIKELY(skipped & 1))
			*l = (struct apus_dp_lookup){.instance_idx = NONE};
		else if (!apus_dp_lookup_short_key(r, samples->payload, samples->payload_bytes, l))
			apus_dp_lookup_any_key(r, samples->payload, samples->payload_bytes, l);
	}
	for (struct apus_dp_lookup *l = out; l < out + count; l++)
		apus_dp_lookup_guess(&r->inbox.history.instances, l);
}

void apus_dp_lookup_prefetch_cold(const struct apus_dp_inbox *inbox,
				  const struct apus_dp_lookup *lookups, size_t count)
{
	const struct apus_dp_history *h = &inbox->history;
	const struct apus_dp_instances *t = &h->instances;
	const struct apus_dp_lookup *l;

	for (l = lookups; l < lookups + count; l++)
		if (l->instance_idx != NONE)
			__builtin_prefetch(&t->cold[l->instance_idx].kept);
	for (l = lookups; inbox->options.last_value && l < lookups + count; l++)
		if (l->instance_idx != NONE && t->items[l->instance_idx].has_cold &&
		    t->cold[l->instance_idx].kept != NONE)
			apus_prefetch(&h->entries[t->cold[l->instance_idx].kept],
				      sizeof(*h->entries));
}
