/* Adds the earlier content of lost paths as conflict copies. The walk follows these paths in the
 * head and in all kept versions at once. A hole keeps its name and its entry_stamps.born, so a
 * merge treats it as only touched. Its entry_stamps.touched gets ACTOR_SALVAGED, which prevents a
 * second copy. */
#include <stdlib.h>
#include <string.h>

#include "content/overlay/merge.h"

struct pass {
	const struct stamping *stamping;
	const struct salvage *salvage;
	const struct salvage_io *io;
	struct new_root root;
	struct buf path; /* the path of the current folder, with a trailing slash */
	unsigned depth;
};

/* What one kept version has at the current path. */
struct earlier {
	struct stamped_folder parent; /* It is empty for the root. */
	struct entry_name name;
	struct stamped_entry entry;
	bool has_parent, is_known; /* The first block of @parent, and @entry, could be read. */
	bool decides; /* The entry is readable or absent, so what it has replaced is not needed. */
};

/* One folder on a lost path. It is on the heap, since a path can be long. */
struct level {
	struct stamped_folder folder;
	struct new_folder result;
	struct earlier earlier[]; /* by salvage.kept */
};

/* An entry of the head in or below which blocks are lost. */
struct lost_entry {
	struct entry_name name;
	struct stamped_entry entry;
	struct earlier *earlier;
	struct buf *losers; /* It gets the conflict copies of the entry. */
	const char **paths; /* the sorted paths below the entry; "" is the entry itself */
	size_t n_paths;
	struct entry_name path; /* its own path, as the beginning of that of its first hole */
};

static int salvage_entry(struct pass *pass, struct lost_entry *lost);

/* ---- one hole ---- */

/* Sets @ret to the earlier entry, or to its whole database, under the @name of the hole. */
static int read_loser(struct build *build, struct entry_name name, struct earlier *earlier,
		      struct loser *ret)
{
	struct loser database = { .stem = unit_stem_of(name) };
	int r = 0;

	for (size_t i = 0; r >= 0 && i < UNIT_FILES; i++) {
		struct entry_name file;

		r = unit_file_name(build, unit_stem_of(earlier->name), i, &file);
		if (r == 1)
			r = stamped_find(&earlier->parent, file, &database.unit.files[i]);
	}
	if (r >= 0)
		r = unit_is_database(build, &database.unit);
	*ret = r == 1 ? database : (struct loser){ name, { { earlier->entry } } };
	return r < 0 && !block_is_missing(r) ? r : 0;
}

/* Returns 1 if @loser is worth a copy. An ordinary folder is, even if it has holes further down. */
static int is_usable(const struct pass *pass, const struct loser *loser)
{
	struct build *build = pass->stamping->build;
	int r = 1;

	for (size_t i = 0; r == 1 && i < UNIT_FILES; i++) {
		const struct stamped_entry *entry = &loser->unit.files[i];
		struct cid cid;

		if (!is_present(entry))
			continue;
		link_cid(&entry->link, &cid);
		r = is_repository(loser->stem) ? 0 : stamped_is_folder(build, entry);
		if (r == 1)
			r = stamped_is_readable(build, entry, false);
		else if (r == 0)
			r = pass->io->is_whole(pass->io->arg, &cid);
	}
	return block_is_missing(r) ? 0 : r;
}

/* Returns whether a later kept version has replaced or removed the entry of the version @index. */
static bool is_outdated(const struct salvage *salvage, const struct earlier *earlier, size_t index)
{
	const struct version_vector *version = &salvage->kept[index];

	for (size_t i = 0; i < index; i++)
		if (earlier[i].decides &&
		    (!version_vector_is_stamped(version) ||
		     version_vector_has_seen(&salvage->kept[i], version,
					     entry_written(&earlier[index].entry))))
			return true;
	return false;
}

/* Returns the number up to which the earlier content of @hole has been copied. */
static uint64_t mark_of(const struct stamped_entry *hole)
{
	return hole->stamps.touched.actor == ACTOR_SALVAGED ? hole->stamps.touched.number : 0;
}

/* Adds the last readable content of a hole to its losers, and marks the hole. Each side of a lost
 * merge can give a copy. */
static int copy_earlier(struct pass *pass, struct lost_entry *lost, struct earlier *sources,
			uint64_t copied)
{
	struct entry_stamps *stamps = &lost->entry.stamps;

	for (size_t i = 0; i < pass->salvage->n_kept; i++) {
		struct earlier *earlier = &sources[i];
		struct loser loser;
		int r;

		earlier->decides =
		    earlier->is_known && entry_written(&earlier->entry).number <= copied;
		if (!earlier->is_known || earlier->decides ||
		    has_same_link(&earlier->entry, &lost->entry) ||
		    is_outdated(pass->salvage, sources, i))
			continue;
		r = read_loser(pass->stamping->build, lost->name, earlier, &loser);
		if (r == 0)
			r = is_usable(pass, &loser);
		if (r < 0)
			return r;
		if (r == 0)
			continue;
		if (buf_append(lost->losers, &loser, sizeof(loser)) < 0)
			return -ENOMEM;
		earlier->decides = true;
		stamps->changed = pass->stamping->stamp;
		stamps->touched =
		    stamp_later(stamps->touched, version_vector_stamp(&pass->salvage->kept[i]));
		stamps->touched.actor = ACTOR_SALVAGED;
	}
	return 0;
}

/* ---- a hole that was moved ---- */

/* Finds the first @n bytes of @path in @version. The caller closes the parent of the zeroed @ret.
 */
static int look_up(struct build *build, const struct version_vector *version, const char *path,
		   size_t n, struct earlier *ret)
{
	int r = build_link(build, &version->cid, 0, &ret->entry.link);

	ret->entry.stamps = version->root;
	build_begin_pass(build);
	for (size_t at = 0; r == 0 && at < n; at += ret->name.n + 1) {
		ret->name = (struct entry_name){ path + at, strcspn(path + at, "/") };
		stamped_close(&ret->parent);
		r = stamped_open(build, &ret->entry, &ret->parent);
		if (r == 0)
			r = stamped_find(&ret->parent, ret->name, &ret->entry);
	}
	ret->is_known = r == 0;
	return r == -ENOTDIR || block_is_missing(r) ? 0 : r;
}

/* A version that has nothing at the present path is read at the first @n bytes of the former one.
 * What has kept that name in a merge needs no copy. The move has dropped the mark, which the former
 * place still has. */
static int copy_moved(struct pass *pass, struct lost_entry *lost, const struct former_place *place,
		      size_t n)
{
	const struct salvage *salvage = pass->salvage;
	struct build *build = pass->stamping->build;
	struct earlier *sources = calloc(salvage->n_kept, sizeof(*sources));
	struct earlier former = { .is_known = false }, winner = former;
	uint64_t copied = mark_of(&lost->entry);
	int r;

	if (!sources)
		return -ENOMEM;
	r = look_up(build, place->version, place->path, n, &former);
	if (r == 0)
		r = look_up(build, place->next, place->path, n, &winner);
	if (former.is_known && mark_of(&former.entry) > copied)
		copied = mark_of(&former.entry);
	for (size_t i = 0; r == 0 && i < salvage->n_kept; i++) {
		const struct version_vector *kept = &salvage->kept[i];

		if (lost->earlier[i].is_known && is_present(&lost->earlier[i].entry)) {
			r = look_up(build, kept, lost->path.p, lost->path.n, &sources[i]);
			continue;
		}
		r = look_up(build, kept, place->path, n, &sources[i]);
		if (winner.is_known && has_same_link(&sources[i].entry, &winner.entry))
			sources[i].entry = (struct stamped_entry){ .inherits = false };
	}
	if (r == 0)
		r = copy_earlier(pass, lost, sources, copied);
	for (size_t i = 0; i < salvage->n_kept; i++)
		stamped_close(&sources[i].parent);
	stamped_close(&former.parent);
	stamped_close(&winner.parent);
	free(sources);
	return r;
}

/* A repository is copied whole, so the path of its first hole can continue below @lost. */
static int salvage_hole(struct pass *pass, struct lost_entry *lost)
{
	const char *rest = lost->path.p + lost->path.n;
	const size_t n_rest = strlen(rest);
	const struct former_place *place =
	    byte_map_get(&pass->salvage->moved, lost->path.p, lost->path.n + n_rest);
	const size_t n = place ? strlen(place->path) : 0;

	if (n > n_rest && strcmp(place->path + n - n_rest, rest) == 0)
		return copy_moved(pass, lost, place, n - n_rest);
	return copy_earlier(pass, lost, lost->earlier, mark_of(&lost->entry));
}

/* ---- a folder ---- */

/* Sets @ret to the first component of @paths[0]. Strips that component from each of the @n sorted
 * @paths that begins with it, and returns the number of these paths. */
static size_t take_name(const char **paths, size_t n, struct entry_name *ret)
{
	size_t i = 0;

	*ret = (struct entry_name){ paths[0], strcspn(paths[0], "/") };
	for (; i < n && strcspn(paths[i], "/") == ret->n && memcmp(paths[i], ret->p, ret->n) == 0;
	     i++)
		paths[i] += ret->n + (paths[i][ret->n] == '/');
	return i;
}

static int salvage_child(struct pass *pass, struct level *level, struct lost_entry *child)
{
	struct folder_edit edit;
	int r = stamped_find(&level->folder, child->name, &child->entry);

	if (r < 0 || !is_present(&child->entry))
		return r;
	for (size_t i = 0; i < pass->salvage->n_kept; i++) {
		struct earlier *earlier = &level->earlier[i];

		r = stamped_find(&earlier->parent, child->name, &earlier->entry);
		if (r < 0 && !block_is_missing(r))
			return r;
		earlier->name = child->name;
		earlier->is_known = earlier->has_parent && r == 0;
	}
	r = salvage_entry(pass, child);
	if (r < 0 || !stamp_equal(child->entry.stamps.changed, pass->stamping->stamp))
		return r;
	r = stamped_edit_of(pass->stamping->build, &level->result.stamps, child->name,
			    &child->entry, &edit);
	return r < 0 ? r : buf_append(&level->result.edits, &edit, sizeof(edit));
}

static int open_level(struct pass *pass, const struct lost_entry *lost, struct level *level)
{
	struct build *build = pass->stamping->build;
	char room[UNIXFS_SHORT_MAX];
	const struct entry_name shown = shown_name(lost->name, room);
	int r = stamped_open(build, &lost->entry, &level->folder);

	if (r < 0)
		return r;
	level->result =
	    (struct new_folder){ pass->stamping, &pass->root.vector, &pass->root.copies,
				 &pass->path,    &level->folder,     level->folder.stamps };
	for (size_t i = 0; i < pass->salvage->n_kept; i++) {
		r = stamped_open(build, &lost->earlier[i].entry, &level->earlier[i].parent);
		if (r < 0 && r != -ENOTDIR && !block_is_missing(r))
			return r;
		level->earlier[i].has_parent = lost->earlier[i].is_known && !block_is_missing(r);
	}
	return pass->depth > 0 ? buf_printf(&pass->path, "%.*s/", (int)shown.n, shown.p) : 0;
}

static int write_folder(struct pass *pass, struct level *level, struct stamped_entry *entry)
{
	const struct summary *old = &level->folder.summary;
	const struct unixfs attr = { .mode = old->mode,
				     .has_time = old->has_time,
				     .mtime_ns = old->mtime_ns };
	const struct link base = entry->link;
	struct new_folder *result = &level->result;
	const int r = new_folder_copy_losers(result);

	if (r < 0)
		return r;
	entry->stamps.changed = pass->stamping->stamp;
	entry->stamps.edited = true;
	return build_stamped_folder(
	    pass->stamping->build, &base, (struct folder_edit *)(void *)result->edits.data,
	    result->edits.len / sizeof(struct folder_edit), &attr, &result->stamps, &entry->link);
}

/* Follows the paths of @lost from the index @next on. */
static int salvage_folder(struct pass *pass, struct lost_entry *lost, size_t next)
{
	const size_t n_kept = pass->salvage->n_kept, path_len = pass->path.len;
	const size_t above = pass->depth > 0 ? lost->path.n + 1 : 0;
	struct level *level = calloc(1, sizeof(*level) + n_kept * sizeof(struct earlier));
	int r;

	if (!level)
		return -ENOMEM;
	r = open_level(pass, lost, level);
	pass->depth++;
	while (r == 0 && next < lost->n_paths) {
		struct lost_entry child = { .earlier = level->earlier,
					    .losers = &level->result.losers,
					    .paths = lost->paths + next };

		child.n_paths = take_name(child.paths, lost->n_paths - next, &child.name);
		child.path = (struct entry_name){ child.name.p - above, above + child.name.n };
		next += child.n_paths;
		/* The list of holes limits the work, and the kept versions repeat most blocks. */
		build_begin_pass(pass->stamping->build);
		r = salvage_child(pass, level, &child);
	}
	if (r == 0 && level->result.edits.len > 0)
		r = write_folder(pass, level, &lost->entry);
	pass->depth--;
	pass->path.len = path_len;
	for (size_t i = 0; i < n_kept; i++)
		stamped_close(&level->earlier[i].parent);
	stamped_close(&level->folder);
	new_folder_deinit(&level->result);
	free(level);
	return r == -ENOTDIR ? 0 : r; /* The links of content other than UnixFS have names too. */
}

/* Gives @lost->entry the stamp of the edit as entry_stamps.changed if anything is copied. */
static int salvage_entry(struct pass *pass, struct lost_entry *lost)
{
	size_t own = 0;
	int r = 0;

	if ((is_repository(lost->name) && !lost->entry.stamps.edited) ||
	    pass->depth >= OVERLAY_DEPTH_MAX)
		own = lost->n_paths;
	while (own < lost->n_paths && !*lost->paths[own])
		own++;
	if (own < lost->n_paths)
		r = salvage_folder(pass, lost, own);
	return r == 0 && own > 0 ? salvage_hole(pass, lost) : r;
}

/* ---- a version ---- */

/* Orders paths so that those below a folder follow that folder directly. */
static int compare_paths(const void *a, const void *b)
{
	const char *x = *(const char *const *)a, *y = *(const char *const *)b;

	while (*x && *x == *y) {
		x++;
		y++;
	}
	if (*x && *y && (*x == '/' || *y == '/'))
		return *x == '/' ? -1 : 1;
	return (unsigned char)*x - (unsigned char)*y;
}

static int salvage_paths(struct pass *pass)
{
	const struct salvage *salvage = pass->salvage;
	struct lost_entry top = { { salvage->head.name, strlen(salvage->head.name) },
				  pass->root.entry,
				  calloc(salvage->n_kept, sizeof(struct earlier)),
				  &pass->root.losers,
				  .path = { "", 0 } };
	struct buf paths = BUF_INIT(0);
	int r = top.earlier ? 0 : -ENOMEM;

	buf_each_text (path, &salvage->paths)
		if (r == 0)
			r = buf_append(&paths, (const void *)&path, sizeof(char *));
	for (size_t i = 0; r == 0 && i < salvage->n_kept; i++) {
		top.earlier[i].name = top.name;
		top.earlier[i].is_known = true;
		top.earlier[i].entry.stamps = salvage->kept[i].root;
		r = build_link(pass->stamping->build, &salvage->kept[i].cid, 0,
			       &top.earlier[i].entry.link);
	}
	top.paths = (const char **)(void *)paths.data;
	top.n_paths = paths.len / sizeof(char *);
	if (r == 0 && top.n_paths > 0) {
		qsort(paths.data, top.n_paths, sizeof(char *), compare_paths);
		r = salvage_entry(pass, &top);
	}
	pass->root.entry = top.entry;
	buf_deinit(&paths);
	free(top.earlier);
	return r;
}

int salvage_version(const struct stamping *stamping, const struct salvage *salvage,
		    const struct salvage_io *io, struct buf *ret)
{
	struct pass pass = { stamping, salvage, io };
	struct version_vector *vector = &pass.root.vector;
	int r = new_root_init(&pass.root, stamping->build, salvage_base(salvage), 1);

	if (r == 0 && !salvage->lacks_root)
		r = salvage_paths(&pass);
	if (strcmp(vector->name, salvage->head.name) != 0) {
		strcpy(vector->name, salvage->head.name);
		vector->named = stamping->stamp;
	}
	if (r == 0 &&
	    (salvage->lacks_root || stamp_equal(pass.root.entry.stamps.changed, stamping->stamp))) {
		version_vector_forget(vector, stamping->stamp.actor,
				      VERSION_VECTOR_EDIT_ACTORS_MAX);
		r = new_root_finish(stamping, io->own, &pass.root, ret);
	}
	new_root_deinit(&pass.root);
	buf_deinit(&pass.path);
	return r;
}
