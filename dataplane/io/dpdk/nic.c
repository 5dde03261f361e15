/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a port programs into its NIC, and the recovery from a reset, which clears all of that.
 *
 * A virtual function is reset when its physical function is, and ENA resets itself after a fault. The
 * driver tells by RTE_ETH_EVENT_INTR_RESET, in DPDK's interrupt thread, where the port must not be
 * reset. So each PCI port has a thread that sleeps until then.
 */
#include "dataplane/io/dpdk/port.h"

#include "base/thread.h"

#include <apus/core.h>
#include <poll.h>
#include <rte_ethdev.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* Between two attempts to recover: a physical function takes about a second to come back. */
#define RETRY_MS 500
/* Every group that an engine can have: its members, and those of the protocols. */
#define GROUPS_MAX (APUS_DPDK_MEMBERS_MAX + 8)

/* The driver of an untrusted virtual function accepts all-multicast, and the NIC then ignores it. */
void apus_dpdk_nic_set_groups(struct apus_dp_port *port)
{
	uint8_t macs[GROUPS_MAX][6];
	struct rte_ether_addr list[GROUPS_MAX];
	uint32_t count;

	if (!port->device.is_pci)
		return;
	count = apus_ip_group_macs(port->pair[0].ip, macs, GROUPS_MAX);
	memcpy(list, macs, count * sizeof(macs[0]));
	/* A driver without such a list honours all-multicast. */
	(void)rte_eth_dev_set_mc_addr_list(port->device.id, list, count);
}

/* Has the device deliver to the queue's home pair. Where it refuses, the pair that receives a
 * datagram hands it over. */
void apus_dpdk_nic_add_rules(struct apus_dpdk_queue *q)
{
	const struct apus_dp_port *port = q->port;
	struct apus_dpdk_port_counters *counters = &q->home->counters;

	for (int i = 0; i < 2 && port->device.queue_count > 1; i++) {
		if (port->own[i].family == 0)
			continue;
		q->flow[i] =
			apus_dpdk_flow_create(&port->device, port->settings.vlan,
					      port->own[i].family, q->q.unicast_port, q->home->idx);
		apus_counter_add(q->flow[i] ? &counters->flow_rules : &counters->flow_refused, 1);
	}
}

void apus_dpdk_nic_remove_rules(struct apus_dpdk_queue *q)
{
	for (int i = 0; i < 2; i++) {
		apus_dpdk_flow_destroy(&q->port->device, q->flow[i]);
		q->flow[i] = NULL;
	}
}

static void for_each_queue(struct apus_dp_port *port, void (*action)(struct apus_dpdk_queue *))
{
	for (uint32_t i = 0; i < port->queue_count; i++)
		if (port->queue[i])
			action(port->queue[i]);
}

/* No thread polls or sends meanwhile, because this one holds every claim. */
static bool recover(struct apus_dp_port *port)
{
	char why[sizeof(port->nic.failure)] = "";
	int rc;

	apus_dpdk_port_take(port);
	for_each_queue(port, apus_dpdk_nic_remove_rules);
	rc = apus_dpdk_device_reset(&port->device, why, sizeof(why));
	if (rc == 0) {
		apus_dpdk_nic_set_groups(port);
		for_each_queue(port, apus_dpdk_nic_add_rules);
		apus_counter_add(&port->pair[0].counters.resets, 1);
	}
	apus_dpdk_port_give(port);
	pthread_mutex_lock(&port->nic.lock);
	memcpy(port->nic.failure, why, sizeof(why));
	pthread_mutex_unlock(&port->nic.lock);
	return rc == 0;
}

static void *await_resets(void *argument)
{
	struct apus_dp_port *port = argument;
	struct pollfd event = {.fd = port->nic.event_fd, .events = POLLIN};
	bool is_well = true;
	eventfd_t count;

	for (;;) {
		poll(&event, 1, is_well ? -1 : RETRY_MS);
		eventfd_read(event.fd, &count);
		/* Seq_cst, pairs with the store in apus_dpdk_nic_unwatch(). */
		if (atomic_load(&port->nic.stop))
			return NULL;
		is_well = recover(port);
	}
}

static int on_reset(uint16_t id, enum rte_eth_event_type event, void *argument, void *unused)
{
	const struct apus_dp_port *port = argument;

	(void)id, (void)event, (void)unused;
	return eventfd_write(port->nic.event_fd, 1);
}

int apus_dpdk_nic_watch(struct apus_dp_port *port, char *why, size_t why_bytes)
{
	struct apus_dpdk_nic *nic = &port->nic;

	if (!port->device.is_pci)
		return 0;
	pthread_mutex_init(&nic->lock, NULL);
	nic->event_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (nic->event_fd < 0 || apus_thread_start("apus-nic", APUS_ANY_CORE, 0, await_resets, port,
						   &nic->thread) != 0) {
		if (nic->event_fd >= 0)
			close(nic->event_fd);
		snprintf(why, why_bytes, "%s: no thread or descriptor is left to watch the NIC",
			 port->device.name);
		return APUS_EIO;
	}
	rte_eth_dev_callback_register(port->device.id, RTE_ETH_EVENT_INTR_RESET, on_reset, port);
	return 0;
}

void apus_dpdk_nic_unwatch(struct apus_dp_port *port)
{
	if (!port->device.is_pci)
		return;
	while (rte_eth_dev_callback_unregister(port->device.id, RTE_ETH_EVENT_INTR_RESET, on_reset,
					       port) == -EAGAIN)
		usleep(100); /* the callback is running */
	/* Seq_cst, pairs with the load in await_resets(). */
	atomic_store(&port->nic.stop, true);
	eventfd_write(port->nic.event_fd, 1);
	pthread_join(port->nic.thread, NULL);
	close(port->nic.event_fd);
	pthread_mutex_destroy(&port->nic.lock);
}

bool apus_dpdk_nic_warning(struct apus_dp_port *port, char *text_out, size_t text_bytes)
{
	bool has_failed;

	if (!port->device.is_pci)
		return false;
	pthread_mutex_lock(&port->nic.lock);
	has_failed = port->nic.failure[0] != '\0';
	if (has_failed)
		snprintf(text_out, text_bytes, "the NIC was reset and is not back yet: %s",
			 port->nic.failure);
	pthread_mutex_unlock(&port->nic.lock);
	return has_failed;
}
