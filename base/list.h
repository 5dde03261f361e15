/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Linked lists through the member `next` of their items. An item of a doubly linked list also has the member
 * `link`, the address of the pointer to it. The arguments are evaluated repeatedly.
 */
#ifndef APUS_BASE_LIST_H
#define APUS_BASE_LIST_H

#define APUS_LIST_PUSH(head, item, next) ((void)((item)->next = (head), (head) = (item)))

/** Does nothing if the list lacks the item. O(length). */
#define APUS_LIST_REMOVE(head, item, next)         \
	do {                                       \
		typeof(item) *link_ = &(head);     \
		while (*link_ && *link_ != (item)) \
			link_ = &(*link_)->next;   \
		if (*link_)                        \
			*link_ = (item)->next;     \
	} while (0)

#define APUS_DLIST_PUSH(head, item, next, link)             \
	do {                                                \
		(item)->link = &(head);                     \
		(item)->next = *(item)->link;               \
		if ((item)->next)                           \
			(item)->next->link = &(item)->next; \
		*(item)->link = (item);                     \
	} while (0)

/** The item must be in a list, and its members keep their values. O(1). */
#define APUS_DLIST_REMOVE(item, next, link)                \
	do {                                               \
		*(item)->link = (item)->next;              \
		if ((item)->next)                          \
			(item)->next->link = (item)->link; \
	} while (0)

#endif
