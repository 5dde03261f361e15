/* SPDX-License-Identifier: Apache-2.0 */
/* What `apus record` has recorded and missed of each topic. The tap's lock guards a summary. */
#ifndef APUS_TOOLS_RECORD_SUMMARY_H
#define APUS_TOOLS_RECORD_SUMMARY_H

#include "toolkit/common/topics.h"
#include "tools/record/archive.h"

/** Zero-initialise, then set the first three fields. */
struct record_summary {
	bool json, ros, has_filter;
	struct summary_topic *topics; /* by name */
};

/** Lists a topic. Returns true the first time. */
bool record_summary_add_topic(struct record_summary *summary, const char *topic);
/** Adds a source that has got its last change. */
void record_summary_add_source(struct record_summary *summary, const struct source *source,
			       struct archive_tally tally);
/** Prints the summary on stdout, after tap_stop() and without the lock. */
void record_summary_print(const struct record_summary *summary, struct tap *tap,
			  const struct topics *patterns, struct archive_totals totals);
void record_summary_fini(struct record_summary *summary);

#endif
