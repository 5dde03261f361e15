/* SPDX-License-Identifier: Apache-2.0 */
/* Leads a run through its phases: starts the nodes, brings on the faults, and calls the checks. */
#include "tests/sim/checks/checks.h"
#include "tests/sim/security/keystore.h"

#include <stdio.h>

/* Covers a lease, several announcements, and the final tallies of a best-effort writer. */
#define RECOVERY_NS (45 * SECOND)
/* One period of announcements, and a trial of the private address of a node behind NAT. */
#define REDISCOVERY_NS (4 * SECOND)

static bool has_crashed[NODES_MAX];
static enum state awaited_state;

static bool await(bool (*holds)(bool insists), int64_t limit_ns)
{
	const int64_t begun_ns = monotonic_ns();

	while (!holds(false)) {
		const int64_t waited_ns = monotonic_ns() - begun_ns;

		if (waited_ns > limit_ns)
			return holds(true);
		sleep_for((world_is_real ? 2 * MS : 100 * US) + waited_ns / 16);
	}
	return true;
}

static bool all_are_in_state(bool insists)
{
	static const char *const goals[] = {[READY] = "matched",
					    [FINISHED] = "finished",
					    [PROBED] = "stopped",
					    [GONE] = "ended"};

	EACH_ITEM (item) {
		if (item->kind == TOPIC || item->kind >= BACKUP || has_crashed[item->node] ||
		    (awaited_state == READY && item->start))
			continue;
		if (record_of(item)->state < awaited_state)
			return insists &&
			       fail(MATCHES, item, "it has not %s", goals[awaited_state]);
	}
	return true;
}

static void await_state(enum state state, int64_t limit_ns)
{
	awaited_state = state;
	if (!await(all_are_in_state, limit_ns + RECOVERY_NS + 2 * patience_ns()))
		world_end();
}

static int64_t next_moment(int64_t after_ns)
{
	int64_t next_ns = NEVER;

	EACH_ITEM (item) {
		const bool is_fault = item->kind >= CHANGE;
		const int64_t moments[] = {is_fault ? item->at : item->start,
					   is_fault ? item->at + item->length : item->leave};

		for (int i = 0; i < 2; i++)
			if (moments[i] > after_ns)
				next_ns = MIN(next_ns, moments[i]);
	}
	return next_ns;
}

static void follow_script(void)
{
	for (int64_t at_ns = 0; at_ns < NEVER; at_ns = next_moment(at_ns)) {
		sleep_for(at_ns - now());
		EACH_ITEM (fault) {
			if (fault->kind < CHANGE ||
			    (fault->at != at_ns && fault->at + fault->length != at_ns))
				continue;
			if (options.trace)
				printf("%12.3f us %s of node %jd %s\n", (double)now() / US,
				       kind_names[fault->kind], fault->node,
				       fault->at == at_ns ? "begins" : "ends");
			has_crashed[fault->node] |= fault->kind == CRASH;
			world_fault(fault, fault->at == at_ns);
		}
		EACH (NODE, node)
			if (node->start == at_ns && at_ns > 0 && !has_crashed[node->idx])
				world_start(node, node_main);
	}
}

static void match(void)
{
	const int64_t begun_ns = monotonic_ns();

	EACH (NODE, node)
		if (!node->start)
			world_start(node, node_main);
	await_state(READY, 0);
	if (options.report && !world_is_real)
		printf("discovery: %d nodes matched after %.1f ms, with %jd packets, %jd kB, and %jd KiB of heap each\n",
		       scene.count[NODE], (double)(monotonic_ns() - begun_ns) / MS, ledger->packets,
		       ledger->wire_bytes / 1000, world_heap_bytes() / 1024 / scene.count[NODE]);
	sleep_for(scene.all.settle);
	ledger->zero_ns = monotonic_ns();
}

static void run(void)
{
	int64_t duration_ns = 0, received = -1;

	EACH_ITEM (item)
		duration_ns = MAX(duration_ns, item->duration);
	world_enter(RUNNING);
	follow_script();
	await_state(FINISHED, duration_ns);
	/* check_stall() has the tighter bound, for each sample that does arrive. */
	await(all_are_current, RECOVERY_NS + 10 * patience_ns());
	EACH (TCP, tcp)
		world_fault(tcp, false);
	ledger->downloads_end_ns = now();
	/* Best-effort samples may still be on their way. */
	for (int64_t before = -2; received != before && !world_is_real;) {
		before = received;
		received = 0;
		sleep_for(250 * MS);
		EACH (READER, reader)
			EACH_OF (reader->parent, WRITER, writer)
				received += pair_of(writer, reader)->received;
	}
	report();
	if (!world_is_real) {
		check_latencies();
		check_costs();
		if (scene.all.saturates)
			check_shares();
	}
}

/* No probe waits for a node that has no endpoints. After an outage its next announcement finds its peers. */
static void await_rediscovery(void)
{
	EACH (OUTAGE, outage)
		sleep_for(MAX(outage->at + outage->length + REDISCOVERY_NS - now(), 0));
}

static void probe_and_rest(void)
{
	world_mend_links();
	world_enter(PROBING);
	await(all_are_probed, 2 * RECOVERY_NS + patience_ns());
	world_enter(RESTING);
	await_state(PROBED, 0);
	await(all_are_current, RECOVERY_NS + patience_ns());
	await(losses_add_up, RECOVERY_NS + patience_ns());
	if (!world_is_real) {
		sleep_for(MIN(patience_ns(), 10 * SECOND));
		await_rediscovery();
		check_silence();
		losses_add_up(true);
		check_best_effort();
	}
}

static void print_log(void *unused, enum apus_log_level level, const char *message)
{
	if (options.log)
		printf("%12.3f us log: %s\n", (double)now() / US, message);
}

static void *conduct(void *unused)
{
	apus_set_log_handler(print_log, NULL, APUS_LOG_INFO);
	match();
	run();
	probe_and_rest();
	world_enter(ENDING);
	await_state(GONE, 0);
	if (!world_is_real) {
		sleep_for(RECOVERY_NS); /* for the last packets */
		check_leaks();
	}
	world_end();
	return NULL;
}

void play(void)
{
	if (scene.all.secure)
		keystore_govern(options.planted >> SECRECY & 1 ? NONE : scene.all.protect_messages,
				scene.all.protect_submessages, scene.all.protect_payloads,
				scene.all.protect_discovery);
	samples_init();
	ledger_init();
	world_run(conduct);
}
