#include "folders/blocking.h"

#include <errno.h>
#include <semaphore.h>
#include <stdlib.h>
#include <time.h>

#include "cluster/rpc/query.h"
#include "folders/internal.h"
#include "util/clock.h"

/* What a waiting thread and the answer to its request share. During the shutdown, the thread gives
 * up before the answer arrives, so the last of the two frees the request and this structure. */
struct answer {
	struct cluster_request *rq;
	sem_t arrived;
	int status;
	atomic_int references;
};

static void release_answer(struct answer *answer)
{
	if (atomic_fetch_sub(&answer->references, 1) > 1)
		return;
	cluster_request_free(answer->rq);
	sem_destroy(&answer->arrived);
	free(answer);
}

static void on_ended(struct cluster_request *rq, int status)
{
	struct answer *answer = rq->arg;

	answer->status = status;
	sem_post(&answer->arrived);
	release_answer(answer);
}

/* Returns false if the shutdown has ended the wait. */
static bool wait_for_answer(struct folders *folders, struct answer *answer)
{
	while (!atomic_load(&folders->is_drained)) {
		const struct timespec until = clock_timespec(clock_now_ns() + 100 * NS_PER_MS);

		if (sem_timedwait(&answer->arrived, &until) == 0)
			return true;
	}
	return false;
}

int blocking_request(struct folders *folders, struct cluster_request *rq,
		     struct cluster_replies **ret, struct err *e)
{
	struct answer *answer;
	int r;

	if (atomic_load(&folders->is_drained)) {
		cluster_request_free(rq);
		return err_sys(e, -EROFS, "cannot ask the peer");
	}
	answer = rq ? calloc(1, sizeof(*answer)) : NULL;
	if (!answer) {
		cluster_request_free(rq);
		return err_sys(e, -ENOMEM, "cannot ask the peer");
	}
	answer->rq = rq;
	sem_init(&answer->arrived, 0, 0);
	atomic_init(&answer->references, 2);
	rq->done = on_ended;
	rq->arg = answer;
	cluster_post(folders->cluster, rq);
	if (wait_for_answer(folders, answer)) {
		r = answer->status;
		*e = rq->error;
		if (ret)
			*ret = cluster_query_take(rq);
	} else {
		r = err_set(e, -EROFS, "the peer is shutting down");
	}
	release_answer(answer);
	return r;
}
