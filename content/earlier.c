#include "content/earlier.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "content/internal.h"
#include "content/names.h"
#include "content/scheduler.h"
#include "content/sync.h"
#include "content/task.h"
#include "content/threads.h"
#include "types/name.h"
#include "util/clock.h"

/* How long a folder NAME~versions outlives its last version, so that rm can remove the folder. */
#define EMPTY_MS 10000

bool earlier_is_folder(struct content *content, const char *name)
{
	const struct node *node = node_named(&content->overlay.nodes, CONTENT_ROOT, name);

	return (node && node->role == NODE_VERSIONS && clock_mono_ms() < node->stays_until_ms) ||
	       name_has_versions(content, name);
}

bool earlier_is_removed(struct content_task *task, uint64_t folder)
{
	const struct node *node = node_find(&task->content->overlay.nodes, folder);

	return node && node->role == NODE_VERSIONS && task->caller.is_rm &&
	       task->caller.is_rm(task);
}

int earlier_refuse(struct content_task *task)
{
	return err_set(&task->error, -EROFS,
		       "earlier versions do not change: use cp -a to bring back a file or a "
		       "subfolder, and mv for a whole version. To remove a whole version, use rm "
		       "-r, or remove the file of its pin in pins/");
}

int earlier_await_removal(struct content_task *task, const char *folder)
{
	char name[NAME_MAX + 1];
	struct overlay *overlay = &task->content->overlay;
	struct change *change = name_of_versions(folder, name) ? change_find(overlay, name) : NULL;
	const struct item *entry = change ? entry_find(overlay->log.map, OVERLAY_ROOT, name) : NULL;

	if (!entry || entry_of(entry).child || change->status < 0)
		return 0;
	return sync_await_name(task, change);
}

/* Waits until all changes that can refer to @version are safe. Changes take their unchanged files
 * from the version that they are based on, and other peers copy those files from it. */
static int await_changes(struct content_task *task, const char *name,
			 const struct named_pin *version)
{
	list_each_entry (struct change, change, &task->content->overlay.changes.all, link) {
		int r;

		if (change_is_safe(change) || change->safe_s > version->replaced ||
		    !(change->borrows || strcmp(change->name, name) == 0))
			continue;
		r = sync_await_name(task, change);
		if (r == 0)
			continue;
		if (r != change->status)
			return r;
		return err_set(&task->error, -EBUSY,
			       "the changes in files/%s can need this version, and are not stored "
			       "yet: see status/files, and repeat the command when they are",
			       change->name);
	}
	return 0;
}

struct awaited_name {
	struct content_task *task;
	const char *name;
};

static int await_changes_of_each(void *arg, const char *time, const struct named_pin *version)
{
	const struct awaited_name *awaited = arg;

	return await_changes(awaited->task, awaited->name, version);
}

int earlier_await_all(struct content_task *task, const char *name)
{
	char folder[NAME_MAX + sizeof(NAME_VERSIONS)];

	snprintf(folder, sizeof(folder), "%s" NAME_VERSIONS, name);
	return name_versions(task->content, folder, await_changes_of_each,
			     &(struct awaited_name){ task, name });
}

/* The removal of one earlier version, or of all records of a name. Its task owns it. */
struct unpin {
	struct cid cid; /* undefined: all records of the name */
	char folder[NAME_FOLDER_MAX + 1];
	bool ends_records;
	struct change_caller caller;
	int result;
};

/* Has the cluster make the removal, and then resumes the task. It has its own thread because the
 * cluster can be slow. */
static void run_unpin_thread(void *arg)
{
	struct content_task *task = arg;
	const struct content_cluster *cluster = &task->content->cluster;
	struct unpin *unpin = task->progress.unpin;
	const struct cid *cid = cid_defined(&unpin->cid) ? &unpin->cid : NULL;

	if (cid)
		unpin->result = cluster->unpin(cluster->arg, cid, &unpin->caller, &task->error);
	if (unpin->result == 0 && unpin->ends_records)
		unpin->result =
		    cluster->end_records(cluster->arg, unpin->folder, cid, &task->error);
	task_resume_and_end_thread(task);
}

/* Starts the thread that removes the version @cid from the folder @versions, or all its records for
 * NULL. Only a program in the mount ends records, since a client can be on another machine. Returns
 * CONTENT_WAIT or -errno. */
static int start_unpin(struct content_task *task, const struct node *versions,
		       const struct cid *cid)
{
	char shown[NAME_MAX + 1];
	struct unpin *unpin;
	int r = task_may_wait(task);

	if (r < 0)
		return r;
	unpin = calloc(1, sizeof(*unpin));
	if (!unpin)
		return -ENOMEM;
	task->progress.unpin = unpin;
	if (cid)
		cid_copy(&unpin->cid, cid);
	name_of_versions(versions->name, shown);
	name_folder_of_shown(shown, unpin->folder);
	unpin->ends_records = !task->caller.client;
	task_identify_caller(task, &unpin->caller);
	r = thread_start(task->content, run_unpin_thread, task);
	return r < 0 ? r : CONTENT_WAIT;
}

/* Checks that the version may be removed, and starts its removal. Returns CONTENT_WAIT or -errno.
 */
static int begin_unpin(struct content_task *task, const struct node *folder, bool is_rmdir)
{
	struct named_pin version;
	char name[NAME_MAX + 1];
	int r = name_find(task->content, folder->name, task->name, &version);

	if (r < 0)
		return r;
	if (is_rmdir && !earlier_is_removed(task, folder->number))
		return earlier_refuse(task);
	name_of_versions(folder->name, name);
	r = await_changes(task, name, &version);
	return r != 0 ? r : start_unpin(task, folder, &version.cid);
}

int earlier_remove(struct content_task *task, struct node *folder, bool is_rmdir)
{
	const struct unpin *unpin = task->progress.unpin;
	struct node *version;
	int r;

	folder->stays_until_ms = clock_mono_ms() + EMPTY_MS;
	r = unpin ? unpin->result : begin_unpin(task, folder, is_rmdir);
	version =
	    r == 0 ? node_named(&task->content->overlay.nodes, folder->number, task->name) : NULL;
	if (version)
		node_remove(&task->content->overlay.nodes, version);
	return r;
}

int earlier_remove_folder(struct content_task *task, struct node *folder)
{
	const struct unpin *unpin = task->progress.unpin;

	if (!unpin)
		return name_has_versions(task->content, folder->name)
			   ? -ENOTEMPTY
			   : start_unpin(task, folder, NULL);
	if (unpin->result == 0)
		node_remove(&task->content->overlay.nodes, folder);
	return unpin->result;
}
