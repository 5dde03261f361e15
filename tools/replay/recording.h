/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads recordings as DDS data: those of `apus record` (layout.h), the bags of rosbag2, and any other
 * MCAP file with CDR messages. The files are merged in order of time. A file is read only while the
 * merge is within its times. Damage is reported on stderr and skipped.
 */
#ifndef APUS_TOOLS_REPLAY_RECORDING_H
#define APUS_TOOLS_REPLAY_RECORDING_H

#include "toolkit/mcap/codec.h"
#include "tools/replay/track.h"

/** One file. */
struct recording_part {
	const char *path;
	struct mcap_contents contents; /**< without its strings */
	char *profile, *library;
	/* Private. */
	struct recording *recording;
	const struct folder *folder;
	uint64_t device, inode;
	struct storage *storage; /* NULL while closed, like `channels` */
	struct recording_channel *channels;
	bool stays_open, quiet;
	struct recording_part *next_active;
	struct mcap_message head; /* the next message of an active part */
};

struct recording {
	struct catalog *catalog;
	struct track *tracks;          /**< in order of appearance */
	struct recording_part **parts; /**< in order of their start */
	size_t part_count;
	uint64_t start_ns, end_ns; /**< log times of the first and last message */
	uint64_t problem_count;
	bool incomplete; /**< reading has skipped or misordered messages that the files hold */
	/* Private. */
	struct folder *folders;
	size_t folder_count, next_part, kept_count;
	struct recording_part *active;  /* in order of their start */
	struct recording_part *current; /* its head has been yielded */
	uint64_t from_ns, to_ns;
	struct mcap_codec codec;
	struct mcap_buffer unpacked;
};

/** Finds the tracks of files and folders. Returns an exit code;
 *  recording_close() is due in any case. */
int recording_open(struct recording *recording, const char *const *paths, size_t count,
		   struct catalog *catalog);
void recording_close(struct recording *recording);

/** Starts, or starts again, to read from `from_ns` to `to_ns` after the first message. */
void recording_rewind(struct recording *recording, int64_t from_ns, int64_t to_ns);
/**
 * Yields the next change, valid until the next call, and returns its track; NULL at the end. The
 * sample's `writer` is zero, its reception time is the log time, and its kind may be
 * KIND_WRITER_ENDED. Tracks whose `user` is NULL are skipped.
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
