/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the term of an expression by which the filter index can select it; see index.h. */
#include "control/filter/index.h"

#include "control/filter/internal.h"
#include "dataplane/filter/index.h"

/** Tests of a program that is looked through for terms: the search is quadratic. */
#define TESTS_MAX 64

/* True if no way leads to PASS other than through test `k` holding. */
static bool must_hold(const struct apus_dp_program *p, uint32_t k)
{
	bool reached[TESTS_MAX] = {true};

	for (uint32_t i = 0; i < p->test_count; i++) {
		const struct apus_dp_test *t = &p->tests[i];
		const uint16_t targets[3] = {i == k ? t->on_false : t->on_true, t->on_false,
					     t->on_absent};

		for (int n = 0; reached[i] && n < 3; n++) {
			if (targets[n] == APUS_DP_TO_PASS)
				return false;
			if (targets[n] != APUS_DP_TO_REJECT)
				reached[targets[n]] = true;
		}
	}
	return true;
}

/* The kind of term a test makes. */
static uint8_t kind_of(const struct apus_dp_test *t)
{
	switch (t->op) {
	case APUS_DP_RANGE:
		/* One that never holds has no targets that differ. */
		if (t->on_true == t->on_false)
			return APUS_CTL_TERM_NONE;
		return t->span == 0 ? APUS_CTL_TERM_NUMBERS : APUS_CTL_TERM_RANGE;
	case APUS_DP_SET: return APUS_CTL_TERM_NUMBERS;
	case APUS_DP_TEXT:
		return t->accept == APUS_DP_EQUAL ? APUS_CTL_TERM_TEXTS : APUS_CTL_TERM_NONE;
	case APUS_DP_TEXTS: return APUS_CTL_TERM_TEXTS;
	default: return APUS_CTL_TERM_NONE;
	}
}

/* The interval of all ranges on one field that must hold together. */
static void intersect(const struct apus_dp_program *p, uint16_t field,
		      struct apus_ctl_filter_term *term)
{
	term->low = 0;
	term->high = UINT64_MAX;
	for (uint32_t i = 0; i < p->test_count; i++) {
		const struct apus_dp_test *t = &p->tests[i];

		if (t->field != field || kind_of(t) != APUS_CTL_TERM_RANGE || !must_hold(p, i))
			continue;
		if (t->low > term->low)
			term->low = t->low;
		if (t->low + t->span < term->high)
			term->high = t->low + t->span;
	}
}

/* True if `a` leaves fewer samples than `b` would, as far as can be told: values before ranges, few
 * before many, texts before numbers. */
static bool is_better(const struct apus_dp_test *a, const struct apus_dp_test *b)
{
	bool a_range = kind_of(a) == APUS_CTL_TERM_RANGE,
	     b_range = kind_of(b) == APUS_CTL_TERM_RANGE;

	if (a_range != b_range)
		return b_range;
	if (a_range)
		return a->span < b->span;
	if (value_count(a) != value_count(b))
		return value_count(a) < value_count(b);
	return kind_of(a) == APUS_CTL_TERM_TEXTS && kind_of(b) != APUS_CTL_TERM_TEXTS;
}

/* True if a term is all that a filter says. */
static bool is_whole(const struct apus_dp_program *p, const struct apus_ctl_filter_term *term)
{
	uint32_t at = 0;

	while (at < p->test_count)
		at = p->tests[at].on_true;
	if (at != APUS_DP_TO_PASS)
		return false;
	for (uint32_t i = 0; i < p->test_count && p->test_count > 1; i++)
		if (term->kind != APUS_CTL_TERM_RANGE ||
		    p->tests[i].field != p->tests[term->test].field ||
		    kind_of(&p->tests[i]) != APUS_CTL_TERM_RANGE || !must_hold(p, i))
			return false;
	return true;
}

bool apus_ctl_filter_find_term(const struct apus_dp_program *program,
			       struct apus_ctl_filter_term *term_out, uint16_t *field_out)
{
	const struct apus_dp_test *best = NULL;

	term_out->kind = APUS_CTL_TERM_NONE;
	for (uint32_t i = 0; program->test_count <= TESTS_MAX && i < program->test_count; i++) {
		const struct apus_dp_test *t = &program->tests[i];

		if (kind_of(t) && (!best || is_better(t, best)) && must_hold(program, i))
			best = t;
	}
	if (!best)
		return false;
	term_out->kind = kind_of(best);
	term_out->test = (uint16_t)(best - program->tests);
	*field_out = best->field;
	if (term_out->kind == APUS_CTL_TERM_RANGE)
		intersect(program, best->field, term_out);
	term_out->whole = is_whole(program, term_out);
	return true;
}
