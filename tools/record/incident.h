/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the parts around a trigger, as hard links in a folder beside the recording.
 *
 * A link costs no copy, and outlives the part's own name, which a bound may delete. A part is linked as
 * soon as it exists, so a crash leaves all that had been recorded. Times are log times. One thread at a
 * time uses an incident; errors are -errno.
 */
#ifndef APUS_TOOLS_RECORD_INCIDENT_H
#define APUS_TOOLS_RECORD_INCIDENT_H

#include "tools/record/series.h"

/** Zero-initialise. */
struct incident {
	int64_t until_ns; /**< the end of the open incident; 0: there is none */
	uint64_t count;   /**< of those begun */
	char folder[PATH_MAX];
};

/** Refuses a file system without hard links. The series has a part. Returns an exit code. */
int incident_check(const struct series *series);
/** Begins an incident with the parts so far, or extends the open one. `cause` is for the message. */
int incident_trigger(struct incident *incident, struct series *series, int64_t now_ns,
		     const char *cause);
/** Adds the series' latest part to the open incident, if there is one. */
int incident_add_part(const struct incident *incident, const struct series *series);
/** Ends the open incident, if there is one. Its last part is closed. */
void incident_end(struct incident *incident, int64_t now_ns);
/** The number of a recording's incidents on the disk, also of earlier runs. */
size_t incidents_on_disk(const struct series *series);

#endif
