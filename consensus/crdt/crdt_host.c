#include "consensus/crdt/crdt_host.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/crdt/run_host.h"
#include "types/hash.h"
#include "types/pb_wire.h"
#include "util/base_enc.h"
#include "util/container.h"
#include "util/varint.h"

#define FAREWELL_MS 1000 /* time for other peers to fetch the blocks that were announced last */

struct crdt_host {
	struct consensus *engine;
	struct store *store;
	const struct crdt_config *cfg;
	struct host *host;
	struct pubsub *pubsub;
	struct exchange *exchange;
	struct run_host runs;
	struct peerid last_source; /* the peer that was last chosen for runs without a hint */
	struct crdt_net net;
	char topic[TOPIC_TEXT_MAX];
	bool closing; /* the engine is closed or closing */
	uv_timer_t farewell;
	/* Loop time until which other peers can fetch the blocks announced last. */
	uint64_t farewell_ms;
	void (*closed)(void *arg);
	void *closed_arg;
};

static void allow_farewell(struct crdt_host *crdt_host)
{
	crdt_host->farewell_ms = uv_now(crdt_host->farewell.loop) + FAREWELL_MS;
}

/* ---- requests of the engine ---- */

static int net_publish(void *arg, const void *data, size_t n)
{
	struct crdt_host *crdt_host = arg;
	size_t reached = 0;
	int r;

	if (crdt_withholds(crdt_host->engine))
		return 0;
	r = pubsub_publish(crdt_host->pubsub, crdt_host->topic, data, n, &reached);
	if (reached > 0)
		allow_farewell(crdt_host);
	return r;
}

static int net_want(void *arg, const struct cid *cid, const struct peerid *hint)
{
	return exchange_want(((struct crdt_host *)arg)->exchange, cid, hint);
}

static void net_cancel(void *arg, const struct cid *cid)
{
	exchange_cancel(((struct crdt_host *)arg)->exchange, cid);
}

static void net_have(void *arg, const struct cid *cid)
{
	exchange_have(((struct crdt_host *)arg)->exchange, cid);
}

static void net_restart(void *arg)
{
	struct crdt_host *crdt_host = arg;

	pubsub_forget_messages(crdt_host->pubsub, crdt_host->topic);
	pubsub_request_greetings(crdt_host->pubsub);
}

/* The trusted peers that serve runs: the one with the lowest ID, and the next after the last. */
struct sources {
	const struct crdt_host *crdt_host;
	struct peerid lowest, next;
};

static bool note_source(void *arg, const struct peerid *peer)
{
	struct sources *sources = arg;
	const struct crdt_host *crdt_host = sources->crdt_host;

	if (!crdt_trusts(crdt_host->cfg, NULL, peer) ||
	    !host_speaks(crdt_host->host, peer, RUN_PROTOCOL))
		return true;
	if (sources->lowest.len == 0 || peerid_compare(peer, &sources->lowest) < 0)
		sources->lowest = *peer;
	if (peerid_compare(peer, &crdt_host->last_source) > 0 &&
	    (sources->next.len == 0 || peerid_compare(peer, &sources->next) < 0))
		sources->next = *peer;
	return true;
}

/* If the hint serves no runs, the trusted peers take turns, because some may lack the blocks. */
static bool net_run_source(void *arg, const struct peerid *hint, struct peerid *ret)
{
	struct crdt_host *crdt_host = arg;
	struct sources sources = { .crdt_host = crdt_host };

	if (hint && host_speaks(crdt_host->host, hint, RUN_PROTOCOL)) {
		*ret = *hint;
		return true;
	}
	host_each(crdt_host->host, note_source, &sources);
	if (sources.lowest.len == 0)
		return false;
	crdt_host->last_source = sources.next.len > 0 ? sources.next : sources.lowest;
	*ret = crdt_host->last_source;
	return true;
}

static int net_ask_run(void *arg, const struct peerid *peer, const struct buf *request)
{
	return run_host_ask(&((struct crdt_host *)arg)->runs, peer, request);
}

/* ---- events of the network ---- */

static void run_received(struct run_host *runs, struct buf *run, bool is_complete)
{
	struct crdt_host *crdt_host = container_of(runs, struct crdt_host, runs);

	if (!crdt_host->closing)
		crdt_receive_run(crdt_host->engine, run, is_complete);
}

static int block_get(void *arg, const struct cid *cid, struct buf *out, size_t *ret_size)
{
	return crdt_block_get(((struct crdt_host *)arg)->store, cid, out, ret_size);
}

static void block_received(void *arg, const struct cid *cid, const struct peerid *from,
			   const uint8_t *data, size_t n)
{
	struct crdt_host *crdt_host = arg;

	if (!crdt_host->closing)
		crdt_receive_block(crdt_host->engine, cid, from, data, n);
}

/* A peer of the reference announces its heads only every one or two minutes; without past messages
 * a new peer would have to wait for the next announcement. */
static bool wants_past(void *arg, const struct peerid *author)
{
	const struct crdt_host *crdt_host = arg;

	return crdt_trusts(crdt_host->cfg, host_self(crdt_host->host), author);
}

/* The author of a message must be trusted, not the neighbour that forwarded it. */
static enum gossip_verdict validate(void *arg, const struct peerid *author, const uint8_t *data,
				    size_t n)
{
	return wants_past(arg, author) ? GOSSIP_ACCEPT : GOSSIP_REJECT;
}

static void message(void *arg, const struct peerid *author, const struct peerid *from,
		    const uint8_t *data, size_t n)
{
	struct crdt_host *crdt_host = arg;

	if (!crdt_host->closing)
		crdt_receive_heads(crdt_host->engine, author, from, data, n);
}

static void late_message(void *arg, const struct peerid *author, const struct peerid *from,
			 const uint8_t *data, size_t n)
{
	struct crdt_host *crdt_host = arg;

	if (!crdt_host->closing)
		crdt_receive_old_heads(crdt_host->engine, author, from, data, n);
}

static void greet(void *arg, const struct peerid *peer, struct buf *out)
{
	struct crdt_host *crdt_host = arg;

	if (crdt_host->closing)
		return;
	crdt_greet(crdt_host->engine, peer, out);
	if (out->len > 0)
		allow_farewell(crdt_host);
}

/* ---- setup and closing ---- */

int crdt_host_new(struct consensus *engine, struct store *store, const struct crdt_config *cfg,
		  struct host *host, struct pubsub *pubsub, uv_loop_t *loop, struct crdt_host **ret,
		  struct err *e)
{
	const struct bitswap_config blocks = { .get = block_get, .block = block_received };
	struct crdt_host *crdt_host = calloc(1, sizeof(*crdt_host));
	struct gossip_topic topic = {
		.validate = validate,
		.wants_past = wants_past,
		.message = message,
		.late = late_message,
		.greet = greet,
		.arg = crdt_host,
	};
	int r;

	if (!crdt_host)
		return err_sys(e, -ENOMEM, "joining the crdt topic");
	crdt_host->engine = engine;
	crdt_host->store = store;
	crdt_host->cfg = cfg;
	crdt_host->host = host;
	crdt_host->pubsub = pubsub;
	broadcast_topic(cfg->cluster_name, crdt_host->topic);
	topic.name = crdt_host->topic;
	r = exchange_new(host, loop, &blocks, crdt_host, &crdt_host->exchange, e);
	if (r < 0) {
		free(crdt_host);
		return r;
	}
	uv_timer_init(loop, &crdt_host->farewell);
	crdt_host->net = (struct crdt_net){ .topic = crdt_host->topic,
					    .publish = net_publish,
					    .want = net_want,
					    .cancel = net_cancel,
					    .have = net_have,
					    .restart = net_restart,
					    .run_source = net_run_source,
					    .ask_run = net_ask_run,
					    .arg = crdt_host };
	crdt_host->runs =
	    (struct run_host){ .host = host, .store = store, .answered = run_received };
	*ret = crdt_host;
	r = run_host_init(&crdt_host->runs);
	if (r == 0)
		r = pubsub_subscribe(pubsub, &topic);
	if (r == 0)
		r = crdt_attach(engine, &crdt_host->net);
	return r < 0 ? err_sys(e, r, "joining the crdt topic") : 0;
}

static void farewell_closed(uv_handle_t *handle)
{
	struct crdt_host *crdt_host =
	    container_of((uv_timer_t *)handle, struct crdt_host, farewell);
	void (*closed)(void *) = crdt_host->closed;
	void *closed_arg = crdt_host->closed_arg;

	free(crdt_host);
	closed(closed_arg);
}

static void exchange_closed(void *arg)
{
	uv_close((uv_handle_t *)&((struct crdt_host *)arg)->farewell, farewell_closed);
}

static void crdt_host_leave(uv_timer_t *timer)
{
	struct crdt_host *crdt_host = container_of(timer, struct crdt_host, farewell);

	pubsub_leave(crdt_host->pubsub, crdt_host->topic);
	run_host_deinit(&crdt_host->runs);
	exchange_close(crdt_host->exchange, exchange_closed, crdt_host);
}

void crdt_host_quiesce(struct crdt_host *crdt_host)
{
	crdt_host->closing = true;
}

void crdt_host_close(struct crdt_host *crdt_host, void (*closed)(void *arg), void *arg)
{
	uint64_t now = uv_now(crdt_host->farewell.loop);

	crdt_host->closing = true;
	crdt_host->closed = closed;
	crdt_host->closed_arg = arg;
	uv_timer_start(&crdt_host->farewell, crdt_host_leave,
		       crdt_host->farewell_ms > now ? crdt_host->farewell_ms - now : 0, 0);
}

/* ---- the messages of a topic ---- */

#define FIELD_HEADS 1 /* field of CRDTBroadcast: repeated Head */
#define FIELD_CID 1   /* field of Head: bytes */

void broadcast_topic(const char *cluster_name, char out[TOPIC_TEXT_MAX])
{
	uint8_t multihash[3 + MD5_BYTES] = { 0xd5, 0x01, MD5_BYTES };
	struct buf text = BUF_INIT(TOPIC_TEXT_MAX - 1);

	md5(cluster_name, strlen(cluster_name), multihash + 3);
	out[0] = '\0';
	if (base58_encode(&text, multihash, sizeof(multihash)) == 0) {
		memcpy(out, text.data, text.len);
		out[text.len] = '\0';
	}
	buf_deinit(&text);
}

int broadcast_encode(struct cid *heads, size_t n, struct buf *out)
{
	struct pb_writer writer = pb_writer_of(out);

	qsort(heads, n, sizeof(*heads), cid_compare);
	for (size_t i = 0; i < n; i++) {
		size_t from = out->len;

		pb_put_bytes(&writer, FIELD_CID, heads[i].bytes, heads[i].len);
		pb_embed(&writer, FIELD_HEADS, from);
	}
	return pb_end(&writer);
}

static int broadcast_read_head(const struct pb_field *head, struct cid *ret, struct err *e)
{
	struct pb_field field[FIELD_CID + 1] = { 0 };

	if (pb_last(head->p, head->n, field, FIELD_CID + 1) < 0)
		return err_set(e, -EBADMSG, "malformed head in a broadcast");
	if (!field[FIELD_CID].p)
		return err_set(e, -EBADMSG, "head without a CID in a broadcast");
	return cid_from_bytes(field[FIELD_CID].p, field[FIELD_CID].n, ret, e);
}

/* Scans the heads, and counts the other fields. */
static int broadcast_read_heads(const uint8_t *data, size_t n, struct cid *heads, size_t *ret_n,
				size_t *ret_unknown, struct err *e)
{
	struct pb_reader reader = pb_reader_of(data, n);
	struct pb_field field;
	size_t count = 0, unknown = 0;
	int more;

	while ((more = pb_next(&reader, &field)) == 1) {
		int bad = 0;

		if (field.number != FIELD_HEADS || field.wire != PB_BYTES)
			unknown++;
		else if (count == BROADCAST_HEADS_MAX)
			bad = err_set(e, -EFBIG, "broadcast with more than %d heads",
				      BROADCAST_HEADS_MAX);
		else if (heads)
			bad = broadcast_read_head(&field, &heads[count++], e);
		else
			count++;
		if (bad < 0)
			return bad;
	}
	if (more < 0)
		return err_set(e, -EBADMSG, "malformed broadcast");
	*ret_n = count;
	*ret_unknown = unknown;
	return 0;
}

int broadcast_decode(const uint8_t *data, size_t n, struct cid **ret, size_t *ret_n, struct err *e)
{
	size_t count = 0, unknown = 0;
	struct cid *heads;
	int r = broadcast_read_heads(data, n, NULL, &count, &unknown, e);

	if (r < 0)
		return r;
	heads = malloc((count + 1) * sizeof(*heads));
	if (!heads)
		return err_sys(e, -ENOMEM, "reading a broadcast");
	if (unknown > 0) {
		count = 1;
		r = cid_from_bytes(data, n, &heads[0], e);
	} else {
		r = broadcast_read_heads(data, n, heads, &count, &unknown, e);
	}
	if (r < 0) {
		free(heads);
		return r;
	}
	*ret = heads;
	*ret_n = count;
	return 0;
}
