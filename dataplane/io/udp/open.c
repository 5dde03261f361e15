/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Opening a UDP queue, and the choice between io_uring and plain sockets. Everything that can be
 * refused is refused here, with a sentence that says why.
 */
#include "base/denial.h"
#include "dataplane/io/udp/open.h"

#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

const char *apus_dp_queue_kind_name(enum apus_dp_queue_kind kind)
{
	switch (kind) {
	case APUS_DP_QUEUE_AUTO: return "auto";
	case APUS_DP_QUEUE_URING: return "io_uring";
	case APUS_DP_QUEUE_SOCKET: return "sockets";
	case APUS_DP_QUEUE_DPDK: return "DPDK";
	case APUS_DP_QUEUE_WORKER: return "worker";
	case APUS_DP_QUEUE_OTHER: break;
	}
	return "other";
}

void apus_dp_queue_config_default(struct apus_dp_queue_config *config)
{
	memset(config, 0, sizeof(*config));
	config->unicast_fd = -1;
	config->rx_buffer_count = 128;
	config->rx_buffer_bytes = 65535;
	config->multicast_ttl = 1;
	config->multicast_loop = true;
	config->segment = true;
	config->group_poll_interval = 8;
	config->sqpoll_core = -1;
}

/* Returns what is wrong with the configuration, or NULL. */
static const char *config_fault(const struct apus_dp_queue_config *c)
{
	if ((unsigned)c->kind > APUS_DP_QUEUE_SOCKET)
		return "unknown kind of queue";
	if (c->interface_count < 1 || c->interface_count > APUS_DP_NETIF_MAX)
		return "the number of interfaces must be 1 to 64";
	if (c->group_count > APUS_DP_GROUP_MAX)
		return "too many multicast groups";
	if (c->rx_buffer_count < 1 || c->rx_buffer_count > 16384)
		return "the number of receive buffers must be 1 to 16384";
	if (c->rx_buffer_bytes < 64 || c->rx_buffer_bytes > 65535)
		return "receive buffers must have 64 to 65535 bytes";
	if (c->sndbuf_bytes > INT32_MAX || c->rcvbuf_bytes > INT32_MAX)
		return "a socket buffer is larger than 2 GiB";
	if (c->group_poll_interval < 1)
		return "the group poll interval must be at least 1";
	if (c->sqpoll_core >= 0 && c->kind != APUS_DP_QUEUE_URING)
		return "a kernel thread that polls needs io_uring";
	if (c->adopt_fd && c->unicast_fd < 0)
		return "no socket to adopt";
	for (uint32_t i = 1; i < c->interface_count; i++)
		if (c->interfaces[i].family != c->interfaces[0].family)
			return "interfaces of both IPv4 and IPv6";
	for (uint32_t i = 0; i < c->group_count; i++)
		if (!group_valid(&c->groups[i]) || c->groups[i].group.family != family_of(c))
			return "a group is no multicast address with a port";
	return NULL;
}

static struct apus_dp_udp *create(const struct apus_dp_queue_config *config)
{
	struct apus_dp_udp *u = calloc(1, sizeof(*u));
	pthread_mutexattr_t inheriting;

	/* Samples go only where discovery, whose queue is the patient one, has got an answer. */
	if (u && config->keeps_to_interfaces && config->is_patient &&
	    !(u->routes = calloc(1, sizeof(*u->routes)))) {
		free(u);
		return NULL;
	}
	if (!u)
		return NULL;
	u->config = *config;
	pthread_mutexattr_init(&inheriting);
	pthread_mutexattr_setprotocol(&inheriting, PTHREAD_PRIO_INHERIT);
	pthread_mutex_init(&u->sockets_lock, &inheriting);
	u->family = family_of(config);
	u->q.mtu_bytes = APUS_DP_DATAGRAM_MAX_BYTES;
	u->rest_fd = -1;
	u->segment_max_bytes = config->segment ? APUS_DP_SEGMENT_RUN_BYTES / 2 : 0;
	for (uint32_t i = 0; i < APUS_DP_UDP_SOCKET_MAX; i++)
		u->socket[i].fd = -1;
	apus_dp_udp_headers_init(u);
	u->epoll_fd = apus_note_denial("epoll_create1()", epoll_create1(EPOLL_CLOEXEC));
	return u;
}

/* io_uring unless asked otherwise; AUTO keeps the reason and goes on with plain sockets. */
static int attach_kind(struct apus_dp_udp *u, struct reason why)
{
	char refusal[128] = "";
	int rc = 0;

	if (u->config.kind != APUS_DP_QUEUE_SOCKET) {
		rc = apus_dp_uring_attach(u, refusal, sizeof(refusal));
		if (rc == 0)
			return 0;
		if (u->config.kind == APUS_DP_QUEUE_URING) {
			say(why, "%s. Change that, or set transport = socket", refusal);
			return rc;
		}
		memcpy(u->q.fallback_reason, refusal, sizeof(u->q.fallback_reason) - 1);
	}
	rc = apus_dp_socket_attach(u);
	if (rc < 0)
		say(why, "no memory for %u receive buffers", u->config.rx_buffer_count);
	return rc;
}

int apus_dp_queue_open(const struct apus_dp_queue_config *config, char *why_text, size_t why_bytes,
		       struct apus_dp_queue **queue_out)
{
	char unread[1];
	struct reason why = {why_text ? why_text : unread, why_text ? why_bytes : sizeof(unread)};
	const char *fault = config_fault(config);
	struct apus_dp_udp *u;
	int rc;

	if (fault) {
		say(why, "%s", fault);
		return APUS_EINVAL;
	}
	u = create(config);
	if (!u) {
		say(why, "no memory");
		return APUS_ENOMEM;
	}
	rc = apus_dp_udp_open_sockets(u, why);
	if (rc == 0)
		rc = attach_kind(u, why);
	if (rc < 0) {
		apus_dp_udp_destroy(u);
		return rc;
	}
	if (config->adopt_fd)
		close(config->unicast_fd);
	*queue_out = &u->q;
	return 0;
}

int apus_dp_ready_watch(int fd, char *why, size_t why_bytes, struct apus_dp_udp **watch_out)
{
	struct apus_dp_udp *u = create(&(struct apus_dp_queue_config){
		.rx_buffer_count = 1, .rx_buffer_bytes = 64, .sqpoll_core = -1});
	const int rc = u ? apus_dp_uring_attach(u, why, why_bytes) : APUS_ENOMEM;

	if (rc != 0) {
		if (u)
			apus_dp_udp_destroy(u);
		return rc;
	}
	u->socket[0] = (struct apus_dp_udp_socket){.fd = fd, .serial = ++u->socket_changes};
	u->socket_count = 1;
	*watch_out = u;
	return 0;
}
