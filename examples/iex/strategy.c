/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A strategy reads the handler's quotes and trades until the handler ends. It then prints what was traded, and the last
 * quotes of its symbols. On the handler's host it reads shared memory, and otherwise or with APUS_SHM=off the network.
 * Usage: strategy [SYMBOL...]
 */
#include "deep.h"
#include "topics.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static char **symbols;
static struct Quote *latest; /* of each of them */
static uint64_t trade_count, shares, break_count, broken_shares, odd_lots, extended_hours;

static void on_quote(const struct Quote *quote)
{
	for (int k = 0; symbols[k]; k++)
		if (strcmp(quote->symbol, symbols[k]) == 0)
			latest[k] = *quote;
}

static void on_trade(const struct Trade *t)
{
	*(t->is_break ? &break_count : &trade_count) += 1;
	*(t->is_break ? &broken_shares : &shares) += t->size;
	odd_lots += !t->is_break && t->conditions & DEEP_ODD_LOT;
	extended_hours += !t->is_break && t->conditions & DEEP_EXTENDED_HOURS;
}

static void run(struct apus_participant *participant)
{
	struct apus_reader *quotes = new_reader(participant, &quote_topic);
	struct apus_event_queue *queue;
	int come = 0, gone = 0; /* writers */

	must(apus_event_queue_create(participant, &queue));
	must(apus_event_queue_add(queue, quotes, NULL));
	must(apus_event_queue_add(queue, new_reader(participant, &trade_topic), NULL));
	while (come == 0 || gone < come) {
		const struct apus_event *events;
		int count;

		must(apus_event_queue_wait(queue, APUS_INFINITE_NS));
		count = must(apus_event_queue_take(queue, &events));
		for (const struct apus_event *e = events; e < events + count; e++) {
			come += e->kind == APUS_EVENT_WRITER_MATCHED;
			gone += e->kind == APUS_EVENT_WRITER_GONE;
			if (e->kind == APUS_EVENT_SAMPLE && e->source == quotes)
				on_quote(e->value);
			else if (e->kind == APUS_EVENT_SAMPLE)
				on_trade(e->value);
		}
	}
}

int main(int argc, char **argv)
{
	struct apus_participant *participant;

	symbols = argv + 1;
	latest = calloc((size_t)argc, sizeof(*latest));
	if (!latest)
		errx(1, "no memory");
	must(apus_participant_create(NULL, &participant, NULL, 0));
	run(participant);
	printf("%" PRIu64 " trades, %" PRIu64 " shares\n", trade_count, shares);
	printf("%" PRIu64 " odd lots, %" PRIu64 " in extended hours, %" PRIu64
	       " broken with %" PRIu64 " shares\n",
	       odd_lots, extended_hours, break_count, broken_shares);
	for (int k = 0; symbols[k]; k++) {
		print_top(symbols[k], (struct level){latest[k].bid, latest[k].bid_size},
			  (struct level){latest[k].ask, latest[k].ask_size});
		if ((latest[k].status && latest[k].status != 'T') || latest[k].is_halted_on_iex)
			fputs(" (halted)", stdout);
		puts(latest[k].is_doubtful ? " (doubtful)" : "");
	}
	apus_participant_destroy(participant);
	free(latest);
	return 0;
}
