/*
 * The RPC methods that this peer serves, and their helpers. They run on the loop thread. The
 * exception is rpc_status.c: any thread may call its functions, provided that each thread uses its
 * own struct rpc_status. Only cluster/ may include this header.
 *
 * A method receives an argument, and answers or fails the call, at once or later. If the method has
 * to wait for a commit, Kubo or another peer, it allocates a struct that embeds a struct rpc_wait.
 * If the calling peer disconnects before the result arrives, rpc_wait.call becomes NULL. The
 * function that receives the result then frees the struct without answering.
 */
#pragma once

#include <string.h>

#include "cluster/context/context.h"
#include "cluster/members/members.h"
#include "cluster/rpc/rpc_server.h"
#include "store/pinset.h"
#include "types/rpc_types.h"

/* Maximum bytes of a list within a reply. It leaves room for the reply's other fields. */
#define RPC_REPLY_MAX (GORPC_VALUE_MAX - 65536)

struct rpc_server {
	struct cluster *cluster;
	struct host *host;
	struct gorpc *gorpc;
	struct gorpc_config config;
	/* The streams of pin statuses that are ready to send their next page (rpc_tracker.c). */
	struct list going;
	/* Sends the pages while @going is not empty. It is an idle handle, because a timer that
	 * restarts without delay would starve the loop's other callbacks. */
	uv_idle_t idle;
	void (*closed)(void *arg);
	void *closed_arg;
};

/* Says which peers may call a method. Source: ipfs-cluster 1.1.6 rpc_policy.go; "Methods" in
 * docs/dev/network.md. */
enum rpc_access {
	RPC_OPEN,    /* Any connected peer may call the method. */
	RPC_TRUSTED, /* Only trusted peers may call the method. */
	/* In raft mode, trusted peers may call the method. In crdt mode, no peer may. This differs
	 * from ipfs-cluster-service, which refuses such a method to all remote peers. */
	RPC_MEMBERS,
};

/* Returns the table of all served methods, and stores its length in *ret_n. */
const struct gorpc_method *rpc_methods(size_t *ret_n);

/* ---- answers ---- */

/* Ends the call with the encoded value in @out, or with an error if @r, the result of encoding, is
 * negative. Frees the contents of @out. */
void rpc_answer(struct gorpc_call *call, int r, struct buf *out);

/* Ends the call with an error message that is formatted as by printf. */
void rpc_fail(struct gorpc_call *call, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Ends the call because its argument is malformed. */
void rpc_bad_argument(struct gorpc_call *call, const struct err *e);

/* ---- delayed answers ---- */

/* Connects a call to the state of a method that answers later. */
struct rpc_wait {
	struct gorpc_call *call; /* The pending call, or NULL if the caller has disconnected. */
	/* An optional callback that runs when the caller disconnects. It may free the struct that
	 * embeds @wait. */
	void (*gone)(struct rpc_wait *wait);
};

/* Allocates @size zeroed bytes for the state of a call, which the method frees. If memory is short,
 * fails the call and returns NULL. */
void *rpc_new(struct gorpc_call *call, size_t size);

/* Handles the disconnection of a caller, for all methods: clears rpc_wait.call and runs
 * rpc_wait.gone. */
void rpc_cancelled(void *arg, struct gorpc_call *call);

/* Attaches @wait to @call, so that the method learns when the caller disconnects. @gone may be
 * NULL. */
void rpc_wait_begin(struct rpc_wait *wait, struct gorpc_call *call,
		    void (*gone)(struct rpc_wait *wait));

/* ---- rpc_status.c: the status of one pin on this peer ---- */

#define RPC_IPFS_ADDRESSES_MAX 16 /* Maximum number of Kubo addresses in a pin status. */

/* Scratch memory for looking up the status of a pin. The result of a lookup, a struct rpc_pin_info,
 * points into this memory, and so is valid only until the next lookup. */
struct rpc_status {
	struct cluster *cluster;
	struct pin pin;
	struct unpin_row unpin;
	char error[STATUS_ERROR_MAX];
	struct peerid ipfs; /* Kubo's peer ID as of rpc_status_init. */
	struct multiaddr *ipfs_addresses;
	size_t n_ipfs_addresses;
};

/* Prepares @lookup for status lookups, and copies Kubo's ID and addresses into it. Returns 0 or
 * -errno. */
int rpc_status_init(struct rpc_status *lookup, struct cluster *cluster);

/* Frees the contents of @lookup, which invalidates the result of the last lookup. */
void rpc_status_deinit(struct rpc_status *lookup);

/* Fills *ret with this peer's status of the pin in @row. Returns 0, -EBADMSG if the stored pin is
 * malformed, or another -errno. */
int rpc_status_of_pin(struct rpc_status *lookup, const struct store_txn *txn,
		      const struct pin_row *row, struct rpc_pin_info *ret);

/* Fills *ret with the status of a CID that was removed from the pinset, but that Kubo has not
 * unpinned yet. */
void rpc_status_of_unpin(struct rpc_status *lookup, const struct unpin_row *row,
			 struct rpc_pin_info *ret);

/* Fills *ret with this peer's status of any CID, which is STATUS_UNPINNED if the CID is neither in
 * the pinset nor being unpinned. Returns 0 or -errno. */
int rpc_status_of(struct rpc_status *lookup, const struct store_txn *txn, const struct cid *cid,
		  struct rpc_pin_info *ret);

/* ---- rpc_status.c: the statuses of many pins ---- */

/*
 * An iterator over the statuses of this peer's pins. Each step may use a new transaction.
 *
 * Without a filter, the iterator visits every pin once, in the order in which the pins were added
 * to the store. With a filter, it visits the pins grouped by status, in the order of a pin's life:
 * for example `pin_queued` before `pinned`. So a pin that advances meanwhile may be visited twice,
 * but is not missed. CIDs that are being unpinned are visited only if the filter names their
 * status.
 */
struct status_walk {
	struct rpc_status status; /* The memory behind the last result of status_walk_next. */
	/* The wanted statuses as bits (1 << status), or 0 for all pins. */
	uint32_t filter;
	/* With a filter: which group of pins is being visited, counted from 0. */
	unsigned list;
	struct status_place place; /* The position of the last visited pin. */
};

/* The filter that selects the failed pins, which CLUSTER_RECOVER_ALL retries. */
#define RPC_STATUS_FAILED (status_bit(STATUS_PIN_ERROR) | status_bit(STATUS_UNEXPECTEDLY_UNPINNED))

/* Changes @info to `pin_queued` without an error, to describe a pin that is about to be retried. */
void rpc_status_recovered(struct rpc_pin_info *info);

/* Starts an iteration over the pins that match @filter. Free it with
 * rpc_status_deinit(&walk->status). Returns 0 or -errno. */
int status_walk_init(struct status_walk *walk, struct cluster *cluster, uint32_t filter);

/* Advances the iterator by one step. Returns 1 if *ret has the next status, -ENOENT at the end, or
 * another -errno. Returns 0 if the step only skipped a pin or moved to the next group; the caller
 * must then call again. */
int status_walk_next(struct status_walk *walk, const struct store_txn *txn,
		     struct rpc_pin_info *ret);

/* The functions below are the methods. The RPC layer calls them with each argument that arrives.
 * @arg is the struct rpc_server. @data has the @n bytes of the argument in msgpack, or is NULL at
 * the end of a stream of arguments. */

/* ---- rpc_cluster.c ---- */

/* Serves Cluster.ID: replies with this peer's description, as GET /id shows it. */
void rpc_cluster_id(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n);

/* Serves Cluster.IDStream: replies with this peer's description as a stream of one value. */
void rpc_cluster_id_stream(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n);

/* Serves Cluster.Join: makes this peer join the caller's raft cluster, and then replies with this
 * peer's description. */
void rpc_cluster_join(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n);

/* Serves Cluster.PeerAdd, with which a joining peer announces itself. This peer has already learned
 * of the joining peer from the incoming connection. So the method does nothing but reply with the
 * peer ID from its argument. */
void rpc_cluster_peer_add(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n);

/* Serves Cluster.Peers: streams this peer's description and the IDs of the other members. */
void rpc_cluster_peers(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n);

/* Serves Cluster.PinValue: replies with the stored protobuf of a pin that the caller has lost. */
void rpc_cluster_pin_value(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n);

/* Serves Cluster.Version: replies with the version of pinfs. */
void rpc_cluster_version(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n);

/* ---- rpc_ipfs.c ---- */

/* Serves Cluster.RepoGCLocal: runs Kubo's garbage collection, and replies with the removed CIDs. */
void rpc_cluster_repo_gc_local(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n);

/* Serves IPFSConnector.BlockStream: stores the received blocks in Kubo, without pinning them. */
void rpc_ipfs_block_stream(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n);

/* Serves IPFSConnector.RepoStat: replies with the last known size and limit of Kubo's
 * repository. */
void rpc_ipfs_repo_stat(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n);

/* Serves IPFSConnector.SwarmPeers: replies with the IPFS nodes to which Kubo is connected. */
void rpc_ipfs_swarm_peers(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n);

/* ---- rpc_tracker.c ---- */

/* Serves Cluster.RecoverAllLocal: streams this peer's failed pins, and queues them for a retry. */
void rpc_cluster_recover_all_local(void *arg, struct gorpc_call *call, const uint8_t *data,
				   size_t n);

/* Serves PinTracker.Check: hashes this peer's copy of one CID unless a recent check has done so,
 * and replies with its status. Until the copy is found whole, `pinned` comes with an error. */
void rpc_tracker_check(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n);

/* Serves PinTracker.Holes: says which of the caller's blocks this peer can supply, and lists the
 * holes of a usable copy. */
void rpc_tracker_holes(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n);

/* Serves PinTracker.Present: replies with a Bloom filter of the CIDs that Kubo has pinned. The
 * calling peer uses it to allocate pins where their content already is. */
void rpc_tracker_present(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n);

/* Serves PinTracker.Recover: retries one pin on this peer, and replies with its status. */
void rpc_tracker_recover(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n);

/* Serves PinTracker.Status: replies with the status of one CID on this peer. */
void rpc_tracker_status(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n);

/* Serves PinTracker.StatusAll: streams the statuses of this peer's pins that match a filter. */
void rpc_tracker_status_all(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n);
