/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A binary heap in an array that the owner keeps. Position 0 has the item that comes first.
 *
 * To add an item, append it. To remove one, put the last item in its place. After either, and after a change
 * of an item's key, call apus_heap_fix() for that position.
 */
#ifndef APUS_BASE_SHARED_HEAP_H
#define APUS_BASE_SHARED_HEAP_H

#include <stddef.h>

/** Both work on positions. Pass constant operations, so that the compiler inlines them. */
struct apus_heap_ops {
	bool (*is_before)(const void *owner, size_t a, size_t b);
	void (*swap)(void *owner, size_t a, size_t b);
};

/** Moves the item at position `at` to where it belongs among `count` items, in O(log n).
 *  A position beyond them is ignored. */
[[gnu::always_inline]] static inline void apus_heap_fix(const struct apus_heap_ops *ops,
							void *owner, size_t count, size_t at)
{
	if (at >= count)
		return;
	for (; at > 0 && ops->is_before(owner, at, (at - 1) / 2); at = (at - 1) / 2)
		ops->swap(owner, at, (at - 1) / 2);
	for (size_t child; (child = 2 * at + 1) < count; at = child) {
		child += child + 1 < count && ops->is_before(owner, child + 1, child);
		if (!ops->is_before(owner, child, at))
			break;
		ops->swap(owner, at, child);
	}
}

#endif
