/* SPDX-License-Identifier: Apache-2.0 */
/* The transport under test; see nictest.h. */
#include "control/participant/nictest/nictest.h"

#include "control/participant/net/net.h"
#include "dataplane/io/relay/relay.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define BUFFERS 64
/* The I/O daemon grants an application 16 queues by default. */
#define CLIENTS_MIN 9
/* After the server's UDP port come the groups' and then the clients'. */
#define CLIENT_PORTS (APUS_NIC_PORT_COUNT - 2)

bool apus_nt_uses_sockets(const struct apus_nt *t)
{
	return t->config->transport != APUS_CTL_TRANSPORT_DPDK &&
	       t->config->transport != APUS_CTL_TRANSPORT_WORKER;
}

static int common_bits(const struct apus_dp_netif *interface, const struct apus_dp_addr *peer)
{
	const struct apus_dp_addr own = apus_dp_netif_addr(interface);
	int bits = 0;

	while (bits < 128 && !((own.ip[bits / 8] ^ peer->ip[bits / 8]) & 0x80 >> bits % 8))
		bits++;
	return bits;
}

/* Of several interfaces, takes the one whose address is nearest to the peer's. */
static int find_interface(struct apus_nt *t, struct apus_dp_netif *out)
{
	const struct apus_ctl_config *c = t->config;
	struct apus_dp_netif all[APUS_DP_NETIF_MAX];
	size_t count = 0;
	int rc = apus_nt_uses_sockets(t)
			 ? apus_dp_netif_lookup_family(t->peer.family, c->interfaces, t->why,
						       sizeof(t->why), APUS_DP_NETIF_MAX, all,
						       &count)
			 : apus_dp_relay_lookup(c->relay_directory, c->relay_name, t->peer.family,
						c->interfaces, t->why, sizeof(t->why),
						APUS_DP_RELAY_NETIF_MAX, all, &count);

	for (size_t i = 0; i < count; i++)
		if (i == 0 || common_bits(&all[i], &t->peer) > common_bits(out, &t->peer))
			*out = all[i];
	return rc;
}

bool apus_nt_has_carrier(struct apus_nt *t)
{
	struct apus_dp_netif now = {0};

	if (t->port)
		return t->plugin->port_has_carrier(t->port);
	return find_interface(t, &now) == 0 && now.ifindex == t->interface.ifindex &&
	       !now.lacks_carrier;
}

static uint64_t port_counter(const struct apus_nt *t, const char *name)
{
	struct apus_dp_port_stat stat;

	for (uint32_t i = 0; t->plugin->port_stat(t->port, i, &stat); i++)
		if (strcmp(stat.name, name) == 0)
			return stat.value;
	return 0;
}

/* For IPv4, InCsumErrors is the seventh number of the second line that starts with "Udp:". */
static bool read_kernel_errors(bool is_v6, uint64_t *count_out)
{
	FILE *file =
		fopen(is_v6 ? "/proc/thread-self/net/snmp6" : "/proc/thread-self/net/snmp", "re");
	char line[512], word[24] = "";

	if (!file)
		return false;
	while (!*word && fgets(line, sizeof(line), file))
		(void)sscanf(line,
			     is_v6 ? "Udp6InCsumErrors %23[0-9]"
				   : "Udp: %*s %*s %*s %*s %*s %*s %23[0-9]",
			     word);
	fclose(file);
	*count_out = strtoull(word, NULL, 10);
	return *word;
}

void apus_nt_count_checksums(struct apus_nt *t)
{
	uint64_t count = t->earlier_bad_checksums;
	bool verifies =
		apus_nt_uses_sockets(t) && read_kernel_errors(t->peer.family == AF_INET6, &count);

	if (t->port) {
		count = port_counter(t, "ip.drop.udp_checksum") +
			port_counter(t, "ip.drop.ip_checksum");
		verifies = port_counter(t, "ip.rx.partial_checksum") == 0 &&
			   (strncmp(t->config->dpdk_port, "net_memif", 9) != 0 ||
			    t->config->dpdk_udp_checksum == APUS_CTL_UDP_CHECKSUM_ALWAYS);
	}
	if (!t->server)
		t->earlier_bad_checksums = count;
	t->own.bad_checksum_count = (uint32_t)(count - t->earlier_bad_checksums);
	t->own.flags =
		(t->own.flags & ~(uint32_t)APUS_NT_VERIFIES) | (verifies ? APUS_NT_VERIFIES : 0);
}

static int bind_socket(struct apus_nt *t, int fd, uint16_t port)
{
	const struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(port)};
	const struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};

	if ((t->peer.family == AF_INET6 ? bind(fd, (const struct sockaddr *)&v6, sizeof(v6))
					: bind(fd, (const struct sockaddr *)&v4, sizeof(v4))) == 0)
		return 0;
	snprintf(t->why, sizeof(t->why), "UDP port %u is in use", port);
	return APUS_EADDRINUSE;
}

static int open_queue(struct apus_nt *t, uint32_t port, uint32_t pair_idx, int fd,
		      struct apus_dp_queue **queue_out)
{
	const struct apus_ctl_config *c = t->config;
	struct apus_dp_queue_config q;

	apus_dp_queue_config_default(&q);
	q.kind = c->transport == APUS_CTL_TRANSPORT_URING && fd < 0 ? APUS_DP_QUEUE_URING
								    : APUS_DP_QUEUE_SOCKET;
	q.interfaces[q.interface_count++] = t->interface;
	q.unicast_port = (uint16_t)port;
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
	if (t->port)
		return t->plugin->queue_open(t->port, &q, t->why, sizeof(t->why), queue_out);
	if (!apus_nt_uses_sockets(t))
		return apus_dp_relay_queue_open(&q, c->relay_directory, c->relay_name, t->why,
						sizeof(t->why), queue_out);
	if (fd >= 0 && bind_socket(t, fd, q.unicast_port) != 0)
		return APUS_EADDRINUSE;
	return apus_dp_queue_open(&q, t->why, sizeof(t->why), queue_out);
}

int apus_nt_open_client(struct apus_nt *t, uint32_t idx, int fd)
{
	int rc = APUS_EADDRINUSE;

	apus_dp_queue_close(t->clients[idx]);
	t->clients[idx] = NULL;
	for (int i = 0; i < CLIENT_PORTS && (rc == APUS_EADDRINUSE || rc == APUS_ELIMIT); i++) {
		if (rc == APUS_ELIMIT) /* the I/O daemon frees a closed queue a moment later */
			usleep(1000);
		rc = open_queue(t, t->options.port + 2 + t->opened_count++ % CLIENT_PORTS, idx, fd,
				&t->clients[idx]);
	}
	if (rc != 0 && fd >= 0)
		close(fd);
	return rc;
}

static int open_port(struct apus_nt *t)
{
	struct apus_dp_port_config config = apus_ctl_domain_port_config(t->config);
	int rc = apus_dp_plugin_load(t->config->dpdk_library, t->why, sizeof(t->why), &t->plugin);

	if (t->client_count <= config.queue_count)
		t->client_count = config.queue_count + 1;
	config.spares_host = true;
	config.user_count = t->client_count + 1;
	config.hold_count += config.user_count * BUFFERS;
	if (rc == 0)
		rc = t->plugin->port_open(&config, t->why, sizeof(t->why), &t->port);
	return rc == 0 ? t->plugin->port_netif(t->port, t->peer.family, &t->interface) : rc;
}

int apus_nt_open(struct apus_nt *t)
{
	struct apus_dp_addr own;
	int rc;

	t->client_count = CLIENTS_MIN;
	rc = t->config->transport == APUS_CTL_TRANSPORT_DPDK ? open_port(t)
							     : find_interface(t, &t->interface);
	if (rc != 0)
		return rc;
	own = apus_dp_netif_addr(&t->interface);
	if (apus_dp_addr_same_host(&own, &t->peer) || t->interface.loopback) {
		snprintf(t->why, sizeof(t->why), "%s is this host; name the other one",
			 t->options.peer);
		return APUS_EINVAL;
	}
	t->is_first = memcmp(own.ip, t->peer.ip, sizeof(own.ip)) < 0;
	t->own.mtu_bytes = t->interface.mtu_bytes;
	apus_nt_count_checksums(t);
	rc = open_queue(t, t->options.port, 0, -1, &t->server);
	for (uint32_t i = 0; i < t->client_count && rc == 0; i++)
		rc = apus_nt_open_client(t, i, -1);
	return rc;
}

void apus_nt_close_queues(struct apus_nt *t)
{
	for (uint32_t i = 0; i < t->client_count; i++)
		apus_dp_queue_close(t->clients[i]);
	apus_dp_queue_close(t->server);
}
