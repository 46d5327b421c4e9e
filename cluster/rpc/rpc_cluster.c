/* The service Cluster: the IDs of this peer and of the members, and the version. Source: "RPC
 * types" in docs/dev/formats.md; ipfs-cluster 1.1.6 cluster.go (ID). */
#include <errno.h>
#include <stdlib.h>

#include "cluster/members/members_json.h"
#include "cluster/rpc/requests.h"
#include "cluster/rpc/rpc_internal.h"

void rpc_cluster_id(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n)
{
	const struct rpc_server *server = arg;
	struct buf out = BUF_INIT(0);

	if (server->cluster->members) /* a new peer learns from this answer where the others are */
		net_state_take(members_net(server->cluster->members));
	rpc_answer(call, cluster_self_id(server->cluster, &out), &out);
}

void rpc_cluster_id_stream(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n)
{
	if (!data) /* wait for the end of the arguments, which this method does not need */
		rpc_cluster_id(arg, call, data, n);
}

void rpc_cluster_version(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n)
{
	struct buf out = BUF_INIT(0);

	rpc_answer(call, rpc_version_encode(PINFS_VERSION, &out), &out);
}

void rpc_cluster_pin_value(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n)
{
	const struct rpc_server *server = arg;
	struct buf out = BUF_INIT(0);
	struct rpc_node value = { 0 };
	struct err e = { 0 };
	struct store_txn *txn;
	struct pin_row row;
	int r;

	if (rpc_cid_decode(data, n, &value.cid, &e) < 0) {
		rpc_bad_argument(call, &e);
		return;
	}
	r = cid_defined(&value.cid) ? store_read(server->cluster->opt.store, &txn) : -ENOENT;
	if (r == 0) {
		r = pinset_find(txn, &value.cid, &row);
		if (r == 0) {
			value.data = row.value;
			value.len = row.value_len;
			r = rpc_node_encode(&value, &out);
		}
		store_read_end(txn);
	}
	if (r == -ENOENT)
		rpc_fail(call, "pin is not part of the pinset");
	else
		rpc_answer(call, r, &out);
}

/* ---- Peers: this peer as it describes itself, and the IDs of the members. The reference draws its
 * graph of the cluster from these IDs, and leaves out members whose ID has an error. ---- */

static bool add_id(void *arg, const struct member *member)
{
	const struct rpc_id id = {
		.peer = member->peer,
		.error = rpc_text(member->id_len > 0 ? "" : "the peer has not sent its ID yet")
	};

	return !member->present || buf_append(arg, &id, sizeof(id)) == 0;
}

void rpc_cluster_peers(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n)
{
	struct buf ids = BUF_INIT(0), out = BUF_INIT(0);
	const struct rpc_server *server = arg;
	int r;

	if (data)
		return;
	if (server->cluster->members)
		members_each(server->cluster->members, add_id, &ids);
	r = cluster_self_id(server->cluster, &out);
	for (size_t at = 0; r == 0 && at < ids.len; at += sizeof(struct rpc_id)) {
		r = gorpc_reply(call, out.data, out.len);
		buf_reset(&out);
		if (r == 0)
			r = rpc_id_encode((const void *)(ids.data + at), &out);
	}
	buf_deinit(&ids);
	rpc_answer(call, r, &out);
}

/* ---- Cluster.PeerAdd: a peer that joins a cluster announces itself to one of the members, and
 * reads nothing of the answer. This peer has noticed it by its connection, and requests its ID
 * (members_ask.c) ---- */

void rpc_cluster_peer_add(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n)
{
	struct buf out = BUF_INIT(0);
	struct rpc_id id = { 0 };
	struct err e = { 0 };
	int r = rpc_peerid_decode(data, n, &id.peer, &e);

	if (r == 0 && id.peer.len == 0)
		r = err_set(&e, -EBADMSG, "the argument contains no peer ID");
	if (r < 0)
		rpc_bad_argument(call, &e);
	else
		rpc_answer(call, rpc_id_encode(&id, &out), &out);
}

/* ---- Cluster.Join: the caller, a member of a raft cluster, asks this peer to join that cluster.
 * This is the same as writing the caller's address to peers/add. The answer is the ID of this peer
 * ---- */

struct join {
	struct rpc_wait wait;
	struct cluster *cluster;
	struct cluster_request *rq;
};

/* The caller no longer waits: the request is cancelled unless it has already begun. */
static void on_gone(struct rpc_wait *wait)
{
	cluster_request_cancel(container_of(wait, struct join, wait)->rq);
}

static void on_joined(struct cluster_request *rq, int status)
{
	struct join *join = rq->arg;
	struct gorpc_call *call = join->wait.call;
	struct buf out = BUF_INIT(0);

	if (call && status < 0)
		rpc_fail(call, "%s", rq->error.msg);
	else if (call)
		rpc_answer(call, cluster_self_id(join->cluster, &out), &out);
	cluster_request_free(rq);
	free(join);
}

void rpc_cluster_join(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n)
{
	const struct rpc_server *server = arg;
	struct cluster_request *rq =
	    cluster_request_for_peer(CLUSTER_PEER_ADD, gorpc_call_peer(call));
	struct join *join = rq && !server->cluster->closing ? calloc(1, sizeof(*join)) : NULL;

	if (!join) {
		rpc_fail(call,
			 server->cluster->closing ? "the peer is shutting down" : "out of memory");
		cluster_request_free(rq);
		return;
	}
	join->cluster = server->cluster;
	join->rq = rq;
	rq->who.peer = *gorpc_call_peer(call);
	rq->done = on_joined;
	rq->arg = join;
	rpc_wait_begin(&join->wait, call, on_gone);
	cluster_post(server->cluster, rq);
}
