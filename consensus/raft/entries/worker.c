#include "consensus/raft/entries/worker.h"

#include "util/container.h"

/* ---- tasks ---- */

static void run_task(uv_work_t *work)
{
	struct store_batch *batch = container_of(work, struct worker, work)->running;

	batch->status = batch->fn(NULL, batch);
}

static void start_next(struct worker *worker);

static void on_ran(uv_work_t *work, int status)
{
	struct worker *worker = container_of(work, struct worker, work);
	struct store_batch *batch = worker->running;

	worker->running = NULL;
	start_next(worker);
	batch->done(batch, batch->status);
}

static void start_next(struct worker *worker)
{
	if (worker->running || !worker->queue)
		return;
	worker->running = worker->queue;
	worker->queue = worker->queue->next;
	if (!worker->queue)
		worker->tail = &worker->queue;
	uv_queue_work(worker->loop, &worker->work, run_task, on_ran);
}

void worker_init(struct worker *worker, uv_loop_t *loop)
{
	*worker = (struct worker){ .loop = loop };
	worker->tail = &worker->queue;
}

void worker_add(struct worker *worker, struct store_batch *batch)
{
	batch->next = NULL;
	*worker->tail = batch;
	worker->tail = &batch->next;
	start_next(worker);
}

bool worker_idle(const struct worker *worker)
{
	return !worker->running;
}

/* ---- calls to the loop ---- */

static void on_loop(struct mbox_msg *msg)
{
	struct loop_call *call = container_of(msg, struct loop_call, msg);

	call->fn(call);
}

int loop_call(struct mbox *loop, struct loop_call *call)
{
	call->msg.fn = on_loop;
	uv_sem_init(&call->ended, 0);
	mbox_post(loop, &call->msg);
	uv_sem_wait(&call->ended);
	uv_sem_destroy(&call->ended);
	return call->status;
}

void loop_call_end(struct loop_call *call, int status)
{
	call->status = status;
	uv_sem_post(&call->ended);
}
