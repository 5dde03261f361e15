/* SPDX-License-Identifier: Apache-2.0 */
/* What a flush, a deletion and exit() wait for; docs/reference/reliability.md has the promises. */
#ifndef APUS_DATAPLANE_WORKER_ENDING_H
#define APUS_DATAPLANE_WORKER_ENDING_H

#include "dataplane/writer/writer.h"

struct apus_dp_shm_out;

enum apus_dp_end { APUS_DP_FLUSH, APUS_DP_DELETION, APUS_DP_EXIT };

/** Where samples still are, as bits. Of several, the lowest gets the warning. */
enum {
	APUS_DP_REST_QUEUED = 1,    /* in the write ring */
	APUS_DP_REST_UNACKED = 2,   /* anywhere before a reliable reader's acknowledgement */
	APUS_DP_REST_UNMAPPED = 4,  /* in a log that its reader has not mapped */
	APUS_DP_REST_IN_SOCKET = 8, /* best effort, in the backlog of a full socket */
	APUS_DP_REST_UNSENT = 16,   /* in the history, for want of a window or of room */
	APUS_DP_REST_STAYS = 32,    /* any of these, whether it is awaited or not */
	APUS_DP_REST_LOST =
		64, /* any of these, for a matched reader of another participant that may block */
};

struct apus_dp_ending {
	enum apus_dp_end kind;
	struct apus_dp_worker *worker;
	struct apus_dp_writer *writer; /* NULL at exit: all of them, each up to its `seq.at_exit` */
	apus_seq last;                 /* later samples, of other threads, do not count */
	struct apus_mono began;
	struct apus_mono since; /* when the ending of all the writers that end with these began */
	struct apus_mono deadline; /* for readers that make no progress */
	struct apus_mono limit;    /* for all readers, unless the deadline is later */
	struct apus_mono
		extended; /* the result: the latest deadline that progress has earned, or 0 */
	/** Releases the worker lock for a while, at most until `until`. Returns false if it cannot take it again. */
	bool (*pause)(void *user, struct apus_mono until);
	void *user;
};

/** Waits for the samples, and warns of those that stay. Needs the worker lock. Returns the APUS_DP_REST_… that it has
 *  warned of, or -1 if the lock is lost. */
int apus_dp_end(struct apus_dp_ending *ending);
/** Until when a writer waits for the readers that lack samples up to ending->last: as long as they answer and make
 *  progress. Returns 0 if there is none, or if writer.linger is a limit. Warns of a long pause. Needs the worker lock. */
struct apus_mono apus_dp_progress_deadline(struct apus_dp_writer *w,
					   const struct apus_dp_ending *ending);
/** When the process of a reader that has yet to map its log has last answered. Any thread. */
int64_t apus_dp_answered_ns(const struct apus_dp_shm_out *end);
/** That warning alone. `count` is the number of unacknowledged samples. */
void apus_dp_warn_of_rest(const struct apus_dp_writer *w, enum apus_dp_end kind, unsigned rest,
			  apus_seq count);

#define APUS_DP_READER_NAME_BYTES 192
/** Names a reader, its process and its host for a message. Returns `text`. */
const char *apus_dp_name_reader(const struct apus_dp_writer_state *s,
				char text[APUS_DP_READER_NAME_BYTES]);

/* ---- exit.c ---- */

/** True while a writer of the worker waits for a store. `*until` is the callee's, and 0 at first. exit() calls it
 *  without the worker lock. */
typedef bool apus_dp_awaits_store_fn(struct apus_dp_worker *worker, struct apus_mono *until);
/** Has exit() wait for the stores of all workers. Any thread. */
void apus_dp_exit_awaits_stores(apus_dp_awaits_store_fn *awaits);
/** True if a participant belongs to this process. Any thread, except the one in exit(). */
bool apus_dp_is_of_process(const struct apus_prefix *participant);
/** The same for the thread in exit(). */
bool apus_dp_is_exiting(const struct apus_prefix *participant);

#endif
