#include "content/open_moves.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/blocks.h"
#include "content/heads.h"
#include "content/internal.h"
#include "content/leases.h"
#include "content/names.h"
#include "content/overlay/stamped.h"
#include "content/readdir.h"
#include "content/tree.h"
#include "types/unixfs_write.h"

/* A search looks into at most this many new and changed entries, the highest ones first. */
#define VISITS_MAX 1000

/* A folder that differs in the two versions. */
struct step {
	struct cid old, new; /* @old is undefined if the folder is new */
	size_t path_at;      /* the offset of its path in move_search.paths */
};

/* A path is relative to the top-level name, and has a slash before each name. A search continues
 * where it was when it had to wait for a block. */
struct move_search {
	char top[NAME_MAX + 1]; /* the present top-level name */
	struct cid root;        /* its present version */
	struct buf paths;       /* terminated paths; the first one is the old path of the file */
	struct buf steps;       /* struct step */
	size_t next_step;
	struct folder_listing listing; /* of @next_step */
	bool is_listed;
	size_t next_entry, n_visits;
	bool has_failed;
	/* The number of places with the file, and the path and the content of the last one. */
	unsigned n_found;
	size_t found_at;
	struct cid found;
};

/* ---- comparing files ---- */

static int read_bare_block(struct content_task *task, const struct cid *cid, enum block_reach reach,
			   struct buf *ret)
{
	struct buf bytes = BUF_INIT(0);
	struct unixfs block;
	int r = block_get(task, cid, reach, &block);

	if (r != 0)
		return r;
	r = block_copy(task->content, cid, &bytes)
		? unixfs_write_attr(cid, bytes.data, bytes.len, &(struct unixfs){ .mode = 0 }, ret)
		: -ENOMEM;
	buf_deinit(&bytes);
	return r;
}

int open_moves_compare(struct content_task *task, const struct cid *old, const struct cid *new,
		       bool *ret)
{
	struct buf before = BUF_INIT(0), after = BUF_INIT(0);
	int r = read_bare_block(task, old, BLOCK_SOON, &before);

	*ret = false;
	if (r == 0)
		r = read_bare_block(task, new, BLOCK_ANYWHERE, &after);
	else if (r < 0 && r != -EINTR && r != -ESHUTDOWN && r != -ENOMEM)
		r = 0;
	if (r == 0 && before.len > 0)
		*ret = before.len == after.len && memcmp(before.data, after.data, after.len) == 0;
	buf_deinit(&before);
	buf_deinit(&after);
	return r;
}

static bool has_time_and_mode(const struct unixfs *block, const struct attr *wanted)
{
	struct attr attr;

	overlay_attr_of_block(block, 0, &attr);
	return !attr.untimed && attr.mtime_ns == wanted->mtime_ns && attr.mode == wanted->mode;
}

/* Sets *@ret to whether @cid has the bytes of @node, and with @needs_attr its time and mode too. */
static int match_file(struct content_task *task, const struct node *node, const struct cid *cid,
		      bool needs_attr, bool *ret)
{
	struct unixfs block;
	struct cid old;
	int r;

	*ret = node_has_cid(node, cid);
	if (*ret || !cid_defined(cid))
		return 0;
	r = block_get(task, cid, BLOCK_ANYWHERE, &block);
	if (r != 0 || block.type != UNIXFS_FILE || block.opaque || block.size != node->attr.size ||
	    (needs_attr && !has_time_and_mode(&block, &node->attr)))
		return r;
	node_cid(node, &old);
	return open_moves_compare(task, &old, cid, ret);
}

/* ---- paths ---- */

static const char *path_at(const struct move_search *search, size_t offset)
{
	return (const char *)search->paths.data + offset;
}

/* Copies the first name of a @path that is not empty, and returns the rest. */
static const char *split_path(const char *path, char ret[NAME_MAX + 1])
{
	const size_t n = strcspn(path + 1, "/");

	memcpy(ret, path + 1, n);
	ret[n] = '\0';
	return path + 1 + n;
}

/* Appends the path of @node to @out, and copies its top-level name. Removed folders count too. */
static int read_path(const struct nodes *nodes, const struct node *node, struct buf *out,
		     char ret_top[NAME_MAX + 1])
{
	char path[PATH_MAX] = "", *start = path + sizeof(path) - 1;

	for (; node && node->parent != OVERLAY_ROOT; node = node_find(nodes, node->parent)) {
		const size_t n = strlen(node->name);

		if (n >= (size_t)(start - path))
			return -ESTALE;
		start -= n + 1;
		*start = '/';
		memcpy(start + 1, node->name, n);
	}
	if (!node || node->role != NODE_PLAIN)
		return -ESTALE;
	strcpy(ret_top, node->name);
	return buf_append(out, start, strlen(start) + 1);
}

/* Adds the path of the folder @step, followed by @rest, which is not in @search->paths. */
static int add_path(struct move_search *search, const struct step *step, const char *rest,
		    size_t *ret_at)
{
	const size_t n = strlen(path_at(search, step->path_at)), n_rest = strlen(rest) + 1;
	int r = buf_reserve(&search->paths, n + n_rest);

	*ret_at = search->paths.len;
	if (r == 0)
		r = buf_append(&search->paths, path_at(search, step->path_at), n);
	return r < 0 ? r : buf_append(&search->paths, rest, n_rest);
}

/* Looks up @path in a stored @folder. @ret is undefined if there is no such entry. */
static int find_path(struct content_task *task, const struct cid *folder, const char *path,
		     struct cid *ret)
{
	cid_copy(ret, folder);
	while (*path && cid_defined(ret)) {
		const struct cid parent = *ret;
		char name[NAME_MAX + 1];
		uint64_t size;
		int r;

		path = split_path(path, name);
		r = readdir_find(task, &parent, NULL, name, ret, &size);
		if (r == -ENOENT || r == -ENOTDIR)
			ret->len = 0;
		else if (r != 0)
			return r;
	}
	return 0;
}

/* ---- the search ---- */

/* Counts the entry at @path below @step if that is the file @node, and then sets *@ret_ends. The
 * old path of the file needs only the same bytes, and any entry there sets *@ret_ends. */
static int try_path(struct content_task *task, struct move_search *search, const struct node *node,
		    const struct step *step, const char *path, bool is_old_path, bool *ret_ends)
{
	bool is_file = false;
	struct cid cid;
	int r = find_path(task, &step->new, path, &cid);

	if (r == 0)
		r = match_file(task, node, &cid, !is_old_path, &is_file);
	*ret_ends = r == 0 && (is_old_path ? cid_defined(&cid) : is_file);
	if (r != 0 || !is_file)
		return r;
	search->n_found++;
	cid_copy(&search->found, &cid);
	return add_path(search, step, path, &search->found_at);
}

/* Tries the old path of the file in the root, and its ends in a new folder, which may be one of the
 * file's folders. So the size of a renamed folder does not matter. Sets *@ret_ends if nothing else
 * below @step can be the file. */
static int try_old_path(struct content_task *task, struct move_search *search,
			const struct node *node, const struct step *step, bool *ret_ends)
{
	char path[PATH_MAX];
	int r = 0;

	*ret_ends = false;
	strcpy(path, path_at(search, 0));
	if (search->next_step == 0)
		return try_path(task, search, node, step, path, true, ret_ends);
	if (cid_defined(&step->old))
		return 0;
	for (const char *end = path; r == 0 && !*ret_ends && end && *end;
	     end = strchr(end + 1, '/'))
		r = try_path(task, search, node, step, end, false, ret_ends);
	return r;
}

/* Counts @entry if it has become the file, or adds a step if it is a folder that differs. */
static int visit_entry(struct content_task *task, struct move_search *search,
		       const struct node *node, const struct step *step,
		       const struct listing_entry *entry)
{
	char path[NAME_MAX + 2] = "/";
	struct unixfs block;
	struct step child;
	bool is_file, was_file;
	int r;

	memcpy(path + 1, listing_name(&search->listing, entry), entry->name_len);
	if (cid_from_bytes(search->listing.bytes.data + entry->at, entry->cid_len, &child.new,
			   NULL) < 0)
		return 0;
	r = find_path(task, &step->old, path, &child.old);
	if (r != 0 || cid_equal(&child.old, &child.new) ||
	    (!cid_defined(&child.old) && strstr(path, CONFLICT_TAG)))
		return r;
	r = block_get(task, &child.new, BLOCK_ANYWHERE, &block);
	if (r != 0)
		return r;
	if (block.type == UNIXFS_FOLDER || block.type == UNIXFS_SHARD) {
		r = add_path(search, step, path, &child.path_at);
		if (r == 0)
			r = buf_append(&search->steps, &child, sizeof(child));
	} else if (block.size == node->attr.size) {
		r = match_file(task, node, &child.old, false, &was_file);
		if (r == 0 && !was_file)
			r = try_path(task, search, node, step, path, false, &is_file);
	}
	search->n_visits += r == 0;
	return r;
}

static int take_step(struct content_task *task, struct move_search *search, const struct node *node)
{
	const struct step step = ((struct step *)(void *)search->steps.data)[search->next_step];
	const struct listing_entry *entries;
	bool ends;
	int r;

	if (!search->is_listed) {
		r = try_old_path(task, search, node, &step, &ends);
		if (r != 0 || ends || search->n_visits >= VISITS_MAX)
			return r;
		r = readdir_list(task, &search->listing,
				 &(struct place){ .kind = PLACE_BASE, .cid = step.new }, "");
		if (r != 0)
			return r == -ENOTDIR ? 0 : r;
		search->is_listed = true;
	}
	entries = (const void *)search->listing.entries.data;
	while (search->next_entry < listing_count(&search->listing.entries) &&
	       search->n_visits < VISITS_MAX) {
		r = visit_entry(task, search, node, &step, &entries[search->next_entry]);
		if (r != 0)
			return r;
		search->next_entry++;
	}
	return 0;
}

static int run_search(struct content_task *task, struct move_search *search,
		      const struct node *node)
{
	while (search->next_step < search->steps.len / sizeof(struct step) && search->n_found < 2) {
		const int r = take_step(task, search, node);

		search->has_failed = r < 0;
		if (r != 0)
			return r;
		listing_deinit(&search->listing);
		search->is_listed = false;
		search->next_entry = 0;
		search->next_step++;
	}
	return search->n_found == 1 ? 0 : -ESTALE;
}

static void drop_search(struct open_move *move)
{
	if (!move->search)
		return;
	buf_deinit(&move->search->paths);
	buf_deinit(&move->search->steps);
	listing_deinit(&move->search->listing);
	free(move->search);
	move->search = NULL;
}

/* Finds the present version of the top-level folder @top, which had the file at @path in @version.
 * Updates @top if the folder was renamed, unless the old path of the file still has an entry. */
static int find_top(struct content_task *task, const struct cid *version, const char *path,
		    char top[NAME_MAX + 1], struct named_pin *ret)
{
	struct cid entry = { .len = 0 };
	int r = name_find(task->content, NULL, top, ret);

	if (r == 0)
		r = find_path(task, &ret->cid, path, &entry);
	if ((r != 0 && r != -ENOENT) || cid_defined(&entry))
		return r;
	r = heads_follow_rename(task->content, version, top);
	return r < 0 ? r : name_find(task->content, NULL, top, ret);
}

/* Gives @move a search in the present version of the top-level folder of @node, unless it has
 * that. */
static int begin_search(struct content_task *task, struct open_move *move, const struct node *node)
{
	struct step root = { .old = move->version };
	struct buf paths = BUF_INIT(0);
	char top[NAME_MAX + 1];
	struct named_pin shown;
	int r = read_path(&task->content->overlay.nodes, node, &paths, top);

	if (r == 0)
		r = find_top(task, &move->version, (const char *)paths.data, top, &shown);
	if (r != 0 || (move->search && cid_equal(&move->search->root, &shown.cid) &&
		       strcmp(move->search->top, top) == 0))
		goto out;
	drop_search(move);
	root.new = shown.cid;
	root.path_at = paths.len - 1; /* the empty end of the first path */
	move->search = calloc(1, sizeof(*move->search));
	r = move->search ? buf_append(&move->search->steps, &root, sizeof(root)) : -ENOMEM;
	if (r < 0) {
		drop_search(move);
		goto out;
	}
	strcpy(move->search->top, top);
	move->search->root = shown.cid;
	move->search->paths = paths;
	return 0;
out:
	buf_deinit(&paths);
	return r == -ENOENT ? -ESTALE : r;
}

/* ---- moving the node ---- */

static void release_nodes(struct nodes *nodes, struct buf *numbers)
{
	for (size_t i = 0; i < numbers->len / sizeof(uint64_t); i++) {
		struct node *node = node_find(nodes, ((uint64_t *)(void *)numbers->data)[i]);

		if (node)
			node_release(nodes, node, 1);
	}
	buf_deinit(numbers);
}

/* Looks up the place that @search has found. Appends the numbers of the nodes on its path to
 * @numbers, each with a reference, and sets @ret to the last one. */
static int look_up_found(struct overlay *overlay, const struct move_search *search,
			 struct buf *numbers, struct node **ret)
{
	const char *path = path_at(search, search->found_at);
	uint64_t folder = OVERLAY_ROOT;
	char name[NAME_MAX + 1];

	strcpy(name, search->top);
	for (;; path = split_path(path, name)) {
		int r = buf_reserve(numbers, sizeof(folder));

		if (r == 0)
			r = overlay_lookup(overlay, folder, name, ret);
		if (r != 0)
			return r == -ENOENT || r == -ENOTDIR ? -ESTALE : r;
		folder = (*ret)->number;
		r = buf_append(numbers, &folder, sizeof(folder));
		if (r < 0 || !*path)
			return r;
	}
}

/* Makes each open file of @node reference the @n @folders, in place of its earlier ones. */
static int hold_folders(struct content *content, const struct node *node, const uint64_t *folders,
			size_t n)
{
	struct nodes *nodes = &content->overlay.nodes;

	list_each_entry (struct content_open, open, &content->open, link) {
		struct buf held = BUF_INIT(0);

		if (open->file.node != node)
			continue;
		if (buf_append(&held, folders, n * sizeof(*folders)) < 0)
			return -ENOMEM;
		for (size_t i = 0; i < n; i++)
			node_hold(nodes, node_find(nodes, folders[i]));
		release_nodes(nodes, &open->move.folders);
		open->move.folders = held;
	}
	return 0;
}

/* Puts @node in the place of @twin. The kernel may have leases for the names of both. */
static int replace_twin(struct content *content, struct node *node, const struct node *twin,
			const struct cid *cid)
{
	struct nodes *nodes = &content->overlay.nodes;
	char *name = strdup(twin->name);

	if (!name || node_set_cid(node, cid) < 0) {
		free(name);
		return -ENOMEM;
	}
	leases_note_bypass(content, node->parent, node->name);
	leases_note_bypass(content, twin->parent, twin->name);
	if (!twin->attr.provisional)
		node->attr = twin->attr;
	node->blocks = twin->blocks;
	node->is_local = true;
	overlay_keep_origins(&content->overlay, node);
	node_hold(nodes, node);
	node_move(nodes, node, twin->parent, name);
	node_release(nodes, node, 1);
	return 0;
}

static int move_node(struct content *content, struct node *node, const struct move_search *search)
{
	struct overlay *overlay = &content->overlay;
	struct buf numbers = BUF_INIT(0);
	struct node *twin;
	int r = look_up_found(overlay, search, &numbers, &twin);

	if (r != 0 || twin == node)
		goto out;
	if (twin->writers > 0 || inode_exists(overlay->log.map, twin->number) ||
	    !node_has_cid(twin, &search->found)) {
		r = -ESTALE;
		goto out;
	}
	r = hold_folders(content, node, (const void *)numbers.data,
			 numbers.len / sizeof(uint64_t) - 1);
	if (r == 0)
		r = replace_twin(content, node, twin, &search->found);
out:
	release_nodes(&overlay->nodes, &numbers);
	return r;
}

/* ---- open files ---- */

void open_moves_note(struct content *content, struct content_open *open)
{
	const struct node *top = node_top(&content->overlay.nodes, open->file.node);
	struct name_state state;

	if (!top)
		return;
	drop_search(&open->move);
	if (!inode_exists(content->overlay.log.map, top->number) ||
	    !name_state_find(content->overlay.log.map, top->name, &state))
		node_cid(top, &open->move.version);
	else
		cid_copy(&open->move.version,
			 cid_defined(&state.version) ? &state.version : &state.base);
}

/* Ends the searches for @node, which was changed or removed. Otherwise a later version could make a
 * copy look like the only new place of the file. */
static void stop_following(struct content *content, const struct node *node)
{
	list_each_entry (struct content_open, open, &content->open, link) {
		if (open->file.node != node)
			continue;
		drop_search(&open->move);
		open->move.version.len = 0;
	}
}

int open_moves_follow(struct content_task *task, struct content_open *open, bool retries)
{
	struct content *content = task->content;
	struct open_move *move = &open->move;
	struct node *node = open->file.node;
	int r;

	if (node->cid_len == 0 || node->attr.provisional || !cid_defined(&move->version) ||
	    inode_exists(content->overlay.log.map, node->number))
		return -ESTALE;
	r = begin_search(task, move, node);
	if (r != 0)
		return r;
	if (move->search->has_failed && !retries)
		return -ESTALE;
	r = run_search(task, move->search, node);
	if (r == -ESTALE)
		stop_following(content, node);
	if (r == 0)
		r = move_node(content, node, move->search);
	if (r != 0)
		return r;
	list_each_entry (struct content_open, other, &content->open, link)
		if (other->file.node == node)
			open_moves_note(content, other);
	return 0;
}

void open_moves_end(struct content *content, struct open_move *move)
{
	drop_search(move);
	release_nodes(&content->overlay.nodes, &move->folders);
}
