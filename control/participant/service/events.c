/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Requesters and repliers in an event queue (include/apus/event_queue.h). The service's reader joins the queue, and its
 * samples become requests or replies as they enter a half. All but the public calls run under the worker lock.
 */
#include "base/error.h"
#include "control/participant/entity/event_queue.h"
#include "control/participant/service/requester.h"

/* ---- repliers ------------------------------------------------------------------------------- */

static uint32_t to_request(const struct apus_dp_queued *c, bool is_value, void *detail_out)
{
	const struct apus_sample_info info = {.writer = c->identity.guid,
					      .seq = c->identity.seq,
					      .related_writer = c->related.guid,
					      .related_seq = c->related.seq};

	*(struct apus_dp_request_detail *)detail_out = (struct apus_dp_request_detail){
		.id = apus_request_id_of(&info), .deadline = c->deadline};
	return is_value ? APUS_EVENT_REQUEST : APUS_DP_NO_EVENT;
}

int apus_event_queue_add_replier(struct apus_event_queue *queue, struct apus_replier *replier,
				 void *user)
{
	static const struct apus_dp_service_events events = {.convert = to_request};

	return apus_ctl_event_queue_add(queue, apus_replier_reader(replier), user, replier,
					&events);
}

/* ---- requesters ----------------------------------------------------------------------------- */

/* The sequence number of the request that a reply names. */
static int64_t answered_by(const struct apus_dp_queued *c)
{
	const struct apus_sample reply = {.info = {.valid_data = true,
						   .related_writer = c->related.guid,
						   .related_seq = c->related.seq},
					  .payload = c->slot->payload,
					  .payload_bytes = c->slot->bytes};

	return apus_ctl_requester_answered_by(c->member->source.handle, &reply);
}

/* A reply can overtake the thread that is about to note its request. */
static bool is_early(const struct apus_dp_queued *c)
{
	const struct apus_requester *rq = c->member->source.handle;
	const int64_t seq = rq->sending_from ? answered_by(c) : 0;

	return rq->sending_from && seq >= rq->sending_from &&
	       seq <= rq->service.writer->dp->seq.last;
}

static uint32_t to_reply(const struct apus_dp_queued *c, bool is_value, void *detail_out)
{
	struct apus_requester *rq = c->member->source.handle;
	struct apus_ctl_request *request = apus_ctl_pending_find(&rq->pending, answered_by(c));

	if (!request || apus_ctl_request_has_ended(request))
		return APUS_DP_NO_EVENT;
	rq->answered = apus_seq_max(rq->answered, request->seq);
	request->reply.info.writer = c->identity.guid;
	request->reply.info.reception_time_ns = c->received.ns;
	if (!is_value) {
		apus_ctl_pending_fail(&rq->pending, request, APUS_EENCODING, c->received);
		apus_dp_source_wake(&c->member->source);
		return APUS_DP_NO_EVENT;
	}
	*(struct apus_request_result *)detail_out = apus_ctl_request_result(request);
	apus_ctl_pending_close(&rq->pending, request);
	return APUS_EVENT_REPLY;
}

/* The replies in the backlog come first. */
static void report_failures(struct apus_dp_member *m, struct apus_mono now)
{
	struct apus_requester *rq = m->source.handle;
	struct apus_event_queue *q = m->source.queue;
	struct apus_ctl_request *request;

	if (!m->backlog_count)
		apus_ctl_failures_review(rq, now);
	while ((request = rq->pending.queues[APUS_CTL_ENDED].first) && apus_dp_events_room(q) &&
	       apus_dp_events_free_bytes(q) >= APUS_DP_DETAIL_BYTES) {
		const struct apus_request_result result = apus_ctl_request_result(request);
		struct apus_event *e = apus_dp_source_append(&m->source, APUS_EVENT_REQUEST_FAILED,
							     request->failed);

		e->writer = result.replier;
		e->seq = result.seq;
		e->result = memcpy(q->free, &result, sizeof(result));
		q->free += APUS_DP_DETAIL_BYTES;
		apus_ctl_pending_close(&rq->pending, request);
		apus_dp_events_tell(q);
	}
	if (request || m->backlog_count)
		apus_dp_source_wake(&m->source);
}

int apus_event_queue_add_requester(struct apus_event_queue *queue, struct apus_requester *requester,
				   void *user)
{
	static const struct apus_dp_service_events events = {
		.is_early = is_early, .convert = to_reply, .feed = report_failures};
	struct apus_reader *reader = apus_requester_reader(requester);

	if (reader && !reader->member && requester->pending.count)
		return apus_fail(
			APUS_EINVAL,
			"requester \"%s\" has open requests; add it to the queue before it sends",
			requester->service.writer->topic);
	return apus_ctl_event_queue_add(queue, reader, user, requester, &events);
}
