/*
 * Estimates how many pages a transaction dirties, so that long work can be split into transactions
 * of bounded size. LMDB writes whole pages, and never frees the memory of dirty ones.
 *
 * The caller owns the budget, and uses it on the thread of its transaction.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct store_txn;

/* Returns the page size of data.mdb. A new file gets the page size of the machine: 4 KiB, or up to
 * 32 KiB on arm64. */
size_t store_page_bytes(const struct store_txn *txn);

/* The number of pages that a transaction may still dirty. The estimate assumes that the transaction
 * changes pins in the order of their sort keys (sortkey.h). */
struct page_budget {
	size_t left; /* remaining pages; the caller should commit at 0 */
	/* The serial (row number) of the pin that was changed last. Changing a row with a nearby
	 * serial uses less of the budget, because that row is probably on pages that are already
	 * dirty. */
	uint64_t last;
};

/* Sets @budget to the full budget of one transaction. */
void page_budget_begin(struct page_budget *budget, const struct store_txn *txn);

/* Estimates how many pages become dirty when a value of @bytes bytes is written to the row @serial,
 * and subtracts them from @budget. */
void page_budget_spend(struct page_budget *budget, const struct store_txn *txn, uint64_t serial,
		       size_t bytes);
