/* Creates, finds and drops generations of tables (see store.h). */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/internal.h"

#define LOG_AREA "store"
#include "util/log.h"

#define DROP_STEP_BYTES (2 << 20) /* bytes of rows dropped per transaction: about 500 pages */
#define DROP_ROW_BYTES 8          /* LMDB's overhead per row */

static const struct {
	const char *name;
	unsigned flags;
} tables[TABLE_NR] = {
	[TABLE_KEYS] = { "keys", 0 },
	[TABLE_PINS] = { "pins", MDB_INTEGERKEY },
	[TABLE_ELEMENTS] = { "elements", 0 },
	[TABLE_BLOCKS] = { "blocks", MDB_INTEGERKEY },
	[TABLE_BLOCK_IDS] = { "block_ids", 0 },
	[TABLE_HEADS] = { "heads", MDB_INTEGERKEY },
	[TABLE_WANTED] = { "wanted", MDB_INTEGERKEY },
	[TABLE_NAMES] = { "names", 0 },
	[TABLE_NAME_IDS] = { "name_ids", MDB_INTEGERKEY },
	[TABLE_NAME_PINS] = { "name_pins", 0 },
	[TABLE_STATUS] = { "status", MDB_INTEGERKEY },
	[TABLE_BY_STATUS] = { "by_status", 0 },
	[TABLE_DUE] = { "due", 0 },
	[TABLE_PENDING] = { "pending", MDB_INTEGERKEY },
	[TABLE_GONE] = { "gone", MDB_INTEGERKEY },
};

static void table_name(char *out, size_t cap, unsigned table, uint64_t number)
{
	snprintf(out, cap, "%s.%llu", tables[table].name, (unsigned long long)number);
}

struct generation *generation_find(struct store *store, uint64_t number)
{
	for (unsigned i = 0; i < STORE_GENERATIONS_MAX; i++)
		if (store->gens[i].number == number)
			return &store->gens[i];
	return NULL;
}

int generation_open(struct store *store, MDB_txn *txn, uint64_t number, bool create,
		    struct generation **ret)
{
	struct generation gen = { .number = number }, *slot;

	for (unsigned i = 0; i < TABLE_NR; i++) {
		char name[48];
		int r;

		table_name(name, sizeof(name), i, number);
		r = lmdb_errno(mdb_dbi_open(txn, name, tables[i].flags | (create ? MDB_CREATE : 0),
					    &gen.dbi[i]));
		if (r < 0)
			return r;
	}
	pthread_mutex_lock(&store->lock);
	slot = generation_find(store, 0);
	if (slot)
		*slot = gen;
	pthread_mutex_unlock(&store->lock);
	if (!slot)
		return -EBUSY;
	*ret = slot;
	return 0;
}

/* The size of its tables, which cannot be freed while a reader uses them. */
static uint64_t generation_bytes(struct store *store, const struct generation *gen)
{
	uint64_t bytes = 0;
	MDB_txn *txn;
	MDB_stat st;

	if (mdb_txn_begin(store->env, NULL, MDB_RDONLY, &txn) != 0)
		return 0;
	for (unsigned i = 0; i < TABLE_NR; i++)
		if (mdb_stat(txn, gen->dbi[i], &st) == 0)
			bytes += (st.ms_branch_pages + st.ms_leaf_pages + st.ms_overflow_pages) *
				 st.ms_psize;
	mdb_txn_abort(txn);
	return bytes;
}

void generation_drop_later(struct store *store, struct generation *gen)
{
	uint64_t bytes = generation_bytes(store, gen);

	pthread_mutex_lock(&store->lock);
	gen->bytes = bytes;
	gen->is_obsolete = true;
	pthread_mutex_unlock(&store->lock);
}

void generation_forget(struct store *store, struct generation *gen)
{
	pthread_mutex_lock(&store->lock);
	*gen = (struct generation){ 0 };
	pthread_mutex_unlock(&store->lock);
}

/* Deletes rows from the front of a table until @budget (bytes) is used up, and then the empty
 * table. 1: rows are left. */
static int table_shrink(MDB_txn *txn, MDB_dbi dbi, int64_t *budget)
{
	MDB_val key, val;
	MDB_cursor *cur;
	int r = lmdb_errno(mdb_cursor_open(txn, dbi, &cur));

	if (r < 0)
		return r;
	while (*budget > 0 && (r = lmdb_errno(mdb_cursor_get(cur, &key, &val, MDB_FIRST))) == 0) {
		*budget -= (int64_t)(key.mv_size + val.mv_size) + DROP_ROW_BYTES;
		r = lmdb_errno(mdb_cursor_del(cur, 0));
		if (r < 0)
			break;
	}
	mdb_cursor_close(cur);
	if (r == 0)
		return 1;
	return r == -ENOENT ? lmdb_errno(mdb_drop(txn, dbi, 1)) : r;
}

/* One step of dropping a generation, in its own transaction. 1: there is more to do. LMDB reuses
 * the pages that one transaction freed as a unit, and rewrites their list in each commit until all
 * are reused. Dropping whole tables at once would therefore slow down every later commit. */
static int drop_step(struct store *store, uint64_t number)
{
	int64_t budget = DROP_STEP_BYTES;
	MDB_txn *txn;
	int r = lmdb_errno(mdb_txn_begin(store->env, NULL, 0, &txn)), more = 0;

	if (r < 0)
		return r;
	for (unsigned i = 0; r == 0 && more == 0 && i < TABLE_NR; i++) {
		char name[48];
		MDB_dbi dbi;

		/* Opens the table by name, because LMDB closes the handle of a dropped table even
		 * if the transaction is aborted. */
		table_name(name, sizeof(name), i, number);
		r = lmdb_errno(mdb_dbi_open(txn, name, tables[i].flags, &dbi));
		if (r == 0)
			r = table_shrink(txn, dbi, &budget);
		more = r == 1;
		if (r == 1 || r == -ENOENT)
			r = 0;
	}
	if (r < 0) {
		mdb_txn_abort(txn);
		return r;
	}
	r = txn_commit(store, txn);
	return r < 0 ? r : more;
}

static struct generation *to_drop(struct store *store)
{
	struct generation *found = NULL;

	pthread_mutex_lock(&store->lock);
	for (unsigned i = 0; !found && i < STORE_GENERATIONS_MAX; i++) {
		struct generation *gen = &store->gens[i];

		if (gen->number != 0 && gen->is_obsolete && gen->readers == 0)
			found = gen;
	}
	pthread_mutex_unlock(&store->lock);
	return found;
}

void sweep_note(int *last, const char *what, int status)
{
	if (status > 0)
		status = 0;
	if (status == *last)
		return;
	if (status < 0)
		log_warn("could not drop %s (%s); retrying later", what, strerror(-status));
	*last = status;
}

bool generation_sweep(struct store *store)
{
	struct generation *gen = to_drop(store);
	int r = gen ? drop_step(store, gen->number) : 0;

	sweep_note(&store->drop_status, "old tables", r);
	if (r > 0)
		return true;
	if (r < 0 || !gen)
		return false;
	generation_forget(store, gen);
	return to_drop(store) != NULL;
}

static uint64_t next_number(struct store *store)
{
	uint64_t top = 0;

	pthread_mutex_lock(&store->lock);
	for (unsigned i = 0; i < STORE_GENERATIONS_MAX; i++)
		if (store->gens[i].number > top)
			top = store->gens[i].number;
	pthread_mutex_unlock(&store->lock);
	return top + 1;
}

/* Drops old generations until there is room for a new one. */
static void make_room(struct store *store)
{
	bool full;

	do {
		pthread_mutex_lock(&store->lock);
		full = generation_find(store, 0) == NULL;
		pthread_mutex_unlock(&store->lock);
	} while (full && generation_sweep(store));
}

/* The tables get a transaction of their own: LMDB shows a commit to readers shortly before it
 * publishes the handles of the tables that the commit has created. */
int generation_create(struct store *store, struct generation **ret)
{
	struct generation *gen = NULL;
	struct store_txn *txn;
	int r;

	make_room(store);
	r = store_write(store, &txn);
	if (r < 0)
		return r;
	r = generation_open(store, txn->txn, next_number(store), true, &gen);
	/* The number may be that of an earlier load whose tables could not be dropped. */
	for (unsigned i = 0; r == 0 && i < TABLE_NR; i++)
		r = lmdb_errno(mdb_drop(txn->txn, gen->dbi[i], 0));
	r = store_write_end(txn, r);
	if (r == 0)
		*ret = gen;
	else if (gen)
		generation_forget(store, gen);
	return r;
}

static void adopt(struct store *store, uint64_t number)
{
	struct generation *gen = generation_find(store, number);

	if (!gen)
		gen = generation_find(store, 0);
	if (!gen)
		return;
	gen->number = number;
	gen->is_obsolete = true;
}

int generation_adopt(struct store *store, MDB_txn *txn, MDB_dbi main_dbi, uint64_t current)
{
	MDB_cursor *cur;
	MDB_val key, val;
	int r = lmdb_errno(mdb_cursor_open(txn, main_dbi, &cur));

	if (r < 0)
		return r;
	r = lmdb_errno(mdb_cursor_get(cur, &key, &val, MDB_FIRST));
	while (r == 0) {
		char name[64];
		const char *dot;
		uint64_t number;

		snprintf(name, sizeof(name), "%.*s", (int)key.mv_size, (const char *)key.mv_data);
		dot = strrchr(name, '.');
		number = dot ? strtoull(dot + 1, NULL, 10) : current;
		if (number != current && number != 0)
			adopt(store, number);
		r = lmdb_errno(mdb_cursor_get(cur, &key, &val, MDB_NEXT));
	}
	mdb_cursor_close(cur);
	return r == -ENOENT ? 0 : r;
}
