/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Merging the programs of filters (dataplane/filter/merged.h). Each test joins the first stage of its kind
 * behind the stage of the test before it. A test that exceeds a limit gets no stage, and a sample that
 * reaches it leaves that filter undecided.
 */
#include "control/filter/index.h"

#include <stdlib.h>
#include <string.h>

#include "control/filter/internal.h"
#include "dataplane/filter/index.h"
#include "dataplane/filter/merged.h"

/* These bound the memory of a merged program to about 1 MiB. */
#define VALUES_MAX 8192
#define STATES_MAX 256

#define REJECT    APUS_DP_MERGED_TARGETS
#define UNDECIDED APUS_DP_MERGED_UNDECIDED

struct merge {
	struct apus_dp_merged *out;
	const struct apus_ctl_filter_term *fields[APUS_DP_FIELDS_MAX];
	uint32_t field_count, state_count;
	uint64_t value_count;
	bool lacks_memory;
	/* The filter that is being added. */
	const struct apus_ctl_index_filter *filter;
	uint64_t bit;
	uint32_t next_stage;
	uint8_t entry[APUS_DP_STAGES_MAX]; /* by test: the target that stands for it */
};

/* Appends zeroed items to an array. Without memory it returns the array as it was. */
static void *extend(struct merge *m, void *items, size_t count, size_t more, size_t item_bytes)
{
	char *longer = realloc(items, (count + more) * item_bytes);

	if (!longer) {
		m->lacks_memory = true;
		return items;
	}
	memset(longer + count * item_bytes, 0, more * item_bytes);
	return longer;
}

/* ---- rows -------------------------------------------------------------------------------------- */

/* Until sort_rows(), a row has the filters whose result changes at its key. */
static void add_interval(const struct merge *m, struct apus_dp_stage *s, uint64_t low,
			 uint64_t span)
{
	const uint64_t end = low + span + 1;

	s->rows[s->count++] = (struct apus_dp_stage_row){.key = low, .set = m->bit};
	s->rows[s->count++] = (struct apus_dp_stage_row){.key = end, .set = m->bit};
	if (end <= low)
		s->rows[0].set ^= m->bit;
}

static void add_text(const struct merge *m, struct apus_dp_stage *s, const char *text, size_t bytes)
{
	s->rows[s->count++] =
		(struct apus_dp_stage_row){apus_dp_index_hash(text, bytes), m->bit, text, bytes};
}

static void add_order(const struct merge *m, struct apus_dp_stage *s, uint64_t key, uint8_t accept)
{
	if (accept & APUS_DP_LESS && key)
		add_interval(m, s, 0, key - 1);
	if (accept & APUS_DP_EQUAL)
		add_interval(m, s, key, 0);
	if (accept & APUS_DP_GREATER)
		add_interval(m, s, key + 1, UINT64_MAX - key - 1);
}

static void add_rows(struct merge *m, struct apus_dp_stage *s, const struct apus_dp_test *t)
{
	const uint8_t *data = apus_dp_predicate_data(m->filter->predicate);
	const char *text = apus_dp_predicate_text(m->filter->predicate);
	const size_t intervals = s->kind == APUS_DP_STAGE_ORDER ? 3 : value_count(t);

	s->rows = extend(m, s->rows, s->count, 2 * intervals + 1, sizeof(*s->rows));
	if (m->lacks_memory)
		return;
	s->count += s->count == 0;
	m->value_count += value_count(t);
	if (t->op == APUS_DP_RANGE) {
		add_interval(m, s, t->low, t->span);
	} else if (s->kind == APUS_DP_STAGE_ORDER) {
		add_order(m, s, apus_dp_text_key(text + t->low, t->span), t->accept);
	} else if (t->op == APUS_DP_TEXT) {
		add_text(m, s, text + t->low, t->span);
	} else if (t->op == APUS_DP_TEXTS) {
		const struct apus_dp_text *texts = (const void *)(data + t->low);

		for (uint64_t i = 0; i < t->span; i++)
			add_text(m, s, text + texts[i].at, texts[i].length);
	} else {
		const uint64_t *keys = (const void *)(data + t->low);

		for (uint64_t i = 0; i < t->span; i++)
			if (i == 0 || keys[i] != keys[i - 1])
				add_interval(m, s, keys[i], 0);
	}
}

static int compare_rows(const void *a, const void *b)
{
	const struct apus_dp_stage_row *x = a, *y = b;

	return (x->key > y->key) - (x->key < y->key);
}

static bool is_same_row(const struct apus_dp_stage_row *a, const struct apus_dp_stage_row *b)
{
	if (a->key != b->key || a->text_bytes != b->text_bytes)
		return false;
	return a->text && b->text ? memcmp(a->text, b->text, a->text_bytes) == 0
				  : a->text == b->text;
}

static void sort_rows(struct apus_dp_stage *s)
{
	struct apus_dp_stage_row *last = s->rows;

	qsort(s->rows + 1, s->count - 1, sizeof(*s->rows), compare_rows);
	for (uint32_t i = 1; i < s->count; i++) {
		struct apus_dp_stage_row row = s->rows[i];
		const bool is_same = is_same_row(last, &row);

		if (!row.text)
			row.set ^= last->set;
		else if (is_same)
			row.set |= last->set;
		last += !is_same;
		*last = row;
	}
	s->count = (uint32_t)(last - s->rows) + 1;
}

/* ---- patterns ---------------------------------------------------------------------------------- */

/* The states that the alternative from this segment on needs. */
static uint32_t count_states(const struct apus_dp_segment *segment)
{
	uint32_t count = 0;

	do
		count += segment->length + ((segment->flags & APUS_DP_SEGMENT_PART_END) != 0);
	while (!(segment++->flags & APUS_DP_SEGMENT_END));
	return count;
}

static void add_character(const struct merge *m, struct apus_dp_pattern_state *state,
			  const struct apus_dp_segment *segment, uint32_t idx)
{
	const uint8_t *data = apus_dp_predicate_data(m->filter->predicate);

	if (segment->flags & APUS_DP_SEGMENT_WILD) {
		for (uint32_t c = 0; c <= UINT8_MAX; c++)
			if (apus_dp_element_matches(data, segment, idx, c))
				state->advances[c] |= m->bit;
	} else {
		state->advances[data[segment->at + idx]] |= m->bit;
	}
	if (segment->flags & APUS_DP_SEGMENT_SLASHED)
		state->advances['/'] &= ~m->bit;
}

static void add_alternative(struct merge *m, struct apus_dp_stage *s,
			    const struct apus_dp_segment *segment)
{
	const uint32_t count = count_states(segment);
	struct apus_dp_pattern_state *state;

	if (count > s->count) {
		s->states = extend(m, s->states, s->count, count - s->count, sizeof(*s->states));
		m->state_count += count - s->count;
		s->count = count;
	}
	if (m->lacks_memory)
		return;
	for (state = s->states;; segment++) {
		if (segment->flags & APUS_DP_SEGMENT_WILD)
			s->needs_ascii |= m->bit;
		if (segment->flags & APUS_DP_SEGMENT_STAR) {
			state->stays[false] |= m->bit;
			state->stays[true] |= segment->flags & APUS_DP_SEGMENT_SLASHED ? 0 : m->bit;
		}
		for (uint32_t i = 0; i < segment->length; i++)
			add_character(m, state++, segment, i);
		if (segment->flags & APUS_DP_SEGMENT_END)
			break;
		if (segment->flags & APUS_DP_SEGMENT_PART_END)
			state++->advances['/'] |= m->bit;
	}
	state->ends |= m->bit;
}

/* ---- stages ------------------------------------------------------------------------------------ */

static uint8_t kind_of(const struct apus_dp_test *t)
{
	switch (t->op) {
	case APUS_DP_RANGE:
	case APUS_DP_SET: return APUS_DP_STAGE_NUMBER;
	case APUS_DP_TEXT:
		return t->accept == APUS_DP_EQUAL ? APUS_DP_STAGE_TEXT : APUS_DP_STAGE_ORDER;
	case APUS_DP_TEXTS: return APUS_DP_STAGE_TEXT;
	case APUS_DP_PATTERN: return APUS_DP_STAGE_PATTERN;
	default: return APUS_DP_STAGE_SAME;
	}
}

/* Replaces a field of the filter by its slot in the locator. Returns false if the locator is full. */
static bool find_slot(struct merge *m, uint16_t *field)
{
	const struct apus_ctl_filter_term *wanted = &m->filter->term->fields[*field];

	for (*field = 0; *field < m->field_count; ++*field)
		if (apus_wire_path_compare(&m->fields[*field]->path, &wanted->path) == 0)
			return true;
	if (m->field_count == APUS_DP_FIELDS_MAX)
		return false;
	m->fields[m->field_count++] = wanted;
	return true;
}

static bool fits(const struct apus_dp_stage *s, const struct apus_dp_test *t)
{
	return s->kind == kind_of(t) && s->test.field == t->field &&
	       s->test.field_b == t->field_b &&
	       (s->kind != APUS_DP_STAGE_SAME ||
		(s->test.op == t->op && s->test.accept == t->accept));
}

/* Returns the stage for the filter's next test, or UNDECIDED. */
static uint32_t take_stage(struct merge *m, struct apus_dp_test t)
{
	struct apus_dp_merged *out = m->out;
	uint32_t i = m->next_stage;

	if (!find_slot(m, &t.field) || !find_slot(m, &t.field_b))
		return UNDECIDED;
	while (i < out->stage_count && !fits(&out->stages[i], &t))
		i++;
	if (i == APUS_DP_STAGES_MAX)
		return UNDECIDED;
	if (i == out->stage_count)
		out->stages[out->stage_count++] =
			(struct apus_dp_stage){.kind = kind_of(&t), .test = t};
	m->next_stage = i + 1;
	return i;
}

/* Gives each alternative a stage. Returns those stages as bits, or 0 at a limit. */
static uint64_t place_pattern(struct merge *m, const struct apus_dp_test *t)
{
	const struct apus_dp_segment *segments =
		(const void *)(apus_dp_predicate_data(m->filter->predicate) + t->low);
	uint64_t stages = 0;

	for (uint64_t i = 0; i < t->span; i++) {
		uint32_t stage;

		if (i > 0 && !(segments[i - 1].flags & APUS_DP_SEGMENT_END))
			continue;
		if (count_states(&segments[i]) > APUS_DP_PATTERN_STATES ||
		    m->state_count >= STATES_MAX)
			return 0;
		stage = take_stage(m, *t);
		if (stage == UNDECIDED)
			return 0;
		add_alternative(m, &m->out->stages[stage], &segments[i]);
		stages |= UINT64_C(1) << stage;
	}
	return stages;
}

/* The same for any test. */
static uint64_t place_test(struct merge *m, const struct apus_dp_test *t)
{
	const uint8_t kind = kind_of(t);
	uint32_t stage;

	if (kind == APUS_DP_STAGE_PATTERN)
		return place_pattern(m, t);
	if ((kind == APUS_DP_STAGE_ORDER && t->span >= sizeof(uint64_t)) ||
	    m->value_count + value_count(t) > VALUES_MAX)
		return 0;
	stage = take_stage(m, *t);
	if (stage == UNDECIDED)
		return 0;
	if (kind != APUS_DP_STAGE_SAME)
		add_rows(m, &m->out->stages[stage], t);
	return UINT64_C(1) << stage;
}

/* ---- edges ------------------------------------------------------------------------------------- */

static void add_edge(struct merge *m, struct apus_dp_stage *s, struct apus_dp_edge edge)
{
	if (edge.target == REJECT)
		return;
	for (uint32_t i = 0; i < s->edge_count; i++)
		if (s->edges[i].target == edge.target) {
			s->edges[i].if_true |= edge.if_true;
			s->edges[i].if_false |= edge.if_false;
			s->edges[i].if_absent |= edge.if_absent;
			return;
		}
	s->edges = extend(m, s->edges, s->edge_count, 1, sizeof(edge));
	if (!m->lacks_memory)
		s->edges[s->edge_count++] = edge;
}

static uint8_t target_of(const struct merge *m, uint16_t test)
{
	if (test == APUS_DP_TO_PASS)
		return APUS_DP_MERGED_PASS;
	return test == APUS_DP_TO_REJECT ? REJECT : m->entry[test];
}

/* A test holds if it holds in one of its stages. Returns the first of them. */
static uint8_t link_test(struct merge *m, const struct apus_dp_test *t, uint64_t stages)
{
	uint8_t next = stages ? target_of(m, t->on_false) : UNDECIDED;

	while (stages) {
		const uint8_t last = (uint8_t)(63 - __builtin_clzll(stages));
		struct apus_dp_stage *s = &m->out->stages[last];

		add_edge(m, s, (struct apus_dp_edge){m->bit, 0, 0, target_of(m, t->on_true)});
		add_edge(m, s, (struct apus_dp_edge){0, m->bit, 0, next});
		add_edge(m, s, (struct apus_dp_edge){0, 0, m->bit, target_of(m, t->on_absent)});
		stages ^= UINT64_C(1) << last;
		next = last;
	}
	return next;
}

/* ---- the whole --------------------------------------------------------------------------------- */

/* The test `known` needs no stage, because the index has found that it holds. */
static void add_filter(struct merge *m, uint32_t known)
{
	uint64_t stages[APUS_DP_STAGES_MAX] = {0};
	uint32_t count;
	const struct apus_dp_test *tests = apus_dp_predicate_tests(m->filter->predicate, &count);

	if (count == 0 || count > APUS_DP_STAGES_MAX)
		return;
	m->next_stage = 0;
	for (uint32_t i = 0; i < count; i++)
		if (i != known)
			stages[i] = place_test(m, &tests[i]);
	for (uint32_t i = count; i-- > 0;)
		m->entry[i] = i == known ? target_of(m, tests[i].on_true)
					 : link_test(m, &tests[i], stages[i]);
	if (m->entry[0] >= APUS_DP_STAGES_MAX)
		return;
	m->out->stages[m->entry[0]].starts |= m->bit;
	m->out->filters |= m->bit;
}

struct apus_dp_merged *apus_ctl_filter_merge(const struct apus_type *type,
					     const struct apus_ctl_index_filter *filters,
					     const struct apus_dp_filter_index *index)
{
	struct merge m = {.out = calloc(1, sizeof(*m.out))};
	uint16_t slots[APUS_DP_FIELDS_MAX];

	if (!m.out)
		return NULL;
	for (uint32_t id = 0; id < index->filter_count; id++) {
		m.filter = &filters[id];
		m.bit = UINT64_C(1) << id;
		if (!(index->whole_set & m.bit))
			add_filter(&m, index->rest_set & m.bit ? UINT32_MAX : m.filter->term->test);
	}
	/* The fields differ, so each gets the slot of its place. */
	if (m.lacks_memory || !apus_dp_merging_pays(m.out->filters) ||
	    apus_ctl_filter_compile_locator(type, m.fields, m.field_count, slots,
					    &m.out->locator) != 0) {
		apus_ctl_filter_merged_free(m.out);
		return NULL;
	}
	for (uint32_t i = 0; i < m.out->stage_count; i++)
		if (m.out->stages[i].rows)
			sort_rows(&m.out->stages[i]);
	return m.out;
}

void apus_ctl_filter_merged_free(struct apus_dp_merged *merged)
{
	if (!merged)
		return;
	for (uint32_t i = 0; i < merged->stage_count; i++) {
		free(merged->stages[i].edges);
		free(merged->stages[i].rows);
		free(merged->stages[i].states);
	}
	apus_ctl_filter_free(merged->locator);
	free(merged);
}
