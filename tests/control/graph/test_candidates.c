/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the index of a topic finds the same counterparts as a visit of all endpoints, in the same order,
 * and passes over those in other partitions.
 * Method: random admissions, changes and removals on one topic. A type rule counts the comparisons.
 */
#include "graph_fixture.h"

#include <stdio.h>

#define ENDPOINTS 24
#define PAIRS     1000

static struct apus_qos random_qos(bool is_writer, uint64_t *rng)
{
	static const char *const names[] = {"",  "a", "b", "c", "d", "e", "[ab]",
					    "f", "a", "c", "a", "",  "d"};
	struct apus_qos qos;

	(is_writer ? apus_qos_writer_default : apus_qos_reader_default)(&qos);
	qos.reliability = fixture_below(rng, 3) ? APUS_RELIABLE : APUS_BEST_EFFORT;
	qos.ownership = fixture_below(rng, 4) ? APUS_SHARED : APUS_EXCLUSIVE;
	qos.partitions = &names[fixture_below(rng, 10)];
	qos.partition_count = fixture_below(rng, 2) ? 1 : fixture_below(rng, 5);
	return qos;
}

static void check_search(struct apus_ctl_graph *g, uint32_t group, uint64_t *rng)
{
	const bool is_writer = fixture_below(rng, 2), is_local = fixture_below(rng, 2);
	const struct apus_qos qos = random_qos(is_writer, rng);
	struct apus_wire_endpoint_record record;
	uint32_t count, expected = 0;

	fixture_record(&record, !is_local, ENDPOINTS + 1, is_writer, "t", "T", &qos);
	count = apus_ctl_graph_judge(g, group, &record, is_local, NULL);
	for (struct apus_ctl_endpoint *e = NULL; (e = apus_ctl_graph_next_endpoint(g, e));) {
		int policy;

		if (e->is_writer == is_writer || (!e->is_local && !is_local))
			continue;
		policy = apus_ctl_graph_peer_mismatch(g, is_writer ? &record : e->record,
						      is_writer ? e->record : &record,
						      &g->config.types);
		if (policy == APUS_POLICY_PARTITION)
			continue;
		assert_true(expected < count);
		assert_int_equal(g->verdicts[expected].idx, e->idx);
		assert_int_equal(g->verdicts[expected++].policy, policy);
	}
	assert_int_equal(count, expected);
}

static void check_random_changes(struct apus_budget *budget)
{
	struct apus_ctl_graph_config config = fixture_config();
	struct apus_ctl_graph *g;
	uint64_t rng = 1;

	config.budget = budget;
	g = fixture_graph(&config);
	fixture_add_participant(g, 1);
	for (apus_seq generation = 1; generation <= 50000; generation++) {
		const uint32_t key = fixture_below(&rng, ENDPOINTS), participant = key / 2 % 2;
		const bool is_writer = key % 2;
		const struct apus_guid guid = fixture_guid(participant, key + 1, is_writer);
		const struct apus_qos qos = random_qos(is_writer, &rng);
		struct apus_ctl_endpoint *e;

		if (fixture_below(&rng, 3) == 0) {
			(void)apus_ctl_graph_remove_endpoint(g, &guid);
			continue;
		}
		assert_true(fixture_add(g, participant, key + 1, is_writer, "t", &qos, generation,
					&e) > 0);
		check_search(g, e->group, &rng);
	}
	for (struct apus_ctl_endpoint *e; (e = apus_ctl_graph_next_endpoint(g, NULL));) {
		const struct apus_guid guid = e->guid;

		assert_int_equal(apus_ctl_graph_remove_endpoint(g, &guid), 0);
	}
	assert_int_equal(g->index_table.count, 0);
	assert_int_equal(g->extra_entry_count, 0);
	apus_ctl_graph_destroy(g);
	assert_int_equal(apus_counter_get(&budget->used_bytes), 0);
}

static void the_index_agrees_with_a_visit_of_all(void **)
{
	struct apus_budget budget = {.limit_bytes = 1 << 20};

	check_random_changes(&budget);
	assert_false(apus_budget_has_refused(&budget));
}

static void several_partitions_match_without_memory_for_their_entries(void **)
{
	struct apus_budget budget = {.limit_bytes = 256};

	check_random_changes(&budget);
	assert_true(apus_budget_has_refused(&budget));
}

static int count_comparison(void *count, const struct apus_wire_endpoint_record *,
			    const struct apus_wire_endpoint_record *)
{
	++*(uint32_t *)count;
	return APUS_POLICY_NONE;
}

/* Writers and readers have different type hashes, so each comparison calls the type rule. */
static struct apus_ctl_endpoint *put_in_partitions(struct apus_ctl_graph *g, uint32_t n,
						   bool is_writer, uint32_t count,
						   apus_seq generation)
{
	struct apus_wire_endpoint_record record;
	struct apus_ctl_endpoint *e;
	struct apus_qos qos;
	char names[3][48];

	for (uint32_t i = 0; i < count; i++)
		snprintf(names[i], sizeof(names[i]), "p%u.%u.%u", n, i, (uint32_t)generation);
	(is_writer ? apus_qos_writer_default : apus_qos_reader_default)(&qos);
	qos.partitions = (const char *[]){names[0], names[1], names[2]};
	qos.partition_count = count;
	qos.depth = 1 + n % 2;
	qos.consistency.kind = APUS_ALLOW_TYPE_COERCION;
	fixture_record(&record, 0, n + 1, is_writer, "t", "T", &qos);
	record.types.minimal.kind = 0xf1; /* EK_MINIMAL */
	record.types.minimal.bytes[0] = is_writer;
	assert_int_equal(
		apus_ctl_graph_add_endpoint(g, &record, &(struct apus_ctl_local){}, generation, &e),
		generation == 1 ? APUS_CTL_ADMITTED : APUS_CTL_CHANGED);
	return e;
}

/* Two QoS alternate. An admission compares its counterpart, and one endpoint of each QoS.
 * A change also compares the match that it ends, twice. */
static void check_comparisons(uint32_t partition_count)
{
	struct apus_ctl_graph_config config = fixture_config();
	struct apus_ctl_graph *g;
	uint32_t comparisons;

	config.local_endpoints = 2 * PAIRS;
	config.types =
		(struct apus_ctl_type_rule){.assignable = count_comparison, .user = &comparisons};
	g = fixture_graph(&config);
	for (uint32_t n = 0; n < PAIRS; n++) {
		comparisons = 0;
		assert_int_equal(put_in_partitions(g, n, true, partition_count, 1)->match_count, 0);
		assert_int_equal(put_in_partitions(g, n, false, partition_count, 1)->match_count,
				 1);
		assert_in_range(comparisons, 1, 5);
	}
	for (uint32_t n = 0; n < PAIRS; n++) {
		comparisons = 0;
		assert_int_equal(put_in_partitions(g, n, true, partition_count, 2)->match_count, 0);
		assert_int_equal(put_in_partitions(g, n, false, partition_count, 2)->match_count,
				 1);
		assert_in_range(comparisons, 1, 7);
	}
	apus_ctl_graph_destroy(g);
}

static void other_partitions_cost_one_comparison_for_each_qos(void **)
{
	check_comparisons(1);
}

static void several_partitions_cost_as_many_comparisons_as_one(void **)
{
	check_comparisons(3);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_index_agrees_with_a_visit_of_all),
		cmocka_unit_test(several_partitions_match_without_memory_for_their_entries),
		cmocka_unit_test(other_partitions_cost_one_comparison_for_each_qos),
		cmocka_unit_test(several_partitions_cost_as_many_comparisons_as_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
