/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The calls of a reader that give values instead of payloads (include/apus/reader.h). The arena is
 * the caller's for as long as the value is in use, so the turn is not held while it is filled.
 *
 * An arena that follows use is a list of blocks. apus_take_many() adds a larger block when the newest one is
 * full, because its earlier values point into the others. Its next call frees those.
 */
#include "base/error.h"
#include "wire/cdr/transcode.h"
#include "dataplane/api/entity.h"
#include "wire/cdr/cdr.h"

#include <limits.h>
#include <stdlib.h>

#define FIRST_BYTES 1024
/* A large arena is freed after so many values in a row that need less than a quarter of it. */
#define SMALL_VALUES 256

/* apus_type_decode() or apus_type_view(). */
typedef int decode_fn(const struct apus_type *type, const void *payload, size_t payload_bytes,
		      bool key_only, void *sample, void *arena, size_t arena_bytes);

struct block {
	struct block *older;
	size_t bytes;
	uint8_t room[];
};

static struct block *newest_block(const struct apus_reader *r)
{
	return r->values ? APUS_CONTAINER_OF(r->values, struct block, room) : NULL;
}

static void free_blocks(struct apus_reader *r, struct block *b)
{
	for (struct block *older; b; b = older) {
		older = b->older;
		apus_budget_refund(r->value_budget, b->bytes);
		free(b);
	}
}

static bool add_block(struct apus_reader *r, uint64_t bytes)
{
	struct block *b;

	if (!apus_budget_charge(r->value_budget, bytes))
		return false;
	b = malloc(sizeof(*b) + bytes);
	if (!b) {
		apus_budget_refund(r->value_budget, bytes);
		return false;
	}
	*b = (struct block){newest_block(r), bytes};
	r->values = b->room;
	r->value_bytes = (uint32_t)bytes;
	return true;
}

void apus_dp_free_values(struct apus_reader *r)
{
	if (!r->value_budget)
		return;
	free_blocks(r, newest_block(r));
	r->values = NULL;
	r->value_bytes = r->small_values = 0;
	r->has_spare_arenas = false;
}

void apus_dp_free_spare_arenas(struct apus_reader *r)
{
	if (r->small_values >= SMALL_VALUES) {
		apus_dp_free_values(r);
		return;
	}
	free_blocks(r, newest_block(r)->older);
	newest_block(r)->older = NULL;
	r->has_spare_arenas = false;
}

void apus_dp_note_arena_use(struct apus_reader *r, uint32_t bytes)
{
	r->small_values = r->value_budget && bytes < r->value_bytes / 4 ? r->small_values + 1 : 0;
	r->has_spare_arenas |= r->small_values >= SMALL_VALUES;
}

bool apus_dp_extend_arena(struct apus_dp_take *take, uint32_t payload_bytes)
{
	struct apus_reader *r = APUS_CONTAINER_OF(take, struct apus_dp_value_take, take)->reader;
	const uint64_t bytes = 2 * (uint64_t)r->value_bytes + FIRST_BYTES + payload_bytes;

	if (!r->value_budget || bytes > INT_MAX ||
	    bytes > apus_budget_left(r->value_budget->parent) || !add_block(r, bytes))
		return false;
	r->has_spare_arenas = true;
	take->arena = r->values;
	take->arena_bytes = r->value_bytes;
	return true;
}

/* Doubles the arena, to at least `least_bytes` and at most what the budget has left. Its contents
 * are lost. If it cannot grow it is freed, so that one huge sample does not keep the budget. */
static bool grow(struct apus_reader *r, uint64_t least_bytes)
{
	const uint64_t old_bytes = r->value_bytes;
	uint64_t bytes = 2 * old_bytes > least_bytes ? 2 * old_bytes : least_bytes, left_bytes;

	apus_dp_free_values(r);
	/* Only a take frees a full budget, so the arena overdraws the budget if it must. */
	left_bytes = apus_budget_left(r->value_budget->parent);
	if (left_bytes <= old_bytes || left_bytes < least_bytes)
		left_bytes = apus_budget_left(r->value_budget);
	bytes = bytes < left_bytes ? bytes : left_bytes;
	bytes = bytes < INT_MAX ? bytes : INT_MAX;
	return bytes > old_bytes && add_block(r, bytes);
}

static int refuse(struct apus_reader *r, const struct apus_sample *s, int rc)
{
	const char *theirs = apus_wire_other_extensibility(r->type, s->payload, s->payload_bytes);

	apus_dp_reader_turn(r); /* counters belong to who has the turn */
	apus_counter_add(&r->dp->counters.values_refused, 1);
	apus_dp_worker_end_turn(r->worker);
	if (rc == APUS_ELIMIT && r->value_budget)
		return apus_fail(
			rc,
			"reader \"%s\": no memory for the strings and sequences of a sample "
			"within memory.budget_mib (%u); raise it, or set value_bytes in the "
			"options of the reader",
			r->topic, (unsigned)(r->value_budget->limit_bytes >> 20));
	if (rc == APUS_ELIMIT)
		return apus_fail(
			rc,
			"reader \"%s\": the strings and sequences of a sample need more than "
			"value_bytes (%u); raise it in the options of the reader",
			r->topic, r->value_bytes);
	if (theirs)
		return apus_fail(rc, "reader \"%s\": " APUS_WIRE_EXTENSIBILITY_FORMAT, r->topic,
				 theirs);
	return apus_fail(
		rc, "reader \"%s\": a sample is no value of its type; compare the writer's type",
		r->topic);
}

static APUS_ALWAYS_INLINE int decode_once(struct apus_reader *r, const struct apus_sample *s,
					  void *value_out, decode_fn *decode)
{
	return decode(r->type, s->payload, s->payload_bytes, !s->info.valid_data, value_out,
		      r->values, r->value_bytes);
}

/* Decoding has failed with `rc`. Tries again while the arena can grow. Returns 0 or an error. */
static APUS_COLD int grow_or_refuse(struct apus_reader *r, const struct apus_sample *s,
				    void *value_out, decode_fn *decode, int rc)
{
	/* A copy needs about as much as the payload has; a view leaves most of that in place. */
	const uint64_t least_bytes =
		FIRST_BYTES + (decode == apus_type_decode ? (uint64_t)s->payload_bytes : 0);

	while (rc == APUS_ELIMIT && r->value_budget && grow(r, least_bytes))
		rc = decode_once(r, s, value_out, decode);
	return rc < 0 ? refuse(r, s, rc) : 0;
}

static APUS_ALWAYS_INLINE int decode_with(struct apus_reader *r, const struct apus_sample *s,
					  void *value_out, decode_fn *decode)
{
	int rc = decode_once(r, s, value_out, decode);

	if (APUS_UNLIKELY(r->value_bytes > APUS_DP_LARGE_ARENA_BYTES)) {
		apus_dp_note_arena_use(r, (uint32_t)rc);
		if (r->small_values >= SMALL_VALUES) {
			apus_dp_free_values(r);
			rc = APUS_ELIMIT;
		}
	}
	return rc < 0 ? grow_or_refuse(r, s, value_out, decode, rc) : 0;
}

int apus_dp_decode_value(struct apus_reader *r, const struct apus_sample *s, void *value_out)
{
	return decode_with(r, s, value_out, apus_type_decode);
}

int apus_dp_next_value(struct apus_reader *r, void *value_out, struct apus_sample_info *info_out,
		       const struct apus_select *select, bool take)
{
	struct apus_sample s;
	int rc;

	if (!value_out)
		return apus_fail_argument();
	rc = (take ? apus_take : apus_read)(r, &s, 1, select);
	if (rc <= 0)
		return rc;
	rc = decode_with(r, &s, value_out, apus_type_decode);
	if (info_out)
		*info_out = s.info;
	apus_return(r, &s, 1);
	return rc < 0 ? rc : 1;
}

const void *apus_sample_image(const struct apus_reader *reader, const struct apus_sample *sample)
{
	struct apus_wire_cdr cdr;

	if (!reader || !sample || !sample->payload || !sample->info.valid_data ||
	    !apus_dp_alive(reader->fork_count))
		return NULL;
	if (APUS_LIKELY(sample->payload_bytes &&
			apus_wire_fixed_is(&reader->fixed, sample->payload, sample->payload_bytes)))
		return (const uint8_t *)sample->payload + APUS_WIRE_ENCAP_BYTES;
	if (apus_wire_cdr_open(&cdr, sample->payload, sample->payload_bytes) != 0 ||
	    !apus_wire_is_image(&cdr, reader->type))
		return NULL;
	return cdr.base;
}

int apus_sample_value(struct apus_reader *reader, const struct apus_sample *sample, void *value_out)
{
	if (!reader || !sample || !value_out)
		return apus_fail_argument();
	if (!sample->payload)
		return apus_fail(APUS_EINVAL,
				 "reader \"%s\": the sample has no payload or has been returned",
				 reader->topic);
	if (!apus_dp_alive(reader->fork_count))
		return APUS_ECLOSED;
	return decode_with(reader, sample, value_out, apus_type_view);
}
