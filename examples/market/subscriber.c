/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A subscriber to the quotes that pass a filter. It polls on one core. The feeds evaluate the filter,
 * so other quotes never reach this process.
 *
 * Usage: subscriber CORE SECONDS FILTER. An empty filter passes all quotes.
 */
#include "meter.h"
#include "quote.h"
#include "setup.h"

#define QUOTES_PER_TAKE 64

static struct meter meter;

/* Returns how many samples it has taken. One call for many is what keeps up with a fast feed. */
static int take_quotes(struct apus_reader *reader)
{
	struct apus_sample_info infos[QUOTES_PER_TAKE];
	struct Quote quotes[QUOTES_PER_TAKE];
	const int count = apus_take_many(reader, quotes, infos, QUOTES_PER_TAKE);
	const int64_t now = count ? now_ns() : 0;

	must(count);
	for (int i = 0; i < count; i++) {
		if (!infos[i].valid_data)
			continue;
		meter_add(&meter, quotes[i].sent_ns, quotes[i].strength, now);
		meter_note_symbol(&meter, quotes[i].symbol, quotes[i].sent_ns);
	}
	return count;
}

int main(int argc, char **argv)
{
	struct apus_qos qos;
	struct apus_reader_options options = {
		.size = sizeof(options), .type = &Quote_type, .qos = &qos};
	struct apus_participant *participant;
	struct apus_reader *readers[MARKET_TOPICS];
	const int reader_count = topic_count();
	int64_t end;

	if (argc != 4) {
		fprintf(stderr, "usage: subscriber CORE SECONDS FILTER\n");
		return 2;
	}
	participant = join_market(number_of(argv[1]));
	apus_qos_reader_default(&qos);
	set_market_qos(&qos);
	options.filter_expression = *argv[3] ? argv[3] : NULL;
	for (int i = 0; i < reader_count; i++) {
		options.topic = topic_name(i);
		must(apus_reader_new(participant, &options, &readers[i]));
	}

	end = now_ns() + number_of(argv[2]) * SECOND;
	for (int64_t now = now_ns(); now < end; now = now_ns()) {
		int taken = 0;

		for (int i = 0; i < reader_count; i++)
			taken += take_quotes(readers[i]);
		meter_report(&meter, now);
		if (taken < QUOTES_PER_TAKE && apus_worker_poll(participant, 0) <= 0)
			sched_yield(); /* not needed on a core that no other subscriber shares */
	}
	return apus_participant_destroy(participant);
}
