/* Loads libraft's initial state. Runs before libraft starts, and blocks on the disk. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/raft/libraft/io_internal.h"
#include "consensus/raft/libraft/message.h"

/* ---- entries ---- */

/* Each entry's data is a separate block without a batch. libraft counts references to entries,
 * not to batches: a shared batch would be freed twice if two members are sent different parts of it
 * while the log is truncated. But libraft does not free entries without a batch if it fails to
 * start, so their blocks are remembered until it has started. */
void io_loaded_clear(struct core_io *backend, bool all)
{
	void **v = (void **)(void *)backend->loaded.data;

	for (size_t i = 0; all && i < backend->loaded.len / sizeof(*v); i++)
		raft_free(v[i]);
	buf_deinit(&backend->loaded);
}

struct loading {
	struct core_io *backend;
	struct raft_entry *entries;
	size_t n, max;
};

static int load_entry(void *arg, uint64_t index, const struct disk_entry *entry)
{
	struct loading *loading = arg;
	void *data;

	if (loading->n == loading->max)
		return -EBADMSG;
	data = raft_malloc(entry->len + 1); /* the entry may be empty */
	if (!data || buf_append(&loading->backend->loaded, &data, sizeof(data)) < 0) {
		raft_free(data);
		return -ENOMEM;
	}
	memcpy(data, entry->data, entry->len);
	loading->entries[loading->n++] = (struct raft_entry){
		.term = entry->term, .type = entry->type, .buf = { .base = data, .len = entry->len }
	};
	return 0;
}

static int load_entries(struct core_io *backend, struct raft_entry **ret, size_t *ret_n,
			struct err *e)
{
	struct disk *disk = backend->opt.disk;
	struct loading loading = { .backend = backend,
				   .max = disk_last(disk) + 1 - disk_first(disk) };
	int r = 0;

	if (loading.max > 0) {
		loading.entries = raft_calloc(loading.max, sizeof(*loading.entries));
		if (!loading.entries)
			return err_set(e, -ENOMEM, "out of memory while loading the log");
		r = disk_each(disk, load_entry, &loading, e);
	}
	if (r < 0) {
		raft_free(loading.entries);
		io_loaded_clear(backend, true);
		return r;
	}
	*ret = loading.entries;
	*ret_n = loading.n;
	return 0;
}

/* ---- the snapshot ---- */

static int load_snapshot(struct core_io *backend, struct raft_snapshot **ret, struct err *e)
{
	const struct disk_snapshot *newest = disk_snapshot(backend->opt.disk);
	struct disk_snapshot *stored = NULL, without_data;
	void *data;
	int r;

	*ret = NULL;
	if (!newest)
		return 0;
	backend->snapshot_bytes = newest->len;
	if (newest->index <= backend->opt.applied) {
		without_data = *newest;
		without_data.len = 0;
		data = raft_malloc(1);
		r = data ? io_snapshot_make(&without_data, data, ret) : -ENOMEM;
	} else {
		r = disk_snapshot_read(backend->opt.disk, &stored, &data, e);
		if (r < 0)
			return r;
		r = io_snapshot_make(stored, data, ret);
		free(stored);
	}
	if (r == -ENOMEM)
		return err_set(e, r, "out of memory while loading the snapshot");
	if (r < 0)
		return err_set(e, r, "invalid configuration in the snapshot");
	return 0;
}

/* ---- load ---- */

/* libraft relies on these conditions without checking them. */
static int check(const struct disk *disk, const struct raft_snapshot *snapshot,
		 const struct raft_entry *entries, size_t n, struct err *e)
{
	uint64_t index = snapshot ? snapshot->index : 0;

	if (disk_first(disk) > index + 1 || disk_last(disk) < index)
		return err_set(e, -EBADMSG, "entries between the snapshot and the log are missing");
	if (!snapshot && n > 0 && entries[0].type != RAFT_CHANGE)
		return err_set(e, -EBADMSG, "the log does not begin with a configuration");
	return 0;
}

int io_load(struct raft_io *io, raft_term *term, raft_id *voted_for,
	    struct raft_snapshot **snapshot, raft_index *start_index, struct raft_entry *entries[],
	    size_t *n_entries)
{
	struct core_io *backend = io->impl;
	const struct disk *disk = backend->opt.disk;
	struct err e = { 0 };
	int r;

	io_loaded_clear(backend, true);
	r = load_snapshot(backend, snapshot, &e);
	if (r < 0)
		goto out_error;
	r = load_entries(backend, entries, n_entries, &e);
	if (r < 0)
		goto out_free;
	r = check(disk, *snapshot, *entries, *n_entries, &e);
	if (r < 0) {
		io_loaded_clear(backend, true);
		raft_free(*entries);
		goto out_free;
	}
	*term = backend->term = disk_term(disk);
	*voted_for = disk_vote(disk);
	*start_index = disk_first(disk);
	return 0;
out_free:
	if (*snapshot) {
		raft_configuration_close(&(*snapshot)->configuration);
		raft_free((*snapshot)->bufs[0].base);
		raft_free((*snapshot)->bufs);
		raft_free(*snapshot);
	}
out_error:
	snprintf(io->errmsg, sizeof(io->errmsg), "%.*s", (int)sizeof(io->errmsg) - 1, e.msg);
	return io_code(r);
}
