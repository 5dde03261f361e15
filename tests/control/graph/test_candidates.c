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
	static const char *const names[] = {"", "a", "b", "c", "d", "e", "[ab]", "f"};
	struct apus_qos qos;

	(is_writer ? apus_qos_writer_default : apus_qos_reader_default)(&qos);
	qos.reliability = fixture_below(rng, 3) ? APUS_RELIABLE : APUS_BEST_EFFORT;
	qos.ownership = fixture_below(rng, 4) ? APUS_SHARED : APUS_EXCLUSIVE;
	qos.partitions = &names[fixture_below(rng, 7)];
	qos.partition_count = fixture_below(rng, 8) ? 1 : 2;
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

static void the_index_agrees_with_a_visit_of_all(void **)
{
	const struct apus_ctl_graph_config config = fixture_config();
	struct apus_ctl_graph *g = fixture_graph(&config);
	uint64_t rng = 1;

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
	apus_ctl_graph_destroy(g);
}

static int count_comparison(void *count, const struct apus_wire_endpoint_record *,
			    const struct apus_wire_endpoint_record *)
{
	++*(uint32_t *)count;
	return APUS_POLICY_NONE;
}

/* Writers and readers have different type hashes, so each comparison calls the type rule. */
static struct apus_ctl_endpoint *add_in_partition(struct apus_ctl_graph *g, uint32_t n,
						  bool is_writer)
{
	struct apus_wire_endpoint_record record;
	struct apus_ctl_endpoint *e;
	struct apus_qos qos;
	char name[16];

	snprintf(name, sizeof(name), "p%u", n);
	(is_writer ? apus_qos_writer_default : apus_qos_reader_default)(&qos);
	qos.partitions = (const char *[]){name};
	qos.partition_count = 1;
	qos.depth = 1 + n % 2;
	qos.consistency.kind = APUS_ALLOW_TYPE_COERCION;
	fixture_record(&record, 0, n + 1, is_writer, "t", "T", &qos);
	record.types.minimal.kind = 0xf1; /* EK_MINIMAL */
	record.types.minimal.bytes[0] = is_writer;
	assert_int_equal(apus_ctl_graph_add_endpoint(g, &record, &(struct apus_ctl_local){}, 1, &e),
			 APUS_CTL_ADMITTED);
	return e;
}

/* Two QoS alternate. An admission compares its counterpart, and one endpoint of each QoS. */
static void other_partitions_cost_one_comparison_for_each_qos(void **)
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
		assert_int_equal(add_in_partition(g, n, true)->match_count, 0);
		assert_int_equal(add_in_partition(g, n, false)->match_count, 1);
		assert_in_range(comparisons, 1, 5);
	}
	apus_ctl_graph_destroy(g);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_index_agrees_with_a_visit_of_all),
		cmocka_unit_test(other_partitions_cost_one_comparison_for_each_qos),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
