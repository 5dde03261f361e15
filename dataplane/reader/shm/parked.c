/* SPDX-License-Identifier: Apache-2.0 */
/* The list of a reader's logs, and the ready bits that bring a log back into it; see parked.h. */
#include "dataplane/reader/shm/parked.h"

#include "dataplane/reader/shm/record.h"

/* So many logs of a reader are never parked. */
#define FEW_LOGS 4

void apus_dp_log_link(struct apus_dp_reader *r, struct apus_dp_shm_in *end)
{
	if (r->logs.count++ == 0)
		r->logs.next = end->previous_of_reader = end;
	end->next_of_reader = r->logs.next;
	end->previous_of_reader = r->logs.next->previous_of_reader;
	end->previous_of_reader->next_of_reader = end;
	r->logs.next->previous_of_reader = end;
}

void apus_dp_log_unlink(struct apus_dp_reader *r, struct apus_dp_shm_in *end)
{
	end->previous_of_reader->next_of_reader = end->next_of_reader;
	end->next_of_reader->previous_of_reader = end->previous_of_reader;
	end->previous_of_reader = NULL;
	r->logs.count--;
	if (r->logs.next == end)
		r->logs.next = r->logs.count ? end->next_of_reader : NULL;
}

void apus_dp_log_rest(struct apus_dp_shm_in *end)
{
	struct apus_dp_reader *r = end->state->reader;

	if (r->logs.count <= FEW_LOGS || !end->previous_of_reader || end->is_stalled)
		return;
	apus_dp_log_unlink(r, end);
	r->logs.parked_count++;
}

/* Answers a probe, and acts on assertions of liveliness and on the start of the match. The ready bit orders the relaxed accesses. */
static void read_page(struct apus_dp_shm_in *end, struct apus_mono now)
{
	/* Relaxed, all four: see above. */
	const uint64_t asked = apus_shm_load(&end->page->asked, relaxed);
	const uint64_t assertions = apus_shm_load(&end->page->assertions, relaxed);

	if (asked != apus_shm_load(&end->page->answered, relaxed)) /* relaxed: likewise */
		apus_shm_store(&end->page->answered, asked, relaxed);
	if (assertions > end->assertions) {
		end->assertions = assertions;
		apus_dp_reader_assert_writer(end->state, now);
	}
	if (APUS_UNLIKELY(end->last == 0))
		apus_dp_shm_count_outage(end->state);
	if (APUS_UNLIKELY(end->state->reader->config.subscriber) && end->state->order.leader)
		apus_dp_order_wake(end->state, now);
}

void apus_dp_shm_take_bits(struct apus_dp_worker *worker, struct apus_dp_shm_bitmap *b,
			   struct apus_mono now)
{
	uint64_t words = apus_shm_ready_take(&b->shared->summary) & ~APUS_SHM_ASLEEP;

	worker->is_armed = false;
	for (; words; words &= words - 1) {
		const int word = __builtin_ctzll(words);
		uint64_t bits = apus_shm_ready_take(&b->shared->words[word]);

		for (; bits; bits &= bits - 1) {
			struct apus_dp_shm_in *end = b->by_bit[64 * word + __builtin_ctzll(bits)];

			for (; end; end = end->next_of_bit) {
				__builtin_prefetch(apus_shm_log_cell(&end->log, 0));
				apus_dp_shm_in_poll(worker, end);
				apus_dp_log_unpark(end);
				read_page(end, now);
			}
		}
	}
}
