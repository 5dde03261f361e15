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
#include <sys/param.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* A killed process keeps its sockets until the kernel has freed its memory, which can take seconds.
 * Each look comes four times as late as the one before. */
#define FIRST_LOOK_NS (250 * APUS_NS_PER_MS)
#define LAST_LOOK_NS  (4 * APUS_NS_PER_SEC)

/* The shortest time for which a page is announced. */
#define PAGE_NS (25 * APUS_NS_PER_MS)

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

/* Without memory, the lease decides. */
static void add(struct apus_ctl_predecessors *s, uint32_t tag)
{
	if (s->tag_count == s->tag_capacity) {
		const size_t capacity = MAX(2 * s->tag_capacity, APUS_WIRE_DEAD_MAX);
		uint32_t *tags = reallocarray(s->tags, capacity, sizeof(*tags));

		if (!tags)
			return;
		s->tags = tags;
		s->tag_capacity = capacity;
	}
	s->tags[s->tag_count++] = tag;
}

static void note(void *user, const char *name, bool is_alive)
{
	struct apus_ctl_predecessors *s = user;
	const size_t length = strlen(name);
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "%s/%s", s->directory, name);
	/* A name that has gone meanwhile was removed by its owner. */
	if (is_alive || lstat(path, &st) != 0)
		return;
	age_socket(path, &st);
	/* A live participant's socket has a draft's name until it listens (shm/link.c). */
	if (!isxdigit((unsigned char)name[0]) || length < 2 * sizeof(struct apus_prefix))
		return;
	add(s, (uint32_t)strtoul(name + length - TAG_DIGITS, NULL, 16));
}

static int compare_tags(const void *a, const void *b)
{
	const uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}

static void drop_repeats(struct apus_ctl_predecessors *s)
{
	size_t kept = 1;

	qsort(s->tags, s->tag_count, sizeof(*s->tags), compare_tags);
	for (size_t i = 1; i < s->tag_count; i++)
		if (s->tags[i] != s->tags[kept - 1])
			s->tags[kept++] = s->tags[i];
	s->tag_count = kept;
}

/* A peer may miss a page, or meet us late. So the rounds never end, but each takes about as long as all before it. */
static void turn_page(struct apus_participant *p, struct apus_mono now)
{
	struct apus_ctl_predecessors *s = &p->predecessors;
	const int64_t pages = (int64_t)howmany(s->tag_count, APUS_WIRE_DEAD_MAX);

	s->dead.count = (uint32_t)MIN(s->tag_count, APUS_WIRE_DEAD_MAX);
	for (uint32_t i = 0; i < s->dead.count; i++)
		s->dead.tags[i] = s->tags[s->next_tag++ % s->tag_count];
	if (pages > 1)
		s->page_due = apus_mono_add(now, MAX(PAGE_NS, (now.ns - s->swept.ns) / pages));
	if (!p->discovery)
		return;
	p->self.dead = s->dead;
	(void)apus_ctl_discovery_set_self(p->discovery, &p->self, now);
}

static void look(struct apus_participant *p, bool removes, struct apus_mono now)
{
	struct apus_ctl_predecessors *s = &p->predecessors;
	const size_t old_count = s->tag_count;

	apus_shm_sweep_others(s->directory, removes, note, s);
	if (s->tag_count > old_count)
		drop_repeats(s);
	if (s->tag_count > old_count)
		turn_page(p, now);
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
	if (s->page_due.ns && !apus_mono_before(now, s->page_due))
		turn_page(p, now);
	return (struct apus_mono){MIN(s->next_look_ns ? s->swept.ns + s->next_look_ns : INT64_MAX,
				      s->page_due.ns ? s->page_due.ns : INT64_MAX)};
}

void apus_ctl_predecessors_free(struct apus_ctl_predecessors *s)
{
	free(s->tags);
}
