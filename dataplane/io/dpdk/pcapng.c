/* SPDX-License-Identifier: Apache-2.0 */
/* The capture file; see pcapng.h. Its numbers have this host's byte order, as the format allows. */
#include "dataplane/io/dpdk/pcapng.h"

#include "dataplane/io/dpdk/log.h"

#include <apus/core.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#define BUFFER_BYTES ((size_t)256 << 10)
/* Kept free for the block that says why the file ends. */
#define LAST_BLOCK_BYTES 96
#define LAST_COMMENT     "dpdk.capture_bytes reached: later frames are missing"

enum block_type { INTERFACE = 1, STATISTICS = 5, FRAME = 6, SECTION = 0x0a0d0d0a };
enum option_code {
	COMMENT = 1,
	IF_NAME = 2,
	IF_TSRESOL = 9,
	EPB_FLAGS = 2,
	EPB_DROPCOUNT = 4,
	ISB_IFDROP = 5
};

struct apus_dpdk_pcapng {
	struct apus_dpdk_pcapng *next;
	struct stat identity;
	char path[256]; /* for messages */
	int fd;
	uint32_t user_count, interface_count;
	uint64_t bytes, max_bytes;
	bool has_ended;
	int error;       /* of a write */
	size_t buffered; /* bytes */
	uint8_t buffer[BUFFER_BYTES];
};

static struct apus_dpdk_pcapng *files;

/* --- writing -------------------------------------------------------------------------------------- */

static void end(struct apus_dpdk_pcapng *f, const char *reason)
{
	char text[512];

	snprintf(text, sizeof(text),
		 "dpdk.capture: \"%s\" gets no more frames after %llu bytes: %s", f->path,
		 (unsigned long long)f->bytes, reason);
	if (!f->has_ended)
		apus_dpdk_log_warning(text);
	f->has_ended = true;
}

/* Returns 0 or an errno value. A short write to a file means that its disk is full. */
static int write_buffer(struct apus_dpdk_pcapng *f)
{
	const struct iovec all = {f->buffer, f->buffered};
	ssize_t written;

	f->buffered = 0;
	if (f->error || all.iov_len == 0)
		return f->error;
	written = TEMP_FAILURE_RETRY(pwritev(f->fd, &all, 1, (off_t)f->bytes));
	if (written == (ssize_t)all.iov_len) {
		f->bytes += all.iov_len;
		return 0;
	}
	f->error = written < 0 ? errno : ENOSPC;
	(void)!ftruncate(f->fd, (off_t)f->bytes);
	return f->error;
}

bool apus_dpdk_pcapng_write(struct apus_dpdk_pcapng *f)
{
	if (write_buffer(f) != 0)
		end(f, strerror(f->error));
	return !f->error;
}

/* --- blocks --------------------------------------------------------------------------------------- */

static void put(struct apus_dpdk_pcapng *f, const void *bytes, size_t count)
{
	memcpy(f->buffer + f->buffered, bytes, count);
	f->buffered += count;
}

static void pad(struct apus_dpdk_pcapng *f)
{
	put(f, &(uint32_t){0}, -f->buffered & 3);
}

static void put_option(struct apus_dpdk_pcapng *f, uint16_t code, const void *value, size_t bytes)
{
	put(f, (uint16_t[]){code, (uint16_t)bytes}, 4);
	put(f, value, bytes);
	pad(f);
}

/* Begins a block with a frame or a text of `payload_bytes`. Returns its place in the buffer. */
static size_t begin_block(struct apus_dpdk_pcapng *f, uint32_t type, size_t payload_bytes)
{
	if (f->buffered + payload_bytes + LAST_BLOCK_BYTES > BUFFER_BYTES)
		(void)write_buffer(f);
	put(f, (uint32_t[]){type, 0}, 8);
	return f->buffered - 8;
}

/* Takes the block back, and returns false, if less than `spare_bytes` of the file would be left. */
static bool end_block(struct apus_dpdk_pcapng *f, size_t at, size_t spare_bytes)
{
	const uint32_t bytes = (uint32_t)(f->buffered - at) + 8;

	put(f, (uint32_t[]){0, bytes}, 8); /* the end of the options, and the length again */
	memcpy(f->buffer + at + 4, &bytes, sizeof(bytes));
	if (!f->has_ended && !f->error && f->bytes + f->buffered + spare_bytes <= f->max_bytes)
		return true;
	f->buffered = at;
	return false;
}

static void put_time(struct apus_dpdk_pcapng *f, uint32_t interface_id, uint64_t time_ns)
{
	put(f, (uint32_t[]){interface_id, (uint32_t)(time_ns >> 32), (uint32_t)time_ns}, 12);
}

bool apus_dpdk_pcapng_put_frame(struct apus_dpdk_pcapng *f,
				const struct apus_dpdk_pcapng_frame *frame)
{
	const struct iovec *parts = frame->parts;
	const size_t bytes = parts[0].iov_len + parts[1].iov_len;
	const size_t first = MIN(parts[0].iov_len, BUFFER_BYTES / 2);
	const size_t saved = MIN(bytes, BUFFER_BYTES / 2), at = begin_block(f, FRAME, saved);

	put_time(f, frame->interface_id, frame->time_ns);
	put(f, (uint32_t[]){(uint32_t)saved, (uint32_t)bytes}, 8);
	put(f, parts[0].iov_base, first);
	put(f, parts[1].iov_base, saved - first);
	pad(f);
	put_option(f, EPB_FLAGS, &(uint32_t){frame->is_outbound ? 2 : 1}, 4);
	if (frame->dropped_count)
		put_option(f, EPB_DROPCOUNT, &(uint64_t){frame->dropped_count}, 8);
	return end_block(f, at, LAST_BLOCK_BYTES);
}

static bool put_statistics(struct apus_dpdk_pcapng *f, const struct apus_dpdk_pcapng_drops *drops,
			   bool is_last)
{
	const size_t at = begin_block(f, STATISTICS, 0);

	put_time(f, drops->interface_id, drops->time_ns);
	put_option(f, ISB_IFDROP, &drops->count, sizeof(drops->count));
	if (is_last)
		put_option(f, COMMENT, LAST_COMMENT, strlen(LAST_COMMENT));
	return end_block(f, at, is_last ? 0 : LAST_BLOCK_BYTES);
}

static_assert(44 + sizeof(LAST_COMMENT) - 1 <= LAST_BLOCK_BYTES, "the last block fits");

bool apus_dpdk_pcapng_put_drops(struct apus_dpdk_pcapng *f,
				const struct apus_dpdk_pcapng_drops *drops)
{
	return put_statistics(f, drops, false);
}

static void end_at_limit(struct apus_dpdk_pcapng *f)
{
	(void)apus_dpdk_pcapng_write(f);
	end(f, "it has reached its limit; raise dpdk.capture_bytes, or ulimit -f");
}

void apus_dpdk_pcapng_end(struct apus_dpdk_pcapng *f, const struct apus_dpdk_pcapng_drops *drops)
{
	(void)put_statistics(f, drops, true);
	end_at_limit(f);
}

/* Returns 0 or an errno value, as does the next function. */
static int write_section(struct apus_dpdk_pcapng *f)
{
	const size_t at = begin_block(f, SECTION, 0);

	put(f, &(uint32_t){0x1a2b3c4d}, 4);
	put(f, (uint16_t[]){1, 0}, 4);      /* the version */
	put(f, &(uint64_t){UINT64_MAX}, 8); /* the length is not known */
	return end_block(f, at, 0) ? write_buffer(f) : EFBIG;
}

/* An Ethernet interface with times in nanoseconds. */
static int write_interface(struct apus_dpdk_pcapng *f, const char *name)
{
	const size_t at = begin_block(f, INTERFACE, strlen(name));

	put(f, (uint16_t[]){1, 0, 0, 0}, 8); /* the link type, and no limit on a frame's length */
	put_option(f, IF_TSRESOL, &(uint8_t){9}, 1);
	put_option(f, IF_NAME, name, strlen(name));
	return end_block(f, at, LAST_BLOCK_BYTES) ? write_buffer(f) : EFBIG;
}

/* --- opening and closing -------------------------------------------------------------------------- */

static int refuse(const char *path, int error, char *why, size_t why_bytes)
{
	if (error == EWOULDBLOCK) {
		snprintf(why, why_bytes,
			 "dpdk.capture: another process writes \"%.200s\"; give each its own file",
			 path);
		return APUS_EEXIST;
	}
	snprintf(why, why_bytes, "dpdk.capture: cannot write \"%.200s\": %s", path,
		 error == ELOOP || error == ENXIO
			 ? "it must be a regular file, and no symbolic link"
			 : strerror(error));
	return error == ENOMEM ? APUS_ENOMEM : APUS_EIO;
}

static struct apus_dpdk_pcapng *find(const char *path)
{
	struct apus_dpdk_pcapng *f = files;
	struct stat st;

	if (lstat(path, &st) != 0)
		return NULL;
	while (f && (f->identity.st_dev != st.st_dev || f->identity.st_ino != st.st_ino))
		f = f->next;
	return f;
}

/* Returns 0 or an errno value. The process often runs as root, so it follows no link. */
static int replace(struct apus_dpdk_pcapng *f, const char *path)
{
	f->fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
	if (f->fd < 0 || fstat(f->fd, &f->identity) != 0)
		return errno;
	if (!S_ISREG(f->identity.st_mode))
		return ENXIO;
	if (flock(f->fd, LOCK_EX | LOCK_NB) != 0 || ftruncate(f->fd, 0) != 0)
		return errno;
	return write_section(f);
}

static struct apus_dpdk_pcapng *add_file(const char *path, uint64_t max_bytes)
{
	struct apus_dpdk_pcapng *f = calloc(1, sizeof(*f));
	struct rlimit limit;

	if (!f)
		return NULL;
	/* A write beyond this limit would raise SIGXFSZ. */
	if (getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur < max_bytes)
		max_bytes = limit.rlim_cur;
	f->max_bytes = max_bytes;
	snprintf(f->path, sizeof(f->path), "%.255s", path);
	f->next = files;
	files = f;
	return f;
}

/* A file that has ended gets no frames, and so needs no further interface. */
static int add_interface(struct apus_dpdk_pcapng *f, const char *name, uint32_t *id_out)
{
	const int error = write_interface(f, name);

	if (error == EFBIG)
		end_at_limit(f);
	*id_out = f->interface_count;
	f->interface_count += !error;
	return error == EFBIG ? 0 : error;
}

int apus_dpdk_pcapng_open(const char *path, uint64_t max_bytes, const char *interface, char *why,
			  size_t why_bytes, struct apus_dpdk_pcapng **file_out,
			  uint32_t *interface_id_out)
{
	struct apus_dpdk_pcapng *f = find(path);
	int error = 0;

	if (!f && !(f = add_file(path, max_bytes)))
		return refuse(path, ENOMEM, why, why_bytes);
	if (f->user_count++ == 0)
		error = replace(f, path);
	if (!error)
		error = add_interface(f, interface, interface_id_out);
	if (error) {
		apus_dpdk_pcapng_close(f);
		return refuse(path, error, why, why_bytes);
	}
	*file_out = f;
	return 0;
}

void apus_dpdk_pcapng_close(struct apus_dpdk_pcapng *f)
{
	struct apus_dpdk_pcapng **at = &files;

	if (--f->user_count > 0)
		return;
	while (*at != f)
		at = &(*at)->next;
	*at = f->next;
	if (f->fd >= 0)
		close(f->fd);
	free(f);
}

void apus_dpdk_pcapng_disown(void)
{
	for (; files; files = files->next)
		close(files->fd);
}
