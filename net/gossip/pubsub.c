#include "net/gossip/pubsub.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>

#include "net/connection/conn.h"
#include "net/connection/frame.h"
#include "net/connection/inbox.h"
#include "net/connection/yamux.h"
#include "util/container.h"
#include "util/rate.h"

#define LOG_AREA "pubsub"
#include "util/log.h"

#define STRIKES_KEPT 256 /* strikes kept for all peers together; the oldest are overwritten */
#define REFUSAL_LINES 20 /* in a burst; then one per interval, the others at debug level */
#define REFUSAL_LINE_MS 10000

static const char *const protocol[] = { PUBSUB_PROTOCOL };

struct peer {
	struct list item;
	struct pubsub *pubsub;
	struct peerid id;
	bool connected;
	struct stream *out; /* our stream to the peer */
	uint64_t retry_ms;  /* when to reopen @out; 0: not scheduled */
};

struct strike {
	struct peerid id;
	uint64_t at_ms;
};

struct pubsub {
	struct host *host;
	uv_loop_t *loop;
	struct gossip *gossip;
	struct host_watch watch;
	struct inbox inbox; /* one stream of each peer */
	struct list peers;
	struct strike strikes[STRIKES_KEPT]; /* a ring */
	size_t n_strikes;                    /* added since the start */
	struct rate refusal_lines;
	struct buf frame; /* the one being sent */
	uv_timer_t timer;
	void (*closed)(void *arg);
	void *closed_arg;
};

/* ---- peers ---- */

static struct peer *pubsub_find(struct pubsub *pubsub, const struct peerid *id)
{
	list_each_entry (struct peer, peer, &pubsub->peers, item)
		if (peerid_equal(&peer->id, id))
			return peer;
	return NULL;
}

static struct peer *pubsub_get(struct pubsub *pubsub, const struct peerid *id)
{
	struct peer *peer = pubsub_find(pubsub, id);

	if (peer)
		return peer;
	peer = calloc(1, sizeof(*peer));
	if (!peer)
		return NULL;
	peer->pubsub = pubsub;
	peer->id = *id;
	list_add_tail(&pubsub->peers, &peer->item);
	return peer;
}

/* Frees the peer if it is not connected, and this peer has no stream to it. */
static void free_if_unused(struct peer *peer)
{
	if (peer->connected || peer->out)
		return;
	list_del(&peer->item);
	free(peer);
}

/* ---- timer ---- */

static void on_timer(uv_timer_t *timer);

/* Sets the timer for the next deadline. */
static void pubsub_schedule(struct pubsub *pubsub)
{
	uint64_t now = uv_now(pubsub->loop), next = gossip_deadline(pubsub->gossip);

	list_each_entry (const struct peer, peer, &pubsub->peers, item)
		if (peer->retry_ms > 0 && peer->retry_ms < next)
			next = peer->retry_ms;
	uv_timer_start(&pubsub->timer, on_timer, next > now ? next - now : 0, 0);
}

/* ---- outgoing streams ---- */

static void out_failed(struct peer *peer)
{
	peer->out = NULL;
	gossip_peer_down(peer->pubsub->gossip, &peer->id);
	if (!peer->connected)
		return;
	peer->retry_ms = uv_now(peer->pubsub->loop) + 1 + randombytes_uniform(PUBSUB_REOPEN_MS);
	pubsub_schedule(peer->pubsub);
}

/* The peer must not send on our stream: received data is dropped. */
static void on_out_data(void *arg, struct stream *stream, const uint8_t *data, size_t n)
{
}

static void on_out_eof(void *arg, struct stream *stream)
{
	stream_reset(stream, YAMUX_RESET_NONE);
	out_failed(arg);
}

static void on_out_ended(void *arg, struct stream *stream, int why)
{
	struct peer *peer = arg;

	out_failed(peer);
	free_if_unused(peer);
}

/* Opens a stream if the peer supports gossip, and sends our subscriptions. */
static void open_stream(struct peer *peer)
{
	static const struct stream_ops ops = {
		.data = on_out_data,
		.eof = on_out_eof,
		.ended = on_out_ended,
	};
	struct pubsub *pubsub = peer->pubsub;

	peer->retry_ms = 0;
	if (!host_speaks(pubsub->host, &peer->id, PUBSUB_PROTOCOL))
		return;
	if (host_open(pubsub->host, &peer->id, protocol, 1, &ops, peer, &peer->out) < 0) {
		out_failed(peer);
		return;
	}
	if (gossip_peer_up(pubsub->gossip, &peer->id, conn_is_dialer(stream_conn(peer->out)),
			   uv_now(pubsub->loop)) < 0) {
		stream_reset(peer->out, YAMUX_RESET_LIMIT);
		out_failed(peer);
		return;
	}
	pubsub_schedule(pubsub);
}

static bool on_send(void *arg, const struct peerid *to, const uint8_t *frame, size_t n)
{
	struct pubsub *pubsub = arg;
	struct peer *peer = pubsub_find(pubsub, to);
	size_t queued;

	if (!peer || !peer->out)
		return false;
	buf_reset(&pubsub->frame);
	if (frame_write(frame, n, &pubsub->frame) < 0)
		return false;
	queued = stream_queued(peer->out);
	if (queued > 0 && queued + pubsub->frame.len > PUBSUB_QUEUE_MAX)
		return false;
	return stream_write(peer->out, pubsub->frame.data, pubsub->frame.len) == 0;
}

static bool relay_of(void *arg, const struct peerid *peer, struct peerid *ret)
{
	const struct pubsub *pubsub = arg;

	return host_relay_of(pubsub->host, peer, ret);
}

/* ---- incoming streams ---- */

static bool is_ignored(const struct pubsub *pubsub, const struct peerid *id)
{
	size_t n = pubsub->n_strikes < STRIKES_KEPT ? pubsub->n_strikes : STRIKES_KEPT;
	uint64_t now = uv_now(pubsub->loop);
	unsigned strikes = 0;

	for (size_t i = 0; i < n; i++)
		strikes += now - pubsub->strikes[i].at_ms < PUBSUB_STRIKES_MS &&
			   peerid_equal(&pubsub->strikes[i].id, id);
	return strikes >= PUBSUB_STRIKES_MAX;
}

static int on_frame(void *arg, const struct peerid *from, const uint8_t *frame, size_t n,
		    struct err *e)
{
	struct pubsub *pubsub = arg;
	int r = gossip_feed(pubsub->gossip, from, frame, n, uv_now(pubsub->loop), e);

	return r == -EBADMSG ? r : 0;
}

/* Counts malformed frames. */
static void note_rejected(struct pubsub *pubsub, const struct peerid *from, int r,
			  const struct err *why)
{
	char id[PEERID_TEXT_MAX];

	peerid_format(from, id);
	if (r != -ENOMEM)
		pubsub->strikes[pubsub->n_strikes++ % STRIKES_KEPT] =
		    (struct strike){ *from, uv_now(pubsub->loop) };
	if (!rate_take(&pubsub->refusal_lines, REFUSAL_LINES, REFUSAL_LINE_MS,
		       uv_now(pubsub->loop)))
		log_dbg("gossip from %s rejected: %s; resetting the stream", id, why->msg);
	else if (is_ignored(pubsub, from))
		log_warn(
		    "gossip from %s rejected repeatedly: %s; ignoring the peer for some minutes",
		    id, why->msg);
	else
		log_info("gossip from %s rejected: %s; resetting the stream", id, why->msg);
}

static void on_in_ended(void *arg, const struct peerid *from, int r, const struct err *e)
{
	struct pubsub *pubsub = arg;

	if (r < 0)
		note_rejected(pubsub, from, r, e);
	gossip_peer_silent(pubsub->gossip, from);
}

/* A new stream of a peer replaces the previous one. */
static void on_accepted(void *arg, struct stream *stream)
{
	struct pubsub *pubsub = arg;

	if (is_ignored(pubsub, stream_peer(stream))) {
		stream_reset(stream, YAMUX_RESET_LIMIT);
		return;
	}
	inbox_reset(&pubsub->inbox, stream_peer(stream), YAMUX_RESET_NONE);
	inbox_accept(&pubsub->inbox, stream);
}

/* ---- events of the host ---- */

/* The peer is connected, or may support gossip now. */
static void on_up(struct host_watch *watch, const struct peerid *id)
{
	struct pubsub *pubsub = container_of(watch, struct pubsub, watch);
	struct peer *peer = pubsub_get(pubsub, id);

	if (!peer)
		return;
	peer->connected = true;
	if (!peer->out)
		open_stream(peer);
}

static void on_down(struct host_watch *watch, const struct peerid *id)
{
	struct pubsub *pubsub = container_of(watch, struct pubsub, watch);
	struct peer *peer = pubsub_find(pubsub, id);

	if (!peer)
		return;
	peer->connected = false;
	peer->retry_ms = 0;
	free_if_unused(peer);
}

static void on_timer(uv_timer_t *timer)
{
	struct pubsub *pubsub = timer->data;
	uint64_t now = uv_now(pubsub->loop);

	gossip_tick(pubsub->gossip, now);
	list_each_entry_safe (struct peer, peer, &pubsub->peers, item)
		if (peer->retry_ms > 0 && peer->retry_ms <= now)
			open_stream(peer);
	pubsub_schedule(pubsub);
}

/* ---- public functions ---- */

int pubsub_new(struct host *host, uv_loop_t *loop, const struct gossip_config *cfg,
	       struct pubsub **ret, struct err *e)
{
	struct pubsub *pubsub = calloc(1, sizeof(*pubsub));
	const struct stream_protocol offer = { PUBSUB_PROTOCOL, on_accepted, pubsub };
	struct gossip_config ours = *cfg;
	int r;

	if (!pubsub)
		return err_sys(e, -ENOMEM, "gossip");
	pubsub->host = host;
	pubsub->loop = loop;
	buf_init(&pubsub->frame, 0);
	list_init(&pubsub->peers);
	pubsub->inbox = (struct inbox){ .frame_max = GOSSIP_RPC_MAX,
					.partial_max = PUBSUB_PARTIAL_MAX,
					.frame = on_frame,
					.ended = on_in_ended,
					.arg = pubsub };
	list_init(&pubsub->inbox.streams);
	ours.send = on_send;
	ours.relay_of = relay_of;
	ours.arg = pubsub;
	r = gossip_new(&ours, uv_now(loop), &pubsub->gossip);
	if (r == 0)
		r = host_serve(host, &offer);
	if (r < 0) {
		gossip_free(pubsub->gossip);
		free(pubsub);
		return err_sys(e, r, "gossip");
	}
	uv_timer_init(loop, &pubsub->timer);
	pubsub->timer.data = pubsub;
	pubsub->watch = (struct host_watch){ .up = on_up, .changed = on_up, .down = on_down };
	host_watch(host, &pubsub->watch);
	pubsub_schedule(pubsub);
	*ret = pubsub;
	return 0;
}

static void pubsub_on_closed(uv_handle_t *timer)
{
	struct pubsub *pubsub = timer->data;
	void (*closed)(void *arg) = pubsub->closed;
	void *arg = pubsub->closed_arg;

	gossip_free(pubsub->gossip);
	buf_deinit(&pubsub->frame);
	free(pubsub);
	if (closed)
		closed(arg);
}

void pubsub_close(struct pubsub *pubsub, void (*closed)(void *arg), void *arg)
{
	pubsub->closed = closed;
	pubsub->closed_arg = arg;
	uv_close((uv_handle_t *)&pubsub->timer, pubsub_on_closed);
}

int pubsub_subscribe(struct pubsub *pubsub, const struct gossip_topic *topic)
{
	return gossip_subscribe(pubsub->gossip, topic);
}

void pubsub_leave(struct pubsub *pubsub, const char *topic)
{
	gossip_leave(pubsub->gossip, topic);
}

void pubsub_forget_messages(struct pubsub *pubsub, const char *topic)
{
	gossip_forget_messages(pubsub->gossip, topic);
}

void pubsub_request_greetings(struct pubsub *pubsub)
{
	list_each_entry (struct peer, peer, &pubsub->peers, item) {
		if (!peer->connected || !peer->out)
			continue;
		stream_reset(peer->out, YAMUX_RESET_NONE);
		out_failed(peer);
		open_stream(peer);
	}
}

int pubsub_publish(struct pubsub *pubsub, const char *topic, const void *data, size_t n,
		   size_t *ret_reached)
{
	return gossip_publish(pubsub->gossip, topic, data, n, uv_now(pubsub->loop), ret_reached);
}

int pubsub_publish_latest(struct pubsub *pubsub, const char *topic, const char *key,
			  uint64_t valid_ms, const void *data, size_t n, size_t *ret_reached)
{
	uint64_t now = uv_now(pubsub->loop);

	return gossip_publish_latest(pubsub->gossip, topic, key, now + valid_ms, data, n, now,
				     ret_reached);
}

size_t pubsub_cloned(const struct pubsub *pubsub, struct peerid *ret, size_t cap)
{
	return gossip_cloned(pubsub->gossip, uv_now(pubsub->loop), ret, cap);
}

struct gossip *pubsub_gossip(struct pubsub *pubsub)
{
	return pubsub->gossip;
}
