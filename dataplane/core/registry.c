/* SPDX-License-Identifier: Apache-2.0 */
/* A sorted array with binary search; see registry.h. */
#include "dataplane/core/registry.h"

#include "base/fresh.h"

#include <apus/core.h>
#include <string.h>

int apus_dp_registry_init(struct apus_dp_registry *registry, uint32_t capacity)
{
	*registry = (struct apus_dp_registry){.capacity = capacity};
	registry->at = apus_fresh_alloc(capacity, sizeof(*registry->at));
	return registry->at ? 0 : APUS_ENOMEM;
}

void apus_dp_registry_fini(struct apus_dp_registry *registry)
{
	apus_fresh_free(registry->at, registry->capacity, sizeof(*registry->at));
}

/* Returns the index of the first entry whose entity id is above `eid`. */
static uint32_t upper_bound(const struct apus_dp_registry *registry, struct apus_eid eid)
{
	uint32_t low = 0, high = registry->count;

	while (low < high) {
		uint32_t mid = (low + high) / 2;

		if (registry->at[mid].eid.value <= eid.value)
			low = mid + 1;
		else
			high = mid;
	}
	return low;
}

void *apus_dp_registry_find(const struct apus_dp_registry *registry, struct apus_eid eid)
{
	uint32_t i = upper_bound(registry, eid);

	return i && registry->at[i - 1].eid.value == eid.value ? registry->at[i - 1].endpoint
							       : NULL;
}

void apus_dp_registry_add(struct apus_dp_registry *registry, struct apus_eid eid, void *endpoint)
{
	uint32_t i = upper_bound(registry, eid);

	memmove(&registry->at[i + 1], &registry->at[i],
		(registry->count++ - i) * sizeof(*registry->at));
	registry->at[i] = (struct apus_dp_registry_entry){eid, endpoint};
}

void apus_dp_registry_remove(struct apus_dp_registry *registry, struct apus_eid eid)
{
	const uint32_t i = upper_bound(registry, eid) - 1;

	memmove(&registry->at[i], &registry->at[i + 1],
		(--registry->count - i) * sizeof(*registry->at));
}
