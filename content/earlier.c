/*
 * Removing earlier versions: rm -r in NAME~versions.
 *
 * A version is removed as a whole, or not at all. rm would first remove each file, for which it
 * needs the blocks of all of them, and a version cannot be changed. But rm opens a folder only to
 * remove it. So it finds a version empty, and its rmdir unpins that. Other programs cannot be told
 * from one that removes a single file, and are refused.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/internal.h"
#include "util/clock.h"

#define EMPTY_MS 10000 /* for which a folder stays after its last version, until rm removes it */

bool earlier_is_folder(struct content *c, const char *name)
{
	const struct node *n = node_named(&c->overlay.nodes, CONTENT_ROOT, name);

	return (n && n->role == NODE_VERSIONS && clock_mono_ms() < n->stays_until_ms) ||
	       name_has_versions(c, name);
}

bool earlier_is_removed(struct content_task *t, uint64_t folder)
{
	const struct node *n = node_find(&t->content->overlay.nodes, folder);

	return n && n->role == NODE_VERSIONS && t->caller.is_rm && t->caller.is_rm(t);
}

int earlier_refuse(struct content_task *t)
{
	return err_set(&t->error, -EROFS,
		       "earlier versions do not change: use cp -a to bring back a file or a "
		       "subfolder, and mv for a whole version. To remove a whole version, use rm "
		       "-r, or remove the file of its pin in pins/");
}

int earlier_await_removal(struct content_task *t, const char *folder)
{
	char name[NAME_MAX + 1];
	struct overlay *o = &t->content->overlay;
	struct change *change = name_of_versions(folder, name) ? change_find(o, name) : NULL;
	const struct item *entry = change ? entry_find(o->log.map, OVERLAY_ROOT, name) : NULL;

	if (!entry || entry_of(entry).child || change->status < 0)
		return 0;
	return sync_await_name(t, change);
}

/* Changes take their unchanged files from the version that they were made to, and members copy them
 * from there. Waits until the changes that can refer to this version are safe. */
static int await_changes(struct content_task *t, const char *name, const struct named_pin *version)
{
	list_each_entry (struct change, x, &t->content->overlay.changes.all, link) {
		int r;

		if (change_is_safe(x) || x->safe_s > version->replaced ||
		    !(x->borrows || strcmp(x->name, name) == 0))
			continue;
		r = sync_await_name(t, x);
		if (r == 0)
			continue;
		if (r != x->status)
			return r;
		return err_set(&t->error, -EBUSY,
			       "the changes in files/%s can need this version, and are not stored "
			       "yet: see status/files, and repeat the command when they are",
			       x->name);
	}
	return 0;
}

/* The request that unpins an earlier version. Its task owns it. */
struct unpin {
	struct cid cid;
	struct change_caller caller;
	bool has_ended;
	int result;
};

/* The cluster can take long, so a thread of its own waits for it. Then the task runs again. */
static void unpin_aside(void *arg)
{
	struct content_task *t = arg;
	struct content *c = t->content;
	struct unpin *u = t->progress.unpin;
	const int r = c->cluster.unpin(c->cluster.arg, &u->cid, &u->caller, &t->error);
	struct list one;

	pthread_mutex_lock(&c->lock);
	u->has_ended = true;
	u->result = r;
	list_init(&one);
	list_add(&one, &t->link);
	tasks_continue(c, &one);
	thread_end(c);
}

static int begin_unpin(struct content_task *t, const struct node *folder, bool is_rmdir)
{
	struct named_pin version;
	char name[NAME_MAX + 1];
	struct unpin *u;
	int r = name_find(t->content, folder->name, t->name, &version);

	if (r < 0)
		return r;
	if (is_rmdir && !earlier_is_removed(t, folder->number))
		return earlier_refuse(t);
	if (!t->content->folder)
		return err_set(&t->error, -EROFS, "files/ is read-only here");
	name_of_versions(folder->name, name);
	r = await_changes(t, name, &version);
	if (r != 0)
		return r;
	u = calloc(1, sizeof(*u));
	if (!u)
		return -ENOMEM;
	t->progress.unpin = u;
	cid_copy(&u->cid, &version.cid);
	task_caller(t, &u->caller);
	r = task_may_wait(t);
	if (r < 0)
		return r;
	r = thread_start(t->content, unpin_aside, t);
	return r < 0 ? r : CONTENT_WAIT;
}

int earlier_remove(struct content_task *t, struct node *folder, bool is_rmdir)
{
	const struct unpin *u = t->progress.unpin;
	struct node *version;
	int r;

	folder->stays_until_ms = clock_mono_ms() + EMPTY_MS;
	r = u && u->has_ended ? u->result : begin_unpin(t, folder, is_rmdir);
	version = r == 0 ? node_named(&t->content->overlay.nodes, folder->number, t->name) : NULL;
	if (version)
		node_remove(&t->content->overlay.nodes, version);
	return r;
}

int earlier_remove_folder(struct content_task *t, struct node *folder)
{
	if (name_has_versions(t->content, folder->name))
		return -ENOTEMPTY;
	node_remove(&t->content->overlay.nodes, folder);
	return 0;
}
