/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A real-time program that opens a port and starts children: parent SETTING=VALUE...
 * It fails if a thread inherits its core or priority, or if a child keeps the port.
 */
#include <apus/apus.h>

#include <dirent.h>
#include <err.h>
#include <sched.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

static struct apus_participant *join(const struct apus_config *config)
{
	struct apus_participant *participant;
	char why[256];

	if (apus_participant_create(config, &participant, why, sizeof(why)) != 0)
		errx(1, "%s", why);
	return participant;
}

static void check_threads(const cpu_set_t *all)
{
	DIR *tasks = opendir("/proc/self/task");
	const struct dirent *task;
	cpu_set_t cores;

	while ((task = readdir(tasks))) {
		const pid_t id = (pid_t)strtol(task->d_name, NULL, 10);

		if (id != 0 && id != getpid() &&
		    sched_getaffinity(id, sizeof(cores), &cores) == 0 &&
		    (!CPU_EQUAL(&cores, all) || sched_getscheduler(id) == SCHED_FIFO))
			errx(1, "thread %d has its creator's core or priority", id);
	}
	closedir(tasks);
}

/* posix_spawn() runs no fork handlers. */
static void check_spawned_child(void)
{
	char *words[] = {"sh", "-c",
			 "! ls -l /proc/$$/fd | grep -E 'socket:|anon_inode:|memfd:' >&2", NULL};
	int status = 1;
	pid_t child;

	if (posix_spawnp(&child, "sh", NULL, NULL, words, environ) == 0)
		waitpid(child, &status, 0);
	if (status != 0)
		errx(1, "a child has inherited descriptors");
}

static void leave_forked_child(void)
{
	const pid_t child = fork();

	if (child == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		raise(SIGSTOP);
		_exit(0);
	}
	waitpid(child, NULL, WUNTRACED);
}

int main(int argc, char **argv)
{
	struct apus_participant *participant;
	struct apus_config *config = apus_config_create();
	cpu_set_t all, one;

	for (int i = 1; i < argc; i++) {
		const char *name = strsep(&argv[i], "=");

		if (apus_config_set(config, name, argv[i], NULL, 0) != 0)
			errx(1, "%s is refused", name);
	}
	sched_getaffinity(0, sizeof(all), &all);
	CPU_ZERO(&one);
	CPU_SET(sched_getcpu(), &one);
	sched_setaffinity(0, sizeof(one), &one);
	sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){1});
	participant = join(config);
	sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){0});
	check_threads(&all);
	check_spawned_child();
	leave_forked_child();
	apus_participant_destroy(participant);
	apus_participant_destroy(join(config));
	apus_config_destroy(config);
	return 0;
}
