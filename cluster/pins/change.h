/*
 * Requests that change the pinset: pins, unpins and batches of them. The rest of this header, and
 * change_internal.h, are private to cluster/.
 *
 * Normal path: change_start (loop) takes a snapshot of the cluster and submits the operation;
 * change_decide_item (writer's thread, or a run of the engine) compares each item with the stored
 * pin; the engine makes the changes durable; the audit gets its lines and the request ends (loop).
 */
#pragma once

#include "cluster/context/log_events.h"
#include "cluster/context/request.h"
#include "cluster/safety/backup.h"
#include "consensus/consensus.h"

/* A source of changes that are too many to fit in memory. */
struct cluster_source {
	/* Fills the initialised @ret. 1: an item, 0: end, -errno. Each CID appears once. */
	int (*next)(void *arg, struct cluster_item *ret, struct err *e);
	void (*free)(void *arg);
	void *arg;
};

/* For a request whose items follow from the pinset. It begins a larger structure from malloc, which
 * the request frees. Only @fill is required. */
struct change_plan {
	size_t items_max;
	/* Loop's thread, when the request starts. */
	void (*start)(struct change_plan *plan, struct cluster_request *rq);
	/* Adds the items to @rq, which has none. It runs like consensus_op.decide. */
	int (*fill)(struct change_plan *plan, struct cluster_request *rq, const struct store_txn *t,
		    struct err *e);
	/* Loop's thread, before a request ends that has changed pins. */
	void (*committed)(struct change_plan *plan, struct cluster_request *rq);
	/* The same if it has succeeded, even without changes. The result is that of the request. */
	int (*succeeded)(struct change_plan *plan, struct cluster_request *rq);
};

enum change_kind {
	CHANGE_ASKED,
	CHANGE_EXPIRY, /* by this peer: expired pins */
	/* By this peer: moves pins. An item with allocations gives its pin these, if it still has
	 * the timestamp of the item; for others, peers are chosen. */
	CHANGE_REPIN,
};

struct cluster_change {
	struct cluster_request rq;
	struct cluster_source source; /* used in place of items if next is set */
	bool check;                   /* only find out whether it would be refused */
	uint64_t unpins_before;       /* with check: unpins of earlier parts of the same batch */
	uint64_t allowed; /* removals that the user has agreed to, also beyond the limit */
	bool whole;       /* refused if an item was skipped */
	/* Out: the items themselves were refused, unlike with a full disk or a timeout. */
	bool refused;
	/* Out: numbers of items, or of those of the source, by what they changed or would have. */
	uint64_t pinned, unpinned, unchanged, skipped; /* skipped: see reverts, if_pinned */
	uint64_t kept; /* out: added content whose pin keeps options that differ, see added.h */
	struct buf removed; /* out: the pins that it removed, as in a dump; not of a source */
	struct audit_place audited; /* out: its lines; not of a source */
	struct backup before; /* out, of a source: the pinset before; its name is "" if empty */

	/* Private to cluster/. */
	enum change_kind kind;
	struct change_plan *plan;    /* or NULL */
	uint64_t unlimited;          /* the number of unpins with cluster_item.unlimited */
	const struct copies *copies; /* CHANGE_REPIN only: where the content is, or NULL */
	uint64_t too_few;            /* pins that stay because there are too few peers */
	struct cid first_too_few;    /* the first of these pins, if there is one */
	struct consensus_op op;
	size_t n_changes_max;               /* capacity of op.changes */
	struct buf audit;                   /* lines for the audit, one per change */
	struct candidates_view *candidates; /* the cluster when the request was posted */
	struct sorted *sorted;              /* the changes that source led to */
	struct sharded *sharded; /* parts of the sharded content that is being unpinned */
	struct buf returning;    /* undoes the removal of an edited meta-pin and its parts */
	uint64_t counted, spent; /* removals counted by the mass-removal limit, and how many of
				    them used its allowance */
};

/* A request to apply all items or none. */
struct cluster_request *cluster_change_new(size_t n_items);
/* The same with the items that @plan adds. Takes ownership of @plan, also if it fails. */
struct cluster_request *cluster_change_planned(struct change_plan *plan);
static inline struct cluster_change *cluster_change_of(struct cluster_request *rq)
{
	return (struct cluster_change *)(void *)rq;
}

/* Identifies the state of a CID as long as the process runs. NULL: not pinned. Any thread. */
uint64_t change_state(const struct pin *pin);

/* ---- private to cluster/; loop's thread ---- */

/* The engine has another pinset: compares all pins with Kubo, and drops the kernel's caches. */
void pinset_invalidate(struct cluster *c);
/* The same after an import, a batch or a cleanup of this peer, which the engine is told, too. */
void pinset_announce(struct cluster *c);
/* After a change of many pins that is durable, or (@status -EINPROGRESS) may become so: writes
 * audit and events, and drops what is cached of the pins. Returns the status to end with. */
int request_finish_bulk_change(struct cluster_request *rq, const char *what, const char *more,
			       int status);
