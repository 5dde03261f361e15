/* SPDX-License-Identifier: Apache-2.0 */
/* Draws the networks that users have; see draw.c. */
#include "tests/sim/draw.h"

#define MEGA INT64_C(1000000)
/* A feed has this long to adapt to a change of its path. */
#define RECOVERY_NS (2 * SECOND)
/* Any switch forwards a group for 2 s after a reader has left. Only then can a writer test for a flood. */
#define FLOOD_NS (3 * SECOND)
/* On a full path with one of these, random loss or a second kind can still make a feed miss a bound. */
#define LONE_KINDS (1u << VENDORS | 1u << BOTTLENECKS | 1u << BACKUPS)

const char *const network_kind_names[NETWORK_KINDS] = {
	"bottlenecks", "radios",  "downloads", "policers", "changes", "tunnels",
	"nat",         "backups", "groups",    "vendors",  "outages", "saturation"};

static bool is_drawn(enum network_kind kind)
{
	return draw.networks >> kind & 1;
}

static bool has(enum network_kind kind, int percent)
{
	return is_drawn(kind) && chance(percent);
}

static void choose_kinds(uint32_t allowed, int64_t count)
{
	while (count-- > 0)
		draw.networks |= 1u << below(SATURATION) & allowed;
}

static void item(const char *kind, int64_t node)
{
	fprintf(draw.out, " \n%s node=%jd", kind, node);
}

static void draw_tunnel(void)
{
	number("path_mtu", PICK(1280, 1400, 1420));
	number("icmp", below(2));
}

/* --- beside all other features --- */

/* A product that has no workarounds is twice as likely as each other. */
static void draw_vendor(void)
{
	number("vendor", 1 + below(FAST_DDS + 1) % FAST_DDS);
}

void draw_network_kinds(uint32_t allowed)
{
	choose_kinds(allowed, PICK(1, 2, 4));
}

void draw_network_defaults(void)
{
	if (has(BACKUPS, 70))
		word("send.paths=2");
	if (has(GROUP_PORTS, 100))
		word("multicast=on");
}

void draw_network_link(int64_t node)
{
	if (has(BOTTLENECKS, 60))
		number("down", PICK(2, 20, 100) * MEGA);
	if (has(BOTTLENECKS, 30))
		number("up", PICK(MEGA / 2, 10 * MEGA));
	if (has(RADIOS, 60))
		span("jitter", PICK(200 * US, 5 * MS, 30 * MS));
	if (has(RADIOS, 40))
		word("reorder=5% late=2ms");
	if (has(POLICERS, 60))
		number("police", PICK(2, 20) * MEGA);
	if (has(TUNNELS, 60))
		draw_tunnel();
	/* Two hosts behind different NATs do not reach each other. */
	if (node == 1 && has(NATS, 100))
		word(chance(70) ? "nat=1" : "routed=1");
	if (has(GROUP_PORTS, 50))
		number("police_multicast", PICK(1, 10) * MEGA);
	if (has(GROUP_PORTS, 50))
		word("flood=1");
	/* Only Apus opens its ports through NAT. */
	if (!draw.is_secure && !has(NATS, 100) && has(VENDORS, 60))
		draw_vendor();
}

/* Each direction is cut for about a lease, so that one side, both or neither expires the other. */
static void draw_long_outage(void)
{
	for (int64_t node = 0; node < 2; node++) {
		item("outage", node);
		span("at", below(12000) * MS);
		span("for", (12000 + below(14000)) * MS);
	}
}

void draw_network_events(void)
{
	const int64_t node = below(draw.node_count);

	/* A download is cheap to simulate only on a slow link. */
	if (has(DOWNLOADS, 100)) {
		item("change", node);
		word("down=5M queue=100k");
		item("tcp", node);
		span("for", PICK(1, 5) * SECOND);
	}
	for (int i = 0; i < 3 && has(ROUTE_CHANGES, i ? 50 : 100); i++) {
		item("change", below(draw.node_count));
		span("at", moment());
		span("for", moment());
		if (chance(50))
			span("delay", PICK(5 * US, 3 * MS, 80 * MS));
		else
			number("down", PICK(2, 20) * MEGA);
	}
	if (has(BACKUPS, 100)) {
		item("backup", node);
		span("delay", PICK(5 * US, 2 * MS, 40 * MS));
		percent("loss", PICK(0, 0, 5));
	}
	if (has(BACKUPS, 40)) {
		item("outage", node);
		number("network", below(2));
		span("at", moment());
	}
	if (has(LONG_OUTAGES, 100))
		draw_long_outage();
}

/* --- a saturated path, to node 1 --- */

/* docs/reference/limits.md states each of these cases, and known.txt has a scene for each. */
static void expect_misses(bool is_known)
{
	if (is_known)
		word("known=shares,overruns,queues,repeats");
}

/* Returns true if the path loses packets by itself. */
static bool draw_narrow_link(int64_t bps)
{
	const bool is_lossy = chance(30);

	expect_misses(is_drawn(DOWNLOADS) && (is_lossy || is_drawn(POLICERS)));
	expect_misses(draw.networks & LONE_KINDS &&
		      (is_lossy || __builtin_popcount(draw.networks) > 1));
	if (has(POLICERS, 100)) {
		number("police", bps);
	} else {
		number("down", bps);
		number("queue", bps / 8000 * PICK(50, 200, 200));
	}
	span("delay", PICK(5 * US, 500 * US, 5 * MS, 20 * MS));
	if (is_lossy)
		percent("loss", PICK(1, 1, 5));
	if (has(BOTTLENECKS, 70))
		number("up", bps / 50);
	if (has(RADIOS, 100))
		word(chance(60) ? "reorder=5% late=2ms" : "jitter=3ms");
	if (has(TUNNELS, 100))
		draw_tunnel();
	if (has(NATS, 100))
		word("nat=1");
	else if (has(VENDORS, 100))
		draw_vendor();
	if (has(GROUP_PORTS, 30))
		word("flood=1");
	else if (has(GROUP_PORTS, 30))
		number("police_multicast", bps / 4);
	if (is_drawn(GROUP_PORTS))
		word("linger=2s");
	return is_lossy;
}

/* A camera offers 1.5 times the path's best rate. Any other feed waits for its readers. */
static void draw_feed(int64_t bps, bool is_lossy)
{
	word("\ntopic");
	if (chance(has(GROUP_PORTS, 100) ? 80 : 30)) {
		number("size", bps * 3 / 2 / 8 / 30);
		word("rate=30 depth=1");
		if (chance(50)) {
			word("reliable=0");
			expect_misses(is_lossy || is_drawn(VENDORS));
		}
	} else {
		number("max_samples", bps / 10 / number("size", PICK(1200, 8000, 8000, 30000)));
	}
}

static void draw_path_events(int64_t bps)
{
	if (has(DOWNLOADS, 100)) {
		item("tcp", 1);
		span("at", PICK(0, SECOND));
	}
	if (has(ROUTE_CHANGES, 100)) {
		item("change", 1);
		word(chance(50) ? "at=1s" : "for=1s");
		if (chance(50))
			span("delay", PICK(10, 40) * MS);
		else
			number("down", bps / PICK(2, 4));
	}
	if (has(BACKUPS, 100)) {
		item("backup", 1);
		number("down", bps / PICK(1, 1, 4));
		span("delay", PICK(1, 40, 40) * MS);
	}
}

void draw_saturated(uint32_t allowed)
{
	const int64_t bps = PICK(5, 10, 10, 20) * MEGA;
	bool is_lossy, is_local;
	int64_t flood_ns;

	choose_kinds(allowed, PICK(1, 1, 2));
	flood_ns = is_drawn(GROUP_PORTS) ? FLOOD_NS : 0;
	draw.span_ns = (has(DOWNLOADS, 100) ? 9 : 5) * SECOND;
	draw.span_ns += flood_ns;
	word("saturates=1 rx.buffers=16 count=30k");
	/* Discovery fills a narrow return path for seconds. */
	if (is_drawn(BOTTLENECKS))
		word("settle=4s");
	span("after", SECOND + flood_ns + RECOVERY_NS);
	span("until", draw.span_ns);
	span("duration", draw.span_ns);
	draw_network_defaults();
	/* With one path, the feed may take the network that the checks do not measure. */
	if (is_drawn(BACKUPS))
		word("send.paths=2");
	word("\nnode \nnode");
	is_lossy = draw_narrow_link(bps);
	is_local = has(GROUP_PORTS, 30);
	if (is_local)
		word("\nnode host=0 \nnode host=0");
	draw_feed(bps, is_lossy);
	if (is_local)
		word("rate=30");
	item("reader", is_local ? 3 : 1);
	if (has(GROUP_PORTS, 100))
		item("reader", 2);
	if (!is_local && has(GROUP_PORTS, 50))
		item("reader", 3);
	draw_path_events(bps);
}
