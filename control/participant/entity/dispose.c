/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dispose_on_delete: a writer that is deleted unregisters its instances, which disposes them
 * (DDS 1.4 §2.2.3.21). These are ordinary changes, so every vendor, store and recorder sees them.
 */
#include "base/log.h"
#include "control/participant/entity/endpoint.h"

#include <apus/raw.h>
#include <string.h>

/* Copies the key of the first registered instance from `*idx` on. Returns its length, or -1. */
static int next_key(struct apus_writer *w, uint32_t *idx, uint8_t key_out[APUS_DP_KEY_BYTES_MAX])
{
	const struct apus_dp_cache *cache = &w->dp->cache;
	int bytes = -1;

	if (w->key_plan->max_bytes == 0)
		return (*idx)++ == 0 && w->dp->seq.last > 0 ? 0 : -1;
	apus_dp_writer_turn(w);
	for (; bytes < 0 && *idx < cache->keys.used; ++*idx) {
		const struct apus_dp_cache_instance *instance = &cache->instances[*idx];

		if (instance->key_bytes == APUS_DP_KEY_FREE || instance->unregistered)
			continue;
		bytes = instance->key_bytes;
		memmove(key_out, apus_dp_keytable_key(&cache->keys, *idx, key_out), (size_t)bytes);
	}
	apus_dp_worker_end_turn(w->worker);
	return bytes;
}

/* The key of an opaque type is its hash. A type without a key has an empty key-only payload. */
static int dispose(struct apus_writer *w, const uint8_t *key, int key_bytes)
{
	struct apus_raw_key_forms forms;
	struct apus_raw_sample change = {.source_time_ns = INT64_MIN,
					 .payload = forms.payload,
					 .kind = APUS_DISPOSE_UNREGISTER,
					 .key_only = true};
	int bytes;

	if (w->type == apus_type_opaque(true)) {
		change.key_hash = key;
		return key_bytes == APUS_KEY_HASH_BYTES ? apus_write_raw(w, &change) : 0;
	}
	bytes = apus_wire_key_payload(w->key_plan, key, (size_t)key_bytes, w->representation,
				      forms.payload, sizeof(forms.payload));
	change.payload_bytes = (uint32_t)bytes;
	return bytes < 0 ? bytes : apus_write_raw(w, &change);
}

static int64_t left_ns(struct apus_mono deadline, struct apus_mono now)
{
	return deadline.ns > now.ns ? deadline.ns - now.ns : 0;
}

bool apus_ctl_dispose_instances(struct apus_writer *w, struct apus_mono *linger_until)
{
	const struct apus_mono began = apus_mono_now();
	uint8_t key[APUS_DP_KEY_BYTES_MAX];
	uint32_t idx = 0;
	int bytes;

	/* Relaxed: it orders nothing. */
	if (!atomic_load_explicit(&w->autodispose, memory_order_relaxed))
		return true;
	/* Under KEEP_LAST a dispose can replace a sample that a reader still lacks. */
	while (w->dp->config.cache.depth &&
	       apus_writer_wait_acked(w, left_ns(*linger_until, apus_mono_now()) / 2) ==
		       APUS_ETIMEDOUT &&
	       apus_dp_extend_linger(w, began, linger_until))
		continue;
	while ((bytes = next_key(w, &idx, key)) >= 0) {
		struct apus_mono begun;
		int rc;

		do {
			begun = apus_mono_now();
			w->max_blocking_ns = left_ns(*linger_until, begun);
			rc = dispose(w, key, bytes);
		} while (rc == APUS_ETIMEDOUT && apus_dp_extend_linger(w, began, linger_until));
		if (rc != 0) {
			apus_warn(
				"writer \"%s\" is deleted before all its instances are disposed (%s); "
				"raise writer.linger, or the writer's resource limits",
				w->topic, apus_strerror(rc));
			return false;
		}
		*linger_until = apus_mono_add(*linger_until, apus_mono_now().ns - begun.ns);
	}
	return true;
}
