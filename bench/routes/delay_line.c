/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A long cable for kernels without netem: two tap devices, between which each frame is delayed.
 *
 * Usage: delay_line DEVICE DEVICE MILLISECONDS
 * Prints a line when the devices exist, and runs until its standard input ends.
 */
#include "bench/common/common.h"

#include <err.h>
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

/* A full line leaves frames in the queues of the devices. */
#define FRAMES_MAX 16384

static struct frame {
	int64_t due_ns;
	ssize_t length;
	int to_fd;
	uint8_t bytes[1536];
} line[FRAMES_MAX];
static uint64_t head, tail;

static int open_tap(const char *name)
{
	struct ifreq request = {.ifr_flags = IFF_TAP | IFF_NO_PI};
	const int fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);

	snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", name);
	if (fd < 0 || ioctl(fd, TUNSETIFF, &request) != 0)
		err(1, "cannot create the tap device %s", name);
	return fd;
}

static void take_frames(int from_fd, int to_fd, int64_t delay_ns)
{
	for (; tail - head < FRAMES_MAX; tail++) {
		struct frame *frame = &line[tail % FRAMES_MAX];

		frame->length = read(from_fd, frame->bytes, sizeof(frame->bytes));
		if (frame->length <= 0)
			return;
		frame->to_fd = to_fd;
		frame->due_ns = now_ns() + delay_ns;
	}
}

/* Returns the milliseconds until the next frame is due, or -1. */
static int give_frames(void)
{
	for (; head != tail; head++) {
		const struct frame *frame = &line[head % FRAMES_MAX];
		const int64_t left_ns = frame->due_ns - now_ns();

		if (left_ns > 0)
			return (int)(left_ns / NS_PER_MS) + 1;
		(void)!write(frame->to_fd, frame->bytes, (size_t)frame->length);
	}
	return -1;
}

int main(int argc, char **argv)
{
	struct pollfd fds[3] = {[2] = {STDIN_FILENO, POLLIN}};
	int64_t delay_ns;

	if (argc != 4)
		errx(2, "usage: delay_line DEVICE DEVICE MILLISECONDS");
	delay_ns = strtol(argv[3], NULL, 10) * NS_PER_MS;
	for (int i = 0; i < 2; i++)
		fds[i].fd = open_tap(argv[1 + i]);
	/* The programs at both ends may poll on all cores. */
	if (sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){1}) != 0)
		warn("the delay will vary: SCHED_FIFO");
	puts("ready");
	fflush(stdout);
	while (!fds[2].revents && !((fds[0].revents | fds[1].revents) & POLLERR)) {
		int wait_ms;

		for (int i = 0; i < 2; i++)
			take_frames(fds[i].fd, fds[1 - i].fd, delay_ns);
		wait_ms = give_frames();
		fds[0].events = fds[1].events = tail - head < FRAMES_MAX ? POLLIN : 0;
		poll(fds, 3, wait_ms);
	}
	return 0;
}
