/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Publishes or takes a stream of large samples, for cases_links.py.
 *
 *   frames pub|sub best_effort|reliable BYTES COUNT HZ READERS [SETTING=VALUE...]
 *
 * FRAMES_RATE_LIMIT in the environment is the writer's limit in bytes a second.
 * The subscriber prints the number of each sample whose contents are right. The publisher prints
 * its counters after the last write. Both then stay until their standard input ends.
 */
#include <apus/apus.h>

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SECOND_NS INT64_C(1000000000)

struct stream {
	uint32_t bytes, count, hz, readers;
};

static void check(int result)
{
	if (result >= 0)
		return;
	fprintf(stderr, "frames: %s\n", apus_last_error(result));
	exit(1);
}

static bool input_ended(int timeout_ms)
{
	return poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, timeout_ms) > 0;
}

static void print_counter(const struct apus_stat *stat, void *)
{
	printf(",\"%s\":%llu", stat->name, (unsigned long long)stat->value);
}

/* Sample n is the pattern from offset n on. 251 is prime, so no fragment size is its multiple. */
static uint8_t *make_pattern(const struct stream *s)
{
	size_t bytes = (size_t)s->bytes + s->count;
	uint8_t *pattern = malloc(bytes);

	check(pattern ? 0 : APUS_ENOMEM);
	for (size_t i = 0; i < bytes; i++)
		pattern[i] = (uint8_t)(i % 251);
	return pattern;
}

static void publish(struct apus_participant *p, const struct apus_qos *qos, const struct stream *s,
		    uint8_t *pattern)
{
	const struct apus_writer_options o = {sizeof(o), "Frames", &apus_blob_type, .qos = qos};
	const char *limit = getenv("FRAMES_RATE_LIMIT");
	struct apus_writer *w;

	check(apus_writer_new(p, &o, &w));
	check(apus_writer_set_rate_limit(w, limit ? strtoull(limit, NULL, 10) : 0));
	check(apus_writer_wait_matched(w, s->readers, 20 * SECOND_NS));
	usleep(300000); /* a best-effort reader may not have matched this writer yet */
	for (uint32_t n = 0; n < s->count; n++) {
		struct apus_blob blob = {.kid = 1, .data = {s->bytes, 0, pattern + n}};

		check(apus_write(w, &blob));
		if (s->hz)
			usleep(1000000 / s->hz);
	}
	printf("{\"event\":\"written\"");
	apus_visit_stats(p, print_counter, NULL);
	puts("}");
	input_ended(-1);
}

static void subscribe(struct apus_participant *p, const struct apus_qos *qos,
		      const struct stream *s, const uint8_t *pattern)
{
	const struct apus_reader_options o = {sizeof(o), "Frames", &apus_blob_type, .qos = qos};
	struct apus_sample sample;
	struct apus_reader *r;

	check(apus_reader_new(p, &o, &r));
	while (!input_ended(0)) {
		(void)apus_reader_wait(r, SECOND_NS / 10);
		for (; apus_take(r, &sample, 1, NULL) == 1; apus_return(r, &sample, 1)) {
			/* The encapsulation header, the key and the length come first. */
			const uint8_t *data = (const uint8_t *)sample.payload + 12;

			if (sample.info.valid_data && sample.payload_bytes >= s->bytes + 12 &&
			    data[0] < s->count && memcmp(data, pattern + data[0], s->bytes) == 0)
				printf("{\"event\":\"sample\",\"n\":%u}\n", data[0]);
		}
	}
}

int main(int argc, char **argv)
{
	struct apus_config *config = apus_config_create();
	struct apus_qos qos;
	struct apus_participant *p;
	struct stream s;
	uint8_t *pattern;
	bool writes;

	check(argc >= 7 && config ? 0 : APUS_EINVAL);
	setvbuf(stdout, NULL, _IOLBF, 0);
	writes = strcmp(argv[1], "pub") == 0;
	s = (struct stream){
		(uint32_t)strtoul(argv[3], NULL, 10), (uint32_t)strtoul(argv[4], NULL, 10),
		(uint32_t)strtoul(argv[5], NULL, 10), (uint32_t)strtoul(argv[6], NULL, 10)};
	check(apus_config_set(config, "shm", "off", NULL, 0));
	for (int i = 7; i < argc; i++) {
		char *value = argv[i];
		const char *name = strsep(&value, "=");

		check(apus_config_set(config, name, value ? value : "", NULL, 0));
	}
	(writes ? apus_qos_writer_default : apus_qos_reader_default)(&qos);
	qos.reliability = strcmp(argv[2], "reliable") == 0 ? APUS_RELIABLE : APUS_BEST_EFFORT;
	qos.history = APUS_KEEP_ALL;
	qos.max_blocking_ns = 20 * SECOND_NS;
	qos.max_sample_bytes = s.bytes + 64;
	qos.max_instances = 1;
	qos.max_samples = qos.max_samples_per_instance = s.bytes > 100000 ? 8 : 256;
	check(apus_participant_create(config, &p, NULL, 0));
	pattern = make_pattern(&s);
	if (writes)
		publish(p, &qos, &s, pattern);
	else
		subscribe(p, &qos, &s, pattern);
	free(pattern);
	apus_config_destroy(config);
	apus_participant_destroy(p); /* the subscriber reports what it lacks */
	return 0;
}
