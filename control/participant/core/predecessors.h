/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tells other hosts which participants of this host have died.
 *
 * A killed participant leaves its Unix sockets behind, and their names end with its prefix. Each new
 * participant announces whose they were. So a writer need not wait for the lease of a reader that has
 * restarted, whichever ports that has got (apus_ctl_discovery_end_predecessors()).
 *
 * An announcement names APUS_WIRE_DEAD_MAX of them. If there are more, the announcements take them in turn.
 */
#ifndef APUS_CONTROL_PARTICIPANT_PREDECESSORS_H
#define APUS_CONTROL_PARTICIPANT_PREDECESSORS_H

#include "base/clock.h"
#include "wire/discovery/record.h"

struct apus_participant;

struct apus_ctl_predecessors {
	uint32_t *tags; /* of all that were found; sorted after each look */
	size_t tag_count, tag_capacity;
	size_t next_tag;            /* where the next page begins */
	struct apus_wire_dead dead; /* the page that is announced */
	struct apus_mono page_due;  /* 0: one page holds them all */
	char directory[128];        /* of the last sweep */
	struct apus_mono swept;     /* when that was */
	int64_t next_look_ns;       /* after `swept`; 0: no further look */
};

/** Notes the dead participants of a directory. Their sockets go at once if `removes`. Otherwise they stay
 *  for 30 s, because the first to find them may not reach their peers. Before the control thread runs. */
void apus_ctl_predecessors_sweep(struct apus_participant *p, const char *directory, bool removes);
/** Looks again while the participant is young, and turns the page. Returns when to call next. Under the control lock. */
struct apus_mono apus_ctl_predecessors_turn(struct apus_participant *p, struct apus_mono now);
void apus_ctl_predecessors_free(struct apus_ctl_predecessors *s);

#endif
