/* SPDX-License-Identifier: Apache-2.0 */
/* Repliers (include/apus/request.h). dataplane/writer/replies.h does the addressing. */
#include "base/shared/cancel.h"
#include "base/error.h"
#include "control/participant/service/service.h"
#include "dataplane/writer/replies.h"

#include <stdlib.h>

struct apus_replier {
	struct apus_ctl_service service;
};

int apus_replier_new(struct apus_participant *participant, const char *name,
		     const struct apus_reader_options *requests,
		     const struct apus_writer_options *replies, struct apus_replier **replier_out)
{
	APUS_DEFER_CANCEL;
	struct apus_ctl_service_options o;
	struct apus_replier *replier;
	int rc;

	if (!participant || !replier_out)
		return apus_fail_argument();
	rc = apus_ctl_service_read(name, replies, requests, &o);
	if (rc != 0)
		return rc;
	replier = calloc(1, sizeof(*replier));
	if (!replier)
		return apus_fail(APUS_ENOMEM, "there is no memory for a replier");
	rc = apus_ctl_service_init(&replier->service, participant, o, false);
	if (rc != 0)
		free(replier);
	else
		*replier_out = replier;
	return rc;
}

void apus_replier_destroy(struct apus_replier *replier)
{
	APUS_DEFER_CANCEL;

	if (replier)
		apus_ctl_service_fini(&replier->service);
	free(replier);
}

struct apus_reader *apus_replier_reader(const struct apus_replier *replier)
{
	return replier ? replier->service.reader : NULL;
}

struct apus_writer *apus_replier_writer(const struct apus_replier *replier)
{
	return replier ? replier->service.writer : NULL;
}

/* ---- receiving ------------------------------------------------------------------------------ */

struct apus_request_id apus_request_id_of(const struct apus_sample_info *info)
{
	struct apus_request_id id = {.writer = info->writer, .seq = info->seq};

	if (info->related_seq == APUS_SEQ_UNKNOWN && apus_guid_is_reader(&info->related_writer))
		id.reader = info->related_writer;
	return id;
}

int apus_replier_receive(struct apus_replier *replier, void *request_out,
			 struct apus_request_id *id_out, int64_t timeout_ns)
{
	const struct apus_mono deadline = apus_ctl_service_deadline(timeout_ns);
	struct apus_reader *r;
	struct apus_sample_info info;
	int rc;

	if (!replier || !request_out || !id_out)
		return apus_fail_argument();
	r = replier->service.reader;
	do {
		rc = apus_take_next(r, request_out, &info, NULL);
		if (rc == 1 && info.valid_data) {
			*id_out = apus_request_id_of(&info);
			return 0;
		}
		if (rc == 0)
			rc = apus_reader_wait(r, apus_ctl_service_left_ns(deadline));
	} while (rc >= 0);
	return rc;
}

/* ---- sending -------------------------------------------------------------------------------- */

static bool has_gone(struct apus_participant *p, const struct apus_request_id *id)
{
	bool result;

	pthread_mutex_lock(&p->lock);
	result = !apus_ctl_graph_endpoint(p->graph, &id->writer);
	pthread_mutex_unlock(&p->lock);
	return result;
}

/* The two topics of a service are matched independently, so a request can overtake the discovery of its
 * reader. The writer then parks the reply. */
static int address(struct apus_replier *replier, const struct apus_request_id *id,
		   int64_t timeout_ns, struct apus_write_options *options_out)
{
	struct apus_writer *w = apus_replier_writer(replier);
	bool is_matched;

	if (!w || !id)
		return apus_fail(APUS_EINVAL, "the replier or the request id is NULL");
	if (!apus_dp_alive(w->fork_count))
		return APUS_ECLOSED;
	*options_out = (struct apus_write_options){
		.related = {apus_guid_is_reader(&id->reader) ? id->reader : id->writer, id->seq}};
	apus_dp_writer_turn(w);
	is_matched = apus_dp_replies_can_reach(w->dp, &options_out->related.guid);
	if (!is_matched || !w->dp->service.parked)
		w->dp->service.parking_ns =
			timeout_ns > APUS_CTL_PARKING_NS ? timeout_ns : APUS_CTL_PARKING_NS;
	apus_dp_worker_end_turn(w->worker);
	if (!is_matched && has_gone(w->participant, id))
		return apus_fail(APUS_ENOENT, "replier \"%s\": the requester has gone", w->topic);
	return 0;
}

int apus_replier_send(struct apus_replier *replier, const struct apus_request_id *id,
		      const void *reply, int64_t timeout_ns)
{
	struct apus_write_options options;
	int64_t rc = address(replier, id, timeout_ns, &options);

	if (rc == 0)
		rc = apus_write_with(replier->service.writer, reply, &options);
	return rc < 0 ? (int)rc : 0;
}

int apus_replier_send_cdr(struct apus_replier *replier, const struct apus_request_id *id,
			  const void *payload, size_t payload_bytes, int64_t timeout_ns)
{
	struct apus_write_options options;
	int64_t rc = address(replier, id, timeout_ns, &options);

	if (rc == 0)
		rc = apus_write_cdr_with(replier->service.writer, payload, payload_bytes, &options);
	return rc < 0 ? (int)rc : 0;
}

int apus_replier_send_encoded(struct apus_replier *replier, const struct apus_request_id *id,
			      const struct apus_encoder *encoder, int64_t timeout_ns)
{
	struct apus_write_options options;
	int64_t rc = address(replier, id, timeout_ns, &options);

	if (rc == 0)
		rc = apus_write_encoded(replier->service.writer, encoder, &options);
	return rc < 0 ? (int)rc : 0;
}
