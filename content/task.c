#include "content/task.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/internal.h"
#include "content/listing.h"
#include "content/threads.h"

int task_wait(struct content_task *task, struct list *waiters)
{
	list_del(&task->link);
	list_add_tail(waiters, &task->link);
	content_wake(task->content);
	return CONTENT_WAIT;
}

int task_yield(struct content_task *task)
{
	list_del(&task->link); /* A read-ahead request may have put the task on a wait list. */
	if (task->content->stopping)
		return task_may_wait(task);
	mbox_post(&task->content->mbox, &task->msg);
	return CONTENT_WAIT;
}

int task_may_wait(struct content_task *task)
{
	if (task->content->stopping)
		return err_set(&task->error, -ESHUTDOWN, "the peer is shutting down");
	if (task->interrupted)
		return err_set(&task->error, -EINTR, "the program was interrupted");
	return 0;
}

int task_may_change(struct content_task *task)
{
	const struct content_cluster *cluster = &task->content->cluster;

	if (!task->content->data_folder)
		return err_set(&task->error, -EROFS, "files/ is read-only here");
	return cluster->may_change(cluster->arg, &task->error);
}

int task_may_add(struct content_task *task)
{
	const struct content_cluster *cluster = &task->content->cluster;

	return cluster->may_add ? cluster->may_add(cluster->arg, &task->error) : 0;
}

bool task_accepts_failure(const struct content_task *task, int64_t failed_ms)
{
	return failed_ms && task->began_ms <= failed_ms + CONTENT_FAILED_MS;
}

void task_identify_caller(struct content_task *task, struct change_caller *ret)
{
	static const struct change_caller unknown;
	const struct change_caller *client = task->caller.client ? task->caller.client : &unknown;

	ret->uid = task->caller.uid;
	ret->pid = task->caller.client ? 0 : task->caller.thread;
	strcpy(ret->program, client->program);
	strcpy(ret->address, client->address);
	strcpy(ret->user, client->user);
	if (task->caller.get_program)
		task->caller.get_program(task, ret->program, sizeof(ret->program));
}

void partial_read_free(struct partial_read *reading)
{
	if (reading)
		buf_deinit(&reading->bytes);
	free(reading);
}

void task_free_progress(struct content_task *task)
{
	struct task_progress *progress = &task->progress;

	if (progress->listing)
		listing_deinit(progress->listing);
	free(progress->listing);
	progress->listing = NULL;
	partial_read_free(progress->reading);
	progress->reading = NULL;
	free(progress->unpin);
	progress->unpin = NULL;
	if (progress->past) {
		listing_deinit(&progress->past->listing);
		spool_deinit(&progress->past->dump);
	}
	free(progress->past);
	progress->past = NULL;
}
