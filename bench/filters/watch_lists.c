/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a write costs by the size of a reader's watch list, and what a change of that list costs.
 *
 * Each size has a topic with one writer and one reliable reader. Every writer cycles through the same
 * keys: ten that are on the list, or ten that are not. The sizes take turns, round by round. A write is
 * timed in CPU time of its thread. A change adds one key and ends with apus_reader_wait_filter().
 * Traffic: loopback; give it a network namespace of its own.
 *
 * watch_lists [ROUNDS]
 */
#include "bench/common/common.h"

#include <apus/watch.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define KEYS_MAX    10000
#define CYCLE       10
#define WRITES      2000
#define PATIENCE_NS (30 * NS_PER_SEC)

enum measure { ACCEPTED, REJECTED, CHANGE, MEASURES };
enum { LISTS = 3 };

static const uint32_t sizes[LISTS] = {10, 1000, KEYS_MAX};
static char names[KEYS_MAX + CYCLE + 1][16];
static const char *keys[KEYS_MAX + CYCLE + 1];

struct feed {
	struct apus_writer *writer;
	struct apus_reader *reader;
	double ns[MEASURES][ROUNDS_MAX];
};

static void check(int rc)
{
	if (rc < 0)
		die(apus_last_error(rc));
}

static double thread_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
	return (double)now.tv_sec * 1e9 + (double)now.tv_nsec;
}

static void open_feed(struct feed *f, struct apus_participant *const sides[2], uint32_t size)
{
	struct apus_qos qos;
	char topic[32];
	const struct apus_writer_options wo = {
		.size = sizeof(wo), .topic = topic, .type = &apus_shape_type, .qos = &qos};
	const struct apus_reader_options ro = {.size = sizeof(ro),
					       .topic = topic,
					       .type = &apus_shape_type,
					       .qos = &qos,
					       .watch = &(struct apus_watch_list){keys, size}};

	snprintf(topic, sizeof(topic), "Watch%u", size);
	apus_qos_writer_default(&qos);
	check(apus_writer_new(sides[0], &wo, &f->writer));
	apus_qos_reader_default(&qos);
	qos.reliability = APUS_RELIABLE;
	check(apus_reader_new(sides[1], &ro, &f->reader));
	check(apus_writer_wait_matched(f->writer, 1, PATIENCE_NS));
	check(apus_reader_wait_matched(f->reader, 1, PATIENCE_NS));
	check(apus_reader_wait_filter(f->reader, PATIENCE_NS));
}

/* The reader must then hold the keys of the cycle if they are on its list, and else nothing. */
static double time_writes(const struct feed *f, uint32_t first_key)
{
	struct apus_shape shapes[CYCLE] = {0};
	double ns;
	int taken = 0;

	for (uint32_t i = 0; i < CYCLE; i++)
		snprintf(shapes[i].color, sizeof(shapes[i].color), "%s", keys[first_key + i]);
	ns = thread_ns();
	for (int i = 0; i < WRITES; i++)
		check(apus_write(f->writer, &shapes[i % CYCLE]));
	ns = thread_ns() - ns;
	check(apus_writer_wait_acked(f->writer, PATIENCE_NS));
	while (apus_take_next(f->reader, shapes, NULL, NULL) == 1)
		taken++;
	if (taken < (first_key ? 0 : CYCLE) || (first_key && taken))
		die("the reader has other samples than its list selects");
	return ns / WRITES;
}

static double time_change(const struct feed *f)
{
	const char *const *key = &keys[KEYS_MAX + CYCLE];
	int64_t ns = now_ns();

	check(apus_reader_watch(f->reader, key, 1));
	check(apus_reader_wait_filter(f->reader, PATIENCE_NS));
	ns = now_ns() - ns;
	check(apus_reader_unwatch(f->reader, key, 1));
	check(apus_reader_wait_filter(f->reader, PATIENCE_NS));
	return (double)ns;
}

static int compare(const void *a, const void *b)
{
	const double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

static double median(double *values, int count)
{
	qsort(values, (size_t)count, sizeof(*values), compare);
	return values[count / 2];
}

static void run(const char *route, const char *shm, bool is_local, int rounds)
{
	static struct feed feeds[LISTS];
	const char *const settings[] = {"worker.mode=spawned", shm, NULL};
	struct apus_participant *sides[2] = {open_participant(47, "socket", settings)};

	sides[1] = is_local ? sides[0] : open_participant(47, "socket", settings);
	for (int k = 0; k < LISTS; k++)
		open_feed(&feeds[k], sides, sizes[k]);
	for (int r = 0; r < rounds; r++) {
		for (struct feed *f = feeds; f < feeds + LISTS; f++) {
			f->ns[ACCEPTED][r] = time_writes(f, 0);
			f->ns[REJECTED][r] = time_writes(f, KEYS_MAX);
			f->ns[CHANGE][r] = time_change(f);
		}
	}
	for (int k = 0; k < LISTS; k++) {
		printf("%-14s %6u", route, sizes[k]);
		for (int m = ACCEPTED; m <= REJECTED; m++)
			printf(" %11.0f %6.2f", median(feeds[k].ns[m], rounds),
			       median(feeds[k].ns[m], rounds) / median(feeds[0].ns[m], rounds));
		printf(" %10.2f\n", median(feeds[k].ns[CHANGE], rounds) / 1e6);
	}
	if (!is_local)
		apus_participant_destroy(sides[1]);
	apus_participant_destroy(sides[0]);
}

int main(int argc, char **argv)
{
	const int rounds = argc > 1 ? (int)strtol(argv[1], NULL, 10) : 21;

	program_name = "watch_lists";
	if (argc > 2 || rounds < 1 || rounds > ROUNDS_MAX) {
		fprintf(stderr, "usage: watch_lists [ROUNDS], with 1 to %d rounds\n", ROUNDS_MAX);
		return EXIT_USAGE;
	}
	for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
		snprintf(names[i], sizeof(names[i]), "SYM%05zu", i);
		keys[i] = names[i];
	}
	printf("%-14s %6s %11s %6s %11s %6s %10s\n", "route", "keys", "accepted ns", "ratio",
	       "rejected ns", "ratio", "change ms");
	run("same worker", "shm=off", true, rounds);
	run("shared memory", "shm=on", false, rounds);
	run("UDP", "shm=off", false, rounds);
	return EXIT_DONE;
}
