/*
 * Selects the pins for one page of GET /pins, and counts all matches. It works in steps on the HTTP
 * thread, so that other clients are served in between. The caller owns the struct.
 *
 * If possible, only a list of candidates is read: the pins with the requested CIDs or exact name,
 * or, if the query asks for the statuses queued, pinning or failed, the unfinished pins (those that
 * a member has not pinned in its Kubo yet). If the query filters only by status, the store knows
 * the total, so reading stops at the end of the page.
 *
 * All other queries scan the pinset. So do queries by status if a member does not reply, or if some
 * pins have too few copies. The first page scans the whole pinset to count the matches; later pages
 * stop when they are full.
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
	/* Result: the number of matching pins on this and all later pages. It is exact only for the
	 * first page. On later pages it is @n_page, plus 1 if more pins follow. */
	uint64_t count;

	/* private */
	const struct store_txn *txn; /* read transaction of the current step */
	/* the current stage of the selection: an enum stage of select.c */
	unsigned stage;
	/* Serials of the pins whose creation times the query gives as "before" and "after". 0 if
	 * the time is absent or belongs to no pin. */
	uint64_t before, after;
	uint64_t below;            /* exclusive upper bound of the page's serials; 0: no bound */
	bool whole;                /* scan the whole pinset instead of @candidates */
	uint64_t at;               /* serial of the last pin that was read; 0: none */
	struct buf candidates;     /* uint64_t serials of the pins that may match, ascending */
	size_t n_candidates, left; /* numbers of all candidates, and of the unread ones */
	/* @total is the number of matching pins according to the store's counters. @seen is the
	 * number of matches that were read so far. */
	uint64_t total, seen;
	/* @total is known or not needed, so reading can stop when the page is full. */
	bool is_counted;
	struct pin pin;
};

/* Prepares a zeroed selection in which the caller has set the query. Returns 0 or -ENOMEM. */
int pinsvc_select_init(struct pinsvc_selection *selection);

/* Frees the memory of the selection, but not its query or replies. */
void pinsvc_select_deinit(struct pinsvc_selection *selection);

/* Does one step of the selection. Returns 1 to be called again with a new transaction, 0 when the
 * page is complete, -EINVAL if a time in the query is ambiguous, or another -errno. */
int pinsvc_select(struct pinsvc_selection *selection, const struct store_txn *txn, struct err *e);

/* Empties the page, so that pinsvc_select continues after its last pin. The page must have at least
 * one pin. */
void pinsvc_select_next_page(struct pinsvc_selection *selection);
