#include "consensus/crdt/run_host.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/crdt/run.h"
#include "net/connection/frame.h"
#include "net/connection/yamux.h"
#include "util/clock.h"
#include "util/container.h"

#define LOG_AREA "crdt"
#include "util/log.h"

static const char *const protocol[] = { RUN_PROTOCOL };

/* ---- serving ---- */

/* A request of another peer. It counts until that peer has read the run and closed the stream, so
 * RUN_SERVED_MAX also limits the memory of queued runs. */
struct served {
	struct list item;
	struct run_host *run_host;
	struct stream *stream;
	struct frame_reader reader;
	bool is_answered;
};

static void served_free(struct served *served)
{
	list_del(&served->item);
	frame_reader_clear(&served->reader);
	free(served);
}

static void served_reset(struct served *served, uint32_t code)
{
	stream_reset(served->stream, code);
	served_free(served);
}

static int on_request(void *arg, const uint8_t *request, size_t n)
{
	struct served *served = arg;
	struct buf run = BUF_INIT(RUN_BYTES_MAX);
	int r;

	if (served->is_answered)
		return -EPROTO;
	served->is_answered = true;
	r = run_answer(served->run_host->store, request, n, clock_mono_ms() + RUN_READ_MS, &run);
	if (r == 0 && run.len > 0)
		r = stream_write(served->stream, run.data, run.len);
	buf_deinit(&run);
	if (r < 0)
		return r;
	stream_shut(served->stream);
	stream_end_within(served->stream, RUN_STREAM_MS);
	return 0;
}

static void on_served_data(void *arg, struct stream *stream, const uint8_t *bytes, size_t n)
{
	struct served *served = arg;
	const int r = frame_feed(&served->reader, bytes, n, on_request, served, NULL);

	if (r == 0)
		return;
	log_dbg("could not answer a request of %s for blocks: %s",
		peerid_text(stream_peer(stream)).s, strerror(-r));
	served_reset(served, YAMUX_RESET_PROTOCOL);
}

static void on_served_eof(void *arg, struct stream *stream)
{
	struct served *served = arg;

	if (!served->is_answered || stream_queued(stream) > 0) {
		served_reset(served, YAMUX_RESET_PROTOCOL);
		return;
	}
	stream_close(stream);
	served_free(served);
}

static void on_served_ended(void *arg, struct stream *stream, int why)
{
	served_free(arg);
}

static bool has_room(const struct run_host *run_host, const struct peerid *peer)
{
	size_t n_all = 0, n_of_peer = 0;

	list_each_entry (struct served, served, &run_host->served, item) {
		n_all++;
		n_of_peer += peerid_equal(stream_peer(served->stream), peer);
	}
	return n_all < RUN_SERVED_MAX && n_of_peer < RUN_SERVED_OF_ONE_MAX;
}

static void on_accepted(void *arg, struct stream *stream)
{
	static const struct stream_ops ops = { .data = on_served_data,
					       .eof = on_served_eof,
					       .ended = on_served_ended };
	struct run_host *run_host = arg;
	struct served *served =
	    has_room(run_host, stream_peer(stream)) ? calloc(1, sizeof(*served)) : NULL;

	if (!served) {
		stream_reset(stream, YAMUX_RESET_LIMIT);
		return;
	}
	served->run_host = run_host;
	served->stream = stream;
	frame_reader_init(&served->reader, RUN_REQUEST_MAX);
	list_add_tail(&run_host->served, &served->item);
	stream_own(stream, &ops, served);
	stream_end_within(stream, RUN_SILENCE_MS);
}

/* ---- asking ---- */

/* The callback may send the next request. */
static void finish_request(struct run_host *run_host, bool is_complete)
{
	struct buf run = run_host->run;

	run_host->asked = NULL;
	buf_init(&run_host->run, RUN_BYTES_MAX);
	run_host->answered(run_host, &run, is_complete);
	buf_deinit(&run);
}

static bool is_overdue(const struct run_host *run_host)
{
	const int64_t age_ms = clock_mono_ms() - run_host->asked_ms;
	const uint8_t *block;
	size_t at = 0, len;

	return age_ms >= RUN_STREAM_MS ||
	       (age_ms >= RUN_HELD_MS && run_next(&run_host->run, &at, &block, &len));
}

static void on_run_data(void *arg, struct stream *stream, const uint8_t *bytes, size_t n)
{
	struct run_host *run_host = arg;

	if (buf_append(&run_host->run, bytes, n) == 0 && !is_overdue(run_host)) {
		stream_end_within(stream, RUN_SILENCE_MS);
		return;
	}
	stream_reset(stream, YAMUX_RESET_LIMIT);
	finish_request(run_host, false);
}

static void on_run_eof(void *arg, struct stream *stream)
{
	stream_close(stream);
	finish_request(arg, true);
}

static void on_run_ended(void *arg, struct stream *stream, int why)
{
	finish_request(arg, false);
}

int run_host_ask(struct run_host *run_host, const struct peerid *peer, const struct buf *request)
{
	static const struct stream_ops ops = { .data = on_run_data,
					       .eof = on_run_eof,
					       .ended = on_run_ended };
	struct buf frame = BUF_INIT(0);
	struct stream *stream;
	int r = frame_write(request->data, request->len, &frame);

	assert(!run_host->asked);
	if (r < 0)
		goto out;
	r = host_open(run_host->host, peer, protocol, 1, &ops, run_host, &stream);
	if (r < 0)
		goto out;
	/* A run takes one round trip. The negotiation of the protocol needs some credit too. */
	stream_widen(stream, YAMUX_WINDOW + RUN_BYTES_MAX);
	r = stream_write(stream, frame.data, frame.len);
	if (r < 0) {
		stream_reset(stream, YAMUX_RESET_LIMIT);
		goto out;
	}
	run_host->asked = stream;
	run_host->asked_ms = clock_mono_ms();
	stream_end_within(stream, RUN_SILENCE_MS);
out:
	buf_deinit(&frame);
	return r;
}

/* ---- life cycle ---- */

int run_host_init(struct run_host *run_host)
{
	const struct stream_protocol handler = { .name = protocol[0],
						 .accepted = on_accepted,
						 .arg = run_host };

	list_init(&run_host->served);
	run_host->asked = NULL;
	buf_init(&run_host->run, RUN_BYTES_MAX);
	return host_serve(run_host->host, &handler);
}

void run_host_deinit(struct run_host *run_host)
{
	host_unserve(run_host->host, protocol[0]);
	list_each_entry_safe (struct served, served, &run_host->served, item)
		served_reset(served, YAMUX_RESET_SHUTDOWN);
	if (run_host->asked)
		stream_reset(run_host->asked, YAMUX_RESET_SHUTDOWN);
	run_host->asked = NULL;
	buf_deinit(&run_host->run);
}
