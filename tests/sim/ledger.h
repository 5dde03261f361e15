/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What has happened in a run. The ledger lies in memory that all its processes share.
 *
 * Each record has one writing thread. A field that another thread reads meanwhile is atomic and
 * sequentially consistent, and is stored after the plain fields that it announces.
 */
#ifndef APUS_TESTS_SIM_LEDGER_H
#define APUS_TESTS_SIM_LEDGER_H

#include "tests/sim/sample.h"

#define LATENCY_BUCKETS 1280
/** Most samples that a writer adds while PROBING. */
#define PROBES_MAX 4000

enum phase {
	MATCHING, /* the first nodes start and find each other */
	RUNNING,  /* writes and faults, until every reader is current */
	PROBING,  /* the links are perfect; writers write until each reader has had a new sample */
	RESTING,  /* nothing is written */
	ENDING,
};

enum state { UNBORN, READY, FINISHED, PROBED, GONE };

struct range {
	int64_t least, most;
};

/** A match as one of its endpoints has it. That endpoint's worker writes it; see matches.c. */
struct side {
	uint64_t match_id;
	_Atomic int64_t ends;
	_Atomic bool has_begun;
	_Atomic int64_t begun_index; /* the first that was written in the first match */
	_Atomic int64_t first_index; /* written since the match began again; NEVER until it does */
};

/** A writer and a reader of one topic; the reader's thread writes it. */
struct pair {
	_Atomic int64_t received;
	_Atomic int64_t next_index; /* one past the highest index received */
	_Atomic uint32_t *next_by_key;
	int64_t unmatched_end; /* a standard writer wrote the samples below before its match */
	int64_t first_index, bytes, first_ns, last_ns;
	int64_t skipped, skipped_index; /* of the first gap among the samples of the match */
	int64_t order_index;            /* one past the latest index received */
	struct side at_writer, at_reader;
	_Atomic int64_t rewinds; /* each new match that may repeat samples can go back once */
	_Atomic int64_t
		denied; /* numbers that late HEARTBEATs to a group have made the reader want again */
	_Atomic int64_t resumed_count,
		resumed_index; /* of the samples written and received in a new match */
	_Atomic int64_t
		failover_index; /* the first that was written after a stronger writer had gone */
	_Atomic int64_t
		filter_index; /* the first that the writer surely tests with the present filter */
	uint32_t latencies[LATENCY_BUCKETS];
};

/** What the network has carried for a topic or service. Bytes are those of payloads. */
struct traffic {
	int64_t datagrams, control, requests, unheard;
	int64_t sent_bytes, lost_bytes, dropped_bytes, wire_bytes;
};

/** What came a reader's way between its `after` and `until`. */
struct path {
	int64_t taken_bytes, tcp_bytes;       /* of payloads */
	int64_t offered_bytes, dropped_bytes; /* on the wire, of all datagrams to its host */
	uint32_t waits[LATENCY_BUCKETS];      /* of those datagrams in queues */
};

/** One for each item of the scene. */
struct record {
	_Atomic enum state state;
	struct apus_guid guid; /* of an endpoint, or of a service's writer */
	struct range
		*renewed;    /* by key: when the present deadline period began, by monotonic_ns() */
	struct range misses; /* of deadlines before then */
			     /* Writers, services and clients. */
	_Atomic int64_t begun, written;
	_Atomic int64_t first_probe;
	int64_t *begun_ns; /* by index */
	int64_t acknowledged;
	bool *continues_set; /* by index: the sample is in the coherent set of the one before */
	_Atomic int64_t open_set; /* the first index of a set that has not ended, or NEVER */
	/* By index, with ordered access: the node's `ticks` before and after the write. */
	struct span {
		_Atomic int64_t begin, end;
	} * spans;
	/* Readers. */
	struct pair *pairs;     /* see pair_of() */
	_Atomic bool *is_alive; /* by key, as the latest take has shown it */
	_Atomic int64_t lost;
	_Atomic bool lacked_room; /* its history has refused a sample */
	_Atomic int64_t filter_changes;
	struct path path;
	/* Topics and services. */
	struct traffic traffic;
	/* Nodes; only the virtual world counts them. */
	int64_t packets, calls, foreign_bytes;
	/* Nodes with ordered access. */
	_Atomic int64_t ticks;
	int64_t latest_taken[NODES_MAX]; /* by a publisher's node: the highest `begin` taken here */
};

struct ledger {
	_Atomic enum phase phase;
	int64_t zero_ns; /* when RUNNING began */
	int64_t downloads_end_ns;
	int64_t packets, wire_bytes, lost_packets, overflows;
	uint64_t digest; /* of all packets and their times */
	struct record records[];
};

extern struct ledger *ledger;

void ledger_init(void);
/** Each world defines this. */
int64_t monotonic_ns(void);
/** The time of the scene. */
int64_t now(void);
void sleep_for(int64_t ns);

void latency_add(uint32_t *buckets, int64_t ns);
/** Returns the latency that this share of the samples kept, within 3 %. */
int64_t latency_at(const uint32_t *buckets, int64_t share);

static inline struct record *record_of(const struct item *item)
{
	return &ledger->records[item - scene.items];
}

static inline bool is_measuring(const struct item *reader)
{
	return ledger->phase == RUNNING && now() >= reader->after && now() < reader->until;
}

static inline struct pair *pair_of(const struct item *writer, const struct item *reader)
{
	return &record_of(reader)->pairs[writer->idx];
}

#endif
