/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Ends the requests whose deadline has passed, or whose repliers have gone; see requester.h.
 *
 * A replier counts until the match with its writer ends, because its last replies may follow the end of its reader.
 * The two topics are matched independently, so a reader without a writer may be a new replier or an observer.
 * A request that has only such readers waits as long as a replier would keep its reply.
 */
#include "control/participant/service/requester.h"

#include "dataplane/writer/service/requests.h"

/* The end of a reader's match raises no signal, so the requests that depend on one are polled. */
#define POLL_NS (250 * APUS_NS_PER_MS)

static const struct apus_mono never = {INT64_MAX};

static void on_timer(struct apus_dp_timer *timer, struct apus_mono)
{
	apus_dp_reader_alert(
		APUS_CONTAINER_OF(timer, struct apus_requester, timer)->service.reader->dp);
}

void apus_ctl_failures_init(struct apus_requester *rq)
{
	rq->timer.fn = on_timer;
	rq->addressees.timer = &rq->timer;
	rq->review_due = never;
	rq->repliers =
		(struct apus_ctl_repliers){.first_served = INT64_MAX, .first_read = INT64_MAX};
	rq->outlives_repliers = rq->service.writer->dp->config.transient_local;
}

/* Follows a change of the matches. */
static void survey(struct apus_requester *rq)
{
	const struct apus_dp_writer *w = rq->service.writer->dp;
	const struct apus_dp_reader *r = rq->service.reader->dp;
	const uint64_t generation = w->readers.adopted_generation + r->adopted_generation;
	struct apus_ctl_repliers *repliers = &rq->repliers;

	if (generation == repliers->generation)
		return;
	*repliers = (struct apus_ctl_repliers){.generation = generation,
					       .first_served = INT64_MAX,
					       .first_read = apus_dp_requests_first_read(w)};
	APUS_DP_EACH_WRITER (s, r) {
		const struct apus_dp_writer_state *reader = apus_dp_requests_reader_of(w, &s->guid);

		s->first_request = reader ? reader->matched_after + 1 : s->first_request;
		repliers->has_lone_writer |= !s->first_request;
		if (s->first_request)
			repliers->first_served =
				apus_seq_min(repliers->first_served, s->first_request);
	}
	if (rq->pending.count)
		rq->review_due.ns = 0;
}

struct apus_mono apus_ctl_failures_due(const struct apus_requester *rq)
{
	const struct apus_ctl_request *next = apus_ctl_pending_next_due(&rq->pending);

	return apus_mono_min(next ? next->deadline : never,
			     rq->outlives_repliers ? never : rq->review_due);
}

static void arm(struct apus_requester *rq)
{
	struct apus_dp_wheel *wheel = &rq->service.reader->worker->wheel;
	const struct apus_mono due = apus_ctl_failures_due(rq);

	rq->addressees.awaits_replies = rq->pending.count && !rq->outlives_repliers;
	if (due.ns == INT64_MAX)
		apus_dp_wheel_cancel(wheel, &rq->timer);
	else
		apus_dp_wheel_arm_by(wheel, &rq->timer, due);
}

void apus_ctl_failures_watch(struct apus_requester *rq, struct apus_ctl_request *request)
{
	survey(rq);
	request->had_replier = request->seq >= rq->repliers.first_served;
	if (!request->had_replier)
		rq->review_due.ns = 0;
	arm(rq);
}

enum prospect { SERVED, DOUBTFUL, DESERTED };

static enum prospect prospect_of(const struct apus_requester *rq,
				 const struct apus_ctl_request *request, struct apus_mono now)
{
	const struct apus_ctl_repliers *repliers = &rq->repliers;

	if (request->is_named) {
		const struct apus_dp_reader_state *s =
			apus_dp_reader_match_with(rq->service.reader->dp, &request->replier);

		return s && s->first_request <= request->seq ? SERVED : DESERTED;
	}
	if (request->seq >= repliers->first_served)
		return SERVED;
	if (request->seq < repliers->first_read)
		return DESERTED;
	if (repliers->has_lone_writer)
		return DOUBTFUL;
	return request->had_replier || now.ns - request->sent.ns >= APUS_CTL_PARKING_NS ? DESERTED
											: DOUBTFUL;
}

static void review_repliers(struct apus_requester *rq, struct apus_mono now)
{
	rq->review_due = never;
	for (struct apus_ctl_request *request = rq->pending.queues[APUS_CTL_OPEN].first; request;
	     request = request->queued[APUS_CTL_OPEN].next) {
		if (apus_ctl_request_has_ended(request))
			continue;
		switch (prospect_of(rq, request, now)) {
		case SERVED: request->had_replier = true; break;
		case DOUBTFUL: rq->review_due = apus_mono_add(now, POLL_NS); break;
		case DESERTED: apus_ctl_pending_fail(&rq->pending, request, APUS_ELOST, now); break;
		}
	}
}

void apus_ctl_failures_review(struct apus_requester *rq, struct apus_mono now)
{
	struct apus_ctl_request *request;

	survey(rq);
	while ((request = apus_ctl_pending_next_due(&rq->pending)) &&
	       !apus_mono_before(now, request->deadline))
		apus_ctl_pending_fail(&rq->pending, request, APUS_ETIMEDOUT, now);
	if (!rq->outlives_repliers && !apus_mono_before(now, rq->review_due))
		review_repliers(rq, now);
	arm(rq);
}
