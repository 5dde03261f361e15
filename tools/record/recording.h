/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads MCAP files as DDS data: those of `apus record` (layout.h), rosbag2's, and any other with
 * CDR messages. Several files are read one after another in order of their start, as the parts of
 * one recording. Damage is reported on stderr and skipped.
 */
#ifndef APUS_TOOLS_RECORD_RECORDING_H
#define APUS_TOOLS_RECORD_RECORDING_H

#include "tools/mcap/reader.h"
#include "tools/record/catalog.h"
#include "tools/record/stream.h"

/** The messages of one writer, or of one channel of another tool, in all files. */
struct track {
	struct track *next;
	struct stream stream;
	struct policy_data data;
	char *name;                          /**< the topic as the file names it */
	char *writer;                        /**< the GUID as text; "" if the file does not say */
	char *encoding;                      /**< of the messages; DDS carries only "cdr" */
	char *schema_name, *schema_encoding; /**< "" without a schema */
	const struct apus_type *type;        /**< NULL: unknown */
	bool builtin_type;                   /**< the writer itself did not announce this type */
	bool is_ros;
	uint32_t digest; /**< of what tells tracks apart, to find one among thousands */
	uint64_t sample_count, event_count; /**< as the index or the scan says */
	void *user;
};

struct recording_part {
	const char *path;
	struct mcap_contents contents; /**< without its strings */
	char *profile, *library;
};

struct recording {
	struct catalog *catalog;
	struct track *tracks; /**< in order of appearance */
	struct recording_part *parts;
	size_t part_count;
	uint64_t start_ns, end_ns; /**< log times of the first and last message */
	uint64_t problem_count;
	/* Private: the open part. */
	size_t next_part;
	const char *path;
	int fd;
	bool quiet;
	struct mcap_reader *reader;
	struct mcap_cursor *cursor;
	struct recording_channel *channels;
	uint64_t from_ns, to_ns;
};

/** Finds the tracks of the files. Returns an exit code; recording_close() is due in any case. */
int recording_open(struct recording *recording, const char *const *paths, size_t count,
		   struct catalog *catalog);
void recording_close(struct recording *recording);

/** Starts, or starts again, to read from `from_ns` to `to_ns` after the first message. */
void recording_rewind(struct recording *recording, int64_t from_ns, int64_t to_ns);
/**
 * Yields the next change, valid until the next call, and returns its track; NULL at the end. The
 * sample's `writer` is zero, its reception time is the log time, and its kind may be
 * KIND_WRITER_ENDED.
 */
struct track *recording_next(struct recording *recording, struct apus_raw_sample *sample_out);

/** Which changes `apus replay` and `apus info` take. */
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

/** Checks a selection against a recording: each --topic must match, and the filter must fit the
 *  type of every selected topic. Returns an exit code. */
int selection_check(const struct selection *selection, const struct recording *recording);
bool selection_has(const struct selection *selection, const struct track *track);
/** Compiles the filter for a selected track. Returns false without memory; NULL means no filter. */
bool selection_open_filter(const struct selection *selection, const struct track *track,
			   struct apus_filter **filter_out);
/** Whether a change passes a filter, which may be NULL. Changes without data always do. */
bool selection_passes(const struct apus_filter *filter, const struct apus_raw_sample *sample);

#endif
