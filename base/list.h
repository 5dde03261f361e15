/* SPDX-License-Identifier: Apache-2.0 */
/* Singly linked lists through the member `next` of their items. The arguments are evaluated repeatedly. */
#ifndef APUS_BASE_LIST_H
#define APUS_BASE_LIST_H

#define APUS_LIST_PUSH(head, item, next) ((void)((item)->next = (head), (head) = (item)))

/** Does nothing if the list lacks the item. O(length). */
#define APUS_LIST_REMOVE(head, item, next)         \
	do {                                       \
		__typeof__(item) *link_ = &(head); \
		while (*link_ && *link_ != (item)) \
			link_ = &(*link_)->next;   \
		if (*link_)                        \
			*link_ = (item)->next;     \
	} while (0)

#endif
