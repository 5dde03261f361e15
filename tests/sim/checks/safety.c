/* SPDX-License-Identifier: Apache-2.0 */
/* Checks that nothing wrong is delivered or counted; see checks.h. */
#include "tests/sim/checks/checks.h"

#include <string.h>

static void check_owner(const struct item *writer, const struct item *reader, uint32_t key)
{
	const bool may_lose_liveliness =
		writer->liveliness != NEVER &&
		(world_is_real || has_faults() || writer->liveliness < 3 * patience_ns());

	if (may_lose_liveliness || writer->deadline != NEVER || writer->ends ||
	    reader->refilter != NEVER)
		return;
	/* Once an owner has gone, the next sample of any writer takes the instance. */
	EACH_OF (reader->parent, WRITER, w)
		if (w->strength > writer->strength &&
		    (is_gone(w) ||
		     (pair_of(w, reader)->at_reader.ends &&
		      pair_of(w, reader)->next_by_key[key] <= first_of_match(w, reader))))
			return;
	EACH_OF (reader->parent, WRITER, w)
		check(OWNERSHIP,
		      w->strength <= writer->strength || !pair_of(w, reader)->next_by_key[key],
		      reader, "writer %d displaced writer %d at key %u", writer->idx, w->idx, key);
}

static void check_set(const struct item *writer, const struct item *reader, int64_t index)
{
	const int64_t next = pair_of(writer, reader)->order_index;
	const bool *continues = record_of(writer)->continues_set;
	const bool sees_losses =
		!is_filtered(reader) ||
		(reader->reliable && reader->refilter == NEVER && !has_other_vendor());
	int64_t first = index, end = next;

	check(COHERENCE, index < record_of(writer)->open_set, reader,
	      "sample %jd of writer %d came before its set had ended", index, writer->idx);
	if (index == next || reader->depth || !sees_losses || writer->lifespan != NEVER ||
	    writer->exclusive)
		return;
	while (first != next && continues[first])
		first--;
	while (end != index && continues[end])
		end++;
	check(COHERENCE,
	      !count_passing(writer, reader, first, index) &&
		      !count_passing(writer, reader, next, end),
	      reader, "sample %jd of writer %d came after %jd, which splits a set", index,
	      writer->idx, next - 1);
}

static void check_order(const struct item *writer, const struct item *reader, int64_t index)
{
	struct pair *pair = pair_of(writer, reader);

	/* A value that comes back is older than those of other keys, but not than those of its own. */
	if (index >= pair->order_index ||
	    (restores_values(reader) &&
	     (pair->rewinds || index + 1 >= pair->next_by_key[sample_key(writer, index)])))
		return;
	check(ORDER, pair->rewinds-- > 0, reader, "sample %jd of writer %d came after %jd", index,
	      writer->idx, pair->order_index - 1);
}

/* The end of a match lets its waiting samples go on, whatever other writers still have. */
static bool has_whole_group(const struct item *writer, const struct item *reader)
{
	EACH (WRITER, w)
		EACH_OF (w->parent, READER, r)
			if (w->ordered && w->node == writer->node && r->node == reader->node &&
			    (has_ended(w, r) || (w->start && is_gone(w))))
				return false;
	return ledger->phase < ENDING && !node_of(writer)->vendor && !node_of(reader)->vendor;
}

/* Several threads write, so a sample is earlier only if its write has ended before the other's began. */
static void check_group_order(const struct item *writer, const struct item *reader, int64_t index)
{
	const struct span *span = &record_of(writer)->spans[index];
	int64_t *latest = &record_of(node_of(reader))->latest_taken[writer->node];
	/* Nothing waits for a writer that is not matched yet. */
	const bool was_matched = !writer->start && !reader->start && index >= writer->preload;
	const int64_t end = span->end;

	if (!reader->reliable)
		return;
	/* A value that a reader fetches or restores may come late, but not early. */
	check(GROUP_ORDER,
	      !end || end > *latest || !was_matched || restores_values(reader) ||
		      !has_whole_group(writer, reader),
	      reader, "sample %jd of writer %d came after a later one of its publisher", index,
	      writer->idx);
	*latest = MAX(*latest, span->begin);
}

static void check_holes(const struct item *writer, const struct item *reader, int64_t index)
{
	const int64_t next = pair_of(writer, reader)->next_index;

	if (index <= next)
		return;
	check(HOLES,
	      count_passing(writer, reader, MAX(next, first_owed(writer, reader)), index) == 0 ||
		      !gets_all(writer, reader) ||
		      strcmp(scene_setting(&scene.all, "reader.never_block", "off"), "on") == 0,
	      reader, "sample %jd of writer %d came after %jd", index, writer->idx, next - 1);
}

/* The next sample that both sides have matched for. A late reader may overhear some earlier ones. */
static int64_t next_expected(const struct item *writer, const struct item *reader)
{
	const struct pair *pair = pair_of(writer, reader);

	if (!writer->start && !reader->start)
		return MAX(pair->next_index, writer->preload);
	if (!pair->at_writer.has_begun || !pair->at_reader.has_begun)
		return NEVER;
	return MAX(pair->next_index, MAX(pair->at_writer.begun_index, pair->at_reader.begun_index));
}

static void enter(const struct item *writer, const struct item *reader, const struct sample *sample)
{
	struct pair *pair = pair_of(writer, reader);
	const int64_t begun_ns = record_of(writer)->begun_ns[sample->index];

	pair->last_ns = now();
	pair->bytes += sample_bytes(writer, sample->index);
	if (pair->received == 0) {
		pair->first_index = sample->index;
		pair->first_ns = pair->last_ns;
	}
	if (sample->index >= first_of_match(writer, reader) && pair->resumed_count++ == 0)
		pair->resumed_index = sample->index;
	if (!pair->skipped) {
		pair->skipped_index = next_expected(writer, reader);
		pair->skipped = count_passing(writer, reader, pair->skipped_index, sample->index);
	}
	pair->order_index = sample->index + 1;
	if (is_measuring(reader))
		record_of(reader)->path.taken_bytes += sample_bytes(writer, sample->index);
	if (begun_ns >= MAX(reader->after, reader->start) && begun_ns < reader->until)
		latency_add(pair->latencies, pair->last_ns - begun_ns);
	pair->next_by_key[sample->key] = sample->index + 1;
	pair->next_index = MAX(pair->next_index, sample->index + 1);
	pair->received++;
}

/* How many sequence numbers the writer may have used for other things than new samples. */
static int64_t extra_seqs(const struct item *writer)
{
	int64_t count = record_of(writer)->begun * ((writer->ends > 0) + writer->coherent);

	if (writer->durable)
		EACH_OF (writer->parent, READER, r)
			count += fetches_values(r) * record_of(r)->filter_changes * r->keys;
	return count;
}

void check_sample(const struct item *reader, const struct sample *sample,
		  const struct apus_sample_info *info)
{
	const struct item *writer = &scene.items[sample->writer % ITEMS_MAX];
	const int64_t skipped = info->seq - scene.all.first_seq - sample->index;

	if (!check(CONTENT,
		   writer->kind == WRITER && writer->parent == reader->parent &&
			   sample->index < record_of(writer)->begun &&
			   sample_is_intact(writer, sample),
		   reader, "sample %u is damaged", sample->index))
		return;
	check(CONTENT,
	      skipped >= 0 && skipped <= extra_seqs(writer) &&
		      memcmp(&info->writer, &record_of(writer)->guid, sizeof(info->writer)) == 0,
	      reader, "sample %u of writer %d has a wrong identity, with the number %jd",
	      sample->index, writer->idx, info->seq);
	check(FILTERS, count_passing(writer, reader, sample->index, sample->index + 1), reader,
	      "sample %u of writer %d does not pass", sample->index, writer->idx);
	check_order(writer, reader, sample->index);
	check_holes(writer, reader, sample->index);
	if (writer->coherent)
		check_set(writer, reader, sample->index);
	if (writer->ordered)
		check_group_order(writer, reader, sample->index);
	if (writer->deadline != NEVER)
		renew_deadline(reader, sample->key,
			       (struct range){info->reception_time_ns, info->reception_time_ns});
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
	if (is_filtered(reader) && writer->depth && link_of(reader)->reorder)
		return false;
	return survives(writer) && !writer->start && !reader->start && !writer->preload &&
	       !reader->exclusive && !extra_seqs(writer) && reader->refilter == NEVER &&
	       writer->lifespan == NEVER &&
	       (!is_filtered(reader) || (reader->liveliness == NEVER && !reader->last_value));
}

/* The bounds of lost + received. */
static struct range accountable(const struct item *writer, const struct item *reader)
{
	const struct pair *pair = pair_of(writer, reader);
	const int64_t begun = record_of(writer)->begun,
		      passing = count_passing(writer, reader, 0, begun);
	/* Each new match at the reader may count the samples again. */
	struct range count = {pair->received,
			      (begun + extra_seqs(writer)) * (1 + pair->at_reader.ends)};

	/* A late HEARTBEAT to the group can take a reader back behind a loss; see reliability.md. */
	if (node_of(writer)->vendor || node_of(reader)->vendor)
		count.most += pair->denied;
	/* A last-value reader may show each value again, whenever its filter or the owner changes. */
	if (reader->last_value && (reader->exclusive || reader->refilter != NEVER))
		count.most += pair->received +
			      MAX(reader->keys, 1) * (1 + record_of(reader)->filter_changes);
	if (!counts_exactly(writer, reader))
		return count;
	if (!has_ended(writer, reader))
		return (struct range){passing, passing};
	/* A reliable reader counts what it misses between two matches, unless it gets a history of last values. */
	if (pair->resumed_count && reader->reliable &&
	    !(reader->durable && (writer->depth || reader->depth)))
		count.least = MAX(count.least, passing);
	else if (pair->resumed_count)
		count.least += count_passing(writer, reader, pair->resumed_index, begun) -
			       pair->resumed_count;
	return count;
}

static bool reader_losses_add_up(const struct item *reader, bool insists)
{
	const int64_t lost = record_of(reader)->lost;
	int64_t received = 0, least = 0, most = 0;

	EACH_OF (reader->parent, WRITER, w) {
		const struct range count = accountable(w, reader);

		received += pair_of(w, reader)->received;
		least += count.least;
		most += count.most;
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

/* Whether the network has delivered every datagram so far, and in order. A frozen node only reads late. */
static bool is_network_perfect(void)
{
	EACH (NODE, node)
		if (node->worst_link.reorder || node->link.nat)
			return false;
	return !ledger->lost_packets && !ledger->overflows && !scene.first[OUTAGE] &&
	       !scene.first[NO_MULTICAST] && !scene.first[BACKUP] && !scene.first[CHANGE];
}

/* A best-effort reader holds no writer back, so a short history gives way while the writer has to wait. */
static bool may_give_way(const struct item *writer)
{
	return writer->max_samples && writer->max_samples < writer->count &&
	       (writer->limit || scene.count[WRITER] > 1);
}

/* Whether no QoS lets the writer or the reader drop a sample. */
static bool keeps_every_sample(const struct item *writer, const struct item *reader)
{
	return !writer->depth && !reader->depth && !record_of(reader)->lacked_room &&
	       writer->lifespan == NEVER && !writer->exclusive && !writer->coherent &&
	       reader->refilter == NEVER && !may_expire(writer, reader) && !may_give_way(writer);
}

void check_best_effort(void)
{
	if (!is_network_perfect())
		return;
	EACH (READER, r)
		EACH_OF (r->parent, WRITER, w) {
			const struct pair *pair = pair_of(w, r);
			const int64_t next = next_expected(w, r);

			if (r->reliable || !keeps_every_sample(w, r))
				continue;
			check(BEST_EFFORT, !pair->skipped, r,
			      "it has missed %jd samples of writer %d, from %jd on", pair->skipped,
			      w->idx, pair->skipped_index);
			check(BEST_EFFORT,
			      !survives(r) || crashes(w) ||
				      !count_passing(w, r, next, record_of(w)->written),
			      r, "the samples of writer %d end before %jd", w->idx, next);
		}
}
