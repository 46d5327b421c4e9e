#include "folders/versions/undone_imports.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "folders/versions/overridden.h"
#include "folders/versions/supersede.h"
#include "types/name.h"
#include "util/array.h"
#include "util/clock.h"

#define FOLDERS_LISTED 20 /* Further folders are only counted. */

struct undone_import {
	char name[NAME_FOLDER_MAX + 1]; /* as files/ shows it */
	int64_t time;                   /* the Unix time of the import */
};

/* What the present versions of its name have made of a displaced version. */
struct fate {
	struct version_vector displaced;
	int64_t time;
	bool is_included, is_restored;
};

/* The root of a restore is born at the time of its import, or later, and stays so in merges. */
static int note_present(void *arg, const struct found *pin)
{
	const struct stamp born = pin->vector.root.born;
	struct fate *fate = arg;

	if (!version_vector_covers(&pin->vector, &fate->displaced))
		return 0;
	fate->is_included = true;
	fate->is_restored |= (int64_t)born.number >= fate->time &&
			     !version_vector_has_seen(&fate->displaced, &pin->vector, born);
	return 0;
}

static int add_folder(struct undone_imports *undone, const struct pin_text *name, int64_t time)
{
	struct undone_import added = { .time = time };
	char folder[NAME_FOLDER_MAX + 1];

	name_shown(folder, name_folder(name->p, name->n, folder), added.name);
	for (size_t i = 0; i < undone->n; i++)
		if (undone->folders[i].time == time &&
		    strcmp(undone->folders[i].name, added.name) == 0)
			return 0;
	if (array_room(undone->folders, undone->n) < 0)
		return -ENOMEM;
	undone->folders[undone->n++] = added;
	return 0;
}

int undone_imports_add(struct undone_imports *undone, const struct cluster *cluster,
		       const struct store_txn *txn, const struct pin_row *row,
		       const struct pin *pin)
{
	struct fate fate = { .time = 0 };
	int r = overridden_find_displacement(cluster, txn, row, &fate.time);

	if (r <= 0 || dismissals_cover(undone->dismissals, PROBLEM_IMPORT_UNDONE, fate.time * 1000))
		return r < 0 ? r : 0;
	r = version_vector_of_pin(pin, &fate.displaced);
	if (r >= 0)
		r = found_each_present(txn, &pin->name, note_present, &fate, NULL);
	version_vector_deinit(&fate.displaced);
	if (r < 0 || !fate.is_included || fate.is_restored)
		return r;
	return add_folder(undone, &pin->name, fate.time);
}

/* All these problems have one period, so that a dismissal covers the unnamed folders too. */
void undone_imports_report(const struct undone_imports *undone, struct problems *problems)
{
	int64_t first = INT64_MAX, last = INT64_MIN;

	for (size_t i = 0; i < undone->n; i++) {
		first = undone->folders[i].time < first ? undone->folders[i].time : first;
		last = undone->folders[i].time > last ? undone->folders[i].time : last;
	}
	for (size_t i = 0; i < undone->n && i < FOLDERS_LISTED; i++) {
		problems_add(problems, PROBLEM_IMPORT_UNDONE,
			     fact_text("name", undone->folders[i].name),
			     fact_time("time", undone->folders[i].time * NS_PER_S),
			     fact_number("more", i + 1 == FOLDERS_LISTED ? undone->n - i - 1 : 0));
		problems_set_period(problems, first * 1000, last * 1000);
	}
}

void undone_imports_deinit(struct undone_imports *undone)
{
	free(undone->folders);
	*undone = (struct undone_imports){ .n = 0 };
}
