/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns the packets of IEX's DEEP 1.0 feed into quotes and trades. It does no I/O, apart from warnings.
 *
 * A packet (IEX-TP) has a header and numbered messages, each behind its length. Numbers are little-endian.
 * Messages that have come before are skipped. A gap is reported but not filled, which needs IEX's TCP service.
 * lines.h merges several lines, and notices restarts.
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

enum {
	DEEP_BUY = '8',
	DEEP_SELL = '5',
	DEEP_TRADE = 'T',
	DEEP_BREAK = 'B',
	DEEP_STATUS = 'H',
	DEEP_OPERATIONAL_HALT = 'O',
};

/** The sale conditions, which are the flags of a trade. */
enum {
	DEEP_SWEEP = 0x80,
	DEEP_EXTENDED_HOURS = 0x40,
	DEEP_ODD_LOT = 0x20,
	DEEP_TRADE_THROUGH_EXEMPT = 0x10,
	DEEP_CROSS = 0x08,
};

/** The flag of the last level update of an event. Before it, the book may show prices that never existed. */
#define DEEP_EVENT_COMPLETE 1

/** A level update. A trade or a break adds its id. A status has its letter as the flags, and no size or price. */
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
	void (*on_quote)(
		const struct Quote
			*quote); /* the best bid or ask, the status or the doubt has changed */
	void (*on_trade)(const struct Trade *trade);
	struct books books;
	uint64_t next_number; /* 0: no packet has come */
	bool is_doubtful;
	int64_t sent_ns;

	uint64_t packets, single_packets; /* with new messages, and with exactly one message */
	uint64_t bad_packets, gaps, missed, repeated, restarts, shares, broken_shares;
	uint64_t messages[UINT8_MAX + 1]; /* by type */
	uint64_t pauses[DEEP_PAUSE_MAX_US +
			1]; /* between those packets' send times, by microsecond */
};

/** Reads a packet's header. Returns false for a bad packet, which it counts. Its messages then count as missed. */
bool deep_check(struct deep *feed, const void *packet, size_t bytes,
		struct deep_header *header_out);
/** Starts anew with empty books, at the packet with this header. */
void deep_restart(struct deep *feed, const struct deep_header *header);
void deep_apply_checked(struct deep *feed, const struct deep_header *header, const void *packet);
/** All three, for a feed that has one line and never restarts. */
void deep_apply(struct deep *feed, const void *packet, size_t bytes);

#endif
