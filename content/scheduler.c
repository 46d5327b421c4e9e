#include "content/scheduler.h"

#include "content/block_cache.h"
#include "content/content.h"
#include "content/durable.h"
#include "content/internal.h"
#include "content/task.h"
#include "content/threads.h"
#include "util/clock.h"
#include "util/container.h"

/* Performs one run of the task, and ends the task unless it waits. The caller holds the lock. */
static void run_task(struct content_task *task)
{
	struct content *content = task->content;
	int r;

	list_del(&task->link);
	task->this_run = (struct task_run){ 0 };
	content->used_ms = task->began_ms;
	content->running = task;
	content_enter(content, &task->error);
	r = task->run(task);
	content->running = NULL;
	content->overlay.error = NULL;
	durable_note_batches(content);
	if (r == CONTENT_WAIT) {
		blocks_prioritize(task);
		return;
	}
	list_del(&task->link); /* A read-ahead request may have put the task on a wait list. */
	task_free_progress(task);
	task->end(task);
}

void tasks_resume(struct content *content, struct list *waiters)
{
	struct list now;

	list_init(&now);
	list_move_all(waiters, &now);
	while (!list_empty(&now))
		run_task(container_of(now.next, struct content_task, link));
	blocks_evict(content, content->blocks.max_bytes);
}

void task_resume_and_end_thread(struct content_task *task)
{
	struct content *content = task->content;
	struct list one;

	pthread_mutex_lock(&content->lock);
	list_init(&one);
	list_add(&one, &task->link);
	tasks_resume(content, &one);
	thread_end(content);
}

/* Runs a queued task on the content thread. */
static void on_post(struct mbox_msg *message)
{
	struct content_task *task = container_of(message, struct content_task, msg);
	struct content *content = task->content;

	pthread_mutex_lock(&content->lock);
	if (task->closes && task->changes)
		atomic_fetch_sub(&content->closing, 1);
	run_task(task);
	pthread_mutex_unlock(&content->lock);
}

/* Runs the task on the calling thread, which saves a thread switch. Returns false if the task must
 * be queued instead. */
static bool run_at_once(struct content_task *task)
{
	struct content *content = task->content;
	bool runs;

	if ((task->changes && !task->changes_at_once) || atomic_load(&content->closing) > 0 ||
	    pthread_mutex_trylock(&content->lock) != 0)
		return false;
	runs = content->log.is_loaded;
	if (runs)
		run_task(task);
	pthread_mutex_unlock(&content->lock);
	return runs;
}

void content_post(struct content *content, struct content_task *task)
{
	task->content = content;
	task->msg.fn = on_post;
	task->began_ms = clock_mono_ms();
	list_init(&task->link);
	if (run_at_once(task))
		return;
	if (task->closes && task->changes)
		atomic_fetch_add(&content->closing, 1);
	mbox_post(&content->mbox, &task->msg);
}
