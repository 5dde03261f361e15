/* SPDX-License-Identifier: Apache-2.0 */
/* The next samples of an ordered subscriber's readers, in their order; see heads.h. */
#include "dataplane/reader/order/heads.h"

#include "base/treap.h"
#include "dataplane/rhc/history.h"

/* ---- the trees ------------------------------------------------------------------------------ */

static int compare_publishers(const struct apus_dp_head *a, const struct apus_dp_head *b)
{
	const int k = a->publisher[0] == b->publisher[0];

	return (a->publisher[k] > b->publisher[k]) - (a->publisher[k] < b->publisher[k]);
}

/* One of the trees, as base/treap.h passes it on. */
struct tree {
	struct apus_dp_heads *heads;
	enum apus_dp_head_tree kind;
};

static struct apus_dp_head *head_of(uintptr_t node)
{
	return (struct apus_dp_head *)node;
}

static void *child_of(void *tree, uintptr_t node, bool is_right)
{
	return (void *)&head_of(node)->below[((struct tree *)tree)->kind][is_right];
}

static bool is_later(void *tree, uintptr_t node, uintptr_t other)
{
	const struct apus_dp_head *a = head_of(node), *b = head_of(other);
	const struct tree *t = tree;

	t->heads->steps++;
	if (t->kind == APUS_DP_BY_NUMBER) {
		const int order = compare_publishers(a, b);

		if (order || a->number != b->number)
			return order ? order > 0 : a->number > b->number;
	}
	return a->stamp > b->stamp;
}

static uint64_t priority_of(void *, uintptr_t node)
{
	const uint64_t mixed = head_of(node)->stamp * UINT64_C(0x9e3779b97f4a7c15);

	return (mixed ^ mixed >> 32) * UINT64_C(0xd6e8feb86659fd93);
}

static const struct apus_treap_ops ops = {child_of, is_later, priority_of, .has_pointers = true};

static void insert(struct apus_dp_heads *heads, enum apus_dp_head_tree tree,
		   struct apus_dp_head *head)
{
	apus_treap_insert(&ops, &(struct tree){heads, tree}, (void *)&heads->roots[tree],
			  (uintptr_t)head);
}

static void take_out(struct apus_dp_heads *heads, enum apus_dp_head_tree tree,
		     const struct apus_dp_head *head)
{
	apus_treap_remove(&ops, &(struct tree){heads, tree}, (void *)&heads->roots[tree],
			  (uintptr_t)head);
}

/* The head with the lowest number of the publisher of `of`, or NULL. */
static struct apus_dp_head *lowest_of(struct apus_dp_heads *heads, const struct apus_dp_head *of)
{
	struct apus_dp_head *lowest = NULL;

	for (struct apus_dp_head *at = heads->roots[APUS_DP_BY_NUMBER]; at; heads->steps++) {
		const int order = compare_publishers(at, of);

		if (order == 0)
			lowest = at;
		at = at->below[APUS_DP_BY_NUMBER][order < 0];
	}
	return lowest;
}

/* ---- the order ------------------------------------------------------------------------------ */

static void clear(struct apus_dp_heads *heads, struct apus_dp_head *head)
{
	if (head->stamp && !head->is_passed_over)
		take_out(heads, APUS_DP_BY_ARRIVAL, head);
	if (head->number) {
		struct apus_dp_head *next;

		take_out(heads, APUS_DP_BY_NUMBER, head);
		next = lowest_of(heads, head);
		if (next && next->is_passed_over) {
			next->is_passed_over = false;
			insert(heads, APUS_DP_BY_ARRIVAL, next);
		}
	}
	*head = (struct apus_dp_head){0};
}

void apus_dp_heads_set(struct apus_dp_heads *heads, struct apus_dp_head *head,
		       const struct apus_dp_history *history, uint32_t idx, bool is_reliable)
{
	const struct apus_dp_sample *e = idx == APUS_DP_NONE ? NULL : &history->entries[idx];

	/* No two samples of a subscriber have the same stamp. */
	if (head->stamp == (e ? e->stamp : 0))
		return;
	clear(heads, head);
	if (!e)
		return;
	head->stamp = e->stamp;
	head->is_reliable = is_reliable;
	insert(heads, APUS_DP_BY_ARRIVAL, head);
	if (e->record.publisher.value)
		head->number = apus_seq_max(apus_dp_history_extra(history, e)->marks.group_seq, 0);
	if (!head->number)
		return;
	memcpy(head->publisher, &e->record.writer, sizeof(struct apus_prefix));
	memcpy((char *)head->publisher + sizeof(struct apus_prefix), &e->record.publisher,
	       sizeof(struct apus_eid));
	insert(heads, APUS_DP_BY_NUMBER, head);
}

/* A reliable reader passes its turn to the sample that it waits for, because it may have another publisher's samples
 * behind its own (ordered/two-publishers). */
struct apus_dp_head *apus_dp_heads_first(struct apus_dp_heads *heads)
{
	for (struct apus_dp_head *oldest; (oldest = heads->roots[APUS_DP_BY_ARRIVAL]);) {
		struct apus_dp_head *lowest;

		for (; oldest->below[APUS_DP_BY_ARRIVAL][0]; heads->steps++)
			oldest = oldest->below[APUS_DP_BY_ARRIVAL][0];
		lowest = oldest->number ? lowest_of(heads, oldest) : oldest;
		if (lowest == oldest || oldest->is_reliable)
			return lowest;
		take_out(heads, APUS_DP_BY_ARRIVAL, oldest);
		oldest->is_passed_over = true;
	}
	return NULL;
}
