/* SPDX-License-Identifier: Apache-2.0 */
/* See books.h. */
#include "books.h"

#include <err.h>
#include <stdlib.h>
#include <string.h>

/* Room for the symbols of a US exchange, so that the table does not grow during the day. */
#define FIRST_ROOM 32768

static void *need(void *memory)
{
	if (!memory)
		errx(1, "there is no memory for the books");
	return memory;
}

static struct book *place_of(const struct books *books, uint64_t key)
{
	size_t idx = (size_t)((key ^ key >> 32) * UINT64_C(0x9e3779b97f4a7c15) >> 32);

	while (books->at[idx &= books->room - 1].is_used && books->at[idx].key != key)
		idx++;
	return &books->at[idx];
}

static void grow(struct books *books)
{
	const struct books old = *books;

	books->room = old.room ? 2 * old.room : FIRST_ROOM;
	books->at = need(calloc(books->room, sizeof(*books->at)));
	for (size_t i = 0; i < old.room; i++)
		if (old.at[i].is_used)
			*place_of(books, old.at[i].key) = old.at[i];
	free(old.at);
}

struct book *books_get(struct books *books, const void *padded_symbol)
{
	struct book *book;
	uint64_t key;

	if (books->count >= books->room / 2)
		grow(books);
	memcpy(&key, padded_symbol, SYMBOL_BYTES);
	book = place_of(books, key);
	if (book->is_used)
		return book;
	*book = (struct book){.key = key, .status = 'T', .is_used = true};
	memcpy(book->symbol, padded_symbol, SYMBOL_BYTES);
	for (int i = SYMBOL_BYTES; i-- > 0 && book->symbol[i] == ' ';)
		book->symbol[i] = '\0';
	books->count++;
	return book;
}

static bool is_better(int side_idx, int64_t price, int64_t other)
{
	return side_idx == BUY ? price > other : price < other;
}

void book_set(struct book *book, int side_idx, struct level level)
{
	struct side *s = &book->sides[side_idx];
	uint32_t end = s->count; /* the levels from here on are better */
	bool exists;

	while (end > 0 && is_better(side_idx, s->levels[end - 1].price, level.price))
		end--;
	exists = end > 0 && s->levels[end - 1].price == level.price;
	book->had_level = true;
	book->has_changed_top |= end == s->count && (exists || level.size);
	if (exists && level.size) {
		s->levels[end - 1] = level;
	} else if (exists) {
		memmove(s->levels + end - 1, s->levels + end, (s->count-- - end) * sizeof(level));
	} else if (level.size) {
		if (s->count == s->room) {
			s->room = s->room ? 2 * s->room : 16;
			s->levels = need(reallocarray(s->levels, s->room, sizeof(level)));
		}
		memmove(s->levels + end + 1, s->levels + end, (s->count++ - end) * sizeof(level));
		s->levels[end] = level;
	}
}

struct level book_best(const struct book *book, int side_idx)
{
	const struct side *s = &book->sides[side_idx];

	return s->count ? s->levels[s->count - 1] : (struct level){0};
}

void books_free(struct books *books)
{
	for (size_t i = 0; i < books->room; i++) {
		free(books->at[i].sides[BUY].levels);
		free(books->at[i].sides[SELL].levels);
	}
	free(books->at);
	*books = (struct books){0};
}
