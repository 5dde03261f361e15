/* SPDX-License-Identifier: Apache-2.0 */
/* A worker is in the multicast group of a topic while it has a reader of that topic. It stays away while
 * the writers serve all such readers by unicast; see dataplane/writer/send/reach.c. */
#include "control/participant/net/feeds.h"
#include "control/participant/net/net.h"

#include "base/log.h"
#include "control/policy/groups.h"
#include "dataplane/reader/reader.h"
#include "dataplane/worker/reorder.h"
#include "wire/rtps/group_probe.h"

#include <stdio.h>
#include <stdlib.h>

struct apus_ctl_membership {
	struct apus_ctl_membership *next;
	struct apus_dp_worker *worker;
	struct apus_dp_addr group;
	uint32_t reader_count;
	bool is_away;
};

static const char *group_of(const struct apus_participant *p, const char *topic,
			    struct apus_dp_addr *group_out)
{
	return apus_ctl_topic_group(p->config.multicast_groups, topic, p->config.domain,
				    apus_ctl_domain_family(p), group_out);
}

int apus_ctl_membership_check(const struct apus_participant *p, char *why, size_t why_bytes)
{
	struct apus_dp_addr group;
	const char *rule = group_of(p, "", &group);

	if (!rule)
		return 0;
	snprintf(
		why, why_bytes,
		"multicast.groups: '%.*s' names no IPv%d multicast address or range; write [PATTERN=]ADDRESS[/BITS] or PATTERN=off",
		(int)strcspn(rule, ","), rule, p->config.ipv6 ? 6 : 4);
	return APUS_EINVAL;
}

static struct apus_ctl_membership **find(struct apus_participant *p,
					 const struct apus_dp_worker *worker,
					 const struct apus_dp_addr *group)
{
	struct apus_ctl_membership **link = &p->net->memberships;

	while (*link && ((*link)->worker != worker || !apus_dp_addr_equal(&(*link)->group, group)))
		link = &(*link)->next;
	return link;
}

static int join(struct apus_participant *p, struct apus_dp_worker *worker,
		const struct apus_dp_addr *group)
{
	struct apus_ctl_membership **link = find(p, worker, group), *m;
	int rc;

	if (*link) {
		(*link)->reader_count++;
		return 0;
	}
	m = malloc(sizeof(*m));
	if (!m)
		return APUS_ENOMEM;
	*m = (struct apus_ctl_membership){NULL, worker, *group, 1};
	apus_dp_worker_take_turn(worker);
	rc = apus_dp_queue_join(worker->config.queue, &(struct apus_dp_group){*group});
	apus_dp_worker_end_turn(worker);
	if (rc == 0)
		*link = m;
	else
		free(m);
	return rc;
}

static int keep_order(struct apus_dp_worker *worker)
{
	int rc;

	apus_dp_worker_take_turn(worker);
	rc = apus_dp_reorder_expect_groups(worker);
	apus_dp_worker_end_turn(worker);
	return rc;
}

void apus_ctl_membership_join(struct apus_reader *r, const char *topic, bool is_reliable)
{
	struct apus_participant *p = r->participant;
	struct apus_dp_addr group;
	int rc;

	if (p->config.multicast != APUS_CTL_MULTICAST_ON || group_of(p, topic, &group) ||
	    !group.family)
		return;
	group.port = p->net->ports.user_multicast;
	/* A reliable reader puts the samples of unicast and multicast in order by itself. */
	rc = is_reliable ? 0 : keep_order(r->worker);
	if (rc == 0)
		rc = join(p, r->worker, &group);
	if (rc == 0)
		r->group = group;
	else if (rc == APUS_ELIMIT)
		apus_warn(
			"reader \"%s\" gets unicast, because its worker can join no more multicast groups; let topics share groups with multicast.groups",
			topic);
	else
		apus_warn(
			"reader \"%s\" gets unicast, because it cannot join its multicast group: %s",
			topic, apus_strerror(rc));
	if (rc == 0)
		apus_dp_worker_wake(r->worker);
}

void apus_ctl_membership_leave(const struct apus_reader *r)
{
	struct apus_ctl_membership **link = find(r->participant, r->worker, &r->group), *m = *link;

	if (!m || --m->reader_count)
		return;
	*link = m->next;
	free(m);
	apus_dp_worker_take_turn(r->worker);
	(void)apus_dp_queue_leave(r->worker->config.queue, &(struct apus_dp_group){r->group});
	apus_dp_worker_end_turn(r->worker);
	apus_dp_worker_wake(
		r->worker); /* the exchange with the I/O daemon may have taken a doorbell */
}

/* Needs the worker's lock. A writer that sets no modes may multicast at any time. */
static bool may_stay_away(const struct apus_participant *p, const struct apus_ctl_membership *m)
{
	bool is_asked = false;

	for (const struct apus_reader *r = p->readers; r; r = r->next) {
		if (r->worker != m->worker || !apus_dp_addr_equal(&r->group, &m->group))
			continue;
		for (uint32_t i = 0; i < r->dp->states_used; i++) {
			const struct apus_dp_reader_state *s = r->dp->states[i];

			if (!s || !s->match_id || s->local || s->shm)
				continue;
			if (s->net.group_mode == APUS_WIRE_GROUP_LEAVE)
				is_asked = true;
			else if (s->net.is_group_probed || !apus_wire_peer_is_apus(&s->peer))
				return false;
		}
	}
	return is_asked;
}

void apus_ctl_membership_poll(struct apus_participant *p)
{
	const bool has_new_matches = p->net->membership_epoch != p->settled_epoch;
	bool has_news = false;

	p->net->membership_epoch = p->settled_epoch;
	if (has_new_matches)
		apus_ctl_host_groups_prune(p);
	for (uint32_t i = 0; p->net->memberships && i < p->worker_count; i++)
		/* Relaxed: see follow_probe() in dataplane/worker/interpret.c. */
		has_news |= atomic_exchange_explicit(&p->workers[i]->has_group_news, false,
						     memory_order_relaxed);
	for (struct apus_ctl_membership *m = p->net->memberships;
	     m && (has_news || has_new_matches); m = m->next) {
		const struct apus_dp_group group = {m->group};
		struct apus_dp_queue *queue = m->worker->config.queue;

		if (!has_news && !m->is_away)
			continue;
		apus_dp_worker_take_turn(m->worker);
		if (m->is_away != may_stay_away(p, m)) {
			/* After a failed join, the writers find the readers unreached. */
			m->is_away = m->is_away ? apus_dp_queue_join(queue, &group) != 0
						: apus_dp_queue_leave(queue, &group) == 0;
			apus_dp_worker_wake(m->worker);
		}
		apus_dp_worker_end_turn(m->worker);
	}
}
