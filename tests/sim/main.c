/* SPDX-License-Identifier: Apache-2.0 */
/* The command line of the simulator. Each scene runs in a process of its own. */
#include "tests/sim/checks/checks.h"
#include "tests/sim/security/keystore.h"

#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define TEXT_BYTES (1 << 18)
#define ALL_CHECKS ((UINT64_C(1) << CHECKS) - 1)

struct options options = {.checks = ALL_CHECKS};

static char command[4096]; /* the program and the options that a failure repeats */
static char text[TEXT_BYTES];
static bool prints_only, stays_in_process;
static uint32_t networks = (1u << UNMET_GOALS) - 1;
static rlim_t cpu_seconds = 120;
static int run_count, failed_count, failures[CHECKS];

static void usage(const char *program)
{
	printf("usage: %s [OPTION...] WORD...          run the scene that the words state\n"
	       "       %s [OPTION...] --seed N[-M[/S]] run the scenes that seeds draw, in steps of S\n"
	       "       %s [OPTION...] --file F [NAME]  run the scenes of a file\n",
	       program, program, program);
	puts("  --trace         print each packet\n"
	     "  --log           print the library's messages\n"
	     "  --counters      print the library's counters at the end\n"
	     "  --report        print the figures of each scene, as for a single one\n"
	     "  --print         print the words of the scene instead of running it\n"
	     "  --without C,... turn checks off, or \"all\"\n"
	     "  --with C,...    turn checks on again\n"
	     "  --draw K,...    let seeds draw these kinds of network, or \"all\"\n"
	     "  --cpu SECONDS   end a scene that computes for longer (120)\n"
	     "  --no-fork       run one scene in this process, for a debugger; the status is 0\n\n"
	     "A word starts an item, or is KEY=VALUE for the current item. Keys before the first\n"
	     "item are defaults. Any other NAME=VALUE there or on a node is a setting of Apus.");
	scene_print_keys();
	puts("\nFigures, for FIGURE<VALUE or FIGURE>VALUE on a topic or a reader:");
	report_print_figures();
	printf("\nKinds of network; seeds draw those in brackets only on request:\n ");
	for (int i = 0; i < NETWORK_KINDS; i++)
		printf(networks >> i & 1 ? " %s" : " [%s]", network_kind_names[i]);
	puts("\n\nChecks:");
	for (int i = 0; i < CHECKS; i++)
		printf("  %-16s %s\n", check_names[i].name, check_names[i].promise);
}

static void append(char *to, size_t bytes, const char *word)
{
	const size_t length = strlen(to);

	if ((size_t)snprintf(to + length, bytes - length, "%s ", word) >= bytes - length)
		die("the scene or command is longer than %zu bytes", bytes);
}

static const char *check_name(int idx)
{
	return idx < CHECKS ? check_names[idx].name : NULL;
}

static const char *network_name(int idx)
{
	return idx < NETWORK_KINDS ? network_kind_names[idx] : NULL;
}

/* Returns a bit for each name of the list. */
static uint64_t parse_names(const char *option, char *list, const char *(*name_of)(int))
{
	uint64_t bits = 0;

	append(command, sizeof(command), option);
	append(command, sizeof(command), list);
	for (const char *name; (name = strsep(&list, ","));) {
		uint64_t named = 0;

		for (int i = 0; name_of(i); i++)
			if (strcmp(name, name_of(i)) == 0 || strcmp(name, "all") == 0)
				named |= UINT64_C(1) << i;
		if (!named)
			die("%s does not know \"%s\"; see --help", option, name);
		bits |= named;
	}
	return bits;
}

/* Runs the scene in `text`. Returns whether it has passed. */
static bool run_scene(void)
{
	static uint64_t *failed;
	int status;
	pid_t child;

	if (prints_only)
		return puts(text) >= 0;
	if (!failed)
		failed = mmap(NULL, sizeof(*failed), PROT_READ | PROT_WRITE,
			      MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (strstr(text, "secure=1"))
		world_prepare_security();
	fflush(stdout);
	child = failed == MAP_FAILED ? -1 : stays_in_process ? 0 : fork();
	if (child == 0) {
		setrlimit(RLIMIT_CPU, &(struct rlimit){cpu_seconds, cpu_seconds + 1});
		scene_parse(text);
		play(failed);
	}
	if (child < 0 || waitpid(child, &status, 0) != child)
		die("cannot start a process");
	if (WIFSIGNALED(status))
		printf("FAIL crashes: %s\n", strsignal(WTERMSIG(status)));
	if (status != 0)
		*failed = 1 << CRASHES;
	for (int i = 0; i < CHECKS; i++)
		failures[i] += (int)(*failed >> i & 1);
	run_count++;
	failed_count += *failed != 0;
	return *failed == 0;
}

static void run_seeds(char *steps)
{
	char *range = strsep(&steps, "/");
	const int64_t first = scene_number(strsep(&range, "-")),
		      last = range ? scene_number(range) : first,
		      step = steps ? scene_number(steps) : 1;

	if (last < first || step < 1)
		die("the range of seeds is empty");
	options.report |= first == last;
	for (int64_t seed = first; seed <= last; seed += step) {
		scene_draw((uint64_t)seed, world_is_real, networks, text, sizeof(text));
		if (!run_scene())
			printf("  repeat with: %s--seed %jd\n", command, seed);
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
	options.report |= wanted != NULL;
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
		if (*name && (!wanted || strncmp(name, wanted, strlen(wanted)) == 0)) {
			if (options.report)
				printf("--- %s\n", name);
			if (!run_scene())
				printf("  repeat with: %s--file %s %s\n", command, path, name);
		}
		if (has_line) {
			snprintf(name, sizeof(name), "%.*s", (int)length, line);
			*text = 0;
			append(text, sizeof(text), line + length + 1);
		}
	}
	free(line);
	fclose(file);
	if (run_count == 0 && !prints_only)
		die("%s has no such scene", path);
}

static void print_summary(void)
{
	printf("%d of %d scenes failed", failed_count, run_count);
	for (int i = 0; i < CHECKS; i++)
		if (failures[i])
			printf(", %s %d", check_names[i].name, failures[i]);
	putchar('\n');
}

int main(int argc, char **argv)
{
	static const struct option known[] = {{"seed", 1, NULL, 's'},     {"file", 1, NULL, 'f'},
					      {"trace", 0, NULL, 't'},    {"log", 0, NULL, 'l'},
					      {"counters", 0, NULL, 'c'}, {"report", 0, NULL, 'r'},
					      {"print", 0, NULL, 'p'},    {"with", 1, NULL, 'w'},
					      {"without", 1, NULL, 'o'},  {"draw", 1, NULL, 'd'},
					      {"cpu", 1, NULL, 'u'},      {"no-fork", 0, NULL, 'n'},
					      {"help", 0, NULL, 'h'},     {0}};
	static char output[BUFSIZ];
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
		case 'w': options.checks |= parse_names("--with", optarg, check_name); break;
		case 'o': options.checks &= ~parse_names("--without", optarg, check_name); break;
		case 'd': networks = (uint32_t)parse_names("--draw", optarg, network_name); break;
		case 'u': cpu_seconds = (rlim_t)scene_number(optarg); break;
		case 'n': stays_in_process = true; break;
		case 'h': usage(argv[0]); _exit(0);
		default: die("see --help");
		}
	}
	if (seeds && (path || optind < argc))
		die("--seed takes no other scene; --print gives words that you can change");
	if (seeds) {
		run_seeds(seeds);
	} else if (path) {
		run_file(path, argv[optind]);
	} else {
		while (optind < argc)
			append(text, sizeof(text), argv[optind++]);
		options.report = true;
		run_scene();
	}
	if (run_count > 1)
		print_summary();
	keystore_remove();
	/* A sanitizer's check at exit would call the wrappers outside any scene. */
	_exit(failed_count > 0);
}
