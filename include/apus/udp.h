/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Plain UDP beside DDS: an application's own datagrams, on the network of a participant or on another. With
 * `transport = dpdk` they bypass the kernel, and otherwise they use sockets.
 *
 * Apus adds no protocol and repairs nothing. DDS Security and the `addresses` settings do not apply.
 *
 * One thread at a time may receive from a port, and any thread may make the other calls. None of the calls waits for
 * the network. Receiving and sending allocate nothing, except that a port with options.group opens its socket for
 * sending at its first apus_udp_send() or apus_udp_port().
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
	size_t size; /**< sizeof(struct apus_udp_options) */
	/** The UDP port for unicast and broadcast, or that of `group`. 0 is any free one, but a group needs its port. */
	uint32_t port;
	uint32_t worker_idx; /**< the worker whose polls and descriptor serve the port */
	/** A first multicast group to join, such as "233.215.21.4", or NULL. Several programs can join one group.
	 *  Each sends from a free port, and gets the answers to that port too. */
	const char *group;
	const char *source; /**< the only sender to accept on `group` (IGMPv3, MLDv2), or NULL */
	/** At least so many datagrams of one frame can wait, up to 16,384. With 0 the port has the bytes of
	 *  socket.receive_bytes, and 4 MiB on DPDK. */
	size_t queue_length;
	/** The name or address of the port's interface, which DDS need not use. With DPDK it is a name in
	 *  dpdk.interfaces, or the device, iface= or address of dpdk.port or dpdk.second.port. NULL stands for all
	 *  that the setting `interfaces` or those two name, and multicast then leaves through the first. */
	const char *interface;
};

/** A multicast group for apus_udp_join(). Zero what you do not set. The texts are read during that call only. */
struct apus_udp_group {
	size_t size;           /**< sizeof(struct apus_udp_group) */
	const char *address;   /**< such as "233.215.21.4" */
	uint32_t port;         /**< its UDP port */
	const char *source;    /**< the only sender to accept, or NULL */
	const char *interface; /**< as in apus_udp_options; NULL: that of the port */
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
/** What apus_datagram_group() returns for unicast and broadcast. */
#define APUS_UDP_NO_GROUP (-1)

/**
 * Opens a UDP port. It ends with apus_udp_close(), or with its participant.
 * Returns 0, APUS_EINVAL (a bad port, worker, group or source), APUS_EADDRINUSE (the port is taken), APUS_ENODEV (an
 * interface is absent or has no multicast), APUS_ENOTSUP (the participant uses the I/O daemon, or the library lacks an
 * option), APUS_ELIMIT (queue_length, or too many groups or open files), APUS_EPERM, APUS_ENOMEM or APUS_EIO.
 */
APUS_API int apus_udp_open(struct apus_participant *participant,
			   const struct apus_udp_options *options, struct apus_udp **udp_out);
/** Leaves the groups, and frees the port. No other call on the port may be under way. NULL is allowed. */
APUS_API void apus_udp_close(struct apus_udp *udp);

/**
 * Joins one more group. Returns its index, which is the lowest that is free; options.group has 0.
 * Fails as apus_udp_open() does, or with APUS_EEXIST if the port has the same group, source and interface already.
 */
APUS_API int apus_udp_join(struct apus_udp *udp, const struct apus_udp_group *group);
/** Leaves a group, and discards its datagrams that have not been received. Returns 0 or APUS_ENOENT. */
APUS_API int apus_udp_leave(struct apus_udp *udp, int group_idx);

/**
 * Lends up to `max` datagrams, and takes the earlier ones back. Those of one group keep their order. It polls the
 * network itself. Returns their number. Only 0 means that none is left, so call it until then before you sleep.
 * Fails with APUS_EINVAL for a port in an event queue (apus_event_queue_add_udp()).
 */
APUS_API int apus_udp_receive(struct apus_udp *udp, struct apus_datagram *datagrams_out,
			      uint32_t max);
/** The index of the group on which a datagram has come, or APUS_UDP_NO_GROUP. Its pointers must still be valid. */
APUS_API int apus_datagram_group(const struct apus_datagram *datagram);
/**
 * Sends one datagram of up to 65,507 bytes to a host, a group or a broadcast address. `to` is a sockaddr_in or
 * sockaddr_in6, of the participant's family. The bytes have been copied when the call returns.
 * Returns 0, APUS_EAGAIN (there is no room at present, and nothing was sent), APUS_EINVAL, APUS_ELIMIT (open files), or
 * APUS_EIO (the kernel refuses the destination). A DPDK port counts a destination that it cannot reach in port.tx_refused.
 */
APUS_API int apus_udp_send(struct apus_udp *udp, const struct sockaddr *to, const void *bytes,
			   size_t length);

/** The port that datagrams are sent from, or 0 if its socket cannot be opened. */
APUS_API uint16_t apus_udp_port(const struct apus_udp *udp);
/** The datagrams that have found the port's queue full. On DPDK it adds the frames that have found the NIC's ring full
 *  since the port was opened, whoever they were for. It makes a system call for each group or NIC. */
APUS_API uint64_t apus_udp_dropped(struct apus_udp *udp);

/** A condition of <apus/waitset.h> that is true while the port has a datagram. Returns 0 or APUS_ENOMEM. */
APUS_API int apus_udp_condition(struct apus_udp *udp, struct apus_condition **condition_out);

#ifdef __cplusplus
}
#endif

#endif
