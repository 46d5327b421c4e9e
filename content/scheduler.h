/*
 * Runs tasks (task.h). A new task enters through content_post (content.h), and a waiting one
 * through tasks_resume.
 *
 * Threads: the tasks run on the calling thread, which holds content.lock.
 */
#pragma once

struct content;
struct list;

/* Runs each task of the wait list @waiters once, and then evicts excess blocks from the cache. A
 * task that has to wait again returns to a wait list. Do not call this function from a task. */
void tasks_resume(struct content *content, struct list *waiters);
