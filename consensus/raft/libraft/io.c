#include "consensus/raft/libraft/io.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/raft/libraft/io_internal.h"
#include "consensus/raft/libraft/message.h"
#include "util/clock.h"

int io_code(int r)
{
	switch (r) {
	case 0:
		return 0;
	case -ENOMEM:
		return RAFT_NOMEM;
	case -ENOSPC:
		return RAFT_NOSPACE;
	case -EBADMSG:
		return RAFT_CORRUPT;
	case -ENOENT:
		return RAFT_NOTFOUND;
	case -ECANCELED:
		return RAFT_CANCELED;
	case -ENOTCONN:
	case -EAGAIN:
		return RAFT_NOCONNECTION;
	default:
		return RAFT_IOERR;
	}
}

int io_refusal(const struct core_io *x)
{
	if (x->closing)
		return RAFT_CANCELED;
	return x->failed ? RAFT_IOERR : 0;
}

/* ---- closing ---- */

static void on_handle_closed(uv_handle_t *handle)
{
	struct core_io *x = handle->data;

	if (--x->handles == 0)
		x->on_close(x->io); /* may free @x */
}

/* Not from within a call of libraft. */
static void close_when_idle(struct core_io *x)
{
	if (!x->closing || x->works > 0 || x->handles > 0)
		return;
	if (x->failed)
		io_disk_cancel(x);
	if (!list_empty(&x->jobs) || !list_empty(&x->messages) || !list_empty(&x->lent))
		return;
	io_loaded_clear(x, true);
	x->handles = 2;
	uv_close((uv_handle_t *)&x->tick, on_handle_closed);
	uv_close((uv_handle_t *)&x->deferred, on_handle_closed);
}

static void on_deferred(uv_timer_t *timer)
{
	struct core_io *x = timer->data;

	io_send_pending(x);
	close_when_idle(x);
}

void io_defer(struct core_io *x)
{
	if (!uv_is_active((uv_handle_t *)&x->deferred) &&
	    !uv_is_closing((uv_handle_t *)&x->deferred))
		uv_timer_start(&x->deferred, on_deferred, 0, 0);
}

void io_queue_work(struct core_io *x, uv_work_t *work, uv_work_cb fn, uv_after_work_cb after)
{
	int r = uv_queue_work(x->opt.loop, work, fn, after);

	assert(r == 0); /* fails only without a function */
	x->works++;
}

void io_work_done(struct core_io *x)
{
	x->works--;
	close_when_idle(x);
}

void io_fail(struct core_io *x, int status, const char *what)
{
	if (x->failed)
		return;
	x->failed = status;
	uv_timer_stop(&x->tick);
	snprintf(x->io->errmsg, sizeof(x->io->errmsg), "%s: %s", what, strerror(-status));
	io_defer(x);
	x->opt.failed(x->io, status, what);
}

static void begin_close(struct raft_io *io, raft_io_close_cb cb)
{
	struct core_io *x = io->impl;

	x->closing = true;
	x->on_close = cb;
	uv_timer_stop(&x->tick);
	io_defer(x);
}

/* ---- time and random numbers ---- */

static int init(struct raft_io *io, raft_id id, const char *address)
{
	struct core_io *x = io->impl;

	uv_timer_init(x->opt.loop, &x->tick);
	uv_timer_init(x->opt.loop, &x->deferred);
	x->tick.data = x->deferred.data = x;
	return 0;
}

static void io_on_tick(uv_timer_t *timer)
{
	struct core_io *x = timer->data;

	x->on_tick(x->io);
}

static int io_start(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick, raft_io_recv_cb recv)
{
	struct core_io *x = io->impl;

	io_loaded_clear(x, false);
	x->on_tick = tick;
	x->on_recv = recv;
	return uv_timer_start(&x->tick, io_on_tick, msecs, msecs) < 0 ? RAFT_INVALID : 0;
}

static raft_time io_time(struct raft_io *io)
{
	return (raft_time)clock_mono_ms();
}

/* In [@min, @max). */
static int io_random(struct raft_io *io, int min, int max)
{
	uint32_t v;

	if (uv_random(NULL, NULL, &v, sizeof(v), 0, NULL) < 0)
		v = (uint32_t)uv_hrtime(); /* only spreads elections */
	return max > min ? min + (int)(v % (uint32_t)(max - min)) : min;
}

/* ---- received messages ---- */

/* Whether the message matches its sender and the data that came with it. */
static bool io_fits(const struct raft_message *m, raft_id from, const void *data, size_t len)
{
	switch (m->type) {
	case RAFT_IO_REQUEST_VOTE:
		return m->request_vote.candidate_id == from && !data;
	case RAFT_IO_INSTALL_SNAPSHOT:
		return m->install_snapshot.data.len == len && (data || len == 0);
	default:
		return !data;
	}
}

int core_io_received(struct core_io *x, raft_id from, const char *address, const uint8_t *p,
		     size_t n, void *data, size_t len, struct err *e)
{
	struct raft_message m;
	int r;

	if (!x->on_recv || io_refusal(x)) {
		raft_free(data);
		return 0;
	}
	r = message_decode(p, n, &m, e);
	if (r == 0 && !io_fits(&m, from, data, len)) {
		r = err_set(e, -EBADMSG,
			    "libraft message of type %u does not match its data or sender", m.type);
		message_clear(&m);
	}
	if (r < 0) {
		raft_free(data);
		return r;
	}
	if (m.type == RAFT_IO_INSTALL_SNAPSHOT)
		m.install_snapshot.data.base = data;
	m.server_id = from;
	m.server_address = address;
	x->on_recv(x->io, &m);
	return 0;
}

/* ---- setup and closing ---- */

int core_io_new(const struct core_io_options *opt, struct raft_io *io, struct core_io **ret)
{
	struct core_io *x = calloc(1, sizeof(*x));

	if (!x)
		return -ENOMEM;
	x->opt = *opt;
	x->io = io;
	list_init(&x->jobs);
	list_init(&x->messages);
	list_init(&x->lent);
	*io = (struct raft_io){ .version = 1,
				.impl = x,
				.init = init,
				.close = begin_close,
				.load = io_load,
				.start = io_start,
				.set_term = io_set_term,
				.set_vote = io_set_vote,
				.send = io_send,
				.append = io_append,
				.truncate = io_truncate,
				.snapshot_put = io_snapshot_put,
				.snapshot_get = io_snapshot_get,
				.time = io_time,
				.random = io_random };
	libraft_set_capacity(io);
	*ret = x;
	return 0;
}

void core_io_free(struct core_io *x)
{
	if (!x)
		return;
	io_loaded_clear(x, true);
	free(x);
}

uint64_t core_io_snapshot_bytes(const struct core_io *x)
{
	return x->snapshot_bytes;
}
