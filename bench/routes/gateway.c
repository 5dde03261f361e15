/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A gateway: one event loop publishes a feed as fast as it can, and polls for orders after every 16 writes.
 * The follower receives the feed, and sends the orders by the clock. Each order carries the time of its write,
 * so the gateway measures how late its input comes.
 */
#include "routes.h"

#include <stdio.h>
#include <string.h>

#define POLL_EVERY 16
/* Between two orders, unless --rate says otherwise. */
#define ORDER_NS 100000

static void on_order(void *user, const void *sample)
{
	const struct inlet *in = user;

	if (in->side->histogram)
		histogram_add(in->side->histogram, (uint64_t)now_ns() - routes_read(in, sample));
}

static void on_feed(void *user, const void *sample)
{
	struct inlet *in = user;

	in->last = routes_read(in, sample);
	if (++in->count % 1024 == 0)
		/* Relaxed, read by gateway_lead(): only a count. */
		atomic_store_explicit(&in->side->shared->received[0], in->count,
				      memory_order_relaxed);
}

void gateway_follow(struct side *s, uint32_t order)
{
	const int64_t period_ns = s->o->rate ? NS_PER_SEC / s->o->rate : ORDER_NS;

	for (int64_t due_ns = 0; routes_order_stands(s, order); routes_poll(s)) {
		const int64_t now = now_ns();

		if (now < due_ns)
			continue;
		due_ns = now + period_ns;
		s->number = (uint64_t)now - 1; /* routes_put() counts it up */
		(void)routes_put(s);
	}
}

static void run_loop(struct side *s, uint32_t ms)
{
	for (const int64_t end = now_ns() + ms * NS_PER_MS; now_ns() < end; routes_poll(s))
		for (uint32_t i = 0; i < POLL_EVERY && routes_put(s); i++)
			continue;
}

static uint64_t count_received(const struct side *s)
{
	/* Relaxed, written by on_feed(): only a count. */
	return atomic_load_explicit(&s->shared->received[0], memory_order_relaxed);
}

void gateway_lead(struct side *s)
{
	static struct histogram delays;
	uint64_t count;
	int64_t start;

	s->histogram = NULL;
	run_loop(s, s->o->warm_up_ms);
	memset(&delays, 0, sizeof(delays));
	s->histogram = &delays;
	count = count_received(s);
	start = now_ns();
	run_loop(s, s->o->block_ms);
	s->histogram = NULL;
	printf("\"samples_per_second\":%.0f,",
	       (double)(count_received(s) - count) * 1e9 / (double)(now_ns() - start));
	routes_print_histogram(s, &delays);
}

void gateway_open(struct side *s)
{
	static const char *const topics[2] = {"feed", "orders"};
	const uint32_t idx = s->idx & 1;

	for (uint32_t i = 0; i < s->o->size_count; i++) {
		struct inlet *in = &s->in[i][0];

		*in = (struct inlet){.side = s, .bytes = s->o->bytes[i]};
		s->out[i] = routes_open(s, i, true, topics[idx], NULL, NULL);
		in->end = routes_open(s, i, false, topics[!idx], idx ? on_feed : on_order, in);
	}
}
