/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A robot that writes 720p images at 30 Hz beside a state of 256 bytes at 1 kHz, or the host that reads both.
 *
 *   routes_camera_NAME robot|viewer SECONDS
 *
 * Each topic has a thread. The viewer prints the ages of the samples as JSON, so both sides must share a clock.
 * The first second is for discovery, and does not count.
 */
#include "camera.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define SECOND_NS INT64_C(1000000000)

struct feed {
	const char *topic;
	uint32_t bytes, hz;
	void *endpoint;
	size_t count, capacity;
	int64_t *ages_ns;
};

static int64_t start_ns, end_ns;

static int64_t now_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * SECOND_NS + t.tv_nsec;
}

static void *publish(void *user)
{
	const struct feed *f = user;
	uint8_t *data = malloc(f->bytes);

	if (!data)
		exit(1);
	memset(data, 1, f->bytes);
	for (int64_t due = now_ns(); due < end_ns + SECOND_NS / 2; due += SECOND_NS / f->hz) {
		clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME,
				&(struct timespec){due / SECOND_NS, due % SECOND_NS}, NULL);
		camera_write(f->endpoint, now_ns(), data, f->bytes);
	}
	free(data);
	return NULL;
}

static void *view(void *user)
{
	struct feed *f = user;

	while (now_ns() < end_ns && f->count < f->capacity) {
		const int64_t written_ns = camera_take(f->endpoint, SECOND_NS / 10);

		if (written_ns >= start_ns)
			f->ages_ns[f->count++] = now_ns() - written_ns;
	}
	return NULL;
}

static int ascending(const void *a, const void *b)
{
	return (*(const int64_t *)a > *(const int64_t *)b) -
	       (*(const int64_t *)a < *(const int64_t *)b);
}

static long long percentile(struct feed *f, size_t percent)
{
	qsort(f->ages_ns, f->count, sizeof(*f->ages_ns), ascending);
	return f->ages_ns[f->count * percent / 100];
}

int main(int argc, char **argv)
{
	static struct feed feeds[] = {{"Image", 1280 * 720 * 3, 30}, {"State", 256, 1000}};
	const double seconds = argc == 3 ? strtod(argv[2], NULL) : 0;
	const bool is_robot = argc == 3 && strcmp(argv[1], "robot") == 0;
	pthread_t threads[2];

	if (!(seconds > 0 && seconds <= 3600) || (!is_robot && strcmp(argv[1], "viewer") != 0)) {
		fprintf(stderr, "usage: %s robot|viewer SECONDS\n", argv[0]);
		return 2;
	}
	camera_join();
	start_ns = now_ns() + SECOND_NS;
	end_ns = start_ns + (int64_t)(seconds * SECOND_NS);
	for (int i = 0; i < 2; i++) {
		struct feed *f = &feeds[i];

		f->endpoint = camera_open(f->topic, is_robot);
		f->capacity = (size_t)((seconds + 1) * f->hz);
		f->ages_ns = calloc(f->capacity, sizeof(*f->ages_ns));
		if (!f->ages_ns || pthread_create(&threads[i], NULL, is_robot ? publish : view, f))
			return 1;
	}
	for (int i = 0; i < 2; i++)
		pthread_join(threads[i], NULL);
	if (!is_robot)
		printf("{\"images\": %zu, \"image_ns\": %lld, \"states\": %zu, \"state_p99_ns\": %lld}\n",
		       feeds[0].count, percentile(&feeds[0], 50), feeds[1].count,
		       percentile(&feeds[1], 99));
	return 0;
}
