/* SPDX-License-Identifier: Apache-2.0 */
/* The calls in which a writer waits for its readers (include/apus/participant.h). */
#include "base/error.h"
#include "base/log.h"
#include "dataplane/api/entity.h"
#include "dataplane/writer/internal.h"

/* Returns 0 if the call may sleep, or the reason why it ends. */
static int check_wait(struct apus_mono deadline)
{
	if (!apus_mono_before(apus_mono_now(), deadline))
		return APUS_ETIMEDOUT;
	return apus_dp_worker_thread ? APUS_EDEADLK : 0;
}

/* Needs the worker lock. A ring tells of acknowledgements only when it is polled. */
static int await_acks(struct apus_dp_wait *wait, struct apus_mono deadline)
{
	const int rc = check_wait(deadline);

	apus_dp_writer_ask_now(wait->writer, apus_mono_now());
	if (wait->writer->shm_count)
		apus_dp_writer_look_at_shm(wait->writer, apus_mono_now());
	if (rc == 0)
		apus_dp_wait_locked(wait, deadline);
	return rc;
}

int apus_dp_fail_no_writer(void)
{
	return apus_fail(APUS_EINVAL, "the writer is NULL");
}

static int fail_own_thread(const struct apus_writer *w)
{
	return apus_fail(APUS_EDEADLK, "writer \"%s\": the worker's own thread cannot wait",
			 w->topic);
}

static int report_loss(struct apus_writer *w)
{
	struct apus_dp_writer *dp = w->dp;
	int rc = 0;

	if (dp->lost_reader_count)
		rc = apus_fail(
			APUS_ELOST,
			"writer \"%s\": a reader died or its lease ran out before it had all samples; readers lost: %u",
			w->topic, dp->lost_reader_count);
	else if (dp->has_given_up)
		rc = apus_fail(
			APUS_ELOST,
			"writer \"%s\": samples were dropped for an unresponsive reader; see demote.after",
			w->topic);
	dp->lost_reader_count = 0;
	dp->has_given_up = false;
	return rc;
}

int apus_writer_wait_acked(struct apus_writer *writer, int64_t timeout_ns)
{
	const struct apus_mono deadline = apus_mono_add(apus_mono_now(), timeout_ns);
	struct apus_dp_writer *dp = writer ? writer->dp : NULL;
	apus_seq target;
	struct apus_dp_wait wait;
	int rc = 0;

	if (!writer)
		return apus_dp_fail_no_writer();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	apus_dp_writer_turn(writer);
	apus_dp_writer_release(dp, apus_mono_now());
	target = dp->last;
	wait = apus_dp_writer_wait(writer);
	while (rc == 0 && !apus_dp_writer_acked(dp, target))
		rc = await_acks(&wait, deadline);
	if (apus_dp_writer_acked(dp, target))
		rc = report_loss(writer);
	else if (rc == APUS_EDEADLK)
		rc = fail_own_thread(writer);
	else
		rc = apus_fail(
			rc,
			"writer \"%s\": not all samples are acknowledged; %u readers are unresponsive",
			writer->topic, dp->demoted_count);
	apus_dp_worker_end_turn(writer->worker);
	return rc;
}

void apus_dp_linger(struct apus_writer *w, struct apus_mono deadline)
{
	struct apus_dp_wait wait = apus_dp_writer_wait(w);
	bool is_cut_short;
	int rc = 0;

	apus_dp_writer_turn(w);
	apus_dp_writer_release(w->dp, apus_mono_now());
	while (rc == 0 && apus_dp_writer_awaits_responsive(w->dp))
		rc = await_acks(&wait, deadline);
	is_cut_short = !apus_dp_writer_acked(w->dp, w->dp->sent) && w->dp->cache.limits.depth == 0;
	apus_dp_worker_end_turn(w->worker);
	if (is_cut_short)
		apus_warn(
			"writer \"%s\" is deleted with unacknowledged samples; call apus_writer_wait_acked() first, or raise writer.linger",
			w->topic);
}

int apus_dp_wait_matched(struct apus_writer *writer, uint32_t count, struct apus_mono deadline)
{
	struct apus_dp_wait wait = {.worker = writer ? writer->worker : NULL};
	int rc = 0;

	if (!writer)
		return apus_dp_fail_no_writer();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	while (apus_writer_matched(writer) < count && (rc = check_wait(deadline)) == 0)
		apus_dp_wait(&wait, deadline);
	if (rc == APUS_ETIMEDOUT)
		return apus_fail(rc, "writer \"%s\": %u of %u readers are matched", writer->topic,
				 apus_writer_matched(writer), count);
	return rc == 0 ? 0 : fail_own_thread(writer);
}

int apus_writer_set_demote_after(struct apus_writer *writer, int64_t after_ns)
{
	if (!writer)
		return apus_dp_fail_no_writer();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	if (after_ns <= 0)
		return apus_fail(APUS_EINVAL, "writer \"%s\": after_ns must be positive",
				 writer->topic);
	apus_dp_writer_turn(writer);
	writer->dp->demote_ns = after_ns;
	apus_dp_worker_end_turn(writer->worker);
	return 0;
}
