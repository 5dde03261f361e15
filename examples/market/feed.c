/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A market-data feed: it publishes quotes of 5,000 symbols in turn. Run two with different strengths,
 * and subscribers use the stronger one for as long as it lives.
 *
 * Usage: feed CORE SECONDS STRENGTH QUOTES_PER_SECOND
 */
#include "quote.h"
#include "setup.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>
#include <unistd.h>

#define WRITES_PER_POLL 128

static struct Quote quotes[MARKET_SYMBOLS];

/* The symbols are A000 to E999. */
static void list_symbols(int strength)
{
	for (uint32_t i = 0; i < MARKET_SYMBOLS; i++) {
		quotes[i] = (struct Quote){.bid = 10 + i % 490, .strength = strength};
		snprintf(quotes[i].symbol, sizeof(quotes[i].symbol), "%c%03u", 'A' + i % 5, i / 5);
	}
}

static void publish(struct apus_writer *writer, uint64_t number, int64_t sent_ns)
{
	struct Quote *quote = &quotes[number % MARKET_SYMBOLS];

	quote->ask = quote->bid + 0.01 * (double)(1 + number % 7);
	quote->size = 100 * (uint32_t)(1 + number % 11);
	quote->sent_ns = sent_ns;
	must(apus_write(writer, quote));
}

static int64_t cpu_ns(void)
{
	struct timespec used;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
	return used.tv_sec * SECOND + used.tv_nsec;
}

/* writer.filtered counts the samples that the writer did not send because of a reader's filter. */
static void find_filtered(const struct apus_stat *stat, void *filtered)
{
	if (strcmp(stat->name, "writer.filtered") == 0)
		*(uint64_t *)filtered = stat->value;
}

static void report(struct apus_writer *writer, uint64_t written, int64_t writing_ns)
{
	uint64_t filtered = 0;

	apus_visit_writer_stats(writer, find_filtered, &filtered);
	printf("{\"time_ns\":%" PRId64 ",\"count\":%" PRIu64 ",\"filtered\":%" PRIu64
	       ",\"readers\":%u,\"writing_ns\":%" PRId64 "}\n",
	       now_ns(), written, filtered, apus_writer_matched(writer), writing_ns);
	fflush(stdout);
}

/* A few symbols get most quotes. A quote has the time of its burst, so its delay includes the writes before it. */
static void publish_bursts(struct apus_participant *participant, struct apus_writer **writers,
			   int64_t period_ns, int64_t end)
{
	for (int64_t due = now_ns(); due < end;
	     due += (int64_t)(-log(1 - drand48()) * (double)(MARKET_BURST * period_ns))) {
		do
			apus_worker_poll(participant, 0);
		while (now_ns() < due);
		do {
			const uint64_t symbol = (uint64_t)pow(MARKET_SYMBOLS, drand48()) - 1;

			publish(writers[symbol % MARKET_TOPICS], symbol, due);
		} while (drand48() * MARKET_BURST >= 1);
	}
}

int main(int argc, char **argv)
{
	struct apus_qos qos;
	struct apus_writer_options options = {
		.size = sizeof(options), .type = &Quote_type, .qos = &qos};
	struct apus_participant *participant;
	struct apus_writer *writers[MARKET_TOPICS] = {0};
	int64_t start, end, next_report, period_ns, writing_ns = 0;
	uint64_t written = 0;

	if (argc != 5 || number_of(argv[4]) < 1 || number_of(argv[4]) > SECOND) {
		fprintf(stderr, "usage: feed CORE SECONDS STRENGTH QUOTES_PER_SECOND\n");
		return 2;
	}
	participant = join_market(number_of(argv[1]));
	apus_qos_writer_default(&qos);
	set_market_qos(&qos);
	qos.strength = number_of(argv[3]);
	qos.autodispose = false; /* a symbol lives on when its feed ends */
	for (int i = 0; i < topic_count(); i++) {
		options.topic = topic_name(i);
		must(apus_writer_new(participant, &options, &writers[i]));
	}
	list_symbols(qos.strength);

	period_ns = SECOND / number_of(argv[4]);
	start = next_report = now_ns();
	end = start + number_of(argv[2]) * SECOND;
	if (topic_count() > 1)
		publish_bursts(participant, writers, period_ns, end);
	for (int64_t now = now_ns(); now < end; now = now_ns()) {
		const uint64_t due = (uint64_t)((now - start) / period_ns) + 1;
		const int64_t before = cpu_ns();

		for (int i = 0; i < WRITES_PER_POLL && written < due; i++)
			publish(writers[0], written++, now_ns());
		writing_ns += cpu_ns() - before;
		apus_worker_poll(participant, 0); /* acknowledgements and repairs */
		if (now >= next_report) {
			report(writers[0], written, writing_ns);
			next_report += MARKET_REPORT_NS;
		}
		if (written == due)
			usleep(100); /* a real feed would wait for its exchange here */
	}
	return apus_participant_destroy(participant);
}
