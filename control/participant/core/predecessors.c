/* SPDX-License-Identifier: Apache-2.0 */
/* The dead participants of this host; see predecessors.h. */
#include "control/participant/core/predecessors.h"

#include "control/participant/core/participant.h"
#include "shm/link.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A killed process keeps its sockets until the kernel has freed its memory, which can take seconds.
 * Each look comes four times as late as the one before. */
#define FIRST_LOOK_NS (250 * APUS_NS_PER_MS)
#define LAST_LOOK_NS  (4 * APUS_NS_PER_SEC)

#define TAG_DIGITS 8

static void note(void *user, const char *name, bool is_alive)
{
	struct apus_wire_dead *dead = user;
	const size_t length = strlen(name);
	uint32_t tag;

	if (is_alive || length < 2 * sizeof(struct apus_prefix) ||
	    dead->count == APUS_WIRE_DEAD_MAX)
		return;
	tag = (uint32_t)strtoul(name + length - TAG_DIGITS, NULL, 16);
	if (!apus_wire_dead_has(dead, tag))
		dead->tags[dead->count++] = tag;
}

static void look(struct apus_participant *p, bool removes, struct apus_mono now)
{
	struct apus_ctl_predecessors *s = &p->predecessors;

	apus_shm_sweep_others(s->directory, removes, note, &s->dead);
	if (!p->discovery || p->self.dead.count == s->dead.count)
		return;
	p->self.dead = s->dead;
	(void)apus_ctl_discovery_set_self(p->discovery, &p->self, now);
}

void apus_ctl_predecessors_sweep(struct apus_participant *p, const char *directory)
{
	struct apus_ctl_predecessors *s = &p->predecessors;

	snprintf(s->directory, sizeof(s->directory), "%s", directory);
	s->swept = apus_mono_now();
	s->next_look_ns = FIRST_LOOK_NS;
	look(p, true, s->swept);
}

struct apus_mono apus_ctl_predecessors_turn(struct apus_participant *p, struct apus_mono now)
{
	struct apus_ctl_predecessors *s = &p->predecessors;

	if (s->next_look_ns && now.ns - s->swept.ns >= s->next_look_ns) {
		s->next_look_ns = s->next_look_ns < LAST_LOOK_NS ? 4 * s->next_look_ns : 0;
		/* The sockets stay, since their own successor may be about to start. */
		look(p, false, now);
	}
	return s->next_look_ns ? apus_mono_add(s->swept, s->next_look_ns)
			       : (struct apus_mono){INT64_MAX};
}
