#include "tests/sim/world/pin_history.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include "tests/sim/world/items.h"
#include "tests/sim/world/story.h"

struct operation {
	enum operation_kind kind;
	unsigned key;
	/* It has changed nothing and shown nothing, as far as its client knows. */
	bool is_void;
	struct access access; /* to the pin @key */
};

static struct buf operations; /* struct operation; the first one has the number 1 */

/* The number of calls and answers so far. Unlike the clock, it orders any two of them. */
static int64_t n_events;

static struct operation *operation_of(int number)
{
	return item_at(struct operation, &operations, number - 1);
}

/* ---- recording ---- */

int history_call(const char *client, enum operation_kind kind, unsigned key)
{
	static const char *const verbs[] = { [OPERATION_PIN] = "pins",
					     [OPERATION_EDIT] = "edits",
					     [OPERATION_UNPIN] = "unpins",
					     [OPERATION_IMPORT] = "imports a dump with only",
					     [OPERATION_READ] = "reads" };
	const int number = (int)item_count(struct operation, &operations) + 1;
	const struct operation operation = {
		.kind = kind,
		.key = key,
		.is_void = kind == OPERATION_READ,
		.access = { .operation = number,
			    .finds = ANYTHING,
			    .leaves = kind == OPERATION_UNPIN ? NO_PIN : number,
			    .call = ++n_events,
			    .answer = UNANSWERED },
	};

	item_add(&operations, &operation);
	tell("  key %u, #%d: %s %s it", key, number, client, verbs[kind]);
	return number;
}

void history_succeed(int number)
{
	struct operation *operation = operation_of(number);

	if (operation->kind == OPERATION_EDIT || operation->kind == OPERATION_UNPIN)
		operation->access.finds = ANY_PIN;
	operation->access.answer = ++n_events;
	tell("  key %u, #%d succeeds", operation->key, number);
}

void history_find(int number, int value)
{
	struct operation *operation = operation_of(number);

	operation->is_void = false;
	operation->access.finds = operation->access.leaves = value;
	operation->access.answer = ++n_events;
	if (value == NO_PIN)
		tell("  key %u, #%d finds no pin", operation->key, number);
	else
		tell("  key %u, #%d finds the pin of #%d", operation->key, number, value);
}

void history_fail(int number, int code)
{
	struct operation *operation = operation_of(number);

	if ((operation->kind == OPERATION_UNPIN && code == -ENOENT) ||
	    (operation->kind == OPERATION_EDIT && code == -ESTALE)) {
		history_find(number, NO_PIN);
		return;
	}
	operation->is_void |= code != -ETIMEDOUT;
	tell("  key %u, #%d %s: %s", operation->key, number,
	     operation->is_void ? "fails" : "has an unknown outcome", strerror(-code));
}

/* ---- checking ---- */

static bool concerns(const struct operation *operation, unsigned key)
{
	return !operation->is_void &&
	       (operation->key == key || operation->kind == OPERATION_IMPORT);
}

/* Returns whether another change of @key may have happened during @import. */
static bool has_rival(const struct operation *import, unsigned key)
{
	each_item (const struct operation, other, &operations)
		if (other != import && concerns(other, key) && other->kind != OPERATION_READ &&
		    other->access.call < import->access.answer &&
		    import->access.call < other->access.answer)
			return true;
	return false;
}

/* An import spares a pin that changes while its dump is written (pinfs-tree(7)). Its success then
 * says nothing about that pin. */
static struct access access_of_import(const struct operation *import, unsigned key)
{
	struct access access = import->access;

	if (import->key != key)
		access.leaves = NO_PIN;
	if (has_rival(import, key))
		access.answer = UNANSWERED;
	return access;
}

static void check_key(unsigned key)
{
	struct buf accesses = BUF_INIT(0);
	const struct access *violation;

	each_item (const struct operation, operation, &operations) {
		struct access access;

		if (!concerns(operation, key))
			continue;
		access = operation->kind == OPERATION_IMPORT ? access_of_import(operation, key)
							     : operation->access;
		item_add(&accesses, &access);
	}
	violation = linearizable_find_violation(item_at(const struct access, &accesses, 0),
						item_count(struct access, &accesses));
	if (violation)
		wrong("the history of key %u is not linearizable: no order explains the answer to "
		      "#%d",
		      key, violation->operation);
	buf_deinit(&accesses);
}

void history_check(unsigned n_keys)
{
	unsigned n_answered = 0, n_void = 0, n_unknown = 0;

	each_item (const struct operation, operation, &operations) {
		n_void += operation->is_void;
		n_answered += operation->access.answer != UNANSWERED;
		n_unknown += !operation->is_void && operation->access.answer == UNANSWERED;
	}
	tell("%u operations have an answer, %u have failed, and %u have an unknown outcome",
	     n_answered, n_void, n_unknown);
	for (unsigned key = 0; key < n_keys; key++)
		check_key(key);
}
