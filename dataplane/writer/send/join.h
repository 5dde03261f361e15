/* SPDX-License-Identifier: Apache-2.0 */
/* How a reader enters a multicast group. The routes ask for that, and reach.c moves the reader afterwards. */
#ifndef APUS_DATAPLANE_WRITER_SEND_JOIN_H
#define APUS_DATAPLANE_WRITER_SEND_JOIN_H

#include "dataplane/writer/send/sender.h"

/** True if a reader echoes probes, and can be told to leave its group. */
static inline bool apus_dp_has_modes(const struct apus_dp_writer_state *s)
{
	return apus_wire_peer_is_apus(&s->match->peer);
}

/** True if a late reader lacks more of the history than a first window. */
static inline bool apus_dp_lacks_history(const struct apus_dp_writer *w,
					 const struct apus_dp_writer_state *s)
{
	const struct apus_dp_cache *c = &w->cache;

	return apus_dp_is_reliable(s) && s->net.confirmed < s->matched_after && c->count &&
	       w->cache.end_bytes - c->entries[c->head].offset_bytes > APUS_DP_WINDOW_FIRST_BYTES;
}

/** Gives a reader its first place in a group. */
static inline void apus_dp_writer_open_reach(struct apus_dp_writer *w,
					     struct apus_dp_writer_state *s)
{
	const bool echoes = apus_dp_has_modes(s);
	struct apus_dp_reach *r = &s->net.reach;

	/* Nothing repairs the losses of a best-effort reader, so it joins only after an echo
	 * (group/best-effort-unreached). */
	r->place = (apus_dp_is_reliable(s) || !echoes) && !r->failures ? APUS_DP_MEMBER
								       : APUS_DP_JOINING;
	/* Only a subflow of its own gives a reader's repairs congestion control (group/slow-joiner). */
	if (echoes && (r->failures || apus_dp_lacks_history(w, s)))
		r->place = r->failures ? APUS_DP_APART : APUS_DP_BEHIND;
	if (r->place == APUS_DP_BEHIND)
		r->since = apus_quick_mono(&w->worker->clock); /* its first burst is no flood */
	if (echoes)
		apus_dp_writer_check_reach(w, w->reach.due = (struct apus_mono){0});
}

#endif
