/* SPDX-License-Identifier: Apache-2.0 */
/* Checks that samples arrive, and in time; see checks.h. */
#include "dataplane/flow/congestion.h"
#include "tests/sim/checks/checks.h"

#include <stdlib.h>
#include <string.h>

/* Percentiles of fewer samples say little. */
#define SAMPLES_MIN 30
/* The first burst on a slow link fills the default socket.send_bytes, where nothing replaces it. */
#define SOCKET_BYTES 524288
/* A filtered reader's discovery record, with all headers. */
#define RECORD_BYTES 466

/* Returns the index of a sample that the reader still has to get, or -1. */
static int64_t find_missing(const struct item *writer, const struct item *reader, int64_t end)
{
	const struct pair *pair = pair_of(writer, reader);
	const int64_t first = first_value_owed(writer, reader);
	const bool wants_all = gets_all(writer, reader);
	bool *is_replaced = allocate((size_t)writer->keys + 1);
	int64_t index = end - 1;

	for (; index >= first; index--) {
		const uint32_t key = sample_key(writer, index);

		if (!is_replaced[key] && pair->next_by_key[key] <= index &&
		    (wants_all || !sample_ends(writer, index)) &&
		    count_passing(writer, reader, index, index + 1))
			break;
		is_replaced[key] = !wants_all;
	}
	free(is_replaced);
	return index >= first ? index : -1;
}

/* Returns a key that the only writer has ended and that the reader takes for alive, or -1. Another vendor's samples
 * from before the match may come with holes. */
static int64_t find_unended(const struct item *writer, const struct item *reader)
{
	bool *is_seen = allocate((size_t)writer->keys + 1);
	const struct pair *pair = pair_of(writer, reader);
	const int64_t first = MAX(pair->at_writer.first_index,
				  node_of(writer)->vendor ? pair->at_writer.begun_index : 0);
	int64_t found = -1;

	for (int64_t index = record_of(writer)->written; index-- > first;) {
		const uint32_t key = sample_key(writer, index);

		if (!is_seen[key] && sample_ends(writer, index) && record_of(reader)->is_alive[key])
			found = key;
		is_seen[key] = true;
	}
	free(is_seen);
	return found;
}

static bool is_current(const struct item *writer, const struct item *reader, bool insists)
{
	int64_t end = record_of(writer)->written, missing;

	if (!survives(reader) || !gets_newest(writer, reader))
		return true;
	/* A writer that is gone owes what apus_writer_wait_acked() has confirmed. */
	if (!survives(writer))
		end = gets_all(writer, reader) && !writer->start && !reader->start
			      ? record_of(writer)->acknowledged
			      : 0;
	else if (writer->ends && !has_rival(writer, 0) && reader->refilter == NEVER &&
		 writer->lifespan == NEVER && (missing = find_unended(writer, reader)) >= 0)
		return insists && fail(CURRENT, reader, "key %jd has not ended", missing);
	missing = find_missing(writer, reader, end);
	return missing < 0 ||
	       (insists && fail(CURRENT, reader,
				"sample %jd of writer %d is missing; the last to come was %jd",
				missing, writer->idx, pair_of(writer, reader)->next_index - 1));
}

bool all_are_current(bool insists)
{
	EACH (WRITER, writer)
		EACH_OF (writer->parent, READER, reader)
			if (!is_current(writer, reader, insists))
				return false;
	return true;
}

bool is_probed(const struct item *writer, bool insists)
{
	EACH_OF (writer->parent, WRITER, rival)
		if (writer->exclusive && rival != writer && survives(rival) &&
		    rival->strength >= writer->strength)
			return true;
	EACH_OF (writer->parent, READER, reader)
		if (survives(reader) &&
		    pair_of(writer, reader)->next_index <= record_of(writer)->first_probe)
			return insists && fail(PROBES, reader, "no new sample of writer %d arrives",
					       writer->idx);
	return true;
}

bool all_are_probed(bool insists)
{
	EACH (WRITER, writer)
		if (survives(writer) && !is_probed(writer, insists))
			return false;
	return true;
}

/* The time that the filter changes of a host have taken on its uplink. Each goes to all other participants. */
static int64_t filter_changes_ns(const struct item *item)
{
	const int64_t host = node_of(item)->host;
	int64_t bytes = 0;

	EACH (READER, r)
		EACH (NODE, node)
			if (node_of(r)->host == host && node->host != host)
				bytes += record_of(r)->filter_changes * RECORD_BYTES;
	return bytes * 8 * SECOND / link_of(item)->up_bps;
}

/* A KEEP_ALL writer waits for each of its reliable readers. */
static int64_t held_until(const struct item *writer, const struct item *reader)
{
	int64_t until_ns = -1;

	EACH_OF (writer->parent, READER, other)
		if (other == reader || (!writer->depth && other->reliable))
			until_ns = MAX(until_ns, disturbed_until(writer, other));
	return until_ns;
}

/* An ordered subscriber waits for the publisher's other writers too. */
static int64_t group_held_until(const struct item *writer, const struct item *reader)
{
	int64_t until_ns = held_until(writer, reader);

	EACH (WRITER, w)
		EACH_OF (w->parent, READER, r)
			if (writer->ordered && w->ordered && w->node == writer->node &&
			    r->node == reader->node)
				until_ns = MAX(until_ns, held_until(w, r));
	return until_ns;
}

void check_stall(const struct item *writer, const struct item *reader)
{
	const struct pair *pair = pair_of(writer, reader);
	int64_t index = MAX(pair->next_index, first_owed(writer, reader)), since_ns = pair->last_ns;
	int64_t allowed_ns;

	if (world_is_real || now() - since_ns <= patience_ns() || !gets_newest(writer, reader))
		return;
	if ((!pair->received && (writer->start || reader->start)) ||
	    (writer->depth && is_filtered(reader)) || (writer->ends && !gets_all(writer, reader)))
		return;
	while (index < record_of(writer)->begun && !count_passing(writer, reader, index, index + 1))
		index++;
	if (index >= record_of(writer)->begun)
		return;
	since_ns = MAX(since_ns, record_of(writer)->begun_ns[index]);
	since_ns = MAX(since_ns, group_held_until(writer, reader));
	allowed_ns = patience_ns() + filter_changes_ns(writer);
	check(STALLS, now() - since_ns <= allowed_ns, reader,
	      "sample %jd of writer %d was due for %jd ms; %jd ms are allowed", index, writer->idx,
	      (now() - since_ns) / MS, allowed_ns / MS);
}

void check_call(const struct item *client, int64_t begun_ns, int result)
{
	const struct item *service = client->parent;
	enum check which = STALLS;

	if (result == 0 || !check(CALLS, result == APUS_ETIMEDOUT || result == APUS_ELOST, client,
				  "%s", apus_last_error(result)))
		return;
	if (begun_ns <= disturbed_until(client, service) || !survives(service))
		return;
	EACH_OF (service, CLIENT, other)
		if (begun_ns <= disturbed_until(other, service))
			which = SICK_CLIENTS;
	fail(which, client, "the call at %jd us got no reply", begun_ns / US);
}

static bool polls(const struct item *item)
{
	return strcmp(scene_setting(node_of(item), "worker.idle", ""), "poll") == 0;
}

/* The time that one burst of each writer of the scene takes on the pair's links. */
static int64_t burst_ns(const struct item *writer, const struct item *reader, bool *is_idle_out)
{
	const int64_t bps = MIN(link_of(writer)->up_bps, link_of(reader)->down_bps);
	int64_t total_ns = 0, load_ns = 0;

	EACH (WRITER, w) {
		EACH_OF (w->parent, READER, r) {
			const int64_t sample_ns =
				(w->large + 300) * 8 * SECOND / bps + w->large + 10 * US;

			total_ns += w->burst * sample_ns;
			load_ns += w->rate && !w->limit && !r->take ? w->rate * sample_ns : SECOND;
		}
	}
	*is_idle_out = load_ns < SECOND / 5;
	return total_ns;
}

/* A KEEP_ALL group follows its furthest member. It waits at first if that one's round trip holds more than
 * the first window. */
static bool waits_for_member(const struct item *w)
{
	EACH_OF (w->parent, READER, r)
		if (!w->depth && r->reliable &&
		    2 * link_of(r)->delay_ns * w->rate / SECOND * w->size >
			    APUS_DP_WINDOW_FIRST_BYTES)
			return uses_multicast(w);
	return false;
}

/* A KEEP_ALL subflow waits for the room of each reliable reader at its address. */
static bool waits_for_room(const struct item *w, const struct item *reader)
{
	EACH_OF (w->parent, READER, r)
		if (r->max_samples &&
		    (r == reader || (r->node == reader->node && r->reliable && !w->depth)))
			return true;
	return false;
}

static void check_latency(const struct item *w, const struct item *r)
{
	const struct pair *pair = pair_of(w, r);
	const int64_t delay_ns = MAX(link_of(w)->delay_ns, link_of(r)->delay_ns);
	const int64_t loss = link_of(w)->loss + link_of(r)->loss;
	const int64_t median_ns = latency_at(pair->latencies, WHOLE / 2);
	bool is_idle;
	const int64_t sending_ns = burst_ns(w, r, &is_idle);
	/* A best-effort reader gets pace.bytes of a sample every 2 ms. */
	const int64_t paced_ns = r->reliable ? 0 : w->large / 65536 * 2 * MS;
	/* The simulator lets an idle polling thread skip time (sim_polled_in_vain()), so its timers are late. */
	const int64_t held_ns = w->batch_delay + (polls(w) ? w->batch_delay / 2 : 0);
	const int64_t due_ns =
		delay_ns + paced_ns + 2 * sending_ns + held_ns + 6 * scene.all.wake + 150 * US;
	const int64_t retry_ns = 2 * due_ns + (polls(w) && polls(r) ? 0 : MS);
	/* A sample that is as large as the queue of a slower port loses its end there. */
	const bool overflows =
		link_of(w)->up_bps > link_of(r)->down_bps && w->large >= link_of(r)->queue_bytes;

	if (w->depth == 1 && !w->keys && !loss && !r->take && !w->limit &&
	    link_of(w)->up_bps <= link_of(r)->down_bps)
		aim(FRESHNESS, median_ns,
		    8 * due_ns + SOCKET_BYTES * SECOND * 8 / link_of(w)->up_bps, r,
		    "samples of writer %d are %jd ms old", w->idx, median_ns / MS);
	if (!is_idle || w->max_samples || waits_for_room(w, r) || delay_ns > MS / 2 ||
	    waits_for_member(w))
		return;
	if (!loss)
		aim(LATENCY, median_ns, due_ns + (overflows ? retry_ns : 0), r,
		    "samples of writer %d take %jd us; %jd us are allowed", w->idx, median_ns / US,
		    due_ns / US);
	/* Few samples need more than two retries, and none waits for the repair of another. */
	if (gets_all(w, r) && loss <= WHOLE / 16 && pair->received >= 300 && w->large <= 1000 &&
	    w->burst == 1 && w->rate * retry_ns < SECOND && link_of(w)->loss_run == 1 &&
	    link_of(r)->loss_run == 1)
		aim(REPAIR_TIME, latency_at(pair->latencies, WHOLE * 98 / 100), 3 * retry_ns, r,
		    "2 %% of the samples of writer %d take over %jd us", w->idx, 3 * retry_ns / US);
}

void check_latencies(void)
{
	if (has_faults() || scene.first[SERVICE] || !is_one_switch() || has_other_vendor())
		return;
	EACH (WRITER, w)
		EACH_OF (w->parent, READER, r)
			if (pair_of(w, r)->received >= SAMPLES_MIN && !w->start && !r->start &&
			    !w->preload && !restores_values(r))
				check_latency(w, r);
}
