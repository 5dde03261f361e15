/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A strategy reads the handler's quotes and trades until the handler ends. It then prints what was traded, and the last
 * quotes of its symbols. On the handler's host it reads shared memory, and otherwise or with APUS_SHM=off the network.
 * Usage: strategy [SYMBOL...]
 */
#include "topics.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define BATCH 64

static char **symbols;
static struct Quote *latest; /* of each of them */
static uint64_t trade_count, shares;

/* Both return the number of samples that they have taken. */
static int take_quotes(struct apus_reader *reader)
{
	struct apus_sample_info infos[BATCH];
	struct Quote quotes[BATCH];
	const int count = must(apus_take_many(reader, quotes, infos, BATCH));

	for (int i = 0; i < count; i++)
		for (int k = 0; infos[i].valid_data && symbols[k]; k++)
			if (strcmp(quotes[i].symbol, symbols[k]) == 0)
				latest[k] = quotes[i];
	return count;
}

static int take_trades(struct apus_reader *reader)
{
	struct apus_sample_info infos[BATCH];
	struct Trade trades[BATCH];
	const int count = must(apus_take_many(reader, trades, infos, BATCH));

	for (int i = 0; i < count; i++) {
		trade_count += infos[i].valid_data;
		shares += infos[i].valid_data ? trades[i].size : 0;
	}
	return count;
}

static void run(struct apus_reader *quotes, struct apus_reader *trades)
{
	struct apus_condition *has_quote, *has_trade;
	struct apus_waitset *waitset;

	must(apus_waitset_create(&waitset));
	must(apus_reader_read_condition(quotes, NULL, &has_quote));
	must(apus_reader_read_condition(trades, NULL, &has_trade));
	must(apus_waitset_attach(waitset, has_quote));
	must(apus_waitset_attach(waitset, has_trade));
	for (bool is_live = true; is_live;) {
		struct apus_matched_status status;

		apus_waitset_wait(waitset, NULL, 0, 100 * APUS_MILLISECOND_NS);
		must(apus_reader_matched_status(trades, NULL, &status));
		is_live =
			status.total == 0 || status.current > 0 || apus_reader_matched(quotes) > 0;
		while (take_quotes(quotes) + take_trades(trades) > 0)
			continue;
	}
	apus_waitset_destroy(waitset);
	apus_condition_destroy(has_quote);
	apus_condition_destroy(has_trade);
}

int main(int argc, char **argv)
{
	struct apus_participant *participant;

	symbols = argv + 1;
	latest = calloc((size_t)argc, sizeof(*latest));
	if (!latest)
		errx(1, "no memory");
	must(apus_participant_create(NULL, &participant, NULL, 0));
	run(new_reader(participant, &quote_topic), new_reader(participant, &trade_topic));
	printf("%" PRIu64 " trades, %" PRIu64 " shares\n", trade_count, shares);
	for (int k = 0; symbols[k]; k++) {
		print_top(symbols[k], (struct level){latest[k].bid, latest[k].bid_size},
			  (struct level){latest[k].ask, latest[k].ask_size});
		puts(latest[k].is_doubtful ? " (doubtful)" : "");
	}
	apus_participant_destroy(participant);
	free(latest);
	return 0;
}
