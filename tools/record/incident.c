/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the parts around a trigger; see incident.h. */
#include "tools/record/incident.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdckdint.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"

#define NS_PER_SEC INT64_C(1000000000)
#define INFIX      "_incident_"

static int link_part(const struct incident *i, const struct series *s, uint32_t number)
{
	char from[PATH_MAX], to[PATH_MAX];

	if (!parts_path(s->options->path, number, from) ||
	    snprintf(to, sizeof(to), "%s/%s", i->folder, basename(from)) >= (int)sizeof(to))
		return -ENAMETOOLONG;
	/* A user may have moved the part or the folder away. */
	return link(from, to) == 0 || errno == ENOENT ? 0 : -errno;
}

static void sync_folder(const char *path)
{
	const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0)
		return;
	(void)fsync(fd);
	close(fd);
}

int incident_check(const struct series *s)
{
	char trial[PATH_MAX + 8];

	snprintf(trial, sizeof(trial), "%s.link", s->path);
	if (link(s->path, trial) != 0)
		return errno != EPERM && errno != EOPNOTSUPP && errno != ENOSYS
			       ? EXIT_DONE
			       : complain_failed(
					 "incidents need hard links, which the file system of "
					 "%s lacks; use another, such as ext4",
					 shown(s->path));
	unlink(trial);
	return EXIT_DONE;
}

/* "box_incident_20270109T193045Z", with "_2" and so on for further ones in that second. */
static int create_folder(struct incident *i, const char *name, int64_t now_ns)
{
	const time_t seconds = (time_t)(now_ns / NS_PER_SEC);
	char stamp[32] = "", suffix[16] = "";
	struct tm utc;

	if (gmtime_r(&seconds, &utc))
		strftime(stamp, sizeof(stamp), "%Y%m%dT%H%M%SZ", &utc);
	for (unsigned next = 2;; next++) {
		if (snprintf(i->folder, sizeof(i->folder), "%.*s" INFIX "%s%s",
			     (int)parts_stem_bytes(name), name, stamp,
			     suffix) >= (int)sizeof(i->folder))
			return -ENAMETOOLONG;
		if (mkdir(i->folder, 0777) == 0)
			return 0;
		if (errno != EEXIST)
			return -errno;
		snprintf(suffix, sizeof(suffix), "_%u", next);
	}
}

static int link_past(const struct incident *i, struct series *s, int64_t from_ns)
{
	size_t first = s->part_count;
	int rc = 0;

	while (first > 0 && s->parts[first - 1].closed_ns > from_ns)
		first--;
	if (first == 0 && s->deleted_ns > from_ns)
		complain(
			"warning: the bounds have already deleted the first %.1f s of the incident",
			(double)(s->deleted_ns - from_ns) / NS_PER_SEC);
	for (; first < s->part_count && rc == 0; first++) {
		rc = link_part(i, s, s->parts[first].number);
		series_note_link(s, &s->parts[first]);
	}
	return rc;
}

int incident_trigger(struct incident *i, struct series *s, int64_t now_ns, const char *cause)
{
	const bool is_new = i->until_ns == 0;
	int rc = is_new ? create_folder(i, s->options->path, now_ns) : 0;

	if (rc != 0)
		return rc;
	if (ckd_add(&i->until_ns, now_ns, s->options->after_ns))
		i->until_ns = INT64_MAX;
	if (!is_new)
		return 0;
	i->count++;
	rc = link_past(i, s, now_ns - s->options->before_ns);
	if (rc == 0)
		rc = incident_add_part(i, s);
	if (rc == 0)
		complain("%s has triggered the incident %s", cause, shown(i->folder));
	return rc;
}

int incident_add_part(const struct incident *i, const struct series *s)
{
	int rc;

	if (i->until_ns == 0)
		return 0;
	rc = link_part(i, s, s->number);
	sync_folder(i->folder);
	return rc;
}

void incident_end(struct incident *i, int64_t now_ns)
{
	if (i->until_ns == 0)
		return;
	complain("the incident %s %s", shown(i->folder),
		 now_ns >= i->until_ns ? "is complete" : "ends early, with the recording");
	i->until_ns = 0;
}

size_t incidents_on_disk(const struct series *s)
{
	const char *file = basename(s->options->path);
	const size_t stem = parts_stem_bytes(file);
	DIR *directory = opendir(s->directory);
	size_t count = 0;

	if (!directory)
		return 0;
	for (const struct dirent *entry; (entry = readdir(directory));)
		count += strncmp(entry->d_name, file, stem) == 0 &&
			 strncmp(entry->d_name + stem, INFIX, strlen(INFIX)) == 0;
	closedir(directory);
	return count;
}
