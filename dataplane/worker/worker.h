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

#include "dataplane/core/context.h"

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

/** Removes an endpoint; under the turn. */
void apus_dp_worker_remove_reader(struct apus_dp_worker *worker, struct apus_dp_reader *reader);
void apus_dp_worker_remove_writer(struct apus_dp_worker *worker, struct apus_dp_writer *writer);
/** Removes a dormant endpoint's record, and the endpoint if that is awake. */
void apus_dp_dormant_remove(struct apus_dp_dormant *dormant);

/** Interprets a burst of datagrams, and gives them back. */
void apus_dp_worker_interpret(struct apus_dp_worker *worker, const struct apus_dp_rx *rx, int n,
			      struct apus_mono now);
/** Interprets one datagram as if it had been received; under the turn. For tests and fuzzers, too. */
void apus_dp_worker_datagram(struct apus_dp_worker *worker, const uint8_t *bytes, size_t length,
			     const struct apus_dp_addr *from, struct apus_mono now);

#endif
