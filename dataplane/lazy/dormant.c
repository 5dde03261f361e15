/* SPDX-License-Identifier: Apache-2.0 */
/* The life of a dormant endpoint and its place in the worker; see dormant.h. */
#include "dataplane/lazy/dormant.h"

#include <stdlib.h>

/* Doublings that take any first period beyond any longest one, without overflow. */
#define REPEATS_MAX 20

static struct apus_dp_news_link *link_of(struct apus_dp_dormant *d)
{
	return d->blueprint->is_writer ? &d->writer_port.link : &d->reader_port.link;
}

int apus_dp_dormant_create(struct apus_dp_blueprint *blueprint, struct apus_eid eid,
			   struct apus_dp_dormant **dormant_out)
{
	struct apus_dp_dormant *d =
		calloc(1, sizeof(*d) + apus_dp_dormant_capacity(blueprint) * sizeof(d->match[0]));

	if (!d || apus_shm_reserve(blueprint->block_bytes, APUS_SHM_LAZY, &d->block) != 0) {
		apus_dp_blueprint_release(blueprint);
		free(d);
		return APUS_ENOMEM;
	}
	d->blueprint = blueprint;
	d->eid = eid;
	d->timer.fn =
		blueprint->is_writer ? apus_dp_dormant_writer_timer : apus_dp_dormant_reader_timer;
	link_of(d)->of_dormant = true;
	*dormant_out = d;
	return 0;
}

void apus_dp_dormant_destroy(struct apus_dp_dormant *d)
{
	if (apus_dp_dormant_is_awake(d) && d->blueprint->is_writer)
		apus_dp_writer_fini(d->block.base);
	else if (apus_dp_dormant_is_awake(d))
		apus_dp_reader_fini(d->block.base);
	apus_shm_unreserve(&d->block);
	apus_dp_blueprint_release(d->blueprint);
	free(d);
}

int apus_dp_dormant_add(struct apus_dp_dormant *d)
{
	struct apus_dp_worker *w = d->blueprint->worker;

	if (apus_dp_worker_is_full(w))
		return APUS_ELIMIT;
	apus_dp_registry_add(&w->dormant.lists[d->blueprint->is_writer], d->eid, d);
	link_of(d)->news = d->blueprint->is_writer ? &w->news_writers : &w->news_readers;
	return 0;
}

/* Neither submessages nor time reach the record any more, and its place in the worker is free. */
static void leave(struct apus_dp_dormant *d)
{
	struct apus_dp_worker *w = d->blueprint->worker;

	apus_dp_registry_remove(&w->dormant.lists[d->blueprint->is_writer], d);
	apus_dp_wheel_cancel(&w->wheel, &d->timer);
	if (!d->blueprint->is_writer)
		apus_dp_dormant_unchain(d);
}

void apus_dp_dormant_unregister(struct apus_dp_dormant *d)
{
	link_of(d)->news = NULL;
	if (!apus_dp_dormant_is_awake(d))
		leave(d);
}

void apus_dp_dormant_hand_over(const struct apus_dp_dormant *d)
{
	if (d->blueprint->is_writer)
		apus_dp_dormant_writer_hand_over(d);
	else
		apus_dp_dormant_reader_hand_over(d);
}

void apus_dp_dormant_wake(struct apus_dp_dormant *d, struct apus_mono now)
{
	if (apus_dp_dormant_is_awake(d))
		return;
	leave(d);
	apus_dp_blueprint_build(d->blueprint, apus_dp_dormant_guid(d), d->block.base);
	if (d->blueprint->is_writer)
		apus_dp_dormant_writer_wake(d, now);
	else
		apus_dp_dormant_reader_wake(d, now);
	apus_dp_dormant_set_matched(d, APUS_DP_DORMANT_AWAKE);
	if (!d->blueprint->is_writer && d->blueprint->worker->config.reader_woke)
		d->blueprint->worker->config.reader_woke(d->blueprint->worker->config.control_user);
}

const struct apus_dp_dormant_match *apus_dp_dormant_match(const struct apus_dp_dormant *d,
							  uint64_t match_id)
{
	for (uint32_t i = 0; i < d->match_count; i++)
		if (d->match[i].match_id == match_id)
			return &d->match[i];
	return NULL;
}

void apus_dp_dormant_repeat(struct apus_dp_dormant *d, int64_t first_ns, int64_t max_ns,
			    struct apus_mono now)
{
	struct apus_mono due;
	int64_t ns;

	if (d->repeats > REPEATS_MAX)
		d->repeats = REPEATS_MAX;
	ns = first_ns << d->repeats;
	due = apus_mono_add(now, ns < max_ns ? ns : max_ns);
	apus_dp_wheel_arm_by(&d->blueprint->worker->wheel, &d->timer, due);
}
