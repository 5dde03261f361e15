/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A worker: one poll context. It owns a transport queue, a timer wheel and the readers and writers
 * assigned to it with all their mutable state.
 *
 * Whoever holds the *turn* runs the worker: its own thread (spawned), the application in
 * apus_worker_poll() (driven), or any thread inside a public data call. The turn word is taken by one
 * compare-exchange and records the epoch its holder saw (dataplane/snapshot/snapshot.h). Everything in this
 * directory that says "under the turn" means this word.
 *
 * Taking the turn is also where new snapshots are adopted: if the epoch moved since the last turn, each
 * endpoint whose published snapshot changed brings its per-match state in line before anything else runs.
 * Between two turns an endpoint therefore keeps plain pointers into its adopted snapshot (filters), and
 * does not follow them before it knows that the snapshot is still the published one.
 *
 * A spawned worker gives way between two bursts when others wait, so a caller waits for one burst at most.
 */
#ifndef APUS_DATAPLANE_WORKER_H
#define APUS_DATAPLANE_WORKER_H

#include "base/atomics.h"
#include "base/clock.h"
#include "base/quick_clock.h"
#include "dataplane/core/alarm.h"
#include "dataplane/core/heard.h"
#include "dataplane/io/transport.h"
#include "dataplane/core/out.h"
#include "dataplane/snapshot/snapshot.h"
#include "dataplane/core/watch.h"
#include "dataplane/core/wheel.h"

#include <pthread.h>

struct apus_dp_worker;
struct apus_dp_reader;
struct apus_dp_writer;
struct apus_dp_reader_state;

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
	struct apus_counter adoptions;      /* snapshots adopted */
	struct apus_counter pulses;         /* assertions of liveliness passed on by control */
	struct apus_counter pulses_lost;    /* of these, those that found no room */
};

/** Fixed parameters of a worker. */
struct apus_dp_worker_config {
	struct apus_dp_epoch *epoch; /* outlives the worker */
	struct apus_dp_queue *queue; /* owned by the worker from here on */
	struct apus_prefix prefix;
	uint32_t endpoint_max;   /* readers and writers together */
	uint32_t match_max;      /* matched writers of all its readers together */
	int64_t heartbeat_ns;    /* longest heartbeat period of its writers */
	int64_t demote_ns;       /* silence after which its writers demote a reader; 0: never */
	uint32_t fragment_bytes; /* payloads above it are cut into pieces of it; multiple of 4 */
	uint32_t pace_bytes;     /* of a large sample at a time where nobody can ask for it again */
	int64_t ack_delay_ns;    /* from a HEARTBEAT to its answer */
	/* From a request for samples to its answer (nackResponseDelay of RTPS 2.5 §8.4.7.1), and the same, if it
	 * is longer, for readers that are sent to in a group. */
	int64_t nack_delay_ns, nack_group_delay_ns;
	/* Readers of a group that ask for a sample meanwhile, from which on it goes to the group; 0: never. */
	uint32_t nack_group_readers;
	/* What a reader was sent is not sent again on request within this time: the request and the answer to
	 * the one before have crossed (nackSuppressionDuration). */
	int64_t nack_suppression_ns;
	unsigned segment_flags; /* APUS_SHM_…, of the pools of its endpoints */
	bool lazy_memory;       /* output buffers are touched when they are used, not at creation */
	/** It sends and receives a few datagrams at a time: the buffers of one long burst would
	 *  stay resident for good, and discovery would save few system calls by it. */
	bool short_bursts;
	/** Somebody polls it in a loop, unless it has a descriptor: what comes next is found sooner by a second look at
	 *  the queue than by all that is around a poll. Only for readers: nobody waits for an acknowledgement so. */
	bool looks_twice;
	/** Accept datagrams of our own participant: its other workers send them. */
	bool hear_own;
	/** Called, under the turn, once for a datagram that carried matched traffic; may be NULL. It tells
	 *  control that this participant knows us. bytes: of the datagram, 0 if they were credited to it or
	 *  another already. proved: it has answered what only its address was sent. */
	void (*evidence)(void *user, const struct apus_prefix *source, uint32_t bytes, bool proved,
			 struct apus_mono now);
	/** What leaves must pass this; may be NULL. See apus_dp_out. */
	bool (*may_send)(void *user, const struct apus_prefix *dest, uint32_t bytes);
	/** Submessages of a participant must pass this with the address they come from; may be NULL. */
	bool (*may_hear)(void *user, const struct apus_prefix *source,
			 const struct apus_dp_addr *from);
	/** A matched writer says that it has written less than was received of it; may be NULL. */
	void (*regressed)(void *user, const struct apus_prefix *source, struct apus_mono now);
	void *control_user; /**< of these */
	bool has_bells;     /**< writers of other processes may wake it */
	int watch_fd; /**< ends a sleep when it becomes readable; its owner reads it. 0 or less: none */
	/** Called by the worker's thread between two turns while `listeners` has something pending; may be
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

/** A fragment, and where its sample is put together. */
struct apus_dp_guess {
	struct apus_dp_reader *reader; /* NULL: none */
	struct apus_dp_reader_state *state;
	apus_seq seq;
	uint32_t assembly_idx;
	uint32_t fragment_idx;
	uint32_t head_bytes; /* of its datagram, in front of the payload */
};

/**
 * The fragment that probably comes next is the one behind the latest. While it does, the kernel copies its payload to
 * where the sample is put together (struct apus_dp_rx_place). A wrong guess costs a copy more, so guessing pauses after
 * one, the longer the more were wrong in a row. Under the turn.
 */
struct apus_dp_expected {
	struct apus_dp_guess next;
	uint32_t wrong, pausing; /* guesses in a row; datagrams to let pass */
	/* The datagram under interpretation: where it begins; if its payload lies at `placed` instead of `payload`,
	 * what was guessed, and whether it was right. */
	const uint8_t *datagram, *payload;
	const uint8_t *placed; /* NULL: nowhere else */
	struct apus_dp_guess current;
	bool right;
};

/** Records of endpoints that are not awake, sorted by entity id. */
struct apus_dp_dormant_list {
	struct apus_dp_dormant **at;
	uint32_t count;
};

/** The dormant endpoints of a worker (dormant.h); under the turn. */
struct apus_dp_dormants {
	uint32_t chained_count;                   /* matches in by_writer */
	struct apus_dp_dormant_match **by_writer; /* those of readers, as the worker's table */
	struct apus_dp_dormant_list lists[2];     /* [is_writer] */
};

struct apus_dp_worker {
	struct apus_dp_turn turn;
	/* What each turn looks at when it begins and ends: one line, with the start of `config`. */
	uint64_t adopted_epoch; /* under the turn */
	/* Readers with an acknowledgement to send at the end of the burst. */
	struct apus_dp_reader_state *ack_list;
	_Atomic int64_t sleep_until_ns; /* of its thread; 0 = awake; W1 */
	_Atomic uint32_t pulse_head;    /* of `pulses`: consumer; under the turn */
	_Atomic uint32_t pulse_tail;    /* producer; under control's lock */
	/* Driven, once somebody has asked for a descriptor (worker/fd.c); under the turn. -1: nobody has. */
	int event_fd, timer_fd;

	struct apus_dp_worker_config config;
	struct apus_dp_news news_readers, news_writers;
	struct apus_dp_reader
		*ask_first; /* while a turn adopts: by `ask_next`, whose filters have changed */

	struct apus_dp_wheel wheel;
	/* Of application threads that publish and take; under the turn. */
	_Alignas(APUS_LINE_BYTES) struct apus_quick_clock clock;
	struct apus_dp_out out;
	struct apus_dp_worker_counters counters;
	struct apus_dp_heard heard;
	int rx_burst; /* datagrams taken at once next time, after how large the latest were; 0: not known */

	/* A take has received for other readers: who visits those when a poll finds work must
	 * hear. */
	bool has_untold_work;
	bool has_spent; /* a take has left giving this one back to who receives next */
	struct apus_dp_rx spent;
	struct apus_dp_expected expected;

	/* Endpoints sorted by entity id, under the turn. */
	struct apus_dp_reader **readers;
	struct apus_dp_writer **writers;
	uint32_t reader_count, writer_count;

	/* Matched writers by GUID, chained through their states; several readers may match one writer. */
	struct apus_dp_reader_state **by_writer;
	uint32_t by_writer_mask;
	struct apus_dp_dormants dormant;

	/* Matches of readers through shared memory. */
	struct apus_dp_reader_state *shm_first;
	uint32_t other_matches; /* of its readers and writers, that are not through shared memory */
	bool has_shared;        /* some match has been */
	bool shm_busy;          /* something came there since the network was looked at */
	bool shm_dozing;        /* their writers have been asked to wake this worker */
	struct apus_mono net_looked; /* when the network was last looked at */

	/* Assertions of liveliness: control appends, whoever takes the turn takes out. */
	struct apus_dp_pulse pulses[APUS_DP_PULSES];

	/* MANUAL_BY_PARTICIPANT writers of this worker: writer/status.c. */
	struct apus_mono manual_last;  /* the last assertion of any */
	struct apus_mono manual_base;  /* when all of them were booked last */
	int64_t manual_lease_ns;       /* shortest lease among them; 0 = there are none */
	_Atomic uint64_t manual_count; /* assertions so far, for control */

	struct apus_dp_alarms alarms;
	struct apus_dp_target listeners; /* watches of the listeners this worker calls */
	bool listen_missed; /* it could not call them, and will be woken when it can; its thread's */

	/* What a call decodes on the way, e.g. apus_write_cdr() to check it. The turn's. */
	void *scratch;
	size_t scratch_bytes;

	/* Sleeping (idle = block). */
	int wake_fd;          /* eventfd; never given to a peer */
	int bells_fd;         /* shm/bell.h; negative without has_bells */
	int64_t timer_due_ns; /* driven: what timer_fd is armed for; INT64_MAX: nothing */
	_Atomic bool stop;
	pthread_t thread;
	enum apus_dp_idle idle; /* of that thread */
	bool spawned;
};

/** Makes the scratch memory at least so large; what was in it is gone. Under the turn, when an endpoint is made.
 *  Returns 0 or APUS_ENOMEM (it stays as it was). */
int apus_dp_worker_reserve_scratch(struct apus_dp_worker *worker, size_t bytes);
/** True on a spawned worker's thread: a callback there must not wait for that thread. */
extern _Thread_local bool apus_dp_worker_thread;

/** True for a participant of this implementation: GUID prefixes begin with the vendor's number. What depends
 *  on it is efficiency only, never correctness. */
static inline bool apus_dp_prefix_is_apus(const struct apus_prefix *prefix)
{
	return prefix->bytes[0] == 0x01 && prefix->bytes[1] == 0xee;
}

/** True if a KEEP_LAST writer of ours has no more than its last `depth` numbers, whatever it has
 *  written: all are samples, and of one instance. Then each DATA tells what is gone. */
static inline bool apus_dp_keeps_last_numbers(struct apus_eid writer, bool has_publisher)
{
	return (writer.value & 0xff) == APUS_EID_WRITER_KEYLESS && !has_publisher;
}

/** True for a participant whose readers ask late for what they lack of an answer. Interop: Cyclone DDS 0.10.2
 *  waits 100 ms (NackDelay), unless the writer is of its own kind. */
static inline bool apus_dp_prefix_asks_late(const struct apus_prefix *prefix)
{
	return prefix->bytes[0] == 0x01 && prefix->bytes[1] == 0x10;
}

/** Creates a worker. Returns 0 or APUS_ENOMEM, APUS_EIO. The queue is taken over on success only. */
int apus_dp_worker_create(const struct apus_dp_worker_config *config,
			  struct apus_dp_worker **worker_out);
/** Frees a stopped worker that has no endpoints left; closes its queue. NULL is allowed. */
void apus_dp_worker_destroy(struct apus_dp_worker *worker);

/** Starts the thread. core < 0: any; priority > 0: SCHED_FIFO (APUS_EPERM if refused, nothing started). */
int apus_dp_worker_spawn(struct apus_dp_worker *worker, enum apus_dp_idle idle, int core,
			 int priority);
/** Ends the thread and joins it; a worker without a thread is allowed. */
void apus_dp_worker_stop(struct apus_dp_worker *worker);

/** The rare halves of the three calls below, which every sample pays for several times. */
void apus_dp_worker_catch_up(struct apus_dp_worker *worker, uint64_t epoch);
void apus_dp_worker_await_turn(struct apus_dp_worker *worker);
void apus_dp_worker_end_busy_turn(struct apus_dp_worker *worker);

/** Takes the turn if it is free; then adopts what was published. */
static APUS_ALWAYS_INLINE bool apus_dp_worker_try_turn(struct apus_dp_worker *worker)
{
	const struct apus_dp_epoch *domain = worker->config.epoch;
	/* T1: acquire, pairs with S2; an older value would only delay a reclaim. */
	uint64_t epoch = atomic_load_explicit(&domain->current, memory_order_acquire);
	uint64_t free_word = 0;

	/* A look before the exchange keeps waiting threads from taking the line away from the
	 * holder. Relaxed: the exchange below decides. */
	if (APUS_UNLIKELY(atomic_load_explicit(&worker->turn.word, memory_order_relaxed) != 0))
		return false;
	/* T2: seq_cst, pairs with S3; also acquires what the previous holder released. */
	if (APUS_UNLIKELY(!atomic_compare_exchange_strong(&worker->turn.word, &free_word, epoch)))
		return false;
	/* T3 for all ports at once: seq_cst, pairs with S2, and after T2. What T1 read does not do:
	 * control may have published and, before T2, found the word free and reclaimed what we
	 * adopted last. */
	epoch = atomic_load(&domain->current);
	/* Relaxed: whether there are pulses; who takes them out acquires (P2). */
	if (APUS_UNLIKELY(epoch != worker->adopted_epoch ||
			  atomic_load_explicit(&worker->pulse_tail, memory_order_relaxed) !=
				  atomic_load_explicit(&worker->pulse_head, memory_order_relaxed)))
		apus_dp_worker_catch_up(worker, epoch);
	return true;
}

/** Takes the turn, asking the holder to give way. Never call it while holding any turn. */
static APUS_ALWAYS_INLINE void apus_dp_worker_take_turn(struct apus_dp_worker *worker)
{
	if (!apus_dp_worker_try_turn(worker))
		apus_dp_worker_await_turn(worker);
}

/** Gives the turn up, and nothing else. */
static inline void apus_dp_worker_release_turn(struct apus_dp_worker *worker)
{
	/* Release: what this holder did to the worker's state is visible to the next, which
	 * acquires it at T2. */
	atomic_store_explicit(&worker->turn.word, 0, memory_order_release);
}

/** Sends what was gathered, and gives the turn up. Wakes the worker's thread if a timer is due earlier
 *  than it meant to sleep. */
static APUS_ALWAYS_INLINE void apus_dp_worker_end_turn(struct apus_dp_worker *worker)
{
	/* Seq_cst: W2, pairs with W1 (worker.c). Relaxed: a hint that somebody wants the turn. */
	if (APUS_UNLIKELY(atomic_load(&worker->sleep_until_ns) ||
			  atomic_load_explicit(&worker->turn.waiters, memory_order_relaxed) ||
			  worker->ack_list || worker->out.open || worker->out.count ||
			  worker->event_fd >= 0))
		apus_dp_worker_end_busy_turn(worker);
	else
		apus_dp_worker_release_turn(worker);
}

/** Queued acknowledgements and gathered datagrams leave; part of ending a turn, for loops that keep it. */
void apus_dp_worker_finish(struct apus_dp_worker *worker, struct apus_mono now);
/** Gives the turn up and sleeps until a datagram, a timer, until_ns (monotonic) or apus_dp_worker_wake(). */
int apus_dp_worker_sleep(struct apus_dp_worker *worker, int64_t until_ns);
/** Ends a sleep; any thread. */
void apus_dp_worker_wake(struct apus_dp_worker *worker);

/** worker/fd.c, all under the turn: a descriptor that is readable while a driven worker should be polled; made when
 *  first asked for. Or APUS_EIO. */
int apus_dp_worker_fd(struct apus_dp_worker *worker);
/** The turn ends: its timers count, and writers in shared memory are to ring. */
void apus_dp_worker_fd_arm(struct apus_dp_worker *worker);
/** A poll found nothing to do: what raised the descriptor is over, but for what is pending for listeners, which the
 *  caller looks at next. */
void apus_dp_worker_fd_lower(struct apus_dp_worker *worker, struct apus_mono now);

/** One bounded poll under the turn: a burst received, timers, acknowledgements, output. Returns the amount
 *  of work. */
int apus_dp_worker_poll(struct apus_dp_worker *worker, struct apus_mono now);

/** Control has heard that a participant asserted its writers of one liveliness kind: passed on under the turn if
 *  it is free, else by whoever takes it next. Under control's lock. */
void apus_dp_worker_post_pulse(struct apus_dp_worker *worker, const struct apus_dp_pulse *pulse);
/** Applies one; under the turn. */
void apus_dp_worker_apply_pulse(struct apus_dp_worker *worker, const struct apus_dp_pulse *pulse);

/** Adopts what was published since the turn was taken. */
void apus_dp_worker_adopt(struct apus_dp_worker *worker);
/** True if it has endpoint_max endpoints, awake or dormant; under the turn. */
bool apus_dp_worker_is_full(const struct apus_dp_worker *worker);
/** Registers an endpoint; under the turn. APUS_ELIMIT if endpoint_max is reached. */
int apus_dp_worker_add_reader(struct apus_dp_worker *worker, struct apus_dp_reader *reader);
int apus_dp_worker_add_writer(struct apus_dp_worker *worker, struct apus_dp_writer *writer);
/** Removes one; under the turn. */
void apus_dp_worker_remove_reader(struct apus_dp_worker *worker, struct apus_dp_reader *reader);
void apus_dp_worker_remove_writer(struct apus_dp_worker *worker, struct apus_dp_writer *writer);
/** Finds an endpoint by entity id; NULL if it is not this worker's, or dormant. */
struct apus_dp_reader *apus_dp_worker_reader(struct apus_dp_worker *worker, struct apus_eid eid);
struct apus_dp_writer *apus_dp_worker_writer(struct apus_dp_worker *worker, struct apus_eid eid);

/** Most datagrams taken from the queue at once. */
#define APUS_DP_RX_BURST 64

/** Takes datagrams from the queue and returns how many; under the turn. */
static inline int apus_dp_worker_take_burst(struct apus_dp_worker *w, struct apus_mono now,
					    struct apus_dp_rx rx_out[APUS_DP_RX_BURST])
{
	if (w->has_spent)
		apus_dp_queue_release(w->config.queue, &w->spent, 1);
	w->has_spent = false;
	w->config.queue->now = now;
	return apus_dp_queue_rx(w->config.queue, w->rx_burst ? w->rx_burst : APUS_DP_RX_BURST,
				rx_out);
}

/** Interprets them, and gives them back. */
void apus_dp_worker_interpret(struct apus_dp_worker *worker, const struct apus_dp_rx *rx, int n,
			      struct apus_mono now);
/** Interprets one datagram as if it had been received; under the turn. For tests and fuzzers, too. */
void apus_dp_worker_datagram(struct apus_dp_worker *worker, const uint8_t *bytes, size_t length,
			     const struct apus_dp_addr *from, struct apus_mono now);

#endif
