/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What one sample costs in instructions, writer and reader together. Unlike a time, this figure does
 * not depend on what else the machine does.
 *
 * Two participants with driven workers share one thread. scripts/bench runs this program under
 * callgrind, counts only measured(), and divides by the number that the program prints.
 *
 * Usage: instructions [WORKLOAD]     Without a workload, it lists them.
 */
#include "bench/common/common.h"
#include "bench/instructions/typed.h"
#include "bench/peers/market.h"
#include "types.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SAMPLES    10000
#define DOMAIN     178
#define BURST      8
#define PAUSE_US   5000
#define TOPICS_MAX 101
#define LONG_NS    (1000 * NS_PER_SEC)

enum feature {
	FILTER = 1 << 0,
	DEADLINE = 1 << 1,
	STANDBY = 1 << 2,
	EXCLUSIVE = 1 << 3,
	DURABLE = 1 << 4,
	BEST_EFFORT = 1 << 5,
	LIFESPAN = 1 << 6,
	LEASE = 1 << 7,
	UDP = 1 << 8,
	TYPED = 1 << 9, /* typed_exchange(), to compare C++ with C */
	CPP = 1 << 10,
	EMPTY = 1 << 11, /* takes that find nothing, in place of samples */
	FEED = 1 << 12,  /* bursts over all topics, which a poll sends and a loop takes as values */
	WAITSET = 1 << 13,
	MARKET = FILTER | DEADLINE | STANDBY | EXCLUSIVE | DURABLE,
};

static const struct workload {
	const char *name;
	const struct apus_type *type;
	uint32_t features;
	uint32_t depth; /* 0: KEEP_ALL without keys; else KEEP_LAST over MARKET_SYMBOLS instances */
	uint32_t more_topics; /* idle, except in a feed */
} workloads[] = {
	{"market", &bench_Named_type, MARKET, 1},
	{"market-udp", &bench_Named_type, MARKET | UDP, 1},
	{"feed", &bench_Named_type, FEED | DURABLE, 1, 15},
	{"feed-waitset", &bench_Named_type, FEED | DURABLE | WAITSET, 1, 15},
	{"feed-udp", &bench_Named_type, FEED | DURABLE | UDP, 1, 15},
	{"plain", &bench_Plain_type},
	{"plain-udp", &bench_Plain_type, UDP},
	{"best-effort", &bench_Plain_type, BEST_EFFORT},
	{"filter", &bench_Plain_type, FILTER},
	{"deadline", &bench_Plain_type, DEADLINE},
	{"lifespan", &bench_Plain_type, LIFESPAN},
	{"lease", &bench_Plain_type, LEASE},
	{"two-writers", &bench_Plain_type, STANDBY},
	{"idle-topics", &bench_Plain_type, 0, 0, 100},
	{"empty-take", &bench_Keyed_type, EMPTY, 1},
	{"string-member", &bench_Framed_type},
	{"integer-key", &bench_Keyed_type, 0, 1},
	{"string-key", &bench_Named_type, 0, 1},
	{"two-keys-appendable", &bench_Order_type, 0, 1},
	{"depth-8", &bench_Keyed_type, DURABLE, 8},
	{"typed-market-c", &bench_Named_type, TYPED | MARKET, 1},
	{"typed-market-c++", &bench_Named_type, TYPED | MARKET | CPP, 1},
	{"typed-plain-c", &bench_Plain_type, TYPED},
	{"typed-plain-c++", &bench_Plain_type, TYPED | CPP},
	{"typed-string-c", &bench_Framed_type, TYPED},
	{"typed-string-c++", &bench_Framed_type, TYPED | CPP},
};

union any_value {
	struct bench_Head head;
	struct bench_Plain plain;
	struct bench_Named named;
	struct bench_Framed framed;
	struct bench_Order order;
};

static struct apus_participant *sender, *receiver;
static struct apus_writer *writer, *writers[TOPICS_MAX];
static struct apus_reader *reader, *readers[TOPICS_MAX];
static struct apus_condition *conditions[TOPICS_MAX];
static struct apus_waitset *waitset;

static void must(int rc)
{
	if (rc >= 0)
		return;
	errno = 0;
	die(apus_last_error(rc));
}

static void set_qos(const struct workload *w, struct apus_qos *qos)
{
	qos->reliability = w->features & BEST_EFFORT ? APUS_BEST_EFFORT : APUS_RELIABLE;
	qos->durability = w->features & DURABLE ? APUS_TRANSIENT_LOCAL : APUS_VOLATILE;
	qos->ownership = w->features & EXCLUSIVE ? APUS_EXCLUSIVE : APUS_SHARED;
	qos->deadline_ns = w->features & DEADLINE ? LONG_NS : APUS_INFINITE_NS;
	qos->lifespan_ns = w->features & LIFESPAN ? LONG_NS : APUS_INFINITE_NS;
	qos->lease_ns = w->features & LEASE ? LONG_NS : APUS_INFINITE_NS;
	qos->history = w->depth ? APUS_KEEP_LAST : APUS_KEEP_ALL;
	qos->depth = w->depth ? w->depth : 1;
	qos->max_instances = w->depth ? MARKET_SYMBOLS : 0;
	qos->max_samples = w->depth * MARKET_SYMBOLS;
}

static void open_topic(const struct workload *w, const char *topic)
{
	struct apus_qos qos;
	struct apus_writer_options wo = {
		.size = sizeof(wo), .topic = topic, .type = w->type, .qos = &qos};
	struct apus_reader_options ro = {
		.size = sizeof(ro), .topic = topic, .type = w->type, .qos = &qos};

	apus_qos_writer_default(&qos);
	set_qos(w, &qos);
	if (w->features & STANDBY)
		must(apus_writer_new(sender, &wo, &writer));
	qos.strength = w->features & EXCLUSIVE ? MARKET_PRIMARY : 0;
	must(apus_writer_new(sender, &wo, &writer));
	apus_qos_reader_default(&qos);
	set_qos(w, &qos);
	ro.filter_expression = w->features & FILTER ? MARKET_FILTER : NULL;
	must(apus_reader_new(receiver, &ro, &reader));
}

/* Polls until the last topic has been matched for a while, so that discovery is over. */
static void await_quiet(uint32_t writer_count)
{
	int64_t end = now_ns() + 60 * NS_PER_SEC;

	for (int quiet = 0; quiet < 300; quiet++) {
		apus_worker_poll(sender, 0);
		apus_worker_poll(receiver, 0);
		if (!apus_writer_matched(writer) || apus_reader_matched(reader) < writer_count)
			quiet = 0;
		must(now_ns() < end ? 0 : APUS_ETIMEDOUT);
		usleep(1000);
	}
}

/* Reads a member, as an application does: in place where the layout allows that. */
static uint32_t read_id(const struct apus_sample *sample)
{
	const struct bench_Head *head = apus_sample_image(reader, sample);
	union any_value decoded;

	if (head)
		return head->id;
	must(apus_sample_value(reader, sample, &decoded));
	return decoded.head.id;
}

/* One turn of a strategy's loop. Returns the number of samples. */
static uint32_t take_feed(uint32_t topics)
{
	static struct bench_Named values[64];
	struct apus_condition *ready[TOPICS_MAX];
	int count = (int)topics, taken = 0;

	apus_worker_poll(receiver, 0);
	if (waitset)
		count = apus_waitset_wait(waitset, ready, topics, 0);
	for (int i = 0; i < count; i++) {
		int topic = waitset ? 0 : i;

		while (waitset && conditions[topic] != ready[i])
			topic++;
		taken += apus_take_many(readers[topic], values, NULL, 64);
	}
	return (uint32_t)taken;
}

/* Over UDP, timers ask for reports. A pause lets them fire after each burst, however fast the machine is. */
static void play_feed(uint32_t topics, uint32_t count, bool is_udp)
{
	static struct market_quote quote;
	struct bench_Named value = {0};

	for (uint32_t sent = 0, taken = 0; sent < count;) {
		for (uint32_t end = sent + BURST; sent < end; sent++) {
			const uint32_t symbol = (uint32_t)(++quote.number * 1237 % MARKET_SYMBOLS);

			market_fill(&quote);
			memcpy(value.symbol, quote.symbol, sizeof(quote.symbol));
			must(apus_write(writers[(symbol * 2654435761u >> 16) % topics], &value));
		}
		do {
			apus_worker_poll(sender, 0);
			taken += take_feed(topics);
		} while (taken < sent);
		if (is_udp)
			usleep(PAUSE_US);
	}
}

static void exchange(const struct workload *w, uint32_t count)
{
	static struct market_quote quote;
	static union any_value value = {.head = {.size = 100, .bid = 99.5, .ask = 100.5}};
	struct apus_sample sample;

	if (w->features & FEED) {
		play_feed(w->more_topics + 1, count, w->features & UDP);
		return;
	}
	if (w->features & TYPED) {
		const struct typed_loop loop = {sender, receiver, writer,
						reader, w->type,  w->features & CPP};

		must(typed_exchange(&loop, count));
		return;
	}
	if (w->type == &bench_Framed_type)
		value.framed.frame = (char *)"odom";
	for (uint32_t i = 0; i < count; i++) {
		value.head.id = (uint32_t)(++quote.number * 1237 % MARKET_SYMBOLS);
		if (w->type == &bench_Named_type) {
			market_fill(&quote);
			memcpy(value.named.symbol, quote.symbol, sizeof(quote.symbol));
		}
		must(apus_write(writer, &value));
		if (i % POLL_EVERY == 0)
			apus_worker_poll(sender, 0);
		if (i % POLL_EVERY == 0 || w->features & UDP)
			apus_worker_poll(receiver, 0);
		while (apus_take(reader, &sample, 1, NULL) != 1)
			apus_worker_poll(receiver, 0);
		if (read_id(&sample) != value.head.id)
			die("a sample differs from what was written");
		apus_return(reader, &sample, 1);
	}
}

/* callgrind finds this function by its name, so the compiler must keep it as it is. */
static void measured(const struct workload *w)
{
	union any_value value;

	if (!(w->features & EMPTY))
		exchange(w, SAMPLES);
	for (int i = 0; w->features & EMPTY && i < SAMPLES; i++)
		if (apus_take_many(reader, &value, NULL, 1) != 0)
			die("a take has found a sample that nobody wrote");
}

static void run(const struct workload *w)
{
	const char *const settings[] = {w->features & UDP ? "shm=off" : "shm=on",
					w->features & FEED ? "send.thread=worker" : NULL, NULL};
	void (*volatile call)(const struct workload *) = measured;
	char topic[32];

	alarm(300);
	sender = open_participant(DOMAIN, "socket", settings);
	receiver = open_participant(DOMAIN, "socket", settings);
	if (w->features & WAITSET)
		must(apus_waitset_create(&waitset));
	for (uint32_t i = 0; i <= w->more_topics; i++) {
		snprintf(topic, sizeof(topic), "topic%u", i);
		open_topic(w, topic);
		writers[i] = writer;
		readers[i] = reader;
		if (!waitset)
			continue;
		must(apus_reader_read_condition(reader, NULL, &conditions[i]));
		must(apus_waitset_attach(waitset, conditions[i]));
	}
	await_quiet(w->features & STANDBY ? 2 : 1);
	exchange(w, (w->depth + 1) * MARKET_SYMBOLS); /* fills the histories */
	call(w);
	printf("%d\n", SAMPLES);
	apus_participant_destroy(receiver);
	apus_participant_destroy(sender);
}

int main(int argc, char **argv)
{
	program_name = "instructions";
	for (size_t i = 0; i < sizeof(workloads) / sizeof(workloads[0]); i++) {
		if (argc == 1) {
			puts(workloads[i].name);
		} else if (argc == 2 && strcmp(argv[1], workloads[i].name) == 0) {
			run(&workloads[i]);
			return EXIT_DONE;
		}
	}
	if (argc > 1)
		fputs("usage: instructions [WORKLOAD]; without an argument, it lists them\n",
		      stderr);
	return argc > 1 ? EXIT_USAGE : EXIT_DONE;
}
