/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a BURST means exactly what the submessages mean that it replaces, and a damaged one is refused.
 * Method: random streams are written with and without bursts. The first datagram is parsed and
 * written again as standard RTPS, and must then equal the second.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <cmocka.h>

#include "tests/wire/rtps/records.h"
#include "wire/rtps/burst_out.h"

#define SAMPLES 100

struct datagram {
	struct apus_wire_builder b;
	struct apus_wire_burst_out open;
	uint8_t bytes[65000];
};

static struct datagram plain, packed, expanded;
static uint8_t noise[8192];
static unsigned seed = 1;

static uint32_t draw(uint32_t below)
{
	return (uint32_t)rand_r(&seed) % below;
}

static void begin(struct datagram *d)
{
	d->open = (struct apus_wire_burst_out){0};
	apus_wire_begin(&d->b, d->bytes, sizeof(d->bytes), &(struct apus_prefix){{1}});
}

static void put(struct datagram *d, const struct apus_wire_data_out *data, struct apus_wall time)
{
	assert_int_equal(apus_wire_info_ts(&d->b, time) | apus_wire_data(&d->b, data), 0);
}

static bool add(const struct apus_wire_data_out *d, enum apus_wire_skip skip, struct apus_wall time)
{
	if (!apus_wire_burst_add(&packed.open, d->seq, skip, time, d->payload, d->payload_bytes))
		return false;
	apus_wire_burst_commit(&packed.open, &packed.b);
	return true;
}

static void open_burst(const struct apus_wire_data_out *d, struct apus_wall time)
{
	assert_int_equal(apus_wire_info_ts(&packed.b, time), 0);
	assert_int_equal(apus_wire_burst_open(&packed.open, &packed.b, *d, time, packed.b.capacity),
			 0);
	assert_true(add(d, APUS_WIRE_SKIP_NO_GAP, time));
}

static void expand_data(struct apus_wire_data d, struct apus_wall time)
{
	put(&expanded,
	    &(struct apus_wire_data_out){
		    d.reader, d.writer, d.seq, d.payload, d.payload_bytes, d.key_only,
		    &(const struct apus_wire_inline_out){
			    .status_info = d.qos.status_info,
			    .related_guid = d.qos.has_related ? &d.qos.related_guid : NULL,
			    .related_seq = d.qos.related_seq,
			    .filter_info = d.qos.filter_info,
			    .filter_info_bytes = d.qos.filter_info_bytes}},
	    time);
}

static void expand_burst(const struct apus_wire_burst *burst, struct apus_wall time)
{
	struct apus_wire_part part;

	for (bool has_part = apus_wire_part_first(burst, time, &part); has_part;
	     has_part = apus_wire_part_next(&part))
		for (const struct apus_wire_run *r = part.runs; r < part.runs + part.run_count; r++)
			for (uint32_t k = 0; k < r->count; k++) {
				const struct apus_wire_gap gap = record_gap(r, k);

				if (r->samples[k].skip)
					apus_wire_gap(&expanded.b, &gap);
				expand_data(record_data(r, k), r->samples[k].timestamp);
			}
}

/* Returns the number of samples in bursts, or -1 unless all submessages are accepted. */
static int expand(void)
{
	enum apus_wire_verdict verdict;
	struct apus_wire_submessage s;
	struct apus_wire_message m;
	int count = 0;

	begin(&expanded);
	apus_wire_open(&m, packed.bytes, packed.b.length);
	while ((verdict = apus_wire_next(&m, &s)) == APUS_WIRE_ACCEPT) {
		if (s.id == APUS_WIRE_GAP)
			apus_wire_gap(&expanded.b, &s.gap);
		if (s.id == APUS_WIRE_DATA)
			expand_data(s.data, m.receiver.timestamp);
		if (s.id != APUS_WIRE_BURST)
			continue;
		expand_burst(&s.burst, m.receiver.timestamp);
		count += (int)s.burst.count;
	}
	return verdict == APUS_WIRE_END ? count : -1;
}

static void put_gap(struct datagram *to, const struct apus_wire_data_out *d, int64_t count,
		    enum apus_wire_skip skip)
{
	const struct apus_wire_gap gap = {d->reader,
					  d->writer,
					  d->seq - count,
					  {d->seq},
					  skip != APUS_WIRE_SKIP_GAP,
					  skip == APUS_WIRE_SKIP_FILTERED ? count : 0};

	if (skip && count > 0)
		apus_wire_gap(&to->b, &gap);
}

/* Returns true if the sample needs another head than the one before. */
static bool vary(struct apus_wire_data_out *d, struct apus_wire_inline_out *qos, uint32_t odds)
{
	static const struct apus_guid origin = {{7}};

	d->payload = noise + draw(100);
	d->payload_bytes = draw(100) ? 4 + draw(100) : 4088 + draw(5);
	switch (draw(odds)) {
	case 0: d->reader.value ^= 1; break;
	case 1: d->writer.value ^= 1; break;
	case 2: qos->filter_info = noise + draw(2); break;
	case 3: qos->filter_info_bytes ^= 28; break;
	case 4: qos->related_guid = qos->related_guid ? NULL : &origin; break;
	case 5: qos->related_seq++; break;
	case 6: qos->status_info ^= APUS_WIRE_STATUS_DISPOSED; break;
	case 7: d->qos = d->qos ? NULL : qos; break;
	default: return false;
	}
	return true;
}

static void a_burst_means_what_it_replaces(void **)
{
	static const int64_t edges[] = {-2,
					-1,
					0,
					1,
					14,
					15,
					16,
					INT16_MIN,
					-INT16_MAX,
					INT16_MAX,
					INT16_MAX + 1,
					INT32_MAX,
					INT64_C(1) << 31,
					UINT32_MAX,
					INT64_C(1) << 32};
	int count = 0, runs = 0;

	for (size_t i = 0; i < sizeof(noise); i++)
		noise[i] = (uint8_t)draw(256);
	for (int round = 0; round < 1000; round++) {
		struct apus_wire_inline_out qos = {
			.related_seq = apus_wire_original_pack(90000000, 3), .filter_info = noise};
		struct apus_wire_data_out d = {.seq = 10000000, .qos = &qos};
		/* With rare edges, a BURST or a run is longer than a part. */
		const uint32_t odds = round % 2 ? 3 : 200;
		struct apus_wall time = {APUS_NS_PER_SEC};

		begin(&plain);
		begin(&packed);
		for (int i = 0; i < SAMPLES; i++) {
			const int64_t skipped =
				draw(odds) ? 0 : edges[draw(APUS_ARRAY_LENGTH(edges))];
			const enum apus_wire_skip skip = (enum apus_wire_skip)draw(4);
			const bool differs = vary(&d, &qos, round % 3 ? 10 : 2000) || i == 0;

			d.seq += skipped + 1;
			qos.related_seq += skipped + 1;
			time.ns += draw(odds) ? 200 : edges[draw(APUS_ARRAY_LENGTH(edges))];
			put_gap(&plain, &d, skipped, skip);
			put(&plain, &d, time);
			if (!differs && add(&d, skip, time)) {
				count++;
				continue;
			}
			if (i > 0 && !(skip && skipped > 0) &&
			    apus_wire_burst_begin_run(&packed.open, &d, time)) {
				assert_true(add(&d, APUS_WIRE_SKIP_NO_GAP, time));
				runs++;
				continue;
			}
			put_gap(&packed, &d, skipped, skip);
			open_burst(&d, time);
		}
		assert_int_equal(expand(), SAMPLES);
		assert_int_equal(expanded.b.length, plain.b.length);
		assert_memory_equal(expanded.bytes, plain.bytes, plain.b.length);
	}
	assert_in_range(count, 20000, 1000 * SAMPLES);
	assert_in_range(runs, 20000, 1000 * SAMPLES);
}

/* The BURST begins at byte 32, and its marker at 56. */
static void put_three(apus_seq first)
{
	begin(&packed);
	open_burst(&(struct apus_wire_data_out){.seq = first, noise, 8}, (struct apus_wall){1});
	for (int i = 1; i < 3; i++)
		assert_true(add(&(struct apus_wire_data_out){.seq = first + i, noise, 8},
				APUS_WIRE_SKIP_NO_GAP, (struct apus_wall){1}));
}

static void a_sample_adds_one_word_within_the_limit(void **)
{
	const struct apus_wire_data_out d = {.seq = 4, noise, 8};

	put_three(1);
	assert_int_equal(packed.b.length, 96);
	packed.open.limit = packed.bytes + 107;
	assert_false(add(&d, APUS_WIRE_SKIP_NO_GAP, (struct apus_wall){1}));
	assert_int_equal(expand(), 3);
	packed.open.limit++;
	assert_true(add(&d, APUS_WIRE_SKIP_NO_GAP, (struct apus_wall){1}));
	assert_int_equal(expand(), 4);
}

static void a_damaged_burst_is_refused(void **)
{
	static const uint8_t damage[][2] = {
		{7, 0x10},  /* another vendor's submessage */
		{21, 3},    /* no timestamp */
		{33, 9},    /* a key */
		{33, 1},    /* no payload */
		{34, 24},   /* no sample */
		{56, 0},    /* the payload of a DATA */
		{60, 0},    /* an empty sample */
		{73, 8},    /* an empty GAP */
		{73, 0x10}, /* beyond the last sequence number */
		{84, 1},    /* bytes behind the last sample */
		{84, 3},    /* beyond the end */
	};

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(damage); i++) {
		put_three(APUS_WIRE_SEQ_MAX - 2);
		assert_int_equal(expand(), 3);
		packed.bytes[damage[i][0]] = damage[i][1];
		assert_int_equal(expand(), -1);
		assert_int_equal(expanded.b.length, APUS_WIRE_HEADER_BYTES);
	}
}

static void a_damaged_head_refuses_all_runs(void **)
{
	static const uint8_t damage[][2] = {
		{34, 72}, /* the head is cut off */
		{34, 76}, /* a run without a record */
		{97, 4},  /* inline QoS that is none */
		{97, 8},  /* an unknown flag */
		{108, 0}, /* sequence number 0 */
		{112, 0}, /* a head behind a head */
		{112, 3}, /* beyond the end */
	};
	const struct apus_wire_data_out d = {.writer = {2}, .seq = 9, noise, 8};

	memset(noise, 0xff, 8);
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(damage); i++) {
		put_three(1);
		assert_true(apus_wire_burst_begin_run(&packed.open, &d, (struct apus_wall){1}));
		assert_true(add(&d, APUS_WIRE_SKIP_NO_GAP, (struct apus_wall){1}));
		assert_int_equal(packed.b.length, 96 + APUS_WIRE_HEAD_BYTES + 12);
		assert_int_equal(expand(), 4);
		packed.bytes[damage[i][0]] = damage[i][1];
		assert_int_equal(expand(), -1);
		assert_int_equal(expanded.b.length, APUS_WIRE_HEADER_BYTES);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_burst_means_what_it_replaces),
		cmocka_unit_test(a_sample_adds_one_word_within_the_limit),
		cmocka_unit_test(a_damaged_burst_is_refused),
		cmocka_unit_test(a_damaged_head_refuses_all_runs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
