/* SPDX-License-Identifier: Apache-2.0 */
/* Sleeps until samples arrive, and takes the 1,000 of one publisher. */
#include <apus/apus.h>
#include <stdio.h>

#define COUNT      1000
#define BATCH      64
#define TIMEOUT_NS INT64_C(30000000000)

int main(void)
{
	struct apus_participant *participant;
	struct apus_reader *reader;
	struct apus_qos qos;
	const struct apus_reader_options options = {
		.size = sizeof(options), .topic = "Square", .type = &apus_shape_type, .qos = &qos};
	struct apus_shape shapes[BATCH];
	struct apus_sample_info infos[BATCH];
	char why[256];
	int rc, count = 0, sum = 0;

	if (apus_participant_create(NULL, &participant, why, sizeof(why)) != 0) {
		(void)fprintf(stderr, "subscriber: %s\n", why);
		return 1;
	}
	apus_qos_reader_default(&qos);
	qos.reliability = APUS_RELIABLE;
	qos.history = APUS_KEEP_ALL;
	rc = apus_reader_new(participant, &options, &reader);
	while (rc >= 0 && count < COUNT) {
		rc = apus_reader_wait(reader, TIMEOUT_NS);
		if (rc == 0)
			rc = apus_take_many(reader, shapes, infos, BATCH);
		for (int i = 0; i < rc; i++) {
			if (!infos[i].valid_data) /* such as the end of the publisher */
				continue;
			count++;
			sum += shapes[i].x;
		}
	}
	if (rc < 0)
		(void)fprintf(stderr, "subscriber: %s\n", apus_strerror(rc));
	(void)printf("%d samples, sum of x: %d\n", count, sum);
	apus_participant_destroy(participant);
	return rc < 0;
}
