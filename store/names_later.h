/*
 * Indexes the names of pins in the background. The name index maps each name to the pins that have
 * it. The index is sorted by name, but pins arrive with names in any order. So indexing each new
 * pin as it arrives would dirty a different page of the index for almost every pin. A transaction
 * that adds many pins therefore skips the index, by calling names_later (pinset.h). Pins are
 * numbered in the order of their arrival; this number is their serial. The store records the serial
 * above which pins may be missing from the index (store_info.names_after).
 *
 * The writer thread adds the missing names in rounds. A round sorts thousands of names, and inserts
 * them in several transactions of bounded size. After a crash, the round starts again and skips the
 * names that are already in the index.
 *
 * Only the writer thread calls these functions. The store owns their state.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "store/bulk_sort.h"

struct store;
struct store_txn;
struct store_info;

#define LATER_NAMES_MAX 65536      /* maximum number of names in one round */
#define LATER_BYTES_MAX (4u << 20) /* memory for sorting the names of a round */

/* Indexing starts when the writer thread has been idle for this time. */
#define LATER_QUIET_MS 200

/* Indexing also starts when names have waited for this time, even if the writer is never idle. */
#define LATER_LONGEST_MS 10000

/* Delay before indexing is retried after a failure, such as a full disk. */
#define LATER_RETRY_MS 30000

/* The state of one round of indexing. */
struct later_names {
	/* The value of store_info.generation when the round read its names. That number changes
	 * when the whole pinset is replaced. So if it differs from this field, the names of the
	 * round are obsolete. */
	uint64_t generation;
	uint64_t last;       /* serial of the last row that was read */
	bool ends;           /* the round has read up to the end of the pinset */
	size_t n;            /* number of names in the round */
	struct sorter names; /* the names, each with the serial of its pin */
	/* Iterator over the names that are still to be indexed. It is closed between rounds. */
	struct sort_merge left;
	struct sort_item before; /* the name that was indexed last */
};

/* Records that the name of the new pin with @serial still has to be indexed. */
void names_postpone(struct store_txn *txn, uint64_t serial);

/* Returns whether the index may still lack the row @serial, whose head has the name number @name.
 * Unlike the other functions, any thread may call this one. */
bool names_may_be_postponed(const struct store_txn *txn, uint64_t serial, uint64_t name);

/* Updates the schedule of indexing from @info, the counters that were just committed. It is called
 * after each commit. */
void names_note(struct store *store, const struct store_info *info);

/* Returns true if even a busy writer should call names_step, because a round has begun or names
 * have waited for LATER_LONGEST_MS. */
bool names_are_due(const struct store *store);

/* Returns the milliseconds that an idle writer should wait before it calls names_step, or -1 if all
 * names are indexed. */
int64_t names_wait(const struct store *store);

/* Indexes as many names as fit into one transaction, and commits it. Returns true if more names
 * wait, and false if none do or the transaction failed. */
bool names_step(struct store *store);

/* Ends the current round of indexing and frees its memory. */
void names_forget(struct later_names *later);
