/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writing a sample by a program; see program.h. The sample is the caller's own and its pointers are
 * trusted, its lengths are not.
 */
#include "wire/cdr/key_path.h"
#include "wire/cdr/program.h"

/* A collection or appendable struct that is open. */
struct frame {
	const uint8_t *object; /* the one around it */
	size_t start;          /* position behind its DHEADER; 0: it has none */
	uint32_t left;         /* elements to come, this one included */
};

/* What the steps share. */
struct writer {
	uint8_t *const base;
	const size_t end;
	size_t pos;
};

/* Room for `bytes` at a multiple of `align`. */
static APUS_ALWAYS_INLINE bool reserve(struct writer *w, size_t align, size_t bytes)
{
	while (APUS_UNLIKELY(w->pos & (align - 1)) && w->pos < w->end)
		w->base[w->pos++] = 0;
	return APUS_LIKELY(w->pos + bytes <= w->end) && !(w->pos & (align - 1));
}

static inline bool put_u32(struct writer *w, uint32_t value)
{
	if (!reserve(w, 4, 4))
		return false;
	memcpy(w->base + w->pos, &value, 4);
	w->pos += 4;
	return true;
}

static inline void close_object(struct writer *w, size_t start)
{
	uint32_t bytes = (uint32_t)(w->pos - start);

	if (start)
		memcpy(w->base + start - 4, &bytes, 4);
}

/* strnlen() without the call for short ones: all of char[room] may be read. Little-endian. */
static inline size_t bounded_length(const char *chars, size_t room)
{
	uint64_t v;

	for (size_t i = 0; i < 16 && room - i >= 8; i += 8) {
		memcpy(&v, chars + i, 8);
		v = apus_wire_zero_bytes(v);
		if (v)
			return i + (size_t)__builtin_ctzll(v) / 8;
	}
	return strnlen(chars, room);
}

static inline int put_string(struct writer *w, const struct apus_op *op, const void *value)
{
	const char *chars = value;
	size_t length;

	if (op->bytes) {
		length = bounded_length(chars, (size_t)op->bytes + 1);
		if (length > op->bytes)
			return APUS_EENCODING;
	} else {
		memcpy(&chars, value, sizeof(chars));
		if (!chars)
			chars = "";
		length = strlen(chars);
	}
	if (length >= w->end - w->pos || !reserve(w, 4, length + 5))
		return APUS_ELIMIT;
	memcpy(w->base + w->pos, &(uint32_t){(uint32_t)length + 1}, 4);
	apus_wire_copy_short(w->base + w->pos + 4, chars, length + 1);
	w->pos += length + 5;
	return 0;
}

static inline int put_bools(struct writer *w, const uint8_t *value, uint32_t count)
{
	if (!reserve(w, 1, count))
		return APUS_ELIMIT;
	for (uint32_t i = 0; i < count; i++)
		w->base[w->pos++] = value[i] != 0;
	return 0;
}

static bool length_kept(const struct apus_op *op, const struct apus_sequence *s)
{
	return (!op->bytes || s->length <= op->bytes) && (!s->length || s->data);
}

static inline int put_numbers(struct writer *w, const struct apus_op *op,
			      const struct apus_sequence *s)
{
	const size_t bytes = (size_t)s->length * op->size;
	size_t start = 0;

	if (!length_kept(op, s))
		return APUS_EENCODING;
	if (op->dheader) {
		if (!put_u32(w, 0))
			return APUS_ELIMIT;
		start = w->pos;
	}
	if (!put_u32(w, s->length))
		return APUS_ELIMIT;
	if (bytes) {
		if (bytes > w->end - w->pos || !reserve(w, op->align, bytes))
			return APUS_ELIMIT;
		apus_wire_copy_short(w->base + w->pos, s->data, bytes);
		w->pos += bytes;
	}
	close_object(w, start);
	return 0;
}

/* Opens a collection at `*object`, and moves that to the first element. */
static int open_collection(struct writer *w, const struct apus_op *op, const uint8_t **object,
			   struct frame *out)
{
	const struct apus_sequence *s = (const void *)(*object + op->offset_bytes);
	const bool is_sequence = op->code == APUS_OP_SEQUENCE;

	if (is_sequence && !length_kept(op, s))
		return APUS_EENCODING;
	*out = (struct frame){.object = *object, .left = is_sequence ? s->length : op->bytes};
	if (op->dheader) {
		if (!put_u32(w, 0))
			return APUS_ELIMIT;
		out->start = w->pos;
	}
	if (is_sequence && !put_u32(w, s->length))
		return APUS_ELIMIT;
	*object = is_sequence ? s->data : *object + op->offset_bytes;
	return 0;
}

/* Hands a member to the walk over the descriptor. */
static inline int put_member(struct writer *w, bool xcdr2, const struct apus_op *op,
			     const uint8_t *object)
{
	struct apus_wire_encoder e = {.base = w->base,
				      .pos = w->pos,
				      .end = w->end,
				      .xcdr2 = xcdr2,
				      .align_max = xcdr2 ? 4 : 8};
	int rc = apus_wire_encode_member(&e, &op->parent->members[op->index],
					 object + op->offset_bytes, 0);

	w->pos = e.pos;
	return rc;
}

/* Pads the body to whole words, and says so in the header. Returns the bytes of the payload. */
static APUS_ALWAYS_INLINE int finish(struct writer *w, uint8_t encapsulation)
{
	/* One store, from which the loads that follow can take the header. */
	apus_wire_store_u32le(w->base - APUS_WIRE_ENCAP_BYTES,
			      (uint32_t)(encapsulation << 8 | (-w->pos & 3) << 24));
	return reserve(w, 4, 0) ? (int)(APUS_WIRE_ENCAP_BYTES + w->pos) : APUS_ELIMIT;
}

static APUS_ALWAYS_INLINE int put_bytes(struct writer *w, const struct apus_op *op,
					const void *value)
{
	if (!reserve(w, op->align, op->bytes))
		return APUS_ELIMIT;
	apus_wire_copy_short(w->base + w->pos, value, op->bytes);
	w->pos += op->bytes;
	return 0;
}

/* Runs the steps from `op` on. `start` is not 0 if the outermost struct is open and has a DHEADER. */
static APUS_NOINLINE int run(const struct apus_op *op, const uint8_t *object, uint8_t encapsulation,
			     uint8_t *base, size_t end, size_t pos, size_t start)
{
	struct frame frames[APUS_WIRE_OPS_DEPTH_MAX], *f = frames;
	struct writer w = {base, end, pos};
	const bool xcdr2 = encapsulation >= APUS_WIRE_CDR2_LE;
	int rc = 0;

	if (start)
		f++->start = start;
	for (;; op++) {
		const void *value = object + op->offset_bytes;

		switch (op->code) {
		case APUS_OP_COPY: rc = put_bytes(&w, op, value); break;
		case APUS_OP_BOOLS: rc = put_bools(&w, value, op->bytes); break;
		case APUS_OP_STRING: rc = put_string(&w, op, value); break;
		case APUS_OP_NUMBERS: rc = put_numbers(&w, op, value); break;
		case APUS_OP_SEQUENCE:
		case APUS_OP_ARRAY:
			rc = open_collection(&w, op, &object, f);
			if (rc || f++->left)
				break;
			op += op->skip; /* empty: at its NEXT */
					/* fall through */
		case APUS_OP_NEXT:
			if (f[-1].left > 1) {
				f[-1].left--;
				object += op->size;
				op -= op->skip + 1; /* and ++ */
				break;
			}
			close_object(&w, (--f)->start);
			object = f->object;
			break;
		case APUS_OP_OBJECT:
			if (!put_u32(&w, 0))
				return APUS_ELIMIT;
			f++->start = w.pos;
			break;
		case APUS_OP_OBJECT_END: close_object(&w, (--f)->start); break;
		case APUS_OP_MEMBER: rc = put_member(&w, xcdr2, op, object); break;
		default: return finish(&w, encapsulation);
		}
		if (rc)
			return rc;
	}
}

/* Writes a bounded string of up to 7 characters with one store, if its member and the room have a whole
 * word. The zeros behind the NUL are the padding, or are overwritten. */
static APUS_ALWAYS_INLINE bool put_short_string(struct writer *w, const struct apus_op *op,
						const void *value)
{
	uint64_t text, zeros;
	uint32_t size;

	if (op->bytes < 7 || w->pos & 3 || w->pos + 12 > w->end)
		return false;
	memcpy(&text, value, 8);
	zeros = apus_wire_zero_bytes(text);
	if (!zeros)
		return false;
	text &= zeros ^ (zeros - 1);
	size = (uint32_t)__builtin_ctzll(zeros) / 8 + 1;
	memcpy(w->base + w->pos, &size, 4);
	if (size > 4)
		memcpy(w->base + w->pos + 4, &text, 8);
	else
		memcpy(w->base + w->pos + 4, &text, 4);
	w->pos += 4 + size;
	return true;
}

/* Many types are only numbers and short strings. Those steps need no stack and no call, so they run here,
 * and run() goes on from the first other one. */
int apus_wire_program_encode(const struct apus_op *op, const void *sample, uint8_t encapsulation,
			     uint8_t *payload_out, uint32_t room_bytes)
{
	struct writer w = {.base = payload_out + APUS_WIRE_ENCAP_BYTES,
			   .end = room_bytes - APUS_WIRE_ENCAP_BYTES};
	const uint8_t *object = sample;
	size_t start = 0;

	if (op->code == APUS_OP_OBJECT && w.end >= 4) {
		start = w.pos = 4;
		op++;
	}
	for (;; op++) {
		if (op->code == APUS_OP_COPY && op->bytes <= 64) {
			if (put_bytes(&w, op, object + op->offset_bytes) != 0)
				return APUS_ELIMIT;
		} else if (op->code != APUS_OP_STRING ||
			   !put_short_string(&w, op, object + op->offset_bytes)) {
			break;
		}
	}
	if (start && op->code == APUS_OP_OBJECT_END) {
		close_object(&w, start);
		start = 0;
		op++;
	}
	return op->code == APUS_OP_END
		       ? finish(&w, encapsulation)
		       : run(op, object, encapsulation, w.base, w.end, w.pos, start);
}
