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

/** A writer and a reader of one topic; the reader's thread writes it. */
struct pair {
	_Atomic int64_t received;
	_Atomic int64_t next_index; /* one past the highest index received */
	_Atomic uint32_t *next_by_key;
	int64_t unmatched_end; /* a standard writer wrote the samples below before its match */
	int64_t first_index, bytes, last_ns;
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
			       /* Writers, services and clients. */
	_Atomic int64_t begun, written;
	_Atomic int64_t first_probe;
	int64_t *begun_ns; /* by index */
	int64_t acknowledged;
	/* Readers. */
	struct pair *pairs;     /* see pair_of() */
	_Atomic bool *is_alive; /* by key, as the latest take has shown it */
	_Atomic int64_t lost;
	int64_t filter_changes;
	struct path path;
	/* Topics and services. */
	struct traffic traffic;
	/* Nodes; only the virtual world counts them. */
	int64_t packets, calls, foreign_bytes;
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
