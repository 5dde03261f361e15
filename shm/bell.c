/* SPDX-License-Identifier: Apache-2.0 */
/* The descriptors behind bells: see bell.h. */
#include "shm/bell.h"
#include "base/shared/cancel.h"

#include <apus/core.h>

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/uio.h>
#include <unistd.h>

/* Each ring takes one off the counter: enough for 100,000 years at a million a second. */
#define RINGS (UINT64_C(1) << 62)
/* Bells silenced at a time; with more the set stays readable. */
#define SILENCED_MAX 64

int apus_shm_bells_open(void)
{
	int fd = epoll_create1(EPOLL_CLOEXEC);

	return fd < 0 ? APUS_EIO : fd;
}

int apus_shm_bells_add(int bells_fd)
{
	struct epoll_event edge = {.events = EPOLLOUT | EPOLLET};
	int fd = eventfd(0, EFD_SEMAPHORE | EFD_CLOEXEC);

	if (fd < 0)
		return APUS_EIO;
	if (eventfd_write(fd, RINGS) == 0 && apus_shm_bell_ring(fd) &&
	    epoll_ctl(bells_fd, EPOLL_CTL_ADD, fd, &edge) == 0)
		return fd;
	close(fd);
	return APUS_EIO;
}

void apus_shm_bells_silence(int bells_fd)
{
	APUS_DEFER_CANCEL;
	struct epoll_event rung[SILENCED_MAX];

	(void)epoll_wait(bells_fd, rung, SILENCED_MAX, 0);
}

bool apus_shm_bell_ring(int fd)
{
	APUS_DEFER_CANCEL;
	uint64_t one;
	struct iovec into = {&one, sizeof(one)};

	return preadv2(fd, &into, 1, -1, RWF_NOWAIT) > 0;
}
