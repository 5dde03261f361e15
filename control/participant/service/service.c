/* SPDX-License-Identifier: Apache-2.0 */
/* The two endpoints of a requester or replier, with the defaults of a service. */
#include "control/participant/service/service.h"

#include "base/error.h"
#include "control/participant/entity/create.h"
#include "control/participant/entity/rules.h"
#include "control/participant/entity/writer_limits.h"
#include "dataplane/writer/service/requests.h"

#include <stdio.h>

int apus_ctl_service_read(const char *name, const struct apus_writer_options *writer,
			  const struct apus_reader_options *reader,
			  struct apus_ctl_service_options *out)
{
	const struct apus_writer_options *w = &out->writer;
	const struct apus_reader_options *r = &out->reader;
	int rc = apus_ctl_read_writer_options(writer, &out->writer);

	if (rc == 0)
		rc = apus_ctl_read_reader_options(reader, &out->reader);
	if (rc != 0)
		return rc;
	if (w->sole_reader || w->stores || w->waits_for_stores_only || w->stream)
		return apus_fail(
			APUS_EINVAL,
			"a service takes no sole_reader, stores, waits_for_stores_only or stream; leave them zero");
	if (r->resume || r->last_value || r->defers_acks || r->is_recorder)
		return apus_fail(
			APUS_EINVAL,
			"a service takes no resume, last_value, defers_acks or is_recorder; leave them zero");
	out->name = name;
	return 0;
}

/* What the complete options of one endpoint point to. */
struct endpoint {
	const char *topic;
	const struct apus_qos *qos;
	struct apus_qos defaults, ruled;
	char name[APUS_WIRE_NAME_BYTES + 2]; /* a name that is cut here is still refused */
};

static int complete(struct endpoint *e, const struct apus_participant *p, const char *name,
		    bool is_request, bool is_writer)
{
	if (!e->topic) {
		snprintf(e->name, sizeof(e->name), "%s_%s", name, is_request ? "Request" : "Reply");
		e->topic = e->name;
	}
	if (!e->qos) {
		(is_writer ? apus_qos_writer_default : apus_qos_reader_default)(&e->defaults);
		e->defaults.reliability = APUS_RELIABLE;
		e->defaults.history = APUS_KEEP_ALL;
		e->qos = &e->defaults;
	}
	return apus_ctl_rules_apply(p, e->topic, is_writer, &e->qos, &e->ruled);
}

/* The depth of a replier applies to each client. It is not announced, because a reader would infer
 * from it that the replies to other clients have replaced its own. */
static uint32_t take_depth(struct endpoint *e)
{
	struct apus_qos of_client = *e->qos;

	of_client.max_samples = 0; /* it limits all clients together, and may be below the depth */
	if (of_client.history != APUS_KEEP_LAST || apus_qos_check(&of_client, true, NULL))
		return 0;
	e->defaults = *e->qos;
	e->defaults.history = APUS_KEEP_ALL;
	e->qos = &e->defaults;
	return e->defaults.depth;
}

int apus_ctl_service_init(struct apus_ctl_service *service, struct apus_participant *participant,
			  struct apus_ctl_service_options o, bool is_requester)
{
	struct apus_ctl_writer_purpose purpose = {.role = is_requester ? APUS_DP_WRITES_REQUESTS
								       : APUS_DP_WRITES_REPLIES};
	const struct apus_host_clock clock = apus_host_clock_read();
	struct apus_ctl_reader_kind kind = {.is_of_service = true};
	struct endpoint in = {o.reader.topic, o.reader.qos}, out = {o.writer.topic, o.writer.qos};
	int rc;

	if (!o.name && !(in.topic && out.topic))
		return apus_fail(APUS_EINVAL,
				 "a service needs a name, or the names of both topics");
	if (o.writer.worker_idx != o.reader.worker_idx)
		return apus_fail(APUS_EINVAL,
				 "both endpoints of a service need the same worker_idx");
	rc = complete(&out, participant, o.name, is_requester, true);
	if (rc == 0)
		rc = complete(&in, participant, o.name, !is_requester, false);
	if (rc != 0)
		return rc;
	if (!is_requester)
		purpose.reply_depth = take_depth(&out);
	o.writer.topic = out.topic;
	o.writer.qos = out.qos;
	o.reader.topic = in.topic;
	o.reader.qos = in.qos;
	rc = apus_ctl_writer_create(participant, &o.writer, purpose, &service->writer);
	if (rc != 0)
		return rc;
	if (is_requester) {
		apus_dp_writer_turn(service->writer);
		service->writer->dp->service.clock = clock;
		apus_dp_worker_end_turn(service->writer->worker);
	} else {
		kind.request_clock = &clock;
		kind.key = service->writer->dp->eid.value >> 8 ^ APUS_DP_REPLIER_KEY_BIT;
	}
	rc = apus_ctl_reader_create_watching(participant, &o.reader, kind, &service->reader);
	if (rc != 0)
		apus_writer_destroy(service->writer);
	return rc;
}

void apus_ctl_service_fini(struct apus_ctl_service *service)
{
	apus_reader_destroy(service->reader);
	apus_writer_destroy(service->writer);
}
