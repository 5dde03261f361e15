/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Internal: this header serves the monitoring commands. Applications do not need it.
 *
 * The counters of a running participant or I/O daemon, read by another process. They come from a file
 * (setting `stats.file`), or on request from a participant's socket, which apus_stats_find() locates.
 *
 * Thread rule: one thread at a time for each handle.
 */
#ifndef APUS_STATS_H
#define APUS_STATS_H

#include <apus/core.h>
#include <apus/participant.h>

#ifdef __cplusplus
extern "C" {
#endif

struct apus_stats;

/** What a row is of. The matches of a writer or reader stand behind it. */
enum apus_stats_kind {
	APUS_STATS_PARTICIPANT = 0,
	APUS_STATS_WRITER = 1,
	APUS_STATS_READER = 2,
	APUS_STATS_MATCHED_READER = 3, /**< of the writer before it */
	APUS_STATS_MATCHED_WRITER = 4, /**< of the reader before it */
	APUS_STATS_RELAY = 5,     /**< an I/O daemon (`apus worker`): the only row of its file */
	APUS_STATS_UDP_PORT = 6,  /**< of <apus/udp.h>; `matched` is the number of its groups */
	APUS_STATS_UDP_GROUP = 7, /**< of the UDP port before it */
};

/** One participant, endpoint or match. Pointers are valid during the callback. */
struct apus_stats_row {
	enum apus_stats_kind kind;
	struct apus_guid guid; /**< of a match: the other side's */
	const char *topic;     /**< of a participant or an I/O daemon: its name */
	/** "" or what stands out: "behind", "not alive", "silent" (unresponsive; a group without a datagram),
	 *  "full" (a reader
	 *  that refuses samples). */
	const char *problem;
	uint32_t
		matched; /**< endpoints matched; of a participant: with all its endpoints together; of a
			    I/O daemon: queues it serves */
	const struct apus_stat *stats;
	uint32_t stat_count;
};

/**
 * Visits the participants that this user runs on this host, until `visit` returns false. `path` is
 * for apus_stats_open(). directory: the setting stats.directory, or NULL for its default.
 * Returns their number, APUS_EINVAL, or APUS_EPERM, APUS_ELIMIT or APUS_EIO for the directory.
 */
APUS_API int apus_stats_find(const char *directory,
			     bool (*visit)(const char *path, uint32_t pid, void *), void *user);
/**
 * Visits the sockets in a shm.directory (NULL: the user's), each of which is named after its participant's GUID prefix.
 * With `removes_dead` it removes those at which nobody listens. `visit` may be NULL. `path_out` receives the directory.
 * Returns their number, or APUS_EPERM, APUS_ELIMIT or APUS_EIO for the directory.
 */
APUS_API int apus_stats_sweep_shm(const char *directory, bool removes_dead,
				  void (*visit)(void *user, const char *name, bool is_alive),
				  void *user, char *path_out, size_t path_bytes);
/** Opens a file, or asks a participant's socket for its present counters. Returns 0, APUS_ENOENT,
 *  APUS_ENOMEM, APUS_EENCODING (not such a file, or of another version), APUS_ETIMEDOUT (the
 *  participant has not answered in 2 s). */
APUS_API int apus_stats_open(const char *path, struct apus_stats **stats_out);
/** The same, but it waits for an answer for up to `timeout_ns`. Returns APUS_EINVAL unless that is above 0, and at most 60 s. */
APUS_API int apus_stats_open_within(const char *path, int64_t timeout_ns,
				    struct apus_stats **stats_out);
/** Closes it, with all that its rows point to; NULL is allowed. */
APUS_API void apus_stats_close(struct apus_stats *stats);
/** True if its keeper has ended without removing it: these are its last counters. A participant that is given the
 *  same file takes it over. */
APUS_API bool apus_stats_is_stale(const struct apus_stats *stats);
/** Process that keeps it. */
APUS_API uint32_t apus_stats_pid(const struct apus_stats *stats);
/** When it was brought up to date: monotonic ns of this machine. */
APUS_API int64_t apus_stats_time_ns(const struct apus_stats *stats);
/** Visits all rows of one update, the participant first, until `visit` returns false. Returns their number,
 *  APUS_EAGAIN (it is being written all the time, or has been cut short: try again), APUS_ENOMEM. */
APUS_API int apus_stats_visit(struct apus_stats *stats,
			      bool (*visit)(const struct apus_stats_row *, void *), void *user);

#ifdef __cplusplus
}
#endif

#endif
