#include "ipfs/kubo_swarm.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ipfs/kubo_call.h"
#include "types/hash.h"
#include "types/reach.h"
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

/* Appends @address to the path as the argument number @i. */
static void add_address(struct kubo_call *call, size_t i, const struct multiaddr *address)
{
	struct buf text = BUF_INIT(0);

	kubo_call_path_raw(call, i == 0 ? "?arg=" : "&arg=");
	if (multiaddr_format(address, &text) < 0 || buf_terminate(&text) < 0)
		call->path_broken = true;
	else
		kubo_call_path_text(call, (const char *)text.data);
	buf_deinit(&text);
}

int kubo_swarm_connect(struct kubo *kubo, const struct multiaddr *addresses, size_t n,
		       kubo_done done, void *arg, struct kubo_call **ret_call)
{
	struct kubo_call *call =
	    kubo_call_new(kubo, sizeof(*call), &connect_ops, "swarm/connect", arg);
	struct peerid node = { 0 }, peer;

	if (!call)
		return -ENOMEM;
	call->done = done;
	multiaddr_peerid(addresses, &node);
	for (size_t i = 0; i < n; i++) {
		if (i > 0 &&
		    (multiaddr_peerid(&addresses[i], &peer) < 0 || !peerid_equal(&peer, &node)))
			continue;
		add_address(call, i, &addresses[i]);
	}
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

/* --- probes --- */

/* Kubo dials the addresses for an ID that no node has. Each handshake then fails at its last step,
 * and the error names the node that has proved its identity there. */
#define MISMATCH "but remote key matches "

struct probe_call {
	struct kubo_call call;
	char wanted[sizeof(MISMATCH) + PEERID_TEXT_MAX];
};

static void probe_done(struct kubo_call *call, int status, const struct err *e)
{
	const char *wanted = container_of(call, struct probe_call, call)->wanted;
	const struct buf *body = &call->error_body; /* @e has only its beginning. */
	struct err why = { 0 };

	if (status == -EREMOTEIO && body->len > 0 &&
	    memmem(body->data, body->len, wanted, strlen(wanted)))
		call->done(call->arg, 0, NULL);
	else if (status < 0)
		call->done(call->arg, status, e);
	else
		call->done(call->arg,
			   err_set(&why, -EBADMSG, "Kubo reports a node that does not exist"),
			   &why);
}

static const struct kubo_call_ops probe_ops = { .value = connect_value, .done = probe_done };

int kubo_swarm_probe(struct kubo *kubo, const struct multiaddr *addresses, size_t n,
		     const struct peerid *node, kubo_done done, void *arg,
		     struct kubo_call **ret_call)
{
	struct probe_call *probe =
	    kubo_call_new(kubo, sizeof(*probe), &probe_ops, "swarm/connect", arg);
	uint8_t key[HASH_SHA256_BYTES];
	struct peerid nobody;

	if (!probe)
		return -ENOMEM;
	probe->call.done = done;
	snprintf(probe->wanted, sizeof(probe->wanted), MISMATCH "%s", peerid_text(node).s);
	/* Kubo also dials the addresses that it remembers for an ID, so each list has its own. */
	hash_sha256(key, addresses->bytes, addresses->len);
	peerid_from_ed25519(key, &nobody);
	for (size_t i = 0; i < n && i < KUBO_PROBE_MAX; i++) {
		struct multiaddr address = addresses[i];

		multiaddr_cut_peerid(&address);
		if (multiaddr_add_peerid(&address, &nobody) < 0)
			probe->call.path_broken = true;
		add_address(&probe->call, i, &address);
	}
	return kubo_call_start(&probe->call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
}

/* --- swarm/addrs/listen --- */

struct listener_call {
	struct kubo_call call;
	struct multiaddr best;
	kubo_address_done done;
};

/* {"Strings":["/ip4/10.0.0.1/tcp/4001","/ip4/127.0.0.1/tcp/4001","/p2p-circuit"]} */
static int listener_value(struct kubo_call *call, json_t *value, struct err *e)
{
	struct multiaddr *best = &container_of(call, struct listener_call, call)->best, address;
	const json_t *text;
	uint8_t ip[16];
	size_t i;

	json_array_foreach (json_object_get(value, "Strings"), i, text) {
		if (!json_is_string(text) ||
		    multiaddr_parse(json_string_value(text), json_string_length(text), &address,
				    NULL) < 0 ||
		    !multiaddr_is_plain_tcp(&address) || multiaddr_ip(&address, ip) == 0 ||
		    reach_of(&address) == REACH_NOWHERE)
			continue;
		if (best->len == 0 || reach_of(&address) < reach_of(best))
			*best = address;
	}
	if (best->len == 0)
		return err_set(e, -EADDRNOTAVAIL, "Kubo does not listen on a TCP port");
	call->answered = true;
	return 0;
}

static void listener_done(struct kubo_call *call, int status, const struct err *e)
{
	const struct listener_call *listener = container_of(call, struct listener_call, call);

	listener->done(call->arg, status, &listener->best, e);
}

static const struct kubo_call_ops listener_ops = { .value_max = KUBO_VALUE_MAX,
						   .value = listener_value,
						   .done = listener_done };

int kubo_swarm_listener(struct kubo *kubo, kubo_address_done done, void *arg,
			struct kubo_call **ret_call)
{
	struct listener_call *listener =
	    kubo_call_new(kubo, sizeof(*listener), &listener_ops, "swarm/addrs/listen", arg);

	if (!listener)
		return -ENOMEM;
	listener->done = done;
	return kubo_call_start(&listener->call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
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

/* --- bitswap/wantlist --- */

struct wanted_call {
	struct kubo_call call;
	struct cid blocks[KUBO_WANTED_MAX];
	size_t n;
	kubo_wanted_done done;
};

/* {"Keys":[{"/":"bafy..."}]}; null when there are none. */
static int wanted_value(struct kubo_call *call, json_t *value, struct err *e)
{
	struct wanted_call *wanted = container_of(call, struct wanted_call, call);
	const json_t *keys = json_object_get(value, "Keys");

	if (call->answered || (!json_is_array(keys) && !json_is_null(keys)))
		return err_set(e, -EBADMSG, "Kubo's response has no valid \"Keys\"");
	for (size_t i = 0; i < json_array_size(keys) && wanted->n < KUBO_WANTED_MAX; i++) {
		const char *text = json_string_value(json_object_get(json_array_get(keys, i), "/"));

		/* Other users of Kubo can ask for CIDs that pinfs does not support. */
		if (text && cid_parse(text, strlen(text), &wanted->blocks[wanted->n], NULL) == 0)
			wanted->n++;
	}
	call->answered = true;
	return 0;
}

static void wanted_done(struct kubo_call *call, int status, const struct err *e)
{
	const struct wanted_call *wanted = container_of(call, struct wanted_call, call);

	wanted->done(call->arg, status, wanted->blocks, status < 0 ? 0 : wanted->n, e);
}

static const struct kubo_call_ops wanted_ops = { .value_max = KUBO_WANTLIST_MAX,
						 .value = wanted_value,
						 .done = wanted_done };

int kubo_wanted_blocks(struct kubo *kubo, kubo_wanted_done done, void *arg,
		       struct kubo_call **ret_call)
{
	struct wanted_call *wanted =
	    kubo_call_new(kubo, sizeof(*wanted), &wanted_ops, "bitswap/wantlist", arg);

	if (!wanted)
		return -ENOMEM;
	wanted->done = done;
	return kubo_call_start(&wanted->call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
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
