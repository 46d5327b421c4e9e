/*
 * An inbox reads the incoming streams of a protocol in which only the opener of a stream sends,
 * such as gossip or bitswap. It splits their data into frames (frame.h), and limits the memory for
 * incomplete frames.
 *
 * Threads: only the event loop's thread.
 * Ownership: the caller owns the struct, sets its limits and callbacks, and calls list_init on
 * @streams. The inbox owns the streams that it has accepted.
 */
#pragma once

#include "net/connection/stream.h"
#include "types/peerid.h"
#include "util/list.h"

struct inbox {
	size_t frame_max; /* The largest accepted frame, in bytes. */
	/* Maximum bytes for the incomplete frames of all peers. Above this limit, the inbox finds
	 * the peer that uses the most memory, and resets that peer's stream with the largest
	 * buffer. */
	size_t partial_max;
	/* Receives each complete frame. Returns 0, or -errno to have the stream reset. */
	int (*frame)(void *arg, const struct peerid *from, const uint8_t *data, size_t n,
		     struct err *e);
	/* Called whenever data has arrived, even if it completes no frame. May be NULL. */
	void (*progress)(void *arg, const struct peerid *from);
	/* Called when a stream has ended. If a stream ends while the `frame` callback is handling
	 * one of its frames, the inbox calls `ended` only after `frame` has returned. If the
	 * stream's data could not be processed, @r is -errno and @e has the reason; otherwise
	 * @r is 0. */
	void (*ended)(void *arg, const struct peerid *from, int r, const struct err *e);
	void *arg;

	struct list streams; /* Private: the accepted streams, grouped by peer. */
	size_t partial;      /* Private: the bytes allocated for incomplete frames. */
};

/* Takes ownership of @stream, which a peer has opened. Call it from the callback that announces the
 * stream (`accepted` in stream.h). If memory is short, it resets the stream and returns false. */
bool inbox_accept(struct inbox *inbox, struct stream *stream);

/* Resets the streams of the peer @from, or all streams if @from is NULL. @code tells the peer the
 * reason; it is a YAMUX_RESET_* value of yamux.h. */
void inbox_reset(struct inbox *inbox, const struct peerid *from, uint32_t code);
