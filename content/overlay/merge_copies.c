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
#define ATTEMPTS_MAX 1000                   /* to find a free name for a conflict copy */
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

		if (r < 0 && r != BLOCK_IS_LOST)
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

/* ---- conflict copies in a folder ---- */

static struct folder_edit *edit_at(const struct new_folder *folder, size_t index)
{
	return (struct folder_edit *)(void *)folder->edits.data + index;
}

static int note_decided(struct new_folder *folder, size_t index)
{
	const struct folder_edit *edit = edit_at(folder, index);
	size_t *value = bump_alloc(&folder->stamping->build->memory, sizeof(*value));

	if (!value)
		return folder->stamping->build->memory.err;
	*value = index;
	return byte_map_put(&folder->decided, edit->name, edit->name_len, value);
}

static struct folder_edit *find_edit(const struct new_folder *folder, struct entry_name name)
{
	const size_t *index = byte_map_get(&folder->decided, name.p, name.n);

	return index ? edit_at(folder, *index) : NULL;
}

/* Reads the file names of a unit, and the new folder's entries for them, into
 * @folder->names and @folder->found. */
static int read_result(struct new_folder *folder, struct entry_name stem)
{
	int r = 0;

	for (size_t i = 0; r >= 0 && i < UNIT_FILES; i++) {
		const struct folder_edit *edit;

		r = unit_file_name(folder->stamping->build, stem, i, &folder->names[i]);
		edit = r < 0 ? NULL : find_edit(folder, folder->names[i]);
		if (edit)
			folder->found.files[i] = (struct stamped_entry){ .link = edit->link };
		else if (r >= 0)
			r = stamped_find(folder->base, folder->names[i], &folder->found.files[i]);
	}
	return r < 0 ? r : 0;
}

static int add_copy(struct new_folder *folder, struct entry_name name, const struct link *link)
{
	const struct stamped_entry copy = { *link, entry_born_at(folder->stamping->stamp) };
	struct folder_edit edit, *earlier = find_edit(folder, name);
	int r = stamped_edit_of(folder->stamping->build, &folder->stamps, name, &copy, &edit);

	if (r == 0 && earlier)
		*earlier = edit;
	if (r < 0 || earlier)
		return r;
	r = buf_append(&folder->edits, &edit, sizeof(edit));
	return r < 0 ? r : note_decided(folder, folder->edits.len / sizeof(edit) - 1);
}

/* Chooses the names of a conflict copy. Returns 0 if they are free, or 1 if they already have the
 * same files. */
static int find_copy_names(struct new_folder *folder, const struct loser *loser)
{
	int missing = 0;

	for (unsigned attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
		bool is_free = true;
		struct entry_name stem;
		int r = conflict_stem(folder->stamping->build, folder->seen, &loser->unit,
				      loser->stem, attempt, NAME_MAX, &stem);

		if (r == 0)
			r = read_result(folder, stem);
		/* If the shard of this name is missing, the next name may be in another shard. */
		if (block_is_missing(r) && r != -ETIMEDOUT) {
			missing = r;
			continue;
		}
		if (r < 0)
			return r;
		for (size_t i = 0; i < UNIT_FILES; i++)
			is_free &= !is_present(&folder->found.files[i]);
		r = is_free ? 0
			    : units_are_equal(folder->stamping->build, folder->names,
					      &folder->found, &loser->unit);
		if (is_free || (r != 0 && r != BLOCK_IS_LOST))
			return r;
	}
	if (missing < 0)
		return missing;
	return err_set(folder->stamping->build->io->error, -EEXIST,
		       "%.*s has %d conflict copies with the same peer name and time: remove some",
		       (int)loser->stem.n, loser->stem.p, ATTEMPTS_MAX);
}

/* An existing conflict copy gets a new entry_stamps.born: a peer that deletes the copy concurrently
 * has not seen the additional write that it stands for. */
static int copy_loser(struct new_folder *folder, const struct loser *loser)
{
	const int exists = find_copy_names(folder, loser);
	const struct unit *copy = exists == 1 ? &folder->found : &loser->unit;
	bool is_listed = false;
	int r = exists < 0 ? exists : 0;

	for (size_t i = 0; r == 0 && i < UNIT_FILES; i++) {
		if (!is_present(&copy->files[i]))
			continue;
		r = add_copy(folder, folder->names[i], &copy->files[i].link);
		if (r == 0 && !is_listed)
			r = copies_add(folder->copies, folder->path, folder->names[i]);
		is_listed = true;
	}
	return r;
}

int new_folder_copy_losers(struct new_folder *folder)
{
	const struct loser *losers = (const void *)folder->losers.data;
	const size_t n = folder->losers.len / sizeof(*losers);
	int r = 0;

	for (size_t i = 0; r == 0 && n > 0 && i < folder->edits.len / sizeof(struct folder_edit);
	     i++)
		r = note_decided(folder, i);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = copy_loser(folder, &losers[i]);
	return r;
}

void new_folder_deinit(struct new_folder *folder)
{
	byte_map_deinit(&folder->decided);
	buf_deinit(&folder->losers);
	buf_deinit(&folder->edits);
}
