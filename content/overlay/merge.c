/*
 * Merges two versions without their common ancestor: an entry stays unless the other side has seen
 * it, and no longer has it. docs/dev/merging.md has the rules as a table, and stamping.h the
 * invariants. The rules rely on invariant 4: a version that has seen the entry_stamps.changed of an
 * entry includes every change in and below that entry, also deletions.
 */
#include "content/overlay/merge.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util/clock.h"

#define SIDES 2

struct merge {
	const struct stamping *stamping;
	struct build *build;
	const struct version_vector *sides[SIDES];
	const struct version_vector *result; /* includes both sides */
	struct copies *copies;
	struct buf path; /* path of the current folder, with a trailing slash */
	unsigned depth;
	struct memo merged; /* has a struct merged_folder for each pair of folders */
};

/* The result of merging a pair of folders, which does not depend on their path. */
struct merged_folder {
	struct stamped_entry entry;
	struct copies_range copies; /* its conflict copies, below the first path to the pair */
	int status;                 /* the error of the pair's merge, or 0 */
};

/* The result of merging one name. */
struct outcome {
	struct stamped_entry agreed; /* the result, if it does not depend on the rest of its unit */
	struct stamped_entry
	    surviving[SIDES]; /* otherwise, the entry that survives from each side */
};

/* One unit while it is being merged. */
struct unit_merge {
	struct entry_name stem, names[UNIT_FILES];
	struct stamped_entry before[UNIT_FILES][SIDES];
	struct unit result, surviving[SIDES];
	struct outcome outcome;
};

/* One folder of the path that is being merged. It is on the heap, since a path can be long. */
struct level {
	struct merge *merge;
	struct stamped_folder sides[SIDES];
	size_t base; /* the side whose blocks are edited */
	struct new_folder merged;
	struct unit_merge unit_merge;
	struct unit_merge one_file; /* for the files of a unit that is no database */
	struct buf stems;
	bool has_entries;            /* one of the compared names stays */
	bool has_other_names[SIDES]; /* the result adds a name to that side, or removes one */
};

static const struct stamped_entry absent;

static int merge_folders(struct merge *merge, struct entry_name name,
			 const struct stamped_entry *const entries[SIDES],
			 struct stamped_entry *ret);

/* ---- one name ---- */

/* @stamp is one that @side includes. */
static bool other_has_seen(const struct merge *merge, size_t side, struct stamp stamp)
{
	return version_vector_has_seen(merge->sides[1 - side], merge->sides[side], stamp);
}

/* Returns the side whose entry includes all changes of the other side's entry, given their
 * entry_stamps.changed, or SIDES if the changes are concurrent. Both sides dominate only if an
 * actor has been continued twice, as after a snapshot of a running machine was resumed. */
static size_t dominant_side(const struct merge *merge, struct stamp left, struct stamp right)
{
	const bool left_is_known = other_has_seen(merge, 0, left);
	const bool right_is_known = other_has_seen(merge, 1, right);

	if (left_is_known && right_is_known)
		return stamp_compare(left, right) < 0;
	if (left_is_known || right_is_known)
		return left_is_known;
	return SIDES;
}

/* Sets @ret to the part of an entry that survives although the other side lacks the entry. */
static int merge_one_side(struct merge *merge, struct entry_name name, size_t side,
			  const struct stamped_entry *entry, struct stamped_entry *ret)
{
	const struct stamped_entry *entries[SIDES] = { &absent, &absent };

	*ret = absent;
	entries[side] = entry;
	if (!is_present(entry) || other_has_seen(merge, side, entry->stamps.changed))
		return 0;
	if (entry->stamps.edited)
		return merge_folders(merge, name, entries, ret);
	if (!other_has_seen(merge, side, entry->stamps.born)) {
		*ret = *entry;
		ret->stamps.changed = merge->stamping->stamp;
	}
	return 0;
}

/* Returns 1 if both entries are folders that are merged entry by entry. */
static int are_folders(struct merge *merge, struct entry_name name,
		       const struct stamped_entry *left, const struct stamped_entry *right)
{
	int r;

	/* Unless one has stamps, nothing in either has changed since it was born. */
	if (!left->stamps.edited && !right->stamps.edited &&
	    (is_repository(name) || stamp_equal(left->stamps.born, right->stamps.born)))
		return 0;
	r = stamped_is_folder(merge->build, left);
	return r == 1 ? stamped_is_folder(merge->build, right) : r;
}

/* Applies the merge rules to one name. @before has the entries of both sides. */
static int merge_name(struct merge *merge, struct entry_name name,
		      const struct stamped_entry before[SIDES], struct outcome *ret)
{
	const struct stamped_entry *left = &before[0], *right = &before[1];
	const bool has_both = is_present(left) && is_present(right);
	const bool has_same_birth = has_both && stamp_equal(left->stamps.born, right->stamps.born);
	const size_t dominant = dominant_side(merge, left->stamps.changed, right->stamps.changed);
	int r = 0;

	*ret = (struct outcome){ .agreed = absent };
	if (dominant < SIDES) {
		*(has_same_birth ? &ret->agreed : &ret->surviving[dominant]) = before[dominant];
		return 0;
	}
	if (has_both && !(has_same_birth && has_same_link(left, right)))
		r = are_folders(merge, name, left, right);
	if (r == 1)
		return merge_folders(merge, name, (const struct stamped_entry *[]){ left, right },
				     &ret->agreed);
	if (r == 0 && has_same_birth) {
		ret->agreed =
		    before[stamp_compare(left->stamps.touched, right->stamps.touched) < 0];
		ret->agreed.stamps.changed = merge->stamping->stamp;
		return 0;
	}
	for (size_t side = 0; r == 0 && side < SIDES; side++)
		r = merge_one_side(merge, name, side, &before[side], &ret->surviving[side]);
	return r;
}

/* ---- a unit ---- */

static bool is_empty(const struct unit *unit)
{
	return unit_born(unit).number == 0;
}

/* A folder is no file of a unit, and keeps its name. */
static int let_folders_win(struct merge *merge, struct unit_merge *unit_merge,
			   struct unit *surviving)
{
	for (size_t i = 0; i < UNIT_FILES; i++) {
		struct stamped_entry *entry = &surviving->files[i];
		const bool is_one_file =
		    is_repository(unit_merge->names[i]) && !entry->stamps.edited;
		const int r =
		    is_present(entry) && !is_one_file ? stamped_is_folder(merge->build, entry) : 0;

		if (r < 0)
			return r;
		if (r == 1 && !is_present(&unit_merge->result.files[i])) {
			unit_merge->result.files[i] = *entry;
			*entry = absent;
		}
	}
	return 0;
}

/* The unit gets its names if they are free and @may_stay, and otherwise becomes a conflict copy. */
static int place_unit(struct unit_merge *unit_merge, const struct unit *unit, bool may_stay,
		      struct buf *losers)
{
	if (is_empty(unit))
		return 0;
	for (size_t i = 0; i < UNIT_FILES; i++)
		may_stay &=
		    !is_present(&unit->files[i]) || !is_present(&unit_merge->result.files[i]);
	if (!may_stay)
		return buf_append(losers, &(struct loser){ unit_merge->stem, *unit },
				  sizeof(struct loser));
	for (size_t i = 0; i < UNIT_FILES; i++)
		if (is_present(&unit->files[i]))
			unit_merge->result.files[i] = unit->files[i];
	return 0;
}

/* Applies the merge rules to each of the first @n names of a unit. */
static int merge_names(struct merge *merge, struct unit_merge *unit_merge, size_t n)
{
	unit_merge->result = unit_merge->surviving[0] = unit_merge->surviving[1] =
	    (struct unit){ .files = { absent } };
	for (size_t i = 0; i < n; i++) {
		const int r = merge_name(merge, unit_merge->names[i], unit_merge->before[i],
					 &unit_merge->outcome);

		if (r < 0)
			return r;
		unit_merge->result.files[i] = unit_merge->outcome.agreed;
		for (size_t side = 0; side < SIDES; side++)
			unit_merge->surviving[side].files[i] = unit_merge->outcome.surviving[side];
	}
	return 0;
}

/* Adds the surviving files to @unit_merge->result, and appends a struct loser for each side that
 * becomes a conflict copy. */
static int place_sides(struct merge *merge, struct unit_merge *unit_merge, struct buf *losers)
{
	struct unit *sides = unit_merge->surviving;
	size_t winner;
	int r = 0;

	if (!is_empty(&sides[0]) && !is_empty(&sides[1]))
		for (size_t side = 0; r == 0 && side < SIDES; side++)
			r = let_folders_win(merge, unit_merge, &sides[side]);
	if (r < 0)
		return r;
	/* Of equal units, every peer keeps the later one. Otherwise two merges of the same heads
	 * would each have replaced the unit of the other one, and their merge would lose both. */
	winner = stamp_compare(unit_born(&sides[0]), unit_born(&sides[1])) < 0;
	r = is_empty(&sides[1 - winner]) ? 1
					 : units_are_equal(merge->build, unit_merge->names,
							   &sides[1 - winner], &sides[winner]);
	if (r == 0) {
		r = unit_outranks(merge->build, unit_merge->names[UNIT_MAIN], &sides[1 - winner],
				  &sides[winner]);
		if (r < 0)
			return r;
		winner = r == 1 ? 1 - winner : winner;
		r = place_unit(unit_merge, &sides[1 - winner], false, losers);
	}
	return r < 0 ? r : place_unit(unit_merge, &sides[winner], true, losers);
}

/* Places each file of @level->unit_merge as a unit of its own. */
static int place_files(struct level *level)
{
	struct unit_merge *all = &level->unit_merge, *one = &level->one_file;
	int r = 0;

	for (size_t i = 0; r == 0 && i < UNIT_FILES; i++) {
		one->stem = one->names[0] = all->names[i];
		one->result.files[0] = all->result.files[i];
		for (size_t side = 0; side < SIDES; side++)
			one->surviving[side].files[0] = all->surviving[side].files[i];
		r = place_sides(level->merge, one, &level->merged.losers);
		all->result.files[i] = one->result.files[0];
	}
	return r;
}

/* A program may have the traces of a database open, so new ones stay unless a side has written
 * the database. They have its entry_stamps.born, for which merge_name has dropped them. */
static int keep_new_traces(struct merge *merge, struct unit_merge *unit_merge)
{
	for (enum unit_file i = UNIT_WAL; i <= UNIT_SHM; i++) {
		const size_t side = is_present(&unit_merge->before[i][1]);
		const struct stamped_entry *entry = &unit_merge->before[i][side];
		int r;

		if (!is_present(entry) || is_present(&unit_merge->result.files[i]) ||
		    entry->stamps.touched.number == 0 ||
		    entry->stamps.touched.actor == ACTOR_SALVAGED ||
		    is_present(&unit_merge->before[i][1 - side]) ||
		    other_has_seen(merge, side, entry->stamps.touched))
			continue;
		r = unit_is_database(merge->build, &unit_merge->result);
		if (r == 1)
			r = unit_file_is_trace(merge->build, i, entry);
		if (r < 0 && r != BLOCK_IS_LOST)
			return r;
		if (r == 0)
			continue;
		unit_merge->result.files[i] = *entry;
		unit_merge->result.files[i].stamps.changed = merge->stamping->stamp;
	}
	return 0;
}

/* Sets the result of @level->unit_merge, and adds its conflict copies to @level->merged.losers. */
static int merge_unit(struct level *level)
{
	struct unit_merge *unit_merge = &level->unit_merge;
	int r = merge_names(level->merge, unit_merge, UNIT_FILES);

	if (r < 0)
		return r;
	if (is_empty(&unit_merge->surviving[0]) && is_empty(&unit_merge->surviving[1]))
		return keep_new_traces(level->merge, unit_merge);
	r = units_are_separate_files(level->merge->build, unit_merge->surviving);
	if (r < 0)
		return r;
	return r == 1 ? place_files(level)
		      : place_sides(level->merge, unit_merge, &level->merged.losers);
}

/* ---- a unit with a lost block ---- */

/* Returns whether @side may have written something in @unit that the other side has not seen. */
static bool has_news(const struct merge *merge, size_t side, const struct unit *unit)
{
	for (size_t i = 0; i < UNIT_FILES; i++)
		if (is_present(&unit->files[i]) &&
		    !other_has_seen(merge, side, entry_written(&unit->files[i])))
			return true;
	return false;
}

/* Returns 1 if @unit has all blocks that a merge can need, 0 if not, or -errno. */
static int is_readable(struct build *build, const struct entry_name names[UNIT_FILES],
		       const struct unit *unit)
{
	int r = 1;

	for (size_t i = 0; r == 1 && i < UNIT_FILES; i++)
		if (is_present(&unit->files[i]))
			r = stamped_is_readable(build, &unit->files[i], is_repository(names[i]));
	if (r != 1)
		return r;
	r = unit_is_database(build, unit);
	return r < 0 && !block_is_missing(r) ? r : r >= 0;
}

/* Decides a unit whose merge needs a lost block. Both sides stay as they are, and the readable one
 * keeps the names. The other one is complete again if its content returns. */
static int keep_both_sides(struct merge *merge, struct unit_merge *unit_merge, struct buf *losers)
{
	struct unit *sides = unit_merge->surviving;
	bool is_new[SIDES], differ = false;
	size_t winner;
	int r = 0;

	for (size_t i = 0; i < UNIT_FILES; i++) {
		sides[0].files[i] = unit_merge->before[i][0];
		sides[1].files[i] = unit_merge->before[i][1];
		differ |= !has_same_link(&sides[0].files[i], &sides[1].files[i]);
	}
	for (size_t side = 0; side < SIDES; side++)
		is_new[side] = has_news(merge, side, &sides[side]);
	winner = stamp_compare(unit_born(&sides[0]), unit_born(&sides[1])) < 0;
	if (is_new[0] != is_new[1]) {
		winner = is_new[1];
	} else if (differ && !is_empty(&sides[1 - winner])) {
		r = is_readable(merge->build, unit_merge->names, &sides[winner]);
		if (r == 0) {
			r = is_readable(merge->build, unit_merge->names, &sides[1 - winner]);
			winner = r == 1 ? 1 - winner : winner;
		}
		if (r >= 0)
			r = place_unit(unit_merge, &sides[1 - winner], false, losers);
	}
	unit_merge->result = sides[winner];
	for (size_t i = 0; i < UNIT_FILES; i++)
		unit_merge->result.files[i].stamps.changed = merge->stamping->stamp;
	return r;
}

/* ---- the entries of a folder ---- */

/* Adds the edit that gives the result this entry, unless it has that anyway. */
static int set_entry(struct level *level, struct entry_name name, struct stamped_entry was,
		     const struct stamped_entry *entry)
{
	struct folder_edit edit;
	int r;

	level->has_entries |= is_present(entry);
	if (was.inherits)
		was.stamps.changed = level->merged.stamps.rest;
	if (has_same_link(&was, entry) &&
	    (!is_present(entry) || entry_stamps_equal(&was.stamps, &entry->stamps)))
		return 0;
	r = stamped_edit_of(level->merge->build, &level->merged.stamps, name, entry, &edit);
	return r < 0 ? r : buf_append(&level->merged.edits, &edit, sizeof(edit));
}

static int merge_stem(struct level *level, struct entry_name stem)
{
	struct unit_merge *unit_merge = &level->unit_merge;
	const size_t losers_len = level->merged.losers.len;
	int r = 0;

	unit_merge->stem = stem;
	for (size_t i = 0; r >= 0 && i < UNIT_FILES; i++) {
		struct stamped_entry *before = unit_merge->before[i];

		before[0] = before[1] = absent;
		r = unit_file_name(level->merge->build, stem, i, &unit_merge->names[i]);
		if (r == 1)
			r = stamped_find_pair(&level->sides[0], &level->sides[1],
					      unit_merge->names[i], &before[0], &before[1]);
	}
	if (r >= 0)
		r = merge_unit(level);
	if (r == BLOCK_IS_LOST) {
		level->merged.losers.len = losers_len;
		r = keep_both_sides(level->merge, unit_merge, &level->merged.losers);
	}
	for (size_t i = 0; r == 0 && i < UNIT_FILES; i++) {
		const struct stamped_entry *before = unit_merge->before[i];
		const struct stamped_entry *result = &unit_merge->result.files[i];

		for (size_t side = 0; side < SIDES; side++)
			level->has_other_names[side] |=
			    is_present(&before[side]) != is_present(result);
		r = set_entry(level, unit_merge->names[i], before[level->base], result);
	}
	return r;
}

/* ---- a folder ---- */

/* A merged folder gets the later mtime, and the mode that was set last. Folders that were created
 * independently get the permissions that both have. */
static struct unixfs merge_attr(const struct level *level,
				const struct stamped_entry *const entries[SIDES],
				struct stamp *touched)
{
	const struct summary *base = &level->sides[level->base].summary;
	const struct summary *other = &level->sides[1 - level->base].summary;
	const struct entry_stamps *ours = &entries[level->base]->stamps;
	const struct entry_stamps *theirs = &entries[1 - level->base]->stamps;
	struct unixfs attr = { .mode = base->mode,
			       .has_time = base->has_time,
			       .mtime_ns = base->mtime_ns };

	*touched = ours->touched;
	if (!other->is_folder)
		return attr;
	if (other->has_time && (!attr.has_time || other->mtime_ns > attr.mtime_ns)) {
		attr.has_time = true;
		attr.mtime_ns = other->mtime_ns;
	}
	if (stamp_equal(ours->born, theirs->born)) {
		*touched = stamp_later(ours->touched, theirs->touched);
		attr.mode = stamp_equal(*touched, ours->touched) ? base->mode : other->mode;
	} else if (!other_has_seen(level->merge, 1 - level->base, theirs->born) &&
		   folder_mode(base->mode) != folder_mode(other->mode)) {
		attr.mode = folder_mode(base->mode) & folder_mode(other->mode);
	}
	return attr;
}

/* Programs skip a folder whose time has stayed, and many compare whole seconds. So a side that gets
 * other names must not keep its second. The result depends on no clock, so all peers agree. */
static int64_t time_for_new_names(const struct level *level, int64_t mtime_ns)
{
	for (size_t side = 0; side < SIDES; side++) {
		const struct summary *before = &level->sides[side].summary;

		if ((level->has_other_names[side] || level->merged.losers.len > 0) &&
		    before->has_time &&
		    clock_timespec(before->mtime_ns).tv_sec == clock_timespec(mtime_ns).tv_sec)
			return mtime_ns <= INT64_MAX - NS_PER_S ? mtime_ns + NS_PER_S : mtime_ns;
	}
	return mtime_ns;
}

/* Shards that both sides have are not read. The entries there that inherit their stamps are the
 * same on both sides, so what they inherit follows the rule for such an entry. */
static void choose_base(struct level *level)
{
	const struct block_stamps *left = &level->sides[0].stamps, *right = &level->sides[1].stamps;
	const size_t dominant = dominant_side(level->merge, left->rest, right->rest);

	level->base = stamp_compare(left->born, right->born) < 0;
	level->merged.base = &level->sides[level->base];
	level->merged.stamps.born = stamp_later(left->born, right->born);
	level->merged.stamps.rest = level->merge->stamping->stamp;
	if (stamp_equal(left->born, right->born) && dominant < SIDES)
		level->merged.stamps.rest = level->sides[dominant].stamps.rest;
}

static int write_folder(struct level *level, const struct stamped_entry *const entries[SIDES],
			struct stamped_entry *ret)
{
	const struct stamped_entry *base = entries[level->base];
	struct unixfs attr;

	*ret = absent;
	if (!level->has_entries && !is_present(entries[1 - level->base]) &&
	    other_has_seen(level->merge, level->base, base->stamps.born))
		return 0;
	ret->stamps = (struct entry_stamps){ .born = level->merged.stamps.born,
					     .changed = level->merge->stamping->stamp,
					     .edited = true };
	attr = merge_attr(level, entries, &ret->stamps.touched);
	attr.mtime_ns = time_for_new_names(level, attr.mtime_ns);
	return build_stamped_folder(level->merge->build, &base->link,
				    (struct folder_edit *)(void *)level->merged.edits.data,
				    level->merged.edits.len / sizeof(struct folder_edit), &attr,
				    &level->merged.stamps, &ret->link);
}

static int merge_entries(struct level *level, const struct stamped_entry *const entries[SIDES])
{
	int r = 0;

	for (size_t side = 0; r == 0 && side < SIDES; side++)
		r = stamped_open(level->merge->build, entries[side], &level->sides[side]);
	if (r < 0)
		return r;
	choose_base(level);
	r = stamped_differences(&level->sides[0], &level->sides[1], true, &level->stems);
	units_of_names(&level->stems);
	for (size_t i = 0; r == 0 && i < level->stems.len / sizeof(struct entry_name); i++)
		r = merge_stem(level, ((struct entry_name *)(void *)level->stems.data)[i]);
	level->has_entries |= level->merged.losers.len > 0;
	return r < 0 ? r : new_folder_copy_losers(&level->merged);
}

static int extend_path(struct merge *merge, struct entry_name folder)
{
	char room[UNIXFS_SHORT_MAX];
	const struct entry_name shown = shown_name(folder, room);

	return buf_printf(&merge->path, "%.*s/", (int)shown.n, shown.p);
}

static int merge_new_pair(struct merge *merge, const struct stamped_entry *const entries[SIDES],
			  struct merged_folder *ret)
{
	struct level *level = calloc(1, sizeof(*level));
	int r;

	if (!level)
		return -ENOMEM;
	level->merge = merge;
	level->merged =
	    (struct new_folder){ merge->stamping, merge->result, merge->copies, &merge->path };
	ret->copies.folder_len = merge->path.len;
	ret->copies.from = merge->copies->paths.len;
	merge->depth++;
	r = merge_entries(level, entries);
	if (r == 0)
		r = write_folder(level, entries, &ret->entry);
	merge->depth--;
	ret->copies.end = merge->copies->paths.len;
	for (size_t side = 0; side < SIDES; side++)
		stamped_close(&level->sides[side]);
	buf_deinit(&level->stems);
	new_folder_deinit(&level->merged);
	free(level);
	ret->status = r;
	return r;
}

/* One of the folders can be absent. Each pair is merged once, however many paths lead to it. */
static int merge_folders(struct merge *merge, struct entry_name name,
			 const struct stamped_entry *const entries[SIDES],
			 struct stamped_entry *ret)
{
	const size_t path_len = merge->path.len;
	void *result = NULL;
	int r;

	if (merge->depth > OVERLAY_DEPTH_MAX)
		return err_set(merge->build->io->error, -ELOOP,
			       "a path has more than %d folders: move its end to a higher folder",
			       OVERLAY_DEPTH_MAX);
	r = merge->depth > 0 ? extend_path(merge, name) : 0;
	if (r == 0)
		r = memo_find(&merge->merged, (struct stamped_entry[]){ *entries[0], *entries[1] },
			      SIDES, sizeof(struct merged_folder), &result);
	if (r == 0)
		r = merge_new_pair(merge, entries, result);
	else if (r == 1 && ((struct merged_folder *)result)->status < 0)
		r = ((struct merged_folder *)result)->status;
	else if (r == 1)
		r = copies_repeat(merge->copies, &merge->path,
				  ((struct merged_folder *)result)->copies);
	if (r == 0)
		*ret = ((const struct merged_folder *)result)->entry;
	merge->path.len = path_len;
	return r;
}

/* ---- the roots ---- */

int merge_roots(const struct stamping *stamping, struct version_vector *vector,
		struct stamped_entry *root, const struct version_vector *other, struct buf *losers,
		struct copies *copies)
{
	struct version_vector before = { .n_seen = 0 };
	struct merge merge = { stamping, stamping->build, { &before, other }, vector, copies };
	struct unit_merge unit_merge = { .before[0] = { *root, { .stamps = other->root } } };
	int r = version_vector_copy(&before, vector);

	if (r < 0)
		goto out;
	r = version_vector_join(vector, other);
	if (r < 0)
		goto out;
	r = build_link(merge.build, &other->cid, 0, &unit_merge.before[0][1].link);
	if (r < 0)
		goto out;
	unit_merge.stem = unit_merge.names[0] =
	    (struct entry_name){ vector->name, strlen(vector->name) };
	r = merge_names(&merge, &unit_merge, 1);
	if (r == 0)
		r = place_sides(&merge, &unit_merge, losers);
	if (r == BLOCK_IS_LOST)
		r = keep_both_sides(&merge, &unit_merge, losers);
	if (r < 0)
		goto out;
	/* Each side can have replaced what the other one has, but a version cannot be empty. */
	if (is_present(&unit_merge.result.files[0]))
		*root = unit_merge.result.files[0];
	else
		*root =
		    unit_merge.before[0][stamp_compare(root->stamps.born, other->root.born) < 0];
out:
	memo_deinit(&merge.merged);
	buf_deinit(&merge.path);
	version_vector_deinit(&before);
	return r;
}
