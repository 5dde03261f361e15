/* SPDX-License-Identifier: Apache-2.0 */
/* The calls that wait for a reader (include/apus/participant.h). */
#include "dataplane/api/entity.h"

#include <poll.h>

/* Waits on the eventfd until the deadline; true if it became readable. */
static bool sleep_on(int fd, struct apus_mono deadline)
{
	struct pollfd p = {.fd = fd, .events = POLLIN};
	int64_t ns = deadline.ns - apus_mono_now().ns;
	struct timespec ts = {ns / APUS_NS_PER_SEC, ns % APUS_NS_PER_SEC};

	return ns > 0 && ppoll(&p, 1, &ts, NULL) > 0;
}

int apus_reader_wait(struct apus_reader *reader, int64_t timeout_ns)
{
	struct apus_mono deadline = apus_mono_add(apus_mono_now(), timeout_ns);
	int fd = apus_reader_fd(reader);
	bool available;

	if (fd < 0)
		return fd;
	for (;;) {
		apus_dp_reader_turn(reader);
		available = apus_dp_reader_available(reader->dp, apus_mono_now());
		apus_dp_worker_end_turn(reader->worker);
		if (available)
			return 0;
		if (!apus_mono_before(apus_mono_now(), deadline))
			return APUS_ETIMEDOUT;
		if (apus_dp_worker_thread)
			return APUS_EDEADLK;
		if (reader->worker->spawned)
			sleep_on(fd, deadline);
		else
			apus_dp_pass_time_until(reader->worker, deadline);
	}
}

int apus_reader_wait_matched(struct apus_reader *reader, uint32_t count, int64_t timeout_ns)
{
	struct apus_mono deadline = apus_mono_add(apus_mono_now(), timeout_ns);

	if (!apus_dp_alive(reader->fork_count))
		return APUS_ECLOSED;
	while (apus_reader_matched(reader) < count) {
		if (!apus_mono_before(apus_mono_now(), deadline))
			return APUS_ETIMEDOUT;
		if (apus_dp_worker_thread)
			return APUS_EDEADLK;
		apus_dp_pass_time_until(reader->worker, deadline);
	}
	return 0;
}
