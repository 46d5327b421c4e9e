#include "net/bitswap/exchange.h"

#include <errno.h>
#include <stdlib.h>

#include "net/connection/frame.h"
#include "net/connection/inbox.h"
#include "net/connection/yamux.h"
#include "util/container.h"
#include "util/list.h"

#define LOG_AREA "bitswap"
#include "util/log.h"

static const char *const protocol[] = { EXCHANGE_PROTOCOL };

/* A peer that takes part in bitswap. */
struct partner {
	struct list item;
	struct exchange *exchange;
	struct peerid id;
	bool speaks;        /* it supports the protocol */
	unsigned inbound;   /* number of the peer's streams to us */
	struct stream *out; /* our stream to the peer; received data is ignored */
};

struct exchange {
	struct host *host;
	uv_loop_t *loop;
	struct bitswap *bitswap;
	struct host_watch watch;
	struct inbox inbox;
	struct list partners;
	uv_timer_t timer;
	bool closing;
	void (*closed)(void *arg);
	void *closed_arg;
};

static uint64_t exchange_now_ms(const struct exchange *exchange)
{
	return uv_now(exchange->loop);
}

/* ---- peers ---- */

static struct partner *exchange_find(struct exchange *exchange, const struct peerid *id)
{
	list_each_entry (struct partner, partner, &exchange->partners, item)
		if (peerid_equal(&partner->id, id))
			return partner;
	return NULL;
}

static struct partner *exchange_get(struct exchange *exchange, const struct peerid *id)
{
	struct partner *partner = exchange_find(exchange, id);

	if (partner)
		return partner;
	if (bitswap_peer_up(exchange->bitswap, id, exchange_now_ms(exchange)) < 0)
		return NULL;
	partner = calloc(1, sizeof(*partner));
	if (!partner) {
		bitswap_peer_down(exchange->bitswap, id, exchange_now_ms(exchange));
		return NULL;
	}
	partner->exchange = exchange;
	partner->id = *id;
	list_add_tail(&exchange->partners, &partner->item);
	return partner;
}

static void partner_free(struct partner *partner)
{
	if (partner->out)
		stream_reset(partner->out, YAMUX_RESET_NONE);
	list_del(&partner->item);
	free(partner);
}

/* Frees the peer if it no longer takes part. */
static void free_if_unused(struct partner *partner)
{
	const struct peerid id = partner->id;
	struct exchange *exchange = partner->exchange;

	if (partner->speaks || partner->inbound > 0)
		return;
	partner_free(partner);
	bitswap_peer_down(exchange->bitswap, &id, exchange_now_ms(exchange));
}

/* ---- timer ---- */

static void on_timer(uv_timer_t *timer);

/* Sets the timer for the next deadline. To be called after everything that may have changed it. */
static void exchange_schedule(struct exchange *exchange)
{
	uint64_t now = exchange_now_ms(exchange), next = bitswap_deadline(exchange->bitswap);

	if (next == UINT64_MAX)
		uv_timer_stop(&exchange->timer);
	else
		uv_timer_start(&exchange->timer, on_timer, next > now ? next - now : 0, 0);
}

static void on_timer(uv_timer_t *timer)
{
	struct exchange *exchange = container_of(timer, struct exchange, timer);

	bitswap_tick(exchange->bitswap, exchange_now_ms(exchange));
	exchange_schedule(exchange);
}

/* ---- outgoing streams ---- */

static void on_out_data(void *arg, struct stream *stream, const uint8_t *data, size_t n)
{
}

static void on_out_drained(void *arg, struct stream *stream)
{
	struct partner *partner = arg;

	bitswap_writable(partner->exchange->bitswap, &partner->id,
			 exchange_now_ms(partner->exchange));
	exchange_schedule(partner->exchange);
}

/* Our wantlist is sent again, on a new stream. Answers are lost; peers that miss them ask again. */
static void on_out_ended(void *arg, struct stream *stream, int why)
{
	struct partner *partner = arg;
	struct exchange *exchange = partner->exchange;

	partner->out = NULL;
	bitswap_lost(exchange->bitswap, &partner->id, exchange_now_ms(exchange));
	exchange_schedule(exchange);
}

static const struct stream_ops out_ops = { .data = on_out_data,
					   .drained = on_out_drained,
					   .ended = on_out_ended };

static bool on_send(void *arg, const struct peerid *to, const uint8_t *message, size_t n)
{
	struct exchange *exchange = arg;
	struct partner *partner = exchange_find(exchange, to);
	struct buf frame = BUF_INIT(0);
	int r;

	if (!partner || (!partner->out && host_open(exchange->host, to, protocol, 1, &out_ops,
						    partner, &partner->out) < 0))
		return false;
	r = frame_write(message, n, &frame);
	if (r == 0)
		r = stream_write(partner->out, frame.data, frame.len);
	buf_deinit(&frame);
	return r == 0;
}

/* ---- incoming streams ---- */

static int on_frame(void *arg, const struct peerid *from, const uint8_t *frame, size_t n,
		    struct err *e)
{
	const struct exchange *exchange = arg;

	return bitswap_feed(exchange->bitswap, from, frame, n, exchange_now_ms(exchange), e);
}

static void on_progress(void *arg, const struct peerid *from)
{
	struct exchange *exchange = arg;

	bitswap_progress(exchange->bitswap, from, exchange_now_ms(exchange));
	exchange_schedule(exchange);
}

static void on_in_ended(void *arg, const struct peerid *from, int r, const struct err *e)
{
	struct exchange *exchange = arg;
	struct partner *partner = exchange_find(exchange, from);

	if (r < 0)
		log_dbg("%s; resetting the stream", e->msg);
	partner->inbound--;
	if (exchange->closing)
		return;
	free_if_unused(partner);
	exchange_schedule(exchange);
}

static void on_accepted(void *arg, struct stream *stream)
{
	struct exchange *exchange = arg;
	struct partner *partner =
	    exchange->closing ? NULL : exchange_get(exchange, stream_peer(stream));

	if (!partner) {
		stream_reset(stream, YAMUX_RESET_LIMIT);
		return;
	}
	partner->inbound += inbox_accept(&exchange->inbox, stream);
	free_if_unused(partner);
	exchange_schedule(exchange);
}

/* ---- events of the host ---- */

static void set_speaks(struct exchange *exchange, const struct peerid *peer, bool speaks)
{
	struct partner *partner =
	    speaks ? exchange_get(exchange, peer) : exchange_find(exchange, peer);

	if (partner) {
		partner->speaks = speaks;
		free_if_unused(partner);
	}
	exchange_schedule(exchange);
}

static void on_up(struct host_watch *watch, const struct peerid *peer)
{
	struct exchange *exchange = container_of(watch, struct exchange, watch);

	set_speaks(exchange, peer, host_speaks(exchange->host, peer, protocol[0]));
}

/* A Go peer accepts connections before its bitswap has started, and that bitswap asks a peer for
 * blocks only if a connection to it opens later. So a peer that announces bitswap late gets one. */
static void on_changed(struct host_watch *watch, const struct peerid *peer)
{
	struct exchange *exchange = container_of(watch, struct exchange, watch);
	const struct partner *partner = exchange_find(exchange, peer);
	const bool speaks = host_speaks(exchange->host, peer, protocol[0]);

	if (speaks && !(partner && partner->speaks))
		host_add_connection(exchange->host, peer);
	set_speaks(exchange, peer, speaks);
}

static void on_down(struct host_watch *watch, const struct peerid *peer)
{
	set_speaks(container_of(watch, struct exchange, watch), peer, false);
}

/* ---- public functions ---- */

int exchange_want(struct exchange *exchange, const struct cid *cid, const struct peerid *hint)
{
	int r = bitswap_want(exchange->bitswap, cid, hint, exchange_now_ms(exchange));

	exchange_schedule(exchange);
	return r;
}

void exchange_cancel(struct exchange *exchange, const struct cid *cid)
{
	bitswap_cancel(exchange->bitswap, cid);
	exchange_schedule(exchange);
}

void exchange_have(struct exchange *exchange, const struct cid *cid)
{
	bitswap_have(exchange->bitswap, cid, exchange_now_ms(exchange));
	exchange_schedule(exchange);
}

struct bitswap *exchange_bitswap(struct exchange *exchange)
{
	return exchange->bitswap;
}

/* ---- life cycle ---- */

int exchange_new(struct host *host, uv_loop_t *loop, const struct bitswap_config *cfg, void *arg,
		 struct exchange **ret, struct err *e)
{
	struct exchange *exchange = calloc(1, sizeof(*exchange));
	const struct stream_protocol handler = { .name = protocol[0],
						 .accepted = on_accepted,
						 .arg = exchange };
	struct bitswap_config bitswap_cfg = *cfg;
	int r;

	if (!exchange)
		return err_sys(e, -ENOMEM, "starting bitswap");
	exchange->host = host;
	exchange->loop = loop;
	list_init(&exchange->partners);
	exchange->inbox = (struct inbox){ .frame_max = BITSWAP_MESSAGE_MAX,
					  .partial_max = EXCHANGE_PARTIAL_MAX,
					  .frame = on_frame,
					  .progress = on_progress,
					  .ended = on_in_ended,
					  .arg = exchange };
	list_init(&exchange->inbox.streams);
	bitswap_cfg.arg = arg;
	bitswap_cfg.send = on_send;
	bitswap_cfg.send_arg = exchange;
	r = bitswap_new(&bitswap_cfg, &exchange->bitswap);
	if (r == 0)
		r = host_serve(host, &handler);
	if (r < 0) {
		bitswap_free(exchange->bitswap);
		free(exchange);
		return err_sys(e, r, "starting bitswap");
	}
	uv_timer_init(loop, &exchange->timer);
	exchange->watch =
	    (struct host_watch){ .up = on_up, .changed = on_changed, .down = on_down };
	host_watch(host, &exchange->watch);
	*ret = exchange;
	return 0;
}

static void on_timer_closed(uv_handle_t *handle)
{
	struct exchange *exchange = container_of(handle, struct exchange, timer);
	void (*closed)(void *) = exchange->closed;
	void *arg = exchange->closed_arg;

	free(exchange);
	closed(arg);
}

void exchange_close(struct exchange *exchange, void (*closed)(void *arg), void *arg)
{
	exchange->closing = true;
	exchange->closed = closed;
	exchange->closed_arg = arg;
	host_unserve(exchange->host, protocol[0]);
	host_unwatch(exchange->host, &exchange->watch);
	inbox_reset(&exchange->inbox, NULL, YAMUX_RESET_SHUTDOWN);
	list_each_entry_safe (struct partner, partner, &exchange->partners, item)
		partner_free(partner);
	bitswap_free(exchange->bitswap);
	uv_close((uv_handle_t *)&exchange->timer, on_timer_closed);
}
