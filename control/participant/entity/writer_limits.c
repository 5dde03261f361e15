/* SPDX-License-Identifier: Apache-2.0 */
/* The limits of a writer; see writer_limits.h. */
#include "control/participant/entity/writer_limits.h"

#include "control/participant/shm/shm.h"

/* The ceilings of limits that follow use. The memory budget is usually reached first. */
#include <sys/param.h>

#define SAMPLE_BYTES_MAX (UINT32_C(256) << 20)
#define INSTANCES_MAX    (UINT32_C(1) << 24)
#define SAMPLES_MAX      (UINT32_C(1) << 28)
#define MATCHES_MAX      UINT32_C(65536)

static void unset_sample_bytes(const struct apus_writer *w, struct apus_dp_cache_limits *l)
{
	const size_t bound = apus_type_max_bytes(w->type, w->representation);

	if (bound && bound + APUS_WIRE_ENCAP_BYTES <= l->payload_bytes_max)
		l->grows &= ~(uint32_t)APUS_GROWS_SAMPLE_BYTES; /* the type declares a small size */
	else if (bound && bound < SAMPLE_BYTES_MAX)
		l->payload_bytes_max = (uint32_t)bound + APUS_WIRE_ENCAP_BYTES;
	else
		l->payload_bytes_max = SAMPLE_BYTES_MAX;
}

/* A volatile KEEP_ALL history keeps the default length, which is its flow control. */
static void unset_samples(const struct apus_dp_writer_config *c, bool per_instance_is_set,
			  struct apus_dp_cache_limits *l)
{
	uint64_t samples;

	if (!l->depth && !c->transient_local)
		return;
	if (!l->depth && !per_instance_is_set)
		l->max_samples_per_instance = SAMPLES_MAX;
	samples = (uint64_t)(l->depth ? l->depth : l->max_samples_per_instance) * l->max_instances;
	l->max_samples = samples < SAMPLES_MAX ? (uint32_t)samples : SAMPLES_MAX;
}

static uint32_t attached_slots(const struct apus_participant *p,
			       const struct apus_dp_worker *worker, uint32_t bytes)
{
	uint32_t quota =
		apus_dp_attach_quota(worker->config.queue, bytes, worker->config.fragment_bytes);

	if (quota && p->config.dpdk_attached_slots >= 0)
		return (uint32_t)p->config.dpdk_attached_slots;
	/* The writers of a sleeping worker take memory as they need it; a device would pin it all. */
	return worker->config.lazy_memory ? 0 : quota;
}

/* Each client is an instance of a replier's history (dataplane/writer/replies.h). */
static void divide_among_clients(struct apus_dp_cache_limits *l)
{
	if (l->key_bytes_max < sizeof(struct apus_guid))
		l->key_bytes_max = sizeof(struct apus_guid);
	l->grows &= ~(uint32_t)APUS_GROWS_INSTANCES;
	l->max_instances = l->max_samples + 1;
	if (!(l->grows & APUS_GROWS_SAMPLES))
		return;
	l->grows |= APUS_GROWS_INSTANCES;
	l->max_instances = INSTANCES_MAX;
	l->max_samples = SAMPLES_MAX;
}

void apus_ctl_writer_limits(const struct apus_participant *p, const struct apus_writer *w,
			    const struct apus_writer_options *o, struct apus_dp_writer_config *c)
{
	struct apus_dp_cache_limits *l = &c->cache;
	const uint32_t default_samples = l->max_samples;
	const bool per_instance_is_set =
		(o->qos && o->qos->max_samples_per_instance) ||
		apus_ctl_config_is_set(&p->config, &p->config.history_samples_per_instance);
	bool count_is_set;

	l->grows = apus_ctl_domain_unset_limits(p, o->qos);
	count_is_set =
		!(l->grows & APUS_GROWS_INSTANCES) || (!l->key_bytes_max && per_instance_is_set);
	if (!l->key_bytes_max)
		l->grows &= ~(uint32_t)APUS_GROWS_INSTANCES;
	if (l->grows & APUS_GROWS_INSTANCES)
		l->max_instances = INSTANCES_MAX;
	if (l->grows & APUS_GROWS_MATCHES)
		c->match_max = MATCHES_MAX;
	if (l->grows & APUS_GROWS_SAMPLE_BYTES)
		unset_sample_bytes(w, l);
	if (l->grows & APUS_GROWS_SAMPLES)
		unset_samples(c, per_instance_is_set, l);
	/* A short history that follows from declared limits counts as declared. So does a short one that
	 * a device can send from, because the device needs all its memory at creation. */
	if (!(l->grows & APUS_GROWS_SAMPLE_BYTES) &&
	    (l->max_samples <= default_samples || !(l->grows & APUS_GROWS_SAMPLES))) {
		l->attached_slots = attached_slots(p, w->worker, l->payload_bytes_max);
		if (l->attached_slots || (count_is_set && (l->depth || per_instance_is_set)))
			l->grows &= ~(uint32_t)APUS_GROWS_SAMPLES;
	}
	/* Each instance may have an extra unregister (dataplane/writer/stored.h). */
	if (c->is_stored && l->depth && l->grows & APUS_GROWS_SAMPLES)
		l->max_samples = MIN(l->max_samples + l->max_instances, SAMPLES_MAX);
	if (c->role == APUS_DP_WRITES_REPLIES)
		divide_among_clients(l);
	/* A longer KEEP_ALL history has another sample to give up than the one that is being sent. */
	if (l->payload_bytes_max > w->worker->config.fragment_bytes)
		l->detached_slots =
			l->depth ? APUS_DP_DETACHED_MAX : l->max_samples_per_instance == 1;
	/* With a declared history the repeats are preallocated, and go out in portions. */
	if (c->transient_local && c->reliable && l->key_bytes_max)
		l->repeat_slots = l->grows & APUS_GROWS_SAMPLES ? 32768 : 2 + l->max_samples / 32;
	/* A growing pool limits the bytes of large samples as they come. */
	l->lent_slots = apus_ctl_domain_shm_lent(
		p, l->grows & (APUS_GROWS_SAMPLES | APUS_GROWS_SAMPLE_BYTES)
			   ? 1
			   : l->payload_bytes_max);
}
