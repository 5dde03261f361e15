/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the answer of one of many readers does not cost the writer a visit to all of them, and has the same effect.
 * Method: readers that exist only in the writer's snapshot (fan.h).
 */
#include "dataplane/writer/send/sender.h"
#include "tests/dataplane/support/fan.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define READERS 300
#define ROUNDS  60

static struct fan fan;
static uint32_t heartbeats[READERS], ack_count = 1;
static unsigned seed = 1;

static const char *no_filter(void *, uint32_t, char[128])
{
	return NULL;
}

static const char *by_halves(void *, uint32_t reader, char[128])
{
	return reader % 2 ? "x = 1" : "x = 0";
}

static void count_heartbeats(struct fan *, uint32_t address, const uint8_t *bytes, uint32_t length)
{
	struct apus_wire_submessage sub;
	struct apus_wire_message message;

	assert_int_equal(apus_wire_open(&message, bytes, length), APUS_WIRE_ACCEPT);
	while (apus_wire_next(&message, &sub) == APUS_WIRE_ACCEPT)
		heartbeats[address] += sub.id == APUS_WIRE_HEARTBEAT;
}

static void first_answers_share_one_rerouting(void **)
{
	struct apus_dp_writer *w;

	fan_init(&fan, READERS, no_filter, NULL,
		 &(struct fan_options){.reliable = true, .max_samples = 16});
	w = fan.writer;
	for (uint32_t i = 0; i < READERS; i++)
		w->readers.states[i].net.awaited = true;
	apus_dp_writer_derive(w, NULL);
	assert_int_equal(fan_write(&fan, "RED", 0), 0);
	for (uint32_t i = 2; i < READERS; i++)
		fan_ack(&fan, i, 0, 0, ++ack_count);
	assert_int_equal(w->readers.awaited_count, READERS);
	fan_ack(&fan, 1, 0, 1, ++ack_count); /* a request does not wait */
	assert_int_equal(apus_counter_get(&w->counters.repairs), 1);

	fan.hear = count_heartbeats;
	fan_run(&fan, APUS_NS_PER_MS);
	assert_int_equal(w->readers.awaited_count, 1);
	assert_true(w->readers.states[0].net.awaited);
	assert_int_equal(w->readers.owing_count, READERS);
	for (uint32_t i = 2; i < READERS; i++)
		assert_true(heartbeats[i] > 0);
	fan_fini(&fan);
}

/* Returns true if the leaders of the crowd have stayed the same. */
static bool answer_and_compare(struct apus_dp_writer_state *s, bool is_even)
{
	struct apus_dp_writer *w = fan.writer;
	struct apus_dp_destination *d = &w->routes.destinations[0], few;
	const struct apus_dp_leaders before = d->leaders;
	bool lags = false;

	s->net.report.lacked = 0;
	if (!is_even) {
		s->net.report.room_end =
			d->subflow.sent_samples + 100 + (uint64_t)rand_r(&seed) % 1000;
		s->net.report.lacked = rand_r(&seed) % (2 * READERS) == 0;
	}
	fan_ack(&fan, s->idx, w->seq.sent - (is_even ? 0 : rand_r(&seed) % 2), 0, ++ack_count);
	APUS_DP_EACH_MEMBER (member, w, d)
		lags |= apus_dp_writer_lags(w, member);
	assert_int_equal(apus_dp_subflow_lags(w, d), lags);
	few = *d;
	apus_dp_writer_follow_readers(w, d, NULL);
	assert_int_equal(few.acked, d->acked);
	assert_int_equal(few.subflow.answered_bytes, d->subflow.answered_bytes);
	assert_int_equal(few.subflow.room_end, d->subflow.room_end);
	assert_int_equal(few.subflow.is_lacked, d->subflow.is_lacked);
	d->leaders = few.leaders;
	return before.is_valid &&
	       before.states[APUS_DP_LEADS_ACKED] == few.leaders.states[APUS_DP_LEADS_ACKED] &&
	       before.states[APUS_DP_LEADS_LACKING] == few.leaders.states[APUS_DP_LEADS_LACKING];
}

static void run_rounds(uint32_t depth, fan_expression_fn *filter)
{
	fan_init(&fan, READERS, filter, NULL,
		 &(struct fan_options){.reliable = true,
				       .depth = depth,
				       .max_samples = 256,
				       .per_address = READERS,
				       .best_effort_every = depth ? 0 : 7});
	for (uint32_t round = 0; round < ROUNDS; round++) {
		const bool is_even =
			round < 2; /* all say the same, in rising and then in falling order */
		uint32_t changes = 0;

		/* In the second round, all readers lack a sample until they answer. */
		for (uint32_t n = 0; round == 1 && n < READERS; n++)
			fan.writer->readers.states[n].net.report.lacked = 1;
		if (round == 1)
			apus_dp_writer_follow_readers(fan.writer, fan.writer->routes.destinations,
						      NULL);
		for (uint32_t n = 0; n < READERS; n++) {
			struct apus_dp_writer_state *s =
				&fan.writer->readers.states[round % 2 ? READERS - 1 - n : n];

			if (n == 0 || (!is_even && rand_r(&seed) % READERS == 0))
				assert_int_equal(fan_write(&fan, "RED", rand_r(&seed) % 2), 0);
			if (apus_dp_is_reliable(s))
				changes += !answer_and_compare(s, is_even);
		}
		if (is_even)
			assert_in_range(changes, 0, READERS / 10);
	}
	fan_fini(&fan);
}

static void a_crowd_is_followed_as_if_all_were_visited(void **)
{
	for (uint32_t depth = 0; depth <= 1; depth++) {
		run_rounds(depth, no_filter);
		run_rounds(depth, by_halves);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(first_answers_share_one_rerouting),
		cmocka_unit_test(a_crowd_is_followed_as_if_all_were_visited),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
