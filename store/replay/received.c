/* SPDX-License-Identifier: Apache-2.0 */
/* What a reader has, by its request and by its answer to apus_feed_holdings(); see client.h. */
#include "store/replay/client.h"

#include <search.h>
#include <stdlib.h>

#include "toolkit/common/session.h"

/* A reader that has not answered by then gets samples again, which it drops. */
#define ANSWER_NS (1500 * NS_PER_MS)

struct received {
	struct apus_guid origin;
	struct apus_ranges ranges;
	struct apus_range takeovers; /* as the reader sends them; first 0: it does not say */
	int64_t time_ns;
};

static int compare_origins(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct apus_guid));
}

static struct received *find(const struct client *c, const struct apus_guid *origin)
{
	struct received **node = tfind(origin, &c->received, compare_origins);

	return node ? *node : NULL;
}

/* Without memory the range is left out. */
static void add(struct client *c, const struct apus_feed_range *range)
{
	struct received *h = find(c, &range->origin);

	if (!h && (h = malloc(sizeof(*h)))) {
		*h = (struct received){range->origin, .time_ns = INT64_MIN};
		if (!tsearch(h, &c->received, compare_origins)) {
			free(h);
			return;
		}
	}
	if (h && range->last < 0)
		h->takeovers = (struct apus_range){range->first, range->last};
	else if (h && apus_ranges_add(&h->ranges, range->first, range->last))
		raise_to(&h->time_ns, range->time_ns);
}

static void free_received(void *received)
{
	apus_ranges_fini(&((struct received *)received)->ranges);
	free(received);
}

void received_free(struct client *c)
{
	tdestroy(c->received, free_received);
	c->received = NULL;
}

bool received_update(struct client *c)
{
	const struct apus_feed_range *ranges = NULL;
	int count = 0;

	/* A request with room left names all that the reader has. */
	if (c->takes_identities &&
	    (!c->has_asked || c->request->count == APUS_FEED_REQUEST_WRITERS)) {
		count = apus_feed_holdings(c->feed.writer, &ranges);
		c->was_asked = true;
		if (!c->received_due_ns)
			c->received_due_ns = session_deadline(ANSWER_NS);
		if (count == APUS_EAGAIN && session_now_ns() < c->received_due_ns)
			return false;
	}
	c->received_due_ns = 0;
	c->has_asked = true;
	c->answered_wall_ns = count >= 0 ? wall_now_ns() : 0;
	received_free(c);
	for (int i = 0; i < count; i++)
		add(c, &ranges[i]);
	for (uint32_t i = 0; c->request && i < c->request->count; i++)
		add(c, &(struct apus_feed_range){c->request->last[i].guid, 1,
						 c->request->last[i].seq, INT64_MIN});
	return true;
}

bool received_has(const struct client *c, const struct apus_guid *origin, int64_t seq)
{
	const struct received *h = find(c, origin);

	return h && apus_ranges_has(&h->ranges, seq);
}

bool received_came_after(const struct client *c, const struct apus_guid *origin,
			 const struct apus_guid *earlier)
{
	const struct received *h = find(c, origin), *other = find(c, earlier);

	return h && h->takeovers.first &&
	       (!other || (other->takeovers.first && other->takeovers.last > h->takeovers.first));
}

bool received_wants_all_streams(const struct client *c)
{
	return c->was_asked && c->requested.durability != APUS_VOLATILE;
}

/* True if the reader wants only another stream. */
static bool is_excluded(const struct client *c, const struct apus_guid *origin)
{
	return c->resumes && !c->repairs && c->request->count && c->request->last[0].seq == 0 &&
	       !same_guid(&c->request->last[0].guid, origin);
}

int64_t walk_requested(const struct client *c, const struct apus_guid *origin)
{
	const struct received *h = find(c, origin);
	struct origin o;

	if (c->repairs && !(apus_guid_is_stream(origin) && (h || received_wants_all_streams(c))))
		return INT64_MAX;
	if (is_excluded(c, origin))
		return INT64_MAX;
	if (!h || !apus_ranges_has(&h->ranges, 1))
		return 0;
	if (c->resumes)
		return h->ranges.at[0].last;
	/* values.c may send a row again, to put writers in order. */
	o = database_origin(&c->store->database, c->version, origin);
	return c->round.from_ns && (c->keeps_all || !c->round.is_whole) && !c->round.repeats &&
			       !c->has_met_outdated && o.heard_seq && !o.depth
		       ? h->ranges.at[0].last
		       : 0;
}

struct cursor *walk_cursor(struct client *c, const struct apus_guid *origin)
{
	struct cursor **node, *cursor;

	if (c->recent && same_guid(&c->recent->origin, origin))
		return c->recent;
	node = tfind(origin, &c->cursors, compare_origins);
	cursor = node ? *node : malloc(sizeof(*cursor));
	if (cursor && !node)
		*cursor = (struct cursor){*origin, walk_requested(c, origin)};
	if (node || (cursor && tsearch(cursor, &c->cursors, compare_origins)))
		return c->recent = cursor;
	free(cursor);
	c->feed.outbox.buffer.failed = true;
	return NULL;
}

bool walk_has_passed(struct client *c, const struct row *row)
{
	const struct cursor *cursor = walk_cursor(c, &row->sample.writer);

	return cursor && (cursor->value_seq >= row->sample.seq || cursor->seq >= row->sample.seq);
}

struct visitor {
	struct client *client;
	void (*visit)(struct client *c, const struct apus_feed_range *range);
};

static void visit_node(const void *node, VISIT order, void *visitor)
{
	const struct received *h = *(const struct received *const *)node;
	const struct visitor *v = visitor;

	if ((order == postorder || order == leaf) && h->ranges.count)
		v->visit(v->client, &(struct apus_feed_range){h->origin, h->ranges.at[0].first,
							      h->ranges.at[0].last, h->time_ns});
}

void received_visit(struct client *c,
		    void (*visit)(struct client *c, const struct apus_feed_range *range))
{
	twalk_r(c->received, visit_node, &(struct visitor){c, visit});
}
