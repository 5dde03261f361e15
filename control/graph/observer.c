/* SPDX-License-Identifier: Apache-2.0 */
/* Observers of the graph; see observer.h. */
#include "control/graph/observer.h"

#include "control/graph/internal.h"

void apus_ctl_graph_add_observer(struct apus_ctl_graph *g, struct apus_ctl_graph_observer *observer)
{
	observer->next = g->observers;
	g->observers = observer;
}

void apus_ctl_graph_remove_observer(struct apus_ctl_graph *g,
				    struct apus_ctl_graph_observer *observer)
{
	struct apus_ctl_graph_observer **link = &g->observers;

	while (*link != observer)
		link = &(*link)->next;
	*link = observer->next;
}

void apus_ctl_graph_notify(struct apus_ctl_graph *g, enum apus_graph_change change,
			   const struct apus_ctl_participant *participant,
			   const struct apus_ctl_endpoint *endpoint)
{
	if (change == APUS_GRAPH_LEFT && participant->expired)
		change = APUS_GRAPH_EXPIRED;
	for (struct apus_ctl_graph_observer *o = g->observers; o; o = o->next)
		o->notify(o, change, participant, endpoint);
}
