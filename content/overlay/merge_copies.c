/* Conflict copies: whether one is needed, and its name. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "content/overlay/merge.h"
#include "util/clock.h"
#include "util/rfc3339.h"

#define EXTENSION_MAX 16                    /* with its dot; a longer end is no extension */
#define SUFFIX_MAX (sizeof("-journal") - 1) /* of a file of a unit */
#define MARK_MAX (LINEAGE_HOST_MAX + 64)

struct stamp unit_born(const struct unit *unit)
{
	struct stamp born = { 0 };

	for (size_t i = 0; i < UNIT_FILES; i++)
		if (is_present(&unit->files[i]))
			born = stamp_later(born, unit->files[i].stamps.born);
	return born;
}

int units_are_equal(struct build *build, const struct entry_name names[UNIT_FILES],
		    const struct unit *a, const struct unit *b)
{
	int r = 1;

	for (size_t i = 0; i < UNIT_FILES; i++)
		if (is_present(&a->files[i]) != is_present(&b->files[i]))
			return 0;
	for (size_t i = 0; r == 1 && i < UNIT_FILES; i++)
		r = stamped_same_content(build, names[i], &a->files[i], &b->files[i]);
	return r;
}

/* The latest time of its files. Without one, it is the number of its stamp, which is usually the
 * second in which it was stored. */
static int read_time(struct build *build, const struct unit *unit, int64_t *ret_s)
{
	int64_t latest = INT64_MIN;

	for (size_t i = 0; i < UNIT_FILES; i++) {
		struct summary file = { .has_time = false };
		const int r = is_present(&unit->files[i])
				  ? stamped_summary(build, &unit->files[i], &file)
				  : 0;

		if (r < 0)
			return r;
		if (file.has_time && file.mtime_ns / NS_PER_S > latest)
			latest = file.mtime_ns / NS_PER_S;
	}
	*ret_s = latest == INT64_MIN ? (int64_t)unit_born(unit).number : latest;
	if (*ret_s < 0 || *ret_s > RFC3339_MAX)
		*ret_s = 0;
	return 0;
}

/* Writes ".conflict-laptop-2026-12-26T09-30-00Z". */
static int write_mark(struct build *build, const struct lineage *seen, const struct unit *unit,
		      unsigned attempt, char ret[MARK_MAX])
{
	const struct seen_writer *writer = lineage_find(seen, unit_born(unit).writer);
	int64_t time_s;
	struct tm tm;
	size_t n;
	const int r = read_time(build, unit, &time_s);

	if (r < 0 || !gmtime_r(&time_s, &tm))
		return r < 0 ? r : -EOVERFLOW;
	n = (size_t)snprintf(ret, MARK_MAX, CONFLICT_MARK "%s-",
			     writer && *writer->host ? writer->host : "unknown");
	n += strftime(ret + n, MARK_MAX - n, "%Y-%m-%dT%H-%M-%SZ", &tm);
	if (attempt > 1)
		snprintf(ret + n, MARK_MAX - n, "-%u", attempt);
	return 0;
}

/* The length of ".odt", so that programs still know the type of the copy. */
static size_t extension_len(struct entry_name name)
{
	const char *dot = memrchr(name.p, '.', name.n);
	const size_t n = dot ? name.n - (size_t)(dot - name.p) : 0;

	return n == name.n || n > EXTENSION_MAX ? 0 : n;
}

int conflict_stem(struct build *build, const struct lineage *seen, const struct unit *unit,
		  struct entry_name stem, unsigned attempt, size_t name_max, struct entry_name *ret)
{
	const size_t extension = extension_len(stem);
	size_t kept = stem.n - extension, room = name_max - extension;
	char mark[MARK_MAX], *name;
	const int r = write_mark(build, seen, unit, attempt, mark);

	if (r < 0)
		return r;
	for (size_t i = 1; i < UNIT_FILES; i++)
		if (is_present(&unit->files[i]))
			room = name_max - extension - SUFFIX_MAX;
	if (kept > room - strlen(mark)) {
		kept = room - strlen(mark);
		while (kept > 0 && (stem.p[kept] & 0xc0) == 0x80) /* within a character of UTF-8 */
			kept--;
	}
	ret->n = kept + strlen(mark) + extension;
	ret->p = name = bump_alloc(&build->memory, ret->n + 1);
	if (!name)
		return build->memory.err;
	memcpy(name, stem.p, kept);
	memcpy(stpcpy(name + kept, mark), stem.p + stem.n - extension, extension);
	return 0;
}
