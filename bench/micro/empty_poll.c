/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The time of an apus_worker_poll() that finds nothing, for a driven worker with one reader.
 * Usage: empty_poll [SETTING=VALUE ...]. It prints the median of 21 batches as JSON.
 */
#include <apus/apus.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define BATCHES 21
#define POLLS   2000

static double now_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (double)t.tv_sec * 1e9 + (double)t.tv_nsec;
}

static int by_size(const void *a, const void *b)
{
	return (*(const double *)a > *(const double *)b) -
	       (*(const double *)a < *(const double *)b);
}

static struct apus_participant *join(char **settings)
{
	struct apus_config *config = apus_config_create();
	struct apus_participant *participant = NULL;
	char why[512] = "no memory";
	int rc = config ? apus_config_set(config, "worker.mode", "driven", why, sizeof(why))
			: APUS_ENOMEM;

	for (; rc == 0 && *settings; settings++) {
		char *value = *settings + strcspn(*settings, "=");

		if (*value)
			*value++ = '\0';
		rc = apus_config_set(config, *settings, value, why, sizeof(why));
	}
	if (rc != 0 || apus_participant_create(config, &participant, why, sizeof(why)) != 0)
		(void)fprintf(stderr, "empty_poll: %s\n", why);
	apus_config_destroy(config);
	return participant;
}

int main(int argc, char **argv)
{
	const struct apus_reader_options options = {
		.size = sizeof(options), .topic = "Square", .type = &apus_shape_type};
	struct apus_participant *participant = argc > 0 ? join(argv + 1) : NULL;
	struct apus_reader *reader;
	double ns[BATCHES];

	if (!participant || apus_reader_new(participant, &options, &reader) != 0)
		return 1;
	for (int i = 0; i < BATCHES; i++) {
		const double start = now_ns();

		for (int k = 0; k < POLLS; k++)
			apus_worker_poll(participant, 0);
		ns[i] = (now_ns() - start) / POLLS;
	}
	qsort(ns, BATCHES, sizeof(ns[0]), by_size);
	(void)printf("{\"poll_ns\": %.1f}\n", ns[BATCHES / 2]);
	return apus_participant_destroy(participant) != 0;
}
