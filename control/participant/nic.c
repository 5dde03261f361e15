/* SPDX-License-Identifier: Apache-2.0 */
/* The configured transport without a participant, for `apus nictest`; see <apus/diagnose.h>. */
#include "base/error.h"
#include "base/log.h"
#include "control/participant/net/net.h"
#include "dataplane/io/relay/relay.h"

#include <apus/diagnose.h>

#include <stdlib.h>

#define BUFFERS 64

static_assert((int)APUS_NIC_CLOCK_THREAD == APUS_DP_TIMESTAMPS_OFF &&
	      (int)APUS_NIC_CLOCK_KERNEL == APUS_DP_TIMESTAMPS_KERNEL &&
	      (int)APUS_NIC_CLOCK_NIC == APUS_DP_TIMESTAMPS_NIC);

struct apus_nic {
	const struct apus_ctl_config *config;
	const struct apus_dp_plugin *plugin;
	struct apus_dp_port *port; /* NULL: sockets or the I/O daemon */
	struct apus_dp_netif interface;
	struct apus_dp_addr peer;
	bool has_log; /* for DPDK's messages */
};

static struct apus_dp_addr to_addr(const struct apus_nic *nic, const struct apus_nic_address *a)
{
	struct apus_dp_addr addr = {.family = nic->config->ipv6 ? AF_INET6 : AF_INET,
				    .port = a->port};

	memcpy(addr.ip, a->ip, sizeof(addr.ip));
	return addr;
}

static struct apus_nic_address from_addr(struct apus_dp_addr addr)
{
	struct apus_nic_address a = {.port = addr.port};

	memcpy(a.ip, addr.ip, sizeof(a.ip));
	return a;
}

static bool uses_sockets(const struct apus_nic *nic)
{
	return nic->config->transport != APUS_CTL_TRANSPORT_DPDK &&
	       nic->config->transport != APUS_CTL_TRANSPORT_WORKER;
}

static int common_bits(const struct apus_dp_netif *interface, const struct apus_dp_addr *peer)
{
	const struct apus_dp_addr own = apus_dp_netif_addr(interface);
	int bits = 0;

	while (bits < 128 && !((own.ip[bits / 8] ^ peer->ip[bits / 8]) & 0x80 >> bits % 8))
		bits++;
	return bits;
}

static int find_interface(const struct apus_nic *nic, struct apus_dp_netif *out, char *why,
			  size_t why_bytes)
{
	const struct apus_ctl_config *c = nic->config;
	struct apus_dp_netif all[APUS_DP_NETIF_MAX];
	size_t count = 0;
	int rc = uses_sockets(nic)
			 ? apus_dp_netif_lookup_family(nic->peer.family, c->interfaces, why,
						       why_bytes, APUS_DP_NETIF_MAX, all, &count)
			 : apus_dp_relay_lookup(c->relay_directory, c->relay_name, nic->peer.family,
						c->interfaces, why, why_bytes,
						APUS_DP_RELAY_NETIF_MAX, all, &count);

	for (size_t i = 0; i < count; i++)
		if (i == 0 || common_bits(&all[i], &nic->peer) > common_bits(out, &nic->peer))
			*out = all[i];
	return rc;
}

static int open_port(struct apus_nic *nic, uint32_t *queue_count, char *why, size_t why_bytes)
{
	struct apus_dp_port_config config = apus_ctl_domain_port_config(nic->config);
	int rc = apus_dp_plugin_load(nic->config->dpdk_library, why, why_bytes, &nic->plugin);

	if (*queue_count < config.queue_count + 2)
		*queue_count = config.queue_count + 2;
	config.spares_host = true;
	config.user_count = *queue_count;
	config.hold_count += config.user_count * BUFFERS;
	if (rc == 0)
		rc = nic->plugin->port_open(&config, why, why_bytes, &nic->port);
	return rc == 0 ? nic->plugin->port_netif(nic->port, nic->peer.family, &nic->interface) : rc;
}

int apus_nic_open(const struct apus_config *config, const struct apus_nic_address *peer,
		  uint32_t queue_count, struct apus_nic_info *info_out, struct apus_nic **nic_out,
		  char *why, size_t why_bytes)
{
	struct apus_nic *nic;
	int rc;

	if (!config || !peer || !info_out || !nic_out)
		return apus_fail_argument();
	nic = calloc(1, sizeof(*nic));
	if (!nic)
		return APUS_ENOMEM;
	nic->config = apus_ctl_config_of(config);
	nic->peer = to_addr(nic, peer);
	nic->has_log = apus_log_acquire() == 0;
	rc = apus_ctl_config_check(nic->config, why, why_bytes);
	if (rc == 0)
		rc = nic->config->transport == APUS_CTL_TRANSPORT_DPDK
			     ? open_port(nic, &queue_count, why, why_bytes)
			     : find_interface(nic, &nic->interface, why, why_bytes);
	if (rc != 0) {
		apus_nic_close(nic);
		return rc;
	}
	*info_out =
		(struct apus_nic_info){.uses_sockets = uses_sockets(nic),
				       .driver = nic->port ? nic->plugin->name : NULL,
				       .interface = nic->interface.name,
				       .address = from_addr(apus_dp_netif_addr(&nic->interface)),
				       .is_loopback = nic->interface.loopback,
				       .mtu_bytes = nic->interface.mtu_bytes,
				       .queue_count = queue_count};
	*nic_out = nic;
	return 0;
}

void apus_nic_close(struct apus_nic *nic)
{
	if (!nic)
		return;
	if (nic->port)
		nic->plugin->port_close(nic->port);
	if (nic->has_log)
		apus_log_release();
	free(nic);
}

bool apus_nic_has_carrier(struct apus_nic *nic)
{
	struct apus_dp_netif now = {};
	char why[256];

	if (nic->port)
		return nic->plugin->port_has_carrier(nic->port);
	return find_interface(nic, &now, why, sizeof(why)) == 0 &&
	       now.ifindex == nic->interface.ifindex && !now.lacks_carrier;
}

struct stat_visitor {
	void (*visit)(const struct apus_stat *, void *);
	void *user;
};

static void visit_stat(const struct apus_dp_port_stat *stat, void *user)
{
	const struct stat_visitor *v = user;

	v->visit(&(struct apus_stat){stat->name, stat->value}, v->user);
}

void apus_nic_visit_stats(struct apus_nic *nic, bool with_device,
			  void (*visit)(const struct apus_stat *, void *), void *user)
{
	struct stat_visitor v = {visit, user};
	struct apus_dp_port_stat stat;

	for (uint32_t i = 0; nic->port && nic->plugin->port_stat(nic->port, i, &stat); i++)
		visit_stat(&stat, &v);
	if (nic->port && with_device)
		nic->plugin->port_visit_nic(nic->port, APUS_DP_NIC_PREFIX, visit_stat, &v);
}

bool apus_nic_received_frames(struct apus_nic *nic, uint32_t idx, uint64_t *count_out)
{
	return nic->port && nic->plugin->port_queue_frames(nic->port, idx, count_out);
}

bool apus_nic_warning(struct apus_nic *nic, char *text_out, size_t text_bytes)
{
	return nic->port && nic->plugin->port_warning(nic->port, text_out, text_bytes);
}

/* A struct apus_nic_queue is the transport's own queue. */
static struct apus_dp_queue *unwrap(struct apus_nic_queue *queue)
{
	return (struct apus_dp_queue *)queue;
}

int apus_nic_queue_open(struct apus_nic *nic, uint16_t port, uint32_t pair_idx, int fd,
			struct apus_nic_queue **queue_out, char *why, size_t why_bytes)
{
	const struct apus_ctl_config *c = nic->config;
	struct apus_dp_queue *queue = NULL;
	struct apus_dp_queue_config q;
	int rc;

	apus_dp_queue_config_default(&q);
	q.kind = c->transport == APUS_CTL_TRANSPORT_URING && fd < 0 ? APUS_DP_QUEUE_URING
								    : APUS_DP_QUEUE_SOCKET;
	q.interfaces[q.interface_count++] = nic->interface;
	q.unicast_port = port;
	q.adopt_fd = fd >= 0;
	q.unicast_fd = fd;
	q.worker_idx = pair_idx;
	q.rx_buffer_count = BUFFERS;
	q.rcvbuf_bytes = c->socket_receive_bytes;
	q.sndbuf_bytes = c->socket_send_bytes;
	q.multicast_ttl = (uint8_t)c->multicast_ttl;
	q.timestamps = (uint8_t)c->rx_timestamps;
	q.group_poll_interval = 1;
	q.lazy_memory = true;
	if (nic->port)
		rc = nic->plugin->queue_open(nic->port, &q, why, why_bytes, &queue);
	else if (uses_sockets(nic))
		rc = apus_dp_queue_open(&q, why, why_bytes, &queue);
	else
		rc = apus_dp_relay_queue_open(&q, c->relay_directory, c->relay_name, why, why_bytes,
					      &queue);
	if (rc == 0)
		*queue_out = (struct apus_nic_queue *)queue;
	return rc;
}

void apus_nic_queue_close(struct apus_nic_queue *queue)
{
	apus_dp_queue_close(unwrap(queue));
}

int apus_nic_join(const struct apus_nic *nic, struct apus_nic_queue *queue,
		  const struct apus_nic_address *group)
{
	return apus_dp_queue_join(unwrap(queue), &(struct apus_dp_group){to_addr(nic, group)});
}

void apus_nic_send(const struct apus_nic *nic, struct apus_nic_queue *queue,
		   const struct apus_nic_address *to, const void *bytes, size_t length,
		   bool dont_fragment)
{
	struct apus_dp_tx tx = {to_addr(nic, to), -1, 1,
				.iov = {{(void *)(uintptr_t)bytes, length}}};

	tx.to.marks = dont_fragment ? APUS_DP_DONT_FRAGMENT : 0;
	(void)apus_dp_queue_tx(unwrap(queue), &tx, 1);
}

int apus_nic_receive(struct apus_nic_queue *queue,
		     void (*visit)(struct apus_nic_queue *, const struct apus_nic_datagram *,
				   void *),
		     void *user)
{
	struct apus_dp_queue *q = unwrap(queue);
	struct apus_dp_rx rx[APUS_DP_PORT_BURST];
	const int n = apus_dp_queue_rx(q, APUS_DP_PORT_BURST, rx);

	for (int i = 0; i < n; i++)
		visit(queue,
		      &(struct apus_nic_datagram){rx[i].bytes, rx[i].length, from_addr(rx[i].from),
						  q->has_timestamps ? rx[i].clock : 0},
		      user);
	if (n > 0)
		apus_dp_queue_release(q, rx, n);
	return n;
}
