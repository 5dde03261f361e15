/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The desk's feed in bare frames over the DPDK port of the setting dpdk.port. All topics share the frames, and the
 * writer's poll sends what it has gathered. A frame leaves room for IP and UDP, but has no protocol and no repairs.
 */
#include "bench/desk/desk.h"
#include "bench/peers/bare_port.h"

#include <rte_version.h>
#include <string.h>
#include <unistd.h>

#define HEAD_BYTES 42     /* Ethernet, IPv4 and UDP */
#define ETHER_TYPE 0x88b5 /* for experiments */
#define RX_BURST   16
#define WINDOW     256 /* the rings of a port hold that many of the largest samples */

static const struct rte_ether_hdr ether = {.dst_addr = {{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}},
					   .src_addr = {{2, 0, 0, 0, 0, 1}},
					   .ether_type = RTE_BE16(ETHER_TYPE)};
static struct rte_mempool *pool;
static uint16_t port;
static struct flat_datagram datagram;

const char *carrier_version(void)
{
	return rte_version();
}

void carrier_prepare(void)
{
	desk.window = WINDOW;
}

void carrier_open(bool)
{
	static const char name[] = "dpdk.port=";

	if (!desk.settings[0] || strncmp(desk.settings[0], name, strlen(name)) != 0)
		die("bare frames need --set dpdk.port=DEVICE");
	pool = bare_port_open(desk.settings[0] + strlen(name), &port);
}

void carrier_match(bool)
{
	for (struct rte_eth_link link = {0}; !link.link_status; usleep(1000))
		if (rte_eth_link_get_nowait(port, &link) != 0)
			die("the port does not report its link");
	carrier_read(); /* a memif's client offers its buffers only now */
}

void carrier_close(void)
{
}

void carrier_poll(void)
{
	struct rte_mbuf *frame;
	char *at;

	if (!datagram.length)
		return;
	frame = rte_pktmbuf_alloc(pool);
	if (!frame || !(at = rte_pktmbuf_append(frame, (uint16_t)(HEAD_BYTES + datagram.length))))
		die("no frame");
	memcpy(at, &ether, sizeof(ether));
	memcpy(at + HEAD_BYTES, datagram.bytes, datagram.length);
	while (!rte_eth_tx_burst(port, 0, &frame, 1))
		continue;
	datagram.length = 0;
}

void carrier_write(const struct desk_event *event)
{
	flat_gather(&datagram, event);
}

void carrier_read(void)
{
	struct rte_mbuf *frames[RX_BURST];
	const uint16_t count = rte_eth_rx_burst(port, 0, frames, RX_BURST);

	for (uint16_t i = 0; i < count; i++)
		if (rte_pktmbuf_mtod(frames[i], struct rte_ether_hdr *)->ether_type ==
		    ether.ether_type)
			flat_scatter(rte_pktmbuf_mtod_offset(frames[i], uint8_t *, HEAD_BYTES),
				     frames[i]->data_len - HEAD_BYTES);
	if (count)
		rte_pktmbuf_free_bulk(frames, count);
}
