/*
 * The interface of the consensus engines in crdt/ and raft/, which make all peers agree on the
 * pinset. The cluster layer uses the engines only through this header.
 *
 * Terms:
 * - The store is this peer's database, which contains the pinset. One thread, the writer thread,
 *   makes all changes to it.
 * - An operation is a small set of pins and unpins that are applied atomically.
 * - An import reads a dump, which is a list of pins, into the pinset.
 * - A loader collects the pins of an import on disk. It can then report what the import would
 *   change (a dry run), or carry out the import.
 * - A run is long work, such as an import, that consensus_ops.run executes outside the loop thread.
 * - The peerset is the list of members of a raft cluster.
 * - The heads are the latest blocks of a peer's history in crdt mode (docs/dev/crdt.md).
 * - A serial is the number of a pin's row in the store (store/pinset.h).
 * - A large batch is a list of pins and unpins that is too big for one operation, such as a long
 *   list that a user writes to the file `batch`.
 *
 * An operation takes this path:
 * 1. consensus_ops.submit queues the operation.
 * 2. The store's writer thread calls the operation's decide callback, which chooses the changes.
 * 3. The engine applies the changes and makes them durable.
 * 4. On the loop thread, the engine reports the changed pins through the callbacks in struct
 *    consensus_events. It then calls the operation's done callback.
 *
 * Because decide runs inside a transaction, no decision is based on stale state. An operation fails
 * if decide refuses it, or if the disk is full or broken. In raft mode, it also fails if there is
 * no leader or no quorum answers in time.
 *
 * Threads: functions and callbacks run on the loop thread, unless their comments say otherwise.
 *
 * Ownership: the caller owns its requests, and keeps each one valid until its done callback. The
 * engine frees itself at the end of consensus_ops.close.
 */
#pragma once

#include <jansson.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/bulk.h"
#include "store/store.h"
#include "types/cid.h"
#include "types/peerid.h"
#include "types/pin.h"
#include "types/problem.h"
#include "util/buf.h"
#include "util/err.h"
#include "util/list.h"

/* One pin or unpin within an operation. */
struct consensus_change {
	struct cid cid;
	bool unpin; /* true removes the pin; false adds or replaces it */
	/* The new pin as canonical protobuf. An unpin does not use it. */
	struct buf value;
	/* Set by the engine: the serial (store/pinset.h) of the row that was written or removed. */
	uint64_t serial;
	/* Set by the engine: true if the change was applied. The crdt engine sets false for an
	 * unpin of a CID that was not pinned. */
	bool applied;
};

/* A request to change some pins atomically. The caller sets @decide and @done. */
struct consensus_op {
	/*
	 * Reads the current state from @txn, and fills op->changes. Runs on the writer thread, and
	 * must not write to the store. Returns 1 to apply the changes, 0 if there is nothing to do,
	 * or -errno to refuse the operation.
	 *
	 * The engine calls @decide again if other changes were committed before the operation took
	 * effect. Each call must start from scratch, and only the result of the last call is used.
	 */
	int (*decide)(struct store_txn *txn, struct consensus_op *op);
	/* Reports the result, exactly once. @status is 0 if the operation is durable, or -errno
	 * with a message in op->error. After -ETIMEDOUT, the operation may still be committed. */
	void (*done)(struct consensus_op *op, int status);

	struct consensus_change *changes; /* filled by @decide; the caller owns the array */
	size_t n_changes;
	struct err error;

	/* The remaining fields are private to the engine. */
	struct consensus_op *next;
	int status;
	int64_t since_ms; /* time of submission (clock_mono_ms) */
	/* True if the next call of @decide will see every change that the cluster had committed
	 * when the operation was submitted. The raft engine uses it to tell whether a refusal or
	 * "nothing to do" is final, or may come from an outdated pinset. */
	bool up_to_date;
};

/* The callbacks through which an engine reports to the cluster layer. Each receives @arg. */
struct consensus_events {
	/* Reports that the pin of @cid, in the row @serial, was added or changed. Changes are
	 * reported after their commit, in order. */
	void (*pin_put)(void *arg, const struct cid *cid, uint64_t serial);
	/* Reports that the pin of @cid, which had the row @serial, was removed. */
	void (*pin_del)(void *arg, const struct cid *cid, uint64_t serial);
	/*
	 * Reports that pins may have changed, without saying which. The engine calls it in place of
	 * @pin_put and @pin_del, for example when very many changes arrive at once.
	 *
	 * The engine need not call it after a successful consensus_loader_ops.commit,
	 * consensus_ops.apply_many or consensus_ops.clean. The cluster layer calls these methods
	 * itself, so it already knows that the pinset has changed.
	 */
	void (*all_changed)(void *arg);
	/* Describes, for the audit log, the changes that other members have made. The engine calls
	 * it in addition to @pin_put and @pin_del, and after them. @lines has one line per pin,
	 * with the JSON fields "cid", "before" and "after" but without enclosing braces. @lines is
	 * NULL if too many pins changed to list them. The callback may be NULL. */
	void (*others_changed)(void *arg, struct buf *lines);
	/* Warns that @txn is about to apply a mass removal of about @n pins, which other members
	 * have requested. This lets the cluster layer make a backup. Runs on the writer thread.
	 * Returns 0, or -errno to postpone the removal. The callback may be NULL. */
	int (*removing)(void *arg, const struct store_txn *txn, uint64_t n);
	/* Adds a JSON object to the event log. @event is the name of the event, and @more has
	 * further fields of the object as JSON text without braces, such as `"term":3`. */
	void (*happened)(void *arg, const char *event, const char *more);
	/* Reports that @peer was removed from the peerset. */
	void (*removed)(void *arg, const struct peerid *peer);
	/* Returns true while the crdt engine must not announce its heads to other peers. That is so
	 * while this peer has never met another member, or is still joining a cluster. When that
	 * period ends, the cluster layer calls consensus_ops.announce. The callback may be NULL. */
	bool (*withholds)(void *arg);
	void *arg;
};

struct consensus;

#define CONSENSUS_PEERS_MAX 64 /* maximum number of members of a peerset */

/* A request to join a raft cluster, or to remove a member from it. The caller sets @peer and
 * @done. */
struct consensus_peer {
	/* The member to remove, or a connected peer whose cluster this peer is to join. */
	struct peerid peer;
	/* Reports the result, exactly once. @status is 0, or -errno with a message in @error. */
	void (*done)(struct consensus_peer *request, int status);
	struct err error;

	/* The remaining fields are private to the engine. */
	struct list item;
	bool joining; /* true for a join, false for a removal */
	/*
	 * For a removal: true if the engine has had to repeat the request to the leader. The first
	 * attempt may already have removed @peer, so the engine treats the answer "not a member" as
	 * success.
	 *
	 * For a join: true if this peer believed itself to be a voting member when the join began.
	 * That belief can be outdated, for example if the cluster removed this peer while it was
	 * offline. If this peer learns during the join that it was removed, the flag decides what
	 * happens:
	 * - true: the join continues, so that this peer becomes a member again.
	 * - false: the removal is taken to be newer than the request, and the join is cancelled.
	 */
	bool again;
	uint64_t number; /* ID of the request, which the answer repeats */
	/* Monotonic times: when the request was last sent (0 if it is unsent), and its deadline. */
	int64_t sent_ms, until_ms;
};

/* A head block of the CRDT, with its height in the DAG. */
struct consensus_head {
	struct cid cid;
	uint64_t height;
};

#define CONSENSUS_HEADS_MAX 8   /* maximum number of heads remembered per peer */
#define CONSENSUS_HEAD_BYTES 36 /* size of a head's CID: version 1, dag-pb, sha2-256 */

/* The heads in the latest announcement of a peer in crdt mode. */
struct consensus_heads {
	int64_t heard_s; /* Unix time of the announcement */
	size_t total;    /* number of heads in the announcement */
	/* True if the announcement is older than this peer's history. Its sender may have newer
	 * heads that this peer will not hear of soon, such as the last changes that this peer made
	 * before its history was deleted. */
	bool is_outdated;
	/* The binary CIDs of the first @n announced heads. */
	uint8_t v[CONSENSUS_HEADS_MAX][CONSENSUS_HEAD_BYTES];
	size_t n;
};

/* One value that a peer has written for a CID in crdt mode, and that no unpin has removed. A CID
 * can have several values, for example if two peers have pinned it. The value with the highest
 * priority is its visible pin. */
struct consensus_value {
	/* The number by which this peer's store identifies the block that contains the value. */
	uint64_t block;
	uint64_t priority; /* height of the block that contains the value */
	/* The pin as protobuf, of @n bytes. It points into the transaction that was passed to
	 * consensus_ops.each_value, and is valid until that transaction writes or ends. */
	const uint8_t *p;
	size_t n;
};

struct pin_row;

/* The progress of fetching the blocks of other peers in crdt mode. */
struct consensus_sync {
	uint64_t wanted; /* number of blocks that are known, but not merged yet */
	/* Number of other peers' blocks that were merged since this peer started. */
	uint64_t merged;
	uint64_t failed; /* number of received blocks that were malformed */
	/* Unix time of the last valid announcement by another peer; 0 if there was none. */
	int64_t last_heard_s;
	/* Unix time at which a block of another peer was last merged; 0 if none was. */
	int64_t last_merge_s;
	/* Missing blocks for which no request has failed, and an estimate of their ancestors. */
	uint64_t coming;
	/* Number of missing blocks that no peer could provide. Their requests are retried. */
	uint64_t lost;
	int64_t lost_ms;   /* when @lost last increased (clock_mono_ms) */
	uint32_t lost_sum; /* a checksum of their CIDs, which is the same in each process */
	/* The last merge has failed, as on a full disk, so the blocks of @coming stay missing. */
	bool cannot_merge;
};

/* ---- replacing the whole pinset ---- */

/* How an import is applied. */
enum consensus_method {
	CONSENSUS_DEFAULT, /* the engine chooses the method */
	CONSENSUS_REPLACE, /* start a new history that contains only the imported pins */
	CONSENSUS_UPDATE,  /* keep the history, and apply the differences as pins and unpins */
	CONSENSUS_MERGE,   /* add and update pins like CONSENSUS_UPDATE, but remove none */
};

/* Selects the members of the raft cluster that an import starts. An import starts a cluster in only
 * two cases: this peer belongs to no cluster, or it runs in offline mode (without a network). */
enum consensus_peerset {
	CONSENSUS_PEERSET_DEFAULT, /* no choice was made; acts as CONSENSUS_PEERSET_SINGLE */
	CONSENSUS_PEERSET_KEEP,    /* the current members stay */
	CONSENSUS_PEERSET_SINGLE,  /* this peer becomes the only member */
};

/* The options, callbacks and results of an import. Each callback may be NULL. */
struct consensus_load {
	enum consensus_method method;
	enum consensus_peerset peerset;
	/*
	 * Lets the caller add more pins to the loader, just before the loader is compared with the
	 * pinset. For example, the caller adds the pins that users have made since the import
	 * began, so that the import does not remove them. After adding pins, the callback must call
	 * consensus_loader_ops.seal again. Returns 0, or -errno to cancel the import.
	 *
	 * Both consensus_loader_ops.compare and consensus_loader_ops.commit call the callback. The
	 * latter may call it several times. The engine lets no other change of the pinset come
	 * between the last of these calls and the import.
	 */
	int (*complete)(void *arg, struct err *e);
	/* Decides whether the import may add, change and remove as many pins as @counts says.
	 * consensus_loader_ops.commit calls it before changing anything. Returns 0, or -errno to
	 * cancel the import. */
	int (*allow)(void *arg, const struct bulk_counts *counts, struct err *e);
	/* Receives each difference between the import and the pinset during a dry run
	 * (consensus_loader_ops.compare). A stored pin that the import lacks is reported with every
	 * method, even with CONSENSUS_MERGE, which would not remove it. */
	int (*differs)(void *arg, const struct bulk_change *change);
	void *arg;
	/* Setting this flag cancels the import, unless the pinset has already begun to change. */
	const atomic_bool *abort;
	/* Set by the engine: the method that it used. */
	enum consensus_method used;
	/* Set by the engine: the numbers of added, changed and removed pins. */
	struct bulk_counts counts;
	/* Set by the crdt engine: the CID of the head block after the import. It is undefined
	 * (length 0) if the history is empty. */
	struct cid head;
	uint64_t height; /* height of @head in the DAG */
};

struct consensus_loader;

/* The methods of a loader. Only one thread at a time may use a loader. */
struct consensus_loader_ops {
	/* Adds one pin to the loader. Any thread that may block can call it. Returns 0 or -errno.
	 * The loader may process pins in the background, so a call can return the error of a pin
	 * that an earlier call has added. */
	int (*add)(struct consensus_loader *loader, const struct bulk_pin *pin);
	/* Finishes processing the added pins. Call it before @compare or @commit. Any thread that
	 * may block can call it. Returns 0 or -errno. */
	int (*seal)(struct consensus_loader *loader);
	/* Performs a dry run: counts in load->counts what a commit would change, based on a
	 * snapshot of the store. Does not call load->allow. Any thread that may block can call it.
	 * Returns 0 or -errno. */
	int (*compare)(struct consensus_loader *loader, struct consensus_load *load, struct err *e);
	/* Imports the collected pins, all or nothing. Call it only from the function that
	 * consensus_ops.run executes. Returns 0 or -errno. After these two errors, the import can
	 * still take effect:
	 * - -EINPROGRESS: the import is saved on disk, but is not fully applied. The caller must
	 *   call consensus_ops.resume, which finishes it.
	 * - -ETIMEDOUT: the result is unknown, and the cluster may still commit the import. */
	int (*commit)(struct consensus_loader *loader, struct consensus_load *load, struct err *e);
	/* Frees the loader, and discards a pinset that was not committed. Any thread may call it,
	 * at any stage of the import. */
	void (*free)(struct consensus_loader *loader);
};

/* Collects a pinset in temporary files for an import. consensus_ops.load creates it. */
struct consensus_loader {
	const struct consensus_loader_ops *ops;
};

/* The source of a large batch of changes, which consensus_ops.apply_many applies all or nothing.
 * apply_many calls the callbacks before it returns. */
struct consensus_many {
	/* Fills @change with the next change, based on the current state in @txn. change->value is
	 * empty on entry. Each CID may occur only once. The batch is fastest if the CIDs come in
	 * the order of their sort keys (store/sortkey.h). Returns 1 for a change, 0 if there are no
	 * more, or -errno. */
	int (*next)(void *arg, const struct store_txn *txn, struct consensus_change *change,
		    struct err *e);
	/* Approves the batch after its last change was produced, and before anything is applied.
	 * Returns 0, or -errno to cancel the batch. */
	int (*allow)(void *arg, const struct store_txn *txn, struct err *e);
	void *arg;
};

/* The methods of an engine. */
struct consensus_ops {
	const char *name; /* "crdt" or "raft" */
	/* Queues the operation @op. op->done is never called from within @submit. */
	void (*submit)(struct consensus *consensus, struct consensus_op *op);
	/* Creates a loader for an import, which the caller must free. Any thread may call it.
	 * Returns 0 or -errno. */
	int (*load)(struct consensus *consensus, struct consensus_loader **ret);
	/* Starts a run: executes a function that may take long and wait for other peers. Only one
	 * run executes at a time. The caller sets two callbacks in @batch, which is unrelated to a
	 * large batch:
	 * - batch->fn does the work. The engine calls it outside the loop thread, and passes NULL
	 *   for its transaction parameter.
	 * - batch->done receives the result of batch->fn, on the loop thread. */
	void (*run)(struct consensus *consensus, struct store_batch *batch);
	/*
	 * Applies the large batch @many. Call it only inside a run. The engine may need several
	 * transactions, so readers of the store can see the batch partly applied. If the peer
	 * crashes in between, it applies the remaining changes at its next start.
	 *
	 * Returns 0 or -errno. After these two errors, the batch can still take effect:
	 * - -EINPROGRESS: the batch is saved on disk, but is not fully applied. The caller must
	 *   call @resume, which finishes it.
	 * - -ETIMEDOUT: the result is unknown, and the cluster may still commit the batch.
	 */
	int (*apply_many)(struct consensus *consensus, const struct consensus_many *many,
			  struct err *e);
	/* Deletes the pinset and its history on this peer. Call it only inside a run. Returns 0 or
	 * -errno. */
	int (*clean)(struct consensus *consensus, struct err *e);
	/* Finishes an import or a large batch that has returned -EINPROGRESS. The engine retries
	 * until everything is applied, and then calls consensus_events.all_changed. Until then, the
	 * engine refuses operations (in crdt mode with -EBUSY), because the rest of the import or
	 * batch could overwrite their changes. */
	void (*resume)(struct consensus *consensus);
	/* Announces this peer's heads to the other peers. Call it after an import, @apply_many or
	 * @clean. NULL in raft mode, where the log informs the other peers. */
	void (*announce)(struct consensus *consensus);
	/* Tells the engine that the peer is about to stop, so that operations which wait for other
	 * peers end soon. */
	void (*stopping)(struct consensus *consensus);
	/* Returns 0 if operations can proceed. Otherwise sets @e and returns -errno, such as
	 * -EHOSTUNREACH if there is no leader. Any thread may call it. NULL in crdt mode, where no
	 * peer depends on another. */
	int (*blocked)(struct consensus *consensus, struct err *e);
	/* Adds the state of the member @peer to the JSON object @into. If @peer is NULL, adds the
	 * state of the engine, which the mount shows in state/info.json. Returns 0 or -errno. Any
	 * thread may call it. NULL in crdt mode. */
	int (*describe)(struct consensus *consensus, const struct peerid *peer, json_t *into);
	/* Returns true if the setting trusted_peers allows @peer to change the pinset and to make
	 * RPC calls to this peer. Any thread may call it. NULL in raft mode, which trusts every
	 * peer that has the cluster's secret, as ipfs-cluster-service does. */
	bool (*trusts)(struct consensus *consensus, const struct peerid *peer);

	/* Returns true if this peer has caught up with the cluster. In crdt mode, it must have
	 * merged all announced changes that other peers can provide. In raft mode, it must have all
	 * changes that were committed when it joined or started. Any thread may call it. */
	bool (*caught_up)(struct consensus *consensus);

	/* The methods from @topic to @each_value are NULL in raft mode. Any thread may call
	 * them. */

	/* Returns the gossip topic of the cluster, or NULL if the engine is not attached to the
	 * network yet. */
	const char *(*topic)(struct consensus *consensus);
	/* Copies the progress of fetching other peers' blocks to *ret. */
	void (*sync)(struct consensus *consensus, struct consensus_sync *ret);
	/* Copies the heads that @peer announced last to *ret. Returns false if no announcement of
	 * @peer is known. */
	bool (*heads_of)(struct consensus *consensus, const struct peerid *peer,
			 struct consensus_heads *ret);
	/* Returns 1 if this peer has merged all of @heads, 0 if not, or -errno. */
	int (*has_heads)(struct consensus *consensus, const struct consensus_heads *heads);
	/*
	 * Calls @each for every value (struct consensus_value) of one CID, including the values
	 * that are not the visible pin. @row is that CID's row in the store. Stops when @each
	 * fails. Returns 0 or -errno.
	 *
	 * @from_block lets the caller skip pins that have not changed recently. The store numbers
	 * the blocks in the order in which it learns of them. If all values of the CID are in
	 * blocks with numbers below @from_block, the method does not call @each at all.
	 */
	int (*each_value)(const struct store_txn *txn, const struct pin_row *row,
			  uint64_t from_block,
			  int (*each)(void *arg, const struct consensus_value *value), void *arg);

	/* The methods from @problems to @remove are NULL in crdt mode, which has no peerset. */

	/* Reports the problems of the peerset. The members in @away are in maintenance, so their
	 * absence is no problem. Any thread may call it. */
	void (*problems)(struct consensus *consensus, const struct peerid *away, size_t n_away,
			 struct problems *problems);
	/* Copies the IDs of at most @max known members, including this peer, to @ret. Returns their
	 * number, which is 0 if this peer belongs to no cluster. Any thread may call it. */
	size_t (*members)(struct consensus *consensus, struct peerid *ret, size_t max);
	/* Starts to join the cluster of request->peer, and reports the result to request->done.
	 * After a failure, request->error says whether the join may still be committed. */
	void (*join)(struct consensus *consensus, struct consensus_peer *request);
	/* Returns true if @peer has recently asked this peer to be added to the peerset, or if this
	 * peer is joining through @peer. */
	bool (*joins_with)(struct consensus *consensus, const struct peerid *peer);
	/* Starts to remove the member request->peer, and reports the result to request->done. After
	 * a failure, request->error says whether the removal may still be committed. */
	void (*remove)(struct consensus *consensus, struct consensus_peer *request);
	/* Returns -errno if this peer already knows that @remove would refuse to remove @peer, as
	 * when no majority would remain. Otherwise returns 0. It may be NULL. */
	int (*may_remove)(struct consensus *consensus, const struct peerid *peer, struct err *e);
	/* Finishes the queued operations, frees the engine, and calls @closed. */
	void (*close)(struct consensus *consensus, void (*closed)(void *arg), void *arg);
};

/* A consensus engine. Each implementation embeds this struct in its own state. */
struct consensus {
	const struct consensus_ops *ops;
};

/* Returns true if this peer accepts pinset changes and RPC calls from @peer. Any thread may call
 * it. */
static inline bool consensus_trusts(struct consensus *consensus, const struct peerid *peer)
{
	return !consensus->ops->trusts || consensus->ops->trusts(consensus, peer);
}
