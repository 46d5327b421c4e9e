/*
 * The rules by which a hearing (availability.h) judges holes:
 *   1. A hole that a reachable machine has is not lost, and gets no other verdict.
 *   2. Any other verdict needs this peer's own denial in the same hearing.
 *   3. A hole is lost if each awaited member has denied it.
 *   4. A hole is accepted if it is lost, or a member has accepted it, or the author of a version
 *      with that hole has denied it.
 *
 * One thread at a time may use a hearing, which owns its memory. A zeroed struct is empty. The
 * functions that return an int return 0 or -errno.
 */
#pragma once

#include "cluster/damage/availability.h"
#include "store/store.h"
#include "types/cid_set.h"
#include "util/buf.h"

struct tracker;

/* Another member. It outlives a hearing, so that the members need not be up at the same time. */
struct witness {
	struct peerid peer;
	bool is_awaited; /* It is not removed, and has not been silent for too long. */
	struct cid_set denied;
	/* For an opaque member (block_query.h): the monotonic time since which its Kubo has been
	 * asked for the holes over a connection, or 0. */
	int64_t linked_ms;
	bool has_method; /* It has answered the last call. */
};

struct copy_summary {
	uint64_t key; /* hash_short of the CID */
	struct availability_summary summary;
};

/* A buffer of CIDs has the form of a struct cid_run. */
struct hearing {
	const struct tracker *tracker;
	struct peerid self;
	bool skips_accepted; /* Only the holes that work waits for are asked about. */

	/* hearing_collect sets these. */
	struct cid_set holes;
	size_t n_known;      /* how many of @holes the previous hearing had too */
	size_t n_listed;     /* the sum of the holes of all copies */
	struct buf blocks;   /* the CIDs to ask about */
	struct buf expected; /* struct peerid: the authors and holders of unusable copies */

	/* The answers sort the holes: a machine has the @offered ones, this peer lacks the @missing
	 * ones, and a member has accepted the @accepted ones. */
	struct cid_set offered, missing, accepted;

	/* hearing_decide sets these. */
	struct cid_set lost;
	struct buf changed;   /* the CIDs of the holes with a new verdict */
	struct buf usable;    /* the CIDs of the copies that become usable */
	struct buf counted;   /* the CIDs of the pins that are no earlier versions */
	struct buf summaries; /* struct copy_summary */
};

/* Returns the entry of @peer in the array @witnesses, or NULL. */
struct witness *witness_find(const struct buf *witnesses, const struct peerid *peer);

/* Returns the entry of @copy in the array @summaries, or NULL. */
struct availability_summary *summary_find(const struct buf *summaries, const struct cid *copy);

/* Lists the holes of the copies that this peer keeps. @known has the holes of the previous
 * hearing. */
int hearing_collect(struct hearing *hearing, const struct store_txn *txn,
		    const struct cid_set *known);

/* Applies the rules to the answers, and to the denials of the @witnesses. */
int hearing_decide(struct hearing *hearing, const struct store_txn *txn,
		   const struct buf *witnesses);

/* Stores the new verdicts, on the writer's thread. */
int hearing_store(const struct hearing *hearing, struct store_txn *txn);

/* Frees the memory, and leaves an empty hearing. */
void hearing_deinit(struct hearing *hearing);
