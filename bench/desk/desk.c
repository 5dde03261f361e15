/* SPDX-License-Identifier: Apache-2.0 */
/* Plays the feed of desk.h once, and prints its delays as bench/routes prints a block. */
#include "bench/desk/desk.h"
#include "toolkit/common/histogram.h"

#include <errno.h>
#include <getopt.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* Each symbol is written once in this time, so that no instance is new while the delays count. */
#define OPENING_NS (50 * NS_PER_MS)
/* A loop that is behind polls its carrier after so many writes. */
#define WRITES_MAX 256
/* The writer's loop polls in each iteration. In shared memory no sample waits for the reader's poll. */
#define READS_FOR_A_POLL 16
/* A flood repeats so many events, and its reader reports its progress after so many samples. */
#define FLOOD_EVENTS 500000
#define REPORT_EVERY 64

static const char usage[] =
	"usage: routes_desk_NAME [OPTION...]\n"
	"  --route shm|udp|port  --type tick|quote|book|page  --topics N  --burst N (the mean)\n"
	"  --rate N | --flood  --ms N  --warm-up MS  --cores A,B  --netns A,B\n"
	"  --set NAME=VALUE, or NAME=WRITER'S|READER'S\n"
	"  for Apus: --call queue|sleep|values|infos|next|loans  --last  --depth N  --filter  --standby\n"
	"  with takes: --waitset\n";

struct desk_options desk = {.topic_count = 1, .rate = 100000, .burst = 1};

static int measured_ms = 200, warm_up_ms = 20, cores[2] = {0, 1};
static const char *namespaces[2];
static char symbols[DESK_SYMBOLS][DESK_SYMBOL_BYTES];

/* The events are small, so that reading them disturbs the processor's cache little. */
static struct planned {
	int64_t due_ns;
	uint16_t symbol;
	uint8_t level_count;
} * plan;
static size_t plan_count;

/* All atomic accesses to these words are seq_cst, and pair with those of the other process. */
static struct {
	struct meeting meeting;
	alignas(128) _Atomic int64_t start_ns;
	_Atomic uint32_t open_count, matched_count;
	_Atomic uint64_t last_number; /* 0: the feed goes on */
	_Atomic bool has_read_all;
	alignas(128) _Atomic uint64_t read_number;
	uint64_t flood_count;
	alignas(128) struct histogram delays;
} * shared;

static int64_t start_ns, counted_from_ns;
static uint64_t flood_count;
/* Release and acquire: a listener that stores it has counted that sample, and subscribe() reads the counts. */
static _Atomic uint64_t newest;

/* ---- the feed ---- */

/* Gaps between bursts are exponential, and the lengths of bursts geometric. Every run has the same feed. */
static void draw_plan(void)
{
	const int64_t end_ns =
		desk.is_flood ? INT64_MAX : counted_from_ns + measured_ms * NS_PER_MS;
	const size_t room = DESK_SYMBOLS +
			    (desk.is_flood ? FLOOD_EVENTS
					   : 2 * (size_t)(end_ns / NS_PER_MS * desk.rate / 1000));
	const double gap_ns = (double)NS_PER_SEC * desk.burst / desk.rate;
	unsigned short seed[3] = {1};

	if (!(plan = calloc(room, sizeof(*plan))))
		die("no memory");
	for (int i = 0; i < DESK_SYMBOLS; i++) {
		snprintf(symbols[i], sizeof(symbols[i]), "%c%04d.%s", 'A' + i % 26, i,
			 i % 3 ? "XN" : "XLON");
		plan[plan_count++] = (struct planned){OPENING_NS * i / DESK_SYMBOLS, (uint16_t)i,
						      DESK_LEVELS_MAX};
	}
	for (int64_t due_ns = OPENING_NS; due_ns < end_ns && plan_count < room;) {
		plan[plan_count++] =
			(struct planned){due_ns, (uint16_t)(pow(DESK_SYMBOLS, erand48(seed)) - 1),
					 (uint8_t)(1 + nrand48(seed) % DESK_LEVELS_MAX)};
		if (erand48(seed) * desk.burst < 1)
			due_ns -= (int64_t)(gap_ns * log(1 - erand48(seed)));
	}
}

void desk_arrived(const struct desk_head *sample)
{
	if (sample->due_ns >= counted_from_ns && desk.is_flood)
		flood_count++;
	else if (sample->due_ns >= counted_from_ns)
		histogram_add(&shared->delays, (uint64_t)(now_ns() - start_ns - sample->due_ns));
	/* Relaxed: only the callers of this function store it. */
	if (sample->number > atomic_load_explicit(&newest, memory_order_relaxed))
		atomic_store_explicit(&newest, sample->number,
				      memory_order_release); /* see above */
}

static void write_event(const struct planned *event, uint64_t number, int64_t due_ns)
{
	carrier_write(&(struct desk_event){{number, due_ns, 1.5},
					   symbols[event->symbol],
					   event->symbol % (uint32_t)desk.topic_count,
					   event->level_count});
}

/* Writes the first `count` events when they are due. */
static void publish(size_t count)
{
	for (size_t next = 0; next < count; carrier_poll()) {
		const int64_t elapsed_ns = now_ns() - start_ns;
		const size_t end = next + WRITES_MAX < count ? next + WRITES_MAX : count;

		for (; next < end && plan[next].due_ns <= elapsed_ns; next++)
			write_event(&plan[next], next + 1, plan[next].due_ns);
	}
}

/* Follows the opening with bursts and no pause. Returns the last number. */
static uint64_t flood(void)
{
	const int64_t end_ns = counted_from_ns + measured_ms * NS_PER_MS;
	uint64_t number = DESK_SYMBOLS;
	size_t next = DESK_SYMBOLS;

	for (int64_t elapsed_ns; (elapsed_ns = now_ns() - start_ns) < end_ns; carrier_poll()) {
		if (desk.window && number > shared->read_number + desk.window)
			continue;
		do
			write_event(&plan[next], ++number, elapsed_ns);
		while (++next < plan_count && plan[next].due_ns == plan[next - 1].due_ns);
		next = next < plan_count ? next : DESK_SYMBOLS;
	}
	return number;
}

static void feed(void)
{
	publish(desk.is_flood ? DESK_SYMBOLS : plan_count);
	shared->last_number = desk.is_flood ? flood() : plan_count;
	while (!shared->has_read_all)
		carrier_poll();
}

static void subscribe(void)
{
	uint64_t reported = 0;

	for (uint32_t reads = 0; !newest || newest != shared->last_number; reads++) {
		if (!desk.reads_alone &&
		    (desk.route != DESK_SHM || desk.has_waitset || reads % READS_FOR_A_POLL == 0))
			carrier_poll();
		carrier_read();
		if (desk.is_flood && newest - reported >= REPORT_EVERY)
			shared->read_number = reported = newest;
	}
	shared->flood_count = flood_count;
	shared->has_read_all = true;
}

/* Leaves each setting with this side's value. */
static void choose_settings(uint32_t side)
{
	for (const char **setting = desk.settings; *setting; setting++) {
		char *text = strdup(*setting), *bar = text ? strchr(text, '|') : NULL;

		if (!text)
			die("no memory");
		if (bar && side)
			memmove(strchr(text, '=') + 1, bar + 1, strlen(bar));
		else if (bar)
			*bar = 0;
		*setting = text;
	}
}

/* Returns the time of a cache line between the cores. The carrier's threads stay unpinned. */
static double play(uint32_t side)
{
	double line_ns;

	enter_netns(namespaces[side]);
	choose_settings(side);
	while (shared->open_count < side)
		usleep(1000);
	carrier_open(side);
	shared->open_count++;
	carrier_match(side);
	pin(cores[side]);
	for (shared->matched_count++; shared->matched_count < 2;)
		carrier_poll();
	line_ns = hand_line_over(&shared->meeting, side);
	if (!side)
		shared->start_ns = now_ns() + NS_PER_MS;
	while (!(start_ns = shared->start_ns))
		continue;
	(side ? subscribe : feed)();
	return line_ns;
}

/* ---- the command line ---- */

static _Noreturn void refuse(void)
{
	fputs(usage, stderr);
	exit(EXIT_USAGE);
}

static int number(const char *text, long least, long most)
{
	char *end;
	const long value = strtol(text, &end, 10);

	if (end == text || (*end && *end != ',') || value < least || value > most)
		refuse();
	return (int)value;
}

static int choice(const char *word, const char *const *words)
{
	for (int i = 0; words[i]; i++)
		if (strcmp(word, words[i]) == 0)
			return i;
	refuse();
}

#define CHOICE(...) choice(optarg, (const char *const[]){__VA_ARGS__, NULL})

static void parse(int argc, char **argv)
{
	/* scripts/bench gives every program --feed and --mode, and --address with --netns. */
	static const struct option options[] = {{"route", 1, 0, 'r'},
						{"type", 1, 0, 'y'},
						{"topics", 1, 0, 't'},
						{"rate", 1, 0, 'a'},
						{"burst", 1, 0, 'b'},
						{"ms", 1, 0, 'm'},
						{"warm-up", 1, 0, 'w'},
						{"cores", 1, 0, 'c'},
						{"call", 1, 0, 'l'},
						{"depth", 1, 0, 'd'},
						{"set", 1, 0, 's'},
						{"netns", 1, 0, 'n'},
						{"flood", 0, &desk.is_flood, 1},
						{"last", 0, &desk.has_last, 1},
						{"filter", 0, &desk.has_filter, 1},
						{"standby", 0, &desk.has_standby, 1},
						{"waitset", 0, &desk.has_waitset, 1},
						{"feed"},
						{"mode", 1},
						{"address", 1},
						{"help", 0, 0, 'h'},
						{0}};
	size_t setting_count = 0;

	for (int letter; (letter = getopt_long(argc, argv, "", options, NULL)) != -1;) {
		switch (letter) {
		case 0: break;
		case 'r': desk.route = CHOICE("shm", "udp", "port"); break;
		case 'n':
			namespaces[0] = strsep(&optarg, ",");
			namespaces[1] = optarg;
			break;
		case 'y': desk.type = CHOICE("tick", "quote", "book", "page"); break;
		case 'l':
			desk.call = CHOICE("queue", "sleep", "values", "infos", "next", "loans");
			break;
		case 't': desk.topic_count = number(optarg, 1, DESK_TOPICS_MAX); break;
		case 'a': desk.rate = number(optarg, 100, 5000000); break;
		case 'b': desk.burst = number(optarg, 1, 1000); break;
		case 'm': measured_ms = number(optarg, 1, 60000); break;
		case 'w': warm_up_ms = number(optarg, 0, 1000); break;
		case 'd': desk.depth = number(optarg, 0, 1000); break;
		case 'c':
			if (!strchr(optarg, ','))
				refuse();
			cores[0] = number(optarg, 0, 1023);
			cores[1] = number(strchr(optarg, ',') + 1, 0, 1023);
			break;
		case 's':
			if (!strchr(optarg, '=') ||
			    setting_count + 1 == sizeof(desk.settings) / sizeof(*desk.settings))
				refuse();
			desk.settings[setting_count++] = optarg;
			break;
		case 'h': fputs(usage, stdout); exit(EXIT_DONE);
		default: refuse();
		}
	}
	if (optind < argc || (desk.has_waitset && desk.call < DESK_VALUES))
		refuse();
}

static void print_result(double line_ns)
{
	const struct histogram *delays = &shared->delays;

	printf("{\"version\":\"%s\",\"cache_line_one_way_ns\":%.1f,\"results\":[{\"p50_ns\":%ju,"
	       "\"p99_ns\":%ju,\"samples_per_second\":%.0f}]}\n",
	       carrier_version(), line_ns, (uintmax_t)histogram_quantile(delays, 0.5),
	       (uintmax_t)histogram_quantile(delays, 0.99),
	       1000.0 * (double)(delays->count + shared->flood_count) / measured_ms);
	fflush(stdout);
}

int main(int argc, char **argv)
{
	double line_ns;
	pid_t follower;

	program_name = "desk";
	parse(argc, argv);
	counted_from_ns = OPENING_NS + warm_up_ms * NS_PER_MS;
	draw_plan();
	shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE,
		      MAP_SHARED | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
	if (shared == MAP_FAILED)
		die("cannot map shared memory");
	carrier_prepare();
	follower = fork_follower(60 + (uint32_t)measured_ms / 1000);
	line_ns = play(follower == 0);
	if (follower)
		print_result(line_ns);
	/* Neither end of a memif may leave while a thread of the other polls. The follower ends with its parent. */
	if (desk.route == DESK_PORT && follower)
		_exit(EXIT_DONE);
	while (desk.route == DESK_PORT)
		pause();
	carrier_close();
	errno = 0;
	if (follower && await_follower(follower) != EXIT_DONE)
		die("the reader has failed");
	return EXIT_DONE;
}
