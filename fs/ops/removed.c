#include "fs/ops/removed.h"

#include <errno.h>
#include <stdlib.h>

#include "cluster/context/options.h"
#include "cluster/safety/removal_log.h"
#include "fs/internal.h"
#include "fs/revision.h"
#include "util/clock.h"
#include "util/spool.h"

#define REUSE_MS 1000 /* A list also changes with the time, but stat and open can share one. */

struct removed_list {
	unsigned refs;
	uint64_t node;
	struct spool text;
	int64_t changed_ns; /* the last change of the pinset before the list was made */
	uint64_t position;  /* the position of the removal log at that time */
	int64_t made_ms;
};

/* @list may be NULL. */
static void unref(struct removed_list *list)
{
	if (!list || --list->refs > 0)
		return;
	spool_deinit(&list->text);
	free(list);
}

/* Drops the recent list with the index @first, and all older ones. */
static void drop_from(struct removed_lists *lists, size_t first)
{
	for (size_t i = first; i < REMOVED_LISTS_MAX; i++) {
		unref(lists->recent[i]);
		lists->recent[i] = NULL;
	}
}

void removed_lists_clear(struct removed_lists *lists)
{
	drop_from(lists, 0);
}

/* Takes over the reference to @list. It replaces a list with the same text, or else the oldest. */
static void add_recent(struct removed_lists *lists, struct removed_list *list)
{
	size_t i = 0;

	while (i < REMOVED_LISTS_MAX - 1 && lists->recent[i] &&
	       lists->recent[i]->node != list->node)
		i++;
	unref(lists->recent[i]);
	for (; i > 0; i--)
		lists->recent[i] = lists->recent[i - 1];
	lists->recent[0] = list;
}

/* Makes the present text of @file the first of the recent lists. */
static int make_present(struct call *call, uint64_t file)
{
	struct fs *fs = call->fs;
	struct removal_log *log = cluster_removal_log(fs->cluster);
	const uint64_t position = removal_log_position(log);
	const struct store_info *info = call_info(call);
	struct removed_list *list = fs->removed_lists.recent[0];
	struct err e = { 0 };
	int r;

	if (!info)
		return -EMFILE;
	if (list && node_file(list->node) == file && list->changed_ns == info->changed_ns &&
	    list->position == position && clock_mono_ms() - list->made_ms < REUSE_MS)
		return 0;
	list = malloc(sizeof(*list));
	if (!list)
		return -ENOMEM;
	*list = (struct removed_list){ .refs = 1,
				       .text.folder = cluster_options(fs->cluster)->data_folder,
				       .changed_ns = info->changed_ns,
				       .position = position };
	r = removal_log_list(log, call->txn, fixed_of(file) == FIXED_REMOVED_ALL, &list->text, &e);
	if (r < 0) {
		unref(list);
		return call_refuse(call, r, "%s", e.msg);
	}
	spool_seal(&list->text);
	list->node = revision_node(file, list->text.data, list->text.len);
	list->made_ms = clock_mono_ms();
	add_recent(&fs->removed_lists, list);
	return 0;
}

/* Returns the list that the revision @node shows, or NULL if it is gone. */
static struct removed_list *find_revision(struct fs *fs, uint64_t node)
{
	for (size_t i = 0; i < REMOVED_LISTS_MAX; i++)
		if (fs->removed_lists.recent[i] && fs->removed_lists.recent[i]->node == node)
			return fs->removed_lists.recent[i];
	list_each_entry (struct handle, handle, &fs->handles, link)
		if (handle->removed_list && handle->removed_list->node == node)
			return handle->removed_list;
	return NULL;
}

static int find_list(struct call *call, uint64_t ino, struct removed_list **ret)
{
	struct removed_list *list = node_is_revision(ino) ? find_revision(call->fs, ino) : NULL;

	if (!list) {
		const int r = make_present(call, node_file(ino));

		if (r < 0)
			return r;
		list = call->fs->removed_lists.recent[0];
	}
	if (node_is_revision(ino) && list->node != ino)
		return -ESTALE;
	*ret = list;
	return 0;
}

static int attr_removed(struct call *call, uint64_t ino, struct stat *st)
{
	struct removed_list *list;
	const int r = find_list(call, ino, &list);

	if (r < 0)
		return r;
	node_stat(call->fs, ino, fixed_files[fixed_of(ino)].class, list->text.len, list->changed_ns,
		  st);
	call->node = list->node;
	return 0;
}

static int open_removed(struct call *call, uint64_t ino, struct handle *handle)
{
	const int r = find_list(call, ino, &handle->removed_list);

	if (r == 0)
		handle->removed_list->refs++;
	return r;
}

static ssize_t read_removed(struct call *call, struct handle *handle, void *out, size_t n,
			    uint64_t off)
{
	return (ssize_t)spool_read(&handle->removed_list->text, out, n, off);
}

/* A list that has been read does not keep its space on the disk, and neither do the older ones. */
static void release_removed(struct handle *handle)
{
	struct removed_lists *lists = &handle->fs->removed_lists;

	for (size_t i = 0; handle->removed_list && i < REMOVED_LISTS_MAX; i++)
		if (lists->recent[i] == handle->removed_list &&
		    lists->recent[i]->text.len > SPOOL_HEAP)
			drop_from(lists, i);
	unref(handle->removed_list);
	handle->removed_list = NULL;
}

const struct node_ops ops_removed = {
	.lists_pins = true,
	.attr = attr_removed,
	.open = open_removed,
	.read = read_removed,
	.release = release_removed,
};
