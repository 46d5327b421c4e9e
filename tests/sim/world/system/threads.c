/* POSIX threads, locks and libuv's thread pool, made of fibers. */
#include <errno.h>
#include <pthread.h>
#include <uv.h>

#include "tests/sim/world/system/clocks.h"
#include "tests/sim/world/system/replace.h"
#include "tests/sim/world/system/scheduler.h"

/* These structures live in the memory of their POSIX counterparts, whose static initializers are
 * zeros. */
struct mutex {
	bool is_locked, has_waiters;
};

struct condition {
	clockid_t clock; /* the clock of its deadlines */
};

struct semaphore {
	unsigned value;
};

/* ---- threads ---- */

REPLACE("pthread_create", int replaced_create(struct fiber **ret, const pthread_attr_t *attributes,
					      void *(*run)(void *), void *arg))
{
	*ret = fiber_start(fiber_machine(), run, arg);
	return 0;
}

REPLACE("pthread_join", int replaced_join(struct fiber *fiber, void **ret))
{
	need(!ret);
	fiber_join(fiber, NEVER);
	return 0;
}

REPLACE("pthread_detach", int replaced_detach(struct fiber *fiber))
{
	return 0;
}

REPLACE("pthread_setname_np", int replaced_setname(pthread_t thread, const char *name))
{
	return 0;
}

REPLACE("sched_yield", int replaced_yield(void))
{
	fiber_sleep(0);
	return 0;
}

/* ---- mutexes ---- */

static int lock_until(struct mutex *mutex, int64_t deadline)
{
	while (mutex->is_locked) {
		mutex->has_waiters = true;
		if (!fiber_wait(mutex, deadline))
			return ETIMEDOUT;
	}
	mutex->is_locked = true;
	return 0;
}

REPLACE("pthread_mutex_init", int replaced_mutex_init(struct mutex *mutex, const void *attributes))
{
	*mutex = (struct mutex){ .is_locked = false };
	return 0;
}

REPLACE("pthread_mutex_destroy", int replaced_mutex_destroy(struct mutex *mutex))
{
	return mutex->is_locked ? EBUSY : 0;
}

REPLACE("pthread_mutex_lock", int replaced_lock(struct mutex *mutex))
{
	fiber_maybe_yield();
	return lock_until(mutex, NEVER);
}

REPLACE("pthread_mutex_trylock", int replaced_trylock(struct mutex *mutex))
{
	return mutex->is_locked ? EBUSY : lock_until(mutex, NEVER);
}

REPLACE("pthread_mutex_timedlock",
	int replaced_timedlock(struct mutex *mutex, const struct timespec *until))
{
	return lock_until(mutex, time_deadline(CLOCK_REALTIME, until));
}

REPLACE("pthread_mutex_unlock", int replaced_unlock(struct mutex *mutex))
{
	if (mutex->has_waiters)
		fibers_wake(mutex);
	*mutex = (struct mutex){ .is_locked = false };
	return 0;
}

/* ---- conditions ---- */

static int wait_until(struct condition *condition, struct mutex *mutex, int64_t deadline)
{
	bool was_signalled;

	replaced_unlock(mutex);
	was_signalled = fiber_wait(condition, deadline);
	lock_until(mutex, NEVER);
	return was_signalled ? 0 : ETIMEDOUT;
}

REPLACE("pthread_cond_init",
	int replaced_cond_init(struct condition *condition, const pthread_condattr_t *attributes))
{
	condition->clock = CLOCK_REALTIME;
	return attributes ? pthread_condattr_getclock(attributes, &condition->clock) : 0;
}

REPLACE("pthread_cond_destroy", int replaced_cond_destroy(struct condition *condition))
{
	return 0;
}

REPLACE("pthread_cond_wait", int replaced_wait(struct condition *condition, struct mutex *mutex))
{
	return wait_until(condition, mutex, NEVER);
}

REPLACE("pthread_cond_timedwait",
	int replaced_timedwait(struct condition *condition, struct mutex *mutex,
			       const struct timespec *until))
{
	return wait_until(condition, mutex, time_deadline(condition->clock, until));
}

REPLACE("pthread_cond_signal", int replaced_signal(struct condition *condition))
{
	fibers_wake_one(condition);
	return 0;
}

REPLACE("pthread_cond_broadcast", int replaced_broadcast(struct condition *condition))
{
	fibers_wake(condition);
	return 0;
}

/* ---- semaphores ---- */

static int take_until(struct semaphore *semaphore, int64_t deadline)
{
	while (semaphore->value == 0) {
		if (!fiber_wait(semaphore, deadline)) {
			errno = ETIMEDOUT;
			return -1;
		}
	}
	semaphore->value--;
	return 0;
}

REPLACE("sem_init", int replaced_sem_init(struct semaphore *semaphore, int shared, unsigned value))
{
	semaphore->value = value;
	return 0;
}

REPLACE("sem_destroy", int replaced_sem_destroy(struct semaphore *semaphore))
{
	return 0;
}

REPLACE("sem_post", int replaced_post(struct semaphore *semaphore))
{
	semaphore->value++;
	fibers_wake(semaphore);
	return 0;
}

REPLACE("sem_wait", int replaced_sem_wait(struct semaphore *semaphore))
{
	return take_until(semaphore, NEVER);
}

REPLACE("sem_timedwait",
	int replaced_sem_timedwait(struct semaphore *semaphore, const struct timespec *until))
{
	return take_until(semaphore, time_deadline(CLOCK_REALTIME, until));
}

/* ---- the thread pool ---- */

/* libuv has one pool per process, whose threads could not die with a machine. So each job gets a
 * thread of its own. */
struct job {
	uv_async_t finished;
	uv_work_t *request;
	uv_work_cb work;
	uv_after_work_cb after_work;
};

static void *run_job(void *arg)
{
	struct job *job = arg;

	job->work(job->request);
	uv_async_send(&job->finished);
	return NULL;
}

static void free_job(uv_handle_t *finished)
{
	free(finished->data);
}

static void on_finished(uv_async_t *finished)
{
	const struct job *job = finished->data;

	uv_close((uv_handle_t *)finished, free_job);
	if (job->after_work)
		job->after_work(job->request, 0);
}

WRAP("uv_queue_work", int wrapped_queue_work(uv_loop_t *loop, uv_work_t *request, uv_work_cb work,
					     uv_after_work_cb after_work))
{
	struct job *job = allocate(sizeof(*job));

	*job = (struct job){ .request = request, .work = work, .after_work = after_work };
	need(uv_async_init(loop, &job->finished, on_finished) == 0);
	job->finished.data = job;
	request->loop = loop;
	fiber_detach(fiber_start(fiber_machine(), run_job, job));
	return 0;
}

/* A job counts as running from the start, so it cannot be cancelled. */
WRAP("uv_cancel", int wrapped_cancel(uv_req_t *request))
{
	return UV_EBUSY;
}
