/* SPDX-License-Identifier: Apache-2.0 */
/* Graph watches and wall-clock reception times (<apus/observe.h>). */
#include "base/shared/cancel.h"
#include "base/error.h"
#include "control/graph/observer.h"
#include "control/graph/visit.h"
#include "control/participant/core/participant.h"

#include <apus/observe.h>

#include <stdlib.h>

struct apus_graph_watch {
	struct apus_ctl_graph_observer observer;
	struct apus_participant *participant;
	void (*on_change)(const struct apus_graph_event *, void *user);
	void *user;
};

/* One event on its way through the visitors that build its descriptions. */
struct delivery {
	const struct apus_graph_watch *watch;
	const struct apus_ctl_endpoint *endpoint;
	struct apus_graph_event event;
};

static bool with_endpoint(const struct apus_endpoint_info *info, void *user)
{
	struct delivery *d = user;

	d->event.endpoint = info;
	d->watch->on_change(&d->event, d->watch->user);
	return true;
}

static bool with_participant(const struct apus_participant_info *info, void *user)
{
	struct delivery *d = user;
	uint8_t kind;

	d->event.participant = info;
	if (!d->endpoint)
		return with_endpoint(NULL, d);
	/* The last byte of a GUID is the entity kind (RTPS 2.5 table 9.1). */
	kind = d->endpoint->guid.bytes[15] & 0x3f;
	d->event.keyed = kind == APUS_EID_WRITER_KEYED || kind == APUS_EID_READER_KEYED;
	return apus_ctl_show_endpoint(d->watch->participant->graph, d->endpoint, with_endpoint, d);
}

static void notify(struct apus_ctl_graph_observer *observer, int change,
		   const struct apus_ctl_participant *participant,
		   const struct apus_ctl_endpoint *endpoint)
{
	struct delivery d = {(struct apus_graph_watch *)observer, endpoint, {.change = change}};

	if (!endpoint || !endpoint->is_builtin)
		apus_ctl_show_participant(participant, with_participant, &d);
}

int apus_graph_watch_create(struct apus_participant *p,
			    void (*on_change)(const struct apus_graph_event *, void *user),
			    void *user, struct apus_graph_watch **watch_out)
{
	APUS_DEFER_CANCEL;
	struct apus_ctl_participant *participant = NULL;
	struct apus_ctl_endpoint *e = NULL;
	struct apus_graph_watch *w;

	if (!p || !on_change || !watch_out)
		return apus_fail_argument();
	if (!apus_dp_alive(p->fork_count))
		return APUS_ECLOSED;
	w = malloc(sizeof(*w));
	if (!w)
		return APUS_ENOMEM;
	*w = (struct apus_graph_watch){{.notify = notify}, p, on_change, user};
	pthread_mutex_lock(&p->lock);
	while ((participant = apus_ctl_graph_next_participant(p->graph, participant)))
		notify(&w->observer, APUS_GRAPH_APPEARED, participant, NULL);
	while ((e = apus_ctl_graph_next_endpoint(p->graph, e)))
		notify(&w->observer, APUS_GRAPH_APPEARED, e->participant, e);
	apus_ctl_graph_add_observer(p->graph, &w->observer);
	pthread_mutex_unlock(&p->lock);
	*watch_out = w;
	return 0;
}

void apus_graph_watch_destroy(struct apus_graph_watch *w)
{
	if (!w || !apus_dp_alive(w->participant->fork_count))
		return;
	pthread_mutex_lock(&w->participant->lock);
	apus_ctl_graph_remove_observer(w->participant->graph, &w->observer);
	pthread_mutex_unlock(&w->participant->lock);
	free(w);
}

int64_t apus_reception_wall_time(const struct apus_sample_info *info)
{
	struct apus_mono now;
	const struct apus_wall wall = apus_both_now(&now);

	return wall.ns - (now.ns - info->reception_time_ns);
}
