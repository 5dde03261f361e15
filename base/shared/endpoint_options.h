/* SPDX-License-Identifier: Apache-2.0 */
/* Reads struct apus_endpoint_options, which the calls for feeds and ROS services take.
 * Both functions return false if it has an option of the other kind of endpoint. */
#ifndef APUS_BASE_SHARED_ENDPOINT_OPTIONS_H
#define APUS_BASE_SHARED_ENDPOINT_OPTIONS_H

#include <apus/request.h>

#define APUS_MISPLACED_OPTION \
	"only a reader can have a filter, value_bytes or a subscriber, and only a writer loans or a publisher"

static inline bool apus_to_writer_options(const struct apus_endpoint_options *o,
					  const struct apus_endpoint_data *data,
					  struct apus_writer_options *out)
{
	*out = (struct apus_writer_options){.size = sizeof(*out),
					    .topic = o->topic,
					    .type = o->type,
					    .type_name = o->type_name,
					    .qos = o->qos,
					    .data = data,
					    .publisher = o->publisher,
					    .worker_idx = o->worker_idx,
					    .loans = o->loans};
	return !o->subscriber && !o->value_bytes && !o->filter_expression && !o->filter_name &&
	       !o->filter_class && !o->filter_parameter_count;
}

static inline bool apus_to_reader_options(const struct apus_endpoint_options *o,
					  const struct apus_endpoint_data *data,
					  struct apus_reader_options *out)
{
	*out = (struct apus_reader_options){.size = sizeof(*out),
					    .topic = o->topic,
					    .type = o->type,
					    .type_name = o->type_name,
					    .qos = o->qos,
					    .data = data,
					    .subscriber = o->subscriber,
					    .worker_idx = o->worker_idx,
					    .value_bytes = o->value_bytes,
					    .filter_expression = o->filter_expression,
					    .filter_name = o->filter_name,
					    .filter_class = o->filter_class,
					    .filter_error = o->filter_error,
					    .filter_parameters = o->filter_parameters,
					    .filter_parameter_count = o->filter_parameter_count};
	return !o->publisher && !o->loans;
}

#endif
