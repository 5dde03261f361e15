/* SPDX-License-Identifier: Apache-2.0 */
/* Running a merged program; see the header. */
#include "dataplane/filter/merged.h"

#include <string.h>

#include "dataplane/filter/index.h"

/* In a longer text, a search for each pattern is quicker than the automaton. */
#define PATTERN_TEXT_MAX 128

/* The last row whose key is not above `key`. */
static const struct apus_dp_stage_row *find_row(const struct apus_dp_stage *s, uint64_t key)
{
	const struct apus_dp_stage_row *row = s->rows;

	for (uint32_t n = s->count; n > 1; n -= n / 2)
		row = row[n / 2].key <= key ? row + n / 2 : row;
	return row;
}

static uint64_t match_texts(const struct apus_dp_stage *s, const struct apus_wire_slot *field)
{
	const uint64_t key = apus_dp_index_hash(field->bytes, field->length);
	uint64_t set = 0;

	for (const struct apus_dp_stage_row *row = find_row(s, key); row->text && row->key == key;
	     row--)
		if (row->text_bytes == field->length &&
		    (field->length <= APUS_DP_INDEX_EXACT_BYTES ||
		     memcmp(row->text, field->bytes, field->length) == 0))
			set |= row->set;
	return set;
}

/* Only the states from `low` to `high` have patterns. No pattern advances from the last state. */
static uint64_t match_patterns(const struct apus_dp_stage *s, const struct apus_wire_slot *field,
			       uint64_t set)
{
	uint64_t in[APUS_DP_PATTERN_STATES], matched = 0;
	uint32_t low = 0, high = 0;

	in[0] = set;
	for (size_t i = 0; i < field->length && low <= high; i++) {
		const uint8_t c = field->bytes[i];
		uint64_t advanced = 0;

		for (uint32_t n = low; n <= high; n++) {
			const struct apus_dp_pattern_state *state = &s->states[n];
			const uint64_t here = in[n];

			matched |= here & state->ends & state->stays[true];
			in[n] = (advanced | (here & state->stays[c == '/'])) & ~matched;
			advanced = here & state->advances[c];
		}
		if (advanced)
			in[++high] = advanced;
		low += !in[low];
	}
	for (uint32_t n = low; n <= high; n++)
		matched |= in[n] & s->states[n].ends;
	return matched;
}

static bool is_ascii(const struct apus_wire_slot *field)
{
	uint8_t bits = 0;

	for (size_t i = 0; i < field->length; i++)
		bits |= field->bytes[i];
	return bits < 0x80;
}

/* The result may have filters outside `set`. */
static uint64_t look_up(const struct apus_dp_merged *m, const struct apus_dp_stage *s,
			const struct apus_wire_slot *slots, bool swap, uint64_t set)
{
	const struct apus_wire_slot *field = &slots[s->test.field];

	switch (s->kind) {
	case APUS_DP_STAGE_NUMBER:
		return find_row(s, apus_dp_predicate_key(s->test.load, field->bytes, swap))->set;
	case APUS_DP_STAGE_ORDER:
		return find_row(s, apus_dp_text_key(field->bytes, field->length))->set;
	case APUS_DP_STAGE_TEXT: return match_texts(s, field);
	case APUS_DP_STAGE_PATTERN: return match_patterns(s, field, set);
	default: return apus_dp_predicate_holds(m->locator, &s->test, slots, swap) ? set : 0;
	}
}

uint64_t apus_dp_merged_run(const struct apus_dp_merged *merged, const uint8_t *payload,
			    size_t payload_bytes, uint64_t *set)
{
	struct apus_wire_slot slots[APUS_DP_FIELDS_MAX];
	const uint32_t count = merged->stage_count;
	uint64_t at[APUS_DP_MERGED_TARGETS];
	bool swap;

	if (!apus_dp_predicate_locate(merged->locator, payload, payload_bytes, slots, &swap))
		return 0;
	for (uint32_t i = 0; i < count; i++)
		at[i] = *set & merged->stages[i].starts;
	at[APUS_DP_MERGED_PASS] = 0;
	at[APUS_DP_MERGED_UNDECIDED] = *set & ~merged->filters;
	for (uint32_t i = 0; i < count; i++) {
		const struct apus_dp_stage *s = &merged->stages[i];
		const struct apus_dp_edge *e = s->edges;
		const uint64_t here = at[i];

		if (!here)
			continue;
		if (!slots[s->test.field].bytes || !slots[s->test.field_b].bytes) {
			for (uint32_t left = s->edge_count; left > 0; left--, e++)
				at[e->target] |= here & e->if_absent;
		} else if (s->states &&
			   (slots[s->test.field].length > PATTERN_TEXT_MAX ||
			    (here & s->needs_ascii && !is_ascii(&slots[s->test.field])))) {
			at[APUS_DP_MERGED_UNDECIDED] |= here;
		} else {
			const uint64_t held = look_up(merged, s, slots, swap, here);

			for (uint32_t left = s->edge_count; left > 0; left--, e++)
				at[e->target] |=
					here & ((held & e->if_true) | (~held & e->if_false));
		}
	}
	*set = at[APUS_DP_MERGED_UNDECIDED];
	return at[APUS_DP_MERGED_PASS];
}
