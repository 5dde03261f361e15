/* SPDX-License-Identifier: Apache-2.0 */
/* Publishers and subscribers: their life, and how endpoints join them (include/apus/group.h). */
#include "control/participant/entity/entities.h"

#include "base/list.h"
#include "base/shared/cancel.h"
#include "base/error.h"

#include <stdlib.h>

/* Entity kind of a writer group (RTPS 2.5 table 9.1). */
#define KIND_WRITER_GROUP 0x08u

static int check_group(const struct apus_participant *p, const struct apus_group_options *o)
{
	if (!apus_dp_alive(p->fork_count))
		return APUS_ECLOSED;
	if (o->access_scope > APUS_SCOPE_GROUP)
		return apus_fail(APUS_EINVAL, "%d is not an access scope", o->access_scope);
	if (o->worker_idx >= p->worker_count)
		return apus_fail(APUS_EINVAL, "worker_idx is %u, but worker.count is only %u",
				 o->worker_idx, p->worker_count);
	return 0;
}

int apus_publisher_create(struct apus_participant *participant,
			  const struct apus_group_options *options,
			  struct apus_publisher **publisher_out)
{
	static const struct apus_group_options none;
	const struct apus_group_options *o = options ? options : &none;
	struct apus_publisher *g;
	int rc;

	if (!participant || !publisher_out)
		return apus_fail_argument();
	rc = check_group(participant, o);
	if (rc != 0)
		return rc;
	g = calloc(1, sizeof(*g));
	if (!g)
		return APUS_ENOMEM;
	g->dp.access_scope = o->access_scope;
	g->dp.coherent_access = o->coherent_access;
	g->dp.ordered_access = o->ordered_access;
	g->participant = participant;
	g->worker = participant->workers[o->worker_idx];
	g->worker_idx = o->worker_idx;
	g->fork_count = participant->fork_count;
	pthread_mutex_lock(&participant->lock);
	g->dp.eid.value = (++participant->entities->group_key & 0xffffff) << 8 | KIND_WRITER_GROUP;
	APUS_DLIST_PUSH(participant->entities->publishers, g, next, link);
	pthread_mutex_unlock(&participant->lock);
	*publisher_out = g;
	return 0;
}

int apus_publisher_destroy(struct apus_publisher *publisher)
{
	APUS_DEFER_CANCEL;
	struct apus_participant *p;
	int rc = APUS_EINVAL;

	if (!publisher)
		return 0;
	if (!apus_dp_alive(publisher->fork_count))
		return APUS_ECLOSED;
	p = publisher->participant;
	pthread_mutex_lock(&p->lock);
	if (publisher->member_count == 0) {
		APUS_DLIST_REMOVE(publisher, next, link);
		rc = 0;
	}
	pthread_mutex_unlock(&p->lock);
	if (rc != 0)
		return apus_fail(rc, "the publisher still has writers; destroy them first");
	free(publisher);
	return 0;
}

int apus_subscriber_create(struct apus_participant *participant,
			   const struct apus_group_options *options,
			   struct apus_subscriber **subscriber_out)
{
	static const struct apus_group_options none;
	const struct apus_group_options *o = options ? options : &none;
	struct apus_subscriber *g;
	int rc;

	if (!participant || !subscriber_out)
		return apus_fail_argument();
	rc = check_group(participant, o);
	if (rc != 0)
		return rc;
	g = calloc(1, sizeof(*g));
	if (!g)
		return APUS_ENOMEM;
	g->dp.access_scope = o->access_scope;
	g->dp.coherent_access = o->coherent_access;
	g->dp.ordered_access = o->ordered_access;
	g->participant = participant;
	g->worker = participant->workers[o->worker_idx];
	g->worker_idx = o->worker_idx;
	g->fork_count = participant->fork_count;
	g->dp.stamp = 1;
	pthread_mutex_lock(&participant->lock);
	APUS_DLIST_PUSH(participant->entities->subscribers, g, next, link);
	pthread_mutex_unlock(&participant->lock);
	*subscriber_out = g;
	return 0;
}

int apus_subscriber_destroy(struct apus_subscriber *subscriber)
{
	APUS_DEFER_CANCEL;
	struct apus_participant *p;
	int rc = APUS_EINVAL;

	if (!subscriber)
		return 0;
	if (!apus_dp_alive(subscriber->fork_count))
		return APUS_ECLOSED;
	p = subscriber->participant;
	pthread_mutex_lock(&p->lock);
	if (subscriber->member_count == 0) {
		APUS_DLIST_REMOVE(subscriber, next, link);
		rc = 0;
	}
	pthread_mutex_unlock(&p->lock);
	if (rc != 0)
		return apus_fail(rc, "the subscriber still has readers; destroy them first");
	free(subscriber);
	return 0;
}

/* A member's QoS takes its group's presentation if it is silent about it, or says the same. */
static int take_presentation(struct apus_qos *qos, uint8_t scope, bool coherent, bool ordered)
{
	bool silent = qos->access_scope == APUS_SCOPE_INSTANCE && !qos->coherent_access &&
		      !qos->ordered_access;

	if (!silent && (qos->access_scope != scope || qos->coherent_access != coherent ||
			qos->ordered_access != ordered))
		return apus_fail(
			APUS_EINVAL,
			"the presentation in the QoS differs from that of the publisher or subscriber");
	qos->access_scope = scope;
	qos->coherent_access = coherent;
	qos->ordered_access = ordered;
	return 0;
}

int apus_ctl_join_publisher(const struct apus_participant *p, const struct apus_writer_options *o,
			    struct apus_qos *qos)
{
	const struct apus_publisher *g = o->publisher;

	if (g && (g->participant != p || g->worker_idx != o->worker_idx))
		return apus_fail(APUS_EINVAL,
				 "the publisher belongs to another participant or worker");
	return g ? take_presentation(qos, g->dp.access_scope, g->dp.coherent_access,
				     g->dp.ordered_access)
		 : 0;
}

int apus_ctl_join_subscriber(const struct apus_participant *p, const struct apus_reader_options *o,
			     struct apus_qos *qos)
{
	const struct apus_subscriber *g = o->subscriber;

	if (g && (g->participant != p || g->worker_idx != o->worker_idx))
		return apus_fail(APUS_EINVAL,
				 "the subscriber belongs to another participant or worker");
	return g ? take_presentation(qos, g->dp.access_scope, g->dp.coherent_access,
				     g->dp.ordered_access)
		 : 0;
}
