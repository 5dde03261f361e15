/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A subscriber to the quotes that pass a filter. It polls one event queue for all topics. The feeds evaluate the filter,
 * so other quotes never reach this process.
 *
 * Usage: subscriber CORE SECONDS FILTER. An empty filter passes all quotes.
 */
#include "meter.h"
#include "quote.h"
#include "setup.h"

static struct meter meter;

/* Returns how many events it has taken. The take polls the worker too. */
static int take_quotes(struct apus_event_queue *queue)
{
	const struct apus_event *events;
	const int count = apus_event_queue_take(queue, &events);
	const int64_t now = count ? now_ns() : 0;

	must(count);
	for (int i = 0; i < count; i++) {
		const struct Quote *quote = events[i].value;

		if (!quote)
			continue;
		meter_add(&meter, quote->sent_ns, quote->strength, now);
		meter_note_symbol(&meter, quote->symbol, quote->sent_ns);
	}
	return count;
}

int main(int argc, char **argv)
{
	struct apus_qos qos;
	struct apus_reader_options options = {
		.size = sizeof(options), .type = &Quote_type, .qos = &qos};
	struct apus_participant *participant;
	struct apus_event_queue *queue;
	struct apus_reader *reader;
	int64_t end;

	if (argc != 4) {
		fprintf(stderr, "usage: subscriber CORE SECONDS FILTER\n");
		return 2;
	}
	participant = join_market(number_of(argv[1]));
	apus_qos_reader_default(&qos);
	set_market_qos(&qos);
	options.filter_expression = *argv[3] ? argv[3] : NULL;
	must(apus_event_queue_create(participant, &queue));
	for (int i = 0; i < topic_count(); i++) {
		options.topic = topic_name(i);
		must(apus_reader_new(participant, &options, &reader));
		must(apus_event_queue_add(queue, reader, NULL));
	}

	end = now_ns() + number_of(argv[2]) * SECOND;
	for (int64_t now = now_ns(); now < end; now = now_ns()) {
		meter_report(&meter, now);
		if (take_quotes(queue) == 0)
			sched_yield(); /* not needed on a core that no other subscriber shares */
	}
	return apus_participant_destroy(participant);
}
