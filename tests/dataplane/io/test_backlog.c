/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: what a full queue refuses is sent later, once and in order; one host's backlog delays no
 * other host; memory stays within the limit and the budget.
 * Method: a fake queue that has room for a chosen number of datagrams to each of four hosts.
 */
#include "dataplane/io/backlog.h"

#include "base/log.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define HOSTS 4
#define MIB   ((size_t)1 << 20)

struct fake {
	struct apus_dp_queue q;
	uint32_t room[HOSTS];
	uint32_t offered[HOSTS], sent[HOSTS]; /* each datagram begins with its number */
	uint32_t wake_count;
};

static int fake_tx(struct apus_dp_queue *q, const struct apus_dp_tx *tx, int n)
{
	struct fake *f = (struct fake *)(void *)q;
	int i = 0;

	for (; i < n && f->room[tx[i].to.ip[15]] > 0; i++) {
		uint8_t host = tx[i].to.ip[15];

		assert_memory_equal(tx[i].iov[0].iov_base, &f->sent[host], sizeof(uint32_t));
		f->sent[host]++;
		f->room[host]--;
	}
	apus_dp_queue_refuse(q, n - i);
	return i;
}

static void on_waiting(void *user)
{
	((struct fake *)user)->wake_count++;
}

static void open_fake(struct fake *f, size_t max_bytes, struct apus_budget *budget)
{
	static const struct apus_dp_queue_ops ops = {.tx = fake_tx};
	const struct apus_dp_backlog_config config = {
		.max_bytes = max_bytes, .budget = budget, .on_waiting = on_waiting, .user = f};

	*f = (struct fake){.q.ops = &ops};
	assert_int_equal(apus_dp_backlog_attach(&f->q, &config), 0);
}

/* Offers one burst, a datagram for each of `hosts`. Returns how many were accepted. */
static int offer(struct fake *f, const uint8_t *hosts, int n, size_t bytes)
{
	static uint8_t payload[APUS_DP_DATAGRAM_MAX_BYTES];
	struct apus_dp_tx tx[APUS_DP_BURST_MAX];
	uint32_t numbers[APUS_DP_BURST_MAX];

	for (int i = 0; i < n; i++) {
		numbers[i] = f->offered[hosts[i]]++;
		tx[i] = (struct apus_dp_tx){
			.to = apus_dp_addr_v4((uint8_t[]){10, 0, 0, hosts[i]}, (uint16_t)(1 + i)),
			.iov_count = 2,
			.iov = {{&numbers[i], sizeof(uint32_t)},
				{payload, bytes - sizeof(uint32_t)}}};
	}
	return apus_dp_queue_tx(&f->q, tx, n);
}

static uint32_t draw(uint32_t bound)
{
	static uint32_t state = 1;

	state = state * 1664525 + 1013904223;
	return (state >> 8) % bound;
}

static void everything_leaves_once_and_in_order(void **)
{
	struct fake f;

	open_fake(&f, 64 * MIB, NULL);
	f.room[0] = UINT32_MAX;
	for (int round = 0; round < 500; round++) {
		uint8_t hosts[APUS_DP_BURST_MAX];
		int n = 1 + (int)draw(APUS_DP_BURST_MAX);

		for (int i = 0; i < n; i++)
			hosts[i] = (uint8_t)draw(HOSTS);
		for (int host = 1; host < HOSTS; host++)
			f.room[host] = round % 16 ? draw(10) : 1000;
		assert_int_equal(offer(&f, hosts, n, 4 + draw(round % 8 ? 1500 : 65500)), n);
		assert_int_equal(f.sent[0], f.offered[0]); /* the fast host never waits */
		if (draw(2))
			apus_dp_backlog_resume(&f.q);
	}
	memset(f.room, 0xff, sizeof(f.room));
	apus_dp_backlog_resume(&f.q);
	assert_false(f.q.is_backlogged);
	assert_memory_equal(f.sent, f.offered, sizeof(f.sent));
	assert_true(f.wake_count > 1);
	assert_int_equal(apus_counter_get(&f.q.counters.tx_dropped), 0);
	apus_dp_backlog_detach(&f.q);
}

/* Returns the bytes that a host without room is granted. */
static size_t fill(struct fake *f, uint8_t host)
{
	size_t bytes = 0;

	while (offer(f, &host, 1, 1000) == 1)
		bytes += 1000;
	return bytes;
}

static void a_stuck_host_leaves_memory_for_others(void **)
{
	struct apus_budget budget = {.limit_bytes = 100 * MIB};
	struct fake f;

	open_fake(&f, 6 * MIB, &budget);
	assert_in_range(fill(&f, 1), 2 * MIB, 3 * MIB);
	assert_in_range(fill(&f, 2), MIB, 3 * MIB / 2);
	assert_int_equal(apus_counter_get(&f.q.counters.tx_dropped), 2);
	assert_int_equal(f.wake_count, 1);
	/* An overloaded host gets nothing new until its list is empty. */
	f.room[1] = 1000;
	apus_dp_backlog_resume(&f.q);
	assert_int_equal(fill(&f, 1), 0);
	assert_in_range(apus_counter_get(&budget.used_bytes), 3 * MIB, 6 * MIB);
	apus_dp_backlog_detach(&f.q);
	assert_int_equal(apus_counter_get(&budget.used_bytes), 0);

	budget.limit_bytes = MIB;
	open_fake(&f, 6 * MIB, &budget);
	assert_in_range(fill(&f, 1), MIB / 2, MIB);
	apus_dp_backlog_detach(&f.q);
}

static void count_warning(void *count, enum apus_log_level, const char *message)
{
	*(int *)count += strstr(message, "is slower than the writers") != NULL;
}

/* The log thread delivers all messages before it ends. */
static void flush_log(void)
{
	assert_int_equal(apus_log_acquire(), 0);
	apus_log_release();
}

static void the_first_drop_for_each_host_warns(void **)
{
	struct apus_budget budget = {.limit_bytes = 100 * MIB};
	const uint8_t host = 1;
	int count = 0;
	struct fake f;

	flush_log();
	assert_int_equal(apus_set_log_handler(count_warning, &count, APUS_LOG_WARNING), 0);
	assert_int_equal(apus_set_log_rate(1000, APUS_NS_PER_SEC), 0);
	open_fake(&f, 6 * MIB, &budget);
	assert_int_equal(offer(&f, &host, 1, 1000), 1);
	flush_log();
	assert_int_equal(count, 0);
	(void)fill(&f, 1);
	(void)fill(&f, 1);
	flush_log();
	assert_int_equal(count, 1);
	(void)fill(&f, 2);
	flush_log();
	assert_int_equal(count, 2);
	apus_dp_backlog_detach(&f.q);
	assert_int_equal(apus_set_log_handler(NULL, NULL, APUS_LOG_WARNING), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(everything_leaves_once_and_in_order),
		cmocka_unit_test(a_stuck_host_leaves_memory_for_others),
		cmocka_unit_test(the_first_drop_for_each_host_warns),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
