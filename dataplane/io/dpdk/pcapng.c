/* SPDX-License-Identifier: Apache-2.0 */
/* The capture file; see pcapng.h. Its numbers have this host's byte order, as the format allows. */
#include "dataplane/io/dpdk/pcapng.h"

#include "dataplane/io/dpdk/log.h"

#include <apus/core.h>

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

struct apus_dpdk_pcapng {
	struct apus_dpdk_pcapng *next;
	struct stat identity;
	char path[256]; /* for messages */
	int fd;
	uint32_t user_count, interface_count;
	pthread_mutex_t lock; /* guards the rest */
	uint64_t bytes, max_bytes;
	bool has_ended;
};

static struct apus_dpdk_pcapng *files;

/* --- writing -------------------------------------------------------------------------------------- */

uint64_t apus_dpdk_pcapng_lock(struct apus_dpdk_pcapng *f)
{
	pthread_mutex_lock(&f->lock);
	return f->has_ended ? 0 : f->max_bytes - f->bytes;
}

void apus_dpdk_pcapng_unlock(struct apus_dpdk_pcapng *f)
{
	pthread_mutex_unlock(&f->lock);
}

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

void apus_dpdk_pcapng_end(struct apus_dpdk_pcapng *f)
{
	end(f, "it has reached its limit; raise dpdk.capture_bytes, or ulimit -f");
}

/* Returns 0 or an errno value. A short write to a file means that its disk is full. */
static int write_blocks(struct apus_dpdk_pcapng *f, const struct iovec *parts, int count)
{
	size_t bytes = 0;
	ssize_t written;
	int error;

	for (int i = 0; i < count; i++)
		bytes += parts[i].iov_len;
	if (bytes > f->max_bytes - f->bytes)
		return EFBIG;
	do
		written = pwritev(f->fd, parts, count, (off_t)f->bytes);
	while (written < 0 && errno == EINTR);
	if (written == (ssize_t)bytes) {
		f->bytes += bytes;
		return 0;
	}
	error = written < 0 ? errno : ENOSPC;
	(void)!ftruncate(f->fd, (off_t)f->bytes);
	return error;
}

bool apus_dpdk_pcapng_append(struct apus_dpdk_pcapng *f, const struct iovec *parts, int count)
{
	const int error = write_blocks(f, parts, count);

	if (error)
		end(f, strerror(error));
	return !error;
}

static int write_section(struct apus_dpdk_pcapng *f)
{
	struct {
		uint32_t type, block_bytes, byte_order;
		uint16_t major, minor;
		uint32_t unknown_length[2], block_bytes_again;
	} block = {0x0a0d0d0a,   sizeof(block), 0x1a2b3c4d, 1, 0, {UINT32_MAX, UINT32_MAX},
		   sizeof(block)};

	return write_blocks(f, &(struct iovec){&block, sizeof(block)}, 1);
}

/* An Ethernet interface with a name (option 2) and times in nanoseconds (option 9). */
static int write_interface(struct apus_dpdk_pcapng *f, const char *name)
{
	static const uint32_t zero;
	const uint16_t name_bytes = (uint16_t)strlen(name), padding = -name_bytes & 3;
	struct {
		uint32_t type, block_bytes;
		uint16_t link_type, reserved;
		uint32_t snap_bytes;
		uint16_t resolution_code, resolution_bytes;
		uint8_t resolution[4];
		uint16_t name_code, name_bytes;
	} head = {1, 0, 1, 0, 0, 9, 1, {9}, 2, name_bytes};
	uint32_t tail[2] = {0}; /* the end of the options, and the block's length */
	const struct iovec parts[] = {{&head, sizeof(head)},
				      {(void *)(uintptr_t)name, name_bytes},
				      {(void *)(uintptr_t)&zero, padding},
				      {tail, sizeof(tail)}};

	head.block_bytes = tail[1] = (uint32_t)(sizeof(head) + name_bytes + padding + sizeof(tail));
	return write_blocks(f, parts, 4);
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
	pthread_mutex_init(&f->lock, NULL);
	f->next = files;
	files = f;
	return f;
}

/* A file that has ended gets no frames, and so needs no further interface. */
static int add_interface(struct apus_dpdk_pcapng *f, const char *name, uint32_t *id_out)
{
	const int error = apus_dpdk_pcapng_lock(f) ? write_interface(f, name) : EFBIG;

	if (error == EFBIG)
		apus_dpdk_pcapng_end(f);
	*id_out = f->interface_count;
	f->interface_count += !error;
	apus_dpdk_pcapng_unlock(f);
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
	pthread_mutex_destroy(&f->lock);
	free(f);
}

void apus_dpdk_pcapng_disown(void)
{
	for (; files; files = files->next)
		close(files->fd);
}
