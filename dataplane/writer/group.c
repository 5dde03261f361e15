/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A writer as a member of its publisher: coherent sets, numbers in the group's count, suspension. What goes
 * onto the wire is in group.h.
 *
 * The end of a set is a change with a number of its own but without data, so it has no place in the
 * history, where it would displace a sample. Ends are kept aside, in order, and repaired from
 * there. When that array is full, the acknowledged ones are forgotten, or it grows. Beyond its limit
 * others go too; a reader that still asks for one gets a GAP, and takes whatever follows for the end of the set.
 */
#include "dataplane/writer/group.h"
#include "dataplane/core/context.h"
#include "base/list.h"
#include "dataplane/writer/internal.h"
#include "dataplane/writer/progress.h"

#include <apus/qos.h>

void apus_dp_writer_mark(struct apus_dp_writer *w, apus_seq seq, struct apus_dp_marks *marks)
{
	struct apus_dp_publisher *g = w->config.publisher;

	if (w->service.deadline_ns)
		marks->deadline_ns = w->service.deadline_ns - w->service.clock.offset_ns;
	if (!g)
		return;
	if (apus_dp_publisher_counts(g))
		marks->group_seq = apus_dp_progress_number(w, seq);
	if (g->coherent_depth == 0)
		return;
	if (w->sets.first == 0)
		w->sets.first = seq;
	marks->coherent_seq = w->sets.first;
	if (g->set_first == 0 && apus_dp_publisher_counts(g))
		g->set_first = marks->group_seq;
	marks->group_coherent_seq = g->set_first;
}

/* --- ends of sets -------------------------------------------------------------------------------- */

/* Where the history follows use, the ends that a slow reader has yet to acknowledge may grow to so many. */
#define MARKERS_MAX (UINT32_C(1) << 16)

/* Keeps the ends behind `seq`, those of sets that have a sample in the history (half of the array at most),
 * the oldest that a reader may be withholding samples for, and the newest (an eighth each). Returns true if a
 * quarter is free then. */
static bool forget_markers(struct apus_dp_writer *w, apus_seq seq)
{
	const struct apus_dp_entry *entries = w->cache.entries;
	uint32_t slot = w->cache.head, kept = 0, awaited = 0, eighth = w->sets.marker_max / 8;

	for (uint32_t i = 0; i < w->sets.marker_count; i++) {
		const struct apus_dp_marker *m = &w->sets.markers[i];
		bool stays = m->seq > seq || i + eighth >= w->sets.marker_count;

		for (; slot != APUS_SHM_NO_SLOT && entries[slot].seq < m->seq;
		     slot = apus_dp_cache_next(&w->cache, slot))
			stays |= m->first && entries[slot].seq >= m->first;
		if (stays || (m->first && m->seq > w->seq.min_acked && awaited++ < eighth))
			w->sets.markers[kept++] = *m;
	}
	w->sets.marker_count = kept;
	return kept <= w->sets.marker_max - w->sets.marker_max / 4;
}

static void make_marker_room(struct apus_dp_writer *w, struct apus_mono now)
{
	const uint32_t full = w->sets.marker_max;

	(void)apus_dp_writer_reserve_markers(w, full, w->cache.budget);
	if (w->sets.marker_max > full ||
	    forget_markers(w, apus_seq_min(w->seq.min_acked, w->seq.sent)))
		return;
	(void)apus_dp_writer_reserve_markers(w, full < MARKERS_MAX ? 2 * full : full,
					     w->cache.budget);
	if (w->sets.marker_max > full || forget_markers(w, w->seq.sent))
		return;
	apus_dp_writer_serve(w, now); /* many were never sent: none of those is given up */
	(void)forget_markers(w, w->seq.sent);
	if (w->sets.marker_count < w->sets.marker_max)
		return;
	/* The memory budget has refused more room. Readers take the oldest set for broken. */
	memmove(w->sets.markers, w->sets.markers + 1,
		--w->sets.marker_count * sizeof(*w->sets.markers));
}

/* Ends the writer's part of a set. The marker is held or sent like a sample. */
static void end_set(struct apus_dp_writer *w, apus_seq group_coherent, struct apus_wall source,
		    struct apus_mono now)
{
	apus_seq group_seq = 0;

	if (w->sets.marker_count == w->sets.marker_max)
		make_marker_room(w, now);
	if (apus_dp_publisher_counts(w->config.publisher))
		group_seq = apus_dp_progress_number(w, w->seq.last + 1);
	w->sets.markers[w->sets.marker_count++] = (struct apus_dp_marker){
		.seq = ++w->seq.last,
		.first = w->sets.first,
		.source = source,
		.marks = {.coherent_seq = APUS_WIRE_SEQ_UNKNOWN,
			  .group_coherent_seq = group_coherent,
			  .group_seq = group_seq},
	};
	w->sets.first = 0;
	apus_dp_writer_release(w, now);
}

int apus_dp_publisher_begin(struct apus_dp_publisher *g)
{
	if (!g->coherent_access)
		return APUS_EQOS;
	if (g->coherent_depth == UINT32_MAX)
		return APUS_ELIMIT;
	g->coherent_depth++;
	return 0;
}

int apus_dp_publisher_end(struct apus_dp_publisher *g, struct apus_wall source,
			  struct apus_mono now)
{
	apus_seq first = g->set_first;

	if (g->coherent_depth == 0)
		return APUS_EINVAL;
	if (--g->coherent_depth)
		return 0;
	g->set_first = 0;
	for (struct apus_dp_writer *w = g->writers; w; w = w->member.next)
		if (w->sets.first || first)
			end_set(w, first, source, now);
	return 0;
}

/* --- members --------------------------------------------------------------------------------------- */

void apus_dp_publisher_add(struct apus_dp_writer *w)
{
	struct apus_dp_publisher *g = w->config.publisher;

	if (!g)
		return;
	APUS_DLIST_PUSH(*(g->writers ? g->writers_end : &g->writers), w, member.next, member.link);
	g->writers_end = &w->member.next;
}

void apus_dp_publisher_remove(struct apus_dp_writer *w)
{
	if (!w->config.publisher)
		return;
	APUS_DLIST_REMOVE(w, member.next, member.link);
	if (!w->member.next)
		w->config.publisher->writers_end = w->member.link;
}

/* --- suspension ------------------------------------------------------------------------------------ */

/* The writers' plans follow the suspension, and what they hold leaves at its end. */
static void tell_writers(const struct apus_dp_publisher *g, struct apus_mono now)
{
	for (struct apus_dp_writer *w = g->writers; w; w = w->member.next) {
		apus_dp_writer_replan(w);
		if (!g->suspended)
			apus_dp_writer_serve(w, now);
	}
}

int apus_dp_publisher_suspend(struct apus_dp_publisher *g, struct apus_dp_worker *worker)
{
	if (g->suspended == UINT32_MAX)
		return APUS_ELIMIT;
	if (g->suspended++ == 0)
		tell_writers(g, worker->clock.told);
	return 0;
}

int apus_dp_publisher_resume(struct apus_dp_publisher *g, struct apus_mono now)
{
	if (g->suspended == 0)
		return APUS_EINVAL;
	if (--g->suspended == 0)
		tell_writers(g, now);
	return 0;
}
