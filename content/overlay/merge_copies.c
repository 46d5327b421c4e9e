/* Conflict copies: whether one is needed, its name, and the list of them. */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "content/overlay/merge.h"
#include "content/overlay/repositories.h"
#include "util/clock.h"
#include "util/rfc3339.h"
#include "util/utf8.h"

#define SUFFIX_MAX (sizeof("-journal") - 1) /* the longest of unit_suffixes */
#define TAG_MAX (VERSION_VECTOR_HOST_MAX + 64)
/* New conflict copies are listed up to this size. That is far more than a version vector keeps,
 * because the merge with a further head can delete some. */
#define COPIES_BYTES_MAX ((size_t)256 << 10)

/* Returns 1 if the @file of both units is absent or a trace, and @a is a database. */
static int have_traces(struct build *build, enum unit_file file, const struct unit *a,
		       const struct unit *b)
{
	int r = unit_file_is_trace(build, file, &a->files[file]);

	if (r == 1)
		r = unit_file_is_trace(build, file, &b->files[file]);
	return r == 1 ? unit_is_database(build, a) : r;
}

int units_are_equal(struct build *build, const struct entry_name names[UNIT_FILES],
		    const struct unit *a, const struct unit *b)
{
	int r = 1;

	for (enum unit_file i = 0; r == 1 && i < UNIT_FILES; i++) {
		r = is_present(&a->files[i]) == is_present(&b->files[i])
			? stamped_same_content(build, names[i], &a->files[i], &b->files[i])
			: 0;
		if (r == 0)
			r = have_traces(build, i, a, b);
	}
	return r;
}

int units_are_separate_files(struct build *build, struct unit sides[2])
{
	bool has_suffix = false;
	int r;

	for (size_t i = UNIT_MAIN + 1; i < UNIT_FILES; i++)
		has_suffix |= is_present(&sides[0].files[i]) || is_present(&sides[1].files[i]);
	if (!has_suffix || unit_born(&sides[0]).number == 0 || unit_born(&sides[1]).number == 0)
		return 0;
	r = unit_is_database(build, &sides[0]);
	if (r == 0)
		r = unit_is_database(build, &sides[1]);
	if (r != 1)
		return r < 0 ? r : 1;
	for (size_t side = 0; side < 2; side++) {
		r = unit_has_only_traces(build, &sides[side]);
		if (r < 0)
			return r;
		if (r == 1)
			sides[side] = (struct unit){ 0 };
	}
	return 0;
}

int unit_outranks(struct build *build, struct entry_name name, const struct unit *earlier,
		  const struct unit *later)
{
	const struct stamped_entry *first = &earlier->files[UNIT_MAIN];
	const struct stamped_entry *second = &later->files[UNIT_MAIN];
	struct stamp first_work, second_work;
	int r;

	if (!is_repository(name) || !is_present(first) || !is_present(second))
		return 0;
	r = repository_read_work(build, first, &first_work);
	if (r < 0)
		return r;
	r = repository_read_work(build, second, &second_work);
	return r < 0 ? r : stamp_compare(first_work, second_work) > 0;
}

/* Reads the latest mtime of a unit's files. Falls back to the number of the unit's stamp, which is
 * usually the second in which it was stored. */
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
static int write_tag(struct build *build, const struct version_vector *seen,
		     const struct unit *unit, unsigned attempt, char ret[TAG_MAX])
{
	const struct seen_actor *actor = version_vector_find(seen, unit_born(unit).actor);
	int64_t time_s;
	struct tm tm;
	size_t n;
	const int r = read_time(build, unit, &time_s);

	if (r < 0 || !gmtime_r(&time_s, &tm))
		return r < 0 ? r : -EOVERFLOW;
	n = (size_t)snprintf(ret, TAG_MAX, CONFLICT_TAG "%s-",
			     actor && *actor->host ? actor->host : "unknown");
	n += strftime(ret + n, TAG_MAX - n, "%Y-%m-%dT%H-%M-%SZ", &tm);
	if (attempt > 1)
		snprintf(ret + n, TAG_MAX - n, "-%u", attempt);
	return 0;
}

int conflict_stem(struct build *build, const struct version_vector *seen, const struct unit *unit,
		  struct entry_name true_stem, unsigned attempt, size_t name_max,
		  struct entry_name *ret)
{
	char short_form[UNIXFS_SHORT_MAX];
	const struct entry_name stem = shown_name(true_stem, short_form);
	const size_t extension = unixfs_name_extension(stem.p, stem.n);
	size_t kept, room = name_max - extension;
	char tag[TAG_MAX], *name;
	const int r = write_tag(build, seen, unit, attempt, tag);

	if (r < 0)
		return r;
	for (size_t i = 1; i < UNIT_FILES; i++)
		if (is_present(&unit->files[i]))
			room = name_max - extension - SUFFIX_MAX;
	kept = utf8_cut(stem.p, stem.n - extension, room - strlen(tag));
	ret->n = kept + strlen(tag) + extension;
	ret->p = name = bump_alloc(&build->memory, ret->n + 1);
	if (!name)
		return build->memory.err;
	memcpy(name, stem.p, kept);
	memcpy(stpcpy(name + kept, tag), stem.p + stem.n - extension, extension);
	return 0;
}

/* Makes room for a path of @n bytes. Returns 1, 0 if the list is full, or -ENOMEM. */
static int reserve_path(struct copies *copies, size_t n)
{
	copies->has_more |= copies->paths.len >= COPIES_BYTES_MAX;
	if (copies->has_more)
		return 0;
	return buf_reserve(&copies->paths, n + 1) < 0 ? -ENOMEM : 1;
}

int copies_add(struct copies *copies, const struct buf *folder, struct entry_name name)
{
	int r = reserve_path(copies, folder->len + name.n);

	if (r <= 0)
		return r;
	r = buf_append(&copies->paths, folder->data, folder->len);
	if (r == 0)
		r = buf_append(&copies->paths, name.p, name.n);
	return r < 0 ? r : buf_byte(&copies->paths, 0);
}

int copies_repeat(struct copies *copies, const struct buf *folder, struct copies_range range)
{
	for (size_t at = range.from; at < range.end;) {
		const size_t from = at + range.folder_len;
		struct entry_name rest = { .n = strlen((const char *)copies->paths.data + from) };
		/* With this room, the list does not move while copies_add reads from it. */
		int r = reserve_path(copies, folder->len + rest.n);

		if (r <= 0)
			return r;
		rest.p = (const char *)copies->paths.data + from;
		r = copies_add(copies, folder, rest);
		if (r < 0)
			return r;
		at = from + rest.n + 1;
	}
	return 0;
}

/* Returns the end of the dash and timestamp at the start of @text, or NULL if they are missing. */
static const char *skip_time(const char *text)
{
	for (const char *form = "-0000-00-00T00-00-00Z"; *form; form++, text++)
		if (*form == '0' ? !isdigit((unsigned char)*text) : *text != *form)
			return NULL;
	return text;
}

bool conflict_tag_find(const char *name, struct conflict_tag *ret)
{
	const char *start = NULL, *end = NULL, *host, *time;

	for (const char *at = name; *at && (at = strstr(at + 1, CONFLICT_TAG));)
		start = at;
	if (!start)
		return false;
	host = start + strlen(CONFLICT_TAG);
	for (time = host; *time && !(end = skip_time(time));)
		time++;
	if (!end)
		return false;
	/* The number of the attempt can follow. */
	if (end[0] == '-' && isdigit((unsigned char)end[1]))
		end += 1 + strspn(end + 1, "0123456789");
	*ret = (struct conflict_tag){ start, end, host, (size_t)(time - host) };
	return true;
}
