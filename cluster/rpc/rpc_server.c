/* The table of methods, start and stop, and how methods reply, report errors and wait. */
#include "cluster/rpc/rpc_server.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/rpc/rpc_internal.h"

#define UNARY(service, name, fn, access)                                                           \
	{                                                                                          \
		service, name, false, fn, rpc_cancelled, access                                    \
	}
#define STREAM(service, name, fn, access)                                                          \
	{                                                                                          \
		service, name, true, fn, rpc_cancelled, access                                     \
	}

static const struct gorpc_method methods[] = {
	UNARY("Cluster", "ID", rpc_cluster_id, RPC_OPEN),
	STREAM("Cluster", "IDStream", rpc_cluster_id_stream, RPC_OPEN),
	UNARY("Cluster", "Join", rpc_cluster_join, RPC_MEMBERS),
	UNARY("Cluster", "PeerAdd", rpc_cluster_peer_add, RPC_OPEN),
	STREAM("Cluster", "Peers", rpc_cluster_peers, RPC_TRUSTED),
	UNARY("Cluster", "PinValue", rpc_cluster_pin_value, RPC_TRUSTED),
	STREAM("Cluster", "RecoverAllLocal", rpc_cluster_recover_all_local, RPC_TRUSTED),
	UNARY("Cluster", "RepoGCLocal", rpc_cluster_repo_gc_local, RPC_TRUSTED),
	UNARY("Cluster", "Version", rpc_cluster_version, RPC_OPEN),
	STREAM("IPFSConnector", "BlockStream", rpc_ipfs_block_stream, RPC_TRUSTED),
	UNARY("IPFSConnector", "RepoStat", rpc_ipfs_repo_stat, RPC_TRUSTED),
	UNARY("IPFSConnector", "SwarmPeers", rpc_ipfs_swarm_peers, RPC_TRUSTED),
	UNARY("PinTracker", "Check", rpc_tracker_check, RPC_TRUSTED),
	UNARY("PinTracker", "Holes", rpc_tracker_holes, RPC_TRUSTED),
	STREAM("PinTracker", "Present", rpc_tracker_present, RPC_TRUSTED),
	UNARY("PinTracker", "Recover", rpc_tracker_recover, RPC_TRUSTED),
	UNARY("PinTracker", "Status", rpc_tracker_status, RPC_TRUSTED),
	STREAM("PinTracker", "StatusAll", rpc_tracker_status_all, RPC_TRUSTED),
};

const struct gorpc_method *rpc_methods(size_t *ret_n)
{
	*ret_n = ARRAY_LEN(methods);
	return methods;
}

/* ---- start and stop ---- */

static bool allowed(void *arg, const struct peerid *peer, const struct gorpc_method *method)
{
	const struct rpc_server *server = arg;

	return method->access == RPC_OPEN ||
	       (consensus_trusts(server->cluster->consensus, peer) &&
		(method->access == RPC_TRUSTED || cluster_has_peerset(server->cluster)));
}

int rpc_server_new(struct cluster *cluster, struct host *host, struct rpc_server **ret,
		   struct err *e)
{
	struct rpc_server *server = calloc(1, sizeof(*server));
	int r;

	if (!server)
		return err_sys(e, -ENOMEM, "starting the RPC server");
	server->cluster = cluster;
	server->host = host;
	server->config = (struct gorpc_config){ .methods = methods,
						.n_methods = ARRAY_LEN(methods),
						.allowed = allowed,
						.arg = server };
	list_init(&server->going);
	r = gorpc_new(host, &server->config, &server->gorpc, e);
	if (r < 0) {
		free(server);
		return r;
	}
	uv_idle_init(cluster->opt.loop, &server->idle);
	*ret = server;
	return 0;
}

struct gorpc *rpc_server_gorpc(struct rpc_server *server)
{
	return server->gorpc;
}

static void idle_closed(uv_handle_t *handle)
{
	struct rpc_server *server = container_of((uv_idle_t *)handle, struct rpc_server, idle);
	void (*closed)(void *) = server->closed;
	void *arg = server->closed_arg;

	gorpc_free(server->gorpc);
	free(server);
	closed(arg);
}

void rpc_server_close(struct rpc_server *server, void (*closed)(void *arg), void *arg)
{
	server->closed = closed;
	server->closed_arg = arg;
	gorpc_close(server->gorpc);
	uv_close((uv_handle_t *)&server->idle, idle_closed);
}

/* ---- answers ---- */

void rpc_fail(struct gorpc_call *call, const char *fmt, ...)
{
	char text[GORPC_ERROR_TEXT_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	gorpc_fail(call, GORPC_METHOD, text);
}

void rpc_bad_argument(struct gorpc_call *call, const struct err *e)
{
	gorpc_fail(call, GORPC_SERVER, e->msg);
}

void rpc_answer(struct gorpc_call *call, int r, struct buf *out)
{
	if (r < 0) {
		rpc_fail(call, "could not encode the answer: %s", strerror(-r));
	} else {
		gorpc_reply(call, out->data, out->len); /* after an error the stream is reset */
		gorpc_finish(call);
	}
	buf_deinit(out);
}

void *rpc_new(struct gorpc_call *call, size_t size)
{
	void *state = calloc(1, size);

	if (!state)
		rpc_fail(call, "out of memory");
	return state;
}

void rpc_wait_begin(struct rpc_wait *wait, struct gorpc_call *call,
		    void (*gone)(struct rpc_wait *wait))
{
	wait->call = call;
	wait->gone = gone;
	gorpc_call_set_arg(call, wait);
}

void rpc_cancelled(void *arg, struct gorpc_call *call)
{
	struct rpc_wait *wait = gorpc_call_arg(call);

	if (!wait) /* the method has not started to wait */
		return;
	wait->call = NULL;
	if (wait->gone)
		wait->gone(wait);
}
