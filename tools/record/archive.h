/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A recording that is being made: puts the changes of its sources into the parts of a series.
 *
 * Every part can be read alone, so it begins with the last values of the durable topics. All times are log
 * times. One thread at a time uses an archive. The calls that return a bool return false once an error
 * has been printed.
 */
#ifndef APUS_TOOLS_RECORD_ARCHIVE_H
#define APUS_TOOLS_RECORD_ARCHIVE_H

#include "toolkit/capture/tap.h"
#include "toolkit/mcap/writer.h"
#include "tools/record/series.h"

struct archive;

struct archive_options {
	struct series_options series;
	enum mcap_compression compression;
	uint64_t values_bytes; /**< the most memory for last values */
	bool ros;
	struct option_list msg_directories;
};

/** What became of one source's changes. The archive keeps this in source->user. */
struct archive_tally {
	uint64_t offered; /**< changes given to archive_write() */
	uint64_t stored;  /**< of these, those that are in a finished file */
	uint64_t bytes;   /**< payload bytes of the stored changes */
};

/** What this run has done, up to the last flush. */
struct archive_totals {
	uint64_t samples, bytes;
	uint64_t parts, deleted_parts, incidents;
	uint64_t file_bytes; /**< written */
	uint64_t disk_bytes; /**< of the recording now, with earlier runs */
};

/** Creates the first file. The options are borrowed. Returns an exit code. */
int archive_open(const struct archive_options *options, int64_t now_ns,
		 struct archive **archive_out);
/** As `lead_ns` of struct series. */
int64_t archive_lead_ns(const struct archive *archive);
/** As series_recover(). */
void archive_recover(struct archive *archive);
/** Adds a change of a source whose type is settled, or the source's end. */
bool archive_write(struct archive *archive, struct source *source,
		   const struct apus_raw_sample *sample);
/** Ends the part if its time is over, and deletes old parts. No earlier change is still to come. */
bool archive_advance(struct archive *archive, int64_t now_ns);
/** Starts a new part. */
bool archive_split(struct archive *archive, int64_t now_ns);
/** Keeps an incident. `cause` is for the message. */
bool archive_trigger(struct archive *archive, int64_t now_ns, const char *cause);
/** Hands everything written so far to the kernel. */
bool archive_flush(struct archive *archive);
/** Ends the open file. Returns false if anything has ever failed. */
bool archive_finish(struct archive *archive);
/** Frees the archive and the tallies. NULL is allowed. */
void archive_destroy(struct archive *archive);

/** The source has ended, but its writer goes on, with another QoS or after an outage. */
void archive_note_return(const struct source *source, bool has_returned);
/** After a flush, lets go of a source that has ended, and gives its tally. `is_gone`: its writer will not
 *  return. Returns false while later parts need the source. */
bool archive_release(struct archive *archive, struct source *source, bool is_gone,
		     struct archive_tally *tally_out);

struct archive_totals archive_totals(const struct archive *archive);

#endif
