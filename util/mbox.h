/*
 * A mailbox: the only way to run a function on the event loop from another thread. It is a locked
 * queue and a uv_async_t. Any thread may post a message; the callbacks run on the loop's thread in
 * the order of posting. libuv may wake the loop only once for several posts, so each wake-up runs
 * all queued callbacks.
 */
#pragma once

#include <pthread.h>
#include <stdbool.h>
#include <uv.h>

/* A message, which the sender embeds in an object of its own. */
struct mbox_msg {
	struct mbox_msg *next;
	void (*fn)(struct mbox_msg *msg); /* the callback, which takes ownership of the message */
};

struct mbox {
	pthread_mutex_t lock; /* protects the queue and @closed */
	struct mbox_msg *head, **tail;
	uv_async_t async;
	bool closed;
};

/* Initialises a mailbox whose callbacks run on @loop. Returns 0 or -errno. */
int mbox_init(struct mbox *mbox, uv_loop_t *loop);

/* Queues @msg and wakes the loop. The caller sets @msg->fn first, and keeps the message valid until
 * that callback runs. */
void mbox_post(struct mbox *mbox, struct mbox_msg *msg);

/*
 * Runs the callbacks of all queued messages on the calling thread. Use it at shutdown, for the
 * messages that the loop has not handled.
 */
void mbox_drain(struct mbox *mbox);

/* Closes the libuv handle of the mailbox; call it on the loop's thread. Messages can still be
 * posted afterwards, but only mbox_drain runs them. */
void mbox_close(struct mbox *mbox);
