/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Paths and subflows, the state of the sender (writer/send/send.c).
 *
 * A *path* leads from a worker to one address or multicast group. It has the congestion window, and a
 * queue of the subflows that wait for it. A *subflow* is what one writer sends on one path. It has a
 * cursor into the writer's history, where all unsent data waits. All calls need the worker lock.
 *
 * The processes of a host share its bottleneck, and their paths would compete like foreign flows. While
 * several are congested, their subflows therefore use one *pool*, the path to port 0 (RFC 3124; pool/start).
 */
#ifndef APUS_DATAPLANE_FLOW_PATH_H
#define APUS_DATAPLANE_FLOW_PATH_H

#include "dataplane/core/wheel.h"
#include "dataplane/flow/congestion.h"
#include "dataplane/flow/flights.h"
#include "dataplane/io/transport.h"

/** With more addresses, an idle path is used again. If none is idle, two addresses share a window. */
#define APUS_DP_PATHS_MAX      1024
#define APUS_DP_PATH_BUCKETS   256
#define APUS_DP_GROUP_REQUESTS 31
#define APUS_DP_CHECKPOINTS    6

struct apus_dp_writer;
struct apus_dp_destination;

struct apus_dp_subflow {
	struct apus_dp_path *path; /* NULL: the subflow carries no samples */
	struct apus_dp_writer *writer;
	/* The cursor. Unless `is_behind`, no reader wants any sample from here on that has been written. */
	struct apus_dp_position next;
	apus_seq covered;   /* the numbers up to here were sent, or named in a GAP */
	apus_seq gone;      /* the highest number that left the history before it was sent */
	apus_seq announced; /* a reader has joined behind these numbers, and may request them */
	apus_seq capped;    /* the numbers up to here left before the path got its present limits */
	/* Running totals: released ≥ answered. The bytes beyond `released` fill the path's window. */
	uint64_t sent_bytes, asked_bytes, released_bytes, answered_bytes;
	uint64_t period_bytes;   /* sent_bytes when the present period began */
	uint64_t fed_bytes;      /* sent_bytes at the latest feedback */
	uint64_t probed_bytes;   /* sent_bytes at the latest round of writer/send/reach.c */
	uint32_t repaired_bytes; /* of those since then, by multicast */
	uint64_t sent_samples, asked_samples;
	uint64_t room_end; /* the readers can store samples until sent_samples gets here */
	int32_t priority;
	bool has_credit; /* only its path and its readers' room can hold it up; writer/send/send.c */
	bool is_behind;
	bool is_rushed;     /* its backlog is a burst that the history is about to replace */
	bool has_tail;      /* no HEARTBEAT has followed the latest data, sent or rejected */
	bool is_lacked;     /* some reader has reported a hole */
	bool shares_losses; /* several readers of its group have had the latest loss */
	uint8_t checkpoint_count;
	struct apus_mono sent_at, asked_at;
	struct apus_mono progress_at; /* the back-off of requests counts from here */
	int64_t began;                /* a stamp; older PINGs were of another subflow */
	struct apus_mono period_end;  /* a subflow that answers do not clock may send again then */
	struct apus_mono not_before;  /* by the writer's rate limit */
	struct apus_mono repair_at;   /* the same for repairs, which may go first */
	struct apus_mono final_at;    /* of the next final tally (writer/send/tally.c); 0: none */
	int64_t final_ns;             /* their back-off */
	struct apus_mono reminded_at,
		remind_at; /* the last and the next reminder (writer/send/due.c) */
	int64_t remind_ns; /* their back-off; 0: no reader lags */
	struct apus_dp_subflow *queue_next, *queue_prev; /* a ring; NULL: not in the path's queue */
	struct apus_dp_timer timer;
	/* The HEARTBEATs that standard readers have yet to answer, oldest first. */
	struct apus_dp_checkpoint {
		apus_seq last;
		uint64_t sent_bytes;
		struct apus_mono asked_at;
		bool is_hidden; /* a request could not name `last` */
	} checkpoints[APUS_DP_CHECKPOINTS];
	/* The back-off for a lone standard reader; see writer/send/standard.c. */
	struct apus_dp_position repaired_end; /* a repair in front of it is a repeat */
	int32_t vain_bytes;                   /* repeats, less a third of the other repairs */
	/* Large samples for best-effort readers; see writer/send/spread.c. */
	struct apus_dp_spread {
		struct apus_mono paid_until; /* the pace allows the next quantum then */
		struct apus_mono written_at; /* the latest write that has left a backlog */
		struct apus_mono began_at;   /* the first write of that backlog */
		uint64_t began_bytes;        /* sent_bytes then */
		struct apus_mono lossy_until;
		double needed_rate;  /* bytes a second that end the backlog before the next write */
		double link_rate;    /* that paces a slow path; 0: no answers are expected */
		double mean_rate;    /* delivered since the backlog began */
		int64_t idle_rtt_ns; /* smoothed, of the PINGs in front of a backlog */
		struct apus_mono reported_at;
		uint64_t looked_bytes; /* sent_bytes when the host's queue was last short */
		uint32_t window_bytes;
		uint32_t ping_count; /* since the latest report */
		bool wants_idle_rtt; /* a PING is to go in front of the next quantum */
	} spread;
};

struct apus_dp_path {
	struct apus_dp_subflow *queue; /* the highest priority comes first */
	uint64_t flight_bytes;
	/* While a journal is sent; see writer/send/transmit.c. */
	struct apus_dp_destination *senders;
	struct apus_dp_path *next_to_send;
	uint32_t offered_bytes; /* the most that those take of the window */
	uint32_t
		burst_bytes; /* what a standard reader is taken to buffer; see writer/send/standard.c */
	struct apus_dp_congestion congestion;
	struct apus_dp_timer timer;
	struct apus_dp_addr addr;
	uint32_t subflow_count,
		best_effort_count;   /* all subflows, and those with a best-effort reader */
	struct apus_mono skipped_at; /* a sample was replaced while it waited */
	/* Fragments wait until `drained_at` for the host's own queue, which was long. A pause of 0: it was short. */
	struct apus_mono drained_at;
	int64_t drain_pause_ns;
	uint32_t drain_quantum_bytes; /* the longest quantum; 0: any */
	uint32_t
		unchecked_bytes; /* of best-effort writers with large samples, since that queue was checked */
	bool is_pooled;
	struct apus_dp_path *chain;
};

/** A loss that readers of a multicast group have reported lately. */
struct apus_dp_group_request {
	const struct apus_dp_subflow *subflow; /* only compared */
	struct apus_dp_position first, end;    /* end: of what was repaired by multicast */
	int64_t stamp;
	uint32_t reader_idx, reader_count;
};

/** The paths of a worker. A zeroed struct is empty, and is touched only as far as it is used. */
struct apus_dp_paths {
	uint32_t count, reuse_idx;
	uint32_t fixed_window_bytes; /* of each path; 0: windows adapt */
	uint32_t busy_count; /* paths in a row that were not idle, since a subflow has left one */
	uint32_t unchecked_polls; /* that apus_dp_writers_check() is still to skip */
	struct apus_dp_path *buckets[APUS_DP_PATH_BUCKETS];
	struct apus_dp_group_request requests[APUS_DP_GROUP_REQUESTS];
	struct apus_dp_path at[APUS_DP_PATHS_MAX];
};

/** Finds or begins the path to an address. Never fails, and does not allocate. */
struct apus_dp_path *apus_dp_path_to(struct apus_dp_paths *paths, const struct apus_dp_addr *addr);
/** True if one of two networks may drop copies for this address: its subflows repair their losses, or
 *  skip samples already. */
bool apus_dp_path_spares_copies(struct apus_dp_paths *paths, const struct apus_dp_addr *addr,
				struct apus_mono now);
/** Joins a congested path to its host's pool, or dissolves a pool that is no longer congested. Returns true
 *  if apus_dp_path_to() now gives other paths. A drain that begins now extends to other paths. */
bool apus_dp_path_regroup(struct apus_dp_paths *paths, struct apus_dp_path *path,
			  struct apus_mono now);
/** Queues a subflow behind all subflows of its priority, unless it is queued already. */
void apus_dp_subflow_enqueue(struct apus_dp_subflow *subflow);
/** A subflow that is not queued is allowed. */
void apus_dp_subflow_dequeue(struct apus_dp_subflow *subflow);
/** Takes the subflow's bytes up to a running total out of the path's window. */
void apus_dp_subflow_release(struct apus_dp_subflow *subflow, uint64_t bytes);

#endif
