#include "util/mbox.h"

#include "util/container.h"

static void mbox_wake(uv_async_t *async)
{
	mbox_drain(container_of(async, struct mbox, async));
}

int mbox_init(struct mbox *mbox, uv_loop_t *loop)
{
	mbox->head = NULL;
	mbox->tail = &mbox->head;
	mbox->closed = false;
	pthread_mutex_init(&mbox->lock, NULL);
	return uv_async_init(loop, &mbox->async, mbox_wake);
}

void mbox_post(struct mbox *mbox, struct mbox_msg *msg)
{
	bool wake;

	msg->next = NULL;
	pthread_mutex_lock(&mbox->lock);
	wake = mbox->head == NULL && !mbox->closed;
	*mbox->tail = msg;
	mbox->tail = &msg->next;
	/* Under the lock, so that mbox_close cannot free the async handle between check and
	 * send. */
	if (wake)
		uv_async_send(&mbox->async);
	pthread_mutex_unlock(&mbox->lock);
}

void mbox_drain(struct mbox *mbox)
{
	struct mbox_msg *msg, *next;

	pthread_mutex_lock(&mbox->lock);
	msg = mbox->head;
	mbox->head = NULL;
	mbox->tail = &mbox->head;
	pthread_mutex_unlock(&mbox->lock);
	for (; msg; msg = next) {
		next = msg->next;
		msg->fn(msg);
	}
}

void mbox_close(struct mbox *mbox)
{
	pthread_mutex_lock(&mbox->lock);
	if (!mbox->closed)
		uv_close((uv_handle_t *)&mbox->async, NULL);
	mbox->closed = true;
	pthread_mutex_unlock(&mbox->lock);
}
