/* SPDX-License-Identifier: Apache-2.0 */
/* A notifier (include/apus/progress.h) is a sleeper without a thread. The worker lock guards its state. */
#include <apus/progress.h>

#include "base/shared/cancel.h"
#include "base/error.h"
#include "base/shared/refusal.h"
#include "dataplane/api/write.h"

#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

struct apus_notifier {
	struct apus_dp_wait wait;
	struct apus_dp_sleeper sleeper; /* registered if wait.has_seen */
	struct apus_writer *writer;
	unsigned fork_count;
};

/* One of the endpoints is NULL. */
static int create(struct apus_writer *writer, struct apus_reader *reader,
		  struct apus_notifier **notifier_out)
{
	struct apus_notifier *n;

	if ((!writer && !reader) || !notifier_out)
		return apus_fail_argument();
	if (!apus_dp_alive(writer ? writer->fork_count : reader->fork_count))
		return APUS_ECLOSED;
	n = calloc(1, sizeof(*n));
	if (!n)
		return APUS_ENOMEM;
	n->sleeper.fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (n->sleeper.fd < 0) {
		free(n);
		return apus_fail(APUS_EIO, "cannot create an eventfd: %s", apus_refusal(errno));
	}
	n->writer = writer;
	n->fork_count = writer ? writer->fork_count : reader->fork_count;
	n->wait = writer ? apus_dp_writer_wait(writer) : (struct apus_dp_wait){reader->worker};
	n->wait.never_polls = true;
	n->sleeper.worker = n->wait.worker;
	n->sleeper.wait = &n->wait;
	*notifier_out = n;
	return 0;
}

int apus_writer_notifier_create(struct apus_writer *writer, struct apus_notifier **notifier_out)
{
	return create(writer, NULL, notifier_out);
}

int apus_reader_notifier_create(struct apus_reader *reader, struct apus_notifier **notifier_out)
{
	return create(NULL, reader, notifier_out);
}

void apus_notifier_destroy(struct apus_notifier *notifier)
{
	APUS_DEFER_CANCEL;

	if (!notifier)
		return;
	if (notifier->wait.has_seen && apus_dp_alive(notifier->fork_count)) {
		apus_dp_worker_take_turn(notifier->wait.worker);
		apus_dp_sleeper_end(&notifier->sleeper);
		apus_dp_worker_end_turn(notifier->wait.worker);
	}
	close(notifier->sleeper.fd);
	free(notifier);
}

int apus_notifier_fd(const struct apus_notifier *notifier)
{
	return notifier ? notifier->sleeper.fd : apus_fail_argument();
}

int64_t apus_notifier_arm(struct apus_notifier *notifier)
{
	const struct apus_mono now = apus_mono_now();
	struct apus_mono until = {INT64_MAX};

	if (!notifier)
		return apus_fail_argument();
	if (!apus_dp_alive(notifier->fork_count))
		return APUS_ECLOSED;
	if (notifier->writer) {
		apus_dp_writer_turn(notifier->writer);
		until = apus_dp_sleep_limit(notifier->writer->dp, until, now);
	} else {
		apus_dp_worker_take_turn(notifier->wait.worker);
	}
	apus_dp_sleeper_rearm(&notifier->sleeper, &notifier->wait);
	apus_dp_worker_end_turn(notifier->wait.worker);
	return until.ns == INT64_MAX ? APUS_INFINITE_NS : until.ns - now.ns;
}
