/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a sender pays for a frame whose payload is copied behind its headers, and for one whose
 * payload is attached as an external buffer (docs/operate/dpdk.md). Both take turns; the least time
 * of each is printed. net_null reads no payload, as a card's driver does not.
 *
 * Usage: external_buffers DEVICE     such as net_null0, or net_af_packet0,iface=X,…
 */
#include "bench/common/common.h"

#include <rte_eal.h>
#include <rte_ethdev.h>
#include <stdio.h>

#define BURST        32
#define BURSTS       64 /* of one turn */
#define TURNS        40
#define HEADER_BYTES 126 /* Ethernet, IPv4, UDP, and RTPS up to the payload of a DATA_FRAG */
#define SAMPLE_BYTES (1 << 20)

static struct rte_mempool *pool;
static uint8_t sample[SAMPLE_BYTES];
/* Keeps one reference of its own, so nothing is ever to be freed. */
static struct rte_mbuf_ext_shared_info shared = {.refcnt = 1};

static struct rte_mbuf *take(void)
{
	struct rte_mbuf *m = rte_pktmbuf_alloc(pool);

	if (!m)
		die("no frame");
	return m;
}

static struct rte_mbuf *frame_of(uint8_t *payload, uint16_t bytes, bool attach)
{
	struct rte_mbuf *m = take(), *tail;
	uint8_t *at = rte_pktmbuf_mtod(m, uint8_t *);

	memset(at, 2, HEADER_BYTES);
	m->pkt_len = m->data_len = HEADER_BYTES + (attach ? 0 : bytes);
	if (!attach) {
		memcpy(at + HEADER_BYTES, payload, bytes);
		return m;
	}
	tail = take();
	rte_mbuf_ext_refcnt_update(&shared, 1);
	rte_pktmbuf_attach_extbuf(tail, payload, (uintptr_t)payload, bytes, &shared);
	tail->pkt_len = tail->data_len = bytes;
	rte_pktmbuf_chain(m, tail);
	return m;
}

/* Nanoseconds a frame. */
static int64_t turn(uint16_t bytes, bool attach)
{
	struct rte_mbuf *frames[BURST];
	int64_t start = now_ns();
	size_t at = 0;

	for (int i = 0; i < BURSTS; i++) {
		for (int k = 0; k < BURST; k++, at += bytes) {
			if (at + bytes > SAMPLE_BYTES)
				at = 0;
			frames[k] = frame_of(sample + at, bytes, attach);
		}
		if (rte_eth_tx_burst(0, 0, frames, BURST) != BURST)
			die("the device is full");
	}
	return (now_ns() - start) / (BURSTS * BURST);
}

static void open_port(char *device)
{
	char *argv[] = {"external", "--no-huge", "--no-shconf",       "-m128",  "--no-telemetry",
			"--no-pci", "-l0",       "--log-level=error", "--vdev", device};
	struct rte_eth_conf conf = {0};

	if (rte_eal_init((int)RTE_DIM(argv), argv) < 0)
		die("DPDK does not start");
	pool = rte_pktmbuf_pool_create("frames", 1024, 256, 0, 16384 + RTE_PKTMBUF_HEADROOM, 0);
	if (!pool || rte_eth_dev_configure(0, 1, 1, &conf) != 0 ||
	    rte_eth_rx_queue_setup(0, 0, 512, SOCKET_ID_ANY, NULL, pool) != 0 ||
	    rte_eth_tx_queue_setup(0, 0, 512, SOCKET_ID_ANY, NULL) != 0 ||
	    rte_eth_dev_start(0) != 0)
		die("the port cannot be opened");
}

int main(int argc, char **argv)
{
	static const uint16_t sizes[] = {1344, 8800};

	if (argc != 2 || argv[1][0] == '-') {
		fprintf(stderr, "usage: external_buffers DEVICE\n");
		return 2;
	}
	open_port(argv[1]);
	memset(sample, 1, sizeof(sample));
	for (size_t i = 0; i < RTE_DIM(sizes); i++) {
		int64_t least[2] = {INT64_MAX, INT64_MAX};

		for (int k = 0; k < 2 * TURNS; k++)
			least[k % 2] = RTE_MIN(least[k % 2], turn(sizes[i], k % 2));
		printf("%u bytes: copied %lld ns, attached %lld ns\n", sizes[i],
		       (long long)least[0], (long long)least[1]);
	}
	return 0;
}
