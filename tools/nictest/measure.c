/* SPDX-License-Identifier: Apache-2.0 */
/* Latency and rate, by the roles of `apus perf`; see nictest.h. */
#include "tools/nictest/nictest.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "toolkit/common/terminal.h"
#include "tools/perf/perf.h"

/* The hosts take turns, and each reports what it has measured itself. */
static const struct measurement {
	const char *name, *size;
	const char *measuring_role, *helping_role;
	const char *qos; /* a slow link must be able to drain the history soon */
} measurements[] = {
	{"latency", "64", "ping", "pong", ""},
	{"rate", "64", "sub", "pub", ""},
	{"bandwidth", "64K", "sub", "pub", "max_samples=32"},
};

#define MEASUREMENTS_END (measurements + sizeof(measurements) / sizeof(measurements[0]))

static void skip_from(struct nictest *n, const struct measurement *m, const char *why)
{
	for (; m < MEASUREMENTS_END; m++)
		report_check(&(struct nic_check){m->name, NIC_UNTESTED, why}, n);
}

void nictest_skip_measuring(struct nictest *n, const char *why)
{
	skip_from(n, measurements, why);
}

static void describe(const struct perf *p, char *text, size_t bytes)
{
	const double ns = (double)(p->last_ns - p->first_ns);

	if (p->sent > 0)
		snprintf(text, bytes,
			 "round trip of %s bytes: median %.1f us, p99 %.1f us, of %" PRIu64,
			 p->values.size, (double)histogram_quantile(&p->uncorrected, 0.5) / 1000,
			 (double)histogram_quantile(&p->uncorrected, 0.99) / 1000, p->received);
	else if (ns > 0)
		snprintf(text, bytes,
			 "reliable samples of %s bytes arrive at %.0f a second, %.0f Mbit/s",
			 p->values.size, (double)p->received * 1e9 / ns,
			 (double)p->bytes * 8e3 / ns);
}

/* A thread that polls has the whole core, unless the scheduler gives it to others. */
static void add_core_share(const struct perf *p, clock_t used, char *text, size_t bytes)
{
	const size_t at = strlen(text);

	if (at > 0 && (double)used / CLOCKS_PER_SEC < 0.8e-9 * (double)(p->last_ns - p->first_ns))
		snprintf(text + at, bytes - at, " (on a busy core; use taskset)");
}

static bool take_turn(struct nictest *n, const struct measurement *m, int turn, bool measures,
		      char *text, size_t bytes)
{
	static struct perf p;
	static char topic[32];
	const char *role = measures ? m->measuring_role : m->helping_role;
	const bool sends = strcmp(role, "ping") == 0 || strcmp(role, "pub") == 0;
	const clock_t begun = clock();
	int rc;

	snprintf(topic, sizeof(topic), "NicTest_%s%d", m->name, turn);
	p = (struct perf){.session = n->session,
			  .values = {.topic = topic,
				     .size = m->size,
				     .qos = m->qos,
				     .readers = 1,
				     .poll = true,
				     .duration_ns = sends ? n->values.duration_ns : -1,
				     .warm_up_ns = n->values.duration_ns / 10,
				     .timeout_ns = n->values.timeout_ns}};
	rc = perf_embed(&p, role);
	n->session.stopped |= p.session.stopped;
	if (measures) {
		describe(&p, text, bytes);
		add_core_share(&p, clock() - begun, text, bytes);
	}
	return rc == EXIT_DONE && p.lost == 0 && !n->session.stopped;
}

static void measure_all(struct nictest *n, bool is_first)
{
	for (const struct measurement *m = measurements; m < MEASUREMENTS_END; m++) {
		char text[256] = "";
		struct nic_check check = {
			m->name, NIC_FAILED, "the participants did not match, or lost each other",
			"fix the checks above, open the UDP ports of the DDS domain, and give both hosts the same --domain and --duration"};

		if (take_turn(n, m, 0, is_first, text, sizeof(text)) &&
		    take_turn(n, m, 1, !is_first, text, sizeof(text)))
			check = *text ? (struct nic_check){m->name, NIC_PASSED, text}
				      : (struct nic_check){m->name, NIC_UNTESTED, "too few samples",
							   "raise --duration"};
		if (n->session.stopped) {
			skip_from(n, m, "interrupted");
			return;
		}
		report_check(&check, n);
		if (check.result == NIC_FAILED) {
			skip_from(n, m + 1, "needs the peer");
			return;
		}
	}
}

void nictest_measure(bool is_first, void *nictest)
{
	struct nictest *n = nictest;
	char why[512] = "";

	n->pass->has_measured = true;
	apus_config_set(n->pass->config, "rx.timestamps", "off", NULL, 0);
	if (apus_participant_create(n->pass->config, &n->session.participant, why, sizeof(why)) !=
	    0) {
		report_check(&(struct nic_check){measurements->name, NIC_FAILED, why}, n);
		skip_from(n, measurements + 1, "needs a participant");
		return;
	}
	measure_all(n, is_first);
	report_participant(n);
	apus_participant_destroy(n->session.participant);
	n->session.participant = NULL;
}
