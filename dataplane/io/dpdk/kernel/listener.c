/* SPDX-License-Identifier: Apache-2.0 */
/* See listener.h. */
#include "dataplane/io/dpdk/kernel/listener.h"

#include <errno.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

#define LOAD(size, at)           BPF_STMT(BPF_LD | BPF_ABS | (size), (uint32_t)(at))
#define IF_EQUAL(value, yes, no) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, yes, no)
#define RETURN(bytes)            BPF_STMT(BPF_RET | BPF_K, bytes)
#define ACCEPT_IF(value)         IF_EQUAL(value, 0, 1), RETURN(UINT16_MAX)
#define REQUIRE(value)           IF_EQUAL(value, 1, 0), RETURN(0)
#define LOAD_VLAN                                                             \
	LOAD(BPF_W, SKF_AD_OFF + SKF_AD_VLAN_TAG_PRESENT), IF_EQUAL(0, 2, 0), \
		LOAD(BPF_W, SKF_AD_OFF + SKF_AD_VLAN_TAG),                    \
		BPF_STMT(BPF_ALU | BPF_AND | BPF_K, 0x0fff)

static int open_filtered(int ifindex, struct sock_fprog program)
{
	const struct sockaddr_ll link = {AF_PACKET, htons(ETH_P_ALL), ifindex};
	int fd = socket(AF_PACKET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), error;

	if (fd < 0)
		return -errno;
	setsockopt(fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, &(int){1}, sizeof(int));
	setsockopt(fd, SOL_PACKET, PACKET_AUXDATA, &(int){1}, sizeof(int));
	if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program)) == 0 &&
	    bind(fd, (const struct sockaddr *)&link, sizeof(link)) == 0)
		return fd;
	error = errno;
	close(fd);
	return -error;
}

int apus_dpdk_listener_open(int ifindex, int vlan)
{
	struct sock_filter code[] = {
		LOAD_VLAN,
		IF_EQUAL((uint32_t)vlan, 1, vlan < 0),
		RETURN(0),
		LOAD(BPF_H, 12),
		ACCEPT_IF(ETH_P_ARP),
		IF_EQUAL(ETH_P_IP, 0, 4),
		LOAD(BPF_B, ETH_HLEN + 9),
		ACCEPT_IF(IPPROTO_IGMP),
		RETURN(0),
		REQUIRE(ETH_P_IPV6),
		LOAD(BPF_B, ETH_HLEN + 6),
		ACCEPT_IF(IPPROTO_HOPOPTS), /* MLD has the router alert */
		REQUIRE(IPPROTO_ICMPV6),
		LOAD(BPF_B, ETH_HLEN + 40),
		ACCEPT_IF(ND_NEIGHBOR_SOLICIT),
		ACCEPT_IF(ND_NEIGHBOR_ADVERT),
		RETURN(0),
	};

	return open_filtered(ifindex, (struct sock_fprog){sizeof(code) / sizeof(code[0]), code});
}

ssize_t apus_dpdk_listener_receive(int fd, void *frame_out, size_t bytes, uint16_t *vlan_out)
{
	struct tpacket_auxdata about;
	alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof(about))] = {};
	struct msghdr message = {.msg_iov = &(struct iovec){frame_out, bytes},
				 .msg_iovlen = 1,
				 .msg_control = control,
				 .msg_controllen = sizeof(control)};
	const ssize_t length = recvmsg(fd, &message, 0);

	memcpy(&about, control + CMSG_LEN(0), sizeof(about));
	*vlan_out = about.tp_status & TP_STATUS_VLAN_VALID ? about.tp_vlan_tci & 0x0fff : 0;
	return length;
}

int apus_dpdk_listener_open_tagged(int ifindex)
{
	struct sock_filter code[] = {
		LOAD_VLAN,
		IF_EQUAL(0, 0, 1),
		RETURN(0),
		RETURN(1),
	};

	return open_filtered(ifindex, (struct sock_fprog){sizeof(code) / sizeof(code[0]), code});
}
