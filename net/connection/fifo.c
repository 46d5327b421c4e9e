#include "net/connection/fifo.h"

/* The rest gets a smaller buffer when it is at most half of the bytes, so each byte is copied once
 * on average. If there is no memory, it stays where it is. */
void fifo_take(struct fifo *fifo, size_t n)
{
	size_t left = fifo_len(fifo) - n;
	struct buf rest = BUF_INIT(0);

	fifo->taken += n;
	if (left == 0) {
		fifo_clear(fifo);
	} else if (fifo->taken >= left && buf_append(&rest, fifo_front(fifo), left) == 0) {
		fifo_clear(fifo);
		fifo->in = rest;
	}
}

void fifo_clear(struct fifo *fifo)
{
	buf_deinit(&fifo->in);
	fifo->taken = 0;
}
