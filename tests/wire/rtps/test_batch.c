/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a BATCH means exactly what the submessages mean that it replaces, and a damaged one is refused.
 * Method: random streams are written with and without batches. The first datagram is parsed and
 * written again as standard RTPS, and must then equal the second.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <cmocka.h>

#include "tests/wire/rtps/unbatch.h"
#include "wire/rtps/batch_out.h"

struct datagram {
	struct apus_wire_builder b;
	struct apus_wire_batch_out open;
	uint8_t bytes[60000];
};

static struct datagram plain, batched, expanded;
static uint8_t noise[8192];
static unsigned seed = 1;

static uint32_t draw(uint32_t below)
{
	return (uint32_t)rand_r(&seed) % below;
}

static void begin(struct datagram *d)
{
	d->open = (struct apus_wire_batch_out){0};
	apus_wire_begin(&d->b, d->bytes, sizeof(d->bytes), &(struct apus_prefix){{1}});
}

static void put(struct datagram *d, const struct apus_wire_data_out *data, struct apus_wall time)
{
	assert_int_equal(apus_wire_info_ts(&d->b, time) | apus_wire_data(&d->b, data), 0);
}

static bool add(const struct apus_wire_data_out *d, enum apus_wire_skip skip, struct apus_wall time)
{
	if (!apus_wire_batch_add(&batched.open, d->seq, skip, time, d->payload, d->payload_bytes))
		return false;
	apus_wire_batch_commit(&batched.open, &batched.b);
	return true;
}

static void open_batch(const struct apus_wire_data_out *d, struct apus_wall time)
{
	assert_int_equal(apus_wire_info_ts(&batched.b, time), 0);
	assert_int_equal(
		apus_wire_batch_open(&batched.open, &batched.b, *d, time, batched.b.capacity), 0);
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

static void expand_batch(const struct apus_wire_batch *batch, struct apus_wall time)
{
	for (struct apus_wire_record r = apus_wire_batch_begin(batch, time);
	     apus_wire_batch_next(&r);) {
		const struct apus_wire_gap gap = apus_wire_batch_gap(batch, r);

		if (r.skip)
			apus_wire_gap(&expanded.b, &gap);
		expand_data(apus_wire_batch_data(batch, r), r.timestamp);
	}
}

/* Returns the number of samples in batches, or -1 unless all submessages are accepted. */
static int expand(void)
{
	enum apus_wire_verdict verdict;
	struct apus_wire_submessage s;
	struct apus_wire_message m;
	int count = 0;

	begin(&expanded);
	apus_wire_open(&m, batched.bytes, batched.b.length);
	while ((verdict = apus_wire_next(&m, &s)) == APUS_WIRE_ACCEPT) {
		if (s.id == APUS_WIRE_GAP)
			apus_wire_gap(&expanded.b, &s.gap);
		if (s.id == APUS_WIRE_DATA)
			expand_data(s.data, m.receiver.timestamp);
		if (s.id != APUS_WIRE_BATCH)
			continue;
		expand_batch(&s.batch, m.receiver.timestamp);
		count += (int)s.batch.count;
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
static bool vary(struct apus_wire_data_out *d, struct apus_wire_inline_out *qos)
{
	static const struct apus_guid origin = {{7}};

	d->payload = noise + draw(100);
	d->payload_bytes = draw(50) ? 4 + draw(100) : 4088 + draw(5);
	switch (draw(40)) {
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

static void a_batch_means_what_it_replaces(void **state)
{
	static const int64_t edges[] = {-2,
					-1,
					0,
					1,
					14,
					15,
					16,
					65534,
					65535,
					INT32_MAX,
					INT64_C(1) << 31,
					UINT32_MAX,
					INT64_C(1) << 32};
	int count = 0;

	(void)state;
	for (size_t i = 0; i < sizeof(noise); i++)
		noise[i] = (uint8_t)draw(256);
	for (int round = 0; round < 1000; round++) {
		struct apus_wire_inline_out qos = {.related_seq = apus_wire_original_pack(900, 3),
						   .filter_info = noise};
		struct apus_wire_data_out d = {.seq = 100, .qos = &qos};
		struct apus_wall time = {APUS_NS_PER_SEC};

		begin(&plain);
		begin(&batched);
		for (int i = 0; i < 30; i++) {
			const int64_t skipped = draw(3) ? 0 : edges[draw(APUS_ARRAY_LENGTH(edges))];
			const enum apus_wire_skip skip = (enum apus_wire_skip)draw(4);
			const bool differs = vary(&d, &qos) || i == 0;

			d.seq += skipped + 1;
			qos.related_seq += skipped + 1;
			time.ns += draw(3) ? 200 : edges[draw(APUS_ARRAY_LENGTH(edges))];
			put_gap(&plain, &d, skipped, skip);
			put(&plain, &d, time);
			if (!differs && add(&d, skip, time)) {
				count++;
				continue;
			}
			put_gap(&batched, &d, skipped, skip);
			open_batch(&d, time);
		}
		assert_int_equal(expand(), 30);
		assert_int_equal(expanded.b.length, plain.b.length);
		assert_memory_equal(expanded.bytes, plain.bytes, plain.b.length);
	}
	assert_in_range(count, 15000, 30000);
}

/* The BATCH begins at byte 32, and its marker at 56. */
static void put_three(apus_seq first)
{
	begin(&batched);
	open_batch(&(struct apus_wire_data_out){.seq = first, noise, 8}, (struct apus_wall){1});
	for (int i = 1; i < 3; i++)
		assert_true(add(&(struct apus_wire_data_out){.seq = first + i, noise, 8},
				APUS_WIRE_SKIP_NO_GAP, (struct apus_wall){1}));
}

static void a_sample_adds_one_word_within_the_limit(void **state)
{
	const struct apus_wire_data_out d = {.seq = 4, noise, 8};

	(void)state;
	put_three(1);
	assert_int_equal(batched.b.length, 96);
	batched.open.limit = batched.bytes + 107;
	assert_false(add(&d, APUS_WIRE_SKIP_NO_GAP, (struct apus_wall){1}));
	assert_int_equal(expand(), 3);
	batched.open.limit++;
	assert_true(add(&d, APUS_WIRE_SKIP_NO_GAP, (struct apus_wall){1}));
	assert_int_equal(expand(), 4);
}

static void a_damaged_batch_is_refused(void **state)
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

	(void)state;
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(damage); i++) {
		put_three(APUS_WIRE_SEQ_MAX - 2);
		assert_int_equal(expand(), 3);
		batched.bytes[damage[i][0]] = damage[i][1];
		assert_int_equal(expand(), -1);
		assert_int_equal(expanded.b.length, APUS_WIRE_HEADER_BYTES);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_batch_means_what_it_replaces),
		cmocka_unit_test(a_sample_adds_one_word_within_the_limit),
		cmocka_unit_test(a_damaged_batch_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
