/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The longest write, take and poll during each event that concerns a whole last-value cache.
 *
 * One thread writes, takes and polls both participants in a loop. A second thread makes the call that
 * causes the event. The table has the CPU time of the longest call of each kind, as the median of the
 * runs. The last column has the longest elapsed time of any call, which includes waits for the lock.
 *
 * Usage: stalls [shm|udp [INSTANCES [RUNS]]]
 */
#include "bench/common/common.h"
#include "types.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define DOMAIN   178
#define RUNS_MAX 25
#define BURST    32

enum { WRITE, TAKE, POLL, ELAPSED, COLUMNS };

static struct apus_participant *sender, *receiver;
static struct apus_writer *feed, *owner, *standby;
static struct apus_reader *reader, *joiner;
static struct apus_qos qos;
static const struct apus_writer_options writer_options = {
	.size = sizeof(writer_options), .topic = "Quotes", .type = &bench_Keyed_type, .qos = &qos};
static const struct apus_reader_options reader_options = {
	.size = sizeof(reader_options), .topic = "Quotes", .type = &bench_Keyed_type, .qos = &qos};
static uint32_t instances;
static int64_t longest[COLUMNS], began[2];
static uint64_t deadlines_missed;

static int must(int rc)
{
	errno = 0;
	if (rc < 0)
		die(apus_last_error(rc));
	return rc;
}

static int64_t cpu_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return t.tv_sec * NS_PER_SEC + t.tv_nsec;
}

static void begin(void)
{
	began[0] = cpu_ns();
	began[1] = now_ns();
}

static void end(int column)
{
	const int64_t elapsed = now_ns() - began[1], cpu = cpu_ns() - began[0];

	longest[column] = cpu > longest[column] ? cpu : longest[column];
	longest[ELAPSED] = elapsed > longest[ELAPSED] ? elapsed : longest[ELAPSED];
}

static void write_quote(struct apus_writer *w, uint32_t id)
{
	begin();
	must(apus_write(w, &(struct bench_Keyed){.id = id}));
	end(WRITE);
}

/* One iteration of the hot thread. It takes so little that the history stays nearly full. */
static void step(void)
{
	static uint32_t count;
	struct apus_sample sample;

	write_quote(feed, instances);
	for (int side = 0; side < 2; side++) {
		begin();
		apus_worker_poll(side ? receiver : sender, 0);
		end(POLL);
	}
	if (++count % BURST)
		return;
	begin();
	must(apus_return(reader, &sample, (uint32_t)must(apus_take(reader, &sample, 1, NULL))));
	end(TAKE);
}

/* Runs for so many nanoseconds for each instance. */
static void run_for(int64_t ns)
{
	for (const int64_t until = now_ns() + ns * instances; now_ns() < until;)
		step();
}

static void await_last_instance(struct apus_reader *r)
{
	while (!apus_reader_lookup_instance(r, &(struct bench_Keyed){.id = instances - 1}))
		step();
}

static void fill(struct apus_writer *w)
{
	for (uint32_t id = 0; id < instances; id++) {
		write_quote(w, id);
		if (id % BURST == 0)
			step();
	}
	await_last_instance(reader);
}

static void beside(void *(*call)(void *), void *argument)
{
	pthread_t thread;

	if (pthread_create(&thread, NULL, call, argument) != 0)
		die("cannot start a thread");
	while (pthread_tryjoin_np(thread, NULL) != 0)
		step();
}

static void *create_joiner(void *filter)
{
	struct apus_reader_options o = reader_options;

	o.filter_expression = filter;
	must(apus_reader_new(receiver, &o, &joiner));
	return NULL;
}

static void *destroy_reader(void *r)
{
	apus_reader_destroy(r);
	return NULL;
}

static void *destroy_writer(void *w)
{
	apus_writer_destroy(w);
	return NULL;
}

static void *set_filter(void *filter)
{
	must((int)apus_reader_set_filter(reader, filter, NULL, 0, NULL));
	return NULL;
}

static void open_topic(int64_t deadline_ns, int64_t lifespan_ns)
{
	struct apus_writer **const writers[] = {&feed, &standby, &owner};
	struct apus_reader_options o = reader_options;

	apus_qos_writer_default(&qos);
	qos.durability = APUS_TRANSIENT_LOCAL;
	qos.ownership = APUS_EXCLUSIVE;
	qos.deadline_ns = deadline_ns;
	qos.lifespan_ns = lifespan_ns;
	o.last_value = true;
	must(apus_reader_new(receiver, &o, &reader));
	qos.autodispose = false;
	for (qos.strength = 0; qos.strength < 3; qos.strength++)
		must(apus_writer_new(sender, &writer_options, writers[qos.strength]));
	qos.strength = 0;
	qos.autodispose = true;
	while (apus_reader_matched(reader) < 3 || !apus_writer_matched(owner) ||
	       !apus_writer_matched(standby))
		step();
}

static void grow(void)
{
	open_topic(APUS_INFINITE_NS, APUS_INFINITE_NS);
	fill(owner);
	fill(standby);
}

/* The feed is the writer that has the history. */
static void join_with(char *filter)
{
	struct apus_writer *own = feed;

	feed = owner;
	beside(create_joiner, filter);
	await_last_instance(joiner);
	beside(destroy_reader, joiner);
	feed = own;
}

static void join(void)
{
	join_with(NULL);
}

static void join_filtered(void)
{
	char filter[32];

	snprintf(filter, sizeof(filter), "id = %u", instances - 1);
	join_with(filter);
}

static void narrow(void)
{
	beside(set_filter, (char[]){"id = 7"});
}

static void widen(void)
{
	beside(set_filter, (char[]){"id <> 7"});
}

static void lose_writer(struct apus_writer *w, uint32_t left)
{
	beside(destroy_writer, w);
	while (apus_reader_matched(reader) > left)
		step();
	run_for(500);
}

static void fail_over(void)
{
	lose_writer(owner, 2);
}

static void depart(void)
{
	lose_writer(standby, 1);
}

static void on_deadline(struct apus_reader *, const struct apus_deadline_status *status, void *)
{
	deadlines_missed = status->total;
}

static void expire(void)
{
	const int64_t period_ns = 3000 * (int64_t)instances + 100 * NS_PER_MS;

	apus_writer_destroy(feed);
	apus_reader_destroy(reader);
	open_topic(period_ns, period_ns);
	must(apus_reader_set_listener(
		reader, &(struct apus_listener){.on = APUS_LISTEN_WORKER,
						.on_requested_deadline_missed = on_deadline}));
	feed = owner;
	deadlines_missed = 0;
	fill(owner);
	memset(longest, 0, sizeof(longest));
	for (const uint64_t until = deadlines_missed + instances; deadlines_missed < until;)
		step();
}

static const struct event {
	const char *name;
	void (*run)(void);
} events[] = {
	{"tables grow", grow},
	{"a reader joins and leaves", join},
	{"the same for one instance", join_filtered},
	{"the filter narrows", narrow},
	{"the filter widens", widen},
	{"failover", fail_over},
	{"the last writer leaves", depart},
	{"deadlines and lifespans expire", expire},
};
#define EVENTS (sizeof(events) / sizeof(events[0]))

static int compare(const void *a, const void *b)
{
	return (*(const int64_t *)a > *(const int64_t *)b) -
	       (*(const int64_t *)a < *(const int64_t *)b);
}

int main(int argc, char **argv)
{
	static int64_t ns[EVENTS][COLUMNS][RUNS_MAX];
	const bool is_udp = argc > 1 && strcmp(argv[1], "udp") == 0;
	const long size = argc > 2 ? strtol(argv[2], NULL, 10) : 500000;
	const long runs = argc > 3 ? strtol(argv[3], NULL, 10) : 5;
	const char *const settings[] = {is_udp ? "shm=off" : "shm=on", NULL};

	program_name = "stalls";
	if (argc > 4 || (argc > 1 && !is_udp && strcmp(argv[1], "shm") != 0) || size < 10 ||
	    size > 1000000 || runs < 1 || runs > RUNS_MAX) {
		fputs("usage: stalls [shm|udp [INSTANCES [RUNS]]]   10 to 1000000 instances, 1 to 25 runs\n",
		      stderr);
		return EXIT_USAGE;
	}
	instances = (uint32_t)size;
	for (long run = 0; run < runs; run++) {
		alarm(300);
		sender = open_participant(DOMAIN, "socket", settings);
		receiver = open_participant(DOMAIN, "socket", settings);
		for (size_t e = 0; e < EVENTS; e++) {
			memset(longest, 0, sizeof(longest));
			events[e].run();
			for (int c = 0; c < COLUMNS; c++)
				ns[e][c][run] = longest[c];
		}
		apus_participant_destroy(receiver);
		apus_participant_destroy(sender);
	}
	printf("%-32s%9s%9s%9s%9s", "longest call in us", "write", "take", "poll", "elapsed");
	for (size_t e = 0; e < EVENTS; e++) {
		printf("\n%-32s", events[e].name);
		for (int c = 0; c < COLUMNS; c++) {
			qsort(ns[e][c], (size_t)runs, sizeof(int64_t), compare);
			printf("%9ld", (long)(ns[e][c][runs / 2] / 1000));
		}
	}
	putchar('\n');
	return EXIT_DONE;
}
