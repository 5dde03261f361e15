/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a volatile reliable reader gets no hole and no loss from what was sent to its siblings.
 * Method: it is created while samples that name no reader, and then some that name another, wait in
 * the socket of its driven worker.
 */
#include "tests/api/support/tick_type.h"

static void write_five(struct apus_writer *w)
{
	for (int i = 0; i < 5; i++)
		assert_int_equal(apus_write(w, &(struct tick){0}), 0);
}

static void its_share_begins_with_its_match(void **state)
{
	struct apus_reader *leaving, *late;
	struct apus_lost_status lost;
	struct apus_sample s[16];
	struct apus_writer *w;
	struct route_pair p;

	(void)state;
	route_open(&p, ROUTE_UDP, 3, NULL);
	w = tick_writer(&p, "Newcomer", false);
	(void)tick_reader(&p, "Newcomer", false, 0);
	leaving = tick_reader(&p, "Newcomer", false, 0);
	route_match(&p, w, 2, leaving, 1);
	write_five(w);
	apus_reader_destroy(leaving);
	for (int i = 0; i < 10000 && apus_writer_matched(w) != 1; i++) {
		apus_worker_poll(p.w, 0);
		usleep(1000);
	}
	write_five(w);
	late = tick_reader(&p, "Newcomer", false, 0);
	route_match(&p, w, 2, late, 1);
	write_five(w);
	route_settle(&p);
	assert_int_equal(apus_take(late, s, 16, NULL), 5);
	assert_int_equal(s[0].info.seq, 11);
	assert_true(apus_reader_lost_status(late, NULL, &lost) >= 0);
	assert_int_equal(lost.total, 0);
	route_close(&p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(its_share_begins_with_its_match)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
