#include "consensus/raft/messages/transport.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <raft.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/raft/messages/frames.h"
#include "net/connection/yamux.h"
#include "net/host/host.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/list.h"
#include "util/rate.h"

#define LOG_AREA "raft"
#include "util/log.h"

#define FORMAT 1
#define HELLO_BYTES 26
#define STREAMS_MAX 4  /* streams per peer: two in use, and two that replace them */
#define REOPEN_MS 100  /* minimum time between two attempts to open a stream */
#define LINES_BURST 10 /* log lines about rejected streams */
#define LINES_MS 60000
#define PIECE_BYTES (64u << 10) /* bytes of data per write */

static const char *const protocol[] = { TRANSPORT_PROTOCOL };

/* Frames with data have a stream of their own, so that they do not delay others. */
enum lane_kind {
	LANE_FRAMES,
	LANE_DATA,
	LANES
};

/* The data that follow a frame. They are not copied, and are written piece by piece. */
struct transfer {
	struct list item;
	const uint8_t *data;
	size_t len, sent;
	void *token;
	int status;
};

/* Our stream to a peer, for one kind of frames. */
struct lane {
	struct remote_peer *to;
	enum lane_kind kind;
	struct stream *stream;     /* NULL: closed */
	struct transfer *transfer; /* the transfer in progress, or NULL */
	int64_t busy_ms;           /* since when the stream's queue has not been empty */
	uint64_t reopen_ms;        /* earliest time to reopen the stream */
};

/* A peer that speaks the protocol, or has a stream to us. */
struct remote_peer {
	struct list item;
	struct transport *transport;
	struct peerid id;
	bool up;
	struct lane lanes[LANES];
	struct list streams; /* opened by the peer, oldest first */
};

/* A stream that another peer has opened. This peer only reads from it. */
struct inbound {
	struct list item;
	struct remote_peer *from;
	struct stream *stream; /* NULL: ended, and freed later by on_later */
	struct frames frames;
	bool accepted; /* the hello was accepted; the following fields are valid */
	enum lane_kind kind;
	struct transport_hello hello;
};

struct transport {
	uv_loop_t *loop;
	struct host *host;
	struct transport_hello hello;
	struct transport_events ev;
	struct host_watch watch;
	struct list remotes;
	struct list ended; /* inbound streams to be freed */
	struct list done;  /* finished transfers */
	struct rate lines;
	uv_timer_t later; /* for callbacks that must not run within a call */
	bool closing;
	void (*closed)(void *arg);
	void *closed_arg;
};

static uint64_t now_ms(const struct transport *transport)
{
	return uv_now(transport->loop);
}

static void on_later(uv_timer_t *timer);

static void transport_wake(struct transport *transport)
{
	uv_timer_start(&transport->later, on_later, 0, 0);
}

bool transport_is_unaffiliated(const struct transport_hello *hello)
{
	static const uint8_t none[sizeof(hello->cluster)];

	return memcmp(hello->cluster, none, sizeof(none)) == 0;
}

/* ---- remotes ---- */

static struct remote_peer *find(const struct transport *transport, const struct peerid *id)
{
	list_each_entry (struct remote_peer, remote, &transport->remotes, item)
		if (peerid_equal(&remote->id, id))
			return remote;
	return NULL;
}

static struct remote_peer *find_or_add(struct transport *transport, const struct peerid *id)
{
	struct remote_peer *remote = find(transport, id);

	if (remote)
		return remote;
	remote = calloc(1, sizeof(*remote));
	if (!remote)
		return NULL;
	remote->transport = transport;
	remote->id = *id;
	list_init(&remote->streams);
	for (enum lane_kind k = 0; k < LANES; k++) {
		remote->lanes[k].to = remote;
		remote->lanes[k].kind = k;
	}
	list_add_tail(&transport->remotes, &remote->item);
	return remote;
}

/* Whether this peer reads frames of @remote. */
static bool is_accepted(const struct remote_peer *remote)
{
	list_each_entry (struct inbound, in, &remote->streams, item)
		if (in->accepted)
			return true;
	return false;
}

/* ---- outbound streams ---- */

static void finish_transfer(struct lane *lane, int status)
{
	struct transport *transport = lane->to->transport;

	lane->transfer->status = status;
	list_add_tail(&transport->done, &lane->transfer->item);
	lane->transfer = NULL;
	transport_wake(transport);
}

static void lane_ended(struct lane *lane, int why)
{
	lane->stream = NULL;
	if (lane->transfer)
		finish_transfer(lane, why);
	transport_wake(lane->to->transport);
}

static void lane_reset(struct lane *lane, int why)
{
	if (!lane->stream)
		return;
	stream_reset(lane->stream, YAMUX_RESET_NONE);
	lane_ended(lane, why);
}

static int write_frame(struct lane *lane, uint8_t kind, const void *body, size_t n, size_t data)
{
	const struct frames_head header = { .kind = kind, .len = (uint32_t)n, .data = data };
	struct buf frame = BUF_INIT(0);
	uint8_t head[FRAMES_HEAD];
	int r;

	frames_put_head(&header, head);
	r = buf_append(&frame, head, sizeof(head));
	if (r == 0)
		r = buf_append(&frame, body, n);
	if (stream_queued(lane->stream) == 0)
		lane->busy_ms = clock_mono_ms();
	if (r == 0)
		r = stream_write(lane->stream, frame.data, frame.len);
	buf_deinit(&frame);
	return r;
}

/* Writes as much data as the stream takes. */
static void continue_transfer(struct lane *lane)
{
	struct transfer *transfer = lane->transfer;
	int r = 0;

	while (r == 0 && transfer->sent < transfer->len) {
		size_t left = transfer->len - transfer->sent,
		       n = left < PIECE_BYTES ? left : PIECE_BYTES;

		r = stream_write(lane->stream, transfer->data + transfer->sent, n);
		transfer->sent += r == 0 ? n : 0;
	}
	if (r == 0)
		finish_transfer(lane, 0);
	else if (r != -EAGAIN)
		lane_reset(lane, r);
}

static void on_out_data(void *arg, struct stream *stream, const uint8_t *bytes, size_t n)
{
}

/* The remote peer only reads from this stream, so EOF means that it has stopped reading. */
static void on_out_eof(void *arg, struct stream *stream)
{
	lane_reset(arg, -ECONNRESET);
}

static void on_out_drained(void *arg, struct stream *stream)
{
	struct lane *lane = arg;

	if (lane->transfer)
		continue_transfer(lane);
}

static void on_out_ended(void *arg, struct stream *stream, int why)
{
	lane_ended(arg, why);
}

static const struct stream_ops out_ops = {
	.data = on_out_data, .eof = on_out_eof, .drained = on_out_drained, .ended = on_out_ended
};

static int write_hello(struct lane *lane)
{
	const struct transport_hello *h = &lane->to->transport->hello;
	const uint64_t id = htole64(h->id);
	uint8_t p[HELLO_BYTES] = { FORMAT, (uint8_t)lane->kind };

	memcpy(p + 2, &id, sizeof(id));
	memcpy(p + 10, h->cluster, sizeof(h->cluster));
	return write_frame(lane, TRANSPORT_KIND_HELLO, p, sizeof(p), 0);
}

static int lane_open(struct lane *lane)
{
	struct transport *transport = lane->to->transport;
	int r;

	if (lane->stream)
		return 0;
	if (now_ms(transport) < lane->reopen_ms)
		return -EAGAIN;
	r = host_open(transport->host, &lane->to->id, protocol, 1, &out_ops, lane, &lane->stream);
	if (r < 0)
		return r == -EMFILE ? -EAGAIN : r;
	lane->reopen_ms = now_ms(transport) + REOPEN_MS;
	r = write_hello(lane);
	if (r < 0)
		lane_reset(lane, r);
	return r;
}

/* ---- sending ---- */

int transport_send(struct transport *transport, const struct peerid *to, uint8_t kind,
		   const void *body, size_t n, const void *data, size_t len, void *token)
{
	struct remote_peer *remote = find(transport, to);
	struct transfer *transfer = NULL;
	struct lane *lane;
	int ret;

	assert(kind != TRANSPORT_KIND_HELLO);
	if (n > TRANSPORT_FRAME_MAX || (data && len > TRANSPORT_DATA_MAX))
		return -EFBIG;
	if (transport->closing)
		return -ECANCELED;
	if (!remote || (!remote->up && !is_accepted(remote)))
		return -ENOTCONN;
	lane = &remote->lanes[data ? LANE_DATA : LANE_FRAMES];
	if (lane->transfer)
		return -EAGAIN;
	ret = lane_open(lane);
	if (ret == 0 && data) {
		transfer = malloc(sizeof(*transfer));
		ret = transfer ? 0 : -ENOMEM;
	}
	if (ret == 0)
		ret = write_frame(lane, kind, body, n, data ? len : 0);
	if (ret < 0 || !data) {
		free(transfer);
		return ret;
	}
	*transfer = (struct transfer){ .data = data, .len = len, .token = token };
	lane->transfer = transfer;
	continue_transfer(lane);
	return 0;
}

bool transport_has_backlog(const struct transport *transport, const struct peerid *to, int64_t ms)
{
	const struct remote_peer *remote = find(transport, to);
	const struct lane *lane = remote ? &remote->lanes[LANE_FRAMES] : NULL;

	return lane && lane->stream && stream_queued(lane->stream) > 0 && lane->busy_ms <= ms;
}

/* ---- inbound streams ---- */

static void inbound_ended(struct inbound *in)
{
	struct transport *transport = in->from->transport;

	in->stream = NULL;
	in->accepted = false;
	list_del(&in->item);
	list_add_tail(&transport->ended, &in->item);
	transport_wake(transport);
}

static void inbound_reset(struct inbound *in)
{
	stream_reset(in->stream, YAMUX_RESET_NONE);
	inbound_ended(in);
}

static void reject(struct inbound *in, const struct err *why)
{
	struct transport *transport = in->from->transport;

	if (rate_take(&transport->lines, LINES_BURST, LINES_MS, now_ms(transport)))
		log_warn("rejected message from %s: %s", peerid_text(&in->from->id).s, why->msg);
	else
		log_dbg("rejected message from %s: %s", peerid_text(&in->from->id).s, why->msg);
	inbound_reset(in);
}

static int read_hello(const struct frames_head *head, const uint8_t *body, struct inbound *in,
		      struct err *e)
{
	uint64_t id;

	if (head->len != HELLO_BYTES || head->data > 0)
		return err_set(e, -EPROTO, "invalid hello: %u bytes", head->len);
	if (body[0] != FORMAT || body[1] >= LANES)
		return err_set(e, -EPROTO, "invalid hello: format %u, kind %u", body[0], body[1]);
	memcpy(&id, body + 2, sizeof(id));
	in->hello.id = le64toh(id);
	in->kind = body[1];
	memcpy(in->hello.cluster, body + 10, sizeof(in->hello.cluster));
	return 0;
}

static void reset_streams(struct remote_peer *remote)
{
	while (!list_empty(&remote->streams))
		inbound_reset(container_of(remote->streams.next, struct inbound, item));
}

/* Whether the frames of one more peer can be read. For a member, the streams of a peer that belongs
 * to no cluster are reset if necessary. */
static bool has_room(struct transport *transport, bool for_stranger)
{
	struct remote_peer *evicted = NULL;
	size_t n = 0;

	list_each_entry (struct remote_peer, remote, &transport->remotes, item) {
		bool accepted = is_accepted(remote), stranger = accepted;

		n += accepted;
		list_each_entry (struct inbound, in, &remote->streams, item)
			stranger &= transport_is_unaffiliated(&in->hello);
		if (stranger && !evicted)
			evicted = remote;
	}
	if (n < TRANSPORT_PEERS_MAX)
		return true;
	if (for_stranger || !evicted)
		return false;
	reset_streams(evicted);
	return true;
}

static int on_hello(struct inbound *in, const struct frames_head *head, const uint8_t *body,
		    struct err *e)
{
	struct transport *transport = in->from->transport;
	int r = read_hello(head, body, in, e);
	bool stranger;

	if (r < 0)
		return r;
	stranger = transport_is_unaffiliated(&in->hello);
	if (!transport->ev.accept(transport->ev.arg, &in->from->id, &in->hello, e))
		return -EPERM;
	if (!in->stream)
		return -ECANCELED;
	if (!is_accepted(in->from) && !has_room(transport, stranger))
		return err_set(e, -ENOSPC, "too many peers");
	in->accepted = true;
	in->frames.len_max = stranger ? TRANSPORT_UNAFFILIATED_MAX : TRANSPORT_FRAME_MAX;
	in->frames.data_max = in->kind == LANE_DATA && !stranger ? TRANSPORT_DATA_MAX : 0;
	/* The peer may have opened this stream before its last one ended. */
	list_each_entry_safe (struct inbound, other, &in->from->streams, item)
		if (other != in && other->accepted && other->kind == in->kind)
			inbound_reset(other);
	return 0;
}

/* Checks accepted peers again: this peer may have joined a cluster that is not theirs. */
static void recheck_streams(struct remote_peer *remote)
{
	const struct transport *transport = remote->transport;

	list_each_entry_safe (struct inbound, in, &remote->streams, item) {
		struct err e = { 0 };

		if (in->accepted &&
		    !transport->ev.accept(transport->ev.arg, &remote->id, &in->hello, &e))
			reject(in, &e);
	}
}

void transport_set_hello(struct transport *transport, const struct transport_hello *hello)
{
	transport->hello = *hello;
	list_each_entry (struct remote_peer, remote, &transport->remotes, item) {
		for (size_t k = 0; k < LANES; k++) {
			struct lane *lane = &remote->lanes[k];

			if (lane->stream && (lane->transfer || write_hello(lane) < 0))
				lane_reset(lane, -ECANCELED);
		}
		recheck_streams(remote);
	}
}

static int on_frame(void *arg, const struct frames_head *head, const uint8_t *body, void *data,
		    struct err *e)
{
	struct inbound *in = arg;
	const struct transport *transport = in->from->transport;
	int r;

	if (head->kind == TRANSPORT_KIND_HELLO) {
		raft_free(data);
		return on_hello(in, head, body, e);
	}
	if (!in->accepted)
		return err_set(e, -EPROTO, "the stream does not begin with a hello");
	r = transport->ev.frame(transport->ev.arg, &in->from->id, &in->hello, head->kind, body,
				head->len, data, data ? (size_t)head->data : 0, e);
	if (r < 0)
		return r;
	return in->stream ? 0 : -ECANCELED;
}

static void on_in_data(void *arg, struct stream *stream, const uint8_t *bytes, size_t n)
{
	struct inbound *in = arg;
	struct err e = { 0 };
	int r = frames_feed(&in->frames, bytes, n, on_frame, in, &e);

	if (r < 0 && in->stream)
		reject(in, &e);
}

static void on_in_eof(void *arg, struct stream *stream)
{
	inbound_reset(arg);
}

static void on_in_ended(void *arg, struct stream *stream, int why)
{
	inbound_ended(arg);
}

static const struct stream_ops in_ops = { .data = on_in_data,
					  .eof = on_in_eof,
					  .ended = on_in_ended };

/* At the limit, resets the peer's oldest stream, preferably one without a hello. */
static void make_room(struct remote_peer *remote)
{
	struct inbound *oldest = NULL;
	size_t n = 0;

	list_each_entry (struct inbound, in, &remote->streams, item) {
		n++;
		if (!oldest || (oldest->accepted && !in->accepted))
			oldest = in;
	}
	if (n >= STREAMS_MAX)
		inbound_reset(oldest);
}

static void on_accepted(void *arg, struct stream *stream)
{
	struct transport *transport = arg;
	struct remote_peer *from = find_or_add(transport, stream_peer(stream));
	struct inbound *in = from ? calloc(1, sizeof(*in)) : NULL;

	if (!in) {
		stream_reset(stream, YAMUX_RESET_LIMIT);
		return;
	}
	make_room(from);
	in->from = from;
	in->stream = stream;
	frames_init(&in->frames, HELLO_BYTES, 0);
	list_add_tail(&from->streams, &in->item);
	stream_own(stream, &in_ops, in);
}

/* ---- the host ---- */

static void remote_reset(struct remote_peer *remote, int why)
{
	for (size_t k = 0; k < LANES; k++)
		lane_reset(&remote->lanes[k], why);
}

static void set_up(struct transport *transport, const struct peerid *peer, bool up)
{
	struct remote_peer *remote = up ? find_or_add(transport, peer) : find(transport, peer);

	if (!remote || remote->up == up)
		return;
	remote->up = up;
	if (!up) {
		remote_reset(remote, -ENOTCONN);
		transport_wake(transport);
	}
	transport->ev.connected(transport->ev.arg, &remote->id, up);
}

static void on_up(struct host_watch *w, const struct peerid *peer)
{
	struct transport *transport = container_of(w, struct transport, watch);

	set_up(transport, peer, host_speaks(transport->host, peer, protocol[0]));
}

static void on_down(struct host_watch *w, const struct peerid *peer)
{
	set_up(container_of(w, struct transport, watch), peer, false);
}

/* ---- members ---- */

bool transport_is_up(const struct transport *transport, const struct peerid *peer)
{
	const struct remote_peer *remote = find(transport, peer);

	return remote && remote->up;
}

struct peerid transport_first_hop(const struct transport *transport, const struct peerid *peer)
{
	struct peerid relay;

	return host_relay_of(transport->host, peer, &relay) ? relay : *peer;
}

void transport_reset_peer(struct transport *transport, const struct peerid *peer)
{
	struct remote_peer *remote = find(transport, peer);

	if (!remote)
		return;
	remote_reset(remote, -ECANCELED);
	reset_streams(remote);
}

void transport_keep(struct transport *transport, const struct peerid *peer)
{
	host_keep_mutual(transport->host, peer);
}

/* ---- setup and closing ---- */

static void on_later_closed(uv_handle_t *timer)
{
	struct transport *transport = container_of(timer, struct transport, later);
	void (*closed)(void *) = transport->closed;
	void *arg = transport->closed_arg;

	free(transport);
	closed(arg);
}

static void on_later(uv_timer_t *timer)
{
	struct transport *transport = container_of(timer, struct transport, later);

	while (!list_empty(&transport->done)) {
		struct transfer *transfer =
		    container_of(transport->done.next, struct transfer, item);

		list_del(&transfer->item);
		transport->ev.sent(transport->ev.arg, transfer->token, transfer->status);
		free(transfer);
	}
	list_each_entry_safe (struct inbound, in, &transport->ended, item) {
		list_del(&in->item);
		frames_clear(&in->frames);
		free(in);
	}
	list_each_entry_safe (struct remote_peer, remote, &transport->remotes, item) {
		bool needed = remote->up || !list_empty(&remote->streams) ||
			      remote->lanes[LANE_FRAMES].stream || remote->lanes[LANE_DATA].stream;

		if (!needed || transport->closing) {
			list_del(&remote->item);
			free(remote);
		}
	}
	if (transport->closing)
		uv_close((uv_handle_t *)&transport->later, on_later_closed);
}

int transport_new(uv_loop_t *loop, struct host *host, const struct transport_hello *hello,
		  const struct transport_events *events, struct transport **ret, struct err *e)
{
	struct transport *transport = calloc(1, sizeof(*transport));
	const struct stream_protocol p = { protocol[0], on_accepted, transport };
	int r = transport ? host_serve(host, &p) : -ENOMEM;

	if (r < 0) {
		free(transport);
		return err_sys(e, r, "starting raft's transport");
	}
	transport->loop = loop;
	transport->host = host;
	transport->hello = *hello;
	transport->ev = *events;
	list_init(&transport->remotes);
	list_init(&transport->ended);
	list_init(&transport->done);
	uv_timer_init(transport->loop, &transport->later);
	transport->watch = (struct host_watch){ .up = on_up, .changed = on_up, .down = on_down };
	host_watch(transport->host, &transport->watch);
	*ret = transport;
	return 0;
}

void transport_close(struct transport *transport, void (*closed)(void *arg), void *arg)
{
	transport->closing = true;
	transport->closed = closed;
	transport->closed_arg = arg;
	host_unserve(transport->host, protocol[0]);
	host_unwatch(transport->host, &transport->watch);
	list_each_entry (struct remote_peer, remote, &transport->remotes, item)
		transport_reset_peer(transport, &remote->id);
	transport_wake(transport);
}
