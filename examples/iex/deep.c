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

static bool has_price(uint8_t type)
{
	return type == DEEP_BUY || type == DEEP_SELL || type == DEEP_TRADE;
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
		if (length_at(packet + at) > 0 && has_price(packet[at + 2]) &&
		    length_at(packet + at) < sizeof(struct deep_message))
			return "has a level update or trade that is too short";
	}
	return NULL;
}

static void quote(struct deep *feed, struct book *book, int64_t time_ns)
{
	const struct level bid = book_best(book, BUY), ask = book_best(book, SELL);
	struct Quote q = {time_ns,  bid.price, ask.price,
			  bid.size, ask.size,  .is_doubtful = feed->is_doubtful};

	memcpy(q.symbol, book->symbol, sizeof(q.symbol));
	book->has_changed_top = false;
	feed->on_quote(&q);
}

static void apply_message(struct deep *feed, const uint8_t *bytes)
{
	struct deep_message m;
	struct book *book;

	feed->messages[bytes[0]]++;
	if (!has_price(bytes[0]))
		return;
	memcpy(&m, bytes, sizeof(m));
	book = books_get(&feed->books, m.symbol);
	if (m.type == DEEP_TRADE) {
		struct Trade trade = {m.time_ns, m.price, m.size, ""};

		memcpy(trade.symbol, book->symbol, sizeof(trade.symbol));
		feed->on_trade(&trade);
		feed->shares += m.size;
		book->had_trade = true;
		return;
	}
	book_set(book, m.type == DEEP_BUY ? BUY : SELL, (struct level){m.price, m.size});
	if (book->has_changed_top && m.flags & DEEP_EVENT_COMPLETE)
		quote(feed, book, m.time_ns);
}

/* Each session numbers its messages from 1, and begins with empty books. */
static void begin_session(struct deep *feed, const struct deep_header *header)
{
	feed->session = header->session;
	feed->next_number = header->first_number ? header->first_number : 1;
	feed->is_doubtful = feed->next_number > 1;
	if (feed->is_doubtful)
		warnx("joined at message %" PRIu64 ", so the books lack earlier orders",
		      feed->next_number);
	for (struct book *b = feed->books.at; b && b < feed->books.at + feed->books.room; b++) {
		b->sides[BUY].count = b->sides[SELL].count = 0;
		if (b->had_level)
			quote(feed, b, header->sent_ns);
	}
}

static void note_gap(struct deep *feed, uint64_t number)
{
	if (feed->gaps++ < WARNINGS_MAX)
		warnx("gap: messages %" PRIu64 " to %" PRIu64 " are missing", feed->next_number,
		      number - 1);
	feed->missed += number - feed->next_number;
	feed->next_number = number;
	feed->is_doubtful = true;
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

void deep_apply(struct deep *feed, const void *packet, size_t bytes)
{
	struct deep_header header;
	const char *fault = check(packet, bytes, &header);
	const uint8_t *at = packet;
	bool has_news = false;

	if (fault) {
		if (feed->bad_packets++ < WARNINGS_MAX)
			warnx("a packet of %zu bytes %s", bytes, fault);
		return;
	}
	if (feed->next_number == 0 || header.session != feed->session)
		begin_session(feed, &header);
	if (header.first_number > feed->next_number)
		note_gap(feed, header.first_number);
	at += sizeof(header);
	for (uint32_t i = 0; i < header.message_count; i++, at += 2 + length_at(at)) {
		if (header.first_number + i < feed->next_number) {
			feed->repeated++;
			continue;
		}
		feed->next_number++;
		has_news = true;
		if (length_at(at) > 0)
			apply_message(feed, at + 2);
	}
	if (has_news)
		count_packet(feed, &header);
}
