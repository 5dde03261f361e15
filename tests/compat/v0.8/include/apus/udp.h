/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Plain UDP beside DDS: an application's own datagrams on the network of a participant. With `transport = dpdk` they
 * bypass the kernel on the participant's port, and otherwise they use sockets or io_uring.
 *
 * Apus adds no protocol and repairs nothing. DDS Security and the `addresses` settings do not apply.
 *
 * One thread at a time may receive from a port, and any thread may make the other calls. None of the calls waits for
 * the network. Only apus_udp_open() and apus_udp_condition() allocate.
 */
#ifndef APUS_UDP_H
#define APUS_UDP_H

#include <apus/core.h>

#ifdef __cplusplus
extern "C" {
#endif

struct apus_condition;
struct apus_participant;
struct apus_udp;
struct sockaddr;

/** Zero what you do not set. The texts are read during apus_udp_open() only. */
struct apus_udp_options {
	size_t size;         /**< sizeof(struct apus_udp_options) */
	uint32_t port;       /**< the UDP port; 0 is any free one, but a group needs its port */
	uint32_t worker_idx; /**< the worker whose polls and descriptor serve the port */
	/** A multicast group to join on the participant's interfaces, such as "233.215.21.4", or NULL. Several
	 *  programs can join one group. Each sends from a free port, and gets the answers to that port too. */
	const char *group;
	const char *source; /**< the only sender to accept on `group` (IGMPv3, MLDv2), or NULL */
	/** At least so many datagrams of one frame can wait, up to 16,384. With 0, a socket has
	 *  socket.receive_bytes, and a DPDK port has the frames that rx.buffers leaves over. */
	size_t queue_length;
};

/** A received datagram. Its pointers are valid until the next apus_udp_receive() or apus_udp_close() of its port. */
struct apus_datagram {
	const void *bytes;           /**< in the receive buffer, at any alignment */
	size_t length;               /**< may be 0 */
	const struct sockaddr *from; /**< a sockaddr_in or sockaddr_in6 */
	/** Monotonic. The time when Apus fetched the datagram, or as rx.timestamps says. */
	int64_t reception_time_ns;
};

/** Most datagrams that one apus_udp_receive() returns. */
#define APUS_UDP_BURST_MAX 64

/**
 * Opens a UDP port. It ends with apus_udp_close(), or with its participant.
 * Returns 0, APUS_EINVAL (a bad port, worker, group or source), APUS_EADDRINUSE (the port is taken), APUS_ENODEV (an
 * interface has no multicast), APUS_ENOTSUP (the participant uses the I/O daemon, or the library lacks an option),
 * APUS_ELIMIT (queue_length, or too many ports), APUS_EPERM, APUS_ENOMEM or APUS_EIO.
 */
APUS_API int apus_udp_open(struct apus_participant *participant,
			   const struct apus_udp_options *options, struct apus_udp **udp_out);
/** Leaves the group, and frees the port. No other call on the port may be under way. NULL is allowed. */
APUS_API void apus_udp_close(struct apus_udp *udp);

/**
 * Lends up to `max` datagrams, oldest first, and takes the earlier ones back. It polls the network itself.
 * Returns their number. Only 0 means that none is left, so call it until then before you sleep.
 */
APUS_API int apus_udp_receive(struct apus_udp *udp, struct apus_datagram *datagrams_out,
			      uint32_t max);
/**
 * Sends one datagram of up to 65,507 bytes to a host or a group. `to` is a sockaddr_in or sockaddr_in6, of the
 * participant's family. The bytes have been copied when the call returns.
 * Returns 0, APUS_EAGAIN (there is no room at present, and nothing was sent), APUS_EINVAL, or APUS_EIO (the kernel
 * refuses the destination). A DPDK port counts a destination that it cannot reach in port.tx_refused.
 */
APUS_API int apus_udp_send(struct apus_udp *udp, const struct sockaddr *to, const void *bytes,
			   size_t length);

/** The port that datagrams are sent from. */
APUS_API uint16_t apus_udp_port(const struct apus_udp *udp);
/** The datagrams that have found the port's queue full. With sockets it makes a system call. */
APUS_API uint64_t apus_udp_dropped(struct apus_udp *udp);

/** A condition of <apus/waitset.h> that is true while the port has a datagram. Returns 0 or APUS_ENOMEM. */
APUS_API int apus_udp_condition(struct apus_udp *udp, struct apus_condition **condition_out);

#ifdef __cplusplus
}
#endif

#endif
