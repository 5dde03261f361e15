/* SPDX-License-Identifier: Apache-2.0 */
/* Looking a sample up in an index of filters; see the header. */
#include "dataplane/filter/index.h"

#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "base/atomics.h"
#include "dataplane/filter/merged.h"

/* Parts of an interval tree that may wait: two a level of 2^32 intervals. */
#define STACK_MAX 64

uint64_t apus_dp_index_hash(const void *text, size_t bytes)
{
	uint64_t word = 0;
	uint32_t low, high;

	if (bytes > APUS_DP_INDEX_EXACT_BYTES)
		return XXH3_64bits(text, bytes);
	/* All of it in one word, mixed by steps that can be undone. */
	if (bytes >= sizeof(low)) {
		memcpy(&low, text, sizeof(low));
		memcpy(&high, (const char *)text + bytes - sizeof(high), sizeof(high));
		word = (uint64_t)high << 32 | low;
	} else {
		memcpy(&word, text, bytes);
	}
	word = (word ^ word >> 32) * UINT64_C(0xd6e8feb86659fd93);
	word = (word ^ word >> 32) * UINT64_C(0xd6e8feb86659fd93);
	return word ^ word >> 32;
}

/* A match under way. */
struct matching {
	const struct apus_dp_filter_index *index;
	const uint8_t *payload;
	size_t payload_bytes;
	uint32_t *passed;
	uint32_t count;
	bool unsure;
};

static inline void try_filter(struct matching *m, uint32_t id)
{
	enum apus_dp_verdict verdict = APUS_DP_PASS;

	if (!(id & APUS_DP_INDEX_WHOLE))
		verdict =
			apus_dp_predicate_eval(m->index->filters[id], m->payload, m->payload_bytes);
	m->passed[m->count] = id & ~APUS_DP_INDEX_WHOLE;
	m->count += verdict != APUS_DP_REJECT;
	m->unsure |= verdict == APUS_DP_ERROR;
}

/* The place of a field's value in a hash column; an empty place if no filter wants it. */
static inline const struct apus_dp_index_value *
find_value(const struct apus_dp_index_column *c, const struct apus_wire_slot *field, bool swap)
{
	const bool is_text = c->kind == APUS_DP_INDEX_TEXTS;
	const size_t length = is_text ? field->length : 0;
	const uint64_t key = is_text ? apus_dp_index_hash(field->bytes, length)
				     : apus_dp_predicate_key(c->load, field->bytes, swap);

	for (uint32_t place = apus_dp_index_place(key, c->count);;
	     place = (place + 1) & (c->count - 1)) {
		const struct apus_dp_index_value *v = &c->values[place];

		if (!v->count || (v->key == key && v->text_bytes == length &&
				  (length <= APUS_DP_INDEX_EXACT_BYTES ||
				   memcmp(c->texts + v->text_at, field->bytes, length) == 0)))
			return v;
	}
}

static void try_value(struct matching *m, const struct apus_dp_index_column *c,
		      const struct apus_dp_index_value *v)
{
	if (v->count == 1)
		try_filter(m, v->first);
	for (uint32_t i = 0; v->count > 1 && i < v->count; i++)
		try_filter(m, c->ids[v->first + i]);
}

/* The last of the sorted keys that is not above `key`, or the first. No branch can be mispredicted. */
static inline size_t find_last(const uint64_t *keys, uint32_t count, uint64_t key)
{
	const uint64_t *low = keys;

	for (uint32_t n = count; n > 1; n -= n / 2)
		low = low[n / 2] <= key ? low + n / 2 : low;
	return (size_t)(low - keys);
}

/* The one interval that can hold the key, where none overlap: the last that does not begin behind it. */
static void look_up_disjoint(struct matching *m, const struct apus_dp_index_column *c, uint64_t key)
{
	const struct apus_dp_index_interval *i = &c->intervals[find_last(c->lows, c->count, key)];

	if (i->low <= key && i->high >= key)
		try_filter(m, i->filter);
}

/* The intervals [low, high) of the array that hold the key, by parts: the root of one, then its halves. */
static void look_up_range(struct matching *m, const struct apus_dp_index_column *c, uint64_t key)
{
	struct {
		uint32_t low, high;
	} stack[STACK_MAX];
	uint32_t depth = 0, low = 0, high = c->count;

	for (;;) {
		uint32_t middle = low + (high - low) / 2;

		if (low < high && c->intervals[middle].max >= key) {
			const struct apus_dp_index_interval *i = &c->intervals[middle];

			if (i->low <= key) {
				if (i->high >= key)
					try_filter(m, i->filter);
				stack[depth].low = middle + 1;
				stack[depth++].high = high;
			}
			high = middle;
		} else if (depth == 0) {
			return;
		} else {
			low = stack[--depth].low;
			high = stack[depth].high;
		}
	}
}

static void try_all(struct matching *m)
{
	for (uint32_t id = 0; id < m->index->filter_count; id++)
		try_filter(m, id);
}

static void look_up(struct matching *m, const struct apus_wire_slot *slots, bool swap)
{
	for (uint32_t i = 0; i < m->index->column_count; i++) {
		const struct apus_dp_index_column *c = &m->index->columns[i];
		const struct apus_wire_slot *s = &slots[c->slot];

		if (!s->bytes)
			continue; /* absent: no term on it holds */
		if (c->lows)
			look_up_disjoint(m, c, apus_dp_predicate_key(c->load, s->bytes, swap));
		else if (c->kind == APUS_DP_INDEX_RANGES)
			look_up_range(m, c, apus_dp_predicate_key(c->load, s->bytes, swap));
		else
			try_value(m, c, find_value(c, s, swap));
	}
}

static void match(struct matching *m)
{
	const struct apus_dp_filter_index *index = m->index;
	struct apus_wire_slot slots[APUS_DP_FIELDS_MAX];
	bool swap;

	if (index->locator &&
	    !apus_dp_predicate_locate(index->locator, m->payload, m->payload_bytes, slots, &swap)) {
		try_all(m); /* each says what it makes of it */
		return;
	}
	if (index->locator)
		look_up(m, slots, swap);
	for (uint32_t i = 0; i < index->rest_count; i++)
		try_filter(m, index->rest[i]);
}

uint32_t apus_dp_filter_index_match(const struct apus_dp_filter_index *index,
				    const uint8_t *payload, size_t payload_bytes,
				    uint32_t *passed_out, bool *unsure_out)
{
	struct matching m = {index, payload, payload_bytes, passed_out, 0, false};

	match(&m);
	if (unsure_out)
		*unsure_out = m.unsure;
	return m.count;
}

static uint64_t look_up_set(const struct apus_dp_index_column *c,
			    const struct apus_wire_slot *field, bool swap)
{
	const struct apus_dp_index_value *v;

	if (!field->bytes)
		return 0;
	if (c->kind == APUS_DP_INDEX_RANGES)
		return c->sets[find_last(c->steps, c->step_count,
					 apus_dp_predicate_key(c->load, field->bytes, swap))];
	v = find_value(c, field, swap);
	/* A value of one filter needs no second cache line. */
	return v->count > 1 ? c->sets[v - c->values]
			    : (uint64_t)v->count << (v->first & ~APUS_DP_INDEX_WHOLE);
}

struct apus_dp_filter_set apus_dp_filter_index_match_set(const struct apus_dp_filter_index *index,
							 const uint8_t *payload,
							 size_t payload_bytes)
{
	struct apus_wire_slot slots[APUS_DP_FIELDS_MAX];
	struct apus_dp_filter_set set = {0};
	uint64_t found = index->rest_set;
	bool swap = false;

	if (!index->locator ||
	    apus_dp_predicate_locate(index->locator, payload, payload_bytes, slots, &swap)) {
		for (uint32_t i = 0; i < index->column_count; i++)
			found |= look_up_set(&index->columns[i], &slots[index->columns[i].slot],
					     swap);
		set.passed = found & index->whole_set;
		found &= ~set.passed;
		if (index->merged && apus_dp_merging_pays(found))
			set.passed |=
				apus_dp_merged_run(index->merged, payload, payload_bytes, &found);
	} else {
		found = UINT64_MAX >> (64 - index->filter_count);
	}
	for (; found; found &= found - 1)
		apus_dp_filter_set_try(&set, index, (size_t)__builtin_ctzll(found), payload,
				       payload_bytes);
	return set;
}
