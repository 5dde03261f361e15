/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks every queue of the NIC. Flows from many UDP ports spread over the receive queues, by RSS or by
 * flow rules, and leave through all transmit queues of a port. Where RSS hashes only addresses, the
 * groups of the multicast check have spread. A queue counts as tested once a frame has come through it.
 */
#include "tools/nictest/checks.h"

#include <glob.h>
#include <linux/filter.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#define QUEUES_MAX 512
#define FLOWS_MIN  64
#define FLOWS_MAX  1024
#define LONGEST_NS (5 * NS_PER_SEC)
#define UDP_BYTES  8

struct coverage {
	uint32_t flow_count, dead_count;
	uint32_t queue_count; /* 0: not known */
	uint32_t seen_count;
	bool is_seen[QUEUES_MAX + 1];
};

/* No control message names a datagram's receive queue. So this socket's filter cuts each reply to its
 * header and as many bytes as the queue's number. That needs no privilege. Returns -1 on failure. */
static int open_queue_socket(int family)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_QUEUE)),
		BPF_STMT(BPF_ALU | BPF_ADD, UDP_BYTES + NT_HEADER_BYTES),
		BPF_STMT(BPF_RET | BPF_A, 0),
	};
	const struct sock_fprog program = {sizeof(code) / sizeof(code[0]), code};
	const int fd = socket(family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program)) == 0)
		return fd;
	close(fd);
	return -1;
}

static uint32_t count_files(const char *interface, const char *pattern)
{
	char path[96];
	glob_t found;
	uint32_t count;

	snprintf(path, sizeof(path), "/sys/class/net/%s/%s", interface, pattern);
	if (glob(path, 0, NULL, &found) != 0)
		return 0;
	count = (uint32_t)found.gl_pathc;
	globfree(&found);
	return count;
}

/* The queues of a VLAN, a bond, a bridge or a packet socket say nothing about the NIC's. */
static bool hides_queues(const struct nic_test *t)
{
	const char *name = t->info.driver ? t->options.interface : t->info.interface;

	return count_files(name, "lower_*") > 0 ||
	       (nt_setting_begins(t, "dpdk.port", "net_af_packet") &&
		count_files(name, "queues/rx-*") != 1);
}

static void note_queue(struct coverage *c, uint32_t idx)
{
	if (idx > QUEUES_MAX || c->is_seen[idx])
		return;
	c->is_seen[idx] = true;
	c->seen_count++;
}

static int try_flows(struct nic_test *t, struct coverage *c)
{
	const uint32_t count = t->client_count - 1, wanted = NT_HEADER_BYTES + QUEUES_MAX + 1;
	const uint32_t bytes = wanted < t->payload_bytes ? wanted : t->payload_bytes;
	uint64_t frames;

	for (uint32_t i = 0; i < count; i++) {
		const int rc = nt_open_client(
			t, i + 1,
			t->info.uses_sockets ? open_queue_socket(t->is_ipv6 ? AF_INET6 : AF_INET)
					     : -1);

		if (rc != 0)
			return rc;
		t->probes[i] = (struct nt_probe){.reply_bytes = bytes, .client_idx = i + 1};
	}
	c->dead_count += nt_exchange(t, count);
	c->flow_count += count;
	for (uint32_t i = 0; i < count && t->info.uses_sockets; i++)
		if (t->probes[i].received_bytes && t->probes[i].received_bytes < bytes)
			note_queue(c, t->probes[i].received_bytes - NT_HEADER_BYTES);
	for (uint32_t i = 0; apus_nic_received_frames(t->nic, i, &frames); i++) {
		c->queue_count = i + 1;
		if (frames > 0)
			note_queue(c, i);
	}
	/* The kernel numbers queues from 1, and gives 0 if the driver records none. */
	if ((!t->info.driver && c->is_seen[0] && c->queue_count > 1) || hides_queues(t))
		c->queue_count = 0;
	return 0;
}

static void report(struct nic_test *t, const struct coverage *c)
{
	const bool is_covered = c->queue_count > 0 && c->seen_count >= c->queue_count;
	const char *name = t->options.interface;
	char queues[64] = "the NIC's queues are not visible from here";

	if (c->queue_count)
		snprintf(queues, sizeof(queues), "%u of %u receive queues have delivered",
			 is_covered ? c->queue_count : c->seen_count, c->queue_count);
	if (c->dead_count)
		nt_fix(t,
		       "a queue of either NIC or a link of a bond drops its flows; try one queue (dpdk.queues = 1, "
		       "ethtool -L %s combined 1), and open UDP ports %u to %u",
		       name, t->options.port, t->options.port + NIC_PORT_COUNT - 1);
	else if (c->queue_count)
		nt_fix(t,
		       "the NIC has sent no flow to the others; with a kernel driver, let RSS hash UDP ports "
		       "(ethtool -N %s rx-flow-hash udp%d sdfn); on a veth, the peer must send on as many queues",
		       name, t->is_ipv6 ? 6 : 4);
	else
		nt_fix(t,
		       "use AF_XDP or PCI on the NIC itself; the I/O daemon, AF_PACKET, VLAN devices, bonds and some drivers hide its queues");
	nt_report(t,
		  c->dead_count ? NIC_FAILED
		  : is_covered  ? NIC_PASSED
				: NIC_UNTESTED,
		  "%u of %u flows pass; %s", c->flow_count - c->dead_count, c->flow_count, queues);
}

void nt_check_queues(struct nic_test *t)
{
	const int64_t end_ns = session_now_ns() + LONGEST_NS;
	struct coverage c = {.queue_count = t->info.uses_sockets
						    ? count_files(t->info.interface, "queues/rx-*")
						    : 0};
	int rc = 0;

	while (rc == 0 && !t->is_lost &&
	       (c.flow_count < FLOWS_MIN ||
		(c.seen_count < c.queue_count && c.flow_count < FLOWS_MAX &&
		 session_now_ns() < end_ns)))
		rc = try_flows(t, &c);
	if (rc != 0 && c.dead_count == 0)
		nt_report(t, NIC_UNTESTED, "cannot open another flow: %s", t->why);
	else if (!t->is_lost)
		report(t, &c);
}
