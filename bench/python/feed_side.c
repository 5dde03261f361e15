/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One side of a reliable KEEP_ALL feed in C, as the reference for feed_side.py. It writes and takes batches.
 * Usage: python_reference Tick|Quote write|read SECONDS. A reader prints its rate, after a warm-up of half that time.
 */
#include "feed.h"

#include <apus/apus.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define ROWS  5000
#define BATCH 256

static union {
	struct Tick ticks[ROWS];
	struct Quote quotes[ROWS];
} rows;

static double now(void)
{
	struct timespec time;

	clock_gettime(CLOCK_MONOTONIC, &time);
	return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

static int write_for_ever(struct apus_writer *writer, const struct apus_type *type)
{
	for (int i = 0; i < ROWS; i++) {
		if (type == &Tick_type) {
			rows.ticks[i] = (struct Tick){1000000000000 + i, i, i, i, i, i, i, i};
			continue;
		}
		rows.quotes[i] = (struct Quote){"", i, i, i, i, i};
		snprintf(rows.quotes[i].symbol, sizeof(rows.quotes[i].symbol), "S%d", i);
	}
	if (apus_writer_wait_matched(writer, 1, APUS_INFINITE_NS) == 0)
		while (apus_write_many(writer, &rows, ROWS) > 0)
			continue;
	return 1;
}

static double rate(struct apus_reader *reader, double seconds)
{
	static struct apus_sample_info infos[BATCH];
	const double start = now();
	double total = 0;

	while (now() < start + seconds) {
		const int count = apus_take_many(reader, &rows, infos, BATCH);

		if (count < 0 || (count == 0 && apus_reader_wait(reader, APUS_INFINITE_NS) != 0))
			exit(1);
		total += count;
	}
	return total / (now() - start);
}

int main(int argc, char **argv)
{
	const struct apus_type *type =
		argc > 1 && strcmp(argv[1], "Tick") == 0 ? &Tick_type : &Quote_type;
	struct apus_qos qos;
	const struct apus_writer_options out = {sizeof(out), "Feed", type, .qos = &qos};
	const struct apus_reader_options in = {sizeof(in), "Feed", type, .qos = &qos};
	struct apus_participant *participant;
	struct apus_writer *writer;
	struct apus_reader *reader;

	if (argc != 4 || apus_participant_create(NULL, &participant, NULL, 0) != 0)
		return 2;
	apus_qos_writer_default(&qos);
	qos.history = APUS_KEEP_ALL;
	if (strcmp(argv[2], "write") == 0) {
		qos.max_blocking_ns = APUS_INFINITE_NS;
		return apus_writer_new(participant, &out, &writer) || write_for_ever(writer, type);
	}
	if (apus_reader_new(participant, &in, &reader) != 0 ||
	    apus_reader_wait(reader, APUS_INFINITE_NS) != 0)
		return 1;
	(void)rate(reader, strtod(argv[3], NULL) / 2);
	printf("%.0f\n", rate(reader, strtod(argv[3], NULL)));
	return apus_participant_destroy(participant);
}
