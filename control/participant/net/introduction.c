/* SPDX-License-Identifier: Apache-2.0 */
/* Waiting until best-effort readers know a writer; see introduction.h. */
#include "control/participant/net/introduction.h"

#include "control/participant/builtin/security.h"
#include "control/participant/builtin/builtin.h"
#include "base/error.h"
#include "dataplane/writer/writer.h"

#include <apus/progress.h>

#define WAIT_MAX_NS (500 * APUS_NS_PER_MS)

/* Needs the participant's lock. A client of a Discovery Server has no SEDP match to wait for. */
static bool is_unknown(struct apus_participant *p, const struct apus_ctl_endpoint *writer,
		       struct apus_mono now)
{
	const struct apus_ctl_builtin_pair *pair = apus_ctl_sedp_of(p, writer);
	const struct apus_mono since = apus_mono_add(now, -WAIT_MAX_NS);
	struct apus_dp_writer *sedp = pair->writer;
	struct apus_ctl_match *m = NULL;
	bool is_awaited = false;
	apus_seq seq;

	apus_dp_worker_take_turn(p->control);
	seq = apus_ctl_record_seq(&sedp->cache, &writer->guid);
	while (!is_awaited && (m = apus_ctl_graph_next_match(p->graph, writer, m))) {
		const struct apus_ctl_endpoint *reader =
			apus_ctl_graph_endpoint_at(p->graph, m->reader);
		const struct apus_prefix prefix = apus_guid_prefix(&reader->guid);
		const struct apus_guid peer = apus_guid_make(&prefix, pair->reader->eid);

		is_awaited = !reader->is_local && !apus_ctl_endpoint_is_reliable(reader) &&
			     apus_dp_writer_awaits_reader(sedp, &peer, seq, since);
	}
	apus_dp_worker_end_turn(p->control);
	return is_awaited;
}

void apus_ctl_introduction_await(struct apus_writer *w, struct apus_mono deadline)
{
	struct apus_participant *p = w->participant;
	const struct apus_mono limit = apus_mono_add(apus_mono_now(), WAIT_MAX_NS);
	struct apus_dp_wait wait = {.worker = w->worker};
	uint64_t matches;

	if (apus_dp_worker_thread)
		return;
	pthread_mutex_lock(&p->lock);
	while (w->introduced != (matches = w->endpoint->own->matched_total)) {
		const struct apus_mono now = apus_mono_now();

		/* A participant that never acknowledges delays one call, and not each later one. */
		if (!apus_mono_before(now, limit) || !is_unknown(p, w->endpoint, now)) {
			w->introduced = matches;
		} else if (apus_mono_before(now, deadline)) {
			pthread_mutex_unlock(&p->lock);
			apus_dp_wait(&wait, apus_mono_before(limit, deadline) ? limit : deadline);
			pthread_mutex_lock(&p->lock);
		} else {
			break;
		}
	}
	pthread_mutex_unlock(&p->lock);
}

int apus_writer_wait_discovered(struct apus_writer *writer, int64_t timeout_ns)
{
	bool is_discovered;

	if (!writer)
		return apus_fail_argument();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	if (apus_dp_worker_thread)
		return APUS_EDEADLK;
	apus_ctl_introduction_await(writer, apus_mono_add(apus_mono_now(), timeout_ns));
	pthread_mutex_lock(&writer->participant->lock);
	is_discovered = writer->introduced == writer->endpoint->own->matched_total;
	pthread_mutex_unlock(&writer->participant->lock);
	return is_discovered ? 0 : APUS_ETIMEDOUT;
}

int apus_writer_wait_matched(struct apus_writer *writer, uint32_t count, int64_t timeout_ns)
{
	const struct apus_mono deadline = apus_mono_add(apus_mono_now(), timeout_ns);
	const int rc = apus_dp_wait_matched(writer, count, deadline);

	if (rc == 0 && count > 0 && timeout_ns > 0)
		apus_ctl_introduction_await(writer, deadline);
	return rc;
}
