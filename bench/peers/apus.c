/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Apus in the benchmark of routes, by its public API.
 *
 * Routes: "shm" (two processes, shared memory), "process" (two threads, one participant), "udp" (loopback). Polling:
 * the benchmark's loop drives the worker, as an application that owns its thread would; within one process each
 * thread has a worker of its own. Spawned: as applications have it by default. With settings given, those say which
 * interface and transport "udp" takes. Over a DPDK port, whose floor sends back the very buffer it has received, the
 * following side of a round trip likewise writes each sample from where it lies.
 *
 * Route "worker" is UDP with send.thread = worker, between two participants of one process. The leading thread only
 * writes. The following thread polls the writer's worker and the reader in turn, so two cores suffice.
 */
#include "bench/common/common.h"
#include "market.h"
#include "peer.h"

#ifdef BENCH_IDL
#include "bench_peer.h"
#define QUOTE_TYPE (&BenchQuote_type)
#else
#define QUOTE_TYPE NULL
#endif

#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BURST       64
#define POLL_EVERY  16 /* takes that look for samples themselves, to one poll of the worker */
#define LOANS       4
#define WAIT_NS     (10 * NS_PER_MS)
#define VALUE_BYTES 256
#define BATCH_BYTES 16384
#define HEAD_BYTES  4 /* of a payload: the encapsulation */

struct endpoint {
	struct peer_options options;
	struct sized_type type;
	struct apus_participant *participant;
	struct apus_writer *writer;
	struct apus_reader *reader;
	struct apus_writer *echo; /* gets what the reader takes, instead of on_sample; or NULL */
	uint32_t worker_idx;
	uint32_t takes, burst;
	bool has_more;     /* the last take was full: a poll would only overrun the history */
	bool is_offloaded; /* route "worker" */
	bool take_looks;   /* at rings or at a DPDK queue */
};

static struct apus_participant *participants[2]; /* the second: of a side that is driven */
static pthread_mutex_t joining = PTHREAD_MUTEX_INITIALIZER;

static bool is_route(const struct peer_options *o, const char *route)
{
	return strcmp(o->route ? o->route : "shm", route) == 0;
}

static bool is_network(const struct peer_options *o)
{
	return is_route(o, "udp") || is_route(o, "worker");
}

static struct apus_participant *join(const struct peer_options *o)
{
	struct apus_participant **participant =
		&participants[o->one_thread || is_route(o, "worker") ? o->side : 0];
	const char *settings[32];
	uint32_t n = 0;
	char directory[64], core[32];

	/* Of one process there are two sides, each in a thread. */
	pthread_mutex_lock(&joining);
	if (*participant)
		goto joined;
	snprintf(directory, sizeof(directory), "shm.directory=/tmp/apus-bench-%u",
		 (unsigned)geteuid());
	settings[n++] = is_network(o) ? "shm=off" : o->sleeps ? "shm=auto" : "shm=on";
	settings[n++] = directory;
	settings[n++] = is_route(o, "process") ? "worker.count=2" : "worker.count=1";
	if (is_route(o, "worker") && o->side == 0)
		settings[n++] = "send.thread=worker";
	/* The threads of the other libraries inherit the caller's core. */
	snprintf(core, sizeof(core), "worker.cores=%d", sched_getcpu());
	if (o->spawned && !is_route(o, "process"))
		settings[n++] = core;
	if (o->spawned)
		settings[n++] = "worker.mode=spawned";
	for (uint32_t i = 0; o->settings && o->settings[i]; i++)
		settings[n++] = o->settings[i];
	settings[n] = NULL;
	*participant = open_participant(o->domain, o->settings ? NULL : "auto", settings);
joined:
	pthread_mutex_unlock(&joining);
	return *participant;
}

static void set_qos(const struct peer_options *o, struct apus_qos *q)
{
	if (o->writer)
		apus_qos_writer_default(q);
	else
		apus_qos_reader_default(q);
	q->reliability = o->reliable ? APUS_RELIABLE : APUS_BEST_EFFORT;
	if (o->sleeps && !o->echoes)
		q->history = APUS_KEEP_ALL;
	if (o->spawned)
		return;
	q->history = o->writer && o->keeps_last ? APUS_KEEP_LAST : APUS_KEEP_ALL;
	q->max_samples = q->max_samples_per_instance = o->history;
	q->max_sample_bytes = o->bytes + 2 * HEAD_BYTES;
	q->max_blocking_ns = o->one_thread ? 0 : NS_PER_SEC;
	if (o->writer && o->batch && is_route(o, "udp")) {
		q->batch_bytes = BATCH_BYTES;
		q->batch_delay_ns = NS_PER_MS;
	}
}

/* Changes the options to the market-data topic. A writer also gets its standby. */
static int use_market(struct endpoint *e, struct apus_writer_options *options, struct apus_qos *q)
{
	struct apus_writer *standby;
	int rc;

	options->type = QUOTE_TYPE;
	options->loans = 0;
	q->durability = APUS_TRANSIENT_LOCAL;
	q->history = APUS_KEEP_LAST;
	q->ownership = APUS_EXCLUSIVE;
	q->deadline_ns = MARKET_DEADLINE_S * NS_PER_SEC;
	q->lease_ns = MARKET_LEASE_S * NS_PER_SEC;
	q->max_instances = q->max_samples = e->options.full_table ? MARKET_SYMBOLS : MARKET_PLACES;
	if (!e->options.writer)
		return 0;
	q->strength = MARKET_STANDBY;
	rc = apus_writer_new(e->participant, options, &standby);
	q->strength = MARKET_PRIMARY;
	return rc;
}

static bool is_over_port(const struct peer_options *o)
{
	for (uint32_t i = 0; o->settings && o->settings[i]; i++)
		if (strcmp(o->settings[i], "transport=dpdk") == 0)
			return true;
	return false;
}

/* A side opens its writer, and then its reader of the same size. */
static void join_echo(struct endpoint *e)
{
	static struct apus_writer *latest;

	e->echo = e->reader ? latest : NULL;
	latest = e->writer;
}

static void add_key(struct sized_type *t)
{
	t->octets.size_bytes = t->octets.bound -= 4;
	t->members[t->type.member_count++] =
		(struct apus_member){.name = "key",
				     .type = &apus_type_uint32,
				     .offset_bytes = t->type.size_bytes - 4,
				     .id = 2,
				     .key = true};
}

static void *apus_open(const struct peer_options *o)
{
	struct endpoint *e = calloc(1, sizeof(*e));
	char topic[64];
	struct apus_qos qos;
	struct apus_writer_options options = {.size = sizeof(options), .topic = topic, .qos = &qos};
	struct apus_reader_options reading = {.size = sizeof(reading),
					      .topic = topic,
					      .qos = &qos,
					      .filter_expression =
						      o->market ? MARKET_FILTER : NULL};
	int rc;

	if (!e)
		return NULL;
	e->participant = join(o);
	e->options = *o;
	e->worker_idx = is_route(o, "process") ? o->side : 0;
	e->burst = !o->echoes && (o->batch || o->feed || o->settings)
			   ? BURST
			   : 1; /* each ping has its answer */
	e->take_looks = !is_network(o) || is_over_port(o);
	e->is_offloaded = is_route(o, "worker");
	sized_type_init(&e->type, o->bytes);
	if (o->keyed)
		add_key(&e->type);
	snprintf(topic, sizeof(topic), "bench_%s_%u_%d_%d", o->topic ? o->topic : "peer", o->bytes,
		 o->reliable, o->batch);
	set_qos(o, &qos);
	options.type = &e->type.type;
	options.worker_idx = reading.worker_idx = e->worker_idx;
	options.loans = o->writer && !o->spawned ? LOANS : 0;
	rc = o->market ? use_market(e, &options, &qos) : 0;
	reading.type = options.type;
	if (rc == 0)
		rc = o->writer ? apus_writer_new(e->participant, &options, &e->writer)
			       : apus_reader_new(e->participant, &reading, &e->reader);
	if (rc != 0)
		fprintf(stderr, "routes: %s\n", apus_strerror(rc));
	if (o->echoes && o->side == 1 && is_over_port(o) && !o->market)
		join_echo(e);
	return rc == 0 ? e : NULL;
}

static uint32_t apus_matched(void *endpoint)
{
	struct endpoint *e = endpoint;

	return e->writer ? apus_writer_matched(e->writer) : apus_reader_matched(e->reader);
}

static bool apus_write_one(void *endpoint, const void *sample)
{
	return apus_write(((struct endpoint *)endpoint)->writer, sample) == 0;
}

static uint32_t apus_write_some(void *endpoint, const void *samples, uint32_t count)
{
	int n = apus_write_many(((struct endpoint *)endpoint)->writer, samples, count);

	return n > 0 ? (uint32_t)n : 0;
}

static void *apus_lend(void *endpoint)
{
	void *sample;

	return apus_loan(((struct endpoint *)endpoint)->writer, &sample) == 0 ? sample : NULL;
}

static bool apus_write_lent(void *endpoint, void *loan)
{
	return apus_write_loaned(((struct endpoint *)endpoint)->writer, loan) == 0;
}

static void hand_over(const struct endpoint *e, const void *sample)
{
	if (!e->echo)
		e->options.on_sample(e->options.user, sample);
	else if (apus_write(e->echo, sample) != 0)
		die("an answer was refused");
}

/* Small samples are taken as values. */
static uint32_t take_values(struct endpoint *e)
{
	_Alignas(64) uint8_t values[BURST * VALUE_BYTES];
	const int n = apus_take_many(e->reader, values, NULL, e->burst);

	for (int i = 0; i < n; i++)
		hand_over(e, values + (size_t)i * e->options.bytes);
	return n > 0 ? (uint32_t)n : 0;
}

/* Large ones stay where they are. */
static uint32_t take_loans(struct endpoint *e)
{
	struct apus_sample samples[BURST];
	const int n = apus_take(e->reader, samples, e->burst, NULL);

	for (int i = 0; i < n; i++)
		if (samples[i].payload_bytes >= e->options.bytes + HEAD_BYTES)
			hand_over(e, (const uint8_t *)samples[i].payload + HEAD_BYTES);
	if (n > 0)
		apus_return(e->reader, samples, (uint32_t)n);
	return n > 0 ? (uint32_t)n : 0;
}

static uint32_t apus_poll(void *endpoint)
{
	struct endpoint *e = endpoint;
	uint32_t n;

	if (e->is_offloaded) {
		if (e->writer)
			return 0;
		(void)apus_worker_poll(participants[0], 0);
	}
	if (e->options.spawned) {
		if (!e->options.sleeps || !e->reader || apus_reader_wait(e->reader, WAIT_NS) != 0)
			return 0;
	} else if (e->take_looks && e->reader ? ++e->takes % POLL_EVERY == 0 : !e->has_more) {
		(void)apus_worker_poll(e->participant, e->worker_idx);
	}
	if (!e->reader)
		return 0;
	n = e->options.bytes <= VALUE_BYTES && !e->options.keyed ? take_values(e) : take_loans(e);
	e->has_more = n == BURST;
	return n;
}

static void apus_drain(void *endpoint)
{
	struct endpoint *e = endpoint;

	(void)apus_writer_flush(e->writer);
	if (e->options.reliable && !e->options.one_thread)
		(void)apus_writer_wait_acked(e->writer, 2 * NS_PER_SEC);
}

static void apus_leave(void)
{
	apus_participant_destroy(participants[0]);
	apus_participant_destroy(participants[1]);
}

static const char *const routes[] = {"shm", "process", "udp", "worker", NULL};

static const struct peer apus = {.name = "apus",
				 .has_variants = true,
				 .has_defaults = true,
				 .takes_turns = true,
#ifdef BENCH_IDL
				 .has_market = true,
#endif
				 .open = apus_open,
				 .matched = apus_matched,
				 .write = apus_write_one,
				 .drain = apus_drain,
				 .routes = routes,
				 .version = apus_version,
				 .poll = apus_poll,
				 .write_many = apus_write_some,
				 .loan = apus_lend,
				 .publish = apus_write_lent,
				 .leave = apus_leave};
const struct peer *const peer_apus = &apus;
