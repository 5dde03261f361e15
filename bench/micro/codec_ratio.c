/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Serialises an order book in three ways: by its generated codec, by the interpreter, and by straight
 * C that makes the same bytes. The straight decoder checks every length, but accepts only this
 * version of the type. The ways alternate, and each is given its best round.
 *
 * Usage: codec_ratio [ROUNDS]     default 200
 */
#include "base/atomics.h"
#include "bench/common/cpu.h"
#include "codec_book.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define LEVELS  20
#define ROOM    2048 /* holds any book */
#define BOOKS   8
#define REPEATS 400

/* One function serves both directions and all forms. These are constants after inlining. */
struct cursor {
	uint8_t *body;
	size_t at, end;
	bool reads;
	enum apus_extensibility form; /* FINAL in XCDR1, the others in XCDR2 */
};

static alignas(64) uint8_t payloads[BOOKS][ROOM], written[ROOM];
static struct as_final_Level levels[2 * LEVELS], arena[2 * LEVELS];
static struct as_final_Book books[BOOKS], decoded;
static int payload_bytes[BOOKS];

static APUS_ALWAYS_INLINE void align(struct cursor *c, size_t bytes)
{
	if (!c->reads)
		memset(c->body + c->at, 0, bytes);
	c->at = (c->at + bytes - 1) & ~(bytes - 1);
}

static APUS_ALWAYS_INLINE bool move(struct cursor *c, void *value, size_t bytes)
{
	if (APUS_UNLIKELY(c->reads && c->at + bytes > c->end))
		return false;
	memcpy(c->reads ? value : c->body + c->at, c->reads ? c->body + c->at : value, bytes);
	c->at += bytes;
	return true;
}

/* Writes or expects a word, in the forms from `first` on. */
static APUS_ALWAYS_INLINE bool word(struct cursor *c, enum apus_extensibility first, uint32_t value)
{
	uint32_t seen = value;

	return c->form < first || (move(c, &seen, 4) && APUS_LIKELY(seen == value));
}

/* Writes or expects the length of the object from `start` to here. */
static APUS_ALWAYS_INLINE bool dheader(const struct cursor *c, size_t start)
{
	struct cursor back = *c;

	back.at = start - 4;
	return word(&back, APUS_APPENDABLE, (uint32_t)(c->at - start));
}

static APUS_ALWAYS_INLINE bool move_string(struct cursor *c, char *text, size_t room)
{
	uint32_t bytes = c->reads ? 0 : (uint32_t)strnlen(text, room) + 1;
	const uint8_t *first = c->body + c->at + 4;

	if (!move(c, &bytes, 4) || bytes - 1 >= room)
		return false;
	__asm__("" : "+r"(bytes)); /* with a known range, GCC would use the slow `rep movs` */
	if (!move(c, text, bytes) || (c->reads && memchr(first, 0, bytes) != first + bytes - 1))
		return false;
	align(c, 4);
	return true;
}

static APUS_ALWAYS_INLINE bool move_side(struct cursor *c, struct apus_sequence *side,
					 struct as_final_Level *room)
{
	const size_t start = c->at += c->form ? 4 : 0;

	if (c->reads)
		*side = (struct apus_sequence){.data = room};
	if (!move(c, &side->length, 4) || side->length > LEVELS)
		return false;
	for (struct as_final_Level *l = side->data, *last = l + side->length; l < last; l++) {
		if (c->form == APUS_FINAL)
			align(c, 8);
		if (!word(c, APUS_APPENDABLE, c->form == APUS_MUTABLE ? 32 : 20) ||
		    !word(c, APUS_MUTABLE, 0x30000000) || !move(c, &l->price, 8) ||
		    !word(c, APUS_MUTABLE, 0x30000001) || !move(c, &l->quantity, 8) ||
		    !word(c, APUS_MUTABLE, 0x20000002) || !move(c, &l->orders, 4))
			return false;
	}
	return dheader(c, start);
}

/* Returns the bytes of the payload, or -1. */
static APUS_ALWAYS_INLINE int move_book(struct cursor c, struct as_final_Book *book)
{
	static const uint32_t encapsulations[] = {0x100, 0x900, 0xb00};

	if (!word(&c, APUS_FINAL, encapsulations[c.form]))
		return -1;
	c = (struct cursor){c.body + 4, c.form ? 4 : 0, c.end - 4, c.reads, c.form};
	if (!word(&c, APUS_MUTABLE, 0xd0000000) ||
	    !move_string(&c, book->symbol, sizeof(book->symbol)) ||
	    !word(&c, APUS_MUTABLE, 0x50000001) ||
	    !move_string(&c, book->venue, sizeof(book->venue)))
		return -1;
	if (c.form == APUS_FINAL)
		align(&c, 8);
	if (!word(&c, APUS_MUTABLE, 0x30000002) || !move(&c, &book->time_ns, 8) ||
	    !word(&c, APUS_MUTABLE, 0x50000003) || !move_side(&c, &book->bids, arena) ||
	    !word(&c, APUS_MUTABLE, 0x50000004) || !move_side(&c, &book->asks, arena + LEVELS))
		return -1;
	return dheader(&c, 4) ? (int)c.at + 4 : -1;
}

static APUS_ALWAYS_INLINE int straight_in(enum apus_extensibility form, bool reads, int i)
{
	return reads ? move_book((struct cursor){payloads[i], 0, payload_bytes[i], true, form},
				 &decoded)
		     : move_book((struct cursor){written, 0, ROOM, false, form}, &books[i]);
}

static APUS_NOINLINE int straight(enum apus_extensibility form, bool reads, int i)
{
	switch (form) {
	case APUS_FINAL: return straight_in(APUS_FINAL, reads, i);
	case APUS_APPENDABLE: return straight_in(APUS_APPENDABLE, reads, i);
	default: return straight_in(APUS_MUTABLE, reads, i);
	}
}

static void require(bool holds, const char *fault)
{
	if (holds)
		return;
	fprintf(stderr, "codec_ratio: %s\n", fault);
	exit(1);
}

static int encode(const struct apus_type *type, const void *book, uint8_t *out)
{
	return apus_type_encode(type, book, type->extensibility ? APUS_XCDR2 : APUS_XCDR1, false,
				out, ROOM);
}

/* CPU nanoseconds for one book. `type` is NULL for straight C. */
static double measure(const struct apus_type *type, enum apus_extensibility form, bool reads)
{
	struct timespec start, end;
	int results = 0;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &start);
	for (int n = 0; n < REPEATS; n++)
		for (int i = 0; i < BOOKS; i++)
			results |=
				!type    ? straight(form, reads, i)
				: !reads ? encode(type, &books[i], written)
					 : apus_type_decode(type, payloads[i], payload_bytes[i],
							    false, &decoded, arena, sizeof(arena));
	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &end);
	require(results >= 0, "a book was refused");
	return ((end.tv_sec - start.tv_sec) * 1e9 + (end.tv_nsec - start.tv_nsec)) /
	       (REPEATS * BOOKS);
}

static void print_rows(const struct apus_type *type, const char *name, int rounds)
{
	const enum apus_extensibility form = type->extensibility;
	struct apus_type interpreted = *type;
	const struct apus_type *const ways[] = {type, &interpreted, NULL};
	struct apus_op ops[APUS_OPS_MAX];

	interpreted.ops_xcdr1 = interpreted.ops_xcdr2 =
		apus_type_program(type, form ? APUS_XCDR2 : APUS_XCDR1, ops) ? ops : NULL;
	for (int i = 0; i < BOOKS; i++) {
		const int bytes = payload_bytes[i] = encode(type, &books[i], payloads[i]);

		require(bytes > 0 && straight(form, false, i) == bytes &&
				!memcmp(written, payloads[i], bytes),
			"straight C writes other bytes");
		require(straight(form, true, i) == bytes &&
				encode(type, &decoded, written) == bytes &&
				!memcmp(written, payloads[i], bytes),
			"straight C reads another value");
	}
	for (int reads = 0; reads < 2; reads++) {
		double best[] = {1e9, 1e9, 1e9};

		for (int n = 0; n < 3 * rounds; n++) {
			const double ns = measure(ways[n % 3], form, reads);

			best[n % 3] = ns < best[n % 3] ? ns : best[n % 3];
		}
		printf("| %s, %s | %.0f ns | %.0f ns | %.0f ns | %.2f |\n", name,
		       reads ? "read" : "write", best[0], best[1], best[2], best[0] / best[2]);
	}
}

int main(int argc, char **argv)
{
	const int rounds = argc > 1 ? atoi(argv[1]) : 200;
	char cpu[128];

	require(rounds > 0 && rounds <= 10000, "ROUNDS must be from 1 to 10000");
	for (int i = 0; i < 2 * LEVELS; i++)
		levels[i] = (struct as_final_Level){50 + i / 8.0, 100 * i, i};
	for (int i = 0; i < BOOKS; i++) {
		books[i] = (struct as_final_Book){
			"", "XETR", i, {LEVELS - i, 0, levels}, {10 + i, 0, levels + LEVELS}};
		memset(books[i].symbol, 'A' + i, 3 + i);
	}
	cpu_model(cpu, sizeof(cpu));
	printf("CPU time for an order book of 30 levels, best of %d rounds. %s\n\n"
	       "| | Generated | Interpreted | Straight C | Generated / straight |\n"
	       "| --- | ---: | ---: | ---: | ---: |\n",
	       rounds, cpu);
	print_rows(&as_final_Book_type, "Final, XCDR1", rounds);
	print_rows(&as_appendable_Book_type, "Appendable, XCDR2", rounds);
	print_rows(&as_mutable_Book_type, "Mutable, XCDR2", rounds);
	return 0;
}
