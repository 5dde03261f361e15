/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One pinned thread drives the worker, and takes the samples of two publishers from an event queue. They come through
 * shared memory or io_uring, so a turn of the loop that finds nothing makes no system call.
 * The loop publishes a circle for each square. Its writes make no system call either: the next poll sends them.
 * Usage: pinned_loop [CORE]. Give it an isolated core; by default it stays where it has started.
 */
#include <apus/apus.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define COUNT     2000
#define TIMEOUT_S 30

static struct apus_participant *join(void)
{
	struct apus_config *config = apus_config_create();
	struct apus_participant *participant = NULL;
	char why[256] = "no memory";

	if (!config || apus_config_load_environment(config, why, sizeof(why)) != 0 ||
	    apus_config_set(config, "worker.mode", "driven", why, sizeof(why)) != 0 ||
	    apus_config_set(config, "send.thread", "worker", why, sizeof(why)) != 0 ||
	    apus_config_set(config, "transport", "io_uring", why, sizeof(why)) != 0 ||
	    apus_participant_create(config, &participant, why, sizeof(why)) != 0)
		(void)fprintf(stderr, "pinned_loop: %s\n", why);
	apus_config_destroy(config);
	return participant;
}

static int loop(struct apus_participant *participant, struct apus_event_queue *queue,
		struct apus_writer *writer)
{
	const time_t end = time(NULL) + TIMEOUT_S;
	int count = 0, red = 0;

	while (count < COUNT) {
		const struct apus_event *events;
		const int n = apus_event_queue_take(queue, &events);

		if (n < 0 || time(NULL) > end)
			return n < 0 ? n : APUS_ETIMEDOUT;
		for (int i = 0; i < n; i++) {
			const struct apus_shape *shape = events[i].value; /* NULL: no sample */
			const int rc = shape ? apus_write(writer, shape) : 0;

			if (rc != 0)
				return rc;
			count += shape != NULL;
			red += shape && strcmp(shape->color, "RED") == 0;
		}
		apus_worker_poll(participant, 0);
	}
	(void)printf("%d samples, %d of them red\n", count, red);
	return 0;
}

int main(int argc, char **argv)
{
	const long core = argc > 1 ? strtol(argv[1], NULL, 10) : sched_getcpu();
	struct apus_participant *participant;
	struct apus_event_queue *queue;
	struct apus_reader *reader;
	struct apus_writer *writer;
	struct apus_qos qos;
	const struct apus_reader_options options = {
		.size = sizeof(options), .topic = "Square", .type = &apus_shape_type, .qos = &qos};
	const struct apus_writer_options circles = {
		.size = sizeof(circles), .topic = "Circle", .type = &apus_shape_type};
	cpu_set_t cores;
	int rc;

	/* The library's own threads do not inherit this core. */
	CPU_ZERO(&cores);
	CPU_SET((size_t)core, &cores);
	if (sched_setaffinity(0, sizeof(cores), &cores) != 0) {
		perror("pinned_loop: that core");
		return 1;
	}
	participant = join();
	if (!participant)
		return 1;
	apus_qos_reader_default(&qos);
	qos.reliability = APUS_RELIABLE;
	qos.history = APUS_KEEP_ALL;
	rc = apus_reader_new(participant, &options, &reader);
	if (rc == 0)
		rc = apus_writer_new(participant, &circles, &writer);
	if (rc == 0)
		rc = apus_event_queue_create(participant, &queue);
	if (rc == 0)
		rc = apus_event_queue_add(queue, reader, NULL);
	if (rc == 0)
		rc = loop(participant, queue, writer);
	if (rc != 0)
		(void)fprintf(stderr, "pinned_loop: %s\n", apus_strerror(rc));
	apus_participant_destroy(participant);
	return rc != 0;
}
