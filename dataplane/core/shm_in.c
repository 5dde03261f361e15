/* SPDX-License-Identifier: Apache-2.0 */
/* The reader's end of a match through shared memory; see shm_match.h. */
#include "base/page.h"
#include "dataplane/core/context.h"
#include "dataplane/core/shm_match.h"
#include "dataplane/memory/pool.h"

#include <apus/core.h>

/* A write reads a word of each reader's page. Different offsets keep them out of one cache set. */
#define PAGE_OFFSETS 16

bool apus_dp_shm_lay_out(const struct apus_dp_shm_terms *terms, struct apus_dp_shm_layout *out)
{
	if (!apus_shm_log_shape(terms->capacity, terms->inline_bytes, &out->shape) ||
	    terms->quota == 0 || terms->quota > terms->ticket_max ||
	    terms->ticket_max > APUS_SHM_TICKETS_MAX || terms->bit_idx >= APUS_SHM_LOG_READERS ||
	    terms->start > INT64_MAX)
		return false;
	out->page_offset = terms->bit_idx % PAGE_OFFSETS * APUS_CACHE_LINE;
	out->spill_offset = apus_page_round_up(out->page_offset + sizeof(struct apus_dp_shm_page) +
					       APUS_SHM_RETAINED_WORDS(terms->ticket_max) * 8);
	out->bytes = out->spill_offset + apus_shm_spill_bytes(out->shape);
	return true;
}

struct apus_dp_shm_page *apus_dp_shm_page_in(void *memory, const struct apus_dp_shm_layout *layout,
					     struct apus_shm_seating *seating_out)
{
	struct apus_dp_shm_page *page = (void *)((uint8_t *)memory + layout->page_offset);

	*seating_out = (struct apus_shm_seating){
		&page->seat, (void *)((uint8_t *)memory + layout->spill_offset), page->retained};
	return page;
}

int apus_dp_shm_in_init(struct apus_dp_shm_in *end, const struct apus_dp_shm_terms *terms,
			const void *log, void *memory)
{
	struct apus_dp_shm_layout layout;

	if (!apus_dp_shm_lay_out(terms, &layout))
		return APUS_EINVAL;
	*end = (struct apus_dp_shm_in){.log = {.memory = log,
					       .shape = layout.shape,
					       .next.position = terms->start,
					       .bit = UINT64_C(1) << terms->bit_idx},
				       .quota = terms->quota,
				       .ticket_max = terms->ticket_max,
				       .lend_max = terms->quota / 2,
				       .bell_fd = -1};
	end->page = apus_dp_shm_page_in(memory, &layout, &end->log.at);
	return 0;
}

static APUS_ALWAYS_INLINE const uint8_t *find_buffer(struct apus_dp_shm_in *end, uint64_t offset,
						     uint64_t grown_bytes, size_t bytes)
{
	struct apus_shm_area *area = end->area;

	if (offset % sizeof(uint64_t))
		return NULL;
	if (offset <= end->pool_bytes && bytes <= end->pool_bytes - offset)
		return end->pool + offset;
	if (!area)
		return NULL;
	if (offset >= area->mapped_bytes && grown_bytes > offset) {
		const uint64_t more_bytes = grown_bytes - area->mapped_bytes;

		end->lacks_mapping = apus_shm_area_has_room(area, more_bytes) &&
				     !apus_shm_area_grow_sparse(area, more_bytes);
	}
	return apus_shm_area_find(area, offset, bytes);
}

/* A reader keeps half of its quota in place. Of large samples it keeps 4 MiB, but at least four. */
static uint32_t lend_max_for(uint32_t quota, uint32_t payload_bytes)
{
	const uint32_t bytes = UINT32_C(4) << 20, least = 4, half = quota / 2;

	if ((uint64_t)half * payload_bytes <= bytes || half <= least)
		return half;
	return bytes / payload_bytes > least ? bytes / payload_bytes : least;
}

const uint8_t *apus_dp_shm_in_payload(struct apus_dp_shm_in *end, uint64_t offset,
				      uint64_t grown_bytes, uint32_t payload_bytes)
{
	const uint8_t *buffer =
		find_buffer(end, offset, grown_bytes, (size_t)APUS_DP_SLOT_PAYLOAD + payload_bytes);

	if (!buffer)
		return NULL;
	apus_prefetch(buffer, apus_dp_shm_warm_bytes(payload_bytes));
	/* The writer reads these lines when it collects its slots, and the reader is about to change them. */
	apus_prefetch_owned(&end->page->seat.cursor, 1);
	apus_prefetch_owned(end->page->retained, 1);
	end->lend_max = lend_max_for(end->quota, payload_bytes);
	return buffer + APUS_DP_SLOT_PAYLOAD;
}

uint64_t apus_dp_shm_in_outstanding(const struct apus_dp_shm_in *end)
{
	/* Relaxed, both: totals of a writer that has ended; they publish nothing else. */
	const uint64_t owed = apus_shm_load(&end->page->owed, relaxed);
	const uint64_t lost = apus_shm_load(&end->page->lost, relaxed);
	struct apus_shm_log_reader log = end->log;
	uint64_t count = 0, cell[APUS_SHM_CELL_WORDS_MAX];

	for (uint32_t n = 0; n <= log.shape.last_cell && apus_shm_log_read(&log, cell); n++) {
		count += !(cell[APUS_SHM_DESC + 1] & (APUS_DP_SHM_EMPTY | APUS_DP_SHM_END));
		apus_shm_log_advance(&log);
	}
	if (!log.broken && owed > log.next.ordinal + lost)
		count += owed - log.next.ordinal - lost;
	return count;
}

void apus_dp_shm_in_poll(struct apus_dp_worker *worker, struct apus_dp_shm_in *end)
{
	if (end->is_polled)
		return;
	end->is_polled = true;
	end->next_polled = worker->shm_polled;
	worker->shm_polled = end;
}

void apus_dp_shm_in_keep_polling(struct apus_dp_worker *worker, struct apus_dp_shm_in *end)
{
	if (worker->is_armed)
		return;
	end->polls_from = UINT64_MAX;
	apus_shm_seat_attend(end->log.at.seat, APUS_SHM_POLLS);
	apus_dp_shm_in_poll(worker, end);
}

void apus_dp_shm_in_resume(struct apus_dp_worker *worker, struct apus_dp_shm_in *end)
{
	apus_dp_shm_in_poll(worker, end);
	worker->is_armed = false;
}
