/*
 * How a change of the pinset becomes one that all peers agree on. This header is the only interface
 * to the engines in crdt/ and raft/.
 *
 * All functions run on the loop's thread, unless said otherwise. The cluster layer decides an
 * operation inside the transaction that applies it, so no decision is based on stale state.
 *
 * The normal path: submit queues an operation; the writer's thread calls its decide; the engine
 * applies the changes and makes them durable; the loop's thread calls the events and then done.
 * An operation fails when decide refuses it, when the disk is full or broken, and in raft when
 * there is no leader or no quorum answers in time.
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
#include "util/buf.h"
#include "util/err.h"
#include "util/list.h"

/* One pin or unpin within an operation. */
struct consensus_change {
	struct cid cid;
	bool unpin;
	/* a pin's value, as decided by the cluster layer: canonical protobuf */
	struct buf value;
	/* set by the engine when it has applied the change */
	uint64_t serial; /* of the pin; after an unpin, of the pin that was removed */
	bool applied;
};

struct consensus_op {
	/*
	 * Writer's thread, in the transaction. Reads the present state and fills op->changes
	 * (memory of the op). Returns 1 to apply them, 0 when there is nothing to do, -errno to
	 * refuse the operation. Must not write. The engine calls it again when other changes were
	 * committed before the operation took effect: each call starts from scratch, and only the
	 * last one counts.
	 */
	int (*decide)(struct store_txn *t, struct consensus_op *op);
	/* Loop's thread, once: the operation is durable, or failed with op->error. -ETIMEDOUT: it
	 * may still be committed. */
	void (*done)(struct consensus_op *op, int status);

	struct consensus_change *changes;
	size_t n_changes;
	struct err error;

	/* private to the engine */
	struct consensus_op *next;
	int status;
	int64_t since_ms; /* time of submission */
	bool up_to_date;  /* the next decision sees every change committed up to its submission */
};

struct consensus_events {
	/* Loop's thread, after the commit, for each change in order. */
	void (*pin_put)(void *arg, const struct cid *cid, uint64_t serial);
	void (*pin_del)(void *arg, const struct cid *cid, uint64_t serial);
	/* Any pins may have changed: by an import, a cleanup, or very many changes at once. */
	void (*all_changed)(void *arg);
	/* After the calls above: what other members have changed, as lines of pin_json_change.
	 * NULL: many pins at once. May be NULL. */
	void (*others_changed)(void *arg, struct buf *lines);
	/* Writer's thread: @t is about to remove many pins, approximately @n, at the request of
	 * other members. An error delays that. May be NULL. */
	int (*removing)(void *arg, const struct store_txn *t, uint64_t n);
	/* Adds a line to the event log: @event is its name, @more further members of the JSON
	 * object. */
	void (*happened)(void *arg, const char *event, const char *more);
	/* @peer was removed from the peerset. */
	void (*removed)(void *arg, const struct peerid *peer);
	/* In crdt mode, no heads are announced while this is true. The operation `announce` follows
	 * when that ends. May be NULL. */
	bool (*withholds)(void *arg);
	void *arg;
};

struct consensus; /* an engine */

#define CONSENSUS_PEERS_MAX 64 /* members of a peerset */

/* A change of the peerset (raft only). Embedded by the caller. */
struct consensus_peer {
	/* The member to remove, or a connected peer whose cluster this peer is to join. */
	struct peerid peer;
	/* Loop's thread, once. */
	void (*done)(struct consensus_peer *p, int status);
	struct err error;

	/* private to the engine */
	struct list item;
	bool joining;
	/* Removing: the request was sent before, and may have been carried out. Joining: this peer
	 * was a member before the request. */
	bool again;
	uint64_t number;
	int64_t sent_ms, until_ms;
};

struct consensus_head {
	struct cid cid;
	uint64_t height;
};

#define CONSENSUS_HEADS_MAX 8
#define CONSENSUS_HEAD_BYTES 36 /* a CID of version 1, dag-pb, sha2-256 */

/* The heads that a peer announced last (crdt). */
struct consensus_heads {
	int64_t heard_s; /* Unix time of the announcement */
	size_t total;    /* heads in the announcement, of which the first @n are in @v */
	uint8_t v[CONSENSUS_HEADS_MAX][CONSENSUS_HEAD_BYTES]; /* CIDs */
	size_t n;
};

/* This is one of the values that peers have given to a CID, and that no removal has ended (crdt).
 */
struct consensus_value {
	uint64_t block; /* This is the number of its block in the store. */
	uint64_t priority;
	const uint8_t *p; /* The protobuf of the pin is valid as long as the row is. */
	size_t n;
};

struct pin_row;

/* How far this peer is behind the others (crdt). */
struct consensus_sync {
	uint64_t wanted;      /* missing blocks */
	uint64_t merged;      /* blocks of other peers merged since the start */
	uint64_t failed;      /* blocks that were malformed or could not be fetched */
	int64_t last_heard_s; /* Unix time of the last valid broadcast of another peer; 0: none */
	int64_t last_merge_s;
	uint64_t coming; /* missing blocks that may arrive soon: no other peer lacked them so far */
	uint64_t lost;   /* missing blocks that no peer could provide; they are requested again */
	int64_t lost_ms; /* when their number last grew (clock_mono_ms) */
};

/* ---- replacing the whole pinset ---- */

enum consensus_method {
	CONSENSUS_DEFAULT, /* the engine chooses */
	CONSENSUS_REPLACE, /* a new history that has this pinset alone */
	CONSENSUS_UPDATE,  /* the differences, as operations on the present history */
	CONSENSUS_MERGE,   /* like UPDATE, but without removals */
};

/* The members after an import in raft, when this peer belongs to no cluster or is offline. */
enum consensus_peerset {
	CONSENSUS_PEERSET_DEFAULT, /* this peer alone */
	CONSENSUS_PEERSET_KEEP,    /* the present members */
	CONSENSUS_PEERSET_SINGLE,  /* this peer alone */
};

struct consensus_load {
	enum consensus_method method;
	enum consensus_peerset peerset;
	/* Called before the differences are counted, in a commit while no other change is accepted.
	 * May add pins, and then seals the loader again. */
	int (*complete)(void *arg, struct err *e);
	/* Called in the same run before anything changes; a negative result cancels the import. */
	int (*allow)(void *arg, const struct bulk_counts *c, struct err *e);
	/* With compare, called for each difference; may be NULL. A merge retains what is gone. */
	int (*differs)(void *arg, const struct bulk_change *ch);
	void *arg;
	const atomic_bool *abort; /* when set, cancel unless something has changed already */
	/* results */
	enum consensus_method used;
	struct bulk_counts counts;
	struct cid head; /* undefined when the pinset is empty */
	uint64_t height;
};

struct consensus_loader; /* a pinset being spooled to disk */

struct consensus_loader_ops {
	/* Any thread that may block, one at a time; in the order of the dump. An error may belong
	 * to an earlier pin. */
	int (*add)(struct consensus_loader *l, const struct bulk_pin *p);
	/* The same: the pinset is complete so far. It may wait for the disk. */
	int (*seal)(struct consensus_loader *l);
	/* Any thread that may block: counts what a commit would change, based on a snapshot of the
	 * store. Writes nothing and does not call allow. */
	int (*compare)(struct consensus_loader *l, struct consensus_load *ld, struct err *e);
	/* In a run: replaces the pinset with the spooled one, all or nothing. -EINPROGRESS: it will
	 * be committed, but is not finished; call resume. -ETIMEDOUT: it may still be committed. */
	int (*commit)(struct consensus_loader *l, struct consensus_load *ld, struct err *e);
	/* Any thread, at any time. Discards a pinset that was not committed. */
	void (*free)(struct consensus_loader *l);
};

struct consensus_loader {
	const struct consensus_loader_ops *ops;
};

/* Many changes applied as one, all or nothing. They are produced one at a time. */
struct consensus_many {
	/* In the same run: fills @ch (whose value is empty) from the present state. Returns 1, 0
	 * after the last change, or -errno. Each CID may occur once. In the order of their keys,
	 * changes dirty the fewest pages. */
	int (*next)(void *arg, const struct store_txn *t, struct consensus_change *ch,
		    struct err *e);
	/* Called after the last change, before anything is applied; a negative result cancels all
	 * of them. */
	int (*allow)(void *arg, const struct store_txn *t, struct err *e);
	void *arg;
};

struct consensus_ops {
	const char *name; /* "crdt", "raft" */
	/* Queues the operation. Never calls done before it returns. */
	void (*submit)(struct consensus *c, struct consensus_op *op);
	/* Any thread. Starts to spool a pinset to files in the data folder. */
	int (*load)(struct consensus *c, struct consensus_loader **ret);
	/* Runs @b->fn without a transaction. It may take long and wait for other peers. Runs are
	 * executed one at a time, each followed by done on the loop's thread, as with
	 * store_submit_job. Functions marked "in a run" are called from @b->fn only. */
	void (*run)(struct consensus *c, struct store_batch *b);
	/* In a run. Readers may see some of the changes before the others; after a crash the next
	 * start applies the rest. -EINPROGRESS: they will be committed, but are not finished; call
	 * resume. -ETIMEDOUT: they may still be committed. */
	int (*apply_many)(struct consensus *c, const struct consensus_many *m, struct err *e);
	/* In a run: deletes the pinset and its history on this peer. */
	int (*clean)(struct consensus *c, struct err *e);
	/* Retries what ended with -EINPROGRESS until it is finished, and then calls the event
	 * all_changed. Until then operations fail with -EBUSY, since the unfinished part would undo
	 * them. */
	void (*resume)(struct consensus *c);
	/* To be called after a load, apply_many or cleanup: tells the other peers about it. NULL in
	 * raft, whose log has told them. */
	void (*announce)(struct consensus *c);
	/* The peer is about to stop: operations that wait for other peers end soon. */
	void (*stopping)(struct consensus *c);
	/* The next two are NULL in crdt, where no peer depends on another. */
	/* Any thread. 0, or the reason why operations cannot proceed (-EHOSTUNREACH: no leader). */
	int (*blocked)(struct consensus *c, struct err *e);
	/* Any thread. Adds the state of the engine to the object of state/info.json, or with @peer
	 * the state of that peer to the object of its file. */
	int (*describe)(struct consensus *c, const struct peerid *peer, json_t *into);
	/* Any thread: whether this peer accepts the changes and calls of @peer. crdt: peers in
	 * trusted_peers; NULL in raft: every peer that has the cluster's secret, as in the
	 * reference. */
	bool (*trusts)(struct consensus *c, const struct peerid *peer);

	/* Any thread. crdt: whether this peer has all changes that were announced to it, as far as
	 * other peers can provide them; raft: all that the members had committed when it joined or
	 * started. */
	bool (*caught_up)(struct consensus *c);

	/* The next five are NULL in raft. Any thread. */
	/* The gossip topic that all peers of this cluster subscribe to. NULL: no network yet. */
	const char *(*topic)(struct consensus *c);
	void (*sync)(struct consensus *c, struct consensus_sync *ret);
	/* False: @peer has announced no heads since the start. */
	bool (*heads_of)(struct consensus *c, const struct peerid *peer,
			 struct consensus_heads *ret);
	/* Whether the history of this peer has all of @heads: 1, 0, -errno. */
	int (*has_heads)(struct consensus *c, const struct consensus_heads *heads);
	/* Calls @each for the values of a pin, also for those that have lost, until it fails. It
	 * passes none unless a block with the number @from_block or a later one has a value. */
	int (*each_value)(const struct store_txn *t, const struct pin_row *row, uint64_t from_block,
			  int (*each)(void *arg, const struct consensus_value *value), void *arg);

	/* The next four are NULL in crdt, which has no peerset. */
	/* Any thread: appends a line for each problem of a member. Those in @away may be down. */
	int (*problems)(struct consensus *c, const struct peerid *away, size_t n_away,
			struct buf *out);
	/* Any thread. The members that this peer knows of, including itself, at most @max. 0: this
	 * peer belongs to no cluster. */
	size_t (*members)(struct consensus *c, struct peerid *ret, size_t max);
	/* When one of these fails, its error says whether the change may still be committed. */
	void (*join)(struct consensus *c, struct consensus_peer *p);
	void (*remove)(struct consensus *c, struct consensus_peer *p);
	/* Finishes the queued operations, then calls @closed. */
	void (*close)(struct consensus *c, void (*closed)(void *arg), void *arg);
};

struct consensus {
	const struct consensus_ops *ops;
};

static inline bool consensus_trusts(struct consensus *c, const struct peerid *peer)
{
	return !c->ops->trusts || c->ops->trusts(c, peer);
}
