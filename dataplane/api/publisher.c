/* SPDX-License-Identifier: Apache-2.0 */
/* The public data calls of a publisher (include/apus/group.h). */
#include "base/error.h"
#include "dataplane/api/write.h"

int apus_publisher_begin_coherent(struct apus_publisher *publisher)
{
	int rc;

	if (!publisher)
		return apus_fail_argument();
	if (!apus_dp_alive(publisher->fork_count))
		return APUS_ECLOSED;
	apus_dp_worker_take_turn(publisher->worker);
	rc = apus_dp_publisher_begin(&publisher->dp);
	apus_dp_worker_end_turn(publisher->worker);
	return rc;
}

int apus_publisher_end_coherent(struct apus_publisher *publisher)
{
	int rc;

	if (!publisher)
		return apus_fail_argument();
	if (!apus_dp_alive(publisher->fork_count))
		return APUS_ECLOSED;
	apus_dp_worker_take_turn(publisher->worker);
	rc = apus_dp_publisher_end(&publisher->dp, apus_wall_now(), apus_mono_now());
	apus_dp_worker_end_turn(publisher->worker);
	if (rc == APUS_EINVAL)
		return apus_fail(
			rc, "no coherent set is open; call apus_publisher_begin_coherent() first");
	return rc;
}

static void flush_rings(const struct apus_publisher *publisher)
{
	for (const struct apus_dp_writer *w = publisher->dp.writers; w; w = w->member.next)
		if (w->ring)
			apus_dp_write_ring_flush(publisher->worker, w->ring);
}

int apus_publisher_suspend(struct apus_publisher *publisher)
{
	int rc;

	if (!publisher)
		return apus_fail_argument();
	if (!apus_dp_alive(publisher->fork_count))
		return APUS_ECLOSED;
	apus_dp_worker_take_turn(publisher->worker);
	flush_rings(publisher);
	rc = apus_dp_publisher_suspend(&publisher->dp, publisher->worker);
	apus_dp_worker_end_turn(publisher->worker);
	return rc;
}

int apus_publisher_resume(struct apus_publisher *publisher)
{
	int rc;

	if (!publisher)
		return apus_fail_argument();
	if (!apus_dp_alive(publisher->fork_count))
		return APUS_ECLOSED;
	apus_dp_worker_take_turn(publisher->worker);
	flush_rings(publisher);
	rc = apus_dp_publisher_resume(&publisher->dp, apus_mono_now());
	apus_dp_worker_end_turn(publisher->worker);
	if (rc == APUS_EINVAL)
		return apus_fail(
			rc, "the publisher is not suspended; call apus_publisher_suspend() first");
	return rc;
}
