/*
 * Selects the pins for one page of GET /pins, and counts all matches. It works in steps on the HTTP
 * thread, so that other clients are served in between. The caller owns the struct.
 *
 * For the first page, the selection normally scans the whole pinset, because the reply must state
 * the total number of matches. For later pages, it stops reading when the page is full. Three
 * shortcuts avoid the full scan:
 *  1. If the query gives CIDs or an exact name, only the pins with those CIDs or that name are
 *     read.
 *  2. If the query excludes the status "pinned", only the unfinished pins are read: those that a
 *     member has not pinned in its Kubo yet.
 *  3. If the query filters only by status and includes "pinned", the total is the number of all
 *     pins in the store, minus the unfinished pins that do not match. Reading can then stop when
 *     the page is full.
 *
 * To filter by status, shortcuts 2 and 3 use each member's list of its unfinished pins, and assume
 * that a pin on none of the lists is pinned. That assumption may be wrong if:
 *  - a member has not replied with its list, or
 *  - some pins have too few copies, for example because the members that store them are down.
 * In these cases, a query that filters by status does without shortcuts 2 and 3.
 */
#pragma once

#include "http/pinsvc/query.h"
#include "store/pinset.h"
#include "store/status.h"

struct pinsvc_selection {
	/* Set by the caller. */
	struct cluster *cluster;
	struct pinsvc_query *query;
	/* The other members' lists of their unfinished pins. NULL if the query does not filter by
	 * status. */
	struct cluster_replies *replies;

	/* Result: the page's pins as serials (their sequence numbers in the store), newest
	 * first. */
	uint64_t *page;
	unsigned n_page;
	/* Result: for the first page, the total number of matching pins. Later pages do not
	 * count all matches: for them, it is @n_page, plus 1 if more pins follow. */
	uint64_t count;

	/* private */
	const struct store_txn *txn; /* read transaction of the current step */
	/* the current stage of the selection: an enum stage of select.c */
	unsigned stage;
	/* Serials of the pins whose creation times the query gives as "before" and "after". 0 if
	 * the time is absent or belongs to no pin. */
	uint64_t before, after;
	uint64_t below;        /* exclusive upper bound of the page's serials; 0: no bound */
	bool whole;            /* scan the whole pinset instead of @candidates */
	uint64_t at;           /* serial of the last pin that was read; 0: none */
	struct buf candidates; /* uint64_t serials of the pins that may match, ascending */
	/* @candidates has @n_candidates serials, of which @left are not read yet. */
	size_t n_candidates, left;
	/* @total is the number of matching pins according to the store's counters. @seen is the
	 * number of matches that were read so far. */
	uint64_t total, seen;
	/* True if the selection need not count all matches, and so stops reading when the page is
	 * full. It is true if @total is known, and for all pages after the first. */
	bool is_counted;
	struct pin pin;
};

/* Prepares a zeroed selection in which the caller has set the query. Returns 0 or -ENOMEM. */
int pinsvc_select_init(struct pinsvc_selection *selection);

/* Frees the memory of the selection, but not its query or replies. */
void pinsvc_select_deinit(struct pinsvc_selection *selection);

/* Does one step of the selection. Returns 1 to be called again with a new transaction, 0 when
 * the page is complete, -EINVAL if the query's time "before" or "after" matches several pins, or
 * another -errno. */
int pinsvc_select(struct pinsvc_selection *selection, const struct store_txn *txn, struct err *e);

/* Empties the current page, which must have at least one pin. Further calls of pinsvc_select then
 * select the following page. */
void pinsvc_select_next_page(struct pinsvc_selection *selection);
