/* SPDX-License-Identifier: Apache-2.0 */
/* The XDP program: it redirects a port's own frames to its sockets, and passes all others to the kernel. */
#include "filter_maps.h"

#include <linux/bpf.h>
#include <linux/if_ether.h>
#include <linux/in.h>
#include <linux/ip.h>
#include <linux/ipv6.h>
#include <stdbool.h>

#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

#define ARP_BYTES        28
#define ND_BYTES         24
#define ND_SOLICITATION  135
#define ND_ADVERTISEMENT 136
#define UDP_BYTES        8
#define EXTENSIONS_MAX   3

/* Set before the program is loaded. Each frame then gets its time, and the complement of that, as
 * metadata. Otherwise the verifier skips that code, whose helper some kernels lack. */
const volatile bool adds_times = false;

struct datagram {
	__be32 source[4];
	__u32 id;
	struct apus_xdp_key to;
};

struct {
	__uint(type, BPF_MAP_TYPE_XSKMAP);
	__uint(max_entries, APUS_XDP_QUEUES_MAX);
	__uint(key_size, sizeof(__u32));
	__uint(value_size, sizeof(__u32));
} xsks_map SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, APUS_XDP_QUEUES_MAX);
	__type(key, __u32);
	__type(value, struct apus_xdp_owner);
} owners SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, APUS_XDP_QUEUES_MAX);
	__type(key, __u32);
	__type(value, struct apus_xdp_notes);
} notes SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__uint(max_entries, APUS_XDP_WANTED_MAX);
	__type(key, struct apus_xdp_key);
	__type(value, __u32);
} wanted SEC(".maps");

/* Fragmented datagrams for a joined group, whose first fragment named another UDP port. */
struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, 4096);
	__type(key, struct datagram);
	__type(value, __u32);
} foreign SEC(".maps");

static __always_inline bool is_wanted(const struct apus_xdp_key *key)
{
	return bpf_map_lookup_elem(&wanted, key) != NULL;
}

static __always_inline bool wants_group_udp(const struct datagram *d, const __u8 *udp,
					    const __u8 *end, bool is_first, bool has_more)
{
	struct apus_xdp_key key = d->to;
	const __u32 unused = 0;

	if (!is_first)
		return is_wanted(&key) && !bpf_map_lookup_elem(&foreign, d);
	if (udp + UDP_BYTES > end)
		return false;
	key.port = *(const __be16 *)(udp + 2);
	if (is_wanted(&key)) {
		if (has_more) /* ids repeat */
			bpf_map_delete_elem(&foreign, d);
		return true;
	}
	if (has_more && is_wanted(&d->to))
		bpf_map_update_elem(&foreign, d, &unused, BPF_ANY);
	return false;
}

/* A packet from our address shows a conflict. */
static __always_inline bool wants_arp(struct apus_xdp_key *key, const __u8 *arp, const __u8 *end)
{
	if (arp + ARP_BYTES > end)
		return false;
	__builtin_memcpy(&key->ip[3], arp + 24, 4);
	if (is_wanted(key))
		return true;
	__builtin_memcpy(&key->ip[3], arp + 14, 4);
	return is_wanted(key);
}

/* A broadcast has a group's MAC, and is wanted by its UDP port as a group is. */
static __always_inline bool wants_ipv4(struct datagram *d, bool is_for_group, const __u8 *at,
				       const __u8 *end)
{
	const struct iphdr *ip = (const void *)at;

	if (at + sizeof(*ip) > end)
		return false;
	d->to.ip[3] = ip->daddr;
	if (!is_for_group && !IN_MULTICAST(bpf_ntohl(ip->daddr)))
		return is_wanted(&d->to);
	d->source[3] = ip->saddr;
	d->id = ip->id;
	return ip->protocol == IPPROTO_UDP && wants_group_udp(d, at + ip->ihl * sizeof(__u32), end,
							      !(ip->frag_off & bpf_htons(0x1fff)),
							      ip->frag_off & bpf_htons(0x2000));
}

static __always_inline bool wants_nd(struct apus_xdp_key *key, const __u8 *icmp, const __u8 *end)
{
	if (icmp + ND_BYTES > end || (icmp[0] != ND_SOLICITATION && icmp[0] != ND_ADVERTISEMENT))
		return false;
	__builtin_memcpy(key->ip, icmp + 8, sizeof(key->ip));
	return is_wanted(key);
}

static __always_inline bool wants_ipv6(struct datagram *d, const __u8 *at, const __u8 *end)
{
	const struct ipv6hdr *ip = (const void *)at;
	__u16 fragment = 0;
	__u8 next;

	at += sizeof(*ip);
	if (at > end)
		return false;
	__builtin_memcpy(d->to.ip, &ip->daddr, sizeof(d->to.ip));
	if (ip->daddr.in6_u.u6_addr8[0] != 0xff)
		return is_wanted(&d->to);
	__builtin_memcpy(d->source, &ip->saddr, sizeof(d->source));
	next = ip->nexthdr;
	if (next == IPPROTO_ICMPV6)
		return wants_nd(&d->to, at, end);
	for (int i = 0; i < EXTENSIONS_MAX && (next == IPPROTO_HOPOPTS || next == IPPROTO_DSTOPTS);
	     i++) {
		if (at + 8 > end)
			return false;
		next = at[0];
		at += 8 + at[1] * sizeof(__u64);
	}
	if (next == IPPROTO_FRAGMENT && at + 8 <= end) {
		next = at[0];
		fragment = bpf_ntohs(*(const __be16 *)(at + 2));
		d->id = *(const __u32 *)(at + 4);
		at += 8;
	}
	return next == IPPROTO_UDP && wants_group_udp(d, at, end, fragment < 8, fragment & 1);
}

static __always_inline bool wants(const struct apus_xdp_owner *owner, struct apus_xdp_notes *note,
				  const __u8 *at, const __u8 *end)
{
	struct datagram d = {.to.owner = owner->id};
	bool is_for_group;
	__be16 type;

	if (at + ETH_HLEN + 4 > end)
		return false;
	is_for_group = at[0] & 1;
	type = *(const __be16 *)(at + 12);
	at += ETH_HLEN;
	if ((type == bpf_htons(ETH_P_8021Q) || type == bpf_htons(ETH_P_8021AD)) &&
	    !note->has_seen_tag)
		note->has_seen_tag = true;
	if (type == bpf_htons(ETH_P_8021Q)) {
		d.to.vlan = bpf_ntohs(*(const __be16 *)at) & 0x0fff;
		type = *(const __be16 *)(at + 2);
		at += 4;
	}
	if (is_for_group && note->passes_groups)
		return false;
	if (type == bpf_htons(ETH_P_IP))
		return wants_ipv4(&d, is_for_group, at, end);
	if (type == bpf_htons(ETH_P_IPV6))
		return wants_ipv6(&d, at, end);
	return type == bpf_htons(ETH_P_ARP) && wants_arp(&d.to, at, end);
}

static __always_inline void add_time(struct xdp_md *frame)
{
	const __u64 now_ns = bpf_ktime_get_ns();
	__u64 *words;

	if (bpf_xdp_adjust_meta(frame, -2 * (int)sizeof(*words)) != 0)
		return;
	words = (__u64 *)(long)frame->data_meta;
	if (words + 2 > (__u64 *)(long)frame->data)
		return;
	words[0] = now_ns;
	words[1] = ~now_ns;
}

SEC("xdp") int apus_filter_2(struct xdp_md *frame)
{
	const __u32 queue = frame->rx_queue_index;
	const struct apus_xdp_owner *owner = bpf_map_lookup_elem(&owners, &queue);
	struct apus_xdp_notes *note = bpf_map_lookup_elem(&notes, &queue);

	if (!owner || !note ||
	    !wants(owner, note, (const __u8 *)(long)frame->data,
		   (const __u8 *)(long)frame->data_end))
		return XDP_PASS;
	if (adds_times)
		add_time(frame);
	return (int)bpf_redirect_map(&xsks_map, queue, XDP_PASS);
}
