/* SPDX-License-Identifier: Apache-2.0 */
/* The limits of a reader; see reader_limits.h. */
#include "control/participant/entity/reader_limits.h"

#include "control/participant/entity/check.h"
#include "wire/cdr/transcode.h"

/* The ceilings of limits that follow use. The memory budget is usually reached first. */
#define SAMPLE_BYTES_MAX (UINT32_C(256) << 20)
#define INSTANCES_MAX    (UINT32_C(1) << 24)
#define SAMPLES_MAX      (UINT32_C(1) << 24)
#define MATCHES_MAX      UINT32_C(65536)
/* This leaves 16 bits of a loan's token for its generation. */
#define LOANS_MAX UINT32_C(65536)

/* Samples in reassembly at a time; one where no sample is larger than a fragment. */
#define ASSEMBLY_MAX       4u
#define UNFRAGMENTED_BYTES 256u
/* Samples that wait out of order: as many as fit HELD_BYTES, within bounds. */
#define HELD_MIN   4u
#define HELD_SMALL 16u
#define HELD_MAX   4096u
#define HELD_FIRST 256u /* if memory follows use */
#define HELD_BYTES (16u * 1024 * 1024)
/* Payloads that stay in their writers' shared memory. */
#define LENT_MAX 1024u
/* An arena of values that is unset and may not grow. */
#define VALUE_BYTES (64u * 1024)

static uint32_t smaller(uint64_t a, uint32_t b)
{
	return a < b ? (uint32_t)a : b;
}

static uint32_t larger(uint32_t a, uint32_t b)
{
	return a > b ? a : b;
}

static uint32_t held_max(uint32_t payload_bytes, uint32_t max_samples)
{
	uint32_t count = smaller(HELD_BYTES / payload_bytes, larger(max_samples, HELD_SMALL));

	/* A reader of few samples is not meant for a high rate, and there may be thousands. */
	return max_samples <= HELD_MIN ? HELD_MIN : larger(smaller(count, HELD_MAX), HELD_MIN);
}

static uint32_t lent_max(const struct apus_participant *p, const struct apus_dp_reader_config *c)
{
	bool is_plain = c->type->plain_xcdr1 || c->type->plain_xcdr2;

	if (!p->shm || p->config.shm_lend == APUS_CTL_LEND_OFF || !(c->lend_any || is_plain))
		return 0;
	return smaller(c->inbox.history.max_samples, LENT_MAX);
}

/* A bound of the type counts only if no writer can have a longer version of the type. */
static void unset_sample_bytes(struct apus_dp_reader_config *c)
{
	const size_t bound = apus_wire_longest_payload(c->type);

	if (!bound || !apus_ctl_type_is_final(c->type))
		c->payload_bytes_max = SAMPLE_BYTES_MAX;
	else if (bound > c->payload_bytes_max)
		c->payload_bytes_max = smaller(bound, SAMPLE_BYTES_MAX);
	else
		c->grows &= ~(uint32_t)APUS_GROWS_SAMPLE_BYTES;
}

/* True if a value of the type can hold something by pointer. */
static bool needs_arena(const struct apus_type *type)
{
	if (type->kind == APUS_KIND_ARRAY)
		return needs_arena(type->element);
	if (type->kind != APUS_KIND_STRUCT && type->kind != APUS_KIND_UNION)
		return type->kind == APUS_KIND_SEQUENCE ||
		       (type->kind == APUS_KIND_STRING && type->bound == 0);
	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];

		if (m->optional || m->external || needs_arena(m->type))
			return true;
	}
	return false;
}

uint32_t apus_ctl_reader_value_bytes(const struct apus_participant *p,
				     const struct apus_reader_options *o)
{
	if (o->value_bytes || p->config.memory_growth)
		return o->value_bytes;
	return needs_arena(o->type) ? VALUE_BYTES : 0;
}

static bool keeps_all_within_budget(const struct apus_participant *p,
				    const struct apus_reader_options *o, bool is_reliable)
{
	return (p->config.reader_has_ros_rules || !is_reliable) &&
	       !(o->qos && o->qos->max_samples_per_instance) &&
	       !apus_ctl_config_is_set(&p->config, &p->config.history_samples_per_instance);
}

void apus_ctl_reader_limits(struct apus_participant *p, const struct apus_reader_options *o,
			    struct apus_dp_reader_config *c)
{
	struct apus_dp_history_options *h = &c->inbox.history;

	c->held_max = held_max(c->payload_bytes_max, h->max_samples);
	c->assembly_max = c->payload_bytes_max > UNFRAGMENTED_BYTES ? ASSEMBLY_MAX : 1;
	c->lend_any = p->config.shm_lend == APUS_CTL_LEND_ALL;
	/* A kept value would hold its writer's buffer for ever. */
	c->lent_max = c->inbox.last_value ? 0 : lent_max(p, c);
	c->grows = apus_ctl_domain_unset_limits(p, o->qos);
	if (!apus_type_is_keyed(c->type))
		c->grows &= ~(uint32_t)APUS_GROWS_INSTANCES;
	if (c->grows & APUS_GROWS_INSTANCES)
		h->instances.capacity = INSTANCES_MAX;
	if (c->grows & APUS_GROWS_MATCHES)
		c->match_max = MATCHES_MAX;
	if (c->grows & APUS_GROWS_SAMPLE_BYTES)
		unset_sample_bytes(c);
	if (!c->reliable || c->grows & (APUS_GROWS_SAMPLES | APUS_GROWS_SAMPLE_BYTES))
		c->held_max = smaller(c->held_max, HELD_FIRST);
	/* By default a reliable KEEP_ALL history keeps its length, which is its flow control. */
	if (c->grows & APUS_GROWS_SAMPLES && !h->keep_all)
		h->max_samples =
			larger(h->max_samples,
			       smaller((uint64_t)h->depth * h->instances.capacity, SAMPLES_MAX));
	if (c->grows & APUS_GROWS_SAMPLES && h->keep_all &&
	    keeps_all_within_budget(p, o, c->reliable)) {
		h->max_samples = h->max_samples_per_instance = SAMPLES_MAX;
		c->backlog_budget = &p->backlog_budget;
	}
	h->max_loans =
		c->grows & APUS_GROWS_SAMPLES ? smaller(h->max_samples, LOANS_MAX) : h->max_samples;
}
