#include "archive/view/view.h"

#include <assert.h>
#include <stdlib.h>
#include <unistd.h>

#include "archive/disk/io.h"
#include "archive/disk/place.h"
#include "archive/disk/snapshot.h"
#include "archive/view/content.h"
#include "archive/view/names.h"
#include "archive/view/snapshots.h"
#include "types/unixfs_names.h"
#include "util/clock.h"
#include "util/container.h"

#define LISTINGS_KEPT 8
#define FOLDER_MODE (S_IFDIR | 0755)
/* A dump has the names of all pins, so only the owner may read it. */
#define OWN_FILE_MODE (S_IFREG | 0600)

struct kept_listing {
	struct archive_view_node folder;
	struct view_listing listing;
	uint64_t used; /* when it was last used, by archive_view.n_uses; 0 if the place is free */
	bool is_at_end;
};

struct archive_view {
	struct view_source source;
	struct view_snapshots snapshots;
	struct view_names names;
	struct view_content content;
	struct kept_listing listings[LISTINGS_KEPT];
	uint64_t n_uses;
	int64_t opened_ns; /* 0 until the view is open */
	bool hides_paths;
};

static const struct {
	const char *name;
	enum archive_view_kind kind;
	mode_t type;
} snapshot_entries[] = {
	{ "by-cid", ARCHIVE_VIEW_BY_CID, S_IFDIR },
	{ "files", ARCHIVE_VIEW_FILES, S_IFDIR },
	{ ARCHIVE_INFO_NAME, ARCHIVE_VIEW_INFO, S_IFREG },
	{ ARCHIVE_DUMP_NAME, ARCHIVE_VIEW_DUMP, S_IFREG },
};

/* ---- the life of a view ---- */

int archive_view_new(const struct archive_view_options *opt, struct archive_view **ret,
		     struct err *e)
{
	/* The view reads like a check: no Kubo hashes the blocks afterwards. */
	const struct archive_job_options job_options = { .command = ARCHIVE_CHECK,
							 .line = opt->path,
							 .mount_point = opt->mount_point,
							 .spool_folder = opt->spool_folder };
	struct archive_view *view = calloc(1, sizeof(*view));
	int r;

	if (!view)
		return view_fail(e, -ENOMEM);
	r = archive_job_new(&job_options, &view->source.folder.job, e);
	if (r < 0) {
		free(view);
		return r == -ENOMEM ? view_fail(e, r) : r;
	}
	view->snapshots.source = &view->source;
	view_names_init(&view->names, &view->source);
	view_content_init(&view->content, &view->source);
	view->hides_paths = opt->hides_paths;
	*ret = view;
	return 0;
}

static int find_archive(struct archive_folder *folder, struct err *e)
{
	struct archive_job *job = folder->job;
	const char *path = folder->path.s, *file = folder->chosen;
	int r = archive_place_find(job, &folder->path, folder->chosen, &folder->selection, e);

	if (r < 0)
		return r;
	r = ON_DISK(job, path_find(path, ARCHIVE_PACKS_FOLDER));
	if (r < 0)
		return archive_io_fail(e, r, "read", path);
	if (file[0] && r > 0)
		return err_set(
		    e, -EINVAL,
		    "%.100s is only one file of an archive; name its folder %.250s, whose "
		    "view shows all snapshots",
		    file, path);
	if (file[0])
		return err_set(e, -EINVAL,
			       "%.250s is a file; name the folder of an archive, which has packs/",
			       path_in(path, file).s);
	if (r == 0)
		return err_set(
		    e, -ENOENT,
		    "%.250s is no archive, since it lacks packs/; check the path, and that "
		    "its disk is mounted",
		    path);
	r = ON_DISK_ERRNO(job, access(path_in(path, ARCHIVE_PACKS_FOLDER "/.").s, R_OK));
	return r < 0 ? archive_io_fail(e, r, "read", path_in(path, ARCHIVE_PACKS_FOLDER).s) : 0;
}

int archive_view_open(struct archive_view *view, struct err *e)
{
	const int r = find_archive(&view->source.folder, view->hides_paths ? NULL : e);

	if (r == 0)
		view->opened_ns = clock_now_ns();
	else if (view->hides_paths && r == -EINVAL)
		err_set(
		    e, r,
		    "the path of the archive is no folder outside of the mount; choose another");
	else if (view->hides_paths && r == -ENOENT)
		err_set(e, r, "the archive is not there; check that its disk is mounted");
	else if (view->hides_paths)
		view_fail(e, r);
	return r;
}

void archive_view_free(struct archive_view *view)
{
	if (!view)
		return;
	for (size_t i = 0; i < LISTINGS_KEPT; i++)
		view_listing_deinit(&view->listings[i].listing);
	view_content_deinit(&view->content);
	view_names_deinit(&view->names);
	view_snapshots_deinit(&view->snapshots);
	view_source_deinit(&view->source);
	archive_job_unref(view->source.folder.job);
	free(view);
}

void archive_view_rest(struct archive_view *view)
{
	view_source_rest(&view->source);
}

void archive_view_cancel(struct archive_view *view)
{
	struct err reason = { 0 };

	view_fail(&reason, -ECANCELED);
	archive_job_cancel(view->source.folder.job, &reason);
}

bool archive_view_abandon(struct archive_view *view)
{
	return archive_job_abandon(view->source.folder.job);
}

/* ---- nodes ---- */

size_t archive_view_node_size(const struct archive_view_node *node)
{
	static_assert(offsetof(struct archive_view_node, cid.bytes) ==
			  sizeof(node->kind) + sizeof(node->snapshot) + sizeof(node->time_ns) +
			      sizeof(node->cid.len),
		      "a node has no padding");

	return offsetof(struct archive_view_node, cid.bytes) + node->cid.len;
}

static bool is_same(const struct archive_view_node *a, const struct archive_view_node *b)
{
	return a->cid.len == b->cid.len && memcmp(a, b, archive_view_node_size(a)) == 0;
}

static struct view_dump *dump_of(const struct archive_view *view,
				 const struct archive_view_node *node)
{
	return &view_snapshots_at(&view->snapshots, node->snapshot)->dump;
}

static int enter_snapshot(struct archive_view *view, struct archive_view_node *node,
			  const char *name, struct err *e)
{
	const struct view_snapshot *snapshot;
	const int r = view_snapshots_find(&view->snapshots, name, &snapshot, e);

	if (r < 0)
		return r;
	node->kind = ARCHIVE_VIEW_SNAPSHOT;
	node->snapshot = snapshot->number;
	node->time_ns = clock_ns_of(snapshot->time, 0);
	return 0;
}

static int enter_fixed(struct archive_view *view, struct archive_view_node *node, const char *name)
{
	const struct view_snapshot *snapshot = view_snapshots_at(&view->snapshots, node->snapshot);

	for (size_t i = 0; i < ARRAY_LEN(snapshot_entries); i++) {
		if (strcmp(snapshot_entries[i].name, name) != 0)
			continue;
		node->kind = snapshot_entries[i].kind;
		if (node->kind == ARCHIVE_VIEW_INFO)
			cid_copy(&node->cid, &snapshot->info_file);
		if (node->kind == ARCHIVE_VIEW_DUMP)
			cid_copy(&node->cid, &snapshot->dump.root);
		return 0;
	}
	return -ENOENT;
}

static int enter_pin(struct archive_view *view, struct archive_view_node *node, const char *name,
		     struct err *e)
{
	struct view_pin pin;
	const int r = node->kind == ARCHIVE_VIEW_FILES
			  ? view_names_find_file(&view->names, dump_of(view, node), name, &pin, e)
			  : view_names_find_cid(&view->names, dump_of(view, node), name, &pin, e);

	if (r < 0)
		return r;
	node->kind = ARCHIVE_VIEW_CONTENT;
	node->time_ns = clock_ns_of(pin.time, 0);
	cid_copy(&node->cid, &pin.cid);
	return 0;
}

/* Moves @node to its entry @name. */
static int enter(struct archive_view *view, struct archive_view_node *node, const char *name,
		 struct err *e)
{
	struct cid folder;

	switch (node->kind) {
	case ARCHIVE_VIEW_ROOT:
		return enter_snapshot(view, node, name, e);
	case ARCHIVE_VIEW_SNAPSHOT:
		return enter_fixed(view, node, name);
	case ARCHIVE_VIEW_FILES:
	case ARCHIVE_VIEW_BY_CID:
		return enter_pin(view, node, name, e);
	default:
		cid_copy(&folder, &node->cid);
		return view_content_lookup(&view->content, &folder, name, &node->cid, e);
	}
}

static int refuse_long_name(struct err *e)
{
	return err_set(e, -ENAMETOOLONG, "a name has more than %d bytes; take it from a listing",
		       NAME_MAX);
}

int archive_view_lookup(struct archive_view *view, const struct archive_view_node *folder,
			const char *name, struct archive_view_node *ret, struct err *e)
{
	struct archive_view_node node = *folder;
	int r;

	assert(view->opened_ns != 0);
	if (strlen(name) > NAME_MAX)
		return refuse_long_name(e);
	/* UnixFS allows any name, but such an entry has a short form. */
	r = unixfs_name_fits(name, strlen(name)) ? enter(view, &node, name, e) : -ENOENT;
	if (r == -ENOENT)
		return err_set(
		    e, r, "the backup has no '%s' there; list the folder, or try another snapshot",
		    name);
	if (r == 0)
		*ret = node;
	return r;
}

int archive_view_find(struct archive_view *view, const char *path, struct archive_view_node *ret,
		      struct err *e)
{
	struct archive_view_node node = { .kind = ARCHIVE_VIEW_ROOT };

	for (path += strspn(path, "/"); *path; path += strspn(path, "/")) {
		const size_t n = strcspn(path, "/");
		char name[NAME_MAX + 1];
		int r;

		if (n > NAME_MAX)
			return refuse_long_name(e);
		*(char *)mempcpy(name, path, n) = '\0';
		r = archive_view_lookup(view, &node, name, &node, e);
		if (r < 0)
			return r;
		path += n;
	}
	*ret = node;
	return 0;
}

int archive_view_stat(struct archive_view *view, const struct archive_view_node *node,
		      struct archive_view_stat *ret, struct err *e)
{
	const int64_t time_ns = node->kind == ARCHIVE_VIEW_ROOT ? view->opened_ns : node->time_ns;
	int r;

	if (!cid_defined(&node->cid)) {
		*ret = (struct archive_view_stat){ .mode = FOLDER_MODE, .mtime_ns = time_ns };
		return 0;
	}
	r = view_content_stat(&view->content, &node->cid, time_ns, ret, e);
	if (r < 0 || node->kind == ARCHIVE_VIEW_CONTENT)
		return r;
	if (!S_ISREG(ret->mode))
		return err_set(
		    e, -EIO,
		    "a folder or a link has the place of a file of the snapshot, so pinfs "
		    "has not written it; try another snapshot");
	ret->mode = OWN_FILE_MODE;
	return 0;
}

int archive_view_read(struct archive_view *view, const struct archive_view_node *file,
		      uint64_t offset, void *out, size_t n, struct err *e)
{
	if (!cid_defined(&file->cid))
		return err_set(e, -EISDIR, "a folder has no bytes to read; name a file");
	return view_content_read(&view->content, &file->cid, offset, out, n, e);
}

int archive_view_readlink(struct archive_view *view, const struct archive_view_node *link,
			  char out[PATH_MAX], struct err *e)
{
	if (!cid_defined(&link->cid))
		return err_set(e, -EINVAL, "a folder has no target; name a link");
	return view_content_readlink(&view->content, &link->cid, out, e);
}

/* ---- listings ---- */

static int fill(struct archive_view *view, const struct archive_view_node *folder,
		struct view_listing *listing, struct err *e)
{
	int r = 0;

	switch (folder->kind) {
	case ARCHIVE_VIEW_ROOT:
		return view_snapshots_list(&view->snapshots, listing, e);
	case ARCHIVE_VIEW_SNAPSHOT:
		for (size_t i = 0; r == 0 && i < ARRAY_LEN(snapshot_entries); i++) {
			const struct view_entry entry = { snapshot_entries[i].name,
							  snapshot_entries[i].type };

			r = view_listing_add(listing, &entry, e);
		}
		return r;
	case ARCHIVE_VIEW_FILES:
		return view_names_list_files(&view->names, dump_of(view, folder), listing, e);
	case ARCHIVE_VIEW_BY_CID:
		return view_names_list_cids(&view->names, dump_of(view, folder), listing, e);
	default:
		return view_content_list(&view->content, &folder->cid, listing, e);
	}
}

/* find(1) reads a large folder in batches, and lists its subfolders between them. So a listing that
 * has reached its end is evicted before any other. */
static bool is_evicted_before(const struct kept_listing *a, const struct kept_listing *b)
{
	if (a->used == 0 || b->used == 0 || a->is_at_end == b->is_at_end)
		return a->used < b->used;
	return a->is_at_end;
}

/* Returns the place with the listing of @folder, or else the place to use for it. */
static struct kept_listing *find_place(struct archive_view *view,
				       const struct archive_view_node *folder)
{
	struct kept_listing *place = &view->listings[0];

	for (size_t i = 0; i < LISTINGS_KEPT; i++) {
		struct kept_listing *kept = &view->listings[i];

		if (kept->used != 0 && is_same(&kept->folder, folder))
			return kept;
		if (is_evicted_before(kept, place))
			place = kept;
	}
	place->used = 0;
	return place;
}

int archive_view_list(struct archive_view *view, const struct archive_view_node *folder,
		      uint64_t offset, archive_view_entry_fn fn, void *arg, struct err *e)
{
	struct kept_listing *kept = find_place(view, folder);
	struct view_listing *listing = &kept->listing;
	const bool may_change = folder->kind == ARCHIVE_VIEW_ROOT || listing->damage.code != 0;
	int r;

	assert(view->opened_ns != 0);
	if (kept->used == 0 || (offset == 0 && may_change)) {
		kept->used = 0;
		view_listing_deinit(listing);
		view_listing_init(listing, view->source.folder.job->spool_folder.s);
		r = fill(view, folder, listing, e);
		if (r < 0)
			return r;
		kept->folder = *folder;
	}
	kept->used = ++view->n_uses;
	kept->is_at_end = false;
	for (; offset < listing->n; offset++) {
		struct view_entry entry = view_listing_at(listing, (size_t)offset);
		struct cid cid;

		/* With the types, find(1) needs no attributes, and so reads no content. */
		if (entry.cid_len > 0 && cid_from_bytes(entry.cid, entry.cid_len, &cid, NULL) == 0)
			entry.type = view_source_type(&view->source, &cid);
		r = fn(arg, entry.name, entry.type);
		if (r != 0)
			return r;
	}
	kept->is_at_end = true;
	return listing->damage.code != 0 ? err_copy(e, -EIO, &listing->damage) : 0;
}
