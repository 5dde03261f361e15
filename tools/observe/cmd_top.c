/* SPDX-License-Identifier: Apache-2.0 */
/* `apus top`: rates, backlogs and losses of running participants, live. */
#include <inttypes.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "tools/apus/commands.h"
#include "toolkit/common/guid.h"
#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"
#include "tools/observe/findings.h"

struct values {
	int64_t count, interval_ms;
};

static uint64_t traffic_of(const struct apus_stats_row *row)
{
	if (row->kind == APUS_STATS_RELAY)
		return row_value(row, "relay.in") + row_value(row, "relay.out");
	if (row->kind == APUS_STATS_UDP_PORT)
		return row_value(row, "udp.datagrams");
	return row_value(row,
			 row->kind == APUS_STATS_WRITER ? "writer.written" : "status.available");
}

static bool same_row(const struct survey_row *a, const struct survey_row *b)
{
	return a->row.kind == b->row.kind &&
	       memcmp(&a->row.guid, &b->row.guid, sizeof(a->row.guid)) == 0;
}

/* Rates follow the times of the counters, which in a file are not those of the looks. */
static void find_rates(struct subject *s, const struct subject *before)
{
	const struct survey_row *old = NULL;

	while (before && strcmp(before->path, s->path) != 0)
		before = before->next;
	if (!before || s->age >= STALLED_SECONDS)
		return;
	for (struct survey_row *r = s->rows; r; r = r->next) {
		/* Rows mostly keep their order, so the next one is tried first. */
		old = old ? old->next : NULL;
		if (r->endpoint)
			continue;
		if (!old || !same_row(old, r))
			for (old = before->rows; old && !same_row(old, r);)
				old = old->next;
		if (!old || traffic_of(&r->row) < traffic_of(&old->row))
			continue;
		r->has_rate = s->time_ns > before->time_ns || old->has_rate;
		r->per_second = s->time_ns <= before->time_ns
					? old->per_second
					: (double)(traffic_of(&r->row) - traffic_of(&old->row)) *
						  1e9 / (double)(s->time_ns - before->time_ns);
	}
}

/* Only a reader on the network has these figures, but any reader can be the limit. */
static void print_route(const struct apus_stats_row *row)
{
	static const char *const limits[] = {"application", "reader", "network", "another reader",
					     "pace.bytes"};
	const uint64_t limit = row_value(row, "match.limit"),
		       rtt_us = row_value(row, "match.rtt_us"),
		       packet_bytes = row_value(row, "match.packet_bytes");

	if ((packet_bytes == 0 && limit == 0) || limit >= sizeof(limits) / sizeof(limits[0]))
		return;
	fputs("         ", stdout);
	if (rtt_us)
		printf("rtt %.2f ms  %.2f Mbit/s  loss %.1f %%  ", (double)rtt_us / 1e3,
		       (double)row_value(row, "match.rate_bytes") * 8 / 1e6,
		       (double)row_value(row, "match.loss_ppm") / 1e4);
	if (packet_bytes)
		printf("%spackets %" PRIu64 " B  ",
		       row_value(row, "match.multicast") ? "multicast " : "", packet_bytes);
	printf("limit: %s\n", limits[limit]);
}

/* One match, below its endpoint: its process if that is known, else its GUID, and its state. */
static void print_match(const struct subject *all, const struct apus_stats_row *row)
{
	const struct subject *peer = survey_owner(all, &row->guid);
	bool is_reader = row->kind == APUS_STATS_MATCHED_READER;
	char guid[GUID_TEXT_BYTES];

	printf("      %s%s", peer ? "" : " ", peer ? "" : guid_to_text(&row->guid, guid));
	print_process(peer);
	printf("  %s %" PRIu64 "  %s\n", is_reader ? "behind" : "losses",
	       row_value(row, is_reader ? "match.behind" : "match.losses"),
	       *row->problem ? row->problem : "ok");
	print_route(row);
}

static void print_arrivals(uint64_t datagrams, uint64_t dropped, uint64_t age_ms)
{
	printf("  %" PRIu64 " datagrams, %" PRIu64 " dropped", datagrams, dropped);
	if (age_ms)
		printf(", last %.1f s ago", (double)age_ms / 1e3);
}

static void print_group(const struct apus_stats_row *row)
{
	printf("       %s", shown(row->topic));
	print_arrivals(row_value(row, "group.datagrams"), row_value(row, "group.dropped"),
		       row_value(row, "group.last_arrival_ms"));
	printf("%s%s\n", *row->problem ? "  " : "", row->problem);
}

static uint64_t path_value(const struct apus_stats_row *row, char path, const char *what)
{
	char name[32];

	snprintf(name, sizeof(name), "path.%c.%s", path, what);
	return row_value(row, name);
}

/* One of the two networks of send.paths = 2. */
static void print_path(const struct apus_stats_row *row, char path)
{
	const uint64_t up = path_value(row, path, "hosts_up"),
		       down = path_value(row, path, "hosts_down");

	if (up + down)
		printf("path %c %s: %" PRIu64 " of %" PRIu64
		       " hosts answer; datagrams received %" PRIu64 ", first %" PRIu64
		       ", missed %" PRIu64 "\n",
		       path,
		       down == 0 ? "ok"
		       : up      ? "DEGRADED"
				 : "DOWN",
		       up, up + down, path_value(row, path, "received"),
		       path_value(row, path, "first"), path_value(row, path, "missed"));
}

static void print_jitter(const struct apus_stats_row *row)
{
	const uint64_t gap_ns = row_value(row, "worker.longest_gap_ns"),
		       poll_ns = row_value(row, "worker.longest_poll_ns");

	if (gap_ns + poll_ns)
		printf("longest gap between polls %.1f us, longest poll %.1f us\n",
		       (double)gap_ns / 1e3, (double)poll_ns / 1e3);
}

static void print_row(const struct subject *all, const struct subject *s,
		      const struct survey_row *r, int width)
{
	const struct apus_stats_row *row = &r->row;
	bool writer = row->kind == APUS_STATS_WRITER;
	char rate[32] = "-";

	if (r->has_rate)
		snprintf(rate, sizeof(rate), "%.0f", r->per_second);
	if (r->endpoint) {
		if (row->kind == APUS_STATS_UDP_GROUP)
			print_group(row);
		else
			print_match(all, row);
		return;
	}
	if (row->kind == APUS_STATS_PARTICIPANT)
		printf("%s%s%s ", ink(stdout, INK_STRONG), shown(row->topic),
		       ink(stdout, INK_NONE));
	else
		printf("%-6s %-*s %3u %9s", row_kind(row), width, shown(row->topic), row->matched,
		       rate);
	if (row_is_head(row))
		print_process(s);
	else if (row->kind == APUS_STATS_UDP_PORT)
		print_arrivals(row_value(row, "udp.datagrams"),
			       row_value(row, "udp.dropped") + row_value(row, "udp.missed"),
			       row_value(row, "udp.last_arrival_ms"));
	else
		printf(" %7" PRIu64 " %7" PRIu64 " %6" PRIu64 " %6" PRIu64 " %4" PRIu64 " %s",
		       row_value(row, writer ? "status.behind" : "status.waiting"),
		       row_value(row, writer ? "writer.repairs" : "status.lost"),
		       row_value(row, writer ? "writer.refused_full" : "status.rejected"),
		       row_value(row, "status.deadline_missed"), row_value(row, "status.not_alive"),
		       row->problem);
	putchar('\n');
	print_jitter(row);
	print_path(row, '1');
	print_path(row, '2');
}

/* The topic column grows with the names, up to a limit. Longer names push their row out. */
static int topic_width(const struct subject *all)
{
	size_t width = 16;

	for (const struct subject *s = all; s; s = s->next)
		for (const struct survey_row *r = s->rows; r; r = r->next)
			if (!row_is_head(&r->row) && !r->endpoint && strlen(r->row.topic) > width)
				width = strlen(r->row.topic);
	return width < 48 ? (int)width : 48;
}

static void print_drops(const struct apus_finding *finding, void *)
{
	printf("  %s%s%s\n", finding->text, finding->fix ? "; " : "",
	       finding->fix ? finding->fix : "");
}

static void print_screen(struct subject *all, const struct subject *before)
{
	int width = topic_width(all);

	printf("%-6s %-*s %3s %9s %7s %7s %6s %6s %4s\n", "", width, "topic", "of", "samples/s",
	       "waiting", "lost", "reject", "missed", "dead");
	if (!all)
		puts("this user runs no participant on this host");
	for (struct subject *s = all; s; s = s->next) {
		warn_if_old(stdout, s);
		find_rates(s, before);
		for (const struct survey_row *r = s->rows; r && !s->stale; r = r->next)
			print_row(all, s, r, width);
		find_drops(s, print_drops, NULL);
	}
	fflush(stdout);
}

static int run(const struct command *command, int argc, char **argv)
{
	static struct values v = {.interval_ms = 1000};
	struct subject *before = NULL, *all;
	struct survey_scope scope;
	int words, rc = options_parse(command, argc, argv, &v, &words);

	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	rc = survey_scope_init(&scope, argv, words);
	/* A rate needs two looks. */
	if (rc == EXIT_DONE && v.count == 1)
		rc = survey_take(&scope, &before);
	for (int64_t n = 0; rc == EXIT_DONE && (v.count == 0 || n < v.count) && !ferror(stdout);
	     n++) {
		if (n || before)
			nanosleep(&(struct timespec){v.interval_ms / 1000,
						     v.interval_ms % 1000 * 1000000},
				  NULL);
		scope.may_vanish = n || before;
		rc = survey_take(&scope, &all);
		if (rc == EXIT_DONE && n && isatty(STDOUT_FILENO))
			fputs("\033[H\033[J", stdout);
		if (rc == EXIT_DONE)
			print_screen(all, before);
		survey_free(before);
		before = all;
	}
	survey_free(before);
	return rc;
}

static const struct option options[] = {
	{"count", "N", "end after N updates; 1 measures for one interval", OPTION_NUMBER, 0,
	 offsetof(struct values, count), 1, 1000000},
	{"interval", "MS", "time between updates (default 1000)", OPTION_NUMBER, 0,
	 offsetof(struct values, interval_ms), 10, 3600000},
};

const struct command cmd_top = {
	"top",
	"[FILE...] [--interval MS] [--count N]",
	"Show rates, backlogs and losses of running participants, live.",
	"Without FILE, it finds the participants that this user runs on this host. FILE is what a\n"
	"participant's or an I/O daemon's setting stats.file names. If the participants set\n"
	"stats.directory, give the same value in APUS_STATS_DIRECTORY.\n"
	"It shows only Apus participants. For other vendors' topics, use apus sub --rate.\n\n"
	"Columns; lost, reject and missed are totals since the endpoint was created:\n"
	"  of         matches; for a UDP port, groups; for an I/O daemon, queues\n"
	"  samples/s  the rate since the last update, or - if unknown; for a UDP port or an I/O daemon,\n"
	"             datagrams\n"
	"  waiting    samples in a reader's history; a writer's unacknowledged samples\n"
	"  lost       samples that a reader has lost; samples that a writer has sent again\n"
	"  reject     samples that a reader has refused; writes that found the history full\n"
	"  missed     missed deadlines\n"
	"  dead       matched writers whose lease has expired\n"
	"Below a participant are the longest gap between a worker's polls and its longest poll, in the\n"
	"last 5 to 10 s of polling; see docs/operate/tuning.md.\n"
	"Below each endpoint are its matches: \"behind\" counts a reader's unacknowledged samples, and\n"
	"\"losses\" the expiries of a writer's lease. A reader on the network also shows its path, and\n"
	"what limits the feed; see docs/operate/monitoring.md.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
