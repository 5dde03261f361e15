/* SPDX-License-Identifier: Apache-2.0 */
/* Receives and sends for plain UDP ports on sockets; see plain.h. */
#include "dataplane/io/udp/plain.h"

#include "base/shared/cancel.h"
#include "base/shared/refusal.h"
#include "dataplane/io/udp/calls.h"

#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/param.h>

/* The extra line spreads the buffers over the sets of the processor's cache. */
#define BUFFER_BYTES  ((size_t)65536 + 64)
#define BUFFERS_BYTES (APUS_DP_PLAIN_BURST * BUFFER_BYTES)
#define EVENTS_MAX    64
/* A busy port asks for its other sockets at one in so many receives. */
#define RECEIVES_PER_POLL 8

/* ---- which sockets have datagrams -------------------------------------------------------------- */

static void list(struct apus_dp_plain_socket *s)
{
	struct apus_dp_plain_sockets *q = s->queue;

	if (s->is_listed)
		return;
	s->is_listed = true;
	s->next_ready = nullptr;
	*(q->first_ready ? &q->last_ready->next_ready : &q->first_ready) = s;
	q->last_ready = s;
}

static struct apus_dp_plain_socket *unlist_first(struct apus_dp_plain_sockets *q)
{
	struct apus_dp_plain_socket *s = q->first_ready;

	q->first_ready = s->next_ready;
	s->is_listed = s->is_reported = false;
	return s;
}

/* Without io_uring, only a system call can tell. */
static bool may_have_news(const struct apus_dp_plain_kernel *k)
{
	return !k->ring || apus_dp_ready_has_news(k->ring);
}

static int poll_sockets(struct apus_dp_plain_net *net, struct apus_mono)
{
	struct apus_dp_plain_kernel *k = apus_dp_plain_kernel_of(net);
	struct epoll_event events[EVENTS_MAX];
	bool has_more = true;
	int total = 0;

	if (!may_have_news(k))
		return 0;
	if (k->ring)
		apus_dp_ready_clear_news(k->ring);
	/* The kernel reports in order, so a second report of one socket shows that all others are known. */
	for (k->polls++; has_more;) {
		const int count = APUS_UNCANCELLED(epoll_wait(k->epoll_fd, events, EVENTS_MAX, 0));

		has_more = count == EVENTS_MAX;
		for (int i = 0; i < count; i++, total++) {
			struct apus_dp_plain_socket *s = events[i].data.ptr;

			has_more &= s->reported_in != k->polls;
			s->reported_in = k->polls;
			s->is_reported = true;
			list(s);
			s->queue->base.on_arrival(&s->queue->base);
		}
	}
	return total;
}

static bool has_datagram(struct apus_dp_plain_queue *queue)
{
	struct apus_dp_plain_sockets *q = apus_dp_plain_sockets_of(queue);

	while (q->first_ready && !q->first_ready->is_reported &&
	       apus_dp_sys_recvfrom(q->first_ready->fd, nullptr, 0, MSG_PEEK | MSG_DONTWAIT,
				    nullptr, nullptr) < 0)
		unlist_first(q);
	if (q->first_ready)
		q->first_ready->is_reported = true;
	return q->first_ready;
}

/* ---- datagrams --------------------------------------------------------------------------------- */

/* Reads a socket that is not listed into the places from `first` to `end`, and lists it if it may have more.
 * The kernel searches the socket once more for a header that stays empty, so `guess` follows the traffic. */
static uint32_t read_socket(struct apus_dp_plain_socket *s, uint32_t first, uint32_t end,
			    struct apus_dp_plain_rx *out)
{
	struct apus_dp_plain_kernel *k = apus_dp_plain_kernel_of(s->queue->base.net);
	const uint32_t offered = MIN(end - first, s->guess);
	int got;

	for (uint32_t i = 0; i < offered; i++) {
		k->parts[i] = (struct iovec){s->queue->buffers + (first + i) * BUFFER_BYTES,
					     BUFFER_BYTES};
		k->headers[i].msg_hdr = (struct msghdr){
			.msg_name = &out[first + i].from,
			.msg_namelen = sizeof(out->from),
			.msg_iov = &k->parts[i],
			.msg_iovlen = 1,
			.msg_control = k->controls[i],
			.msg_controllen = k->config.timestamps ? sizeof(k->controls[i]) : 0};
	}
	if (offered == 1 && !k->config.timestamps) {
		const ssize_t bytes = apus_dp_sys_recvfrom(
			s->fd, k->parts[0].iov_base, BUFFER_BYTES, MSG_DONTWAIT,
			&out[first].from.any, &k->headers[0].msg_hdr.msg_namelen);

		k->headers[0].msg_len = (unsigned)bytes;
		got = bytes >= 0;
	} else {
		got = apus_dp_sys_recvmmsg(s->fd, k->headers, offered, MSG_DONTWAIT);
		got = MAX(got, 0);
	}
	for (int i = 0; i < got; i++) {
		struct apus_dp_plain_rx *rx = &out[first + (uint32_t)i];
		struct apus_dp_rx time;

		apus_dp_udp_timestamp(&k->headers[i].msg_hdr, &time);
		rx->received_ns = time.received_ns;
		rx->stream = s->stream;
		rx->bytes = k->parts[i].iov_base;
		rx->length = k->headers[i].msg_len;
	}
	s->guess = (uint8_t)((uint32_t)got == offered ? APUS_DP_PLAIN_BURST : got + 1);
	if ((uint32_t)got == offered)
		list(s);
	if (got)
		s->queue->latest = s;
	return (uint32_t)got;
}

/* Reads each listed socket at most once, so that a busy group starves no other. */
static uint32_t read_listed(struct apus_dp_plain_sockets *q, uint32_t max,
			    struct apus_dp_plain_rx *out)
{
	const struct apus_dp_plain_socket *last = q->last_ready;
	uint32_t n = 0;

	for (bool is_done = !q->first_ready; !is_done && n < max;) {
		struct apus_dp_plain_socket *s = unlist_first(q);

		is_done = s == last;
		s->guess = MAX(s->guess, 2);
		n += read_socket(s, n, max, out);
	}
	return n;
}

/* The socket that had the last datagram is read before epoll is asked. That saves a lone feed a system call,
 * and it polls the NIC with socket.busy_poll. */
static uint32_t receive(struct apus_dp_plain_queue *queue, bool polls, uint32_t max,
			struct apus_dp_plain_rx *out)
{
	struct apus_dp_plain_sockets *q = apus_dp_plain_sockets_of(queue);
	struct apus_dp_plain_kernel *k = apus_dp_plain_kernel_of(queue->net);
	uint32_t n;

	if (polls && q->all && q->all->next && ++q->receives % RECEIVES_PER_POLL == 0)
		poll_sockets(queue->net, (struct apus_mono){});
	n = read_listed(q, max, out);
	if (n > 0 || !polls || !q->all || !(k->config.busy_poll || may_have_news(k)))
		return n;
	n = read_socket(q->latest, 0, max, out);
	if (n > 0 || !(q->all->next || k->ring))
		return n;
	poll_sockets(queue->net, (struct apus_mono){});
	return read_listed(q, max, out);
}

/* The kernel would follow the default route, which a link to a sensor does not have. */
static ssize_t send_to_all(const struct apus_dp_plain_socket *s, union apus_dp_sockaddr *to,
			   struct iovec *payload)
{
	const struct in_pktinfo link = {.ipi_ifindex = (int)s->links[0]};
	alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof(link))] = {};
	const struct cmsghdr head = {.cmsg_len = CMSG_LEN(sizeof(link)),
				     .cmsg_level = IPPROTO_IP,
				     .cmsg_type = IP_PKTINFO};
	const struct msghdr message = {.msg_name = to,
				       .msg_namelen = sizeof(to->v4),
				       .msg_iov = payload,
				       .msg_iovlen = 1,
				       .msg_control = control,
				       .msg_controllen = sizeof(control)};

	memcpy(control, &head, sizeof(head));
	memcpy(control + CMSG_LEN(0), &link, sizeof(link));
	return apus_dp_sys_sendmsg(s->fd, &message, MSG_DONTWAIT);
}

static int send_datagram(struct apus_dp_plain_queue *queue, const struct apus_dp_addr *to,
			 struct iovec payload)
{
	const struct apus_dp_plain_socket *s = apus_dp_plain_sockets_of(queue)->sender;
	union apus_dp_sockaddr address;
	const socklen_t bytes = apus_dp_udp_sockaddr(to, 0, &address);
	ssize_t sent;

	if (!s) /* it could not follow its interface */
		return APUS_EIO;
	if (to->family == AF_INET && address.v4.sin_addr.s_addr == INADDR_BROADCAST)
		sent = send_to_all(s, &address, &payload);
	else
		sent = apus_dp_sys_sendto(s->fd, payload.iov_base, payload.iov_len, MSG_DONTWAIT,
					  &address.any, bytes);
	if (sent >= 0)
		return 0;
	return apus_dp_udp_is_full(errno) ? APUS_EAGAIN : APUS_EIO;
}

/* ---- opening and closing ----------------------------------------------------------------------- */

static int open_queue(struct apus_dp_plain_net *net, uint32_t length, char *why, size_t why_bytes,
		      struct apus_dp_plain_queue **queue_out)
{
	struct apus_dp_plain_sockets *q = calloc(1, sizeof(*q));

	if (q)
		q->buffers = apus_dp_udp_map(BUFFERS_BYTES);
	if (!q || !q->buffers) {
		free(q);
		snprintf(why, why_bytes, "there is no memory for the receive buffers");
		return APUS_ENOMEM;
	}
	madvise(q->buffers, BUFFERS_BYTES, MADV_NOHUGEPAGE);
	/* A first touch costs microseconds; most datagrams fit a page. */
	for (size_t i = 0; i < APUS_DP_PLAIN_BURST; i++)
		q->buffers[i * BUFFER_BYTES] = 0;
	q->base.net = net;
	q->length = length;
	*queue_out = &q->base;
	return 0;
}

static void close_queue(struct apus_dp_plain_queue *queue)
{
	munmap(apus_dp_plain_sockets_of(queue)->buffers, BUFFERS_BYTES);
	free(queue);
}

static int descriptor(struct apus_dp_plain_net *net)
{
	return apus_dp_plain_kernel_of(net)->epoll_fd;
}

static void destroy(struct apus_dp_plain_net *net)
{
	struct apus_dp_plain_kernel *k = apus_dp_plain_kernel_of(net);

	if (k->ring)
		apus_dp_ready_unwatch(k->ring);
	if (k->epoll_fd >= 0)
		close(k->epoll_fd);
	free(k);
}

int apus_dp_plain_sockets_open(const struct apus_dp_queue_config *config, char *why,
			       size_t why_bytes, struct apus_dp_plain_net **net_out)
{
	static const struct apus_dp_plain_ops ops = {.poll = poll_sockets,
						     .fd = descriptor,
						     .destroy = destroy,
						     .open = open_queue,
						     .close = close_queue,
						     .bind = apus_dp_plain_sockets_bind,
						     .unbind = apus_dp_plain_sockets_unbind,
						     .receive = receive,
						     .has_datagram = has_datagram,
						     .send = send_datagram,
						     .measure = apus_dp_plain_sockets_measure};
	struct apus_dp_plain_kernel *k = calloc(1, sizeof(*k));
	int rc = 0;

	if (!k)
		return APUS_ENOMEM;
	k->base.ops = &ops;
	k->config = *config;
	k->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	if (k->epoll_fd < 0) {
		snprintf(why, why_bytes, "no epoll descriptor: %s", apus_refusal(errno));
		rc = APUS_EIO;
	} else if (config->kind == APUS_DP_QUEUE_URING) {
		rc = apus_dp_ready_watch(k->epoll_fd, why, why_bytes, &k->ring);
	}
	if (rc == 0)
		*net_out = &k->base;
	else
		destroy(&k->base);
	return rc;
}
