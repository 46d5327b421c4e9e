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

int io_refusal(const struct core_io *backend)
{
	if (backend->closing)
		return RAFT_CANCELED;
	return backend->failed ? RAFT_IOERR : 0;
}

/* ---- closing ---- */

static void on_handle_closed(uv_handle_t *handle)
{
	struct core_io *backend = handle->data;

	if (--backend->handles == 0)
		backend->on_close(backend->io); /* may free @backend */
}

/* Closes the handles once a closing backend has no work left. Do not call it from within
 * libraft. */
static void close_when_idle(struct core_io *backend)
{
	if (!backend->closing || backend->works > 0 || backend->handles > 0)
		return;
	if (backend->failed)
		io_disk_cancel(backend);
	if (!list_empty(&backend->jobs) || !list_empty(&backend->messages) ||
	    !list_empty(&backend->lent))
		return;
	io_loaded_clear(backend, true);
	backend->handles = 2;
	uv_close((uv_handle_t *)&backend->tick, on_handle_closed);
	uv_close((uv_handle_t *)&backend->deferred, on_handle_closed);
}

static void on_deferred(uv_timer_t *timer)
{
	struct core_io *backend = timer->data;

	io_send_pending(backend);
	close_when_idle(backend);
}

void io_defer(struct core_io *backend)
{
	if (!uv_is_active((uv_handle_t *)&backend->deferred) &&
	    !uv_is_closing((uv_handle_t *)&backend->deferred))
		uv_timer_start(&backend->deferred, on_deferred, 0, 0);
}

void io_queue_work(struct core_io *backend, uv_work_t *work, uv_work_cb fn, uv_after_work_cb after)
{
	int r = uv_queue_work(backend->opt.loop, work, fn, after);

	assert(r == 0); /* the call fails only if the callback is NULL */
	backend->works++;
}

void io_work_done(struct core_io *backend)
{
	backend->works--;
	close_when_idle(backend);
}

void io_fail(struct core_io *backend, int status, const char *what)
{
	if (backend->failed)
		return;
	backend->failed = status;
	uv_timer_stop(&backend->tick);
	snprintf(backend->io->errmsg, sizeof(backend->io->errmsg), "%s: %s", what,
		 strerror(-status));
	io_defer(backend);
	backend->opt.failed(backend->io, status, what);
}

static void begin_close(struct raft_io *io, raft_io_close_cb cb)
{
	struct core_io *backend = io->impl;

	backend->closing = true;
	backend->on_close = cb;
	uv_timer_stop(&backend->tick);
	io_defer(backend);
}

/* ---- time and random numbers ---- */

static int init(struct raft_io *io, raft_id id, const char *address)
{
	struct core_io *backend = io->impl;

	uv_timer_init(backend->opt.loop, &backend->tick);
	uv_timer_init(backend->opt.loop, &backend->deferred);
	backend->tick.data = backend->deferred.data = backend;
	return 0;
}

static void io_on_tick(uv_timer_t *timer)
{
	struct core_io *backend = timer->data;

	backend->on_tick(backend->io);
}

static int io_start(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick, raft_io_recv_cb recv)
{
	struct core_io *backend = io->impl;

	io_loaded_clear(backend, false);
	backend->on_tick = tick;
	backend->on_recv = recv;
	return uv_timer_start(&backend->tick, io_on_tick, msecs, msecs) < 0 ? RAFT_INVALID : 0;
}

static raft_time io_time(struct raft_io *io)
{
	return (raft_time)clock_mono_ms();
}

/* Returns a random number in [@min, @max). */
static int io_random(struct raft_io *io, int min, int max)
{
	uint32_t value;

	if (uv_random(NULL, NULL, &value, sizeof(value), 0, NULL) < 0)
		value = (uint32_t)uv_hrtime(); /* good enough to stagger elections */
	return max > min ? min + (int)(value % (uint32_t)(max - min)) : min;
}

/* ---- received messages ---- */

/* Whether the message matches its sender and the data that came with it. */
static bool io_fits(const struct raft_message *message, raft_id from, const void *data, size_t len)
{
	switch (message->type) {
	case RAFT_IO_REQUEST_VOTE:
		return message->request_vote.candidate_id == from && !data;
	case RAFT_IO_INSTALL_SNAPSHOT:
		return message->install_snapshot.data.len == len && (data || len == 0);
	default:
		return !data;
	}
}

int core_io_received(struct core_io *backend, raft_id from, const char *address,
		     const uint8_t *body, size_t n, void *data, size_t len, struct err *e)
{
	struct raft_message message;
	int r;

	if (!backend->on_recv || io_refusal(backend)) {
		raft_free(data);
		return 0;
	}
	r = message_decode(body, n, &message, e);
	if (r == 0 && !io_fits(&message, from, data, len)) {
		r = err_set(e, -EBADMSG,
			    "libraft message of type %u does not match its data or sender",
			    message.type);
		message_clear(&message);
	}
	if (r < 0) {
		raft_free(data);
		return r;
	}
	if (message.type == RAFT_IO_INSTALL_SNAPSHOT)
		message.install_snapshot.data.base = data;
	message.server_id = from;
	message.server_address = address;
	backend->on_recv(backend->io, &message);
	return 0;
}

/* ---- setup and closing ---- */

int core_io_new(const struct core_io_options *opt, struct raft_io *io, struct core_io **ret)
{
	struct core_io *backend = calloc(1, sizeof(*backend));

	if (!backend)
		return -ENOMEM;
	backend->opt = *opt;
	backend->io = io;
	list_init(&backend->jobs);
	list_init(&backend->messages);
	list_init(&backend->lent);
	*io = (struct raft_io){ .version = 1,
				.impl = backend,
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
	*ret = backend;
	return 0;
}

void core_io_free(struct core_io *backend)
{
	if (!backend)
		return;
	io_loaded_clear(backend, true);
	free(backend);
}

uint64_t core_io_snapshot_bytes(const struct core_io *backend)
{
	return backend->snapshot_bytes;
}
