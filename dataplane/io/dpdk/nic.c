/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a port programs into its NIC, and the recovery from a reset or a removal, which clear all that.
 *
 * A virtual function is reset when its physical function is, and ENA resets itself after a fault. The
 * driver tells by RTE_ETH_EVENT_INTR_RESET, in DPDK's interrupt thread, where the port must not be
 * reset. So each port has a thread. It also checks whether the device is still there, and
 * reads the socket of kernel/listener.h.
 */
#include "dataplane/io/dpdk/port.h"

#include "base/thread.h"
#include "dataplane/io/dpdk/memif.h"

#include <apus/core.h>
#include <poll.h>
#include <rte_ethdev.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* Between two checks, and two attempts to recover: a physical function takes about a second to come back. */
#define RETRY_MS 500
/* A NIC's list is short. Further groups arrive because the port asks for all multicast. */
#define GROUPS_MAX 256

/* The driver of an untrusted virtual function accepts all-multicast, and the NIC then ignores it. */
void apus_dpdk_nic_set_groups(struct apus_dp_port *port)
{
	uint8_t macs[GROUPS_MAX][6];
	struct rte_ether_addr list[GROUPS_MAX];
	uint32_t count;

	if (!port->device.is_pci || port->pair[0].is_deaf)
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

	for (int i = 0; i < 2 && port->device.queue_count > 1 && !q->home->is_deaf; i++) {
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

void apus_dpdk_nic_program(struct apus_dp_port *port)
{
	const struct apus_dpdk_filter *filter = &port->device.filter;

	for (int i = 0; i < 2; i++) {
		const struct apus_dp_addr own = apus_dpdk_addr(&port->own[i]);

		if (own.family != 0)
			apus_dpdk_filter_change(filter, &own, 1);
	}
	for (uint32_t i = 0; i < port->members.count; i++)
		apus_dpdk_filter_change(filter, &port->members.at[i].group, 1);
	apus_dpdk_nic_set_groups(port);
	for_each_queue(port, apus_dpdk_nic_add_rules);
}

static int on_reset(uint16_t id, enum rte_eth_event_type event, void *argument, void *unused)
{
	const struct apus_dp_port *port = argument;

	(void)id, (void)event, (void)unused;
	return eventfd_write(port->nic.event_fd, 1);
}

static void subscribe(struct apus_dp_port *port)
{
	if (port->device.is_pci && port->device.is_plugged)
		rte_eth_dev_callback_register(port->device.id, RTE_ETH_EVENT_INTR_RESET, on_reset,
					      port);
}

static void unsubscribe(struct apus_dp_port *port)
{
	while (port->device.is_pci && port->device.is_plugged &&
	       rte_eth_dev_callback_unregister(port->device.id, RTE_ETH_EVENT_INTR_RESET, on_reset,
					       port) == -EAGAIN)
		usleep(100); /* the callback is running */
}

/* Under all claims. Afterwards, only queues and the driver hold buffers. */
static void go_deaf(struct apus_dp_port *port)
{
	for_each_queue(port, apus_dpdk_nic_remove_rules);
	for (uint32_t i = 0; i < port->device.queue_count; i++) {
		struct apus_dpdk_pair *pair = &port->pair[i];

		apus_counter_add(&pair->counters.tx_refused, pair->tx_count);
		rte_pktmbuf_free_bulk(pair->tx, pair->tx_count);
		rte_pktmbuf_free(pair->spare);
		rte_pktmbuf_free(pair->kept);
		pair->spare = pair->kept = NULL;
		pair->tx_count = 0;
		pair->is_full = false;
		pair->is_deaf = true;
	}
}

/* Under all claims. Switches and neighbours may have forgotten the port. */
static void resume(struct apus_dp_port *port)
{
	for (uint32_t i = 0; i < port->device.queue_count; i++) {
		struct apus_dpdk_pair *pair = &port->pair[i];

		pair->device_id = port->device.id;
		pair->is_deaf = false;
		apus_ip_reconnect(pair->ip, port->device.mac, pair->now);
	}
}

static int replug(struct apus_dp_port *port, char *why, size_t why_bytes)
{
	struct apus_dpdk_device *d = &port->device;
	int rc;

	unsubscribe(port);
	d->missed = apus_dpdk_device_missed(d);
	apus_dpdk_device_unplug(d);
	rc = apus_dpdk_device_replug(&port->settings, d, why, why_bytes);
	subscribe(port);
	return rc;
}

static void recover(struct apus_dp_port *port, bool is_removed)
{
	struct apus_dpdk_nic *nic = &port->nic;
	char why[160] = "";
	int rc;

	apus_dpdk_port_take(port);
	go_deaf(port);
	rc = is_removed ? replug(port, why, sizeof(why))
			: apus_dpdk_device_reset(&port->device, why, sizeof(why));
	if (rc == 0) {
		resume(port);
		apus_dpdk_nic_program(port);
		apus_counter_add(&port->pair[0].counters.resets, 1);
		nic->failure[0] = '\0';
		nic->needs_reset = nic->was_up = false;
	} else {
		snprintf(nic->failure, sizeof(nic->failure), "the NIC %s and is not back yet: %s",
			 is_removed ? "is gone" : "was reset", why);
	}
	apus_dpdk_port_give(port);
}

static bool has_link(const struct apus_dpdk_device *d)
{
	return *d->host.interface ? apus_dpdk_host_is_running(&d->host) : apus_dpdk_device_is_up(d);
}

bool apus_dpdk_nic_has_carrier(struct apus_dp_port *port)
{
	struct apus_dpdk_nic *nic = &port->nic;

	/* Relaxed, both: the flag publishes nothing. */
	if (pthread_mutex_trylock(&nic->lock) == 0) {
		atomic_store_explicit(&nic->lacked_carrier,
				      *nic->failure || !has_link(&port->device),
				      memory_order_relaxed);
		pthread_mutex_unlock(&nic->lock);
	}
	return !atomic_load_explicit(&nic->lacked_carrier, memory_order_relaxed);
}

static void follow_link(struct apus_dp_port *port)
{
	struct apus_dpdk_device *d = &port->device;
	const bool is_up = has_link(d);
	const bool is_back = is_up && !port->nic.was_up;

	port->nic.was_up = is_up;
	if (d->is_memif) {
		if (is_back || !apus_dpdk_fds_are_open(&d->fds))
			apus_dpdk_memif_list_fds(&port->settings, &d->fds);
	} else if (is_back) {
		apus_dpdk_port_take(port);
		resume(port);
		apus_dpdk_port_give(port);
	}
}

static void check_device(struct apus_dp_port *port)
{
	const struct apus_dpdk_device *d = &port->device;
	bool is_removed;

	/* The thread that closes the port holds this lock while it waits for us. */
	if (pthread_mutex_trylock(&apus_dpdk_list_lock) != 0)
		return;
	pthread_mutex_lock(&port->nic.lock);
	is_removed = !d->is_plugged || apus_dpdk_host_was_removed(&d->host) ||
		     (d->is_pci && rte_eth_dev_is_removed(d->id));
	if (is_removed || port->nic.needs_reset)
		recover(port, is_removed);
	else
		follow_link(port);
	pthread_mutex_unlock(&port->nic.lock);
	pthread_mutex_unlock(&apus_dpdk_list_lock);
}

/* If the ring is full, frames wait in the socket. */
static void copy_frame(struct apus_dpdk_nic *nic, int fd)
{
	uint32_t place;
	ssize_t length;

	if (!apus_dpdk_ring_reserve(&nic->ring, &place)) {
		usleep(1000);
		return;
	}
	length = recv(fd, nic->copies[place].bytes, sizeof(nic->copies[place].bytes), 0);
	if (length <= 0)
		return;
	nic->copies[place].length = (uint32_t)length;
	apus_dpdk_ring_push_quietly(&nic->ring);
}

static void *watch_device(void *argument)
{
	struct apus_dp_port *port = argument;
	struct apus_dpdk_nic *nic = &port->nic;
	int64_t due_ns = 0;

	for (;;) {
		struct pollfd events[] = {{nic->event_fd, POLLIN},
					  {port->device.listener_fd, POLLIN}};
		eventfd_t count;

		poll(events, APUS_ARRAY_LENGTH(events), RETRY_MS);
		/* Seq_cst, pairs with the store in apus_dpdk_nic_unwatch(). */
		if (atomic_load(&nic->stop))
			return NULL;
		if (events[1].revents)
			copy_frame(nic, events[1].fd);
		if (events[0].revents && eventfd_read(nic->event_fd, &count) == 0)
			nic->needs_reset = true;
		else if (apus_mono_now().ns < due_ns)
			continue;
		check_device(port);
		due_ns = apus_mono_now().ns + RETRY_MS * APUS_NS_PER_MS;
	}
}

int apus_dpdk_nic_watch(struct apus_dp_port *port, char *why, size_t why_bytes)
{
	struct apus_dpdk_nic *nic = &port->nic;

	nic->was_up = has_link(&port->device);
	apus_dpdk_ring_init(&nic->ring, APUS_ARRAY_LENGTH(nic->copies));
	pthread_mutex_init(&nic->lock, NULL);
	nic->event_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (nic->event_fd < 0 || apus_thread_start("apus-nic", APUS_ANY_CORE, 0, watch_device, port,
						   &nic->thread) != 0) {
		if (nic->event_fd >= 0)
			close(nic->event_fd);
		snprintf(why, why_bytes, "%s: no thread or descriptor is left to watch the NIC",
			 port->device.name);
		return APUS_EIO;
	}
	subscribe(port);
	return 0;
}

void apus_dpdk_nic_unwatch(struct apus_dp_port *port)
{
	unsubscribe(port);
	/* Seq_cst, pairs with the load in watch_device(). */
	atomic_store(&port->nic.stop, true);
	eventfd_write(port->nic.event_fd, 1);
	pthread_join(port->nic.thread, NULL);
	close(port->nic.event_fd);
	pthread_mutex_destroy(&port->nic.lock);
}
