/*
 * Runs tasks. A task is one request for files/, such as a lookup or a write (task.h). content_post
 * (content.h) submits a task for its first run. A task that cannot finish yet, for example because
 * a block is missing, puts itself on a wait list, and tasks_resume runs it again later.
 *
 * Threads: the tasks run on the calling thread, which holds content.lock.
 */
#pragma once

struct content;
struct content_task;
struct list;

/* Runs each task of the wait list @waiters once, and then evicts excess blocks from the cache. A
 * task that has to wait again returns to a wait list. Do not call this function from a task. */
void tasks_resume(struct content *content, struct list *waiters);

/* Runs @task again on the worker thread that has done its work, and then calls thread_end. The
 * task must be on no wait list. Unlike the other functions, this one takes content.lock itself. */
void task_resume_and_end_thread(struct content_task *task);
