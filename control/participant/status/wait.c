/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Conditions and waitsets (include/apus/waitset.h).
 *
 * A waitset is a target of watches (dataplane/core/watch.h): what fires is looked at, and stays in the ready list as
 * long as it is true, so that a wait costs what changed and what is true, not what is attached.
 *
 * Lock order: `life`, waitset, condition, control's lock, turn. A waitset's `driven_lock` is a leaf.
 */
#include "control/participant/status/status.h"

#include "base/list.h"
#include "base/shared/cancel.h"
#include "base/error.h"
#include "base/shared/refusal.h"
#include "control/participant/durability/durability.h"
#include "dataplane/api/observe.h"
#include "dataplane/worker/plain.h"

#include "control/filter/filter.h"

#include <apus/waitset.h>

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* Driven workers that one wait polls, at most; the others have to be polled by the application. */
#define DRIVEN_MAX 16

enum kind { GUARD, STATUS, READ, DATAGRAM, EVENTS };

/* Held by whoever ends a condition, a waitset or the endpoint of a condition, so that two of these may go in
 * different threads at the same time. */
static pthread_mutex_t life;

/* Its holder is not there in a child, and all that it guarded is dead. */
static void in_child(void)
{
	apus_mutex_init(&life, PTHREAD_MUTEX_NORMAL);
}

__attribute__((constructor)) static void watch_forks(void)
{
	apus_mutex_init(&life, PTHREAD_MUTEX_NORMAL);
	pthread_atfork(NULL, NULL, in_child);
}

/* A driven worker that has endpoints with conditions in a waitset. */
struct driven_use {
	struct apus_dp_worker *worker;
	uint32_t attachment_count;
	struct driven_use *next;
};

/* One condition in one waitset. */
struct attachment {
	struct apus_dp_watch watch;
	struct apus_condition *condition;
	struct apus_waitset *waitset;
	struct attachment *of_condition;               /* next; under the condition's lock */
	struct attachment *of_waitset, **waitset_link; /* next; under the waitset's lock */
	struct driven_use *driven;                     /* or NULL; under the condition's lock */
};

struct apus_condition {
	enum kind kind;
	uint32_t fork_count;
	struct apus_lock lock;
	struct attachment *attachments;
	_Atomic bool triggered; /* guard */
	/* All NULL: a guard, or the endpoint is gone. */
	struct apus_writer *writer;
	struct apus_reader *reader;
	struct apus_udp *udp;
	struct apus_event_queue *events;
	uint32_t mask; /* of statuses; for the other kinds, data available */
	const struct apus_observer *observer;
	struct apus_select select;
	bool takes_any; /* READ: it has neither a selection nor a query */
	struct apus_guid related_writer;
	struct apus_dp_query query;          /* its predicate may be NULL */
	struct apus_condition *next, **link; /* the endpoint's list; under control's lock */
};

struct apus_waitset {
	struct apus_lock lock;
	struct apus_dp_target target;
	struct attachment *attachments;
	/* The condition on data that was attached or true last; a wait receives for its worker. */
	struct attachment *receiver;
	/* An endpoint leaves this list before its end, so the workers in the list exist. */
	struct apus_lock driven_lock;
	struct driven_use *driven;
	struct apus_dp_spin spin;
	uint32_t fork_count;
	bool fd_used;
	bool waiting; /* a thread is in apus_waitset_wait() */
	_Atomic bool
		is_quiet; /* the latest wait has ended with no condition true, and has no descriptor to lower */
};

/* --- conditions ----------------------------------------------------------------------------------- */

static struct apus_condition *new_condition(enum kind kind)
{
	struct apus_condition *c = calloc(1, sizeof(*c));

	if (!c)
		return NULL;
	c->kind = kind;
	c->fork_count = apus_dp_fork_count;
	return c;
}

static void enlist(struct apus_condition *c, struct apus_participant *p,
		   struct apus_condition **list)
{
	pthread_mutex_lock(&p->lock);
	c->next = *list;
	c->link = list;
	if (c->next)
		c->next->link = &c->next;
	*list = c;
	pthread_mutex_unlock(&p->lock);
}

int apus_writer_status_condition(struct apus_writer *writer, uint32_t mask,
				 const struct apus_observer *observer,
				 struct apus_condition **condition_out)
{
	struct apus_condition *c;

	if (!writer || !observer || !condition_out || !mask || mask & ~APUS_STATUS_WRITER_MASK)
		return apus_fail_argument();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	c = new_condition(STATUS);
	if (!c)
		return APUS_ENOMEM;
	c->writer = writer;
	c->mask = mask;
	c->observer = observer;
	enlist(c, writer->participant, &writer->conditions);
	*condition_out = c;
	return 0;
}

int apus_reader_status_condition(struct apus_reader *reader, uint32_t mask,
				 const struct apus_observer *observer,
				 struct apus_condition **condition_out)
{
	const int rc = mask & APUS_STATUS_HISTORICAL_DATA ? apus_ctl_historical_follow(reader) : 0;
	struct apus_condition *c;

	if (rc < 0)
		return rc;
	if (!reader || !observer || !condition_out || !mask ||
	    mask & ~(APUS_STATUS_READER_MASK | APUS_STATUS_HISTORICAL_DATA))
		return apus_fail_argument();
	if (!apus_dp_alive(reader->fork_count))
		return APUS_ECLOSED;
	c = new_condition(STATUS);
	if (!c)
		return APUS_ENOMEM;
	c->reader = reader;
	c->mask = mask;
	c->observer = observer;
	enlist(c, reader->participant, &reader->conditions);
	*condition_out = c;
	return 0;
}

int apus_reader_query_condition(struct apus_reader *reader, const struct apus_select *select,
				const char *expression, const char *const *parameters,
				uint32_t parameter_count, struct apus_filter_error *error_out,
				struct apus_condition **condition_out)
{
	APUS_DEFER_CANCEL;
	struct apus_dp_predicate *query = NULL;
	struct apus_filter_error unused;
	struct apus_condition *c;
	int rc = 0;

	if (!reader || !expression || !condition_out)
		return apus_fail_argument();
	if (!apus_dp_alive(reader->fork_count))
		return APUS_ECLOSED;
	rc = apus_ctl_domain_compile(reader->participant, reader->type, expression, parameters,
				     parameter_count, &query, error_out ? error_out : &unused);
	if (rc != 0)
		return rc;
	rc = apus_reader_read_condition(reader, select, &c);
	if (rc != 0) {
		apus_ctl_filter_free(query);
		return rc;
	}
	c->query.predicate = query;
	c->takes_any = false;
	*condition_out = c;
	return 0;
}

int apus_reader_read_condition(struct apus_reader *reader, const struct apus_select *select,
			       struct apus_condition **condition_out)
{
	struct apus_condition *c;

	if (!reader || !condition_out)
		return apus_fail_argument();
	if (!apus_dp_alive(reader->fork_count))
		return APUS_ECLOSED;
	c = new_condition(READ);
	if (!c)
		return APUS_ENOMEM;
	c->reader = reader;
	c->mask = APUS_STATUS_DATA_AVAILABLE;
	if (select)
		c->select = *select;
	c->takes_any = !(c->select.instance_states | c->select.sample_states |
			 c->select.view_states | c->select.next_instance) &&
		       c->select.instance == APUS_INSTANCE_NONE && !c->select.related_writer;
	if (c->select.related_writer) {
		c->related_writer = *c->select.related_writer;
		c->select.related_writer = &c->related_writer;
	}
	enlist(c, reader->participant, &reader->conditions);
	*condition_out = c;
	return 0;
}

int apus_udp_condition(struct apus_udp *udp, struct apus_condition **condition_out)
{
	struct apus_condition *c;

	if (!udp || !condition_out)
		return apus_fail_argument();
	if (!apus_dp_alive(udp->fork_count))
		return APUS_ECLOSED;
	c = new_condition(DATAGRAM);
	if (!c)
		return APUS_ENOMEM;
	c->udp = udp;
	c->mask = APUS_STATUS_DATA_AVAILABLE;
	enlist(c, udp->participant, &udp->conditions);
	*condition_out = c;
	return 0;
}

int apus_event_queue_condition(struct apus_event_queue *queue,
			       struct apus_condition **condition_out)
{
	struct apus_condition *c;

	if (!queue || !condition_out)
		return apus_fail_argument();
	if (!apus_dp_alive(queue->fork_count))
		return APUS_ECLOSED;
	c = new_condition(EVENTS);
	if (!c)
		return APUS_ENOMEM;
	apus_dp_events_bind(queue);
	c->events = queue;
	c->mask = APUS_STATUS_DATA_AVAILABLE;
	enlist(c, queue->participant, &queue->conditions);
	*condition_out = c;
	return 0;
}

int apus_guard_condition(struct apus_condition **condition_out)
{
	struct apus_condition *c;

	if (!condition_out)
		return apus_fail_argument();
	c = new_condition(GUARD);
	if (!c)
		return APUS_ENOMEM;
	*condition_out = c;
	return 0;
}

int apus_guard_set(struct apus_condition *guard, bool triggered)
{
	if (!guard || guard->kind != GUARD)
		return apus_fail_argument();
	if (!apus_dp_alive(guard->fork_count))
		return APUS_ECLOSED;
	/* seq_cst: before the watches fire; who collects them sees it. */
	atomic_store(&guard->triggered, triggered);
	if (!triggered)
		return 0;
	apus_lock_take(&guard->lock);
	for (struct attachment *a = guard->attachments; a; a = a->of_condition)
		apus_dp_watch_fire(&a->watch);
	apus_lock_release(&guard->lock);
	return 0;
}

static struct apus_dp_query *query_of(struct apus_condition *c)
{
	return c->query.predicate ? &c->query : NULL;
}

static bool has_samples(struct apus_condition *c)
{
	struct apus_reader *r = c->reader;
	bool has;

	apus_dp_worker_take_data_turn(r->worker);
	has = c->takes_any && !r->worker->spawned &&
	      (r->dp->logs.is_announced ? apus_dp_reader_has_records(r->dp)
					: apus_dp_reader_has_sample_in_log(r->dp));
	if (!has) {
		apus_dp_reader_show(r);
		has = !apus_dp_reader_is_idle(r->dp, &(struct apus_mono){0}) &&
		      apus_dp_reader_has(r->dp, &c->select, query_of(c),
					 apus_dp_access_time(r->dp));
	}
	apus_dp_worker_end_turn(r->worker);
	return has;
}

bool apus_condition_triggered(struct apus_condition *condition)
{
	uint64_t totals[APUS_DP_PLACES];
	bool is = false;

	if (!condition)
		return false;
	if (!apus_dp_alive(condition->fork_count))
		return false;
	if (condition->kind == GUARD)
		/* seq_cst, pairs with the store in apus_guard_set(). */
		return atomic_load(&condition->triggered);
	apus_lock_take(&condition->lock);
	if (condition->kind == READ) {
		is = condition->reader && has_samples(condition);
	} else if (condition->udp) {
		apus_dp_worker_take_data_turn(condition->udp->worker);
		is = apus_dp_plain_has_datagram(condition->udp);
		apus_dp_worker_end_turn(condition->udp->worker);
	} else if (condition->events) {
		apus_dp_worker_take_data_turn(condition->events->worker);
		is = apus_dp_events_are_ready(condition->events);
		apus_dp_worker_end_turn(condition->events->worker);
	} else if (condition->writer || condition->reader) {
		if (condition->writer)
			apus_dp_writer_totals(condition->writer, condition->mask, totals);
		else
			apus_dp_reader_totals(condition->reader, condition->mask, totals);
		is = apus_dp_differing(totals, condition->observer, condition->mask) != 0;
	}
	apus_lock_release(&condition->lock);
	return is;
}

static int access_where(struct apus_condition *c, struct apus_sample *samples_out, uint32_t max,
			bool take)
{
	if (!c || c->kind != READ || !samples_out)
		return apus_fail(APUS_EINVAL,
				 "a read or query condition and room for samples are needed");
	if (!c->reader)
		return APUS_ECLOSED;
	return apus_dp_access(c->reader, samples_out, max, c->takes_any ? NULL : &c->select,
			      query_of(c), take);
}

int apus_take_where(struct apus_condition *condition, struct apus_sample *samples_out, uint32_t max)
{
	return access_where(condition, samples_out, max, true);
}

int apus_read_where(struct apus_condition *condition, struct apus_sample *samples_out, uint32_t max)
{
	return access_where(condition, samples_out, max, false);
}

/* --- joining -------------------------------------------------------------------------------------- */

/* Only the worker walks these watches, so its lock suffices. Its next poll adds the port to its descriptor. */
static void watch_udp(struct apus_udp *udp, struct apus_dp_watch *watch, uint32_t mask)
{
	apus_dp_worker_take_turn(udp->worker);
	apus_dp_plain_watch(udp, watch, mask);
	apus_dp_worker_end_turn(udp->worker);
	apus_dp_worker_wake(udp->worker);
}

static void watch_events(struct apus_event_queue *q, struct apus_dp_watch *watch, uint32_t mask)
{
	apus_dp_worker_take_turn(q->worker);
	apus_dp_watched_set(&q->watched, watch, mask);
	apus_dp_events_end_taking(q);
	apus_dp_worker_end_turn(q->worker);
}

/* Puts a watch on the condition's endpoint, or takes it off. Under the condition's lock. */
static void set_watch(struct apus_condition *c, struct apus_dp_watch *watch, uint32_t mask)
{
	if (c->writer)
		apus_ctl_domain_watch_writer(c->writer, watch, mask);
	else if (c->reader)
		apus_ctl_domain_watch_reader(c->reader, watch, mask);
	else if (c->udp)
		watch_udp(c->udp, watch, mask);
	else if (c->events)
		watch_events(c->events, watch, mask);
}

/* Under the condition's lock. A condition is in few waitsets, a waitset may have thousands of conditions. */
static struct attachment *find(const struct apus_condition *c, const struct apus_waitset *ws)
{
	struct attachment *a = c->attachments;

	while (a && a->waitset != ws)
		a = a->of_condition;
	return a;
}

static struct apus_dp_worker *worker_of(const struct apus_condition *c)
{
	if (c->writer)
		return c->writer->worker;
	if (c->udp)
		return c->udp->worker;
	if (c->events)
		return c->events->worker;
	return c->reader ? c->reader->worker : NULL;
}

static void choose_receiver(struct attachment *a)
{
	if (a->condition->mask & APUS_STATUS_DATA_AVAILABLE)
		a->waitset->receiver = a;
}

/* Returns the link to a worker's entry, or the end of the list. Under `driven_lock`. */
static struct driven_use **driven_link(struct apus_waitset *ws, const struct apus_dp_worker *worker)
{
	struct driven_use **link = &ws->driven;

	while (*link && (*link)->worker != worker)
		link = &(*link)->next;
	return link;
}

/* Counts one more attachment of a driven worker. Returns NULL without memory. */
static struct driven_use *add_driven(struct apus_waitset *ws, struct apus_dp_worker *worker)
{
	struct driven_use **link, *use;

	apus_lock_take(&ws->driven_lock);
	link = driven_link(ws, worker);
	if (!*link)
		*link = calloc(1, sizeof(**link));
	use = *link;
	if (use) {
		use->worker = worker;
		use->attachment_count++;
	}
	apus_lock_release(&ws->driven_lock);
	return use;
}

/* Separates an attachment from its endpoint and that endpoint's worker. Under the condition's lock. */
static void leave_endpoint(struct attachment *a)
{
	set_watch(a->condition, &a->watch, 0);
	if (!a->driven)
		return;
	apus_lock_take(&a->waitset->driven_lock);
	if (--a->driven->attachment_count == 0) {
		*driven_link(a->waitset, a->driven->worker) = a->driven->next;
		free(a->driven);
	}
	apus_lock_release(&a->waitset->driven_lock);
	a->driven = NULL;
}

/* Under both locks. */
static int join(struct apus_waitset *ws, struct apus_condition *c)
{
	struct attachment *a;

	if (find(c, ws))
		return apus_fail(APUS_EEXIST, "the condition is attached to this waitset already");
	a = calloc(1, sizeof(*a));
	if (!a)
		return APUS_ENOMEM;
	if (worker_of(c) && !worker_of(c)->spawned && !(a->driven = add_driven(ws, worker_of(c)))) {
		free(a);
		return APUS_ENOMEM;
	}
	a->watch.target = &ws->target;
	a->watch.owner = a;
	a->watch.sees_logs = c->takes_any;
	/* A condition on one instance needs no look when another changes (rhc/state_index.h). */
	a->watch.key = c->select.next_instance ? 0 : (uint32_t)c->select.instance;
	a->condition = c;
	a->waitset = ws;
	APUS_DLIST_PUSH(ws->attachments, a, of_waitset, waitset_link);
	a->of_condition = c->attachments;
	c->attachments = a;
	choose_receiver(a);
	set_watch(c, &a->watch, c->mask);
	apus_dp_watch_fire(&a->watch); /* it may be true already */
	return 0;
}

int apus_waitset_attach(struct apus_waitset *waitset, struct apus_condition *condition)
{
	int rc;

	if (!waitset || !condition)
		return apus_fail_argument();
	if (!apus_dp_alive(waitset->fork_count) || !apus_dp_alive(condition->fork_count))
		return APUS_ECLOSED;
	apus_lock_take(&waitset->lock);
	apus_lock_take(&condition->lock);
	rc = join(waitset, condition);
	apus_lock_release(&condition->lock);
	apus_lock_release(&waitset->lock);
	return rc;
}

/* Under both locks. */
static void part(struct attachment *a)
{
	struct apus_condition *c = a->condition;
	struct attachment **link = &c->attachments;

	while (*link != a)
		link = &(*link)->of_condition;
	*link = a->of_condition;
	APUS_DLIST_REMOVE(a, of_waitset, waitset_link);
	if (a->waitset->receiver == a)
		a->waitset->receiver = NULL;
	leave_endpoint(a);
	apus_dp_target_forget(&a->waitset->target, &a->watch);
	free(a);
}

int apus_waitset_detach(struct apus_waitset *waitset, struct apus_condition *condition)
{
	struct attachment *a;

	if (!waitset || !condition)
		return apus_fail_argument();
	if (!apus_dp_alive(waitset->fork_count) || !apus_dp_alive(condition->fork_count))
		return APUS_ECLOSED;
	apus_lock_take(&waitset->lock);
	apus_lock_take(&condition->lock);
	a = find(condition, waitset);
	if (a)
		part(a);
	apus_lock_release(&condition->lock);
	apus_lock_release(&waitset->lock);
	return a ? 0 : apus_fail(APUS_ENOENT, "the condition is not attached to this waitset");
}

static struct apus_participant *participant_of(const struct apus_condition *c)
{
	if (c->writer)
		return c->writer->participant;
	if (c->udp)
		return c->udp->participant;
	if (c->events)
		return c->events->participant;
	return c->reader ? c->reader->participant : NULL;
}

void apus_condition_destroy(struct apus_condition *condition)
{
	APUS_DEFER_CANCEL;
	struct apus_participant *p;

	if (!condition || !apus_dp_alive(condition->fork_count))
		return;
	pthread_mutex_lock(&life);
	while (condition->attachments)
		apus_waitset_detach(condition->attachments->waitset, condition);
	p = participant_of(condition);
	if (p) {
		pthread_mutex_lock(&p->lock);
		APUS_DLIST_REMOVE(condition, next, link);
		pthread_mutex_unlock(&p->lock);
	}
	pthread_mutex_unlock(&life);
	apus_ctl_filter_free(condition->query.predicate);
	free(condition);
}

/* The caller deletes the endpoint, so nobody makes conditions of it any more. */
void apus_ctl_domain_conditions_end(struct apus_participant *p, struct apus_condition **list)
{
	struct apus_condition *c;

	pthread_mutex_lock(&life);
	while ((c = *list)) {
		apus_lock_take(&c->lock);
		for (struct attachment *a = c->attachments; a; a = a->of_condition)
			leave_endpoint(a);
		c->writer = NULL;
		c->reader = NULL;
		c->udp = NULL;
		c->events = NULL;
		pthread_mutex_lock(&p->lock);
		APUS_DLIST_REMOVE(c, next, link);
		pthread_mutex_unlock(&p->lock);
		apus_lock_release(&c->lock);
	}
	pthread_mutex_unlock(&life);
}

/* --- waiting -------------------------------------------------------------------------------------- */

int apus_waitset_create(struct apus_waitset **waitset_out)
{
	struct apus_waitset *ws;
	int fd;

	if (!waitset_out)
		return apus_fail_argument();
	ws = calloc(1, sizeof(*ws));
	if (!ws)
		return APUS_ENOMEM;
	fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (fd < 0) {
		free(ws);
		return apus_fail(APUS_EIO, "cannot create a waitset: %s", apus_refusal(errno));
	}
	apus_dp_target_init(&ws->target, fd);
	ws->fork_count = apus_dp_fork_count;
	*waitset_out = ws;
	return 0;
}

void apus_waitset_destroy(struct apus_waitset *waitset)
{
	APUS_DEFER_CANCEL;

	if (!waitset || !apus_dp_alive(waitset->fork_count))
		return;
	pthread_mutex_lock(&life);
	while (waitset->attachments)
		apus_waitset_detach(waitset, waitset->attachments->condition);
	pthread_mutex_unlock(&life);
	close(waitset->target.fd);
	free(waitset);
}

/* Looks at what fired and at what was true; what is true stays. Returns how many are, `max` at most. */
static uint32_t look(struct apus_waitset *ws, struct apus_condition **out, uint32_t max)
{
	struct apus_dp_watch *last, *w;
	uint32_t count = 0;

	apus_dp_target_collect(&ws->target);
	last = ws->target.ready_last;
	while ((w = apus_dp_target_next(&ws->target))) {
		struct attachment *a = w->owner;

		if (apus_condition_triggered(a->condition)) {
			apus_dp_target_keep(&ws->target, w);
			choose_receiver(a);
			if (count < max)
				out[count] = a->condition;
			count++;
		}
		if (w == last || (max && count == max))
			break;
	}
	return count;
}

struct driven {
	struct apus_dp_worker *worker[DRIVEN_MAX];
	struct apus_dp_sleeper sleeper[DRIVEN_MAX];
	uint32_t sleeper_count;
	uint32_t count;
};

/* Retains the driven workers of what is attached. Returns true if there is one. */
static bool retain_driven(struct apus_waitset *ws, struct driven *d)
{
	d->count = d->sleeper_count = 0;
	apus_lock_take(&ws->driven_lock);
	for (struct driven_use *use = ws->driven; use && d->count < DRIVEN_MAX; use = use->next)
		apus_dp_worker_retain(d->worker[d->count++] = use->worker);
	apus_lock_release(&ws->driven_lock);
	return d->count > 0;
}

static void release_driven(void *driven)
{
	struct driven *d = driven;

	for (uint32_t i = 0; i < d->sleeper_count; i++) {
		apus_dp_worker_take_turn(d->worker[i]);
		apus_dp_sleeper_end(&d->sleeper[i]);
		apus_dp_worker_end_turn(d->worker[i]);
	}
	for (uint32_t i = 0; i < d->count; i++)
		apus_dp_worker_release(d->worker[i]);
}

/* Counts the threads and event loops that need the descriptor raised. */
static void add_interest(struct apus_waitset *ws, int by)
{
	/* Seq_cst, pairs with F2 of watch.h: it comes before anything is lowered or looked at. */
	atomic_fetch_add(&ws->target.interest, (uint32_t)by);
}

/* Lowers the descriptor. Returns false if a watch has fired since the last look. */
static bool lower(struct apus_waitset *ws)
{
	apus_dp_target_lower(&ws->target);
	return !apus_dp_target_is_pending(&ws->target);
}

/* Returns true if a worker had work. */
static bool poll_driven(struct driven *d)
{
	bool has_work = false;

	for (uint32_t i = 0; i < d->count; i++) {
		struct apus_dp_worker *w = d->worker[i];

		apus_dp_worker_take_turn(w);
		has_work |= apus_dp_worker_poll(w, apus_quick_mono(&w->clock)) > 0;
		apus_dp_worker_end_turn(w);
	}
	return has_work;
}

static void sleep_on_driven(struct apus_waitset *ws, struct driven *d, struct apus_mono until)
{
	struct pollfd fds[1 + DRIVEN_MAX * APUS_DP_SLEEPER_FDS] = {{ws->target.fd, POLLIN, 0}};

	for (uint32_t i = 0; i < d->count; i++) {
		d->sleeper[i] = (struct apus_dp_sleeper){
			.worker = d->worker[i], .fd = ws->target.fd, .until = until};
		apus_dp_worker_take_turn(d->worker[i]);
		apus_dp_sleeper_begin(&d->sleeper[i], &fds[1 + i * APUS_DP_SLEEPER_FDS]);
		d->sleeper_count++;
		until = d->sleeper[i].until;
		apus_dp_worker_end_turn(d->worker[i]);
	}
	apus_dp_poll_until(fds, 1 + d->count * APUS_DP_SLEEPER_FDS, until);
}

/* Polls the workers, sleeps if they had no work, and releases them. Only a sleep needs the
 * descriptor, so a sample that is there already costs no system call. */
static void drive(struct apus_waitset *ws, struct driven *d, struct apus_mono deadline)
{
	pthread_cleanup_push(release_driven, d);
	if (!poll_driven(d)) {
		add_interest(ws, 1);
		if (lower(ws))
			sleep_on_driven(ws, d, deadline);
		add_interest(ws, -1);
	}
	pthread_cleanup_pop(true);
}

/* A waiter that is awake needs no system call to learn what it receives itself. */
static void on_awake(void *waitset)
{
	add_interest(waitset, -1);
}

/* Returns the retained worker that a wait can receive for, or NULL. One that `sleeps` needs a worker that does. */
static struct apus_dp_worker *retain_receiver(struct apus_waitset *ws, bool sleeps)
{
	struct apus_dp_worker *worker;

	if (!ws->receiver)
		return NULL;
	apus_lock_take(&ws->receiver->condition->lock);
	worker = worker_of(ws->receiver->condition);
	if (worker && (!sleeps || worker->idle == APUS_DP_IDLE_BLOCK))
		apus_dp_worker_retain(worker);
	else
		worker = NULL;
	apus_lock_release(&ws->receiver->condition->lock);
	return worker;
}

static void release_receiver(void *worker)
{
	apus_dp_worker_release(worker);
}

/* Releases the worker. Returns false, without having slept, if the worker accepts no stand-in. */
static bool sleep_as_receiver(struct apus_waitset *ws, struct apus_dp_worker *worker,
			      struct apus_mono deadline)
{
	volatile bool accepted; /* pthread_cleanup_push() may call setjmp() */

	pthread_cleanup_push(release_receiver, worker);
	apus_dp_worker_take_turn(worker);
	accepted = apus_dp_worker_accepts_stand_in(worker);
	if (accepted) {
		apus_dp_worker_wait(worker, ws->target.fd, deadline, on_awake, ws);
		add_interest(ws, 1);
	}
	apus_dp_worker_end_turn(worker);
	pthread_cleanup_pop(true);
	return accepted;
}

/* Sleeps, or polls driven workers, with the waitset unlocked. */
static APUS_NOINLINE void pass(struct apus_waitset *ws, struct apus_mono deadline)
{
	struct driven d;

	if (retain_driven(ws, &d)) {
		apus_lock_release(&ws->lock);
		drive(ws, &d, deadline);
		apus_lock_take(&ws->lock);
		return;
	}
	add_interest(ws, 1);
	if (lower(ws)) {
		struct apus_dp_worker *receiver = retain_receiver(ws, true);

		apus_lock_release(&ws->lock);
		if (!receiver || !sleep_as_receiver(ws, receiver, deadline))
			apus_dp_poll_until(&(struct pollfd){ws->target.fd, POLLIN, 0}, 1, deadline);
		apus_lock_take(&ws->lock);
	}
	add_interest(ws, -1);
}

static void on_cancel(void *waitset)
{
	struct apus_waitset *ws = waitset;

	apus_lock_take(&ws->lock);
	add_interest(ws, -1);
	ws->waiting = false;
	apus_lock_release(&ws->lock);
}

static void pass_cancellably(struct apus_waitset *ws, struct apus_mono deadline)
{
	pthread_cleanup_push(on_cancel, ws);
	pass(ws, deadline);
	pthread_cleanup_pop(false);
}

/* Polls for a short while, with the waitset unlocked, if that may spare a sleep. Returns true if a watch has fired. */
static bool spin(struct apus_waitset *ws, struct apus_mono deadline)
{
	struct apus_dp_worker *worker = ws->spin.waited_ns ? retain_receiver(ws, false) : NULL;
	bool has_fired;

	if (!worker)
		return false;
	apus_lock_release(&ws->lock);
	apus_dp_worker_take_data_turn(worker);
	has_fired = apus_dp_worker_spin_for(worker, &ws->spin, NULL, &ws->target, deadline);
	apus_dp_worker_end_turn(worker);
	apus_dp_worker_release(worker);
	apus_lock_take(&ws->lock);
	return has_fired;
}

/* Under the waitset's lock. */
static uint32_t wait_locked(struct apus_waitset *ws, struct apus_condition **out, uint32_t max,
			    int64_t timeout_ns)
{
	struct apus_mono began = {0}, deadline = {0};
	uint32_t count;

	while ((count = look(ws, out, max)) == 0) {
		if (ws->fd_used && !lower(ws))
			continue;
		if (timeout_ns == 0)
			break;
		if (began.ns == 0) {
			began = apus_mono_now();
			deadline = apus_mono_add(began, timeout_ns);
			if (spin(ws, deadline))
				continue;
		} else if (!apus_mono_before(apus_mono_now(), deadline)) {
			break;
		}
		pass_cancellably(ws, deadline);
	}
	if (began.ns)
		apus_dp_spin_end(&ws->spin, count, apus_mono_now().ns - began.ns);
	if (ws->fd_used && count)
		apus_dp_target_raise(&ws->target); /* a level: true until a wait finds nothing */
	return count;
}

int apus_waitset_wait(struct apus_waitset *waitset, struct apus_condition **conditions_out,
		      uint32_t max, int64_t timeout_ns)
{
	uint32_t count;

	if (!waitset || (!conditions_out && max) || timeout_ns < 0)
		return apus_fail_argument();
	if (!apus_dp_alive(waitset->fork_count))
		return APUS_ECLOSED;
	if (timeout_ns && apus_dp_worker_thread)
		return APUS_EDEADLK;
	if (timeout_ns)
		pthread_testcancel();
	/* Acquire: pairs with the release below. A wait that has collected the pending watches has cleared it before. */
	if (!timeout_ns && !apus_dp_target_is_pending(&waitset->target) &&
	    atomic_load_explicit(&waitset->is_quiet, memory_order_acquire))
		return APUS_ETIMEDOUT;
	apus_lock_take(&waitset->lock);
	if (waitset->waiting) {
		apus_lock_release(&waitset->lock);
		return APUS_EAGAIN;
	}
	waitset->waiting = true;
	/* Release, both: they pair with the acquire above. */
	atomic_store_explicit(&waitset->is_quiet, false, memory_order_release);
	count = wait_locked(waitset, conditions_out, max, timeout_ns);
	atomic_store_explicit(&waitset->is_quiet, !count && !waitset->fd_used,
			      memory_order_release);
	waitset->waiting = false;
	apus_lock_release(&waitset->lock);
	return count ? (int)count : APUS_ETIMEDOUT;
}

int apus_waitset_fd(struct apus_waitset *waitset)
{
	if (!waitset)
		return apus_fail_argument();
	if (!apus_dp_alive(waitset->fork_count))
		return APUS_ECLOSED;
	apus_lock_take(&waitset->lock);
	if (!waitset->fd_used)
		add_interest(waitset, 1);
	/* Waits have lowered the descriptor only to sleep. A thread that sleeps now still needs it. */
	if (!waitset->fd_used && !waitset->waiting)
		apus_dp_target_lower(&waitset->target);
	waitset->fd_used = true;
	if (apus_dp_target_is_pending(&waitset->target) || waitset->target.ready_first)
		apus_dp_target_raise(&waitset->target);
	apus_lock_release(&waitset->lock);
	return waitset->target.fd;
}
