#include "ipfs/kubo.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "ipfs/kubo_call.h"
#include "util/container.h"

/* --- swarm/connect and swarm/disconnect --- */

static int connect_value(struct kubo_call *call, json_t *value, struct err *e)
{
	if (!json_is_array(json_object_get(value, "Strings")))
		return err_set(e, -EBADMSG, "Kubo's response has no \"Strings\"");
	call->answered = true;
	return 0;
}

static const struct kubo_call_ops connect_ops = { .value = connect_value };

int kubo_swarm_connect(struct kubo *kubo, const struct multiaddr *addresses, size_t n,
		       kubo_done done, void *arg, struct kubo_call **ret_call)
{
	struct kubo_call *call =
	    kubo_call_new(kubo, sizeof(*call), &connect_ops, "swarm/connect", arg);
	struct peerid node = { 0 }, peer;
	struct buf text = BUF_INIT(0);

	if (!call)
		return -ENOMEM;
	call->done = done;
	multiaddr_peerid(addresses, &node);
	for (size_t i = 0; i < n; i++) {
		if (i > 0 &&
		    (multiaddr_peerid(&addresses[i], &peer) < 0 || !peerid_equal(&peer, &node)))
			continue;
		buf_reset(&text);
		kubo_call_path_raw(call, i == 0 ? "?arg=" : "&arg=");
		if (multiaddr_format(&addresses[i], &text) < 0 || buf_terminate(&text) < 0)
			call->path_broken = true;
		else
			kubo_call_path_text(call, (const char *)text.data);
	}
	buf_deinit(&text);
	return kubo_call_start(call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
}

/* Starts a call whose @path is followed by the ID of @node. */
static int call_about_node(struct kubo *kubo, const struct kubo_call_ops *ops, const char *path,
			   const struct peerid *node, int64_t timeout_ms, kubo_done done, void *arg,
			   struct kubo_call **ret_call)
{
	struct kubo_call *call = kubo_call_new(kubo, sizeof(*call), ops, path, arg);

	if (!call)
		return -ENOMEM;
	call->done = done;
	kubo_call_path_text(call, peerid_text(node).s);
	return kubo_call_start(call, timeout_ms, 0, ret_call);
}

int kubo_swarm_disconnect(struct kubo *kubo, const struct peerid *node, kubo_done done, void *arg,
			  struct kubo_call **ret_call)
{
	return call_about_node(kubo, &connect_ops, "swarm/disconnect?arg=/p2p/", node,
			       kubo->cfg.ipfs_request_timeout_ms, done, arg, ret_call);
}

/* --- bitswap/ledger --- */

/* {"Peer":"12D3...","Value":0,"Sent":0,"Recv":1024,"Exchanged":1} */
static int ledger_value(struct kubo_call *call, json_t *value, struct err *e)
{
	const json_t *bytes = json_object_get(value, "Recv");

	if (!json_is_number(bytes))
		return err_set(e, -EBADMSG, "Kubo's response has no \"Recv\"");
	if (json_number_value(bytes) <= 0)
		return err_set(e, -ENODATA, "Kubo has received no block from this node");
	call->answered = true;
	return 0;
}

static const struct kubo_call_ops ledger_ops = { .value = ledger_value };

int kubo_has_received(struct kubo *kubo, const struct peerid *node, kubo_done done, void *arg,
		      struct kubo_call **ret_call)
{
	return call_about_node(kubo, &ledger_ops, "bitswap/ledger?arg=", node,
			       kubo->cfg.ipfs_request_timeout_ms, done, arg, ret_call);
}

/* --- stats/bw --- */

struct bytes_call {
	struct kubo_call call;
	uint64_t bytes;
	kubo_bytes_done done;
};

/* {"TotalIn":4636,"TotalOut":4781,"RateIn":0,"RateOut":0} */
static int bytes_value(struct kubo_call *call, json_t *value, struct err *e)
{
	const json_t *total = json_object_get(value, "TotalIn");
	const double bytes = json_number_value(total);

	if (!json_is_number(total) || bytes < 0 || bytes > (double)INT64_MAX)
		return err_set(e, -EBADMSG, "Kubo's response has no valid \"TotalIn\"");
	container_of(call, struct bytes_call, call)->bytes = (uint64_t)bytes;
	call->answered = true;
	return 0;
}

static void bytes_done(struct kubo_call *call, int status, const struct err *e)
{
	const struct bytes_call *bytes_call = container_of(call, struct bytes_call, call);

	bytes_call->done(call->arg, status, status < 0 ? 0 : bytes_call->bytes, e);
}

static const struct kubo_call_ops bytes_ops = { .value = bytes_value, .done = bytes_done };

int kubo_bytes_from(struct kubo *kubo, const struct peerid *node, kubo_bytes_done done, void *arg,
		    struct kubo_call **ret_call)
{
	struct bytes_call *bytes_call =
	    kubo_call_new(kubo, sizeof(*bytes_call), &bytes_ops, "stats/bw?peer=", arg);

	if (!bytes_call)
		return -ENOMEM;
	bytes_call->done = done;
	kubo_call_path_text(&bytes_call->call, peerid_text(node).s);
	return kubo_call_start(&bytes_call->call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
}

/* --- ping --- */

/* Kubo waits for 10 s, and sleeps for a second after the answer. */
#define PING_TIMEOUT_MS 15000

static int ping_value(struct kubo_call *call, json_t *value, struct err *e)
{
	call->answered = true;
	return 0;
}

static const struct kubo_call_ops ping_ops = { .value = ping_value };

int kubo_ping(struct kubo *kubo, const struct peerid *node, kubo_done done, void *arg,
	      struct kubo_call **ret_call)
{
	return call_about_node(kubo, &ping_ops, "ping?count=1&arg=", node, PING_TIMEOUT_MS, done,
			       arg, ret_call);
}

/* --- swarm/peers --- */

struct peers_call {
	struct kubo_call call;
	struct peerid *peers;
	size_t n;
	kubo_peers_done done;
};

static int peers_entry(struct peers_call *peers_call, json_t *entry, struct err *e)
{
	const char *text = json_string_value(json_object_get(entry, "Peer"));
	struct err why = { 0 };

	if (!text)
		return err_set(e, -EBADMSG, "a peer in Kubo's response has no \"Peer\"");
	if (peerid_parse(text, strlen(text), &peers_call->peers[peers_call->n], &why) < 0)
		return err_set(e, -EBADMSG, "invalid \"Peer\" in Kubo's response: %.256s", why.msg);
	peers_call->n++;
	return 0;
}

/* {"Peers":[{"Addr":"/ip4/...","Peer":"12D3...",...}]}, one entry per connection; null when there
 * are none. */
static int peers_value(struct kubo_call *call, json_t *value, struct err *e)
{
	struct peers_call *peers_call = container_of(call, struct peers_call, call);
	json_t *list = json_object_get(value, "Peers"), *entry;
	size_t i, n = json_array_size(list);
	int r = 0;

	if (call->answered || (!json_is_array(list) && !json_is_null(list)))
		return err_set(e, -EBADMSG, "Kubo's response has no valid \"Peers\"");
	peers_call->peers = calloc(n + 1, sizeof(*peers_call->peers));
	if (!peers_call->peers)
		return err_set(e, -ENOMEM, "out of memory");
	json_array_foreach (list, i, entry) {
		r = peers_entry(peers_call, entry, e);
		if (r < 0)
			return r;
	}
	call->answered = true;
	return 0;
}

static void peers_done(struct kubo_call *call, int status, const struct err *e)
{
	struct peers_call *peers_call = container_of(call, struct peers_call, call);

	peers_call->done(peers_call->call.arg, status, peers_call->peers,
			 status < 0 ? 0 : peers_call->n, e);
	free(peers_call->peers);
}

static const struct kubo_call_ops peers_ops = { .value_max = KUBO_PEERS_MAX,
						.value = peers_value,
						.done = peers_done };

int kubo_swarm_peers(struct kubo *kubo, kubo_peers_done done, void *arg,
		     struct kubo_call **ret_call)
{
	struct peers_call *peers_call =
	    kubo_call_new(kubo, sizeof(*peers_call), &peers_ops, "swarm/peers", arg);

	if (!peers_call)
		return -ENOMEM;
	peers_call->done = done;
	return kubo_call_start(&peers_call->call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
}
