/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps that create a reader. Each step adds its part to the kind and calls the next one: the
 * watch list, then resuming, then the reader itself. The caller holds no lock.
 */
#ifndef APUS_CONTROL_PARTICIPANT_ENTITY_READER_KIND_H
#define APUS_CONTROL_PARTICIPANT_ENTITY_READER_KIND_H

#include "base/host_clock.h"
#include "control/participant/core/participant.h"

#include <apus/raw.h>
#include <apus/resume.h>

/** Where a reader without a history delivers. */
struct apus_ctl_sink {
	apus_dp_sink_fn *deliver;
	bool (*accept)(void *user, uint32_t payload_bytes);
	void *user;
};

/** What a reader has beyond struct apus_reader_options. All zero: an ordinary reader. */
struct apus_ctl_reader_kind {
	bool is_of_service;                          /* it joins no multicast group */
	const struct apus_host_clock *request_clock; /* not NULL: it drops expired requests */
	uint32_t key;                                /* of its entity id; 0: the next one */
	/* The steps set these. */
	const struct apus_ctl_sink *sink;
	const struct apus_dp_predicate *watch_list; /* as in struct apus_dp_inbox; borrowed */
	struct apus_dp_resume **resume; /* becomes NULL when the reader has taken it over */
};

/** A step. Returns as apus_reader_new(). */
typedef int apus_ctl_reader_step(struct apus_participant *participant,
				 const struct apus_reader_options *options,
				 struct apus_ctl_reader_kind kind, struct apus_reader **reader_out);
apus_ctl_reader_step apus_ctl_reader_create_watching, apus_ctl_reader_create_resuming,
	apus_ctl_reader_create;

/** Tells the data plane of a new reader how to treat stores. It takes `*kind->resume` over. */
void apus_ctl_resume_set_up(struct apus_reader *reader, const struct apus_reader_options *o,
			    const struct apus_ctl_reader_kind *kind);

/** Adds a sink, and calls the last step. */
int apus_ctl_raw_reader_create(struct apus_participant *participant,
			       const struct apus_reader_options *options,
			       const struct apus_raw_handler *handler,
			       struct apus_raw_reader **reader_out);

#endif
