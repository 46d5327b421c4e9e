/*
 * Client for Kubo's HTTP RPC: one function per RPC call that pinfs uses, without any policy. Loop's
 * thread.
 *
 * Each call has a timeout and ends with exactly one callback, which never runs inside the function
 * that started the call. A cancelled call ends with -ECANCELED.
 * Source: Kubo 0.42 RPC (/api/v0, POST only).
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

/* Addresses of one node; further ones are ignored. Kubo announces four for each IP address: this is
 * enough for a host with 31 Docker networks, for which Docker's own address ranges suffice. */
#define KUBO_ADDRESSES_MAX 160

struct kubo;
struct kubo_call; /* a running call; valid until its callback returns */

/* Section ipfs_connector.ipfshttp of the configuration; milliseconds, bytes. */
struct kubo_config {
	struct multiaddr node_multiaddress; /* an address for kubo_address_parse */
	char *auth_secret;                  /* as in Kubo's API.Authorizations; "", NULL: none */
	int64_t connect_swarms_delay_ms;
	int64_t ipfs_request_timeout_ms; /* timeout of calls without one of their own */
	int64_t pin_timeout_ms;          /* timeout without progress */
	int64_t unpin_timeout_ms;
	int64_t repogc_timeout_ms;
	int32_t informer_trigger_interval;
	bool unpin_disable;
};

/* @status: 0, or -errno: -ECONNREFUSED and similar (Kubo is unavailable), -ETIMEDOUT, -ECANCELED,
 * -ENOENT (not pinned; offline: no such block), -EREMOTEIO (Kubo returned an error), -EBADMSG
 * (invalid response), -EFBIG. On failure @e is set, with the message of the reference if it has
 * one. */
typedef void (*kubo_done)(void *arg, int status, const struct err *e);

/* Call it once per process, before any thread starts. */
int kubo_global_init(void);
void kubo_global_cleanup(void);

/* -EINVAL: invalid address or secret. */
int kubo_new(uv_loop_t *loop, const struct kubo_config *cfg, struct kubo **ret, struct err *e);
/* Cancels all calls, runs their callbacks, then calls @closed. */
void kubo_close(struct kubo *k, void (*closed)(void *arg), void *arg);
void kubo_cancel(struct kubo_call *c);

/* Counters since the start. Any thread. */
struct kubo_counts {
	uint64_t pins_asked, pins_failed; /* pin/add and pin/update */
	uint64_t blocks_asked, blocks_failed, blocks_put;
	uint64_t block_bytes; /* total size of the blocks in block/put */
};
void kubo_counts(const struct kubo *k, struct kubo_counts *ret);

/* The functions below return 0 and set *ret_call (may be NULL), or return -errno and never call the
 * callback. */

struct kubo_id {
	char id[PEERID_TEXT_MAX];
	char agent[128];
	const char *const *addresses; /* valid during the callback */
	size_t n_addresses;
};
typedef void (*kubo_id_done)(void *arg, int status, const struct kubo_id *id, const struct err *e);
int kubo_id(struct kubo *k, kubo_id_done done, void *arg, struct kubo_call **ret_call);

/* The largest size of a repository, and also the storage_max of a Kubo without a limit (which
 * reports 2^64 - 1). All smaller numbers are exact as doubles, and a thousand of them can be added
 * without overflow. */
#define KUBO_NO_LIMIT (UINT64_C(1) << 53)

struct kubo_repo {
	uint64_t repo_size, storage_max, num_objects; /* bytes, bytes, blocks */
};
typedef void (*kubo_repo_done)(void *arg, int status, const struct kubo_repo *r,
			       const struct err *e);
/* repo/stat with size-only, which is fast on large repositories too. */
int kubo_repo_stat(struct kubo *k, kubo_repo_done done, void *arg, struct kubo_call **ret_call);

/* diag/sys: the variable IPFS_PATH in Kubo's environment, or "" if it is not set. repo/stat names
 * the repository too, but only after it has counted all blocks. */
typedef void (*kubo_path_done)(void *arg, int status, const char *path, const struct err *e);
int kubo_ipfs_path(struct kubo *k, kubo_path_done done, void *arg, struct kubo_call **ret_call);

/* pin/add with progress. @progress (may be NULL) gets the number of fetched nodes; each increase
 * restarts the timeout pin_timeout. @depth: -1 recursive, 0 direct. @local: -ENOENT if Kubo does
 * not have the first block. */
typedef void (*kubo_progress)(void *arg, uint64_t nodes);
int kubo_pin_add(struct kubo *k, const struct cid *cid, int32_t depth, bool local, const char *name,
		 kubo_progress progress, kubo_done done, void *arg, struct kubo_call **ret_call);
/* pin/update of a recursive pin, which also retains the old pin (unpin=false). It reports no
 * progress, so pin_timeout limits the whole call. */
int kubo_pin_update(struct kubo *k, const struct cid *from, const struct cid *to, kubo_done done,
		    void *arg, struct kubo_call **ret_call);
/* Makes Kubo fetch the blocks of @to that differ from those of @from, many at the same time, and
 * pins nothing. pin/update would fetch one after the other, and need 40 ms for each. The call
 * follows only the links of UnixFS, and ends with -EFBIG at its limits of memory. pin_timeout
 * limits the time for each block. @progress can be NULL. */
int kubo_fetch_diff(struct kubo *k, const struct cid *from, const struct cid *to,
		    kubo_progress progress, kubo_done done, void *arg, struct kubo_call **ret_call);
int kubo_pin_rm(struct kubo *k, const struct cid *cid, kubo_done done, void *arg,
		struct kubo_call **ret_call);

/* Calls @done when Kubo can change pins: not while it collects garbage, on request or by itself,
 * nor while a collection waits for running pin/adds. A pin/update of this CID by itself needs the
 * same lock, and changes nothing, whether the CID is pinned or not. */
#define KUBO_LOCK_CID "bafkqaaa"
int kubo_pin_lock(struct kubo *k, kubo_done done, void *arg, struct kubo_call **ret_call);
/* Whether Kubo answers questions about pins. While it stops, which can take hours, it answers only
 * others, such as "id", and this is -ECONNABORTED. */
int kubo_pins_ready(struct kubo *k, kubo_done done, void *arg, struct kubo_call **ret_call);

enum kubo_pin_kind {
	KUBO_UNPINNED,
	KUBO_DIRECT,
	KUBO_RECURSIVE
};
typedef void (*kubo_pin_kind_done)(void *arg, int status, enum kubo_pin_kind kind,
				   const struct err *e);
/* pin/ls of one CID: returns @kind, or KUBO_UNPINNED when there is no such pin. The request always
 * names a kind, since Kubo would otherwise search all recursive pins for a CID that is not
 * pinned. */
int kubo_pin_ls_one(struct kubo *k, const struct cid *cid, enum kubo_pin_kind kind,
		    kubo_pin_kind_done done, void *arg, struct kubo_call **ret_call);

/* pin/ls of all pins of one kind, as a stream: calls @each per pin, in Kubo's order. Needs the
 * memory of one line. @each must return quickly. */
typedef void (*kubo_pin_each)(void *arg, const struct cid *cid);
int kubo_pin_ls(struct kubo *k, enum kubo_pin_kind kind, kubo_pin_each each, kubo_done done,
		void *arg, struct kubo_call **ret_call);

/* Connects to one node: that of the first address, which must end with /p2p. Addresses of other
 * nodes are skipped; Kubo tries the rest at the same time. */
int kubo_swarm_connect(struct kubo *k, const struct multiaddr *v, size_t n, kubo_done done,
		       void *arg, struct kubo_call **ret_call);

/* Closes all connections to @node. */
int kubo_swarm_disconnect(struct kubo *k, const struct peerid *node, kubo_done done, void *arg,
			  struct kubo_call **ret_call);

/* Asks whether Kubo has received a block from @node since they connected. The status is 0 if it
 * has, and -ENODATA if it has not. */
int kubo_has_received(struct kubo *k, const struct peerid *node, kubo_done done, void *arg,
		      struct kubo_call **ret_call);

/* Sends one ping to @node. The status does not tell whether it was answered. */
int kubo_ping(struct kubo *k, const struct peerid *node, kubo_done done, void *arg,
	      struct kubo_call **ret_call);

/* The peers connected to Kubo, one entry per connection; valid during the callback. */
typedef void (*kubo_peers_done)(void *arg, int status, const struct peerid *peers, size_t n,
				const struct err *e);
int kubo_swarm_peers(struct kubo *k, kubo_peers_done done, void *arg, struct kubo_call **ret_call);

/* Kubo's settings for splitting large folders, such as "256KiB links". The parameters of "add"
 * cannot replace them, so with others, the same folder gets another CID. */
#define KUBO_FOLDERS_MAX 64
typedef void (*kubo_folders_done)(void *arg, int status, const char *settings, const struct err *e);
int kubo_folders(struct kubo *k, kubo_folders_done done, void *arg, struct kubo_call **ret_call);

/* Kubo's setting Routing.Type, which is "none" if it announces no content, and "" by default. */
typedef void (*kubo_routing_done)(void *arg, int status, const char *type, const struct err *e);
int kubo_routing(struct kubo *k, kubo_routing_done done, void *arg, struct kubo_call **ret_call);

/* A command that Kubo is running or has run. */
struct kubo_command {
	uint64_t id; /* a counter since Kubo's start */
	bool active;
	const char *name;    /* "pin/rm" */
	const char *started; /* start time, as written by Kubo; "": unknown */
	const char *argument;
};
/* diag/cmds: calls @each per argument, or once with NULL, for the commands of all clients that Kubo
 * remembers, which includes about ten finished ones. @last: the number of this request itself. */
typedef void (*kubo_command_each)(void *arg, const struct kubo_command *c);
typedef void (*kubo_commands_done)(void *arg, int status, uint64_t last, const struct err *e);
int kubo_commands(struct kubo *k, kubo_command_each each, kubo_commands_done done, void *arg,
		  struct kubo_call **ret_call);
uint64_t kubo_calls(const struct kubo *k); /* number of calls started so far */

/* block/stat without the network: 0, or an error when Kubo does not have the block. */
int kubo_block_find(struct kubo *k, const struct cid *cid, kubo_done done, void *arg,
		    struct kubo_call **ret_call);

/* dag/stat without the network: 0, or -ENOENT when Kubo lacks a block of this content. @progress
 * gets the number of blocks that Kubo has read. */
int kubo_dag_find(struct kubo *k, const struct cid *cid, kubo_progress progress, kubo_done done,
		  void *arg, struct kubo_call **ret_call);

/* block/put without pinning, with the codec and hash of @cid. The caller keeps the bytes until
 * @done. -EBADMSG: the bytes do not match the CID (Kubo stores them under their own CID).
 * -EOPNOTSUPP: Kubo has no name for the hash. */
int kubo_block_put(struct kubo *k, const struct cid *cid, const void *data, size_t n,
		   kubo_done done, void *arg, struct kubo_call **ret_call);

/* resolve: the CID that a path below /ipfs, /ipns or /ipld leads to. */
typedef void (*kubo_resolve_done)(void *arg, int status, const struct cid *cid,
				  const struct err *e);
int kubo_resolve(struct kubo *k, const char *path, kubo_resolve_done done, void *arg,
		 struct kubo_call **ret_call);

/* repo/gc as a stream: calls @each for each removed key or error. */
typedef void (*kubo_gc_each)(void *arg, const char *key, const char *error);
int kubo_repo_gc(struct kubo *k, kubo_gc_each each, kubo_done done, void *arg,
		 struct kubo_call **ret_call);

/* Passes the requests of another client on to Kubo unchanged: any method, path and body. Loop's
 * thread. */

/* @target: path and query, such as "/api/v0/id"; -EINVAL if it does not begin with a slash.
 * http_cancel cancels it. */
int kubo_forward(struct kubo *k, const char *target, const struct http_forward *f,
		 const struct http_limits *limits, const struct http_ops *ops, void *arg,
		 struct http_req **ret);
/* port of Kubo's RPC; 0: it uses a Unix socket */
unsigned kubo_port(const struct kubo *k);

/* ---- content ---- */

#define KUBO_BLOCK_MAX (4 << 20) /* bytes; nodes exchange blocks of at most 2 MiB */

/* @data is valid during the callback, which may take its memory. -ENOENT: Kubo does not have it. */
typedef void (*kubo_data_done)(void *arg, int status, struct buf *data, const struct err *e);
/* block/get. @local: does not ask other nodes. */
int kubo_block_get(struct kubo *k, const struct cid *cid, bool local, int64_t timeout_ms,
		   kubo_data_done done, void *arg, struct kubo_call **ret_call);
/* block/stat: Kubo gets the block from other nodes, but does not send it. @done gets its response.
 */
int kubo_block_fetch(struct kubo *k, const struct cid *cid, int64_t timeout_ms, kubo_data_done done,
		     void *arg, struct kubo_call **ret_call);
/* dag/export: all blocks below this one that Kubo has, as a CAR file, whose parts @part gets. An
 * error of @part ends the call. @idle_ms: timeout between two parts. */
typedef int (*kubo_part)(void *arg, const void *p, size_t n);
int kubo_dag_export(struct kubo *k, const struct cid *cid, int64_t idle_ms, kubo_part part,
		    kubo_done done, void *arg);
