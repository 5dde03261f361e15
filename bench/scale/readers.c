/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a sample costs its writer, and all sides together, by the number of readers in shared memory.
 * Each reader has a participant of its own.
 *
 *   plain      64 bytes without a key; the readers take after each burst of writes
 *   market     the last values of 5,000 symbols; each reader's filter selects a different half
 *   selective  the same, with filters that select 1 %
 *   sleeping   plain, but each sample finds each reader's thread asleep in apus_reader_wait(). It also gives
 *              the time until the last reader has the sample, which needs idle cores
 */
#include "scale.h"

#include <pthread.h>
#include <semaphore.h>

#define READERS_MAX 64
#define SYMBOLS     5000
#define BURST       200
#define TAKE_MAX    64
/* Time for the last reader to fall asleep again. */
#define SETTLE_US 200

static enum { PLAIN, MARKET, SELECTIVE, SLEEPING } kind;

struct topic {
	uint32_t reader_count;
	uint64_t written;
	struct apus_writer *writer;
	struct apus_reader *readers[READERS_MAX];
	pthread_t threads[READERS_MAX];
	struct histogram writing, total, last;
};

static struct apus_participant *publisher, *subscribers[READERS_MAX];
static sem_t taken;
static _Atomic int64_t taken_ns; /* by the latest reader */

static uint32_t selected_symbols(void)
{
	return kind == MARKET ? SYMBOLS / 2 : kind == SELECTIVE ? SYMBOLS / 100 : SYMBOLS;
}

static uint32_t first_symbol(uint32_t reader_idx)
{
	return reader_idx * (SYMBOLS - selected_symbols()) / READERS_MAX;
}

/* Takes until a sample of size 0 comes. */
static void *sleep_and_take(void *reader)
{
	for (struct bench_Plain sample = {.size = 1}; sample.size;) {
		must(apus_reader_wait(reader, PATIENCE_S * NS_PER_SEC));
		if (!must(apus_take_next(reader, &sample, NULL, NULL)))
			continue;
		taken_ns = now_ns(); /* the semaphore orders it for run_burst() */
		sem_post(&taken);
	}
	return NULL;
}

static void open_topic(struct topic *t, int number)
{
	const bool has_key = kind == MARKET || kind == SELECTIVE;
	char name[32], filter[64];
	struct apus_qos qos;
	struct apus_writer_options wo = {.size = sizeof(wo),
					 .topic = name,
					 .type = has_key ? &bench_Named_type : &bench_Plain_type,
					 .qos = &qos};
	struct apus_reader_options ro = {.size = sizeof(ro),
					 .topic = name,
					 .type = has_key ? &bench_Named_type : &bench_Plain_type,
					 .qos = &qos};

	snprintf(name, sizeof(name), "readers_%d", number);
	apus_qos_writer_default(&qos);
	qos.history = has_key ? APUS_KEEP_LAST : APUS_KEEP_ALL;
	qos.durability = has_key ? APUS_TRANSIENT_LOCAL : APUS_VOLATILE;
	must(apus_writer_new(publisher, &wo, &t->writer));
	ro.filter_expression = has_key ? filter : NULL;
	for (uint32_t i = 0; i < t->reader_count; i++) {
		if (!subscribers[i])
			subscribers[i] = join(kind == SLEEPING ? "worker.mode=spawned" : NULL);
		snprintf(filter, sizeof(filter), "id BETWEEN %u AND %u", first_symbol(i),
			 first_symbol(i) + selected_symbols() - 1);
		must(apus_reader_new(subscribers[i], &ro, &t->readers[i]));
	}
	for (uint32_t i = 0; i < t->reader_count; i++)
		while (apus_writer_matched(t->writer) < t->reader_count ||
		       !apus_reader_matched(t->readers[i]) ||
		       !uses_shm(publisher, t->writer, t->readers[i])) {
			if (kind != SLEEPING)
				apus_worker_poll(publisher, 0);
			for (uint32_t k = 0; k < t->reader_count && kind != SLEEPING; k++)
				apus_worker_poll(subscribers[k], 0);
			usleep(1000);
		}
}

static void take(struct topic *t, uint32_t reader_idx, int count)
{
	struct apus_sample samples[TAKE_MAX];

	while (count > 0) {
		const int n = must(apus_take(t->readers[reader_idx], samples, TAKE_MAX, NULL));

		must(apus_return(t->readers[reader_idx], samples, (uint32_t)n));
		if (n == 0) {
			apus_worker_poll(publisher, 0);
			apus_worker_poll(subscribers[reader_idx], 0);
		}
		count -= n;
	}
	if (count < 0)
		die("a reader has got samples that its filter rejects");
}

/* A bench_Named begins as a bench_Plain does, and is as large. */
static void run_burst(struct topic *t, uint32_t count)
{
	static struct bench_Named samples[BURST];
	const clockid_t all = kind == SLEEPING ? CLOCK_PROCESS_CPUTIME_ID : CLOCK_THREAD_CPUTIME_ID;
	int expected[READERS_MAX] = {0};
	int64_t start_all, start, written_ns;

	for (struct bench_Named *s = samples; s < samples + count; s++) {
		*s = (struct bench_Named){.id = t->written++ * 1237 % SYMBOLS, .size = 100};
		snprintf(s->symbol, sizeof(s->symbol), "S%04u", s->id);
		for (uint32_t i = 0; i < t->reader_count; i++)
			expected[i] += s->id - first_symbol(i) < selected_symbols();
	}
	start_all = cpu_ns(all);
	written_ns = now_ns();
	start = cpu_ns(CLOCK_THREAD_CPUTIME_ID);
	for (uint32_t i = 0; i < count; i++)
		must(apus_write(t->writer, &samples[i]));
	histogram_add(&t->writing, (uint64_t)(cpu_ns(CLOCK_THREAD_CPUTIME_ID) - start));
	for (uint32_t i = 0; i < t->reader_count; i++)
		if (kind == SLEEPING)
			sem_wait(&taken);
		else
			take(t, i, expected[i]);
	if (kind == SLEEPING) {
		histogram_add(&t->last, (uint64_t)(taken_ns - written_ns));
		usleep(SETTLE_US);
	} else {
		apus_worker_poll(publisher, 0);
	}
	histogram_add(&t->total, (uint64_t)(cpu_ns(all) - start_all));
}

static void run_round(struct topic *t, uint32_t burst)
{
	const uint32_t sleepers = kind == SLEEPING ? t->reader_count : 0;

	for (uint32_t i = 0; i < sleepers; i++)
		if (pthread_create(&t->threads[i], NULL, sleep_and_take, t->readers[i]) != 0)
			die("no thread");
	for (int i = 0; i < 3 * SYMBOLS / BURST; i++)
		run_burst(t, burst);
	if (sleepers)
		must(apus_write(t->writer, &(struct bench_Plain){.size = 0}));
	for (uint32_t i = 0; i < sleepers; i++) {
		sem_wait(&taken);
		pthread_join(t->threads[i], NULL);
	}
}

int main(int argc, char **argv)
{
	static const char *const kinds[] = {"plain", "market", "selective", "sleeping", NULL};
	static struct topic topics[SIZES_MAX];
	const int count = argc - 3;
	uint32_t burst, rounds;

	begin("scale_readers");
	if (count < 1 || count > SIZES_MAX || choose(argv[2], kinds) < 0) {
		fprintf(stderr,
			"usage: scale_readers ROUNDS plain|market|selective|sleeping READERS...\n");
		return EXIT_USAGE;
	}
	rounds = count_of(argv[1], ROUNDS_MAX);
	kind = choose(argv[2], kinds);
	burst = kind == SLEEPING ? 1 : BURST;
	sem_init(&taken, 0, 0);
	publisher = join(kind == SLEEPING ? "worker.mode=spawned" : NULL);
	for (int i = 0; i < count; i++) {
		topics[i].reader_count = count_of(argv[3 + i], READERS_MAX);
		open_topic(&topics[i], i);
	}
	for (uint32_t i = 0; i < rounds * count; i++)
		run_round(&topics[i % count], burst);
	for (const struct topic *t = topics; t < topics + count; t++)
		printf("{\"count\":%u,\"write_ns\":%.1f,\"total_ns\":%.1f,\"last_ns\":%.1f}\n",
		       t->reader_count, median(&t->writing, burst), median(&t->total, burst),
		       kind == SLEEPING ? median(&t->last, 1) : 0);
	apus_participant_destroy(publisher);
	for (int i = 0; i < READERS_MAX; i++)
		apus_participant_destroy(subscribers[i]);
	return EXIT_DONE;
}
