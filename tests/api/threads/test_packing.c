/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a sample that is held for packing leaves without a further call, and KEEP_LAST does not replace it.
 * Method: the worker is told that a send is very slow, so it packs however fast this machine writes.
 */
#include "tests/api/threads/pair.h"

#include "dataplane/api/entity.h"

#include <sched.h>
#include <semaphore.h>
#include <sys/param.h>
#include <sys/wait.h>

#define BURST 25

static void open_writer(struct pair *p, const char *mode, const char *domain)
{
	const char *const settings[] = {"shm", "off", "worker.mode", mode, "domain", domain, NULL};

	pair_open(p, ROUTE_SAME, settings);
	p->qos.history = APUS_KEEP_LAST;
	assert_int_equal(pair_new_writer(p, &p->writer), 0);
	assert_int_equal(apus_writer_wait_matched(p->writer, 1, PATIENCE_NS), 0);
}

static void write_burst(const struct pair *p)
{
	struct apus_dp_worker *w = p->route.w->workers[0];

	for (int32_t x = 0; x < BURST; x++) {
		apus_dp_worker_take_turn(w);
		w->pack.send_ns = PATIENCE_NS;
		apus_dp_worker_end_turn(w);
		assert_int_equal(pair_write(p, x), 0);
	}
	assert_true(w->pack.load > APUS_DP_PACK_AFTER);
}

static void write_in_child(const char *domain)
{
	const pid_t child = fork();
	int status;

	if (child == 0)
		_exit(execl("/proc/self/exe", "writer", domain, (char *)NULL));
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
}

static void read_burst(const struct pair *p)
{
	for (int32_t x = 0; x < BURST;) {
		struct apus_shape_extended shape;
		struct apus_sample_info info;

		assert_int_equal(apus_reader_wait(p->reader, PATIENCE_NS), 0);
		if (apus_take_next(p->reader, &shape, &info, NULL) == 1 && info.valid_data)
			assert_int_equal(shape.x, x++);
	}
}

static void held_samples_leave_by_themselves(void **)
{
	static const char *const modes[] = {"spawned", "driven", NULL};
	struct pair reading, writing;
	char domain[16];

	pair_open(&reading, ROUTE_SAME,
		  (const char *const[]){"shm", "off", "worker.mode", "spawned", NULL});
	assert_int_equal(pair_new_reader(&reading, reading.route.r, &reading.reader), 0);
	snprintf(domain, sizeof(domain), "%u", reading.route.r->config.domain);
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(modes); i++) {
		if (modes[i]) {
			open_writer(&writing, modes[i], domain);
			write_burst(&writing);
		} else {
			write_in_child(domain);
		}
		read_burst(&reading);
		if (modes[i])
			route_close(&writing.route);
	}
	route_close(&reading.route);
}

static _Atomic bool is_in_listener, has_read_burst;

static void stay_in_listener(struct apus_reader *, void *)
{
	const int64_t end = route_now() + PATIENCE_NS;

	/* Seq_cst, all: the test and the listener wait for each other. */
	for (is_in_listener = true; !has_read_burst && route_now() < end;)
		usleep(1000);
	is_in_listener = false;
}

static void a_slow_listener_holds_no_sample_back(void **)
{
	const struct apus_listener listener = {.on = APUS_LISTEN_WORKER,
					       .on_data_available = stay_in_listener};
	struct pair reading, writing;
	struct apus_writer *commands;
	char domain[16];

	pair_open(&reading, ROUTE_SAME,
		  (const char *const[]){"shm", "off", "worker.mode", "spawned", NULL});
	assert_int_equal(pair_new_reader(&reading, reading.route.r, &reading.reader), 0);
	snprintf(domain, sizeof(domain), "%u", reading.route.r->config.domain);
	open_writer(&writing, "spawned", domain);
	writing.topic = "Commands";
	assert_int_equal(pair_new_reader(&writing, writing.route.w, &writing.reader), 0);
	assert_int_equal(apus_reader_set_listener(writing.reader, &listener), 0);
	assert_int_equal(pair_new_writer(&writing, &commands), 0);
	assert_int_equal(apus_writer_wait_matched(commands, 1, PATIENCE_NS), 0);
	assert_int_equal(apus_write(commands, &(struct apus_shape_extended){.color = "GO"}), 0);
	for (const int64_t end = route_now() + PATIENCE_NS; !is_in_listener; usleep(1000))
		assert_true(route_now() < end);
	write_burst(&writing);
	read_burst(&reading);
	assert_true(is_in_listener);
	has_read_burst = true;
	route_close(&writing.route);
	route_close(&reading.route);
}

static const struct apus_dp_subflow *subflow_of(const struct pair *p)
{
	return &p->writer->dp->routes.destinations[0].subflow;
}

/* Writes beyond the window while the reader is not polled, and then lets the reader answer. The caller holds the
 * lock of the writer's participant, so that its control thread does nothing. Returns the number of samples sent. */
static uint64_t fill_window(const struct pair *p)
{
	struct apus_dp_worker *w = p->route.w->workers[0];
	bool is_behind = false;

	for (int32_t x = 0; !is_behind; x++) {
		assert_int_equal(pair_write(p, x), 0);
		apus_dp_worker_take_turn(w);
		apus_dp_pack_send(w, apus_mono_now());
		is_behind = subflow_of(p)->is_behind;
		apus_dp_worker_end_turn(w);
	}
	while (apus_worker_poll(p->route.r, 0) != 0)
		continue;
	return subflow_of(p)->sent_samples;
}

/* The worker stands for one whose thread is in a listener or has no core. */
static void others_receive_the_answers_for_a_backlog(void **)
{
	for (int by_write = 0; by_write < 2; by_write++) {
		struct apus_dp_pack_watch *watch;
		struct apus_dp_worker *w;
		uint64_t before, after;
		struct pair p;

		pair_open(&p, ROUTE_UDP, NULL);
		p.qos.max_samples = p.qos.max_samples_per_instance = 8192;
		pair_match(&p);
		w = p.route.w->workers[0];
		watch = &w->pack.watch;
		pthread_mutex_lock(&p.route.w->lock);
		before = fill_window(&p);
		/* Seq_cst, all: no other thread uses the watch. */
		assert_true(watch->is_on && watch->backlog_end_ns > 0);
		watch->backlog_end_ns = INT64_MAX;
		w->late_ns = 0;
		w->spawned = true;
		if (by_write)
			assert_int_equal(
				apus_write_many(p.writer,
						&(struct apus_shape_extended){.color = "RED"}, 1),
				1);
		else
			(void)apus_dp_worker_backstop(w, apus_mono_now());
		w->spawned = false;
		after = subflow_of(&p)->sent_samples;
		pthread_mutex_unlock(&p.route.w->lock);
		route_close(&p.route);
		assert_true(after > before);
	}
}

static struct apus_dp_worker *lock_driven_worker(struct pair *p)
{
	pair_open(p, ROUTE_SAME,
		  (const char *const[]){"shm", "off", "worker.mode", "driven", NULL});
	apus_dp_worker_take_turn(p->route.w->workers[0]);
	return p->route.w->workers[0];
}

#define SEND_NS (5 * APUS_NS_PER_US)

/* A time that is far ahead, so that nothing falls due by itself during a test. */
static struct apus_mono future(int64_t later_ns)
{
	return (struct apus_mono){INT64_MAX / 2 + later_ns};
}

/* Does what one of many quick writes does. Returns true if its sample is held. */
static bool packs(struct apus_dp_worker *w, int64_t later_ns)
{
	const struct apus_mono now = future(later_ns);
	bool holds;

	apus_dp_worker_take_turn(w);
	w->pack.load = MAX(w->pack.load, APUS_DP_PACK_AFTER);
	w->pack.send_ns = SEND_NS;
	w->pack.returned = now;
	holds = apus_dp_pack_goes_on(&w->pack, apus_biased_lock_holder(&w->turn.lock), now) ||
		apus_dp_pack_holds(w, false, now);
	if (!holds)
		apus_dp_pack_send(w, apus_mono_now());
	apus_dp_worker_end_turn(w);
	return holds;
}

/* Writes without a pause until a sample is held. Returns the number of writes before that one. */
static int count_unpacked(struct apus_dp_worker *w, int64_t later_ns)
{
	int count = 0;

	while (count < 100000 && !packs(w, later_ns))
		count++;
	return count;
}

static void send_at(struct apus_dp_worker *w, int64_t later_ns)
{
	apus_dp_worker_take_turn(w);
	apus_dp_pack_send(w, future(later_ns));
	w->pack.returned = future(later_ns);
	apus_dp_worker_end_turn(w);
}

/* Writes on, and pauses. Returns true if the second write after the pause is held. */
static bool packs_after_pause(struct apus_dp_worker *w, int64_t from_ns, int64_t until_ns)
{
	for (int i = 0; i < 4000; i++)
		(void)packs(w, from_ns);
	send_at(w, from_ns);
	apus_dp_worker_take_turn(w);
	assert_false(apus_dp_pack_holds(w, false, future(until_ns)));
	apus_dp_worker_end_turn(w);
	return packs(w, until_ns);
}

static void *pack_in_real_time(void *worker)
{
	sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){1});
	return packs(worker, 0) ? worker : NULL;
}

static bool real_time_thread_packs(struct apus_dp_worker *w)
{
	pthread_t thread;
	void *has_packed;

	assert_int_equal(pthread_create(&thread, NULL, pack_in_real_time, w), 0);
	assert_int_equal(pthread_join(thread, &has_packed), 0);
	return has_packed;
}

static sem_t is_real_time, may_end;

static void *wait_in_real_time(void *unused)
{
	sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){1});
	sem_post(&is_real_time);
	sem_wait(&may_end);
	return unused;
}

static bool packs_beside_real_time(struct apus_dp_worker *w, int64_t later_ns)
{
	pthread_t thread;
	bool has_packed;

	assert_int_equal(sem_init(&is_real_time, 0, 0) | sem_init(&may_end, 0, 0), 0);
	assert_int_equal(pthread_create(&thread, NULL, wait_in_real_time, NULL), 0);
	sem_wait(&is_real_time);
	has_packed = packs(w, later_ns);
	sem_post(&may_end);
	assert_int_equal(pthread_join(thread, NULL), 0);
	return has_packed;
}

static void a_real_time_thread_packs_only_beside_a_sender(void **)
{
	bool beside, alone, normal, rivalled, joins, changed, paused;
	int before_flow;
	struct apus_dp_worker *w;
	cpu_set_t all, one;
	struct pair p;

	assert_int_equal(sched_getaffinity(0, sizeof(all), &all), 0);
	if (CPU_COUNT(&all) < 2 || sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){1}) != 0)
		skip();
	assert_int_equal(sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){0}), 0);
	w = lock_driven_worker(&p);
	apus_dp_worker_end_turn(w);
	CPU_ZERO(&one);
	CPU_SET(sched_getcpu(), &one);
	assert_int_equal(sched_setaffinity(0, sizeof(one), &one), 0);
	beside = real_time_thread_packs(w);
	assert_int_equal(pthread_setaffinity_np(w->config.backstop->thread, sizeof(one), &one), 0);
	rivalled = packs_beside_real_time(w, -APUS_NS_PER_SEC);
	normal = packs(w, 0);
	joins = real_time_thread_packs(w);
	alone = real_time_thread_packs(w);
	assert_int_equal(sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){1}), 0);
	changed = packs(w, 2 * APUS_NS_PER_MS);
	before_flow = count_unpacked(w, 2 * APUS_NS_PER_MS);
	paused = packs_after_pause(w, 2 * APUS_NS_PER_MS, 5 * APUS_NS_PER_MS);
	assert_int_equal(sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){0}), 0);
	assert_int_equal(sched_setaffinity(0, sizeof(all), &all), 0);
	route_close(&p.route);
	assert_true(beside && normal);
	assert_false(rivalled || alone || joins || changed || paused);
	assert_in_range(before_flow, 9900, 10000);
}

/* A write to 30 addresses that has begun long ago. */
static void write_to_many(struct apus_dp_worker *w, struct apus_mono began)
{
	for (uint8_t i = 0; i < 30; i++)
		apus_dp_out_among_samples(
			&w->out,
			&(struct apus_dp_addr){.family = AF_INET,
					       .port = w->config.queue->unicast_port,
					       .ip = {[12] = 127, [15] = 1 + i}},
			NULL, 4);
	apus_dp_pack_end(w, began);
}

static void samples_for_many_readers_wait_as_long_as_their_send(void **)
{
	struct apus_dp_worker *w;
	struct apus_mono began;
	struct pair p;

	w = lock_driven_worker(&p);
	began = apus_mono_add(apus_quick_mono(&w->clock), -APUS_NS_PER_SEC);
	write_to_many(w, began);
	assert_true(w->pack.send_ns > 2 * APUS_DP_PACK_NS && w->pack.send_ns < APUS_NS_PER_MS);
	w->pack.load = APUS_DP_PACK_AFTER;
	assert_true(apus_dp_pack_holds(w, false, began));
	assert_int_equal(w->pack.due.ns - began.ns, w->pack.send_ns);
	apus_dp_worker_end_turn(w);
	route_close(&p.route);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(held_samples_leave_by_themselves),
		cmocka_unit_test(a_slow_listener_holds_no_sample_back),
		cmocka_unit_test(others_receive_the_answers_for_a_backlog),
		cmocka_unit_test(samples_for_many_readers_wait_as_long_as_their_send),
		/* The last, because this thread goes on counting as a real-time thread. */
		cmocka_unit_test(a_real_time_thread_packs_only_beside_a_sender)};
	static struct pair p;

	if (argc == 1)
		return cmocka_run_group_tests(tests, NULL, NULL);
	pair_is_left_open = true;
	open_writer(&p, "driven", argv[1]);
	write_burst(&p);
	return 0;
}
