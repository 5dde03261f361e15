/* SPDX-License-Identifier: Apache-2.0 */
/* The public calls that create endpoints: the current ones, and those of <apus/compat.h> as wrappers. */
#include "control/participant/entity/create.h"

#include "base/error.h"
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

static int create_writer(struct apus_participant *p, const struct apus_endpoint_options *o,
			 const struct apus_endpoint_data *data,
			 struct apus_ctl_writer_purpose purpose, struct apus_writer **writer_out)
{
	struct apus_ctl_ruled ruled;
	const int rc = purpose.is_feed ? 0 : apus_ctl_rules_apply(p, &o, true, &ruled);

	return rc ? rc : apus_ctl_writer_create(p, o, data, purpose, writer_out);
}

static int create_reader(struct apus_participant *p, const struct apus_endpoint_options *o,
			 struct apus_ctl_reader_kind kind, struct apus_reader **reader_out)
{
	struct apus_ctl_ruled ruled;
	const int rc = apus_ctl_rules_apply(p, &o, false, &ruled);

	return rc ? rc : apus_ctl_reader_create_watching(p, o, kind, reader_out);
}

/* Stores and recorders take their QoS from the writers, so no rule applies to them. */
static int create_raw_reader(struct apus_participant *p, const struct apus_endpoint_options *o,
			     struct apus_ctl_reader_kind kind,
			     const struct apus_raw_handler *handler,
			     struct apus_raw_reader **reader_out)
{
	struct apus_ctl_ruled ruled;
	const int rc = kind.defers_acks || kind.is_recorder
			       ? 0
			       : apus_ctl_rules_apply(p, &o, false, &ruled);

	return rc ? rc : apus_ctl_raw_reader_create(p, o, kind, handler, reader_out);
}

int apus_ctl_read_options(const void *given, size_t min_bytes, void *out, size_t out_bytes)
{
	size_t bytes;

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
				 struct apus_endpoint_options *common_out,
				 struct apus_writer_options *o)
{
	const int rc = apus_ctl_read_options(given, WRITER_BYTES_MIN, o, sizeof(*o));

	*common_out = (struct apus_endpoint_options){.topic = o->topic,
						     .type = o->type,
						     .type_name = o->type_name,
						     .qos = o->qos,
						     .worker_idx = o->worker_idx,
						     .publisher = o->publisher,
						     .loans = o->loans};
	return rc;
}

int apus_writer_new(struct apus_participant *participant, const struct apus_writer_options *options,
		    struct apus_writer **writer_out)
{
	struct apus_writer_options o = {0};
	struct apus_endpoint_options common;
	int rc = apus_ctl_read_writer_options(options, &common, &o);
	const struct apus_ctl_writer_purpose purpose = {.sole_reader = o.sole_reader,
							.waits_for_stores_only =
								o.waits_for_stores_only,
							.stores = o.stores,
							.stream = o.stream};

	if (rc == 0 && o.sole_reader)
		rc = check_sole_reader(participant, &o);
	return rc ? rc : create_writer(participant, &common, o.data, purpose, writer_out);
}

/* The older constructors accept what they can express of these, so only the options are checked. */
static const char *find_conflict(const struct apus_reader_options *o)
{
	if (o->resume && o->last_value)
		return "resume needs KEEP_ALL and last_value needs KEEP_LAST; choose one of them";
	if (o->resume && o->ignores_own)
		return "a store also sends a participant's own samples; choose resume or ignores_own";
	if (o->resume && o->data && o->data->group_data.bytes)
		return "resume uses the reader's GROUP_DATA; put your data into user_data";
	return NULL;
}

int apus_ctl_read_reader_options(const struct apus_reader_options *given,
				 struct apus_endpoint_options *common_out,
				 struct apus_ctl_reader_kind *kind_out)
{
	struct apus_reader_options o = {0};
	const int rc = apus_ctl_read_options(given, READER_BYTES_MIN, &o, sizeof(o));
	const char *conflict = find_conflict(&o);

	*common_out =
		(struct apus_endpoint_options){.topic = o.topic,
					       .type = o.type,
					       .type_name = o.type_name,
					       .qos = o.qos,
					       .worker_idx = o.worker_idx,
					       .subscriber = o.subscriber,
					       .value_bytes = o.value_bytes,
					       .filter_name = o.filter_name,
					       .filter_class = o.filter_class,
					       .filter_expression = o.filter_expression,
					       .filter_parameters = o.filter_parameters,
					       .filter_parameter_count = o.filter_parameter_count,
					       .filter_error = o.filter_error};
	*kind_out = (struct apus_ctl_reader_kind){.data = o.data,
						  .watch = o.watch,
						  .start = o.resume,
						  .keeps_last_values = o.last_value,
						  .ignores_own = o.ignores_own,
						  .never_blocks = o.never_blocks,
						  .is_recorder = o.is_recorder != 0,
						  .defers_acks = o.defers_acks};
	return conflict ? apus_fail(APUS_EINVAL, "options: %s", conflict) : rc;
}

int apus_reader_new(struct apus_participant *participant, const struct apus_reader_options *options,
		    struct apus_reader **reader_out)
{
	struct apus_endpoint_options common;
	struct apus_ctl_reader_kind kind;
	const int rc = apus_ctl_read_reader_options(options, &common, &kind);

	if (kind.defers_acks || kind.is_recorder)
		return apus_fail(APUS_EINVAL, "%s needs a raw reader; call apus_raw_reader_new()",
				 kind.defers_acks ? "defers_acks" : "is_recorder");
	return rc ? rc : create_reader(participant, &common, kind, reader_out);
}

int apus_raw_reader_new(struct apus_participant *participant,
			const struct apus_reader_options *options,
			const struct apus_raw_handler *handler, struct apus_raw_reader **reader_out)
{
	struct apus_endpoint_options common;
	struct apus_ctl_reader_kind kind;
	const int rc = apus_ctl_read_reader_options(options, &common, &kind);

	if (kind.keeps_last_values || kind.watch || kind.start)
		return apus_fail(
			APUS_EINVAL,
			"last_value, watch and resume need a history; call apus_reader_new()");
	return rc ? rc : create_raw_reader(participant, &common, kind, handler, reader_out);
}

/* ---- the constructors of releases 0.1 to 0.3 ---- */

int apus_writer_create(struct apus_participant *participant,
		       const struct apus_endpoint_options *options, struct apus_writer **writer_out)
{
	return apus_writer_create_with_data(participant, options, NULL, writer_out);
}

int apus_writer_create_for(struct apus_participant *participant,
			   const struct apus_endpoint_options *options,
			   const struct apus_guid *reader, struct apus_writer **writer_out)
{
	return create_writer(participant, options, NULL,
			     (struct apus_ctl_writer_purpose){.sole_reader = reader}, writer_out);
}

int apus_feed_create(struct apus_participant *participant,
		     const struct apus_endpoint_options *options, const struct apus_guid *reader,
		     struct apus_writer **feed_out)
{
	const struct apus_endpoint_data data = {.group_data = {reader, sizeof(*reader)}};
	const struct apus_ctl_writer_purpose purpose = {.sole_reader = reader, .is_feed = true};

	return reader ? create_writer(participant, options, &data, purpose, feed_out)
		      : apus_fail_argument();
}

int apus_writer_create_with_data(struct apus_participant *participant,
				 const struct apus_endpoint_options *options,
				 const struct apus_endpoint_data *data,
				 struct apus_writer **writer_out)
{
	return create_writer(participant, options, data, (struct apus_ctl_writer_purpose){0},
			     writer_out);
}

int apus_reader_create(struct apus_participant *participant,
		       const struct apus_endpoint_options *options, struct apus_reader **reader_out)
{
	const struct apus_ctl_reader_kind kind = {0};

	return create_reader(participant, options, kind, reader_out);
}

int apus_reader_create_with_data(struct apus_participant *participant,
				 const struct apus_endpoint_options *options,
				 const struct apus_endpoint_data *data,
				 struct apus_reader **reader_out)
{
	const struct apus_ctl_reader_kind kind = {.data = data};

	return create_reader(participant, options, kind, reader_out);
}

int apus_reader_create_ignoring_own(struct apus_participant *participant,
				    const struct apus_endpoint_options *options,
				    const struct apus_endpoint_data *data,
				    struct apus_reader **reader_out)
{
	const struct apus_ctl_reader_kind kind = {.data = data, .ignores_own = true};

	return create_reader(participant, options, kind, reader_out);
}

int apus_reader_create_last_value(struct apus_participant *participant,
				  const struct apus_endpoint_options *options,
				  struct apus_reader **reader_out)
{
	const struct apus_ctl_reader_kind kind = {.keeps_last_values = true};

	return create_reader(participant, options, kind, reader_out);
}

int apus_reader_create_watching(struct apus_participant *participant,
				const struct apus_endpoint_options *options, const char *member,
				const char *const *keys, uint32_t key_count,
				struct apus_reader **reader_out)
{
	const struct apus_watch_list watch = {keys, key_count, member};
	const struct apus_ctl_reader_kind kind = {.watch = &watch};

	return create_reader(participant, options, kind, reader_out);
}

int apus_reader_create_resuming(struct apus_participant *participant,
				const struct apus_endpoint_options *options,
				const struct apus_endpoint_data *data,
				const struct apus_start *start, struct apus_reader **reader_out)
{
	const struct apus_start oldest = {0};
	const struct apus_ctl_reader_kind kind = {.data = data, .start = start ? start : &oldest};

	return create_reader(participant, options, kind, reader_out);
}

int apus_raw_reader_create(struct apus_participant *participant,
			   const struct apus_endpoint_options *options,
			   const struct apus_raw_handler *handler,
			   struct apus_raw_reader **reader_out)
{
	const struct apus_ctl_reader_kind kind = {0};

	return create_raw_reader(participant, options, kind, handler, reader_out);
}

int apus_raw_reader_create_with_data(struct apus_participant *participant,
				     const struct apus_endpoint_options *options,
				     const struct apus_endpoint_data *data,
				     const struct apus_raw_handler *handler,
				     struct apus_raw_reader **reader_out)
{
	const struct apus_ctl_reader_kind kind = {.data = data};

	return create_raw_reader(participant, options, kind, handler, reader_out);
}

int apus_raw_reader_create_deferred(struct apus_participant *participant,
				    const struct apus_endpoint_options *options,
				    const struct apus_endpoint_data *data,
				    const struct apus_raw_handler *handler,
				    struct apus_raw_reader **reader_out)
{
	const struct apus_ctl_reader_kind kind = {.data = data, .defers_acks = true};

	return create_raw_reader(participant, options, kind, handler, reader_out);
}
