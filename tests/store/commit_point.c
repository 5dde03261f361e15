/* SPDX-License-Identifier: Apache-2.0 */
/* A writer that follows its commit point, by the call and by events. test_confirmed.py runs it beside two stores.
 * Usage: commit_point TOPIC */
#include <apus/apus.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PATIENCE_NS      (30 * APUS_SECOND_NS)
#define CHECK(condition) check(condition, #condition, __LINE__)

static struct apus_participant *participant;
static struct apus_event_queue *queue;

static void check(bool holds, const char *text, int line)
{
	if (holds)
		return;
	fprintf(stderr, "commit_point.c:%d: %s\n", line, text);
	exit(1);
}

static struct apus_writer *open_writer(const char *topic, const char *stream, uint8_t durability)
{
	struct apus_qos qos;
	const struct apus_writer_options options = {.size = sizeof(options),
						    .topic = topic,
						    .type = &apus_shape_type,
						    .qos = &qos,
						    .stores = durability == APUS_PERSISTENT ? 2 : 0,
						    .stream = stream};
	struct apus_writer *w = nullptr;

	apus_qos_writer_default(&qos);
	qos.durability = durability;
	qos.history = APUS_KEEP_ALL;
	CHECK(apus_writer_new(participant, &options, &w) == 0);
	return w;
}

static void write_some(struct apus_writer *w, int count)
{
	for (int x = 0; x < count; x++)
		CHECK(apus_write(w, &(struct apus_shape){.color = "RED", .x = x}) == 0);
}

/* Takes events until one has that commit point or error. */
static void await_point(struct apus_writer *w, int64_t point)
{
	for (int64_t last = 0; last != point;) {
		const struct apus_event *events;
		int count;

		CHECK(apus_event_queue_wait(queue, PATIENCE_NS) == 0);
		count = apus_event_queue_take(queue, &events);
		for (int i = 0; i < count; i++) {
			CHECK(events[i].kind == APUS_EVENT_STORED && events[i].source == w &&
			      events[i].user == &queue);
			CHECK(point < 0 || (events[i].seq > last && events[i].seq <= point));
			last = events[i].seq;
		}
	}
	CHECK(apus_writer_commit_point(w) == point);
}

static void ask(const char *step)
{
	fprintf(stderr, "%s\n", step);
	for (int c = 0; c != '\n' && c != EOF;)
		c = getchar();
}

static void follow_stream(const char *topic)
{
	struct apus_writer *w = open_writer(topic, "day", APUS_PERSISTENT);

	CHECK(apus_writer_set_next_number(w, 101) == 0 && apus_writer_commit_point(w) == 0);
	CHECK(apus_event_queue_add_writer(queue, w, &queue) == 0);
	CHECK(apus_event_queue_add_writer(queue, w, &queue) == APUS_EEXIST);
	write_some(w, 500);
	await_point(w, 600);
	CHECK(apus_writer_set_next_number(w, 700) == 0 && apus_writer_commit_point(w) == 600);

	ask("stop a store");
	write_some(w, 3);
	CHECK(apus_event_queue_wait(queue, APUS_SECOND_NS / 5) == APUS_ETIMEDOUT);
	CHECK(apus_writer_commit_point(w) == 600);
	ask("continue it");
	await_point(w, 702);
	apus_writer_destroy(w);
}

/* follow_stream() has stored other samples under these numbers. */
static void reuse_numbers(const char *topic)
{
	struct apus_writer *w = open_writer(topic, "day", APUS_PERSISTENT);

	CHECK(apus_writer_set_next_number(w, 102) == 0);
	CHECK(apus_event_queue_add_writer(queue, w, &queue) == 0);
	write_some(w, 3);
	await_point(w, APUS_EEXIST);
	CHECK(apus_writer_wait_stored(w, 0) == APUS_EEXIST);
	apus_limit_blocking(0);
	apus_writer_destroy(w);
}

static void write_too_much(const char *topic)
{
	struct apus_writer *w = open_writer(topic, nullptr, APUS_PERSISTENT);
	struct apus_shape large = {};

	write_some(w, 2);
	CHECK(apus_writer_wait_stored(w, PATIENCE_NS) == 0 && apus_writer_commit_point(w) == 2);
	CHECK(apus_event_queue_add_writer(queue, w, &queue) == 0);
	await_point(w, 2);
	memset(large.color, 'X', sizeof(large.color) - 1);
	CHECK(apus_write(w, &large) == 0);
	await_point(w, APUS_ELIMIT);
	CHECK(apus_writer_wait_stored(w, PATIENCE_NS) == APUS_ELIMIT);
	apus_writer_destroy(w);
}

int main(int argc, char **argv)
{
	struct apus_writer *plain;

	CHECK(argc == 2 && apus_participant_create(nullptr, &participant, nullptr, 0) == 0);
	CHECK(apus_event_queue_create(participant, &queue) == 0);
	plain = open_writer("Volatile", nullptr, APUS_VOLATILE);
	CHECK(apus_writer_commit_point(plain) == APUS_ENOENT);
	CHECK(apus_event_queue_add_writer(queue, plain, nullptr) == APUS_ENOENT);
	follow_stream(argv[1]);
	write_too_much(argv[1]);
	reuse_numbers(argv[1]);
	return apus_participant_destroy(participant) != APUS_ELOST;
}
