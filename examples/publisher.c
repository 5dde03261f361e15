/* SPDX-License-Identifier: Apache-2.0 */
/* Waits for a subscriber, and writes 1,000 reliable samples. Usage: publisher [COLOR] */
#include <apus/apus.h>
#include <stdio.h>

#define COUNT      1000
#define TIMEOUT_NS INT64_C(30000000000)

int main(int argc, char **argv)
{
	struct apus_participant *participant;
	struct apus_writer *writer;
	struct apus_qos qos;
	const struct apus_writer_options options = {
		.size = sizeof(options), .topic = "Square", .type = &apus_shape_type, .qos = &qos};
	struct apus_shape shape = {.shapesize = 30};
	char why[256];
	int rc;

	/* NULL takes the defaults, and the APUS_ variables of the environment. */
	if (apus_participant_create(NULL, &participant, why, sizeof(why)) != 0) {
		(void)fprintf(stderr, "publisher: %s\n", why);
		return 1;
	}
	(void)snprintf(shape.color, sizeof(shape.color), "%s", argc > 1 ? argv[1] : "RED");
	apus_qos_writer_default(&qos);
	qos.history = APUS_KEEP_ALL; /* a write waits for a slow subscriber, and drops nothing */
	qos.max_blocking_ns = TIMEOUT_NS;
	rc = apus_writer_new(participant, &options, &writer);
	if (rc == 0)
		rc = apus_writer_wait_matched(writer, 1, TIMEOUT_NS);
	for (shape.x = 1; rc == 0 && shape.x <= COUNT; shape.x++)
		rc = apus_write(writer, &shape);
	if (rc == 0)
		rc = apus_writer_wait_acked(writer, TIMEOUT_NS);
	if (rc != 0)
		(void)fprintf(stderr, "publisher: %s\n", apus_strerror(rc));
	apus_participant_destroy(participant);
	return rc != 0;
}
