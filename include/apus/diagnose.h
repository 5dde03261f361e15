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

/* Plain datagrams on the configured transport, so that no repair or fallback hides a fault of the network.
 * One thread at a time may use a NIC and its queues. Of two DPDK ports, the first is used. */
struct apus_nic;
struct apus_nic_queue;
struct apus_stat;

/** Its family is that of the setting transport.ipv6. */
struct apus_nic_address {
	uint8_t ip[16]; /**< IPv4 has the last four bytes, and zeros before them */
	uint16_t port;
};

/** What apus_nic_open() has found. */
struct apus_nic_info {
	bool uses_sockets;     /**< if neither this nor `driver` is set, the I/O daemon is used */
	const char *driver;    /**< the DPDK plug-in's name, or NULL */
	const char *interface; /**< valid until apus_nic_close() */
	struct apus_nic_address address;
	bool is_loopback;
	uint32_t mtu_bytes;
	uint32_t
		queue_count; /**< as asked for, or more, so that all queue pairs of a port get used */
};

/** Who has taken a datagram's reception time. */
enum apus_nic_clock { APUS_NIC_CLOCK_THREAD, APUS_NIC_CLOCK_KERNEL, APUS_NIC_CLOCK_NIC };

/** A received datagram, valid during the callback. */
struct apus_nic_datagram {
	const uint8_t *bytes;
	uint32_t length;
	struct apus_nic_address from;
	enum apus_nic_clock clock;
};

/**
 * Opens the DPDK port, or finds the interface whose address is nearest to `peer`. A participant with the same
 * settings shares the port. `config` must outlive the NIC.
 * Returns 0, or an error of apus_participant_create() with its reason in `why`.
 */
APUS_API int apus_nic_open(const struct apus_config *config, const struct apus_nic_address *peer,
			   uint32_t queue_count, struct apus_nic_info *info_out,
			   struct apus_nic **nic_out, char *why, size_t why_bytes);
/** All its queues must be closed. NULL is allowed. */
APUS_API void apus_nic_close(struct apus_nic *nic);
/** Whether the link is up now. */
APUS_API bool apus_nic_has_carrier(struct apus_nic *nic);
/** Visits the counters of a DPDK port, and those of its device if `with_device`. */
APUS_API void apus_nic_visit_stats(struct apus_nic *nic, bool with_device,
				   void (*visit)(const struct apus_stat *, void *), void *user);
/** Counts the frames that a receive queue of a DPDK port has delivered. False: there is no such queue. */
APUS_API bool apus_nic_received_frames(struct apus_nic *nic, uint32_t idx, uint64_t *count_out);
/** Writes the present warning of a DPDK port. False: there is none. */
APUS_API bool apus_nic_warning(struct apus_nic *nic, char *text_out, size_t text_bytes);

/** Opens a queue at a UDP port, on a queue pair of a DPDK port. With sockets, a successful call takes over `fd`,
 *  which is bound to that port, unless it is -1. Returns as apus_nic_open(), or APUS_EADDRINUSE. */
APUS_API int apus_nic_queue_open(struct apus_nic *nic, uint16_t port, uint32_t pair_idx, int fd,
				 struct apus_nic_queue **queue_out, char *why, size_t why_bytes);
/** NULL is allowed. */
APUS_API void apus_nic_queue_close(struct apus_nic_queue *queue);
/** Returns 0, or the error of the transport. */
APUS_API int apus_nic_join(const struct apus_nic *nic, struct apus_nic_queue *queue,
			   const struct apus_nic_address *group);
/** Sends a datagram, or drops it if the transport has no room. */
APUS_API void apus_nic_send(const struct apus_nic *nic, struct apus_nic_queue *queue,
			    const struct apus_nic_address *to, const void *bytes, size_t length,
			    bool dont_fragment);
/** Visits a burst of the datagrams that have arrived, and returns their number. `visit` may send. */
APUS_API int apus_nic_receive(struct apus_nic_queue *queue,
			      void (*visit)(struct apus_nic_queue *,
					    const struct apus_nic_datagram *, void *),
			      void *user);

#ifdef __cplusplus
}
#endif

#endif
