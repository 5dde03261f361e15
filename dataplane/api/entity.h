/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the public handles of writers and readers point to: the data plane's object, and what a data call
 * needs beside it. Made and unmade by control's composition root; data calls (dataplane/api/) only use
 * what is here.
 */
#ifndef APUS_DATAPLANE_ENTITY_H
#define APUS_DATAPLANE_ENTITY_H

#include <apus/participant.h>
#include <apus/status.h>

#include "dataplane/reader/group.h"
#include "dataplane/reader/take/take.h"
#include "dataplane/worker/ending.h"
#include "dataplane/worker/sleeper.h"
#include "dataplane/worker/worker.h"
#include "dataplane/writer/writer.h"
#include "wire/cdr/in_place.h"

struct apus_ctl_endpoint;

/** Longest name of a filter class. */
#define APUS_CTL_CLASS_BYTES 255
struct apus_condition;

/** Arena of a sample that apus_write_cdr() checks. */
#define APUS_DP_ARENA_BYTES ((size_t)256 * 1024)

/**
 * The listening of one endpoint. A status goes to the endpoint's own callback, else to the participant's; so
 * there are two watches with disjoint masks, and one cursor serves both. Only endpoints that somebody listens to have
 * one.
 */
struct apus_dp_listening {
	struct apus_dp_watch own, inherited;
	struct apus_listener listener;                                /* its own; zero = none */
	void (*on_historical_data)(struct apus_reader *, void *user); /* part of `listener` */
	struct apus_observer seen;
	struct apus_dp_listening *next, **link; /* of the participant; under the listeners' lock */
	bool is_writer;
	union {
		struct apus_writer *writer;
		struct apus_reader *reader;
	};
};

/** Matches through shared memory that count as matched before they are in a snapshot
 *  (control/participant/shm/idle.c). Control writes all of it under its lock. */
struct apus_dp_idle_matches {
	_Atomic uint32_t count;    /* those that are in no snapshot */
	_Atomic uint32_t promised; /* those that have been idle, and still exist */
	bool is_allowed;
};

/** Adds the idle matches to the `matched` ones of the data plane. Any thread. */
static inline uint32_t apus_dp_with_idle(const struct apus_dp_idle_matches *idle, uint32_t matched)
{
	/* Relaxed, both: numbers to look at. `promised` covers a match on its way into a snapshot. */
	uint32_t promised = atomic_load_explicit(&idle->promised, memory_order_relaxed);

	matched += atomic_load_explicit(&idle->count, memory_order_relaxed);
	return matched > promised ? matched : promised;
}

/** What apus_loan_sequences() has lent. The buffer of that slot has the index of this record. */
struct apus_dp_lent_sequences {
	uint32_t slot; /* plus 1; 0: the record has never been used */
	struct apus_wire_holes holes;
};

struct apus_writer {
	struct apus_dp_writer *dp;
	struct apus_dp_worker *worker;
	void (*_Atomic before_write)(struct apus_writer *writer); /* see apus_dp_before_write() */
	struct apus_dp_write_ring *ring; /* NULL unless the worker does the sending */
	struct apus_wire_fixed fixed;    /* the type's layout, if that is fixed */
	uint32_t fork_count;             /* of its maker; see apus_dp_alive() */
	const struct apus_type *type;
	const struct apus_wire_keyplan *key_plan; /* shared */
	int64_t max_blocking_ns;
	uint32_t loan_max;
	uint32_t loan_count;      /* under the turn */
	uint8_t representation;   /* enum apus_representation */
	bool own_representations; /* its QoS names them; the rest of that is in its record */
	bool awaits_instance;     /* the last write found no free instance; under the turn */
	bool orders_by_source;    /* its QoS says so */
	bool is_feed;             /* see <apus/store.h> */
	bool has_opaque_keys;     /* it may know an instance only by its key hash */
	_Atomic bool autodispose; /* set under control's lock */
	bool deaf;                /* being deleted; under the listeners' lock */
	struct apus_participant *participant;
	struct apus_ctl_endpoint *endpoint;
	struct apus_dp_idle_matches idle;
	struct apus_publisher *publisher;    /* NULL: a group of its own */
	struct apus_writer *next, **link;    /* the participant's list */
	struct apus_dp_board board;          /* written under control's lock */
	struct apus_dp_listening *listening; /* NULL: nobody listens; under the listeners' lock */
	struct apus_condition *conditions;   /* under control's lock */
	const char *topic;                   /* of the graph, as long as `endpoint` */
	struct apus_ctl_received *received;  /* of a feed's reader, or NULL; under control's lock */
	struct apus_ctl_answers *answers;    /* NULL unless it has a stream; under control's lock */
	struct apus_dp_lent_sequences
		*lent;     /* loan_max, if its type has sequences; under the turn */
	uint32_t lent_idx; /* the record that was used last; under the turn */
	void (*_Atomic before_show)(struct apus_writer *writer); /* see apus_dp_writer_show() */
	uint64_t introduced;          /* so many matches know it; under control's lock */
	struct apus_wall latest_time; /* from the clock, with orders_by_source; under the turn */
	/* The newest sample that apus_writer_linger() has waited for, and since when; under the turn. */
	apus_seq linger_last;
	struct apus_mono linger_began;
	struct apus_lock fill_lock; /* of a write that fills its slot without the worker lock */
};

/** A decoded sample and its arena: what apus_write_cdr() needs of the worker's scratch. */
static inline size_t apus_dp_scratch_bytes(const struct apus_type *type)
{
	return ((type->size_bytes + 15) & ~(size_t)15) + APUS_DP_ARENA_BYTES;
}

struct apus_reader {
	struct apus_dp_reader *dp;
	struct apus_dp_worker *worker;
	struct apus_dp_member *member; /* NULL unless it is in an event queue */
	const struct apus_type *type;
	/* The arena of apus_take_next() and its like. A declared one lies directly after this struct. */
	uint8_t *values;
	struct apus_wire_fixed fixed;     /* see struct apus_dp_take */
	bool has_spare_arenas;            /* see value.c */
	uint32_t small_values;            /* likewise */
	struct apus_budget *value_budget; /* NULL unless the arena follows use */
	uint32_t value_bytes;
	uint32_t fork_count;
	uint64_t filter_generation; /* under control's lock */
	const char *filter_class;   /* a constant, or behind this struct */
	bool own_representations;   /* as in struct apus_writer */
	bool deaf;                  /* likewise */
	bool resumes;               /* see <apus/resume.h>; its filter is not announced */
	bool keeps_last_values;     /* its filter is not announced, so that it gets every sample */
	bool ignores_own;           /* it matches no writer of its participant */
	_Atomic bool is_unused;     /* see apus_dp_reader_turn() */
	struct apus_participant *participant;
	struct apus_ctl_endpoint *endpoint;
	struct apus_dp_idle_matches idle;
	struct apus_dp_watch first_use;     /* tells control when `is_unused` ends */
	struct apus_subscriber *subscriber; /* NULL: a group of its own */
	struct apus_reader *next, **link;
	struct apus_ctl_watch_list *watch;      /* NULL: it has none */
	struct apus_ctl_historical *historical; /* NULL: not asked for; under control's lock */
	struct apus_dp_addr group;  /* that its worker has joined for it; family 0: none */
	struct apus_dp_board board; /* as in struct apus_writer */
	struct apus_dp_listening *listening;
	struct apus_condition *conditions;
	const char *topic;
};

/** Copies a lent sample into `value_out` as apus_take_next() does. Returns 0 or its error. */
int apus_dp_decode_value(struct apus_reader *r, const struct apus_sample *s, void *value_out);
/** apus_take_next() or apus_read_next(), by way of a loan. */
int apus_dp_next_value(struct apus_reader *r, void *value_out, struct apus_sample_info *info_out,
		       const struct apus_select *select, bool take);
/** Frees the reader's arena if that follows use. */
void apus_dp_free_values(struct apus_reader *r);

/** A larger arena is freed when it has been too large for long. */
#define APUS_DP_LARGE_ARENA_BYTES (1 << 20)

/** A take of values. */
struct apus_dp_value_take {
	struct apus_dp_take take;
	struct apus_reader *reader;
};

/* value.c has the slow parts of such a call. */
bool apus_dp_extend_arena(struct apus_dp_take *take, uint32_t payload_bytes);
void apus_dp_free_spare_arenas(struct apus_reader *r);
void apus_dp_note_arena_use(struct apus_reader *r, uint32_t bytes);

/** How often this process image has been forked from one that used Apus; set by an atfork handler. */
extern uint32_t apus_dp_fork_count __attribute__((visibility("hidden")));

/** False in a child of the process that made the handle: there it is dead. */
static inline bool apus_dp_alive(uint32_t fork_count)
{
	return APUS_LIKELY(fork_count == apus_dp_fork_count);
}

/** Every call that writes a change begins with this, without the worker lock: the
 *  first one gives the writer's idle matches their route. */
static APUS_ALWAYS_INLINE void apus_dp_before_write(struct apus_writer *w)
{
	/* Acquire: pairs with the release in control/participant/shm/idle.c. */
	void (*prepare)(struct apus_writer *) =
		atomic_load_explicit(&w->before_write, memory_order_acquire);

	if (APUS_UNLIKELY(prepare != NULL))
		prepare(w);
}

/** True if that call has work to do. */
static APUS_ALWAYS_INLINE bool apus_dp_has_before_write(const struct apus_writer *w)
{
	/* Acquire: as above. */
	return atomic_load_explicit(&w->before_write, memory_order_acquire) != NULL;
}

/** Precedes a call that shows a writer's matches, without any lock. The first one has the readers of idle matches map
 *  their logs, because the application may write and crash as soon as it has seen them. */
static inline void apus_dp_writer_show(const struct apus_writer *w)
{
	/* Acquire: pairs with the release in control/participant/shm/idle.c. */
	void (*prepare)(struct apus_writer *) =
		atomic_load_explicit(&w->before_show, memory_order_acquire);

	if (APUS_UNLIKELY(prepare != NULL) && apus_dp_alive(w->fork_count))
		prepare((struct apus_writer *)w);
}

/** Begins a wait for the writer's acknowledgements or room, or for the control plane. */
static inline struct apus_dp_wait apus_dp_writer_wait(const struct apus_writer *w)
{
	return (struct apus_dp_wait){.worker = w->worker, .writer = w->dp};
}

/** Takes the lock of the writer's worker. */
static APUS_ALWAYS_INLINE void apus_dp_writer_turn(const struct apus_writer *w)
{
	apus_dp_worker_take_turn(w->worker);
}

/** True while the reader's shared-memory matches may stay idle. Any thread. */
static inline bool apus_dp_reader_is_unused(const struct apus_reader *r)
{
	/* Relaxed: control looks again after it has collected `first_use`. */
	return atomic_load_explicit(&r->is_unused, memory_order_relaxed);
}

/** The application uses the reader, so its matches may no longer be idle. Needs the worker lock. */
static APUS_ALWAYS_INLINE void apus_dp_reader_use(struct apus_reader *r)
{
	if (APUS_LIKELY(!apus_dp_reader_is_unused(r)))
		return;
	/* Relaxed: firing the watch publishes it. */
	atomic_store_explicit(&r->is_unused, false, memory_order_relaxed);
	apus_dp_watch_fire(&r->first_use);
	r->worker->config.reader_used(r->worker->config.control_user);
}

/** Precedes a call that shows a reader's state. Needs the worker lock. */
static APUS_ALWAYS_INLINE void apus_dp_reader_show(struct apus_reader *r)
{
	apus_dp_reader_fetch_left(r->dp);
	apus_dp_reader_use(r);
}

/** Takes the lock of the reader's worker, for a call that waits for samples or depends on the state
 *  of the matches. The first such call has the idle matches set up. */
static APUS_ALWAYS_INLINE void apus_dp_reader_turn(struct apus_reader *r)
{
	apus_dp_worker_take_data_turn(r->worker);
	apus_dp_reader_show(r);
	apus_dp_reader_find_noted(r->dp);
}

/** Reads the clock only if the time matters to an access. Under the worker lock. */
static inline struct apus_mono apus_dp_access_time(const struct apus_dp_reader *r)
{
	if (apus_dp_history_is_timed(&r->inbox.history) || r->room.any_refused ||
	    apus_dp_inbox_is_sweeping(&r->inbox) || r->inbox.peers.leased ||
	    r->inbox.late.waiting_count)
		return apus_quick_mono(&r->worker->clock);
	return r->inbox.history.instances.clock;
}

/** Keeps an event queue on its present worker. Returns true if that has been done before. Any thread. */
static inline bool apus_dp_events_bind(struct apus_event_queue *q)
{
	/* Relaxed, both: the thread rule of apus_event_queue_add() orders a change of the worker. */
	return atomic_load_explicit(&q->is_bound, memory_order_relaxed) ||
	       atomic_exchange_explicit(&q->is_bound, true, memory_order_relaxed);
}

/** api/event_queue.c: true if a take would return events. Needs the worker lock. */
bool apus_dp_events_are_ready(struct apus_event_queue *q);

/** api/status.c: take the worker lock, and finish the endpoint's work in slices, with the scan of its
 *  deadlines. Other threads get the lock between the slices. Both return the time that they reach. */
struct apus_mono apus_dp_writer_lock_current(struct apus_writer *writer);
struct apus_mono apus_dp_reader_lock_current(struct apus_reader *reader);
/** api/reader.c: a take or read of samples that satisfy `query` (NULL: all) besides. */
int apus_dp_access(struct apus_reader *r, struct apus_sample *samples_out, uint32_t max,
		   const struct apus_select *select, struct apus_dp_query *query, bool take);
/** A serialised change, for apus_dp_write_payload(). */
struct apus_dp_payload_write {
	const void *payload;
	uint32_t payload_bytes; /* 0: a dispose or unregister that only has a key hash */
	uint8_t kind;           /* enum apus_change */
	bool key_only;
	int64_t source_time_ns; /* INT64_MIN: now */
	const uint8_t *key;     /* the canonical key; NULL: it is taken from the payload */
	uint32_t key_bytes;
	const uint8_t *key_hash;           /* with `key`; NULL: the instance is sent without one */
	const struct apus_dp_marks *marks; /* NULL: none */
};

/** api/writer.c: writes a change without checking its payload. Blocks as apus_write() does. */
int apus_dp_write_payload(struct apus_writer *w, const struct apus_dp_payload_write *change);
/** api/writer.c: returns a slot for a loan, APUS_EAGAIN or APUS_ENOMEM. Needs the worker lock. */
int apus_dp_acquire_slot(struct apus_writer *w, uint32_t payload_bytes);
/** api/loan.c: completes the payload around a loaned sample. Returns its slot, which is no longer on
 *  loan, or an error; APUS_ENOTSUP if the sample must be copied. Needs the worker lock. */
int apus_dp_loan_finish(struct apus_writer *w, const void *sample, uint32_t *payload_bytes_out);
/** api/writer_wait.c: sends what a writer that is being deleted holds, and waits (worker/ending.h). Its readers' progress
 *  moves the deadline. Returns true if one of them loses samples. No lock held. */
bool apus_dp_end_writer(struct apus_writer *w, struct apus_mono *deadline);
/** api/writer_wait.c: precedes the deletion of a writer. Writers that end together pass the same time. No lock held. */
void apus_dp_begin_ending(struct apus_writer *w, struct apus_mono now);
/** api/writer_wait.c: true if a stored writer has samples that no store has acknowledged. No worker lock held. */
bool apus_dp_is_unstored(struct apus_writer *w);
/** api/writer_wait.c: for such a writer that has found no room by the deadline. Returns true if its readers' progress
 *  has moved the deadline into the future. No lock held. */
bool apus_dp_extend_linger(struct apus_writer *w, struct apus_mono began,
			   struct apus_mono *deadline);
/** api/writer_wait.c: the part of apus_writer_wait_matched() that waits for the count. No lock held. */
int apus_dp_wait_matched(struct apus_writer *writer, uint32_t count, struct apus_mono deadline);
/** api/writer_wait.c: returns APUS_EINVAL, with its sentence. */
APUS_COLD int apus_dp_fail_no_writer(void);

#endif
