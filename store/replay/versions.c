/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which shelves a reader can read, when the type or the QoS of its topic has changed; see client.h.
 *
 * Only one feed can keep the order of several shelves, so a KEEP_ALL reader gets all that it matches through
 * the feed of the newest. That feed's match says nothing of the other types. The store compares each of
 * those through a *probe*: a feed that matches no reader.
 */
#include "store/replay/client.h"

#include <stdlib.h>

#include "tools/common/session.h"

/* A reader that has not provided its type by then counts as not matching. It exceeds the default lease. */
#define PROBE_NS (30000 * NS_PER_MS)

struct verdict {
	struct verdict *next;
	const struct shelf *shelf; /* stands for all shelves of its type */
	bool fits;
};

bool client_suits(const struct client *c, const struct shelf *shelf)
{
	return strcmp(shelf->stream.topic, c->stream.topic) == 0 &&
	       apus_qos_mismatch(&shelf->stream.qos, &c->requested) == APUS_POLICY_NONE;
}

bool versions_concern(const struct client *c, const struct shelf *shelf)
{
	struct apus_qos placed;

	if (strcmp(shelf->stream.topic, c->stream.topic) != 0)
		return false;
	placed = shelf->stream.qos;
	placed.partitions = c->requested.partitions;
	placed.partition_count = c->requested.partition_count;
	return apus_qos_mismatch(&shelf->stream.qos, &placed) != APUS_POLICY_PARTITION;
}

/* ---- types ---- */

static bool may_fit(const struct client *c, const struct shelf *shelf)
{
	return client_suits(c, shelf) && strcmp(shelf->stream.type_name, c->stream.type_name) == 0;
}

static const struct verdict *verdict_of(const struct client *c, const struct shelf *shelf)
{
	const struct verdict *v = c->verdicts;

	while (v && !database_same_type(v->shelf->type, shelf->type))
		v = v->next;
	return v;
}

bool versions_fit(const struct client *c, const struct shelf *shelf)
{
	return may_fit(c, shelf) && (!verdict_of(c, shelf) || verdict_of(c, shelf)->fits);
}

/* With a single type, the match of the real feed decides. */
const struct shelf *versions_unknown(const struct client *c)
{
	const struct shelf *first = NULL, *unknown = NULL;
	bool differ = false;

	for (const struct shelf *s = c->store->database.shelves; s && c->keeps_all && c->has_type;
	     s = s->next) {
		if (!may_fit(c, s))
			continue;
		first = first ? first : s;
		differ |= !database_same_type(first->type, s->type);
		unknown = unknown || verdict_of(c, s) ? unknown : s;
	}
	return differ ? unknown : NULL;
}

int versions_probe(struct client *c)
{
	int rc = c->feed.writer
			 ? 0
			 : feed_open(&c->feed, c->store, c->shelf, &(struct apus_guid){{0}}, false);
	struct apus_guid probe;
	struct verdict *v;

	if (rc != 0)
		return rc;
	probe = apus_writer_guid(c->feed.writer);
	rc = apus_pair_mismatch(c->store->participant, &probe, &c->guid, NULL, 0);
	if (rc < 0 && session_now_ns() - c->feed.progress_ns < PROBE_NS)
		return APUS_EAGAIN;
	v = malloc(sizeof(*v));
	if (!v)
		return APUS_ENOMEM;
	*v = (struct verdict){c->verdicts, c->shelf, rc == APUS_POLICY_NONE};
	c->verdicts = v;
	return 0;
}

void versions_free(struct client *c)
{
	for (struct verdict *v; (v = c->verdicts); free(v))
		c->verdicts = v->next;
}

/* ---- feeds ---- */

static bool spans_shelves(const struct client *c)
{
	return c->keeps_all && !c->round.repeats && !c->is_notice;
}

static bool is_in_round(const struct client *c, const struct shelf *shelf)
{
	return c->resumes || shelf->id <= c->round.last_shelf_id;
}

/* An ordinary reader takes a sample's lifespan from the feed, and the recorder its type. */
static bool share_feed(const struct client *c, const struct shelf *a, const struct shelf *b)
{
	return c->resumes ||
	       (a->stream.qos.lifespan_ns == b->stream.qos.lifespan_ns &&
		(c->has_type || (database_same_type(a->type, b->type) && a->place == b->place)));
}

bool versions_has_feed(const struct client *c, const struct shelf *shelf)
{
	if (!client_suits(c, shelf) || !is_in_round(c, shelf))
		return false;
	for (const struct shelf *s = c->store->database.shelves; s && spans_shelves(c); s = s->next)
		if (is_in_round(c, s) && versions_fit(c, s) &&
		    (!versions_fit(c, shelf) || (s->id > shelf->id && share_feed(c, s, shelf))))
			return false;
	return true;
}

/* The walk includes the shelves that the reader cannot read, so that reports.c can count their rows. */
const struct shelf *walk_shelf_from(const struct client *c, const struct shelf *shelf,
				    int64_t after_id)
{
	for (; shelf; shelf = shelf->next)
		if (shelf->last_id > after_id &&
		    (shelf == c->shelf ||
		     (spans_shelves(c) && is_in_round(c, shelf) && versions_concern(c, shelf) &&
		      (!versions_fit(c, shelf) || share_feed(c, shelf, c->shelf)))))
			break;
	return shelf;
}
