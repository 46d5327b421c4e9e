/*
 * Runs tasks that may block while they wait for the disk or for other peers, such as:
 * - an import of a pinset;
 * - a large batch of pins and unpins;
 * - the bootstrap (first start) of a cluster;
 * - a reset, which moves this peer's data to a backup.
 * The tasks run one at a time on a thread of libuv's pool, which the raft code calls the worker
 * thread.
 *
 * Call the worker_* functions on the loop thread. The caller owns the tasks.
 */
#pragma once

#include <stdbool.h>
#include <uv.h>

#include "store/store.h"
#include "util/mbox.h"

/* The queue of tasks. Its fields are private to worker.c. */
struct worker {
	uv_loop_t *loop;
	uv_work_t work;
	struct store_batch *running, *queue, **tail;
};

/* Initialises a worker without tasks. It needs no cleanup. */
void worker_init(struct worker *worker, uv_loop_t *loop);

/* Queues the task @batch. The worker thread calls batch->fn(NULL, batch), and then the loop thread
 * passes the result to batch->done. The NULL means that the task runs outside a transaction. */
void worker_add(struct worker *worker, struct store_batch *batch);

/* Returns whether no task is queued or running. */
bool worker_idle(const struct worker *worker);

/* A blocking call from the worker thread to the loop thread. */
struct loop_call {
	struct mbox_msg msg;
	/* Runs on the loop thread. It must cause a call of loop_call_end, at once or later. */
	void (*fn)(struct loop_call *call);
	void *arg;
	int status; /* The result that was passed to loop_call_end. */
	/* The reason for a negative @status. Set it before loop_call_end. */
	struct err error;

	/* The semaphore on which loop_call waits. It is private to worker.c. */
	uv_sem_t ended;
};

/* Posts call->fn to @loop, which is the mailbox of the loop thread, and blocks until loop_call_end
 * is called. Returns the status that was passed to loop_call_end. */
int loop_call(struct mbox *loop, struct loop_call *call);

/* Makes the waiting loop_call return @status. Any thread may call it. */
void loop_call_end(struct loop_call *call, int status);
