/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a reader that receives and takes runs shows, counts and acknowledges what it would for single samples.
 * Method: seeded random QoS and operations, against two references.
 *   - A twin gets a GAP and a DATA for each record. Its samples take every step of admission, and its takes
 *     walk the history. rhc/test_history_model.c checks those two against DDS.
 *   - While the QoS is simple, the history must also equal a plain array.
 */
#include "control/filter/filter.h"
#include "dataplane/reader/internal.h"
#include "tests/dataplane/support/wire_pair.h"

#include <apus/log.h>
#include <apus/stream.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

enum { SEEDS = 240, STEPS = 120, WRITERS = 2, KEYS = 6, ROOM = 150, TAKE = 70, BYTES = 64 };
enum { BY_RUNS, TWIN };

static const struct apus_guid stream = {{1, [15] = APUS_STREAM_KIND}};
static struct wire_pair pair;
static struct apus_dp_reader *readers[2];
static struct apus_dp_reader_snapshot *snapshots[2];
static struct apus_dp_history_options limits;
static struct apus_type keyless_type;
static uint64_t random_state;
static uint32_t seed;

static struct scene {
	bool is_simple; /* samples come in order, and only the limits of the history apply */
	bool is_keyless, is_reliable, is_stream, has_filter, expires;
} scene;

static uint32_t draw(uint32_t n)
{
	return wire_random(&random_state, n);
}

#define EQUAL(a, b)                                                                         \
	do {                                                                                \
		if ((int64_t)(a) != (int64_t)(b))                                           \
			fail_msg("seed %u: %s is %lld, not %lld", seed, #a, (long long)(a), \
				 (long long)(b));                                           \
	} while (0)

/* The number decides the content, so that a repair and a stream's copy equal the original. */
static uint32_t key_of(apus_seq seq)
{
	return scene.is_keyless ? 0
				: (uint32_t)(apus_hash_number((uint64_t)seq + seed) >> 40) % KEYS;
}

static uint32_t encode(apus_seq seq, uint8_t *payload)
{
	struct apus_shape shape = {.x = (int32_t)(seq % 11), .y = (int32_t)seq};
	int bytes;

	snprintf(shape.color, sizeof(shape.color), "%0*u", key_of(seq) % 5 ? 2 : 20, key_of(seq));
	bytes = apus_type_encode(&apus_shape_type, &shape, APUS_XCDR2, false, payload, BYTES);
	assert_true(bytes > 0);
	return !scene.is_simple && seq % 97 > 94 ? 4 : (uint32_t)bytes;
}

/* ---- the array ------------------------------------------------------------------------------ */

static apus_seq stored[ROOM];
static uint32_t stored_count;

static uint32_t model_count(uint32_t key)
{
	uint32_t count = 0;

	for (uint32_t k = 0; k < stored_count; k++)
		count += key_of(stored[k]) == key;
	return count;
}

static apus_seq model_remove_oldest(uint32_t key)
{
	uint32_t k = 0;
	apus_seq seq;

	while (key_of(stored[k]) != key)
		k++;
	seq = stored[k];
	memmove(stored + k, stored + k + 1, (--stored_count - k) * sizeof(*stored));
	return seq;
}

static void model_store(apus_seq seq)
{
	const uint32_t own = model_count(key_of(seq));
	const bool is_full = stored_count == limits.max_samples;

	if (!limits.keep_all && own && (is_full || own == limits.depth))
		model_remove_oldest(key_of(seq));
	else if (is_full || own == limits.max_samples_per_instance)
		return;
	stored[stored_count++] = seq;
}

static void model_take(const struct apus_sample *got, uint32_t count, uint32_t max)
{
	uint32_t key = KEYS;

	EQUAL(count, apus_seq_min(max, stored_count));
	for (uint32_t k = 0; k < count; k++) {
		apus_seq seq;

		if (!limits.by_instance || !model_count(key))
			key = key_of(stored[0]);
		seq = model_remove_oldest(key);
		EQUAL(got[k].info.seq, seq);
	}
}

/* ---- the readers ---------------------------------------------------------------------------- */

static void match(int which, const struct apus_dp_predicate *filter, uint32_t writer_depth)
{
	struct apus_dp_reader_snapshot *snap =
		calloc(1, sizeof(*snap) + WRITERS * sizeof(snap->match[0]));
	uint64_t retired;

	assert_non_null(snap);
	snap->generation = 1;
	snap->match_count = WRITERS;
	snap->filter = scene.has_filter ? filter : NULL;
	snap->filter_generation = scene.has_filter;
	for (uint32_t k = 0; k < WRITERS; k++)
		snap->match[k] = (struct apus_dp_writer_match){
			.guid = apus_guid_make(&pair.a.prefix, (struct apus_eid){0x102 + (k << 8)}),
			.peer = pair.a.peer,
			.match_id = 1 + k,
			.reliable = scene.is_reliable,
			.stream = scene.is_stream ? stream : (struct apus_guid){{0}},
			.sends_tallies = scene.has_filter,
			.strength = (int32_t)k,
			.depth = writer_depth,
			.lease_ns = APUS_INFINITE_NS,
			.lifespan_ns = scene.expires ? 1000 * APUS_NS_PER_SEC : APUS_INFINITE_NS};
	snapshots[which] = snap;
	apus_dp_reader_publish(&pair.epoch, &readers[which]->port, snap, &retired);
	apus_dp_worker_end_turn(pair.b.worker);
	apus_dp_worker_take_turn(pair.b.worker);
	assert_int_equal(readers[which]->match_count, WRITERS);
}

static void draw_scene(void)
{
	scene = (struct scene){.is_simple = seed % 4 == 0, .is_keyless = draw(3) == 0};
	if (!scene.is_simple) {
		scene.is_reliable = draw(3);
		scene.is_stream = draw(3) == 0;
		scene.has_filter = draw(3) == 0;
		scene.expires = draw(4) == 0;
	}
	limits = (struct apus_dp_history_options){.max_loans = TAKE,
						  .deadline_ns = APUS_INFINITE_NS};
	limits.keep_all = draw(2);
	limits.by_instance = draw(4);
	limits.depth = 1 + draw(4);
	limits.max_samples = draw(2) ? ROOM : 4 + draw(30);
	limits.max_samples_per_instance = draw(3) ? limits.max_samples : 4;
	limits.instances.capacity = scene.is_simple || draw(5) ? KEYS : KEYS - 1;
	if (draw(2))
		limits.deadline_ns = 3 * APUS_NS_PER_MS;
}

static void create_readers(const struct apus_dp_predicate *filter)
{
	const uint32_t writer_depth = draw(2);
	struct apus_dp_reader_config c = {
		.reliable = scene.is_reliable,
		.type = scene.is_keyless ? &keyless_type : &apus_shape_type,
		.payload_bytes_max = BYTES,
		.match_max = WRITERS,
		.held_max = 64,
		.inbox = {.lifespan_ns = APUS_INFINITE_NS, .history = limits}};

	c.grows = draw(2) ? APUS_GROWS_SAMPLES | APUS_GROWS_INSTANCES : 0;
	c.inbox.exclusive = !scene.is_simple && draw(2);
	c.inbox.last_value = !scene.is_simple && !limits.keep_all && draw(2);
	for (int k = 0; k < 2; k++) {
		c.guid = apus_guid_make(&pair.b.prefix, (struct apus_eid){0x207u + (k << 8)});
		assert_int_equal(apus_dp_reader_create(pair.b.worker, &c, &readers[k]), 0);
		readers[k]->topic = "Model";
		apus_dp_worker_add_reader(pair.b.worker, readers[k]);
		match(k, filter, writer_depth);
	}
	/* This step leaves no sample routine, and does nothing else in an order by reception. */
	for (uint32_t k = 0; k < WRITERS; k++)
		readers[TWIN]->inbox.peers.peers[k].steps |= APUS_DP_STEP_ORDER;
}

/* ---- operations ----------------------------------------------------------------------------- */

static struct apus_wire_data data_of(apus_seq seq, const struct apus_wire_sample *sample,
				     uint32_t status)
{
	struct apus_wire_data data = {.reader = {1},
				      .seq = seq,
				      .payload = sample->payload,
				      .payload_bytes = sample->payload_bytes};

	if (scene.is_stream || status)
		data.qos = (struct apus_wire_inline_qos){
			.list = sample->payload,
			.status_info = status,
			.has_related = scene.is_stream,
			.related_guid = stream,
			.related_seq = apus_wire_original_pack(seq, APUS_FEED_NEXT)};
	return data;
}

static void send_singly(struct apus_dp_reader_state *s, apus_seq next,
			const struct apus_wire_run *records, uint32_t status)
{
	for (const struct apus_wire_sample *at = records->samples;
	     at < records->samples + records->count; next = at++->seq + 1) {
		const struct apus_wire_data data = data_of(at->seq, at, status);
		const struct apus_wire_gap gap = {
			.reader = {1},
			.start = next,
			.set.base = at->seq,
			.has_filtered_count = at->skip != APUS_WIRE_SKIP_GAP,
			.filtered_count = at->skip == APUS_WIRE_SKIP_FILTERED};

		if (at->skip)
			apus_dp_reader_gap(s, &gap, pair.now);
		apus_dp_reader_data(s, &data, &(struct apus_dp_origin){.timestamp = at->timestamp},
				    pair.now);
		if (scene.is_simple)
			model_store(at->seq);
	}
}

/* A run begins at the next number, overlaps what has come, or leaves a hole. */
static void send_batch(uint32_t writer)
{
	static uint8_t payloads[APUS_WIRE_RUN_MAX][BYTES];
	const uint32_t status = scene.is_simple || draw(8) ? 0 : 1 + draw(3);
	const apus_seq shift = scene.is_simple || draw(4) ? 0 : (apus_seq)draw(40) - 20;
	const apus_seq first =
		apus_seq_max(readers[TWIN]->matches[writer]->net.window.next + shift, 1);
	const bool skips = !scene.is_simple && draw(scene.is_stream ? 30 : 2) == 0;
	struct apus_wire_sample samples[APUS_WIRE_RUN_MAX] = {0};
	struct apus_wire_run records = {samples, first,
					1 + draw(status || draw(3) ? 6 : APUS_WIRE_RUN_MAX)};
	apus_seq seq = first - 1;

	for (uint32_t k = 0; k < records.count; k++) {
		struct apus_wire_sample *s = &samples[k];

		if (skips && draw(4) == 0) {
			s->skip = draw(3) ? APUS_WIRE_SKIP_FILTERED : draw(4);
			records.skips |= 1u << s->skip;
			seq += 1 + draw(3);
		}
		s->seq = ++seq;
		s->timestamp.ns = draw(20) ? INT64_MAX / 4 + s->seq : 1;
		s->payload = payloads[k];
		s->payload_bytes = encode(s->seq, payloads[k]);
		records.payload_bytes += s->payload_bytes;
	}
	records.head = data_of(first, samples, status);
	apus_dp_reader_run(readers[BY_RUNS]->matches[writer], &records, NULL,
			   &(struct apus_dp_origin){0}, pair.now);
	send_singly(readers[TWIN]->matches[writer], first, &records, status);
}

static void send_tally(uint32_t writer)
{
	const apus_seq end = readers[TWIN]->matches[writer]->net.window.next + draw(30);
	const struct apus_wire_tally tally = {
		.end = end, .passed = end * 9 / 10, .applied_from = 1};

	for (int k = 0; k < 2; k++)
		apus_dp_reader_tally(readers[k]->matches[writer], &tally, pair.now);
}

static void access_both(bool take, bool has_mask)
{
	const struct apus_select select = {.sample_states = has_mask ? 2 : 0};
	const uint32_t max = 1 + draw(draw(3) ? TAKE : 3);
	struct apus_sample got[2][TAKE];
	int count[2];

	for (int k = 0; k < 2; k++)
		count[k] = apus_dp_reader_access_where(readers[k],
						       k == TWIN || has_mask ? &select : NULL, NULL,
						       take, pair.now, got[k], max);
	EQUAL(count[BY_RUNS], count[TWIN]);
	if (scene.is_simple && take)
		model_take(got[BY_RUNS], (uint32_t)count[BY_RUNS], max);
	for (int n = 0; n < count[TWIN]; n++) {
		struct apus_sample *a = &got[BY_RUNS][n], *b = &got[TWIN][n];

		EQUAL(a->info.seq, b->info.seq);
		assert_memory_equal(&a->info, &b->info, sizeof(a->info));
		EQUAL(a->payload_bytes, b->payload_bytes);
		assert_memory_equal(a->payload, b->payload, a->payload_bytes);
		assert_int_equal(apus_dp_loan_return(readers[BY_RUNS], a), 0);
		assert_int_equal(apus_dp_loan_return(readers[TWIN], b), 0);
	}
}

#define SAME(field) EQUAL(readers[BY_RUNS]->field, readers[TWIN]->field)

static void compare_state(void)
{
	uint64_t missed[2];

	for (int k = 0; k < APUS_DP_ADMIT_RESULTS; k++)
		SAME(counters.results[k].value);
	for (int k = 0; k < APUS_DP_LOSS_CAUSES; k++)
		SAME(inbox.counters.lost[k].value);
	for (int k = 0; k < WRITERS; k++) {
		SAME(matches[k]->net.window.next);
		SAME(matches[k]->net.window.refused);
		SAME(matches[k]->net.window.delivered_end);
		SAME(matches[k]->net.reports.kept_bytes);
		SAME(matches[k]->net.tallies.arrived);
	}
	SAME(counters.received.value);
	SAME(counters.delivered.value);
	SAME(counters.duplicates.value);
	SAME(counters.gaps.value);
	SAME(counters.no_slot.value);
	SAME(inbox.counters.available);
	SAME(inbox.counters.rejected);
	SAME(held.count);
	for (int k = 0; k < 2; k++)
		missed[k] = apus_dp_deadlines_missed(&readers[k]->inbox.history.instances.deadlines,
						     pair.now, NULL);
	EQUAL(missed[BY_RUNS], missed[TWIN]);
}

/* Returns how many samples the readers have delivered. */
static uint64_t play(const struct apus_dp_predicate *filter)
{
	uint64_t delivered;

	random_state = apus_hash_number(seed);
	stored_count = 0;
	draw_scene();
	create_readers(filter);
	for (int step = 0; step < STEPS; step++) {
		const uint32_t what = draw(20);

		pair.now.ns += draw(APUS_NS_PER_MS);
		if (what < 11)
			send_batch(draw(WRITERS));
		else if (what == 11 && scene.has_filter)
			send_tally(draw(WRITERS));
		else
			access_both(what < 19, what == 19 && seed % 5 == 0);
		compare_state();
	}
	delivered = apus_counter_get(&readers[BY_RUNS]->counters.delivered);
	for (int k = 0; k < 2; k++) {
		apus_dp_worker_remove_reader(pair.b.worker, readers[k]);
		apus_dp_reader_destroy(readers[k]);
		free(snapshots[k]);
	}
	return delivered;
}

static void runs_equal_single_samples(void **)
{
	struct apus_dp_predicate *filter;
	static struct apus_member members[8];
	uint64_t delivered = 0;

	apus_set_log_handler(NULL, NULL, APUS_LOG_OFF);
	keyless_type = apus_shape_type;
	keyless_type.members = memcpy(members, apus_shape_type.members,
				      apus_shape_type.member_count * sizeof(*members));
	members[0].key = false;
	assert_int_equal(
		apus_ctl_filter_compile(&apus_shape_type, "x > 1", NULL, 0, NULL, &filter, NULL),
		0);
	wire_pair_init_as(&pair, 1, APUS_WIRE_VENDOR, 1000);
	for (seed = 0; seed < SEEDS; seed++) {
		apus_dp_worker_take_turn(pair.b.worker);
		delivered += play(filter);
		apus_dp_worker_end_turn(pair.b.worker);
	}
	assert_true(delivered > (uint64_t)SEEDS * STEPS);
	wire_pair_fini(&pair);
	apus_ctl_filter_free(filter);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(runs_equal_single_samples)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
