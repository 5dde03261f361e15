/* SPDX-License-Identifier: Apache-2.0 */
/* See host_clock.h. */
#include "base/host_clock.h"

#include "base/clock.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define TEXT_BYTES 128

/* Returns the length of the text, which is 0 if the file cannot be read. */
static size_t read_text(const char *path, char text_out[TEXT_BYTES])
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	const ssize_t count = fd < 0 ? 0 : read(fd, text_out, TEXT_BYTES - 1);
	const size_t length = count > 0 ? (size_t)count : 0;

	if (fd >= 0)
		close(fd);
	text_out[length] = '\0';
	return length;
}

/* The number of a namespace, or 0. */
static ino_t namespace_of(const char *path)
{
	struct stat file;

	return stat(path, &file) == 0 ? file.st_ino : 0;
}

/* The file has the line "monotonic SECONDS NANOSECONDS", unless the kernel has no time namespaces. It describes the
 * namespace for the children, which the process may not have entered. */
static int64_t read_offset(void)
{
	char text[TEXT_BYTES], *at;
	int64_t seconds;

	read_text("/proc/self/timens_offsets", text);
	at = strstr(text, "monotonic");
	if (!at ||
	    namespace_of("/proc/self/ns/time") != namespace_of("/proc/self/ns/time_for_children"))
		return 0;
	seconds = strtoll(at + strlen("monotonic"), &at, 10);
	return seconds * APUS_NS_PER_SEC + strtoll(at, nullptr, 10);
}

struct apus_host_clock apus_host_clock_read(void)
{
	struct apus_host_clock clock = {.offset_ns = read_offset()};
	char boot[TEXT_BYTES];
	const size_t length = read_text("/proc/sys/kernel/random/boot_id", boot);
	const ino_t network = namespace_of("/proc/thread-self/ns/net");

	if (length && network)
		clock.id = XXH3_64bits_withSeed(boot, length, network);
	return clock;
}
