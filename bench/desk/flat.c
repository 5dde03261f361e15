/* SPDX-License-Identifier: Apache-2.0 */
/* The feed as plain bytes, for the carriers without types and keys; see desk.h. */
#include "bench/desk/desk.h"

#include <stddef.h>
#include <string.h>

#define LEVEL_BYTES 16
#define NAME_BYTES  9 /* tell all symbols apart; a decoder need not clear the rest */
#define TABLE_BITS  14
static_assert(1 << TABLE_BITS >= 2 * DESK_SYMBOLS, "linear probing needs free places");

struct message {
	alignas(64) struct desk_head head;
	char symbol[DESK_SYMBOL_BYTES];
	uint64_t level_count;
	uint8_t rest[DESK_SAMPLE_BYTES - 48];
};

static struct message outgoing;

void flat_find_symbol(const char symbol[DESK_SYMBOL_BYTES])
{
	static struct {
		char symbol[DESK_SYMBOL_BYTES];
		uint64_t count;
	} table[1 << TABLE_BITS];
	uint64_t at;

	if (desk.type != DESK_QUOTE && desk.type != DESK_BOOK)
		return;
	memcpy(&at, symbol, sizeof(at));
	at = at * UINT64_C(0x9e3779b97f4a7c15) >> (64 - TABLE_BITS);
	while (table[at].count && memcmp(table[at].symbol, symbol, NAME_BYTES) != 0)
		at = (at + 1) % (1 << TABLE_BITS);
	if (table[at].count++ == 0)
		memcpy(table[at].symbol, symbol, NAME_BYTES);
}

const void *flat_encode(const struct desk_event *event, uint32_t *bytes_out)
{
	static uint8_t levels[2][DESK_LEVELS_MAX * LEVEL_BYTES];
	const size_t side_bytes = (size_t)event->level_count * LEVEL_BYTES;

	outgoing.head = event->head;
	memcpy(outgoing.symbol, event->symbol, sizeof(outgoing.symbol));
	*bytes_out = desk.type == DESK_PAGE ? DESK_SAMPLE_BYTES : 64;
	if (desk.type == DESK_BOOK) {
		outgoing.level_count = event->level_count;
		memcpy(outgoing.rest, levels[0], side_bytes);
		memcpy(outgoing.rest + side_bytes, levels[1], side_bytes);
		*bytes_out = (uint32_t)(offsetof(struct message, rest) + 2 * side_bytes);
	}
	return &outgoing;
}

void flat_sent(void)
{
	flat_find_symbol(outgoing.symbol);
}

void flat_deliver(const void *message, size_t bytes)
{
	static struct message incoming;

	memcpy(&incoming, message, bytes);
	flat_find_symbol(incoming.symbol);
	desk_arrived(&incoming.head);
}

void flat_gather(struct flat_datagram *datagram, const struct desk_event *event)
{
	uint32_t bytes;
	const void *message = flat_encode(event, &bytes);

	if (datagram->length + 8 + bytes > sizeof(datagram->bytes))
		carrier_poll();
	memcpy(datagram->bytes + datagram->length, &(uint64_t){bytes}, 8);
	memcpy(datagram->bytes + datagram->length + 8, message, bytes);
	datagram->length += 8 + bytes;
	flat_sent();
}

void flat_scatter(const uint8_t *bytes, size_t length)
{
	uint64_t message_bytes;

	for (size_t at = 0; at < length; at += 8 + message_bytes) {
		memcpy(&message_bytes, bytes + at, 8);
		flat_deliver(bytes + at + 8, message_bytes);
	}
}
