/*
 * An intrusive, circular, doubly linked list. It allocates nothing and has no lock. The caller owns
 * the head and the items.
 */
#pragma once

#include <stdbool.h>

#include "util/container.h"

/* The head of a list, or the link that is embedded in an item. A link is in one list at a time. */
struct list {
	struct list *prev, *next;
};

/* Initialises an empty list, or a link that is in no list. */
static inline void list_init(struct list *l)
{
	l->prev = l->next = l;
}

/*
 * If @l is the head of a list, returns true if the list has no items. If @l is the link of an item,
 * returns true if that link is in no list.
 */
static inline bool list_empty(const struct list *l)
{
	return l->next == l;
}

/* Inserts @item at the end of the list @head. */
static inline void list_add_tail(struct list *head, struct list *item)
{
	item->prev = head->prev;
	item->next = head;
	head->prev->next = item;
	head->prev = item;
}

/* Inserts @item at the front of the list @head. */
static inline void list_add(struct list *head, struct list *item)
{
	list_add_tail(head->next, item);
}

/* Removes @item from its list and reinitialises it, so that removing it again has no effect. */
static inline void list_del(struct list *item)
{
	item->prev->next = item->next;
	item->next->prev = item->prev;
	list_init(item);
}

/* Moves all items of @from to the end of @to, in their order. */
static inline void list_move_all(struct list *from, struct list *to)
{
	while (!list_empty(from)) {
		struct list *item = from->next;

		list_del(item);
		list_add_tail(to, item);
	}
}

/* Loops over the links of the list @head. The caller declares @it, a struct list *. */
#define list_each(it, head) for ((it) = (head)->next; (it) != (head); (it) = (it)->next)

/*
 * Loops over the links of the list @head. The body may remove the current link @it. The caller
 * declares @it and @n as struct list *; the loop keeps the next link in @n.
 */
#define list_each_safe(it, n, head)                                                                \
	for ((it) = (head)->next, (n) = (it)->next; (it) != (head); (it) = (n), (n) = (it)->next)

/* Loops over the items of the list @head. Declares @e as a pointer to @type, the struct whose field
 * @member is the link. */
#define list_each_entry(type, e, head, member)                                                     \
	for (type *e = container_of((head)->next, type, member);                                   \
	     !LIST_ENDS(type, e, head, member);                                                    \
	     (e) = container_of((e)->member.next, type, member))

/* Loops like list_each_entry, but the body may remove and free the current item @e. */
#define list_each_entry_safe(type, e, head, member)                                                \
	for (type *e = container_of((head)->next, type, member), *e##_next;                        \
	     !LIST_ENDS(type, e, head, member) &&                                                  \
	     ((e##_next) = container_of((e)->member.next, type, member), true);                    \
	     (e) = (e##_next))

/*
 * The end condition of the two loops above. It is true once the loop variable @e has passed the
 * last item, so that its field @member has the address of @head.
 */
#define LIST_ENDS(type, e, head, member)                                                           \
	((const char *)(e) + offsetof(type, member) == (const char *)(head))
