/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One way, to one or several readers of the other side. Streams: as many as go, counted where they arrive. Fan-out:
 * what a write costs the writer, by the number of readers; it writes a few samples at a time and then waits
 * until all have been read, so that no full queue is in the time.
 *
 * Nothing in DDS holds a KEEP_LAST writer back, and an overloaded reader receives far less than it could. With a
 * window, the readers report their counts through the shared page, and the writer waits for them.
 *
 * A stream with a rate follows a schedule. The reader times the last sample of each burst from when the burst was
 * due, so a stall counts against every sample that it delays.
 */
#include "routes.h"

#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define BURST               16            /* writes timed together */
#define WARM_UP             (100 * BURST) /* writes that are not counted */
#define IDLE_NS             (300 * NS_PER_MS)
#define TAIL_NS             NS_PER_SEC /* the longest wait for samples after the writer has drained */
#define POLL_EVERY          16
#define SCHEDULE_WARM_UP_NS (30 * NS_PER_MS)

/* When the burst with this sample is due, from the start of the schedule. */
static int64_t due_ns(const struct routes_options *o, uint64_t number)
{
	return (int64_t)((number - 1) / o->burst * o->burst) * NS_PER_SEC / o->rate;
}

static void note_delay(struct side *s, uint64_t number)
{
	/* Relaxed: the leader stored it before it wrote the first sample. */
	int64_t start = atomic_load_explicit(&s->shared->start_ns, memory_order_relaxed);
	int64_t elapsed = now_ns() - start;

	if (number % s->o->burst == 0 && elapsed >= SCHEDULE_WARM_UP_NS)
		histogram_add(&s->shared->delays, (uint64_t)(elapsed - due_ns(s->o, number)));
}

static void on_sample(void *user, const void *sample)
{
	struct inlet *in = user;
	struct side *s = in->side;
	uint64_t number = routes_read(in, sample);

	if (s->o->rate)
		note_delay(s, number);
	in->disordered += number <= in->last;
	in->last = number;
	in->count++;
	if (in->count % 64 == 1 || in->count < 4096)
		in->last_ns = now_ns();
	if (s->o->mode == MODE_FANOUT) {
		/* Relaxed: a count to wait for. */
		atomic_store_explicit(&s->shared->received[in->idx], number, memory_order_relaxed);
	} else if (s->o->window && in->count >= in->next_report) {
		in->next_report = in->count + s->o->window / 4;
		/* Relaxed, read by window_end(): only a count. */
		atomic_store_explicit(&s->shared->received[in->idx], in->count,
				      memory_order_relaxed);
	}
}

/* ---- the follower ---- */

static uint64_t count_of(const struct side *s)
{
	uint64_t n = 0;

	for (uint32_t i = 0; i < s->o->readers; i++)
		n += ((volatile const struct inlet *)&s->in[s->size_idx][i])->count;
	return n;
}

static void report(struct side *s)
{
	struct inlet *in = s->in[s->size_idx];

	s->shared->count = count_of(s);
	s->shared->disordered = 0;
	for (uint32_t i = 0; i < s->o->readers; i++)
		s->shared->disordered += in[i].disordered;
	s->shared->last_ns = in[0].last_ns;
	/* Not when the next block begins: a listener may have its first samples by then. */
	for (uint32_t i = 0; i < s->o->readers; i++)
		in[i].count = in[i].last = in[i].next_report = 0;
}

void stream_follow(struct side *s, uint32_t order)
{
	uint64_t seen = 0;
	int64_t moved = now_ns(), ended = 0;

	while (routes_order_stands(s, order)) {
		uint64_t sent, count;

		for (uint32_t i = 0; i < POLL_EVERY; i++)
			routes_poll(s);
		/* Acquire, pairs with stream_lead(). */
		sent = atomic_load_explicit(&s->shared->sent, memory_order_acquire);
		if (sent == UINT64_MAX)
			continue;
		count = count_of(s);
		if (count != seen)
			moved = now_ns();
		seen = count;
		ended = ended ? ended : now_ns();
		if (count < sent * s->o->readers && (s->o->window || now_ns() - moved < IDLE_NS) &&
		    now_ns() - ended < TAIL_NS)
			continue;
		report(s);
		/* Release, pairs with stream_lead(). */
		atomic_store_explicit(&s->shared->sent, 0, memory_order_release);
		while (routes_order_stands(s, order))
			routes_poll(s);
	}
}

/* ---- the leader ---- */

static uint64_t write_single(struct side *s)
{
	while (!routes_put(s))
		routes_poll(s);
	return 1;
}

static uint64_t write_batch(struct side *s)
{
	uint32_t bytes = s->o->bytes[s->size_idx], n;

	for (uint32_t i = 0; i < BATCH; i++) {
		uint64_t number = s->number + i + 1;

		memcpy(s->source + (size_t)i * bytes, &number, sizeof(number));
	}
	n = s->peer->write_many(s->out[s->size_idx], s->source, BATCH);
	s->number += n;
	if (n == 0)
		routes_poll(s);
	return n;
}

/*
 * The writes between two clock reads, for an implementation with threads. Over loopback they are as many as for
 * the others. On a congested path each write can block for a second, so there is only one.
 */
static void write_blocking(struct side *s)
{
	const uint32_t count = s->o->netns[0] ? 1 : POLL_EVERY;

	for (uint32_t i = 0; i < count; i++)
		if (!routes_put(s))
			return;
}

/* The last sample that the window allows. */
static uint64_t window_end(const struct side *s)
{
	uint64_t end = UINT64_MAX;

	for (uint32_t i = 0; s->o->window && i < s->o->readers; i++) {
		/* Relaxed, written by on_sample(): only a count. */
		uint64_t count =
			atomic_load_explicit(&s->shared->received[i], memory_order_relaxed);

		end = MIN(end, count + s->o->window);
	}
	return end;
}

static void pause_writer(struct side *s)
{
	if (s->peer->flush)
		s->peer->flush(s->out[s->size_idx]);
	if (s->peer->poll)
		routes_poll(s);
	if (!s->peer->poll || s->o->defaults)
		sched_yield(); /* the implementation's threads share this core */
}

static void run_stream(struct side *s, uint32_t ms)
{
	bool many = s->o->batch && s->peer->write_many && s->o->bytes[s->size_idx] <= 65536;
	int64_t end = now_ns() + ms * NS_PER_MS;
	/* On a busy host, the window can stay full for all of a short run. */
	const uint64_t least = s->number + (s->o->window ? 2 * BATCH : 0);
	uint64_t allowed = 0;

	do {
		if (s->number >= allowed && s->number >= (allowed = window_end(s))) {
			pause_writer(s);
			continue;
		}
		if (!s->peer->poll) {
			write_blocking(s);
			continue;
		}
		for (uint32_t i = 0; i < POLL_EVERY; i++)
			(void)(many ? write_batch(s) : write_single(s));
		routes_poll(s);
	} while (now_ns() < end + (s->number < least ? TAIL_NS : 0));
}

/* A writer that falls behind its schedule still stops on time. */
static void run_schedule(struct side *s)
{
	const int64_t start = now_ns(), length = SCHEDULE_WARM_UP_NS + s->o->block_ms * NS_PER_MS;

	memset(&s->shared->delays, 0, sizeof(s->shared->delays));
	/* Relaxed: the first sample carries it to note_delay(). */
	atomic_store_explicit(&s->shared->start_ns, start, memory_order_relaxed);
	for (int64_t elapsed = 0; elapsed < length; elapsed = now_ns() - start) {
		for (uint32_t i = 0; i < BATCH && due_ns(s->o, s->number + 1) <= elapsed; i++)
			for (uint32_t k = 0; k < s->o->burst; k++)
				write_single(s);
		pause_writer(s);
	}
}

static void await_all(struct side *s)
{
	int64_t limit = now_ns() + NS_PER_SEC;

	for (uint32_t i = 0; i < s->o->readers; i++)
		/* Relaxed: a count to wait for. */
		while (atomic_load_explicit(&s->shared->received[i], memory_order_relaxed) !=
			       s->number &&
		       now_ns() < limit)
			routes_poll(s);
}

static void run_fanout(struct side *s, struct histogram *h)
{
	int64_t end = now_ns() + s->o->block_ms * NS_PER_MS, now, start;

	do {
		start = now_ns();
		for (uint32_t i = 0; i < BURST; i++)
			write_single(s);
		now = now_ns();
		if (s->number > WARM_UP || now > end + NS_PER_SEC / 2)
			histogram_add(h, (uint64_t)(now - start) / BURST);
		await_all(s);
	} while (now < end || (s->number < 2 * WARM_UP && now < end + NS_PER_SEC));
}

static void await_report(struct side *s)
{
	struct shared *m = s->shared;

	/* Release, pairs with stream_follow(). */
	atomic_store_explicit(&m->sent, s->number, memory_order_release);
	/* Acquire, pairs with stream_follow(): the report is there. */
	while (atomic_load_explicit(&m->sent, memory_order_acquire) != 0)
		routes_poll(s);
	/* Relaxed: the next order publishes it. */
	atomic_store_explicit(&m->sent, UINT64_MAX, memory_order_relaxed);
}

static void drive_to_end(struct side *s)
{
	int64_t limit = now_ns() + IDLE_NS;

	while (count_of(s->driven) < s->number * s->o->readers && now_ns() < limit) {
		uint64_t before = count_of(s->driven);

		routes_poll(s);
		if (count_of(s->driven) != before)
			limit = now_ns() + IDLE_NS;
	}
	report(s->driven);
}

void stream_lead(struct side *s)
{
	static struct histogram h;
	struct shared *m = s->shared;
	uint64_t warm_count;
	int64_t start;
	double seconds, count;

	memset(&h, 0, sizeof(h));
	s->number = 0;
	for (uint32_t i = 0; i < s->o->readers; i++)
		/* Relaxed: on_sample() stores only after this block's first write. */
		atomic_store_explicit(&m->received[i], 0, memory_order_relaxed);
	if (s->o->mode == MODE_STREAM && !s->o->rate && s->o->warm_up_ms)
		run_stream(s, s->o->warm_up_ms);
	warm_count = s->number;
	start = now_ns();
	if (s->o->mode == MODE_FANOUT)
		run_fanout(s, &h);
	else if (s->o->rate)
		run_schedule(s);
	else
		run_stream(s, s->o->block_ms);
	if (s->o->mode == MODE_STREAM)
		s->peer->drain(s->out[s->size_idx]);
	if (s->driven)
		drive_to_end(s);
	else
		await_report(s);
	seconds = (double)(m->last_ns - start) / 1e9;
	count = (double)m->count / s->o->readers - (double)warm_count;
	printf("\"sent\":%llu,\"received\":%llu,\"disordered\":%llu,\"samples_per_second\":%.0f",
	       (unsigned long long)s->number, (unsigned long long)m->count,
	       (unsigned long long)m->disordered, seconds > 0 && count > 0 ? count / seconds : 0);
	if (s->o->mode == MODE_FANOUT || s->o->rate) {
		printf(",");
		routes_print_histogram(s, s->o->mode == MODE_FANOUT ? &h : &m->delays);
	}
}

void stream_open(struct side *s)
{
	/* Relaxed: nobody looks at it before the first order. */
	atomic_store_explicit(&s->shared->sent, UINT64_MAX, memory_order_relaxed);
	for (uint32_t i = 0; i < s->o->size_count; i++) {
		if (s->idx != 1) {
			s->out[i] = routes_open(s, i, true, "stream", NULL, NULL);
			continue;
		}
		for (uint32_t k = 0; k < s->o->readers; k++) {
			struct inlet *in = &s->in[i][k];

			*in = (struct inlet){.side = s, .idx = k, .bytes = s->o->bytes[i]};
			in->end = routes_open(s, i, false, "stream", on_sample, in);
		}
	}
}
