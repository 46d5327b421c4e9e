/*
 * The census says to which peers the pins are allocated, and how many pins lack a holder that they
 * could get. With it, status/missing knows whose answer it needs (missing.c).
 *
 * The census scans the pinset once, and afterwards reads only the pins that have been added or
 * changed. Which peers are up does not matter to it, unless some pin has too few holders. It runs
 * only on request. It scans in parts, in libuv's thread pool.
 *
 * Invariants:
 * - A waiter gets a result that covers the pinset as it was after its call.
 * - A result never lacks a holder, or overlooks that pins lack one. It can have too many after pins
 *   were changed or removed, since their former state is unknown. It is then `outdated`.
 * - All waiters share one scan, and a scan continues after its waiters have timed out.
 *
 * The functions and callbacks run on the loop's thread. The cluster owns the state.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/cid.h"
#include "types/peerid.h"
#include "util/list.h"

struct cluster;

#define CENSUS_HOLDERS_MAX 1024
#define CENSUS_PART_PINS 16384 /* the most pins that one read transaction scans */

struct census_holder {
	struct peerid peer;
	/* The number of pins that are allocated to it. An allocation beyond replication_factor_max
	 * only protects a copy that moves (pins/go_peers.h), and does not count. */
	uint64_t pins;
	bool declines_some; /* It has the choice `no` for some name. */
};

struct census_result {
	struct census_holder *holders; /* sorted by ID */
	size_t n_holders;
	bool has_more_holders; /* The pins name more than CENSUS_HOLDERS_MAX peers. */
	/* The number of pins that have fewer holders than replication_factor_min, although the
	 * members could take the other copies, or that have no holder at all. A holder counts even
	 * if it is down. Earlier versions of folders are left out. */
	uint64_t unplaced;
	struct cid first_unplaced;
	bool is_outdated;
};

/* The caller embeds this, sets @done, and keeps it valid until @done is called. */
struct census_waiter {
	/* Receives 0 and a result, which is valid during the call. Otherwise it receives NULL with
	 * -EINPROGRESS if the scan takes more than a few seconds, or with another -errno. */
	void (*done)(struct census_waiter *waiter, int status, const struct census_result *result);

	/* The remaining fields are private. */
	struct list item;
	int64_t until_ms;
};

/* Allocates cluster.census. Returns 0 or -ENOMEM. */
int census_new(struct cluster *cluster);

/* Frees cluster.census, which may be NULL. */
void census_free(struct cluster *cluster);

/* Brings the census up to date, and calls waiter->done, possibly at once. */
void census_start(struct cluster *cluster, struct census_waiter *waiter);

/* Makes the next census_start scan all pins again, for a caller to whom an outdated result is not
 * good enough. Returns false, without effect, if a large pinset was scanned too recently. */
bool census_discard(struct cluster *cluster);

/* Returns the number of pins that @result has for @peer. */
uint64_t census_pins_of(const struct census_result *result, const struct peerid *peer);
