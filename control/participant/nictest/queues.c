/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks every queue of the NIC. Flows from many UDP ports spread over the receive queues, by RSS or by
 * flow rules, and leave through all transmit queues of a port. Where RSS hashes only addresses, the
 * groups of the multicast check have spread. A queue counts as tested once a frame has come through it.
 */
#include "control/participant/nictest/nictest.h"

#include <glob.h>
#include <linux/filter.h>
#include <stdio.h>
#include <unistd.h>

#define QUEUES_MAX 512
#define FLOWS_MIN  64
#define FLOWS_MAX  1024
#define LONGEST_NS (5 * APUS_NS_PER_SEC)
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
		BPF_STMT(BPF_ALU | BPF_ADD, UDP_BYTES + APUS_NT_HEADER_BYTES),
		BPF_STMT(BPF_RET | BPF_A, 0),
	};
	const struct sock_fprog program = {APUS_ARRAY_LENGTH(code), code};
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
static bool hides_queues(const struct apus_nt *t)
{
	const char *name = t->port ? t->options.interface : t->interface.name;

	return count_files(name, "lower_*") > 0 ||
	       (strncmp(t->config->dpdk_port, "net_af_packet", 13) == 0 &&
		count_files(name, "queues/rx-*") != 1);
}

static void note_queue(struct coverage *c, uint32_t idx)
{
	if (idx > QUEUES_MAX || c->is_seen[idx])
		return;
	c->is_seen[idx] = true;
	c->seen_count++;
}

static int try_flows(struct apus_nt *t, struct coverage *c)
{
	const uint32_t count = t->client_count - 1, wanted = APUS_NT_HEADER_BYTES + QUEUES_MAX + 1;
	const uint32_t bytes = wanted < t->payload_bytes ? wanted : t->payload_bytes;
	uint64_t frames;

	for (uint32_t i = 0; i < count; i++) {
		const int rc = apus_nt_open_client(
			t, i + 1, apus_nt_uses_sockets(t) ? open_queue_socket(t->peer.family) : -1);

		if (rc != 0)
			return rc;
		t->probes[i] = (struct apus_nt_probe){.reply_bytes = bytes, .client_idx = i + 1};
	}
	c->dead_count += apus_nt_exchange(t, count);
	c->flow_count += count;
	for (uint32_t i = 0; i < count && apus_nt_uses_sockets(t); i++)
		if (t->probes[i].received_bytes && t->probes[i].received_bytes < bytes)
			note_queue(c, t->probes[i].received_bytes - APUS_NT_HEADER_BYTES);
	for (uint32_t i = 0; t->port && t->plugin->port_queue_frames(t->port, i, &frames); i++) {
		c->queue_count = i + 1;
		if (frames > 0)
			note_queue(c, i);
	}
	/* The kernel numbers queues from 1, and gives 0 if the driver records none. */
	if ((!t->port && c->is_seen[0] && c->queue_count > 1) || hides_queues(t))
		c->queue_count = 0;
	return 0;
}

static void report(struct apus_nt *t, const struct coverage *c)
{
	const bool is_covered = c->queue_count > 0 && c->seen_count >= c->queue_count;
	const char *name = t->options.interface;
	char queues[64] = "the NIC's queues are not visible from here";

	if (c->queue_count)
		snprintf(queues, sizeof(queues), "%u of %u receive queues have delivered",
			 is_covered ? c->queue_count : c->seen_count, c->queue_count);
	if (c->dead_count)
		apus_nt_fix(
			t,
			"a queue of either NIC or a link of a bond drops its flows; try one queue (dpdk.queues = 1, "
			"ethtool -L %s combined 1), and open UDP ports %u to %u",
			name, t->options.port, t->options.port + APUS_NIC_PORT_COUNT - 1);
	else if (c->queue_count)
		apus_nt_fix(
			t,
			"the NIC has sent no flow to the others; with a kernel driver, let RSS hash UDP ports "
			"(ethtool -N %s rx-flow-hash udp%d sdfn); on a veth, the peer must send on as many queues",
			name, t->peer.family == AF_INET6 ? 6 : 4);
	else
		apus_nt_fix(
			t,
			"use AF_XDP or PCI on the NIC itself; the I/O daemon, AF_PACKET, VLAN devices, bonds and some drivers hide its queues");
	apus_nt_report(t,
		       c->dead_count ? APUS_NIC_FAILED
		       : is_covered  ? APUS_NIC_PASSED
				     : APUS_NIC_UNTESTED,
		       "%u of %u flows pass; %s", c->flow_count - c->dead_count, c->flow_count,
		       queues);
}

void apus_nt_check_queues(struct apus_nt *t)
{
	const int64_t end_ns = apus_mono_now().ns + LONGEST_NS;
	struct coverage c = {.queue_count = apus_nt_uses_sockets(t)
						    ? count_files(t->interface.name, "queues/rx-*")
						    : 0};
	int rc = 0;

	while (rc == 0 && !t->is_lost &&
	       (c.flow_count < FLOWS_MIN ||
		(c.seen_count < c.queue_count && c.flow_count < FLOWS_MAX &&
		 apus_mono_now().ns < end_ns)))
		rc = try_flows(t, &c);
	if (rc != 0 && c.dead_count == 0)
		apus_nt_report(t, APUS_NIC_UNTESTED, "cannot open another flow: %s", t->why);
	else if (!t->is_lost)
		report(t, &c);
}
