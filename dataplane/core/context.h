/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state of a worker that its readers and writers share: the transport queue, the output buffer,
 * the timers and the tables of endpoints. dataplane/worker/ has the lock and the loop that call the
 * endpoints.
 */
#ifndef APUS_DATAPLANE_CORE_CONTEXT_H
#define APUS_DATAPLANE_CORE_CONTEXT_H

#include "base/atomics.h"
#include "base/budget.h"
#include "base/clock.h"
#include "base/lock_share.h"
#include "base/quick_clock.h"
#include "dataplane/core/alarm.h"
#include "dataplane/core/bells.h"
#include "dataplane/core/heard.h"
#include "dataplane/core/jitter.h"
#include "dataplane/io/transport.h"
#include "dataplane/core/journal.h"
#include "dataplane/core/noted.h"
#include "dataplane/core/out.h"
#include "dataplane/core/pack.h"
#include "dataplane/core/poller.h"
#include "dataplane/core/registry.h"
#include "dataplane/snapshot/snapshot.h"
#include "dataplane/core/spool.h"
#include "dataplane/core/watch.h"
#include "dataplane/core/wheel.h"

#include <pthread.h>

struct apus_dp_worker;
struct apus_dp_reader;
struct apus_dp_writer;
struct apus_dp_reader_state;
struct apus_dp_sleeper;
struct apus_dp_write_ring;
struct apus_udp;
struct apus_wire_tally;

/** A worker reads from so many peers in shared memory. Further peers use the network. */
#define APUS_DP_BITMAPS_MAX 4096

/** How a spawned worker waits. */
enum apus_dp_idle { APUS_DP_IDLE_POLL, APUS_DP_IDLE_PAUSE, APUS_DP_IDLE_BLOCK };

/** What can happen to what a worker receives; one counter each, readable at any time. */
struct apus_dp_worker_counters {
	struct apus_counter rx_malformed;   /* datagrams with a malformed part */
	struct apus_counter rx_not_rtps;    /* datagrams that are not RTPS */
	struct apus_counter rx_own;         /* our own datagrams, looped back */
	struct apus_counter rx_other_dest;  /* submessages for another participant */
	struct apus_counter rx_unmatched;   /* submessages from or to no endpoint we have matched */
	struct apus_counter rx_skipped;     /* submessages not understood */
	struct apus_counter rx_submessages; /* accepted submessages */
	struct apus_counter adoptions;      /* snapshots applied */
	struct apus_counter pulses;         /* assertions of liveliness passed on by control */
	struct apus_counter pulses_lost;    /* of these, those that found no room */
	struct apus_counter lock_revocations; /* each has interrupted the process's threads */
	struct apus_dp_jitter jitter;
};

/** Fixed parameters of a worker. */
struct apus_dp_worker_config {
	struct apus_dp_epoch *epoch; /* outlives the worker */
	struct apus_dp_queue *queue; /* owned by the worker from here on */
	struct apus_budget *budget;  /* of the participant; NULL: no limit */
	struct apus_prefix prefix;
	uint32_t endpoint_max;  /* readers and writers together */
	bool endpoints_grow;    /* apus_dp_worker_make_room() raises endpoint_max */
	uint32_t match_max;     /* matched writers of all its readers together */
	int64_t heartbeat_ns;   /* longest heartbeat period of its writers */
	int64_t demote_ns;      /* silence after which its writers demote a reader; 0: never */
	int64_t linger_ns;      /* how long exit() waits for acknowledgements */
	int64_t lease_ns;       /* the participant's; see worker/ending.c */
	bool linger_is_limit;   /* also for readers that make progress */
	int64_t spin_ns;        /* how long a wait may poll before it sleeps; see spin.h */
	bool keeps_for_demoted; /* KEEP_ALL writers drop nothing for such a reader */
	uint32_t
		fragment_bytes; /* larger payloads are sent in fragments of this size; multiple of 4 */
	uint32_t pace_bytes;    /* of a large best-effort sample in each 2 ms; 0: automatic */
	int64_t ack_delay_ns;            /* from a HEARTBEAT to its answer */
	bool coalesces;                  /* samples share datagrams under load; see pack.h */
	bool batches;                    /* its writers may send BURST submessages */
	bool wakes_readers;              /* its thread takes that over from writes; see bells.h */
	struct apus_dp_worker *backstop; /* the control thread's worker, or NULL */
	int64_t nack_group_delay_ns; /* a multicast repair serves the standard requests of this time */
	/* Readers of a group that ask for a sample, from which on it goes to the group; 0: never. */
	uint32_t nack_group_readers;
	uint32_t fixed_window_bytes; /* send.window_bytes; 0: windows adapt */
	bool has_fixed_groups;       /* multicast.fixed */
	/* What a reader was sent is not sent again on request within this time: the request and the answer to
	 * the one before have crossed (nackSuppressionDuration). */
	int64_t nack_suppression_ns;
	unsigned segment_flags; /* APUS_SHM_…, of the pools of its endpoints */
	bool lazy_memory;       /* output buffers are touched when they are used, not at creation */
	/** It sends and receives a few datagrams at a time: the buffers of one long burst would
	 *  stay resident for good, and discovery would save few system calls by it. */
	bool short_bursts;
	/** The application polls it. The thread that does so can earn the bias of the lock. A worker's own
	 *  thread would take that bias away all the time. */
	bool is_driven;
	/** Its callers pass the system's time. Tests that invent the time leave this unset. */
	bool has_real_time;
	/** Accept datagrams of our own participant: its other workers send them. */
	bool hear_own;
	/** Called, under the worker lock, once for a datagram that carried matched traffic; may be NULL. It tells
	 *  control that this participant knows us. bytes: of the datagram, 0 if they were credited to it or
	 *  another already. proved: its answer has validated its address. */
	void (*evidence)(void *user, const struct apus_prefix *source, uint32_t bytes, bool proved,
			 struct apus_mono now);
	/** What leaves must pass this; may be NULL. See apus_dp_out. */
	bool (*may_send)(void *user, const struct apus_prefix *dest, uint32_t bytes);
	/** Submessages of a participant must pass this with the address they come from; may be NULL. */
	bool (*may_hear)(void *user, const struct apus_prefix *source,
			 const struct apus_dp_addr *from);
	/** A matched writer says that it has written less than was received of it; may be NULL. */
	void (*regressed)(void *user, const struct apus_prefix *source, struct apus_mono now);
	/** Takes the TALLYs that come to this worker, for readers of other workers; may be NULL. */
	void (*tally)(void *user, const struct apus_guid *writer,
		      const struct apus_wire_tally *tally);
	/** Takes a NAT keep-alive, which a peer has sent from its own `port`; may be NULL. */
	void (*keepalive)(struct apus_dp_worker *worker, const struct apus_prefix *source,
			  uint16_t port, const struct apus_dp_addr *from);
	/** Takes the PROBEs between participants; may be NULL. */
	void (*probe)(void *user, const struct apus_dp_addr *from,
		      const struct apus_wire_probe *probe);
	/** A reader with idle matches is used for the first time; NULL without shared memory. */
	void (*reader_used)(void *user);
	/** DDS Security: returns the authentic part of a datagram in clear, or NULL. */
	const struct apus_dp_rx *(*unseal)(void *user, const struct apus_dp_rx *rx);
	void *unseal_user;
	void *control_user; /**< of these */
	bool has_bells;     /**< writers of other processes may wake it */
	int watch_fd; /**< ends a sleep when it becomes readable; its owner reads it. 0 or less: none */
	/** Called by the worker's thread between two polls while `listeners` has something pending; may be
	 *  NULL. */
	void (*listen)(void *user, struct apus_dp_worker *worker);
	void *listen_user;
};

/** An assertion of liveliness on its way from control to a worker. */
struct apus_dp_pulse {
	struct apus_prefix prefix;
	uint8_t liveliness; /* enum apus_liveliness */
	bool readers_only;  /* not for writers of the worker */
	struct apus_mono at;
};
#define APUS_DP_PULSES 64

/** The calls that go from an endpoint to a folder above its own. The worker fills the table. */
struct apus_dp_upcalls {
	/* From a reader to a writer of the same worker; writer/writer.h and order.h describe them. */
	void (*retry_local)(struct apus_dp_writer *writer, struct apus_mono now);
	bool (*has_backlog)(const struct apus_dp_writer *writer); /* retry_local may have work */
	void (*refilter)(struct apus_dp_writer *writer, const struct apus_dp_reader *reader);
	apus_seq (*passed_locally)(struct apus_dp_writer *writer,
				   const struct apus_dp_reader *reader);
	/* From the packing to the writers. */
	void (*close_journal)(struct apus_dp_worker *worker, struct apus_mono now);
};

struct apus_dp_worker {
	struct apus_dp_turn turn;
	/* What is read whenever the lock is taken or released: one cache line, with the start of `config`. */
	/* Readers with an acknowledgement to send at the end of the burst. */
	struct apus_dp_reader_state *ack_list;
	_Atomic int64_t sleep_until_ns;   /* of its thread; 0 = awake; W1 */
	_Atomic uint32_t pulse_head;      /* of `pulses`: consumer; under the worker lock */
	_Atomic uint32_t pulse_tail;      /* producer; under control's lock */
	struct apus_dp_sleeper *sleepers; /* worker/sleeper.h */
	struct apus_dp_poller poller;
	_Atomic int64_t late_ns; /* apus_dp_poller_late_ns(), for threads without the lock */
	bool is_armed; /* work from other threads and processes rings a doorbell; see apus_dp_worker_arm() */
	int event_fd; /* of a driven worker (worker/fd.c); -1 until the application asks for it */

	struct apus_dp_worker_config config;
	struct apus_dp_news news_readers, news_writers;
	struct apus_dp_reader
		*ask_first; /* readers whose filters a snapshot has just changed; by `ask_next` */

	struct apus_dp_wheel wheel;
	/* Of application threads that publish and take; under the worker lock. */
	alignas(APUS_LINE_BYTES) struct apus_quick_clock clock;
	struct apus_dp_pack pack;
	struct apus_dp_journal journal;
	struct apus_dp_paths *paths; /* flow/path.h */
	struct apus_dp_out out;
	struct apus_dp_worker_counters counters;
	struct apus_dp_heard heard;
	struct apus_dp_noted noted;
	int rx_burst; /* datagrams to take at once, by the size and work of the latest */

	/* A take has received for other readers. The next poll must report work, so that the application
	 * visits them. */
	bool has_untold_work;

	struct apus_dp_registry readers, writers; /* under the worker lock */
	const struct apus_dp_upcalls *upcalls;
	_Atomic bool has_group_news;   /* a reader's group mode has changed; control clears it */
	struct apus_dp_merger *merger; /* flow/mirror.h; NULL with one path */
	struct apus_dp_spool spool;

	/* Matched writers by GUID, chained through their states; several readers may match one writer. */
	struct apus_dp_reader_state **by_writer;
	/* The matches that a pulse renews, by participant and liveliness kind. It has as many buckets. */
	struct apus_dp_reader_state **by_pulse;
	uint32_t by_writer_mask;

	/* Matches of readers through shared memory; see reader/shm/ready.c. */
	uint32_t shm_index_count;
	struct apus_dp_shm_in *shm_polled;
	struct apus_dp_shm_in *shm_latest; /* that has had records last, or NULL */
	uint64_t shm_round;
	struct apus_dp_timer shm_timer;
	struct apus_dp_writer *stalled;         /* writer/stall.h */
	struct apus_dp_write_ring *write_rings; /* worker/write_ring.h */
	struct apus_udp *plain_ports;           /* worker/plain.h */
	struct apus_dp_target busy_rings;       /* the write rings that a poll visits */
	bool has_backlog; /* since the last poll, a take of a whole run has left samples behind */
	uint32_t other_matches; /* of its readers and writers, that are not through shared memory */
	bool has_shared;        /* some match has been */
	bool shm_busy;          /* something came there since the network was looked at */
	struct apus_mono net_looked; /* when the network was last looked at */
	int64_t empty_look_ns;       /* what such a look has taken that found nothing */

	/* Assertions of liveliness: control appends them, and the holder of the worker lock removes them. */
	struct apus_dp_pulse pulses[APUS_DP_PULSES];

	/* MANUAL_BY_PARTICIPANT writers of this worker: writer/status.c. */
	struct apus_mono manual_last;     /* the last assertion of any */
	struct apus_mono manual_base;     /* when all of them were booked last */
	int64_t manual_lease_ns;          /* shortest lease among them; 0 = there are none */
	struct apus_counter manual_count; /* assertions so far, for control */

	struct apus_dp_bells bells;
	struct apus_dp_alarms alarms;
	struct apus_dp_target listeners; /* watches of the listeners this worker calls */
	_Atomic int64_t
		listened_ns; /* when its thread last went to call them; for worker/backstop.c */
	bool listen_missed; /* it could not call them, and will be woken when it can; its thread's */

	/* What a call decodes on the way, e.g. apus_write_cdr() to check it. Under the worker lock. */
	void *scratch;
	size_t scratch_bytes;

	struct apus_lock_share share; /* of the threads that write */
	/* The poller's thread while it drains the write rings, or 0. Each queued write reads this line. */
	_Atomic uint32_t ring_watcher APUS_CACHE_ALIGNED;
	struct apus_dp_worker *exit_next; /* worker/exit.c, under the lock of its list */
	bool is_exiting;                  /* likewise */

	/* worker/sleeper.c. Control uses the first two without the lock. */
	_Atomic uint64_t changes;
	_Atomic bool has_sleepers;
	bool is_ending;
	struct apus_mono announce_due; /* the control thread's; 0: it owes the sleepers nothing */

	/* Sleeping (idle = block). */
	int wake_fd;          /* eventfd; never given to a peer */
	int bells_fd;         /* shm/bell.h; negative without has_bells */
	int timer_fd;         /* wakes a waiter that has the descriptor or stands in; or negative */
	int64_t timer_due_ns; /* what it is armed for; INT64_MAX: nothing */
	/* worker/sleep.c; under the worker lock. The two sets are negative until the thread first sleeps. */
	int inputs_fd;           /* epoll set of the queue and the doorbells */
	int gate_fd;             /* epoll set of inputs_fd, which the worker thread sleeps on */
	int stand_in_fd;         /* eventfd of the thread that receives meanwhile; negative: none */
	bool is_muted;           /* see apus_dp_worker_mute() */
	bool is_amid_sample;     /* the latest data from a socket was a fragment, not the last */
	bool allows_stand_in;    /* constant once the thread runs */
	_Atomic uint32_t guests; /* see apus_dp_worker_retain() */
	_Atomic bool stop;
	pthread_t thread;       /* also of the control thread, while that runs */
	enum apus_dp_idle idle; /* of that thread */
	bool spawned;

	/* The ready bitmaps that have matches. Each has pages of its own, so after a sleep a list of them
	 * would wait for a cache miss per peer. */
	struct {
		struct apus_shm_ready *shared;
		struct apus_dp_shm_bitmap *bitmap;
	} shm_index[APUS_DP_BITMAPS_MAX];
};

/** Applies an event of the calling thread to the worker's poller. Under the worker lock. */
static APUS_ALWAYS_INLINE void apus_dp_worker_note(struct apus_dp_worker *worker,
						   enum apus_dp_poller_event event,
						   struct apus_mono now)
{
	worker->poller = apus_dp_poller_after(worker->poller, event,
					      apus_biased_lock_holder(&worker->turn.lock), now);
	/* Relaxed: pairs with apus_dp_worker_late_ns(). */
	atomic_store_explicit(&worker->late_ns, apus_dp_poller_late_ns(&worker->poller),
			      memory_order_relaxed);
}

/** When the worker's next poll is late; any thread. */
static inline int64_t apus_dp_worker_late_ns(const struct apus_dp_worker *worker)
{
	/* Relaxed: pairs with apus_dp_worker_note(). A stale value moves one poll. */
	return atomic_load_explicit(&worker->late_ns, memory_order_relaxed);
}

/** The list that has the readers' matches with a writer, among others. */
static inline struct apus_dp_reader_state **
apus_dp_writer_bucket(const struct apus_dp_worker *worker, const struct apus_guid *writer)
{
	return &worker->by_writer[apus_guid_hash(writer) & worker->by_writer_mask];
}

/** The list that has the matches which a participant's pulse of one liveliness kind renews, among others. */
static inline struct apus_dp_reader_state **
apus_dp_pulse_bucket(const struct apus_dp_worker *worker, const struct apus_prefix *prefix,
		     uint8_t liveliness)
{
	const struct apus_guid key = apus_guid_make(prefix, (struct apus_eid){liveliness});

	return &worker->by_pulse[apus_guid_hash(&key) & worker->by_writer_mask];
}

/** Makes the scratch memory at least so large; what was in it is gone. Under the worker lock, when an endpoint is made.
 *  Returns 0 or APUS_ENOMEM (it stays as it was). */
int apus_dp_worker_reserve_scratch(struct apus_dp_worker *worker, size_t bytes);
/** True on a spawned worker's thread: a callback there must not wait for that thread. */
extern thread_local bool apus_dp_worker_thread;

/** Makes the threads in apus_dp_wait() test their conditions again, once the lock is released. */
static inline void apus_dp_worker_notify(struct apus_dp_worker *worker)
{
	/* Z3: seq_cst, pairs with Z2 in worker/sleeper.c. */
	atomic_fetch_add(&worker->changes, 1);
}

/** Closes the gate (worker/sleep.c) while there is a stand-in or `is_muted`, and else opens it. */
void apus_dp_worker_set_gate(struct apus_dp_worker *worker, bool is_muted);
/** The caller will hold the worker lock for long. Until it releases the lock, input does not wake the
 *  worker thread, which would only spin. */
void apus_dp_worker_mute(struct apus_dp_worker *worker);
/** Ends a sleep; any thread. */
void apus_dp_worker_wake(struct apus_dp_worker *worker);
/** Extends the tables of endpoints if they are full and may grow; under the worker lock. Without memory
 *  the worker stays full. */
void apus_dp_worker_make_room(struct apus_dp_worker *worker);
/** True if it has endpoint_max endpoints; under the worker lock. */
bool apus_dp_worker_is_full(const struct apus_dp_worker *worker);

/** Finds a reader by entity id. Returns NULL if the reader is not this worker's. */
static inline struct apus_dp_reader *apus_dp_worker_reader(const struct apus_dp_worker *worker,
							   struct apus_eid eid)
{
	return apus_dp_registry_find(&worker->readers, eid);
}

/** The same for a writer. */
static inline struct apus_dp_writer *apus_dp_worker_writer(const struct apus_dp_worker *worker,
							   struct apus_eid eid)
{
	return apus_dp_registry_find(&worker->writers, eid);
}

/** Most datagrams taken from the queue at once. */
#define APUS_DP_RX_BURST 64

/** The time for samples that have just been found. A poll reads `now` before it looks, and its thread may
 *  be interrupted in between, so a sample can be younger than `now`. */
static inline struct apus_mono apus_dp_found_at(struct apus_dp_worker *worker, struct apus_mono now)
{
	const struct apus_mono read =
		worker->config.has_real_time ? apus_quick_mono(&worker->clock) : now;

	return apus_mono_before(now, read) ? read : now;
}

#endif
