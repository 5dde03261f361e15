/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: engines that are siblings act as one host, whichever of them receives a frame.
 * Method: two siblings and a neighbour on a link that is cut; frames and notices are moved here.
 */
#include <stdarg.h>
#include <setjmp.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "apus/core.h"
#include "tests/dataplane/io/ip/link.h"

enum { FIRST, SECOND, NEIGHBOUR };

static struct link l;

static int set_up(void **state)
{
	(void)state;
	link_init(&l);
	l.cut = true;
	for (uint32_t i = FIRST; i <= NEIGHBOUR; i++) {
		struct apus_ip_config c = link_config6(i == NEIGHBOUR ? 2 : 1);

		c.sibling_count = i == NEIGHBOUR ? 1 : 2;
		c.sibling_idx = i == SECOND;
		link_add(&l, &c);
	}
	link_run(&l, 5 * APUS_NS_PER_SEC);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	link_fini(&l);
	return 0;
}

static const struct link_frame *last(void)
{
	return &l.frames[l.frame_count - 1];
}

static void carry_notice(uint32_t from, uint32_t to)
{
	struct apus_ip_notice notice;

	assert_true(apus_ip_take_notice(l.host[from], &notice));
	apus_ip_hear_notice(l.host[to], &notice, l.now);
	assert_false(apus_ip_take_notice(l.host[from], &notice));
	assert_false(apus_ip_take_notice(l.host[to], &notice)); /* or it would go round for ever */
	link_pump(&l);
}

static void an_answer_reaches_who_asked(void **state)
{
	const struct apus_ip_endpoint to[] = {link_v4(10, 0, 0, 2, 7400), link_v6(2, 7400)};

	(void)state;
	for (uint32_t i = 0; i < 2; i++) {
		assert_int_equal(link_send(&l, SECOND, to[i], "swift", 5), APUS_EAGAIN);
		link_input(&l, NEIGHBOUR, last()->data, last()->bytes);
		link_input(&l, FIRST, last()->data, last()->bytes);
		carry_notice(FIRST, SECOND);
		assert_int_equal(last()->host, SECOND);
		assert_int_equal(link_input(&l, NEIGHBOUR, last()->data, last()->bytes),
				 APUS_IP_UDP);
	}
}

static void the_first_speaks_for_all(void **state)
{
	struct apus_ip_endpoint group = link_v4(239, 255, 0, 1, 7400);
	uint8_t query[64];
	uint32_t bytes = link_hex("01005e000001 020000000002 0800"
				  "4500001c 00000000 0102cfdd 0a000002 e0000001 110aeef5 00000000",
				  query);

	(void)state;
	assert_int_equal(apus_ip_join(l.host[FIRST], &group, l.now), 0);
	assert_int_equal(apus_ip_join(l.host[SECOND], &group, l.now), 0);
	link_run(&l, 3 * APUS_NS_PER_SEC);
	l.frame_count = 0;
	assert_int_equal(link_input(&l, SECOND, query, bytes), APUS_IP_CONSUMED);
	carry_notice(SECOND, FIRST);
	link_run(&l, 3 * APUS_NS_PER_SEC);
	assert_int_equal(l.frame_count, 1);
	assert_int_equal(last()->data[14 + 24], 0x16); /* a report of IGMPv2, as the query was */
	assert_int_equal(apus_ip_count_get(l.host[SECOND], APUS_IP_TX_CONTROL), 0);
}

/* A receiver would mix up the fragments of two datagrams with the same one. */
static void identifications_never_meet(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < 8; i++) {
		assert_int_equal(link_send(&l, i % 2, link_v4(239, 255, 0, 1, 7400), "x", 1), 0);
		assert_int_equal(last()->data[14 + 5] % 2, i % 2);
	}
}

static void an_index_beyond_the_count_is_refused(void **state)
{
	struct apus_ip_config c = link_config(1);
	struct apus_ip *ip;

	(void)state;
	c.sibling_idx = 1;
	assert_int_equal(apus_ip_create(&c, NULL, 0, &ip), APUS_EINVAL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(an_answer_reaches_who_asked, set_up, tear_down),
		cmocka_unit_test_setup_teardown(the_first_speaks_for_all, set_up, tear_down),
		cmocka_unit_test_setup_teardown(identifications_never_meet, set_up, tear_down),
		cmocka_unit_test_setup_teardown(an_index_beyond_the_count_is_refused, set_up,
						tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
