/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The files of a recording on the disk: their names, their bounds, and what earlier runs have left.
 *
 * Only a file whose header has the number of its name is ever deleted for a bound, the lowest number
 * first. Room is made before each write, so the bounds hold at all times. Times are log times. One
 * thread at a time uses a series.
 */
#ifndef APUS_TOOLS_RECORD_SERIES_H
#define APUS_TOOLS_RECORD_SERIES_H

#include "toolkit/recording/parts.h"

/** Of the limits, 0 means none. */
struct series_options {
	const char *path;
	bool overwrite;
	uint64_t split_bytes, max_bytes, min_free_bytes;
	int64_t split_ns, max_age_ns;
	bool is_bounded; /**< one of the three bounds is given */
	bool keeps_incidents;
	int64_t before_ns, after_ns; /**< of an incident */
};

struct closed_part {
	uint32_t number;
	bool is_linked; /**< it has another name, so deleting it frees nothing */
	uint64_t bytes;
	int64_t closed_ns;
};

struct series {
	char directory[PATH_MAX];
	char path[PATH_MAX]; /**< of the latest part, */
	uint32_t number;     /**< and its number */
	/** The oldest first. Without a bound, only those that an incident may still need. */
	struct closed_part *parts;
	size_t part_count;
	uint64_t closed_bytes; /**< of all closed parts on the disk */
	uint64_t begun_count, deleted_count;
	int64_t deleted_ns; /**< the end of the last part that was deleted */
	int64_t lead_ns; /**< of log times on the wall clock, so that they follow those of earlier runs */
	/* Private. */
	const struct series_options *options;
	int lock_fd;
	uint32_t next_number;
	struct closed_part *memory; /* `parts` moves through it */
	size_t capacity;
	uint64_t freeable_bytes; /* of the listed parts without another name */
	uint64_t room_bytes;     /* that the recording may take, as last seen */
	int64_t review_ns;       /* monotonic: when the list may be compared with the disk again */
	uint32_t *torn;          /* numbers of the parts without an index */
	size_t torn_count;
	bool has_warned;
};

static inline bool series_is_split(const struct series_options *o)
{
	return o->split_bytes || o->split_ns || o->is_bounded || o->keeps_incidents;
}

/** Claims the name, and finds the parts of earlier runs. `now_ns` is on the wall clock. The options are borrowed. Returns an exit code;
 *  series_close() is due in any case. */
int series_open(struct series *series, const struct series_options *options, int64_t now_ns);
void series_close(struct series *series);
/** Gives the torn parts of earlier runs their indexes. It reads them whole, and warns of failures. */
void series_recover(struct series *series);

/** Creates the next file. Returns its descriptor or -errno. */
int series_begin_part(struct series *series);
/** Makes the new file's name and header last through a power cut. */
void series_sync(const struct series *series, int fd);
/** Notes the file that has been closed. */
void series_end_part(struct series *series, uint64_t bytes, bool is_linked, int64_t now_ns);
/** Notes that a listed part has got another name. */
void series_note_link(struct series *series, struct closed_part *part);

/** The size and the time at which a part ends; 0: never. */
uint64_t series_part_bytes(const struct series *series);
int64_t series_part_ns(const struct series *series);

/** Deletes old parts, so that the open one can grow by `more_bytes` to `file_bytes`. Returns 0 or -errno. */
int series_make_room(struct series *series, uint64_t file_bytes, uint64_t more_bytes);
/** Deletes the parts that are too old. */
void series_expire(struct series *series, int64_t now_ns);

#endif
