/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tick to trade over memif. An exchange sends a packet of IEX's DEEP feed. The handler of examples/iex, in another
 * process, updates its book and publishes the quote, which a strategy takes. The exchange and the strategy share one
 * thread, so that two cores suffice. The time runs from before the packet's send until after the take.
 *
 * tick.c plays all three. Each program links it with one *carrier*, which defines the functions below.
 */
#ifndef APUS_BENCH_TICK_H
#define APUS_BENCH_TICK_H

#include "bench/common/common.h"
#include "examples/iex/deep.h"

struct __attribute__((packed)) tick_packet {
	struct deep_header header;
	uint16_t message_bytes;
	struct deep_message message;
};

const char *carrier_version(void);
/** `port` is the setting dpdk.port=DEVICE. The handler opens first. It gives each packet to `feed`. */
void carrier_open(const char *port, struct deep *feed);
/** One iteration of the carrier's own work. Returns true once it is connected. */
bool carrier_poll(void);
void carrier_close(void);

/** The exchange's call. */
void carrier_send(const struct tick_packet *packet);
/** The handler's calls. */
void carrier_receive(void);
void carrier_publish(const struct Quote *quote);
/** The strategy's call. Returns false if there is no quote yet. */
bool carrier_take(struct Quote *quote_out);

#endif
