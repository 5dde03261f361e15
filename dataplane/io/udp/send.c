/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sending bursts.
 *
 * A burst of gathers becomes as few message headers as possible: neighbours of one size to one
 * address (the last may be shorter) form a run that the kernel cuts up itself (UDP_SEGMENT), which
 * costs about a quarter of a sendmmsg of the same datagrams; everything else is a header of its
 * own. The headers then go out in order. Where the kernel refuses a run the same datagrams are sent
 * singly, and what it refused is not tried for a while: a link refuses pieces longer than its MTU
 * (EINVAL), and a route any piece at all if it has IPsec or cannot checksum (EIO).
 *
 * io_uring has no part in this, but for a kernel thread that polls (sqpoll.c): 64 sends in one submission take 8 to 20 % longer than one sendmmsg
 * of the same headers (docs/operate/transports.md).
 */
#include "dataplane/io/udp/calls.h"
#include "dataplane/io/udp/udp.h"

#include <errno.h>
#include <netinet/udp.h>

#ifndef UDP_SEGMENT
#define UDP_SEGMENT 103
#endif

/* Routes change, and a refused size may be that of one route only. Refusals last so many bursts. */
#define REFUSAL_BURSTS 1024

static uint32_t total_bytes(const struct apus_dp_tx *tx)
{
	uint64_t sum = 0;

	for (unsigned i = 0; i < tx->iov_count; i++) {
		if (tx->iov[i].iov_len > APUS_DP_DATAGRAM_MAX_BYTES)
			return UINT32_MAX;
		sum += tx->iov[i].iov_len;
	}
	return (uint32_t)sum;
}

/* The callers are our own, but what they send is built from what peers asked for. */
bool apus_dp_udp_sendable(const struct apus_dp_udp *u, const struct apus_dp_tx *tx)
{
	return tx->iov_count >= 1 && tx->iov_count <= APUS_DP_IOV_MAX &&
	       tx->to.family == u->family && tx->to.port != 0 && tx->interface_idx >= -1 &&
	       tx->interface_idx < (int)u->config.interface_count &&
	       total_bytes(tx) <= APUS_DP_DATAGRAM_MAX_BYTES &&
	       !(APUS_UNLIKELY(u->routes) &&
		 apus_dp_routes_lead_away(u->routes, &tx->to, u->config.interfaces,
					  u->config.interface_count));
}

static bool is_refuser(const struct apus_dp_udp *u, const struct apus_dp_addr *to)
{
	for (uint32_t i = 0; i < u->refuser_count; i++)
		if (apus_dp_addr_same_host(&u->refusers[i], to))
			return true;
	return false;
}

void apus_dp_udp_age_refusals(struct apus_dp_udp *u)
{
	if (++u->burst_count % REFUSAL_BURSTS != 0 || !u->config.segment || u->q.lacks_segmentation)
		return;
	u->segment_max_bytes = APUS_DP_SEGMENT_RUN_BYTES / 2;
	u->refuser_count = 0;
}

/* Returns how many datagrams from tx[0] on form one run; 1 if they do not. */
int apus_dp_udp_run_length(const struct apus_dp_udp *u, const struct apus_dp_tx *tx, int n)
{
	uint32_t piece_bytes = total_bytes(&tx[0]);
	uint32_t sum_bytes = piece_bytes;
	int count = 1;

	if (piece_bytes == 0 || piece_bytes > u->segment_max_bytes || is_refuser(u, &tx->to))
		return 1;
	while (count < n && count < APUS_DP_SEGMENT_MAX && apus_dp_udp_sendable(u, &tx[count])) {
		uint32_t bytes = total_bytes(&tx[count]);

		if (bytes == 0 || bytes > piece_bytes ||
		    sum_bytes + bytes > APUS_DP_SEGMENT_RUN_BYTES ||
		    tx[count].interface_idx != tx[0].interface_idx ||
		    !apus_dp_addr_equal(&tx[count].to, &tx[0].to))
			break;
		sum_bytes += bytes;
		count++;
		if (bytes < piece_bytes)
			break;
	}
	return count;
}

static void add_control(struct msghdr *message, int level, int type, const void *data, size_t bytes)
{
	struct cmsghdr *cmsg = (struct cmsghdr *)(void *)((uint8_t *)message->msg_control +
							  message->msg_controllen);

	cmsg->cmsg_level = level;
	cmsg->cmsg_type = type;
	cmsg->cmsg_len = CMSG_LEN(bytes);
	memcpy(CMSG_DATA(cmsg), data, bytes);
	message->msg_controllen += CMSG_SPACE(bytes);
}

/* The first interface is the socket's own setting (IP_MULTICAST_IF), so it needs no control
 * message. */
static void choose_interface(const struct apus_dp_udp *u, const struct apus_dp_tx *tx,
			     struct msghdr *message)
{
	const struct apus_dp_netif *link;
	struct in_pktinfo info;

	if (tx->interface_idx <= 0 || !apus_dp_addr_is_multicast(&tx->to))
		return;
	link = &u->config.interfaces[tx->interface_idx];
	if (u->family == AF_INET6) {
		struct in6_pktinfo info6 = {.ipi6_ifindex = link->ifindex};

		add_control(message, IPPROTO_IPV6, IPV6_PKTINFO, &info6, sizeof(info6));
		return;
	}
	memset(&info, 0, sizeof(info));
	info.ipi_ifindex = (int)link->ifindex;
	memcpy(&info.ipi_spec_dst, link->ipv4, 4);
	add_control(message, IPPROTO_IP, IP_PKTINFO, &info, sizeof(info));
}

void apus_dp_udp_set_control(const struct apus_dp_udp *u, const struct apus_dp_tx *tx,
			     uint16_t piece_bytes, struct msghdr *message)
{
	const int tos = tx->to.marks & APUS_DP_DSCP_MASK;

	message->msg_controllen = 0;
	choose_interface(u, tx, message);
	if (tos && u->family == AF_INET6)
		add_control(message, IPPROTO_IPV6, IPV6_TCLASS, &tos, sizeof(tos));
	else if (tos)
		add_control(message, IPPROTO_IP, IP_TOS, &tos, sizeof(tos));
	if (piece_bytes > 0)
		add_control(message, SOL_UDP, UDP_SEGMENT, &piece_bytes, sizeof(piece_bytes));
	if (message->msg_controllen == 0)
		message->msg_control = NULL;
}

/* Joins parts that touch, because the kernel copies one long part faster than many short ones. */
static void add_part(struct msghdr *message, struct iovec part)
{
	struct iovec *end = message->msg_iov + message->msg_iovlen;

	if (message->msg_iovlen &&
	    (uintptr_t)end[-1].iov_base + end[-1].iov_len == (uintptr_t)part.iov_base)
		end[-1].iov_len += part.iov_len;
	else
		message->msg_iov[message->msg_iovlen++] = part;
}

/* Appends one header for `count` datagrams from tx[first] on. */
static void add_header(struct apus_dp_udp *u, const struct apus_dp_tx *tx, int first, int count)
{
	struct apus_dp_udp_burst *b = &u->burst;
	int h = b->header_count++;
	struct msghdr *message = &b->header[h].msg_hdr;
	uint16_t piece_bytes = (uint16_t)total_bytes(&tx[first]);

	b->first[h] = (uint16_t)first;
	b->count[h] = (uint16_t)count;
	message->msg_name = &b->to[h];
	message->msg_namelen = apus_dp_udp_sockaddr(&tx[first].to, 0, &b->to[h]);
	message->msg_control = b->control[h].bytes;
	message->msg_iov = &b->iov[b->iov_count];
	message->msg_iovlen = 0;
	for (int i = first; i < first + count; i++)
		for (unsigned k = 0; k < tx[i].iov_count; k++)
			add_part(message, tx[i].iov[k]);
	b->iov_count += (int)message->msg_iovlen;
	apus_dp_udp_set_control(u, &tx[first], count > 1 ? piece_bytes : 0, message);
}

/* Fills the burst from at most APUS_DP_BURST_MAX datagrams, leaving out malformed ones. */
static void plan(struct apus_dp_udp *u, const struct apus_dp_tx *tx, int n)
{
	int count;

	apus_dp_udp_age_refusals(u);
	u->burst.header_count = 0;
	u->burst.iov_count = 0;
	for (int i = 0; i < n; i += count) {
		count = 1;
		if (!apus_dp_udp_sendable(u, &tx[i]))
			continue;
		count = apus_dp_udp_run_length(u, &tx[i], n - i);
		add_header(u, tx, i, count);
	}
}

/* Sends the headers from `from` on, in order, and fills in their results. Stops at a refusal;
 * returns the index after the last header that has a result. */
static int send_headers(struct apus_dp_udp *u, int fd, int from)
{
	struct apus_dp_udp_burst *b = &u->burst;
	int sent = apus_dp_sys_sendmmsg(fd, &b->header[from], (unsigned)(b->header_count - from),
					MSG_DONTWAIT);
	int error = errno;

	apus_counter_add(&u->q.counters.syscalls, 1);
	for (int h = from; h < from + sent; h++)
		b->result[h] = (int)b->header[h].msg_len;
	if (sent > 0)
		return from + sent;
	b->result[from] = -error;
	return from + 1;
}

/* Counts a header that went out. Returns its datagrams. */
static int settle(struct apus_dp_udp *u, int h)
{
	int count = u->burst.count[h];

	apus_counter_add(&u->q.counters.tx, (uint64_t)count);
	apus_counter_add(&u->q.counters.tx_bytes, (uint64_t)u->burst.result[h]);
	if (count > 1)
		apus_counter_add(&u->q.counters.tx_segmented, (uint64_t)count);
	return count;
}

/* If many hosts refuse every run, the cause is their link, and no host gets runs. */
void apus_dp_udp_learn_refusal(struct apus_dp_udp *u, int error, const struct apus_dp_addr *to,
			       uint32_t piece_bytes)
{
	apus_counter_add(&u->q.counters.segment_refusals, 1);
	if (error == EINVAL || error == EMSGSIZE) {
		if (piece_bytes <= u->segment_max_bytes)
			u->segment_max_bytes = piece_bytes - 1;
	} else if (u->refuser_count == APUS_DP_UDP_REFUSER_MAX) {
		u->segment_max_bytes = 0;
	} else if (!is_refuser(u, to)) {
		u->refusers[u->refuser_count++] = *to;
	}
}

bool apus_dp_udp_is_segment_refusal(int error)
{
	return error == EIO || error == EINVAL || error == EMSGSIZE || error == EOPNOTSUPP ||
	       error == ENOPROTOOPT;
}

static APUS_NOINLINE ssize_t send_message(struct apus_dp_udp *u, int fd,
					  const struct apus_dp_tx *tx)
{
	union apus_dp_sockaddr to;
	socklen_t to_bytes = apus_dp_udp_sockaddr(&tx->to, 0, &to);
	struct msghdr message = {.msg_name = &to,
				 .msg_namelen = to_bytes,
				 .msg_iov = (struct iovec *)(uintptr_t)tx->iov,
				 .msg_iovlen = tx->iov_count};
	union {
		struct cmsghdr align;
		uint8_t bytes[APUS_DP_UDP_CONTROL_BYTES];
	} control;

	if (tx->iov_count == 1 && tx->interface_idx <= 0 && !tx->to.marks)
		return apus_dp_sys_sendto(fd, tx->iov[0].iov_base, tx->iov[0].iov_len, MSG_DONTWAIT,
					  &to.any, to_bytes);
	memset(&control, 0, sizeof(control));
	message.msg_control = control.bytes;
	apus_dp_udp_set_control(u, tx, 0, &message);
	return apus_dp_sys_sendmsg(fd, &message, MSG_DONTWAIT);
}

/* What became of the datagrams of one call. */
struct outcome {
	int sent;
	int done; /* sent or dropped; the socket had no room for the next one */
};

bool apus_dp_udp_is_full(int error)
{
	return error == EAGAIN || error == ENOBUFS || error == ENOMEM;
}

/* Sends one datagram without what planning and sendmmsg cost around it: a quarter of a microsecond,
 * which every sample that leaves alone would pay. */
static APUS_ALWAYS_INLINE struct outcome send_datagram(struct apus_dp_udp *u, int fd,
						       const struct apus_dp_tx *tx)
{
	const ssize_t bytes = send_message(u, fd, tx);

	apus_counter_add(&u->q.counters.syscalls, 1);
	if (bytes < 0)
		return (struct outcome){0, !apus_dp_udp_is_full(errno)};
	apus_counter_add(&u->q.counters.tx, 1);
	apus_counter_add(&u->q.counters.tx_bytes, (uint64_t)bytes);
	return (struct outcome){1, 1};
}

/* Sends the datagrams of header `h` one by one. Their iovecs are still in tx, so the burst stays
 * intact. */
static struct outcome send_singly(struct apus_dp_udp *u, int fd, const struct apus_dp_tx *tx, int h)
{
	struct outcome all = {0, 0}, one = {0, 1};

	while (all.done < u->burst.count[h] && one.done) {
		one = send_datagram(u, fd, &tx[u->burst.first[h] + all.done]);
		all.sent += one.sent;
		all.done += one.done;
	}
	return all;
}

static struct outcome conclude(struct apus_dp_udp *u, int fd, const struct apus_dp_tx *tx, int h)
{
	int error = -u->burst.result[h], count = u->burst.count[h];

	if (error <= 0)
		return (struct outcome){settle(u, h), count};
	if (count == 1 || !apus_dp_udp_is_segment_refusal(error))
		return (struct outcome){0, apus_dp_udp_is_full(error) ? 0 : count};
	apus_dp_udp_learn_refusal(u, error, &tx[u->burst.first[h]].to,
				  total_bytes(&tx[u->burst.first[h]]));
	return send_singly(u, fd, tx, h);
}

/* Sends at most APUS_DP_BURST_MAX datagrams through one socket, until that is full. */
static struct outcome send_chunk(struct apus_dp_udp *u, int fd, const struct apus_dp_tx *tx, int n)
{
	int sent = 0;

	if (n == 1)
		return apus_dp_udp_sendable(u, tx) ? send_datagram(u, fd, tx)
						   : (struct outcome){0, 1};
	plan(u, tx, n);
	for (int h = 0; h < u->burst.header_count;) {
		for (int end = send_headers(u, fd, h); h < end; h++) {
			struct outcome header = conclude(u, fd, tx, h);

			sent += header.sent;
			if (header.done < u->burst.count[h])
				return (struct outcome){sent, u->burst.first[h] + header.done};
		}
	}
	return (struct outcome){sent, n};
}

/* Applies or undoes the marks for which IPv4 has no control message: Don't Fragment, and a TTL of 0. The
 * PROBE modes ignore what ICMP has reported. */
static APUS_COLD void set_options(const struct apus_dp_udp *u, int fd, int marks, bool applies)
{
	const bool is_v6 = u->family == AF_INET6;
	const int level = is_v6 ? IPPROTO_IPV6 : IPPROTO_IP;
	const int ttl = applies ? 0 : u->config.multicast_ttl;
	const int v4 = applies ? IP_PMTUDISC_PROBE : IP_PMTUDISC_DONT;
	const int v6 = applies ? IPV6_PMTUDISC_PROBE : IPV6_PMTUDISC_WANT;

	if (marks & APUS_DP_DONT_FRAGMENT)
		(void)setsockopt(fd, level, is_v6 ? IPV6_MTU_DISCOVER : IP_MTU_DISCOVER,
				 is_v6 ? &v6 : &v4, sizeof(int));
	if (marks & APUS_DP_HOST_ONLY)
		(void)setsockopt(fd, level, is_v6 ? IPV6_MULTICAST_HOPS : IP_MULTICAST_TTL, &ttl,
				 sizeof(ttl));
}

static int socket_for(struct apus_dp_udp *u, const struct apus_dp_tx *tx)
{
	const struct apus_dp_udp_lane *lane = apus_dp_udp_lane_of(u, tx);

	return lane ? lane->fd : u->socket[0].fd;
}

int apus_dp_udp_tx(struct apus_dp_queue *q, const struct apus_dp_tx *tx, int n)
{
	struct apus_dp_udp *u = apus_dp_udp_of(q);
	int at = 0, sent = 0;

	while (at < n) {
		int fd = socket_for(u, &tx[at]), count = 1;
		const uint64_t before_bytes = apus_counter_get(&q->counters.tx_bytes);
		const int options = apus_dp_udp_options_of(&tx[at]);
		struct outcome chunk;

		while (at + count < n && count < APUS_DP_BURST_MAX &&
		       socket_for(u, &tx[at + count]) == fd && !(options & APUS_DP_DONT_FRAGMENT) &&
		       apus_dp_udp_options_of(&tx[at + count]) == options)
			count++;
		if (APUS_UNLIKELY(options))
			set_options(u, fd, options, true);
		chunk = send_chunk(u, fd, &tx[at], count);
		if (APUS_UNLIKELY(options))
			set_options(u, fd, options, false);
		if (APUS_UNLIKELY(fd != u->socket[0].fd))
			apus_dp_udp_fit_lane(u, apus_dp_udp_lane_of(u, &tx[at]),
					     apus_counter_get(&q->counters.tx_bytes) - before_bytes,
					     chunk.done < count);
		sent += chunk.sent;
		at += chunk.done;
		if (APUS_UNLIKELY(chunk.done < count) &&
		    (fd != u->socket[0].fd || !apus_dp_udp_add_lane(u, &tx[at])))
			break;
	}
	if (APUS_UNLIKELY(sent < n)) {
		apus_counter_add(&q->counters.tx_dropped, (uint64_t)(at - sent));
		apus_dp_queue_refuse(q, n - at);
	}
	return sent;
}
