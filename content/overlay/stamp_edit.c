/*
 * Stamps what a user has changed. The new content is compared with the version that the user saw,
 * and the differences are applied to the blocks of that version. So the stamps in the new content
 * are never read, and it does not matter where its blocks came from.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/overlay/databases.h"
#include "content/overlay/repositories.h"

#define LOG_AREA "files"
#include "util/log.h"

enum difference {
	UNCHANGED,
	WITHIN,   /* a folder in which something has changed */
	TOUCHED,  /* only its mode or time has changed */
	REPLACED, /* the entry has other bytes, or was created or removed */
};

/* What has happened to the files of a unit. */
enum unit_change {
	FILES_CHANGED,    /* Each file is stamped by itself. */
	DATABASE_READ,    /* Only traces have come, changed or gone (databases.h). */
	DATABASE_WRITTEN, /* All files are stamped as new. */
};

/* One name, before and after the edit. */
struct pair {
	struct entry_name name;
	struct stamped_entry old, new;
	enum difference difference;
};

/* A folder block of the new content, and the stamped block that stands for it in the version. */
struct replacement {
	struct known_block *unstamped;
	struct link stamped;
};

/* One comparison of the new content with its base. */
struct pass {
	const struct stamping *stamping;
	bool needs_base;         /* see struct edit */
	struct memo stamped;     /* has the resulting struct pair for each pair of folders */
	struct buf replacements; /* struct replacement */
};

/* One folder of the path that is being compared. It is on the heap, since a path can be long. */
struct level {
	struct pass *pass;
	unsigned depth;
	struct stamped_folder old, new;
	struct pair unit[UNIT_FILES];
	/* The files of @unit: the old entries of those that keep their bytes, and the old and new
	 * entries of the others. None is a folder. */
	struct unit kept, dropped, written;
	struct buf stems, edits;
};

static int stamp_pair(struct pass *pass, unsigned depth, struct pair *pair);

static bool has_same_attr(const struct summary *a, const struct summary *b)
{
	return a->mode == b->mode && a->has_time == b->has_time && a->mtime_ns == b->mtime_ns;
}

static struct entry_stamps touched_at(struct stamp stamp, struct stamp born)
{
	return (struct entry_stamps){ .born = born, .changed = stamp, .touched = stamp };
}

/* Returns the entry_stamps.touched for a new mode or time, which keeps the mark of a salvage. */
static struct stamp touch_stamp(struct stamp stamp, const struct stamped_entry *old)
{
	if (old->stamps.touched.actor == ACTOR_SALVAGED)
		stamp.actor = ACTOR_SALVAGED;
	return stamp;
}

/* Returns whether @pair counts as replaced, because comparing it has failed with @result. */
static bool is_beyond_comparison(const struct pass *pass, unsigned depth, const struct pair *pair,
				 int result)
{
	return block_is_missing(result) && !pass->needs_base &&
	       (depth > 0 || build_find(pass->stamping->build, &pair->old.link));
}

/* @unstamped is NULL if the build has neither made nor read the block. */
static int note_replacement(struct pass *pass, struct known_block *unstamped, struct link stamped)
{
	const struct replacement replacement = { unstamped, stamped };

	return unstamped ? buf_append(&pass->replacements, &replacement, sizeof(replacement)) : 0;
}

/* ---- a unit ---- */

static int read_unit(struct level *level, struct entry_name stem)
{
	int r = 0;

	for (size_t i = 0; r >= 0 && i < UNIT_FILES; i++) {
		struct pair *pair = &level->unit[i];

		*pair = (struct pair){ .difference = UNCHANGED };
		r = unit_file_name(level->pass->stamping->build, stem, i, &pair->name);
		if (r != 1)
			continue;
		r = stamped_find_pair(&level->old, &level->new, pair->name, &pair->old, &pair->new);
		if (r == 0)
			r = stamp_pair(level->pass, level->depth, pair);
	}
	return r;
}

/* Returns whether one name of the unit was replaced, and another one has stayed. */
static bool is_partly_replaced(const struct level *level)
{
	bool has_replaced = false, has_kept = false;

	for (size_t i = 0; i < UNIT_FILES; i++) {
		has_replaced |= level->unit[i].difference == REPLACED;
		has_kept |=
		    level->unit[i].difference != REPLACED && is_present(&level->unit[i].new);
	}
	return has_replaced && has_kept;
}

/* Copies @entry to @ret unless it is a folder. An entry that is lost counts as a file. */
static int copy_if_file(struct build *build, const struct stamped_entry *entry,
			struct stamped_entry *ret)
{
	const int r = is_present(entry) ? stamped_is_folder(build, entry) : 0;

	if (r < 0 && !block_is_missing(r))
		return r;
	if (r != 1)
		*ret = *entry;
	return 0;
}

/* Sorts the files of @level->unit into @level->kept, @level->dropped and @level->written. */
static int sort_files(struct level *level)
{
	struct build *build = level->pass->stamping->build;
	int r = 0;

	memset(&level->kept, 0, sizeof(level->kept));
	level->dropped = level->written = level->kept;
	for (size_t i = 0; r == 0 && i < UNIT_FILES; i++) {
		const struct pair *pair = &level->unit[i];
		struct unit *old = pair->difference == REPLACED ? &level->dropped : &level->kept;

		r = copy_if_file(build, &pair->old, &old->files[i]);
		if (r == 0 && pair->difference == REPLACED)
			r = copy_if_file(build, &pair->new, &level->written.files[i]);
	}
	return r;
}

/* Returns an enum unit_change, or -errno. The written files are read first, since they are local.
 */
static int classify_unit(struct level *level)
{
	const struct unit *const units[] = { &level->written, &level->kept, &level->dropped };
	struct build *build = level->pass->stamping->build;
	int r = sort_files(level);

	for (size_t i = 0; r == 0 && i < ARRAY_LEN(units); i++)
		r = unit_is_database(build, units[i]);
	if (r != 1)
		return r < 0 ? r : FILES_CHANGED;
	r = unit_has_only_traces(build, &level->written);
	if (r == 1)
		r = unit_has_only_traces(build, &level->dropped);
	if (r < 0)
		return r;
	return r == 1 ? DATABASE_READ : DATABASE_WRITTEN;
}

/* A trace gets the entry_stamps.born of its database, like a change of time. So no merge takes it
 * for a write. */
static int stamp_unit(struct level *level, struct entry_name stem)
{
	const struct stamping *stamping = level->pass->stamping;
	int change = FILES_CHANGED, r = read_unit(level, stem);

	if (r < 0)
		return r;
	if (is_partly_replaced(level))
		change = classify_unit(level);
	/* A needless conflict copy is better than a database that is merged file by file. */
	if (block_is_missing(change))
		change = DATABASE_WRITTEN;
	if (change < 0)
		return change;
	for (size_t i = 0; i < UNIT_FILES; i++) {
		struct pair *pair = &level->unit[i];
		struct folder_edit edit;

		if (change == DATABASE_WRITTEN && is_present(&level->kept.files[i]))
			pair->new.stamps = entry_born_at(stamping->stamp);
		else if (change == DATABASE_READ && is_present(&level->written.files[i]))
			pair->new.stamps = touched_at(stamping->stamp, unit_born(&level->kept));
		else if (pair->difference == UNCHANGED)
			continue;
		r = stamped_edit_of(stamping->build, &level->old.stamps, pair->name, &pair->new,
				    &edit);
		if (r == 0)
			r = buf_append(&level->edits, &edit, sizeof(edit));
		if (r < 0)
			return r;
	}
	return 0;
}

/* ---- a folder ---- */

static int write_folder(struct level *level, struct pair *pair)
{
	const struct summary *old = &level->old.summary, *new = &level->new.summary;
	const struct unixfs attr = { .mode = new->mode,
				     .has_time = new->has_time,
				     .mtime_ns = new->mtime_ns };

	if (level->edits.len == 0 && has_same_attr(old, new)) {
		pair->new = pair->old;
		return 0;
	}
	pair->difference = WITHIN;
	pair->new.stamps = pair->old.stamps;
	pair->new.stamps.changed = level->pass->stamping->stamp;
	pair->new.stamps.edited = true;
	if (folder_mode(old->mode) != folder_mode(new->mode))
		pair->new.stamps.touched = touch_stamp(level->pass->stamping->stamp, &pair->old);
	return build_stamped_folder(level->pass->stamping->build, &pair->old.link,
				    (struct folder_edit *)(void *)level->edits.data,
				    level->edits.len / sizeof(struct folder_edit), &attr,
				    &level->old.stamps, &pair->new.link);
}

static int stamp_new_folder(struct pass *pass, unsigned depth, struct pair *pair)
{
	const struct stamping *stamping = pass->stamping;
	struct known_block *unstamped = build_find(stamping->build, &pair->new.link);
	struct level *level = calloc(1, sizeof(*level));
	int r;

	if (!level)
		return -ENOMEM;
	level->pass = pass;
	level->depth = depth + 1;
	r = stamped_open(stamping->build, &pair->old, &level->old);
	if (r < 0)
		goto out;
	r = stamped_open(stamping->build, &pair->new, &level->new);
	if (r < 0)
		goto out;
	r = stamped_differences(&level->old, &level->new, false, &level->stems);
	if (r < 0)
		goto out;
	units_of_names(&level->stems);
	for (size_t i = 0; i < level->stems.len / sizeof(struct entry_name); i++) {
		r = stamp_unit(level, ((struct entry_name *)(void *)level->stems.data)[i]);
		if (r < 0)
			goto out;
	}
	r = write_folder(level, pair);
	if (r == 0)
		r = note_replacement(pass, unstamped, pair->new.link);
out:
	stamped_close(&level->old);
	stamped_close(&level->new);
	buf_deinit(&level->stems);
	buf_deinit(&level->edits);
	free(level);
	return r;
}

/* Each pair of folders is stamped once, however many paths lead to it. */
static int stamp_folder(struct pass *pass, unsigned depth, struct pair *pair)
{
	const size_t replacements_len = pass->replacements.len;
	void *result = NULL;
	int r = memo_find(&pass->stamped, (struct stamped_entry[]){ pair->old, pair->new }, 2,
			  sizeof(struct pair), &result);
	struct pair *known = result;

	if (r < 0)
		return r;
	if (r == 0) {
		*known = *pair;
		r = stamp_new_folder(pass, depth, known);
	}
	if (is_beyond_comparison(pass, depth, pair, r)) {
		pass->replacements.len = replacements_len;
		known->new =
		    (struct stamped_entry){ pair->new.link, entry_born_at(pass->stamping->stamp) };
		known->difference = REPLACED;
		r = 0;
	}
	pair->new = known->new;
	pair->difference = known->difference;
	return r < 0 ? r : 0;
}

/* ---- an entry ---- */

/* Returns 1 if the old and the new entry are folders that are stamped entry by entry. */
static int are_folders(struct build *build, unsigned depth, const struct pair *pair)
{
	struct summary new;
	int r;

	if (is_repository(pair->name) || depth >= OVERLAY_DEPTH_MAX)
		return 0;
	r = stamped_summary(build, &pair->new, &new);
	return r < 0 || !new.is_folder ? r : stamped_is_folder(build, &pair->old);
}

/* A repository that was only touched or fetched keeps the stamp of its last work. If its old blocks
 * are lost, the change counts as work. */
static int keep_last_work(struct pass *pass, struct pair *pair)
{
	struct build *build = pass->stamping->build;
	struct known_block *unmarked = build_find(build, &pair->new.link);
	struct stamp work;
	int r = pair->difference == TOUCHED
		    ? 1
		    : repository_was_only_fetched(build, &pair->old, &pair->new);

	if (r != 1)
		return block_is_missing(r) ? 0 : r;
	r = repository_read_work(build, &pair->old, &work);
	if (r < 0 || stamp_equal(work, pair->new.stamps.born))
		return r;
	r = repository_mark_work(build, &pair->new, work);
	if (r < 0)
		return r;
	if (has_same_link(&pair->old, &pair->new)) {
		pair->new.stamps = pair->old.stamps;
		pair->difference = UNCHANGED;
	}
	return note_replacement(pass, unmarked, pair->new.link);
}

/* Sets @pair->difference, and turns @pair->new into the stamped entry of the new version. */
static int stamp_pair(struct pass *pass, unsigned depth, struct pair *pair)
{
	const struct stamping *stamping = pass->stamping;
	const bool has_both = is_present(&pair->old) && is_present(&pair->new);
	int r;

	pair->difference = UNCHANGED;
	pair->new.stamps = (struct entry_stamps){ .edited = false };
	if (has_same_link(&pair->old, &pair->new)) {
		pair->new.stamps = pair->old.stamps;
		return 0;
	}
	r = has_both ? are_folders(stamping->build, depth, pair) : 0;
	if (r != 0 && !is_beyond_comparison(pass, depth, pair, r))
		return r < 0 ? r : stamp_folder(pass, depth, pair);
	if (r == 0 && has_both && !pair->old.stamps.edited)
		r = stamped_same_content(stamping->build, pair->name, &pair->old, &pair->new);
	if (block_is_missing(r)) /* a file that is lost can still be overwritten */
		r = 0;
	pair->difference = r == 1 ? TOUCHED : REPLACED;
	pair->new.stamps = entry_born_at(stamping->stamp);
	if (r == 1) {
		pair->new.stamps.born = pair->old.stamps.born;
		pair->new.stamps.touched = touch_stamp(stamping->stamp, &pair->old);
	}
	if (r >= 0 && has_both && !pair->old.stamps.edited && is_repository(pair->name))
		r = keep_last_work(pass, pair);
	return r < 0 ? r : 0;
}

/* ---- a version ---- */

/* Returns 1 if both folders link to the same entries. */
static int have_same_entries(struct build *build, const struct pair *pair)
{
	struct stamped_folder old, new = { .first = NULL };
	struct buf names = BUF_INIT(0);
	int r = stamped_open(build, &pair->old, &old);

	if (r < 0)
		goto out;
	r = stamped_open(build, &pair->new, &new);
	if (r < 0)
		goto out;
	r = stamped_differences(&old, &new, false, &names);
	if (r < 0)
		goto out;
	r = names.len == 0;
out:
	stamped_close(&old);
	stamped_close(&new);
	buf_deinit(&names);
	return r;
}

/* The first block of a file or repository that is a root also has the stamp of its version, which
 * is no change. */
static int ignore_version_stamp(struct build *build, struct pair *root)
{
	struct summary old, new;
	int r = stamped_summary(build, &root->old, &old);

	if (r == 0)
		r = stamped_summary(build, &root->new, &new);
	if (r == 0 && has_same_attr(&old, &new))
		r = new.is_folder ? have_same_entries(build, root) : 1;
	if (r == 1) {
		root->new = root->old;
		root->difference = UNCHANGED;
	}
	return r < 0 ? r : 0;
}

/* Stamps the differences of the @root pair. Only a pass that succeeds sets known_block.replacement,
 * because the stamped blocks of any other pass are never uploaded. */
static int stamp_root(const struct stamping *stamping, bool needs_base, struct pair *root)
{
	struct pass pass = { .stamping = stamping, .needs_base = needs_base };
	const struct replacement *replacements;
	int r;

	build_begin_pass(stamping->build);
	r = stamp_pair(&pass, 0, root);
	if (r == 0 && root->difference == TOUCHED)
		r = ignore_version_stamp(stamping->build, root);
	replacements = (const void *)pass.replacements.data;
	for (size_t i = 0; r == 0 && i < pass.replacements.len / sizeof(*replacements); i++)
		replacements[i].unstamped->replacement = replacements[i].stamped;
	buf_deinit(&pass.replacements);
	memo_deinit(&pass.stamped);
	return r;
}

int stamp_edit(const struct stamping *stamping, const struct edit *edit, struct link *ret_root,
	       struct version_vector *ret)
{
	const struct version_vector *base = edit->base;
	struct pair root = { .name = { edit->name, strlen(edit->name) },
			     .old.stamps = base->root,
			     .new.link = edit->root };
	const bool is_renamed = strcmp(base->name, edit->name) != 0;
	const bool is_base = link_equal(&edit->root, base->cid.bytes, base->cid.len);
	int r =
	    root.name.n <= VERSION_VECTOR_NAME_MAX ? version_vector_copy(ret, base) : -ENAMETOOLONG;

	if (r < 0)
		return r;
	if (!edit->is_anew || (is_base && !edit->is_forced)) {
		r = build_link(stamping->build, &base->cid, 0, &root.old.link);
		if (r < 0)
			return r;
	}
	r = stamp_root(stamping, edit->needs_base, &root);
	if (r == -E2BIG) { /* A change must be stored, and new content needs no comparison. */
		log_warn(
		    "the version of files/%s counts as writing every file if it is merged, because "
		    "comparing it with the one before exceeds a limit: %s",
		    edit->name, stamping->build->io->error->msg);
		*stamping->build->io->error = (struct err){ 0 };
		root = (struct pair){ .name = root.name, .new.link = edit->root };
		r = stamp_root(stamping, edit->needs_base, &root);
	}
	if (r < 0)
		return r;
	if (root.difference == UNCHANGED && !is_renamed && !edit->is_forced) {
		*ret_root = root.new.link;
		return 1;
	}
	if (is_renamed) {
		ret->named = stamping->stamp;
		strcpy(ret->name, edit->name);
	}
	version_vector_forget(ret, stamping->stamp.actor, VERSION_VECTOR_EDIT_ACTORS_MAX);
	return stamped_finish(stamping, &root.new, ret, ret_root);
}
