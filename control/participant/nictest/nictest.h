/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The inside of apus_nic_test().
 *
 *   link.c      the transport: queues, carrier, counters
 *   exchange.c  requests and replies
 *   checks.c, queues.c  the checks
 *   nictest.c   their order
 *
 * Both hosts run the same steps on one thread. Each sends requests from its client queues, and answers
 * the peer's at a fixed UDP port whenever it waits. A request says what reply it wants, so answering
 * needs no state. Every datagram also carries its sender's status, which keeps the hosts in step.
 */
#ifndef APUS_CONTROL_NICTEST_H
#define APUS_CONTROL_NICTEST_H

#include "control/config/config.h"
#include "dataplane/io/plugin.h"

#include <apus/diagnose.h>

#define APUS_NT_HEADER_BYTES 44
#define APUS_NT_CLIENTS_MAX  17
#define APUS_NT_TEXT_BYTES   1024

enum {
	APUS_NT_FLAPS = 1,    /* the host starts a link flap */
	APUS_NT_VERIFIES = 2, /* it verifies every checksum, and can count the wrong ones */
};

struct apus_nt_status {
	uint32_t step, flags, mtu_bytes;
	uint32_t corrupt_count;      /* datagrams that were delivered with wrong bytes */
	uint32_t bad_checksum_count; /* with sockets, of the whole host */
	uint32_t failed_count;       /* checks */
};

/** One request. A size below the header's means the header alone. */
struct apus_nt_probe {
	uint32_t request_bytes, reply_bytes;
	uint32_t group; /* the reply goes to this group, from 1; 0: to the client */
	uint32_t client_idx;
	uint32_t received_bytes; /* of the reply; 0: none has come */
	uint32_t answered;       /* a bit for each attempt */
};

struct apus_nt {
	struct apus_nic_test_options options;
	const struct apus_ctl_config *config;
	const char *check; /* that is running */
	char fix[APUS_NT_TEXT_BYTES], why[512];

	const struct apus_dp_plugin *plugin;
	struct apus_dp_port *port; /* NULL: sockets or the I/O daemon */
	struct apus_dp_netif interface;
	/* Client 0 is known to reach the peer. The queue check replaces the others. */
	struct apus_dp_queue *server, *clients[APUS_NT_CLIENTS_MAX];
	uint32_t client_count, opened_count;
	uint64_t earlier_bad_checksums;

	struct apus_dp_addr peer;
	struct apus_nt_status own, theirs;
	bool is_first, is_stopped, spins;
	bool is_lost; /* the peer has not answered for `patience_ns`; no further check runs */
	int64_t patience_ns, look_due_ns;
	bool watches_carrier, has_lost_carrier, has_carrier;

	struct apus_nt_probe probes[APUS_NIC_GROUPS_MAX];
	uint32_t first_id, probe_count;   /* of the exchange under way */
	uint32_t sent_count, reply_count; /* likewise, with repeats */
	uint32_t duplicate_count;         /* likewise; these are not in `reply_count` */
	uint32_t fence, answered_fence;   /* see apus_nt_fence() */
	uint32_t clock_counts[3];         /* replies by apus_dp_rx.clock */
	uint32_t payload_bytes;           /* of the largest frame that passes both ways */
	uint32_t working_groups;          /* all, or 0 */
	uint8_t datagram[APUS_DP_DATAGRAM_MAX_BYTES];
};

/* link.c. A failure leaves its reason in `why`. */
int apus_nt_open(struct apus_nt *t);
/** Replaces a client by one at the next UDP port and queue pair. It takes `fd`, an unbound socket, unless that is -1. */
int apus_nt_open_client(struct apus_nt *t, uint32_t idx, int fd);
void apus_nt_close_queues(struct apus_nt *t);
bool apus_nt_uses_sockets(const struct apus_nt *t);
bool apus_nt_has_carrier(struct apus_nt *t);
/** Brings the checksum part of `own` up to date. */
void apus_nt_count_checksums(struct apus_nt *t);

/* exchange.c. Calls that return false have set `is_lost`. */
/** A group of the first or the second host. */
struct apus_dp_addr apus_nt_group(const struct apus_nt *t, bool of_first, uint32_t group);
/** Receives and answers for so long, and at least once. */
void apus_nt_serve(struct apus_nt *t, int64_t ns);
/** Waits until the peer answers some client, which becomes client 0. */
bool apus_nt_meet(struct apus_nt *t);
/** Waits for the reply to a request of client 0. A slow peer has then seen the earlier requests. */
bool apus_nt_fence(struct apus_nt *t);
/** Sends that request without waiting. */
void apus_nt_send_status(struct apus_nt *t);
/** Begins the next step, and waits until the peer has. */
bool apus_nt_step(struct apus_nt *t);
/** Sends the first `count` probes, and repeats those without a reply. Returns how many got none. */
uint32_t apus_nt_exchange(struct apus_nt *t, uint32_t count);

/* checks.c */
/** Sets the remedy of the next result. */
__attribute__((format(printf, 2, 3))) void apus_nt_fix(struct apus_nt *t, const char *format, ...);
__attribute__((format(printf, 3, 4))) void
apus_nt_report(struct apus_nt *t, enum apus_nic_result result, const char *format, ...);
/* Each check reports once, unless it loses the peer. */
void apus_nt_check_unicast(struct apus_nt *t);
void apus_nt_check_multicast(struct apus_nt *t);
void apus_nt_check_mtu(struct apus_nt *t);
void apus_nt_check_checksums(struct apus_nt *t);
void apus_nt_check_queues(struct apus_nt *t);
void apus_nt_check_clock(struct apus_nt *t);
void apus_nt_check_flap(struct apus_nt *t);

#endif
