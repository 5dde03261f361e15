/* SPDX-License-Identifier: Apache-2.0 */
/* A type of 8 bytes whose memory image is its CDR, with and without a key, and endpoints of it. */
#ifndef APUS_TESTS_API_TICK_TYPE_H
#define APUS_TESTS_API_TICK_TYPE_H

#include "route_pair.h"

struct tick {
	uint32_t id, number;
};

#define TICK_TYPE(is_keyed)                                                                  \
	{                                                                                    \
		.name = "Tick", .kind = APUS_KIND_STRUCT, .size_bytes = sizeof(struct tick), \
		.align_bytes = 4, .members = tick_members[is_keyed], .member_count = 2,      \
		.plain_xcdr1 = true, .plain_xcdr2 = true                                     \
	}

static const struct apus_member tick_members[2][2] = {
	{{.name = "id", .type = &apus_type_uint32},
	 {.name = "number", .type = &apus_type_uint32, .offset_bytes = 4, .id = 1}},
	{{.name = "id", .type = &apus_type_uint32, .key = true},
	 {.name = "number", .type = &apus_type_uint32, .offset_bytes = 4, .id = 1}},
};
static const struct apus_type tick_types[2] = {TICK_TYPE(0), TICK_TYPE(1)};

/** Reliable, keeps all, has room for more than two rings hold, and never waits. */
static inline struct apus_writer *tick_writer(const struct route_pair *p, const char *topic,
					      bool is_keyed)
{
	struct apus_qos q;
	struct apus_writer_options o = {
		.size = sizeof(o), .topic = topic, .type = &tick_types[is_keyed], .qos = &q};
	struct apus_writer *w;

	apus_qos_writer_default(&q);
	q.history = APUS_KEEP_ALL;
	q.max_samples = q.max_samples_per_instance = 4096;
	q.max_blocking_ns = 0;
	q.liveliness = APUS_MANUAL_BY_TOPIC;
	assert_int_equal(apus_writer_new(p->w, &o, &w), 0);
	return w;
}

/** Reliable; depth 0 keeps all, of up to 256. */
static inline struct apus_reader *tick_reader(const struct route_pair *p, const char *topic,
					      bool is_keyed, uint32_t depth)
{
	struct apus_qos q;
	struct apus_reader_options o = {
		.size = sizeof(o), .topic = topic, .type = &tick_types[is_keyed], .qos = &q};
	struct apus_reader *r;

	apus_qos_reader_default(&q);
	q.reliability = APUS_RELIABLE;
	q.max_samples = q.max_samples_per_instance = 256;
	if (depth)
		q.depth = depth;
	else
		q.history = APUS_KEEP_ALL;
	assert_int_equal(apus_reader_new(p->r, &o, &r), 0);
	return r;
}

#endif
