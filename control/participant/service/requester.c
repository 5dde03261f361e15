/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Requesters (include/apus/request.h).
 *
 * Other vendors send every reply to every reader. This reader acknowledges the replies to other
 * requesters without storing them, so an idle requester holds up no replier. Its own replies move
 * from the history to their open requests, as loans. Late and repeated replies have no open request,
 * and are discarded at that point.
 *
 * Interop: a request names the reply reader in its related identity, with an unknown sequence
 * number, as ROS 2 does on Fast DDS. A reply may name that reader or the request's writer.
 */
#include "base/shared/cancel.h"
#include "base/error.h"
#include "control/participant/service/pending.h"
#include "control/participant/service/service.h"

#include <stdlib.h>
#include <string.h>

#define PENDING_DEFAULT 1024
#define PENDING_MAX     65536

struct apus_requester {
	struct apus_ctl_service service;
	struct apus_dp_addressees
		addressees; /* the reader and the writer; the reader points here */
	int64_t answered;   /* the latest request that has had a reply */
	struct apus_ctl_pending pending;
};

static void admit_only_own_replies(struct apus_requester *rq)
{
	struct apus_reader *r = rq->service.reader;

	rq->addressees.guids[0] = apus_reader_guid(r);
	rq->addressees.guids[1] = apus_writer_guid(rq->service.writer);
	apus_dp_reader_turn(r);
	r->dp->inbox.addressees = &rq->addressees;
	apus_dp_inbox_plan(&r->dp->inbox);
	apus_dp_worker_end_turn(r->worker);
}

int apus_requester_new(struct apus_participant *participant, const char *name,
		       const struct apus_writer_options *requests,
		       const struct apus_reader_options *replies, uint32_t max_pending,
		       struct apus_requester **requester_out)
{
	APUS_DEFER_CANCEL;
	struct apus_ctl_service_options o;
	struct apus_requester *rq;
	int rc;

	if (!participant || !requester_out)
		return apus_fail_argument();
	rc = apus_ctl_service_read(name, requests, replies, &o);
	if (rc != 0)
		return rc;
	if (max_pending > PENDING_MAX)
		return apus_fail(APUS_EINVAL, "max_pending is %u, and can be %d at most",
				 max_pending, PENDING_MAX);
	if ((o.reader.qos && o.reader.qos->coherent_access) ||
	    (o.reader.subscriber && o.reader.subscriber->dp.coherent_access))
		return apus_fail(APUS_EQOS, "a requester cannot have coherent access to replies");
	rq = calloc(1, sizeof(*rq));
	if (rq && apus_ctl_pending_init(&rq->pending, max_pending ? max_pending : PENDING_DEFAULT))
		rc = apus_ctl_service_init(&rq->service, participant, o, true);
	else
		rc = apus_fail(APUS_ENOMEM, "there is no memory for a requester");
	if (rc != 0) {
		if (rq)
			apus_ctl_pending_fini(&rq->pending);
		free(rq);
		return rc;
	}
	admit_only_own_replies(rq);
	*requester_out = rq;
	return 0;
}

void apus_requester_destroy(struct apus_requester *requester)
{
	APUS_DEFER_CANCEL;

	if (!requester)
		return;
	apus_ctl_service_fini(&requester->service);
	apus_ctl_pending_fini(&requester->pending);
	free(requester);
}

struct apus_writer *apus_requester_writer(const struct apus_requester *requester)
{
	return requester ? requester->service.writer : NULL;
}

struct apus_reader *apus_requester_reader(const struct apus_requester *requester)
{
	return requester ? requester->service.reader : NULL;
}

int apus_requester_wait_replier(struct apus_requester *requester, int64_t timeout_ns)
{
	const struct apus_mono deadline = apus_ctl_service_deadline(timeout_ns);
	const struct apus_ctl_service *s;
	int rc;

	if (!requester)
		return apus_fail_argument();
	s = &requester->service;
	rc = apus_writer_wait_matched(s->writer, 1, apus_ctl_service_left_ns(deadline));
	if (rc == 0)
		rc = apus_reader_wait_matched(s->reader, 1, apus_ctl_service_left_ns(deadline));
	if (rc == APUS_ETIMEDOUT)
		return apus_fail(rc, "requester \"%s\": no replier was matched in time",
				 s->writer->topic);
	return rc;
}

static bool is_served(const struct apus_dp_writer *w, const struct apus_guid *participant)
{
	for (uint32_t i = 0; i < w->readers.match_count; i++) {
		const struct apus_dp_writer_state *s = &w->readers.states[w->readers.order[i]];

		if (!s->net.awaited && memcmp(&s->prefix, participant, sizeof(s->prefix)) == 0)
			return true;
	}
	return false;
}

int apus_requester_repliers(struct apus_requester *requester, struct apus_guid *writers_out,
			    uint32_t max)
{
	struct apus_reader *r = apus_requester_reader(requester);
	uint32_t count = 0;

	if (!r || (max && !writers_out))
		return apus_fail_argument();
	if (!apus_dp_alive(r->fork_count))
		return APUS_ECLOSED;
	apus_dp_reader_turn(r);
	for (uint32_t i = 0; i < r->dp->match_count; i++) {
		const struct apus_guid *guid = &r->dp->matches[i]->guid;

		if (is_served(requester->service.writer->dp, guid) && count++ < max)
			writers_out[count - 1] = *guid;
	}
	apus_dp_worker_end_turn(r->worker);
	return (int)count;
}

int apus_requester_set_correlator(struct apus_requester *requester,
				  int64_t (*correlate)(void *, const void *, size_t), void *user)
{
	struct apus_reader *r = apus_requester_reader(requester);

	if (!r)
		return apus_fail_argument();
	if (!apus_dp_alive(r->fork_count))
		return APUS_ECLOSED;
	apus_dp_reader_turn(r);
	requester->addressees.correlate = correlate;
	requester->addressees.user = user;
	apus_dp_worker_end_turn(r->worker);
	return 0;
}

/* ---- open requests -------------------------------------------------------------------------- */

static int fail_not_open(const struct apus_requester *rq, int64_t seq)
{
	return apus_fail(APUS_ENOENT, "requester \"%s\": request %lld is not open",
			 rq->service.writer->topic, (long long)seq);
}

int64_t apus_requester_oldest(const struct apus_requester *requester)
{
	const struct apus_ctl_request *oldest;

	if (!requester)
		return apus_fail_argument();
	oldest = requester->pending.queues[APUS_CTL_OPEN].first;
	return oldest ? oldest->seq : 0;
}

int apus_requester_cancel(struct apus_requester *requester, int64_t seq)
{
	struct apus_ctl_request *request;

	if (!requester)
		return apus_fail_argument();
	request = apus_ctl_pending_find(&requester->pending, seq);
	if (!request)
		return fail_not_open(requester, seq);
	if (apus_ctl_request_is_answered(request))
		apus_return(requester->service.reader, &request->reply, 1);
	apus_ctl_pending_close(&requester->pending, request);
	return 0;
}

/* ---- sending -------------------------------------------------------------------------------- */

/* A full history drops answered requests, so that a stopped replier does not hold up the others. */
static int begin_request(struct apus_requester *rq, struct apus_write_options *options_out)
{
	struct apus_writer *w = apus_requester_writer(rq);

	if (!w)
		return apus_fail(APUS_EINVAL, "the requester is NULL");
	if (rq->pending.count == rq->pending.capacity)
		return apus_fail(
			APUS_ELIMIT,
			"requester \"%s\": max_pending (%u) reached; receive or cancel open requests, or raise it",
			w->topic, rq->pending.capacity);
	*options_out =
		(struct apus_write_options){.related = {rq->addressees.guids[0], APUS_SEQ_UNKNOWN}};
	if (!apus_dp_alive(w->fork_count))
		return APUS_ECLOSED;
	apus_dp_writer_turn(w);
	w->dp->service.answered = rq->answered;
	apus_dp_worker_end_turn(w->worker);
	return 0;
}

static int64_t open_request(struct apus_requester *rq, int64_t seq)
{
	if (seq > 0)
		apus_ctl_pending_open(&rq->pending, seq);
	return seq;
}

int64_t apus_requester_send(struct apus_requester *requester, const void *request)
{
	struct apus_write_options options;
	int64_t rc = begin_request(requester, &options);

	if (rc == 0)
		rc = apus_write_with(requester->service.writer, request, &options);
	return open_request(requester, rc);
}

int64_t apus_requester_send_cdr(struct apus_requester *requester, const void *payload,
				size_t payload_bytes)
{
	struct apus_write_options options;
	int64_t rc = begin_request(requester, &options);

	if (rc == 0)
		rc = apus_write_cdr_with(requester->service.writer, payload, payload_bytes,
					 &options);
	return open_request(requester, rc);
}

int64_t apus_requester_send_encoded(struct apus_requester *requester,
				    const struct apus_encoder *encoder)
{
	struct apus_write_options options;
	int64_t rc = begin_request(requester, &options);

	if (rc == 0)
		rc = apus_write_encoded(requester->service.writer, encoder, &options);
	return open_request(requester, rc);
}

/* ---- receiving ------------------------------------------------------------------------------ */

/* The open request that still needs this reply, or NULL. The GUID is checked for the samples that the
 * reader stored before it had its addressees. */
static struct apus_ctl_request *request_of(const struct apus_requester *rq,
					   const struct apus_sample *sample)
{
	const struct apus_dp_addressees *own = &rq->addressees;
	int64_t seq = sample->info.related_seq;
	struct apus_ctl_request *request;

	if (!sample->info.valid_data)
		return NULL;
	if (seq == 0 && own->correlate)
		seq = own->correlate(own->user, sample->payload, sample->payload_bytes);
	else if (!apus_guid_equal(&sample->info.related_writer, &own->guids[0]) &&
		 !apus_guid_equal(&sample->info.related_writer, &own->guids[1]))
		return NULL;
	request = apus_ctl_pending_find(&rq->pending, seq);
	return request && !apus_ctl_request_is_answered(request) ? request : NULL;
}

/* Takes samples until one answers `seq` (0: any). Returns 0, APUS_EAGAIN if the history is empty,
 * or an error. */
static int collect(struct apus_requester *rq, int64_t seq)
{
	struct apus_sample sample;
	int taken;

	while ((taken = apus_take(rq->service.reader, &sample, 1, NULL)) == 1) {
		struct apus_ctl_request *request = request_of(rq, &sample);

		if (!request) {
			apus_return(rq->service.reader, &sample, 1);
			continue;
		}
		apus_ctl_pending_answer(&rq->pending, request, &sample);
		rq->answered = apus_seq_max(rq->answered, request->seq);
		if (seq == 0 || seq == request->seq)
			return 0;
	}
	if (taken == APUS_ELIMIT)
		return apus_fail(
			taken,
			"requester \"%s\" holds max_samples replies; receive, cancel or return some, or raise it in the QoS of the replies",
			rq->service.writer->topic);
	return taken == 0 ? APUS_EAGAIN : taken;
}

static int await_reply(struct apus_requester *rq, int64_t seq, struct apus_mono deadline)
{
	int rc;

	while ((rc = collect(rq, seq)) == APUS_EAGAIN) {
		rc = apus_reader_wait(rq->service.reader, apus_ctl_service_left_ns(deadline));
		if (rc == APUS_ETIMEDOUT)
			return apus_fail(rc, "requester \"%s\": no reply came in time",
					 rq->service.writer->topic);
		if (rc != 0)
			break;
	}
	return rc;
}

/* The open request `seq`, or with 0 the one that was answered first; or NULL. */
static struct apus_ctl_request *find(const struct apus_requester *rq, int64_t seq)
{
	return seq ? apus_ctl_pending_find(&rq->pending, seq)
		   : rq->pending.queues[APUS_CTL_ANSWERED].first;
}

int64_t apus_requester_receive_sample(struct apus_requester *requester, int64_t seq,
				      struct apus_sample *reply_out, int64_t timeout_ns)
{
	struct apus_ctl_request *request;

	if (!requester || !reply_out)
		return apus_fail_argument();
	request = find(requester, seq);
	if (seq && !request)
		return fail_not_open(requester, seq);
	if (!request || !apus_ctl_request_is_answered(request)) {
		const int rc = await_reply(requester, seq, apus_ctl_service_deadline(timeout_ns));

		if (rc < 0)
			return rc;
		request = find(requester, seq);
	}
	*reply_out = request->reply;
	seq = request->seq;
	apus_ctl_pending_close(&requester->pending, request);
	return seq;
}

int64_t apus_requester_receive(struct apus_requester *requester, int64_t seq, void *reply_out,
			       int64_t timeout_ns)
{
	struct apus_reader *r;
	struct apus_sample sample = {0};
	int rc;

	if (!requester || !reply_out)
		return apus_fail_argument();
	r = requester->service.reader;
	seq = apus_requester_receive_sample(requester, seq, &sample, timeout_ns);
	if (seq < 0)
		return seq;
	rc = apus_dp_decode_value(r, &sample, reply_out);
	apus_return(r, &sample, 1);
	return rc < 0 ? rc : seq;
}

struct call {
	struct apus_requester *requester;
	int64_t seq, result;
};

static void end_call(void *call)
{
	const struct call *c = call;

	if (c->result < 0 && find(c->requester, c->seq))
		apus_requester_cancel(c->requester, c->seq);
}

/* The request is closed afterwards, also if the thread is cancelled. */
static int finish_call(struct call *c, void *reply_out, int64_t timeout_ns)
{
	pthread_cleanup_push(end_call, c);
	c->result = apus_requester_receive(c->requester, c->seq, reply_out, timeout_ns);
	pthread_cleanup_pop(true);
	return c->result < 0 ? (int)c->result : 0;
}

int apus_requester_call(struct apus_requester *requester, const void *request, void *reply_out,
			int64_t timeout_ns)
{
	const struct apus_mono deadline = apus_ctl_service_deadline(timeout_ns);
	int64_t seq, rc;

	if (!requester || !request || !reply_out)
		return apus_fail_argument();
	rc = apus_requester_wait_replier(requester, timeout_ns);
	seq = rc == 0 ? apus_requester_send(requester, request) : rc;
	if (seq < 0)
		return (int)seq;
	return finish_call(&(struct call){requester, seq, APUS_EAGAIN}, reply_out,
			   apus_ctl_service_left_ns(deadline));
}
