/*
 * The RPC methods through which other peers use this peer's Kubo: RepoStat, SwarmPeers, BlockStream
 * and RepoGCLocal.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/rpc/rpc_internal.h"
#include "tracker/kubo.h"
#include "tracker/space.h"

#define LOG_AREA "rpc"
#include "util/log.h"

/* ---- RepoStat, as of Kubo's last answer ---- */

void rpc_ipfs_repo_stat(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n)
{
	const struct rpc_server *server = arg;
	struct tracker_kubo kubo = { 0 };
	struct buf out = BUF_INIT(0);
	struct rpc_repo_stat stat;

	if (server->cluster->tracker)
		tracker_kubo(server->cluster->tracker, &kubo);
	if (!kubo.up || kubo.repo_ns == 0) {
		rpc_fail(call, "%s", kubo.error[0] ? kubo.error : STATUS_KUBO_NOT_ASKED);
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

static void swarm_gone(struct rpc_wait *wait)
{
	kubo_cancel(container_of(wait, struct swarm, wait)->asking);
}

static void on_peers(void *arg, int status, const struct peerid *peers, size_t n,
		     const struct err *e)
{
	struct swarm *query = arg;
	struct buf out = BUF_INIT(0);

	if (query->wait.call && status < 0)
		rpc_fail(query->wait.call, "%s", e->msg);
	else if (query->wait.call)
		rpc_answer(query->wait.call, rpc_peerids_encode(peers, n, &out), &out);
	free(query);
}

void rpc_ipfs_swarm_peers(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n)
{
	const struct rpc_server *server = arg;
	struct swarm *query = calloc(1, sizeof(*query));
	int r = query ? 0 : -ENOMEM;

	if (r == 0) {
		rpc_wait_begin(&query->wait, call, swarm_gone);
		r = kubo_swarm_peers(server->cluster->opt.kubo, on_peers, query, &query->asking);
	}
	if (r < 0) {
		free(query);
		rpc_fail(call, "could not ask Kubo for its peers: %s", strerror(-r));
	}
}

/* ---- BlockStream: a peer that adds content sends the blocks that are allocated to this peer. They
 * are stored in Kubo one by one, in their order. They are not pinned here: a pin for the whole
 * content follows. While Kubo stores a block, flow control holds back further ones ---- */

struct blocks {
	struct rpc_wait wait;
	struct cluster *cluster;
	struct kubo_call *putting; /* The call that stores a block in Kubo, or NULL. */
	uint8_t *data;             /* The bytes of the block that is being stored. */
};

/* Ends the stream and frees @upload. If Kubo is still storing a block, rpc_blocks_on_put frees
 * @upload instead. */
static void blocks_end(struct blocks *upload)
{
	upload->wait.call = NULL;
	kubo_activity_changed(upload->cluster);
	if (upload->putting)
		kubo_cancel(upload->putting);
	else
		free(upload);
}

static void blocks_gone(struct rpc_wait *wait)
{
	blocks_end(container_of(wait, struct blocks, wait));
}

static void blocks_fail(struct blocks *upload, const char *why)
{
	rpc_fail(upload->wait.call, "could not store a block in Kubo: %s", why);
	blocks_end(upload);
}

static void rpc_blocks_on_put(void *arg, int status, const struct err *e)
{
	struct blocks *upload = arg;

	free(upload->data);
	upload->putting = NULL;
	if (!upload->wait.call)
		free(upload);
	else if (status < 0)
		blocks_fail(upload, e->msg);
	else
		gorpc_unhold(upload->wait.call); /* may deliver the next block, or the end */
}

static int put_block(struct blocks *upload, const uint8_t *data, size_t n, struct err *e)
{
	struct rpc_node node;
	int r = rpc_node_decode(data, n, &node, e);

	if (r == 0 && !cid_defined(&node.cid))
		r = err_set(e, -EBADMSG, "the block has no CID");
	if (r < 0)
		return r;
	upload->data = malloc(node.len + 1);
	if (!upload->data)
		return -ENOMEM;
	if (node.len > 0)
		memcpy(upload->data, node.data, node.len);
	r = kubo_block_put(upload->cluster->opt.kubo, &node.cid, upload->data, node.len,
			   rpc_blocks_on_put, upload, &upload->putting);
	if (r < 0)
		free(upload->data);
	return r != -EOPNOTSUPP
		   ? r
		   : err_set(e, r, "Kubo does not support the hash function of the CID");
}

void rpc_ipfs_block_stream(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n)
{
	struct blocks *upload = gorpc_call_arg(call);
	const struct rpc_server *server = arg;
	struct err e = { 0 };
	int r;

	if (!upload) {
		upload = rpc_new(call, sizeof(*upload));
		if (!upload)
			return;
		upload->cluster = server->cluster;
		rpc_wait_begin(&upload->wait, call, blocks_gone);
	}
	if (!data) {
		gorpc_finish(call);
		blocks_end(upload);
		return;
	}
	r = put_block(upload, data, n, &e);
	if (r < 0)
		blocks_fail(upload, e.code ? e.msg : strerror(-r));
	else
		gorpc_hold(call);
}

/* ---- RepoGCLocal ---- */

struct gc {
	struct rpc_wait wait;
	struct tracker_gc_watch watch;
	struct rpc_server *server;
	struct buf keys;
	size_t n_keys, left_out;
};

static void on_key(struct tracker_gc_watch *watch, const char *key, const char *error)
{
	struct gc *collection = container_of(watch, struct gc, watch);
	struct rpc_gc_key entry = { 0 };

	if (!collection->wait.call)
		return;
	if (key && cid_parse(key, strlen(key), &entry.cid, NULL) < 0)
		entry.cid.len = 0;
	if (error)
		entry.error = rpc_text(error);
	if (rpc_gc_key_encode(&entry, &collection->keys) == 0)
		collection->n_keys++;
	else
		collection->left_out++;
}

static void answer_gc(const struct gc *collection, const struct err *e)
{
	const struct cluster_options *opt = &collection->server->cluster->opt;
	const char *name = opt->config->peername ? opt->config->peername : "";
	struct rpc_repo_gc result = { .peer = opt->self,
				      .peername = rpc_text(name),
				      .n_keys = collection->n_keys,
				      .encoded = &collection->keys };
	struct buf out = BUF_INIT(GORPC_VALUE_MAX);

	if (collection->left_out > 0)
		log_info("the answer omits %zu of %zu collected blocks: it would be too large",
			 collection->left_out, collection->n_keys + collection->left_out);
	if (e)
		result.error = rpc_text(e->msg);
	rpc_answer(collection->wait.call, rpc_repo_gc_encode(&result, &out), &out);
}

static void on_collected(struct tracker_gc_watch *watch, int status, const struct err *e)
{
	struct gc *collection = container_of(watch, struct gc, watch);

	if (collection->wait.call)
		answer_gc(collection, e);
	buf_deinit(&collection->keys);
	free(collection);
}

void rpc_cluster_repo_gc_local(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n)
{
	const struct cluster_who who = { .peer = *gorpc_call_peer(call) };
	struct rpc_server *server = arg;
	struct gc *collection = rpc_new(call, sizeof(*collection));
	struct err e = { 0 };
	int r;

	if (!collection)
		return;
	collection->server = server;
	collection->watch = (struct tracker_gc_watch){ .each = on_key, .done = on_collected };
	buf_init(&collection->keys, RPC_REPLY_MAX);
	rpc_wait_begin(&collection->wait, call, NULL);
	r = server->cluster->tracker ? tracker_gc(server->cluster->tracker, &collection->watch, &e)
				     : -EROFS;
	audit_line(server->cluster, &who, "gc", NULL, r, NULL);
	if (r == 0)
		return;
	free(collection);
	rpc_fail(call, "garbage collection: %s", r == -EIO ? e.msg : strerror(-r));
}
