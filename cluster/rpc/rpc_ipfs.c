/*
 * The RPC methods through which other peers use this peer's Kubo: RepoStat, SwarmPeers, BlockStream
 * and RepoGCLocal.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/rpc/rpc_internal.h"

#define LOG_AREA "rpc"
#include "util/log.h"

/* ---- RepoStat, as of Kubo's last answer ---- */

void rpc_ipfs_repo_stat(void *arg, struct gorpc_call *call, const uint8_t *p, size_t n)
{
	const struct rpc_server *s = arg;
	struct tracker_kubo kubo = { 0 };
	struct buf out = BUF_INIT(0);
	struct rpc_repo_stat stat;

	if (s->c->tracker)
		tracker_kubo(s->c->tracker, &kubo);
	if (!kubo.up || kubo.repo_ns == 0) {
		rpc_fail(call, "%s", kubo.error[0] ? kubo.error : "Kubo has not answered yet");
		return;
	}
	stat = (struct rpc_repo_stat){ kubo.repo.repo_size, kubo.repo.storage_max };
	rpc_answer(call, rpc_repo_stat_encode(&stat, &out), &out);
}

/* ---- SwarmPeers ---- */

struct swarm {
	struct rpc_wait wait;
	struct kubo_call *asking;
};

static void swarm_gone(struct rpc_wait *w)
{
	kubo_cancel(container_of(w, struct swarm, wait)->asking);
}

static void on_peers(void *arg, int status, const struct peerid *peers, size_t n,
		     const struct err *e)
{
	struct swarm *x = arg;
	struct buf out = BUF_INIT(0);

	if (x->wait.call && status < 0)
		rpc_fail(x->wait.call, "%s", e->msg);
	else if (x->wait.call)
		rpc_answer(x->wait.call, rpc_peerids_encode(peers, n, &out), &out);
	free(x);
}

void rpc_ipfs_swarm_peers(void *arg, struct gorpc_call *call, const uint8_t *p, size_t n)
{
	const struct rpc_server *s = arg;
	struct swarm *x = calloc(1, sizeof(*x));
	int r = x ? 0 : -ENOMEM;

	if (r == 0) {
		rpc_wait_begin(&x->wait, call, swarm_gone);
		r = kubo_swarm_peers(s->c->opt.kubo, on_peers, x, &x->asking);
	}
	if (r < 0) {
		free(x);
		rpc_fail(call, "could not ask Kubo for its peers: %s", strerror(-r));
	}
}

/* ---- BlockStream: a peer that adds content sends the blocks that are allocated to this peer. They
 * are stored in Kubo one by one, in their order. They are not pinned here: a pin for the whole
 * content follows. While Kubo stores a block, flow control holds back further ones ---- */

struct blocks {
	struct rpc_wait wait;
	struct cluster *c;
	struct kubo_call *putting; /* The call that stores a block in Kubo, or NULL. */
	uint8_t *data;             /* The bytes of the block that is being stored. */
};

/* Ends the stream and frees @x. If Kubo is still storing a block, rpc_blocks_on_put frees @x
 * instead. */
static void blocks_end(struct blocks *x)
{
	x->wait.call = NULL;
	kubo_activity_changed(x->c);
	if (x->putting)
		kubo_cancel(x->putting);
	else
		free(x);
}

static void blocks_gone(struct rpc_wait *w)
{
	blocks_end(container_of(w, struct blocks, wait));
}

static void blocks_fail(struct blocks *x, const char *why)
{
	rpc_fail(x->wait.call, "could not store a block in Kubo: %s", why);
	blocks_end(x);
}

static void rpc_blocks_on_put(void *arg, int status, const struct err *e)
{
	struct blocks *x = arg;

	free(x->data);
	x->putting = NULL;
	if (!x->wait.call)
		free(x);
	else if (status < 0)
		blocks_fail(x, e->msg);
	else
		gorpc_unhold(x->wait.call); /* may deliver the next block, or the end */
}

static int put_block(struct blocks *x, const uint8_t *p, size_t n, struct err *e)
{
	struct rpc_node node;
	int r = rpc_node_decode(p, n, &node, e);

	if (r == 0 && !cid_defined(&node.cid))
		r = err_set(e, -EBADMSG, "the block has no CID");
	if (r < 0)
		return r;
	x->data = malloc(node.len + 1);
	if (!x->data)
		return -ENOMEM;
	if (node.len > 0)
		memcpy(x->data, node.data, node.len);
	r = kubo_block_put(x->c->opt.kubo, &node.cid, x->data, node.len, rpc_blocks_on_put, x,
			   &x->putting);
	if (r < 0)
		free(x->data);
	return r != -EOPNOTSUPP
		   ? r
		   : err_set(e, r, "Kubo does not support the hash function of the CID");
}

void rpc_ipfs_block_stream(void *arg, struct gorpc_call *call, const uint8_t *p, size_t n)
{
	struct blocks *x = gorpc_call_arg(call);
	const struct rpc_server *s = arg;
	struct err e = { 0 };
	int r;

	if (!x) {
		x = rpc_new(call, sizeof(*x));
		if (!x)
			return;
		x->c = s->c;
		rpc_wait_begin(&x->wait, call, blocks_gone);
	}
	if (!p) {
		gorpc_finish(call);
		blocks_end(x);
		return;
	}
	r = put_block(x, p, n, &e);
	if (r < 0)
		blocks_fail(x, e.code ? e.msg : strerror(-r));
	else
		gorpc_hold(call);
}

/* ---- RepoGCLocal ---- */

struct gc {
	struct rpc_wait wait;
	struct tracker_gc_watch watch;
	struct rpc_server *s;
	struct buf keys;
	size_t n_keys, left_out;
};

static void on_key(struct tracker_gc_watch *w, const char *key, const char *error)
{
	struct gc *x = container_of(w, struct gc, watch);
	struct rpc_gc_key k = { 0 };

	if (!x->wait.call)
		return;
	if (key && cid_parse(key, strlen(key), &k.cid, NULL) < 0)
		k.cid.len = 0;
	if (error)
		k.error = rpc_text(error);
	if (rpc_gc_key_encode(&k, &x->keys) == 0)
		x->n_keys++;
	else
		x->left_out++;
}

static void answer_gc(const struct gc *x, const struct err *e)
{
	const struct cluster_options *opt = &x->s->c->opt;
	const char *name = opt->config->peername ? opt->config->peername : "";
	struct rpc_repo_gc gc = { .peer = opt->self,
				  .peername = rpc_text(name),
				  .n_keys = x->n_keys,
				  .encoded = &x->keys };
	struct buf out = BUF_INIT(GORPC_VALUE_MAX);

	if (x->left_out > 0)
		log_info("the answer omits %zu of %zu collected blocks: it would be too large",
			 x->left_out, x->n_keys + x->left_out);
	if (e)
		gc.error = rpc_text(e->msg);
	rpc_answer(x->wait.call, rpc_repo_gc_encode(&gc, &out), &out);
}

static void on_collected(struct tracker_gc_watch *w, int status, const struct err *e)
{
	struct gc *x = container_of(w, struct gc, watch);

	if (x->wait.call)
		answer_gc(x, e);
	buf_deinit(&x->keys);
	free(x);
}

void rpc_cluster_repo_gc_local(void *arg, struct gorpc_call *call, const uint8_t *p, size_t n)
{
	const struct cluster_who who = { .peer = *gorpc_call_peer(call) };
	struct rpc_server *s = arg;
	struct gc *x = rpc_new(call, sizeof(*x));
	int r;

	if (!x)
		return;
	x->s = s;
	x->watch = (struct tracker_gc_watch){ .each = on_key, .done = on_collected };
	buf_init(&x->keys, RPC_REPLY_MAX);
	rpc_wait_begin(&x->wait, call, NULL);
	r = s->c->tracker ? tracker_gc(s->c->tracker, &x->watch) : -EROFS;
	audit_line(s->c, &who, "gc", NULL, r, NULL);
	if (r == 0)
		return;
	free(x);
	rpc_fail(call, "garbage collection: %s", strerror(-r));
}
