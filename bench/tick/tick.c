/* SPDX-License-Identifier: Apache-2.0 */
/* Plays the parties of tick.h once, and prints the times as bench/routes prints a block. */
#include "bench/tick/tick.h"
#include "toolkit/common/histogram.h"

#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define SYMBOLS 400
/* From a take to the next packet. A quarter of IEX's packets follow another within 18 us. */
#define PAUSE_MIN_NS 5000
#define PAUSE_MAX_NS 25000

static const char usage[] = "usage: routes_tick_NAME [--ms N] [--warm-up MS] [--cores A,B]\n";

static int measured_ms = 200, warm_up_ms = 20, cores[2] = {0, 1};

/* All accesses to these words are seq_cst, and pair with those of the other process. */
static struct {
	struct meeting meeting;
	alignas(128) _Atomic bool is_listening, is_done;
	_Atomic uint32_t connected_count;
} * shared;

static struct deep feed = {.on_quote = carrier_publish};
static struct histogram times;

/* Each packet changes the size of a symbol's best bid, so it yields one quote. */
static int64_t tick(uint32_t number, uint32_t symbol_idx)
{
	struct tick_packet packet = {
		{.version = 1,
		 .protocol = DEEP_PROTOCOL,
		 .payload_bytes = sizeof(packet) - sizeof(packet.header),
		 .message_count = 1,
		 .first_number = number},
		sizeof(packet.message),
		{DEEP_BUY, DEEP_EVENT_COMPLETE, .size = number, .price = 1000000}};
	char symbol[16];
	struct Quote quote;
	int64_t start_ns;

	snprintf(symbol, sizeof(symbol), "S%-7u", symbol_idx);
	memcpy(packet.message.symbol, symbol, SYMBOL_BYTES);
	start_ns = now_ns();
	carrier_send(&packet);
	for (uint32_t looks = 1; !carrier_take(&quote); looks++)
		if (looks % 1024 == 0)
			carrier_poll();
	start_ns = now_ns() - start_ns;
	if (quote.bid_size != number)
		die("a wrong quote has come");
	return start_ns;
}

static void play_exchange(void)
{
	unsigned short seed[3] = {1};
	uint32_t number = 1;
	int64_t counted_from_ns;

	for (; number <= SYMBOLS; number++)
		tick(number, number - 1);
	counted_from_ns = now_ns() + warm_up_ms * NS_PER_MS;
	while (times.count == 0 || now_ns() < counted_from_ns + measured_ms * NS_PER_MS) {
		const int64_t due_ns =
			now_ns() + PAUSE_MIN_NS + nrand48(seed) % (PAUSE_MAX_NS - PAUSE_MIN_NS);
		int64_t ns;

		while (now_ns() < due_ns)
			carrier_poll();
		ns = tick(number++, (uint32_t)nrand48(seed) % SYMBOLS);
		if (due_ns >= counted_from_ns)
			histogram_add(&times, (uint64_t)ns);
	}
	shared->is_done = true;
}

/* Returns the time of a cache line between the cores. */
static double play(bool is_handler, pid_t cable)
{
	char port[128];
	double line_ns;

	snprintf(port, sizeof(port), "dpdk.port=net_memif0,role=%s,socket=apus-tick-%d",
		 is_handler ? "server" : "client", cable);
	while (!is_handler && !shared->is_listening)
		usleep(1000);
	carrier_open(port, is_handler ? &feed : NULL);
	shared->is_listening = true;
	pin(cores[is_handler]);
	while (!carrier_poll())
		usleep(100);
	for (shared->connected_count++; shared->connected_count < 2;)
		carrier_poll();
	line_ns = hand_line_over(&shared->meeting, is_handler);
	if (!is_handler)
		play_exchange();
	while (!shared->is_done)
		carrier_receive();
	carrier_close();
	books_free(&feed.books);
	return line_ns;
}

static bool parse(int argc, char **argv)
{
	/* scripts/bench gives every program --feed and --mode. */
	static const struct option options[] = {{"ms", 1, 0, 'm'},
						{"warm-up", 1, 0, 'w'},
						{"cores", 1, 0, 'c'},
						{"help", 0, 0, 'h'},
						{"feed"},
						{"mode", 1},
						{0}};

	for (int letter; (letter = getopt_long(argc, argv, "", options, NULL)) != -1;) {
		char *end = "";

		switch (letter) {
		case 0: break;
		case 'm': measured_ms = (int)strtol(optarg, &end, 10); break;
		case 'w': warm_up_ms = (int)strtol(optarg, &end, 10); break;
		case 'c':
			cores[0] = (int)strtol(optarg, &end, 10);
			cores[1] = *end == ',' ? (int)strtol(end + 1, &end, 10) : -1;
			break;
		case 'h': fputs(usage, stdout); exit(EXIT_DONE);
		default: return false;
		}
		if (*end)
			return false;
	}
	return optind == argc && measured_ms > 0 && warm_up_ms >= 0 && cores[0] >= 0 &&
	       cores[1] >= 0;
}

int main(int argc, char **argv)
{
	const pid_t cable = getpid();
	double line_ns;
	pid_t handler;

	program_name = "tick";
	if (!parse(argc, argv)) {
		fputs(usage, stderr);
		return EXIT_USAGE;
	}
	shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1,
		      0);
	if (shared == MAP_FAILED)
		die("cannot map shared memory");
	handler = fork_follower(60 + (uint32_t)measured_ms / 1000);
	line_ns = play(handler == 0, cable);
	if (handler == 0)
		return EXIT_DONE;
	errno = 0;
	if (await_follower(handler) != EXIT_DONE)
		die("the handler has failed");
	printf("{\"version\":\"%s\",\"cache_line_one_way_ns\":%.1f,\"results\":[{\"p50_ns\":%ju,"
	       "\"p99_ns\":%ju}]}\n",
	       carrier_version(), line_ns, (uintmax_t)histogram_quantile(&times, 0.5),
	       (uintmax_t)histogram_quantile(&times, 0.99));
	return EXIT_DONE;
}
