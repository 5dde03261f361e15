/* SPDX-License-Identifier: Apache-2.0 */
/* A growing table of multicast memberships, sorted by group. Its owner serialises all calls. */
#ifndef APUS_DATAPLANE_IO_MEMBERS_H
#define APUS_DATAPLANE_IO_MEMBERS_H

#include "dataplane/io/transport.h"

#include <apus/core.h>
#include <stdlib.h>

/** Most groups that a queue, or a DPDK port, is in at once. */
#define APUS_DP_JOINED_MAX 4096

struct apus_dp_member {
	struct apus_dp_addr group;
	uint8_t owner; /* the socket or queue that has joined */
};

/** A zeroed table is empty. Its owner frees `at`. */
struct apus_dp_members {
	struct apus_dp_member *at;
	uint32_t count, room;
};

/** Orders groups, whatever their marks. */
static inline int apus_dp_members_compare(const struct apus_dp_addr *member,
					  struct apus_dp_addr group)
{
	group.marks = member->marks;
	return memcmp(member, &group, sizeof(group));
}

/** Returns the index of the group's first member, or the index that it would have. */
static inline uint32_t apus_dp_members_seek(const struct apus_dp_members *m,
					    const struct apus_dp_addr *group)
{
	uint32_t low = 0, high = m->count;

	while (low < high) {
		const uint32_t middle = (low + high) / 2;

		if (apus_dp_members_compare(&m->at[middle].group, *group) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/** True if there is a member at `idx`, and it is of this group. */
static inline bool apus_dp_members_is(const struct apus_dp_members *m, uint32_t idx,
				      const struct apus_dp_addr *group)
{
	return idx < m->count && apus_dp_members_compare(&m->at[idx].group, *group) == 0;
}

/** Returns the group's first member, or NULL. It moves with the next change of the table. */
static inline struct apus_dp_member *apus_dp_members_find(const struct apus_dp_members *m,
							  const struct apus_dp_addr *group)
{
	const uint32_t idx = apus_dp_members_seek(m, group);

	return apus_dp_members_is(m, idx, group) ? &m->at[idx] : NULL;
}

/** Makes room for one more member. Returns 0, APUS_ELIMIT if there are `max`, or APUS_ENOMEM. */
static inline int apus_dp_members_reserve(struct apus_dp_members *m, uint32_t max)
{
	const uint32_t room = m->room ? 2 * m->room : APUS_DP_GROUP_MAX;
	struct apus_dp_member *at;

	if (m->count >= max)
		return APUS_ELIMIT;
	if (m->count < m->room)
		return 0;
	at = realloc(m->at, room * sizeof(*at));
	if (!at)
		return APUS_ENOMEM;
	m->at = at;
	m->room = room;
	return 0;
}

/** Adds a member, after apus_dp_members_reserve(). */
static inline void apus_dp_members_add(struct apus_dp_members *m, const struct apus_dp_addr *group,
				       uint8_t owner)
{
	const uint32_t idx = apus_dp_members_seek(m, group);

	memmove(m->at + idx + 1, m->at + idx, (m->count++ - idx) * sizeof(*m->at));
	m->at[idx] = (struct apus_dp_member){*group, owner};
}

static inline void apus_dp_members_remove(struct apus_dp_members *m, struct apus_dp_member *member)
{
	memmove(member, member + 1, (size_t)(m->at + --m->count - member) * sizeof(*member));
}

#endif
