/*
 * The search of Wing and Gong: any access that was called before the earliest remaining answer can
 * be the next one. As in Lowe's variant, no state is searched twice.
 *
 * Each unanswered access would double the number of states. Two rules prevent that, and lose no
 * order that matters:
 * - It is placed only directly before an answered access that would fail without it.
 * - Of several that have the same effect, only the first is tried.
 */
#include "tests/sim/world/linearizable.h"

#include <stdbool.h>
#include <string.h>

#include "tests/sim/world/system/replace.h"
#include "types/byte_map.h"

/* The search remembers the bytes of this structure. */
struct state {
	int value;
	bool is_placed[]; /* for each access */
};

struct search {
	const struct access *history;
	size_t n;
	int *effects; /* The value that each access writes. Names that nobody reads become ANY_PIN.
		       */
	struct state *state;
	struct byte_map visited;
	struct bump keys;              /* the memory of the visited states */
	const struct access *furthest; /* the latest answer that the search has had to explain */
};

static bool fits(int condition, int value)
{
	return condition == ANYTHING || condition == value ||
	       (condition == ANY_PIN && value != NO_PIN);
}

static int effect_of(const struct search *search, const struct access *access)
{
	for (size_t i = 0; i < search->n; i++)
		if (access->leaves == NO_PIN || search->history[i].finds == access->leaves)
			return access->leaves;
	return ANY_PIN;
}

/* Returns the access with the earliest answer among those that are not placed, or NULL. */
static const struct access *next_answered(const struct search *search)
{
	const struct access *next = NULL;

	for (size_t i = 0; i < search->n; i++)
		if (!search->state->is_placed[i] &&
		    search->history[i].answer < (next ? next->answer : UNANSWERED))
			next = &search->history[i];
	return next;
}

static bool is_spare(const struct search *search, size_t index)
{
	return search->history[index].answer == UNANSWERED && !search->state->is_placed[index];
}

static bool is_first_spare_of_its_kind(const struct search *search, size_t index)
{
	for (size_t i = 0; i < index; i++)
		if (is_spare(search, i) && search->effects[i] == search->effects[index])
			return false;
	return is_spare(search, index);
}

/* Returns whether the present state is new. */
static bool visit(struct search *search)
{
	const size_t size = sizeof(struct state) + search->n;
	struct state *copy;

	if (byte_map_get(&search->visited, search->state, size))
		return false;
	copy = bump_alloc(&search->keys, size);
	need(copy);
	memcpy(copy, search->state, size);
	need(byte_map_put(&search->visited, copy, size, copy) == 0);
	return true;
}

static bool can_finish(struct search *search);

/* Returns whether the history can go on with the access @index. Leaves the state as it was. */
static bool can_finish_with(struct search *search, size_t index)
{
	struct state *state = search->state;
	const int before = state->value;
	bool can;

	state->is_placed[index] = true;
	state->value = search->effects[index];
	can = can_finish(search);
	state->value = before;
	state->is_placed[index] = false;
	return can;
}

/* The same, after an unanswered access that was called by @limit and leaves what @index needs. */
static bool can_finish_with_spare(struct search *search, size_t index, int64_t limit)
{
	bool can = false;

	for (size_t i = 0; !can && i < search->n && search->history[i].call <= limit; i++) {
		if (!is_spare(search, i) ||
		    !fits(search->history[index].finds, search->effects[i]) ||
		    !is_first_spare_of_its_kind(search, i))
			continue;
		search->state->is_placed[i] = true;
		can = can_finish_with(search, index);
		search->state->is_placed[i] = false;
	}
	return can;
}

static bool can_finish(struct search *search)
{
	const struct access *due = next_answered(search);

	if (!due)
		return true;
	if (!visit(search))
		return false;
	if (!search->furthest || due->answer > search->furthest->answer)
		search->furthest = due;
	for (size_t i = 0; i < search->n && search->history[i].call <= due->answer; i++) {
		if (search->state->is_placed[i] || search->history[i].answer == UNANSWERED)
			continue;
		if (fits(search->history[i].finds, search->state->value)
			? can_finish_with(search, i)
			: can_finish_with_spare(search, i, due->answer))
			return true;
	}
	return false;
}

const struct access *linearizable_find_violation(const struct access *history, size_t n)
{
	struct search search = { .history = history,
				 .n = n,
				 .keys.left = SIZE_MAX,
				 .effects = allocate((n + 1) * sizeof(int)),
				 .state = allocate(sizeof(struct state) + n) };
	bool is_linearizable;

	for (size_t i = 0; i < n; i++)
		search.effects[i] = effect_of(&search, &history[i]);
	is_linearizable = can_finish(&search);
	byte_map_deinit(&search.visited);
	bump_free_all(search.keys.chunks);
	free(search.state);
	free(search.effects);
	return is_linearizable ? NULL : search.furthest;
}
