/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What it costs to write, find and take a sample, by the number of topics. With `quiet` one topic
 * has all the samples, and with `active` the topics take turns. The application finds a sample by
 *
 *   take      a take from the right reader, with a poll if that finds nothing
 *   wait      apus_reader_wait() on the right reader
 *   waitset   a wait on a waitset that has all readers
 *   listener  a poll, which calls the reader's listener
 */
#include "scale.h"

#define TOPICS_MAX 4000
#define BLOCK      1000
#define BLOCKS     8
/* The samples of each busy topic before the measurement, which bring its pages in. */
#define WARM_UP 1100

static enum { SHM, UDP, LOCAL, QUEUED } route;
static enum { TAKE, WAIT, WAITSET, LISTENER } method;

struct pair {
	uint32_t topic_count, next, written, taken;
	struct apus_participant *publisher, *subscriber;
	struct apus_waitset *waitset;
	struct topic {
		struct apus_writer *writer;
		struct apus_reader *reader;
		struct apus_condition *condition;
	} topics[TOPICS_MAX];
	struct histogram times;
};

static void take(struct apus_reader *reader, void *pair)
{
	struct pair *p = pair;
	struct bench_Plain sample;

	if (must(apus_take_next(reader, &sample, NULL, NULL)) && sample.id != ++p->taken)
		die("a sample is missing");
}

static void pass(struct pair *p, const struct topic *t)
{
	struct apus_condition *ready = NULL;

	must(apus_write(t->writer, &(struct bench_Plain){.id = ++p->written}));
	if (route == UDP || route == QUEUED || p->written % 16 == 0)
		apus_worker_poll(p->publisher, 0);
	if (method == WAIT)
		apus_reader_wait(t->reader, NS_PER_MS);
	if (method == WAITSET && apus_waitset_wait(p->waitset, &ready, 1, NS_PER_MS) == 1 &&
	    ready != t->condition)
		die("the waitset has named another reader");
	for (int tries = 0; p->taken != p->written; tries++) {
		if (tries > 1)
			apus_worker_poll(p->publisher, 0);
		if (tries > 0 || method == LISTENER)
			apus_worker_poll(p->subscriber, 0);
		if (method != LISTENER)
			take(t->reader, p);
	}
}

static void open_topic(struct pair *p, struct topic *t, const char *name)
{
	const struct apus_listener listener = {
		.on_data_available = take, .on = APUS_LISTEN_WORKER, .user = p};
	struct apus_qos qos;
	const struct apus_writer_options wo = {
		.size = sizeof(wo), .topic = name, .type = &bench_Plain_type, .qos = &qos};
	const struct apus_reader_options ro = {
		.size = sizeof(ro), .topic = name, .type = &bench_Plain_type, .qos = &qos};

	apus_qos_writer_default(&qos);
	must(apus_writer_new(p->publisher, &wo, &t->writer));
	must(apus_reader_new(p->subscriber, &ro, &t->reader));
	if (method == LISTENER)
		must(apus_reader_set_listener(t->reader, &listener));
	if (method == WAITSET) {
		must(apus_reader_read_condition(t->reader, NULL, &t->condition));
		must(apus_waitset_attach(p->waitset, t->condition));
	}
}

static void open_pair(struct pair *p, int number)
{
	char name[32];

	p->publisher = join(route == UDP      ? "shm=off"
			    : route == QUEUED ? "send.thread=worker"
					      : NULL);
	p->subscriber = route == LOCAL ? p->publisher : join(route == UDP ? "shm=off" : NULL);
	must(apus_waitset_create(&p->waitset));
	for (uint32_t i = 0; i < p->topic_count; i++) {
		snprintf(name, sizeof(name), "topic_%d_%u", number, i);
		open_topic(p, &p->topics[i], name);
	}
	for (const struct topic *t = p->topics; t < p->topics + p->topic_count; t++) {
		while (!apus_writer_matched(t->writer) || !apus_reader_matched(t->reader) ||
		       ((route == SHM || route == QUEUED) &&
			!uses_shm(p->publisher, t->writer, t->reader))) {
			apus_worker_poll(p->publisher, 0);
			apus_worker_poll(p->subscriber, 0);
			usleep(1000);
		}
		pass(p, t);
	}
}

static void close_pair(struct pair *p)
{
	apus_waitset_destroy(p->waitset);
	for (uint32_t i = 0; i < p->topic_count; i++)
		apus_condition_destroy(p->topics[i].condition);
	if (p->subscriber != p->publisher)
		apus_participant_destroy(p->subscriber);
	apus_participant_destroy(p->publisher);
}

static __attribute__((noinline)) void measure_block(struct pair *p, bool is_active)
{
	const int64_t start = cpu_ns(CLOCK_THREAD_CPUTIME_ID);

	for (int i = 0; i < BLOCK; i++)
		pass(p, &p->topics[is_active ? p->next++ % p->topic_count : 0]);
	histogram_add(&p->times, (uint64_t)(cpu_ns(CLOCK_THREAD_CPUTIME_ID) - start));
}

int main(int argc, char **argv)
{
	static const char *const loads[] = {"quiet", "active", NULL};
	static const char *const routes[] = {"shm", "udp", "local", "queued", NULL};
	static const char *const methods[] = {"take", "wait", "waitset", "listener", NULL};
	static struct pair pairs[SIZES_MAX];
	const int count = argc - 5;
	uint32_t rounds;
	bool is_active;

	begin("scale_topics");
	if (count < 1 || count > SIZES_MAX || choose(argv[2], loads) < 0 ||
	    choose(argv[3], routes) < 0 || choose(argv[4], methods) < 0) {
		fprintf(stderr, "usage: scale_topics ROUNDS quiet|active shm|udp|local|queued "
				"take|wait|waitset|listener TOPICS...\n");
		return EXIT_USAGE;
	}
	rounds = count_of(argv[1], ROUNDS_MAX);
	is_active = choose(argv[2], loads);
	route = choose(argv[3], routes);
	method = choose(argv[4], methods);
	for (int i = 0; i < count; i++) {
		struct pair *p = &pairs[i];

		p->topic_count = count_of(argv[5 + i], TOPICS_MAX);
		open_pair(p, i);
		for (uint32_t n = 0; is_active && route == SHM && n < WARM_UP * p->topic_count; n++)
			pass(p, &p->topics[n / WARM_UP]);
	}
	for (uint32_t i = 0; i < rounds * count * BLOCKS; i++)
		measure_block(&pairs[i / BLOCKS % count], is_active);
	for (struct pair *p = pairs; p < pairs + count; p++) {
		printf("{\"count\":%u,\"total_ns\":%.1f}\n", p->topic_count,
		       median(&p->times, BLOCK));
		close_pair(p);
	}
	return EXIT_DONE;
}
