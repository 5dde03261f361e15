/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Selects topics by the patterns of a command line, and remembers which patterns have fitted.
 *
 * A pattern is a topic's name or a shell pattern. One that starts with a slash also fits the ROS name of a DDS
 * topic: "/scan" fits "rt/scan". The caller serialises the calls on one selection.
 */
#ifndef APUS_TOOLKIT_COMMON_TOPICS_H
#define APUS_TOOLKIT_COMMON_TOPICS_H

#include "toolkit/common/options.h"

struct topic_pattern {
	const char *text;
	bool excludes, has_fitted;
	bool lacks_slash; /* it would have fitted a ROS name with one */
};

/** All zero selects every topic. */
struct topics {
	struct topic_pattern *patterns;
	size_t count;
};

/** Borrows the texts. No included pattern means all topics, and `excluded` may be NULL. Returns an exit code;
 *  topics_fini() is due in any case. */
int topics_init(struct topics *topics, const char *const *included, size_t included_count,
		const struct option_list *excluded);
void topics_fini(struct topics *topics);

/** Whether a topic is selected. `name` is what the command calls it, and `dds_topic` its name on the wire. */
bool topics_select(struct topics *topics, const char *name, const char *dds_topic);

/** Prints a line for each pattern that has fitted no topic: `prefix`, the pattern, `problem` and a hint.
 *  Returns false if there is such a pattern. */
bool topics_check(const struct topics *topics, const char *prefix, const char *problem);

#endif
