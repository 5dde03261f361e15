/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Bare Ethernet frames over a DPDK port in the benchmark of routes: the floor of `transport = dpdk`. No IP, no
 * protocol. For round trips the following side does what testpmd does: a burst received, its addresses exchanged,
 * the same buffers sent. The port is the setting dpdk.port, as of Apus.
 *
 * With frames.udp = the other side's MAC they have ready-made IPv4 and UDP headers and the length
 * of an RTPS datagram. Behind AF_PACKET and AF_XDP the kernel charges for both, whoever has made
 * the frame.
 *
 * With frames.samples = N, a stream puts up to N samples into each frame, and sends the frames in bursts.
 */
#include "bench/common/common.h"
#include "bench/peers/bare_port.h"
#include "peer.h"

#include <rte_ethdev.h>
#include <rte_ip.h>
#include <rte_mbuf.h>
#include <rte_udp.h>
#include <rte_version.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BURST        64
#define PACKED_BURST 32
#define ENDS_MAX     32
#define ETHER_TYPE   0x88b5 /* for experiments */

/* What RTPS puts in front of a single sample: header, INFO_DST, INFO_TS, DATA, encapsulation. */
#define RTPS_BYTES 76

/* In front of the sample, as far as head_bytes. The last two of those are the topic. */
struct head {
	struct rte_ether_hdr ether;
	struct rte_ipv4_hdr ip;
	struct rte_udp_hdr udp;
	uint8_t rtps[RTPS_BYTES];
};

struct endpoint {
	struct peer_options options;
	struct head head;
	uint16_t head_bytes, topic;
	uint32_t full_bytes; /* of a packed frame; 0: each sample has its own */
	uint16_t packed_count;
	struct rte_mbuf *packed[PACKED_BURST];
};

static struct endpoint *ends[ENDS_MAX];
static uint32_t end_count;
static struct rte_mempool *pool;
static uint16_t port;

/* ---- opening ---- */

static const char *setting(const struct peer_options *o, const char *name)
{
	size_t length = strlen(name);

	for (uint32_t i = 0; o->settings && o->settings[i]; i++)
		if (strncmp(o->settings[i], name, length) == 0 && o->settings[i][length] == '=')
			return o->settings[i] + length + 1;
	return NULL;
}

static void dress_as_udp(struct endpoint *e, const char *mac)
{
	struct head *h = &e->head;
	uint16_t udp_bytes = (uint16_t)(sizeof(h->udp) + RTPS_BYTES + e->options.bytes);

	if (rte_ether_unformat_addr(mac, &h->ether.dst_addr) != 0)
		die("frames.udp: no MAC address");
	/* An echo goes to the source. Were that the interface, its kernel would route the packet. */
	h->ether.src_addr = h->ether.dst_addr;
	e->head_bytes = sizeof(*h);
	h->ether.ether_type = RTE_BE16(RTE_ETHER_TYPE_IPV4);
	h->ip = (struct rte_ipv4_hdr){.version_ihl = RTE_IPV4_VHL_DEF,
				      .total_length = rte_cpu_to_be_16(sizeof(h->ip) + udp_bytes),
				      .time_to_live = 1,
				      .next_proto_id = IPPROTO_UDP,
				      .src_addr = RTE_BE32(RTE_IPV4(10, 77, 0, 1)),
				      .dst_addr = RTE_BE32(RTE_IPV4(10, 77, 0, 2))};
	h->ip.hdr_checksum = rte_ipv4_cksum(&h->ip);
	h->udp.src_port = h->udp.dst_port = RTE_BE16(7411);
	h->udp.dgram_len = rte_cpu_to_be_16(udp_bytes);
}

static void *frames_open(const struct peer_options *o)
{
	const char *device = setting(o, "dpdk.port");
	struct endpoint *e = calloc(1, sizeof(*e));
	uint32_t hash = o->bytes;

	if (!e || !device || end_count == ENDS_MAX)
		return NULL;
	if (!pool)
		pool = bare_port_open(device, &port);
	for (const char *c = o->topic; *c; c++)
		hash = hash * 33 + (uint8_t)*c;
	e->options = *o;
	e->topic = (uint16_t)hash;
	e->head_bytes = sizeof(e->head.ether) + sizeof(e->topic);
	e->head.ether.ether_type = rte_cpu_to_be_16(ETHER_TYPE);
	memset(&e->head.ether.dst_addr, 0xff, 6);
	(void)rte_eth_macaddr_get(port, &e->head.ether.src_addr);
	if (setting(o, "frames.udp"))
		dress_as_udp(e, setting(o, "frames.udp"));
	memcpy((char *)&e->head + e->head_bytes - sizeof(e->topic), &e->topic, sizeof(e->topic));
	if (setting(o, "frames.samples") && !o->echoes) {
		const uint32_t wanted = (uint32_t)strtoul(setting(o, "frames.samples"), NULL, 10);

		e->full_bytes =
			e->head_bytes + o->bytes * RTE_MIN(wanted, RTE_ETHER_MTU / o->bytes);
	}
	ends[end_count++] = e;
	return e;
}

static uint32_t frames_matched(void *endpoint)
{
	struct rte_eth_link link;

	(void)endpoint;
	return rte_eth_link_get_nowait(port, &link) == 0 && link.link_status;
}

/* ---- sending ---- */

static struct rte_mbuf *frame_of(const struct endpoint *e, const void *sample)
{
	struct rte_mbuf *m = rte_pktmbuf_alloc(pool);
	char *at = m ? rte_pktmbuf_append(m, (uint16_t)(e->head_bytes + e->options.bytes)) : NULL;

	if (!at)
		die("no frame");
	rte_memcpy(at, &e->head, e->head_bytes);
	memcpy(at + e->head_bytes, sample, e->options.bytes);
	return m;
}

static uint32_t frames_write_many(void *endpoint, const void *samples, uint32_t count)
{
	struct endpoint *e = endpoint;
	struct rte_mbuf *frames[BURST];
	uint32_t n = count < BURST ? count : BURST, sent;

	for (uint32_t i = 0; i < n; i++)
		frames[i] = frame_of(e, (const uint8_t *)samples + (size_t)i * e->options.bytes);
	sent = rte_eth_tx_burst(port, 0, frames, (uint16_t)n);
	for (uint32_t i = sent; i < n; i++)
		rte_pktmbuf_free(frames[i]);
	return sent;
}

static void frames_drain(void *endpoint)
{
	struct endpoint *e = endpoint;

	for (uint16_t sent = 0; sent < e->packed_count;)
		sent += rte_eth_tx_burst(port, 0, e->packed + sent,
					 (uint16_t)(e->packed_count - sent));
	e->packed_count = 0;
}

static bool frames_write(void *endpoint, const void *sample)
{
	struct endpoint *e = endpoint;
	struct rte_mbuf *last = e->packed_count ? e->packed[e->packed_count - 1] : NULL;

	if (!e->full_bytes)
		return frames_write_many(endpoint, sample, 1) == 1;
	if (last && last->data_len < e->full_bytes) {
		memcpy(rte_pktmbuf_mtod_offset(last, void *, last->data_len), sample,
		       e->options.bytes);
		last->pkt_len = last->data_len += (uint16_t)e->options.bytes;
		return true;
	}
	if (e->packed_count == PACKED_BURST)
		frames_drain(e);
	e->packed[e->packed_count++] = frame_of(e, sample);
	return true;
}

/* ---- receiving ---- */

/* As testpmd does: what was received leaves. */
static uint32_t send_back(struct rte_mbuf **frames, uint16_t n)
{
	uint16_t sent = 0;

	for (uint16_t i = 0; i < n; i++) {
		struct rte_ether_hdr *h = rte_pktmbuf_mtod(frames[i], struct rte_ether_hdr *);
		struct rte_ether_addr from = h->src_addr;

		h->src_addr = h->dst_addr;
		h->dst_addr = from;
	}
	while (sent < n)
		sent += rte_eth_tx_burst(port, 0, frames + sent, (uint16_t)(n - sent));
	return n;
}

static void deliver(const struct endpoint *e, const struct rte_mbuf *m)
{
	const struct head *h = rte_pktmbuf_mtod(m, const struct head *);
	const uint8_t *sample = (const uint8_t *)h + e->head_bytes;

	/* Round trips: what comes back has the topic it left with. */
	if (m->data_len >= e->head_bytes + e->options.bytes &&
	    h->ether.ether_type == e->head.ether.ether_type &&
	    (e->options.echoes ||
	     memcmp(sample - sizeof(e->topic), &e->topic, sizeof(e->topic)) == 0))
		do {
			e->options.on_sample(e->options.user, sample);
			sample += e->options.bytes;
		} while (e->full_bytes &&
			 sample + e->options.bytes <= (const uint8_t *)h + m->data_len);
}

static uint32_t frames_poll(void *endpoint)
{
	struct endpoint *e = endpoint;
	struct rte_mbuf *frames[BURST];
	uint16_t n = rte_eth_rx_burst(port, 0, frames, BURST);

	if (n == 0)
		return 0;
	if (e->options.echoes && e->options.side == 1)
		return send_back(frames, n);
	for (uint16_t i = 0; i < n; i++) {
		if (!e->options.writer)
			deliver(e, frames[i]);
		rte_pktmbuf_free(frames[i]);
	}
	return n;
}

static const char *frames_version(void)
{
	return rte_version();
}

static void frames_leave(void)
{
	rte_eth_dev_stop(port);
	rte_eth_dev_close(port);
}

static const char *const routes[] = {"port", NULL};

static const struct peer frames = {.name = "frames",
				   .open = frames_open,
				   .matched = frames_matched,
				   .write = frames_write,
				   .drain = frames_drain,
				   .routes = routes,
				   .version = frames_version,
				   .poll = frames_poll,
				   .write_many = frames_write_many,
				   .leave = frames_leave};
const struct peer *const peer_frames = &frames;
