/* SPDX-License-Identifier: Apache-2.0 */
/* What requesters and repliers share (include/apus/request.h): a writer, a reader and deadlines. */
#ifndef APUS_CONTROL_SERVICE_SERVICE_H
#define APUS_CONTROL_SERVICE_SERVICE_H

#include "control/participant/entity/reader_kind.h"

#include <apus/request.h>

/** A replier keeps a reply at least so long for a reader that is not matched yet. */
#define APUS_CTL_PARKING_NS (10 * APUS_NS_PER_SEC)

struct apus_ctl_service {
	struct apus_writer *writer;
	struct apus_reader *reader;
};

/** The options of one side of a service. */
struct apus_ctl_service_options {
	const char *name;
	struct apus_writer_options writer;
	struct apus_reader_options reader;
};

/** Reads a program's options, and refuses those that no service takes. Returns 0, APUS_EINVAL or APUS_ENOTSUP. */
int apus_ctl_service_read(const char *name, const struct apus_writer_options *writer,
			  const struct apus_reader_options *reader,
			  struct apus_ctl_service_options *out);
/** Creates both endpoints of one side, or neither. Returns as apus_writer_new(). */
int apus_ctl_service_init(struct apus_ctl_service *service, struct apus_participant *participant,
			  struct apus_ctl_service_options o, bool is_requester);
void apus_ctl_service_fini(struct apus_ctl_service *service);

/** The end of a time-out that starts now. */
static inline struct apus_mono apus_ctl_service_deadline(int64_t timeout_ns)
{
	return apus_mono_add(apus_mono_now(), timeout_ns > 0 ? timeout_ns : 0);
}

/** What is left of a time-out; 0 if it is over. */
static inline int64_t apus_ctl_service_left_ns(struct apus_mono deadline)
{
	const int64_t left_ns = deadline.ns - apus_mono_now().ns;

	return left_ns > 0 ? left_ns : 0;
}

#endif
