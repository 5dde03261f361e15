/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The floor for readers that sleep: a sample is its number in an eventfd, and costs one wake-up.
 * It serves round trips only.
 */
#include "peer.h"

#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>

#define WAIT_MS 10

static int towards[2] = {-1, -1}; /* each side */

static void prepare(const struct peer_options *)
{
	for (int i = 0; i < 2; i++)
		if (towards[i] < 0)
			towards[i] = eventfd(0, EFD_CLOEXEC);
}

static void *open_end(const struct peer_options *o)
{
	struct peer_options *end = o->echoes && o->bytes <= 64 ? malloc(sizeof(*end)) : NULL;

	if (end)
		*end = *o;
	return end;
}

static uint32_t matched(void *)
{
	return 1;
}

static bool write_number(void *end, const void *sample)
{
	const struct peer_options *o = end;

	return eventfd_write(towards[!o->side], *(const uint64_t *)sample) == 0;
}

static uint32_t wait_for_number(void *end)
{
	const struct peer_options *o = end;
	struct pollfd input = {.fd = towards[o->side], .events = POLLIN};
	eventfd_t sample[8] = {0};

	if (o->writer || poll(&input, 1, WAIT_MS) != 1 || eventfd_read(input.fd, sample) != 0)
		return 0;
	o->on_sample(o->user, sample);
	return 1;
}

static const char *version(void)
{
	return "";
}

static const char *const routes[] = {"eventfd", NULL};
static const struct peer floor_of_sleep = {.name = "eventfd",
					   .open = open_end,
					   .matched = matched,
					   .write = write_number,
					   .routes = routes,
					   .version = version,
					   .prepare = prepare,
					   .poll = wait_for_number};
const struct peer *const peer_eventfd = &floor_of_sleep;
