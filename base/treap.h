/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A treap: a binary search tree whose nodes also form a heap by a pseudo-random priority. Its expected depth is
 * O(log n). The owner stores the nodes and searches the tree; these functions only add and remove.
 *
 * A node is an index or a pointer. Pass constant operations, so that the compiler inlines them.
 */
#ifndef APUS_BASE_TREAP_H
#define APUS_BASE_TREAP_H

#include "base/atomics.h"

#include <string.h>

struct apus_treap_ops {
	/** The address of the link to a node's left or right child. */
	void *(*child)(void *owner, uintptr_t node, bool is_right);
	/** Whether `node`, which is being added or removed, sorts after `other`. No two nodes are equal. */
	bool (*is_after)(void *owner, uintptr_t node, uintptr_t other);
	/** It must not change while the node is in the tree. */
	uint64_t (*priority)(void *owner, uintptr_t node);
	/** The address of the number of nodes in a node's subtree; NULL if the owner does not need it. */
	uint32_t *(*size)(void *owner, uintptr_t node);
	uintptr_t none;    /**< the value of a link to no node */
	bool has_pointers; /**< links are pointers; otherwise they are uint32_t */
};

static APUS_ALWAYS_INLINE uintptr_t apus_treap_load(const struct apus_treap_ops *ops,
						    const void *link)
{
	uintptr_t node;

	if (!ops->has_pointers)
		return *(const uint32_t *)link;
	memcpy(&node, link, sizeof(node));
	return node;
}

static APUS_ALWAYS_INLINE void apus_treap_store(const struct apus_treap_ops *ops, void *link,
						uintptr_t node)
{
	if (ops->has_pointers)
		memcpy(link, &node, sizeof(node));
	else
		*(uint32_t *)link = (uint32_t)node;
}

static APUS_ALWAYS_INLINE uintptr_t apus_treap_child(const struct apus_treap_ops *ops, void *owner,
						     uintptr_t node, bool is_right)
{
	return apus_treap_load(ops, ops->child(owner, node, is_right));
}

static APUS_ALWAYS_INLINE uint32_t apus_treap_size(const struct apus_treap_ops *ops, void *owner,
						   uintptr_t node)
{
	return node == ops->none ? 0 : *ops->size(owner, node);
}

/* Recounts the nodes along the inner edge of a new node's subtree, and returns that subtree's size. */
static APUS_ALWAYS_INLINE uint32_t apus_treap_recount(const struct apus_treap_ops *ops, void *owner,
						      uintptr_t node, bool is_right)
{
	const uintptr_t top = apus_treap_child(ops, owner, node, is_right);
	uint32_t total = 0, left;

	for (uintptr_t at = top; at != ops->none; at = apus_treap_child(ops, owner, at, !is_right))
		total +=
			1 + apus_treap_size(ops, owner, apus_treap_child(ops, owner, at, is_right));
	left = total;
	for (uintptr_t at = top; left; at = apus_treap_child(ops, owner, at, !is_right)) {
		*ops->size(owner, at) = left;
		left -= 1 + apus_treap_size(ops, owner, apus_treap_child(ops, owner, at, is_right));
	}
	return total;
}

/** Adds a node to the tree whose root is in `link`. */
static APUS_ALWAYS_INLINE void apus_treap_insert(const struct apus_treap_ops *ops, void *owner,
						 void *link, uintptr_t node)
{
	const uint64_t priority = ops->priority(owner, node);
	void *ends[] = {ops->child(owner, node, false), ops->child(owner, node, true)};
	uintptr_t at;

	while ((at = apus_treap_load(ops, link)) != ops->none &&
	       ops->priority(owner, at) > priority) {
		if (ops->size)
			++*ops->size(owner, at);
		link = ops->child(owner, at, ops->is_after(owner, node, at));
	}
	apus_treap_store(ops, link, node);
	/* The subtree that was here is split into the two subtrees of the new node. */
	while (at != ops->none) {
		const bool is_right = !ops->is_after(owner, node, at);

		apus_treap_store(ops, ends[is_right], at);
		ends[is_right] = ops->child(owner, at, !is_right);
		at = apus_treap_load(ops, ends[is_right]);
	}
	apus_treap_store(ops, ends[0], ops->none);
	apus_treap_store(ops, ends[1], ops->none);
	if (ops->size)
		*ops->size(owner, node) = 1 + apus_treap_recount(ops, owner, node, false) +
					  apus_treap_recount(ops, owner, node, true);
}

/** Removes a node from the tree whose root is in `link`. The node must be in that tree. */
static APUS_ALWAYS_INLINE void apus_treap_remove(const struct apus_treap_ops *ops, void *owner,
						 void *link, uintptr_t node)
{
	uintptr_t rests[] = {apus_treap_child(ops, owner, node, false),
			     apus_treap_child(ops, owner, node, true)};

	for (uintptr_t at; (at = apus_treap_load(ops, link)) != node;) {
		if (ops->size)
			--*ops->size(owner, at);
		link = ops->child(owner, at, ops->is_after(owner, node, at));
	}
	/* Its two subtrees are merged along their inner edges. */
	while (rests[0] != ops->none && rests[1] != ops->none) {
		const bool is_right =
			ops->priority(owner, rests[1]) > ops->priority(owner, rests[0]);

		if (ops->size)
			*ops->size(owner, rests[is_right]) += *ops->size(owner, rests[!is_right]);
		apus_treap_store(ops, link, rests[is_right]);
		link = ops->child(owner, rests[is_right], !is_right);
		rests[is_right] = apus_treap_load(ops, link);
	}
	apus_treap_store(ops, link, rests[0] == ops->none ? rests[1] : rests[0]);
}

#endif
