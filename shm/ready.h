/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How a worker learns which of its logs have records, without reading the quiet ones.
 *
 * A reader that stops polling a log *arms* its seat, fences, and reads the log once more. The writer
 * appends, fences, and disarms the armed seats. For each of them it sets a bit in the *ready bitmap* that
 * it shares with the reader's worker. If that worker sleeps, the writer also rings its doorbell (bell.h).
 * Each peer has its own bitmap, so a peer can hide only its own records.
 *
 * The writer skips its fence while all the record's readers say that they *poll*. A reader that arms
 * from that state can miss a record that is still in the writer's store buffer. It must therefore
 * read the log again a little later.
 */
#ifndef APUS_SHM_READY_H
#define APUS_SHM_READY_H

#include "shm/log.h"

/** The values of apus_shm_seat.attention. A seat must not begin with APUS_SHM_POLLS. */
enum { APUS_SHM_POLLS, APUS_SHM_AWAKE, APUS_SHM_ARMED };

#define APUS_SHM_READY_WORDS 63
#define APUS_SHM_READY_BITS  (64 * APUS_SHM_READY_WORDS)
#define APUS_SHM_ASLEEP      (UINT64_C(1) << APUS_SHM_READY_WORDS)

/** Writers set bits, and the worker clears them. */
struct apus_shm_ready {
	apus_shm_word summary; /* a bit for each word, and APUS_SHM_ASLEEP */
	apus_shm_word words[APUS_SHM_READY_WORDS];
};

/* --- the writer ------------------------------------------------------------------------------ */

/** True if all readers of the log poll. No branch depends on a mask. */
static inline bool apus_shm_log_all_poll(const struct apus_shm_log *log)
{
	apus_shm_word *const *seat = log->attention;
	uint64_t any = 0;

	for (uint32_t left = log->plane_count; left > 0; left--, seat += 8)
#pragma GCC unroll 8
		for (int i = 0; i < 8; i++)
			/* Relaxed: see apus_shm_log_is_polled(). */
			any |= apus_shm_load(seat[i], relaxed);
	return any == APUS_SHM_POLLS;
}

/** After records for the readers of `mask`, which is not 0: true if all of them poll. */
static inline bool apus_shm_log_is_polled(const struct apus_shm_log *log, uint64_t mask)
{
	/* The compiler must not move the loads in front of the record. */
	atomic_signal_fence(memory_order_seq_cst);
	if (mask & (mask - 1) && apus_shm_log_all_poll(log))
		return true;
	do {
		/* Relaxed: a reader that stops polling makes up for a stale value. */
		if (apus_shm_load(log->attention[(unsigned)__builtin_ctzll(mask)], relaxed))
			return false;
	} while (mask &= mask - 1);
	return true;
}

/** Otherwise: returns the readers that need apus_shm_ready_set(). */
static inline uint64_t apus_shm_log_disarm(const struct apus_shm_log *log, uint64_t mask)
{
	uint64_t armed = 0;

	/* Seq_cst, pairs with apus_shm_log_arm(): one side sees the store of the other. */
	apus_shm_fence(seq_cst);
	for (; mask; mask &= mask - 1) {
		apus_shm_word *attention = log->attention[__builtin_ctzll(mask)];

		/* Relaxed, both. The reader arms again after it has taken the bit that follows. */
		if (apus_shm_load(attention, relaxed) != APUS_SHM_ARMED)
			continue;
		apus_shm_store(attention, APUS_SHM_AWAKE, relaxed);
		armed |= mask & -mask;
	}
	return armed;
}

/** Sets a bit below APUS_SHM_READY_BITS. Returns true if the caller has to ring the doorbell. */
static inline bool apus_shm_ready_set(struct apus_shm_ready *ready, uint32_t bit)
{
	/* Release, both; they pair with apus_shm_ready_take(). */
	(void)apus_shm_fetch_or(&ready->words[bit / 64], UINT64_C(1) << bit % 64, release);
	return apus_shm_fetch_or(&ready->summary, UINT64_C(1) << bit / 64, release) ==
	       APUS_SHM_ASLEEP;
}

/** True if the worker has yet to wake up. */
static inline bool apus_shm_ready_is_asleep(const struct apus_shm_ready *ready)
{
	/* Relaxed: pairs with apus_shm_ready_take(). A stale value costs a needless ring. */
	return apus_shm_load(&ready->summary, relaxed) & APUS_SHM_ASLEEP;
}

/* --- the reader ------------------------------------------------------------------------------ */

static inline void apus_shm_seat_attend(struct apus_shm_seat *seat, uint64_t attention)
{
	/* Relaxed: only arming needs an order, which its fence gives. */
	apus_shm_store(&seat->attention, attention, relaxed);
}

/** Asks for the bit. Returns false if a record has come, so that the reader has to go on polling. */
static inline bool apus_shm_log_arm(struct apus_shm_log_reader *r)
{
	apus_shm_seat_attend(r->at.seat, APUS_SHM_ARMED);
	/* Seq_cst, pairs with apus_shm_log_disarm(). */
	apus_shm_fence(seq_cst);
	return !apus_shm_log_exceeds(r, 0) || !apus_shm_log_seek(r);
}

static inline bool apus_shm_ready_has_bits(const struct apus_shm_ready *ready)
{
	/* Relaxed: a hint for apus_shm_ready_take(). */
	return apus_shm_load(&ready->summary, relaxed) & ~APUS_SHM_ASLEEP;
}

/** Returns and clears the summary, and then each word that it names. */
static inline uint64_t apus_shm_ready_take(apus_shm_word *word)
{
	/* Acquire, pairs with apus_shm_ready_set(): the record and the disarmed seat are visible. */
	return apus_shm_exchange(word, 0, acquire);
}

/** Takes the request for the doorbell back. A bit that is set stays. */
static inline void apus_shm_ready_wake(struct apus_shm_ready *ready)
{
	/* Relaxed, both: as in apus_shm_ready_doze(). */
	if (apus_shm_load(&ready->summary, relaxed) == APUS_SHM_ASLEEP)
		(void)apus_shm_replace(&ready->summary, APUS_SHM_ASLEEP, 0, relaxed);
}

/** Asks for the doorbell, until the summary is next taken. Returns false if a bit is set. */
static inline bool apus_shm_ready_doze(struct apus_shm_ready *ready)
{
	/* Relaxed, both: the order of this one word decides which side acts. */
	return apus_shm_load(&ready->summary, relaxed) == APUS_SHM_ASLEEP ||
	       apus_shm_replace(&ready->summary, 0, APUS_SHM_ASLEEP, relaxed);
}

#endif
