/*
 * Requests that change the pinset: pins, unpins and batches of them. Each pin or unpin is an item.
 * The consensus engine (crdt or raft) commits the changes, and replicates them to the other peers.
 *
 * A request takes these steps:
 *   1. change_start takes a snapshot of the members, and submits the request to the consensus
 *      engine (loop's thread).
 *   2. The request is decided, which means: change_decide_item compares each item with the stored
 *      pin, and computes the change to make. This normally runs on the thread that writes to the
 *      store. For a batch that is too large for memory, it runs on the thread on which the engine
 *      does long work.
 *   3. The engine commits the changes.
 *   4. The changes are written to the audit log, and the request ends (loop's thread).
 *
 * Unpins are subject to the mass-removal limit, which protects the pinset from a mistaken rm: the
 * peer refuses to remove too many pins in quick succession (cluster/safety/removal_limit.h). The
 * removal of expired pins is exempt.
 *
 * Any thread may create a request. The caller starts it with cluster_post, and frees it with
 * cluster_request_free after it has ended (cluster/context/request.h).
 */
#pragma once

#include "cluster/context/log_events.h"
#include "cluster/context/request.h"
#include "cluster/safety/backup.h"
#include "consensus/consensus.h"
#include "util/spool.h"

/* An iterator over the items of a batch that is too large for memory. */
struct cluster_source {
	/* Writes the next item to @ret, which the caller has initialised. Returns 1 if there was an
	 * item, 0 at the end, or a negative errno. No CID may appear in two items. */
	int (*next)(void *arg, struct cluster_item *ret, struct err *e);
	/* Frees @arg when the request is freed. May be NULL. */
	void (*free)(void *arg);
	void *arg;
};

/* A plan is a set of callbacks for a request whose items depend on the current pinset. The plan
 * computes the items in the same transaction of the store in which the request is decided.
 *
 * The request calls free() on the plan's address. So allocate the plan with malloc, either alone or
 * as the first member of a larger struct. All callbacks except @fill may be NULL. */
struct change_plan {
	size_t items_max; /* maximum number of items that @fill adds */
	/* Called on the loop's thread when the request starts. */
	void (*start)(struct change_plan *plan, struct cluster_request *rq);
	/* Reads the pinset through @txn, and adds the items to @rq, which has none yet. Returns 0
	 * or a negative errno.
	 *
	 * @fill can be called more than once. If other changes are committed before this request
	 * takes effect, the consensus engine discards the items and has them computed again. */
	int (*fill)(struct change_plan *plan, struct cluster_request *rq,
		    const struct store_txn *txn, struct err *e);
	/* Called on the loop's thread before the request ends, if it has changed any pin. */
	void (*committed)(struct change_plan *plan, struct cluster_request *rq);
	/* Called on the loop's thread before a successful request ends, even if no pin has changed.
	 * Returns the final status of the request. */
	int (*succeeded)(struct change_plan *plan, struct cluster_request *rq);
};

/* Why the pinset is being changed. */
enum change_kind {
	/* An ordinary request, such as a user's pin or a write to files/. */
	CHANGE_ASKED,
	CHANGE_EXPIRY, /* This peer removes expired pins. */
	/* This peer reallocates pins. What happens depends on the item:
	 * - If the item has no allocations, the request chooses new peers for the pin.
	 * - Otherwise the item's allocations replace those of the stored pin. But if the stored
	 *   pin's timestamp differs from the item's, the pin has changed meanwhile, and the request
	 *   leaves it alone. */
	CHANGE_REPIN,
};

/* A CLUSTER_CHANGE request with its options and results. */
struct cluster_change {
	struct cluster_request rq;
	/* If source.next is set, the items come from this iterator instead of rq.items. */
	struct cluster_source source;
	/* A dry run: reports errors and counts, but changes nothing. */
	bool check;
	/* A batch can be checked piece by piece as it arrives, with one dry run for each piece. The
	 * caller then sets this field to the number of unpins in the earlier pieces. The dry run
	 * adds them to its own unpins when it checks the mass-removal limit. */
	uint64_t unpins_before;
	/* The number of removals that the user has confirmed. If the request removes no more pins
	 * than this, the mass-removal limit does not refuse it. */
	uint64_t allowed;
	/* Fail with -ESTALE rather than skip an item. For example, an undo normally skips a pin
	 * that was changed again after the change that is being undone. */
	bool whole;
	/* Before each unpin, ask the hook retain_pin for a pin to store in place of the removal
	 * (cluster/context/hooks.h). A folder of files/ then becomes an earlier version. */
	bool retains;
	/* The unpins are part of another operation, such as an import, so state/removed does not
	 * offer to undo them (cluster/safety/removal_log.h). */
	bool is_final;
	/* If this static text is set, the audit log gets one line with it as the operation, in
	 * place of a line for each pin. */
	const char *summary;
	/* Result: the request has failed because of an item, and not because of a full disk or a
	 * timeout. */
	bool refused;
	/* Result: the number of items with each outcome, also after a dry run. An item is skipped
	 * in two cases:
	 * - The item undoes a change, but the pin has changed again (cluster_item.reverts).
	 * - The item edits a pin that is gone, and has the flag cluster_item.if_pinned. That flag
	 *   says that a missing pin is no error.
	 *
	 * An unpin that has this flag and finds no pin counts as unchanged, not as skipped. */
	uint64_t pinned, unpinned, unchanged, skipped;
	/* Result: how many of the @unpinned pins remain in the pinset because of @retains. */
	uint64_t retained;
	/* Result: the number of pins that have kept an option although the item asked for another
	 * value. This can happen when a client adds content that is pinned already (added.h). */
	uint64_t kept;
	/* Result: the removed pins, as one line of JSON each, as in a dump of the pinset. Empty
	 * if @source is used. */
	struct buf removed;
	/* Result: the position of the lines that the request has written to the audit log. Not set
	 * if @source is used. */
	struct audit_place audited;
	/* Result if @source is used: the backup of the pinset before the change. Its name is "" if
	 * the pinset was empty. */
	struct backup before;

	/* The remaining fields are private to cluster/. */
	enum change_kind kind;
	struct change_plan *plan; /* computes the items; may be NULL */
	void *retain_state;       /* from the hook retain_start; NULL if it was not called */
	/* The number of unpins that are exempt from the mass-removal limit
	 * (cluster_item.unlimited). An example is the automatic removal of old versions of
	 * files/. */
	uint64_t unlimited;
	/* The number of new pins that cancel removals in the mass-removal limit. */
	uint64_t added;
	/* For CHANGE_REPIN: which members have which content. May be NULL. */
	const struct copies *copies;
	/* The number of pins that could not be reallocated for lack of peers. */
	uint64_t too_few;
	struct cid first_too_few; /* the first pin that @too_few counts */
	struct consensus_op op;
	size_t n_changes_max;               /* capacity of op.changes */
	struct buf audit;                   /* lines for the audit, one per change */
	struct candidates_view *candidates; /* the members when the request started */
	struct sorted *sorted;              /* the changes computed from @source */
	struct spool removed_many;          /* replaces @removed if @source is used */
	/* Sharded content is split into several pins, its parts (sharded.h). If the request unpins
	 * such content, this field tracks the parts to unpin with it. */
	struct sharded *sharded;
	/* The pins that this request must restore, as lines of a dump. An editor may save a pin by
	 * removing the pin's file and writing the file again, which makes two requests. For sharded
	 * content, the first request unpins the main pin and all parts. The second request gets
	 * those pins in this buffer, so that it can pin the parts again. */
	struct buf returning;
	/* @counted is the number of this request's removals that were counted towards the
	 * mass-removal limit. A user can allow extra removals beyond the limit, by writing their
	 * number to the mounted file state/allow. @spent is how many of those extra removals this
	 * request has used up. */
	uint64_t counted, spent;
};

/* Returns a new request with @n_items items for the caller to fill, or NULL if out of memory. If
 * one item fails, no item is applied. A skipped item is not a failure. */
struct cluster_request *cluster_change_new(size_t n_items);

/* Returns a new request whose items @plan computes, or NULL if out of memory. Takes ownership of
 * @plan in either case. */
struct cluster_request *cluster_change_planned(struct change_plan *plan);

/* Returns the struct that contains @rq, which must be a CLUSTER_CHANGE request. */
static inline struct cluster_change *cluster_change_of(struct cluster_request *rq)
{
	return (struct cluster_change *)(void *)rq;
}

/* Returns a hash of @pin for detecting a later change of the pin. Hashes are only comparable within
 * one run of the process. Returns 0 for NULL, which stands for a CID that is not pinned. Any thread
 * may call it. */
uint64_t change_state(const struct pin *pin);

/* What a user is about to give to this peer. */
enum change_input {
	CHANGE_INPUT_PINS,  /* pins, or content that goes to Kubo and is then pinned */
	CHANGE_INPUT_FILES, /* a change of files/, which first goes to a log in the data folder */
};

/* Checks whether this peer can ever store @input. An interface that accepts bytes before they are
 * pinned calls it first. Returns 0, -EROFS on a follower, or -ENODATA while the store with the
 * pinset is missing (cluster_store_missing). Any thread may call it. */
int change_check_peer(const struct cluster *cluster, enum change_input input, struct err *e);

/* ---- private to cluster/; loop's thread ---- */

/* Call this function after the whole pinset has been replaced. It tells the mount to drop the
 * kernel's caches. It also tells the tracker, which keeps Kubo's pins in line with the pinset, to
 * compare all pins with Kubo. */
void pinset_invalidate(struct cluster *cluster);

/* Calls pinset_invalidate, and has the consensus engine tell the other peers about the new pinset.
 * Called after this peer has imported pins, applied a large batch, or emptied the pinset
 * (CLUSTER_CLEAN). */
void pinset_announce(struct cluster *cluster);

/* Finishes an import or a large batch: writes one line to the audit log and one to the event log,
 * and calls pinset_announce. @what names the operation. @more is JSON text to include in both
 * lines, such as `"pinned":3,"unpinned":1`.
 *
 * @status is the consensus engine's result for the change, and must be one of these:
 * - 0: the change is committed. The function returns 0.
 * - -EINPROGRESS: the change is safely on disk, but only a part of it has reached the pinset. The
 *   function tells the consensus engine to apply the rest, and returns -ETIMEDOUT.
 *
 * The caller ends @rq with the returned status. */
int request_finish_bulk_change(struct cluster_request *rq, const char *what, const char *more,
			       int status);
