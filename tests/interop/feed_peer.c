/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Feeds for cases_feeds.py and cases_server.py. Usage: feed_peer MODE COUNT [SETTING=VALUE...]
 *
 *   pub     writes to COUNT topics in rounds, and prints how many of them needed one DATA only
 *   sub     reads them in two participants, and prints a line when every reader has had a new sample
 *   moment  widens a filter COUNT times, and writes a sample right after each apus_reader_wait_filter()
 */
#include <apus/apus.h>
#include <apus/watch.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PATIENCE_NS INT64_C(40000000000)
#define TOPICS_MAX  1000

static void check(int64_t rc)
{
	if (rc >= 0)
		return;
	fprintf(stderr, "feed_peer: %s\n", apus_last_error((int)rc));
	exit(1);
}

static struct apus_participant *open_participant(char **settings)
{
	struct apus_config *config = apus_config_create();
	struct apus_participant *participant;
	char name[64];

	for (; *settings; settings++) {
		const int length = (int)strcspn(*settings, "=");

		snprintf(name, sizeof(name), "%.*s", length, *settings);
		check(apus_config_set(config, name, *settings + length + 1, NULL, 0));
	}
	check(apus_participant_create(config, &participant, NULL, 0));
	apus_config_destroy(config);
	return participant;
}

static const char *topic(int idx)
{
	static char name[32];

	snprintf(name, sizeof(name), "Feed%d", idx);
	return name;
}

static void note_data(const struct apus_stat *stat, void *user)
{
	if (strcmp(stat->name, "writer.data") == 0)
		*(uint64_t *)user = stat->value;
}

static void publish(int count, char **settings)
{
	static struct apus_writer *writers[TOPICS_MAX];
	struct apus_participant *participant = open_participant(settings);

	for (int i = 0; i < count; i++) {
		const struct apus_writer_options options = {sizeof(options), topic(i),
							    &apus_shape_type};

		check(apus_writer_new(participant, &options, &writers[i]));
	}
	for (;;) {
		int multicast = 0;

		for (int i = 0; i < count; i++) {
			uint64_t before = 0, after = 0;

			check(apus_writer_wait_matched(writers[i], 2, PATIENCE_NS));
			apus_visit_writer_stats(writers[i], note_data, &before);
			check(apus_write(writers[i], &(struct apus_shape){.color = "RED"}));
			apus_visit_writer_stats(writers[i], note_data, &after);
			multicast += after - before == 1;
			usleep(200);
		}
		printf("{\"multicast\":%d}\n", multicast);
	}
}

static void take(struct apus_reader *reader, struct apus_shape *shape)
{
	while (apus_take_next(reader, shape, NULL, NULL) != 1)
		check(apus_reader_wait(reader, PATIENCE_NS));
}

static void subscribe(int count, char **settings)
{
	static struct apus_reader *readers[2 * TOPICS_MAX];
	struct apus_participant *both[] = {open_participant(settings), open_participant(settings)};
	struct apus_shape shape;

	for (int i = 0; i < 2 * count; i++) {
		const struct apus_reader_options options = {sizeof(options), topic(i / 2),
							    &apus_shape_type};

		check(apus_reader_new(both[i % 2], &options, &readers[i]));
	}
	for (int round = 1;; round++) {
		for (int i = 0; i < 2 * count; i++)
			take(readers[i], &shape);
		printf("{\"round\":%d}\n", round);
	}
}

static int widen(int count, char **settings)
{
	struct apus_participant *both[] = {open_participant(settings), open_participant(settings)};
	const struct apus_writer_options wo = {sizeof(wo), topic(0), &apus_shape_type};
	const struct apus_reader_options ro = {sizeof(ro), wo.topic, wo.type,
					       .filter_expression = "x = 0"};
	struct apus_shape shape = {.color = "RED"};
	struct apus_writer *writer;
	struct apus_reader *reader;
	uint64_t sent = 0;
	char filter[32];

	check(apus_writer_new(both[0], &wo, &writer));
	check(apus_reader_new(both[1], &ro, &reader));
	check(apus_writer_wait_matched(writer, 1, PATIENCE_NS));
	check(apus_reader_wait_matched(reader, 1, PATIENCE_NS));
	for (int x = 1; x <= count; x++) {
		snprintf(filter, sizeof(filter), "x = %d", x);
		check(apus_reader_set_filter(reader, filter, NULL, 0, NULL));
		check(apus_reader_wait_filter(reader, PATIENCE_NS));
		for (shape.x = x - 1; shape.x <= x; shape.x++)
			check(apus_write(writer, &shape));
		take(reader, &shape);
		usleep(20000); /* so that the server's copies of older filters arrive in between */
	}
	apus_visit_writer_stats(writer, note_data, &sent);
	printf("{\"last\":%d,\"sent\":%d}\n", shape.x, (int)sent);
	apus_participant_destroy(both[1]);
	apus_participant_destroy(both[0]);
	return 0;
}

int main(int argc, char **argv)
{
	const int count = argc > 2 ? (int)strtol(argv[2], NULL, 10) : 0;

	if (count < 1 || count > TOPICS_MAX)
		return 2;
	setvbuf(stdout, NULL, _IOLBF, 0);
	if (strcmp(argv[1], "pub") == 0)
		publish(count, argv + 3);
	if (strcmp(argv[1], "sub") == 0)
		subscribe(count, argv + 3);
	return widen(count, argv + 3);
}
