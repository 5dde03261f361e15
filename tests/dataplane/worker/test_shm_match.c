/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: through shared memory a match keeps the promises it keeps on the network: all in order once where it is
 * reliable, pressure back on a writer that keeps all, displacement and a count where it is best effort, history for
 * late joiners, states of instances; every slot comes back; and what a peer scribbles stops its own match only.
 * Method: two workers without sockets, ends of a match over ordinary memory, injected time. Nothing of a sample
 * goes over the wire. All of it twice: payloads in slots, and in the cells of the ring.
 */
#include "control/filter/filter.h"
#include "dataplane/reader/internal.h"
#include "tests/dataplane/support/shm_ends.h"
#include "tests/dataplane/support/wire_pair.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define CAPACITY 8
#define QUOTA    6
#define LENT     8

/* Payloads in the ring: 0, or more than a shape takes. */
static uint32_t inline_bytes;

/* Samples on their way at a time. */
static uint32_t room(void)
{
	return inline_bytes ? CAPACITY : QUOTA;
}

static uint32_t slots_for(uint32_t samples)
{
	return inline_bytes ? 0 : samples;
}

struct fixture {
	struct wire_pair p;
	struct wire_endpoints e;
	struct wire_options o;
	void *ring, *page;
	struct apus_dp_log log;
	struct shm_ready ready;
	struct apus_dp_shm_out out;
	struct apus_dp_shm_in in;
	uint32_t free_slots; /* of the writer's pool when nothing is written */
};

static uint32_t free_slots(const struct fixture *f)
{
	return f->e.writer->cache.slot_count - apus_dp_cache_slots_in_use(&f->e.writer->cache);
}

static void begin(struct fixture *f, const struct wire_options *o)
{
	const struct apus_dp_shm_terms terms = {CAPACITY, inline_bytes, LENT, QUOTA};
	struct apus_dp_cache *cache;

	memset(f, 0, sizeof(*f));
	f->o = *o;
	f->o.lent_slots = LENT;
	wire_pair_init(&f->p, 1);
	wire_endpoints_init(&f->p, &f->e, &f->o);
	cache = &f->e.writer->cache;
	f->free_slots = free_slots(f);
	f->ring = calloc(1, apus_shm_log_bytes(shm_layout(&terms).shape));
	f->page = calloc(1, shm_layout(&terms).bytes);
	assert_int_equal(apus_dp_log_init(&f->log, &terms, f->ring, cache), 0);
	assert_int_equal(shm_connect(&f->log, &terms, f->page, &f->ready, &f->out, &f->in), 0);
	f->o.shm_out = &f->out;
	f->o.shm_in = &f->in;
}

static void match(struct fixture *f)
{
	wire_match(&f->p, &f->e, true, &f->o);
}

static void drop(struct fixture *f)
{
	apus_dp_worker_take_turn(f->p.a.worker);
	apus_dp_shm_out_drop(&f->out);
	apus_dp_worker_end_turn(f->p.a.worker);
}

static void end(struct fixture *f)
{
	wire_match(&f->p, &f->e, false, &f->o);
	drop(f);
	wire_endpoints_fini(&f->p, &f->e);
	wire_pair_fini(&f->p);
	apus_dp_log_fini(&f->log);
	free(f->ring);
	free(f->page);
}

/* Takes up to `max` samples; checks that their x are next, next + 1, … . Returns how many. */
static int take(struct fixture *f, int max, int32_t *next)
{
	struct apus_sample s[64];
	int n;

	apus_dp_worker_take_turn(f->p.b.worker);
	n = apus_dp_reader_access_where(f->e.reader, NULL, NULL, true, f->p.now, s, (uint32_t)max);
	for (int i = 0; i < n; i++) {
		struct apus_shape shape;

		assert_true(s[i].info.valid_data);
		assert_int_equal(apus_type_decode(&apus_shape_type, s[i].payload,
						  s[i].payload_bytes, false, &shape, NULL, 0),
				 0);
		assert_int_equal(shape.x, (*next)++);
		apus_dp_loan_return(f->e.reader, &s[i]);
	}
	apus_dp_worker_end_turn(f->p.b.worker);
	return n;
}

static const struct wire_options keep_all = {.reliable = true, .keep_all = true, .max_samples = 32};

static void test_in_order_once(void **state)
{
	struct fixture f;
	int32_t next = 1, taken = 0;

	(void)state;
	begin(&f, &keep_all);
	match(&f);
	assert_int_equal(f.e.writer->readers.matched, 1); /* nothing is awaited */
	for (int32_t x = 1; x <= 1000; x++) {
		assert_int_equal(wire_write(&f.p, &f.e, "RED", x, APUS_ALIVE), 0);
		if (x % 5 == 0) {
			wire_run(&f.p, APUS_NS_PER_MS);
			taken += take(&f, 64, &next);
		}
	}
	assert_int_equal(taken, 1000);
	wire_run(&f.p, 52 * APUS_NS_PER_MS); /* no thread waits, so the slow timer finds it */
	assert_true(wire_is_acked(f.e.writer, 1000));
	assert_int_equal(f.p.a_to_b.sent, 0);
	assert_int_equal(f.p.b_to_a.sent, 0);
	assert_int_equal(f.log.tickets.count, 0);
	assert_int_equal(free_slots(&f), f.free_slots);
	end(&f);
}

/* Each timer costs a sleeping worker a wake-up. */
static void test_one_timer_finds_a_lagging_reader(void **state)
{
	struct wire_options o = keep_all;
	struct fixture f;

	(void)state;
	o.reader_max_samples = 4;
	begin(&f, &o);
	match(&f);
	for (int32_t x = 1; x <= 6; x++)
		assert_int_equal(wire_write(&f.p, &f.e, "RED", x, APUS_ALIVE), 0);
	assert_false(apus_dp_timer_armed(&f.e.writer->waiting.subflow.timer));
	wire_run(&f.p, 700 * APUS_NS_PER_MS);
	assert_int_equal(f.e.writer->seq.min_acked, 4);
	assert_int_equal(f.e.writer->seq.overdue, 6);
	end(&f);
}

static void test_idle_time_is_no_silence(void **state)
{
	struct wire_options o = keep_all;
	struct fixture f;

	(void)state;
	o.reader_max_samples = 1;
	begin(&f, &o);
	f.e.writer->readers.demote_ns = 100 * APUS_NS_PER_MS;
	match(&f);
	for (int32_t x = 1; x <= 2; x++) {
		assert_int_equal(wire_write(&f.p, &f.e, "RED", x, APUS_ALIVE), 0);
		wire_run(&f.p, 300 * APUS_NS_PER_MS);
	}
	assert_int_equal(f.e.writer->seq.min_acked, 1);
	assert_int_equal(apus_counter_get(&f.e.writer->counters.demotions), 0);
	end(&f);
}

/* KEEP_LAST has kept the first sample for an earlier reader on the network. */
static void test_joiner_gets_no_replaced_sample(void **state)
{
	const struct wire_options o = {.reliable = true,
				       .transient_local = true,
				       .depth = 1,
				       .max_samples = 8,
				       .blob_bytes = 20000};
	struct fixture f;

	(void)state;
	begin(&f, &o);
	wire_match(&f.p, &f.e, true, &o);
	wire_set(&f.p, 100, 0, 0);
	for (int i = 0; i < 2; i++)
		assert_int_equal(wire_write_blob(&f.p, &f.e, 20000), 0);
	assert_int_equal(f.e.writer->cache.entries[f.e.writer->cache.head].seq, 1);
	match(&f);
	wire_run(&f.p, APUS_NS_PER_MS);
	assert_int_equal(apus_counter_get(&f.e.reader->counters.results[APUS_DP_STORED]), 1);
	assert_int_equal(f.out.lost, 0);
	end(&f);
}

/* A reader without room leaves samples in the ring, the ring fills, then the history; then the write is refused.
 * Taking sets all of it in motion again. */
static void test_pushes_back(void **state)
{
	struct wire_options o = keep_all;
	struct fixture f;
	int32_t next = 1, x = 1;

	(void)state;
	o.reader_max_samples = 4;
	begin(&f, &o);
	match(&f);
	while (wire_write(&f.p, &f.e, "RED", x, APUS_ALIVE) == 0) {
		x++;
		wire_run(&f.p, APUS_NS_PER_MS);
		assert_true(x < 100);
	}
	/* 4 with the reader; 32 not acknowledged. */
	assert_int_equal(x - 1, 36);
	assert_int_equal(apus_shm_log_unread(&f.log.records, &f.out.member), room());
	assert_int_equal(f.log.tickets.count, slots_for(QUOTA));
	/* However often it is tried again, it is rejected once. */
	assert_int_equal(f.e.reader->inbox.counters.rejected, 1);
	for (int i = 0; i < 3; i++) {
		uint64_t refused = apus_counter_get(&f.e.reader->counters.results[APUS_DP_REFUSED]);

		f.e.reader->room.any_refused = true;
		apus_dp_worker_take_turn(f.p.b.worker);
		apus_dp_reader_ask_again(f.e.reader, false, f.p.now);
		apus_dp_worker_end_turn(f.p.b.worker);
		wire_run(&f.p, APUS_NS_PER_MS);
		assert_true(apus_counter_get(&f.e.reader->counters.results[APUS_DP_REFUSED]) >
			    refused);
	}
	assert_int_equal(f.e.reader->inbox.counters.rejected, 1);
	for (int i = 0; i < 200 && next < x; i++) {
		take(&f, 1, &next);
		wire_run(&f.p, APUS_NS_PER_MS);
	}
	assert_int_equal(next, x);
	/* All but the first four found no room when they came, and each got some in the end. */
	assert_int_equal(f.e.reader->inbox.counters.rejected, 32);
	assert_int_equal(apus_dp_lost_total(&f.e.reader->inbox.counters), 0);
	wire_run(&f.p, 52 * APUS_NS_PER_MS); /* no thread waits, so the slow timer finds it */
	assert_true(wire_is_acked(f.e.writer, 36));
	assert_int_equal(wire_write(&f.p, &f.e, "RED", x, APUS_ALIVE), 0);
	end(&f);
}

/* The reader of the same matches has another filter. */
static void set_filter(struct fixture *f, const struct apus_dp_predicate *filter)
{
	struct apus_dp_reader_snapshot *old = f->e.reader_snapshot;
	struct apus_dp_reader_snapshot *new = malloc(sizeof(*new) + sizeof(new->match[0]));
	uint64_t retired;

	assert_non_null(new);
	memcpy(new, old, sizeof(*new) + sizeof(new->match[0]));
	new->generation = ++f->e.generation;
	new->filter = filter;
	new->filter_generation++;
	apus_dp_reader_publish(&f->p.epoch, &f->e.reader->port, new, &retired);
	f->e.reader_snapshot = new;
	wire_run(&f->p, APUS_NS_PER_MS);
	free(old);
}

/* A change of the filter makes room, and nothing may be left that somebody could take. */
static void test_goes_on_when_pruned(void **state)
{
	struct wire_options o = keep_all;
	struct apus_dp_predicate *filter;
	struct fixture f;
	int32_t next = 21, x = 1;

	(void)state;
	assert_int_equal(
		apus_ctl_filter_compile(&apus_shape_type, "x > 20", NULL, 0, NULL, &filter, NULL),
		0);
	o.reader_max_samples = 4;
	begin(&f, &o);
	match(&f);
	while (wire_write(&f.p, &f.e, "RED", x, APUS_ALIVE) == 0) {
		x++;
		wire_run(&f.p, APUS_NS_PER_MS);
		assert_true(x < 100);
	}
	set_filter(&f, filter);
	wire_run(&f.p, 10 * APUS_NS_PER_MS);
	assert_true(wire_is_acked(f.e.writer, 24));
	for (int i = 0; i < 200 && next < x; i++) {
		take(&f, 1, &next);
		wire_run(&f.p, APUS_NS_PER_MS);
	}
	assert_int_equal(next, x);
	end(&f);
	apus_ctl_filter_free(filter);
}

/* A sample that there is room to copy, but not to keep where it lies, waits in its ring as long as the application is
 * taking those before it: not for ever, not if there is none, and not if its copy is cheap. */
static void test_waits_while_others_are_taken(void **state)
{
	struct apus_mono now;
	struct apus_dp_reader_state *s;
	struct fixture f;
	int32_t next = 1;

	(void)state;
	begin(&f, &keep_all);
	match(&f);
	s = f.e.reader->matches[0];
	assert_int_equal(wire_write(&f.p, &f.e, "RED", 1, APUS_ALIVE), 0);
	wire_run(&f.p, APUS_NS_PER_MS);
	now = f.p.now;
	f.e.reader->worker->poller.polled_at = apus_mono_add(now, APUS_DP_LATE_NS);
	f.e.reader->config.lent_max = 2 * f.in.lend_max; /* its own places are never short here */
	/* Relaxed: one thread. */
	atomic_store_explicit(&f.in.lent, f.in.lend_max, memory_order_relaxed);
	assert_false(apus_dp_lent_may_wait(s, 512)); /* nobody takes */
	f.e.reader->logs.tried_at = now;
	assert_true(apus_dp_lent_may_wait(s, 512));
	f.e.reader->logs.tried_at.ns--;
	assert_false(apus_dp_lent_may_wait(s, 512)); /* the takes have stopped */
	f.e.reader->logs.tried_at = now;
	assert_false(apus_dp_lent_may_wait(s, 511));
	atomic_store_explicit(&f.in.lent, f.in.lend_max - 1, memory_order_relaxed);
	assert_false(apus_dp_lent_may_wait(s, 512));
	atomic_store_explicit(&f.in.lent, f.in.lend_max, memory_order_relaxed);
	assert_int_equal(take(&f, 1, &next), 1);
	assert_false(apus_dp_lent_may_wait(s, 512)); /* there is none before it */
	atomic_store_explicit(&f.in.lent, 0, memory_order_relaxed);
	f.e.reader->config.lent_max = 0; /* as it was allocated for */
	end(&f);
}

static void test_best_effort_displaces(void **state)
{
	static const struct wire_options o = {.max_samples = 64, .depth = 1, .reader_depth = 64};
	struct fixture f;
	int32_t next, few = (int32_t)room() + !!inline_bytes; /* one more is in the spill ring */

	(void)state;
	begin(&f, &o);
	match(&f);
	for (int32_t x = 1; x <= 20; x++)
		assert_int_equal(wire_write(&f.p, &f.e, "RED", x, APUS_ALIVE), 0);
	wire_run(&f.p, APUS_NS_PER_MS);
	/* Its slots, or cells, are few: it has the latest. */
	next = 21 - few;
	assert_int_equal(take(&f, 64, &next), few);
	assert_int_equal(f.e.writer->counters.shm_displaced.value, 20 - few);
	assert_int_equal(wire_write(&f.p, &f.e, "RED", 21, APUS_ALIVE), 0);
	wire_run(&f.p, APUS_NS_PER_MS);
	next = 21;
	assert_int_equal(take(&f, 64, &next), 1);
	assert_int_equal(lost_on_the_way(f.e.reader), 20 - few);
	for (int32_t x = 22; x <= 30; x++)
		assert_int_equal(wire_write(&f.p, &f.e, "RED", x, APUS_ALIVE), 0);
	wire_run(&f.p, APUS_NS_PER_MS);
	next = 31 - few;
	assert_int_equal(take(&f, 64, &next), few);
	assert_int_equal(lost_on_the_way(f.e.reader), 20 - few + 9 - few);
	end(&f);
}

static void test_late_joiner(void **state)
{
	static const struct wire_options o = {.reliable = true,
					      .transient_local = true,
					      .max_samples = 64,
					      .depth = 20,
					      .reader_depth = 64};
	struct fixture f;
	int32_t next = 31;

	(void)state;
	begin(&f, &o);
	for (int32_t x = 1; x <= 50; x++)
		assert_int_equal(wire_write(&f.p, &f.e, "RED", x, APUS_ALIVE), 0);
	match(&f);
	wire_run(&f.p, 10 * APUS_NS_PER_MS);
	assert_int_equal(wire_write(&f.p, &f.e, "RED", 51, APUS_ALIVE), 0);
	wire_run(&f.p, 10 * APUS_NS_PER_MS);
	assert_int_equal(take(&f, 64, &next), 21);
	assert_int_equal(f.p.a_to_b.sent, 0);
	end(&f);
}

static void test_instances(void **state)
{
	struct apus_sample s[8];
	struct fixture f;

	(void)state;
	begin(&f, &keep_all);
	match(&f);
	assert_int_equal(wire_write(&f.p, &f.e, "RED", 1, APUS_ALIVE), 0);
	assert_int_equal(wire_write(&f.p, &f.e, "BLUE", 2, APUS_ALIVE), 0);
	assert_int_equal(wire_write(&f.p, &f.e, "RED", 0, APUS_DISPOSE), 0);
	assert_int_equal(wire_write(&f.p, &f.e, "BLUE", 0, APUS_UNREGISTER), 0);
	wire_run(&f.p, APUS_NS_PER_MS);
	apus_dp_worker_take_turn(f.p.b.worker);
	assert_int_equal(apus_dp_reader_access_where(f.e.reader, NULL, NULL, true, f.p.now, s, 8),
			 4);
	for (int i = 0; i < 4; i++) {
		bool red = s[i].info.instance == s[0].info.instance;

		assert_int_equal(s[i].info.instance_state,
				 red ? APUS_STATE_DISPOSED : APUS_STATE_NO_WRITERS);
		apus_dp_loan_return(f.e.reader, &s[i]);
	}
	apus_dp_worker_end_turn(f.p.b.worker);
	end(&f);
}

/* A reader that dies with everything it was given: all of it comes back, and the writer goes on. */
static void test_death(void **state)
{
	struct fixture f;
	int32_t x = 1;

	(void)state;
	begin(&f, &keep_all);
	match(&f);
	for (; x <= 20; x++)
		assert_int_equal(wire_write(&f.p, &f.e, "RED", x, APUS_ALIVE), 0);
	assert_int_equal(f.log.tickets.count, slots_for(QUOTA));
	wire_match(&f.p, &f.e, false, &f.o);
	/* Until it is known to have let go, its slots are not written again. */
	assert_int_equal(f.e.writer->cache.count, 0);
	assert_int_equal(free_slots(&f), f.free_slots - slots_for(QUOTA));
	drop(&f);
	assert_int_equal(free_slots(&f), f.free_slots);
	for (int i = 0; i < 100; i++)
		assert_int_equal(wire_write(&f.p, &f.e, "RED", x++, APUS_ALIVE), 0);
	end(&f);
}

/* A writer that leaves while its reader is behind: nothing looks at it later (AddressSanitizer). */
static void test_writer_leaves(void **state)
{
	struct fixture f;

	(void)state;
	begin(&f, &keep_all);
	match(&f);
	for (int32_t x = 1; x <= 20; x++)
		assert_int_equal(wire_write(&f.p, &f.e, "RED", x, APUS_ALIVE), 0);
	assert_true(apus_dp_timer_armed(&f.e.writer->timers.shm));
	wire_match(&f.p, &f.e, false, &f.o);
	drop(&f);
	wire_endpoints_fini(&f.p, &f.e);
	wire_run(&f.p, 10 * APUS_NS_PER_MS);
	wire_pair_fini(&f.p);
	apus_dp_log_fini(&f.log);
	free(f.ring);
	free(f.page);
}

/* Random bytes over everything a peer can write, while the stream goes on. */
static void scribble(struct fixture *f, void *at, size_t bytes, uint64_t *random)
{
	uint8_t *b = at;

	for (int i = 0; i < 16; i++)
		b[wire_random(random, (uint32_t)bytes)] = (uint8_t)wire_random(random, 256);
	(void)f;
}

static void test_scribbling_reader(void **state)
{
	uint64_t random = 7;

	(void)state;
	for (int round = 0; round < 200; round++) {
		struct fixture f;

		begin(&f, &keep_all);
		match(&f);
		for (int32_t x = 1; x <= 30; x++) {
			wire_write(&f.p, &f.e, "RED", x, APUS_ALIVE);
			scribble(&f, f.page, sizeof(struct apus_dp_shm_page) + 8, &random);
			wire_run(&f.p, APUS_NS_PER_MS);
		}
		wire_match(&f.p, &f.e, false, &f.o);
		drop(&f);
		/* Whatever it claimed to have returned: each slot is free once. */
		assert_int_equal(free_slots(&f), f.free_slots);
		end(&f);
	}
}

static void test_scribbling_writer(void **state)
{
	uint64_t random = 9;
	uint32_t broken = 0;

	(void)state;
	for (int round = 0; round < 200; round++) {
		struct apus_sample s[64];
		struct fixture f;
		int n;

		begin(&f, &keep_all);
		match(&f);
		for (int32_t x = 1; x <= 30; x++) {
			wire_write(&f.p, &f.e, "RED", x, APUS_ALIVE);
			scribble(&f, f.ring, apus_shm_log_bytes(f.log.records.shape), &random);
			scribble(&f, f.e.writer->cache.pool.segment.base,
				 f.e.writer->cache.pool.segment.bytes, &random);
			wire_run(&f.p, APUS_NS_PER_MS);
		}
		apus_dp_worker_take_turn(f.p.b.worker);
		n = apus_dp_reader_access_where(f.e.reader, NULL, NULL, true, f.p.now, s, 64);
		for (int i = 0; i < n; i++)
			apus_dp_loan_return(f.e.reader, &s[i]);
		apus_dp_worker_end_turn(f.p.b.worker);
		broken += f.in.log.broken;
		assert_int_equal(f.in.log.broken, f.e.reader->counters.shm_broken.value);
		end(&f);
	}
	assert_true(broken > 50);
}

static void test_refuses_sizes(void **state)
{
	static const struct apus_dp_shm_terms good = {8, 0, 8, 8},
					      bad[] = {{7, 0, 8, 2},
						       {0, 0, 8, 2},
						       {8, 473, 8, 2},
						       {8, 0, 8, 0},
						       {8, 0, 8, 9},
						       {8, 0, APUS_SHM_TICKETS_MAX + 1, 2},
						       {8, 0, 8, 2, UINT64_MAX},
						       {8, 0, 8, 2, 0, 64}};
	void *page = calloc(1, shm_layout(&good).bytes);
	struct apus_dp_log log;
	struct apus_dp_shm_out out;
	struct apus_dp_shm_in in;
	uint8_t slots[512];

	(void)state;
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(bad); i++) {
		assert_int_equal(apus_dp_log_init(&log, &bad[i], NULL, NULL), APUS_EINVAL);
		assert_int_equal(apus_dp_shm_out_init(&out, &log, &bad[i], page), APUS_EINVAL);
		assert_int_equal(apus_dp_shm_in_init(&in, &bad[i], NULL, page), APUS_EINVAL);
	}
	assert_int_equal(apus_dp_shm_in_init(&in, &good, NULL, page), 0);
	in.pool = slots;
	in.pool_bytes = sizeof(slots);
	/* A cell names an offset and a size within the pool. */
	assert_ptr_equal(apus_dp_shm_in_payload(&in, 384, 0, 68), slots + 444);
	assert_null(apus_dp_shm_in_payload(&in, 384, 0, 69));
	assert_null(apus_dp_shm_in_payload(&in, 380, 0, 4));
	assert_null(apus_dp_shm_in_payload(&in, -UINT64_C(64), 0, 68));
	free(page);
}

static void test_refuses_ticket(void **state)
{
	struct fixture f;

	(void)state;
	begin(&f, &keep_all);
	match(&f);
	assert_int_equal(wire_write(&f.p, &f.e, "RED", 1, APUS_ALIVE), 0);
	f.log.records.memory->cells[APUS_SHM_DESC + 1] |=
		APUS_DP_SHM_IN_SLOT | LENT << APUS_DP_SHM_TICKET_SHIFT;
	wire_run(&f.p, APUS_NS_PER_MS);
	assert_true(f.in.failed);
	end(&f);
}

static int in_the_ring(void **state)
{
	(void)state;
	inline_bytes = 200;
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_in_order_once),
		cmocka_unit_test(test_one_timer_finds_a_lagging_reader),
		cmocka_unit_test(test_idle_time_is_no_silence),
		cmocka_unit_test(test_joiner_gets_no_replaced_sample),
		cmocka_unit_test(test_pushes_back),
		cmocka_unit_test(test_goes_on_when_pruned),
		cmocka_unit_test(test_waits_while_others_are_taken),
		cmocka_unit_test(test_best_effort_displaces),
		cmocka_unit_test(test_late_joiner),
		cmocka_unit_test(test_instances),
		cmocka_unit_test(test_death),
		cmocka_unit_test(test_writer_leaves),
		cmocka_unit_test(test_scribbling_reader),
		cmocka_unit_test(test_scribbling_writer),
		cmocka_unit_test(test_refuses_sizes),
		cmocka_unit_test(test_refuses_ticket),
	};

	int failed = cmocka_run_group_tests_name("in slots", tests, NULL, NULL);

	return failed + cmocka_run_group_tests_name("in the ring", tests, in_the_ring, NULL);
}
