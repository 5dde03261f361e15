/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: an access by related identity returns what a scan returns, in the same order, and visits only
 * the replies to its request. Method: each random script runs twice, once with selects that name the
 * identity to the index and once with selects that only match it. The results must be equal.
 */
#include "tests/dataplane/support/history.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define SEEDS   192
#define STEPS   4000
#define SAMPLES 2000

static const struct apus_guid clients[] = {{{1}}, {{2}}};
static struct apus_dp_history h;
static struct apus_budget budget;
static void *memory;
static struct apus_mono now;
static uint64_t draws, slots, released, visits;

static uint32_t draw(uint32_t count)
{
	return (uint32_t)(apus_hash_number(draws++) >> 32) % count;
}

static void on_release(void *, uintptr_t)
{
	released++;
}

static void init(struct apus_dp_history_options o, uint64_t budget_bytes)
{
	o.max_samples = o.max_samples_per_instance = SAMPLES;
	o.max_loans = 64;
	o.release = on_release;
	o.instances = (struct apus_dp_instances_options){
		.capacity = SAMPLES, .key_bytes_max = 4, .match_count_max = 1, .budget = &budget};
	budget = (struct apus_budget){.limit_bytes = budget_bytes};
	memory = history_init(&h, &o);
	slots = released = 0;
	now.ns = 1;
}

static void fini(void)
{
	history_fini(&h);
	assert_int_equal(released, slots);
	assert_int_equal(apus_counter_get(&budget.used_bytes), 0);
	free(memory);
}

static struct apus_dp_instance *instance(uint32_t key)
{
	struct apus_dp_instance *i = apus_dp_instances_find(&h.instances, (uint8_t *)&key, 4);

	return i ? i : apus_dp_instances_insert(&h.instances, (uint8_t *)&key, 4);
}

static void put(uint32_t key, const struct apus_guid *client, apus_seq request, int64_t expires_ns)
{
	const struct apus_dp_marks marks = {.related_writer = *client, .related_seq = request};
	struct apus_dp_instance *i = instance(key);
	uint32_t idx;

	if (apus_dp_history_room(&h, i, 4) != APUS_DP_REFUSED_NOT)
		return;
	assert_true(apus_dp_history_reserve(&h));
	idx = apus_dp_history_new_entry(&h, &marks);
	h.entries[idx].record = (struct apus_dp_record){
		.source_time = {draw(1000)}, .expires_at = {expires_ns}, .slot_ref = slots++};
	h.any_expires |= expires_ns != INT64_MAX;
	apus_dp_history_store(&h, i, idx, false, h.options.by_source, &history_displaced.unread);
}

static bool answers(void *context, const struct apus_dp_sample *e)
{
	const struct apus_sample_identity *id = context;
	const struct apus_dp_marks *m = &apus_dp_history_extra(&h, e)->marks;

	visits++;
	return m->related_seq == id->seq && apus_guid_equal(&m->related_writer, &id->guid);
}

static struct apus_dp_select select_replies(struct apus_sample_identity *id, bool uses_index)
{
	return (struct apus_dp_select){.match = answers,
				       .match_context = id,
				       .related_writer = uses_index ? &id->guid : NULL,
				       .related_seq = id->seq};
}

/* Folds the entries that an access returns, in their order, into `digest`. Returns their number. */
static int fetch(const struct apus_dp_select *select, bool take, uint32_t max, uint64_t *digest)
{
	struct history_loan loans[64];
	const int count = history_access(&h, select, take, now, loans, max);

	for (int n = 0; n < count; n++) {
		*digest = apus_hash_number(*digest + loans[n].entry->stamp);
		*digest = apus_hash_number(*digest + (uint64_t)loans[n].sample_rank);
		assert_int_equal(history_return(&h, loans[n].token), 0);
	}
	return count;
}

/* One step of a script. A sample with the request number 0 answers nothing. */
static void step(uint32_t keys, uint32_t requests, bool uses_index, uint64_t *digest)
{
	const uint32_t kind = draw(100), key = draw(keys), max = 1 + draw(4);
	struct apus_sample_identity id = {clients[draw(2)]};
	struct apus_dp_select select;

	id.seq = draw(requests + 1);
	select = select_replies(&id, uses_index);
	if (kind < 72) {
		put(key, &id.guid, id.seq, draw(4) ? INT64_MAX : now.ns + draw(300));
	} else if (kind < 75) {
		apus_dp_history_change(
			&h, instance(key),
			&(struct apus_dp_record){.change = APUS_DP_DISPOSE,
						 .slot_ref = APUS_DP_NONE},
			&(struct apus_dp_marks){.related_writer = id.guid, .related_seq = id.seq});
	} else if (kind < 79) {
		fetch(NULL, true, max, digest);
	} else if (kind < 81) {
		apus_dp_history_shed(&h, now);
	} else {
		select.sample_states = draw(3) ? 0 : (uint8_t)draw(4);
		select.view_states = draw(5) ? 0 : (uint8_t)draw(4);
		select.stamp_max = draw(8) ? 0 : *h.stamp / 2;
		fetch(&select, kind < 90, kind % 8 ? max : 64, digest);
	}
	*digest += h.sample_count;
	now.ns++;
}

static uint64_t run_script(uint32_t seed, bool uses_index)
{
	static const uint32_t sizes[] = {1, 5, 60, 700};
	const uint32_t keys = sizes[seed % 4], requests = sizes[seed / 4 % 4];
	uint64_t digest = 0;

	draws = (uint64_t)seed << 32;
	init((struct apus_dp_history_options){.by_instance = seed & 16,
					      .grows = seed & 32,
					      .keep_all = seed / 64 == 0,
					      .by_source = seed % 7 == 0,
					      .depth = 1 + 300 / keys},
	     UINT32_MAX);
	for (int n = 0; n < STEPS; n++)
		step(keys, requests, uses_index, &digest);
	assert_int_equal(h.related.is_on, uses_index && !h.options.by_source);
	while (fetch(NULL, true, 64, &digest))
		continue;
	fini();
	return digest;
}

static void results_equal_those_of_a_scan(void **)
{
	for (uint32_t seed = 0; seed < SEEDS; seed++)
		if (run_script(seed, true) != run_script(seed, false))
			fail_msg("seed %u", seed);
}

static void put_replies(uint32_t keys, uint32_t first, uint32_t last)
{
	for (uint32_t k = first; k <= last; k++)
		put(k % keys, clients, k, INT64_MAX);
}

/* Takes the one reply to a request. Returns how often an entry was examined. */
static uint64_t take_reply(apus_seq request)
{
	struct apus_sample_identity id = {clients[0], request};
	const struct apus_dp_select select = select_replies(&id, true);

	visits = 0;
	assert_int_equal(fetch(&select, true, 64, &(uint64_t){0}), 1);
	return visits;
}

/* The budget is empty, so declared limits must have reserved the index. */
static void a_take_visits_only_its_replies(void **)
{
	for (int kind = 0; kind < 4; kind++) {
		init((struct apus_dp_history_options){.keep_all = true, .by_instance = kind & 1},
		     0);
		put_replies(kind & 2 ? SAMPLES : 1, 1, SAMPLES);
		for (int n = 0; n < SAMPLES; n++)
			assert_in_range(take_reply(1 + n * 773 % SAMPLES), 1, 2);
		fini();
	}
}

static void without_memory_a_take_scans(void **)
{
	init((struct apus_dp_history_options){.keep_all = true, .grows = true}, UINT32_MAX);
	put_replies(1, 1, 128);
	budget.limit_bytes = apus_counter_get(&budget.used_bytes);
	assert_int_equal(take_reply(128), 128);
	budget.limit_bytes = UINT32_MAX;
	assert_int_equal(take_reply(127), 1);
	/* The history grows, and the index cannot follow. */
	put_replies(1, 127, 128);
	assert_true(apus_dp_history_reserve(&h));
	budget.limit_bytes = apus_counter_get(&budget.used_bytes);
	put_replies(1, 129, 200);
	assert_int_equal(take_reply(200), 200);
	budget.limit_bytes = UINT32_MAX;
	assert_int_equal(take_reply(199), 1);
	assert_false(apus_budget_has_refused(&budget));
	fini();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(results_equal_those_of_a_scan),
		cmocka_unit_test(a_take_visits_only_its_replies),
		cmocka_unit_test(without_memory_a_take_scans),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
