/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The end of a match over the network; see departure.h, and writer/tally.c for the other side.
 *
 * A sample that waits behind a missing one is counted, not delivered. A match that an outage ends
 * may begin again, and the writer then repeats both samples in their order.
 */
#include "dataplane/reader/departure.h"

#include "dataplane/reader/internal.h"

/* True if a sequence number that has not come may be of a sample that the reader does not want. */
static bool is_selective(const struct apus_dp_reader *r)
{
	return r->inbox.filter_generation || r->inbox.addressees;
}

void apus_dp_worker_note_last(struct apus_dp_worker *worker, const struct apus_guid *writer,
			      const struct apus_wire_tally *last, struct apus_mono now)
{
	struct apus_dp_reader_state *s =
		worker->by_writer[apus_guid_hash(writer) & worker->by_writer_mask];

	for (; s; s = s->chain_next) {
		if (!apus_guid_equal(&s->guid, writer))
			continue;
		s->is_deleted = true;
		if (last->reader.value == s->reader->eid.value)
			apus_dp_reader_tally(s, last, now);
		else if (last->reader.value == 0 && !is_selective(s->reader))
			s->tallies.announced_end = last->end;
	}
}

/* One above the highest sequence number that is known to be meant for the reader. */
static apus_seq known_end(const struct apus_dp_reader_state *s)
{
	const struct apus_dp_reader *r = s->reader;
	apus_seq end = s->tallies.announced_end;

	if (is_selective(r))
		return end;
	if (s->window.highest >= end)
		end = s->window.highest + 1;
	for (uint32_t i = 0; s->assembly_count && i < r->assembly_end; i++)
		if (r->assemblies[i].state == s && r->assemblies[i].sample.seq >= end)
			end = r->assemblies[i].sample.seq + 1;
	return end;
}

void apus_dp_reader_count_outstanding(struct apus_dp_reader_state *s)
{
	apus_dp_window_confirm_losses(&s->window);
	apus_dp_window_add_lost(&s->window.lost,
				apus_dp_window_outstanding(&s->window, known_end(s)));
	apus_dp_tally_reach(s, INT64_MAX);
	apus_dp_tally_end(s);
}
