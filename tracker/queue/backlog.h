/*
 * The order in which the earlier versions of folders are taken, after an absence or a join. Each
 * folder gets a list of its queued earlier versions, from new to old. Each of them is then the base
 * of the next, so it costs only its difference, and the history of the folder is read once for all.
 *
 * The lists are only in memory, and may be out of date: a version that a list lacks is in the next
 * one. Call the functions on the loop's thread.
 */
#pragma once

#include "tracker/tracker.h"
#include "types/pin.h"

/* The largest number of lists. Further folders wait until all have ended. */
#define BACKLOGS_MAX 64

struct backlog {
	struct list link;
	uint64_t folder; /* see op.folder */
	struct cid last; /* the version whose attempt began last; undefined at first */
	size_t next, n;  /* the index of the next version, and their number */
	uint64_t serials[];
};

struct backlogs {
	struct list all; /* struct backlog */
	size_t n;
};

/* Initializes the empty set of lists. */
void backlogs_init(struct backlogs *backlogs);

/* Frees all lists. */
void backlogs_deinit(struct backlogs *backlogs);

/* Makes sure that the folder of the earlier version @pin, which has the row @serial, has a list, or
 * that there are too many lists. Returns false if the version cannot get into any. */
bool backlogs_add(struct backlogs *backlogs, const struct store_txn *txn, uint64_t folder,
		  uint64_t serial, const struct pin *pin);

/* Frees a list. */
void backlogs_remove(struct backlogs *backlogs, struct backlog *backlog);
