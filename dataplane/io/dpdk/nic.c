/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a port programs into its NIC, and the recovery from a reset or a removal, which clear all that.
 *
 * A virtual function is reset when its physical function is, and ENA resets itself after a fault. The
 * driver tells by RTE_ETH_EVENT_INTR_RESET, in DPDK's interrupt thread, where the port must not be
 * reset. So each port has a thread. It also checks whether the device is still there, runs the
 * driver's timers, and reads the socket of kernel/listener.h.
 *
 * bnxt and hns3 recover by themselves, and announce the beginning and the result. In between, the
 * port is deaf, and nothing calls the driver.
 */
#include "dataplane/io/dpdk/port.h"

#include "base/shared/cancel.h"
#include "base/thread.h"
#include "dataplane/io/dpdk/kernel/listener.h"
#include "dataplane/io/dpdk/memif.h"

#include <apus/core.h>
#include <poll.h>
#include <rte_ethdev.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* Between two checks, and two attempts to recover: a physical function takes about a second to come back. */
#define RETRY_MS 500
/* Before a check is tried again that found another port being opened or checked. */
#define BUSY_MS 10
/* How long a close waits for a driver that recovers. bnxt gives its firmware 6 s. */
#define RECOVERY_MS 10000

/* Has the device deliver to the queue's home pair. Where it refuses, the pair that receives a
 * datagram hands it over. */
void apus_dpdk_nic_add_rules(struct apus_dpdk_queue *q)
{
	const struct apus_dp_port *port = q->port;
	struct apus_dpdk_port_counters *counters = &q->home->counters;

	for (int i = 0; i < 2 && port->device.queue_count > 1 && !q->home->is_deaf && !q->is_plain;
	     i++) {
		struct apus_dp_addr to = apus_dpdk_addr(&port->own[0][i]);

		if (to.family == 0)
			continue;
		to.port = q->q.unicast_port;
		q->flow[i] = apus_dpdk_flow_steer(&port->device, &to, q->home->idx);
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

int apus_dpdk_nic_program(struct apus_dp_port *port, char *why, size_t why_bytes)
{
	for (uint32_t i = 0; i < 2 * port->settings.link_count; i++) {
		const struct apus_dpdk_target own = {apus_dpdk_addr(&port->own[i / 2][i % 2]),
						     port->device.vlans[i / 2], true};

		if (own.address.family == 0 ||
		    apus_dpdk_wanted_add(&port->nic.wanted, &port->device, own))
			continue;
		snprintf(why, why_bytes,
			 "%s refuses the rule for the port's address; use net_af_packet",
			 port->device.name);
		return APUS_EIO;
	}
	for (uint32_t i = 0; i < port->members.count; i++)
		apus_dpdk_wanted_add(&port->nic.wanted, &port->device,
				     (struct apus_dpdk_target){port->members.at[i].group,
							       port->device.vlans[0]});
	apus_dpdk_plain_program(port);
	for_each_queue(port, apus_dpdk_nic_add_rules);
	return 0;
}

static const enum rte_eth_event_type driver_events[] = {
	RTE_ETH_EVENT_INTR_RESET, RTE_ETH_EVENT_ERR_RECOVERING, RTE_ETH_EVENT_RECOVERY_SUCCESS,
	RTE_ETH_EVENT_RECOVERY_FAILED};

static int on_event(uint16_t, enum rte_eth_event_type event, void *argument, void *)
{
	struct apus_dp_port *port = argument;

	/* Seq_cst, both: they pair with the exchanges in follow_device() and follow_recovery(). */
	if (event == RTE_ETH_EVENT_INTR_RESET)
		atomic_store(&port->nic.was_reset, true);
	else
		atomic_store(&port->device.recovery, event == RTE_ETH_EVENT_ERR_RECOVERING
							     ? APUS_DPDK_RECOVERY_RUNS
						     : event == RTE_ETH_EVENT_RECOVERY_SUCCESS
							     ? APUS_DPDK_RECOVERY_SUCCEEDED
							     : APUS_DPDK_RECOVERY_FAILED);
	return eventfd_write(port->nic.event_fd, 1);
}

static size_t event_count(const struct apus_dp_port *port)
{
	return port->device.is_pci && port->device.is_plugged ? APUS_ARRAY_LENGTH(driver_events)
							      : 0;
}

static void subscribe(struct apus_dp_port *port)
{
	for (size_t i = 0; i < event_count(port); i++)
		rte_eth_dev_callback_register(port->device.id, driver_events[i], on_event, port);
}

static void unsubscribe(struct apus_dp_port *port)
{
	for (size_t i = 0; i < event_count(port); i++)
		while (rte_eth_dev_callback_unregister(port->device.id, driver_events[i], on_event,
						       port) == -EAGAIN)
			usleep(100); /* the callback is running */
}

/* Under all claims. Afterwards, only queues and the driver hold buffers. */
static void go_deaf(struct apus_dp_port *port)
{
	for_each_queue(port, apus_dpdk_nic_remove_rules);
	apus_dpdk_wanted_clear(&port->nic.wanted, &port->device);
	for (uint32_t i = 0; i < port->device.queue_count; i++) {
		struct apus_dpdk_pair *pair = &port->pair[i];

		apus_counter_add(&pair->counters.tx_refused, pair->tx_count);
		rte_pktmbuf_free_bulk(pair->tx, pair->tx_count);
		rte_pktmbuf_free(pair->spare);
		rte_pktmbuf_free(pair->kept);
		rte_pktmbuf_free(pair->spent);
		pair->spare = pair->kept = pair->spent = NULL;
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
		pair->sockets = port->device.sockets[i];
		pair->is_deaf = false;
		for (uint32_t link = 0; link < pair->link_count; link++)
			apus_ip_reconnect(pair->engines[link], port->device.mac, pair->now);
	}
}

static int replug(struct apus_dp_port *port, char *why, size_t why_bytes)
{
	struct apus_dpdk_device *d = &port->device;
	int rc;

	unsubscribe(port);
	apus_dpdk_device_keep_counts(d);
	apus_dpdk_device_unplug(d);
	rc = apus_dpdk_device_replug(&port->settings, d, why, why_bytes);
	subscribe(port);
	return rc;
}

enum fault { FAULT_RESET, FAULT_REMOVED, FAULT_RECOVERED };

static void recover(struct apus_dp_port *port, enum fault fault)
{
	struct apus_dpdk_nic *nic = &port->nic;
	char why[160] = "";
	int rc = 0;

	apus_dpdk_port_take(port);
	go_deaf(port);
	if (fault == FAULT_REMOVED)
		rc = replug(port, why, sizeof(why));
	else if (fault == FAULT_RESET)
		rc = apus_dpdk_device_reset(&port->device, why, sizeof(why));
	else
		apus_dpdk_device_rejoin(&port->device);
	if (rc == 0) {
		resume(port);
		rc = apus_dpdk_nic_program(port, why, sizeof(why));
	}
	if (rc == 0) {
		apus_counter_add(&port->pair[0].counters.resets, 1);
		nic->failure[0] = '\0';
		nic->needs_reset = nic->was_up = false;
	} else {
		snprintf(nic->failure, sizeof(nic->failure), "the NIC %s and is not back yet: %s",
			 fault == FAULT_REMOVED ? "is gone" : "was reset", why);
	}
	apus_dpdk_port_give(port);
}

/* Returns false if the driver has announced no recovery of its own. */
static bool follow_recovery(struct apus_dp_port *port)
{
	enum apus_dpdk_recovery state = apus_dpdk_device_recovery(&port->device);

	if (state == APUS_DPDK_RECOVERY_NONE)
		return false;
	apus_dpdk_port_take(port);
	go_deaf(port);
	apus_dpdk_port_give(port);
	snprintf(port->nic.failure, sizeof(port->nic.failure),
		 "the driver of %s is recovering from a fault of the NIC", port->device.name);
	/* Seq_cst, pairs with the store in on_event(). It fails if a further recovery has begun. */
	if (state != APUS_DPDK_RECOVERY_RUNS &&
	    atomic_compare_exchange_strong(&port->device.recovery, &state, APUS_DPDK_RECOVERY_NONE))
		recover(port, state == APUS_DPDK_RECOVERY_FAILED ? FAULT_REMOVED : FAULT_RECOVERED);
	return true;
}

static bool has_link(const struct apus_dpdk_device *d)
{
	return apus_dpdk_device_shares_link(d) ? apus_dpdk_host_is_running(&d->host)
					       : apus_dpdk_device_is_up(d);
}

bool apus_dpdk_nic_has_carrier(struct apus_dp_port *port)
{
	APUS_DEFER_CANCEL;
	struct apus_dpdk_nic *nic = &port->nic;

	/* Relaxed, both: the flag publishes nothing. */
	if (pthread_mutex_trylock(&nic->lock) == 0) {
		const bool is_up = !*nic->failure && has_link(&port->device);

		atomic_store_explicit(&nic->lacked_carrier, !is_up, memory_order_relaxed);
		/* Traffic may move here at once, so the port must announce itself at once. */
		if (is_up && !nic->was_up)
			eventfd_write(nic->event_fd, 1);
		nic->was_up &= is_up;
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
	if (is_back || !is_up)
		apus_dpdk_linger_note_speed(port, is_up);
	if (d->is_memif) {
		if (is_back || !apus_dpdk_fds_are_open(&d->fds))
			apus_dpdk_memif_list_fds(&port->settings, &d->fds);
	} else if (is_back) {
		apus_dpdk_port_take(port);
		resume(port);
		apus_dpdk_port_give(port);
	}
}

static bool must_replug(const struct apus_dpdk_device *d)
{
	if (d->has_own_sockets ? !d->sockets[0] || apus_dpdk_host_has_other_queues(&d->host)
			       : !d->is_plugged)
		return true;
	return apus_dpdk_host_was_removed(&d->host) || (d->is_pci && rte_eth_dev_is_removed(d->id));
}

static void follow_device(struct apus_dp_port *port)
{
	const struct apus_dpdk_device *d = &port->device;
	bool is_removed;

	apus_dpdk_timers_run(d->timer_lcore);
	/* Seq_cst, pairs with the store in on_event(). */
	port->nic.needs_reset |= atomic_exchange(&port->nic.was_reset, false);
	is_removed = must_replug(d) || (*port->nic.failure && !port->nic.needs_reset);
	if (d->is_af_xdp && !is_removed)
		apus_dpdk_xdp_check_tags(&port->device);
	if (is_removed || port->nic.needs_reset)
		recover(port, is_removed ? FAULT_REMOVED : FAULT_RESET);
	else
		follow_link(port);
	apus_dpdk_port_log_long_frames(port);
}

/* Returns the milliseconds until the next check. */
static int check_device(struct apus_dp_port *port)
{
	/* The thread that closes the port holds this lock while it waits for us. */
	if (pthread_mutex_trylock(&apus_dpdk_list_lock) != 0)
		return BUSY_MS;
	pthread_mutex_lock(&port->nic.lock);
	if (!follow_recovery(port))
		follow_device(port);
	pthread_mutex_unlock(&port->nic.lock);
	pthread_mutex_unlock(&apus_dpdk_list_lock);
	return RETRY_MS;
}

/* If the ring is full, frames wait in the socket. */
void apus_dpdk_nic_copy_frame(struct apus_dp_port *port)
{
	struct apus_dpdk_nic *nic = &port->nic;
	uint32_t place;
	ssize_t length;

	if (!apus_dpdk_ring_reserve(&nic->ring, &place)) {
		usleep(1000);
		return;
	}
	length = apus_dpdk_listener_receive(port->device.listener_fd, nic->copies[place].bytes,
					    sizeof(nic->copies[place].bytes),
					    &nic->copies[place].vlan);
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
	int pause_ms = RETRY_MS;

	for (;;) {
		struct pollfd events[] = {
			{nic->event_fd, POLLIN},
			{port->device.listener_fd, POLLIN},
			{pause_ms == BUSY_MS ? -1 : port->device.tagged_fd, POLLIN}};
		eventfd_t count;

		poll(events, APUS_ARRAY_LENGTH(events), pause_ms);
		/* Seq_cst, pairs with the store in apus_dpdk_nic_unwatch(). */
		if (atomic_load(&nic->stop))
			return NULL;
		if (events[1].revents)
			apus_dpdk_nic_copy_frame(port);
		if (events[0].revents)
			eventfd_read(nic->event_fd, &count);
		else if (!events[2].revents && apus_mono_now().ns < due_ns)
			continue;
		pause_ms = check_device(port);
		due_ns = apus_mono_now().ns + pause_ms * APUS_NS_PER_MS;
	}
}

int apus_dpdk_nic_watch(struct apus_dp_port *port, char *why, size_t why_bytes)
{
	struct apus_dpdk_nic *nic = &port->nic;

	nic->was_up = has_link(&port->device);
	apus_dpdk_linger_note_speed(port, nic->was_up);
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
	for (int ms = 0; ms < RECOVERY_MS &&
			 apus_dpdk_device_recovery(&port->device) == APUS_DPDK_RECOVERY_RUNS;
	     ms += BUSY_MS)
		usleep(BUSY_MS * 1000);
	unsubscribe(port);
	/* Seq_cst, pairs with the load in watch_device(). */
	atomic_store(&port->nic.stop, true);
	eventfd_write(port->nic.event_fd, 1);
	pthread_join(port->nic.thread, NULL);
	close(port->nic.event_fd);
	pthread_mutex_destroy(&port->nic.lock);
}
