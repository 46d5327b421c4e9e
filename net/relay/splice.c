#include "net/relay/splice.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>

#include "net/connection/yamux.h"
#include "util/buf.h"

/* A full read fits into one Noise message, even with the headers of a circuit around it. */
#define READ_MAX (63u * 1024)

/* An end has either @stream or @tcp, and neither once it is released. */
struct end {
	struct splice *splice;
	struct end *other;
	struct stream *stream;
	uv_tcp_t *tcp;
	bool has_eof; /* True if all bytes from this end have arrived. */
};

struct splice {
	struct end ends[2]; /* Only the second end can be a socket. */
	splice_done done;
	void *arg;
	int status;      /* The error of an end that has failed after its EOF. */
	unsigned owners; /* The running splice is one owner, and an unclosed socket another. */
	/* The socket is writing @writing, and @waiting follows. The stream's window limits both. */
	struct buf writing, waiting;
	uv_write_t write;
	uv_shutdown_t shutdown;
	bool is_reading, is_shut;
};

/* ---- ending ---- */

static void disown(struct splice *splice)
{
	if (--splice->owners > 0)
		return;
	buf_deinit(&splice->writing);
	buf_deinit(&splice->waiting);
	free(splice);
}

static void on_socket_closed(uv_handle_t *handle)
{
	const struct end *end = handle->data;

	if (end)
		disown(end->splice);
	free(handle);
}

static void release(struct end *end, bool is_orderly)
{
	if (end->stream && is_orderly)
		stream_close(end->stream);
	else if (end->stream)
		stream_reset(end->stream, YAMUX_RESET_NONE);
	else if (end->tcp)
		uv_close((uv_handle_t *)end->tcp, on_socket_closed);
	end->stream = NULL;
	end->tcp = NULL;
}

static void finish(struct splice *splice, bool is_orderly, int status)
{
	release(&splice->ends[0], is_orderly);
	release(&splice->ends[1], is_orderly);
	if (splice->done)
		splice->done(splice->arg, status);
	disown(splice);
}

void splice_abort(struct splice *splice)
{
	splice->done = NULL;
	finish(splice, false, -ECANCELED);
}

/* ---- the state of both directions ---- */

static void on_read(uv_stream_t *tcp, ssize_t n, const uv_buf_t *buffer);

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *ret)
{
	ret->base = malloc(READ_MAX);
	ret->len = ret->base ? READ_MAX : 0;
}

/* Returns true if bytes wait to be written to @end. */
static bool is_behind(const struct end *end)
{
	if (end->stream)
		return stream_queued(end->stream) > 0;
	return end->tcp && end->splice->writing.len > 0;
}

static bool is_direction_over(const struct end *from)
{
	const struct end *to = from->other;

	return (!to->stream && !to->tcp) || (from->has_eof && !is_behind(to));
}

/* Pauses or continues reading from @end, and passes the other end's EOF to it. */
static void steer(struct end *end)
{
	struct splice *splice = end->splice;
	const bool reads = !end->has_eof && !is_behind(end->other);
	uv_stream_t *tcp = (uv_stream_t *)end->tcp;

	if (end->stream) {
		if (reads)
			stream_unhold(end->stream);
		else
			stream_hold(end->stream);
		if (end->other->has_eof)
			stream_shut(end->stream);
	} else if (tcp) {
		/* These calls fail only for a socket that is closing or was never connected. */
		if (reads && !splice->is_reading)
			uv_read_start(tcp, on_alloc, on_read);
		else if (!reads && splice->is_reading)
			uv_read_stop(tcp);
		splice->is_reading = reads;
		if (!splice->is_shut && is_direction_over(end->other))
			splice->is_shut = uv_shutdown(&splice->shutdown, tcp, NULL) == 0;
	}
}

/* Every event ends with this function, which may free the splice. @r is 0 or an error of @end. */
static void advance(struct end *end, int r)
{
	struct splice *splice = end->splice;

	if (r < 0 && !end->has_eof) {
		finish(splice, false, r);
		return;
	}
	if (r < 0) {
		/* All bytes from this end are here, so they are still delivered. */
		splice->status = r;
		release(end, false);
	}
	if (is_direction_over(end) && is_direction_over(end->other)) {
		finish(splice, true, splice->status);
		return;
	}
	steer(end);
	steer(end->other);
}

/* ---- writing ---- */

static void on_written(uv_write_t *request, int status);

static int write_waiting(struct end *end)
{
	struct splice *splice = end->splice;
	const uv_buf_t buffer =
	    uv_buf_init((char *)splice->waiting.data, (unsigned)splice->waiting.len);

	if (splice->writing.len > 0 || buffer.len == 0)
		return 0;
	splice->writing = splice->waiting;
	buf_init(&splice->waiting, 0);
	return uv_write(&splice->write, (uv_stream_t *)end->tcp, &buffer, 1, on_written);
}

static void on_written(uv_write_t *request, int status)
{
	struct end *end = request->handle->data;

	buf_deinit(&end->splice->writing);
	if (end->tcp)
		advance(end, status < 0 ? status : write_waiting(end));
}

/* A socket usually takes all bytes at once, so that they need no copy. */
static int write_to(struct end *end, const uint8_t *data, size_t n)
{
	const uv_buf_t buffer = uv_buf_init((char *)(uintptr_t)data, (unsigned)n);
	size_t written;
	int r;

	if (end->stream)
		return stream_write(end->stream, data, n);
	if (!end->tcp)
		return 0;
	r = is_behind(end) ? 0 : uv_try_write((uv_stream_t *)end->tcp, &buffer, 1);
	if (r < 0 && r != UV_EAGAIN)
		return r;
	written = r > 0 ? (size_t)r : 0;
	if (written == n)
		return 0;
	r = buf_append(&end->splice->waiting, data + written, n - written);
	return r < 0 ? r : write_waiting(end);
}

/* ---- events ---- */

static void on_data(void *arg, struct stream *stream, const uint8_t *data, size_t n)
{
	const struct end *end = arg;

	advance(end->other, write_to(end->other, data, n));
}

static void on_eof(void *arg, struct stream *stream)
{
	struct end *end = arg;

	end->has_eof = true;
	advance(end, 0);
}

static void on_drained(void *arg, struct stream *stream)
{
	advance(arg, 0);
}

static void on_ended(void *arg, struct stream *stream, int why)
{
	struct end *end = arg;

	end->stream = NULL;
	advance(end, why);
}

static void on_read(uv_stream_t *tcp, ssize_t n, const uv_buf_t *buffer)
{
	if (n > 0)
		on_data(tcp->data, NULL, (const uint8_t *)buffer->base, (size_t)n);
	else if (n == UV_EOF)
		on_eof(tcp->data, NULL);
	else if (n < 0)
		advance(tcp->data, (int)n);
	free(buffer->base);
}

/* ---- starting ---- */

static void take_end(struct splice *splice, struct end *end, struct end *other)
{
	static const struct stream_ops ops = {
		.data = on_data, .eof = on_eof, .drained = on_drained, .ended = on_ended
	};

	end->splice = splice;
	end->other = other;
	if (end->tcp) {
		end->tcp->data = end;
		splice->owners++;
		uv_read_stop((uv_stream_t *)end->tcp);
		uv_tcp_nodelay(end->tcp, 1);
		stream_pace(other->stream);
	} else {
		end->has_eof = stream_has_eof(end->stream);
		stream_make_bulk(end->stream, &ops, end);
	}
}

/* The first `drained` callback of a stream sets the splice in motion. */
static int start(struct end first, struct end second, const uint8_t *early, size_t n_early,
		 splice_done done, void *arg, struct splice **ret)
{
	struct splice *splice = malloc(sizeof(*splice));
	int r;

	if (!splice) {
		release(&first, false);
		release(&second, false);
		return -ENOMEM;
	}
	*splice =
	    (struct splice){ .ends = { first, second }, .done = done, .arg = arg, .owners = 1 };
	take_end(splice, &splice->ends[0], &splice->ends[1]);
	take_end(splice, &splice->ends[1], &splice->ends[0]);
	r = n_early > 0 ? write_to(&splice->ends[1], early, n_early) : 0;
	if (r < 0) {
		splice_abort(splice);
		return r;
	}
	*ret = splice;
	return 0;
}

int splice_streams(struct stream *stream, struct stream *other, const uint8_t *early,
		   size_t n_early, splice_done done, void *arg, struct splice **ret)
{
	return start((struct end){ .stream = stream }, (struct end){ .stream = other }, early,
		     n_early, done, arg, ret);
}

int splice_socket(struct stream *stream, uv_tcp_t *tcp, const uint8_t *early, size_t n_early,
		  splice_done done, void *arg, struct splice **ret)
{
	tcp->data = NULL;
	return start((struct end){ .stream = stream }, (struct end){ .tcp = tcp }, early, n_early,
		     done, arg, ret);
}
