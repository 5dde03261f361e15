/* SPDX-License-Identifier: Apache-2.0 */
/* The names of a recording's parts; see parts.h. */
#include "toolkit/recording/parts.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include <apus/core.h>

#include "toolkit/bag/unpack.h"
#include "toolkit/mcap/codec.h"

#define LIBRARY_START "apus "
#define NUMBER_MARK   " (part "
#define DIGITS_MIN    4
#define DIGITS_MAX    9

static const char *file_of(const char *name)
{
	const char *slash = strrchr(name, '/');

	return slash ? slash + 1 : name;
}

size_t parts_stem_bytes(const char *name)
{
	const char *dot = strrchr(file_of(name), '.');

	return dot ? (size_t)(dot - name) : strlen(name);
}

void parts_directory(const char *name, char directory_out[PATH_MAX])
{
	snprintf(directory_out, PATH_MAX, "%.*s.", (int)(file_of(name) - name), name);
}

bool parts_path(const char *name, uint32_t number, char path_out[PATH_MAX])
{
	const int stem = (int)parts_stem_bytes(name);

	if (number == PART_PLAIN)
		return snprintf(path_out, PATH_MAX, "%s", name) < PATH_MAX;
	return snprintf(path_out, PATH_MAX, "%.*s_%04u%s", stem, name, number, name + stem) <
	       PATH_MAX;
}

void parts_library(uint32_t number, char library_out[PART_LIBRARY_BYTES])
{
	if (number == PART_PLAIN)
		snprintf(library_out, PART_LIBRARY_BYTES, LIBRARY_START "%s", apus_version());
	else
		snprintf(library_out, PART_LIBRARY_BYTES, LIBRARY_START "%s" NUMBER_MARK "%u)",
			 apus_version(), number);
}

/* ---- listing ---- */

/* Returns PART_PLAIN unless parts_path() gives this entry. */
static uint32_t number_of(const char *file, const char *entry)
{
	const size_t stem = parts_stem_bytes(file);
	size_t count;

	if (strncmp(entry, file, stem) != 0 || entry[stem] != '_')
		return PART_PLAIN;
	entry += stem + 1;
	count = strspn(entry, "0123456789");
	if (count < DIGITS_MIN || count > DIGITS_MAX || (count > DIGITS_MIN && *entry == '0') ||
	    strcmp(entry + count, file + stem) != 0)
		return PART_PLAIN;
	return (uint32_t)strtoul(entry, nullptr, 10);
}

static int by_value(const void *left, const void *right)
{
	const uint32_t a = *(const uint32_t *)left, b = *(const uint32_t *)right;

	return (a > b) - (a < b);
}

int parts_list(const char *name, uint32_t **numbers_out, size_t *count_out)
{
	struct mcap_buffer numbers = {};
	char path[PATH_MAX];
	DIR *directory;

	*numbers_out = nullptr;
	*count_out = 0;
	parts_directory(name, path);
	directory = opendir(path);
	if (!directory)
		return -errno;
	for (const struct dirent *entry; (entry = readdir(directory));) {
		const uint32_t number = number_of(file_of(name), entry->d_name);

		if (number != PART_PLAIN)
			mcap_put_bytes(&numbers, &number, sizeof(number));
	}
	closedir(directory);
	if (numbers.failed) {
		free(numbers.data);
		return -ENOMEM;
	}
	*numbers_out = (uint32_t *)numbers.data;
	*count_out = numbers.bytes / sizeof(uint32_t);
	if (numbers.data)
		qsort(numbers.data, *count_out, sizeof(uint32_t), by_value);
	return 0;
}

static void read_header(struct mcap_input in, uint32_t number, struct part_facts *facts)
{
	char library[PART_LIBRARY_BYTES], mark[PART_LIBRARY_BYTES];
	struct mcap_input text;

	facts->is_recording = is_packed(in.at, in.left);
	if (in.left < MCAP_MAGIC_BYTES || memcmp(in.at, MCAP_MAGIC, MCAP_MAGIC_BYTES) != 0)
		return;
	facts->is_recording = true;
	mcap_take(&in, MCAP_MAGIC_BYTES + MCAP_PREFIX_BYTES);
	mcap_get_sized(&in);
	text = mcap_get_sized(&in);
	snprintf(library, sizeof(library), "%.*s", (int)text.left, (const char *)text.at);
	snprintf(mark, sizeof(mark), NUMBER_MARK "%u)", number);
	if (strncmp(library, LIBRARY_START, strlen(LIBRARY_START)) != 0)
		return;
	facts->is_numbered = strstr(library, mark) != nullptr;
	facts->is_of_apus = facts->is_numbered || !strstr(library, NUMBER_MARK);
}

bool parts_probe(const char *path, uint32_t number, struct part_facts *facts_out)
{
	uint8_t bytes[2 * PART_LIBRARY_BYTES] = {};
	ssize_t count;
	int fd;

	*facts_out = (struct part_facts){};
	if (stat(path, &facts_out->status) != 0 || !S_ISREG(facts_out->status.st_mode))
		return false;
	facts_out->is_empty = facts_out->status.st_size == 0;
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0) {
		facts_out->is_recording = true; /* its reader reports the error */
		return errno != ENOENT;
	}
	count = read(fd, bytes, sizeof(bytes) - 1);
	read_header((struct mcap_input){bytes, count > 0 ? (size_t)count : 0}, number, facts_out);
	count = pread(fd, bytes, MCAP_MAGIC_BYTES, facts_out->status.st_size - MCAP_MAGIC_BYTES);
	facts_out->is_whole = count == MCAP_MAGIC_BYTES &&
			      facts_out->status.st_size > MCAP_MAGIC_BYTES &&
			      memcmp(bytes, MCAP_MAGIC, MCAP_MAGIC_BYTES) == 0;
	close(fd);
	return true;
}

/* ---- the lock ---- */

/*
 * The lock is on one byte of the directory, which the name selects. So it needs no file, works on a full disk,
 * and ends with its process. A directory takes only read locks, so the holder then asks whether it is alone.
 */
static struct flock range_of(const char *name, short type)
{
	const char *file = file_of(name);

	return (struct flock){
		.l_type = type, .l_start = mcap_crc(0, file, strlen(file)), .l_len = 1};
}

static int open_directory(const char *name)
{
	char path[PATH_MAX];

	parts_directory(name, path);
	return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static bool has_other_holder(int fd, const char *name)
{
	struct flock range = range_of(name, F_WRLCK);

	return fcntl(fd, F_OFD_GETLK, &range) == 0 && range.l_type != F_UNLCK;
}

int parts_lock(const char *name)
{
	struct flock range = range_of(name, F_RDLCK);
	const int fd = open_directory(name);
	int rc;

	if (fd < 0)
		return -errno;
	rc = fcntl(fd, F_OFD_SETLK, &range) != 0 ? -errno
	     : has_other_holder(fd, name)        ? -EBUSY
						 : fd;
	if (rc < 0)
		close(fd);
	return rc;
}

bool parts_are_locked(const char *name)
{
	const int fd = open_directory(name);
	const bool is_locked = fd >= 0 && has_other_holder(fd, name);

	if (fd >= 0)
		close(fd);
	return is_locked;
}
