/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A feed handler: one thread receives the lines of IEX's DEEP feed, keeps the books, and publishes quotes and trades.
 * The APUS_ variables choose the network of the samples, which the feed shares unless a line names its interface.
 */
#include "lines.h"
#include "topics.h"

#include <getopt.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <time.h>

#define NAP_NS  (100 * APUS_MILLISECOND_NS)
#define WAIT_NS (20 * APUS_MILLISECOND_NS)

static const char usage[] =
	"usage: handler [OPTION...] [SYMBOL...]\n"
	"  --group ADDRESS  a line of the feed; give it once for each. \"\" is unicast\n"
	"  --port N  --source ADDRESS  --interface NAME   of the line before them, or else of all\n"
	"  --wait MS        how long a gap waits for another line (default 20; 0 with one line)\n"
	"  --strategies N   waits for so many readers before it joins the feed\n"
	"  --idle SECONDS   ends after so long a pause of the feed; otherwise at SIGINT or SIGTERM\n"
	"  --poll           never sleeps, which needs a core of its own\n"
	"It prints \"ready\" when it has joined, and at the end its figures and the books of the symbols.\n"
	"It exits with 1 if messages are missing or damaged, or none has come.";

static struct apus_udp_group groups[LINES_MAX],
	defaults = {.size = sizeof(defaults), .address = DEEP_GROUP, .port = DEEP_PORT};
static int line_count;
static uint32_t strategy_count, idle_s;
static bool polls;

static struct apus_writer *quotes, *trades;
static struct deep feed;
static struct lines lines = {.feed = &feed, .wait_ns = -1};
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

static int64_t now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * APUS_SECOND_NS + now.tv_nsec;
}

/* The port has joined the groups in the order of their lines. What comes by unicast counts for the first. */
static void put_packet(const struct apus_datagram *packet)
{
	const int group_idx = apus_datagram_group(packet);

	lines_put(&lines, group_idx == APUS_UDP_NO_GROUP ? 0 : group_idx, packet->bytes,
		  packet->length, packet->reception_time_ns);
}

static void run(struct apus_participant *participant, struct apus_udp *udp)
{
	struct apus_event_queue *queue;
	const struct apus_event *events;
	int64_t heard_ns = 0;

	must(apus_event_queue_create(participant, &queue));
	must(apus_event_queue_add_udp(queue, udp, NULL));
	for (;;) {
		const int64_t now = now_ns();
		const bool may_end = is_stopped || (idle_s && heard_ns &&
						    now - heard_ns > idle_s * APUS_SECOND_NS);
		const int count = must(apus_event_queue_take(queue, &events));
		int64_t due_ns = now;

		for (int i = 0; i < count; i++)
			if (events[i].kind == APUS_EVENT_DATAGRAM)
				put_packet(events[i].datagram);
		if (count == 0)
			due_ns = lines_expire(&lines, may_end ? INT64_MAX : now);
		if (count > 0)
			heard_ns = now;
		else if (may_end)
			break;
		else if (!polls)
			apus_event_queue_wait(queue, due_ns - now < NAP_NS ? due_ns - now : NAP_NS);
	}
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
	printf("restarts: %" PRIu64 "\n", feed.restarts);
	for (int i = 0; i < line_count; i++)
		printf("line %c: %" PRIu64 " packets, %" PRIu64 " first\n", 'A' + i,
		       lines.at[i].packets, lines.at[i].firsts);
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
	printf("traded: %" PRIu64 " shares of %zu symbols; %" PRIu64 " broken\n", feed.shares,
	       traded, feed.broken_shares);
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
	static const struct option known[] = {{"group", 1, 0, 'g'},     {"port", 1, 0, 'p'},
					      {"source", 1, 0, 's'},    {"strategies", 1, 0, 'n'},
					      {"idle", 1, 0, 'i'},      {"poll", 0, 0, 'l'},
					      {"interface", 1, 0, 'f'}, {"wait", 1, 0, 'w'},
					      {"help", 0, 0, 'h'},      {0, 0, 0, 0}};
	struct apus_udp_group *line = &defaults;

	for (int letter; (letter = getopt_long(argc, argv, "", known, NULL)) != -1;) {
		switch (letter) {
		case 'g':
			if (line_count == LINES_MAX)
				errx(2, "a feed can have %d lines at most", LINES_MAX);
			line = &groups[line_count++];
			*line = defaults;
			line->address = optarg;
			break;
		case 'p': line->port = number(); break;
		case 's': line->source = optarg; break;
		case 'f': line->interface = optarg; break;
		case 'w': lines.wait_ns = number() * APUS_MILLISECOND_NS; break;
		case 'n': strategy_count = number(); break;
		case 'i': idle_s = number(); break;
		case 'l': polls = true; break;
		case 'h': puts(usage); exit(0);
		default: errx(2, "%s", usage);
		}
	}
	if (line_count == 0)
		groups[line_count++] = defaults;
	if (lines.wait_ns < 0)
		lines.wait_ns = line_count > 1 ? WAIT_NS : 0;
}

static struct apus_udp *open_lines(struct apus_participant *participant)
{
	const bool is_unicast = line_count == 1 && !*groups[0].address;
	const struct apus_udp_options options = {.size = sizeof(options),
						 .port = is_unicast ? groups[0].port : 0,
						 .interface =
							 is_unicast ? groups[0].interface : NULL};
	struct apus_udp *udp;

	must(apus_udp_open(participant, &options, &udp));
	for (int i = 0; i < line_count && !is_unicast; i++)
		must(apus_udp_join(udp, &groups[i]));
	return udp;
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
	udp = open_lines(participant);
	feed.on_quote = publish_quote;
	feed.on_trade = publish_trade;
	signal(SIGINT, stop);
	signal(SIGTERM, stop);
	puts("ready");
	fflush(stdout);

	run(participant, udp);

	print_feed(apus_udp_dropped(udp));
	print_books(argv + optind);
	if (feed.packets == 0)
		warnx("no message has come; check the group, the port and the interface, and see apus doctor");
	if (apus_writer_wait_acked(quotes, 30 * APUS_SECOND_NS) != 0 ||
	    apus_writer_wait_acked(trades, 30 * APUS_SECOND_NS) != 0)
		warnx("a strategy has not got the last samples");
	apus_participant_destroy(participant);
	books_free(&feed.books);
	return feed.gaps || feed.bad_packets || feed.packets == 0;
}
