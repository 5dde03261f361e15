/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An event queue (<apus/event_queue.h>). It has two *halves*, each with events and their values. Reception decodes
 * into one, and a take lends that one to the application and makes the other one the next to fill.
 *
 *     run.c    a run of a reader becomes events
 *     post.c   any change becomes events, or waits for room
 *     feed.c   what a take does: it reads the logs, empties the backlog and swaps the halves
 *     member.c readers join and leave
 *
 * A change that finds the half full waits in the *backlog*, with its payload in a slot of its reader. So the halves
 * stay small and warm, and what a reader can hold depends on its own limits only. A reader is full when it has
 * `quota` changes in the filling half and the backlog together.
 *
 * A QoS that needs instances keeps them. Its changes go through admission, and leave the history again at once.
 *
 * Anything that delivers to a queue is a *source*. A source with work for the next take is *pending*.
 * All calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_READER_QUEUE_H
#define APUS_DATAPLANE_READER_QUEUE_H

#include <apus/event_queue.h>
#include <apus/request.h>
#include <apus/status.h>

#include "dataplane/core/context.h"
#include "dataplane/core/slip.h"
#include "dataplane/reader/slot.h"
#include "wire/cdr/fixed.h"

/** The size of a half, which bounds the time that a take holds the worker lock. */
#define APUS_DP_HALF_EVENTS 1024
#define APUS_DP_HALF_BYTES  (256 * 1024)
/** A larger payload is not copied. It stays in its slot, and the value points into it. */
#define APUS_DP_EVENT_COPY_BYTES 2048

/** With only these steps a writer's changes need no instances. */
#define APUS_DP_STEPS_STATELESS                                                                  \
	(APUS_DP_STEP_KEY | APUS_DP_STEP_FILTER | APUS_DP_STEP_LIFESPAN | APUS_DP_STEP_CONVERT | \
	 APUS_DP_STEP_ADDRESSEE)

struct apus_dp_sample_run;
struct apus_dp_reception;

struct apus_dp_source {
	struct apus_event_queue *queue;
	void *user, *handle; /* for its events */
	/* Runs for a pending source, in a take or a wait. The events of the previous take may still be in use. */
	void (*feed)(struct apus_dp_source *source, struct apus_mono now);
	struct apus_dp_source *next, **link; /* no link: it is not pending */
};

/** A change, with the events that precede it. */
struct apus_dp_queued {
	struct apus_dp_queued *next;
	struct apus_dp_member *member;
	struct apus_dp_slot *slot; /* the sample, or else the key; NULL without either */
	struct apus_guid sender;   /* the matched writer */
	struct apus_sample_identity identity, related;
	struct apus_wall source_time;
	struct apus_mono received;
	struct apus_mono deadline; /* of a request; INT64_MAX: none */
	uint64_t lost;
	uint32_t kinds; /* a bit for each enum apus_event_kind */
};

/** The room for what an event points to beside its value. */
#define APUS_DP_DETAIL_BYTES 64
#define APUS_DP_NO_EVENT     UINT32_MAX

/** What the event of a request points to. */
struct apus_dp_request_detail {
	struct apus_request_id id;
	struct apus_mono deadline;
};

static_assert(sizeof(struct apus_dp_request_detail) <= APUS_DP_DETAIL_BYTES &&
	      sizeof(struct apus_request_result) <= APUS_DP_DETAIL_BYTES);

/** How the samples of a requester's or a replier's reader become events. Only `convert` must be set. */
struct apus_dp_service_events {
	/* True if a sample has to wait in the backlog for a moment. */
	bool (*is_early)(const struct apus_dp_queued *c);
	/* Returns the kind of a sample's event and fills in its detail, or returns APUS_DP_NO_EVENT. */
	uint32_t (*convert)(const struct apus_dp_queued *c, bool is_value, void *detail_out);
	/* Ends the member's own feed. */
	void (*feed)(struct apus_dp_member *m, struct apus_mono now);
};

/** A reader in a queue. What each sample needs comes first. */
struct apus_dp_member {
	struct apus_dp_source source;
	struct apus_wire_fixed fixed;
	uint32_t value_bytes;    /* of the type, rounded up */
	uint32_t copy_bytes_max; /* of a payload */
	uint32_t quota;
	uint32_t half_count; /* its changes in the filling half */
	struct apus_dp_member *next_in_half;
	const struct apus_codec *codecs[2]; /* of XCDR1 and XCDR2, or NULL */
	const struct apus_type *type;

	struct apus_dp_reader *reader;
	const struct apus_dp_service_events *service; /* NULL: an ordinary reader */
	uint32_t backlog_count;
	uint32_t holds; /* of the halves, on its slots and on `large` */
	struct apus_dp_free_list nodes;
	struct apus_dp_reader_state *unreported; /* see struct apus_dp_match_events */
	uint64_t
		lost_seen; /* of the reader's total, what has been assigned to a match or to `lost` */
	uint64_t lost;     /* of no single writer, and yet to be reported */
	/* For a value that no half can hold. It follows use if there is a budget. */
	uint8_t *large;
	size_t large_bytes;
	struct apus_budget *large_budget;
	bool has_left, has_warned;
	struct apus_dp_member *next_orphan;
	struct apus_shm_reserve memory;
};

/** A half holds a slot that a value points into. Without a slot, it holds the member's `large`. */
struct apus_dp_hold {
	struct apus_dp_member *member;
	struct apus_dp_slot *slot;
};

struct apus_dp_half {
	alignas(APUS_LINE_BYTES) struct apus_event events[APUS_DP_HALF_EVENTS];
	alignas(APUS_LINE_BYTES) uint8_t values[APUS_DP_HALF_BYTES];
	struct apus_dp_hold holds[APUS_DP_HALF_EVENTS];
};

struct apus_event_queue {
	struct apus_dp_worker *worker;
	struct apus_dp_half *filling, *lent;
	struct apus_event *next;        /* of the filling half */
	uint8_t *free;                  /* likewise */
	struct apus_dp_member *in_half; /* the members with a `half_count` */
	struct apus_dp_queued *backlog;
	struct apus_dp_source *pending;
	struct apus_udp *port; /* one of its plain UDP ports, or NULL; see worker/plain.h */
	uint32_t port_count;
	uint32_t hold_count, lent_hold_count;
	uint32_t fork_count;
	bool has_deadlines;         /* it has had a request with one */
	struct apus_mono tried_at;  /* the latest take; 0: the application waits */
	struct apus_mono polled_at; /* the worker's, at the end of that take */
	struct apus_dp_member
		*orphans; /* their readers have been deleted, and live on for the lent half */
	struct apus_dp_watched watched;
	struct apus_dp_slip slip;
	uint64_t record_count, slipped_count; /* read from logs: so far, and at the latest slip */
	bool is_behind;                       /* a log has had a whole run since then */
	struct apus_dp_queued **backlog_end;

	/* api/event_queue.c: the queue watches itself during a wait, and for good once it has a descriptor. */
	struct apus_dp_target target;
	struct apus_dp_watch watch;
	struct apus_dp_spin spin;
	int fd; /* the application's; negative: it has not asked */

	/* Under control's lock. */
	struct apus_participant *participant;
	struct apus_event_queue *next_of_participant;
	struct apus_condition *conditions;
	uint32_t source_count;
	_Atomic bool is_bound; /* to `worker` */
	bool is_destroyed;     /* it ends with its last source */
	struct apus_shm_reserve memory;
};

/* ---- sources -------------------------------------------------------------------------------- */

/** Tells the waiters that there may be events. */
static APUS_ALWAYS_INLINE void apus_dp_events_tell(struct apus_event_queue *q)
{
	apus_dp_watched_tell(&q->watched, APUS_STATUS_DATA_AVAILABLE);
}

/** Has the next take or wait call the source's `feed`. */
static inline void apus_dp_source_wake(struct apus_dp_source *source)
{
	if (!source->link)
		APUS_DLIST_PUSH(source->queue->pending, source, next, link);
	apus_dp_events_tell(source->queue);
}

static APUS_ALWAYS_INLINE uint32_t apus_dp_events_room(const struct apus_event_queue *q)
{
	return (uint32_t)(q->filling->events + APUS_DP_HALF_EVENTS - q->next);
}

static APUS_ALWAYS_INLINE size_t apus_dp_events_free_bytes(const struct apus_event_queue *q)
{
	return (size_t)(q->filling->values + APUS_DP_HALF_BYTES - q->free);
}

/** Values begin at multiples of this. */
static APUS_ALWAYS_INLINE size_t apus_dp_value_align(size_t bytes)
{
	return (bytes + 15) & ~(size_t)15;
}

/** Adds an event to the filling half, which has room. The caller completes it. */
static inline struct apus_event *apus_dp_source_append(struct apus_dp_source *source, uint32_t kind,
						       struct apus_mono now)
{
	struct apus_event *e = source->queue->next++;

	*e = (struct apus_event){.user = source->user,
				 .source = source->handle,
				 .source_time_ns = APUS_WALL_NONE.ns,
				 .reception_time_ns = now.ns,
				 .kind = kind};
	return e;
}

/** feed.c: drops the events of a source that have not been taken. */
void apus_dp_source_leave(struct apus_dp_source *source);

/* ---- what a reader calls -------------------------------------------------------------------- */

static APUS_ALWAYS_INLINE uint32_t apus_dp_member_count(const struct apus_dp_member *m)
{
	return m->half_count + m->backlog_count;
}

/** `count` changes have entered the filling half. */
static APUS_ALWAYS_INLINE void apus_dp_member_add(struct apus_dp_member *m, uint32_t count)
{
	if (!m->half_count)
		APUS_LIST_PUSH(m->source.queue->in_half, m, next_in_half);
	m->half_count += count;
}

static inline bool apus_dp_match_keeps_instances(const struct apus_dp_reader_state *s,
						 uint32_t steps)
{
	return steps & ~APUS_DP_STEPS_STATELESS || s->events.keeps_instances;
}

/** The match, or a loss of it, has to be reported before its next change. */
static inline void apus_dp_match_owes_report(struct apus_dp_member *m,
					     struct apus_dp_reader_state *s)
{
	if (!s->events.link)
		APUS_DLIST_PUSH(m->unreported, s, events.next, events.link);
	apus_dp_source_wake(&m->source);
}

/** Assigns the losses that a reader has counted since the last call to a match, or with NULL to none. */
static inline void apus_dp_member_note_losses(struct apus_dp_member *m,
					      struct apus_dp_reader_state *s)
{
	const uint64_t count = apus_dp_lost_total(&m->reader->inbox.counters) - m->lost_seen;

	if (!count || m->has_left)
		return;
	m->lost_seen += count;
	*(s ? &s->events.lost : &m->lost) += count;
	if (s)
		apus_dp_match_owes_report(m, s);
	else
		apus_dp_source_wake(&m->source);
}

/** run.c: stands in for apus_dp_reader_receive(). */
struct apus_dp_receipt apus_dp_member_receive(struct apus_dp_reader_state *s,
					      const struct apus_dp_sample_run *run,
					      struct apus_dp_reception *reception);

/* post.c */

/** True if the reader can accept no further change. */
bool apus_dp_member_is_full(const struct apus_dp_member *m);
/** Stands in for apus_dp_admit() where a match keeps no instances. */
enum apus_dp_admit_result apus_dp_member_admit(struct apus_dp_reader_state *s,
					       const struct apus_dp_arrival *a,
					       struct apus_mono now, struct apus_dp_admission *out);
/** Moves the entries of the reader's history into the queue, as far as there is memory. */
void apus_dp_member_pump(struct apus_dp_member *m, struct apus_mono now);
/** Reports the matches and losses that wait for that, unless the reader is full. */
void apus_dp_member_report(struct apus_dp_member *m, struct apus_mono now);
/** A match has begun or changed. */
void apus_dp_member_match(struct apus_dp_reader_state *s, bool is_new, struct apus_mono now);
/** A match has ended, and its losses are counted. */
void apus_dp_member_unmatch(struct apus_dp_reader_state *s, struct apus_mono now);
/** Moves changes from the backlog into the filling half. Only a take may call it, once, before it swaps. */
void apus_dp_events_refill(struct apus_event_queue *q);
typedef void apus_dp_untaken_fn(void *user, struct apus_sample_identity id,
				struct apus_wall source_time);
/** Visits the samples, disposes and unregisters of a reader that have not been taken, oldest first. */
void apus_dp_member_visit(const struct apus_dp_member *m, apus_dp_untaken_fn *visit, void *user);

/* ---- feed.c --------------------------------------------------------------------------------- */

/** Receives what the members' logs have, and what the pending sources have. Returns the time, or 0 if it has not
 *  needed the clock. */
struct apus_mono apus_dp_events_fetch(struct apus_event_queue *q);
/** Lets the writers of the logs get ahead if they are at full speed, and if that pays (core/slip.h). */
void apus_dp_events_slip(struct apus_event_queue *q);
void apus_dp_hold_release(const struct apus_dp_hold *hold);
/** Ends the holds of the lent half. */
void apus_dp_events_release_holds(struct apus_event_queue *q);
/** Lends the filling half, which has events, and returns their number. */
int apus_dp_events_swap(struct apus_event_queue *q);
/** Removes the expired requests from the `count` events of the lent half. Returns how many are left. */
int apus_dp_events_drop_expired(struct apus_event_queue *q, int count);
/** The application is about to sleep: the worker watches the members' logs again. */
void apus_dp_events_end_taking(struct apus_event_queue *q);

static APUS_ALWAYS_INLINE bool apus_dp_events_are_there(const struct apus_event_queue *q)
{
	return q->next != q->filling->events || q->backlog;
}

/* ---- member.c ------------------------------------------------------------------------------- */

struct apus_dp_member_config {
	void *user, *handle;
	uint32_t quota;
	uint32_t arena_bytes;             /* for what a value holds by pointer */
	struct apus_budget *arena_budget; /* not NULL: that follows use */
	const struct apus_dp_service_events *service;
};

/** Creates the empty halves. Needs no lock. Returns 0 or APUS_ENOMEM. */
int apus_dp_events_init(struct apus_event_queue *q, struct apus_dp_worker *worker);
void apus_dp_events_fini(struct apus_event_queue *q);
/** Needs no lock. Returns NULL without memory. */
struct apus_dp_member *apus_dp_member_create(struct apus_event_queue *q, struct apus_dp_reader *r,
					     const struct apus_dp_member_config *config);
void apus_dp_member_join(struct apus_dp_member *m, struct apus_mono now);
/** Drops the reader's events, before it leaves its worker. */
void apus_dp_member_leave(struct apus_dp_member *m);
/** Follows that. Returns true if the queue takes the reader over, because lent events point into its memory. */
bool apus_dp_member_retire(struct apus_dp_member *m);
/** Destroys the readers that the queue has taken over. The lent half has no holds. */
void apus_dp_events_free_orphans(struct apus_event_queue *q);

#endif
