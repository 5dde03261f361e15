/* SPDX-License-Identifier: Apache-2.0 */
/* See deep.h. */
#include "deep.h"

#include <err.h>
#include <inttypes.h>
#include <string.h>

/* A flood of warnings would make the handler miss more. The counters go on. */
#define WARNINGS_MAX 10

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "the structs are read as they lie");

static size_t length_at(const uint8_t *at)
{
	return at[0] | (size_t)at[1] << 8;
}

/* Returns the bytes of a message that are read, or 0 if its type is not used. */
static size_t used_bytes(uint8_t type)
{
	switch (type) {
	case DEEP_BUY:
	case DEEP_SELL: return sizeof(struct deep_message);
	case DEEP_TRADE:
	case DEEP_BREAK: return sizeof(struct deep_message) + sizeof(int64_t);
	case DEEP_STATUS:
	case DEEP_OPERATIONAL_HALT: return offsetof(struct deep_message, size);
	default: return 0;
	}
}

/* Returns what is wrong with a packet, or NULL. */
static const char *check(const uint8_t *packet, size_t bytes, struct deep_header *header_out)
{
	size_t at = sizeof(*header_out), end;

	if (bytes < at)
		return "is truncated within its header";
	memcpy(header_out, packet, at);
	if (header_out->version != 1 || header_out->protocol != DEEP_PROTOCOL)
		return "is not of IEX's DEEP feed";
	if (header_out->first_number == 0 && header_out->message_count)
		return "has the message number 0";
	end = at + header_out->payload_bytes;
	if (bytes < end)
		return "is truncated: its header announces more";
	for (uint32_t i = 0; i < header_out->message_count; i++, at += 2 + length_at(packet + at)) {
		if (end - at < 2 || end - at - 2 < length_at(packet + at))
			return "is truncated within a message";
		if (length_at(packet + at) > 0 &&
		    length_at(packet + at) < used_bytes(packet[at + 2]))
			return "has a message that is too short for its type";
	}
	return NULL;
}

static void quote(struct deep *feed, struct book *book, int64_t time_ns)
{
	const struct level bid = book_best(book, BUY), ask = book_best(book, SELL);
	struct Quote q = {time_ns,
			  bid.price,
			  ask.price,
			  bid.size,
			  ask.size,
			  .is_doubtful = feed->is_doubtful,
			  .status = book->status,
			  .is_halted_on_iex = book->is_halted_on_iex};

	memcpy(q.symbol, book->symbol, sizeof(q.symbol));
	book->has_changed_top = false;
	book->had_quote = true;
	feed->on_quote(&q);
}

static void apply_trade(struct deep *feed, struct book *book, const uint8_t *bytes)
{
	struct deep_message m;
	struct Trade trade;

	memcpy(&m, bytes, sizeof(m));
	trade = (struct Trade){m.time_ns, m.price, .size = m.size, .conditions = m.flags,
			       .is_break = m.type == DEEP_BREAK};
	memcpy(&trade.id, bytes + sizeof(m), sizeof(trade.id));
	memcpy(trade.symbol, book->symbol, sizeof(trade.symbol));
	feed->on_trade(&trade);
	*(trade.is_break ? &feed->broken_shares : &feed->shares) += m.size;
	book->had_trade |= !trade.is_break;
}

/* The feed begins with the status of every symbol. Only a change is news. */
static void apply_status(struct deep *feed, struct book *book, const uint8_t *bytes)
{
	const struct book before = *book;
	int64_t time_ns;

	memcpy(&time_ns, bytes + offsetof(struct deep_message, time_ns), sizeof(time_ns));
	if (bytes[0] == DEEP_STATUS)
		book->status = (char)bytes[1];
	else
		book->is_halted_on_iex = bytes[1] == 'O';
	if (book->status != before.status || book->is_halted_on_iex != before.is_halted_on_iex)
		quote(feed, book, time_ns);
}

static void apply_level(struct deep *feed, struct book *book, const uint8_t *bytes)
{
	struct deep_message m;

	memcpy(&m, bytes, sizeof(m));
	book_set(book, m.type == DEEP_BUY ? BUY : SELL, (struct level){m.price, m.size});
	if (book->has_changed_top && m.flags & DEEP_EVENT_COMPLETE)
		quote(feed, book, m.time_ns);
}

static void apply_message(struct deep *feed, const uint8_t *bytes)
{
	struct book *book;

	feed->messages[bytes[0]]++;
	if (used_bytes(bytes[0]) == 0)
		return;
	book = books_get(&feed->books, bytes + offsetof(struct deep_message, symbol));
	if (bytes[0] == DEEP_BUY || bytes[0] == DEEP_SELL)
		apply_level(feed, book, bytes);
	else if (bytes[0] == DEEP_TRADE || bytes[0] == DEEP_BREAK)
		apply_trade(feed, book, bytes);
	else
		apply_status(feed, book, bytes);
}

void deep_restart(struct deep *feed, const struct deep_header *header)
{
	if (feed->next_number && feed->restarts++ < WARNINGS_MAX)
		warnx("the feed starts again after message %" PRIu64 ", with empty books",
		      feed->next_number - 1);
	feed->next_number = header->first_number ? header->first_number : 1;
	feed->is_doubtful = feed->next_number > 1;
	if (feed->is_doubtful)
		warnx("joined at message %" PRIu64 ", so the books lack earlier orders",
		      feed->next_number);
	for (struct book *b = feed->books.at; b && b < feed->books.at + feed->books.room; b++) {
		b->sides[BUY].count = b->sides[SELL].count = 0;
		b->status = 'T';
		b->is_halted_on_iex = false;
		if (b->had_quote)
			quote(feed, b, header->sent_ns);
	}
}

/* The missing messages may concern any symbol, so each quote is published again as doubtful. */
static void note_gap(struct deep *feed, const struct deep_header *header)
{
	if (feed->gaps++ < WARNINGS_MAX)
		warnx("gap: messages %" PRIu64 " to %" PRIu64 " are missing", feed->next_number,
		      header->first_number - 1);
	feed->missed += header->first_number - feed->next_number;
	feed->next_number = header->first_number;
	if (feed->is_doubtful)
		return;
	feed->is_doubtful = true;
	for (struct book *b = feed->books.at; b && b < feed->books.at + feed->books.room; b++)
		if (b->had_quote)
			quote(feed, b, header->sent_ns);
}

static void count_packet(struct deep *feed, const struct deep_header *header)
{
	const uint64_t pause_us =
		((uint64_t)header->sent_ns - (uint64_t)feed->sent_ns + 500) / 1000;

	if (feed->packets++ > 0)
		feed->pauses[pause_us < DEEP_PAUSE_MAX_US ? pause_us : DEEP_PAUSE_MAX_US]++;
	feed->single_packets += header->message_count == 1;
	feed->sent_ns = header->sent_ns;
}

bool deep_check(struct deep *feed, const void *packet, size_t bytes, struct deep_header *header_out)
{
	const char *fault = check(packet, bytes, header_out);

	if (fault && feed->bad_packets++ < WARNINGS_MAX)
		warnx("a packet of %zu bytes %s", bytes, fault);
	return !fault;
}

void deep_apply_checked(struct deep *feed, const struct deep_header *header, const void *packet)
{
	const uint8_t *at = (const uint8_t *)packet + sizeof(*header);
	bool has_news = false;

	if (header->first_number > feed->next_number)
		note_gap(feed, header);
	for (uint32_t i = 0; i < header->message_count; i++, at += 2 + length_at(at)) {
		if (header->first_number + i < feed->next_number) {
			feed->repeated++;
			continue;
		}
		feed->next_number++;
		has_news = true;
		if (length_at(at) > 0)
			apply_message(feed, at + 2);
	}
	if (has_news)
		count_packet(feed, header);
}

void deep_apply(struct deep *feed, const void *packet, size_t bytes)
{
	struct deep_header header;

	if (!deep_check(feed, packet, bytes, &header))
		return;
	if (feed->next_number == 0)
		deep_restart(feed, &header);
	deep_apply_checked(feed, &header, packet);
}
