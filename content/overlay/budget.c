/* A name's spending is kept as the time that it needs to regain its credit. So the name has credit
 * whenever that time is less than REFILL_MS away. */
#include "content/overlay/budget.h"

#include <string.h>

#include "types/hash.h"

#define REFILL_MS ((int64_t)60 * 60 * 1000)
#define CREDITS_PER_SPACE 100

/* Returns the index of the budget of @name, or BUDGETS_MAX if there is none. */
static size_t find_budget(const struct budgets *budgets, uint64_t name)
{
	size_t i = 0;

	while (i < BUDGETS_MAX && budgets->all[i].name != name)
		i++;
	return i;
}

static struct budget *add_budget(struct budgets *budgets, uint64_t name)
{
	struct budget *least = budgets->all;

	for (size_t i = 1; i < BUDGETS_MAX; i++)
		if (budgets->all[i].full_ms < least->full_ms)
			least = &budgets->all[i];
	*least = (struct budget){ .name = name };
	return least;
}

/* Returns the time in which a name regains the cost of a version. */
static double refill_ms_of(const struct spending *spending)
{
	const uint64_t growth =
	    spending->size > spending->previous_size ? spending->size - spending->previous_size : 0;

	if (spending->space == 0 || spending->uploaded <= growth)
		return 0;
	return (double)(spending->uploaded - growth) * CREDITS_PER_SPACE * (double)REFILL_MS /
	       (double)spending->space;
}

void budget_charge(struct budgets *budgets, const char *name, const struct spending *spending,
		   int64_t now_ms, int64_t longest_ms)
{
	const uint64_t hash = hash_short(name, strlen(name));
	const size_t i = find_budget(budgets, hash);
	const int64_t most_ms = REFILL_MS + longest_ms;
	double spent_ms = refill_ms_of(spending);
	struct budget *budget;

	if (i == BUDGETS_MAX && spent_ms < 1)
		return;
	budget = i < BUDGETS_MAX ? &budgets->all[i] : add_budget(budgets, hash);
	if (budget->full_ms > now_ms)
		spent_ms += (double)(budget->full_ms - now_ms);
	budget->full_ms = now_ms + (spent_ms < (double)most_ms ? (int64_t)spent_ms : most_ms);
	budget->overwritten = *spending->overwritten;
	if (budgets->lacking_until_ms < budget->full_ms - REFILL_MS)
		budgets->lacking_until_ms = budget->full_ms - REFILL_MS;
}

const struct path_set *budget_delayed_paths(const struct budgets *budgets, const char *name,
					    int64_t now_ms, int64_t *ret_until_ms)
{
	size_t i;

	if (now_ms >= budgets->lacking_until_ms)
		return NULL;
	i = find_budget(budgets, hash_short(name, strlen(name)));
	if (i == BUDGETS_MAX || now_ms >= budgets->all[i].full_ms - REFILL_MS)
		return NULL;
	*ret_until_ms = budgets->all[i].full_ms - REFILL_MS;
	return &budgets->all[i].overwritten;
}
