/* SPDX-License-Identifier: Apache-2.0 */
/* The counters and warnings of a port. */
#include "dataplane/io/dpdk/port.h"

#include "dataplane/io/dpdk/log.h"
#include "dataplane/io/dpdk/memif.h"

#include <rte_lcore.h>
#include <stdio.h>

/* --- counters ------------------------------------------------------------------------------------- */

#define PORT(field)                                                             \
	{                                                                       \
		"port." #field, offsetof(struct apus_dpdk_port_counters, field) \
	}

static const struct {
	const char *name;
	size_t offset;
} port_counters[] = {
	PORT(rx_frames),   PORT(rx_bytes),     PORT(rx_segmented),    PORT(rx_overflow),
	PORT(rx_no_queue), PORT(tx_frames),    PORT(tx_bytes),        PORT(tx_full),
	PORT(tx_refused),  PORT(tx_no_buffer), PORT(local),           PORT(wakes),
	PORT(resets),      PORT(polls),        PORT(rx_other_pair),   PORT(notices_lost),
	PORT(flow_rules),  PORT(flow_refused), PORT(tx_attached),     PORT(tx_offloaded),
	PORT(map_refused), PORT(captured),     PORT(capture_dropped),
};

/* The engine's names with "ip." in front. */
static char ip_names[APUS_IP_COUNT_MAX][40];

__attribute__((constructor)) static void make_names(void)
{
	for (uint32_t i = 0; i < APUS_IP_COUNT_MAX; i++)
		snprintf(ip_names[i], sizeof(ip_names[i]), "ip.%s",
			 apus_ip_count_name((enum apus_ip_count)i));
}

static uint64_t sum_of_pairs(const struct apus_dp_port *port, size_t offset)
{
	uint64_t sum = 0;

	for (uint32_t i = 0; i < port->device.queue_count; i++)
		sum += apus_counter_get(
			(const void *)((const char *)&port->pair[i].counters + offset));
	return sum;
}

static uint64_t sum_of_engines(const struct apus_dp_port *port, enum apus_ip_count counter)
{
	uint64_t sum = 0;

	for (uint32_t i = 0; i < port->device.queue_count; i++)
		for (uint32_t link = 0; link < port->settings.link_count; link++)
			sum += apus_ip_count_get(port->pair[i].engines[link], counter);
	return sum;
}

#define DEVICE_COUNTERS 3

/* Asking the driver may take a round trip to the firmware, so the first counter reads all three. */
static void device_stat(struct apus_dp_port *port, uint32_t idx, struct apus_dp_port_stat *stat_out)
{
	pthread_mutex_lock(&port->nic.lock);
	if (idx == 0) {
		stat_out->name = "port.rx_missed";
		stat_out->value = apus_dpdk_device_missed(&port->device);
	} else if (idx == 1) {
		stat_out->name = "port.rx_errors";
		stat_out->value = port->device.rx_errors.sum;
	} else {
		stat_out->name = "port.tx_errors";
		stat_out->value = port->device.tx_errors.sum;
	}
	pthread_mutex_unlock(&port->nic.lock);
}

bool apus_dpdk_port_stat(struct apus_dp_port *port, uint32_t idx,
			 struct apus_dp_port_stat *stat_out)
{
	const uint32_t own = APUS_ARRAY_LENGTH(port_counters) + DEVICE_COUNTERS;

	if (idx >= own - DEVICE_COUNTERS && idx < own) {
		device_stat(port, idx - (own - DEVICE_COUNTERS), stat_out);
		return true;
	}
	if (idx < own) {
		stat_out->name = port_counters[idx].name;
		stat_out->value = sum_of_pairs(port, port_counters[idx].offset);
		return true;
	}
	if (idx - own >= APUS_IP_COUNT_MAX)
		return false;
	stat_out->name = ip_names[idx - own];
	stat_out->value = sum_of_engines(port, (enum apus_ip_count)(idx - own));
	return true;
}

bool apus_dpdk_port_queue_frames(struct apus_dp_port *port, uint32_t idx, uint64_t *count_out)
{
	const struct apus_dpdk_device *d = &port->device;
	bool exists;

	pthread_mutex_lock(&port->nic.lock);
	exists = idx < (d->sockets[0] ? d->host.queue_count : d->queue_count);
	if (exists && d->sockets[0])
		*count_out = apus_dpdk_xsk_received(d->sockets[idx % d->queue_count],
						    idx / d->queue_count);
	else if (exists)
		*count_out = apus_counter_get(&port->pair[idx].counters.rx_frames);
	pthread_mutex_unlock(&port->nic.lock);
	return exists;
}

/* --- warnings ------------------------------------------------------------------------------------- */

/* What counters say of settings that do not fit the link, or NULL. Nothing matches then. */
static const char *misfit(struct apus_dp_port *port)
{
	const uint64_t heard =
		sum_of_engines(port, APUS_IP_RX_ARP) + sum_of_engines(port, APUS_IP_RX_ND);

	if (!port->settings.accept_partial_checksums &&
	    sum_of_engines(port, APUS_IP_DROP_UDP_CHECKSUM) > sum_of_engines(port, APUS_IP_RX_UDP))
		return "most datagrams have a wrong UDP checksum; "
		       "on a veth set dpdk.partial_checksums = accept";
	/* With the interface's address, what its kernel sends looks the same. */
	if (port->settings.has_mac && sum_of_engines(port, APUS_IP_DROP_OWN) > 0 &&
	    sum_of_engines(port, APUS_IP_RX_UDP) == 0)
		return "nobody is heard but under our own address; has a peer the same dpdk.mac?";
	if (sum_of_engines(port, APUS_IP_NEIGHBOUR_FAILED) > 0 && heard == 0)
		return "no neighbour has ever answered; are the port's address and dpdk.gateway right?";
	if (sum_of_engines(port, APUS_IP_TX_NO_ROUTE) > 0)
		return "a peer is outside the network of the port's address, and there is no gateway";
	return NULL;
}

static bool cuts_host_off(const struct apus_dpdk_device *d, char *text_out, size_t text_bytes)
{
	char addresses[96];

	if (!d->takes_all)
		return false;
	apus_dpdk_host_addresses(&d->host, addresses, sizeof(addresses));
	snprintf(text_out, text_bytes,
		 "the port takes all traffic of %s from the kernel%s%s, because %s",
		 d->is_pci ? d->name : d->host.interface, *addresses ? " and cuts off" : "",
		 addresses, d->unfiltered);
	return true;
}

static bool hides_tags(const struct apus_dpdk_device *d, char *text_out, size_t text_bytes)
{
	if (d->hides_tags)
		snprintf(
			text_out, text_bytes,
			"%s hides VLAN tags from AF_XDP, so the port takes no multicast and no VLAN; "
			"ethtool -K %s rxvlan off, and on a veth txvlan off at the other end",
			d->host.interface, d->host.interface);
	return d->hides_tags;
}

/* Most NICs drop a frame above their MTU themselves, and count it among their receive errors. */
static bool drops_long_frames(struct apus_dp_port *port, char *text_out, size_t text_bytes)
{
	struct apus_dpdk_device *d = &port->device;
	const char *remedy = d->mtu_bytes < APUS_DPDK_MTU_MAX_BYTES
				     ? "set dpdk.mtu to the network's MTU"
				     : "lower the peers' MTU";

	if (sum_of_engines(port, APUS_IP_DROP_OVERSIZE) > 0 ||
	    sum_of_pairs(port, offsetof(struct apus_dpdk_port_counters, rx_segmented)) > 0) {
		snprintf(text_out, text_bytes, "%s drops frames that exceed its MTU of %u; %s%s",
			 d->name, d->mtu_bytes, remedy,
			 d->is_pci ? "" : ", or on a veth set gso_max_segs 1 at the sending end");
		return true;
	}
	if (!d->is_pci)
		return false;
	if (d->rx_errors.sum == 0)
		apus_dpdk_device_missed(d);
	if (d->rx_errors.sum > 0)
		snprintf(text_out, text_bytes,
			 "%s has receive errors; if frames exceed its MTU of %u, %s; "
			 "the nic.* counters of apus stats name the cause",
			 d->name, d->mtu_bytes, remedy);
	return d->rx_errors.sum > 0;
}

void apus_dpdk_port_log_long_frames(struct apus_dp_port *port)
{
	char text[256];

	if (port->nic.has_logged_mtu || !drops_long_frames(port, text, sizeof(text)))
		return;
	port->nic.has_logged_mtu = true;
	apus_dpdk_log_warning(text);
}

static bool find_warning(struct apus_dp_port *port, char *text_out, size_t text_bytes)
{
	uint64_t conflicts = sum_of_engines(port, APUS_IP_ADDRESS_CONFLICT);
	const char *advice = misfit(port);

	if (port->nic.failure[0]) {
		snprintf(text_out, text_bytes, "%s", port->nic.failure);
		return true;
	}
	if (cuts_host_off(&port->device, text_out, text_bytes) ||
	    hides_tags(&port->device, text_out, text_bytes) ||
	    apus_dpdk_host_warning(&port->device.host, text_out, text_bytes) ||
	    apus_dpdk_memif_warning(port, text_out, text_bytes))
		return true;
	if (port->device.is_pci && !apus_dpdk_device_is_up(&port->device)) {
		snprintf(text_out, text_bytes, "%s has no link", port->device.name);
		return true;
	}
	if (conflicts > 0) {
		snprintf(text_out, text_bytes, "somebody else on this link claims our address");
		return true;
	}
	if (apus_dpdk_wanted_warning(&port->nic.wanted, &port->device, text_out, text_bytes))
		return true;
	if (port->device.vlan_error) {
		snprintf(
			text_out, text_bytes,
			"dpdk.vlan: the filter of %s refuses VLAN %u (%s), so its frames may not arrive; "
			"allow that VLAN on the host",
			port->device.name, port->device.refused_vlan,
			strerror(-port->device.vlan_error));
		return true;
	}
	if (!advice && port->device.quirks.needs_timers && port->device.timer_lcore == LCORE_ID_ANY)
		advice =
			"DPDK has no lcore id for the NIC's watchdog; call rte_timer_manage() on the first lcore";
	if (advice) {
		snprintf(text_out, text_bytes, "%s", advice);
		return true;
	}
	if (drops_long_frames(port, text_out, text_bytes))
		return true;
	if (apus_counter_get(&port->pair[0].counters.map_refused) == 0)
		return false;
	snprintf(text_out, text_bytes,
		 "%s: a writer's memory could not be mapped (ulimit -l?); its samples are copied",
		 port->device.name);
	return true;
}

bool apus_dpdk_port_warning(struct apus_dp_port *port, char *text_out, size_t text_bytes)
{
	bool has_warning;

	pthread_mutex_lock(&port->nic.lock);
	has_warning = find_warning(port, text_out, text_bytes);
	pthread_mutex_unlock(&port->nic.lock);
	return has_warning;
}

bool apus_dpdk_port_lacks_zero_copy(struct apus_dp_port *port)
{
	const struct apus_dpdk_device *d = &port->device;
	bool lacks = false;

	pthread_mutex_lock(&port->nic.lock);
	for (uint32_t i = 0; d->has_own_sockets && i < d->queue_count; i++)
		lacks |= d->sockets[i] && apus_dpdk_xsk_lacks_zero_copy(d->sockets[i]);
	pthread_mutex_unlock(&port->nic.lock);
	return lacks;
}
