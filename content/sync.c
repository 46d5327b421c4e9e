/*
 * Tasks that wait for versions. fsync waits only for the disk of this peer. sync(1) and readers of
 * NAME~stored wait for the cluster, and do so in open, because the kernel locks the file or folder
 * during fsync. Writers wait for a version if the disk or the memory is full.
 */
#include <errno.h>
#include <string.h>

#include "content/internal.h"
#include "util/clock.h"

/* Writers wait so long for members to copy a version, and a second more for each MiB of the log. */
#define COPY_MS 60000

/* ---- the cluster ---- */

int sync_await_name(struct content_task *t, struct change *change)
{
	struct content *c = t->content;
	int r;

	if (!t->progress.cluster_seq)
		t->progress.cluster_seq = redo_next(&c->overlay.log);
	r = change_await(&c->overlay, change, t->progress.cluster_seq, t->began_ms);
	if (r != OVERLAY_WAIT)
		return r;
	r = task_may_wait(t);
	if (r < 0)
		return r;
	publish_wake(c);
	return task_wait(t, &c->syncs);
}

struct unfinished_search {
	struct content_task *task;
	const struct change *change; /* NULL: any */
};

static int refuse_unfinished(void *arg, const struct change *change, const struct inode *draft)
{
	const struct unfinished_search *search = arg;

	if (search->change && search->change != change)
		return 0;
	return unstored_explain_draft(search->task->content, draft, &search->task->error);
}

/* Waits until the cluster has the changes of a top-level name, or with NULL of all.
 * @spares_written: not for a name in which a file is open for writing. */
static int await_stored(struct content_task *t, const char *name, bool spares_written)
{
	struct overlay *o = &t->content->overlay;
	struct unfinished_search search = { t, name ? change_find(o, name) : NULL };
	bool waits = false;

	if (name && !search.change)
		return 0;
	list_each_entry (struct change, change, &o->changes.all, link) {
		int r = 0;

		if ((!name || change == search.change) &&
		    !(spares_written && change_is_written(o, change)))
			r = sync_await_name(t, change);
		if (r < 0)
			return r;
		waits |= r == CONTENT_WAIT;
	}
	return waits ? CONTENT_WAIT : overlay_each_unfinished(o, refuse_unfinished, &search);
}

/* Finds the top-level name of the task's node; NULL stands for all. False: it has no changes. */
static bool find_changed_name(const struct content_task *t, const char **ret)
{
	const struct overlay *o = &t->content->overlay;
	const struct node *top = node_top(&o->nodes, node_find(&o->nodes, t->node));

	*ret = top ? top->name : NULL;
	return top ? change_find(o, top->name) != NULL
		   : t->node == CONTENT_ROOT && o->changes.n > 0;
}

static bool caller_is(struct content_task *t, const char *program)
{
	struct change_caller caller;

	task_caller(t, &caller);
	return strcmp(caller.program, program) == 0;
}

int sync_await_in_open(struct content_task *t, struct err *ret)
{
	const char *name;
	int r =
	    find_changed_name(t, &name) && caller_is(t, "sync") ? await_stored(t, name, false) : 0;

	if (r == CONTENT_WAIT || r == -EINTR)
		return r;
	*ret = r < 0 ? t->error : (struct err){ 0 };
	ret->code = r;
	return 0;
}

int sync_read_stored(struct content_task *t, const struct node *node, struct buf *ret)
{
	char name[NAME_MAX + 1];
	struct named_pin pin;
	int r;

	name_of_stored(node->name, name);
	r = await_stored(t, *name ? name : NULL, false);
	if (r == 0)
		r = durable_sync_task(t);
	if (r == 0 && *name && name_present(t->content, name, &pin) == 0)
		r = buf_printf(ret, "%s\n", cid_text(&pin.cid).s);
	return r;
}

/* A program in another container has no name here, and may be sync(1). It may also be a database,
 * which has files open for writing. */
static int await_for_unknown_caller(struct content_task *t)
{
	const struct node *node = node_find(&t->content->overlay.nodes, t->node);
	const char *name;

	if ((node && node->parent != CONTENT_ROOT) || !find_changed_name(t, &name) ||
	    !caller_is(t, ""))
		return 0;
	return await_stored(t, name, true);
}

int content_fsync(struct content_task *t, struct content_open *open)
{
	int r = 0;

	if (t->progress.disk_seq) /* the task has already begun to wait for the disk */
		return durable_sync_task(t);
	if (open->unstored.code < 0) {
		t->error = open->unstored;
		return t->error.code;
	}
	if (open->file.node && overlay_file_writes(&open->file))
		r = overlay_fsync(&t->content->overlay, &open->file);
	else
		r = await_for_unknown_caller(t);
	return r != 0 ? r : durable_sync_task(t);
}

/* ---- room ---- */

static bool is_stalled(const struct overlay *o, const struct change *change)
{
	return change->pinned && !change->busy &&
	       o->now_ms > change->pinned_ms + COPY_MS + (int64_t)(o->log.live_data >> 20) * 1000;
}

int sync_await_room(struct content_task *t, int result)
{
	struct content *c = t->content;
	struct overlay *o = &c->overlay;
	const struct err full = t->error;
	const char *obstacle = NULL;
	bool has_hope = c->log.runs && c->log.cleaned != o->log.seq;
	struct err failure;

	if (result != -ENOSPC && result != -EDQUOT)
		return result;
	if (overlay_expose_drafts(o, true) == OVERLAY_WAIT)
		return CONTENT_WAIT;
	list_each_entry (struct change, change, &o->changes.all, link) {
		const int r = change_await(o, change, redo_next(&o->log), t->began_ms);

		if (r < 0) {
			failure = t->error;
			obstacle = failure.msg;
		} else if (r == OVERLAY_WAIT && is_stalled(o, change)) {
			obstacle = "no peer has copied the last version";
		} else {
			has_hope |= r == OVERLAY_WAIT;
		}
	}
	has_hope |= c->cluster.ask_room(c->cluster.arg, 3 * o->log.segment_bytes, NULL) == -EAGAIN;
	if (has_hope && task_may_wait(t) == 0) {
		publish_wake(c);
		durable_clean_soon(c);
		return task_wait(t, &c->syncs);
	}
	if (has_hope)
		return t->error.code;
	if (!obstacle)
		return err_set(&t->error, result, "%s: free some space there", full.msg);
	return err_set(&t->error, result, "%.200s, and no version can be stored: %.260s", full.msg,
		       obstacle);
}

uint64_t sync_disk_floor(void *content)
{
	const struct content *c = content;

	return c->cluster.disk_floor(c->cluster.arg);
}

/* If Kubo is on the disk of the log, it needs as much room again for the changes. So they are
 * stored before the log has taken a third of the room, also those of drafts. */
static int store_early(struct content_task *t)
{
	struct content *c = t->content;
	struct overlay *o = &c->overlay;

	if (o->log.live_data <= o->log.free_bytes / 2 || o->log.live_data <= o->log.segment_bytes ||
	    sync_disk_floor(c) == 0)
		return 0;
	if (overlay_expose_drafts(o, true) == OVERLAY_WAIT)
		return CONTENT_WAIT;
	list_each_entry (struct change, change, &o->changes.all, link) {
		if (change->status < 0 || is_stalled(o, change) || task_may_wait(t) < 0 ||
		    !(change->busy || change->has_version ||
		      change->bytes > o->log.segment_bytes) ||
		    change_await(o, change, redo_next(&o->log), t->began_ms) != OVERLAY_WAIT)
			continue;
		publish_wake(c);
		return task_wait(t, &c->syncs);
	}
	return 0;
}

int sync_pace_writer(struct content_task *t)
{
	struct overlay *o = &t->content->overlay;

	if (store_early(t) == CONTENT_WAIT)
		return CONTENT_WAIT;
	if (!redo_is_tight(&o->log))
		return 0;
	list_each_entry (const struct change, change, &o->changes.all, link)
		if (change->status == 0 && (change->busy || change->has_version) &&
		    !is_stalled(o, change) && task_may_wait(t) == 0)
			return task_wait(t, &t->content->syncs);
	return 0;
}
