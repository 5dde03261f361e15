/* SPDX-License-Identifier: Apache-2.0 */
/* The order book of each symbol, by price level. The tables grow, and the program ends if memory runs out. */
#ifndef APUS_EXAMPLES_IEX_BOOKS_H
#define APUS_EXAMPLES_IEX_BOOKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SYMBOL_BYTES 8

enum { BUY, SELL };

struct level {
	int64_t price;
	uint32_t size;
};

/** The best level is the last, because most changes are near it. */
struct side {
	struct level *levels;
	uint32_t count, room;
};

struct book {
	uint64_t key; /* the symbol as the feed spells it */
	struct side sides[2];
	char symbol[SYMBOL_BYTES + 1];
	char status; /* as in a Quote */
	bool is_halted_on_iex;
	bool is_used, has_changed_top, had_level, had_quote, had_trade;
};

/** A hash table. All zero is empty. */
struct books {
	struct book *at;
	size_t count, room;
};

/** Finds or adds the book of a symbol that is padded with blanks. The book can move with the next call. */
struct book *books_get(struct books *books, const void *padded_symbol);
/** Sets the size at a price. A size of 0 removes the level. */
void book_set(struct book *book, int side_idx, struct level level);
/** Returns the best level, or zeros. */
struct level book_best(const struct book *book, int side_idx);
void books_free(struct books *books);

#endif
