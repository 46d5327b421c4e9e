/*
 * A splice copies bytes in both directions between two ends: a stream, and another stream or a TCP
 * socket. While one end does not take its bytes, the splice makes the other end pause. So it holds
 * at most one flow-control window for each direction, apart from the limits of ordinary streams
 * (stream_make_bulk).
 *
 * The EOF of one end is passed on after its last byte, and the other direction continues. The
 * splice is complete when both directions have ended. If an end fails before its EOF, the other end
 * is aborted. A splice has no timeout.
 *
 * Threads: only the event loop's thread.
 * Ownership: a splice owns both ends, and frees itself. Its pointer is invalid once `done` or
 * splice_abort has been called.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "net/connection/stream.h"

struct splice;

/* Called once when the splice has ended and has released both ends, but never from within a
 * function of this header. @status is 0 if the splice is complete, or the -errno of an end. */
typedef void (*splice_done)(void *arg, int status);

/*
 * Starts a splice between @stream and @other. The caller owns both, or is just accepting them. They
 * may be held, or have reported their EOF, and the caller may be inside one of their callbacks.
 * @early has @n_early bytes that the caller has already received from @stream. They are passed on
 * first.
 *
 * Returns 0 or -errno. After an error, both ends are aborted, and @done is not called.
 */
int splice_streams(struct stream *stream, struct stream *other, const uint8_t *early,
		   size_t n_early, splice_done done, void *arg, struct splice **ret);

/* Works like splice_streams, with the connected socket @tcp as the other end. @tcp must be the
 * start of a block from malloc. The splice overwrites tcp->data, and closes and frees @tcp, also
 * after an error. @stream is paced (stream_pace), so that it does not delay other streams. */
int splice_socket(struct stream *stream, uv_tcp_t *tcp, const uint8_t *early, size_t n_early,
		  splice_done done, void *arg, struct splice **ret);

/* Aborts both ends and frees @splice, without calling `done`. The loop must still run to close a
 * socket. */
void splice_abort(struct splice *splice);
