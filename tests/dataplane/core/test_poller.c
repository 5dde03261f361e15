/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: each event leads from each state of dataplane/core/poller.h to the state in the table. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "dataplane/core/poller.h"

#include <string.h>

#define OWNER 7
#define OTHER 8

/* In the order of enum apus_dp_poller_event and enum apus_dp_poller_kind. */
static const char events[] = "pPtgsSwWlr", kinds[] = "NTWSLP";
static struct apus_mono now;

/* Applies events that are 1 µs apart. A dot is a pause of 50 µs, and a dash one of 40 ms. A star repeats the event
 * before it 63 times. */
static struct apus_dp_poller play(struct apus_dp_poller p, const char *story)
{
	for (const char *at = story; *at; at++) {
		now.ns += *at == '.' ? APUS_DP_LOOP_NS : *at == '-' ? APUS_DP_PINNED_NS : 0;
		for (int left = *at == '*' ? 63 : strchr(events, *at) != NULL; left > 0; left--) {
			now.ns += APUS_NS_PER_US;
			p = apus_dp_poller_after(
				p,
				(enum apus_dp_poller_event)(strchr(events, at[-(*at == '*')]) -
							    events),
				OWNER, now);
		}
	}
	return p;
}

static struct apus_dp_poller after(const char *story)
{
	now.ns = APUS_NS_PER_SEC;
	return play((struct apus_dp_poller){0}, story);
}

static void every_transition_is_in_the_table(void **)
{
	/* A blank stands for an event that such a worker cannot have. */
	/* clang-format off */
	static const struct {
		const char *story;
		char kind;
		char next[sizeof(events)];
	} rows[] = {
		/*               pPtgsSwWlr */
		{"",       'N', "NPTN  W  N"},
		{"pppp",   'N', "LP N  W  N"},
		{"pppp.",  'N', "NP N  W  N"},
		{"ppppp",  'L', "LP L  W  N"},
		{"ppppp.", 'N', "NP N  W  N"},
		{"P.",     'P', "NP P  W  N"},
		{"P-",     'N', "NP N  W  N"},
		{"w",      'W', "WW W  WN W"},
		{"ww",     'W', "WW W  WW W"},
		{"Pw",     'W', "WW W  WN W"},
		{"wp*",    'W', "LP W  WN W"},
		{"wp*p",   'L', "LP L  WL W"},
		{"wp*p.",  'N', "WW N  WN W"},
		{"wP*P",   'P', "LP P  WP W"},
		{"t",      'T', "  TTSTT NT"},
		{"tr",     'T', "  TTSTT   "},
		{"tw",     'T', "  TTSTTTWT"},
		{"tl",     'N', "  TNSNW   "},
		{"twl",    'W', "  TWSWWN  "},
		{"ts",     'S', "  TSSTT NT"},
		{"twls",   'S', "  TSSWWN  "},
	};
	/* clang-format on */

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(rows); i++)
		for (size_t e = 0; events[e]; e++) {
			struct apus_dp_poller p = after(rows[i].story);

			assert_int_equal(kinds[apus_dp_poller_at(&p, now)], rows[i].kind);
			if (rows[i].next[e] == ' ')
				continue;
			p = play(p, (const char[]){events[e], 0});
			if (kinds[apus_dp_poller_at(&p, now)] != rows[i].next[e])
				fail_msg("\"%s\" and '%c' give %c", rows[i].story, events[e],
					 kinds[apus_dp_poller_at(&p, now)]);
		}
}

static int64_t patience_ns(const char *story, uint32_t thread)
{
	const struct apus_dp_poller p = after(story);

	return apus_dp_poller_patience(&p, thread, now).ns - now.ns;
}

static void a_wait_leaves_the_worker_to_a_busy_loop(void **)
{
	struct apus_dp_poller p = after("p");

	assert_int_equal(patience_ns("p*", OTHER), 0);
	assert_int_equal(patience_ns("p*p", OTHER), 640 * APUS_NS_PER_US);
	assert_int_equal(patience_ns("p*p", OWNER), 0);
	assert_int_equal(patience_ns("p*p.", OTHER), 0);
	assert_int_equal(patience_ns("P*P.", OTHER), 640 * APUS_NS_PER_US);
	assert_int_equal(patience_ns("P*P-", OTHER), 0);
	for (int i = 0; i < 100; i++)
		p = play(p, "p*");
	assert_int_equal(p.streak, APUS_DP_STREAK_MAX);
	assert_int_equal(apus_dp_poller_patience(&p, OTHER, now).ns - now.ns, 25 * APUS_NS_PER_MS);
}

static void others_step_in_when_a_poll_or_take_is_late(void **)
{
	struct apus_dp_poller p = after("ppppp");

	assert_int_equal(apus_dp_poller_late_ns(&p) - now.ns, APUS_DP_LATE_NS);
	assert_int_equal(now.ns - p.since.ns, APUS_NS_PER_US);
	p = after("p-p");
	assert_int_equal(now.ns - p.since.ns, APUS_DP_LATE_NS);
	p = after("tt");
	assert_int_equal(now.ns - p.since.ns, APUS_DP_LATE_NS);
	p = after("Pg");
	assert_int_equal(apus_dp_poller_late_ns(&p) - now.ns, APUS_DP_PINNED_NS - APUS_NS_PER_US);
	/* A spin does not poll the network. */
	p = after("t-s");
	assert_true(apus_dp_poller_late_ns(&p) < now.ns);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_transition_is_in_the_table),
		cmocka_unit_test(a_wait_leaves_the_worker_to_a_busy_loop),
		cmocka_unit_test(others_step_in_when_a_poll_or_take_is_late),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
