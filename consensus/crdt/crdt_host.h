/*
 * The adapter between the crdt engine and libp2p. It uses bitswap and runs (run_host.h) to exchange
 * blocks, and gossip to exchange broadcasts. A broadcast is a message in which a peer announces its
 * heads, the latest blocks of its history.
 *
 * The crdt_host_* functions run on the loop thread, and their caller owns the adapter. The
 * broadcast_* functions do no I/O, and any thread may call them.
 *
 * See "Broadcasts" in docs/dev/crdt.md and "Bitswap" in docs/dev/network.md. The test vectors are
 * in tests/vectors/cluster-deltas.json.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "consensus/crdt/crdt_net.h"
#include "net/bitswap/exchange.h"
#include "net/gossip/pubsub.h"
#include "net/host/host.h"
#include "types/cid.h"
#include "util/buf.h"
#include "util/err.h"

struct crdt_host;

/* Creates the adapter, and attaches @engine (from crdt_new) to the network. Call it before @host
 * connects to other peers. @store, @cfg, @host, @pubsub and @loop must outlive the adapter.
 *
 * Returns 0 or -errno. The function can fail after it has set *ret. So initialize *ret to NULL, and
 * close the adapter if *ret is set, even after an error. */
int crdt_host_new(struct consensus *engine, struct store *store, const struct crdt_config *cfg,
		  struct host *host, struct pubsub *pubsub, uv_loop_t *loop, struct crdt_host **ret,
		  struct err *e);

/* Stops passing received messages and blocks to the engine. Call it before closing the engine. The
 * engine can still publish, and other peers can still fetch its blocks. */
void crdt_host_quiesce(struct crdt_host *crdt_host);

/* Waits until this peer's last broadcast is one second old, so that other peers can fetch the
 * announced blocks. Then leaves the gossip topic, frees the adapter, and calls @closed. Call it
 * after closing the engine, and before closing the libp2p host. */
void crdt_host_close(struct crdt_host *crdt_host, void (*closed)(void *arg), void *arg);

/* ---- the format of broadcasts ---- */

/* Maximum number of heads in one broadcast. A message with more heads is rejected. */
#define BROADCAST_HEADS_MAX 4096

/* Size of the buffer for the name of a gossip topic. */
#define TOPIC_TEXT_MAX 64

/* Writes the gossip topic of a cluster to @out as a string. The topic is the base58 of the MD5
 * multihash of @cluster_name. */
void broadcast_topic(const char *cluster_name, char out[TOPIC_TEXT_MAX]);

/* Encodes @heads as a broadcast, and appends the result to @out. Sorts @heads in place by their
 * bytes. Returns 0 or -errno. */
int broadcast_encode(struct cid *heads, size_t n, struct buf *out);

/*
 * Decodes a broadcast into an array of heads, which the caller frees. Returns 0, -EBADMSG if the
 * message is malformed, -EFBIG if it has too many heads, or another -errno.
 *
 * A broadcast is a protobuf message with a list of heads. Before 2021, it was just one binary CID.
 * If the message has protobuf fields other than heads, the function reads it in that old format. As
 * in ipfs-cluster-service, one invalid CID invalidates the whole message.
 */
int broadcast_decode(const uint8_t *data, size_t n, struct cid **ret, size_t *ret_n, struct err *e);
