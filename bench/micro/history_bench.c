/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the one admission path and the history behind it cost: a sample admitted and stored, displaced by
 * the next (keep last), or taken and given back. Payloads are slot numbers here; copying one is the
 * reader's affair (stream_bench). The argument is the number of instances the samples go round.
 */
#include "bench/micro/context.h"
#include "dataplane/rhc/admit.h"

#include <stdlib.h>
#include <string.h>

#define INSTANCES_MAX 4096
#define KEY_BYTES     4
#define DEPTH         4

struct fixture {
	struct apus_dp_inbox inbox;
	void *memory;
	struct apus_mono now;
	apus_seq seq;
};

static void release(void *context, uintptr_t slot_ref)
{
	(void)context;
	bench_use(slot_ref);
}

static bool open_fixture(struct fixture *f, bool keep_all, int64_t separation_ns)
{
	struct apus_dp_inbox_options o = {.separation_ns = separation_ns,
					  .lifespan_ns = APUS_INFINITE_NS,
					  .history = {.keep_all = keep_all,
						      .depth = DEPTH,
						      .max_samples = DEPTH * INSTANCES_MAX,
						      .max_samples_per_instance = DEPTH,
						      .max_loans = 64,
						      .deadline_ns = APUS_INFINITE_NS,
						      .release = release,
						      .instances = {.capacity = INSTANCES_MAX,
								    .key_bytes_max = KEY_BYTES,
								    .match_count_max = 4,
								    .seed = 1}}};
	struct apus_guid writer = {{1}};
	size_t bytes = apus_dp_inbox_init(&f->inbox, &o, NULL);

	memset(f, 0, sizeof(*f));
	f->now.ns = APUS_NS_PER_SEC;
	f->memory = bytes ? aligned_alloc(128, bytes) : NULL;
	if (f->memory && apus_dp_inbox_init(&f->inbox, &o, memset(f->memory, 0, bytes)) == bytes &&
	    apus_dp_inbox_match(&f->inbox, 0, &writer, 0, APUS_INFINITE_NS, APUS_INFINITE_NS,
				f->now) == 0)
		return true;
	free(f->memory);
	return false;
}

static void close_fixture(struct fixture *f)
{
	apus_dp_inbox_fini(&f->inbox);
	free(f->memory);
}

static enum apus_dp_admit_result admit(struct fixture *f, uint32_t instance)
{
	static const uint8_t payload[64];
	uint8_t key[KEY_BYTES];
	struct apus_dp_admission admission;
	struct apus_dp_arrival a = {.seq = ++f->seq,
				    .reliable = true,
				    .has_data = true,
				    .source_time = {1700000000},
				    .wall_now = APUS_WALL_NONE,
				    .payload = payload,
				    .payload_bytes = sizeof(payload),
				    .key = key,
				    .key_bytes = KEY_BYTES};

	memcpy(key, &instance, sizeof(key));
	f->now.ns += 1000;
	return apus_dp_admit(&f->inbox, &a, f->now, &admission);
}

static void displace(struct bench_state *s)
{
	uint32_t count = (uint32_t)bench_range(s, 0);
	struct fixture f;

	if (!open_fixture(&f, false, 0)) {
		bench_skip(s, "no inbox");
		return;
	}
	for (uint32_t i = 0; i < count * DEPTH; i++)
		admit(&f, i % count);
	while (bench_keep_running_batch(s, BATCH))
		for (uint32_t i = 0; i < BATCH; i++)
			bench_use(admit(&f, (uint32_t)f.seq % count));
	if (apus_dp_lost_total(&f.inbox.counters) < (uint64_t)bench_iterations(s))
		bench_skip(s, "samples were not displaced");
	close_fixture(&f);
}

/* Takes and returns a sample in a reader's steps. The loan table of the tests would add a fifth. */
static bool take(struct apus_dp_history *h, const struct apus_dp_select *select,
		 struct apus_mono now)
{
	struct apus_dp_walk walk = apus_dp_walk_begin(h, select, true, now);
	const uint32_t idx = apus_dp_walk_next(h, &walk);
	struct apus_sample_info info = {0};
	struct apus_dp_instance *i;

	if (idx == APUS_DP_NONE)
		return false;
	i = apus_dp_history_instance(h, &h->entries[idx]);
	if (apus_dp_walk_lend(h, &walk, i, idx))
		apus_dp_walk_finish(h, &walk, idx, &info);
	h->options.release(NULL, h->entries[idx].record.slot_ref);
	apus_dp_history_unref(h, i);
	return true;
}

static void store_and_take(struct bench_state *s)
{
	static const struct apus_dp_select all;
	uint32_t count = (uint32_t)bench_range(s, 0);
	struct fixture f;
	int64_t taken = 0;

	if (!open_fixture(&f, true, 0)) {
		bench_skip(s, "no inbox");
		return;
	}
	while (bench_keep_running_batch(s, BATCH))
		for (uint32_t i = 0; i < BATCH; i++) {
			admit(&f, (uint32_t)f.seq % count);
			taken += take(&f.inbox.history, &all, f.now);
		}
	if (taken != bench_iterations(s))
		bench_skip(s, "samples are missing");
	close_fixture(&f);
}

static void reject_rate(struct bench_state *s)
{
	struct fixture f;

	if (!open_fixture(&f, false, INT64_C(1000000) * APUS_NS_PER_SEC)) {
		bench_skip(s, "no inbox");
		return;
	}
	admit(&f, 0);
	while (bench_keep_running_batch(s, BATCH))
		for (uint32_t i = 0; i < BATCH; i++)
			bench_use(admit(&f, 0));
	if (f.inbox.counters.available != 1)
		bench_skip(s, "samples were not rejected");
	close_fixture(&f);
}

int main(int argc, char **argv)
{
	static const int64_t counts[] = {1, 64, INSTANCES_MAX};
	struct bench *d = bench_register("history/displace", displace);
	struct bench *t = bench_register("history/store_and_take", store_and_take);

	for (int i = 0; i < 3; i++) {
		bench_args(d, &counts[i], 1);
		bench_args(t, &counts[i], 1);
	}
	bench_register("history/reject_rate", reject_rate);
	return micro_main(argc, argv);
}
