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
#include "control/participant/entity/create.h"
#include "control/participant/service/requester.h"
#include "dataplane/writer/service/requests.h"

#include <stdlib.h>
#include <string.h>

#define PENDING_DEFAULT 1024
#define PENDING_MAX     65536

static void admit_only_own_replies(struct apus_requester *rq)
{
	struct apus_reader *r = rq->service.reader;

	rq->addressees.guids[0] = apus_reader_guid(r);
	rq->addressees.guids[1] = apus_writer_guid(rq->service.writer);
	apus_dp_reader_turn(r);
	r->dp->inbox.addressees = &rq->addressees;
	apus_dp_inbox_plan(&r->dp->inbox);
	apus_ctl_failures_init(rq);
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

static bool is_served(const struct apus_dp_writer *w, const struct apus_guid *replier)
{
	const struct apus_dp_writer_state *reader = apus_dp_requests_reader_of(w, replier);

	return reader && !reader->net.awaited;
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

void apus_requester_outlive_repliers(struct apus_requester *requester)
{
	if (requester)
		requester->outlives_repliers = true;
}

/* ---- open requests -------------------------------------------------------------------------- */

static int fail_not_open(const struct apus_requester *rq, int64_t seq)
{
	return apus_fail(APUS_ENOENT, "requester \"%s\": request %lld is not open",
			 rq->service.writer->topic, (long long)seq);
}

/* Takes the worker lock if an event queue can end requests meanwhile. */
static bool lock_if_queued(const struct apus_requester *rq)
{
	struct apus_reader *r = rq->service.reader;

	if (!r->member || !apus_dp_alive(r->fork_count))
		return false;
	apus_dp_worker_take_turn(r->worker);
	return true;
}

static int64_t oldest_of(const struct apus_requester *rq)
{
	const struct apus_ctl_request *oldest = rq->pending.queues[APUS_CTL_OPEN].first;

	return oldest ? oldest->seq : 0;
}

int64_t apus_requester_oldest(const struct apus_requester *requester)
{
	bool is_locked;
	int64_t seq;

	if (!requester)
		return apus_fail_argument();
	is_locked = lock_if_queued(requester);
	seq = oldest_of(requester);
	if (is_locked)
		apus_dp_worker_end_turn(requester->service.reader->worker);
	return seq;
}

int apus_requester_cancel(struct apus_requester *requester, int64_t seq)
{
	struct apus_ctl_request *request;
	bool is_locked;

	if (!requester)
		return apus_fail_argument();
	is_locked = lock_if_queued(requester);
	request = apus_ctl_pending_find(&requester->pending, seq);
	/* A queue leaves no reply with its request. */
	if (request && apus_ctl_request_has_ended(request) && !request->code)
		apus_return(requester->service.reader, &request->reply, 1);
	if (request)
		apus_ctl_pending_close(&requester->pending, request);
	if (is_locked)
		apus_dp_worker_end_turn(requester->service.reader->worker);
	return request ? 0 : fail_not_open(requester, seq);
}

/* ---- sending -------------------------------------------------------------------------------- */

/* One request in any of its forms. */
struct content {
	const void *sample;
	const struct apus_encoder *encoder;
	const void *payload;
	size_t payload_bytes;
	enum { SAMPLE, ENCODER, PAYLOAD } form;
};

static int64_t write_content(struct apus_requester *rq, const struct content *c)
{
	const struct apus_write_options options = {
		.related = {rq->addressees.guids[0], APUS_SEQ_UNKNOWN}};
	struct apus_writer *w = rq->service.writer;

	if (c->form == SAMPLE)
		return apus_write_with(w, c->sample, &options);
	return c->form == ENCODER ? apus_write_encoded(w, c->encoder, &options)
				  : apus_write_cdr_with(w, c->payload, c->payload_bytes, &options);
}

static int check_request(const struct apus_requester *rq, const struct apus_guid *replier)
{
	const struct apus_writer *w = apus_requester_writer(rq);

	if (!w)
		return apus_fail(APUS_EINVAL, "the requester is NULL");
	if (!apus_dp_alive(w->fork_count))
		return APUS_ECLOSED;
	if (replier && w->dp->config.transient_local)
		return apus_fail(
			APUS_EQOS,
			"requester \"%s\": later repliers would get a request that names another; make the requests volatile",
			w->topic);
	return 0;
}

/* Under the worker lock. A full history drops answered requests, so that a stopped replier does not hold up the
 * others. But a reply says nothing of the earlier requests that have named other repliers. */
static int prepare_writer(struct apus_requester *rq, struct apus_mono deadline,
			  const struct apus_guid *replier)
{
	const struct apus_writer *w = rq->service.writer;
	const int64_t oldest = oldest_of(rq);

	if (rq->pending.count == rq->pending.capacity)
		return apus_fail(
			APUS_ELIMIT,
			"requester \"%s\": max_pending (%u) reached; receive or cancel open requests, or raise it",
			w->topic, rq->pending.capacity);
	if (replier && !(apus_dp_reader_match_with(rq->service.reader->dp, replier) &&
			 apus_dp_requests_reader_of(w->dp, replier)))
		return apus_fail(APUS_ENOENT,
				 "requester \"%s\": replier " APUS_GUID_FORMAT
				 " is not matched; name one from apus_requester_repliers()",
				 w->topic, APUS_GUID_ARGS(*replier));
	apus_dp_requests_prepare(w->dp, deadline, replier);
	w->dp->service.answered = w->dp->service.selects && oldest
					  ? apus_seq_min(rq->answered, oldest - 1)
					  : rq->answered;
	rq->sending_from = w->dp->seq.last + 1;
	return 0;
}

static void restore_blocking(void *limit_ns)
{
	apus_limit_blocking(*(const int64_t *)limit_ns);
}

/* The wait for room ends at the deadline, too. */
static void write_by(struct apus_requester *rq, const struct content *c, struct apus_mono deadline,
		     int64_t *seq_out)
{
	int64_t limit_ns = apus_limit_blocking(APUS_INFINITE_NS);

	apus_limit_blocking(deadline.ns == INT64_MAX
				    ? limit_ns
				    : apus_seq_min(limit_ns, apus_ctl_service_left_ns(deadline)));
	pthread_cleanup_push(restore_blocking, &limit_ns);
	*seq_out = write_content(rq, c);
	pthread_cleanup_pop(true);
}

static int64_t send_content(struct apus_requester *rq, const struct content *c,
			    const struct apus_request_options *o, struct apus_mono sent)
{
	const struct apus_mono deadline = {o->timeout_ns ? apus_mono_add(sent, o->timeout_ns).ns
							 : INT64_MAX};
	int64_t seq = check_request(rq, o->replier);
	struct apus_writer *w;

	if (seq != 0)
		return seq;
	w = rq->service.writer;
	apus_dp_writer_turn(w);
	seq = prepare_writer(rq, deadline, o->replier);
	apus_dp_worker_end_turn(w->worker);
	if (seq != 0)
		return seq;
	write_by(rq, c, deadline, &seq);
	apus_dp_writer_turn(w);
	rq->sending_from = 0;
	if (seq > 0) {
		struct apus_ctl_request *request =
			apus_ctl_pending_open(&rq->pending, seq, deadline);

		request->user = o->user;
		request->sent = sent;
		request->is_named = o->replier != NULL;
		request->replier = o->replier ? *o->replier : (struct apus_guid){0};
		apus_ctl_failures_watch(rq, request);
	}
	apus_dp_worker_end_turn(w->worker);
	return seq;
}

static int read_options(const struct apus_request_options *given, struct apus_request_options *out)
{
	const int rc = apus_ctl_read_options(given, sizeof(*out), out, sizeof(*out));

	return rc == 0 && out->timeout_ns < 0
		       ? apus_fail(APUS_EINVAL,
				   "the time-out of a request is negative; 0 means none")
		       : rc;
}

static const struct apus_request_options no_options;

int64_t apus_requester_send_with(struct apus_requester *requester, const void *request,
				 const struct apus_request_options *options)
{
	struct apus_request_options o = no_options;
	const int rc = options ? read_options(options, &o) : 0;

	return rc ? rc
		  : send_content(requester, &(struct content){.sample = request}, &o,
				 apus_mono_now());
}

int64_t apus_requester_send(struct apus_requester *requester, const void *request)
{
	return apus_requester_send_with(requester, request, NULL);
}

int64_t apus_requester_send_cdr(struct apus_requester *requester, const void *payload,
				size_t payload_bytes)
{
	const struct content c = {
		.payload = payload, .payload_bytes = payload_bytes, .form = PAYLOAD};

	return send_content(requester, &c, &no_options, apus_mono_now());
}

int64_t apus_requester_send_encoded(struct apus_requester *requester,
				    const struct apus_encoder *encoder)
{
	return send_content(requester, &(struct content){.encoder = encoder, .form = ENCODER},
			    &no_options, apus_mono_now());
}

/* ---- receiving ------------------------------------------------------------------------------ */

/* The GUID is checked for the samples that the reader stored before it had its addressees. */
int64_t apus_ctl_requester_answered_by(const struct apus_requester *rq,
				       const struct apus_sample *sample)
{
	const struct apus_dp_addressees *own = &rq->addressees;

	if (!sample->info.valid_data)
		return 0;
	if (sample->info.related_seq == 0 && own->correlate)
		return own->correlate(own->user, sample->payload, sample->payload_bytes);
	return apus_guid_equal(&sample->info.related_writer, &own->guids[0]) ||
			       apus_guid_equal(&sample->info.related_writer, &own->guids[1])
		       ? sample->info.related_seq
		       : 0;
}

static int check_unqueued(const struct apus_requester *rq)
{
	return rq->service.reader->member
		       ? apus_fail(
				 APUS_EINVAL,
				 "requester \"%s\" is in an event queue; send, and take the reply from that",
				 rq->service.writer->topic)
		       : 0;
}

/* The open request `seq`, or with 0 the one that has ended first; or NULL. */
static struct apus_ctl_request *find(const struct apus_requester *rq, int64_t seq)
{
	return seq ? apus_ctl_pending_find(&rq->pending, seq)
		   : rq->pending.queues[APUS_CTL_ENDED].first;
}

static bool has_ended(const struct apus_requester *rq, int64_t seq)
{
	const struct apus_ctl_request *request = find(rq, seq);

	return request && apus_ctl_request_has_ended(request);
}

/* Returns false if a reply has come since the last take. */
static bool review(struct apus_requester *rq)
{
	struct apus_reader *r = rq->service.reader;
	const struct apus_mono now = apus_mono_now();
	bool is_empty;

	apus_dp_reader_turn(r);
	apus_dp_reader_end_alert(r->dp);
	is_empty = !apus_dp_reader_has(r->dp, NULL, NULL, now);
	if (is_empty)
		apus_ctl_failures_review(rq, now);
	else
		apus_dp_reader_alert(r->dp);
	apus_dp_worker_end_turn(r->worker);
	return is_empty;
}

/* Takes samples until request `seq` (0: any) has ended. Returns 0, APUS_EAGAIN if it has not, or an error. */
static int collect(struct apus_requester *rq, int64_t seq)
{
	while (!has_ended(rq, seq)) {
		struct apus_ctl_request *request;
		struct apus_sample sample;
		const int taken = apus_take(rq->service.reader, &sample, 1, NULL);

		if (taken == APUS_ELIMIT)
			return apus_fail(
				taken,
				"requester \"%s\" holds max_samples replies; receive, cancel or return some, or raise it in the QoS of the replies",
				rq->service.writer->topic);
		if (taken < 0)
			return taken;
		if (taken == 0 && review(rq))
			return has_ended(rq, seq) ? 0 : APUS_EAGAIN;
		if (taken == 0)
			continue;
		request = apus_ctl_pending_find(&rq->pending,
						apus_ctl_requester_answered_by(rq, &sample));
		if (request && !apus_ctl_request_has_ended(request)) {
			apus_ctl_pending_answer(&rq->pending, request, &sample);
			rq->answered = apus_seq_max(rq->answered, request->seq);
		} else {
			apus_return(rq->service.reader, &sample, 1);
		}
	}
	return 0;
}

static int await_end(struct apus_requester *rq, int64_t seq, int64_t timeout_ns)
{
	struct apus_mono deadline;
	int rc;

	if (has_ended(rq, seq))
		return 0;
	deadline = apus_ctl_service_deadline(timeout_ns);
	while ((rc = collect(rq, seq)) == APUS_EAGAIN) {
		const struct apus_mono due = apus_ctl_failures_due(rq);

		rc = apus_reader_wait(rq->service.reader,
				      apus_ctl_service_left_ns(apus_mono_min(due, deadline)));
		if (rc == APUS_ETIMEDOUT && apus_mono_before(deadline, due))
			return apus_fail(rc, "requester \"%s\": no reply came in time",
					 rq->service.writer->topic);
		if (rc != 0 && rc != APUS_ETIMEDOUT)
			break;
	}
	return rc;
}

static int explain(const struct apus_requester *rq, const struct apus_request_result *result)
{
	return apus_fail(result->code, "requester \"%s\": %s; request %lld may have been executed",
			 rq->service.writer->topic,
			 result->code == APUS_ELOST ? "the repliers have gone without a reply"
						    : "no reply came in time",
			 (long long)result->seq);
}

int apus_requester_next_sample(struct apus_requester *requester, int64_t seq,
			       struct apus_sample *reply_out,
			       struct apus_request_result *result_out, int64_t timeout_ns)
{
	struct apus_ctl_request *request;
	int rc;

	if (!requester || !reply_out || !result_out)
		return apus_fail_argument();
	if ((rc = check_unqueued(requester)) != 0)
		return rc;
	if (seq && !find(requester, seq))
		return fail_not_open(requester, seq);
	rc = await_end(requester, seq, timeout_ns);
	if (rc != 0)
		return rc;
	request = find(requester, seq);
	*reply_out = request->reply;
	*result_out = apus_ctl_request_result(request);
	apus_ctl_pending_close(&requester->pending, request);
	if (result_out->code)
		(void)explain(requester, result_out);
	return 0;
}

int apus_requester_next(struct apus_requester *requester, int64_t seq, void *reply_out,
			struct apus_request_result *result_out, int64_t timeout_ns)
{
	struct apus_sample sample = {0};
	int rc;

	if (!reply_out)
		return apus_fail_argument();
	rc = apus_requester_next_sample(requester, seq, &sample, result_out, timeout_ns);
	if (rc != 0 || result_out->code)
		return rc;
	rc = apus_dp_decode_value(requester->service.reader, &sample, reply_out);
	apus_return(requester->service.reader, &sample, 1);
	result_out->code = rc < 0 ? rc : 0;
	return 0;
}

static int64_t seq_or_error(int rc, const struct apus_request_result *result)
{
	if (rc != 0)
		return rc;
	return result->code ? result->code : result->seq;
}

int64_t apus_requester_receive_sample(struct apus_requester *requester, int64_t seq,
				      struct apus_sample *reply_out, int64_t timeout_ns)
{
	struct apus_request_result result = {0};

	return seq_or_error(
		apus_requester_next_sample(requester, seq, reply_out, &result, timeout_ns),
		&result);
}

int64_t apus_requester_receive(struct apus_requester *requester, int64_t seq, void *reply_out,
			       int64_t timeout_ns)
{
	struct apus_request_result result = {0};

	return seq_or_error(apus_requester_next(requester, seq, reply_out, &result, timeout_ns),
			    &result);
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

int apus_requester_call_with(struct apus_requester *requester, const void *request, void *reply_out,
			     const struct apus_request_options *options)
{
	const struct apus_mono began = apus_mono_now();
	struct apus_request_options o = no_options;
	int64_t seq;

	if (!requester || !request || !reply_out)
		return apus_fail_argument();
	seq = check_unqueued(requester);
	if (seq == 0 && options)
		seq = read_options(options, &o);
	if (seq == 0 && !o.replier)
		seq = apus_requester_wait_replier(requester,
						  o.timeout_ns ? o.timeout_ns : APUS_INFINITE_NS);
	if (seq == 0)
		seq = send_content(requester, &(struct content){.sample = request}, &o, began);
	if (seq < 0)
		return (int)seq;
	return finish_call(&(struct call){requester, seq, APUS_EAGAIN}, reply_out,
			   o.timeout_ns
				   ? apus_ctl_service_left_ns(apus_mono_add(began, o.timeout_ns))
				   : APUS_INFINITE_NS);
}

int apus_requester_call(struct apus_requester *requester, const void *request, void *reply_out,
			int64_t timeout_ns)
{
	const struct apus_request_options options = {.size = sizeof(options),
						     .timeout_ns = apus_seq_max(timeout_ns, 1)};

	return apus_requester_call_with(requester, request, reply_out, &options);
}
