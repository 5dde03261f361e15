/* SPDX-License-Identifier: Apache-2.0 */
/* A worker is in the multicast group of a topic while it has a reader of that topic. */
#include "control/participant/net/feeds.h"
#include "control/participant/net/net.h"

#include "base/log.h"
#include "control/policy/groups.h"

#include <stdio.h>
#include <stdlib.h>

struct apus_ctl_membership {
	struct apus_ctl_membership *next;
	const struct apus_dp_worker *worker;
	struct apus_dp_addr group;
	uint32_t reader_count;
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

void apus_ctl_membership_join(struct apus_reader *r, const char *topic)
{
	struct apus_participant *p = r->participant;
	struct apus_dp_addr group;
	int rc;

	if (p->config.multicast != APUS_CTL_MULTICAST_ON || group_of(p, topic, &group) ||
	    !group.family)
		return;
	group.port = p->net->ports.user_multicast;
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
