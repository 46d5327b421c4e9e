/*
 * A request asks the peer to carry out one operation, which its verb names (verbs.h).
 *
 * Any thread creates a request, sets @who and @done, and calls cluster_post. The peer's event loop
 * and its worker threads carry the request out. The request ends with exactly one call of @done on
 * the loop's thread; until then the caller must not touch it, except to cancel it. The caller frees
 * it.
 *
 * Three kinds of request are larger structures that begin with a struct cluster_request, and have
 * constructors of their own: changes (pins/change.h), imports (import/import.h) and queries of
 * statuses (rpc/query.h).
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <sys/types.h>
#include <uv.h>

#include "cluster/context/verbs.h"
#include "store/store.h"
#include "types/pin_json.h"
#include "util/err.h"
#include "util/list.h"
#include "util/mbox.h"

struct cluster;
struct cluster_request;

#define CLUSTER_NO_UID ((uid_t)-1)
#define CLUSTER_OTHER_UIDS_MAX 7

/* The author of a request, as the audit log records it. */
struct cluster_who {
	uid_t uid; /* The local user, or CLUSTER_NO_UID if unknown, as for a remote HTTP client. */
	pid_t pid; /* The calling process, or 0 for an HTTP client. */
	char program[32];   /* The name of the calling program, or "" if it is unknown. */
	char address[64];   /* The network address of an HTTP client; otherwise "". */
	char user[64];      /* The name with which an HTTP client has authenticated, or "". */
	struct peerid peer; /* The peer that has made the request, or empty if a user has. */
	/* Further authors: one version of a folder in files/ can have changes of several users. */
	uid_t other_uids[CLUSTER_OTHER_UIDS_MAX];
	unsigned n_other_uids;
};

/* One pin or unpin within a CLUSTER_CHANGE request. */
struct cluster_item {
	struct pin pin; /* The pin to store, which the item owns. An unpin needs only its CID. */
	struct pin_json_keys keys; /* The keys that the user's JSON document contained. */
	enum pin_mode mode;        /* The requested mode: recursive or direct. */
	bool unpin;                /* True removes the pin; false creates or changes it. */

	/* ---- conditions ---- */

	/* With @unpin or @replaces, skip the item instead of failing if the CID is not pinned. */
	bool if_pinned;
	/* The item undoes an earlier change, and is skipped if the pin was changed again since.
	 * @left is the hash (change_state in pins/change.h) of the pin as the earlier change left
	 * it, or 0 if that change removed the pin. */
	bool reverts;
	uint64_t left;
	/* The serial number in the store of the pin that the caller saw, or 0. The number matters
	 * when an editor removes a pin's file and fails to write the file again, so that the pin
	 * must be restored (pins/latest.h):
	 * - A restore (@as_it_was) is skipped if the CID was pinned again after the pin with this
	 *   number.
	 * - An unpin does not compare this number with the stored pin.
	 * - An unpin with the number 0 that fails with -ENOENT prevents the restore of earlier pins
	 *   of its CID. This applies only if the request has no other item. */
	uint64_t serial;

	/* ---- options of an unpin ---- */

	/* The pin is a part of content that was split into several pins (shards). It is removed
	 * with the meta-pin, which stands for the whole content (pins/sharded.h). */
	bool is_part;
	bool unlimited; /* The removal does not count for the mass-removal limit. */
	/* If this is not 0, the unpin fails with -EBUSY unless the pin still has this modification
	 * time. Renaming a pin's file to an ordinary name copies its JSON document and then unpins
	 * it; the check prevents the loss of a change made in between. */
	int64_t read_ns;

	/* ---- options of a pin ---- */

	/* The item edits an existing pin, and fails with -ESTALE if that pin is gone. */
	bool replaces;
	/* Act like touch(1): create the pin with default options, or, if it exists, only retry it
	 * where it has failed. */
	bool touch;
	/* An editor has saved the pin's file by removing it and creating it again, and this item is
	 * the second step. @removed is the pin that the first step removed, or NULL; the item owns
	 * it. */
	bool returns;
	struct pin *removed;
	/* Store @pin unchanged, without choosing defaults, allocations or a timestamp again. */
	bool as_it_was;
	/* The item restores @pin for an undo. The pin is stored unchanged if each of its allocated
	 * peers is a live member or in maintenance. Otherwise peers are allocated anew, and the
	 * item succeeds even if too few peers are available. */
	bool undoes;
	/* The pin is for content that a client has added. If the CID is pinned already, the item
	 * can only improve the stored pin, for example by a later expiry or more copies
	 * (pins/added.h). */
	bool adds;
	bool uploaded; /* Kubo has already pinned the content for the client (uploads.h). */
	/* Change only the options that the user's document contained (@keys). The exception is
	 * expire_at, which is replaced even if the document lacks that key. If pin.pin_update names
	 * another pin to copy options from, the item's options override the copied ones. */
	bool partial;
	/* With @partial, keep the stored expire_at if the document lacks that key. */
	bool keeps_expiry;
	/* If the item is a direct pin and the stored pin is recursive, keep the stored pin instead
	 * of failing with -EBUSY. */
	bool keeps_recursive;
	/* For a reallocation, the peer that loses the pin and is replaced by another; or NULL. */
	const struct peerid *drained;
};

/* Callbacks of a request that is part of a larger structure. Each of them may be NULL. */
struct request_kind {
	/* Frees what the larger structure owns, but not the structure itself. */
	void (*free)(struct cluster_request *rq);
	/* Aborts running work. cluster_request_cancel calls it, on any thread. */
	void (*cancel)(struct cluster_request *rq);
	/* Runs just before cluster_request.done, also if the request has never started. */
	void (*ended)(struct cluster_request *rq, int status);
};

struct cluster_request {
	enum cluster_verb verb;
	struct cluster_who who;
	/* Receives the outcome: 0, which for a change means that it is durable, or -errno with the
	 * reason in @error. */
	void (*done)(struct cluster_request *rq, int status);
	void *arg; /* The caller's own pointer, for use in @done. */

	/* The pins and unpins of CLUSTER_CHANGE, which the request owns. Other verbs have none. */
	struct cluster_item *items;
	size_t n_items;
	/* The arguments and results of the other verbs. Only the member for @verb is valid. */
	union {
		struct recover_args recover;
		struct clean_result clean;
		struct backup_args backup;
		struct allow_args allow;
		struct peer_add_args peer_add;
		struct peer_remove_args peer_remove;
		struct maintenance_args maintenance;
		struct balance_args balance;
		struct release_args release;
		struct errors_result errors;
		struct statuses_args statuses;
		struct broadcast_args recover_all, gc_all;
		struct resolve_args resolve;
		struct repo_stat_args repo_stat;
	};
	/* The size of the dump, or of the list of pins and unpins, that the request applies. The
	 * mount extends its timeout for a large input. */
	uint64_t input_bytes;

	/* The result as JSON text, for the verbs whose comment in verbs.h mentions an answer. */
	struct buf answer;
	struct err error; /* The reason of a failure, for a person. */

	/* ---- private to cluster/ ---- */

	/* The callbacks of the enclosing structure, or NULL for a plain request. */
	const struct request_kind *kind;
	struct cluster *cluster;
	struct list held;    /* Links a waiting request into a list, such as request_queue.held. */
	struct mbox_msg msg; /* Carries the request to the loop's thread. */
	/* Whether the request has begun or was cancelled (enum claim in request.c). */
	atomic_int claim;
	struct store_batch batch; /* For a handler that runs on the store's writer thread. */
	uv_work_t work;           /* For a handler that runs in libuv's thread pool. */
	int work_status;          /* The result of @work: 0 or -errno. */
};

/* ---- constructors. They copy their arguments, and return NULL if memory is short ---- */

/* Creates a request whose arguments are all zero. */
struct cluster_request *cluster_request_new(enum cluster_verb verb);

/* Each of these creates a request with the verb of its name. verbs.h explains the argument. */
struct cluster_request *cluster_request_recover(const struct cid *cid);

struct cluster_request *cluster_request_backup(const char *name);
struct cluster_request *cluster_request_backup_remove(const char *name);
struct cluster_request *cluster_request_allow(uint64_t removals);
struct cluster_request *cluster_request_peer_add(const char *address);
struct cluster_request *cluster_request_peer_remove(const char *member);
struct cluster_request *cluster_request_maintenance(const char *announcement);
struct cluster_request *cluster_request_balance(const char *command);
struct cluster_request *cluster_request_release(const char *cid_text);
struct cluster_request *cluster_request_resolve(const char *path);

/* Creates a CLUSTER_PEER_ADD or CLUSTER_PEER_INVITE request that dials @peer at its known
 * addresses. */
struct cluster_request *cluster_request_for_peer(enum cluster_verb verb, const struct peerid *peer);

/* ---- any thread ---- */

/* Frees a request that was not posted or has ended, with all that it owns. @rq may be NULL. */
void cluster_request_free(struct cluster_request *rq);

/* Passes the request to the peer's loop, and returns at once. */
void cluster_post(struct cluster *cluster, struct cluster_request *rq);

/* Cancels a posted request whose @done has not been called yet. There are three cases:
 * 1. The handler has called request_begin. Returns false, and the request continues. However, an
 *    import aborts if it has not switched to the new pinset yet.
 * 2. The handler has started, and is one of those that never call request_begin. Returns true, but
 *    the request finishes normally.
 * 3. Otherwise returns true, and the request ends with -EINTR. */
bool cluster_request_cancel(struct cluster_request *rq);

/* ---- private to cluster/ ---- */

/* Initialises @rq with @n_items empty items. @rq is the first member of a larger structure, which
 * the caller has allocated with calloc. If memory is short, it frees the structure and returns
 * false. */
bool request_init(struct cluster_request *rq, enum cluster_verb verb, size_t n_items,
		  const struct request_kind *kind);

/* Marks the request as begun, so that it can no longer be cancelled. Any thread may call it, also
 * repeatedly. Returns 0, or -EINTR if the request was cancelled first. */
int request_begin(struct cluster_request *rq, struct err *e);

/* ---- private to cluster/, and only for the loop's thread ---- */

/* Starts a request that this peer makes by itself, without letting it wait in the queue. */
void request_start_own(struct cluster *cluster, struct cluster_request *rq);

/* Starts the waiting requests that may start now, and ends those that were cancelled. */
void request_start_held(struct cluster *cluster);

/* Ends the request by calling its @done. A failure without a message gets a general one. */
void request_end(struct cluster_request *rq, int status);

/* Writes a line for @operation to the audit log, with the JSON member "@key":"@value", and then
 * ends the request. */
void request_end_audited(struct cluster_request *rq, const char *operation, const char *key,
			 const char *value, int status);
