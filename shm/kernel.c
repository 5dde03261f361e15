/* SPDX-License-Identifier: Apache-2.0 */
/* Probes the kernel; see the header. */
#include "shm/kernel.h"

#include "shm/bell.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/utsname.h>
#include <unistd.h>

static bool can_ring_doorbell(void)
{
	int fd = eventfd(1, EFD_CLOEXEC), error;

	if (fd < 0)
		return false;
	error = apus_shm_bell_ring(fd) ? 0 : errno;
	close(fd);
	errno = error;
	return error == 0;
}

/* Returns the feature that failed, with errno set, or NULL. */
static const char *missing_feature(void)
{
	int fd = memfd_create("apus", MFD_CLOEXEC | MFD_ALLOW_SEALING), error;

	if (fd < 0)
		return "memfd_create (Linux 3.17)";
	error = fcntl(fd, F_ADD_SEALS, F_SEAL_FUTURE_WRITE) == 0 ? 0 : errno;
	close(fd);
	errno = error;
	if (error)
		return "F_SEAL_FUTURE_WRITE (Linux 5.1)";
	/* pidfd_open() is optional, and Valgrind lacks it: a closed connection also tells of a death. */
	return can_ring_doorbell() ? NULL : "RWF_NOWAIT on an eventfd (Linux 5.8)";
}

bool apus_shm_kernel_suffices(char *why, size_t why_bytes)
{
	const char *feature = missing_feature();
	struct utsname system = {0};
	int error = errno;

	/* A lack of descriptors or memory says nothing about the kernel. */
	if (!feature || error == EMFILE || error == ENFILE || error == ENOMEM)
		return true;
	uname(&system);
	snprintf(why, why_bytes, "the kernel (%s) or a seccomp filter refuses %s: %s",
		 system.release, feature, strerror(error));
	return false;
}
