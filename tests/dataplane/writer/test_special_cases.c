/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: each of the writer's special cases that needs an exact order of matches and writes has a test
 * that fails without it. The others have scenes in tests/sim.
 * Method: a writer sends to readers that exist only in its snapshot (fan.h), and the test looks at
 * the submessages. Reader 1 wants a negative x, and all other filters reject it.
 */
#include "dataplane/writer/internal.h"
#include "tests/dataplane/support/fan.h"
#include "wire/plist/plist.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define MS APUS_NS_PER_MS
/* Addresses, as fan.h numbers them. */
#define GROUP     0xff0001
#define ELSEWHERE 9

struct sent {
	uint32_t address;
	uint64_t datagram;
	struct apus_wire_submessage sub; /* its pointers are no longer valid */
};

static struct fan fan;
static struct sent sent[256];
static uint32_t sent_count;
static uint64_t datagram_count;

/* The next submessage of a kind behind `m`, or the first one if `m` is NULL. */
static const struct sent *next_sent(const struct sent *m, uint8_t kind)
{
	for (m = m ? m + 1 : sent; m < sent + sent_count; m++)
		if (m->sub.id == kind)
			return m;
	return NULL;
}

static void hear(struct fan *, uint32_t address, const uint8_t *bytes, uint32_t length)
{
	struct apus_wire_submessage sub;
	struct apus_wire_message message;

	datagram_count++;
	assert_int_equal(apus_wire_open(&message, bytes, length), APUS_WIRE_ACCEPT);
	while (apus_wire_next(&message, &sub) == APUS_WIRE_ACCEPT) {
		assert_true(sent_count < APUS_ARRAY_LENGTH(sent));
		sent[sent_count++] = (struct sent){address, datagram_count, sub};
	}
}

static uint32_t count_sent(uint8_t kind, uint32_t address)
{
	uint32_t count = 0;

	for (const struct sent *m = NULL; (m = next_sent(m, kind));)
		count += m->address == address;
	return count;
}

static const char *no_filter(void *, uint32_t, char[128])
{
	return NULL;
}

static const char *by_sign(void *, uint32_t reader, char[128])
{
	return reader == 1 ? "x < 0" : "x > 0";
}

static void begin(uint32_t count, fan_expression_fn *filter, struct fan_options options)
{
	options.max_samples = 16;
	fan_init(&fan, count, filter, NULL, &options);
	fan.hear = hear;
	sent_count = 0;
}

static int end(void **)
{
	fan_fini(&fan);
	return 0;
}

/* The writer applies the changed snapshot. No time passes. */
static void adopt(void)
{
	uint64_t retired;

	fan.snapshot->generation++;
	apus_dp_writer_publish(&fan.epoch, &fan.writer->port, fan.snapshot, &retired);
	apus_dp_worker_take_turn(fan.worker);
	apus_dp_worker_poll(fan.worker, fan.now);
	apus_dp_worker_end_turn(fan.worker);
}

static struct apus_dp_addr elsewhere(void)
{
	return apus_dp_addr_v4((const uint8_t[]){127, 0, 0, ELSEWHERE}, 7400);
}

/* The readers of this group share their GAPs. */
static void form_group(void)
{
	for (uint32_t i = 0; i < fan.count; i++) {
		fan.snapshot->match[i].peer.features = APUS_WIRE_FEATURES_BASIC;
		fan.snapshot->match[i].multicast =
			apus_dp_addr_v4((const uint8_t[]){239, 255, 0, 1}, 7401);
	}
	adopt();
}

/* The reader matches anew, and wants the history. */
static void join_late(uint32_t reader)
{
	fan.snapshot->match[reader].match_id += fan.count;
	fan.snapshot->match[reader].transient_local = true;
	adopt();
}

static void write_x(int32_t x)
{
	assert_int_equal(fan_write(&fan, "RED", x), 0);
}

/* Replaces the writer by one of another configuration, whose readers have answered. */
static void renew_writer(const struct apus_dp_writer_config *config)
{
	apus_dp_worker_take_turn(fan.worker);
	apus_dp_worker_remove_writer(fan.worker, fan.writer);
	apus_dp_worker_end_turn(fan.worker);
	apus_dp_writer_destroy(fan.writer);
	assert_int_equal(apus_dp_writer_create(fan.worker, config, &fan.writer), 0);
	apus_dp_worker_take_turn(fan.worker);
	assert_int_equal(apus_dp_worker_add_writer(fan.worker, fan.writer), 0);
	apus_dp_worker_end_turn(fan.worker);
	adopt();
	for (uint32_t i = 0; i < fan.count; i++)
		fan_ack(&fan, i, 0, 0, 1);
	sent_count = 0;
}

static void write_bytes(const uint8_t *payload, uint32_t bytes, const struct apus_dp_marks *marks)
{
	static const uint8_t key[16];
	const struct apus_dp_write change = {
		.payload_bytes = bytes, .key = key, .key_bytes = sizeof(key), .marks = marks};
	uint32_t slot;

	apus_dp_worker_take_turn(fan.worker);
	slot = apus_dp_cache_acquire(&fan.writer->cache, bytes);
	memcpy(apus_dp_cache_payload(&fan.writer->cache, slot), payload, bytes);
	assert_int_equal(apus_dp_writer_write(fan.writer, slot, &change, fan.now), 0);
	apus_dp_worker_end_turn(fan.worker);
}

/* ---- groups --------------------------------------------------------------------------------- */

/* The group gets a new sample, and the readers are told of number 1 only by name. */
static void assert_no_common_gap(void)
{
	uint32_t gaps = 0;

	write_x(1);
	assert_int_equal(count_sent(APUS_WIRE_DATA, GROUP), 1);
	for (const struct sent *m = NULL; (m = next_sent(m, APUS_WIRE_GAP));) {
		assert_int_not_equal(m->sub.gap.reader.value, 0);
		gaps++;
	}
	assert_true(gaps > 0);
}

/* Reader 1 may have lost the sample that reader 0 has yet to get a GAP for. */
static void a_common_gap_names_nothing_that_a_member_was_sent(void **)
{
	begin(2, by_sign, (struct fan_options){.reliable = true});
	write_x(-1);
	form_group();
	assert_no_common_gap();
}

static void a_common_gap_names_no_history_of_a_joiner(void **)
{
	begin(3, by_sign, (struct fan_options){.reliable = true});
	fan.writer->config.transient_local = true;
	fan.snapshot->match_count = 2;
	form_group();
	write_x(0);
	fan.snapshot->match_count = 3;
	join_late(2);
	assert_no_common_gap();
}

/* The readers may have lost the GAP. They would count a number below the first one as lost. */
static void a_common_heartbeat_begins_at_rejected_samples(void **)
{
	uint32_t common = 0;

	begin(2, by_sign, (struct fan_options){.reliable = true, .per_address = 2});
	write_x(0);
	write_x(1);
	fan_run(&fan, 20 * MS);
	assert_int_equal(apus_dp_cache_first(&fan.writer->cache, 0), 2);
	for (const struct sent *m = NULL; (m = next_sent(m, APUS_WIRE_HEARTBEAT));) {
		assert_int_equal(m->sub.heartbeat.first, 1);
		common += m->sub.heartbeat.reader.value == 0;
	}
	assert_true(common > 0);
}

static void a_group_gets_no_filter_results(void **)
{
	begin(2, by_sign, (struct fan_options){.reliable = true});
	for (uint32_t i = 0; i < fan.count; i++)
		fan.snapshot->match[i].filter_info = true;
	adopt();
	write_x(1);
	form_group();
	write_x(1);
	assert_int_equal(count_sent(APUS_WIRE_DATA, 0), 1);
	assert_int_equal(count_sent(APUS_WIRE_DATA, GROUP), 1);
	for (const struct sent *m = NULL; (m = next_sent(m, APUS_WIRE_DATA));)
		assert_int_equal(m->sub.data.qos.filter_info_bytes == 0, m->address == GROUP);
}

/* All known readers take the same form here. Only Apus understands a filter in parts. */
static void a_record_that_varies_by_peer_is_not_multicast(void **)
{
	static const uint8_t plain[] = {0, 3, 0, 0, 1, 0, 0, 0};
	static const uint8_t with_part[16] = {
		0, 3, 0, 0, APUS_PID_FILTER_PART & 0xff, APUS_PID_FILTER_PART >> 8, 4, [12] = 1};
	struct apus_dp_writer_config config;

	begin(2, no_filter, (struct fan_options){.reliable = true});
	config = fan.writer->config;
	config.writes_records = true;
	renew_writer(&config);
	form_group();
	write_bytes(plain, sizeof(plain), NULL);
	assert_int_equal(count_sent(APUS_WIRE_DATA, GROUP), 1);
	write_bytes(with_part, sizeof(with_part), NULL);
	assert_int_equal(count_sent(APUS_WIRE_DATA, GROUP), 1);
	assert_int_equal(count_sent(APUS_WIRE_DATA, 0), 1);
	assert_int_equal(count_sent(APUS_WIRE_DATA, 1), 1);
}

/* ---- repairs -------------------------------------------------------------------------------- */

/* The readers match anew, and send REPORTs. */
static void enable_reports(void)
{
	for (uint32_t i = 0; i < fan.count; i++) {
		fan.snapshot->match[i].peer.features = APUS_WIRE_FEATURES_BASIC;
		fan.snapshot->match[i].match_id += fan.count;
	}
	adopt();
	for (uint32_t i = 0; i < fan.count; i++)
		fan_ack(&fan, i, 0, 0, 1);
}

static void report(uint32_t reader, uint32_t count, struct apus_wire_report report)
{
	const struct apus_wire_acknack a = {.set.base = 1,
					    .count = count,
					    .final = true,
					    .room = UINT32_MAX,
					    .has_report = true,
					    .report = report};

	apus_dp_worker_take_turn(fan.worker);
	apus_dp_writer_acknack(fan.writer, &fan.snapshot->match[reader].guid, &a, NULL, fan.now);
	apus_dp_worker_end_turn(fan.worker);
}

/* Only the sample that was replaced after the match is lost to the reader. */
static void a_gap_is_split_at_the_match(void **)
{
	const struct sent *gap;

	begin(1, no_filter, (struct fan_options){.is_apus = true, .reliable = true, .depth = 1});
	fan.writer->config.transient_local = true;
	assert_int_equal(fan_write(&fan, "BLUE", 1), 0);
	write_x(2);
	join_late(0);
	write_x(3);
	write_x(4);
	sent_count = 0;
	fan_ack(&fan, 0, 1, 3, 2);
	assert_non_null(gap = next_sent(NULL, APUS_WIRE_GAP));
	assert_true(gap->sub.gap.set.base == 3 && !gap->sub.gap.has_filtered_count);
	assert_non_null(gap = next_sent(gap, APUS_WIRE_GAP));
	assert_true(gap->sub.gap.start == 3 && gap->sub.gap.has_filtered_count);
}

static void a_value_that_is_repeated_for_one_reader_is_not_multicast(void **)
{
	struct apus_dp_writer_config config;
	struct apus_dp_repeat job;

	begin(2, by_sign, (struct fan_options){.reliable = true, .depth = 1});
	fan.worker->config.nack_group_readers = 1;
	config = fan.writer->config;
	config.cache.repeat_slots = 4;
	renew_writer(&config);
	form_group();
	write_x(1);
	job = (struct apus_dp_repeat){.reader = fan.snapshot->match[0].guid,
				      .keys = fan.predicates[0]};
	apus_dp_worker_take_turn(fan.worker);
	assert_int_equal(apus_dp_writer_repeat(fan.writer, &job, fan.now), APUS_DP_REPEAT_DONE);
	apus_dp_worker_end_turn(fan.worker);
	sent_count = 0;
	fan_ack(&fan, 0, 1, 1, 2);
	assert_int_equal(count_sent(APUS_WIRE_DATA, 0), 1);
	assert_int_equal(count_sent(APUS_WIRE_DATA, GROUP), 0);
}

static enum apus_dp_repeat_state repeat_all(uint32_t reader)
{
	struct apus_dp_repeat job = {.reader = fan.snapshot->match[reader].guid,
				     .is_for_all = true};
	enum apus_dp_repeat_state result;

	apus_dp_worker_take_turn(fan.worker);
	result = apus_dp_writer_repeat(fan.writer, &job, fan.now);
	apus_dp_worker_end_turn(fan.worker);
	return result;
}

static void a_reader_that_takes_no_values_gets_half_of_their_bytes(void **)
{
	struct apus_dp_writer_config config;
	struct apus_dp_cache *cache;
	uint32_t count = 0;

	begin(2, no_filter, (struct fan_options){.reliable = true, .depth = 1});
	fan.hear = nullptr;
	config = fan.writer->config;
	config.cache.repeat_slots = 100;
	config.cache.payload_bytes_max = 1 << 20;
	renew_writer(&config);
	write_x(1);
	cache = &fan.writer->cache;
	cache->entries[apus_dp_cache_find(cache, 1)].payload_bytes = 1 << 20;
	while (repeat_all(0) != APUS_DP_REPEAT_BLOCKED)
		count++;
	assert_int_equal(count, 32);
	assert_int_not_equal(repeat_all(1), APUS_DP_REPEAT_BLOCKED);
	fan_ack(&fan, 0, 1 + count, 0, 2);
	assert_int_not_equal(repeat_all(0), APUS_DP_REPEAT_BLOCKED);
	assert_true(cache->repeat_count < 20);
}

/* The next datagram of the same turn may acknowledge the sample, and so free its payload. */
static void a_repair_that_refers_to_its_payload_leaves_at_once(void **)
{
	struct apus_wire_acknack a = {.set.base = 1, .count = 2, .final = true};

	begin(1, no_filter, (struct fan_options){.reliable = true});
	fan.worker->out.copy_bytes = 0;
	write_x(1);
	sent_count = 0;
	apus_wire_seqset_add(&a.set, 1);
	apus_dp_worker_take_turn(fan.worker);
	apus_dp_writer_acknack(fan.writer, &fan.snapshot->match[0].guid, &a, NULL, fan.now);
	assert_int_equal(count_sent(APUS_WIRE_DATA, 0), 1);
	apus_dp_worker_end_turn(fan.worker);
}

static void a_report_from_the_future_ends_no_flight(void **)
{
	uint8_t range[APUS_WIRE_RANGE_BYTES];

	begin(1, no_filter, (struct fan_options){.reliable = true});
	enable_reports();
	write_x(1);
	sent_count = 0;
	apus_wire_range_store(range, 0, (struct apus_wire_range){.seq = 1, .count = 1});
	for (uint32_t count = 2; count < 5; count++)
		report(0, count,
		       (struct apus_wire_report){.checkpoint.stamp = INT64_MAX / 2,
						 .range_count = 1,
						 .ranges = range});
	assert_int_equal(count_sent(APUS_WIRE_DATA, 0), 1);
}

/* The clock of reader 1 is a second behind, and its answer takes 49 ms longer. */
static void the_clock_of_a_member_hides_no_queue(void **)
{
	const struct apus_dp_subflow *st;

	begin(2, no_filter, (struct fan_options){.reliable = true, .depth = 1});
	enable_reports();
	form_group();
	st = &fan.writer->routes.destinations[0].subflow;
	for (uint32_t i = 0; i < 2; i++) {
		struct apus_wire_report r = {.is_answer = true};

		write_x(1);
		fan.writer->flow.stamp = fan.now.ns + APUS_NS_PER_US; /* as a PING takes it */
		r.checkpoint = (struct apus_wire_checkpoint){fan.writer->flow.stamp, st->sent_bytes,
							     i + 1};
		r.kept_bytes = (uint32_t)st->sent_bytes;
		r.arrival_us = (uint32_t)(fan.now.ns / APUS_NS_PER_US) + 500 - i * 1000000;
		fan.now.ns += i ? 50 * MS : MS;
		report(i, 2, r);
	}
	assert_true(st->path->congestion.queue_ns > 10 * MS);
}

/* ---- tallies -------------------------------------------------------------------------------- */

/* Only that tally tells a best-effort reader that it has lost the last samples. */
static void a_reader_that_moves_gets_its_final_tally(void **)
{
	uint32_t finals = 0;

	begin(1, no_filter, (struct fan_options){.is_apus = true, .depth = 1});
	write_x(1);
	fan.snapshot->match[0].unicast = elsewhere();
	adopt();
	fan_run(&fan, 500 * MS);
	for (const struct sent *m = NULL; (m = next_sent(m, APUS_WIRE_TALLY));)
		finals += m->sub.tally.is_final && m->address == ELSEWHERE;
	assert_true(finals > 0);
}

static void leave(void)
{
	sent_count = 0;
	apus_dp_worker_take_turn(fan.worker);
	apus_dp_writer_leave(fan.writer, fan.now);
	apus_dp_out_flush(&fan.worker->out);
	apus_dp_worker_end_turn(fan.worker);
}

static void the_last_tallies_count_the_history_that_passes(void **)
{
	int64_t passed[5] = {0}; /* by the tally's end */

	begin(1, by_sign, (struct fan_options){.is_apus = true, .reliable = true});
	fan.writer->config.transient_local = true;
	write_x(1);
	write_x(-1);
	write_x(1);
	fan.snapshot->match[0].filter_generation = 1;
	join_late(0);
	leave();
	for (const struct sent *m = NULL; (m = next_sent(m, APUS_WIRE_TALLY));) {
		assert_in_range(m->sub.tally.end, 1, 4);
		passed[m->sub.tally.end] = m->sub.tally.passed;
	}
	assert_int_equal(passed[4] - passed[1], 2);
}

static void the_last_tally_of_a_filter_survives_a_lost_datagram(void **)
{
	uint64_t first = 0, last = 0;

	begin(1, by_sign, (struct fan_options){.is_apus = true, .reliable = true});
	write_x(1);
	leave();
	for (const struct sent *m = NULL; (m = next_sent(m, APUS_WIRE_TALLY));) {
		first = first ? first : m->datagram;
		last = m->datagram;
	}
	assert_true(last > first);
}

static void the_last_tally_also_goes_to_the_control_thread_of_a_reader_that_lags(void **)
{
	begin(2, no_filter, (struct fan_options){.is_apus = true, .reliable = true});
	for (uint32_t i = 0; i < fan.count; i++)
		fan.snapshot->match[i].metatraffic = elsewhere();
	adopt();
	write_x(1);
	fan_ack(&fan, 0, 1, 0, 2);
	leave();
	assert_int_equal(count_sent(APUS_WIRE_TALLY, 1), 1);
	assert_int_equal(count_sent(APUS_WIRE_TALLY, ELSEWHERE), 1);
}

/* ---- replies -------------------------------------------------------------------------------- */

static void reply_to(uint32_t reader)
{
	static const uint8_t payload[8] = {0, 1};
	const struct apus_dp_marks marks = {.related_writer = fan.snapshot->match[reader].guid,
					    .related_seq = 1};

	write_bytes(payload, sizeof(payload), &marks);
}

/* Reader 1 gets and acknowledges reply 1. Reader 0 gets reply 2. */
static void reply_to_both(void)
{
	struct apus_dp_writer_config config;

	begin(2, no_filter, (struct fan_options){.is_apus = true, .reliable = true});
	config = fan.writer->config;
	config.role = APUS_DP_WRITES_REPLIES;
	config.directed = true;
	renew_writer(&config);
	reply_to(1);
	fan_ack(&fan, 1, 1, 0, 2);
	sent_count = 0;
	reply_to(0);
	fan_run(&fan, 20 * MS);
}

/* The client would otherwise not know whether it has lost a reply. */
static void replies_to_others_count_as_filtered(void **)
{
	reply_to_both();
	sent_count = 0;
	fan_ack(&fan, 0, 0, 1, 2); /* the first GAP is lost */
	fan_run(&fan, 5 * MS);
	assert_true(count_sent(APUS_WIRE_GAP, 0) > 0);
	for (const struct sent *m = NULL; (m = next_sent(m, APUS_WIRE_GAP));)
		assert_int_equal(m->sub.gap.filtered_count, 1);
}

/* The client may have lost the GAP. It would count a number below the first one as lost. */
static void a_heartbeat_begins_at_the_replies_to_others(void **)
{
	reply_to_both();
	assert_int_equal(apus_dp_cache_first(&fan.writer->cache, 0), 2);
	assert_true(count_sent(APUS_WIRE_HEARTBEAT, 0) > 0);
	for (const struct sent *m = NULL; (m = next_sent(m, APUS_WIRE_HEARTBEAT));)
		assert_true(m->address != 0 || m->sub.heartbeat.first == 1);
}

/* ---- silent readers ------------------------------------------------------------------------- */

/* Each rerouting takes a stamp for each subflow that it keeps, so one for each reader would take
 * hundreds. */
static void readers_that_fall_silent_together_cost_one_rerouting(void **)
{
	int64_t stamp;

	begin(32, no_filter, (struct fan_options){.reliable = true});
	fan.hear = NULL;
	fan.writer->readers.demote_ns = 500 * MS;
	write_x(1);
	stamp = fan.writer->flow.stamp;
	fan_run(&fan, 1000 * MS);
	assert_int_equal(fan.writer->readers.demoted_count, fan.count);
	assert_in_range(fan.writer->flow.stamp - stamp, 0, fan.count);
}

/* A rerouting moves the subflows through `paused`, which costs several cache misses for each. */
static void a_newcomer_leaves_other_subflows_alone(void **)
{
	for (uint32_t per_address = 1; per_address <= 2; per_address++) {
		begin(4, no_filter,
		      (struct fan_options){.reliable = true, .per_address = per_address});
		fan.writer->readers.states[3].net.awaited = true;
		apus_dp_writer_derive(fan.writer, NULL);
		write_x(1);
		fan.writer->routes.paused[0].writer = NULL;
		fan_ack(&fan, 3, 0, 0, 2);
		assert_int_equal(fan.writer->routes.paused[0].writer == NULL, per_address == 1);
		assert_int_equal(fan.writer->routes.network_count, 4 / per_address);
		assert_int_equal(fan.writer->readers.owing_count, 4);
		sent_count = 0;
		write_x(2);
		for (uint32_t address = 0; address < 4 / per_address; address++)
			assert_int_equal(count_sent(APUS_WIRE_DATA, address), 1);
		if (per_address == 1)
			fan_fini(&fan);
	}
}

/* The sample's own HEARTBEAT has asked already, and in a crowd the answer takes that long. */
static void the_first_reminder_waits_for_the_back_off(void **)
{
	begin(1, no_filter, (struct fan_options){.reliable = true});
	fan.worker->wheel.backoff_ns = 40 * MS;
	write_x(1);
	sent_count = 0;
	fan_run(&fan, 40 * MS);
	assert_int_equal(count_sent(APUS_WIRE_HEARTBEAT, 0), 0);
	fan_run(&fan, 80 * MS);
	assert_int_equal(count_sent(APUS_WIRE_HEARTBEAT, 0), 1);
}

#define TEST(name) cmocka_unit_test_teardown(name, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_common_gap_names_nothing_that_a_member_was_sent),
		TEST(a_common_gap_names_no_history_of_a_joiner),
		TEST(a_common_heartbeat_begins_at_rejected_samples),
		TEST(a_group_gets_no_filter_results),
		TEST(a_record_that_varies_by_peer_is_not_multicast),
		TEST(a_gap_is_split_at_the_match),
		TEST(a_value_that_is_repeated_for_one_reader_is_not_multicast),
		TEST(a_reader_that_takes_no_values_gets_half_of_their_bytes),
		TEST(a_repair_that_refers_to_its_payload_leaves_at_once),
		TEST(a_report_from_the_future_ends_no_flight),
		TEST(the_clock_of_a_member_hides_no_queue),
		TEST(a_reader_that_moves_gets_its_final_tally),
		TEST(the_last_tallies_count_the_history_that_passes),
		TEST(the_last_tally_of_a_filter_survives_a_lost_datagram),
		TEST(the_last_tally_also_goes_to_the_control_thread_of_a_reader_that_lags),
		TEST(replies_to_others_count_as_filtered),
		TEST(a_heartbeat_begins_at_the_replies_to_others),
		TEST(a_newcomer_leaves_other_subflows_alone),
		TEST(readers_that_fall_silent_together_cost_one_rerouting),
		TEST(the_first_reminder_waits_for_the_back_off),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
