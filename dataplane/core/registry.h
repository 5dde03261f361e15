/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Endpoints of one kind, sorted by entity id. The registry does not look into an endpoint, so the
 * code below readers and writers can use it. Every call needs the worker lock.
 */
#ifndef APUS_DATAPLANE_CORE_REGISTRY_H
#define APUS_DATAPLANE_CORE_REGISTRY_H

#include "base/guid.h"

struct apus_dp_registry {
	struct apus_dp_registry_entry {
		struct apus_eid eid;
		void *endpoint;
	} * at;
	uint32_t count, capacity;
};

/** Reserves room for `capacity` endpoints. Returns 0 or APUS_ENOMEM. */
int apus_dp_registry_init(struct apus_dp_registry *registry, uint32_t capacity);
/** Frees the room. A registry that is all zero is allowed. */
void apus_dp_registry_fini(struct apus_dp_registry *registry);
/** Returns the endpoint with this entity id, or NULL. */
void *apus_dp_registry_find(const struct apus_dp_registry *registry, struct apus_eid eid);
/** Adds an endpoint. The registry must have room. */
void apus_dp_registry_add(struct apus_dp_registry *registry, struct apus_eid eid, void *endpoint);
/** Removes an endpoint. The registry must hold it. */
void apus_dp_registry_remove(struct apus_dp_registry *registry, struct apus_eid eid);

#endif
