/* SPDX-License-Identifier: Apache-2.0 */
/* Finds polling threads that share their core, from /proc; see findings.h. */
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/observe/findings.h"

struct task {
	const char *path;
	char name[16];
	long pid, core, sleeps;
	bool is_pinned, is_running;
	bool has_memory; /* the kernel's own threads have none */
};

static void read_field(struct task *task, const char *key, const char *value)
{
	char *end;
	const long number = strtol(value, &end, 10);

	if (strcmp(key, "Name") == 0) {
		snprintf(task->name, sizeof(task->name), "%.15s", value);
	} else if (strcmp(key, "State") == 0) {
		task->is_running = value[0] == 'R';
	} else if (strcmp(key, "Tgid") == 0) {
		task->pid = number;
	} else if (strcmp(key, "VmSize") == 0) {
		task->has_memory = true;
	} else if (strcmp(key, "Cpus_allowed_list") == 0) {
		task->core = number;
		task->is_pinned = *end == '\0';
	} else if (strcmp(key, "voluntary_ctxt_switches") == 0) {
		task->sleeps = number;
	}
}

static struct task read_task(const char *path)
{
	struct task task = {path};
	FILE *file = fopen(path, "re");
	char line[256], key[32], value[32];

	if (!file)
		return task;
	while (fgets(line, sizeof(line), file))
		if (sscanf(line, "%31[^:]: %31[^\n]", key, value) == 2)
			read_field(&task, key, value);
	fclose(file);
	return task;
}

static bool is_worker(const struct task *task)
{
	return strcmp(task->name, "apus-worker") == 0 || strcmp(task->name, "apus-io") == 0;
}

/* A polling thread sleeps only for a lock. */
static bool has_polled(const struct task *before)
{
	const struct task now = read_task(before->path);

	return before->is_running && now.is_running && now.sleeps - before->sleeps < 5;
}

/* The doctor's own worker stands in for that of an application, which may be running too. */
static const struct task *find_mate(const struct task *worker, const struct task *tasks,
				    size_t count)
{
	for (const struct task *t = tasks; t < tasks + count; t++)
		if (t != worker && t->core == worker->core && t->pid != getpid() &&
		    !(worker->pid == getpid() && is_worker(t)))
			return t;
	return NULL;
}

static void report(const struct task *worker, const struct task *mate, finding_fn *visit,
		   void *user)
{
	char name[64], text[128];

	snprintf(name, sizeof(name), "%s[%ld]", worker->name, worker->pid);
	snprintf(text, sizeof(text), "polls on core %ld, and shares it with %s[%ld]", worker->core,
		 mate->name, mate->pid);
	visit(
		&(struct apus_finding){
			"core", name, text,
			"give the worker a free core in worker.cores, or move the other thread"},
		user);
}

void find_shared_cores(finding_fn *visit, void *user)
{
	struct task *tasks;
	size_t count = 0;
	glob_t paths;

	if (glob("/proc/[0-9]*/task/*/status", GLOB_NOSORT, NULL, &paths) != 0)
		return;
	tasks = calloc(paths.gl_pathc, sizeof(*tasks));
	for (size_t i = 0; tasks && i < paths.gl_pathc; i++) {
		tasks[count] = read_task(paths.gl_pathv[i]);
		count += tasks[count].is_pinned && tasks[count].has_memory;
	}
	usleep(100000);
	for (size_t i = 0; i < count; i++) {
		const struct task *mate =
			is_worker(&tasks[i]) ? find_mate(&tasks[i], tasks, count) : NULL;

		if (mate && has_polled(&tasks[i]))
			report(&tasks[i], mate, visit, user);
	}
	free(tasks);
	globfree(&paths);
}
