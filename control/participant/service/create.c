/* SPDX-License-Identifier: Apache-2.0 */
/* The constructors that take struct apus_service_options. C++ programs built with release 0.7 call them. */
#include "base/error.h"
#include "base/shared/endpoint_options.h"

int apus_requester_create(struct apus_participant *participant,
			  const struct apus_service_options *options,
			  struct apus_requester **requester_out)
{
	struct apus_writer_options writer;
	struct apus_reader_options reader;

	if (!options)
		return apus_fail_argument();
	if (!apus_to_writer_options(&options->request, options->request_data, &writer) ||
	    !apus_to_reader_options(&options->reply, options->reply_data, &reader))
		return apus_fail(APUS_EINVAL, APUS_MISPLACED_OPTION);
	return apus_requester_new(participant, options->name, &writer, &reader,
				  options->max_pending, requester_out);
}

int apus_replier_create(struct apus_participant *participant,
			const struct apus_service_options *options,
			struct apus_replier **replier_out)
{
	struct apus_writer_options writer;
	struct apus_reader_options reader;

	if (!options)
		return apus_fail_argument();
	if (!apus_to_writer_options(&options->reply, options->reply_data, &writer) ||
	    !apus_to_reader_options(&options->request, options->request_data, &reader))
		return apus_fail(APUS_EINVAL, APUS_MISPLACED_OPTION);
	return apus_replier_new(participant, options->name, &reader, &writer, replier_out);
}
