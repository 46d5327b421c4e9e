#include "store/pages.h"

#include <stdbool.h>

#include "store/internal.h"

#define BUDGET_BYTES (8u << 20)
#define NEIGHBOURS 16      /* rows that share a page */
#define TABLES_BY_NUMBER 5 /* to which a change writes */

size_t store_page_bytes(const struct store_txn *txn)
{
	return txn->store->page_bytes;
}

void page_budget_begin(struct page_budget *budget, const struct store_txn *txn)
{
	*budget = (struct page_budget){ .left = BUDGET_BYTES / store_page_bytes(txn) };
}

void page_budget_spend(struct page_budget *budget, const struct store_txn *txn, uint64_t serial,
		       size_t bytes)
{
	bool near = serial + NEIGHBOURS > budget->last && serial < budget->last + NEIGHBOURS;
	size_t n = 1 + bytes / store_page_bytes(txn) + (near ? 0 : TABLES_BY_NUMBER);

	budget->left -= n < budget->left ? n : budget->left;
	budget->last = serial;
	store_note_progress(txn->store);
}
