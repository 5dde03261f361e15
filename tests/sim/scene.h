/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A scene: nodes, topics, services and faults, read from words such as `topic size=8k reader node=2`.
 *
 * An item starts as a copy of its parent and then takes its own keys. The parent of a writer or
 * reader is its topic, and that of a client is its service. All others copy the words that stand
 * before the first item. The table in scene.c describes each key.
 */
#ifndef APUS_TESTS_SIM_SCENE_H
#define APUS_TESTS_SIM_SCENE_H

#include "tests/sim/common.h"

#define ITEMS_MAX 4096
#define WORDS_MAX 12

enum kind {
	SCENE,
	NODE,
	TOPIC,
	WRITER,
	READER,
	SERVICE,
	CLIENT,
	BACKUP, /* from here on, items have no thread */
	CHANGE, /* from here on, they begin and end */
	TCP,
	FREEZE, /* from here on, they are faults */
	CRASH,
	OUTAGE,
	NO_MULTICAST,
	KINDS
};

enum vendor { THIS_APUS, UNKNOWN_VENDOR, CYCLONE_DDS, FAST_DDS };

struct words {
	int count;
	const char *word[WORDS_MAX];
};

/** Times are in nanoseconds, and count from the moment when the first nodes have all matched. */
struct item {
	enum kind kind;
	int idx;           /* among the items of its kind */
	struct item *next; /* of its kind */
	const struct item *parent;
	struct words settings, expectations;

	int64_t seed, mtu, wake, first_seq, settle, after, until, saturates, worst;
	int64_t secure, protect_messages, protect_submessages, protect_payloads, protect_discovery;
	struct link link, worst_link;
	int64_t host, enclave, vendor, node, start, leave;
	int64_t size, large, large_share, keys, ends, fixed, readers, exclusive, liveliness;
	int64_t reliable, durable, depth, max_samples, declared;
	int64_t count, rate, burst, duration, preload, batch, batch_delay, strength, priority,
		limit, wait, loan;
	int64_t take, filter, refilter, watch, last_value;
	int64_t deadline, lifespan, coherent, ordered;
	int64_t at, length, to, network;
};

struct scene {
	struct item all;   /* the words before the first item */
	const char *known; /* the goals that Apus is known to miss here, or NULL */
	struct item *first[KINDS], *last[KINDS];
	int count[KINDS], item_count;
	struct item *nodes[NODES_MAX];
	struct item items[ITEMS_MAX];
};

extern struct scene scene;
extern const char *const kind_names[KINDS];

/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is declared */
#define EACH(kind, it) for (const struct item *it = scene.first[kind]; it; it = it->next)
#define EACH_OF(owner, kind, it) \
	EACH (kind, it)          \
		if (it->parent == (owner))
#define EACH_ITEM(it) \
	for (const struct item *it = scene.items; it < scene.items + scene.item_count; it++)
#define EACH_FAULT(it) \
	EACH_ITEM (it) \
		if (it->kind >= FREEZE)
/* NOLINTEND(bugprone-macro-parentheses) */

/** Fills `scene`, which keeps pointers into the text. Dies if the text is wrong. */
void scene_parse(char *text);
void scene_print_keys(void);
/** Reads a number with an optional unit, or dies. */
int64_t scene_number(const char *text);
/** Returns the node's value of a setting of the library, or `otherwise`. */
const char *scene_setting(const struct item *node, const char *name, const char *otherwise);

/** What seeds draw beyond one plain switch. */
enum network_kind {
	BOTTLENECKS,
	RADIOS,
	DOWNLOADS,
	POLICERS,
	ROUTE_CHANGES,
	TUNNELS,
	NATS,
	BACKUPS,
	GROUP_PORTS,
	VENDORS,
	LONG_OUTAGES,
	SATURATION,
	NETWORK_KINDS
};

extern const char *const network_kind_names[NETWORK_KINDS];

/** Writes the scene of a seed. `is_real` leaves out networks and long waits. `networks` has a bit for
 *  each kind that may be drawn. */
void scene_draw(uint64_t seed, bool is_real, uint32_t networks, char *text_out, size_t text_bytes);

static inline const struct item *node_of(const struct item *item)
{
	return scene.nodes[item->node];
}

/** The worst that the item's link ever is, in each respect. The checks take their bounds from it. */
static inline const struct link *link_of(const struct item *item)
{
	return &scene.nodes[node_of(item)->host]->worst_link;
}

static inline int network_count(void)
{
	return scene.first[BACKUP] ? 2 : 1;
}

/* --- links.c --- */

struct link link_at(int64_t host, int network, int64_t at_ns);
struct link worst_link(const struct item *node);
/** What the narrowest point between two items can carry in that time, on the first network. */
int64_t path_bytes(const struct item *from, const struct item *to, int64_t begin_ns,
		   int64_t end_ns);
/** Counts the `tcp` items of the item's host. */
int64_t downloads_of(const struct item *item);

#endif
