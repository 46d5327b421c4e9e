/*
 * A request asks the peer to carry out one operation, which its verb names (verbs.h).
 *
 * Any thread creates a request, sets @who and @done, and calls cluster_post. The peer's event loop
 * and its worker threads carry the request out. The request ends with exactly one call of @done on
 * the loop's thread; until then the caller must not touch it, except to cancel it. The caller frees
 * it.
 *
 * Some kinds of request are larger structures that begin with a struct cluster_request, and have
 * constructors of their own: changes (pins/change.h), imports (import/import.h), queries of
 * statuses (rpc/query.h) and counts of space (usage/usage.h).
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
	/* The authors besides @uid. A request has several authors if it publishes a version of a
	 * folder in files/ that several users have changed. */
	uid_t other_uids[CLUSTER_OTHER_UIDS_MAX];
	unsigned n_other_uids;
};

/* One pin or unpin within a CLUSTER_CHANGE request. */
struct cluster_item {
	struct pin pin; /* The pin to store, which the item owns. An unpin needs only its CID. */
	/* A user can describe a pin in a JSON document, for example by writing the pin's file in
	 * the mount. @keys records which keys the document for @pin contained. */
	struct pin_json_keys keys;
	enum pin_mode mode; /* The requested mode: recursive or direct. */
	bool unpin;         /* True removes the pin; false creates or changes it. */

	/* ---- conditions ---- */

	/* An unpin, or an edit of an existing pin (@replaces), normally fails if the CID is not
	 * pinned. With this flag, the item is skipped instead. */
	bool if_pinned;
	uint64_t line; /* The item's line in a batch, for messages; 0 if it is from no batch. */
	/* @reverts says that the item undoes an earlier change of the pin. The peer skips the item
	 * if the pin has changed again since then, so that the undo does not overwrite the later
	 * change. To detect this, the peer compares the stored pin with @left. The caller sets
	 * @left to the hash of the pin right after the earlier change, or to 0 if that change
	 * removed the pin. change_state (pins/change.h) computes the hash. */
	bool reverts;
	uint64_t left;
	/* The store gives each new pin an ascending serial number. The caller sets this field to
	 * the number of the pin that the item removes or restores, or leaves it 0.
	 *
	 * The mount shows each pin as a file. Some editors save a file by removing it and writing
	 * it again. If the write fails, the mount restores the removed pin (@as_it_was). But the
	 * restore must not undo what another request has done meanwhile (pins/latest.h). So the
	 * peer skips a restore with a @serial other than 0 in these cases:
	 * - Another request has pinned the CID, which gave the CID a higher number than @serial.
	 * - Another request has tried to unpin the CID, and has failed with -ENOENT because the
	 *   editor had already removed the pin. The sender of that request wants the pin gone. This
	 *   case applies only if the unpin was the only item of its request, and its own @serial
	 *   was 0, which means "whichever pin the CID has". */
	uint64_t serial;

	/* ---- options of an unpin ---- */

	/* Content can be split into several pins, called parts, with a meta-pin that stands for the
	 * whole (pins/sharded.h). A part cannot be unpinned alone. This flag marks an item that
	 * removes or restores a part along with its meta-pin. */
	bool is_part;
	/* The unpin does not count towards the mass-removal limit, which restricts how many pins
	 * users may remove in a row. */
	bool unlimited;
	/* If this is not 0, the unpin fails with -EBUSY unless the pin still has this modification
	 * time. The mount sets it for a rename such as `mv CID.json old.txt`, which copies the
	 * pin's JSON document and then unpins the CID. Without the check, a change between these
	 * two steps would be lost. */
	int64_t read_ns;

	/* ---- options of a pin ---- */

	/* The item edits an existing pin, and fails with -ESTALE if that pin is gone, or with
	 * -ENOENT if it is a line "CID {options}" (@keys.is_edit). */
	bool replaces;
	/* Act like touch(1): create the pin with default options. An existing pin stays unchanged,
	 * and is only retried on the peers on which it has failed. With @partial, the mode
	 * "recursive" still applies to a direct pin. */
	bool touch;
	/* Some editors save a pin's file in two steps: they remove it, which unpins the CID, and
	 * create it again. The flag @returns marks the item that pins the CID in the second step.
	 *
	 * The caller may also set @removed to the pin that the first step removed. The peer then
	 * treats the item as an edit of @removed, and not as a new pin. The item owns @removed. */
	bool returns;
	struct pin *removed;
	/* Store @pin unchanged, without choosing defaults, allocations or a timestamp again. */
	bool as_it_was;
	/* The item restores @pin for an undo, with its old allocations if possible:
	 * - If each peer in the allocations is a live member, or has announced a downtime for
	 *   maintenance, @pin is stored unchanged.
	 * - Otherwise the pin gets new allocations. The item succeeds even if too few peers are
	 *   available.
	 *
	 * Unlike @reverts, this flag never causes the item to be skipped. */
	bool undoes;
	/* The item pins content that a client has added, as with `ipfs add`. If the CID is pinned
	 * already, the peer applies only those options of the item that improve the stored pin,
	 * such as a later expiry or more copies (pins/added.h). */
	bool adds;
	/* Kubo already pins the content, because a client has uploaded it. The caller has called
	 * uploads_begin (pins/uploads.h), which keeps this peer from unpinning the CID in Kubo.
	 * With this flag, the peer makes the matching call of uploads_end when the request ends. */
	bool uploaded;
	/* Change only those options of the stored pin that the user's JSON document sets (@keys).
	 * The exception is expire_at, which is replaced even if the document lacks that key.
	 *
	 * The flag has a second effect if the field pin_update of @pin names another pin to copy
	 * options from. Normally the document can override only the copied name and expiry. With
	 * this flag, it can also override the copied metadata and origins. */
	bool partial;
	/* With @partial, keep the stored expire_at if the document lacks that key. */
	bool keeps_expiry;
	/* If the item is a direct pin and the stored pin is recursive, keep the stored pin instead
	 * of failing with -EBUSY. */
	bool keeps_recursive;
	/* If the item moves the pin away from a peer, this is that peer: another peer takes its
	 * place in the allocations. Otherwise NULL. */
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
		struct collect_result collect;
		struct scrub_args scrub;
		struct peer_add_args peer_add;
		struct peer_remove_args peer_remove;
		struct maintenance_args maintenance;
		struct balance_args balance;
		struct dismiss_args dismiss;
		struct choose_args choose;
		struct release_args release;
		struct errors_result errors;
		struct statuses_args statuses;
		struct recover_all_args recover_all;
		struct gc_all_args gc_all;
		struct resolve_args resolve;
	};
	/* The size of the dump, or of the list of pins and unpins, that the request applies. The
	 * mount extends its timeout for a large input. */
	uint64_t input_bytes;
	/* The request can take hours. So a front end sets no timeout, and cancels the request when
	 * its user stops waiting. */
	bool lasts_while_awaited;
	/* A constant text that says what the request waits for, and what a user can do, or NULL.
	 * The peer sets it. A front end reports it if its own timeout ends first. */
	_Atomic(const char *) waits_for;

	/* The result as JSON text, for the verbs whose comment in verbs.h mentions an answer. */
	struct buf answer;
	struct err error; /* The reason of a failure, for a person. */

	/* ---- private to cluster/ and folders/ ---- */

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

/* Cancels a posted request whose @done has not been called yet. The code that carries out a request
 * can mark a point of no return, by calling request_begin. There are three cases:
 * 1. The request is still waiting to start, or has yet to reach its point of no return. The
 *    function returns true, and the request ends with -EINTR.
 * 2. The request has passed its point of no return. The function returns false, and the request
 *    continues. However, an import aborts if it has not switched to the new pinset yet.
 * 3. The request is running, and the code for its verb never calls request_begin. The function
 *    returns true, but the request finishes normally. */
bool cluster_request_cancel(struct cluster_request *rq);

/* ---- private to cluster/ and folders/ ---- */

/* Initialises @rq with @n_items empty items. @rq is the first member of a larger structure, which
 * the caller has allocated with calloc. If memory is short, it frees the structure and returns
 * false. */
bool request_init(struct cluster_request *rq, enum cluster_verb verb, size_t n_items,
		  const struct request_kind *kind);

/* Marks the request as begun, so that it can no longer be cancelled. Any thread may call it, also
 * repeatedly. Returns 0, or -EINTR if the request was cancelled first. */
int request_begin(struct cluster_request *rq, struct err *e);

/* ---- private to cluster/ and folders/, and only for the loop's thread ---- */

/* Starts a request that this peer makes by itself. It starts at once, even if a posted request
 * would have to wait, for example for the end of an import. */
void request_start_own(struct cluster *cluster, struct cluster_request *rq);

/* Starts the waiting requests that may start now, and ends those that were cancelled. */
void request_start_waiting(struct cluster *cluster);

/* Ends the request by calling its @done. If @status is negative and rq->error is not set, a message
 * for @status is stored there first. */
void request_end(struct cluster_request *rq, int status);

/* Writes a line for @operation to the audit log, with the JSON member "@key":"@value", and then
 * ends the request. */
void request_end_audited(struct cluster_request *rq, const char *operation, const char *key,
			 const char *value, int status);
