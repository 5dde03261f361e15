/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a scene from its words; see scene.h. */
#include "tests/sim/scene.h"

#include "base/atomics.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OF(kind)  (1u << (kind))
#define WRITERS   (OF(TOPIC) | OF(WRITER))
#define READERS   (OF(TOPIC) | OF(READER))
#define ENDPOINTS (WRITERS | OF(READER))
#define CLIENTS   (OF(SERVICE) | OF(CLIENT))
#define LINKS     (OF(NODE) | OF(BACKUP) | OF(CHANGE))
#define EVENTS    (OF(CHANGE) | OF(TCP) | OF(FREEZE) | OF(CRASH) | OF(OUTAGE) | OF(NO_MULTICAST))
#define AT(field) offsetof(struct item, field)

struct scene scene;
const char *const kind_names[KINDS] = {"scene",   "node",   "topic",  "writer",      "reader",
				       "service", "client", "backup", "change",      "tcp",
				       "freeze",  "crash",  "outage", "no_multicast"};

static const struct key {
	const char *name;
	size_t offset;
	unsigned kinds;
	const char *initial;
	int64_t min, max;
	const char *meaning;
} keys[] = {
	{"seed", AT(seed), 0, "1", 0, NEVER, "of losses, GUIDs and the timing of threads"},
	{"mtu", AT(mtu), 0, "1500", 576, 65536, "of all links"},
	{"wake", AT(wake), 0, "15us", 0, SECOND, "time to wake a thread"},
	{"first_seq", AT(first_seq), 0, "1", 1, INT64_C(1) << 48,
	 "first sequence number of each writer"},
	{"settle", AT(settle), 0, "1ms", 0, 3600 * SECOND,
	 "pause between the first matches and time 0"},
	{"saturates", AT(saturates), 0, "0", 0, 1,
	 "the one feed is steady from `after` to `until`, and its use of the path is checked"},
	{"worst", AT(worst), 0, "5", 1, NEVER, "factor by which a single run may miss a goal"},
	{"secure", AT(secure), 0, "0", 0, 1, "all nodes use DDS Security"},
	{"protect_messages", AT(protect_messages), 0, "2", 0, 4,
	 "0: none; 1: sign; 2: encrypt; 3 and 4: those with origin authentication"},
	{"protect_submessages", AT(protect_submessages), 0, "2", 0, 4, "likewise"},
	{"protect_payloads", AT(protect_payloads), 0, "0", 0, 2, "likewise"},
	{"protect_discovery", AT(protect_discovery), 0, "2", 0, 4, "likewise, and liveliness"},
	{"enclave", AT(enclave), OF(NODE), "0", 0, 1, "which of two certificates it has"},
	{"vendor", AT(vendor), OF(NODE), "0", 0, FAST_DDS,
	 "it poses as 1: an unknown product; 2: Cyclone DDS; 3: Fast DDS"},
	{"host", AT(host), OF(NODE), "-1", -1, NODES_MAX - 1,
	 "the node whose host and link it shares"},
	{"link", AT(link.up_bps), LINKS, "10G", 1000, NEVER,
	 "bits a second that the host can send"},
	{"down", AT(link.down_bps), LINKS, "0", 0, NEVER,
	 "bits a second of the bottleneck before it; 0: as link"},
	{"queue", AT(link.queue_bytes), LINKS, "1M", 0, 1000000000,
	 "bytes that this bottleneck queues"},
	{"up", AT(link.uplink_bps), LINKS, "0", 0, NEVER,
	 "bits a second of a bottleneck for what it sends; 0: none"},
	{"up_queue", AT(link.uplink_queue_bytes), LINKS, "30k", 0, 1000000000,
	 "bytes that this bottleneck queues"},
	{"codel", AT(link.has_codel), LINKS, "0", 0, 1,
	 "the queues of link and up drop packets as fq_codel does"},
	{"police", AT(link.police_bps), LINKS, "0", 0, NEVER,
	 "bits a second that a policer lets through to it; 0: all"},
	{"police_multicast", AT(link.multicast_bps), LINKS, "0", 0, NEVER,
	 "likewise, of multicast"},
	{"police_burst", AT(link.burst_bytes), LINKS, "64k", 0, 1000000000,
	 "bytes of their buckets"},
	{"flood", AT(link.floods), LINKS, "0", 0, 1, "the switch sends it all multicast"},
	{"linger", AT(link.linger_ns), LINKS, "0", 0, 10 * SECOND,
	 "or a group for so long after it has left"},
	{"routed", AT(link.is_routed), LINKS, "0", 0, 1,
	 "no multicast passes; it names the other hosts in `peers`"},
	{"nat", AT(link.nat), LINKS, "0", 0, 7,
	 "likewise, behind NAT; each value maps to other ports"},
	{"path_mtu", AT(link.mtu_bytes), LINKS, "65536", 576, 65536, "of a hop to and from it"},
	{"icmp", AT(link.icmp), LINKS, "0", 0, 1,
	 "that hop fragments or reports a larger packet; 0: it only drops"},
	{"delay", AT(link.delay_ns), LINKS, "5us", 0, 10 * SECOND, "one way, to and from it"},
	{"jitter", AT(link.jitter_ns), LINKS, "0", 0, SECOND,
	 "further delay to it at most, in order"},
	{"loss", AT(link.loss), LINKS, "0%", 0, WHOLE, "of the frames to it"},
	{"loss_run", AT(link.loss_run), LINKS, "1", 1, 1000, "mean number of frames lost in a row"},
	{"reorder", AT(link.reorder), LINKS, "0%", 0, WHOLE, "of the datagrams to it come late"},
	{"late", AT(link.late_ns), LINKS, "0", 0, SECOND, "by this time; 0: by up to the delay"},
	{"duplicate", AT(link.duplicate), LINKS, "0%", 0, WHOLE, "of them come twice"},
	{"node", AT(node), OF(WRITER) | OF(READER) | CLIENTS | OF(BACKUP) | EVENTS, "0", 0,
	 NODES_MAX - 1, "where it is"},
	{"start", AT(start), OF(NODE) | ENDPOINTS | CLIENTS, "0", 0, NEVER, "when it is created"},
	{"leave", AT(leave), ENDPOINTS, "never", 0, NEVER, "when it is deleted"},
	{"size", AT(size), OF(TOPIC) | OF(SERVICE), "64", 24, 16000000, "bytes of a sample"},
	{"large", AT(large), OF(TOPIC), "0", 0, 16000000, "bytes of a large sample"},
	{"large_share", AT(large_share), OF(TOPIC), "1%", 0, WHOLE, "of the samples are large"},
	{"fixed", AT(fixed), OF(TOPIC), "0", 0, 1, "the type has a fixed layout"},
	{"keys", AT(keys), OF(TOPIC), "0", 0, 1000000, "instances; 0: the type has no key"},
	{"ends", AT(ends), OF(TOPIC), "0%", 0, WHOLE,
	 "of the samples are followed by a dispose or unregister"},
	{"readers", AT(readers), OF(TOPIC), "1", 0, NODES_MAX - 1,
	 "on nodes 1, 2 ..., unless readers follow"},
	{"exclusive", AT(exclusive), OF(TOPIC), "0", 0, 1, "ownership"},
	{"liveliness", AT(liveliness), OF(TOPIC), "never", 1, NEVER, "lease"},
	{"deadline", AT(deadline), OF(TOPIC), "never", 1, NEVER, "period"},
	{"lifespan", AT(lifespan), OF(TOPIC), "never", 1, NEVER, "of a sample"},
	{"coherent", AT(coherent), OF(TOPIC), "0", 0, 1, "each burst is a coherent set"},
	{"ordered", AT(ordered), OF(TOPIC), "0", 0, 1,
	 "a node's endpoints of such topics form groups with ordered access; not with coherent"},
	{"reliable", AT(reliable), ENDPOINTS, "1", 0, 1, "0: best effort"},
	{"durable", AT(durable), ENDPOINTS, "0", 0, 1, "1: transient local"},
	{"depth", AT(depth), ENDPOINTS, "0", 0, INT32_MAX, "of KEEP_LAST; 0: KEEP_ALL"},
	{"max_samples", AT(max_samples), ENDPOINTS, "0", 0, INT32_MAX, "0: the default"},
	{"declared", AT(declared), ENDPOINTS, "0", 0, 1,
	 "max_sample_bytes and max_instances are set"},
	{"count", AT(count), WRITERS | CLIENTS, "1000", 0, 100000000, "samples or calls"},
	{"rate", AT(rate), WRITERS | CLIENTS, "0", 0, SECOND,
	 "of them a second; 0: without a pause"},
	{"burst", AT(burst), WRITERS, "1", 1, INT32_MAX, "samples that are written together"},
	{"duration", AT(duration), WRITERS | CLIENTS, "600s", 0, NEVER,
	 "when it stops short of count"},
	{"preload", AT(preload), WRITERS, "0", 0, 100000000,
	 "samples at creation; only the first has key 0"},
	{"batch", AT(batch), WRITERS, "0", 0, 65536, "batch_bytes"},
	{"batch_delay", AT(batch_delay), WRITERS, "0", 0, SECOND, "batch_delay_ns"},
	{"strength", AT(strength), WRITERS, "0", 0, INT32_MAX, "of ownership"},
	{"priority", AT(priority), WRITERS, "0", INT32_MIN, INT32_MAX, "of transport"},
	{"limit", AT(limit), WRITERS, "0", 0, NEVER, "bytes a second; 0: no rate limit"},
	{"wait", AT(wait), WRITERS, "0", 0, 1, "for acknowledgements after each burst"},
	{"loan", AT(loan), WRITERS, "0", 0, 1, "samples are filled in place; needs fixed=1"},
	{"take", AT(take), READERS, "0", 0, NEVER, "time that the application needs for a sample"},
	{"filter", AT(filter), READERS, "100%", WHOLE / 20, WHOLE,
	 "of the samples pass, in steps of 5%"},
	{"watch", AT(watch), READERS, "0%", 0, WHOLE,
	 "of the keys are on its watch list; 0: it has none"},
	{"last_value", AT(last_value), READERS, "0", 0, 1,
	 "it is a last-value reader; needs a depth"},
	{"refilter", AT(refilter), READERS, "never", 1, NEVER,
	 "time between changes of the watch list, or else of the filter"},
	{"after", AT(after), READERS, "0", 0, NEVER,
	 "latency and the figures of the path count from then on"},
	{"until", AT(until), READERS, "never", 0, NEVER, "and up to then; never: the last sample"},
	{"at", AT(at), EVENTS, "0", 0, NEVER, "when it begins"},
	{"for", AT(length), EVENTS, "1s", 1, NEVER, "how long it lasts; change and tcp: for ever"},
	{"network", AT(network), OF(CHANGE) | OF(OUTAGE) | OF(NO_MULTICAST), "-1", -1, 1,
	 "1: the backup; -1: both, but the first for a change"},
	{"to", AT(to), OF(OUTAGE), "-1", -1, NODES_MAX - 1,
	 "the node that hears nothing from `node`; -1: all"},
};

int64_t scene_number(const char *text)
{
	static const struct {
		const char *name;
		double factor;
	} units[] = {{"", 1},    {"ns", 1},  {"us", 1e3}, {"ms", 1e6}, {"s", 1e9},
		     {"k", 1e3}, {"M", 1e6}, {"G", 1e9},  {"%", 1e4}};
	char *unit;
	const double number = strtod(text, &unit);

	if (strcmp(text, "never") == 0 || strcmp(text, "inf") == 0)
		return NEVER;
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(units) && unit != text; i++) {
		const double value = number * units[i].factor;

		if (strcmp(unit, units[i].name) == 0 && value > -1e15 && value < 1e15)
			return (int64_t)(value + (value < 0 ? -0.5 : 0.5));
	}
	die("\"%s\" is no number below 10^15; the units are ns, us, ms, s, k, M, G and %%", text);
}

static const char *value_of(const char *word, const char *name)
{
	const size_t length = strlen(name);

	return strncmp(word, name, length) == 0 && word[length] == '=' ? word + length + 1 : NULL;
}

const char *scene_setting(const struct item *node, const char *name, const char *otherwise)
{
	for (int i = node->settings.count; i-- > 0;)
		if (value_of(node->settings.word[i], name))
			return value_of(node->settings.word[i], name);
	return otherwise;
}

static void set_key(struct item *item, const struct key *key, const char *text)
{
	const int64_t value = scene_number(text);

	if (item->kind != SCENE && !(key->kinds & OF(item->kind)))
		die("a %s has no key \"%s\"; see --help", kind_names[item->kind], key->name);
	if (value < key->min || value > key->max)
		die("%s=%s is not between %jd and %jd", key->name, text, key->min, key->max);
	memcpy((char *)item + key->offset, &value, sizeof(value));
}

static void add_word(struct words *words, const char *word)
{
	if (words->count == WORDS_MAX)
		die("\"%s\": an item takes %d settings or expectations at most", word, WORDS_MAX);
	words->word[words->count++] = word;
}

static struct item *add_item(enum kind kind, const struct item *parent)
{
	struct item *item = &scene.items[scene.item_count];

	if (scene.item_count++ == ITEMS_MAX || (kind == NODE && scene.count[NODE] == NODES_MAX))
		die("a scene has at most %d items and %d nodes", ITEMS_MAX, NODES_MAX);
	*item = *parent;
	item->kind = kind;
	item->parent = parent;
	item->next = NULL;
	item->idx = scene.count[kind]++;
	if (kind != TOPIC)
		item->expectations.count = 0;
	if (kind == CHANGE)
		memset(&item->link, -1, sizeof(item->link));
	if (kind == CHANGE || kind == TCP)
		item->length = NEVER;
	if (kind == NODE) {
		scene.nodes[item->idx] = item;
		item->node = item->idx;
	}
	*(scene.last[kind] ? &scene.last[kind]->next : &scene.first[kind]) = item;
	return scene.last[kind] = item;
}

static const struct item *parent_for(enum kind kind)
{
	const enum kind parent = kind == CLIENT ? SERVICE : TOPIC;

	if (kind != WRITER && kind != READER && kind != CLIENT)
		return &scene.all;
	return scene.last[parent] ? scene.last[parent] : add_item(parent, &scene.all);
}

/* Returns the item that the next word belongs to. */
static struct item *parse_word(struct item *item, const char *word)
{
	for (enum kind kind = NODE; kind < KINDS; kind++)
		if (strcmp(word, kind_names[kind]) == 0)
			return add_item(kind, parent_for(kind));
	for (const struct key *key = keys; key < keys + APUS_ARRAY_LENGTH(keys); key++) {
		if (value_of(word, key->name)) {
			set_key(item, key, value_of(word, key->name));
			return item;
		}
	}
	if (value_of(word, "known"))
		scene.known = value_of(word, "known");
	else if (strpbrk(word, "<>") && OF(item->kind) & (OF(SCENE) | READERS))
		add_word(&item->expectations, word);
	else if (strchr(word, '=') && item->kind <= NODE)
		add_word(&item->settings, word);
	else
		die("\"%s\" means nothing for a %s; see --help", word, kind_names[item->kind]);
	return item;
}

static bool has_child(const struct item *topic, enum kind kind)
{
	EACH_OF (topic, kind, child)
		return true;
	return false;
}

static void add_implied_items(void)
{
	if (!scene.first[SERVICE])
		parent_for(WRITER);
	EACH (TOPIC, topic) {
		if (!has_child(topic, WRITER))
			add_item(WRITER, topic);
		if (!has_child(topic, READER))
			for (int i = 1; i <= topic->readers; i++)
				add_item(READER, topic)->node = i;
	}
	EACH_ITEM (item)
		while (scene.count[NODE] <= MAX(item->node, MAX(item->to, item->host)))
			add_item(NODE, &scene.all);
}

void scene_parse(char *text)
{
	struct item *item = &scene.all;

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(keys); i++)
		set_key(item, &keys[i], keys[i].initial);
	for (const char *word; (word = strsep(&text, " \t\n"));)
		if (*word)
			item = parse_word(item, word);
	add_implied_items();
	for (item = scene.items; item < scene.items + scene.item_count; item++) {
		item->start = MAX(item->start, node_of(item)->start);
		if (item->host < 0)
			item->host = item->node;
		else if (item->kind == NODE && item->host < item->idx)
			item->host = scene.nodes[item->host]->host;
		if (item->vendor && item->secure)
			die("a secured node cannot pose as another vendor");
		if (item->kind == CRASH)
			item->length = NEVER;
		item->size = roundup(item->size, 4);
		item->large = item->fixed ? item->size : MAX(item->size, roundup(item->large, 4));
	}
	EACH (NODE, node)
		scene.nodes[node->idx]->worst_link = worst_link(node);
}

void scene_print_keys(void)
{
	unsigned kinds = ~0u;

	for (const struct key *key = keys; key < keys + APUS_ARRAY_LENGTH(keys); key++) {
		if (key->kinds != kinds) {
			kinds = key->kinds;
			printf("Keys of");
			for (enum kind kind = SCENE; kind < KINDS; kind++)
				if (kinds ? kinds & OF(kind) : kind == SCENE)
					printf(" %s", kind_names[kind]);
			puts(":");
		}
		printf("  %19s=%-6s %s\n", key->name, key->initial, key->meaning);
	}
}
