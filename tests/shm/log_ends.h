/* SPDX-License-Identifier: Apache-2.0 */
/* The two ends of a small log without a data plane. A descriptor has a number, a slot and a ticket. */
#ifndef APUS_TESTS_SHM_LOG_ENDS_H
#define APUS_TESTS_SHM_LOG_ENDS_H

#include "shm/ready.h"
#include "shm/tickets.h"

#include <string.h>

#define LOG_CELLS   16
#define LOG_TICKETS 64
#define LOG_NO_SLOT UINT32_MAX

static const struct apus_shm_log_shape log_shape = {LOG_CELLS - 1, APUS_SHM_CELL_ALIGN};

/** What the writer shares with one reader. */
struct log_page {
	struct apus_shm_seat seat;
	struct apus_shm_ready ready;
	apus_shm_word retained[APUS_SHM_RETAINED_WORDS(LOG_TICKETS)];
	apus_shm_word spill[LOG_CELLS * APUS_SHM_CELL_ALIGN];
};

struct log_writer {
	struct apus_shm_log log;
	struct apus_shm_tickets tickets;
	struct apus_shm_ticket items[LOG_TICKETS];
	struct apus_shm_member members[APUS_SHM_LOG_READERS];
};

struct log_record {
	uint64_t number, slot, ticket;
};

static inline void log_writer_init(struct log_writer *w, void *memory, uint32_t quota,
				   void (*release)(void *user, uint32_t slot), void *user)
{
	memset(w, 0, sizeof(*w));
	apus_shm_log_init(&w->log, memory, log_shape);
	w->tickets =
		(struct apus_shm_tickets){&w->log, w->items, LOG_TICKETS, quota, release, user};
}

static inline struct apus_shm_log_reader log_reader(const void *memory, struct log_page *page,
						    int idx)
{
	return (struct apus_shm_log_reader){memory, log_shape, .bit = UINT64_C(1) << idx,
					    .at = {&page->seat, page->spill, page->retained}};
}

static inline void log_join(struct log_writer *w, struct log_page *page, int idx, bool is_reliable)
{
	w->members[idx] =
		(struct apus_shm_member){log_reader(NULL, page, idx).at, UINT64_C(1) << idx};
	apus_shm_log_join(&w->log, &w->members[idx], is_reliable);
}

static inline void log_leave(struct log_writer *w, int idx)
{
	apus_shm_log_leave(&w->log, &w->members[idx]);
	apus_shm_tickets_collect(&w->tickets);
}

/** Returns the readers that have got the record. */
static inline uint64_t log_put(struct log_writer *w, uint64_t mask, uint64_t number, uint32_t slot)
{
	struct apus_shm_desc desc = {{number, slot}};

	if (slot != LOG_NO_SLOT) {
		/* This follows the previous record, because a caller holds its slot only afterwards. */
		apus_shm_tickets_tidy(&w->tickets);
		mask = apus_shm_tickets_reserve(&w->tickets, mask);
	}
	if (!apus_shm_log_has_room(&w->log, mask))
		mask = apus_shm_log_reserve(&w->log, mask);
	if (mask && slot != LOG_NO_SLOT)
		desc.word[2] = apus_shm_tickets_issue(&w->tickets, mask, slot, 1);
	if (mask)
		apus_shm_log_append(&w->log, apus_shm_log_free_cell(&w->log), mask, desc);
	return mask;
}

/** Takes and acknowledges a record, whose ticket stays retained. Revoked records count as lost. */
static inline bool log_take(struct apus_shm_log_reader *r, struct log_record *out)
{
	uint64_t cell[APUS_SHM_CELL_WORDS_MAX];
	bool has_it = false;

	while (!has_it && apus_shm_log_read(r, cell)) {
		memcpy(out, cell + APUS_SHM_DESC, sizeof(*out));
		has_it = out->slot == LOG_NO_SLOT ||
			 apus_shm_try_retain(r, out->ticket % LOG_TICKETS);
		r->lost += !has_it;
		apus_shm_log_advance(r);
		apus_shm_log_acknowledge(r, apus_shm_cursor_word(r->next));
	}
	return has_it;
}

#endif
