/* SPDX-License-Identifier: Apache-2.0 */
/* A participant's view of its network, with a remedy for each problem. `apus doctor` prints it. */
#ifndef APUS_DIAGNOSE_H
#define APUS_DIAGNOSE_H

#include <apus/core.h>

#include <stdbool.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

struct apus_config;
struct apus_participant;

/** One observation. The library owns it, and may add members at its end. */
struct apus_finding {
	const char *area;    /**< "interface", "socket", "worker", "multicast", "peer" or "shm" */
	const char *subject; /**< such as the name of an interface */
	const char *text;    /**< for people; may contain what a remote participant announced */
	const char *fix;     /**< NULL if this is no problem; else the command that fixes it */
};

/**
 * Announces the participant, listens to the discovery group for `listen_ns`, and then calls `visit`
 * for each finding, area by area. Texts are valid during the call. `visit` runs under the
 * participant's lock and must not call Apus.
 *
 * Any thread. Blocks for `listen_ns`; allocates. Returns the number of problems, APUS_EINVAL (no
 * `visit`, or `listen_ns` negative or infinite), or APUS_ECLOSED in a forked child.
 */
APUS_API int apus_participant_diagnose(struct apus_participant *participant, int64_t listen_ns,
				       void (*visit)(const struct apus_finding *, void *),
				       void *user);

/* ---- internal: for `apus nictest` ---- */

enum apus_nic_result {
	APUS_NIC_PASSED = 0,
	APUS_NIC_FAILED = 1,
	APUS_NIC_UNTESTED = 2, /**< the check could not be made, or only in part */
	APUS_NIC_WARNING = 3,  /**< no check, but what the DPDK port says of itself */
	APUS_NIC_DETAIL = 4,   /**< no check, but a counter for a bug report */
};

/** One result of apus_nic_test(). The library owns it, and may add members at its end. */
struct apus_nic_check {
	const char *name; /**< such as "multicast" */
	int result;       /**< enum apus_nic_result */
	const char *text;
	const char *fix; /**< what to try, or NULL */
};

#define APUS_NIC_GROUPS_MAX 2048
/** The test uses so many UDP ports. */
#define APUS_NIC_PORT_COUNT 1100

/** The callbacks run on the calling thread. Only `visit` is required. */
struct apus_nic_test_options {
	size_t size;           /**< sizeof(struct apus_nic_test_options) */
	const char *peer;      /**< numeric address of the other host's interface or port */
	const char *interface; /**< the kernel's name of the NIC, for remedies; or NULL */
	uint32_t port;         /**< first UDP port, from 1024; the same on both hosts */
	uint32_t group_count;  /**< 0 leaves multicast untested */
	int64_t timeout_ns; /**< for the peer to start, and for a link to go or return; up to a day */
	/** Texts are valid during the call. */
	void (*visit)(const struct apus_nic_check *check, void *user);
	/** Starts a link flap, or asks the user for one. The library itself never changes a link. */
	void (*flap)(void *user);
	/** Runs on both hosts after the checks, unless the peer is lost. `is_first` is true on one of
	 *  them. The DPDK port is still open, and a participant with the same settings shares it. */
	void (*measure)(bool is_first, void *user);
	/** Is asked often; true ends the test. */
	bool (*is_stopped)(void *user);
	void *user;
};

/**
 * Tests the configured transport against a host that makes the same call; `apus nictest` is built on
 * it. The test uses plain datagrams, so that no repair or fallback hides a fault. It answers only the
 * peer. Of two DPDK ports, it uses the first.
 *
 * Any thread. Blocks; allocates. Returns the number of failed checks, APUS_EINVAL or APUS_ENOMEM. A
 * transport that does not open is a failed check.
 */
APUS_API int apus_nic_test(const struct apus_config *config,
			   const struct apus_nic_test_options *options);

#ifdef __cplusplus
}
#endif

#endif
