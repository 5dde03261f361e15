/* SPDX-License-Identifier: Apache-2.0 */
/* The public calls that create endpoints. */
#include "control/participant/entity/create.h"

#include "base/error.h"
#include "base/shared/endpoint_options.h"
#include "control/participant/entity/rules.h"
#include "control/participant/entity/writer_limits.h"

#include <apus/store.h>
#include <apus/watch.h>
#include <string.h>

/* The sizes of the first structs. A new option must leave no padding at the end of its struct, because a
 * later option would take that place within the same size. */
#define WRITER_BYTES_MIN (offsetof(struct apus_writer_options, sole_reader) + sizeof(void *))
#define READER_BYTES_MIN (offsetof(struct apus_reader_options, resume) + sizeof(void *))
#define BYTES_MAX        1024

int apus_ctl_read_options(const void *given, size_t min_bytes, void *out, size_t out_bytes)
{
	size_t bytes;

	memset(out, 0, out_bytes);
	if (!given)
		return apus_fail(APUS_EINVAL,
				 "options is NULL; pass options with a topic and a type");
	memcpy(&bytes, given, sizeof(bytes));
	if (bytes < min_bytes || bytes > BYTES_MAX || bytes % sizeof(void *))
		return apus_fail(APUS_EINVAL, "options.size is %zu; set it to sizeof(options)",
				 bytes);
	for (size_t i = out_bytes; i < bytes; i++)
		if (((const uint8_t *)given)[i])
			return apus_fail(
				APUS_ENOTSUP,
				"the program sets an option that Apus %s lacks; install a newer library",
				apus_version());
	memcpy(out, given, bytes < out_bytes ? bytes : out_bytes);
	return 0;
}

/* A reader that has not been discovered yet passes. */
static int check_sole_reader(struct apus_participant *p, const struct apus_writer_options *o)
{
	const struct apus_ctl_endpoint *e;
	int rc = 0;

	/* A built-in or vendor-specific reader never matches an application's writer. */
	if (!apus_guid_is_reader(o->sole_reader) || apus_guid_eid(o->sole_reader).value & 0xc0)
		return apus_fail(
			APUS_EINVAL,
			"sole_reader is not the GUID of a reader; take it from apus_reader_guid() or from discovery");
	if (!p || !o->topic || !*o->topic || !apus_dp_alive(p->fork_count))
		return 0;
	pthread_mutex_lock(&p->lock);
	e = apus_ctl_graph_endpoint(p->graph, o->sole_reader);
	if (e && strcmp(apus_ctl_graph_topic(p->graph, e), o->topic) != 0)
		rc = apus_fail(
			APUS_EINVAL,
			"writer \"%s\": sole_reader reads the topic \"%s\"; name a reader of the writer's topic",
			o->topic, apus_ctl_graph_topic(p->graph, e));
	pthread_mutex_unlock(&p->lock);
	return rc;
}

int apus_ctl_read_writer_options(const struct apus_writer_options *given,
				 struct apus_writer_options *options_out)
{
	return apus_ctl_read_options(given, WRITER_BYTES_MIN, options_out, sizeof(*options_out));
}

int apus_writer_new(struct apus_participant *participant, const struct apus_writer_options *options,
		    struct apus_writer **writer_out)
{
	struct apus_writer_options o;
	struct apus_qos ruled;
	int rc = apus_ctl_read_writer_options(options, &o);

	if (rc == 0 && o.sole_reader)
		rc = check_sole_reader(participant, &o);
	if (rc == 0)
		rc = apus_ctl_rules_apply(participant, o.topic, true, &o.qos, &ruled);
	return rc ? rc
		  : apus_ctl_writer_create(participant, &o, (struct apus_ctl_writer_purpose){0},
					   writer_out);
}

int apus_feed_new(struct apus_participant *participant, const struct apus_endpoint_options *options,
		  const struct apus_guid *reader, struct apus_bytes user_data,
		  struct apus_writer **feed_out)
{
	const struct apus_endpoint_data data = {user_data, .group_data = {reader, sizeof(*reader)}};
	struct apus_writer_options o;

	if (!options || !reader)
		return apus_fail_argument();
	if (!apus_to_writer_options(options, &data, &o))
		return apus_fail(APUS_EINVAL, APUS_MISPLACED_OPTION);
	o.sole_reader = reader;
	return apus_ctl_writer_create(participant, &o,
				      (struct apus_ctl_writer_purpose){.is_feed = true}, feed_out);
}

static const char *find_conflict(const struct apus_reader_options *o)
{
	if (o->stores && !o->confirmed_only)
		return "a reader's stores count only for confirmed samples; set confirmed_only too";
	if (o->resume && o->last_value)
		return "resume needs KEEP_ALL and last_value needs KEEP_LAST; choose one of them";
	if (o->resume && o->ignores_own)
		return "a store also sends a participant's own samples; choose resume or ignores_own";
	if (o->resume && o->data && o->data->group_data.bytes)
		return "resume uses the reader's GROUP_DATA; put your data into user_data";
	return NULL;
}

int apus_ctl_read_reader_options(const struct apus_reader_options *given,
				 struct apus_reader_options *options_out)
{
	const int rc =
		apus_ctl_read_options(given, READER_BYTES_MIN, options_out, sizeof(*options_out));
	static const struct apus_start oldest;
	const char *conflict;

	if (!options_out->resume && (options_out->confirmed_only || options_out->range))
		options_out->resume = &oldest;
	conflict = find_conflict(options_out);
	return conflict ? apus_fail(APUS_EINVAL, "options: %s", conflict) : rc;
}

int apus_reader_new(struct apus_participant *participant, const struct apus_reader_options *options,
		    struct apus_reader **reader_out)
{
	const struct apus_ctl_reader_kind kind = {0};
	struct apus_reader_options o;
	struct apus_qos ruled;
	int rc = apus_ctl_read_reader_options(options, &o);

	if (o.defers_acks || o.is_recorder)
		return apus_fail(APUS_EINVAL, "%s needs a raw reader; call apus_raw_reader_new()",
				 o.defers_acks ? "defers_acks" : "is_recorder");
	if (rc == 0)
		rc = apus_ctl_rules_apply(participant, o.topic, false, &o.qos, &ruled);
	return rc ? rc : apus_ctl_reader_create_watching(participant, &o, kind, reader_out);
}

int apus_raw_reader_new(struct apus_participant *participant,
			const struct apus_reader_options *options,
			const struct apus_raw_handler *handler, struct apus_raw_reader **reader_out)
{
	struct apus_reader_options o;
	struct apus_qos ruled;
	int rc = apus_ctl_read_reader_options(options, &o);

	if (o.last_value || o.watch || o.resume)
		return apus_fail(
			APUS_EINVAL,
			"last_value, watch and resume need a history; call apus_reader_new()");
	/* Stores and recorders take their QoS from the writers, so no rule applies to them. */
	if (rc == 0 && !o.defers_acks && !o.is_recorder)
		rc = apus_ctl_rules_apply(participant, o.topic, false, &o.qos, &ruled);
	return rc ? rc : apus_ctl_raw_reader_create(participant, &o, handler, reader_out);
}
