/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What one sample costs in instructions, writer and reader together. Unlike a time, this figure does
 * not depend on what else the machine does.
 *
 * Two participants with driven workers share one thread. scripts/bench runs this program under
 * callgrind, counts only measured(), and divides by the number that the program prints. The clock stands
 * still inside measured(), so timers fire only between its rounds.
 *
 * A new workload needs a row in workloads[], and perhaps a function to play it. Then run
 * scripts/test --renew-baseline.
 *
 * Usage: instructions [WORKLOAD]     Without a workload, it lists them.
 */
#include "bench/common/common.h"
#include "bench/instructions/fixed_clock.h"
#include "bench/instructions/typed.h"
#include "bench/peers/market.h"
#include "types.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define ROUNDS 25
/* Samples at one instant. A reader that found 512 would wait for its writer to get ahead (core/slip.h). */
#define ROUND      400
#define DOMAIN     178
#define BURST      8
#define STEP_NS    (NS_PER_MS / 2)
#define REST_NS    (5 * NS_PER_MS) /* between two rounds */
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
	CPP = 1 << 9,
	PACKED = 1 << 10, /* a poll sends what has been written */
	WAITSET = 1 << 11,
	QUEUE = 1 << 12,
	FEED = PACKED | DURABLE,
	MARKET = FILTER | DEADLINE | STANDBY | EXCLUSIVE | DURABLE,
};

struct workload {
	const char *name;
	void (*play)(const struct workload *w,
		     uint32_t count); /* writes and takes so many samples */
	const struct apus_type *type;
	uint32_t features;
	uint32_t depth; /* 0: KEEP_ALL without keys; else KEEP_LAST over MARKET_SYMBOLS instances */
	uint32_t more_topics; /* idle, except in a feed */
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
static struct apus_event_queue *queue;
static bool is_counting;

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
	if (queue)
		must(apus_event_queue_add(queue, reader, NULL));
}

/* Moves the clock, and lets the timers do their work. */
static void pass_time(int64_t ns)
{
	for (; ns > 0; ns -= STEP_NS) {
		fixed_clock_advance(STEP_NS);
		apus_worker_poll(sender, 0);
		apus_worker_poll(receiver, 0);
		usleep(STEP_NS / 1000); /* for the control threads */
	}
}

/* Polls until the last topic has been matched for a while, so that discovery is over. */
static void await_quiet(uint32_t writer_count)
{
	for (int quiet = 0; quiet < 300; quiet++) {
		pass_time(NS_PER_MS);
		if (!apus_writer_matched(writer) || apus_reader_matched(reader) < writer_count)
			quiet = 0;
	}
}

/* A busy kernel can hold a datagram back, and polls in that time would count. A match that is still being
 * set up needs its timers. */
static void await_sample(void)
{
	if (is_counting)
		usleep(1000);
	else
		pass_time(STEP_NS);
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

static uint32_t take_events(void)
{
	const struct apus_event *events;
	const int count = apus_event_queue_take(queue, &events);
	uint32_t taken = 0;

	for (int i = 0; i < count; i++)
		taken += events[i].value != NULL;
	return taken;
}

/* One turn of a strategy's loop. Returns the number of samples. */
static uint32_t take_feed(uint32_t topics)
{
	static struct bench_Named values[64];
	struct apus_condition *ready[TOPICS_MAX];
	int count = (int)topics, taken = 0;

	apus_worker_poll(receiver, 0);
	if (queue)
		return take_events();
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

/* Bursts over all topics, which a poll sends and a loop takes as values. */
static void play_feed(const struct workload *w, uint32_t count)
{
	const uint32_t topics = w->more_topics + 1;
	static struct market_quote quote;
	struct bench_Named value = {0};

	for (uint32_t sent = 0, taken = 0; sent < count;) {
		for (uint32_t end = sent + BURST; sent < end; sent++) {
			const uint32_t symbol = (uint32_t)(++quote.number * 1237 % MARKET_SYMBOLS);

			market_fill(&quote);
			memcpy(value.symbol, quote.symbol, sizeof(quote.symbol));
			must(apus_write(writers[(symbol * 2654435761u >> 16) % topics], &value));
		}
		for (;; await_sample()) {
			apus_worker_poll(sender, 0);
			taken += take_feed(topics);
			if (taken == sent)
				break;
		}
	}
	/* A poll that follows no write does the writers' bookkeeping, which has to count. */
	apus_worker_poll(sender, 0);
}

/* To compare C++ with C. */
static void play_typed(const struct workload *w, uint32_t count)
{
	const struct typed_loop loop = {sender, receiver, writer,
					reader, w->type,  w->features & CPP};

	must(typed_exchange(&loop, count));
}

static void take_nothing(const struct workload *, uint32_t count)
{
	union any_value value;

	for (uint32_t i = 0; i < count; i++)
		if (apus_take_many(reader, &value, NULL, 1) != 0)
			die("a take has found a sample that nobody wrote");
}

/* Takes each sample as a loan before it writes the next. */
static void play_singly(const struct workload *w, uint32_t count)
{
	static struct market_quote quote;
	static union any_value value = {.head = {.size = 100, .bid = 99.5, .ask = 100.5}};
	struct apus_sample sample;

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
		while (apus_take(reader, &sample, 1, NULL) != 1) {
			await_sample();
			apus_worker_poll(receiver, 0);
		}
		if (read_id(&sample) != value.head.id)
			die("a sample differs from what was written");
		apus_return(reader, &sample, 1);
	}
}

static const struct workload workloads[] = {
	{"market", play_singly, &bench_Named_type, MARKET, 1},
	{"market-udp", play_singly, &bench_Named_type, MARKET | UDP, 1},
	{"feed", play_feed, &bench_Named_type, FEED, 1, 15},
	{"feed-waitset", play_feed, &bench_Named_type, FEED | WAITSET, 1, 15},
	{"feed-udp", play_feed, &bench_Named_type, FEED | UDP, 1, 15},
	{"queue", play_feed, &bench_Named_type, FEED | QUEUE, 1, 15},
	{"queue-udp", play_feed, &bench_Named_type, FEED | QUEUE | UDP, 1, 15},
	{"queue-standby", play_feed, &bench_Named_type,
	 FEED | QUEUE | STANDBY | EXCLUSIVE | DEADLINE, 1, 15},
	{"plain", play_singly, &bench_Plain_type},
	{"plain-udp", play_singly, &bench_Plain_type, UDP},
	{"best-effort", play_singly, &bench_Plain_type, BEST_EFFORT},
	{"filter", play_singly, &bench_Plain_type, FILTER},
	{"deadline", play_singly, &bench_Plain_type, DEADLINE},
	{"lifespan", play_singly, &bench_Plain_type, LIFESPAN},
	{"lease", play_singly, &bench_Plain_type, LEASE},
	{"two-writers", play_singly, &bench_Plain_type, STANDBY},
	{"idle-topics", play_singly, &bench_Plain_type, 0, 0, 100},
	{"empty-take", take_nothing, &bench_Keyed_type, 0, 1},
	{"string-member", play_singly, &bench_Framed_type},
	{"integer-key", play_singly, &bench_Keyed_type, 0, 1},
	{"string-key", play_singly, &bench_Named_type, 0, 1},
	{"two-keys-appendable", play_singly, &bench_Order_type, 0, 1},
	{"depth-8", play_singly, &bench_Keyed_type, DURABLE, 8},
	{"typed-market-c", play_typed, &bench_Named_type, MARKET, 1},
	{"typed-market-c++", play_typed, &bench_Named_type, MARKET | CPP, 1},
	{"typed-plain-c", play_typed, &bench_Plain_type},
	{"typed-plain-c++", play_typed, &bench_Plain_type, CPP},
	{"typed-string-c", play_typed, &bench_Framed_type},
	{"typed-string-c++", play_typed, &bench_Framed_type, CPP},
};

/* callgrind finds this function by its name, so the compiler must keep it as it is. */
static void measured(const struct workload *w)
{
	w->play(w, ROUND);
}

static void run(const struct workload *w)
{
	const char *const settings[] = {w->features & UDP ? "shm=off" : "shm=on",
					w->features & PACKED ? "send.thread=worker" : NULL, NULL};
	void (*volatile call)(const struct workload *) = measured;
	char topic[32];

	alarm(300);
	fixed_clock_start();
	sender = open_participant(DOMAIN, "socket", settings);
	receiver = open_participant(DOMAIN, "socket", settings);
	fixed_clock_add(sender);
	fixed_clock_add(receiver);
	if (w->features & QUEUE)
		must(apus_event_queue_create(receiver, &queue));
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
	/* Fills the histories. The empty take finds a reader that has had samples. */
	for (uint32_t sent = 0; sent < (w->depth + 1) * MARKET_SYMBOLS; sent += ROUND) {
		(w->play == take_nothing ? play_singly : w->play)(w, ROUND);
		pass_time(REST_NS);
	}
	is_counting = true;
	for (int i = 0; i < ROUNDS; i++) {
		call(w);
		pass_time(REST_NS);
	}
	printf("%d\n", ROUNDS * ROUND);
	fixed_clock_end();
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
