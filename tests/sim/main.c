/* SPDX-License-Identifier: Apache-2.0 */
/* The command line of the simulator. */
#include "tests/sim/checks/checks.h"
#include "tests/sim/judge.h"
#include "tests/sim/security/keystore.h"

#include <fnmatch.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define TEXT_BYTES (1 << 18)
#define ALL_CHECKS ((UINT64_C(1) << CHECKS) - 1)
/* The general bounds do not fit every scene that a seed can draw, so one in this many may miss a goal. */
#define DRAWN_PER_MISS 200

struct options options = {.checks = ALL_CHECKS, .timing = -1, .cpu_seconds = 120};

static char command[4096]; /* the program and the options that a failure repeats */
static char text[TEXT_BYTES];
static bool prints_only;
static uint32_t networks = (1u << NETWORK_KINDS) - 1;
static int scene_count, outcomes[OUTCOMES];

static void usage(const char *program)
{
	printf("usage: %s [OPTION...] WORD...          run the scene that the words state\n"
	       "       %s [OPTION...] --seed N[-M[/S]] run the scenes that seeds draw, in steps of S\n"
	       "       %s [OPTION...] --file F [NAME]  run the scenes of a file; NAME may be a pattern\n",
	       program, program, program);
	puts("  --runs N        judge each scene over N seeds, or over 21 if those disagree\n"
	     "  --timing SEED   replace the scene's seed; with --runs, the first seed (101)\n"
	     "  --fresh         --timing with $APUS_TEST_SEED, or else with the time\n"
	     "  --safety        turn all goals off\n"
	     "  --queues        let readers that keep all samples receive by event queues\n"
	     "  --margins       print the goals that are met too\n"
	     "  --trace         print each packet\n"
	     "  --log           print the library's messages\n"
	     "  --counters      print the library's counters at the end\n"
	     "  --report        print the figures of each scene, as for a single one\n"
	     "  --print         print the words of the scene instead of running it\n"
	     "  --without C,... turn checks off, or \"all\"\n"
	     "  --with C,...    turn checks on again\n"
	     "  --draw K,...    let seeds draw only these kinds of network\n"
	     "  --plant C[@T]   plant a fault that this check of safety must find, from the time T on\n"
	     "  --cpu SECONDS   end a scene that computes for longer (120)\n"
	     "  --no-fork       run one scene in this process, for a debugger; the status is 0\n\n"
	     "A word starts an item, or is KEY=VALUE for the current item. Keys before the first\n"
	     "item are defaults. Any other NAME=VALUE there or on a node is a setting of Apus.");
	scene_print_keys();
	puts("\nFigures, for FIGURE<VALUE or FIGURE>VALUE on a topic or a reader:");
	report_print_figures();
	printf("\nKinds of network:\n ");
	for (int i = 0; i < NETWORK_KINDS; i++)
		printf(" %s", network_kind_names[i]);
	puts("\n\nChecks of safety, which hold in every run:");
	for (int i = 0; i < CHECKS; i++)
		printf("%s  %-16s %s\n",
		       i == FIRST_GOAL
			       ? "\nGoals, which the median run meets unless known=GOAL,... lists them:\n"
			       : "",
		       check_names[i].name, check_names[i].promise);
}

static void append(char *to, size_t bytes, const char *word)
{
	const size_t length = strlen(to);

	if ((size_t)snprintf(to + length, bytes - length, "%s ", word) >= bytes - length)
		die("the scene or command is longer than %zu bytes", bytes);
}

static const char *network_name(int idx)
{
	return idx < NETWORK_KINDS ? network_kind_names[idx] : NULL;
}

static uint64_t parse_option(const char *option, const char *list, const char *(*name_of)(int))
{
	append(command, sizeof(command), option);
	append(command, sizeof(command), list);
	return parse_names(option, list, name_of);
}

/* Judges the scene in `text`. The option and its value select that scene again. */
static void run_scene(const char *option, const char *value, const char *name)
{
	const bool is_drawn = strcmp(option, "--seed") == 0;
	const size_t length = strlen(command);

	if (prints_only) {
		puts(text);
		return;
	}
	append(command, sizeof(command), option);
	append(command, sizeof(command), value);
	if (name)
		append(command, sizeof(command), name);
	outcomes[judge(&(struct trial){text, name ? name : value, command, is_drawn})]++;
	scene_count++;
	command[length] = 0;
}

static void run_seeds(char *steps)
{
	char *range = strsep(&steps, "/");
	const int64_t first = scene_number(strsep(&range, "-")),
		      last = range ? scene_number(range) : first,
		      step = steps ? scene_number(steps) : 1;

	if (last < first || step < 1)
		die("the range of seeds is empty");
	options.report |= first == last && !options.runs;
	for (int64_t seed = first; seed <= last; seed += step) {
		char number[24];

		snprintf(number, sizeof(number), "%jd", seed);
		scene_draw((uint64_t)seed, world_is_real, networks, text, sizeof(text));
		run_scene("--seed", number, NULL);
	}
}

/* A scene starts with "NAME:" at the start of a line. A hash starts a comment. */
static void run_file(const char *path, const char *wanted)
{
	FILE *file = fopen(path, "re");
	char *line = NULL, name[128] = "";
	size_t capacity;

	if (!file)
		die("cannot read %s", path);
	options.report |= wanted && !options.runs;
	for (bool has_line = true; has_line;) {
		size_t length = 0;

		has_line = getline(&line, &capacity, file) >= 0;
		if (has_line) {
			line[strcspn(line, "#\r\n")] = 0;
			length = strcspn(line, ": \t");
		}
		if (has_line && line[length] != ':') {
			append(text, sizeof(text), line);
			continue;
		}
		if (*name &&
		    (!wanted || fnmatch(wanted, name, FNM_LEADING_DIR | FNM_EXTMATCH) == 0)) {
			if (options.report)
				printf("--- %s\n", name);
			run_scene("--file", path, name);
		}
		if (has_line) {
			snprintf(name, sizeof(name), "%.*s", (int)length, line);
			*text = 0;
			append(text, sizeof(text), line + length + 1);
		}
	}
	free(line);
	fclose(file);
	if (scene_count == 0 && !prints_only)
		die("%s has no such scene", path);
}

int main(int argc, char **argv)
{
	static const struct option known[] = {
		{"seed", 1, NULL, 's'},   {"file", 1, NULL, 'f'},     {"trace", 0, NULL, 't'},
		{"log", 0, NULL, 'l'},    {"counters", 0, NULL, 'c'}, {"report", 0, NULL, 'r'},
		{"print", 0, NULL, 'p'},  {"with", 1, NULL, 'w'},     {"without", 1, NULL, 'o'},
		{"draw", 1, NULL, 'd'},   {"cpu", 1, NULL, 'u'},      {"no-fork", 0, NULL, 'n'},
		{"runs", 1, NULL, 'R'},   {"timing", 1, NULL, 'T'},   {"margins", 0, NULL, 'm'},
		{"plant", 1, NULL, 'P'},  {"fresh", 0, NULL, 'F'},    {"safety", 0, NULL, 'S'},
		{"queues", 0, NULL, 'q'}, {"help", 0, NULL, 'h'},     {0}};
	static char output[BUFSIZ];
	const char *fresh = getenv("APUS_TEST_SEED");
	char *seeds = NULL, *path = NULL;

	/* A crash must not swallow the end of the trace. */
	setvbuf(stdout, output, _IOLBF, sizeof(output));
	append(command, sizeof(command), argv[0]);
	for (int option; (option = getopt_long(argc, argv, "", known, NULL)) != -1;) {
		switch (option) {
		case 's': seeds = optarg; break;
		case 'f': path = optarg; break;
		case 't': options.trace = options.log = true; break;
		case 'l': options.log = true; break;
		case 'c': options.counters = true; break;
		case 'r': options.report = true; break;
		case 'p': prints_only = true; break;
		case 'w': options.checks |= parse_option("--with", optarg, check_name); break;
		case 'o': options.checks &= ~parse_option("--without", optarg, check_name); break;
		case 'd': networks = (uint32_t)parse_option("--draw", optarg, network_name); break;
		case 'u': options.cpu_seconds = scene_number(optarg); break;
		case 'n': options.stays_in_process = true; break;
		case 'R': options.runs = scene_number(optarg); break;
		case 'T': options.timing = scene_number(optarg); break;
		case 'P':
			options.planted = parse_names("--plant", strsep(&optarg, "@"), check_name);
			options.planted_ns = optarg ? scene_number(optarg) : -1;
			break;
		case 'F': options.timing = fresh ? scene_number(fresh) : (int64_t)time(NULL); break;
		case 'S': options.checks &= (UINT64_C(1) << FIRST_GOAL) - 1; break;
		case 'q':
			options.has_queues = true;
			append(command, sizeof(command), "--queues");
			break;
		case 'm': options.margins = true; break;
		case 'h': usage(argv[0]); _exit(0);
		default: die("see --help");
		}
	}
	if (options.runs < 0 || options.runs > RUNS_MAX)
		die("--runs takes at most %d", RUNS_MAX);
	if (seeds && (path || optind < argc))
		die("--seed takes no other scene; --print gives words that you can change");
	if (seeds) {
		run_seeds(seeds);
	} else if (path) {
		run_file(path, argv[optind]);
	} else {
		while (optind < argc)
			append(text, sizeof(text), argv[optind++]);
		options.report |= !options.runs;
		run_scene("the same", "words", NULL);
	}
	if (scene_count > 1)
		printf("%d scenes: %d failed, %d missed a goal, %d missed a known goal\n",
		       scene_count, outcomes[FAILED], outcomes[MISSED], outcomes[KNOWN]);
	keystore_remove();
	/* A sanitizer's check at exit would call the wrappers outside any scene. */
	_exit(outcomes[FAILED] ||
	      outcomes[MISSED] > (seeds ? howmany(scene_count - 1, DRAWN_PER_MISS) : 0));
}
