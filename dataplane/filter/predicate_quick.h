/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The short form of a predicate. A program has one if its fields lie at fixed places in front of, in or
 * behind at most one string, and if its tests are intervals or equalities with short texts. The short
 * form gives the results of its program, also for malformed payloads, in about a third of the
 * instructions. Only predicate.c uses it.
 */
#ifndef APUS_DATAPLANE_PREDICATE_QUICK_H
#define APUS_DATAPLANE_PREDICATE_QUICK_H

#include <string.h>

#include "base/atomics.h"
#include "dataplane/filter/predicate_program.h"

/** The most tests that a short form has. */
#define APUS_DP_QUICK_TESTS 16

/** How a test gets the value that it compares with its interval. */
enum apus_dp_quick_op : uint8_t {
	APUS_DP_QUICK_32,     /* an integer of 32 bits; the interval wraps at 2^32 */
	APUS_DP_QUICK_64,     /* an integer of 64 bits, or a double */
	APUS_DP_QUICK_TEXT,   /* `low` is the text, and `span` is its length */
	APUS_DP_QUICK_NUMBER, /* the ordered key of any other number */
};

/** One test. Its targets are as in struct apus_dp_test. */
struct apus_dp_quick_test {
	enum apus_dp_quick_op op;
	uint8_t load;      /* enum apus_dp_load */
	uint8_t text_bits; /* of a word that ends with the text, the bits in front of the text */
	bool is_behind;    /* `offset` counts from the first member behind the string */
	uint16_t on_true, on_false;
	uint32_t offset;
	uint64_t low, span;
	uint64_t
		negative_mask; /* the bits to flip in a negative number, so that doubles are ordered */
};

struct apus_dp_quick {
	uint32_t head_bytes; /* in front of the string's characters, or all that the tests need */
	uint32_t tail_bytes; /* that the tests need behind the string */
	uint32_t
		string_limit; /* the most bytes of the string with its NUL; 0: there is no string */
	bool looks_at_string; /* the string is a field */
	uint8_t tail_mask;    /* the alignment of what is behind the string, minus 1 */
	uint8_t test_count;
	struct apus_dp_quick_test test[APUS_DP_QUICK_TESTS];
};

/** Makes the short form of a program for one encoding (0: XCDR1, 1: XCDR2). Returns false if there is
 *  none. */
bool apus_dp_quick_make(const struct apus_dp_program *program, int encoding,
			struct apus_dp_quick *quick_out);

/* True if one of the characters is NUL. A payload has at least eight bytes in front of them. */
static inline bool apus_dp_quick_has_nul(const uint8_t *text, uint32_t length)
{
	const uint64_t ones = UINT64_C(0x0101010101010101);
	uint64_t word;

	if (length - 1 >= 8)
		return length && memchr(text, 0, length);
	memcpy(&word, text + length - 8, 8);
	word |= UINT64_MAX >> (8 * length - 1) >> 1;
	return ((word - ones) & ~word & ones << 7) != 0;
}

/* `text_end` is the NUL of the string, which has `length` characters. */
static APUS_ALWAYS_INLINE bool apus_dp_quick_holds(const struct apus_dp_quick_test *t,
						   bool has_string, const uint8_t *field,
						   const uint8_t *text_end, uint32_t length)
{
	uint64_t word;
	uint32_t half;

	if (t->op == APUS_DP_QUICK_32) {
		memcpy(&half, field, sizeof(half));
		return half - (uint32_t)t->low <= (uint32_t)t->span;
	}
	if (t->op == APUS_DP_QUICK_64) {
		memcpy(&word, field, sizeof(word));
		return (word ^ ((uint64_t)((int64_t)word >> 63) & t->negative_mask)) - t->low <=
		       t->span;
	}
	if (!has_string || t->op == APUS_DP_QUICK_NUMBER)
		return apus_dp_predicate_key(t->load, field, false) - t->low <= t->span;
	memcpy(&word, text_end - 8, sizeof(word));
	return length == t->span && word >> t->text_bits == t->low;
}

/** Evaluates the `bytes` bytes behind an encapsulation header of this machine's byte order.
 *  has_string: q->string_limit is not 0. */
static APUS_ALWAYS_INLINE enum apus_dp_verdict apus_dp_quick_eval(const struct apus_dp_quick *q,
								  const uint8_t *body,
								  uint64_t bytes, bool has_string)
{
	const uint8_t *text_end = body, *tail = body;
	uint64_t at = q->head_bytes;
	uint32_t length = 0, i = 0;

	if (APUS_UNLIKELY(at > bytes))
		return APUS_DP_ERROR;
	if (has_string) {
		memcpy(&length, body + at - 4, sizeof(length));
		if (APUS_UNLIKELY(--length >= q->string_limit || length >= bytes - at))
			return APUS_DP_ERROR;
		text_end = body + at + length;
		at = (at + length + 1 + q->tail_mask) & ~(uint64_t)q->tail_mask;
		if (APUS_UNLIKELY(*text_end || (at + q->tail_bytes > bytes && q->tail_bytes) ||
				  (q->looks_at_string &&
				   apus_dp_quick_has_nul(text_end - length, length))))
			return APUS_DP_ERROR;
		tail = q->tail_bytes ? body + at : body;
	}
	/* Jumps lead forward. Walking to their targets lets the processor load a test before the last is decided. */
	for (uint32_t k = 0; i < APUS_DP_TO_REJECT; k++) {
		const struct apus_dp_quick_test *t = &q->test[k];

		if (k >= i)
			i = apus_dp_quick_holds(t, has_string,
						(has_string && t->is_behind ? tail : body) +
							t->offset,
						text_end, length)
				    ? t->on_true
				    : t->on_false;
	}
	return i == APUS_DP_TO_PASS ? APUS_DP_PASS : APUS_DP_REJECT;
}

#endif
