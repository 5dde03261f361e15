/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Paths and streams, the state of the sender (writer/send.c).
 *
 * A *path* leads from a worker to one address or multicast group. It has the congestion window, and a
 * queue of the streams that wait for it. A *stream* is what one writer sends on one path. It has a
 * cursor into the writer's history, where all unsent data waits. All calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_FLOW_PATH_H
#define APUS_DATAPLANE_FLOW_PATH_H

#include "dataplane/core/wheel.h"
#include "dataplane/flow/credit.h"
#include "dataplane/flow/flights.h"
#include "dataplane/io/transport.h"

/** With more addresses, an idle path is used again. If none is idle, two addresses share a window. */
#define APUS_DP_PATHS_MAX      1024
#define APUS_DP_PATH_BUCKETS   256
#define APUS_DP_GROUP_REQUESTS 31

struct apus_dp_writer;

struct apus_dp_stream {
	struct apus_dp_path *path; /* NULL: the stream is not in use */
	struct apus_dp_writer *writer;
	/* The cursor. Unless `is_behind`, no reader wants any sample from here on that has been written. */
	struct apus_dp_position next;
	apus_seq covered; /* the numbers up to here were sent, or named in a GAP */
	apus_seq gone;    /* the highest number that left the history before it was sent */
	/* Running totals: released ≥ answered. The bytes beyond `released` fill the path's window. */
	uint64_t sent_bytes, asked_bytes, released_bytes, answered_bytes;
	uint64_t sent_samples, asked_samples;
	uint64_t room_end; /* the readers can store samples until sent_samples gets here */
	int32_t priority;
	bool is_behind;
	bool has_tail;      /* no HEARTBEAT has followed the latest data */
	bool is_probing;    /* some reader lacks data, or a thread waits for its acknowledgement */
	bool shares_losses; /* several readers of its group have had the latest loss */
	bool had_timer;     /* when it was paused */
	uint8_t probes;     /* since the last progress */
	struct apus_mono sent_at, asked_at;
	int64_t began;               /* a stamp; older PINGs were of another stream */
	struct apus_mono period_end; /* without reports, the window opens again then */
	struct apus_mono not_before; /* by the writer's rate limit */
	struct apus_dp_stream *queue_next, *queue_prev; /* a ring; NULL: not in the path's queue */
	struct apus_dp_timer timer;
};

struct apus_dp_path {
	struct apus_dp_stream *queue; /* the highest priority comes first */
	uint64_t flight_bytes;
	struct apus_dp_credit credit;
	struct apus_dp_timer timer;
	struct apus_dp_addr addr;
	uint32_t stream_count;
	struct apus_dp_path *chain;
};

/** A loss that readers of a multicast group have reported lately. */
struct apus_dp_group_request {
	const struct apus_dp_stream *stream; /* only compared */
	struct apus_dp_position first, end;  /* end: of what was repaired by multicast */
	int64_t stamp;
	uint32_t reader_idx, reader_count;
};

/** The paths of a worker. A zeroed struct is empty, and is touched only as far as it is used. */
struct apus_dp_paths {
	uint32_t count, reuse_idx;
	struct apus_dp_path *buckets[APUS_DP_PATH_BUCKETS];
	struct apus_dp_group_request requests[APUS_DP_GROUP_REQUESTS];
	struct apus_dp_path at[APUS_DP_PATHS_MAX];
};

/** Finds or begins the path to an address. Never fails, and does not allocate. */
struct apus_dp_path *apus_dp_path_to(struct apus_dp_paths *paths, const struct apus_dp_addr *addr);
/** Queues a stream behind all streams of its priority, unless it is queued already. */
void apus_dp_stream_enqueue(struct apus_dp_stream *stream);
/** A stream that is not queued is allowed. */
void apus_dp_stream_dequeue(struct apus_dp_stream *stream);
/** Takes the stream's bytes up to a running total out of the path's window. */
void apus_dp_stream_release(struct apus_dp_stream *stream, uint64_t bytes);

#endif
