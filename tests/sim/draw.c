/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns a seed into the words of a scene.
 *
 * A seed first turns each feature on or off for the whole scene. Scenes with few features meet the
 * conditions of the tight checks, and those with many reach the combinations. No call has two draws
 * among its arguments, so that every compiler gives the same scene.
 */
#include "tests/sim/draw.h"

#include "tests/sim/security/keystore.h"

#define NODES_DRAWN 8
/* A secured scene costs several times as much as another. */
#define SECURE_EVERY 8
/* So does one that keeps a path full for seconds. */
#define SATURATED_EVERY 16
/* The topics of such a scene have ordered access at group scope. */
#define ORDERED_EVERY 11
/* Payload bytes of one writer. This keeps a seed cheap. */
#define VOLUME_BYTES 600000

struct draw draw;

static bool with(enum feature feature, int percent)
{
	return draw.has[feature] && chance(percent);
}

static void draw_link(int64_t node)
{
	if (with(SLOW_LINKS, 60))
		fprintf(draw.out, " link=%jdM", PICK(2, 10, 100, 1000));
	if (with(SLOW_LINKS, 30))
		number("queue", PICK(20000, 100000));
	if (with(FAR_LINKS, 60))
		span("delay", PICK(50 * US, 300 * US, 3 * MS, 50 * MS));
	if (with(LOSS, 70))
		percent("loss", PICK(1, 1, 3, 3, 5, 10));
	if (with(LOSS, 25))
		number("loss_run", PICK(3, 20));
	if (with(DISORDER, 60))
		percent("reorder", PICK(1, 20));
	if (with(DISORDER, 40))
		percent("duplicate", PICK(1, 10));
	if (with(LIMITS, 15))
		number("socket.receive_bytes", PICK(65536, 212992));
	if (with(LIMITS, 15))
		number("socket.send_bytes", PICK(16384, 212992));
	draw_network_link(node);
}

static void draw_node(int64_t idx)
{
	word("\nnode");
	if (idx > 0 && chance(10))
		word("host=0");
	else if (!draw.is_real)
		draw_link(idx);
	if (draw.is_secure)
		number("enclave", below(2));
	if (idx > 0 && idx != draw.crashed && with(CHURN, 30))
		span("start", moment());
	if (with(THREADS, 30))
		word("worker.mode=driven");
	else if (!draw.is_real && draw.span_ns < SECOND && with(THREADS, 40))
		word("worker.idle=poll");
	if (with(THREADS, 15))
		word("worker.count=2");
	if (with(THREADS, 30))
		word("send.thread=worker");
	if (with(SHAPING, 20))
		word("send.coalesce=off");
}

struct topic {
	int64_t bytes, keys, depth, strength;
	bool is_fixed, is_reliable, is_durable, is_exclusive, is_coherent;
};

static void draw_life(int start_percent)
{
	if (with(CHURN, start_percent))
		span("start", moment());
	else if (with(CHURN, 15))
		span("leave", moment());
}

static void draw_writer(struct topic *t)
{
	const int64_t wish = PICK(3, 40, 40, 150, 400, 1500);
	const int64_t count = number("count", MIN(wish, VOLUME_BYTES / t->bytes + 2));

	if (chance(70))
		number("rate", count * SECOND / draw.span_ns + 1);
	if (chance(t->is_coherent ? 90 : 30))
		number("burst", PICK(2, 17, 100));
	if (t->is_exclusive)
		number("strength", t->strength = (t->strength + 3) % 7);
	if (t->is_durable && t->keys > 1 && t->bytes < 300 && chance(30))
		number("preload", PICK(100, 3000, 3000, 40000));
	if (!t->depth && with(LIMITS, 50))
		number("max_samples", t->keys + PICK(1, 8, 100));
	if (with(SHAPING, 40)) {
		number("batch", PICK(500, 4000, 60000));
		span("batch_delay", PICK(20 * US, 200 * US, 5 * MS));
	}
	if (with(SHAPING, 25))
		number("limit", PICK(500000, 20000000));
	if (with(SHAPING, 30))
		number("priority", below(3));
	if (t->is_reliable && chance(10))
		word("wait=1");
	if (t->is_fixed && chance(40))
		word("loan=1");
	draw_life(15);
}

static void draw_reader(struct topic *t)
{
	const int64_t depth = chance(25) ? number("depth", PICK(0, 0, 1, 8)) : t->depth;
	const bool watches = t->keys && with(VIEWS, 50);
	const bool keeps_values = depth && !t->is_coherent && with(VIEWS, 40);

	if (chance(15))
		word("reliable=0 durable=0");
	else if (t->is_durable && chance(20))
		word("durable=0");
	/* A reader drops a coherent set that it has no room for. */
	if (!depth && !t->is_coherent && with(LIMITS, 50))
		number("max_samples", t->keys + PICK(1, 16, 100));
	if (with(SLOW_READERS, 60))
		span("take", PICK(5 * US, 50 * US, draw.is_real ? 100 * US : MS));
	if (with(FILTERS, 70))
		percent("filter", watches ? 90 : PICK(5, 10, 50, 90));
	if (watches)
		percent("watch", PICK(20, 60));
	if (keeps_values)
		word("last_value=1");
	if (watches || keeps_values ? chance(60) : with(FILTERS, 20))
		span("refilter", draw.span_ns / PICK(2, 10));
	draw_life(40);
}

static void draw_client(struct topic *t)
{
	const int64_t wish = PICK(0, 5, 40, 40, 100, 1200);
	const int64_t count = number("count", MIN(wish, VOLUME_BYTES / 4 / t->bytes));

	number("rate", count * SECOND / draw.span_ns);
}

/* A node that restarts has its endpoints again. */
static void place(const char *kind, int64_t node, void (*draw_keys)(struct topic *),
		  struct topic *t)
{
	fprintf(draw.out, " \n  %s node=%jd", kind, node);
	draw_keys(t);
	if (node == draw.crashed && draw.restarts)
		place(kind, draw.node_count, draw_keys, t);
}

static int64_t mostly_other_than(int64_t node)
{
	return chance(12) ? node : (node + 1 + below(draw.node_count - 1)) % draw.node_count;
}

static void draw_topic(void)
{
	const int64_t home = chance(70) ? 0 : below(draw.node_count);
	const int64_t near_mtu = 1200 + below(400);
	struct topic t = {0};

	word("\ntopic");
	t.bytes =
		number("size", PICK(24, 64, 64, 64, 200, 600, near_mtu, 3000, 8000, 20000, 100000));
	t.is_fixed = chance(25);
	if (t.is_fixed)
		word("fixed=1");
	else if (chance(20))
		t.bytes += number("large", PICK(2000, 9000, 70000)) / 100;
	t.keys = number("keys", PICK(0, 0, 0, 2, 10, 300));
	t.depth = number("depth", PICK(0, 0, 0, 1, 1, 5));
	if (t.keys && chance(30))
		percent("ends", PICK(5, 50));
	t.is_reliable = chance(85);
	t.is_durable = t.is_reliable && t.depth && chance(40);
	t.is_exclusive = with(RIVALS, 50);
	t.strength = below(7);
	fprintf(draw.out, "%s%s%s", t.is_reliable ? "" : " reliable=0",
		t.is_durable ? " durable=1" : "", t.is_exclusive ? " exclusive=1" : "");
	if (chance(t.is_exclusive ? 50 : 5))
		span("liveliness", draw.span_ns < SECOND ? 2 * SECOND : 10 * SECOND);
	if (with(TIME_LIMITS, 40))
		span("deadline", PICK(20 * MS, 300 * MS, 2 * SECOND));
	/* In real time a busy host can delay a thread for much of a short lifespan. */
	if (with(TIME_LIMITS, 25))
		span("lifespan",
		     t.bytes < 5000 && chance(60) && !draw.is_real ? 200 * MS : 2 * SECOND);
	if (draw.is_ordered)
		word("ordered=1");
	t.is_coherent = !draw.is_ordered && with(SETS, t.depth ? 10 : 30);
	if (t.is_coherent)
		word("coherent=1");
	if (t.bytes < 5000 && with(LIMITS, 40))
		word("declared=1");
	place("writer", home, draw_writer, &t);
	for (int i = 0; i < 2 && with(RIVALS, i ? 20 : 80); i++)
		place("writer", below(draw.node_count), draw_writer, &t);
	for (int64_t i = 1 + below(draw.node_count); i > 0; i--)
		place("reader", mostly_other_than(home), draw_reader, &t);
}

static void draw_service(void)
{
	struct topic t = {0};

	word("\nservice");
	t.bytes = number("size", PICK(64, 64, 600, 5000));
	for (int64_t i = 1 + below(3); i > 0; i--)
		place("client", mostly_other_than(0), draw_client, &t);
}

static void draw_fault(void)
{
	const int64_t kind =
		draw.is_real ? FREEZE : PICK(FREEZE, FREEZE, OUTAGE, OUTAGE, OUTAGE, NO_MULTICAST);
	const int64_t node = below(draw.node_count);

	fprintf(draw.out, " \n%s node=%jd", kind_names[kind], node);
	if (kind == OUTAGE && chance(60))
		number("to", mostly_other_than(node));
	span("at", moment() / 2);
	span("for", draw.is_real || chance(60) ? moment() : PICK(SECOND, 4 * SECOND, 25 * SECOND));
}

/* Only one side's lease ends, so the other side still has the old session at the new handshake. */
static void draw_one_sided_outage(void)
{
	const int64_t node = below(draw.node_count);

	fprintf(draw.out, " \noutage node=%jd", node);
	number("to", (node + 1 + below(draw.node_count - 1)) % draw.node_count);
	span("at", moment() / 2);
	span("for", PICK(19, 21, 23, 25, 45, 70) * SECOND);
}

static void draw_governance(void)
{
	word("secure=1");
	number("protect_messages", PICK(NONE, SIGN, ENCRYPT, ENCRYPT, 3, 4));
	number("protect_submessages", PICK(NONE, NONE, SIGN, ENCRYPT, ENCRYPT, 3, 4));
	number("protect_payloads", PICK(NONE, NONE, SIGN, ENCRYPT));
	number("protect_discovery", PICK(NONE, SIGN, ENCRYPT, ENCRYPT, 4));
}

static void draw_defaults(void)
{
	span("duration", 3 * draw.span_ns);
	if (chance(30))
		word("settle=0");
	if (chance(20))
		number("first_seq", (INT64_C(1) << 32) - 1 - below(100));
	/* Most of the real time of a short scene goes into touching receive buffers. */
	if (chance(80))
		word("rx.buffers=16");
	if (draw.is_secure)
		draw_governance();
	if (draw.is_real)
		return;
	if (chance(25))
		number("mtu", PICK(1280, 9000));
	if (chance(30))
		span("wake", PICK(US, 60 * US));
	if (chance(25))
		word("multicast=on");
	/* A fixed window needs a network that carries it. */
	if (!draw.networks && !draw.has[SLOW_LINKS] && !draw.has[FAR_LINKS] && chance(20))
		number("send.window_bytes", PICK(131072, 1000000));
	if (chance(20))
		word("multicast.fixed=on");
	draw_network_defaults();
}

static void draw_mixed(void)
{
	const int density = (int)PICK(15, 40, 55, 75);

	for (int i = 0; i < FEATURES; i++)
		draw.has[i] = chance(density + (i == FAULTS || i == LOSS ? 10 : 0));
	draw.has[FAULTS] |= draw.is_secure && chance(40);
	draw.span_ns = draw.is_real ? PICK(20 * MS, 100 * MS)
				    : PICK(2 * MS, 20 * MS, 20 * MS, 300 * MS, 300 * MS, 3 * SECOND,
					   40 * SECOND);
	draw.node_count = chance(2) ? NODES_DRAWN : PICK(2, 2, 2, 3, 3, 4);
	draw.crashed = with(FAULTS, 35) ? below(draw.node_count) : -1;
	draw.crash_ns = moment();
	draw.restarts = draw.crashed >= 0 && chance(60);
	draw_defaults();
	for (int64_t i = 0; i < draw.node_count; i++)
		draw_node(i);
	if (draw.restarts) {
		fprintf(draw.out, " \nnode host=%jd", draw.crashed);
		span("start", draw.crash_ns + moment() / 4);
		if (draw.is_secure)
			number("enclave", below(2));
	}
	for (int64_t i = PICK(1, 1, 1, 2, 3) + 2 * draw.is_ordered; i > 0; i--)
		draw_topic();
	if (chance(12))
		draw_service();
	if (draw.crashed >= 0) {
		fprintf(draw.out, " \ncrash node=%jd", draw.crashed);
		span("at", draw.crash_ns);
	}
	for (int i = 0; i < 3 && with(FAULTS, i || draw.crashed >= 0 ? 40 : 100); i++)
		draw_fault();
	if (draw.is_secure && !draw.is_real && with(FAULTS, 40))
		draw_one_sided_outage();
	draw_network_events();
}

void scene_draw(uint64_t seed, bool is_real, uint32_t networks, char *text_out, size_t text_bytes)
{
	draw = (struct draw){.random = mix(seed),
			     .out = fmemopen(text_out, text_bytes, "w"),
			     .is_real = is_real,
			     .is_ordered = seed % ORDERED_EVERY == 5,
			     .is_secure = keystore_exists && seed % SECURE_EVERY == 0};
	if (!draw.out)
		die("no memory");
	number("seed", (int64_t)seed);
	if (!is_real && networks >> SATURATION & 1 && seed % SATURATED_EVERY == 1) {
		draw_saturated(networks);
	} else {
		if (!is_real && seed % 3 == 0)
			draw_network_kinds(networks);
		draw_mixed();
	}
	fclose(draw.out);
}
