/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: tables without a declared limit grow with use, keep what they hold, and stop at the budget.
 * Method: graphs start with the smallest room. The tests fill them, look everything up again, and
 * compare the budget before and after.
 */
#include "tests/control/graph/graph_fixture.h"

#include <apus/log.h>
#include <stdio.h>

static struct apus_ctl_graph_config growing(struct apus_budget *budget)
{
	struct apus_ctl_graph_config c = fixture_config();

	c.participants = c.local_endpoints = 65536;
	c.remote_writers = c.remote_readers = c.matches = 1 << 20;
	c.record_bytes = 32 << 20;
	memset(c.grows, true, sizeof(c.grows));
	c.budget = budget;
	return c;
}

static int add(struct apus_ctl_graph *g, uint32_t participant, uint32_t key, bool is_writer,
	       struct apus_ctl_endpoint **endpoint_out)
{
	char topic[16];

	snprintf(topic, sizeof(topic), "T%u", key);
	return fixture_add(g, participant, key, is_writer, topic, NULL, 1, endpoint_out);
}

static bool note_slots(void *user, const struct apus_ctl_graph_slots *slots)
{
	*(struct apus_ctl_graph_slots *)user = *slots;
	return true;
}

static void everything_is_found_where_it_was_put(void **)
{
	enum { COUNT = 3000, PEERS = 300 };
	static struct apus_ctl_endpoint *writers[COUNT], *readers[COUNT];
	struct apus_budget budget = {.limit_bytes = 1 << 30};
	struct apus_ctl_graph_config c = growing(&budget);
	struct apus_ctl_graph_slots told;
	struct apus_ctl_graph *g;

	c.reserve = note_slots;
	c.reserve_user = &told;
	assert_true(apus_ctl_graph_first_bytes(&c) < 136 << 10);
	g = fixture_graph(&c);
	for (uint32_t i = 0; i < COUNT; i++) {
		fixture_add_participant(g, 1 + i % PEERS);
		assert_int_equal(add(g, 1 + i % PEERS, i, false, &readers[i]), APUS_CTL_ADMITTED);
		assert_int_equal(add(g, 0, i, true, &writers[i]), APUS_CTL_ADMITTED);
	}
	for (uint32_t i = 0; i < COUNT; i++) {
		const struct apus_guid guid = fixture_guid(1 + i % PEERS, i, false);
		const struct apus_ctl_match *m = apus_ctl_graph_match(g, writers[i], readers[i]);

		assert_ptr_equal(apus_ctl_graph_endpoint(g, &guid), readers[i]);
		assert_ptr_equal(readers[i]->participant,
				 fixture_add_participant(g, 1 + i % PEERS));
		assert_non_null(m);
		assert_true(m->idx < told.matches && writers[i]->own->idx < told.owns &&
			    readers[i]->participant->idx < told.participants);
	}
	assert_in_range(apus_counter_get(&budget.growths), 20, 50);
	apus_ctl_graph_destroy(g);
	assert_int_equal(apus_counter_get(&budget.used_bytes), 0);
}

static void peers_leave_most_of_the_budget_to_the_application(void **)
{
	struct apus_budget budget = {.limit_bytes = 2 << 20};
	struct apus_ctl_graph_config c = growing(&budget);
	struct apus_ctl_graph *g = fixture_graph(&c);
	uint32_t remote = 0, local = 0;
	uint64_t used;

	fixture_add_participant(g, 1);
	while (add(g, 1, remote, true, NULL) > 0)
		remote++;
	assert_in_range(apus_counter_get(&budget.used_bytes), 400 << 10, 512 << 10);
	assert_int_equal(apus_counter_get(&apus_ctl_graph_counters(g)->refused_writers), 1);
	while (add(g, 0, local, true, NULL) > 0)
		local++;
	assert_true(remote > 1000 && local > 1000);

	used = apus_counter_get(&budget.used_bytes);
	assert_int_equal(add(g, 0, local, true, NULL), APUS_ELIMIT);
	assert_non_null(strstr(apus_last_error(APUS_ELIMIT), "memory.budget_mib (2)"));
	assert_int_equal(apus_ctl_graph_local_count(g), local);
	assert_int_equal(apus_counter_get(&budget.used_bytes), used);
	apus_ctl_graph_destroy(g);
}

static void a_declared_limit_needs_no_budget(void **)
{
	struct apus_budget budget = {.limit_bytes = 0};
	struct apus_ctl_graph_config c = growing(&budget);
	struct apus_ctl_graph *g;

	c.local_endpoints = 100;
	c.grows[APUS_CTL_LOCAL_ENDPOINTS] = false;
	g = fixture_graph(&c);
	fixture_add_participant(g, 1);
	for (uint32_t i = 0; i < 200; i++)
		(void)add(g, 1, i, true, NULL);
	for (uint32_t i = 0; i < 100; i++)
		assert_int_equal(add(g, 0, i, true, NULL), APUS_CTL_ADMITTED);
	assert_int_equal(add(g, 0, 100, true, NULL), APUS_ELIMIT);
	assert_non_null(strstr(apus_last_error(APUS_ELIMIT), "limits.local_endpoints (100)"));
	apus_ctl_graph_destroy(g);
}

static void unvalidated_participants_are_bounded(void **)
{
	struct apus_ctl_graph_config c = growing(NULL);
	struct apus_wire_participant_record record;
	struct apus_ctl_graph *g;
	uint32_t n = 0;

	c.await_proof = true;
	g = fixture_graph(&c);
	do
		record = fixture_participant(++n);
	while (fixture_announce(g, &record, true, NULL) > 0);
	assert_int_equal(apus_ctl_graph_participant_count(g), 1024);
	apus_ctl_graph_prove(g, fixture_add_participant(g, 1));
	fixture_add_participant(g, n);
	apus_ctl_graph_destroy(g);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(everything_is_found_where_it_was_put),
		cmocka_unit_test(peers_leave_most_of_the_budget_to_the_application),
		cmocka_unit_test(a_declared_limit_needs_no_budget),
		cmocka_unit_test(unvalidated_participants_are_bounded),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
