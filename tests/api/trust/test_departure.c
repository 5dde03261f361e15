/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: lost + received = written, also if the writer ends while its readers are full or stopped.
 * Method: workers are driven by the test, so a reader that is not polled is stopped. A writer that
 * is killed is a child process.
 */
#include "tests/api/trust/support.h"

#include "control/participant/core/participant.h"

#include <sched.h>
#include <signal.h>
#include <sys/wait.h>

#define READERS_MAX 3
#define ROOM        16

struct note {
	uint32_t kind;
	uint8_t text[20000];
};

static const struct apus_type text_type = {.kind = APUS_KIND_ARRAY,
					   .element = &apus_type_uint8,
					   .bound = sizeof(((struct note *)0)->text),
					   .size_bytes = sizeof(((struct note *)0)->text),
					   .align_bytes = 1};

static const struct apus_member note_members[] = {
	{.name = "kind", .type = &apus_type_uint32},
	{.name = "text", .type = &text_type, .offset_bytes = 4, .id = 1},
};

#define NOTE_TYPE(count, bytes)                                                        \
	{                                                                              \
		.name = "Note", .kind = APUS_KIND_STRUCT, .extensibility = APUS_FINAL, \
		.size_bytes = (bytes), .align_bytes = 4, .members = note_members,      \
		.member_count = (count)                                                \
	}

static const struct apus_type small_type = NOTE_TYPE(1, 4),
			      large_type = NOTE_TYPE(2, sizeof(struct note));

struct scene {
	uint32_t count;        /* samples to write */
	uint32_t depth;        /* of the writer; 0: KEEP_ALL */
	uint32_t more_readers; /* beyond the first */
	bool is_large, is_best_effort, is_stopped;
	bool is_filtered;      /* each reader wants another third of the samples */
	bool is_history;       /* the samples are written before the match */
	bool ends_participant; /* and not only the writer */
};

static const char *const settings[] = {
	"writer.linger",        "0ns",    "lease", "1s", "announce.period", "200ms",
	"socket.receive_bytes", "131072", NULL};

static struct apus_reader_options options(const struct scene *s, struct apus_qos *qos)
{
	*qos = reliable_qos();
	qos->reliability = s->is_best_effort ? APUS_BEST_EFFORT : APUS_RELIABLE;
	qos->history = APUS_KEEP_ALL;
	qos->durability = s->is_history ? APUS_TRANSIENT_LOCAL : APUS_VOLATILE;
	return (struct apus_reader_options){sizeof(struct apus_reader_options), "Departure",
					    s->is_large ? &large_type : &small_type, .qos = qos};
}

static struct apus_writer *add_writer(const struct route_pair *p, const struct scene *s)
{
	struct apus_qos qos;
	const struct apus_reader_options o = options(s, &qos);

	qos.max_samples = qos.max_samples_per_instance = s->depth ? s->depth : s->count;
	qos.history = s->depth ? APUS_KEEP_LAST : APUS_KEEP_ALL;
	qos.depth = s->depth ? s->depth : 1;
	return make_writer(p->w, o.topic, o.type, qos);
}

static void add_readers(const struct route_pair *p, const struct scene *s,
			struct apus_reader *readers[READERS_MAX])
{
	static const char *const filters[READERS_MAX] = {"kind = 0", "kind = 1", "kind = 2"};
	struct apus_qos qos;
	struct apus_reader_options o = options(s, &qos);

	qos.max_samples = qos.max_samples_per_instance = ROOM;
	o.worker_idx = p->worker_idx;
	for (uint32_t i = 0; i <= s->more_readers; i++) {
		o.filter_expression = s->is_filtered ? filters[i] : NULL;
		assert_int_equal(apus_reader_new(p->r, &o, &readers[i]), 0);
	}
}

static void write_all(const struct route_pair *p, const struct scene *s, struct apus_writer *w)
{
	static struct note note;

	for (uint32_t i = 0; i < s->count; i++) {
		note.kind = i % 3;
		assert_int_equal(apus_write(w, &note), 0);
		if (s->is_stopped)
			apus_worker_poll(p->w, 0);
		else
			route_poll(p);
	}
}

/* Returns how many samples with data the reader had. */
static uint64_t take_all(struct apus_reader *r)
{
	struct apus_sample sample;
	uint64_t count = 0;

	while (apus_take(r, &sample, 1, NULL) == 1) {
		count += sample.info.valid_data;
		assert_int_equal(apus_return(r, &sample, 1), 0);
	}
	return count;
}

/* Polls until lost + received is as expected. Returns the lost part. */
static uint64_t await_sum(const struct route_pair *p, struct apus_reader *r, uint64_t expected)
{
	const int64_t end = route_now() + 30 * SEC;
	struct apus_lost_status lost = {0};
	uint64_t received = 0;

	while (received + lost.total < expected && route_now() < end) {
		route_poll(p);
		received += take_all(r);
		apus_reader_lost_status(r, NULL, &lost);
	}
	assert_int_equal(received + lost.total, expected);
	return lost.total;
}

/* Waits for the end of the match without polling, as the control thread of a stopped worker does. */
static void check_sum(enum route route, const struct scene *s, struct apus_reader *r)
{
	const int64_t end = route_now() + 30 * SEC;
	struct apus_lost_status lost;
	uint64_t received;

	while (apus_reader_matched(r) > 0) {
		assert_true(route_now() < end);
		usleep(500);
	}
	received = take_all(r);
	apus_reader_lost_status(r, NULL, &lost);
	assert_true(received > 0);
	/* Between two workers only the reader filters, and only the samples that reach it. */
	if (s->is_filtered && route == ROUTE_WORKERS)
		assert_int_equal(received + lost.total +
					 route_reader_stat(r, "reader.rejected.filter"),
				 s->count);
	else
		assert_int_equal(received + lost.total,
				 s->is_filtered ? (s->count + 2) / 3 : s->count);
}

static void delete_on(enum route route, const struct scene *s)
{
	struct apus_reader *readers[READERS_MAX];
	struct apus_writer *w;
	struct route_pair p;

	print_message("%s\n", route_names[route]);
	route_open(&p, route, DOMAIN, settings);
	w = add_writer(&p, s);
	if (s->is_history)
		write_all(&p, s, w);
	add_readers(&p, s, readers);
	for (uint32_t i = 0; i <= s->more_readers; i++)
		route_match(&p, w, s->more_readers + 1, readers[i], 1);
	route_settle(&p);
	if (!s->is_history)
		write_all(&p, s, w);
	if (s->ends_participant && p.w != p.r) {
		/* The reader's control thread stops too, and finds the goodbye and the disposal together. */
		pthread_mutex_lock(&p.r->lock);
		apus_participant_destroy(p.w);
		pthread_mutex_unlock(&p.r->lock);
		p.w = p.r;
	} else {
		apus_writer_destroy(w);
	}
	for (uint32_t i = 0; i <= s->more_readers; i++)
		check_sum(route, s, readers[i]);
	route_close(&p);
}

static void test_deleted(void **state)
{
	const struct scene *s = *state;

	for (enum route route = 0; route < ROUTES; route++)
		delete_on(route, s);
}

/* The last samples do not pass or do not arrive, so no later sample shows the hole. */
static void test_writer_stays(void **state)
{
	const struct scene *s = *state;
	const uint32_t expected = s->is_filtered ? s->count / 3 : s->count;

	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_reader *readers[READERS_MAX];
		struct apus_writer *w;
		struct route_pair p;

		if (route == ROUTE_WORKERS && s->is_filtered)
			continue; /* only the reader filters */
		route_open(&p, route, DOMAIN, settings);
		w = add_writer(&p, s);
		add_readers(&p, s, readers);
		route_match(&p, w, 1, readers[0], 1);
		route_settle(&p);
		write_all(&p, s, w);
		assert_true(await_sum(&p, readers[0], expected) > 0);
		route_close(&p);
	}
}

static atomic_bool has_begun, has_ended; /* the stores pair with the loads in outrun_discovery() */

/* Keeps the reader's control thread from discovering anything for a while. */
static void *keep_busy(void *participant)
{
	struct apus_participant *p = participant;

	pthread_mutex_lock(&p->lock);
	atomic_store(&has_begun, true);
	usleep(50000);
	atomic_store(&has_ended, true);
	pthread_mutex_unlock(&p->lock);
	return NULL;
}

/* A writer knows a best-effort reader at once, but that reader is slow to discover the writer. */
static void outrun_discovery(const struct scene *s, bool waits)
{
	const char *const defaults[] = {NULL};
	const int64_t end = route_now() + 30 * SEC;
	struct apus_reader *readers[READERS_MAX];
	struct apus_writer *w;
	struct route_pair p;
	pthread_t thread;

	route_open(&p, ROUTE_UDP, DOMAIN, defaults);
	add_readers(&p, s, readers);
	w = add_writer(&p, s);
	route_match(&p, w, 1, readers[0], 1);
	write_all(&p, s, w);
	has_begun = has_ended = false;
	assert_int_equal(pthread_create(&thread, NULL, keep_busy, p.r), 0);
	while (!atomic_load(&has_begun))
		sched_yield();
	apus_writer_destroy(w);
	w = add_writer(&p, s);
	if (waits) {
		assert_int_equal(apus_writer_wait_matched(w, 1, 30 * SEC), 0);
		assert_true(atomic_load(&has_ended));
	}
	while (apus_writer_matched(w) == 0 && route_now() < end)
		route_poll(&p);
	write_all(&p, s, w);
	apus_writer_destroy(w);
	assert_int_equal(pthread_join(thread, NULL), 0);
	(void)await_sum(&p, readers[0], 2 * (uint64_t)s->count);
	route_close(&p);
}

static void test_short_lived_writer(void **state)
{
	outrun_discovery(*state, true);
	outrun_discovery(*state, false);
}

static void be_writer(struct route_pair *p, const struct scene *s, int domain, int pipe_fd)
{
	struct apus_writer *w;
	char byte;

	/* route_participant() adds a number that depends on the process. */
	p->w = p->r = route_participant(p, domain - 12 * (getpid() % 11), settings);
	w = add_writer(p, s);
	route_match(p, w, s->more_readers + 1, NULL, 0);
	if (read(pipe_fd, &byte, 1) != 1)
		_exit(1);
	write_all(p, s, w);
	/* Over the network, a reminder announces what waits. */
	for (int64_t end = route_now() + 100 * MSEC; p->route == ROUTE_UDP && route_now() < end;)
		route_settle(p);
	raise(SIGKILL);
}

static void kill_on(enum route route, const struct scene *s)
{
	const int domain = DOMAIN + 12 * (getpid() % 11);
	struct apus_reader *readers[READERS_MAX];
	struct route_pair p = {.route = route};
	int status = 0, fds[2];
	pid_t child;

	print_message("%s\n", route_names[route]);
	snprintf(p.directory, sizeof(p.directory), "/tmp/apus-test-departure-%d", (int)getpid());
	assert_int_equal(pipe(fds), 0);
	child = fork();
	if (child == 0) {
		close(fds[1]);
		be_writer(&p, s, domain, fds[0]);
	}
	p.w = p.r = route_participant(&p, DOMAIN, settings);
	add_readers(&p, s, readers);
	for (uint32_t i = 0; i <= s->more_readers; i++)
		route_match(&p, NULL, 0, readers[i], 1);
	assert_int_equal(write(fds[1], "", 1), 1);
	while (waitpid(child, &status, WNOHANG) == 0)
		if (route_poll(&p) == 0)
			usleep(200);
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
	for (uint32_t i = 0; i <= s->more_readers; i++)
		check_sum(route, s, readers[i]);
	route_close(&p);
	close(fds[0]);
	close(fds[1]);
}

static void test_killed(void **state)
{
	kill_on(ROUTE_SHM, *state);
	kill_on(ROUTE_UDP, *state);
}

static void test_killed_on_this_host(void **state)
{
	kill_on(ROUTE_SHM, *state);
}

#define SCENE(test, ...)                                              \
	{                                                             \
		.name = #test ": " #__VA_ARGS__, .test_func = (test), \
		.initial_state = &(struct scene)                      \
		{                                                     \
			__VA_ARGS__                                   \
		}                                                     \
	}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCENE(test_deleted, .count = 5000),
		SCENE(test_deleted, .count = 5000, .more_readers = 2),
		SCENE(test_deleted, .count = 5000, .is_filtered = true),
		SCENE(test_deleted, .count = 500, .depth = 2),
		SCENE(test_deleted, .count = 100, .is_large = true),
		SCENE(test_deleted, .count = 10, .is_stopped = true),
		SCENE(test_deleted, .count = 5000, .is_stopped = true, .ends_participant = true),
		SCENE(test_deleted, .count = 5000, .is_stopped = true, .more_readers = 2),
		SCENE(test_deleted, .count = 90, .is_stopped = true, .is_filtered = true),
		SCENE(test_deleted, .count = 5000, .is_stopped = true, .depth = 1),
		SCENE(test_deleted, .count = 5000, .is_stopped = true, .is_best_effort = true),
		SCENE(test_deleted, .count = 100, .is_stopped = true, .is_large = true, .depth = 1),
		SCENE(test_deleted, .count = 100, .is_stopped = true, .is_large = true, .depth = 1,
		      .ends_participant = true),
		SCENE(test_deleted, .count = 6000, .is_stopped = true, .is_filtered = true,
		      .depth = 1),
		SCENE(test_deleted, .count = 6000, .is_stopped = true, .is_filtered = true,
		      .depth = 1, .more_readers = 2, .ends_participant = true),
		SCENE(test_deleted, .count = 6000, .is_stopped = true, .is_filtered = true,
		      .is_best_effort = true, .more_readers = 1),
		SCENE(test_deleted, .count = 6000, .is_filtered = true, .depth = 2,
		      .more_readers = 1),
		SCENE(test_deleted, .count = 300, .is_stopped = true, .is_filtered = true,
		      .depth = 1, .is_large = true),
		SCENE(test_deleted, .count = 3000, .is_filtered = true, .is_history = true),
		SCENE(test_writer_stays, .count = 6000, .is_stopped = true, .is_filtered = true,
		      .depth = 1),
		SCENE(test_writer_stays, .count = 6000, .is_stopped = true, .is_best_effort = true),
		SCENE(test_writer_stays, .count = 6000, .is_stopped = true, .is_best_effort = true,
		      .is_filtered = true),
		SCENE(test_short_lived_writer, .count = 5, .is_best_effort = true),
		SCENE(test_killed, .count = 5000),
		SCENE(test_killed, .count = 9000, .is_filtered = true),
		SCENE(test_killed_on_this_host, .count = 5000, .more_readers = 2),
		SCENE(test_killed_on_this_host, .count = 5000, .depth = 100),
		SCENE(test_killed_on_this_host, .count = 500, .is_large = true),
	};

	return cmocka_run_group_tests(tests, begin_logging, NULL);
}
