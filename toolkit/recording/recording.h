/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads recordings as DDS data: those of `apus record` (layout.h), the bags of rosbag2, and any other
 * MCAP file with CDR messages. The files are merged in order of time. A file is read only while the
 * merge is within its times. A change that several files hold comes once, and so
 * does a last value that parts repeat. Damage is reported with
 * complain(), and skipped.
 */
#ifndef APUS_TOOLKIT_RECORDING_RECORDING_H
#define APUS_TOOLKIT_RECORDING_RECORDING_H

#include "toolkit/mcap/codec.h"
#include "toolkit/recording/copies.h"
#include "toolkit/recording/track.h"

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
	struct copies_share *shares;
	bool stays_open, quiet, is_active;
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
	struct copies copies;
	/* Private. */
	struct recording_end *ends; /* in order of time */
	size_t end_count, end_room, next_end;
	struct folder *folders;
	size_t folder_count, next_part, kept_count;
	struct recording_part *active;  /* in order of their start */
	struct recording_part *current; /* its head has been yielded */
	uint64_t from_ns, to_ns;
	bool skips_carried; /* their originals lie in front of from_ns */
	bool has_read;      /* a part has been read since the rewind */
	struct mcap_codec codec;
	struct mcap_buffer unpacked;
};

/** Finds the tracks of files and folders; without a catalog, they have no types. Returns an exit code;
 *  recording_close() is due in any case. */
int recording_open(struct recording *recording, const char *const *paths, size_t count,
		   struct catalog *catalog);
void recording_close(struct recording *recording);

/** Starts, or starts again, to read from `from_ns` to `to_ns` after the first message. A part that begins
 *  behind the previous one continues it, and leaves out the copies of its changes. */
void recording_rewind(struct recording *recording, int64_t from_ns, int64_t to_ns);
/**
 * Yields the next change, valid until the next call, and returns its track; NULL at the end. The
 * sample's `writer` is zero, its reception time is the log time, and its kind may be
 * KIND_WRITER_ENDED. Tracks whose `user` is NULL are skipped.
 */
struct track *recording_next(struct recording *recording, struct apus_raw_sample *sample_out);

#endif
