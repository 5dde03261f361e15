/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A subscriber to the quotes that pass a filter. It polls on one core. The feeds evaluate the filter,
 * so other quotes never reach this process.
 *
 * Usage: subscriber CORE SECONDS FILTER
 */
#include "meter.h"
#include "quote.h"
#include "setup.h"

static struct meter meter;

int main(int argc, char **argv)
{
	struct apus_qos qos;
	struct apus_reader_options options = {
		.size = sizeof(options), .topic = MARKET_TOPIC, .type = &Quote_type, .qos = &qos};
	struct apus_participant *participant;
	struct apus_reader *reader;
	int64_t end;

	if (argc != 4) {
		fprintf(stderr, "usage: subscriber CORE SECONDS FILTER\n");
		return 2;
	}
	participant = join_market(number_of(argv[1]));
	apus_qos_reader_default(&qos);
	set_market_qos(&qos);
	options.filter_expression = argv[3];
	must(apus_reader_new(participant, &options, &reader));

	end = now_ns() + number_of(argv[2]) * SECOND;
	for (int64_t now = 0; now < end; now = now_ns()) {
		struct apus_sample_info info;
		struct Quote quote;
		int taken;

		while ((taken = apus_take_next(reader, &quote, &info, NULL)) == 1) {
			if (!info.valid_data)
				continue;
			meter_add(&meter, quote.sent_ns, quote.strength);
			meter_note_symbol(&meter, quote.symbol, quote.sent_ns);
		}
		must(taken);
		meter_report(&meter, now_ns());
		if (apus_worker_poll(participant, 0) <= 0)
			sched_yield(); /* not needed on a core that no other subscriber shares */
	}
	return apus_participant_destroy(participant);
}
