/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the thread that drives a worker writes, takes and polls without a locked instruction, and the control
 * thread does not interrupt it while it keeps calling.
 * Method: one thread drives both ends of each route. The processor's trap flag steps through its calls, and the
 * handler looks at each instruction. The second test lets the control thread match new readers meanwhile.
 */
#include "dataplane/api/entity.h"
#include "tests/api/support/tick_type.h"

#include <signal.h>

#define WARM_UP (4 * APUS_BIAS_STREAK)

static struct route_pair pair;
static struct apus_writer *writer;
static struct apus_reader *reader;

static void exchange(uint32_t number)
{
	struct tick ticks[4];

	(void)apus_write(writer, &(struct tick){number % 4, number});
	route_poll(&pair);
	(void)apus_take_many(reader, ticks, NULL, 4);
}

static void open_route(enum route route)
{
	/* The control thread would send the packed samples of a thread that is as slow as stepping makes it. */
	route_open(&pair, route, 11, (const char *const[]){"send.coalesce", "off", NULL});
	writer = tick_writer(&pair, "Bias", true);
	reader = tick_reader(&pair, "Bias", true, 0);
	route_match(&pair, writer, 1, reader, 1);
}

static bool has_biases(void)
{
	/* Relaxed, both: only the calling thread sets them. */
	return atomic_load_explicit(&writer->worker->turn.lock.bias, memory_order_relaxed) &&
	       atomic_load_explicit(&reader->worker->turn.lock.bias, memory_order_relaxed);
}

static void earn_biases(void)
{
	const int64_t end = route_now() + 100 * SEC;

	for (uint32_t i = 0; i < WARM_UP || !has_biases(); i++) {
		assert_true(route_now() < end);
		exchange(i);
	}
}

#if defined(__x86_64__) && !defined(APUS_TEST_SANITIZED)
static volatile sig_atomic_t steps, locked;

/* True for the prefix LOCK, for XCHG with memory, which implies it, and for MFENCE. */
static bool is_locked(const uint8_t *code)
{
	while (*code == 0x66 || *code == 0x64 || (*code & 0xf0) == 0x40)
		code++;
	return *code == 0xf0 || ((*code & 0xfe) == 0x86 && code[1] < 0xc0) ||
	       (code[0] == 0x0f && code[1] == 0xae && code[2] == 0xf0);
}

static void on_step(int, siginfo_t *info, void *)
{
	steps++;
	locked += is_locked(info->si_addr);
}

static APUS_NOINLINE void toggle_trap_flag(void)
{
	__asm__ volatile("pushfq; xorq $0x100, (%%rsp); popfq" ::: "memory", "cc");
}

/* Returns the locked instructions of one exchange. */
static int step_through(void)
{
	steps = locked = 0;
	toggle_trap_flag();
	exchange(0);
	toggle_trap_flag();
	assert_true(steps > 100);
	return locked;
}

static void the_driving_thread_uses_no_locked_instruction(void **)
{
	assert_int_equal(
		sigaction(SIGTRAP,
			  &(struct sigaction){.sa_sigaction = on_step, .sa_flags = SA_SIGINFO},
			  NULL),
		0);
	for (enum route route = ROUTE_SHM; route <= ROUTE_UDP; route++) {
		const int64_t end = route_now() + 60 * SEC;

		open_route(route);
		assert_true(step_through() > 0); /* without a bias */
		for (int checked = 0; checked < 5;) {
			int count;

			assert_true(route_now() < end);
			earn_biases();
			count = step_through();
			if (!has_biases()) /* the control thread has paid a visit */
				continue;
			assert_int_equal(count, 0);
			checked++;
		}
		route_close(&pair);
	}
}
#endif

static uint64_t count_revocations(void)
{
	return apus_counter_get(writer->worker->turn.lock.revocations);
}

static void the_control_thread_waits_for_a_busy_owner(void **)
{
	for (enum route route = ROUTE_SHM; route <= ROUTE_UDP; route += ROUTE_UDP) {
		uint64_t before, pauses = 0;

		open_route(route);
		earn_biases();
		before = count_revocations();
		for (uint32_t count = 2; count < 10; count++) {
			int64_t last = route_now(), now;

			tick_reader(&pair, "Bias", true, 1);
			for (uint32_t i = 0; i < WARM_UP || apus_writer_matched(writer) < count;
			     i++) {
				exchange(i);
				/* A thread that has lost its core cannot yield. */
				now = route_now();
				pauses += now - last > MSEC / 2;
				last = now;
			}
		}
		assert_true(count_revocations() - before <= pauses);
		route_close(&pair);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
#if defined(__x86_64__) && !defined(APUS_TEST_SANITIZED)
		cmocka_unit_test(the_driving_thread_uses_no_locked_instruction),
#endif
		cmocka_unit_test(the_control_thread_waits_for_a_busy_owner),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
