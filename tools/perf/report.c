/* SPDX-License-Identifier: Apache-2.0 */
/* The output of `apus perf`. */
#include "tools/perf/perf.h"

#include <inttypes.h>
#include <string.h>

#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"
#include "toolkit/json/emit.h"

static const struct {
	const char *name;
	double share;
} points[] = {{"min", 0},       {"p50", 0.5},       {"p90", 0.9}, {"p99", 0.99},
	      {"p99.9", 0.999}, {"p99.99", 0.9999}, {"max", 1}};

#define POINT_COUNT (sizeof(points) / sizeof(points[0]))

static uint64_t samples_of(const struct perf *p)
{
	return p->reader ? p->received : p->sent;
}

static uint64_t quantile(const struct histogram *h, double share)
{
	uint64_t ns = histogram_quantile(h, share);

	/* The middle of a bucket can lie outside the values in it. */
	return ns < h->min_ns ? h->min_ns : ns > h->max_ns ? h->max_ns : ns;
}

void perf_progress(struct perf *p, int64_t now_ns)
{
	if (now_ns < p->next_progress_ns || p->is_embedded)
		return;
	if (p->next_progress_ns && samples_of(p) > p->progress_count)
		note("%.0f samples/s", (double)(samples_of(p) - p->progress_count) * NS_PER_SEC /
					       (double)(now_ns - p->next_progress_ns + NS_PER_SEC));
	p->progress_count = samples_of(p);
	p->next_progress_ns = now_ns + NS_PER_SEC;
}

static void print_points(const char *label, const struct histogram *h)
{
	printf("%-16s", label);
	for (size_t i = 0; i < POINT_COUNT; i++)
		if (h)
			printf(" %10.2f", (double)quantile(h, points[i].share) / 1000);
		else
			printf(" %10s", points[i].name);
	putchar('\n');
}

static void print_points_json(const char *key, const struct histogram *h)
{
	emit_object(key);
	emit_uint("count", h->count);
	for (size_t i = 0; i < POINT_COUNT; i++)
		emit_uint(points[i].name, quantile(h, points[i].share));
	emit_close();
}

static void print_split(const struct perf *p)
{
	const bool json = p->values.json;
	void (*print)(const char *, const struct histogram *) =
		json ? print_points_json : print_points;

	if (!p->split)
		return;
	if (p->split->sender.count)
		print(json ? "sender_ns" : "  sender", &p->split->sender);
	if (p->split->wire.count && !p->split->is_skewed)
		print(json ? "wire_ns" : "  wire", &p->split->wire);
	print(json ? "receiver_ns" : "  receiver", &p->split->receiver);
	split_print_clocks(p->split, p->session.participant, json);
}

static void print_json(const struct perf *p, double seconds, double per_second)
{
	emit_begin(stdout);
	emit_text("role", p->role);
	emit_real("seconds", seconds, 6);
	emit_uint("sent", p->sent);
	emit_uint("received", p->received);
	emit_uint("lost", p->lost);
	emit_real("samples_per_second", (double)samples_of(p) * per_second, 1);
	emit_real("bytes_per_second", (double)p->bytes * per_second, 0);
	if (p->corrected.count) {
		emit_text("latency", p->writer ? "round_trip" : "one_way");
		print_points_json("latency_ns", &p->corrected);
		print_points_json("uncorrected_ns", &p->uncorrected);
		print_split(p);
	}
	emit_end();
}

static void print_text(const struct perf *p, double seconds, double per_second)
{
	printf("%" PRIu64 " samples in %.2f s: %.0f samples/s, %s/s", samples_of(p), seconds,
	       (double)samples_of(p) * per_second,
	       shown_bytes((uint64_t)((double)p->bytes * per_second)));
	if (p->reader)
		printf(", %" PRIu64 " lost", p->lost);
	putchar('\n');
	if (p->corrected.count == 0)
		return;
	print_points(p->writer ? "round trip, us" : "one way, us", NULL);
	/* Without a schedule no sample is late, and there is nothing to correct. */
	if (memcmp(&p->corrected, &p->uncorrected, sizeof(p->corrected)) != 0)
		print_points("from due time", &p->corrected);
	print_points("from write", &p->uncorrected);
	print_split(p);
}

void perf_report(const struct perf *p, FILE *hgrm)
{
	double seconds = (double)(p->last_ns - p->first_ns) / NS_PER_SEC;

	(p->values.json ? print_json : print_text)(p, seconds, seconds > 0 ? 1 / seconds : 0);
	if (p->unsynchronised)
		complain("warning: %" PRIu64
			 " samples arrived before their source time; the clocks of the "
			 "hosts differ, so use ping and pong for latency",
			 p->unsynchronised);
	if (hgrm)
		histogram_hgrm(&p->corrected, hgrm);
}
