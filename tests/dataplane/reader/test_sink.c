/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a sink gets samples that came out of order whole and in order.
 * Method: DATA of several sizes is given to a reader last first, twice over.
 * Also what it learns of skipped numbers, and how it greets a writer that it had forgotten.
 */
#include "tests/dataplane/support/wire_pair.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define SMALL_BYTES 64
#define ROW         5

static const uint32_t sizes[ROW] = {8, SMALL_BYTES, SMALL_BYTES + 4, 4, SMALL_BYTES};
static struct wire_pair pair;

static void sink(void *user, const struct apus_dp_sink_sample *s, struct apus_mono now)
{
	apus_seq *last = user;

	(void)now;
	assert_int_equal(s->payload_bytes, sizes[*last % ROW]);
	assert_int_equal(s->seq, ++*last);
	for (uint32_t i = 0; i < s->payload_bytes; i++)
		assert_int_equal(s->payload[i], s->seq);
}

static void give(struct apus_dp_reader *r, apus_seq seq)
{
	uint8_t payload[2 * SMALL_BYTES];
	struct apus_wire_data data = {
		.seq = seq, .payload = payload, .payload_bytes = sizes[(seq - 1) % ROW]};
	struct apus_dp_origin origin = {.timestamp = APUS_WALL_NONE};

	memset(payload, (int)seq, sizeof(payload));
	apus_dp_reader_data(r->states[0], &data, &origin, pair.now);
}

static void test_held_small_and_large(void **state)
{
	struct apus_dp_reader_snapshot *snap = calloc(1, sizeof(*snap) + sizeof(snap->match[0]));
	apus_seq last = 0;
	const struct apus_dp_reader_config c = {.reliable = true,
						.payload_bytes_max = 256,
						.match_max = 1,
						.held_max = ROW - 1,
						.grows = APUS_GROWS_SAMPLES,
						.sink = sink,
						.sink_user = &last};
	struct apus_dp_reader *r;

	(void)state;
	wire_pair_init(&pair, 1);
	assert_int_equal(apus_dp_reader_create(pair.b.worker, &c, &r), 0);
	snap->generation = snap->match_count = 1;
	snap->match[0] = (struct apus_dp_writer_match){.match_id = 1, .reliable = true};
	apus_dp_worker_take_turn(pair.b.worker);
	r->port.snapshot = snap;
	apus_dp_reader_adopt(r, pair.now);
	r->port.snapshot = NULL;
	for (apus_seq first = 1; first <= 2 * ROW; first += ROW) {
		for (apus_seq seq = first + ROW - 1; seq > first; seq--)
			give(r, seq);
		assert_int_equal(r->held.count, ROW - 1);
		give(r, first);
		assert_int_equal(last, first + ROW - 1);
	}
	apus_dp_reader_detach(r, pair.now);
	apus_dp_worker_end_turn(pair.b.worker);
	apus_dp_reader_destroy(r);
	free(snap);
	wire_pair_fini(&pair);
}

static void note_previous(void *user, const struct apus_dp_sink_sample *s, struct apus_mono now)
{
	(void)now;
	*(apus_seq *)user = s->previous;
}

/* A store takes the numbers between `previous` and the sample for numbers that no reader is owed. */
static void test_previous_reaches_over_filtered_numbers_only(void **state)
{
	const struct {
		struct apus_wire_gap gap;
		bool is_loss;
	} cases[] = {{{.has_filtered_count = true, .filtered_count = 1}, false},
		     {{.has_filtered_count = true}, true},
		     {{.has_filtered_count = true, .filtered_count = 1}, false},
		     {{.has_filtered_count = false}, true}};
	struct apus_dp_reader_snapshot *snap = calloc(1, sizeof(*snap) + sizeof(snap->match[0]));
	apus_seq previous = -1, seq = 1;
	const struct apus_dp_reader_config c = {.reliable = true,
						.payload_bytes_max = 256,
						.match_max = 1,
						.held_max = 1,
						.sink = note_previous,
						.sink_user = &previous};
	struct apus_dp_reader *r;

	(void)state;
	wire_pair_init(&pair, 1);
	assert_int_equal(apus_dp_reader_create(pair.b.worker, &c, &r), 0);
	snap->generation = snap->match_count = 1;
	snap->match[0] = (struct apus_dp_writer_match){
		.match_id = 1,
		.peer = apus_wire_peer_of(APUS_WIRE_VENDOR, 0, APUS_WIRE_FEATURES),
		.reliable = true};
	apus_dp_worker_take_turn(pair.b.worker);
	r->port.snapshot = snap;
	apus_dp_reader_adopt(r, pair.now);
	r->port.snapshot = NULL;
	r->topic = "T"; /* a sink of discovery has none, and counts no loss */
	give(r, seq);
	assert_int_equal(previous, 0);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++, seq += 2) {
		struct apus_wire_gap gap = cases[i].gap;

		gap.start = seq + 1;
		gap.set.base = seq + 2;
		apus_dp_reader_gap(r->states[0], &gap, pair.now);
		previous = -1;
		give(r, seq + 2);
		assert_int_equal(previous, cases[i].is_loss ? 0 : seq);
	}
	apus_dp_reader_detach(r, pair.now);
	apus_dp_worker_end_turn(pair.b.worker);
	apus_dp_reader_destroy(r);
	free(snap);
	wire_pair_fini(&pair);
}

static struct apus_wire_acknack first_acknack_of_last_datagram(void)
{
	const struct wire_datagram *d = &pair.b_to_a.ring[(pair.b_to_a.tail - 1) % WIRE_DATAGRAMS];
	struct apus_wire_submessage sub;
	struct apus_wire_message m;

	assert_int_equal(apus_wire_open(&m, d->bytes, d->length), APUS_WIRE_ACCEPT);
	do
		assert_int_equal(apus_wire_next(&m, &sub), APUS_WIRE_ACCEPT);
	while (sub.id != APUS_WIRE_ACKNACK);
	return sub.acknack;
}

/* Fast DDS repeats its records only for number 0, under a count that it has not seen. */
static void test_forgotten_writer_is_recalled(void **state)
{
	struct apus_dp_reader_snapshot *snap = calloc(1, sizeof(*snap) + sizeof(snap->match[0]));
	const struct apus_dp_reader_config c = {.reliable = true,
						.payload_bytes_max = 256,
						.match_max = 1,
						.held_max = 1,
						.sink = sink};
	struct apus_dp_reader *r;
	uint32_t seen = 0;

	(void)state;
	wire_pair_init(&pair, 1);
	assert_int_equal(apus_dp_reader_create(pair.b.worker, &c, &r), 0);
	snap->match_count = 1;
	snap->match[0] = (struct apus_dp_writer_match){
		.peer = apus_wire_peer_of(APUS_WIRE_VENDOR_FASTDDS, 0, 0), .reliable = true};
	snap->match[0].unicast = apus_dp_addr_v4((const uint8_t[]){127, 0, 0, 1}, 1);
	for (int i = 0; i < 2; i++) {
		snap->match[0].match_id = ++snap->generation;
		apus_dp_worker_take_turn(pair.b.worker);
		r->port.snapshot = snap;
		apus_dp_reader_adopt(r, pair.now);
		r->port.snapshot = NULL;
		apus_dp_worker_poll(pair.b.worker, pair.now);
		apus_dp_worker_end_turn(pair.b.worker);
		assert_int_equal(first_acknack_of_last_datagram().set.base, 0);
		assert_true(first_acknack_of_last_datagram().count > seen);
		seen = r->states[0]->net.ack_count;
	}
	apus_dp_worker_take_turn(pair.b.worker);
	apus_dp_reader_detach(r, pair.now);
	apus_dp_worker_end_turn(pair.b.worker);
	apus_dp_reader_destroy(r);
	free(snap);
	wire_pair_fini(&pair);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_held_small_and_large),
		cmocka_unit_test(test_previous_reaches_over_filtered_numbers_only),
		cmocka_unit_test(test_forgotten_writer_is_recalled)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
