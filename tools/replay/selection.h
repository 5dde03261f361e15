/* SPDX-License-Identifier: Apache-2.0 */
/* Which changes of a recording `apus replay` and `apus info` take. */
#ifndef APUS_TOOLS_REPLAY_SELECTION_H
#define APUS_TOOLS_REPLAY_SELECTION_H

#include "toolkit/recording/recording.h"

struct selection {
	struct option_list topics, excluded, parameters;
	const char *filter;
	int64_t start_ns, end_ns;
};

/** Rows of an option table for a struct with a member `selection`. */
#define SELECTION_OPTIONS(type)                                                                  \
	OPTION_ROW("topic", "PATTERN", "only these topics", OPTION_LIST, 't',                    \
		   offsetof(type, selection.topics), 0, 0),                                      \
		OPTION_ROW("exclude", "PATTERN", "leave these topics out", OPTION_LIST, 'x',     \
			   offsetof(type, selection.excluded), 0, 0),                            \
		OPTION_ROW("start", "S", "skip the first S seconds of the recording",            \
			   OPTION_SECONDS, 0, offsetof(type, selection.start_ns), 0, 0),         \
		OPTION_ROW("end", "S", "stop S seconds into the recording", OPTION_SECONDS, 0,   \
			   offsetof(type, selection.end_ns), 0, 0),                              \
		OPTION_ROW("filter", "EXPR", "only the samples that satisfy it", OPTION_TEXT, 0, \
			   offsetof(type, selection.filter), 0, 0),                              \
		OPTION_ROW("param", "V", "value of %0, then of %1 … in the filter", OPTION_LIST, \
			   0, offsetof(type, selection.parameters), 0, 0)

/** Sets `is_selected` in the tracks. Each --topic and --exclude must fit a topic, and the filter must fit the
 *  type of every selected one. Returns an exit code. */
int selection_apply(const struct selection *selection, struct recording *recording);
/** Compiles the filter for a selected track. Returns false without memory; NULL means no filter. */
bool selection_open_filter(const struct selection *selection, const struct track *track,
			   struct apus_filter **filter_out);
/** Whether a change passes a filter, which may be NULL. Changes without data always do.
 *  The first sample that a filter cannot read gets a warning. One thread only. */
bool selection_passes(const struct apus_filter *filter, const struct apus_raw_sample *sample);

#endif
