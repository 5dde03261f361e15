/* SPDX-License-Identifier: Apache-2.0 */
/* A reliable KEEP_ALL writer and its reader, with short histories, for the tests of threads. */
#ifndef APUS_TESTS_API_THREADS_PAIR_H
#define APUS_TESTS_API_THREADS_PAIR_H

#include "control/participant/core/participant.h"
#include "tests/api/support/route_pair.h"

#include <sys/resource.h>

#define PATIENCE_NS (30 * SEC)

struct pair {
	struct route_pair route;
	struct apus_qos qos; /* of both ends */
	const char *topic;
	struct apus_writer *writer;
	struct apus_reader *reader;
};

/** The caller may change `qos` and `topic` before pair_match(). */
static inline void pair_open(struct pair *p, enum route route, const char *const *settings)
{
	*p = (struct pair){.topic = "Threads"};
	route_open(&p->route, route, 92, settings);
	apus_qos_writer_default(&p->qos);
	p->qos.history = APUS_KEEP_ALL;
	p->qos.max_samples = 32;
	p->qos.max_blocking_ns = PATIENCE_NS;
}

static inline int pair_new_writer(const struct pair *p, struct apus_writer **writer_out)
{
	const struct apus_writer_options o = {sizeof(o), p->topic, &apus_shape_extended_type,
					      .qos = &p->qos};

	return apus_writer_new(p->route.w, &o, writer_out);
}

static inline int pair_new_reader(const struct pair *p, struct apus_participant *participant,
				  struct apus_reader **reader_out)
{
	const struct apus_reader_options o = {sizeof(o), p->topic, &apus_shape_extended_type,
					      .qos = &p->qos, .worker_idx = p->route.worker_idx};

	return apus_reader_new(participant, &o, reader_out);
}

static inline void pair_match(struct pair *p)
{
	assert_int_equal(pair_new_writer(p, &p->writer), 0);
	assert_int_equal(pair_new_reader(p, p->route.r, &p->reader), 0);
	route_match(&p->route, p->writer, 1, p->reader, 1);
}

static inline int pair_write(const struct pair *p, int32_t x)
{
	return apus_write(p->writer, &(struct apus_shape_extended){.color = "RED", .x = x});
}

static inline struct apus_shape_extended pair_take(const struct pair *p)
{
	struct apus_shape_extended shape;

	assert_int_equal(apus_reader_wait(p->reader, PATIENCE_NS), 0);
	assert_int_equal(apus_take_next(p->reader, &shape, NULL, NULL), 1);
	return shape;
}

/** A process sets this if it leaves its participant to exit(). LeakSanitizer does not search the
 * participant's mappings for pointers, and would report what they hold. */
static bool pair_is_left_open;

/* NOLINTNEXTLINE */
int __lsan_is_turned_off(void);

/* NOLINTNEXTLINE */
__attribute__((visibility("default"))) int __lsan_is_turned_off(void)
{
	return pair_is_left_open;
}

/** How often the calling thread has slept. */
static inline long thread_sleeps(void)
{
	struct rusage usage;

	getrusage(RUSAGE_THREAD, &usage);
	return usage.ru_nvcsw;
}

#endif
