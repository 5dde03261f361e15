/* SPDX-License-Identifier: Apache-2.0 */
/* Participants whose only settings keep them apart from other tests, and endpoints by number. */
#ifndef APUS_TESTS_API_DEFAULTS_SUPPORT_H
#define APUS_TESTS_API_DEFAULTS_SUPPORT_H

#include "tests/api/trust/support.h"

#include "dataplane/api/entity.h"

#define PATIENCE_NS (20 * SEC)

/** Polls a condition that other threads bring about. */
#define AWAIT(condition)                                                 \
	for (int64_t end_ = route_now() + PATIENCE_NS; !(condition);) {  \
		if (route_now() > end_)                                  \
			fail_msg("still false after 20 s: " #condition); \
		usleep(200);                                             \
	}

/** `name` and `value` are one more setting, or NULL. */
static inline int try_join(const char *name, const char *value, struct apus_participant **p_out,
			   char why[256])
{
	struct apus_config *c = apus_config_create();
	int rc = apus_config_set(c, "interfaces", "lo", why, 256);

	if (rc == 0)
		rc = apus_config_set(c, "domain", "171", why, 256);
	if (rc == 0 && name)
		rc = apus_config_set(c, name, value, why, 256);
	if (rc == 0)
		rc = apus_participant_create(c, p_out, why, 256);
	apus_config_destroy(c);
	return rc;
}

static inline struct apus_participant *join(const char *name, const char *value)
{
	struct apus_participant *p = NULL;
	char why[256] = "";

	if (try_join(name, value, &p, why) != 0)
		fail_msg("%s", why);
	return p;
}

static inline const char *topic_name(uint32_t number)
{
	static char name[16];

	snprintf(name, sizeof(name), "T%u", number);
	return name;
}

static inline struct apus_writer *writer_on(struct apus_participant *p, uint32_t topic)
{
	struct apus_qos qos;

	apus_qos_writer_default(&qos);
	return make_writer(p, topic_name(topic), &order_type, qos);
}

/** Even topics have reliable readers, and odd ones best-effort readers. */
static inline struct apus_reader *reader_on(struct apus_participant *p, uint32_t topic)
{
	const struct route_pair pair = {.r = p};
	struct apus_qos qos = reliable_qos();

	if (topic % 2)
		qos.reliability = APUS_BEST_EFFORT;
	return make_reader(&pair, topic_name(topic), &order_type, qos);
}

/** Counts a writer's matches that have begun idle. apus_writer_matched() would set them up. */
static inline uint32_t idle_matches(const struct apus_writer *w)
{
	return atomic_load(&w->idle.promised);
}

static inline uint64_t participant_stat(struct apus_participant *p, const char *name)
{
	struct route_stat s = {name, UINT64_MAX};

	apus_visit_stats(p, route_find_stat, &s);
	assert_true(s.value != UINT64_MAX);
	return s.value;
}

static inline void put(struct apus_writer *w, uint32_t number)
{
	int rc = apus_write(w, &(struct order){.id = 1, .number = number});

	if (rc != 0)
		fail_msg("%s", apus_last_error(rc));
}

static inline void expect_sample(struct apus_reader *r, uint32_t number)
{
	struct order order = {0};

	AWAIT(apus_take_next(r, &order, NULL, NULL) == 1);
	assert_int_equal(order.number, number);
}

/** The same, but the reader's matches stay idle until the sample has come. A take would set them up. */
static inline void expect_unasked(struct apus_reader *r, uint32_t number)
{
	AWAIT(apus_counter_get(&r->dp->counters.received) > 0);
	expect_sample(r, number);
}

#endif
