/*
 * The client for the HTTP RPC of Kubo, the IPFS daemon: one function per call that pinfs uses. The
 * callers decide when to make a call, and whether to retry it. Use it on the loop's thread. Source:
 * Kubo 0.42 RPC (/api/v0, POST only).
 *
 * A function that starts a call returns 0 and sets *@ret_call, unless @ret_call is NULL. The client
 * owns the call. Each call has a timeout. @done runs exactly once, after the starting function has
 * returned. If that function returns -errno, no callback runs.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "ipfs/http.h"
#include "types/cid.h"
#include "types/multiaddr.h"
#include "util/buf.h"
#include "util/err.h"

/* The largest number of multiaddresses per Kubo node; further ones are ignored. Kubo announces four
 * multiaddresses for each IP address, so the limit allows for 40 IP addresses. That is enough for a
 * host with Docker, which by default creates at most 31 networks. */
#define KUBO_ADDRESSES_MAX 160

struct kubo;
struct kubo_waits;

/* A running call. It is valid until its callback done returns. */
struct kubo_call;

/* The section ipfs_connector.ipfshttp of the configuration. */
struct kubo_config {
	struct multiaddr node_multiaddress; /* the address of Kubo's RPC */
	/* The credentials for Kubo's RPC, as in Kubo's setting API.Authorizations: for example
	 * "bearer:TOKEN" or "basic:USER:PASSWORD". "" or NULL means none. */
	char *auth_secret;
	/* The longest pause between attempts to connect Kubo to the Kubo of another peer. 0
	 * disables these attempts. */
	int64_t connect_swarms_delay_ms;
	int64_t ipfs_request_timeout_ms; /* the default timeout of calls */
	int64_t pin_timeout_ms;          /* how long pinning may make no progress */
	int64_t unpin_timeout_ms;
	int64_t repogc_timeout_ms;
	/* The peer publishes its metrics, such as free space, at regular times. Work in Kubo makes
	 * them stale, so the peer also publishes them after every N events in Kubo, where N is this
	 * field. An event is, for example, the start or the end of pinning a CID. 0 disables the
	 * extra publishing. */
	int32_t informer_trigger_interval;
	bool unpin_disable; /* makes kubo_pin_rm fail */
	/* pinfs may let Kubo delete wrong blocks, to heal a repository whose files it does not
	 * touch. */
	bool heal_with_repo_verify;
	/* This field is no setting. Unless it is NULL, the client records there its calls that wait
	 * for content of other nodes (kubo_waits.h). */
	struct kubo_waits *waits;
};

/*
 * Reports the end of a call. @status is 0 or one of these errors:
 *   -ECONNREFUSED  Kubo is unavailable; similar socket errors mean the same
 *   -ETIMEDOUT     the call has timed out
 *   -ECANCELED     the call was cancelled
 *   -ENOENT        the CID is not pinned, or Kubo does not have the block locally
 *   -EREMOTEIO     Kubo has returned an error
 *   -EBADMSG       the response is invalid
 *   -EFBIG         a size limit was exceeded
 * On failure, @e has the message, worded as in ipfs-cluster-service where possible. @status and @e
 * mean the same in the other callbacks of this header.
 */
typedef void (*kubo_done)(void *arg, int status, const struct err *e);

/* Initialises libcurl. Call it once per process, before any thread starts. Returns 0 or -ENOMEM. */
int kubo_global_init(void);

/* Releases what kubo_global_init has acquired. */
void kubo_global_cleanup(void);

/* Creates a client. Returns 0, -ENOMEM, or -EINVAL for an invalid address or secret. */
int kubo_new(uv_loop_t *loop, const struct kubo_config *cfg, struct kubo **ret, struct err *e);

/* Cancels all calls, and returns at once. Later, the loop runs their callbacks, frees the client,
 * and calls @closed. */
void kubo_close(struct kubo *kubo, void (*closed)(void *arg), void *arg);

/* Cancels a call, which then ends with -ECANCELED. */
void kubo_cancel(struct kubo_call *call);

/* Statistics since the client was created. */
struct kubo_counts {
	uint64_t pins_asked, pins_failed; /* started and failed calls that pin */
	/* The started, failed and successful calls of block/put. */
	uint64_t blocks_asked, blocks_failed, blocks_put;
	uint64_t block_bytes; /* bytes stored by successful calls of block/put */
};

/* Copies the statistics to @ret. Any thread may call it. */
void kubo_counts(const struct kubo *kubo, struct kubo_counts *ret);

/* ---- calls ---- */

/* The identity of a Kubo node: its peer ID, its version string, and its multiaddresses. */
struct kubo_id {
	char id[PEERID_TEXT_MAX];
	char agent[128];
	const char *const *addresses; /* valid during the callback */
	size_t n_addresses;
};
typedef void (*kubo_id_done)(void *arg, int status, const struct kubo_id *id, const struct err *e);

/* Asks Kubo for its identity, with the RPC call "id". */
int kubo_id(struct kubo *kubo, kubo_id_done done, void *arg, struct kubo_call **ret_call);

/* The sizes in struct kubo_repo are capped at this value. A Kubo without a storage limit reports
 * 2^64 - 1, so its storage_max is KUBO_NO_LIMIT. The cap is chosen so that all sizes are exact as
 * doubles, and a thousand of them can be added without overflow. */
#define KUBO_NO_LIMIT (UINT64_C(1) << 53)

/* The size of Kubo's repository and Kubo's storage limit, in bytes. @num_objects is Kubo's field
 * for the number of blocks. Do not use @num_objects, because kubo_repo_stat tells Kubo to skip
 * counting the blocks. */
struct kubo_repo {
	uint64_t repo_size, storage_max, num_objects;
};
typedef void (*kubo_repo_done)(void *arg, int status, const struct kubo_repo *repo,
			       const struct err *e);

/* Asks for the size of the repository (repo/stat). The option size-only skips counting the blocks,
 * so the call is fast even for a large repository. */
int kubo_repo_stat(struct kubo *kubo, kubo_repo_done done, void *arg, struct kubo_call **ret_call);

/* Receives the value of IPFS_PATH, or "" if it is not set. */
typedef void (*kubo_path_done)(void *arg, int status, const char *path, const struct err *e);

/* Asks for the environment variable IPFS_PATH of Kubo, which is the path of its repository. Uses
 * the RPC call diag/sys, because repo/stat reports the path only after counting all blocks. */
int kubo_ipfs_path(struct kubo *kubo, kubo_path_done done, void *arg, struct kubo_call **ret_call);

/* What a call has fetched or read so far. A number that is unknown is 0. */
struct kubo_progress_report {
	uint64_t blocks, bytes;
	uint64_t fetched;    /* the blocks that Kubo was asked to get from other nodes */
	uint64_t bytes_left; /* at most this many follow */
};
typedef void (*kubo_progress)(void *arg, const struct kubo_progress_report *report);

/*
 * Pins @cid (pin/add). The call times out if it makes no progress for kubo_config.pin_timeout_ms.
 *  - @depth is -1 for a recursive pin, or 0 for a direct pin. A positive value gives -EINVAL.
 *  - With @local, Kubo does not use the network. The call then ends with -ENOENT if Kubo lacks the
 *    root block.
 *  - @name is the name of the pin in Kubo. @name and @progress may be NULL.
 */
int kubo_pin_add(struct kubo *kubo, const struct cid *cid, int32_t depth, bool local,
		 const char *name, kubo_progress progress, kubo_done done, void *arg,
		 struct kubo_call **ret_call);

/* Unpins @cid (pin/rm). Returns -EPERM if kubo_config.unpin_disable is set. */
int kubo_pin_rm(struct kubo *kubo, const struct cid *cid, kubo_done done, void *arg,
		struct kubo_call **ret_call);

/* A CID of the empty block. It contains the data itself (identity hash), so Kubo never has to fetch
 * the block. kubo_pin_lock and kubo_pins_ready pass it to Kubo as a dummy argument. */
#define KUBO_LOCK_CID "bafkqaaa"

/* Starts a call that ends as soon as Kubo can change pins. Pins cannot change while a garbage
 * collection runs or waits to run. To wait, the function sends a pin/update from KUBO_LOCK_CID to
 * the same CID, which needs Kubo's pin lock but changes nothing. */
int kubo_pin_lock(struct kubo *kubo, kubo_done done, void *arg, struct kubo_call **ret_call);

/* Starts a call that ends as soon as no garbage collection runs or waits to run. Unlike
 * kubo_pin_lock, it does not queue behind other changes of pins, each of which syncs Kubo's disk.
 * It sends a dag/import of an empty file, which takes only the lock that keeps collections out. */
int kubo_gc_lock(struct kubo *kubo, kubo_done done, void *arg, struct kubo_call **ret_call);

/* Tests whether Kubo answers queries about pins. The call ends with -ECONNABORTED while Kubo shuts
 * down. A shutdown can take hours, and kubo_id cannot detect it, because Kubo still answers the
 * RPC call "id". */
int kubo_pins_ready(struct kubo *kubo, kubo_done done, void *arg, struct kubo_call **ret_call);

/* How Kubo pins a CID: not at all, only its root block, or with all linked blocks. */
enum kubo_pin_kind {
	KUBO_UNPINNED,
	KUBO_DIRECT,
	KUBO_RECURSIVE
};
typedef void (*kubo_pin_kind_done)(void *arg, int status, enum kubo_pin_kind kind,
				   const struct err *e);

/* Asks whether @cid has a pin of this @kind (pin/ls). @done receives @kind if so, and KUBO_UNPINNED
 * if not. @kind must be KUBO_DIRECT or KUBO_RECURSIVE. There is no query for both kinds at once,
 * because it would be slow: Kubo would search through all recursive pins whenever @cid is not
 * pinned. */
int kubo_pin_ls_one(struct kubo *kubo, const struct cid *cid, enum kubo_pin_kind kind,
		    kubo_pin_kind_done done, void *arg, struct kubo_call **ret_call);

/* Receives one pinned CID. It must return quickly. */
typedef void (*kubo_pin_each)(void *arg, const struct cid *cid);

/* Lists all pins of one kind (pin/ls), and calls @each for each of them in Kubo's order. The
 * response is streamed, so memory use is constant. */
int kubo_pin_ls(struct kubo *kubo, enum kubo_pin_kind kind, kubo_pin_each each, kubo_done done,
		void *arg, struct kubo_call **ret_call);

/* Connects Kubo to the node of @addresses[0], which must end with /p2p/ID. Kubo tries all addresses
 * of that node in @addresses at the same time; addresses of other nodes are skipped. */
int kubo_swarm_connect(struct kubo *kubo, const struct multiaddr *addresses, size_t n,
		       kubo_done done, void *arg, struct kubo_call **ret_call);

/* Closes all of Kubo's connections to @node. */
int kubo_swarm_disconnect(struct kubo *kubo, const struct peerid *node, kubo_done done, void *arg,
			  struct kubo_call **ret_call);

/* Asks whether Kubo has received a block from @node since they connected. The status is 0 if it
 * has, and -ENODATA if it has not. */
int kubo_has_received(struct kubo *kubo, const struct peerid *node, kubo_done done, void *arg,
		      struct kubo_call **ret_call);

/* Receives a number of @bytes, which is 0 after a failure. */
typedef void (*kubo_bytes_done)(void *arg, int status, uint64_t bytes, const struct err *e);

/* Asks how many bytes Kubo has received from @node since Kubo started. The count covers all
 * protocols, and includes blocks that are still incomplete. The call fails if Kubo has the setting
 * Swarm.DisableBandwidthMetrics. */
int kubo_bytes_from(struct kubo *kubo, const struct peerid *node, kubo_bytes_done done, void *arg,
		    struct kubo_call **ret_call);

/* The most blocks that kubo_wanted_blocks reports. */
#define KUBO_WANTED_MAX 32
/* Receives @n @blocks, and none after a failure. The array is valid during the callback. */
typedef void (*kubo_wanted_done)(void *arg, int status, const struct cid *blocks, size_t n,
				 const struct err *e);

/* Lists the first blocks that Kubo is waiting for (bitswap/wantlist). Kubo has no fixed order for
 * them, so repeated calls show different parts of a long list. */
int kubo_wanted_blocks(struct kubo *kubo, kubo_wanted_done done, void *arg,
		       struct kubo_call **ret_call);

/* Makes Kubo send one ping to @node. The status does not tell whether it was answered. */
int kubo_ping(struct kubo *kubo, const struct peerid *node, kubo_done done, void *arg,
	      struct kubo_call **ret_call);

/* Receives one peer ID per connection. The array is valid during the callback. */
typedef void (*kubo_peers_done)(void *arg, int status, const struct peerid *peers, size_t n,
				const struct err *e);

/* Lists the nodes that are connected to Kubo (swarm/peers). */
int kubo_swarm_peers(struct kubo *kubo, kubo_peers_done done, void *arg,
		     struct kubo_call **ret_call);

/* The size of a buffer for the text that kubo_folders reports. */
#define KUBO_FOLDERS_MAX 64
typedef void (*kubo_folders_done)(void *arg, int status, const char *settings, const struct err *e);

/* Reads Kubo's settings for sharding large folders, as a text such as "256KiB links": the size
 * threshold, and the method of estimating a folder's size. Nodes with different settings can give
 * the same uploaded folder different CIDs. No option of an upload overrides the settings. */
int kubo_folders(struct kubo *kubo, kubo_folders_done done, void *arg, struct kubo_call **ret_call);

typedef void (*kubo_routing_done)(void *arg, int status, const char *type, const struct err *e);

/* Reads Kubo's setting Routing.Type, which is "none" if Kubo announces no content, and "" by
 * default. */
int kubo_routing(struct kubo *kubo, kubo_routing_done done, void *arg, struct kubo_call **ret_call);

/* A command that Kubo is running or has run. */
struct kubo_command {
	uint64_t id;          /* its sequence number since Kubo started */
	bool active;          /* The command is still running. */
	const char *name;     /* for example "pin/rm" */
	const char *started;  /* the start time as Kubo prints it, or "" if unknown */
	const char *argument; /* one of its arguments, or NULL if it has none */
};

/* Receives a command once for each of its arguments, or once if it has none. */
typedef void (*kubo_command_each)(void *arg, const struct kubo_command *command);

/* Reports the end of kubo_commands. @last is the highest kubo_command.id in the list. That is the
 * ID of the kubo_commands call itself, because Kubo lists that call as a command, too. */
typedef void (*kubo_commands_done)(void *arg, int status, uint64_t last, const struct err *e);

/* Lists the commands that Kubo is running for any client, and about ten finished ones
 * (diag/cmds). */
int kubo_commands(struct kubo *kubo, kubo_command_each each, kubo_commands_done done, void *arg,
		  struct kubo_call **ret_call);

/* Returns the number of calls that this client has started. */
uint64_t kubo_calls(const struct kubo *kubo);

/* Tests whether Kubo has the block @cid locally (block/stat). The call ends with 0 if so, and with
 * an error if not. */
int kubo_block_find(struct kubo *kubo, const struct cid *cid, kubo_done done, void *arg,
		    struct kubo_call **ret_call);

/* Stores a block without pinning it (block/put), with the codec and hash function of @cid. @data
 * must stay valid until @done. Returns -EOPNOTSUPP if pinfs cannot translate the hash function to a
 * name that Kubo accepts. If the bytes do not match @cid, Kubo stores them under their true CID,
 * and the call ends with -EBADMSG. */
int kubo_block_put(struct kubo *kubo, const struct cid *cid, const void *data, size_t n,
		   kubo_done done, void *arg, struct kubo_call **ret_call);

/* Like kubo_block_put, but also pins @cid recursively. Kubo does not look at the blocks below it.
 */
int kubo_block_pin(struct kubo *kubo, const struct cid *cid, const void *data, size_t n,
		   kubo_done done, void *arg, struct kubo_call **ret_call);

typedef void (*kubo_resolve_done)(void *arg, int status, const struct cid *cid,
				  const struct err *e);

/* Resolves a path below /ipfs, /ipns or /ipld to a CID. */
int kubo_resolve(struct kubo *kubo, const char *path, kubo_resolve_done done, void *arg,
		 struct kubo_call **ret_call);

/* Receives one message of a garbage collection. @key is the CID of a removed block, or NULL if the
 * message has none. @error is the text of an error, or NULL if the message has none. */
typedef void (*kubo_gc_each)(void *arg, const char *key, const char *error);

/* Runs Kubo's garbage collection (repo/gc), and calls @each for each removed block or error. */
int kubo_repo_gc(struct kubo *kubo, kubo_gc_each each, kubo_done done, void *arg,
		 struct kubo_call **ret_call);

/* Makes Kubo hash all its blocks, and delete the damaged ones (repo/verify with drop=true).
 * A Kubo before KUBO_VERSION_VERIFY_DROP deletes nothing. */
int kubo_repo_verify(struct kubo *kubo, kubo_done done, void *arg, struct kubo_call **ret_call);

/* Makes Kubo delete the listed blocks (kubo_damage.h) for which kubo_damage_needs_block_rm is true,
 * although they are pinned (block/rm). Kubo first reads the links of all pins, and fails if it
 * cannot. Returns 0, -ENOENT if there is no such block, or another -errno. */
int kubo_block_rm_damaged(struct kubo *kubo, kubo_done done, void *arg,
			  struct kubo_call **ret_call);

/* ---- proxying ---- */

/* Passes the request of another client on to Kubo unchanged, with any method and body. @target is
 * the request's path and query, such as "/api/v0/id". To cancel the request, pass *@ret to
 * http_cancel. Returns 0, -EINVAL if @target does not begin with a slash, or another -errno. */
int kubo_forward(struct kubo *kubo, const char *target, const struct http_forward *forward,
		 const struct http_limits *limits, const struct http_ops *ops, void *arg,
		 struct http_req **ret);

/* Returns the TCP port of Kubo's RPC, or 0 if it uses a Unix socket. */
unsigned kubo_port(const struct kubo *kubo);

/* ---- content ---- */

/* The largest block that pinfs reads from Kubo, in bytes. It is twice the 2 MiB that IPFS nodes
 * allow for the blocks that they exchange. */
#define KUBO_BLOCK_MAX (4 << 20)

/* Receives the whole body of a response. @data is freed after the callback. To take the bytes, the
 * callback copies the struct buf and leaves an empty one in *@data. @status is -ENOENT if Kubo does
 * not have the block. */
typedef void (*kubo_data_done)(void *arg, int status, struct buf *data, const struct err *e);

/* Reads the block @cid (block/get), and checks its hash. The call ends with -EIO if the block is
 * damaged (kubo_damage.h), and @data then has the wrong bytes, if Kubo has sent them. A lasting
 * error of Kubo for this one block is damage too. Errors other than -EIO and -ENOENT say nothing
 * about the block. With @local, Kubo does not ask other nodes for it. */
int kubo_block_get(struct kubo *kubo, const struct cid *cid, bool local, int64_t timeout_ms,
		   kubo_data_done done, void *arg, struct kubo_call **ret_call);

/* Like kubo_block_get, but @done gets only Kubo's short description of the block (block/stat). */
int kubo_block_stat(struct kubo *kubo, const struct cid *cid, bool local, int64_t timeout_ms,
		    kubo_data_done done, void *arg, struct kubo_call **ret_call);

struct unixfs_entry;

/* Makes Kubo fetch the @n @blocks, which is much faster than a request for each. They need only a
 * CID and an empty name. The call fails unless Kubo gets all within @timeout_ms. */
int kubo_fetch_many(struct kubo *kubo, const struct unixfs_entry *blocks, size_t n,
		    int64_t timeout_ms, kubo_done done, void *arg, struct kubo_call **ret_call);

/* Reads the local block @cid, converted from its own codec to dag-cbor (dag/get). */
int kubo_block_get_as_cbor(struct kubo *kubo, const struct cid *cid, kubo_data_done done, void *arg,
			   struct kubo_call **ret_call);

/* Receives the next bytes of a response. A negative result ends the call with that error. */
typedef int (*kubo_part)(void *arg, const void *data, size_t n);

/* Exports the block @cid and the blocks below it from Kubo's local store as a CAR archive
 * (dag/export), and passes the bytes to @part as they arrive. The call times out if none arrive for
 * @idle_ms. The caller must pass each block to kubo_damage_check. */
int kubo_dag_export(struct kubo *kubo, const struct cid *cid, int64_t idle_ms, kubo_part part,
		    kubo_done done, void *arg);
