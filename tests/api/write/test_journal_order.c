/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the samples of one journal reach each address in the order of their writing, across topics
 * (dataplane/writer/send/transmit.c).
 * Method: a pinned loop writes seeded bursts to several topics over UDP, and its poll sends them. Two further participants
 * receive by event queues. The topics differ in what their subflows need, so plain records, GAPs, DATA submessages and
 * checked sends alternate in one datagram.
 */
#include "tests/api/queue/support.h"

#include "dataplane/api/write.h"

#define TOPICS 6
#define ROUNDS 60

enum { PLAIN, KEYLESS, FILTERED, BEST_EFFORT, LIMITED, FIRST_ONLY };

static struct rig rigs[2];
static struct apus_writer *writers[TOPICS];
static struct apus_reader *readers[2][TOPICS];
static unsigned seed = 1;

static uint32_t draw(uint32_t below)
{
	return (uint32_t)rand_r(&seed) / 16 % below;
}

static bool is_wanted(int side, uint32_t topic, struct tick tick, bool is_dispose)
{
	if (topic == FILTERED && !is_dispose)
		return tick.number % 100 >= 50;
	return topic != FIRST_ONLY || side == 0;
}

static void poll_all(void)
{
	route_poll(&rigs[0].pair);
	route_poll(&rigs[1].pair);
}

static void open_topic(uint32_t topic)
{
	const struct apus_type *type = &tick_types[topic != KEYLESS];
	const char name[] = {'T', (char)('0' + topic), 0};
	const int sides = topic == FIRST_ONLY ? 1 : 2;
	struct apus_qos qos = keep_all();

	qos.reliability = topic == BEST_EFFORT ? APUS_BEST_EFFORT : APUS_RELIABLE;
	writers[topic] = rig_writer(&rigs[0], name, type, qos);
	if (topic == LIMITED)
		assert_int_equal(apus_writer_set_rate_limit(writers[topic], UINT64_C(1) << 40), 0);
	for (int side = 0; side < sides; side++) {
		readers[side][topic] = rig_reader(&rigs[side], name, type, qos,
						  topic == FILTERED ? "number >= 50" : nullptr);
		assert_int_equal(
			apus_event_queue_add(rigs[side].queue, readers[side][topic], nullptr), 0);
		rig_expect(&rigs[side], APUS_EVENT_WRITER_MATCHED);
	}
	for (const int64_t end = route_now() + PATIENCE;
	     apus_writer_matched(writers[topic]) != (uint32_t)sides; poll_all())
		assert_true(route_now() < end);
}

/* The worker lock keeps the control thread from sending a part of the burst, however slow the test is. */
static void play_round(void)
{
	struct apus_dp_worker *worker = writers[0]->worker;
	const uint32_t count = 2 + draw(APUS_DP_JOURNAL_NOTES);
	struct {
		uint32_t topic;
		struct tick tick;
		bool is_dispose;
	} burst[APUS_DP_JOURNAL_NOTES + 2];

	apus_dp_worker_take_data_turn(worker);
	for (uint32_t i = 0; i < count; i++) {
		const uint32_t topic = i && !draw(3) ? burst[i - 1].topic : draw(TOPICS);
		const struct apus_dp_write change = {
			.mode = APUS_DP_WRITE_BY_POLL,
			.payload_bytes = 4 + sizeof(struct tick),
			.kind = topic == PLAIN && !draw(8) ? APUS_DISPOSE : APUS_ALIVE,
			.source = apus_wall_now()};
		const uint32_t payload[] = {0x100, draw(9), draw(100)};

		burst[i].topic = topic;
		burst[i].tick = (struct tick){payload[1], payload[2]};
		burst[i].is_dispose = change.kind;
		assert_int_equal(
			apus_dp_try_write(writers[topic], payload, &change, apus_mono_now()), 0);
	}
	apus_dp_pack_send(worker, apus_mono_now());
	apus_dp_worker_end_turn(worker);
	for (int side = 0; side < 2; side++)
		for (uint32_t i = 0; i < count; i++) {
			if (!is_wanted(side, burst[i].topic, burst[i].tick, burst[i].is_dispose))
				continue;
			assert_ptr_equal(
				rig_expect_tick(&rigs[side], burst[i].tick.id, burst[i].tick.number)
					->source,
				readers[side][burst[i].topic]);
			if (burst[i].is_dispose)
				rig_expect(&rigs[side], APUS_EVENT_DISPOSED);
		}
	/* Answers open the window again. */
	for (uint32_t topic = 0; topic < TOPICS; topic++)
		for (const int64_t end = route_now() + PATIENCE;
		     apus_writer_wait_acked(writers[topic], 0) != 0; poll_all())
			assert_true(route_now() < end);
}

static void each_address_gets_the_order_of_writing(void **state)
{
	const char *const settings[] = {"send.batch_submessage", *state, nullptr};
	struct apus_lost_status lost;

	rig_open(&rigs[0], ROUTE_UDP, 6, settings);
	rigs[1] = (struct rig){rigs[0].pair};
	rigs[1].pair.r = route_participant(&rigs[1].pair, 6, settings);
	assert_int_equal(apus_event_queue_create(rigs[1].pair.r, &rigs[1].queue), 0);
	for (uint32_t topic = 0; topic < TOPICS; topic++)
		open_topic(topic);
	for (int i = 0; i < ROUNDS; i++)
		play_round();
	assert_true(apus_reader_lost_status(readers[1][FILTERED], nullptr, &lost) >= 0);
	assert_int_equal(lost.total, 0);
	apus_participant_destroy(rigs[1].pair.r);
	route_close(&rigs[0].pair);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_prestate(each_address_gets_the_order_of_writing, "on"),
		cmocka_unit_test_prestate(each_address_gets_the_order_of_writing, "off"),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
