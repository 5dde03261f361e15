/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Support for the serialisers that apus-idlc generates. Applications call nothing in this file.
 *
 * A codec handles whole little-endian samples of one type in one representation. Its decoder and
 * key extractors may decline any input; the library then interprets the descriptor, and that alone
 * defines a valid sample. All functions run on any thread, and neither allocate nor keep a pointer.
 *
 * `body` is the payload behind its encapsulation header, and `at` and `end` are offsets in it. Another
 * process may change a payload while it is read, so each length is loaded once. The file includes no
 * <string.h>, whose names could collide with those of an IDL file.
 */
#ifndef APUS_CODEC_H
#define APUS_CODEC_H

#include <apus/type.h>

/** Whether generated files compile their codecs. Without optimisation the interpreter is faster. */
#ifndef APUS_CODECS
#if defined(__OPTIMIZE__) && __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ && __SIZEOF_POINTER__ == 8
#define APUS_CODECS 1
#else
#define APUS_CODECS 0
#endif
#endif

/** The library ignores codecs of any other version. Raise it after a change of this interface, and
 *  after a fix to generated code, which an update of the library cannot reach otherwise. */
#define APUS_CODEC_VERSION 1

/** The result of a decoder or key extractor that leaves its input to the interpreter. */
#define APUS_CODEC_DECLINED (-1)

#ifdef __cplusplus
extern "C" {
#endif

/** What `ops_xcdr1` or `ops_xcdr2` of a generated descriptor points to. */
struct apus_codec {
	/** `code` is APUS_OP_CODEC, `index` the version, and `parent` the descriptor. */
	struct apus_op apus_head;
	/** As apus_type_encode(), with a `room` from 4 to INT_MAX. */
	int (*encode)(const void *sample, uint8_t *payload, size_t room);
	/** Returns the arena bytes used. `bytes` is at least 4, and `room` at most INT_MAX. */
	int (*decode)(const uint8_t *payload, size_t bytes, void *sample, void *memory, size_t room,
		      bool borrow);
	/** Both write the key as big-endian XCDR2 and return its length. NULL without a key. */
	int (*key_of_payload)(const uint8_t *payload, size_t bytes, uint8_t *out, size_t room);
	int (*key_of_sample)(const void *sample, uint8_t *out, size_t room);
};

#ifdef __OPTIMIZE__
#define APUS_CODEC_INLINE static inline __attribute__((always_inline))
#else
#define APUS_CODEC_INLINE static inline
#endif
#define APUS_CODEC_SHARED static __attribute__((noinline, unused))
/* The code of a large type is mostly calls and copies, which gain little from GCC's slower passes. */
#if defined(__OPTIMIZE__) && __GNUC__ >= 12 && !defined(__clang__)
#define APUS_CODEC_COMPACT static __attribute__((noinline, optimize("O1")))
#else
#define APUS_CODEC_COMPACT static __attribute__((noinline))
#endif

/** Returns `result` from the calling function unless the condition holds. */
#define APUS_CODEC_CHECK(condition, result)            \
	do {                                           \
		if (__builtin_expect(!(condition), 0)) \
			return result;                 \
	} while (0)
#define APUS_CODEC_EXPECT(condition) APUS_CODEC_CHECK(condition, APUS_CODEC_DECLINED)

/* ---- numbers ---- */

/** Hides the origin of a value, so that the compiler neither reloads it nor uses its range. */
APUS_CODEC_INLINE uint64_t apus_codec_opaque(uint64_t value)
{
	__asm__("" : "+r"(value));
	return value;
}

APUS_CODEC_INLINE uint64_t apus_codec_load(const uint8_t *from, size_t bytes)
{
	uint64_t value = 0;

	__builtin_memcpy(&value, from, bytes);
	return apus_codec_opaque(value);
}

APUS_CODEC_INLINE void apus_codec_store(uint8_t *to, uint64_t value, size_t bytes)
{
	__builtin_memcpy(to, &value, bytes);
}

APUS_CODEC_INLINE const uint8_t *apus_codec_pointer(const uint8_t *from)
{
	const uint8_t *pointer;

	__builtin_memcpy((void *)&pointer, from, sizeof(pointer));
	return pointer;
}

APUS_CODEC_INLINE void apus_codec_set_pointer(uint8_t *to, const uint8_t *pointer)
{
	__builtin_memcpy(to, (const void *)&pointer, sizeof(pointer));
}

/** Calls memcpy(). For a length of known range GCC would use `rep movs`, which starts slowly. */
APUS_CODEC_INLINE void apus_codec_copy(uint8_t *to, const uint8_t *from, size_t bytes)
{
	__builtin_memcpy(to, from, apus_codec_opaque(bytes));
}

APUS_CODEC_INLINE size_t apus_codec_align(size_t at, size_t align)
{
	return (at + align - 1) & ~(align - 1);
}

/** The lowest bit of the result is the top bit of the first zero byte. */
APUS_CODEC_INLINE uint64_t apus_codec_zeros(uint64_t word)
{
	return (word - UINT64_C(0x0101010101010101)) & ~word & UINT64_C(0x8080808080808080);
}

/** Copies booleans as 0 or 1. Returns true if each had one of these values. */
static inline bool apus_codec_bools(uint8_t *to, const uint8_t *from, size_t count)
{
	uint64_t all = 0;
	size_t i = 0;

	for (; i + 8 <= count; i += 8) {
		const uint64_t word = apus_codec_load(from + i, 8);

		if (word & UINT64_C(0xfefefefefefefefe))
			break;
		apus_codec_store(to + i, word, 8);
	}
	for (; i < count; i++) {
		all |= from[i];
		to[i] = from[i] != 0;
	}
	return all <= 1;
}

/* ---- encoding: `end` is a multiple of 4, and a result is the new position or an error ---- */

/** The bytes of a string in memory, with its NUL; 0 if it exceeds a `bound` other than 0. */
APUS_CODEC_INLINE size_t apus_codec_string_bytes(const uint8_t *text, size_t bound)
{
	const uint8_t *nul;

	if (!bound)
		return __builtin_strlen((const char *)text) + 1;
	nul = (const uint8_t *)__builtin_memchr(text, 0, bound + 1);
	return nul ? (size_t)(nul - text) + 1 : 0;
}

/** The text of an unbounded string, where NULL stands for "". */
APUS_CODEC_INLINE const uint8_t *apus_codec_text(const uint8_t *slot)
{
	const uint8_t *text = apus_codec_pointer(slot);

	return text ? text : (const uint8_t *)"";
}

/** Writes a string at a multiple of 4, and zeros up to the next multiple. */
static inline ptrdiff_t apus_codec_put_string(uint8_t *body, size_t at, size_t end,
					      const uint8_t *text, size_t bound)
{
	const size_t bytes = apus_codec_string_bytes(text, bound);

	APUS_CODEC_CHECK(bytes, APUS_EENCODING);
	APUS_CODEC_CHECK(at + 4 + bytes <= end, APUS_ELIMIT);
	apus_codec_store(body + at, bytes, 4);
	apus_codec_store(body + at + apus_codec_align(bytes, 4), 0, 4);
	apus_codec_copy(body + at + 4, text, bytes);
	return (ptrdiff_t)(at + 4 + bytes);
}

APUS_CODEC_SHARED ptrdiff_t apus_codec_put_long(uint8_t *body, size_t at, size_t end,
						const uint8_t *text, size_t bound)
{
	return apus_codec_put_string(body, at, end, text, bound);
}

/** The same for a bounded string, whose array can be read in words. */
APUS_CODEC_INLINE ptrdiff_t apus_codec_put_bounded(uint8_t *body, size_t at, size_t end,
						   const uint8_t *text, size_t bound)
{
	for (size_t i = 0; i + 4 <= bound + 1 && i < 24; i += 8) {
		const size_t width = i + 8 <= bound + 1 ? 8 : 4;
		uint64_t word, zeros;

		if (at + i + 4 + width > end)
			break;
		word = width == 8 ? apus_codec_load(text + i, 8) : apus_codec_load(text + i, 4);
		zeros = apus_codec_zeros(word) & UINT64_MAX >> (64 - 8 * width);
		if (zeros) {
			const size_t rest = (unsigned)__builtin_ctzll(zeros) / 8 + 1;

			apus_codec_store(body + at, i + rest, 4);
			if (rest > 4)
				apus_codec_store(body + at + 4 + i, word & (zeros ^ (zeros - 1)),
						 8);
			else
				apus_codec_store(body + at + 4 + i, word & (zeros ^ (zeros - 1)),
						 4);
			return (ptrdiff_t)(at + 4 + i + rest);
		}
		if (width == 8)
			apus_codec_store(body + at + 4 + i, word, 8);
	}
	return apus_codec_put_long(body, at, end, text, bound);
}

/** Gives the XCDR1 member at `start` an extended header, because its length needs over 16 bits. */
APUS_CODEC_SHARED ptrdiff_t apus_codec_extend(uint8_t *body, size_t at, size_t end, size_t start,
					      uint32_t pid)
{
	APUS_CODEC_CHECK(at + 8 <= end, APUS_ELIMIT);
	__builtin_memmove(body + start + 8, body + start, apus_codec_align(at - start, 4));
	apus_codec_store(body + start - 4, 0x83f01 | (pid & 0x4000), 4);
	apus_codec_store(body + start, pid & 0x3fff, 4);
	apus_codec_store(body + start + 4, at - start, 4);
	return (ptrdiff_t)(at + 8);
}

/** Completes the header of the XCDR1 member whose value lies from `start` to `at`. */
APUS_CODEC_INLINE ptrdiff_t apus_codec_end_member(uint8_t *body, size_t at, size_t end,
						  size_t start, uint32_t pid)
{
	APUS_CODEC_CHECK(at - start <= 0xffff, apus_codec_extend(body, at, end, start, pid));
	apus_codec_store(body + start - 4, pid | (at - start) << 16, 4);
	return (ptrdiff_t)at;
}

/** Writes the last padding and the encapsulation header. Returns the bytes of the payload. */
APUS_CODEC_INLINE int apus_codec_finish(uint8_t *body, size_t at, size_t encapsulation,
					bool is_padded)
{
	const size_t gap = -at & 3;

	if (!is_padded && (gap & 1))
		body[at] = 0;
	if (!is_padded && (gap & 2))
		apus_codec_store(body + at + gap - 2, 0, 2);
	apus_codec_store(body - 4, encapsulation << 8 | gap << 24, 4);
	return (int)(4 + at + gap);
}

/* ---- decoding ---- */

struct apus_codec_arena {
	uint8_t *memory;
	size_t used, room;
	bool borrow; /**< strings and numbers may stay in the payload */
};

/** Reserves at least one byte. Returns NULL if the arena is too small. */
APUS_CODEC_INLINE uint8_t *apus_codec_take(struct apus_codec_arena *arena, size_t bytes,
					   size_t align)
{
	const size_t at = arena->used + (-((uintptr_t)arena->memory + arena->used) & (align - 1));

	APUS_CODEC_CHECK(at + bytes <= arena->room, NULL);
	arena->used = at + bytes;
	return arena->memory + at;
}

/** Points `slot` at numbers: in the payload if they may stay there, or else at a copy. */
APUS_CODEC_INLINE bool apus_codec_get_numbers(uint8_t *slot, const uint8_t *from, size_t bytes,
					      size_t align, struct apus_codec_arena *arena)
{
	uint8_t *copy;

	if (arena->borrow && !((uintptr_t)from & (align - 1))) {
		apus_codec_set_pointer(slot, from);
		return true;
	}
	copy = apus_codec_take(arena, bytes, align);
	APUS_CODEC_CHECK(copy, false);
	apus_codec_set_pointer(slot, copy);
	apus_codec_copy(copy, from, bytes);
	return true;
}

/** True if the first NUL of a string in a payload is its last byte. Short strings are read together
 *  with the 8 bytes before them, which hold at least a length and the encapsulation header. */
static inline bool apus_codec_is_string(const uint8_t *text, size_t bytes)
{
	uint64_t last;

	if (bytes > 16)
		return __builtin_memchr(text, 0, bytes) == text + bytes - 1;
	last = apus_codec_load(text + bytes - 8, 8);
	if (bytes <= 8)
		last |= UINT64_MAX >> 8 >> 8 * (bytes - 1);
	else if (apus_codec_zeros(apus_codec_load(text, 8)))
		return false;
	return apus_codec_zeros(last) == UINT64_C(1) << 63;
}

/** Checks and copies a string. The copy has a NUL even if the payload changes meanwhile. */
APUS_CODEC_SHARED bool apus_codec_get_text(uint8_t *to, const uint8_t *text, size_t bytes)
{
	uint64_t word, zeros = 0;

	if (bytes > 32) {
		to[bytes - 1] = 0;
		apus_codec_copy(to, text, bytes - 1);
		return apus_codec_is_string(text, bytes);
	}
	word = apus_codec_load(text + bytes - 8, 8);
	if (bytes >= 8) {
		for (size_t i = 0; i + 8 < bytes; i += 8) {
			const uint64_t part = apus_codec_load(text + i, 8);

			zeros |= apus_codec_zeros(part);
			apus_codec_store(to + i, part, 8);
		}
		apus_codec_store(to + bytes - 8, word, 8);
		return !zeros && apus_codec_zeros(word) == UINT64_C(1) << 63;
	}
	if (bytes >= 4) {
		__builtin_memcpy(to, text, 4);
		apus_codec_store(to + bytes - 4, word >> 32, 4);
	} else {
		to[0] = text[0];
		to[bytes / 2] = text[bytes / 2];
		to[bytes - 1] = 0;
	}
	return apus_codec_zeros(word | UINT64_MAX >> 8 * bytes) == UINT64_C(1) << 63;
}

APUS_CODEC_INLINE bool apus_codec_get_bounded(uint8_t *to, const uint8_t *text, size_t bytes,
					      size_t bound)
{
	uint64_t word;

	if (bytes > 8 || bound < 7)
		return apus_codec_get_text(to, text, bytes);
	word = apus_codec_load(text + bytes - 8, 8) >> 8 * (8 - bytes);
	apus_codec_store(to, word, 8);
	return apus_codec_zeros(word) << 8 * (8 - bytes) == UINT64_C(1) << 63;
}

APUS_CODEC_INLINE bool apus_codec_get_unbounded(uint8_t *slot, const uint8_t *text, size_t bytes,
						struct apus_codec_arena *arena)
{
	uint8_t *copy;

	if (arena->borrow) {
		apus_codec_set_pointer(slot, text);
		return apus_codec_is_string(text, bytes);
	}
	copy = apus_codec_take(arena, bytes, 1);
	apus_codec_set_pointer(slot, copy);
	return copy && apus_codec_get_text(copy, text, bytes);
}

/** Moves forward to `stop`, by at most `slack` bytes. The position is usually there already, and the
 *  branch keeps later loads from waiting for the length that gave `stop`. */
APUS_CODEC_INLINE bool apus_codec_leave(size_t *at, size_t stop, size_t slack)
{
	const size_t gap = apus_codec_opaque(stop - *at);

	if (__builtin_expect(gap == 0, 1))
		return true;
	*at = stop;
	return gap <= slack;
}

/** Values of apus_codec_member.id that no member has. */
#define APUS_CODEC_LIST_END  0xfffffffeU
#define APUS_CODEC_NO_MEMBER 0xffffffffU

/** A member header (XTypes 1.3 §7.4.1.2, §7.4.3.4.2). The value lies from `start` to `stop`. */
struct apus_codec_member {
	size_t start, stop;
	uint32_t id;
	bool must_understand;
};

APUS_CODEC_INLINE struct apus_codec_member apus_codec_header(const uint8_t *body, size_t at,
							     size_t end, int version)
{
	struct apus_codec_member m = {apus_codec_align(at, 4) + 4, 0, APUS_CODEC_NO_MEMBER, false};
	uint64_t word, id, bytes;

	APUS_CODEC_CHECK(m.start <= end, m);
	word = apus_codec_load(body + m.start - 4, 4);
	if (version == 2) {
		const uint64_t code = word >> 28 & 7;

		id = word & 0xfffffff;
		APUS_CODEC_CHECK(code < 4 || m.start + 4 <= end, m);
		bytes = code < 4 ? UINT64_C(1) << code : apus_codec_load(body + m.start, 4);
		if (code == 4)
			m.start = apus_codec_opaque(m.start + 4);
		else if (code > 4)
			bytes = 4 + (code == 5 ? bytes : bytes << (code - 4));
	} else if (__builtin_expect((word & 0x3fff) <= 0x3f00, 1)) {
		id = word & 0x3fff;
		bytes = word >> 16;
	} else if ((word & 0xffff3fff) == 0x3f02) {
		id = APUS_CODEC_LIST_END;
		bytes = 0;
	} else {
		APUS_CODEC_CHECK((word & 0xffff3fff) == 0x83f01 && m.start + 8 <= end, m);
		id = apus_codec_load(body + m.start, 4) & 0xfffffff;
		bytes = apus_codec_load(body + m.start + 4, 4);
		m.start += 8;
	}
	m.stop = m.start + bytes;
	APUS_CODEC_CHECK(m.stop <= end, m);
	m.id = (uint32_t)id;
	m.must_understand = word >> (version == 2 ? 31 : 14) & 1;
	return m;
}

/** True if the next aligned word lies before `end`, and its bits under `mask` are `header`. */
APUS_CODEC_INLINE bool apus_codec_is_next(const uint8_t *body, size_t at, size_t end, uint32_t mask,
					  uint32_t header)
{
	at = apus_codec_align(at, 4);
	return at + 4 <= end && (apus_codec_load(body + at, 4) & mask) == header;
}

/** Searches a mutable struct for a member. The result has another id if there is none. */
APUS_CODEC_INLINE struct apus_codec_member apus_codec_find(const uint8_t *body, size_t at,
							   size_t end, int version, uint32_t id)
{
	for (;;) {
		const struct apus_codec_member m = apus_codec_header(body, at, end, version);

		if (m.id == id || m.id >= APUS_CODEC_LIST_END)
			return m;
		at = m.stop;
	}
}

/** Skips the members that a newer version of a mutable struct has added, whose ids are `new_id` or
 *  above. Returns the end of the struct, or declines. */
APUS_CODEC_SHARED ptrdiff_t apus_codec_skip_added(const uint8_t *body, size_t at, size_t end,
						  int version, uint32_t new_id)
{
	while (version == 1 || at != end) {
		const struct apus_codec_member m = apus_codec_header(body, at, end, version);

		at = m.stop;
		if (m.id == APUS_CODEC_LIST_END)
			break;
		APUS_CODEC_EXPECT(m.id != APUS_CODEC_NO_MEMBER && m.id >= new_id &&
				  !m.must_understand);
	}
	return (ptrdiff_t)at;
}

/* ---- in the library, so that the code of large types compiles quickly ---- */

/** For generated code: aligns, and writes a bounded string or `count` unbounded ones that are adjacent
 *  in memory. Returns the new position, APUS_ELIMIT or APUS_EENCODING. Any thread. */
APUS_API ptrdiff_t apus_codec_put_strings(uint8_t *body, size_t at, size_t end,
					  const uint8_t *first, size_t count, size_t bound);

/** For generated code: reads such strings. Returns the new position, or declines. Any thread. */
APUS_API ptrdiff_t apus_codec_get_strings(const uint8_t *body, size_t at, size_t end,
					  uint8_t *first, size_t count, size_t bound,
					  struct apus_codec_arena *arena);

/** For generated code: reads a member header. A malformed one has the id APUS_CODEC_NO_MEMBER. Any thread. */
APUS_API struct apus_codec_member apus_codec_shared_header(const uint8_t *body, size_t at,
							   size_t end, int version);

/* ---- keys: each function returns false if the key has no room ---- */

struct apus_codec_key {
	uint8_t *out;
	size_t at, room;
};

APUS_CODEC_INLINE bool apus_codec_key_number(struct apus_codec_key *key, uint64_t value,
					     size_t bytes)
{
	const size_t align = bytes < 4 ? bytes : 4, at = apus_codec_align(key->at, align);

	APUS_CODEC_CHECK(at + bytes <= key->room, false);
	apus_codec_store(key->out + key->at, 0, align);
	apus_codec_store(key->out + at, __builtin_bswap64(value) >> 8 * (8 - bytes), bytes);
	key->at = at + bytes;
	return true;
}

APUS_CODEC_INLINE bool apus_codec_key_octets(struct apus_codec_key *key, const uint8_t *from,
					     size_t bytes)
{
	uint8_t *to = key->out + key->at;

	APUS_CODEC_CHECK(key->at + bytes <= key->room, false);
	key->at += bytes;
	if (bytes > 16 || bytes < 4) {
		apus_codec_copy(to, from, bytes);
	} else if (bytes >= 8) {
		__builtin_memcpy(to, from, 8);
		__builtin_memcpy(to + bytes - 8, from + bytes - 8, 8);
	} else {
		__builtin_memcpy(to, from, 4);
		__builtin_memcpy(to + bytes - 4, from + bytes - 4, 4);
	}
	return true;
}

#ifdef __cplusplus
}
#endif

#endif
