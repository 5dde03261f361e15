/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: each of the reader's special cases that needs a forger, another product or an exact order of
 * messages has a test that fails without it. The others have scenes in tests/sim.
 * Method: a matched reader gets submessages directly. Its own messages are lost.
 */
#include "dataplane/reader/internal.h"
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

static void fragment(apus_seq seq, uint32_t number, uint32_t sample_bytes, const uint8_t *bytes)
{
	const struct apus_wire_data_frag f = {.seq = seq,
					      .first = number,
					      .count = 1,
					      .fragment_bytes = sizeof(payload),
					      .sample_bytes = sample_bytes,
					      .payload = bytes,
					      .payload_bytes = sizeof(payload)};

	apus_dp_reader_frags(s, &f, &f.payload, 1, &(struct apus_dp_origin){0}, p.now);
}

static void first_fragment(apus_seq seq)
{
	fragment(seq, 1, 2 * sizeof(payload), payload);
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

static void a_sample_takes_a_forged_jump_back(void **state)
{
	(void)state;
	heartbeat(1, 0);
	gap(1, 1000000, true);
	data(1);
	assert_int_equal(delivered(), 1);
}

static void only_a_plain_sample_for_this_reader_tells_what_is_gone(void **state)
{
	const struct apus_wire_data for_all = {.seq = 3, .payload = payload, .payload_bytes = 12};
	struct apus_wire_data with_qos = for_all;

	(void)state;
	with_qos.reader = e.reader->eid;
	with_qos.qos.list = payload;
	s->kept = 1;
	heartbeat(1, 0);
	apus_dp_reader_data(s, &for_all, &(struct apus_dp_origin){0}, p.now);
	apus_dp_reader_data(s, &with_qos, &(struct apus_dp_origin){0}, p.now);
	assert_int_equal(s->window.next, 1);
}

static void a_start_that_moves_down_is_followed_by_a_request(void **state)
{
	(void)state;
	apus_dp_window_init(&s->window, &e.reader->range_pool, true, APUS_DP_FROM_MATCH);
	heartbeat(1, 10);
	apus_dp_wheel_cancel(&p.b.worker->wheel, &s->timer);
	data(8);
	assert_true(apus_dp_timer_armed(&s->timer));
}

/* ---- held samples --------------------------------------------------------------------------- */

static void ping(bool is_sole)
{
	apus_dp_reader_ping(s, &(struct apus_wire_ping){.is_sole = is_sole}, p.now);
}

static void a_reader_that_reports_holds_samples_beyond_the_window(void **state)
{
	(void)state;
	heartbeat(1, 0);
	data(5000);
	assert_int_equal(e.reader->held_count, 0);
	ping(false);
	data(5000);
	assert_int_equal(e.reader->held_count, 1);
}

/* It would overrun a slot of a fixed pool. */
static void a_sample_that_is_too_large_is_not_held(void **state)
{
	static const uint8_t large[60000] = {0, 1};
	const struct apus_wire_data d = {
		.seq = 2, .payload = large, .payload_bytes = sizeof(large)};

	(void)state;
	apus_dp_reader_data(s, &d, &(struct apus_dp_origin){0}, p.now);
	assert_int_equal(e.reader->held_count, 0);
}

static void a_sample_that_cannot_be_held_is_reported_as_lost(void **state)
{
	uint32_t kept_bytes;

	(void)state;
	for (apus_seq seq = 2; apus_dp_reader_may_hold(s); seq++)
		data(seq);
	kept_bytes = s->reports.kept_bytes;
	data(100);
	assert_int_equal(s->reports.kept_bytes, kept_bytes);
}

static void a_held_sample_forgets_the_writers_filter_result(void **state)
{
	const struct apus_dp_held *held;

	(void)state;
	apus_dp_reader_hold_back(s,
				 &(struct apus_dp_arrival){.seq = 2,
							   .slot_ref = APUS_DP_NONE,
							   .filter_word = APUS_DP_FILTER_PASSED});
	held = (const struct apus_dp_held *)s->window.ahead.first->held_first;
	assert_int_equal(held->arrival.filter_word, APUS_DP_FILTER_UNKNOWN);
}

/* ---- reports -------------------------------------------------------------------------------- */

static struct apus_wire_acknack report(void)
{
	static uint8_t ranges[APUS_WIRE_RANGES_MAX * APUS_WIRE_RANGE_BYTES];
	struct apus_wire_acknack a = {.set.base = s->window.next};

	apus_dp_reader_report(s, &a, ranges, p.now);
	return a;
}

static void a_ping_before_the_first_heartbeat_is_ignored(void **state)
{
	(void)state;
	ping(false);
	assert_false(s->reports.is_on);
}

static void a_report_fits_the_path(void **state)
{
	struct apus_dp_path_mtu *mtu = &p.b.worker->out.mtu;
	const uint32_t head_bytes = mtu->head_bytes;

	(void)state;
	heartbeat(1, 0);
	for (apus_seq seq = 2; seq <= 12; seq += 2)
		data(seq);
	mtu->head_bytes = apus_dp_path_bytes(mtu, &s->addr) - APUS_DP_ACKNACK_BYTES -
			  APUS_WIRE_REPORT_BYTES - 3 * APUS_WIRE_RANGE_BYTES;
	assert_int_equal(report().report.range_count, 3);
	mtu->head_bytes = head_bytes;
}

/* An application may wait for more samples before it takes any. */
static void little_room_is_told_once_nothing_moves(void **state)
{
	(void)state;
	for (apus_seq seq = 1; seq <= 15; seq++)
		data(seq);
	assert_int_equal(report().room, 0);
	assert_int_equal(report().room, 1);
}

/* The limit of instances refuses a sample though the history has room. Another writer's sample may stay
 * refused after the take. */
static void a_refusal_means_no_room_until_a_take(void **state)
{
	(void)state;
	heartbeat(1, 1);
	ping(false);
	apus_dp_window_refuse(&s->window, 1);
	e.reader->any_refused = true;
	assert_int_equal(report().room, 0);
	apus_dp_reader_announce_room(s, p.now);
	assert_false(s->reports.is_full);
}

static void room_is_told_without_waiting_for_a_ping(void **state)
{
	(void)state;
	heartbeat(1, 5);
	ping(true);
	report();
	s->reports.is_full = true;
	apus_dp_reader_announce_room(s, p.now);
	assert_false(s->reports.is_full);
}

static void copy_after(int64_t ns)
{
	apus_dp_reader_note_watched(s, e.reader->eid, 1, 1, apus_mono_add(p.now, ns));
}

static void one_stall_sets_no_long_wait_for_holes(void **state)
{
	(void)state;
	heartbeat(1, 1);
	report();
	copy_after(30 * APUS_NS_PER_MS);
	copy_after(30 * APUS_NS_PER_MS);
	assert_in_range(s->reports.reordering.wait_ns, 1, 2 * APUS_NS_PER_MS);
}

static void a_part_that_found_no_room_was_not_late(void **state)
{
	(void)state;
	heartbeat(1, 1);
	report();
	copy_after(APUS_NS_PER_MS);
	report();
	copy_after(2 * APUS_NS_PER_MS);
	assert_int_equal(s->reports.reordering.wait_ns, 0);
}

/* ---- reassembly ----------------------------------------------------------------------------- */

static void make_best_effort(void)
{
	s->reliable = false;
	apus_dp_window_init(&s->window, &e.reader->range_pool, false, APUS_DP_FROM_MATCH);
}

/* Fast DDS 3 declares padding that it leaves out. */
static void a_fragmented_sample_of_odd_size_has_no_padding(void **state)
{
	static const uint8_t padded[sizeof(payload)] = {0, 1, 0, 3};

	(void)state;
	fragment(1, 1, 2 * sizeof(payload) + 1, padded);
	assert_int_equal(s->assemblies->slot->payload[3], 0);
}

static void the_next_request_follows_a_complete_answer(void **state)
{
	(void)state;
	fragment(1, 2, 4 * sizeof(payload), payload);
	apus_dp_reader_send_ack(s, p.now);
	assert_false(s->ack_queued);
	fragment(1, 1, 4 * sizeof(payload), payload);
	assert_true(s->ack_queued);
}

static void a_stalled_sample_gives_way(void **state)
{
	const apus_seq last = e.reader->assembly_capacity + 1;
	int64_t patience_ns;

	(void)state;
	for (apus_seq seq = 1; seq <= last; seq++)
		first_fragment(seq);
	assert_true(s->lacks_place);
	p.now = apus_mono_add(p.now, APUS_DP_STALE_NS);
	first_fragment(last);
	assert_false(s->lacks_place);
	patience_ns = e.reader->patience_ns;
	fragment(last, 2, 2 * sizeof(payload), payload);
	assert_true(e.reader->patience_ns < patience_ns);
}

static void a_best_effort_writer_gets_no_further_places(void **state)
{
	(void)state;
	make_best_effort();
	for (apus_seq seq = 1; seq <= 8; seq++)
		first_fragment(seq);
	assert_int_equal(s->assembly_count, 4);
}

/* ---- losses --------------------------------------------------------------------------------- */

static void best_effort_losses_count_from_the_first_fragment(void **state)
{
	(void)state;
	make_best_effort();
	first_fragment(5);
	data(7);
	assert_int_equal(lost_on_the_way(e.reader), 2);
}

static uint64_t lost_at_the_end(void)
{
	apus_dp_reader_count_outstanding(s);
	return lost_on_the_way(e.reader);
}

static void a_partial_sample_is_lost_with_its_match(void **state)
{
	(void)state;
	heartbeat(1, 0);
	first_fragment(3);
	assert_int_equal(lost_at_the_end(), 3);
}

static void a_filtered_reader_has_not_lost_all_that_was_announced(void **state)
{
	(void)state;
	e.reader->inbox.filter_generation = 1;
	heartbeat(1, 5);
	assert_int_equal(lost_at_the_end(), 0);
}

static void a_deleted_writer_tells_all_readers_its_end(void **state)
{
	(void)state;
	heartbeat(1, 0);
	apus_dp_worker_note_last(p.b.worker, &s->guid, &(struct apus_wire_tally){.end = 6}, p.now);
	assert_int_equal(lost_at_the_end(), 5);
}

static void a_refused_sample_is_lost_with_its_local_writer(void **state)
{
	(void)state;
	s->local = true;
	s->refused = 1;
	assert_int_equal(lost_at_the_end(), 1);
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
		TEST(a_sample_takes_a_forged_jump_back),
		TEST(only_a_plain_sample_for_this_reader_tells_what_is_gone),
		TEST(a_start_that_moves_down_is_followed_by_a_request),
		TEST(a_reader_that_reports_holds_samples_beyond_the_window),
		TEST(a_sample_that_is_too_large_is_not_held),
		TEST(a_sample_that_cannot_be_held_is_reported_as_lost),
		TEST(a_held_sample_forgets_the_writers_filter_result),
		TEST(a_ping_before_the_first_heartbeat_is_ignored),
		TEST(a_report_fits_the_path),
		TEST(little_room_is_told_once_nothing_moves),
		TEST(a_refusal_means_no_room_until_a_take),
		TEST(room_is_told_without_waiting_for_a_ping),
		TEST(one_stall_sets_no_long_wait_for_holes),
		TEST(a_part_that_found_no_room_was_not_late),
		TEST(a_fragmented_sample_of_odd_size_has_no_padding),
		TEST(the_next_request_follows_a_complete_answer),
		TEST(a_stalled_sample_gives_way),
		TEST(a_best_effort_writer_gets_no_further_places),
		TEST(best_effort_losses_count_from_the_first_fragment),
		TEST(a_partial_sample_is_lost_with_its_match),
		TEST(a_filtered_reader_has_not_lost_all_that_was_announced),
		TEST(a_deleted_writer_tells_all_readers_its_end),
		TEST(a_refused_sample_is_lost_with_its_local_writer),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
