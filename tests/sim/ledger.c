/* SPDX-License-Identifier: Apache-2.0 */
/* The shared records of a run; see ledger.h. */
#include "tests/sim/ledger.h"

#include <sys/mman.h>
#include <time.h>

/* Buckets for each doubling of a latency. */
#define STEPS 32

struct ledger *ledger;

/* With a NULL base it only adds up. */
static void *carve(char *base, size_t *used_bytes, int64_t count, size_t item_bytes)
{
	void *memory = base ? base + *used_bytes : NULL;

	*used_bytes += roundup((size_t)count * item_bytes, 8);
	return memory;
}

static size_t lay_out(char *base)
{
	size_t used = sizeof(*ledger) + (size_t)scene.item_count * sizeof(struct record);

	EACH (WRITER, w) {
		int64_t *times = carve(base, &used, w->preload + w->count + PROBES_MAX, 8);
		bool *sets =
			carve(base, &used, w->preload + w->count + PROBES_MAX + 1, sizeof(bool));
		struct span *spans =
			carve(base, &used, w->ordered * (w->preload + w->count + PROBES_MAX),
			      sizeof(*spans));

		if (base)
			*record_of(w) = (struct record){.begun_ns = times,
							.spans = spans,
							.first_probe = NEVER,
							.continues_set = sets,
							.open_set = NEVER};
	}
	EACH (READER, r) {
		struct pair *pairs = carve(base, &used, scene.count[WRITER], sizeof(*pairs));
		void *states = carve(base, &used, r->keys + 1, sizeof(bool));

		if (base)
			*record_of(r) = (struct record){.pairs = pairs, .is_alive = states};
		EACH_OF (r->parent, WRITER, w) {
			void *indexes = carve(base, &used, w->keys + 1, 4);

			if (base)
				pair_of(w, r)->next_by_key = indexes;
		}
	}
	EACH_ITEM (item) {
		void *times = carve(base, &used, item->keys + 1, sizeof(struct range));

		if (base)
			record_of(item)->renewed = times;
	}
	return used;
}

void ledger_init(void)
{
	ledger = mmap(NULL, lay_out(NULL), PROT_READ | PROT_WRITE,
		      MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (ledger == MAP_FAILED)
		die("no memory for the records of this scene");
	lay_out((char *)ledger);
}

int64_t now(void)
{
	return ledger->phase == MATCHING ? -1 : monotonic_ns() - ledger->zero_ns;
}

void sleep_for(int64_t ns)
{
	if (ns > 0)
		nanosleep(&(struct timespec){ns / SECOND, ns % SECOND}, NULL);
}

void latency_add(uint32_t *buckets, int64_t ns)
{
	int64_t shift = 0;

	while (ns >> shift >= 2 * STEPS)
		shift++;
	buckets[MIN(shift * STEPS + (ns >> shift), LATENCY_BUCKETS - 1)]++;
}

int64_t latency_at(const uint32_t *buckets, int64_t share)
{
	int64_t left = 0, idx = 0;

	for (int i = 0; i < LATENCY_BUCKETS; i++)
		left += buckets[i];
	for (left = howmany(left * share, WHOLE); left > buckets[idx]; idx++)
		left -= buckets[idx];
	return idx < STEPS ? idx : (STEPS + idx % STEPS) << (idx / STEPS - 1);
}
