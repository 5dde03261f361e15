/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: whoever sleeps is woken, whoever has polled the worker before (dataplane/core/poller.h).
 * Method: a seed moves one reader between polls, waits, waitsets, descriptors and listeners. Another thread writes each
 * sample on request, early or late. At times a listener on another topic holds the worker's thread until the sample
 * has come. A lost wake-up therefore lasts until a wait's timeout. An argument names the first seed.
 */
#include "tests/api/support/tick_type.h"

#include "control/participant/core/participant.h"
#include "dataplane/api/entity.h"
#include "dataplane/worker/write_ring.h"

#include <poll.h>
#include <sched.h>
#include <semaphore.h>

#define SEEDS       8
#define MOVES       60
#define PATIENCE_NS (30 * SEC)

enum way { BY_POLLS, BY_WAIT, BY_WAITSET, BY_DESCRIPTOR, BY_LISTENER, WAYS };

static unsigned first_seed = 1, seed;
static struct route_pair p;
static struct apus_writer *writer, *side_writer;
static struct apus_reader *reader, *side_reader;
static bool is_driven;
static uint32_t next_number;
static _Atomic int
	delay_us; /* of the requested write; negative: the end. Seq_cst: pairs with itself. */
static sem_t requested, heard, has_entered, may_leave;

static uint32_t draw(uint32_t count)
{
	return (uint32_t)rand_r(&seed) % count;
}

static void *write_on_request(void *unused)
{
	for (uint32_t number = 0; sem_wait(&requested) == 0 && delay_us >= 0; number++) {
		if (delay_us)
			usleep((useconds_t)delay_us);
		if (apus_write(writer, &(struct tick){0, number}) != 0)
			abort();
	}
	return unused;
}

static void on_data(struct apus_reader *, void *)
{
	sem_post(&heard);
}

static void on_side_data(struct apus_reader *r, void *)
{
	struct tick tick;

	if (apus_take_next(r, &tick, NULL, NULL) != 1)
		return;
	sem_post(&has_entered);
	sem_wait(&may_leave);
}

static bool take(void)
{
	struct tick tick;

	if (apus_take_next(reader, &tick, NULL, NULL) != 1)
		return false;
	assert_int_equal(tick.number, next_number++);
	return true;
}

static void await_fd(int fd)
{
	assert_int_equal(poll(&(struct pollfd){fd, POLLIN, 0}, 1, PATIENCE_NS / MSEC), 1);
}

static void receive(enum way way, struct apus_waitset *waitset)
{
	const int64_t end = route_now() + PATIENCE_NS;

	do {
		assert_true(route_now() < end);
		if (way == BY_WAIT) {
			assert_int_equal(apus_reader_wait(reader, PATIENCE_NS), 0);
		} else if (way == BY_WAITSET) {
			assert_int_equal(apus_waitset_wait(waitset, NULL, 0, PATIENCE_NS), 1);
		} else if (way == BY_DESCRIPTOR) {
			await_fd(is_driven ? apus_worker_fd(p.r, 0) : apus_reader_fd(reader));
			(void)apus_worker_poll(p.r, 0);
		} else {
			while (apus_worker_poll(p.r, 0),
			       way == BY_LISTENER && sem_trywait(&heard) != 0)
				assert_true(sched_yield() == 0 && route_now() < end);
		}
	} while (!take());
}

static void move(enum way way, struct apus_waitset *waitset, struct apus_condition *condition)
{
	static const int delays_us[] = {0, 0, 0, 20, 300, 1500};
	/* Listeners run one after another. */
	const bool is_held = !is_driven && way != BY_LISTENER && draw(2);
	/* A wait needs no help from the control thread, which its lock keeps away. */
	const bool is_alone = is_held && (way == BY_WAIT || way == BY_WAITSET);
	const struct apus_listener listener = {.on = APUS_LISTEN_WORKER,
					       .on_data_available = on_data};

	if (way == BY_WAITSET)
		assert_int_equal(apus_waitset_attach(waitset, condition), 0);
	if (way == BY_LISTENER)
		assert_int_equal(apus_reader_set_listener(reader, &listener), 0);
	if (is_held) {
		assert_int_equal(apus_write(side_writer, &(struct tick){0}), 0);
		sem_wait(&has_entered);
	}
	if (is_alone)
		pthread_mutex_lock(&p.r->lock);
	for (uint32_t left = 1 + draw(12); left > 0; left--) {
		delay_us = delays_us[draw(APUS_ARRAY_LENGTH(delays_us))];
		sem_post(&requested);
		receive(way, waitset);
	}
	if (is_alone)
		pthread_mutex_unlock(&p.r->lock);
	if (is_held)
		sem_post(&may_leave);
	if (way == BY_WAITSET)
		assert_int_equal(apus_waitset_detach(waitset, condition), 0);
	if (way == BY_LISTENER)
		assert_int_equal(apus_reader_set_listener(reader, NULL), 0);
}

static void open_scene(enum route route)
{
	const struct apus_listener side = {.on = APUS_LISTEN_WORKER,
					   .on_data_available = on_side_data};

	route_open(&p, route, 10, (const char *const[]){"worker.mode", "spawned", NULL});
	apus_participant_destroy(p.r);
	p.r = route_participant(
		&p, 10,
		(const char *const[]){"worker.mode", is_driven ? "driven" : "spawned", NULL});
	writer = tick_writer(&p, "Moving", false);
	reader = tick_reader(&p, "Moving", false, 0);
	side_writer = tick_writer(&p, "Side", false);
	side_reader = tick_reader(&p, "Side", false, 0);
	route_match(&p, writer, 1, reader, 1);
	route_match(&p, side_writer, 1, side_reader, 1);
	assert_int_equal(apus_reader_set_listener(side_reader, &side), 0);
	next_number = 0;
}

static void a_reader_that_moves_gets_every_sample(void **)
{
	assert_int_equal(sem_init(&requested, 0, 0) | sem_init(&heard, 0, 0) |
				 sem_init(&has_entered, 0, 0) | sem_init(&may_leave, 0, 0),
			 0);
	for (unsigned number = first_seed; number < first_seed + SEEDS; number++) {
		struct apus_condition *condition;
		struct apus_waitset *waitset;
		pthread_t thread;

		print_message("seed %u\n", seed = number);
		is_driven = number % 2;
		open_scene(number % 8 < 6 ? ROUTE_SHM : ROUTE_UDP);
		assert_int_equal(apus_waitset_create(&waitset), 0);
		assert_int_equal(apus_reader_read_condition(reader, NULL, &condition), 0);
		assert_int_equal(pthread_create(&thread, NULL, write_on_request, NULL), 0);
		for (int i = 0; i < MOVES; i++) {
			const enum way way = (enum way)draw(WAYS);

			/* A descriptor stays in use for good, so it comes late. */
			move(way == BY_DESCRIPTOR && i < MOVES / 2 ? BY_WAIT : way, waitset,
			     condition);
		}
		delay_us = -1;
		sem_post(&requested);
		assert_int_equal(pthread_join(thread, NULL), 0);
		apus_waitset_destroy(waitset);
		apus_condition_destroy(condition);
		route_close(&p);
	}
}

/* The participant's lock keeps its control thread away, and the test does that thread's work at chosen times. */
static void the_control_thread_leaves_a_pinned_loop_alone(void **)
{
	struct apus_dp_worker *w;
	struct apus_mono due;

	route_open(&p, ROUTE_UDP, 10, (const char *const[]){"send.thread", "worker", NULL});
	writer = tick_writer(&p, "Pinned", false);
	reader = tick_reader(&p, "Pinned", false, 0);
	route_match(&p, writer, 1, reader, 1);
	route_settle(&p);
	w = writer->worker;
	pthread_mutex_lock(&p.w->lock);
	w->pack.watch.is_on = false;
	assert_true(apus_worker_poll(p.w, 0) >= 0);
	assert_int_equal(apus_write(writer, &(struct tick){0}), 0);
	assert_true(w->pack.is_holding && !w->pack.watch.is_on);
	due = apus_dp_worker_backstop(w, apus_mono_add(w->poller.polled_at, 2 * MSEC));
	assert_in_range(due.ns - w->poller.polled_at.ns, 20 * MSEC, 45 * MSEC);
	assert_true(w->pack.is_holding);
	(void)apus_dp_worker_backstop(w, due);
	assert_false(w->pack.is_holding || apus_dp_write_rings_watcher(w));
	assert_int_equal(w->poller.kind, APUS_DP_NOBODY);
	pthread_mutex_unlock(&p.w->lock);
	assert_int_equal(apus_reader_wait(reader, PATIENCE_NS), 0);
	route_close(&p);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_reader_that_moves_gets_every_sample),
		cmocka_unit_test(the_control_thread_leaves_a_pinned_loop_alone),
	};

	if (argc > 1)
		first_seed = (unsigned)strtoul(argv[1], NULL, 10);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
