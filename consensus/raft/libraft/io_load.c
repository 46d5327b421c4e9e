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
void io_loaded_clear(struct core_io *x, bool all)
{
	void **v = (void **)(void *)x->loaded.data;

	for (size_t i = 0; all && i < x->loaded.len / sizeof(*v); i++)
		raft_free(v[i]);
	buf_deinit(&x->loaded);
}

struct loading {
	struct core_io *x;
	struct raft_entry *v;
	size_t n, max;
};

static int load_entry(void *arg, uint64_t index, const struct disk_entry *entry)
{
	struct loading *l = arg;
	void *data;

	if (l->n == l->max)
		return -EBADMSG;
	data = raft_malloc(entry->len + 1); /* may be empty */
	if (!data || buf_append(&l->x->loaded, &data, sizeof(data)) < 0) {
		raft_free(data);
		return -ENOMEM;
	}
	memcpy(data, entry->data, entry->len);
	l->v[l->n++] = (struct raft_entry){ .term = entry->term,
					    .type = entry->type,
					    .buf = { .base = data, .len = entry->len } };
	return 0;
}

static int load_entries(struct core_io *x, struct raft_entry **ret, size_t *ret_n, struct err *e)
{
	struct disk *d = x->opt.disk;
	struct loading l = { .x = x, .max = disk_last(d) + 1 - disk_first(d) };
	int r = 0;

	if (l.max > 0) {
		l.v = raft_calloc(l.max, sizeof(*l.v));
		if (!l.v)
			return err_set(e, -ENOMEM, "out of memory while loading the log");
		r = disk_each(d, load_entry, &l, e);
	}
	if (r < 0) {
		raft_free(l.v);
		io_loaded_clear(x, true);
		return r;
	}
	*ret = l.v;
	*ret_n = l.n;
	return 0;
}

/* ---- the snapshot ---- */

static int load_snapshot(struct core_io *x, struct raft_snapshot **ret, struct err *e)
{
	const struct disk_snapshot *newest = disk_snapshot(x->opt.disk);
	struct disk_snapshot *s = NULL, without_data;
	void *data;
	int r;

	*ret = NULL;
	if (!newest)
		return 0;
	x->snapshot_bytes = newest->len;
	if (newest->index <= x->opt.applied) {
		without_data = *newest;
		without_data.len = 0;
		data = raft_malloc(1);
		r = data ? io_snapshot_make(&without_data, data, ret) : -ENOMEM;
	} else {
		r = disk_snapshot_read(x->opt.disk, &s, &data, e);
		if (r < 0)
			return r;
		r = io_snapshot_make(s, data, ret);
		free(s);
	}
	if (r == -ENOMEM)
		return err_set(e, r, "out of memory while loading the snapshot");
	if (r < 0)
		return err_set(e, r, "invalid configuration in the snapshot");
	return 0;
}

/* ---- load ---- */

/* libraft relies on these conditions without checking them. */
static int check(const struct disk *d, const struct raft_snapshot *s, const struct raft_entry *v,
		 size_t n, struct err *e)
{
	uint64_t index = s ? s->index : 0;

	if (disk_first(d) > index + 1 || disk_last(d) < index)
		return err_set(e, -EBADMSG, "entries between the snapshot and the log are missing");
	if (!s && n > 0 && v[0].type != RAFT_CHANGE)
		return err_set(e, -EBADMSG, "the log does not begin with a configuration");
	return 0;
}

int io_load(struct raft_io *io, raft_term *term, raft_id *voted_for,
	    struct raft_snapshot **snapshot, raft_index *start_index, struct raft_entry *entries[],
	    size_t *n_entries)
{
	struct core_io *x = io->impl;
	const struct disk *d = x->opt.disk;
	struct err e = { 0 };
	int r;

	io_loaded_clear(x, true);
	r = load_snapshot(x, snapshot, &e);
	if (r < 0)
		goto out_error;
	r = load_entries(x, entries, n_entries, &e);
	if (r < 0)
		goto out_free;
	r = check(d, *snapshot, *entries, *n_entries, &e);
	if (r < 0) {
		io_loaded_clear(x, true);
		raft_free(*entries);
		goto out_free;
	}
	*term = x->term = disk_term(d);
	*voted_for = disk_vote(d);
	*start_index = disk_first(d);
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
