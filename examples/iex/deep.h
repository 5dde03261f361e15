/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns the packets of IEX's DEEP 1.0 feed into quotes and trades. It does no I/O, apart from warnings.
 *
 * A packet (IEX-TP) has a header and numbered messages, each behind its length. Numbers are little-endian.
 * Messages that have come before are skipped. A gap is reported but not filled, which needs IEX's TCP service.
 */
#ifndef APUS_EXAMPLES_IEX_DEEP_H
#define APUS_EXAMPLES_IEX_DEEP_H

#include "books.h"
#include "iex.h"

#define DEEP_GROUP    "233.215.21.4"
#define DEEP_PORT     10378
#define DEEP_PROTOCOL 0x8004

struct __attribute__((packed)) deep_header {
	uint8_t version, reserved;
	uint16_t protocol;
	uint32_t channel, session;
	uint16_t payload_bytes, message_count; /* no messages: a heartbeat */
	uint64_t stream_offset, first_number;
	int64_t sent_ns;
};

enum { DEEP_BUY = '8', DEEP_SELL = '5', DEEP_TRADE = 'T' };

/** The flag of the last level update of an event. Before it, the book may show prices that never existed. */
#define DEEP_EVENT_COMPLETE 1

/** A level update, and how a trade begins. */
struct __attribute__((packed)) deep_message {
	uint8_t type, flags;
	int64_t time_ns;
	char symbol[SYMBOL_BYTES];
	uint32_t size;
	int64_t price;
};

#define DEEP_PAUSE_MAX_US 10000

/** Set the two functions, and zero the rest. */
struct deep {
	void (*on_quote)(const struct Quote *quote); /* the best bid or ask has changed */
	void (*on_trade)(const struct Trade *trade);
	struct books books;
	uint32_t session;
	uint64_t next_number; /* 0: no packet has come */
	bool is_doubtful;
	int64_t sent_ns;

	uint64_t packets, single_packets; /* with new messages, and with exactly one message */
	uint64_t bad_packets, gaps, missed, repeated, shares;
	uint64_t messages[UINT8_MAX + 1]; /* by type */
	uint64_t pauses[DEEP_PAUSE_MAX_US +
			1]; /* between those packets' send times, by microsecond */
};

/** Applies a packet. A bad one changes nothing, so its messages count as missed. */
void deep_apply(struct deep *feed, const void *packet, size_t bytes);

#endif
