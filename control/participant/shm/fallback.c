/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the matches on this host that use the network, and warns once for each reason. */
#include "control/participant/shm/internal.h"

#include "base/log.h"
#include "base/shared/refusal.h"

#include <fcntl.h>
#include <unistd.h>

/* A participant that has just left does not answer either. Discovery reports that within this time. */
#define FAREWELL_NS APUS_NS_PER_SEC

static struct apus_counter *counter_of(struct apus_ctl_shm_counters *c, int why)
{
	switch (why) {
	case APUS_SHM_VERSION: return &c->by_version;
	case APUS_SHM_USER: return &c->by_user;
	case APUS_SHM_DIRECTORY: return &c->by_directory;
	case APUS_SHM_UNREACHABLE: return &c->by_unreachable;
	case APUS_SHM_READERS: return &c->by_readers;
	case APUS_SHM_MATCHES: return &c->by_matches;
	case APUS_SHM_SIZE: return &c->by_size;
	case APUS_SHM_MEMORY: return &c->by_memory;
	case APUS_SHM_REFUSED: return &c->by_refused;
	default: return NULL; /* the other participant is on another host, or is leaving */
	}
}

static bool lacks_descriptors(const struct apus_participant *p)
{
	const int fd = fcntl(p->shm->epoll, F_DUPFD_CLOEXEC, 0);

	if (fd >= 0)
		close(fd);
	return fd < 0 || apus_ctl_shm_is_short_of_descriptors(p, fd);
}

int apus_ctl_shm_true_reason(const struct apus_participant *p, int why)
{
	return why == APUS_SHM_UNREACHABLE && lacks_descriptors(p) ? APUS_SHM_MEMORY : why;
}

/* The refusal may have been the peer's, or an earlier one, so errno does not tell. */
static const char *own_limit(const struct apus_participant *p, char text[APUS_REFUSAL_BYTES])
{
	if (lacks_descriptors(p))
		return apus_describe_limit(EMFILE, text);
	if (apus_budget_has_refused(&p->budget))
		return NULL;
	return apus_describe_limit(EFBIG, text) ? text : apus_describe_memory_limit(text);
}

static void warn(const struct apus_participant *p, const struct apus_ctl_match *match, int why)
{
	char text[APUS_REFUSAL_BYTES];
	const char *limit = why == APUS_SHM_MEMORY ? own_limit(p, text) : NULL;

	apus_warn(
		"not through shared memory: %s (first on topic \"%s\"); using the network. Fix: %s",
		apus_shm_reason_text(why),
		match ? apus_ctl_graph_topic(p->graph,
					     apus_ctl_graph_endpoint_at(p->graph, match->writer))
		      : "?",
		limit ? limit : apus_ctl_shm_remedy(why));
}

/* Discovery works through the host channel, which carries no samples. */
static void warn_if_cut_off(const struct apus_participant *p, const struct apus_ctl_match *match,
			    int why)
{
	const struct apus_ctl_endpoint *writer =
		apus_ctl_graph_endpoint_at(p->graph, match->writer);
	const struct apus_ctl_endpoint *remote =
		writer->is_local ? apus_ctl_graph_endpoint_at(p->graph, match->reader) : writer;

	if (apus_ctl_is_channel(&remote->participant->proof) &&
	    !apus_ctl_locators_same_host(apus_ctl_graph_policy(p->graph),
					 &apus_ctl_endpoint_path(remote)->unicast))
		apus_warn(
			"topic \"%s\" may get no samples to or from " APUS_GUID_FORMAT
			": the network has not reached that participant, and shared memory is not used: %s",
			apus_ctl_graph_topic(p->graph, writer), APUS_GUID_ARGS(remote->guid),
			apus_shm_reason_text(why));
}

void apus_ctl_shm_count_fallback(struct apus_participant *p, const struct apus_ctl_match *match,
				 int why)
{
	struct apus_counter *by_reason = counter_of(&p->shm_status->counters, why);
	struct apus_ctl_shm_unanswered *u = &p->shm->unanswered;

	if (match && why != APUS_SHM_GONE && why != APUS_SHM_UNREACHABLE)
		warn_if_cut_off(p, match, why);
	if (!by_reason)
		return;
	apus_counter_add(&p->shm_status->counters.fallbacks, 1);
	apus_counter_add(by_reason, 1);
	if (why != APUS_SHM_UNREACHABLE) {
		if (apus_counter_get(by_reason) == 1)
			warn(p, match, why);
	} else if (!u->has_warned) {
		u->due = apus_mono_add(apus_mono_now(), FAREWELL_NS);
		apus_dp_worker_wake(p->control);
	}
}

static const struct apus_ctl_match *find_unanswered(const struct apus_participant *p)
{
	const struct apus_ctl_endpoint *e = NULL;

	while ((e = apus_ctl_graph_next_endpoint(p->graph, e)) && e->is_local) {
		const struct apus_ctl_match *match = NULL;

		while ((match = apus_ctl_graph_next_match(p->graph, e, match))) {
			const struct apus_ctl_shm_match *m = &p->shm->matches[match->idx];

			if (m->network_id == match->id && m->why == APUS_SHM_UNREACHABLE)
				return match;
		}
	}
	return NULL;
}

struct apus_mono apus_ctl_shm_warn_if_due(struct apus_participant *p, struct apus_mono now)
{
	struct apus_ctl_shm_unanswered *u = &p->shm->unanswered;

	if (u->due.ns && !apus_mono_before(now, u->due)) {
		const struct apus_ctl_match *match = find_unanswered(p);

		if (match)
			warn(p, match, APUS_SHM_UNREACHABLE);
		*u = (struct apus_ctl_shm_unanswered){.has_warned = match != NULL};
	}
	return u->due.ns ? u->due : (struct apus_mono){INT64_MAX};
}
