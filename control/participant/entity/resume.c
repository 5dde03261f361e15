/* SPDX-License-Identifier: Apache-2.0 */
/* The step that creates a reader that resumes; see reader_kind.h. */
#include "base/error.h"
#include "base/shared/stream_guid.h"
#include "control/participant/durability/durability.h"
#include "control/participant/entity/check.h"
#include "control/participant/entity/reader_kind.h"

void apus_ctl_resume_set_up(struct apus_reader *reader, const struct apus_reader_options *o,
			    const struct apus_ctl_reader_kind *kind)
{
	const struct apus_dp_durable_options options = {
		.on_news = apus_ctl_request_on_news,
		.user = reader->participant,
		.start = kind->resume ? *kind->resume : NULL,
		.is_recorder = o->is_recorder,
		.has_group_data = o->data && o->data->group_data.bytes,
		.watches = o->watch && !o->last_value,
	};

	apus_dp_durable_set_up(reader, &options);
	if (kind->resume)
		*kind->resume = NULL;
}

/* What the options lack, or NULL. */
static const char *lacks_for_resuming(const struct apus_reader_options *o)
{
	const struct apus_qos *qos = o->qos;

	if (!qos || qos->reliability != APUS_RELIABLE || qos->history != APUS_KEEP_ALL ||
	    qos->durability < APUS_TRANSIENT)
		return "be TRANSIENT or PERSISTENT, reliable and KEEP_ALL";
	if (qos->destination_order == APUS_BY_SOURCE)
		return "take samples in the order of their reception";
	return qos->coherent_access || o->subscriber ? "have no coherent access and no subscriber"
						     : NULL;
}

static int check_selection(const struct apus_reader_options *o)
{
	const struct apus_stream_range *range = o->range;

	if (o->stores > APUS_STORES_MAX)
		return apus_fail(APUS_EINVAL, "reader \"%s\": it can wait for %d stores at most",
				 o->topic, APUS_STORES_MAX);
	if (!range)
		return 0;
	if (!range->stream || !*range->stream)
		return apus_fail(APUS_EINVAL, "reader \"%s\": a range needs the name of its stream",
				 o->topic);
	if (range->first < 0 || range->last < 0 || (range->last && range->last < range->first) ||
	    apus_seq_max(range->first, range->last) > APUS_STREAM_NUMBER_MAX)
		return apus_fail(
			APUS_EINVAL,
			"reader \"%s\": %lld to %lld is no range of a stream; count from 1 to %lld, and let the last number be no lower than the first, or 0 for no end",
			o->topic, (long long)range->first, (long long)range->last,
			(long long)APUS_STREAM_NUMBER_MAX);
	return 0;
}

static int select_samples(struct apus_dp_resume *start, const struct apus_reader_options *o)
{
	if (o->confirmed_only && !apus_dp_start_confirm(start, o->stores ? o->stores : 1))
		return apus_fail(APUS_ENOMEM,
				 "reader \"%s\": there is no memory to count the stores", o->topic);
	if (o->range) {
		const struct apus_guid stream = apus_stream_guid(o->topic, o->range->stream);

		apus_dp_start_limit(start, &stream, o->range->first, o->range->last);
	}
	return 0;
}

int apus_ctl_reader_create_resuming(struct apus_participant *participant,
				    const struct apus_reader_options *options,
				    struct apus_ctl_reader_kind kind,
				    struct apus_reader **reader_out)
{
	const struct apus_start *start = options->resume;
	struct apus_reader_options o = *options;
	struct apus_dp_resume *p;
	struct apus_endpoint_data all = o.data ? *o.data : (struct apus_endpoint_data){0};
	uint8_t room[APUS_ENDPOINT_DATA_BYTES_MAX];
	struct apus_feed_request request;
	const char *lack;
	int rc;

	if (!start)
		return apus_ctl_reader_create(participant, options, kind, reader_out);
	rc = apus_ctl_check_reader(participant, options, reader_out);
	if (rc == 0)
		rc = check_selection(options);
	if (rc != 0)
		return rc;
	lack = lacks_for_resuming(options);
	if (lack)
		return apus_fail(APUS_EQOS, "reader \"%s\": to resume, it must %s", options->topic,
				 lack);
	rc = apus_ctl_position_read(start, options->topic, &p);
	if (rc == 0)
		rc = select_samples(p, options);
	if (rc == 0) {
		apus_dp_start_request(p, &request);
		all.group_data = apus_ctl_request_encode(&request, true, room);
		o.data = &all;
		kind.resume = &p;
		rc = apus_ctl_reader_create(participant, &o, kind, reader_out);
	}
	apus_dp_start_destroy(p);
	return rc;
}
