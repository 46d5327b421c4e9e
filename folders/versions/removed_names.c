#include "folders/versions/removed_names.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "folders/versions/retention.h"
#include "store/pinset.h"
#include "store/versions/history.h"
#include "types/name.h"
#include "util/array.h"
#include "util/clock.h"
#include "util/order.h"

/* Removals that are less than BURST_GAP_S apart form a burst. A burst causes a warning if it
 * removes more than ALWAYS_MANY names, or more than FEW names that are also more than 1/MANY_PART
 * of all names. */
#define BURST_GAP_S 60
#define ALWAYS_MANY 100
#define FEW 2
#define MANY_PART 10

_Static_assert(sizeof(((struct removed_names *)0)->folder) > NAME_FOLDER_MAX, "a name fits");

/* Returns 1 if files/ shows a pin under the name @folder, and otherwise 0 or -errno. */
static int is_present(const struct store_txn *txn, const char *folder)
{
	struct resolved resolved = { 0 };
	int r = history_resolve(txn, folder, NULL, &resolved);

	if (r == 0)
		r = resolved.n_present > 0 && !resolved.present[0]->suffixed;
	resolved_deinit(&resolved);
	return r;
}

int removed_names_add(struct removed_names *names, const struct store_txn *txn,
		      const struct pin *pin, const struct version_info *info, int64_t now)
{
	char folder[NAME_FOLDER_MAX + 1];

	if (info->end != VERSION_REMOVED || now - version_earlier_since(info) >= RETENTION_DAY_S ||
	    name_is_temporary(pin->name.p, pin->name.n) ||
	    dismissals_cover(names->dismissals, PROBLEM_NAMES_REMOVED, info->replaced * 1000))
		return 0;
	name_folder(pin->name.p, pin->name.n, folder);
	if (strcmp(folder, names->folder) != 0) {
		int r = is_present(txn, folder);

		if (r < 0)
			return r;
		strcpy(names->folder, folder);
		names->has_returned = r == 1;
	}
	if (names->has_returned)
		return 0;
	if (array_room(names->times, names->n) < 0)
		return -ENOMEM;
	names->times[names->n++] = info->replaced;
	return 0;
}

int removed_names_count(struct removed_names *names, struct store *store)
{
	char folder[NAME_FOLDER_MAX + 1];
	uint64_t at = 0, pins;
	struct store_txn *txn;
	const char *name;
	size_t len;
	int r;

	if (names->n <= FEW)
		return 0;
	qsort(names->times, names->n, sizeof(*names->times), int64_compare);
	r = store_read(store, &txn);
	if (r < 0)
		return r;
	while (r >= 0 && names->present < ALWAYS_MANY * MANY_PART &&
	       (r = names_next(txn, at, &at, &name, &len, &pins)) == 0) {
		memcpy(folder, name, len);
		folder[len] = '\0';
		r = strcmp(folder, NAME_UNNAMED) == 0 ? 0 : is_present(txn, folder);
		names->present += r == 1;
	}
	store_read_end(txn);
	return r < 0 && r != -ENOENT ? r : 0;
}

static bool is_many(const struct removed_names *names, size_t n)
{
	return n > ALWAYS_MANY || (n > FEW && n > (names->present + n) / MANY_PART);
}

void removed_names_report(const struct removed_names *names, struct problems *problems)
{
	size_t first = 0, end = 0;

	/* Find the first burst with many removals. */
	for (; names->n > FEW && first < names->n; first = end) {
		for (end = first + 1;
		     end < names->n && names->times[end] - names->times[end - 1] < BURST_GAP_S;)
			end++;
		if (is_many(names, end - first))
			break;
	}
	/* Another peer has written the time, so it can be too large for nanoseconds. */
	if (first == end || llabs(names->times[first]) > INT64_MAX / NS_PER_S)
		return;
	problems_add(problems, PROBLEM_NAMES_REMOVED, fact_number("name_count", names->n - first),
		     fact_time("time", names->times[first] * NS_PER_S));
	problems_set_period(problems, names->times[first] * 1000,
			    names->times[names->n - 1] * 1000);
}

void removed_names_deinit(struct removed_names *names)
{
	free(names->times);
	*names = (struct removed_names){ 0 };
}
