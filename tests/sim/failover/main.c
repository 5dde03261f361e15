/* SPDX-License-Identifier: Apache-2.0 */
/* Draws and runs the seeds of the model, each in a process of its own; see model.h. */
#include "tests/sim/failover/model.h"
#include "tests/sim/kernel/network.h"

#include <dirent.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define PATIENCE_NS (40 * SECOND)
#define CPU_SECONDS 30
#define LINK_BPS    INT64_C(1000000000)

struct model model;
struct totals *totals;

static void print(const struct actor *a, const char *format, va_list arguments)
{
	static const char *const roles[] = {"store",    "gateway",  "resumer",
					    "listener", "recorder", "viewer"};

	printf("%9.4f ", (double)now() / SECOND);
	if (a)
		printf("%s %d ", roles[a->role], a->idx);
	vprintf(format, arguments);
	putchar('\n');
}

void trace(const struct actor *a, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	if (model.is_verbose)
		print(a, format, arguments);
	va_end(arguments);
}

void fail(const struct actor *a, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	print(a, format, arguments);
	va_end(arguments);
	_exit(1);
}

static void print_log(void *unused, enum apus_log_level level, const char *message)
{
	trace(NULL, "log: %s", message);
}

static void ignore_packet(struct packet *packet, enum fate fate, const struct process *process)
{
}

/* ---- one seed ---- */

static void add_actors(enum role role, int64_t count, int64_t loss)
{
	for (; count > 0; count--) {
		struct actor *a = &model.actors[model.count];

		*a = (struct actor){role, model.count++, .lag_ns = draw(2) ? 0 : draw(400 * MS)};
		snprintf(a->path, sizeof(a->path), "%s/%d.db", model.directory, a->idx);
		sim_set_link(&sim_network.hosts[a->idx].ports[0],
			     (struct link){LINK_BPS, LINK_BPS, 1 << 20,
					   .delay_ns = 20 * US + draw(MS), .loss = loss,
					   .loss_run = 1, .mtu_bytes = 65536});
	}
}

/* Every third seed stays young: one KEEP_ALL day with two keys. */
static void draw_age(uint64_t seed)
{
	static const int keys[] = {2, 6, KEYS_MAX}, day_orders[] = {3, 12, 30, ORDERS};

	model.ages = seed % 3 != 2;
	model.keys = model.ages ? keys[draw(3)] : 2;
	model.day_orders = model.ages ? day_orders[draw(4)] : ORDERS;
	model.max_age_ns = APUS_INFINITE_NS;
	if (!model.ages)
		return;
	model.keeps_last = draw(4) == 0;
	model.disposes = draw(2);
	model.changes_type = draw(2);
	model.changes_qos = draw(2);
	model.has_damage = draw(4) == 0;
	if (draw(5) == 0)
		model.max_age_ns = 4 * SECOND + draw(10 * SECOND);
	trace(NULL, "keep_last=%d keys=%d day=%d disposes=%d types=%d qos=%d damage=%d max_age=%jd",
	      model.keeps_last, model.keys, model.day_orders, model.disposes, model.changes_type,
	      model.changes_qos, model.has_damage, model.max_age_ns);
}

static void draw_model(void)
{
	const int64_t loss = draw(3) ? 0 : WHOLE / 50;

	model.is_stream = draw(3);
	/* Two days are two owners, of which one would hide the other. */
	model.is_exclusive = model.is_stream && draw(2) && model.day_orders == ORDERS;
	model.is_filtered = draw(4) == 0;
	model.waits_for_stores_only = draw(3);
	model.stores = draw(2) ? 2 : 1 + (int)draw(3);
	model.quorum = model.stores > 1 && draw(3) ? 2 : 1;
	model.history = draw(4) ? 6 : 0;
	add_actors(STORE, model.stores, loss);
	add_actors(GATEWAY, model.is_stream && draw(4) ? 2 : 1, loss);
	add_actors(VIEWER, model.ages, loss);
	add_actors(RESUMER, 1, loss);
	add_actors(draw(2)                         ? RECORDER
		   : model.is_stream || model.ages ? LISTENER
						   : RESUMER,
		   !model.keeps_last, loss);
	trace(NULL,
	      "stream=%d exclusive=%d filtered=%d stores_only=%d quorum=%d/%d history=%d loss=%jd",
	      model.is_stream, model.is_exclusive, model.is_filtered, model.waits_for_stores_only,
	      model.quorum, model.stores, model.history, loss);
}

static void settle(int64_t end_ns)
{
	while (!ledger_is_settled(now() > end_ns))
		pause_for(100 * MS);
	pause_for(SECOND); /* for duplicates */
}

/* New readers get the whole history from a single store. */
static void audit(void)
{
	const int64_t kept = draw(model.stores);

	model.audits = true;
	trace(NULL, "the audit begins");
	EACH_ACTOR (a)
		if (a->process && a->idx != kept)
			actor_kill(a);
	pause_for(4 * SECOND);
	EACH_ACTOR (a) {
		ledger_forget(a);
		if (a->role >= RESUMER)
			actor_start(a);
	}
	settle(now() + PATIENCE_NS);
}

/* A recorder or listener gets what a plain writer has dropped from its history only once that writer is gone. */
static void *conduct(void *unused)
{
	int64_t end_ns;

	apus_set_log_handler(print_log, NULL, APUS_LOG_WARNING);
	faults_play();
	end_ns = now() + PATIENCE_NS;
	EACH_ACTOR (a) {
		while (a->role == GATEWAY && !a->is_done && now() < end_ns)
			pause_for(10 * MS);
		if (a->role == GATEWAY && !a->is_done)
			fail(a, "does not get its orders confirmed");
		if (a->role == GATEWAY &&
		    (draw(2) || (!model.is_stream && model.actors[model.count - 1].role > RESUMER)))
			actor_kill(a);
	}
	settle(end_ns);
	if (model.ages)
		audit();
	_exit(0);
}

static void play(uint64_t seed)
{
	setrlimit(RLIMIT_CPU, &(struct rlimit){CPU_SECONDS, CPU_SECONDS + 1});
	model.random = mix(seed);
	model.zero_ns = sim_now;
	draw_age(seed);
	draw_model();
	sim_network.host_count = model.count;
	sim_network.network_count = 1;
	sim_network.mtu_bytes = 1500;
	sim_network.observe = ignore_packet;
	sim_boot(seed, 15 * US, conduct);
}

/* ---- the command ---- */

static void remove_files(void)
{
	DIR *directory = opendir(model.directory);

	if (!directory)
		die("cannot read %s", model.directory);
	for (const struct dirent *entry; (entry = readdir(directory));)
		unlinkat(dirfd(directory), entry->d_name, 0);
	closedir(directory);
}

static bool passes(uint64_t seed)
{
	const pid_t child = fork();
	int status;

	if (child == 0)
		play(seed);
	if (child < 0 || waitpid(child, &status, 0) != child)
		die("cannot start a process");
	if (WIFSIGNALED(status))
		puts(strsignal(WTERMSIG(status)));
	remove_files();
	return status == 0;
}

int main(int argc, char **argv)
{
	static char directory[] = "/dev/shm/apus-failover-XXXXXX";
	char *end = "";
	const uint64_t first = argc > 1 ? strtoull(argv[1], &end, 10) : 0,
		       last = *end == '-' ? strtoull(end + 1, &end, 10) : first;
	int failed = 0;

	for (int i = 2; i < argc; i++) {
		model.is_verbose |= strcmp(argv[i], "--log") == 0;
		model.is_confirmed |= strcmp(argv[i], "--confirmed") == 0;
	}
	if (!first || last < first || *end || argc > 2 + model.is_verbose + model.is_confirmed)
		die("usage: %s SEED[-LAST] [--confirmed] [--log]", argv[0]);
	setvbuf(stdout, NULL, _IOLBF, 0);
	model.directory = mkdtemp(directory);
	totals = mmap(NULL, sizeof(*totals), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1,
		      0);
	if (!model.directory || totals == MAP_FAILED)
		die("cannot create %s", directory);
	for (uint64_t seed = first; seed <= last; seed++) {
		if (passes(seed))
			continue;
		printf("  repeat with: %s %ju%s --log\n", argv[0], seed,
		       model.is_confirmed ? " --confirmed" : "");
		failed++;
	}
	rmdir(directory);
	printf("%d of %ju seeds failed; %ld faults, %ld orders confirmed, %ld delivered, %ld passed over while their stores were out of reach\n",
	       failed, last - first + 1, totals->faults, totals->confirmed, totals->delivered,
	       totals->excused);
	/* A sanitizer's check at exit would call the wrappers outside any seed. */
	_exit(failed > 0);
}
