#include "content/freeing.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "content/earlier.h"
#include "content/internal.h"
#include "content/operations.h"
#include "content/scheduler.h"
#include "content/sync.h"
#include "content/threads.h"
#include "types/cid_set.h"
#include "types/name.h"

void freeing_deinit(struct content *content)
{
	earlier_versions_deinit(&content->freeing.versions);
}

/* ---- the worker ---- */

/* Returns -EBUSY if content of the name stays although its earlier versions are gone. */
static int check_rest(struct content *content, uint64_t freed_bytes, struct err *e)
{
	const struct freeing *freeing = &content->freeing;
	const char *file = open_holds_find(content, freeing->name);

	if (freeing->unstored.code < 0)
		return err_set(e, -EBUSY,
			       "%llu bytes were freed, but the latest changes of this name are not "
			       "stored, so files that they remove still take space. Repeat the "
			       "command when they are stored: %.300s",
			       (unsigned long long)freed_bytes, freeing->unstored.msg);
	if (file)
		return err_set(e, -EBUSY,
			       "%llu bytes were freed, but a program still has the removed file "
			       "\"%s\" open: close that file, and repeat the command",
			       (unsigned long long)freed_bytes, file);
	return 0;
}

static void run_worker(void *arg)
{
	struct content *content = arg;
	const struct content_cluster *cluster = &content->cluster;
	struct freeing *freeing = &content->freeing;
	char folder[NAME_FOLDER_MAX + 1];
	uint64_t freed_bytes = 0;
	struct err error = { 0 };
	int r;

	name_folder_of_shown(freeing->name, folder);
	r = cluster->free_versions(cluster->arg, folder, &freeing->versions, &freeing->caller,
				   &freed_bytes, &error);
	content_lock(content, NULL);
	if (r == 0)
		r = check_rest(content, freed_bytes, &error);
	if (r == 0) {
		freeing->name[0] = '\0';
		earlier_versions_deinit(&freeing->versions);
	}
	if (freeing->order) {
		freeing->order->has_ended = true;
		freeing->order->freed_bytes = freed_bytes;
		freeing->order->result = error;
		freeing->order->result.code = r;
	}
	freeing->order = NULL;
	freeing->is_running = false;
	tasks_resume(content, &content->version_waiters);
	thread_end(content);
}

/* ---- the task ---- */

static int read_versions(struct content_task *task, const char *name, struct earlier_versions *ret)
{
	char folder[NAME_FOLDER_MAX + 1];
	struct store_txn *txn;
	int r = store_read(task->content->store, &txn);

	if (r == 0) {
		name_folder_of_shown(name, folder);
		r = earlier_versions_read(txn, folder, ret);
		store_read_end(txn);
	}
	return r < 0 ? err_sys(&task->error, r, "cannot read the earlier versions") : 0;
}

/* Returns 1 if this peer knows a present or an earlier state of @name, and otherwise 0 or -errno.
 */
static int is_known(struct content_task *task, const char *name)
{
	struct earlier_versions versions = { .n_pinned = 0 };
	int r;

	if (!*name || strlen(name) > NAME_FOLDER_MAX)
		return 0;
	if (change_find(&task->content->overlay, name) ||
	    strcmp(name, task->content->freeing.name) == 0)
		return 1;
	r = read_versions(task, name, &versions);
	if (r == 0)
		r = !versions.is_removed || earlier_versions_count(&versions) > 0;
	earlier_versions_deinit(&versions);
	return r;
}

static int choose_name(struct content_task *task, struct free_order *order)
{
	buf_each_text (name, order->names) {
		const int r = is_known(task, name);

		if (r < 0)
			return r;
		if (r == 1) {
			order->name = name;
			return 0;
		}
	}
	return err_set(&task->error, -ENOENT,
		       "this machine has no versions and no records of \"%.300s\": write a name "
		       "directly in files/, as ipfs/space lists it",
		       (const char *)order->names->data);
}

/* A failure to store does not end the task, because the earlier versions may be taking the room
 * that the changes need. */
static int store_changes(struct content_task *task, struct free_order *order)
{
	struct change *change = change_find(&task->content->overlay, order->name);
	const int r = change ? sync_await_name(task, change) : 0;

	order->unstored.code = 0;
	if (r >= 0 || task_may_wait(task) < 0)
		return r;
	if (task->error.code == r)
		order->unstored = task->error;
	else
		err_sys(&order->unstored, r, "storing has failed");
	return 0;
}

/* Adds the CIDs of a failed attempt to @versions, so that this one waits for their unpins too. */
static int add_unfinished(const struct freeing *freeing, struct earlier_versions *versions)
{
	const struct cid *unfinished = earlier_versions_cids(&freeing->versions);
	struct cid_set known;
	int r = 0;

	cid_set_init(&known);
	for (size_t i = 0; r >= 0 && i < earlier_versions_count(versions); i++)
		r = cid_set_add(&known, &earlier_versions_cids(versions)[i]);
	for (size_t i = 0; r >= 0 && i < earlier_versions_count(&freeing->versions); i++)
		if (!cid_set_has(&known, &unfinished[i]))
			r = buf_append(&versions->cids, &unfinished[i], sizeof(*unfinished));
	cid_set_deinit(&known);
	return r < 0 ? r : 0;
}

static int start_worker(struct content_task *task, struct free_order *order)
{
	struct freeing *freeing = &task->content->freeing;
	struct earlier_versions versions = { .n_pinned = 0 };
	int r = read_versions(task, order->name, &versions);

	if (r == 0 && strcmp(order->name, freeing->name) == 0)
		r = add_unfinished(freeing, &versions);
	if (r == 0 && earlier_versions_count(&versions) == 0 && order->unstored.code == 0)
		r = err_set(&task->error, -ENOENT,
			    "this machine has no earlier versions and no records of \"%s\": first "
			    "remove the files that you no longer need",
			    order->name);
	if (r < 0) {
		earlier_versions_deinit(&versions);
		return r;
	}
	earlier_versions_deinit(&freeing->versions);
	freeing->versions = versions;
	snprintf(freeing->name, sizeof(freeing->name), "%s", order->name);
	freeing->caller = order->caller;
	freeing->unstored = order->unstored;
	r = thread_start(task->content, run_worker, task->content);
	if (r < 0)
		return r;
	freeing->is_running = true;
	freeing->order = order;
	return 0;
}

/* Returns 0 if the worker has started, and otherwise CONTENT_WAIT or -errno. */
static int begin(struct content_task *task, struct free_order *order)
{
	int r = task_may_change(task);

	if (r == 0 && !order->name)
		r = choose_name(task, order);
	if (r < 0)
		return r;
	reserve_note_need(task->content);
	r = store_changes(task, order);
	if (r != 0)
		return r;
	r = earlier_await_all(task, order->name);
	if (r != 0)
		return r;
	r = task_may_wait(task);
	if (r < 0)
		return r;
	if (task->content->freeing.is_running)
		return task_wait(task, &task->content->version_waiters);
	return start_worker(task, order);
}

int content_free_versions(struct content_task *task, struct free_order *order)
{
	struct freeing *freeing = &task->content->freeing;
	int r;

	if (order->has_ended) {
		task->error = order->result;
		return order->result.code;
	}
	r = freeing->order == order ? 0 : begin(task, order);
	if (r != 0)
		return r;
	r = task_may_wait(task);
	if (r == 0)
		return task_wait(task, &task->content->version_waiters);
	freeing->order = NULL;
	if (r == -EINTR)
		err_set(&task->error, r,
			"the program was interrupted, but the space is still being freed: see "
			"ipfs/gc.result");
	return r;
}
