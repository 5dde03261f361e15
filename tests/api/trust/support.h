/* SPDX-License-Identifier: Apache-2.0 */
/* A log handler that remembers its messages, and endpoints of a small type in two versions. */
#ifndef APUS_TESTS_API_TRUST_SUPPORT_H
#define APUS_TESTS_API_TRUST_SUPPORT_H

#include "tests/api/support/route_pair.h"

#include <pthread.h>

#define DOMAIN 9

struct order {
	uint32_t id, number;
	uint32_t more[2]; /* only in the second version */
};

static const struct apus_member order_members[] = {
	{.name = "id", .type = &apus_type_uint32, .key = true},
	{.name = "number", .type = &apus_type_uint32, .offset_bytes = 4, .id = 1},
	{.name = "price", .type = &apus_type_uint32, .offset_bytes = 8, .id = 2},
	{.name = "volume", .type = &apus_type_uint32, .offset_bytes = 12, .id = 3},
};

#define ORDER_TYPE(extensibility_, count)                                                     \
	{                                                                                     \
		.name = "Order", .kind = APUS_KIND_STRUCT, .extensibility = (extensibility_), \
		.size_bytes = 4 * (count), .align_bytes = 4, .members = order_members,        \
		.member_count = (count)                                                       \
	}

static const struct apus_type order_type = ORDER_TYPE(APUS_FINAL, 2);

static struct {
	pthread_mutex_t lock;
	char text[256][400];
	int count;
} logged = {.lock = PTHREAD_MUTEX_INITIALIZER};

static inline void remember(void *, enum apus_log_level, const char *message)
{
	pthread_mutex_lock(&logged.lock);
	if (logged.count < 256)
		snprintf(logged.text[logged.count++], sizeof(logged.text[0]), "%s", message);
	pthread_mutex_unlock(&logged.lock);
}

/** A cmocka set-up function. */
static inline int begin_logging(void **)
{
	apus_log_flush();
	logged.count = 0;
	return apus_set_log_handler(remember, NULL, APUS_LOG_WARNING) ||
	       apus_set_log_rate(1000, SEC);
}

static inline int times_logged(const char *part)
{
	int times = 0;

	apus_log_flush();
	pthread_mutex_lock(&logged.lock);
	for (int i = 0; i < logged.count; i++)
		times += strstr(logged.text[i], part) != NULL;
	pthread_mutex_unlock(&logged.lock);
	return times;
}

/** Polls until a message with `part` has been logged. */
static inline void await_warning(const struct route_pair *pair, const char *part)
{
	int64_t end = route_now() + 20 * SEC;

	while (times_logged(part) == 0 && route_now() < end) {
		route_poll(pair);
		usleep(200);
	}
	if (times_logged(part) > 0)
		return;
	for (int i = 0; i < logged.count; i++)
		print_message("logged: %s\n", logged.text[i]);
	fail_msg("no warning with: %s", part);
}

static inline void assert_failure(int64_t result, int expected, const char *part)
{
	assert_int_equal(result, expected);
	if (!strstr(apus_last_error(expected), part))
		fail_msg("\"%s\" lacks \"%s\"", apus_last_error(expected), part);
}

static inline struct apus_qos reliable_qos(void)
{
	struct apus_qos qos;

	apus_qos_reader_default(&qos);
	qos.reliability = APUS_RELIABLE;
	return qos;
}

static inline struct apus_writer *make_writer(struct apus_participant *p, const char *topic,
					      const struct apus_type *type, struct apus_qos qos)
{
	struct apus_writer_options o = {sizeof(o), topic, type, .qos = &qos};
	struct apus_writer *w = NULL;
	int rc = apus_writer_new(p, &o, &w);

	if (rc != 0)
		fail_msg("%s", apus_last_error(rc));
	return w;
}

static inline struct apus_reader *make_reader(const struct route_pair *pair, const char *topic,
					      const struct apus_type *type, struct apus_qos qos)
{
	struct apus_reader_options o = {sizeof(o), topic, type, .qos = &qos,
					.worker_idx = pair->worker_idx};
	struct apus_reader *r = NULL;
	int rc = apus_reader_new(pair->r, &o, &r);

	if (rc != 0)
		fail_msg("%s", apus_last_error(rc));
	return r;
}

/** Polls until the reader has a sample, and takes it. */
static inline void await_sample(const struct route_pair *pair, struct apus_reader *r, void *out)
{
	int64_t end = route_now() + 20 * SEC;

	while (apus_take_next(r, out, NULL, NULL) != 1) {
		assert_true(route_now() < end);
		route_poll(pair);
		usleep(200);
	}
}

#endif
