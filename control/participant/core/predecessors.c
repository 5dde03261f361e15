/* SPDX-License-Identifier: Apache-2.0 */
/* The dead participants of this host; see predecessors.h. */
#include "control/participant/core/predecessors.h"

#include "control/participant/core/participant.h"
#include "shm/link.h"

#include <ctype.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* A killed process keeps its sockets until the kernel has freed its memory, which can take seconds.
 * Each look comes four times as late as the one before. */
#define FIRST_LOOK_NS (250 * APUS_NS_PER_MS)
#define LAST_LOOK_NS  (4 * APUS_NS_PER_SEC)

/* Longer than the default lease. */
#define KEEP_SECONDS 30
#define TAG_DIGITS   8

/* The first to find a socket dead zeroes its modification time, which also sets its change time to now. */
static void age_socket(const char *path, const struct stat *st)
{
	if (st->st_mtime != 0)
		(void)utimensat(AT_FDCWD, path, (const struct timespec[2]){0}, AT_SYMLINK_NOFOLLOW);
	else if (labs(time(NULL) - st->st_ctime) > KEEP_SECONDS)
		(void)unlink(path);
}

static void note(void *user, const char *name, bool is_alive)
{
	struct apus_ctl_predecessors *s = user;
	const size_t length = strlen(name);
	char path[PATH_MAX];
	struct stat st;
	uint32_t tag;

	snprintf(path, sizeof(path), "%s/%s", s->directory, name);
	/* A name that has gone meanwhile was removed by its owner. */
	if (is_alive || lstat(path, &st) != 0)
		return;
	age_socket(path, &st);
	/* A live participant's socket has a draft's name until it listens (shm/link.c). */
	if (!isxdigit((unsigned char)name[0]) || length < 2 * sizeof(struct apus_prefix))
		return;
	tag = (uint32_t)strtoul(name + length - TAG_DIGITS, NULL, 16);
	if (apus_wire_dead_has(&s->dead, tag))
		return;
	if (s->dead.count < APUS_WIRE_DEAD_MAX)
		s->dead.tags[s->dead.count++] = tag;
	else if (st.st_mtime != 0) /* news comes first */
		s->dead.tags[tag % APUS_WIRE_DEAD_MAX] = tag;
}

static void look(struct apus_participant *p, bool removes, struct apus_mono now)
{
	struct apus_ctl_predecessors *s = &p->predecessors;

	apus_shm_sweep_others(s->directory, removes, note, s);
	if (!p->discovery || memcmp(&p->self.dead, &s->dead, sizeof(s->dead)) == 0)
		return;
	p->self.dead = s->dead;
	(void)apus_ctl_discovery_set_self(p->discovery, &p->self, now);
}

void apus_ctl_predecessors_sweep(struct apus_participant *p, const char *directory, bool removes)
{
	struct apus_ctl_predecessors *s = &p->predecessors;

	snprintf(s->directory, sizeof(s->directory), "%s", directory);
	s->swept = apus_mono_now();
	s->next_look_ns = FIRST_LOOK_NS;
	look(p, removes, s->swept);
}

struct apus_mono apus_ctl_predecessors_turn(struct apus_participant *p, struct apus_mono now)
{
	struct apus_ctl_predecessors *s = &p->predecessors;

	if (s->next_look_ns && now.ns - s->swept.ns >= s->next_look_ns) {
		s->next_look_ns = s->next_look_ns < LAST_LOOK_NS ? 4 * s->next_look_ns : 0;
		look(p, false, now);
	}
	return s->next_look_ns ? apus_mono_add(s->swept, s->next_look_ns)
			       : (struct apus_mono){INT64_MAX};
}
