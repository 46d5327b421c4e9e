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
#define STREAMS_MAX 4  /* per peer: two in use, and two that replace them */
#define REOPEN_MS 100  /* minimum time between two attempts to open a stream */
#define LINES_BURST 10 /* log lines about rejected streams */
#define LINES_MS 60000
#define PIECE_BYTES (64u << 10) /* of data per write */

static const char *const protocol[] = { TRANSPORT_PROTOCOL };

/* Frames with data have a stream of their own, so that they do not delay others. */
enum lane_kind {
	LANE_FRAMES,
	LANE_DATA,
	LANES
};

/* The data behind a frame. They are not copied, and are written piece by piece. */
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
	struct transfer *transfer; /* in progress */
	int64_t busy_ms;           /* since when the stream's queue has not been empty */
	uint64_t reopen_ms;        /* earliest time to open it again */
};

/* A peer that speaks the protocol, or has a stream to us. */
struct remote_peer {
	struct list item;
	struct transport *t;
	struct peerid id;
	bool up;
	struct lane lanes[LANES];
	struct list streams; /* opened by the peer, oldest first */
};

/* A stream that a peer has opened; only read. */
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

static uint64_t now_ms(const struct transport *t)
{
	return uv_now(t->loop);
}

static void on_later(uv_timer_t *timer);

static void transport_wake(struct transport *t)
{
	uv_timer_start(&t->later, on_later, 0, 0);
}

bool transport_is_unaffiliated(const struct transport_hello *hello)
{
	static const uint8_t none[sizeof(hello->cluster)];

	return memcmp(hello->cluster, none, sizeof(none)) == 0;
}

/* ---- remotes ---- */

static struct remote_peer *find(const struct transport *t, const struct peerid *id)
{
	list_each_entry (struct remote_peer, r, &t->remotes, item)
		if (peerid_equal(&r->id, id))
			return r;
	return NULL;
}

static struct remote_peer *find_or_add(struct transport *t, const struct peerid *id)
{
	struct remote_peer *r = find(t, id);

	if (r)
		return r;
	r = calloc(1, sizeof(*r));
	if (!r)
		return NULL;
	r->t = t;
	r->id = *id;
	list_init(&r->streams);
	for (enum lane_kind k = 0; k < LANES; k++) {
		r->lanes[k].to = r;
		r->lanes[k].kind = k;
	}
	list_add_tail(&t->remotes, &r->item);
	return r;
}

/* Whether this peer reads frames of @r. */
static bool is_accepted(const struct remote_peer *r)
{
	list_each_entry (struct inbound, in, &r->streams, item)
		if (in->accepted)
			return true;
	return false;
}

/* ---- outbound streams ---- */

static void finish_transfer(struct lane *l, int status)
{
	struct transport *t = l->to->t;

	l->transfer->status = status;
	list_add_tail(&t->done, &l->transfer->item);
	l->transfer = NULL;
	transport_wake(t);
}

static void lane_ended(struct lane *l, int why)
{
	l->stream = NULL;
	if (l->transfer)
		finish_transfer(l, why);
	transport_wake(l->to->t);
}

static void lane_reset(struct lane *l, int why)
{
	if (!l->stream)
		return;
	stream_reset(l->stream, YAMUX_RESET_NONE);
	lane_ended(l, why);
}

static int write_frame(struct lane *l, uint8_t kind, const void *p, size_t n, size_t data)
{
	const struct frames_head h = { .kind = kind, .len = (uint32_t)n, .data = data };
	struct buf frame = BUF_INIT(0);
	uint8_t head[FRAMES_HEAD];
	int r;

	frames_put_head(&h, head);
	r = buf_append(&frame, head, sizeof(head));
	if (r == 0)
		r = buf_append(&frame, p, n);
	if (stream_queued(l->stream) == 0)
		l->busy_ms = clock_mono_ms();
	if (r == 0)
		r = stream_write(l->stream, frame.data, frame.len);
	buf_deinit(&frame);
	return r;
}

/* Writes as much data as the stream takes. */
static void continue_transfer(struct lane *l)
{
	struct transfer *x = l->transfer;
	int r = 0;

	while (r == 0 && x->sent < x->len) {
		size_t left = x->len - x->sent, n = left < PIECE_BYTES ? left : PIECE_BYTES;

		r = stream_write(l->stream, x->data + x->sent, n);
		x->sent += r == 0 ? n : 0;
	}
	if (r == 0)
		finish_transfer(l, 0);
	else if (r != -EAGAIN)
		lane_reset(l, r);
}

static void on_out_data(void *arg, struct stream *s, const uint8_t *p, size_t n)
{
}

/* A peer that closes a stream that it only reads will read no more. */
static void on_out_eof(void *arg, struct stream *s)
{
	lane_reset(arg, -ECONNRESET);
}

static void on_out_drained(void *arg, struct stream *s)
{
	struct lane *l = arg;

	if (l->transfer)
		continue_transfer(l);
}

static void on_out_ended(void *arg, struct stream *s, int why)
{
	lane_ended(arg, why);
}

static const struct stream_ops out_ops = {
	.data = on_out_data, .eof = on_out_eof, .drained = on_out_drained, .ended = on_out_ended
};

static int write_hello(struct lane *l)
{
	const struct transport_hello *h = &l->to->t->hello;
	const uint64_t id = htole64(h->id);
	uint8_t p[HELLO_BYTES] = { FORMAT, (uint8_t)l->kind };

	memcpy(p + 2, &id, sizeof(id));
	memcpy(p + 10, h->cluster, sizeof(h->cluster));
	return write_frame(l, TRANSPORT_KIND_HELLO, p, sizeof(p), 0);
}

static int lane_open(struct lane *l)
{
	struct transport *t = l->to->t;
	int r;

	if (l->stream)
		return 0;
	if (now_ms(t) < l->reopen_ms)
		return -EAGAIN;
	r = host_open(t->host, &l->to->id, protocol, 1, &out_ops, l, &l->stream);
	if (r < 0)
		return r == -EMFILE ? -EAGAIN : r;
	l->reopen_ms = now_ms(t) + REOPEN_MS;
	r = write_hello(l);
	if (r < 0)
		lane_reset(l, r);
	return r;
}

/* ---- sending ---- */

int transport_send(struct transport *t, const struct peerid *to, uint8_t kind, const void *p,
		   size_t n, const void *data, size_t len, void *token)
{
	struct remote_peer *r = find(t, to);
	struct transfer *x = NULL;
	struct lane *l;
	int ret;

	assert(kind != TRANSPORT_KIND_HELLO);
	if (n > TRANSPORT_FRAME_MAX || (data && len > TRANSPORT_DATA_MAX))
		return -EFBIG;
	if (t->closing)
		return -ECANCELED;
	if (!r || (!r->up && !is_accepted(r)))
		return -ENOTCONN;
	l = &r->lanes[data ? LANE_DATA : LANE_FRAMES];
	if (l->transfer)
		return -EAGAIN;
	ret = lane_open(l);
	if (ret == 0 && data) {
		x = malloc(sizeof(*x));
		ret = x ? 0 : -ENOMEM;
	}
	if (ret == 0)
		ret = write_frame(l, kind, p, n, data ? len : 0);
	if (ret < 0 || !data) {
		free(x);
		return ret;
	}
	*x = (struct transfer){ .data = data, .len = len, .token = token };
	l->transfer = x;
	continue_transfer(l);
	return 0;
}

bool transport_has_backlog(const struct transport *t, const struct peerid *to, int64_t ms)
{
	const struct remote_peer *r = find(t, to);
	const struct lane *l = r ? &r->lanes[LANE_FRAMES] : NULL;

	return l && l->stream && stream_queued(l->stream) > 0 && l->busy_ms <= ms;
}

/* ---- inbound streams ---- */

static void inbound_ended(struct inbound *in)
{
	struct transport *t = in->from->t;

	in->stream = NULL;
	in->accepted = false;
	list_del(&in->item);
	list_add_tail(&t->ended, &in->item);
	transport_wake(t);
}

static void inbound_reset(struct inbound *in)
{
	stream_reset(in->stream, YAMUX_RESET_NONE);
	inbound_ended(in);
}

static void reject(struct inbound *in, const struct err *why)
{
	struct transport *t = in->from->t;

	if (rate_take(&t->lines, LINES_BURST, LINES_MS, now_ms(t)))
		log_warn("rejected message from %s: %s", peerid_text(&in->from->id).s, why->msg);
	else
		log_dbg("rejected message from %s: %s", peerid_text(&in->from->id).s, why->msg);
	inbound_reset(in);
}

static int read_hello(const struct frames_head *head, const uint8_t *p, struct inbound *in,
		      struct err *e)
{
	uint64_t id;

	if (head->len != HELLO_BYTES || head->data > 0)
		return err_set(e, -EPROTO, "invalid hello: %u bytes", head->len);
	if (p[0] != FORMAT || p[1] >= LANES)
		return err_set(e, -EPROTO, "invalid hello: format %u, kind %u", p[0], p[1]);
	memcpy(&id, p + 2, sizeof(id));
	in->hello.id = le64toh(id);
	in->kind = p[1];
	memcpy(in->hello.cluster, p + 10, sizeof(in->hello.cluster));
	return 0;
}

static void reset_streams(struct remote_peer *r)
{
	while (!list_empty(&r->streams))
		inbound_reset(container_of(r->streams.next, struct inbound, item));
}

/* Whether the frames of one more peer can be read. For a member, the streams of a peer that belongs
 * to no cluster are reset if necessary. */
static bool has_room(struct transport *t, bool for_stranger)
{
	struct remote_peer *evicted = NULL;
	size_t n = 0;

	list_each_entry (struct remote_peer, r, &t->remotes, item) {
		bool accepted = is_accepted(r), stranger = accepted;

		n += accepted;
		list_each_entry (struct inbound, in, &r->streams, item)
			stranger &= transport_is_unaffiliated(&in->hello);
		if (stranger && !evicted)
			evicted = r;
	}
	if (n < TRANSPORT_PEERS_MAX)
		return true;
	if (for_stranger || !evicted)
		return false;
	reset_streams(evicted);
	return true;
}

static int on_hello(struct inbound *in, const struct frames_head *head, const uint8_t *p,
		    struct err *e)
{
	struct transport *t = in->from->t;
	int r = read_hello(head, p, in, e);
	bool stranger;

	if (r < 0)
		return r;
	stranger = transport_is_unaffiliated(&in->hello);
	if (!t->ev.accept(t->ev.arg, &in->from->id, &in->hello, e))
		return -EPERM;
	if (!in->stream)
		return -ECANCELED;
	if (!is_accepted(in->from) && !has_room(t, stranger))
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
static void recheck_streams(struct remote_peer *r)
{
	const struct transport *t = r->t;

	list_each_entry_safe (struct inbound, in, &r->streams, item) {
		struct err e = { 0 };

		if (in->accepted && !t->ev.accept(t->ev.arg, &r->id, &in->hello, &e))
			reject(in, &e);
	}
}

void transport_set_hello(struct transport *t, const struct transport_hello *hello)
{
	t->hello = *hello;
	list_each_entry (struct remote_peer, r, &t->remotes, item) {
		for (size_t k = 0; k < LANES; k++) {
			struct lane *l = &r->lanes[k];

			if (l->stream && (l->transfer || write_hello(l) < 0))
				lane_reset(l, -ECANCELED);
		}
		recheck_streams(r);
	}
}

static int on_frame(void *arg, const struct frames_head *head, const uint8_t *p, void *data,
		    struct err *e)
{
	struct inbound *in = arg;
	const struct transport *t = in->from->t;
	int r;

	if (head->kind == TRANSPORT_KIND_HELLO) {
		raft_free(data);
		return on_hello(in, head, p, e);
	}
	if (!in->accepted)
		return err_set(e, -EPROTO, "the stream does not begin with a hello");
	r = t->ev.frame(t->ev.arg, &in->from->id, &in->hello, head->kind, p, head->len, data,
			data ? (size_t)head->data : 0, e);
	if (r < 0)
		return r;
	return in->stream ? 0 : -ECANCELED;
}

static void on_in_data(void *arg, struct stream *s, const uint8_t *p, size_t n)
{
	struct inbound *in = arg;
	struct err e = { 0 };
	int r = frames_feed(&in->frames, p, n, on_frame, in, &e);

	if (r < 0 && in->stream)
		reject(in, &e);
}

static void on_in_eof(void *arg, struct stream *s)
{
	inbound_reset(arg);
}

static void on_in_ended(void *arg, struct stream *s, int why)
{
	inbound_ended(arg);
}

static const struct stream_ops in_ops = { .data = on_in_data,
					  .eof = on_in_eof,
					  .ended = on_in_ended };

/* At the limit, resets the peer's oldest stream, preferably one without a hello. */
static void make_room(struct remote_peer *r)
{
	struct inbound *oldest = NULL;
	size_t n = 0;

	list_each_entry (struct inbound, in, &r->streams, item) {
		n++;
		if (!oldest || (oldest->accepted && !in->accepted))
			oldest = in;
	}
	if (n >= STREAMS_MAX)
		inbound_reset(oldest);
}

static void on_accepted(void *arg, struct stream *s)
{
	struct transport *t = arg;
	struct remote_peer *from = find_or_add(t, stream_peer(s));
	struct inbound *in = from ? calloc(1, sizeof(*in)) : NULL;

	if (!in) {
		stream_reset(s, YAMUX_RESET_LIMIT);
		return;
	}
	make_room(from);
	in->from = from;
	in->stream = s;
	frames_init(&in->frames, HELLO_BYTES, 0);
	list_add_tail(&from->streams, &in->item);
	stream_own(s, &in_ops, in);
}

/* ---- the host ---- */

static void remote_reset(struct remote_peer *r, int why)
{
	for (size_t k = 0; k < LANES; k++)
		lane_reset(&r->lanes[k], why);
}

static void set_up(struct transport *t, const struct peerid *peer, bool up)
{
	struct remote_peer *r = up ? find_or_add(t, peer) : find(t, peer);

	if (!r || r->up == up)
		return;
	r->up = up;
	if (!up) {
		remote_reset(r, -ENOTCONN);
		transport_wake(t);
	}
	t->ev.connected(t->ev.arg, &r->id, up);
}

static void on_up(struct host_watch *w, const struct peerid *peer)
{
	struct transport *t = container_of(w, struct transport, watch);

	set_up(t, peer, host_speaks(t->host, peer, protocol[0]));
}

static void on_down(struct host_watch *w, const struct peerid *peer)
{
	set_up(container_of(w, struct transport, watch), peer, false);
}

/* ---- members ---- */

bool transport_is_up(const struct transport *t, const struct peerid *peer)
{
	const struct remote_peer *r = find(t, peer);

	return r && r->up;
}

void transport_reset_peer(struct transport *t, const struct peerid *peer)
{
	struct remote_peer *r = find(t, peer);

	if (!r)
		return;
	remote_reset(r, -ECANCELED);
	reset_streams(r);
}

void transport_keep(struct transport *t, const struct peerid *peer)
{
	host_keep_mutual(t->host, peer);
}

/* ---- setup and closing ---- */

static void on_later_closed(uv_handle_t *timer)
{
	struct transport *t = container_of(timer, struct transport, later);
	void (*closed)(void *) = t->closed;
	void *arg = t->closed_arg;

	free(t);
	closed(arg);
}

static void on_later(uv_timer_t *timer)
{
	struct transport *t = container_of(timer, struct transport, later);

	while (!list_empty(&t->done)) {
		struct transfer *x = container_of(t->done.next, struct transfer, item);

		list_del(&x->item);
		t->ev.sent(t->ev.arg, x->token, x->status);
		free(x);
	}
	list_each_entry_safe (struct inbound, in, &t->ended, item) {
		list_del(&in->item);
		frames_clear(&in->frames);
		free(in);
	}
	list_each_entry_safe (struct remote_peer, r, &t->remotes, item) {
		bool needed = r->up || !list_empty(&r->streams) || r->lanes[LANE_FRAMES].stream ||
			      r->lanes[LANE_DATA].stream;

		if (!needed || t->closing) {
			list_del(&r->item);
			free(r);
		}
	}
	if (t->closing)
		uv_close((uv_handle_t *)&t->later, on_later_closed);
}

int transport_new(uv_loop_t *loop, struct host *host, const struct transport_hello *hello,
		  const struct transport_events *ev, struct transport **ret, struct err *e)
{
	struct transport *t = calloc(1, sizeof(*t));
	const struct stream_protocol p = { protocol[0], on_accepted, t };
	int r = t ? host_serve(host, &p) : -ENOMEM;

	if (r < 0) {
		free(t);
		return err_sys(e, r, "starting raft's transport");
	}
	t->loop = loop;
	t->host = host;
	t->hello = *hello;
	t->ev = *ev;
	list_init(&t->remotes);
	list_init(&t->ended);
	list_init(&t->done);
	uv_timer_init(t->loop, &t->later);
	t->watch = (struct host_watch){ .up = on_up, .changed = on_up, .down = on_down };
	host_watch(t->host, &t->watch);
	*ret = t;
	return 0;
}

void transport_close(struct transport *t, void (*closed)(void *arg), void *arg)
{
	t->closing = true;
	t->closed = closed;
	t->closed_arg = arg;
	host_unserve(t->host, protocol[0]);
	host_unwatch(t->host, &t->watch);
	list_each_entry (struct remote_peer, r, &t->remotes, item)
		transport_reset_peer(t, &r->id);
	transport_wake(t);
}
