/* SPDX-License-Identifier: Apache-2.0 */
/* What several parts of a participant need; see participant.h. */
#include "control/participant/core/participant.h"

#include "base/shared/cancel.h"
#include "base/error.h"
#include "control/filter/filter.h"

#include <sys/socket.h>

uint16_t apus_ctl_domain_family(const struct apus_participant *p)
{
	return p->config.ipv6 ? AF_INET6 : AF_INET;
}

uint32_t apus_ctl_domain_groups(const struct apus_participant *p, uint16_t port,
				struct apus_dp_addr groups[APUS_CTL_GROUPS_MAX])
{
	static const uint8_t ipv4[4] = {239, 255, 0, 1};

	groups[0] = apus_dp_addr_v4(ipv4, port);
	if (!p->config.ipv6)
		return 1;
	groups[0].family = AF_INET6;
	groups[0].ip[0] = 0xff;
	groups[0].ip[10] = groups[0].ip[11] = 0xff;
	groups[1] = groups[0];
	groups[0].ip[1] = 0x02;
	groups[1].ip[1] = 0x1e;
	return 2;
}

void apus_ctl_domain_add_groups(const struct apus_participant *p, struct apus_dp_queue_config *q,
				uint16_t port)
{
	struct apus_dp_addr groups[APUS_CTL_GROUPS_MAX];
	uint32_t count = apus_ctl_domain_groups(p, port, groups);

	for (uint32_t i = 0; i < count; i++)
		q->groups[q->group_count++].group = groups[i];
}

struct apus_ctl_filter_limits apus_ctl_domain_filter_limits(const struct apus_participant *p)
{
	return apus_ctl_config_filter_limits(&p->config);
}

int apus_ctl_domain_compile(const struct apus_participant *p, const struct apus_type *type,
			    const char *expression, const char *const *parameters, uint32_t count,
			    struct apus_dp_predicate **predicate_out,
			    struct apus_filter_error *error)
{
	struct apus_ctl_filter_limits limits = apus_ctl_domain_filter_limits(p);
	struct apus_filter_error unreported;
	int rc;

	*predicate_out = NULL;
	if (!expression)
		return 0;
	if (!p->config.filtering)
		return apus_fail(APUS_ENOTSUP, "filters need the setting filtering = on");
	if (!error)
		error = &unreported;
	/* Writers keep the default for the filters of others: it bounds their time for a sample. */
	limits.predicate_count = apus_ctl_config_limit(&p->config, &p->config.filter_predicates);
	rc = apus_ctl_filter_compile(type, expression, parameters, count, &limits, predicate_out,
				     error);
	return rc == 0 ? 0 : apus_ctl_filter_report(rc, expression, error);
}

/* Shows a worker the present epoch by taking its lock, so that a sleeping or driven worker applies new matches
 * at once. Another thread may have taken the lock before the publication, and the worker's thread may be
 * asleep or about to sleep. That thread is then woken for another poll. */
static void show(struct apus_dp_worker *worker)
{
	if (apus_dp_worker_try_turn(worker))
		apus_dp_worker_end_turn(worker);
	else
		apus_dp_worker_wake(worker);
}

/* As apus_ctl_domain_settle(), without the endpoints that the graph holds. */
static bool settle_unheld(struct apus_participant *p)
{
	APUS_DEFER_CANCEL;
	bool deferred;
	uint64_t epoch;

	apus_ctl_departure_settle(p);
	deferred = apus_ctl_publisher_turn_at(p->publisher, apus_mono_now(), &p->filters_due) > 0;
	if (apus_ctl_departure_hurry(p, deferred))
		deferred = apus_ctl_publisher_turn_at(p->publisher, apus_mono_now(),
						      &p->filters_due) > 0;
	/* Relaxed: written only under the lock we hold. */
	epoch = atomic_load_explicit(&p->epoch->current, memory_order_relaxed);
	if (epoch != p->settled_epoch) {
		p->settled_epoch = epoch;
		show(p->control);
		for (uint32_t i = 0; i < p->worker_count; i++)
			show(p->workers[i]);
		apus_ctl_publisher_reclaim(p->publisher);
		return deferred;
	}
	/* A thread that was inside during the last attempt may have left with the bias, and call no more. */
	for (uint32_t i = 0; i < p->worker_count; i++) {
		if (!apus_biased_lock_owner(&p->workers[i]->turn.lock) ||
		    apus_dp_turn_passed(&p->workers[i]->turn, epoch))
			continue;
		show(p->workers[i]);
		apus_ctl_publisher_reclaim(p->publisher);
	}
	return deferred;
}

bool apus_ctl_domain_settle(struct apus_participant *p)
{
	p->settle_due.ns = 0;
	apus_ctl_graph_release_dirty(p->graph);
	return settle_unheld(p);
}

bool apus_ctl_domain_lock_within(struct apus_participant *p, int64_t timeout_ns)
{
	const int64_t end_ns = apus_wall_now().ns + timeout_ns;

	return pthread_mutex_timedlock(&p->lock, &(struct timespec){end_ns / APUS_NS_PER_SEC,
								    end_ns % APUS_NS_PER_SEC}) == 0;
}

void apus_ctl_domain_changed(struct apus_participant *p)
{
	/* Timers armed meanwhile have ended its sleep already. */
	if (apus_ctl_domain_settle(p) || p->filters_due.ns)
		apus_dp_worker_wake(p->control);
}

void apus_ctl_domain_added(struct apus_participant *p)
{
	/* A departure is settled together with its reader's snapshot, which may be held. */
	if (!apus_ctl_graph_holds_dirty(p->graph) || p->departures.count || settle_unheld(p))
		apus_ctl_domain_changed(p);
}

struct apus_guid apus_participant_guid(const struct apus_participant *participant)
{
	if (!participant)
		return (struct apus_guid){{0}};
	return apus_guid_make(&participant->prefix, (struct apus_eid){APUS_CTL_EID_PARTICIPANT});
}

uint32_t apus_ctl_domain_unset_limits(const struct apus_participant *p,
				      const struct apus_qos *given)
{
	static const struct apus_qos unset;
	const struct apus_qos *qos = given ? given : &unset;
	const struct apus_ctl_config *c = &p->config;
	uint32_t mask = 0;

	if (!qos->max_sample_bytes && !apus_ctl_config_is_set(c, &c->sample_bytes))
		mask |= APUS_GROWS_SAMPLE_BYTES;
	if (!qos->max_instances && !apus_ctl_config_is_set(c, &c->history_instances))
		mask |= APUS_GROWS_INSTANCES;
	if (!qos->max_samples && !apus_ctl_config_is_set(c, &c->history_samples))
		mask |= APUS_GROWS_SAMPLES;
	if (!qos->max_matches && !apus_ctl_config_is_set(c, &c->matches_per_endpoint))
		mask |= APUS_GROWS_MATCHES;
	return c->memory_growth ? mask : 0;
}
