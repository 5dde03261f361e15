/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: each of the reader's special cases that needs a forger, another product or an exact order of
 * messages has a test that fails without it. The others have scenes in tests/sim.
 * Method: a matched reader gets submessages and snapshots directly. Its own messages are lost.
 */
#include "control/filter/filter.h"
#include "dataplane/reader/durable/durable.h"
#include "dataplane/reader/internal.h"
#include "tests/dataplane/support/shm_ends.h"
#include "tests/dataplane/support/wire_pair.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static const uint8_t payload[512] = {0, 1, 0, 0, 1};
static struct wire_pair p;
static struct wire_endpoints e;
static struct apus_dp_reader_state *s;
static struct apus_dp_predicate *passes_all, *rejects_all;

static int begin(void **)
{
	const struct wire_options o = {.reliable = true,
				       .keep_all = true,
				       .max_samples = 16,
				       .blob_bytes = 4096,
				       .assembly_max = 4};

	wire_pair_init(&p, 1);
	wire_set(&p, 100, 0, 0);
	wire_endpoints_init(&p, &e, &o);
	wire_match(&p, &e, true, &o);
	wire_run(&p, APUS_NS_PER_MS);
	s = e.reader->matches[0];
	apus_dp_worker_take_turn(p.b.worker);
	return 0;
}

static int end(void **)
{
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

static void one_far_sample_is_not_delivered_from_a_short_history(void **)
{
	s->net.kept = 1;
	heartbeat(1, 0);
	apus_dp_reader_ping(s, &(struct apus_wire_ping){0}, (struct apus_mono){0});
	data(1000000);
	assert_int_equal(delivered(), 0);
	data(1);
	assert_int_equal(delivered(), 1);
}

static void an_overtaken_sample_is_not_both_lost_and_delivered(void **)
{
	s->net.kept = 2;
	heartbeat(1, 0);
	data(4);
	heartbeat(1, 1);
	for (apus_seq seq = 1; seq <= 4; seq++)
		data(seq);
	assert_int_equal(delivered() + lost_on_the_way(e.reader), 4);
}

static void a_gap_of_the_group_takes_no_history_from_a_joiner(void **)
{
	heartbeat(1, 5);
	gap(1, 6, true);
	data(1);
	assert_int_equal(delivered(), 1);
}

static void a_late_heartbeat_has_nothing_delivered_twice(void **)
{
	heartbeat(1, 0);
	gap(1, 200, true);
	data(200);
	heartbeat(1, 10);
	gap(1, 200, true);
	data(200);
	assert_int_equal(delivered(), 1);
}

static void a_heartbeat_ends_the_hole_of_a_forged_gap(void **)
{
	heartbeat(1, 0);
	gap(1, 1000000, false);
	assert_true(apus_dp_window_has_hole(&s->net.window, 6000));
	heartbeat(1, 0);
	p.now = apus_mono_add(p.now, APUS_DP_DENIAL_NS);
	heartbeat(1, 0);
	assert_false(apus_dp_window_has_hole(&s->net.window, 6000));
}

static void a_heartbeat_with_an_old_count_is_ignored(void **)
{
	heartbeat(1, 0);
	apus_dp_reader_heartbeat(s, &(struct apus_wire_heartbeat){e.reader->eid, s->eid, 1, 5},
				 p.now);
	assert_int_equal(s->net.window.highest, 0);
}

static void a_sample_tells_what_is_gone(void **)
{
	s->net.kept = 2;
	/* Only a HEARTBEAT says where the reader's share begins. */
	data(9);
	assert_int_equal(s->net.window.next, 1);
	heartbeat(1, 20);
	data(5);
	data(APUS_DP_SEQ_MAX + 1);
	assert_int_equal(s->net.window.next, 4);
	assert_int_equal(lost_on_the_way(e.reader), 3);
	/* A repair does not make the numbers above it unknown. */
	assert_int_equal(s->net.window.highest, 20);
}

static void only_numbers_that_are_done_with_are_requested_again(void **)
{
	data(1);
	apus_dp_reader_ask_from(e.reader, &s->guid, 0, p.now);
	apus_dp_reader_ask_from(e.reader, &s->guid, 3, p.now);
	assert_int_equal(s->net.window.next, 2);
	apus_dp_reader_ask_from(e.reader, &s->guid, 1, p.now);
	assert_int_equal(s->net.window.next, 1);
}

static void going_back_loses_nothing_from_before_the_match(void **)
{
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
static void a_heartbeat_shows_that_a_last_fragment_is_lost(void **)
{
	s->peer = apus_wire_peer_of(APUS_WIRE_VENDOR_FASTDDS, 0, 0);
	assert_int_equal(requests_after_a_heartbeat(1), 0);
	s->peer = apus_wire_peer_of(APUS_WIRE_VENDOR_CYCLONE, 0, 0);
	assert_int_equal(requests_after_a_heartbeat(2), 1);
}

/* Fast DDS sends a whole sample again for each request. */
static void whole_samples_are_requested_rarely_beside_fragments(void **)
{
	first_fragment(1);
	heartbeat(1, 2);
	apus_dp_reader_send_ack(s, p.now);
	apus_dp_reader_send_ack(s, apus_mono_add(p.now, 10 * APUS_NS_PER_MS));
	assert_int_equal(s->net.asked.ns, p.now.ns);
}

static void a_sample_takes_a_forged_jump_back(void **)
{
	heartbeat(1, 0);
	gap(1, 1000000, true);
	data(1);
	assert_int_equal(delivered(), 1);
}

static void only_a_plain_sample_for_this_reader_tells_what_is_gone(void **)
{
	const struct apus_wire_data for_all = {.seq = 3, .payload = payload, .payload_bytes = 12};
	struct apus_wire_data with_qos = for_all;

	with_qos.reader = e.reader->eid;
	with_qos.qos.list = payload;
	s->net.kept = 1;
	heartbeat(1, 0);
	apus_dp_reader_data(s, &for_all, &(struct apus_dp_origin){0}, p.now);
	apus_dp_reader_data(s, &with_qos, &(struct apus_dp_origin){0}, p.now);
	assert_int_equal(s->net.window.next, 1);
}

static void a_start_that_moves_down_is_followed_by_a_request(void **)
{
	apus_dp_window_init(&s->net.window, &e.reader->held.range_pool, true, APUS_DP_FROM_MATCH);
	heartbeat(1, 10);
	apus_dp_wheel_cancel(&p.b.worker->wheel, &s->net.timer);
	data(8);
	assert_true(apus_dp_timer_armed(&s->net.timer));
}

/* ---- held samples --------------------------------------------------------------------------- */

static void ping(bool is_sole)
{
	apus_dp_reader_ping(s, &(struct apus_wire_ping){.is_sole = is_sole}, p.now);
}

static void a_reader_that_reports_holds_samples_beyond_the_window(void **)
{
	heartbeat(1, 0);
	data(5000);
	assert_int_equal(e.reader->held.count, 0);
	ping(false);
	data(5000);
	assert_int_equal(e.reader->held.count, 1);
}

/* It would overrun a slot of a fixed pool. */
static void a_sample_that_is_too_large_is_not_held(void **)
{
	static const uint8_t large[60000] = {0, 1};
	const struct apus_wire_data d = {
		.seq = 2, .payload = large, .payload_bytes = sizeof(large)};

	apus_dp_reader_data(s, &d, &(struct apus_dp_origin){0}, p.now);
	assert_int_equal(e.reader->held.count, 0);
}

static void a_sample_that_cannot_be_held_is_reported_as_lost(void **)
{
	uint32_t kept_bytes;

	for (apus_seq seq = 2; apus_dp_reader_may_hold(s); seq++)
		data(seq);
	kept_bytes = s->net.reports.kept_bytes;
	data(100);
	assert_int_equal(s->net.reports.kept_bytes, kept_bytes);
}

static void a_sample_that_is_not_held_is_requested(void **)
{
	const apus_seq far = 2 * APUS_DP_WINDOW_NUMBERS;
	apus_seq seq = 2;

	s->net.reports.is_on = false;
	data(far); /* nothing else hints at a hole, so this one is probably forged */
	assert_false(apus_dp_window_has_missing(&s->net.window));
	while (apus_dp_reader_may_hold(s))
		data(seq++);
	data(seq);
	assert_int_equal(s->net.window.highest, seq);
	data(far);
	assert_int_equal(s->net.window.highest, far);
}

static void a_held_sample_forgets_the_writers_filter_result(void **)
{
	const struct apus_dp_held *held;

	apus_dp_reader_hold_back(s,
				 &(struct apus_dp_arrival){.seq = 2,
							   .slot_ref = APUS_DP_NONE,
							   .filter_word = APUS_DP_FILTER_PASSED});
	held = (const struct apus_dp_held *)s->net.window.ahead.first->held_first;
	assert_int_equal(held->arrival.filter_word, APUS_DP_FILTER_UNKNOWN);
}

/* ---- reports -------------------------------------------------------------------------------- */

static struct apus_wire_acknack report(void)
{
	static uint8_t ranges[APUS_WIRE_RANGES_MAX * APUS_WIRE_RANGE_BYTES];
	struct apus_wire_acknack a = {.set.base = s->net.window.next};

	apus_dp_reader_report(s, &a, ranges, p.now);
	return a;
}

static void a_ping_before_the_first_heartbeat_is_ignored(void **)
{
	ping(false);
	assert_false(s->net.reports.is_on);
}

static void a_report_fits_the_path(void **)
{
	struct apus_dp_path_mtu *mtu = &p.b.worker->out.mtu;
	const uint32_t head_bytes = mtu->head_bytes;

	heartbeat(1, 0);
	for (apus_seq seq = 2; seq <= 12; seq += 2)
		data(seq);
	mtu->head_bytes = apus_dp_path_bytes(mtu, &s->net.addr) - APUS_DP_ACKNACK_BYTES -
			  APUS_WIRE_REPORT_BYTES - 3 * APUS_WIRE_RANGE_BYTES;
	assert_int_equal(report().report.range_count, 3);
	mtu->head_bytes = head_bytes;
}

/* An application may wait for more samples before it takes any. */
static void little_room_is_told_once_nothing_moves(void **)
{
	for (apus_seq seq = 1; seq <= 15; seq++)
		data(seq);
	assert_int_equal(report().room, 0);
	p.now.ns += APUS_NS_PER_MS - 1;
	assert_int_equal(report().room, 0);
	p.now.ns++;
	assert_int_equal(report().room, 1);
}

/* The limit of instances refuses a sample though the history has room. Another writer's sample may stay
 * refused after the take. */
static void a_refusal_means_no_room_until_a_take(void **)
{
	heartbeat(1, 1);
	ping(false);
	apus_dp_window_refuse(&s->net.window, 1);
	e.reader->room.any_refused = true;
	assert_int_equal(report().room, 0);
	apus_dp_reader_ask_again(e.reader, false, p.now);
	assert_false(s->net.reports.is_full);
}

static void room_is_told_without_waiting_for_a_ping(void **)
{
	heartbeat(1, 5);
	ping(true);
	report();
	s->net.reports.is_full = e.reader->room.any_refused = true;
	apus_dp_reader_ask_again(e.reader, false, p.now);
	assert_false(s->net.reports.is_full);
}

static void copy_after(int64_t ns)
{
	apus_dp_reader_note_watched(s, true, 1, 1, apus_mono_add(p.now, ns));
}

static void one_stall_sets_no_long_wait_for_holes(void **)
{
	heartbeat(1, 1);
	report();
	copy_after(30 * APUS_NS_PER_MS);
	copy_after(30 * APUS_NS_PER_MS);
	assert_in_range(s->net.reports.reordering.wait_ns, 1, 2 * APUS_NS_PER_MS);
}

static void a_copy_by_multicast_was_not_late(void **)
{
	heartbeat(1, 1);
	report();
	copy_after(APUS_NS_PER_MS);
	apus_dp_reader_note_watched(s, false, 1, 1, apus_mono_add(p.now, 2 * APUS_NS_PER_MS));
	assert_int_equal(s->net.reports.reordering.wait_ns, 0);
}

static void a_part_that_found_no_room_was_not_late(void **)
{
	heartbeat(1, 1);
	report();
	copy_after(APUS_NS_PER_MS);
	report();
	copy_after(2 * APUS_NS_PER_MS);
	assert_int_equal(s->net.reports.reordering.wait_ns, 0);
}

/* ---- reassembly ----------------------------------------------------------------------------- */

static void make_best_effort(void)
{
	s->reliable = false;
	apus_dp_window_init(&s->net.window, &e.reader->held.range_pool, false, APUS_DP_FROM_MATCH);
}

/* Fast DDS 3 declares padding that it leaves out. */
static void a_fragmented_sample_of_odd_size_has_no_padding(void **)
{
	static const uint8_t padded[sizeof(payload)] = {0, 1, 0, 3};

	fragment(1, 1, 2 * sizeof(payload) + 1, padded);
	assert_int_equal(s->net.assemblies->slot->payload[3], 0);
}

static void the_next_request_follows_a_complete_answer(void **)
{
	fragment(1, 2, 4 * sizeof(payload), payload);
	apus_dp_reader_send_ack(s, p.now);
	assert_false(s->net.ack_queued);
	fragment(1, 1, 4 * sizeof(payload), payload);
	assert_true(s->net.ack_queued);
}

static void a_stalled_sample_gives_way(void **)
{
	const apus_seq last = e.reader->held.assembly_capacity + 1;
	int64_t patience_ns;

	for (apus_seq seq = 1; seq <= last; seq++)
		first_fragment(seq);
	assert_true(s->net.lacks_place);
	p.now = apus_mono_add(p.now, APUS_DP_STALE_NS);
	first_fragment(last);
	assert_false(s->net.lacks_place);
	patience_ns = e.reader->held.patience_ns;
	fragment(last, 2, 2 * sizeof(payload), payload);
	assert_true(e.reader->held.patience_ns < patience_ns);
}

static void a_best_effort_writer_gets_no_further_places(void **)
{
	make_best_effort();
	for (apus_seq seq = 1; seq <= 8; seq++)
		first_fragment(seq);
	assert_int_equal(s->net.assembly_count, 4);
}

/* ---- losses --------------------------------------------------------------------------------- */

static void best_effort_losses_count_from_the_first_fragment(void **)
{
	make_best_effort();
	first_fragment(5);
	data(7);
	assert_int_equal(lost_on_the_way(e.reader), 2);
}

static uint64_t lost_at_the_end(void)
{
	apus_dp_reader_count_outstanding(s, &(struct apus_dp_ended_match){0});
	return lost_on_the_way(e.reader);
}

static void a_partial_sample_is_lost_with_its_match(void **)
{
	heartbeat(1, 0);
	first_fragment(3);
	assert_int_equal(lost_at_the_end(), 3);
}

static void a_filtered_reader_has_not_lost_all_that_was_announced(void **)
{
	e.reader->inbox.filter_generation = 1;
	heartbeat(1, 5);
	assert_int_equal(lost_at_the_end(), 0);
}

static void a_deleted_writer_tells_all_readers_its_end(void **)
{
	heartbeat(1, 0);
	apus_dp_worker_note_last(p.b.worker, &s->guid, &(struct apus_wire_tally){.end = 6}, p.now);
	assert_int_equal(lost_at_the_end(), 5);
}

static void a_refused_sample_is_lost_with_its_local_writer(void **)
{
	s->local = true;
	s->refused = 1;
	assert_int_equal(lost_at_the_end(), 1);
}

/* ---- other readers and snapshots ------------------------------------------------------------ */

static void adopt(void)
{
	uint64_t retired;

	e.reader_snapshot->generation++;
	apus_dp_worker_end_turn(p.b.worker);
	apus_dp_reader_publish(&p.epoch, &e.reader->port, e.reader_snapshot, &retired);
	apus_dp_worker_take_turn(p.b.worker);
	apus_dp_worker_poll(p.b.worker, p.now);
	s = e.reader->matches[0];
}

static void replace_reader(const struct apus_dp_reader_config *config)
{
	apus_dp_worker_remove_reader(p.b.worker, e.reader);
	apus_dp_reader_destroy(e.reader);
	assert_int_equal(apus_dp_reader_create(p.b.worker, config, &e.reader), 0);
	assert_int_equal(apus_dp_worker_add_reader(p.b.worker, e.reader), 0);
}

/* Replaces the reader by one of another configuration, with the same matches. */
static void renew_reader(const struct apus_dp_reader_config *config)
{
	replace_reader(config);
	adopt();
}

static void match_second_writer(void)
{
	struct apus_dp_reader_snapshot *two = calloc(1, sizeof(*two) + 2 * sizeof(two->match[0]));
	struct apus_dp_reader_snapshot *one = e.reader_snapshot;

	assert_non_null(two);
	two->generation = one->generation;
	two->match_count = 2;
	two->match[0] = two->match[1] = one->match[0];
	two->match[1].guid.bytes[14]++;
	two->match[1].match_id++;
	two->match[1].shm = NULL;
	e.reader_snapshot = two;
	adopt();
	free(one);
}

/* All samples have the key 1. The signature of every filter is 0. */
static void set_filter(const struct apus_dp_predicate *filter)
{
	e.reader_snapshot->filter = filter;
	e.reader_snapshot->filter_generation++;
	e.reader_snapshot->match[0].sends_tallies = filter != NULL;
	adopt();
}

static void run(int64_t ms)
{
	apus_dp_worker_end_turn(p.b.worker);
	wire_run(&p, ms * APUS_NS_PER_MS);
	apus_dp_worker_take_turn(p.b.worker);
}

/* Takes one sample, which must be there. */
static struct apus_sample_info take(void)
{
	struct apus_sample_info info;
	struct apus_sample sample;

	assert_int_equal(apus_dp_reader_access_where(e.reader, NULL, NULL, true, p.now, &sample, 1),
			 1);
	info = sample.info;
	assert_int_equal(apus_dp_loan_return(e.reader, &sample), 0);
	return info;
}

/* Nothing asserts such a writer to the readers of its own participant. */
static void an_automatic_writer_of_this_participant_outlives_its_lease(void **)
{
	e.reader_snapshot->match[0].local = true;
	e.reader_snapshot->match[0].liveliness = APUS_AUTOMATIC;
	e.reader_snapshot->match[0].lease_ns = 10 * APUS_NS_PER_MS;
	adopt();
	data(1);
	run(100);
	assert_int_equal(take().instance_state, APUS_STATE_ALIVE);
}

/* A record without a history reads as KEEP_LAST 1, although its writer may keep all. */
static void a_store_replaces_no_sample_of_another_vendor(void **)
{
	struct apus_dp_reader_state feed = {.reader = e.reader, .durable.is_feed = true};
	struct apus_dp_marks stored = {.related_seq = apus_wire_original_pack(5, APUS_FEED_VALUE)};
	struct apus_dp_latest *latest;

	e.reader_snapshot->match[0].depth = 1;
	e.reader_snapshot->match[0].peer =
		(struct apus_wire_peer){.vendor = APUS_WIRE_VENDOR_FASTDDS};
	match_second_writer();
	s = e.reader->matches[1];
	stored.related_writer = s->guid;
	e.reader->config.transient_local = true;
	assert_int_equal(apus_dp_latest_init(e.reader), 0);
	assert_non_null(latest = apus_dp_latest_find(e.reader, payload, 4));
	apus_dp_latest_note(latest, &feed, &(struct apus_dp_arrival){.marks = &stored}, false);
	assert_true(apus_dp_latest_wants(latest, s, &(struct apus_dp_arrival){.seq = 3}, NULL));
}

static void a_partial_sample_meets_the_new_filter(void **)
{
	set_filter(passes_all);
	first_fragment(1);
	s->net.assemblies->sample.arrival.filter_word = APUS_DP_FILTER_PASSED; /* says the writer */
	set_filter(rejects_all);
	fragment(1, 2, 2 * sizeof(payload), payload);
	assert_int_equal(s->net.window.next, 2);
	assert_int_equal(delivered(), 0);
}

static void a_writer_that_becomes_the_strongest_shows_its_last_value(void **)
{
	struct apus_dp_reader_config config = e.reader->config;

	config.inbox.exclusive = config.inbox.last_value = true;
	config.inbox.history.keep_all = false;
	config.inbox.history.depth = 1;
	e.reader_snapshot->match[0].strength = 2;
	renew_reader(&config);
	match_second_writer();
	e.reader_snapshot->match[1].strength = 1;
	adopt();
	data(1);
	s = e.reader->matches[1];
	data(1);
	data(2);
	assert_int_equal(take().seq, 1);
	e.reader_snapshot->match[1].strength = 3;
	adopt();
	run(1);
	assert_int_equal(take().seq, 2);
}

/* The writer applies its snapshot first. No time passes, so no reminder repeats the offer. */
static void a_new_local_writer_is_asked_for_its_history(void **)
{
	const struct wire_options o = {
		.reliable = true, .transient_local = true, .depth = 1, .max_samples = 4};
	struct apus_dp_worker *unused;
	uint64_t retired;

	wire_pair_init(&p, 1);
	unused = p.b.worker;
	p.b.worker = p.a.worker;
	p.b.prefix = p.a.prefix;
	wire_endpoints_init(&p, &e, &o);
	assert_int_equal(wire_write(&p, &e, "RED", 1, APUS_ALIVE), 0);
	e.writer_snapshot =
		calloc(1, sizeof(*e.writer_snapshot) + sizeof(struct apus_dp_reader_match));
	e.reader_snapshot =
		calloc(1, sizeof(*e.reader_snapshot) + sizeof(struct apus_dp_writer_match));
	e.writer_snapshot->generation = e.writer_snapshot->match_count = 1;
	e.reader_snapshot->generation = e.reader_snapshot->match_count = 1;
	e.writer_snapshot->match[0] = (struct apus_dp_reader_match){.guid = e.reader->config.guid,
								    .match_id = 1,
								    .reliable = true,
								    .transient_local = true,
								    .local = true};
	e.reader_snapshot->match[0] =
		(struct apus_dp_writer_match){.guid = e.writer->config.guid,
					      .match_id = 1,
					      .reliable = true,
					      .transient_local = true,
					      .local = true,
					      .lease_ns = APUS_INFINITE_NS,
					      .lifespan_ns = APUS_INFINITE_NS};
	apus_dp_writer_publish(&p.epoch, &e.writer->port, e.writer_snapshot, &retired);
	wire_run(&p, 500 * APUS_NS_PER_MS);
	assert_int_equal(delivered(), 0);
	apus_dp_reader_publish(&p.epoch, &e.reader->port, e.reader_snapshot, &retired);
	apus_dp_worker_take_turn(p.a.worker);
	apus_dp_worker_poll(p.a.worker, p.now);
	apus_dp_worker_end_turn(p.a.worker);
	assert_int_equal(delivered(), 1);
	wire_endpoints_fini(&p, &e);
	p.b.worker = unused;
	wire_pair_fini(&p);
}

/* The set of the first writer waits until the second one has shown that it has no part in it. */
static void a_ring_goes_on_behind_a_set_that_has_waited(void **)
{
	static alignas(4096) uint8_t cells[65536], page[65536];
	static struct apus_dp_publisher publisher = {
		.eid = {0x108}, .access_scope = APUS_SCOPE_GROUP, .coherent_access = true};
	static struct apus_dp_subscriber subscriber = {
		.access_scope = APUS_SCOPE_GROUP, .coherent_access = true, .stamp = 1};
	static struct apus_dp_shm_out out;
	static struct apus_dp_shm_in in;
	static struct shm_ready ready;
	static struct apus_dp_log log;
	const struct apus_dp_shm_terms terms = {16, 88, 12, 6};
	const struct wire_options o = {.reliable = true,
				       .keep_all = true,
				       .coherent = true,
				       .max_samples = 16,
				       .lent_slots = 12,
				       .publisher = &publisher,
				       .shm_out = &out,
				       .shm_in = &in};
	struct apus_dp_reader_config config;

	wire_pair_init(&p, 1);
	wire_endpoints_init(&p, &e, &o);
	assert_int_equal(apus_dp_log_init(&log, &terms, cells, &e.writer->cache), 0);
	assert_int_equal(shm_connect(&log, &terms, page, &ready, &out, &in), 0);
	config = e.reader->config;
	config.subscriber = &subscriber;
	apus_dp_worker_take_turn(p.b.worker);
	replace_reader(&config);
	apus_dp_worker_end_turn(p.b.worker);
	wire_match(&p, &e, true, &o);
	apus_dp_worker_take_turn(p.b.worker);
	match_second_writer();

	apus_dp_worker_take_turn(p.a.worker);
	assert_int_equal(apus_dp_publisher_begin(&publisher), 0);
	apus_dp_worker_end_turn(p.a.worker);
	assert_int_equal(wire_write(&p, &e, "RED", 1, APUS_ALIVE), 0);
	apus_dp_worker_take_turn(p.a.worker);
	assert_int_equal(apus_dp_publisher_end(&publisher, (struct apus_wall){5}, p.now), 0);
	apus_dp_worker_end_turn(p.a.worker);
	assert_int_equal(wire_write(&p, &e, "RED", 2, APUS_ALIVE), 0);
	run(1);
	assert_true(s->shm->is_stalled);

	apus_dp_group_passed(e.reader->matches[1], &(struct apus_dp_marks){.group_seq = 9}, p.now);
	run(1);
	assert_int_equal(take().seq, 1);
	assert_int_equal(take().seq, 3);
}

static void a_sample_without_a_source_time_is_as_new_as_its_arrival(void **)
{
	const struct apus_wire_data d = {.seq = 2, .payload = payload, .payload_bytes = 12};
	struct apus_dp_reader_config config = e.reader->config;

	config.inbox.history.by_source = true;
	renew_reader(&config);
	data(1);
	assert_int_equal(take().seq, 1);
	apus_dp_reader_data(s, &d, &(struct apus_dp_origin){.timestamp = APUS_WALL_NONE}, p.now);
	assert_int_equal(take().seq, 2);
}

static void discard(void *, const struct apus_dp_sink_sample *, struct apus_mono)
{
}

/* The writer has written 1 and 2 before the match, and skips all but 5 and 8. */
static void another_vendor_skips_what_it_has_lost(void **)
{
	struct apus_wire_gap skipped = {.reader = e.reader->eid, .start = 1, .set.base = 5};

	s->peer = (struct apus_wire_peer){.vendor = APUS_WIRE_VENDOR_CYCLONE};
	apus_dp_tally_expect(s, false, false);
	s->net.window.heartbeat_seen = false;
	heartbeat(1, 2);
	(void)apus_wire_seqset_add(&skipped.set, 6);
	(void)apus_wire_seqset_add(&skipped.set, 7);
	apus_dp_reader_gap(s, &skipped, p.now);
	data(5);
	data(8);
	assert_int_equal(delivered(), 2);
	assert_int_equal(lost_on_the_way(e.reader), 4);
	apus_dp_tally_refilter(s);
	gap(9, 11, false);
	assert_int_equal(s->net.window.next, 11);
	assert_int_equal(lost_on_the_way(e.reader), 4);
}

/* A writer of discovery replaces its records, and the reader needs only the latest. */
static void a_reader_of_discovery_loses_nothing_by_a_gap(void **)
{
	const struct apus_wire_gap gone = {.start = 1, .set.base = 3, .has_filtered_count = true};
	struct apus_dp_reader_config config = e.reader->config;

	config.sink = discard;
	renew_reader(&config);
	heartbeat(1, 2);
	apus_dp_reader_gap(s, &gone, p.now);
	assert_int_equal(s->net.window.next, 3);
	assert_int_equal(lost_on_the_way(e.reader), 0);
}

/* ---- requests ------------------------------------------------------------------------------- */

static void a_request_is_not_repeated_within_the_back_off(void **)
{
	const struct apus_counter *requests = &e.reader->counters.acknacks_sent;
	uint64_t before;

	run(1000); /* the greetings become rare */
	p.b.worker->wheel.backoff_ns = 100 * APUS_NS_PER_MS;
	heartbeat(1, 1);
	run(2);
	before = apus_counter_get(requests);
	run(80);
	assert_int_equal(apus_counter_get(requests), before);
	run(40);
	assert_int_equal(apus_counter_get(requests), before + 1);
}

/* The writer would free a sample that a store has not written to its file yet. */
static void an_uncommitted_sample_is_not_acknowledged(void **)
{
	struct apus_dp_reader_config config = e.reader->config;
	const struct wire_datagram *d = &p.b_to_a.ring[p.b_to_a.tail % WIRE_DATAGRAMS];
	struct apus_wire_submessage sub;
	struct apus_wire_message message;

	config.sink = discard;
	renew_reader(&config);
	heartbeat(1, 0);
	data(1);
	e.reader->defers_acks = true;
	data(2);
	apus_dp_out_flush(&p.b.worker->out);
	wire_set(&p, 0, 0, 0);
	apus_dp_reader_send_ack(s, p.now);
	apus_dp_out_flush(&p.b.worker->out);
	assert_int_equal(apus_wire_open(&message, d->bytes, d->length), APUS_WIRE_ACCEPT);
	do
		assert_int_equal(apus_wire_next(&message, &sub), APUS_WIRE_ACCEPT);
	while (sub.id != APUS_WIRE_ACKNACK);
	assert_int_equal(s->net.window.next, 3);
	assert_int_equal(sub.acknack.set.base, 2);
}

/* ---- large samples -------------------------------------------------------------------------- */

static void accept_large_samples(void)
{
	struct apus_dp_reader_config config = e.reader->config;

	config.payload_bytes_max = 1 << 20;
	config.grows |= APUS_GROWS_SAMPLE_BYTES;
	renew_reader(&config);
}

/* Each of the two samples lacks 150 KiB. */
static void requests_for_fragments_share_one_budget(void **)
{
	accept_large_samples();
	fragment(1, 301, 301 * sizeof(payload), payload);
	fragment(2, 301, 301 * sizeof(payload), payload);
	apus_dp_reader_send_nack_frags(s, p.now);
	assert_int_equal(s->net.assembly_count, 2);
	assert_int_equal(apus_counter_get(&e.reader->counters.nack_frags_sent), 1);
}

/* Sends a sample of 500 KiB, its last fragment first. */
static void last_fragment_first(apus_seq seq)
{
	for (uint32_t i = 0; i < 1000; i++)
		fragment(seq, i ? i : 1000, 1000 * sizeof(payload), payload);
}

static void a_complete_sample_earns_its_writer_room_for_the_next(void **)
{
	accept_large_samples();
	last_fragment_first(1);
	assert_int_equal(delivered(), 0);
	fragment(1, 1000, 1000 * sizeof(payload), payload);
	last_fragment_first(2);
	assert_int_equal(delivered(), 2);
}

static void a_writer_without_a_place_takes_one_from_another(void **)
{
	match_second_writer();
	for (apus_seq seq = 1; !s->net.lacks_place; seq++)
		first_fragment(seq);
	s = e.reader->matches[1];
	first_fragment(1);
	assert_int_equal(s->net.assembly_count, 1);
	assert_int_equal(e.reader->matches[0]->net.assemblies->seq, 1);
}

/* ---- tallies -------------------------------------------------------------------------------- */

/* A tally of a writer that applies the reader's filter. `first` is where its match began, or 0. */
static void tally(apus_seq first, apus_seq behind, int64_t passed)
{
	apus_dp_reader_tally(
		s,
		&(struct apus_wire_tally){
			.first = first, .end = behind, .passed = passed, .applied_from = 1},
		p.now);
}

static void data_for_all(apus_seq seq)
{
	const struct apus_wire_data d = {.seq = seq, .payload = payload, .payload_bytes = 12};

	apus_dp_reader_data(s, &d, &(struct apus_dp_origin){0}, p.now);
}

static void filtered_gap(apus_seq first, apus_seq behind)
{
	const struct apus_wire_gap g = {.reader = e.reader->eid,
					.start = first,
					.set.base = behind,
					.has_filtered_count = true,
					.filtered_count = behind - first};

	apus_dp_reader_gap(s, &g, p.now);
}

/* The writer's count includes the whole history, whatever the filter says of it. */
static void a_filter_that_is_set_within_the_history_loses_nothing(void **)
{
	e.reader_snapshot->match[0].transient_local = true;
	heartbeat(1, 5);
	data(1);
	set_filter(rejects_all);
	filtered_gap(2, 6);
	tally(0, 6, 5);
	assert_int_equal(s->net.tallies.reached.end, 6);
	assert_int_equal(lost_on_the_way(e.reader), 0);
}

static void samples_from_before_the_filter_are_not_lost(void **)
{
	e.reader_snapshot->match[0].transient_local = true;
	heartbeat(1, 0);
	data(1);
	set_filter(passes_all);
	data(2);
	tally(1, 3, 2);
	assert_int_equal(s->net.tallies.reached.end, 3);
	assert_int_equal(lost_on_the_way(e.reader), 0);
}

static void a_filter_that_the_writer_never_saw_holds_back_no_loss(void **)
{
	heartbeat(1, 0);
	set_filter(passes_all);
	set_filter(NULL);
	heartbeat(3, 3);
	assert_int_equal(lost_on_the_way(e.reader), 2);
}

/* The writer sees only the first filter, and counts the sample that the second one rejects. */
static void a_filter_that_returns_has_not_lost_what_another_rejected(void **)
{
	heartbeat(1, 0);
	set_filter(passes_all);
	set_filter(rejects_all);
	data_for_all(1);
	set_filter(passes_all);
	tally(0, 2, 1);
	assert_int_equal(s->net.tallies.reached.end, 2);
	assert_int_equal(lost_on_the_way(e.reader), 0);
}

static void a_waiting_tally_does_not_count_what_a_new_filter_rejects(void **)
{
	heartbeat(1, 0);
	set_filter(passes_all);
	tally(0, 2, 1);
	set_filter(rejects_all);
	data_for_all(1);
	assert_int_equal(s->net.tallies.reached.end, 2);
	assert_int_equal(lost_on_the_way(e.reader), 0);
}

/* Samples 5 and 6 are for other readers at the address. The writer's match begins at 7. */
static void overhear_two_samples(void)
{
	make_best_effort();
	set_filter(passes_all);
	data_for_all(5);
	data_for_all(6);
}

/* The filter has rejected 7 and 8, and their GAP is lost. */
static void the_count_begins_behind_overheard_samples(void **)
{
	overhear_two_samples();
	tally(7, 10, 7);
	data_for_all(9);
	assert_int_equal(s->net.tallies.reached.end, 10);
	assert_int_equal(lost_on_the_way(e.reader), 0);
}

static void overheard_samples_make_up_for_no_loss(void **)
{
	overhear_two_samples();
	data_for_all(7);
	data_for_all(10);
	tally(7, 11, 10);
	assert_int_equal(lost_on_the_way(e.reader), 2);
}

/* The writer's count includes the replies to other clients. */
static void a_client_ignores_the_tallies_of_a_filter(void **)
{
	static struct apus_dp_addressees client;

	e.reader->inbox.addressees = &client;
	heartbeat(1, 0);
	tally(1, 1, 0);
	filtered_gap(1, 6);
	tally(1, 6, 5);
	e.reader->inbox.addressees = NULL;
	assert_int_equal(lost_on_the_way(e.reader), 0);
}

static int compile_filters(void **)
{
	return apus_ctl_filter_compile(&apus_blob_type, "kid = 1", NULL, 0, NULL, &passes_all,
				       NULL) ||
	       apus_ctl_filter_compile(&apus_blob_type, "kid = 2", NULL, 0, NULL, &rejects_all,
				       NULL);
}

static int free_filters(void **)
{
	apus_ctl_filter_free(passes_all);
	apus_ctl_filter_free(rejects_all);
	return 0;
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
		TEST(a_sample_that_is_not_held_is_requested),
		TEST(a_held_sample_forgets_the_writers_filter_result),
		TEST(a_ping_before_the_first_heartbeat_is_ignored),
		TEST(a_report_fits_the_path),
		TEST(little_room_is_told_once_nothing_moves),
		TEST(a_refusal_means_no_room_until_a_take),
		TEST(room_is_told_without_waiting_for_a_ping),
		TEST(one_stall_sets_no_long_wait_for_holes),
		TEST(a_copy_by_multicast_was_not_late),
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
		TEST(an_automatic_writer_of_this_participant_outlives_its_lease),
		TEST(a_store_replaces_no_sample_of_another_vendor),
		TEST(a_partial_sample_meets_the_new_filter),
		TEST(a_writer_that_becomes_the_strongest_shows_its_last_value),
		cmocka_unit_test(a_new_local_writer_is_asked_for_its_history),
		cmocka_unit_test_teardown(a_ring_goes_on_behind_a_set_that_has_waited, end),
		TEST(a_sample_without_a_source_time_is_as_new_as_its_arrival),
		TEST(another_vendor_skips_what_it_has_lost),
		TEST(a_reader_of_discovery_loses_nothing_by_a_gap),
		TEST(a_request_is_not_repeated_within_the_back_off),
		TEST(an_uncommitted_sample_is_not_acknowledged),
		TEST(requests_for_fragments_share_one_budget),
		TEST(a_complete_sample_earns_its_writer_room_for_the_next),
		TEST(a_writer_without_a_place_takes_one_from_another),
		TEST(a_filter_that_is_set_within_the_history_loses_nothing),
		TEST(samples_from_before_the_filter_are_not_lost),
		TEST(a_filter_that_the_writer_never_saw_holds_back_no_loss),
		TEST(a_filter_that_returns_has_not_lost_what_another_rejected),
		TEST(a_waiting_tally_does_not_count_what_a_new_filter_rejects),
		TEST(the_count_begins_behind_overheard_samples),
		TEST(overheard_samples_make_up_for_no_loss),
		TEST(a_client_ignores_the_tallies_of_a_filter),
	};

	return cmocka_run_group_tests(tests, compile_filters, free_filters);
}
