/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A feed handler: one thread receives IEX's DEEP feed, keeps the books, and publishes quotes and trades.
 * The feed and the samples share the participant's network, which the APUS_ variables choose.
 */
#include "deep.h"
#include "topics.h"

#include <getopt.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <time.h>

#define NAP_NS (100 * APUS_MILLISECOND_NS)

static const char usage[] =
	"usage: handler [OPTION...] [SYMBOL...]\n"
	"  --group ADDRESS  --port N  --source ADDRESS   the feed; \"\" as the group is unicast\n"
	"  --strategies N   waits for so many readers before it joins the feed\n"
	"  --idle SECONDS   ends after so long a pause of the feed; otherwise at SIGINT or SIGTERM\n"
	"  --poll           never sleeps, which needs a core of its own\n"
	"It prints \"ready\" when it has joined, and at the end its figures and the books of the symbols.";

static struct apus_udp_options options = {
	.size = sizeof(options), .port = DEEP_PORT, .group = DEEP_GROUP};
static uint32_t strategy_count, idle_s;
static bool polls;

static struct apus_writer *quotes, *trades;
static struct deep feed;
static volatile sig_atomic_t is_stopped;

static void publish_quote(const struct Quote *quote)
{
	must(apus_write(quotes, quote));
}

static void publish_trade(const struct Trade *trade)
{
	must(apus_write(trades, trade));
}

static void stop(int signal_number)
{
	is_stopped = signal_number;
}

static void run(struct apus_participant *participant, struct apus_udp *udp)
{
	struct apus_datagram packets[APUS_UDP_BURST_MAX];
	struct apus_condition *has_packet;
	struct apus_waitset *waitset;
	time_t heard = 0;

	must(apus_udp_condition(udp, &has_packet));
	must(apus_waitset_create(&waitset));
	if (!polls)
		must(apus_waitset_attach(waitset, has_packet));
	for (;;) {
		const bool may_end = is_stopped || (idle_s && heard && time(NULL) - heard > idle_s);
		const int count = must(apus_udp_receive(udp, packets, APUS_UDP_BURST_MAX));

		for (int i = 0; i < count; i++)
			deep_apply(&feed, packets[i].bytes, packets[i].length);
		/* This sends the rest of a burst, and the repairs. */
		apus_worker_poll(participant, 0);
		if (count > 0)
			heard = time(NULL);
		else if (may_end)
			break;
		else if (!polls)
			apus_waitset_wait(waitset, NULL, 0, NAP_NS);
	}
	apus_waitset_destroy(waitset);
	apus_condition_destroy(has_packet);
}

/* ---- the figures ---- */

static int pause_us(uint64_t percent)
{
	uint64_t seen = feed.pauses[0];
	int us = 0;

	while (feed.packets > 1 && seen * 100 < percent * (feed.packets - 1))
		seen += feed.pauses[++us];
	return us;
}

static void print_feed(uint64_t dropped)
{
	uint64_t total = 0;

	printf("packets: %" PRIu64 " with messages, %" PRIu64 " with one, %" PRIu64 " bad, %" PRIu64
	       " dropped\n",
	       feed.packets, feed.single_packets, feed.bad_packets, dropped);
	printf("pauses: p10 %d, p25 %d, p50 %d us\n", pause_us(10), pause_us(25), pause_us(50));
	printf("gaps: %" PRIu64 ", with %" PRIu64 " messages; %" PRIu64 " repeated or late\n",
	       feed.gaps, feed.missed, feed.repeated);
	for (int type = 0; type <= UINT8_MAX; type++)
		total += feed.messages[type];
	printf("messages: %" PRIu64, total);
	for (int type = '!'; type <= '~'; type++)
		if (feed.messages[type])
			printf(", '%c' %" PRIu64, type, feed.messages[type]);
	printf("\n");
}

static void print_books(char **symbols)
{
	size_t quoted = 0, traded = 0, levels = 0;

	for (size_t i = 0; i < feed.books.room; i++) {
		const struct book *b = &feed.books.at[i];

		quoted += b->had_level;
		traded += b->had_trade;
		levels += b->sides[BUY].count + b->sides[SELL].count;
	}
	printf("books: %zu symbols, %zu levels\n", quoted, levels);
	printf("traded: %" PRIu64 " shares of %zu symbols\n", feed.shares, traded);
	for (; *symbols; symbols++) {
		char padded[SYMBOL_BYTES + 1];
		const struct book *b;

		snprintf(padded, sizeof(padded), "%-8.8s", *symbols);
		b = books_get(&feed.books, padded);
		print_top(b->symbol, book_best(b, BUY), book_best(b, SELL));
		printf("; %u and %u levels\n", b->sides[BUY].count, b->sides[SELL].count);
	}
}

/* ---- starting ---- */

static uint32_t number(void)
{
	char *end;
	const unsigned long value = strtoul(optarg, &end, 10);

	if (end == optarg || *end || value > INT32_MAX)
		errx(2, "\"%s\" is no whole number\n%s", optarg, usage);
	return (uint32_t)value;
}

static void parse(int argc, char **argv)
{
	static const struct option known[] = {{"group", 1, 0, 'g'},  {"port", 1, 0, 'p'},
					      {"source", 1, 0, 's'}, {"strategies", 1, 0, 'n'},
					      {"idle", 1, 0, 'i'},   {"poll", 0, 0, 'l'},
					      {"help", 0, 0, 'h'},   {0, 0, 0, 0}};

	for (int letter; (letter = getopt_long(argc, argv, "", known, NULL)) != -1;) {
		switch (letter) {
		case 'g': options.group = *optarg ? optarg : NULL; break;
		case 'p': options.port = number(); break;
		case 's': options.source = optarg; break;
		case 'n': strategy_count = number(); break;
		case 'i': idle_s = number(); break;
		case 'l': polls = true; break;
		case 'h': puts(usage); exit(0);
		default: errx(2, "%s", usage);
		}
	}
}

static struct apus_participant *join(void)
{
	struct apus_config *config = apus_config_create();
	struct apus_participant *participant;
	char why[512] = "no memory";

	if (!config || apus_config_set(config, "worker.mode", "driven", why, sizeof(why)) != 0 ||
	    apus_config_load_environment(config, why, sizeof(why)) != 0 ||
	    apus_participant_create(config, &participant, why, sizeof(why)) != 0)
		errx(1, "%s", why);
	apus_config_destroy(config);
	return participant;
}

int main(int argc, char **argv)
{
	struct apus_participant *participant;
	struct apus_udp *udp;

	parse(argc, argv);
	participant = join();
	quotes = new_writer(participant, &quote_topic);
	trades = new_writer(participant, &trade_topic);
	must(apus_writer_wait_matched(quotes, strategy_count, APUS_INFINITE_NS));
	must(apus_writer_wait_matched(trades, strategy_count, APUS_INFINITE_NS));
	must(apus_udp_open(participant, &options, &udp));
	feed.on_quote = publish_quote;
	feed.on_trade = publish_trade;
	signal(SIGINT, stop);
	signal(SIGTERM, stop);
	puts("ready");
	fflush(stdout);

	run(participant, udp);

	print_feed(apus_udp_dropped(udp));
	print_books(argv + optind);
	if (apus_writer_wait_acked(quotes, 30 * APUS_SECOND_NS) != 0 ||
	    apus_writer_wait_acked(trades, 30 * APUS_SECOND_NS) != 0)
		warnx("a strategy has not got the last samples");
	apus_participant_destroy(participant);
	books_free(&feed.books);
	return feed.gaps || feed.bad_packets;
}
