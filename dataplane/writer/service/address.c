/* SPDX-License-Identifier: Apache-2.0 */
/* Selects the readers of a reply; see replies.h. */
#include "dataplane/writer/service/address.h"

bool apus_dp_replies_can_reach(const struct apus_dp_writer *w, const struct apus_guid *related)
{
	const struct address a = address_of(related);

	return reader_at(w, &a, apus_dp_writer_place_of(w, &a.guid));
}

bool apus_dp_reply_is_for(const struct apus_dp_entry *e, const struct apus_dp_writer_state *s)
{
	const struct address a = address_in(apus_dp_cache_marks(e));

	return s->match->is_recorder || memcmp(&s->guid, &a.guid, a.bytes) == 0;
}

void apus_dp_replies_select(struct apus_dp_writer *w, uint32_t slot)
{
	struct apus_dp_entry *e = &w->cache.entries[slot];
	const struct address a = address_in(apus_dp_cache_marks(e)), all = {0};
	uint32_t at = apus_dp_writer_place_of(w, &a.guid);
	const struct apus_dp_writer_state *s;

	e->passed = a.bytes == 0 || reader_at(w, &a, at);
	/* A recorder may stand anywhere among the readers. */
	for (at = w->readers.has_recorder ? 0 : at;
	     (s = reader_at(w, w->readers.has_recorder ? &all : &a, at)); at++)
		if (s->destination != UINT32_MAX && (s->match->is_recorder || reader_at(w, &a, at)))
			(void)apus_dp_writer_pass(w, &w->routes.destinations[s->destination],
						  e->seq);
	if (!e->passed)
		note_parked(w, e->seq);
}
