/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `apus sub` on many topics, or without a type: prints or measures what the writers of the selected
 * topics send. It follows them as the recorder does, with raw readers, so it needs no type to measure,
 * and shows each writer's changes as they were sent.
 */
#ifndef APUS_TOOLS_OVERVIEW_H
#define APUS_TOOLS_OVERVIEW_H

#include "toolkit/common/endpoint.h"

struct overview_options {
	const char *const *patterns; /**< none: all topics */
	size_t pattern_count;
	bool is_one_topic; /**< the only pattern is a plain name */
	const struct option_list *excluded, *parameters, *msg_paths;
	struct session_options *session;
	const struct type_choice *type;
	const struct qos_words *words;
	const char *filter;
	int64_t count, timeout_ns;
	bool json, rate, full;
};

/** Whether the QoS words set only policies that an overview can obey. */
bool overview_takes_qos(const struct qos_words *words);
/** Joins the domain, and runs to the end. Returns an exit code. */
int overview_run(const struct overview_options *options);

#endif
