/* SPDX-License-Identifier: Apache-2.0 */
/* Compares packets, wake-ups and memory with what the scene needs; see checks.h. */
#include "tests/sim/checks/checks.h"

#include <string.h>

#define ENCAPSULATION_BYTES 4
/* What DATA, its timestamp and its inline QoS add to a sample, at most. */
#define OVERHEAD_BYTES  120
#define SILENCE_SECONDS 3
#define KIB             INT64_C(1024)

bool uses_multicast(const struct item *item)
{
	return strcmp(scene_setting(node_of(item), "multicast", ""), "on") == 0;
}

/* Returns a bit for each tag that the writer has to send to the node. */
static uint32_t wanted_tags(const struct item *writer, const struct item *node, bool filters)
{
	uint32_t tags = 0;

	EACH_OF (writer->parent, READER, r)
		for (uint32_t tag = 0;
		     r->node == node->idx && r->node != writer->node && tag < TAGS; tag++)
			tags |= (uint32_t)(!filters || r->last_value || r->refilter != NEVER ||
					   passes(filter_tags(r, 0), tag))
				<< tag;
	return tags;
}

static int64_t writer_bytes(const struct item *writer, bool filters, bool multicasts)
{
	int64_t copies[TAGS] = {0}, bytes = 0;

	EACH (NODE, node) {
		const uint32_t tags = wanted_tags(writer, node, filters);

		for (int tag = 0; tag < TAGS; tag++)
			copies[tag] += tags >> tag & 1 && !(multicasts && copies[tag]);
	}
	for (int64_t i = first_sent(writer); i < record_of(writer)->written; i++)
		bytes += copies[sample_tag(writer, i)] *
			 (sample_bytes(writer, i) + ENCAPSULATION_BYTES);
	EACH_OF (writer->parent, READER, r)
		if (r->durable &&
		    (r->start || writer->start || writer->preload || fetches_values(r)))
			bytes += (1 + fetches_values(r) * record_of(r)->filter_changes) *
				 MIN(record_of(writer)->written,
				     writer->depth ? MAX(writer->keys, 1) * writer->depth : NEVER) *
				 (writer->large + ENCAPSULATION_BYTES);
	return bytes;
}

int64_t needed_bytes(const struct item *topic)
{
	int64_t bytes = 0;

	EACH_OF (topic, WRITER, w)
		bytes += writer_bytes(w, true, uses_multicast(w));
	return bytes;
}

static int64_t count_of(const struct item *topic, enum kind kind)
{
	int64_t count = 0;

	EACH_OF (topic, kind, item)
		count++;
	return count;
}

/* A late packet looks lost, and a sender finds a full queue only by overrunning it. */
static bool repairs_follow_loss(void)
{
	EACH (NODE, node)
		if (node->worst_link.reorder)
			return false;
	return !has_faults() && !has_other_vendor() && ledger->overflows == 0;
}

static bool is_joining(const struct item *writer, const struct item *reader, int64_t at_ns)
{
	const struct pair *pair = pair_of(writer, reader);

	return !pair->received ||
	       at_ns <= pair->first_ns + link_of(writer)->delay_ns + link_of(reader)->delay_ns;
}

/* What is written before a new reader's first answer reaches each such reader as its own repair. */
static int64_t joiner_bytes(const struct item *writer)
{
	int64_t bytes = 0;

	EACH_OF (writer->parent, READER, r)
		if (r->reliable && (writer->start || r->start || writer->preload) &&
		    count_of(writer->parent, READER) > 1)
			for (int64_t i = 0; i < record_of(writer)->written; i++)
				if (is_joining(writer, r, record_of(writer)->begun_ns[i]))
					bytes += sample_bytes(writer, i) + ENCAPSULATION_BYTES;
	return bytes;
}

/* A KEEP_LAST subflow follows its fastest reader. A KEEP_ALL reader beside that one refuses the part of a
 * burst that it has no room for, and gets it again. */
static int64_t refused_bytes(const struct item *writer)
{
	int64_t samples = 0;

	EACH_OF (writer->parent, READER, r)
		if (writer->depth && !r->depth && r->reliable && r->max_samples &&
		    count_of(writer->parent, READER) > 1)
			samples += record_of(writer)->written *
				   MAX(writer->burst - r->max_samples, 0) / writer->burst;
	return samples * (writer->size + ENCAPSULATION_BYTES);
}

/* A reader with fewer places than writers cannot promise one to each. Each sample of a writer may take the place
 * that the reader has announced to another, and the sample that it then refuses is offered again. */
static int64_t outrun_bytes(const struct item *writer)
{
	const struct item *topic = writer->parent;
	int64_t samples = 0;

	EACH_OF (topic, READER, r)
		if (r->reliable && !r->depth && r->max_samples &&
		    r->max_samples < count_of(topic, WRITER))
			samples += record_of(writer)->written;
	return samples * (topic->large + ENCAPSULATION_BYTES);
}

static bool is_unrouted(const struct item *endpoint)
{
	return link_of(endpoint)->is_routed || link_of(endpoint)->nat;
}

/* A writer serves reliable readers through their group until it finds that its multicast goes nowhere.
 * A best-effort reader cannot wait for that, so it has a copy beside the repairs for its node. It has one
 * too until its first echo, which a writer that ends within a round trip never gets. */
static int64_t unrouted_bytes(const struct item *writer)
{
	int64_t copies = is_unrouted(writer);

	EACH_OF (writer->parent, READER, r)
		copies +=
			!r->reliable && r->node != writer->node &&
			(is_unrouted(writer) || is_unrouted(r) ||
			 writer->duration < 2 * (link_of(writer)->delay_ns + link_of(r)->delay_ns));
	return uses_multicast(writer) ? copies * writer_bytes(writer, false, true) : 0;
}

static void check_bytes(const struct item *topic)
{
	const struct traffic *t = &record_of(topic)->traffic;
	/* Each pair may waste a few datagrams until it has learnt round trip and room. */
	int64_t slack =
		count_of(topic, WRITER) * count_of(topic, READER) * (8 * KIB + topic->large);
	int64_t least = t->lost_bytes, needed = t->lost_bytes;

	/* Until a path is known to carry jumbo frames, a fragment leaves in pieces. Each reader that lacks one gets
 * them all again. Readers at one address also get a repair each. */
	slack += t->lost_bytes * (count_of(topic, READER) * MAX(scene.all.mtu / 1280, 1) - 1);
	EACH_OF (topic, WRITER, w) {
		slack += joiner_bytes(w) + refused_bytes(w) + outrun_bytes(w) + unrouted_bytes(w);
		least += writer_bytes(w, true, false);
		needed += writer_bytes(w, w->liveliness == NEVER && !uses_multicast(w), false);
	}
	if (aim(BYTES, t->sent_bytes, needed * 115 / 100 + slack, topic,
		"%jd bytes were sent, and %jd needed", t->sent_bytes, needed))
		aim(FILTER_COST, t->sent_bytes, least * 115 / 100 + slack, topic,
		    "%jd bytes were sent, and %jd needed", t->sent_bytes, least);
}

/* True if the node of a writer receives fragments at full speed. Its writes then wait for the worker for
 * longer than a send takes, and each is sent at once. */
static bool is_kept_busy(const struct item *writer)
{
	EACH (WRITER, w)
		EACH_OF (w->parent, READER, r)
			if (!w->rate && w->size > scene.all.mtu * 9 / 10 &&
			    r->node == writer->node && w->node != writer->node)
				return true;
	return false;
}

static void check_packing(const struct item *topic)
{
	const struct traffic *t = &record_of(topic)->traffic;
	const int64_t samples = t->sent_bytes / (topic->size + ENCAPSULATION_BYTES);

	/* Another thread's wait, lone sample or short batch sends what the worker holds. */
	EACH_ITEM (item)
		if (item->wait || item->kind == CLIENT ||
		    (item->kind == WRITER &&
		     (item->rate > 50000 || (item->batch && item->batch_delay <= 20 * US))))
			return;
	EACH_ITEM (item)
		if (item->parent == topic &&
		    ((item->kind == WRITER && (item->rate || is_kept_busy(item))) ||
		     item->max_samples || item->batch || item->limit || item->take ||
		     item->filter < WHOLE || item->watch || item->coherent || link_of(item)->loss ||
		     strcmp(scene_setting(node_of(item), "send.coalesce", ""), "off") == 0))
			return;
	if (!topic->ends && 6 * (topic->large + OVERHEAD_BYTES) <= MIN(scene.all.mtu, 1500))
		aim(PACKING, t->datagrams,
		    samples / 3 + 40 * count_of(topic, WRITER) * count_of(topic, READER), topic,
		    "%jd samples took %jd datagrams", samples, t->datagrams);
}

static void check_control(const struct item *topic)
{
	const struct traffic *t = &record_of(topic)->traffic;
	int64_t allowed = 4 * t->datagrams;
	bool has_small_reader = false;

	/* A writer asks a full reader for room several times. */
	EACH_OF (topic, READER, r)
		has_small_reader |= r->max_samples && r->take;

	EACH_OF (topic, WRITER, w)
		allowed += count_of(topic, READER) *
			   (100 +
			    (has_small_reader ? 16 : 4) *
				    MAX(record_of(w)->written - first_sent(w), 0) +
			    now() / (20 * MS));
	aim(CONTROL, t->control + t->requests, allowed, topic,
	    "%jd datagrams of writers and %jd of readers carried no data; %jd are allowed",
	    t->control, t->requests, allowed);
}

static void check_replies(const struct item *service)
{
	const struct traffic *t = &record_of(service)->traffic;
	const int64_t needed =
		record_of(service)->written * (service->size + ENCAPSULATION_BYTES) + t->lost_bytes;

	aim(REPLY_ONCE, t->sent_bytes, needed * 3 / 2 + 4 * service->size, service,
	    "%jd bytes were sent, and %jd needed", t->sent_bytes, needed);
}

static int64_t items_on(const struct item *node)
{
	int64_t count = 0;

	EACH_ITEM (item)
		count += item->node == node->idx && item->kind < BACKUP && item->kind != TOPIC;
	return count;
}

static void check_node(const struct item *node)
{
	const struct record *record = record_of(node);
	/* Each thread that waits on a driven worker watches its sockets. */
	const bool is_driven = strcmp(scene_setting(node, "worker.mode", ""), "driven") == 0;
	const int64_t allowed =
		(3 + is_driven * items_on(node)) * (record->packets + record->calls) +
		items_on(node) * (100 + now() / (50 * MS));

	aim(WAKEUPS, world_wakeups(node), allowed, node,
	    "%jd wake-ups for %jd packets and %jd calls", world_wakeups(node), record->packets,
	    record->calls);
	check(BYSTANDERS, record->foreign_bytes == 0, node, "%jd bytes of other topics came",
	      record->foreign_bytes);
}

static void check_memory(void)
{
	/* Of this, over 3 MiB are address space for the longest filter, which no scene touches. */
	int64_t allowed = scene.count[NODE] * (5504 * KIB + scene.count[NODE] * 32 * KIB);

	/* With two paths each worker, and that of discovery, reserves address space for merging them. */
	EACH (NODE, node) {
		const int64_t workers = scene_number(scene_setting(node, "worker.count", "1"));
		const int64_t paths = scene_number(scene_setting(node, "send.paths", "1"));

		allowed += ((workers - 1) * 512 + (paths - 1) * (workers + 1) * 5120) * KIB;
		allowed += (workers + 1) * 384 * KIB; /* the tables of paths, likewise */
		allowed += (workers + 1) * 32 * KIB;  /* their journals */
	}
	/* A node that meets a crowd reserves address space for bundling its discovery. */
	allowed += scene.count[NODE] > 8 ? scene.count[NODE] * 640 * KIB : 0;
	/* Each worker has buffers for the plug-in, and each peer a certificate and keys. */
	allowed += scene.all.secure * scene.count[NODE] * (2048 + scene.count[NODE] * 256) * KIB;
	EACH (WRITER, w)
		allowed += (1 + count_of(w->parent, READER)) *
			   (256 * KIB + 4 * MIN(w->count + w->preload + w->keys + 64, 65536) *
						(w->large + 512));
	/* Each writer that leaves the sending to its worker has a ring of send.ring_bytes. */
	EACH (WRITER, w)
		if (strcmp(scene_setting(node_of(w), "send.thread", ""), "worker") == 0)
			allowed += 256 * KIB;
	/* A best-effort reader in a group makes its worker reserve a spool. */
	EACH (READER, r)
		allowed += !r->reliable && uses_multicast(r) ? 512 * KIB : 0;
	/* Each reader has a queue of its own, with two halves. */
	allowed += options.has_queues * scene.count[READER] * 768 * KIB;
	EACH (CLIENT, c)
		allowed += 1024 * KIB + 4 * c->count * c->size;
	check(MEMORY, world_heap_bytes() <= allowed, NULL, "%jd KiB are in use; %jd are allowed",
	      world_heap_bytes() / KIB, allowed / KIB);
}

void check_costs(void)
{
	EACH (TOPIC, topic)
		check_control(topic);
	EACH (NODE, node)
		check_node(node);
	check_memory();
	if (!repairs_follow_loss())
		return;
	EACH (TOPIC, topic) {
		check_bytes(topic);
		check_packing(topic);
	}
	EACH (SERVICE, service)
		check_replies(service);
}

static int64_t activity(void)
{
	int64_t count = ledger->packets;

	EACH (NODE, node)
		count += world_wakeups(node);
	return count;
}

/* The samples of a standby writer can still be on their way, since no reader waits for them. */
static void await_last_sample(void)
{
	for (int64_t seconds = 0, before = -1, sent = 0; sent != before && seconds < 300;
	     seconds++) {
		before = sent;
		sent = 0;
		sleep_for(SECOND);
		EACH (TOPIC, topic)
			sent += topic->exclusive * record_of(topic)->traffic.datagrams;
	}
}

void check_silence(void)
{
	int64_t each_second = 4 * scene.count[NODE] * scene.count[NODE] + 10 * scene.item_count;
	int64_t count;

	EACH (WRITER, w)
		each_second += 20 * count_of(w->parent, READER) +
			       30 * scene.count[NODE] * SECOND / w->liveliness;
	/* Both networks are probed five times a second. */
	each_second += 60 * (network_count() - 1) * scene.count[NODE] * scene.count[NODE];
	/* Writers go on asking a dead node until its lease ends. */
	each_second += 60 * scene.count[CRASH] * scene.item_count;
	await_last_sample();
	count = activity();
	sleep_for(SILENCE_SECONDS * SECOND);
	count = (activity() - count) / SILENCE_SECONDS;
	aim(SILENCE, count, each_second, NULL, "%jd packets and wake-ups a second; %jd are allowed",
	    count, each_second);
}

void check_leaks(void)
{
	/* The simulator keeps its threads, its files and the text of the samples. */
	int64_t allowed = 256 * KIB + scene.item_count * 8 * KIB + scene.count[NODE] * 32 * KIB;

	allowed += scene.all.secure * 128 * KIB; /* OpenSSL's caches */
	EACH (TOPIC, topic)
		allowed += topic->large;
	EACH (NODE, node)
		check(MEMORY, !survives(node) || world_descriptors(node) == 0, node,
		      "%jd descriptors stay open", world_descriptors(node));
	check(MEMORY, scene.first[CRASH] || world_heap_bytes() <= allowed, NULL,
	      "%jd KiB stay in use; %jd are allowed", world_heap_bytes() / KIB, allowed / KIB);
}
