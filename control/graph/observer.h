/* SPDX-License-Identifier: Apache-2.0 */
/* Observers of the graph, which are called for each change. Thread rule: under the control lock. */
#ifndef APUS_CONTROL_GRAPH_OBSERVER_H
#define APUS_CONTROL_GRAPH_OBSERVER_H

#include <apus/observe.h>

#include "control/graph/graph.h"

struct apus_ctl_graph_observer {
	/** `change` is an enum apus_graph_change. `endpoint` is NULL if the participant changed.
	 *  Both are still in the graph. */
	void (*notify)(struct apus_ctl_graph_observer *observer, int change,
		       const struct apus_ctl_participant *participant,
		       const struct apus_ctl_endpoint *endpoint);
	struct apus_ctl_graph_observer *next;
};

/** The observer stays the caller's. */
void apus_ctl_graph_add_observer(struct apus_ctl_graph *graph,
				 struct apus_ctl_graph_observer *observer);
void apus_ctl_graph_remove_observer(struct apus_ctl_graph *graph,
				    struct apus_ctl_graph_observer *observer);

/** Calls the observers. APUS_GRAPH_LEFT becomes APUS_GRAPH_EXPIRED for an expired participant. */
void apus_ctl_graph_notify(struct apus_ctl_graph *graph, enum apus_graph_change change,
			   const struct apus_ctl_participant *participant,
			   const struct apus_ctl_endpoint *endpoint);

#endif
