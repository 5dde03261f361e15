/* SPDX-License-Identifier: Apache-2.0 */
/* The readers that a reply is for; see replies.h. Only this folder includes it. */
#ifndef APUS_DATAPLANE_WRITER_SERVICE_ADDRESS_H
#define APUS_DATAPLANE_WRITER_SERVICE_ADDRESS_H

#include "dataplane/writer/internal.h"
#include "dataplane/writer/replies.h"

#include <string.h>

/* The readers whose GUIDs begin with the first `bytes` of `guid`. The rest of `guid` is zero. */
struct address {
	struct apus_guid guid;
	size_t bytes;
};

static inline struct address participant_of(const struct apus_guid *guid)
{
	struct address a = {.bytes = sizeof(struct apus_prefix)};

	memcpy(&a.guid, guid, a.bytes);
	return a;
}

static inline struct address address_of(const struct apus_guid *related)
{
	if (apus_guid_is_reader(related))
		return (struct address){*related, sizeof(*related)};
	return participant_of(related);
}

static inline struct address address_in(const struct apus_dp_marks *marks)
{
	return marks && marks->related_seq ? address_of(&marks->related_writer)
					   : (struct address){0};
}

/* NULL behind the last reader of the address. */
static inline const struct apus_dp_writer_state *reader_at(const struct apus_dp_writer *w,
							   const struct address *a, uint32_t at)
{
	if (at >= w->readers.match_count ||
	    memcmp(&w->readers.states[w->readers.order[at]].guid, &a->guid, a->bytes) != 0)
		return NULL;
	return &w->readers.states[w->readers.order[at]];
}

static inline void note_parked(struct apus_dp_writer *w, apus_seq seq)
{
	if (w->service.parked == 0 || seq < w->service.parked)
		w->service.parked = seq;
}

#endif
