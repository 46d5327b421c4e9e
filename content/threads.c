#include "content/threads.h"

#include "content/internal.h"
#include "util/clock.h"

#define LOG_AREA "files"
#include "util/log.h"

#define STOP_MS 3000 /* how long the shutdown waits for threads that are blocked on the disk */
#define TICK_MS 50

void content_enter(struct content *content, struct err *e)
{
	content->overlay.now_ns = clock_now_ns();
	content->overlay.now_ms = clock_mono_ms();
	content->overlay.is_paused =
	    content->cluster.is_paused && content->cluster.is_paused(content->cluster.arg);
	content->overlay.error = e;
}

void content_lock(struct content *content, struct err *e)
{
	pthread_mutex_lock(&content->lock);
	content_enter(content, e);
}

void content_wake(struct content *content)
{
	if (!content->woken)
		mbox_post(&content->mbox, &content->wake);
	content->woken = true;
}

int thread_start(struct content *content, uv_thread_cb run, void *arg)
{
	uv_thread_t thread;
	/* Use libuv, because the default stack of pthread_create is small in some C libraries. */
	const int r = uv_thread_create(&thread, run, arg);

	if (r == 0) {
		pthread_detach(thread);
		content->threads++;
	}
	return r;
}

void thread_end(struct content *content)
{
	content->threads--;
	uv_cond_broadcast(&content->changed);
	pthread_mutex_unlock(&content->lock);
}

bool threads_stop(struct content *content)
{
	const int64_t until = clock_mono_ms() + STOP_MS;

	pthread_mutex_lock(&content->lock);
	content->log.ends = true;
	uv_cond_broadcast(&content->early.wake);
	uv_sem_post(&content->leases.wake);
	uv_cond_broadcast(&content->blocks.wake_reader);
	uv_cond_broadcast(&content->changed);
	uv_cond_broadcast(&content->log.synced);
	uv_cond_signal(&content->log.wake);
	while (content->threads > 0 &&
	       (content->threads > content->log.waits || clock_mono_ms() < until))
		uv_cond_timedwait(&content->changed, &content->lock, TICK_MS * NS_PER_MS);
	content->threads_abandoned = content->threads > 0;
	pthread_mutex_unlock(&content->lock);
	if (content->threads_abandoned)
		log_warn(
		    "the disk is still writing changes of files/: the process ends when it has "
		    "finished, and the next start stores them in the cluster");
	return !content->threads_abandoned;
}
