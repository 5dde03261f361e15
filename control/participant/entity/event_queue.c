/* SPDX-License-Identifier: Apache-2.0 */
/* Creates and deletes event queues, and adds readers to them (include/apus/event_queue.h). */
#include "control/participant/entity/event_queue.h"

#include "base/error.h"
#include "base/shared/cancel.h"
#include "base/shared/refusal.h"
#include "control/participant/entity/entities.h"
#include "control/participant/status/status.h"
#include "dataplane/api/durable.h"
#include "wire/discovery/form.h"

#include <sys/eventfd.h>
#include <sys/param.h>
#include <unistd.h>

int apus_event_queue_create(struct apus_participant *participant,
			    struct apus_event_queue **queue_out)
{
	APUS_DEFER_CANCEL;
	struct apus_event_queue *q;
	int fd;

	if (!participant || !queue_out)
		return apus_fail_argument();
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (fd < 0)
		return apus_fail(APUS_EIO, "cannot create an event queue: %s", apus_refusal(errno));
	q = calloc(1, sizeof(*q));
	if (!q || apus_dp_events_init(q, participant->workers[0]) != 0) {
		close(fd);
		free(q);
		return apus_fail(APUS_ENOMEM, "cannot create an event queue: %s",
				 apus_refusal(ENOMEM));
	}
	apus_dp_target_init(&q->target, fd);
	q->watch.target = &q->target;
	q->fd = -1;
	q->participant = participant;
	q->fork_count = participant->fork_count;
	pthread_mutex_lock(&participant->lock);
	APUS_LIST_PUSH(participant->entities->event_queues, q, next_of_participant);
	pthread_mutex_unlock(&participant->lock);
	*queue_out = q;
	return 0;
}

static void free_queue(struct apus_event_queue *q)
{
	if (q->fd >= 0 && q->fd != q->target.fd)
		close(q->fd);
	close(q->target.fd);
	apus_dp_events_fini(q);
	free(q);
}

void apus_event_queue_destroy(struct apus_event_queue *queue)
{
	APUS_DEFER_CANCEL;
	struct apus_participant *p;
	bool is_unused;

	if (!queue || !apus_dp_alive(queue->fork_count))
		return;
	p = queue->participant;
	apus_ctl_domain_conditions_end(p, &queue->conditions);
	apus_dp_worker_take_turn(queue->worker);
	apus_dp_events_release_holds(queue);
	apus_dp_events_free_orphans(queue);
	apus_dp_worker_end_turn(queue->worker);
	pthread_mutex_lock(&p->lock);
	APUS_LIST_REMOVE(p->entities->event_queues, queue, next_of_participant);
	queue->is_destroyed = true;
	is_unused = !queue->source_count;
	pthread_mutex_unlock(&p->lock);
	if (is_unused)
		free_queue(queue);
}

void apus_ctl_event_queues_destroy(struct apus_participant *p)
{
	while (p->entities->event_queues)
		apus_event_queue_destroy(p->entities->event_queues);
}

/* ---- sources -------------------------------------------------------------------------------- */

int apus_ctl_event_queue_retain(struct apus_event_queue *q, struct apus_participant *p,
				struct apus_dp_worker *worker, const char *what, const char *name)
{
	int rc = 0;

	if (q->participant != p)
		return apus_fail(
			APUS_EINVAL,
			"%s \"%s\": the event queue belongs to another participant; create "
			"one for each",
			what, name);
	pthread_mutex_lock(&p->lock);
	if (!apus_dp_events_bind(q) && q->worker != worker)
		q->worker = worker;
	if (q->worker == worker)
		q->source_count++;
	else
		rc = apus_fail(
			APUS_EINVAL,
			"%s \"%s\": the event queue serves another worker; create a queue for "
			"each worker, or set worker_idx",
			what, name);
	pthread_mutex_unlock(&p->lock);
	return rc;
}

void apus_ctl_event_queue_release(struct apus_event_queue *q)
{
	struct apus_participant *p = q->participant;
	bool is_unused;

	pthread_mutex_lock(&p->lock);
	is_unused = --q->source_count == 0 && q->is_destroyed;
	pthread_mutex_unlock(&p->lock);
	if (is_unused)
		free_queue(q);
}

/* ---- readers -------------------------------------------------------------------------------- */

/* How many changes a reader may have in a queue: as many as it could keep with KEEP_ALL. */
static uint32_t quota_of(const struct apus_dp_reader *r)
{
	const struct apus_dp_history_options *h = &r->config.inbox.history;

	if (h->keep_all)
		return r->key_plan->max_bytes ? h->max_samples
					      : MIN(h->max_samples, h->max_samples_per_instance);
	if (!(r->config.grows & APUS_GROWS_SAMPLES))
		return h->max_samples;
	return r->config.reliable ? MAX(APUS_WIRE_KEEP_ALL_SAMPLES, h->depth) : INT32_MAX;
}

static int check_reader(const struct apus_reader *r)
{
	if (r->member)
		return apus_fail(APUS_EEXIST, "reader \"%s\" is in an event queue already",
				 r->topic);
	if (r->dp->config.sink)
		return apus_fail(
			APUS_ENOTSUP,
			"reader \"%s\": a raw reader has no type to decode events by; create "
			"it with apus_reader_new()",
			r->topic);
	if (apus_dp_subscriber_is_ordered(r->dp->config.subscriber))
		return apus_fail(
			APUS_ENOTSUP,
			"reader \"%s\": an event queue cannot keep the order of presentation "
			"with ordered_access at group scope; use apus_subscriber_readers()",
			r->topic);
	return 0;
}

int apus_ctl_event_queue_add(struct apus_event_queue *queue, struct apus_reader *reader, void *user,
			     void *handle, const struct apus_dp_service_events *service)
{
	APUS_DEFER_CANCEL;
	int rc;

	if (!queue || !reader)
		return apus_fail_argument();
	if (!apus_dp_alive(queue->fork_count) || !apus_dp_alive(reader->fork_count))
		return APUS_ECLOSED;
	if ((rc = check_reader(reader)) != 0 ||
	    (rc = apus_ctl_event_queue_retain(queue, reader->participant, reader->worker, "reader",
					      reader->topic)) != 0)
		return rc;
	reader->member =
		apus_dp_member_create(queue, reader->dp,
				      &(struct apus_dp_member_config){
					      user, handle, quota_of(reader->dp),
					      reader->value_bytes, reader->value_budget, service});
	if (!reader->member) {
		apus_ctl_event_queue_release(queue);
		return apus_fail(APUS_ENOMEM,
				 "reader \"%s\": no memory for its events; lower its max_samples",
				 reader->topic);
	}
	apus_dp_reader_turn(reader);
	apus_dp_member_join(reader->member, apus_mono_now());
	apus_dp_worker_end_turn(reader->worker);
	return 0;
}

int apus_event_queue_add(struct apus_event_queue *queue, struct apus_reader *reader, void *user)
{
	return apus_ctl_event_queue_add(queue, reader, user, reader, nullptr);
}

bool apus_ctl_event_queue_retire(struct apus_reader *r)
{
	struct apus_event_queue *q = r->member->source.queue;
	bool is_kept;

	apus_dp_worker_take_turn(r->worker);
	is_kept = apus_dp_member_retire(r->member);
	apus_dp_worker_end_turn(r->worker);
	apus_ctl_event_queue_release(q);
	return is_kept;
}

/* ---- writers -------------------------------------------------------------------------------- */

struct commit_source {
	struct apus_dp_source source;
	int64_t told; /* by the latest event */
};

static void tell_commit_point(struct apus_dp_source *source, struct apus_mono now)
{
	struct commit_source *s = APUS_CONTAINER_OF(source, struct commit_source, source);
	const struct apus_writer *w = source->handle;
	const int64_t point = apus_dp_writer_commit_point(w->dp);
	struct apus_event *e;

	if (point == s->told)
		return;
	if (!apus_dp_events_room(source->queue)) {
		apus_dp_source_wake(source);
		return;
	}
	e = apus_dp_source_append(source, APUS_EVENT_STORED, now);
	e->writer = w->dp->config.guid;
	e->seq = s->told = point;
	apus_dp_events_tell(source->queue);
}

int apus_event_queue_add_writer(struct apus_event_queue *queue, struct apus_writer *writer,
				void *user)
{
	APUS_DEFER_CANCEL;
	struct commit_source *s;
	int rc;

	if (!queue || !writer)
		return apus_fail_argument();
	if (!apus_dp_alive(queue->fork_count) || !apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	if (writer->dp->stores.source)
		return apus_fail(APUS_EEXIST, "writer \"%s\" is in an event queue already",
				 writer->topic);
	if (!apus_dp_durable_quorum(writer))
		return (int)apus_writer_commit_point(writer); /* for its message */
	rc = apus_ctl_event_queue_retain(queue, writer->participant, writer->worker, "writer",
					 writer->topic);
	if (rc != 0)
		return rc;
	s = calloc(1, sizeof(*s));
	if (!s) {
		apus_ctl_event_queue_release(queue);
		return apus_fail(APUS_ENOMEM, "writer \"%s\": no memory for its events",
				 writer->topic);
	}
	s->source = (struct apus_dp_source){
		.queue = queue, .user = user, .handle = writer, .feed = tell_commit_point};
	apus_dp_writer_turn(writer);
	writer->dp->stores.source = &s->source;
	writer->dp->stores.confirms = true;
	if (writer->dp->readers.shm_count)
		apus_dp_writer_look_at_shm(writer->dp, apus_mono_now());
	apus_dp_source_wake(&s->source);
	apus_dp_worker_end_turn(writer->worker);
	return 0;
}

void apus_ctl_event_queue_remove_writer(struct apus_writer *w)
{
	struct apus_dp_source *source = w->dp->stores.source;

	if (!source)
		return;
	apus_dp_writer_turn(w);
	apus_dp_source_leave(source);
	w->dp->stores.source = nullptr;
	apus_dp_worker_end_turn(w->worker);
	apus_ctl_event_queue_release(source->queue);
	free(APUS_CONTAINER_OF(source, struct commit_source, source));
}
