/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: each of the reader's special cases that needs a forger, another product or an exact order of
 * messages has a test that fails without it. The others have scenes in tests/sim/scenes.txt.
 * Method: a matched reader gets submessages directly. Its own messages are lost.
 */
#include "tests/dataplane/support/wire_pair.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static const uint8_t payload[512] = {0, 1, 0, 0, 1};
static struct wire_pair p;
static struct wire_endpoints e;
static struct apus_dp_reader_state *s;

static int begin(void **state)
{
	const struct wire_options o = {.reliable = true,
				       .keep_all = true,
				       .max_samples = 16,
				       .blob_bytes = 4096,
				       .assembly_max = 4};

	(void)state;
	wire_pair_init(&p, 1);
	wire_set(&p, 100, 0, 0);
	wire_endpoints_init(&p, &e, &o);
	wire_match(&p, &e, true, &o);
	wire_run(&p, APUS_NS_PER_MS);
	s = e.reader->matches[0];
	apus_dp_worker_take_turn(p.b.worker);
	return 0;
}

static int end(void **state)
{
	(void)state;
	apus_dp_worker_end_turn(p.b.worker);
	wire_endpoints_fini(&p, &e);
	wire_pair_fini(&p);
	return 0;
}

static void heartbeat(apus_seq first, apus_seq last)
{
	static uint32_t count;

	apus_dp_reader_heartbeat(
		s, &(struct apus_wire_heartbeat){e.reader->eid, s->eid, first, last, ++count},
		p.now);
}

static void data(apus_seq seq)
{
	const struct apus_wire_data d = {
		.reader = e.reader->eid, .seq = seq, .payload = payload, .payload_bytes = 12};

	apus_dp_reader_data(s, &d, &(struct apus_dp_origin){0}, p.now);
}

static void first_fragment(apus_seq seq)
{
	const struct apus_wire_data_frag f = {.seq = seq,
					      .first = 1,
					      .count = 1,
					      .fragment_bytes = sizeof(payload),
					      .sample_bytes = 2 * sizeof(payload),
					      .payload = payload,
					      .payload_bytes = sizeof(payload)};

	apus_dp_reader_frags(s, &f, &f.payload, 1, &(struct apus_dp_origin){0}, p.now);
}

static void gap(apus_seq first, apus_seq behind, bool is_filtered)
{
	const struct apus_wire_gap g = {.start = first,
					.set.base = behind,
					.has_filtered_count = is_filtered,
					.filtered_count = is_filtered};

	apus_dp_reader_gap(s, &g, p.now);
}

static uint64_t delivered(void)
{
	return apus_counter_get(&e.reader->counters.delivered);
}

static void one_far_sample_is_not_delivered_from_a_short_history(void **state)
{
	(void)state;
	s->kept = 1;
	heartbeat(1, 0);
	apus_dp_reader_ping(s, &(struct apus_wire_ping){0}, (struct apus_mono){0});
	data(1000000);
	assert_int_equal(delivered(), 0);
	data(1);
	assert_int_equal(delivered(), 1);
}

static void an_overtaken_sample_is_not_both_lost_and_delivered(void **state)
{
	(void)state;
	s->kept = 2;
	heartbeat(1, 0);
	data(4);
	heartbeat(1, 1);
	for (apus_seq seq = 1; seq <= 4; seq++)
		data(seq);
	assert_int_equal(delivered() + lost_on_the_way(e.reader), 4);
}

static void a_gap_of_the_group_takes_no_history_from_a_joiner(void **state)
{
	(void)state;
	heartbeat(1, 5);
	gap(1, 6, true);
	data(1);
	assert_int_equal(delivered(), 1);
}

static void a_late_heartbeat_has_nothing_delivered_twice(void **state)
{
	(void)state;
	heartbeat(1, 0);
	gap(1, 200, true);
	data(200);
	heartbeat(1, 10);
	gap(1, 200, true);
	data(200);
	assert_int_equal(delivered(), 1);
}

static void a_heartbeat_ends_the_hole_of_a_forged_gap(void **state)
{
	(void)state;
	heartbeat(1, 0);
	gap(1, 1000000, false);
	assert_true(apus_dp_window_has_hole(&s->window, 6000));
	heartbeat(1, 0);
	p.now = apus_mono_add(p.now, APUS_DP_DENIAL_NS);
	heartbeat(1, 0);
	assert_false(apus_dp_window_has_hole(&s->window, 6000));
}

static void a_heartbeat_with_an_old_count_is_ignored(void **state)
{
	(void)state;
	heartbeat(1, 0);
	apus_dp_reader_heartbeat(s, &(struct apus_wire_heartbeat){e.reader->eid, s->eid, 1, 5},
				 p.now);
	assert_int_equal(s->window.highest, 0);
}

static void a_sample_tells_what_is_gone(void **state)
{
	(void)state;
	s->kept = 2;
	/* Only a HEARTBEAT says where the reader's share begins. */
	data(9);
	assert_int_equal(s->window.next, 1);
	heartbeat(1, 20);
	data(5);
	data(APUS_DP_SEQ_MAX + 1);
	assert_int_equal(s->window.next, 4);
	assert_int_equal(lost_on_the_way(e.reader), 3);
	/* A repair does not make the numbers above it unknown. */
	assert_int_equal(s->window.highest, 20);
}

static void only_numbers_that_are_done_with_are_requested_again(void **state)
{
	(void)state;
	data(1);
	apus_dp_reader_ask_from(e.reader, &s->guid, 0, p.now);
	apus_dp_reader_ask_from(e.reader, &s->guid, 3, p.now);
	assert_int_equal(s->window.next, 2);
	apus_dp_reader_ask_from(e.reader, &s->guid, 1, p.now);
	assert_int_equal(s->window.next, 1);
}

static void going_back_loses_nothing_from_before_the_match(void **state)
{
	(void)state;
	s->peer = (struct apus_wire_peer){0};
	heartbeat(500, 500);
	data(100);
	heartbeat(500, 500);
	data(500);
	assert_int_equal(lost_on_the_way(e.reader), 0);
}

static uint64_t requests_after_a_heartbeat(apus_seq seq)
{
	first_fragment(seq);
	heartbeat(seq, seq);
	apus_dp_reader_send_ack(s, p.now);
	return apus_counter_get(&e.reader->counters.nack_frags_sent);
}

/* The HEARTBEATs of Fast DDS can overtake its fragments. */
static void a_heartbeat_shows_that_a_last_fragment_is_lost(void **state)
{
	(void)state;
	s->peer = apus_wire_peer_of(APUS_WIRE_VENDOR_FASTDDS, 0, 0);
	assert_int_equal(requests_after_a_heartbeat(1), 0);
	s->peer = apus_wire_peer_of(APUS_WIRE_VENDOR_CYCLONE, 0, 0);
	assert_int_equal(requests_after_a_heartbeat(2), 1);
}

/* Fast DDS sends a whole sample again for each request. */
static void whole_samples_are_requested_rarely_beside_fragments(void **state)
{
	(void)state;
	first_fragment(1);
	heartbeat(1, 2);
	apus_dp_reader_send_ack(s, p.now);
	apus_dp_reader_send_ack(s, apus_mono_add(p.now, 10 * APUS_NS_PER_MS));
	assert_int_equal(s->asked.ns, p.now.ns);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(one_far_sample_is_not_delivered_from_a_short_history),
		TEST(an_overtaken_sample_is_not_both_lost_and_delivered),
		TEST(a_gap_of_the_group_takes_no_history_from_a_joiner),
		TEST(a_late_heartbeat_has_nothing_delivered_twice),
		TEST(a_heartbeat_ends_the_hole_of_a_forged_gap),
		TEST(a_heartbeat_with_an_old_count_is_ignored),
		TEST(a_sample_tells_what_is_gone),
		TEST(only_numbers_that_are_done_with_are_requested_again),
		TEST(going_back_loses_nothing_from_before_the_match),
		TEST(a_heartbeat_shows_that_a_last_fragment_is_lost),
		TEST(whole_samples_are_requested_rarely_beside_fragments),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
