/* SPDX-License-Identifier: Apache-2.0 */
/* What the QoS and the faults of a scene promise, following docs/reference/reliability.md; see checks.h. */
#include "tests/sim/checks/checks.h"

/* Participants that have lost each other meet again within a few announcements. */
#define REDISCOVERY_NS (10 * SECOND)
/* Without ICMP, a writer finds the size that a path carries within this time. */
#define SIZE_SEARCH_NS (5 * SECOND)
/* Within this time, a reader gets unicast if multicast is limited or stops (docs/operate/multicast.md). */
#define FALLBACK_NS (500 * MS)
/* Real processes have no bound on a busy host. This one only ends a run that hangs. */
#define REAL_PATIENCE_NS (40 * SECOND)

bool crashes(const struct item *item)
{
	EACH (CRASH, fault)
		if (fault->node == item->node)
			return true;
	return false;
}

bool survives(const struct item *item)
{
	return item->leave == NEVER && !crashes(item);
}

bool is_gone(const struct item *item)
{
	EACH (CRASH, fault)
		if (fault->node == item->node && now() >= fault->at)
			return true;
	return now() >= item->leave;
}

bool has_faults(void)
{
	return scene.first[FREEZE] || scene.first[CRASH] || scene.first[OUTAGE] ||
	       scene.first[NO_MULTICAST];
}

bool is_one_switch(void)
{
	EACH (NODE, node)
		if (node->link.uplink_bps || node->link.police_bps || node->link.multicast_bps ||
		    node->link.nat || node->link.mtu_bytes < scene.all.mtu)
			return false;
	return !scene.first[BACKUP] && !scene.first[CHANGE] && !scene.first[TCP];
}

bool has_other_vendor(void)
{
	EACH (NODE, node)
		if (node->vendor)
			return true;
	return false;
}

static int64_t lease_ns(void)
{
	return scene_number(scene_setting(&scene.all, "lease", "20s"));
}

static bool separates(const struct item *fault, const struct item *a, const struct item *b)
{
	const int64_t host = node_of(fault)->host, host_a = node_of(a)->host,
		      host_b = node_of(b)->host;

	if (fault->kind == FREEZE || fault->kind == CRASH)
		return fault->node == a->node || fault->node == b->node;
	if (host_a == host_b || (host != host_a && host != host_b))
		return false;
	if (fault->kind == NO_MULTICAST)
		return !is_on(MULTICAST_STOPS) || a->start || b->start;
	return fault->to < 0 || scene.nodes[fault->to]->host == host_a + host_b - host;
}

bool may_expire(const struct item *a, const struct item *b)
{
	int64_t total_ns = 0;

	if (!has_faults() || a->node == b->node)
		return false;
	EACH_FAULT (fault)
		if (fault->kind != CRASH && separates(fault, a, b))
			total_ns = MIN(total_ns + fault->length, NEVER);
	return total_ns > 0 && total_ns > lease_ns() / 4;
}

bool has_ended(const struct item *writer, const struct item *reader)
{
	return pair_of(writer, reader)->at_writer.ends || pair_of(writer, reader)->at_reader.ends;
}

int64_t first_of_match(const struct item *writer, const struct item *reader)
{
	const struct pair *pair = pair_of(writer, reader);

	return MAX(pair->at_writer.first_index, pair->at_reader.first_index);
}

bool is_filtered(const struct item *reader)
{
	return reader->filter < WHOLE || reader->watch || reader->refilter != NEVER;
}

bool fetches_values(const struct item *reader)
{
	return reader->watch && reader->refilter != NEVER && reader->reliable && reader->durable &&
	       !reader->last_value;
}

bool restores_values(const struct item *reader)
{
	return fetches_values(reader) ||
	       (reader->last_value && (reader->exclusive || reader->refilter != NEVER));
}

int64_t disturbed_until(const struct item *a, const struct item *b)
{
	int64_t until_ns = -1;

	EACH_FAULT (fault) {
		/* A participant whose goodbye is lost looks like one that has crashed. */
		const bool hides_end = fault->kind == OUTAGE && b->leave >= fault->at &&
				       b->leave - fault->at <= fault->length &&
				       fault->length < lease_ns();
		/* Retries back off, so they may take as long again as the fault, up to a second. */
		const int64_t length_ns =
			fault->kind == CRASH || hides_end ? lease_ns() : fault->length;

		/* Participants that have expired find each other only by multicast. */
		if (fault->at <= now() &&
		    (separates(fault, a, b) || (fault->kind == NO_MULTICAST && may_expire(a, b))))
			until_ns = MAX(until_ns, fault->at + length_ns + MIN(length_ns, SECOND));
	}
	return until_ns >= 0 && may_expire(a, b) ? until_ns + REDISCOVERY_NS : until_ns;
}

bool has_rival(const struct item *writer, int64_t strength)
{
	EACH_OF (writer->parent, WRITER, other)
		if (other != writer && other->strength >= strength)
			return true;
	return false;
}

/* Whether no other writer hides or replaces this writer's samples at the reader. */
static bool is_unrivalled(const struct item *writer, const struct item *reader)
{
	const bool keeps_instances = writer->exclusive && writer->liveliness == NEVER &&
				     writer->deadline == NEVER && !has_ended(writer, reader);

	EACH_OF (writer->parent, WRITER, w)
		if (writer->exclusive && w != writer && w->strength >= writer->strength &&
		    !(is_gone(w) && pair_of(w, reader)->at_reader.first_index == NEVER))
			return false;
	return !reader->depth || keeps_instances || !has_rival(writer, 0);
}

bool gets_newest(const struct item *writer, const struct item *reader)
{
	/* A sample that is replaced or expires takes its whole coherent set with it. */
	return reader->reliable && is_unrivalled(writer, reader) &&
	       !(writer->coherent && (writer->depth || writer->lifespan != NEVER));
}

bool gets_all(const struct item *writer, const struct item *reader)
{
	return !writer->depth && !reader->depth && gets_newest(writer, reader);
}

static bool is_standard(const struct item *writer, const struct item *reader)
{
	return node_of(writer)->vendor || node_of(reader)->vendor;
}

static int64_t first_matched(const struct item *writer, const struct item *reader)
{
	const struct pair *pair = pair_of(writer, reader);

	/* Only an Apus writer tells a filtered beginning of the first coherent set from a missed one. */
	if (writer->coherent && is_filtered(reader) && is_standard(writer, reader))
		return pair->resumed_count ? MAX(pair->resumed_index, pair->unmatched_end) : NEVER;
	if (reader->durable)
		return 0;
	/* The reader drops an open coherent set with the match, although it has acknowledged the samples. */
	if (has_ended(writer, reader) && (is_standard(writer, reader) || writer->coherent))
		return pair->resumed_count ? pair->resumed_index : NEVER;
	/* A writer that has kept the match still has all that the reader lacks. */
	if (pair->at_writer.ends)
		return pair->at_writer.first_index;
	if (!writer->start && !reader->start)
		return writer->preload;
	return pair->received ? MAX(pair->first_index, pair->unmatched_end) : NEVER;
}

/* Skips the samples that may have expired, and the rest of a coherent set. */
static int64_t first_deliverable(const struct item *writer, int64_t index)
{
	const struct record *w = record_of(writer);

	while (index < w->begun &&
	       (w->continues_set[index] ||
		(writer->lifespan != NEVER &&
		 (w->begun_ns[index] < 0 ||
		  now() + CLOCK_SLACK_NS > w->begun_ns[index] + writer->lifespan))))
		index++;
	return index;
}

int64_t first_owed(const struct item *writer, const struct item *reader)
{
	const struct pair *pair = pair_of(writer, reader);
	const int64_t first = first_matched(writer, reader);

	return first_deliverable(writer, MAX(first, MAX(pair->failover_index, pair->filter_index)));
}

int64_t first_value_owed(const struct item *writer, const struct item *reader)
{
	/* A last-value reader forgets the values of a writer whose match or liveliness ends. */
	if (reader->last_value &&
	    (writer->liveliness == NEVER || disturbed_until(writer, reader) < 0) &&
	    (reader->durable || !has_ended(writer, reader)))
		return first_deliverable(writer, first_matched(writer, reader));
	if (fetches_values(reader) && !is_standard(writer, reader) && !gets_all(writer, reader))
		return first_deliverable(writer, pair_of(writer, reader)->failover_index);
	return first_owed(writer, reader);
}

int64_t count_passing(const struct item *writer, const struct item *reader, int64_t first,
		      int64_t end)
{
	const struct tags filter =
		filter_tags(reader, reader->watch ? 0 : record_of(reader)->filter_changes);
	int64_t count = 0;

	while (first < end) {
		const int64_t runs = first % TAGS || reader->watch ? 0 : (end - first) / TAGS;

		count += runs ? runs * (filter.last - filter.first + 1)
			      : passes(filter, sample_tag(writer, first)) &&
					 is_watched(reader, sample_key(writer, first));
		first += runs ? runs * TAGS : 1;
	}
	return count;
}

/* A reader that exists already can match while the writer is still preloading. */
int64_t first_sent(const struct item *writer)
{
	EACH_OF (writer->parent, READER, r)
		if (writer->preload &&
		    r->start <= MAX(record_of(writer)->begun_ns[writer->preload - 1], 0))
			return 0;
	return writer->preload;
}

/* A small reader gets one history of samples in each round trip, and a small KEEP_ALL writer sends one. */
static int64_t sample_ns(const struct item *writer, const struct item *reader)
{
	const int64_t delay_ns = MAX(link_of(writer)->delay_ns, link_of(reader)->delay_ns);

	return reader->take + (reader->max_samples ? 2 * delay_ns / reader->max_samples : 0) +
	       (writer->max_samples && !writer->depth ? 2 * delay_ns / writer->max_samples : 0);
}

/* The time that all samples take if they pass the narrowest point one after another. */
static int64_t work_ns(int64_t slowest_bps)
{
	double ns = 0;

	EACH (WRITER, w) {
		const int64_t count = w->count + w->preload - first_sent(w) +
				      MIN(first_sent(w), w->keys * w->depth);
		const int64_t bytes =
			count * (w->size + 150 + (w->large - w->size) * w->large_share / WHOLE) +
			2 * w->large;

		EACH_OF (w->parent, READER, r)
			ns += (double)(count * sample_ns(w, r)) +
			      (double)bytes * 8e9 /
				      (double)MIN(slowest_bps, w->limit ? w->limit * 8 : NEVER);
	}
	EACH (CLIENT, c)
		ns += (double)((c->size + 200) * scene.count[CLIENT]) * 16e9 / (double)slowest_bps;
	return (int64_t)MIN(ns, 1e13);
}

int64_t patience_ns(void)
{
	static int64_t patience;
	int64_t slowest_bps = NEVER, delay_ns = 0, loss = 0;
	bool has_black_hole = false, limits_groups = false;

	if (world_is_real)
		return REAL_PATIENCE_NS;
	if (patience)
		return patience;
	EACH (NODE, node) {
		const struct link *link = &node->worst_link;

		slowest_bps = MIN(slowest_bps, MIN(link->up_bps, link->down_bps));
		delay_ns = MAX(delay_ns, link->delay_ns);
		loss = MAX(loss, link->loss);
		has_black_hole |= link->mtu_bytes < scene.all.mtu && !link->icmp;
		limits_groups |=
			(link->multicast_bps || scene.first[NO_MULTICAST]) && uses_multicast(node);
	}
	patience = 250 * MS + 30 * delay_ns + 2 * work_ns(slowest_bps);
	if (loss)
		patience *= 3 + loss * 50 / WHOLE;
	patience += has_black_hole ? SIZE_SEARCH_NS : 0;
	patience += limits_groups ? FALLBACK_NS : 0;
	return patience;
}
