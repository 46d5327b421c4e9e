/*
 * fsync: by a program that writes a file, until it is on this disk; otherwise, until the cluster
 * has the name or, while files there are open for writing, until all changes are on this disk.
 *
 * The disk may need longer than a stop may last. So threads of their own wait for it, and are left
 * behind then: no program was told that this data is safe, and the next start finds the changes.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "content/internal.h"
#include "util/clock.h"

#define LOG_AREA "files"
#include "util/log.h"

#define STOP_MS 3000 /* for the disk */
#define TICK_MS 50

int thread_start(struct content *c, uv_thread_cb run, void *arg)
{
	uv_thread_t thread;
	int r = uv_thread_create(&thread, run, arg); /* some C libraries give a small stack */

	if (r == 0) {
		pthread_detach(thread);
		c->threads++;
	}
	return r;
}

void thread_end(struct content *c)
{
	c->threads--;
	uv_cond_broadcast(&c->changed);
	pthread_mutex_unlock(&c->lock);
}

bool threads_stop(struct content *c)
{
	const int64_t until = clock_mono_ms() + STOP_MS;

	pthread_mutex_lock(&c->lock);
	uv_cond_broadcast(&c->changed);
	while (c->threads > 0 && (c->threads > c->syncing || clock_mono_ms() < until))
		uv_cond_timedwait(&c->changed, &c->lock, TICK_MS * NS_PER_MS);
	c->left = c->threads > 0;
	pthread_mutex_unlock(&c->lock);
	if (c->left)
		log_warn(
		    "the disk is still writing changes of files/: the process ends when it has "
		    "finished, and the next start stores them in the cluster");
	return !c->left;
}

int disk_sync(struct content *c, int fd)
{
	int r;

	pthread_mutex_lock(&c->lock);
	c->syncing++;
	pthread_mutex_unlock(&c->lock);
	r = fd < 0 ? local_sync(&c->local) : fsync(fd) < 0 ? -errno : 0;
	pthread_mutex_lock(&c->lock);
	c->syncing--;
	while (c->left) /* until the process ends */
		uv_cond_wait(&c->changed, &c->lock);
	pthread_mutex_unlock(&c->lock);
	return r;
}

static void aside_run(void *arg)
{
	struct content_task *t = arg;
	struct content *c = t->content;
	int r = t->aside(t);
	struct list one;

	pthread_mutex_lock(&c->lock);
	t->synced = true;
	t->sync_status = r;
	list_init(&one);
	list_add(&one, &t->link);
	tasks_continue(c, &one);
	thread_end(c);
}

int wait_for_thread(struct content_task *t, int (*work)(struct content_task *t))
{
	int r = task_may_wait(t);

	t->aside = work;
	if (r == 0)
		r = thread_start(t->content, aside_run, t);
	return r < 0 ? r : CONTENT_WAIT;
}

static int sync_aside(struct content_task *t)
{
	int r = disk_sync(t->content, t->sync_fd);

	if (t->sync_fd >= 0)
		close(t->sync_fd);
	return r;
}

int wait_for_disk(struct content_task *t, int fd)
{
	int r;

	if (t->synced)
		return t->sync_status;
	t->sync_fd = fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, 0);
	if (fd >= 0 && t->sync_fd < 0)
		return -errno;
	r = wait_for_thread(t, sync_aside);
	if (r < 0 && fd >= 0)
		close(t->sync_fd);
	return r;
}

int content_fsync(struct content_task *t)
{
	struct node *n;

	if (t->synced) /* perhaps the file was closed since */
		return t->sync_status;
	n = node_find(t->content, t->open->node);
	if (n)
		n->synced = true;
	if (!t->open->writes) /* sync(1) */
		return content_store(t);
	if (n && n->local && n->fd >= 0)
		return wait_for_disk(t, n->fd);
	/* Its mode, time or name. */
	return change_of(t->content, n) ? wait_for_disk(t, -1) : 0;
}

/* Waits until the cluster has what is in the local copy, or sets @disk. */
static int wait_for(struct content_task *t, struct change *x, bool *disk)
{
	if (x->tried_ms >= t->began_ms && x->status < 0) {
		t->error = x->error;
		return x->status;
	}
	if (publish_is_written(t->content, x)) {
		*disk = true; /* databases do this while they have files open */
		return 0;
	}
	return publish_is_safe(x) ? 0 : publish_wait(t, x);
}

/* Whether the program itself has a file in the root open for writing: it is a database, and not
 * sync(1). */
static bool writes_in_root(const struct content_task *t)
{
	char path[64];

	list_each_entry (const struct content_open, o, &t->content->open, link) {
		const struct node *n = o->writes ? node_find(t->content, o->node) : NULL;

		snprintf(path, sizeof(path), "/proc/%d/task/%d", (int)t->thread, (int)o->thread);
		if (n && n->parent == CONTENT_ROOT && access(path, F_OK) == 0)
			return true;
	}
	return false;
}

int content_store(struct content_task *t)
{
	struct content *c = t->content;
	const struct change *own = change_of(c, node_find(c, t->node));
	bool disk = t->node == CONTENT_ROOT && writes_in_root(t);
	int r = 0, one;

	if (disk)
		return wait_for_disk(t, -1);
	list_each_entry (struct change, x, &c->changes.all, link) {
		one = t->node == CONTENT_ROOT || x == own ? wait_for(t, x, &disk) : 0;
		if (one < 0) /* others may wait until it is stored */
			return one;
		r |= one;
	}
	return r == 0 && disk ? wait_for_disk(t, -1) : r;
}
