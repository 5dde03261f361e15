/* SPDX-License-Identifier: Apache-2.0 */
/* A scene in real processes on this host, which exchange samples in shared memory; see world.h. */
#include "tests/sim/checks/checks.h"
#include "tests/sim/security/keystore.h"

#include <ftw.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

const bool world_is_real = true;

static pid_t pids[NODES_MAX];
static char directory[] = "/tmp/apus-sim-XXXXXX";

void world_prepare_security(void)
{
	keystore_create();
}

void world_run(void *(*conduct)(void *))
{
	if (scene.first[OUTAGE] || scene.first[NO_MULTICAST])
		die("real processes have no network faults");
	if (!mkdtemp(directory))
		die("cannot create %s", directory);
	conduct(NULL);
	abort();
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *place)
{
	return remove(path);
}

void world_end(void)
{
	bool has_crashed = false;

	EACH (NODE, node) {
		int status;

		if (!pids[node->idx])
			continue;
		kill(pids[node->idx], SIGKILL);
		waitpid(pids[node->idx], &status, 0);
		has_crashed |=
			!check(CRASHES,
			       status == 0 || (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL),
			       node, "it ended with the status %#x", status);
	}
	nftw(directory, remove_entry, 4, FTW_DEPTH | FTW_PHYS);
	_exit(has_crashed);
}

void world_configure(const struct item *node, struct apus_config *config)
{
	apus_config_set(config, "interfaces", "lo", NULL, 0);
	apus_config_set(config, "transport", "socket", NULL, 0);
	apus_config_set(config, "domain.tag", directory, NULL, 0);
	apus_config_set(config, "shm", "on", NULL, 0);
	apus_config_set(config, "shm.directory", directory, NULL, 0);
}

void world_start(const struct item *node, void *(*run)(void *))
{
	const pid_t pid = fork();

	if (pid < 0)
		die("cannot start a process");
	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		run((void *)node);
		_exit(0);
	}
	pids[node->idx] = pid;
}

void world_fault(const struct item *fault, bool begins)
{
	static int freezes[NODES_MAX];

	if (fault->kind < FREEZE)
		die("real processes have no simulated network");
	freezes[fault->node] += begins ? 1 : -1;
	if (pids[fault->node])
		kill(pids[fault->node], fault->kind == CRASH   ? SIGKILL
					: freezes[fault->node] ? SIGSTOP
							       : SIGCONT);
}

void world_mend_links(void)
{
}

int64_t monotonic_ns(void)
{
	struct timespec time;

	clock_gettime(CLOCK_MONOTONIC, &time);
	return time.tv_sec * SECOND + time.tv_nsec;
}

void world_spend(int64_t ns)
{
	sleep_for(ns);
}

void world_enter(enum phase phase)
{
	ledger->phase = phase;
}

void world_await(enum phase phase, int64_t until_ns)
{
	while (ledger->phase < phase && now() < until_ns)
		sleep_for(MIN(until_ns - now(), 5 * MS));
}

int64_t world_wakeups(const struct item *node)
{
	return 0;
}

int64_t world_descriptors(const struct item *node)
{
	return 0;
}

int64_t world_heap_bytes(void)
{
	return 0;
}
