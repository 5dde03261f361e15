/* SPDX-License-Identifier: Apache-2.0 */
/* The public calls that create requesters and repliers. */
#include "control/participant/entity/create.h"

#include "base/error.h"
#include "control/participant/service/service.h"

static int read_service_writer(const struct apus_writer_options *given,
			       struct apus_endpoint_options *common_out,
			       const struct apus_endpoint_data **data_out)
{
	struct apus_writer_options o = {0};
	const int rc = apus_ctl_read_writer_options(given, common_out, &o);

	if (o.sole_reader || o.stores || o.waits_for_stores_only || o.stream)
		return apus_fail(
			APUS_EINVAL,
			"a service takes no sole_reader, stores, waits_for_stores_only or stream; leave them zero");
	*data_out = o.data;
	return rc;
}

static int read_service_reader(const struct apus_reader_options *given,
			       struct apus_endpoint_options *common_out,
			       const struct apus_endpoint_data **data_out,
			       struct apus_ctl_reader_kind *kind_out)
{
	const int rc = apus_ctl_read_reader_options(given, common_out, kind_out);

	if (kind_out->start || kind_out->keeps_last_values || kind_out->defers_acks ||
	    kind_out->is_recorder)
		return apus_fail(
			APUS_EINVAL,
			"a service takes no resume, last_value, defers_acks or is_recorder; leave them zero");
	*data_out = kind_out->data;
	return rc;
}

int apus_requester_new(struct apus_participant *participant, const char *name,
		       const struct apus_writer_options *requests,
		       const struct apus_reader_options *replies, uint32_t max_pending,
		       struct apus_requester **requester_out)
{
	struct apus_service_options o = {.name = name, .max_pending = max_pending};
	struct apus_ctl_reader_kind kind = {0};
	int rc;

	if (!participant || !requester_out)
		return apus_fail_argument();
	rc = read_service_writer(requests, &o.request, &o.request_data);
	if (rc == 0)
		rc = read_service_reader(replies, &o.reply, &o.reply_data, &kind);
	return rc ? rc : apus_ctl_requester_create(participant, &o, kind, requester_out);
}

int apus_requester_create(struct apus_participant *participant,
			  const struct apus_service_options *options,
			  struct apus_requester **requester_out)
{
	const struct apus_ctl_reader_kind kind = {0};

	if (!participant || !options || !requester_out)
		return apus_fail_argument();
	return apus_ctl_requester_create(participant, options, kind, requester_out);
}

int apus_replier_new(struct apus_participant *participant, const char *name,
		     const struct apus_reader_options *requests,
		     const struct apus_writer_options *replies, struct apus_replier **replier_out)
{
	struct apus_service_options o = {.name = name};
	struct apus_ctl_reader_kind kind = {0};
	int rc;

	if (!participant || !replier_out)
		return apus_fail_argument();
	rc = read_service_writer(replies, &o.reply, &o.reply_data);
	if (rc == 0)
		rc = read_service_reader(requests, &o.request, &o.request_data, &kind);
	return rc ? rc : apus_ctl_replier_create(participant, &o, kind, replier_out);
}

int apus_replier_create(struct apus_participant *participant,
			const struct apus_service_options *options,
			struct apus_replier **replier_out)
{
	const struct apus_ctl_reader_kind kind = {0};

	if (!participant || !options || !replier_out)
		return apus_fail_argument();
	return apus_ctl_replier_create(participant, options, kind, replier_out);
}
