/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The checks of a transport against a host that makes the same ones. Only that peer is answered.
 *
 *   link.c      the transport: queues, carrier, counters
 *   exchange.c  requests and replies
 *   checks.c, queues.c  the checks
 *   sequence.c  their order
 *
 * Both hosts run the same steps on one thread. Each sends requests from its client queues, and answers
 * the peer's at a fixed UDP port whenever it waits. A request says what reply it wants, so answering
 * needs no state. Every datagram also carries its sender's status, which keeps the hosts in step.
 */
#ifndef APUS_TOOLS_NICTEST_CHECKS_H
#define APUS_TOOLS_NICTEST_CHECKS_H

#include <apus/diagnose.h>

#include <stdint.h>
#include <string.h>

#include "tools/perf/perf.h"

#define NS_PER_MS (NS_PER_SEC / 1000)

enum nic_result : uint8_t {
	NIC_PASSED = 0,
	NIC_FAILED = 1,
	NIC_UNTESTED = 2, /**< the check could not be made, or only in part */
	NIC_WARNING = 3,  /**< no check, but what the DPDK port says of itself */
	NIC_DETAIL = 4,   /**< no check, but a counter for a bug report */
};

/** One result of nic_test_run(). */
struct nic_check {
	const char *name; /**< such as "multicast" */
	enum nic_result result;
	const char *text;
	const char *fix; /**< what to try, or NULL */
};

#define NIC_GROUPS_MAX 2048
/** The test uses so many UDP ports. */
#define NIC_PORT_COUNT 1100

/** The callbacks run on the calling thread. Only `visit` is required. */
struct nic_test_options {
	const char *peer;      /**< numeric address of the other host's interface or port */
	const char *interface; /**< the kernel's name of the NIC, for remedies; or NULL */
	uint32_t port;         /**< first UDP port, from 1024; the same on both hosts */
	uint32_t group_count;  /**< 0 leaves multicast untested */
	int64_t timeout_ns;    /**< for the peer to start, and for a link to go or return */
	/** Texts are valid during the call. */
	void (*visit)(const struct nic_check *check, void *user);
	/** Starts a link flap, or asks the user for one. */
	void (*flap)(void *user);
	/** Runs on both hosts after the checks, unless the peer is lost. `is_first` is true on one of
	 *  them. The DPDK port is still open, and a participant with the same settings shares it. */
	void (*measure)(bool is_first, void *user);
	/** Is asked often; true ends the test. */
	bool (*is_stopped)(void *user);
	void *user;
};

/** Returns the number of failed checks. A transport that does not open is a failed check.
 *  Returns -1 after a complaint if the test cannot begin. */
int nic_test_run(const struct apus_config *config, const struct nic_test_options *options);

#define NT_HEADER_BYTES 44
#define NT_CLIENTS_MAX  17
#define NT_TEXT_BYTES   1024

enum {
	NT_FLAPS = 1,    /* the host starts a link flap */
	NT_VERIFIES = 2, /* it verifies every checksum, and can count the wrong ones */
};

struct nt_status {
	uint32_t step, flags, mtu_bytes;
	uint32_t corrupt_count;      /* datagrams that were delivered with wrong bytes */
	uint32_t bad_checksum_count; /* with sockets, of the whole host */
	uint32_t failed_count;       /* checks */
};

/** One request. A size below the header's means the header alone. */
struct nt_probe {
	uint32_t request_bytes, reply_bytes;
	uint32_t group; /* the reply goes to this group, from 1; 0: to the client */
	uint32_t client_idx;
	uint32_t received_bytes; /* of the reply; 0: none has come */
	uint32_t answered;       /* a bit for each attempt */
};

struct nic_test {
	struct nic_test_options options;
	const struct apus_config *config;
	bool is_ipv6;
	const char *check; /* that is running */
	char fix[NT_TEXT_BYTES], why[512];

	struct apus_nic *nic;
	struct apus_nic_info info;
	/* Client 0 is known to reach the peer. The queue check replaces the others. */
	struct apus_nic_queue *server, *clients[NT_CLIENTS_MAX];
	uint32_t client_count, opened_count;
	uint64_t earlier_bad_checksums;

	struct apus_nic_address peer;
	struct nt_status own, theirs;
	bool is_first, is_stopped, spins;
	bool is_lost; /* the peer has not answered for `patience_ns`; no further check runs */
	int64_t patience_ns, look_due_ns;
	bool watches_carrier, has_lost_carrier, has_carrier;

	struct nt_probe probes[NIC_GROUPS_MAX];
	uint32_t first_id, probe_count;   /* of the exchange under way */
	uint32_t sent_count, reply_count; /* likewise, with repeats */
	uint32_t duplicate_count;         /* likewise; these are not in `reply_count` */
	uint32_t fence, answered_fence;   /* see nt_fence() */
	uint32_t clock_counts[3];         /* replies by enum apus_nic_clock */
	uint32_t payload_bytes;           /* of the largest frame that passes both ways */
	uint32_t working_groups;          /* all, or 0 */
	uint8_t datagram[65507];
};

/* link.c. A failure leaves its reason in `why`. */
int nt_open(struct nic_test *t);
/** Replaces a client by one at the next UDP port and queue pair. It takes `fd`, an unbound socket, unless that is -1. */
int nt_open_client(struct nic_test *t, uint32_t idx, int fd);
void nt_close_queues(struct nic_test *t);
/** Whether the value of a setting begins with `text`. */
bool nt_setting_begins(const struct nic_test *t, const char *name, const char *text);
/** Brings the checksum part of `own` up to date. */
void nt_count_checksums(struct nic_test *t);

/* exchange.c. Calls that return false have set `is_lost`. */
/** A group of the first or the second host. */
struct apus_nic_address nt_group(const struct nic_test *t, bool of_first, uint32_t group);
/** Receives and answers for so long, and at least once. */
void nt_serve(struct nic_test *t, int64_t ns);
/** Waits until the peer answers some client, which becomes client 0. */
bool nt_meet(struct nic_test *t);
/** Waits for the reply to a request of client 0. A slow peer has then seen the earlier requests. */
bool nt_fence(struct nic_test *t);
/** Sends that request without waiting. */
void nt_send_status(struct nic_test *t);
/** Begins the next step, and waits until the peer has. */
bool nt_step(struct nic_test *t);
/** Sends the first `count` probes, and repeats those without a reply. Returns how many got none. */
uint32_t nt_exchange(struct nic_test *t, uint32_t count);

/* checks.c */
/** Sets the remedy of the next result. */
[[gnu::format(printf, 2, 3)]] void nt_fix(struct nic_test *t, const char *format, ...);
[[gnu::format(printf, 3, 4)]] void nt_report(struct nic_test *t, enum nic_result result,
					     const char *format, ...);
/* Each check reports once, unless it loses the peer. */
void nt_check_unicast(struct nic_test *t);
void nt_check_multicast(struct nic_test *t);
void nt_check_mtu(struct nic_test *t);
void nt_check_checksums(struct nic_test *t);
void nt_check_queues(struct nic_test *t);
void nt_check_clock(struct nic_test *t);
void nt_check_flap(struct nic_test *t);

#endif
