/* SPDX-License-Identifier: Apache-2.0 */
/* The files of a recording on the disk; see series.h. */
#include "tools/record/series.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/shared/refusal.h"
#include "toolkit/common/display.h"
#include "toolkit/common/private_file.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"
#include "toolkit/mcap/recover.h"

#define NS_PER_SEC INT64_C(1000000000)
/* Unless the options say otherwise, a bound deletes this share of the recording at a time. */
#define PARTS_PER_BOUND 8
#define PART_BYTES_MAX  ((uint64_t)256 << 20)
#define PART_BYTES_MIN  4096
/* For the rounding to blocks, and for the directory. */
#define SLACK_BYTES 16384
/* Comparing the list with the disk takes a few microseconds a part, so this pause keeps it cheap. */
#define REVIEW_NS_PER_PART INT64_C(500000)

static uint64_t smaller(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* ---- the list of closed parts ---- */

static void count_part(struct series *s, const struct closed_part *part)
{
	s->closed_bytes += part->bytes;
	s->freeable_bytes += part->is_linked ? 0 : part->bytes;
}

static void discount_part(struct series *s, const struct closed_part *part)
{
	s->closed_bytes -= part->bytes;
	s->freeable_bytes -= part->is_linked ? 0 : part->bytes;
}

static bool make_list_room(struct series *s)
{
	const size_t capacity = 2 * s->part_count + 64;
	struct closed_part *memory;

	if (s->memory && s->parts + s->part_count < s->memory + s->capacity)
		return true;
	memory = calloc(capacity, sizeof(*memory));
	if (!memory)
		return false;
	if (s->memory)
		memcpy(memory, s->parts, s->part_count * sizeof(*memory));
	free(s->memory);
	s->parts = s->memory = memory;
	s->capacity = capacity;
	return true;
}

static void add_part(struct series *s, struct closed_part part)
{
	count_part(s, &part);
	if (!s->options->is_bounded && !s->options->keeps_incidents)
		return;
	if (make_list_room(s))
		s->parts[s->part_count++] = part;
	else
		complain("warning: no memory to list part %u, so no bound will delete it",
			 part.number);
}

void series_note_link(struct series *s, struct closed_part *part)
{
	discount_part(s, part);
	part->is_linked = true;
	count_part(s, part);
}

/* Users move parts and incidents away, and those must not count against the bounds. */
static void review(struct series *s)
{
	char path[PATH_MAX];
	struct stat status;
	size_t kept = 0;

	for (size_t i = 0; i < s->part_count; i++) {
		struct closed_part part = s->parts[i];

		discount_part(s, &part);
		if (!parts_path(s->options->path, part.number, path) || lstat(path, &status) != 0)
			continue;
		part.bytes = (uint64_t)status.st_size;
		part.is_linked = status.st_nlink > 1;
		count_part(s, &part);
		s->parts[kept++] = part;
	}
	s->part_count = kept;
	s->review_ns = session_deadline((int64_t)kept * REVIEW_NS_PER_PART);
}

/* Returns the bytes that become free. A file that has taken the part's name stays. */
static uint64_t delete_oldest(struct series *s)
{
	const struct closed_part part = *s->parts++;
	struct part_facts facts;
	char path[PATH_MAX];

	s->part_count--;
	discount_part(s, &part);
	if (!parts_path(s->options->path, part.number, path) ||
	    !parts_probe(path, part.number, &facts) || !facts.is_numbered)
		return 0;
	if (unlink(path) != 0) {
		complain("warning: cannot delete %s: %s", shown(path), strerror(errno));
		return 0;
	}
	s->deleted_count++;
	s->deleted_ns = part.closed_ns;
	return facts.status.st_nlink > 1 ? 0 : part.bytes;
}

/* ---- bounds ---- */

static uint64_t free_bytes(const struct series *s)
{
	struct statvfs disk;

	/* A file system without a size, such as ramfs, reports no blocks. */
	return fstatvfs(s->lock_fd, &disk) == 0 && disk.f_blocks
		       ? (uint64_t)disk.f_bavail * disk.f_frsize
		       : INT64_MAX;
}

static void keep_size(struct series *s, uint64_t file_bytes)
{
	const uint64_t max_bytes = s->options->max_bytes;

	if (max_bytes == 0 || s->closed_bytes + file_bytes <= max_bytes)
		return;
	if (session_now_ns() >= s->review_ns)
		review(s);
	while (s->part_count > 0 && s->closed_bytes + file_bytes > max_bytes)
		delete_oldest(s);
	if (file_bytes > max_bytes && !s->has_warned)
		complain("warning: one part needs more than --max-size, for a large sample or for "
			 "the last values of durable topics");
	s->has_warned |= file_bytes > max_bytes;
}

/* Some file systems show freed space late, so the sizes count while the write itself fits. Nothing is deleted
 * if deleting everything would not be enough. */
static int keep_free(struct series *s, uint64_t more_bytes)
{
	const uint64_t wanted = s->options->min_free_bytes + more_bytes + SLACK_BYTES;
	uint64_t have = free_bytes(s);

	while (have < wanted) {
		if (have + s->freeable_bytes < wanted || session_now_ns() >= s->review_ns)
			review(s);
		if (have + s->freeable_bytes < wanted || s->part_count == 0)
			return -ENOSPC;
		while (have < wanted && s->part_count > 0)
			have += delete_oldest(s);
		if (free_bytes(s) < more_bytes + SLACK_BYTES)
			have = free_bytes(s);
	}
	s->room_bytes = have + s->freeable_bytes - s->options->min_free_bytes;
	return 0;
}

int series_make_room(struct series *s, uint64_t file_bytes, uint64_t more_bytes)
{
	int rc;

	if (!s->options->is_bounded)
		return 0;
	keep_size(s, file_bytes);
	rc = keep_free(s, more_bytes);
	if (rc == 0)
		s->room_bytes += file_bytes - more_bytes;
	if (s->options->max_bytes)
		s->room_bytes = smaller(s->room_bytes, s->options->max_bytes);
	return rc;
}

void series_expire(struct series *s, int64_t now_ns)
{
	const struct series_options *o = s->options;

	while (o->max_age_ns && s->part_count > 0 && now_ns - s->parts->closed_ns >= o->max_age_ns)
		delete_oldest(s);
	/* A trigger may still wait in the backlog, so this goes by the newest part, and not by the clock. */
	while (!o->is_bounded && s->part_count > 1 &&
	       s->parts[s->part_count - 1].closed_ns - s->parts->closed_ns > o->before_ns) {
		s->parts++;
		s->part_count--;
	}
}

uint64_t series_part_bytes(const struct series *s)
{
	const struct series_options *o = s->options;
	uint64_t bytes;

	if (!o->is_bounded)
		return o->split_bytes;
	bytes = o->split_bytes ? smaller(o->split_bytes, s->room_bytes / 2)
			       : smaller(PART_BYTES_MAX, s->room_bytes / PARTS_PER_BOUND);
	return bytes < PART_BYTES_MIN ? PART_BYTES_MIN : bytes;
}

int64_t series_part_ns(const struct series *s)
{
	const struct series_options *o = s->options;
	const int64_t before_ns = o->before_ns > NS_PER_SEC ? o->before_ns : NS_PER_SEC;
	const int64_t age_ns = o->split_ns ? o->max_age_ns : o->max_age_ns / PARTS_PER_BOUND;
	const int64_t part_ns = o->split_ns ? o->split_ns : o->keeps_incidents ? before_ns : 0;

	return age_ns && (part_ns == 0 || age_ns < part_ns) ? age_ns : part_ns;
}

/* ---- parts ---- */

static int create_file(struct series *s)
{
	const bool replaces = s->options->overwrite && s->number == PART_PLAIN;
	int fd;

	if (!parts_path(s->options->path, s->number, s->path))
		return -ENAMETOOLONG;
	fd = open(s->path, O_WRONLY | O_CREAT | O_CLOEXEC | (replaces ? O_TRUNC : O_EXCL), 0666);
	return fd < 0 ? -errno : fd;
}

int series_begin_part(struct series *s)
{
	int fd, rc = series_make_room(s, PART_BYTES_MIN, PART_BYTES_MIN);

	if (rc != 0)
		return rc;
	/* A file that has taken the name of a later part must not end the recording. */
	do {
		s->number = s->next_number;
		s->next_number = s->number == PART_PLAIN ? 1 : s->number + 1;
		fd = create_file(s);
		/* The disk can run out of inodes too. */
		while (fd == -ENOSPC && s->options->is_bounded && s->part_count > 0) {
			delete_oldest(s);
			fd = create_file(s);
		}
	} while (fd == -EEXIST && s->number != PART_PLAIN);
	rc = fd < 0 ? fd : keep_private(fd);
	if (rc != 0 && fd >= 0)
		close(fd);
	s->begun_count += rc == 0;
	return rc == 0 ? fd : rc;
}

/* A failure shows again when the part is closed. */
void series_sync(const struct series *s, int fd)
{
	(void)fdatasync(fd);
	(void)fsync(s->lock_fd);
}

void series_end_part(struct series *s, uint64_t bytes, bool is_linked, int64_t now_ns)
{
	add_part(s, (struct closed_part){s->number, is_linked, bytes, now_ns});
	series_expire(s, now_ns);
}

/* ---- earlier runs ---- */

static int refuse_existing(const char *path)
{
	return complain("%s exists; choose another name, or pass --force to overwrite it",
			shown(path));
}

static int remove_file(const char *path)
{
	return unlink(path) == 0 || errno == ENOENT
		       ? EXIT_DONE
		       : complain_failed("cannot replace %s: %s", shown(path), strerror(errno));
}

/* The parts of an earlier recording must not be left to pass for parts of this one. */
static int remove_earlier(const struct series *s, const uint32_t *numbers, size_t count)
{
	const struct series_options *o = s->options;
	struct part_facts facts;
	char path[PATH_MAX];
	int rc = EXIT_DONE;

	if (series_is_split(o) && parts_probe(o->path, PART_PLAIN, &facts))
		rc = remove_file(o->path);
	for (size_t i = 0; i < count && rc == EXIT_DONE; i++)
		if (parts_path(o->path, numbers[i], path) &&
		    parts_probe(path, numbers[i], &facts) &&
		    (series_is_split(o) || facts.is_numbered))
			rc = remove_file(path);
	return rc;
}

/* Returns whether the part is torn. The clock may have been ahead, so no part ends in the future. */
static bool take_over(struct series *s, uint32_t number, const struct part_facts *facts,
		      int64_t now_ns)
{
	const struct timespec *changed = &facts->status.st_mtim;
	const int64_t closed_ns = changed->tv_sec < now_ns / NS_PER_SEC + 1
					  ? changed->tv_sec * NS_PER_SEC + changed->tv_nsec
					  : now_ns;
	const bool is_torn = facts->is_of_apus && !facts->is_whole;

	if (facts->is_numbered)
		add_part(s, (struct closed_part){number, facts->status.st_nlink > 1,
						 (uint64_t)facts->status.st_size, closed_ns});
	if (is_torn)
		s->torn[s->torn_count++] = number;
	return is_torn;
}

/* The last log time of a file that a recorder has written; 0 if there is none, or if damage has made it absurd. */
static int64_t last_time_of(const struct series *s, uint32_t number)
{
	struct part_facts facts;
	char path[PATH_MAX];
	uint64_t last_ns;
	int fd;

	if (!parts_path(s->options->path, number, path) || !parts_probe(path, number, &facts) ||
	    !(number == PART_PLAIN ? facts.is_of_apus : facts.is_numbered) ||
	    (fd = open(path, O_RDONLY | O_CLOEXEC)) < 0)
		return 0;
	last_ns = mcap_last_time(fd);
	close(fd);
	return last_ns < INT64_MAX / 2 ? (int64_t)last_ns : 0;
}

/* A host without a battery boots with an old time. Readers sort by log time, and would mix the runs. */
static void follow_earlier(struct series *s, const uint32_t *numbers, size_t count, int64_t now_ns)
{
	int64_t last_ns = 0;

	while (count > 0 && last_ns == 0)
		last_ns = last_time_of(s, numbers[--count]);
	if (last_ns == 0)
		last_ns = last_time_of(s, PART_PLAIN);
	if (last_ns < now_ns)
		return;
	s->lead_ns = last_ns + 1 - now_ns;
	for (size_t i = 0; i < s->part_count; i++)
		s->parts[i].closed_ns += s->lead_ns;
	if (s->lead_ns > NS_PER_SEC)
		complain(
			"warning: the wall clock is %.0f s behind the end of %s; log times go on from "
			"that end",
			(double)s->lead_ns / NS_PER_SEC, shown(s->options->path));
}

/* A recording that is not split continues only where a crash has cut it short. */
static int continue_earlier(struct series *s, const uint32_t *numbers, size_t count, int64_t now_ns)
{
	const struct series_options *o = s->options;
	const bool has_plain = access(o->path, F_OK) == 0;
	size_t own_count = 0, other_count = 0;
	struct part_facts facts;
	char path[PATH_MAX];
	bool is_cut = false;

	if (has_plain && o->is_bounded)
		return refuse_existing(o->path);
	if (!series_is_split(o) && parts_probe(o->path, PART_PLAIN, &facts))
		is_cut = take_over(s, PART_PLAIN, &facts, now_ns);
	for (size_t i = 0; i < count; i++) {
		if (!parts_path(o->path, numbers[i], path) ||
		    !parts_probe(path, numbers[i], &facts))
			continue;
		own_count += facts.is_numbered;
		other_count += !facts.is_numbered && !facts.is_empty;
		/* A file without a number in its header may be another recorder's whole recording. */
		if (facts.is_numbered || (series_is_split(o) && !parts_are_locked(path)))
			is_cut = take_over(s, numbers[i], &facts, now_ns);
	}
	if (!series_is_split(o) && !is_cut)
		return has_plain || own_count ? refuse_existing(o->path) : EXIT_DONE;
	if (other_count && o->is_bounded)
		complain("warning: %zu files are only named like parts, or are parts of Apus 0.8; "
			 "the bounds neither count nor delete them",
			 other_count);
	follow_earlier(s, numbers, count, now_ns);
	s->next_number = count ? numbers[count - 1] + 1 : has_plain;
	return EXIT_DONE;
}

int series_open(struct series *s, const struct series_options *o, int64_t now_ns)
{
	struct stat status;
	uint32_t *numbers;
	size_t count;
	int rc;

	*s = (struct series){
		.options = o, .lock_fd = -1, .next_number = series_is_split(o) ? 0 : PART_PLAIN};
	parts_directory(o->path, s->directory);
	parts_path(o->path, PART_PLAIN, s->path);
	/* Many recorders may write to /dev/null. */
	if (!series_is_split(o) && stat(o->path, &status) == 0 && !S_ISREG(status.st_mode))
		return o->overwrite ? EXIT_DONE : refuse_existing(o->path);
	s->lock_fd = parts_lock(o->path);
	if (s->lock_fd == -EBUSY)
		return complain("another recorder is writing %s; stop it, or choose another name",
				shown(o->path));
	rc = s->lock_fd < 0 ? s->lock_fd : parts_list(o->path, &numbers, &count);
	if (rc != 0)
		return complain_failed("cannot write %s: %s", shown(o->path), apus_refusal(-rc));
	s->torn = calloc(count + 1, sizeof(*s->torn));
	if (!s->torn)
		rc = complain_failed("no memory");
	else if (o->overwrite)
		rc = remove_earlier(s, numbers, count);
	else
		rc = continue_earlier(s, numbers, count, now_ns);
	free(numbers);
	return rc;
}

/* The time of the last change is the age of a part, so it stays. */
static void recover_part(const char *path)
{
	const int fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
	struct stat status;
	int rc;

	if (fd < 0 && errno == ENOENT)
		return;
	rc = fd < 0 || fstat(fd, &status) != 0 ? -errno : 0;
	if (fd >= 0 && rc == 0) {
		rc = mcap_recover(fd);
		(void)futimens(fd, (struct timespec[]){{.tv_nsec = UTIME_OMIT}, status.st_mtim});
	}
	if (rc < 0)
		complain("warning: cannot give %s its index: %s; it stays readable", shown(path),
			 strerror(-rc));
	else
		complain("%s was cut short, and now has its index%s", shown(path),
			 rc ? "; damage in it has cost samples" : "");
	if (fd >= 0)
		close(fd);
}

void series_recover(struct series *s)
{
	char path[PATH_MAX];

	for (size_t i = 0; i < s->torn_count; i++)
		if (parts_path(s->options->path, s->torn[i], path))
			recover_part(path);
	if (s->torn_count > 0)
		review(s);
}

void series_close(struct series *s)
{
	if (s->lock_fd >= 0)
		close(s->lock_fd);
	free(s->memory);
	free(s->torn);
}
