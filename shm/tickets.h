/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which readers of a log may still use a slot of the writer.
 *
 * A record whose payload lies in a slot has one *ticket* for all its readers. A reader holds the ticket
 * until its cursor has passed the record, and then for as long as it *retains* the ticket by a bit in its
 * own memory. The holders are the writer's private knowledge. A reader can retain only what it was
 * given, and a reader that retains its whole quota gets no more. A killed reader leaves nothing to repair.
 *
 * A reader's unread tickets are limited in bytes, as a socket's buffer is. Without a `window` they also
 * count against its quota. With one, the readers share the tickets. Any reader may use the first half
 * for a burst. After that a reader may have a quarter of the free ones, so stopped readers leave some.
 *
 * The writer *revokes* the oldest tickets of a slow best-effort reader. It names a position, fences, and
 * reads the bits. Such a reader sets its bit, fences, and reads that position before it uses a slot. A reliable
 * reader needs no fence, and no bit for a slot that it only copies.
 *
 * One thread at a time may use each end. No call allocates or waits.
 */
#ifndef APUS_SHM_TICKETS_H
#define APUS_SHM_TICKETS_H

#include "shm/log.h"

#define APUS_SHM_TICKETS_MAX                (UINT32_C(1) << 22)
#define APUS_SHM_RETAINED_WORDS(ticket_max) (((size_t)(ticket_max) + 63) / 64)

/** An item of the writer's table, which is indexed in two ways. */
struct apus_shm_ticket {
	/* By ticket. */
	uint64_t position, holders;
	uint64_t retainers, oldest_of; /* masks of readers during a collection; otherwise 0 */
	uint32_t slot, bytes;
	/* By age: the issued tickets, and behind them the free ones. */
	uint32_t by_age;
};

/** Tickets, and the bytes of their payloads. */
struct apus_shm_amount {
	uint32_t count;
	uint64_t bytes;
};

/** The owner sets the fields up to `elsewhere`, and zeroes the rest. */
struct apus_shm_tickets {
	struct apus_shm_log *log;
	struct apus_shm_ticket *items; /* `max`, zeroed */
	uint32_t max, quota;
	void (*release)(void *user, uint32_t slot);
	void *user;
	uint32_t window, window_bytes; /* what a reader may have unread; 0: only the quota counts */
	uint32_t elsewhere;   /* the part of `max` that other logs of the same pool use now */
	uint32_t count, used; /* tickets that are issued; that have ever been */
	uint64_t bytes;       /* of the issued ones */
	/* At the latest collection. */
	struct apus_shm_amount kept, unread[APUS_SHM_LOG_READERS];
	uint32_t retained_count[APUS_SHM_LOG_READERS];
};

/** Releases the slots that no reader holds, also those of readers that have left the log. Takes time
 *  for each reader and for each issued ticket. */
void apus_shm_tickets_collect(struct apus_shm_tickets *t);
/** Returns those readers of `mask` that can hold the next ticket. Best-effort readers lose their
 *  oldest ones to make room. */
uint64_t apus_shm_tickets_reserve(struct apus_shm_tickets *t, uint64_t mask);
/** Returns the ticket for the log's next record. `holders` are reserved, and not 0. */
uint32_t apus_shm_tickets_issue(struct apus_shm_tickets *t, uint64_t holders, uint32_t slot,
				uint32_t bytes);
/** Follows a record with a ticket. Collects now and then, so that the next record need not wait for that. */
void apus_shm_tickets_tidy(struct apus_shm_tickets *t);
/** Takes the tickets of the records before `position` from a best-effort reader, unless it retains them. */
void apus_shm_tickets_revoke(struct apus_shm_member *m, uint64_t position);
/** The number of tickets that a reader may hold. It is exact after a collection. */
uint32_t apus_shm_tickets_held(const struct apus_shm_tickets *t, const struct apus_shm_member *m);

/** Retains a ticket before its record is acknowledged, or releases it. `ticket` is below the writer's `max`. */
static inline void apus_shm_retain(const struct apus_shm_log_reader *r, uint32_t ticket,
				   bool is_set)
{
	apus_shm_word *word = &r->at.retained[ticket / 64];
	/* Relaxed: only this reader writes these bits. */
	const uint64_t others = apus_shm_load(word, relaxed) & ~(UINT64_C(1) << ticket % 64);

	/* Release, pairs with note_retained(): the reader has finished with a slot that it releases. */
	apus_shm_store(word, others | (uint64_t)is_set << ticket % 64, release);
}

/** True if a best-effort reader has lost the ticket of its next record, or never had one. */
static inline bool apus_shm_is_revoked(const struct apus_shm_log_reader *r)
{
	/* Relaxed: S orders a revocation that precedes the record, and a fence any other. */
	return apus_shm_load(&r->at.seat->revoked, relaxed) > r->next.position;
}

/** A best-effort reader retains the ticket of its next record. Returns false if the ticket is revoked. */
static inline bool apus_shm_try_retain(const struct apus_shm_log_reader *r, uint32_t ticket)
{
	if (apus_shm_is_revoked(r))
		return false;
	apus_shm_retain(r, ticket, true);
	/* Seq_cst, pairs with apus_shm_tickets_revoke(): one side sees the relaxed store of the other. */
	apus_shm_fence(seq_cst);
	if (!apus_shm_is_revoked(r))
		return true;
	apus_shm_retain(r, ticket, false);
	return false;
}

#endif
