/* SPDX-License-Identifier: Apache-2.0 */
/* An event queue beside a pair of participants, and its events one at a time. */
#ifndef APUS_TESTS_API_QUEUE_SUPPORT_H
#define APUS_TESTS_API_QUEUE_SUPPORT_H

#include "tests/api/support/tick_type.h"

#define PATIENCE (60 * SEC)

struct rig {
	struct route_pair pair;
	struct apus_event_queue *queue;
	const struct apus_event *next; /* of the latest take */
	int left;
};

static inline void rig_open(struct rig *rig, enum route route, int domain,
			    const char *const *settings)
{
	*rig = (struct rig){};
	route_open(&rig->pair, route, domain, settings);
	assert_int_equal(apus_event_queue_create(rig->pair.r, &rig->queue), 0);
}

static inline struct apus_qos keep_all(void)
{
	struct apus_qos qos;

	apus_qos_writer_default(&qos);
	qos.history = APUS_KEEP_ALL;
	qos.max_blocking_ns = 0;
	return qos;
}

static inline struct apus_writer *rig_writer(const struct rig *rig, const char *topic,
					     const struct apus_type *type, struct apus_qos qos)
{
	const struct apus_writer_options options = {sizeof(options), topic, type, .qos = &qos};
	struct apus_writer *writer;

	assert_int_equal(apus_writer_new(rig->pair.w, &options, &writer), 0);
	return writer;
}

/** A reader that is in no queue yet. */
static inline struct apus_reader *rig_reader(const struct rig *rig, const char *topic,
					     const struct apus_type *type, struct apus_qos qos,
					     const char *filter)
{
	const struct apus_reader_options options = {sizeof(options),
						    topic,
						    type,
						    .qos = &qos,
						    .worker_idx = rig->pair.worker_idx,
						    .filter_expression = filter};
	struct apus_reader *reader;

	qos.autodispose = true; /* only a writer may clear it */
	assert_int_equal(apus_reader_new(rig->pair.r, &options, &reader), 0);
	return reader;
}

static inline struct apus_reader *rig_member(const struct rig *rig, const char *topic,
					     const struct apus_type *type, struct apus_qos qos)
{
	struct apus_reader *reader = rig_reader(rig, topic, type, qos, nullptr);

	assert_int_equal(apus_event_queue_add(rig->queue, reader, reader), 0);
	return reader;
}

/** Returns the next event, or NULL if a take finds none. */
static inline const struct apus_event *rig_try(struct rig *rig)
{
	if (!rig->left)
		rig->left = apus_event_queue_take(rig->queue, &rig->next);
	assert_true(rig->left >= 0);
	if (!rig->left)
		return nullptr;
	rig->left--;
	return rig->next++;
}

/** Polls until there is an event, which must be of this kind. */
static inline const struct apus_event *rig_expect(struct rig *rig, enum apus_event_kind kind)
{
	const int64_t end = route_now() + PATIENCE;
	const struct apus_event *event;

	while (!(event = rig_try(rig))) {
		assert_true(route_now() < end);
		if (!route_poll(&rig->pair))
			usleep(100);
	}
	assert_int_equal(event->kind, kind);
	return event;
}

static inline const struct apus_event *rig_expect_tick(struct rig *rig, uint32_t id,
						       uint32_t number)
{
	const struct apus_event *event = rig_expect(rig, APUS_EVENT_SAMPLE);

	assert_memory_equal(event->value, (&(struct tick){id, number}), sizeof(struct tick));
	return event;
}

/** Waits for the match of a writer with its only reader, which is in the queue. */
static inline void rig_match(struct rig *rig, struct apus_writer *writer)
{
	const struct apus_guid guid = apus_writer_guid(writer);

	assert_memory_equal(&rig_expect(rig, APUS_EVENT_WRITER_MATCHED)->writer, &guid,
			    sizeof(guid));
	route_match(&rig->pair, writer, 1, nullptr, 0);
}

static inline void write_tick(struct apus_writer *writer, uint32_t id, uint32_t number)
{
	assert_int_equal(apus_write(writer, &(struct tick){id, number}), 0);
}

#endif
