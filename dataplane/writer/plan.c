/* SPDX-License-Identifier: Apache-2.0 */
/* What a writer's samples need; see plan.h. */
#include "dataplane/writer/plan.h"

#include "dataplane/writer/internal.h"
#include "wire/cdr/codec.h"

/* A volatile writer needs no copy of what all its local readers and logs have taken. A limit for
 * each instance has to count that copy, and the ends of sets are kept by their samples. */
static bool keeps_all_samples(const struct apus_dp_writer *w)
{
	const struct apus_dp_cache_limits *l = &w->cache.limits;

	return w->readers.may_be_refused || w->config.transient_local || w->config.publisher ||
	       w->config.role ||
	       w->readers.match_count > w->readers.local_count + w->readers.shm_count ||
	       (l->depth == 0 && l->key_bytes_max && l->max_samples_per_instance < l->max_samples);
}

static uint32_t step_if(bool is_needed, enum apus_dp_write_step step)
{
	return is_needed ? step : 0;
}

static uint32_t steps_of(const struct apus_dp_writer *w)
{
	const struct apus_dp_writer_config *c = &w->config;
	const struct apus_dp_publisher *group = c->publisher;
	const bool is_ordered = group && (group->ordered_access || group->coherent_access);
	const bool has_filters =
		w->readers.filtered_count || w->readers.indexed_count || apus_dp_writes_replies(w);
	const bool tends_instances = c->is_stored || w->has_unregistered;

	return step_if(w->cache.limits.key_bytes_max, APUS_DP_WRITE_KEY) |
	       step_if(tends_instances || w->readers.has_inline_qos, APUS_DP_WRITE_INSTANCE) |
	       step_if(w->cache.limits.depth && !w->cache.pool.fixed_bytes, APUS_DP_WRITE_SPARE) |
	       step_if(tends_instances || is_ordered || apus_guid_is_stream(&c->stream),
		       APUS_DP_WRITE_DETAILS) |
	       step_if(w->expires, APUS_DP_WRITE_LIFESPAN) |
	       step_if(has_filters, APUS_DP_WRITE_FILTER) |
	       step_if(keeps_all_samples(w), APUS_DP_WRITE_KEEP) |
	       step_if(apus_dp_writer_has_lease(w) || w->alarm.wanted, APUS_DP_WRITE_STATUS) |
	       step_if(c->batch_bytes || apus_dp_writer_is_suspended(w), APUS_DP_WRITE_HOLD) |
	       step_if(is_ordered, APUS_DP_WRITE_ORDER) |
	       step_if(w->readers.local_count || w->readers.shm_count || has_filters ||
			       w->attached.region || w->readers.has_conversions,
		       APUS_DP_WRITE_WHOLE);
}

static struct apus_dp_write_plan plan_of(const struct apus_dp_writer *w)
{
	const struct apus_type *type = w->config.type;
	const bool xcdr2 = w->config.representation == APUS_XCDR2;
	struct apus_dp_write_plan plan = {.steps = steps_of(w)};
	const struct apus_codec *codec;

	if (!type)
		return plan;
	codec = apus_wire_codec(type, xcdr2 ? type->ops_xcdr2 : type->ops_xcdr1);
	plan.fixed = apus_wire_fixed_of(type, w->config.representation);
	plan.encode = codec ? codec->encode : NULL;
	if (w->config.key_path)
		plan.key = apus_wire_key_path_member(w->config.key_path, w->config.key_plan, xcdr2);
	return plan;
}

void apus_dp_writer_replan(struct apus_dp_writer *w)
{
	w->plan = plan_of(w);
	w->credit.room_seq = w->credit.seq = 0;
}

bool apus_dp_writer_has_fresh_plan(const struct apus_dp_writer *w)
{
	/* The rest of a plan follows from the writer's constant configuration. */
	return steps_of(w) == w->plan.steps;
}
