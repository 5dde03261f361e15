/* SPDX-License-Identifier: Apache-2.0 */
/* What the entities that deliver to an event queue need of it. */
#ifndef APUS_CONTROL_PARTICIPANT_ENTITY_EVENT_QUEUE_H
#define APUS_CONTROL_PARTICIPANT_ENTITY_EVENT_QUEUE_H

#include "dataplane/api/entity.h"

/** Counts a source, which the text `what` and `name` describe in an error. The queue lives as long as it has one.
 *  Returns 0, or APUS_EINVAL if the queue is of another participant or worker. No lock held. */
int apus_ctl_event_queue_retain(struct apus_event_queue *q, struct apus_participant *p,
				struct apus_dp_worker *worker, const char *what, const char *name);
/** A source has left. No lock held. */
void apus_ctl_event_queue_release(struct apus_event_queue *q);
/** As apus_event_queue_add(). The events have the source `handle`, and `service` may be NULL. */
int apus_ctl_event_queue_add(struct apus_event_queue *queue, struct apus_reader *reader, void *user,
			     void *handle, const struct apus_dp_service_events *service);
/** Takes a writer out of its queue, if it is in one. No lock held. */
void apus_ctl_event_queue_remove_writer(struct apus_writer *w);
/** Ends the membership of a reader that has left its worker. Returns true if the queue has taken its part of the data
 *  plane over. No lock held. */
bool apus_ctl_event_queue_retire(struct apus_reader *r);
/** Destroys the participant's queues, before their sources. */
void apus_ctl_event_queues_destroy(struct apus_participant *p);

#endif
