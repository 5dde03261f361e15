/* SPDX-License-Identifier: Apache-2.0 */
/* The two endpoints of a requester or replier, with the defaults of a service. */
#include "control/participant/service/service.h"

#include "base/error.h"
#include "control/participant/entity/reader_kind.h"
#include "control/participant/entity/rules.h"
#include "control/participant/entity/writer_limits.h"

#include <stdio.h>

/* Complete options of one endpoint, and what they point to. */
struct endpoint {
	struct apus_endpoint_options options;
	struct apus_qos qos;
	struct apus_ctl_ruled ruled;
	char topic[APUS_WIRE_NAME_BYTES + 2]; /* a name that is cut here is still refused */
};

static int complete(struct endpoint *e, const struct apus_participant *p,
		    const struct apus_service_options *o, bool is_request, bool is_writer)
{
	const struct apus_endpoint_options *ruled = &e->options;
	int rc;

	e->options = is_request ? o->request : o->reply;
	if (!e->options.topic) {
		snprintf(e->topic, sizeof(e->topic), "%s_%s", o->name,
			 is_request ? "Request" : "Reply");
		e->options.topic = e->topic;
	}
	if (!e->options.qos) {
		(is_writer ? apus_qos_writer_default : apus_qos_reader_default)(&e->qos);
		e->qos.reliability = APUS_RELIABLE;
		e->qos.history = APUS_KEEP_ALL;
		e->options.qos = &e->qos;
	}
	rc = apus_ctl_rules_apply(p, &ruled, is_writer, &e->ruled);
	e->options.qos = ruled->qos;
	return rc;
}

/* The depth of a replier applies to each client. It is not announced, because a reader would infer
 * from it that the replies to other clients have replaced its own. */
static uint32_t take_depth(struct endpoint *e)
{
	struct apus_qos of_client = *e->options.qos;

	of_client.max_samples = 0; /* it limits all clients together, and may be below the depth */
	if (of_client.history != APUS_KEEP_LAST || apus_qos_check(&of_client, true, NULL))
		return 0;
	e->qos = *e->options.qos;
	e->qos.history = APUS_KEEP_ALL;
	e->options.qos = &e->qos;
	return e->qos.depth;
}

int apus_ctl_service_init(struct apus_ctl_service *service, struct apus_participant *participant,
			  const struct apus_service_options *options,
			  struct apus_ctl_reader_kind kind, bool is_requester)
{
	struct apus_ctl_writer_purpose purpose = {.role = is_requester ? APUS_DP_WRITES_REQUESTS
								       : APUS_DP_WRITES_REPLIES};
	struct endpoint in, out;
	int rc;

	if (!options->name && !(options->request.topic && options->reply.topic))
		return apus_fail(APUS_EINVAL,
				 "a service needs a name, or the names of both topics");
	if (options->request.worker_idx != options->reply.worker_idx)
		return apus_fail(APUS_EINVAL,
				 "both endpoints of a service need the same worker_idx");
	rc = complete(&out, participant, options, is_requester, true);
	if (rc == 0)
		rc = complete(&in, participant, options, !is_requester, false);
	if (rc != 0)
		return rc;
	if (!is_requester)
		purpose.reply_depth = take_depth(&out);
	rc = apus_ctl_writer_create(participant, &out.options,
				    is_requester ? options->request_data : options->reply_data,
				    purpose, &service->writer);
	if (rc != 0)
		return rc;
	kind.data = is_requester ? options->reply_data : options->request_data;
	kind.is_of_service = true;
	rc = apus_ctl_reader_create_watching(participant, &in.options, kind, &service->reader);
	if (rc != 0)
		apus_writer_destroy(service->writer);
	return rc;
}

void apus_ctl_service_fini(struct apus_ctl_service *service)
{
	apus_reader_destroy(service->reader);
	apus_writer_destroy(service->writer);
}
