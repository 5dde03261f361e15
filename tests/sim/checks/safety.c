/* SPDX-License-Identifier: Apache-2.0 */
/* Checks that nothing wrong is delivered or counted; see checks.h. */
#include "tests/sim/checks/checks.h"

#include <string.h>

static void check_owner(const struct item *writer, const struct item *reader, uint32_t key)
{
	const bool may_lose_liveliness =
		writer->liveliness != NEVER &&
		(world_is_real || has_faults() || writer->liveliness < 3 * patience_ns());

	if (may_lose_liveliness || writer->ends || reader->refilter != NEVER)
		return;
	/* Once an owner has gone, the next sample of any writer takes the instance. */
	EACH_OF (reader->parent, WRITER, w)
		if (w->strength > writer->strength &&
		    (may_expire(w, reader) || now() >= w->leave ||
		     (!survives(w) && disturbed_until(w, w) >= 0)))
			return;
	EACH_OF (reader->parent, WRITER, w)
		check(OWNERSHIP,
		      w->strength <= writer->strength || !pair_of(w, reader)->next_by_key[key],
		      reader, "writer %d displaced writer %d at key %u", writer->idx, w->idx, key);
}

static void check_sequence(const struct item *writer, const struct item *reader, int64_t index)
{
	const int64_t next = pair_of(writer, reader)->next_index;

	check(ORDER, index >= next || may_expire(writer, reader), reader,
	      "sample %jd of writer %d came after %jd", index, writer->idx, next - 1);
	check(HOLES,
	      count_passing(writer, reader, MAX(next, first_owed(writer, reader)), index) == 0 ||
		      !gets_all(writer, reader) ||
		      strcmp(scene_setting(&scene.all, "reader.never_block", "off"), "on") == 0,
	      reader, "sample %jd of writer %d came after %jd", index, writer->idx, next - 1);
}

static void enter(const struct item *writer, const struct item *reader, const struct sample *sample)
{
	struct pair *pair = pair_of(writer, reader);
	const int64_t begun_ns = record_of(writer)->begun_ns[sample->index];

	pair->last_ns = now();
	pair->bytes += sample_bytes(writer, sample->index);
	if (pair->received == 0)
		pair->first_index = sample->index;
	if (is_measuring(reader))
		record_of(reader)->path.taken_bytes += sample_bytes(writer, sample->index);
	if (begun_ns >= MAX(reader->after, reader->start) && begun_ns < reader->until)
		latency_add(pair->latencies, pair->last_ns - begun_ns);
	pair->next_by_key[sample->key] = sample->index + 1;
	pair->next_index = MAX(pair->next_index, sample->index + 1);
	pair->received++;
}

void check_sample(const struct item *reader, const struct sample *sample,
		  const struct apus_sample_info *info)
{
	const struct item *writer = &scene.items[sample->writer % ITEMS_MAX];

	if (!check(CONTENT,
		   writer->kind == WRITER && writer->parent == reader->parent &&
			   sample->index < record_of(writer)->begun &&
			   sample_is_intact(writer, sample),
		   reader, "sample %u is damaged", sample->index))
		return;
	check(CONTENT,
	      (writer->ends || info->seq == scene.all.first_seq + sample->index) &&
		      memcmp(&info->writer, &record_of(writer)->guid, sizeof(info->writer)) == 0,
	      reader, "sample %u of writer %d has a wrong identity, with the number %jd",
	      sample->index, writer->idx, info->seq);
	check(FILTERS, passes(filter_tags(reader, record_of(reader)->filter_changes), sample->tag),
	      reader, "sample %u of writer %d does not pass", sample->index, writer->idx);
	check_sequence(writer, reader, sample->index);
	if (reader->exclusive && ledger->phase < ENDING)
		check_owner(writer, reader, sample->key);
	check_stall(writer, reader);
	enter(writer, reader, sample);
}

/* docs/reference/reliability.md lists the cases in which the count is an estimate. */
static bool counts_exactly(const struct item *writer, const struct item *reader)
{
	if (node_of(writer)->vendor || node_of(reader)->vendor)
		return false;
	/* A durable reader counts from its first HEARTBEAT, which the writer does not wait for. */
	if (reader->durable && (link_of(reader)->loss || link_of(reader)->reorder || has_faults() ||
				link_of(reader)->nat || !scene.all.settle))
		return false;
	/* A late sample can take the reader back behind a tally that it has counted. */
	if (reader->filter < WHOLE && writer->depth && link_of(reader)->reorder)
		return false;
	return survives(writer) && !writer->start && !reader->start && !writer->preload &&
	       !reader->exclusive && !writer->ends && reader->refilter == NEVER &&
	       (reader->filter == WHOLE || reader->liveliness == NEVER);
}

static bool reader_losses_add_up(const struct item *reader, bool insists)
{
	const int64_t lost = record_of(reader)->lost;
	int64_t received = 0, least = 0, most = 0;

	EACH_OF (reader->parent, WRITER, w) {
		const int64_t begun = record_of(w)->begun,
			      passing = count_passing(w, reader, 0, begun);

		if (may_expire(w, reader))
			return true;
		received += pair_of(w, reader)->received;
		least += counts_exactly(w, reader) ? passing : pair_of(w, reader)->received;
		most += counts_exactly(w, reader) ? passing : begun * (w->ends ? 2 : 1);
	}
	if (lost + received >= least && lost + received <= most)
		return true;
	return insists &&
	       fail(LOSS_COUNTS, reader, "%jd lost + %jd received is not between %jd and %jd", lost,
		    received, least, most);
}

bool losses_add_up(bool insists)
{
	EACH (READER, reader)
		if (survives(reader) && !reader_losses_add_up(reader, insists))
			return false;
	return true;
}
