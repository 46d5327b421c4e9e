/*
 * Asks the holders of a pin whether they have pinned its content. A holder is a peer that is
 * supposed to store the pin, whether or not it has the content yet. Callers use the answers to
 * decide, for example, whether another copy may be unpinned.
 *
 * Before a copy is given up, the holders must also hash theirs (confirm.since_ns). They are then
 * asked with PinTracker.Check, and count only when that check has ended. Go peers lack the method,
 * so their answer to PinTracker.Status counts.
 *
 * A partial copy can stand in for a whole one if it lacks nothing that this peer has
 * (hole_match.h).
 *
 * The functions run on the loop's thread unless stated otherwise. The caller owns the struct
 * confirms, which must not move or be cleared while answers are awaited.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/cid.h"
#include "types/peerid.h"

struct cluster;
struct pin;

/* A holder that has failed this many times to pin a CID is no longer expected to succeed. With the
 * default settings, these attempts span an hour. */
#define CONFIRM_ATTEMPTS 10
/* Maximum number of queries in a batch. The queries are sent at the same time, and a member accepts
 * only a limited number of concurrent calls from one peer (GORPC_CALLS_MAX). */
#define CONFIRMS_MAX 32

/* Maximum number of queries whose times one caller remembers. Other queries use confirm.since_ns as
 * it is. */
#define CONFIRM_TIMES_MAX 1024

/*
 * Remembers the earliest confirm.since_ns of each query that is not confirmed yet. The callers take
 * that time from a status, which many events renew. A later time would make the holders start their
 * checks again, so that the check of a large copy might never suffice. A zeroed struct is empty.
 */
struct confirm_times {
	struct confirm_time {
		uint64_t key;
		int64_t since_ns;
		int64_t expiry_ms; /* The slot is free from this monotonic time on. */
	} slots[CONFIRM_TIMES_MAX];
};

/* A query whether the holders of one CID have pinned it, and the counts of their answers. */
struct confirm {
	struct cid cid;
	struct peerid *holders; /* the peers to ask; confirms_clear frees the array */
	size_t n_holders;
	int64_t needed; /* number of holders that must have the content */
	/* If the caller sets this Unix time, a copy counts only if it was hashed since then. With
	 * 0, the status `pinned` suffices. */
	int64_t since_ns;
	uint64_t key; /* Identifies the query in confirm_times. By default, it is a hash of @cid. */
	/* The caller may store its own data in @serial and @time. */
	uint64_t serial;
	int64_t time;
	bool everywhere; /* the pin is replicated on all peers */
	/* If the caller sets this, a partial copy that matches counts in @pinned. If it is to
	 * replace another version, the caller also names that in @replaced. */
	bool accepts_holes;
	struct cid replaced;

	int64_t pinned; /* number of holders that have all of the content */
	size_t usable; /* number of holders with a usable partial copy, whether or not it matches */
	/* Number of holders that refuse to answer, because they do not trust this peer. */
	size_t refused;
	/* Number of holders that are up and have not pinned the content yet, but may still
	 * succeed. */
	size_t missing;
	struct peerid refusing; /* one of the holders that refuse to answer */
	/* True if a holder has the content, and uses the same Kubo node as this peer. Both peers
	 * then share one copy, so unpinning the content here would remove it for that holder
	 * too. */
	bool shared;
	struct confirms *all; /* the batch that contains this query */
};

/* A batch of @n queries that are sent together. A zeroed struct is empty. */
struct confirms {
	struct confirm v[CONFIRMS_MAX];
	size_t n;
	bool asks_unresponsive; /* holders that have timed out lately are asked too (fanout.h) */
	/* The owner must set this if a query has a confirm.since_ns. It outlives the batch. */
	struct confirm_times *times;

	/* The remaining fields are private to confirm.c. */
	struct cluster *cluster;
	struct peerid kubo; /* the ID of this peer's Kubo node */
	size_t open;        /* number of queries that await answers */
	void (*done)(void *arg);
	void *arg;
};

/* Adds a query about @cid to the batch, which must not be full. @holders lists the @n peers to ask,
 * and is copied. @needed is the number of holders that must have the content. Returns the query, or
 * NULL if out of memory. Any thread may call it. */
struct confirm *confirms_add(struct confirms *all, const struct cid *cid,
			     const struct peerid *holders, size_t n, int64_t needed);

/* Adds a query about @pin to the batch, and derives the query's holders from @pin:
 * - Normally, the holders are the peers to which @pin is allocated, and confirm.needed is the pin's
 *   replication_factor_min.
 * - If @pin is replicated on all peers, the holders are the other live members, and confirm.needed
 *   is 1. Members that are not supposed to store content (no_copies.h) are left out.
 *
 * Returns the query, or NULL if there is no holder or no memory. */
struct confirm *confirms_add_pin(struct confirms *all, struct cluster *cluster,
				 const struct pin *pin);

/* Sends each query to its holders. This peer is never asked; the caller may count the local copy in
 * confirm.pinned beforehand. That copy is checked first, if the query has a confirm.since_ns. A
 * query is not sent if confirm.pinned has reached confirm.needed already.
 *
 * Returns true if @done will be called later, when all have answered or failed. Returns false,
 * without calling @done, if no answer is awaited. */
bool confirms_ask(struct confirms *all, struct cluster *cluster, void (*done)(void *arg),
		  void *arg);

/* Frees the queries, and leaves an empty batch. Any thread may call it. */
void confirms_clear(struct confirms *all);
