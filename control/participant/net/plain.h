/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The interfaces of plain UDP ports. They are those of the settings, whatever `addresses` leaves to DDS, and any that a
 * port names. The caller holds the participant's lock, or no other thread knows the participant.
 */
#ifndef APUS_CONTROL_PARTICIPANT_NET_PLAIN_H
#define APUS_CONTROL_PARTICIPANT_NET_PLAIN_H

#include "control/config/dpdk_interfaces.h"
#include "control/participant/core/participant.h"
#include "dataplane/io/bond.h"
#include "dataplane/worker/plain.h"

/** The DPDK ports of a participant: dpdk.port, dpdk.second.port, and then those of dpdk.interfaces. A port's index is
 *  that of its net in each worker. */
struct apus_ctl_devices {
	const struct apus_dp_plugin *library;
	uint32_t count,
		default_count; /* the first one or two serve a port that names no interface */
	struct apus_ctl_device {
		struct apus_dp_port_config config;
		struct apus_dp_port *port; /* NULL: it is not open */
		bool has_dds;
	} at[APUS_DP_PLAIN_NETS_MAX];
	struct apus_dp_subnet subnets[2]; /* of the first two */
	struct apus_ctl_dpdk_interfaces named;
	struct {
		uint8_t device_idx, link;
	} places[APUS_CTL_DPDK_INTERFACES_MAX]; /* of those */
};

/** Where a stream is received: on the same links of one net, or of two in a row. */
struct apus_ctl_plain_place {
	uint32_t first_net, net_count;
	const struct apus_dp_netif *all; /* NULL: `one` */
	uint32_t count;
	struct apus_dp_netif one;
};

static inline struct apus_dp_plain_links
apus_ctl_plain_links(const struct apus_ctl_plain_place *place)
{
	return (struct apus_dp_plain_links){place->all ? place->all : &place->one, place->count,
					    !place->all};
}

/* ---- devices.c ---- */

/** Opens all DPDK ports of the settings, and gives DDS those that `addresses` allows. Errors of
 *  apus_dp_plugin_load() and port_open(). */
int apus_ctl_devices_open(struct apus_participant *p, char *why, size_t why_bytes);
/** Polls those that DDS does not, so that they answer ARP and queries while the application is away. */
void apus_ctl_devices_attend(struct apus_participant *p);

/* ---- plain.c ---- */

/** Finds an interface by the text that an application has given; "" is the default. Returns 0, or APUS_ENODEV with
 *  a sentence in `why`. */
int apus_ctl_plain_find(const struct apus_participant *p, const char *interface, char *why,
			size_t why_bytes, struct apus_ctl_plain_place *place_out);
/** Opens a worker's net of that index. Returns as apus_dp_plain_sockets_open(), or the plug-in's plain_open. */
int apus_ctl_plain_open_net(struct apus_participant *p, uint32_t worker_idx, uint32_t net_idx,
			    char *why, size_t why_bytes, struct apus_dp_plain_net **net_out);
/** Moves the ports' sockets to the kernel's interfaces as they are now. No worker lock is held. */
void apus_ctl_plain_follow(struct apus_participant *p);

#endif
