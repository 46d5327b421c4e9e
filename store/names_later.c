#include "store/names_later.h"

#include <errno.h>
#include <string.h>

#include "store/internal.h"
#include "store/pages.h"
#include "store/rows.h"
#include "types/name.h"
#include "util/clock.h"
#include "util/order.h"

#define LOG_AREA "store"
#include "util/log.h"

/* Estimated pages that a name dirties: in the tables by number, where neighbours share pages; and
 * for a name that existed before, its counter and its list of pins. */
#define PAGES_BY_NUMBER 0.03
#define PAGES_OF_OLD_NAME 2

void names_later(struct store_txn *txn)
{
	txn->names_later = true;
}

void names_postpone(struct store_txn *txn, uint64_t serial)
{
	struct store_info *info = store_info_edit(txn);

	if (info->names_after == 0)
		info->names_after = serial - 1;
}

bool names_may_be_postponed(const struct store_txn *txn, uint64_t serial, uint64_t name)
{
	return name == 0 && txn->info.names_after != 0 && serial > txn->info.names_after;
}

void names_note(struct store *store, const struct store_info *info)
{
	if (atomic_exchange(&store->names_after, info->names_after) != info->names_after)
		atomic_store(&store->names_since_ms, clock_mono_ms());
}

bool names_are_due(const struct store *store)
{
	int64_t now;

	if (atomic_load(&store->names_after) == 0)
		return false;
	now = clock_mono_ms();
	if (now < atomic_load(&store->names_retry_ms))
		return false;
	return store->names.left.heap ||
	       now - atomic_load(&store->names_since_ms) >= LATER_LONGEST_MS;
}

int64_t names_wait(const struct store *store)
{
	int64_t retry;

	if (atomic_load(&store->names_after) == 0)
		return -1;
	retry = atomic_load(&store->names_retry_ms) - clock_mono_ms();
	return retry > LATER_QUIET_MS ? retry : LATER_QUIET_MS;
}

void names_forget(struct later_names *later)
{
	sort_merge_close(&later->left);
	sorter_deinit(&later->names);
	*later = (struct later_names){ 0 };
}

static int take_name(struct later_names *later, const struct pin_row *row, struct pin *pin)
{
	char folder[NAME_FOLDER_MAX + 1];
	int r;

	pin_reset(pin);
	r = pinset_decode(row, pin, NULL);
	if (r < 0)
		return r;
	later->n++;
	return sorter_add(&later->names, folder, name_folder(pin->name.p, pin->name.n, folder),
			  row->serial);
}

static int take_rows(const struct store_txn *txn, struct later_names *later)
{
	struct pinset_iter iter;
	struct pin_row row;
	struct pin pin;
	int r = pinset_iter_serials(txn, txn->info.names_after, &iter);

	if (r < 0)
		return r;
	pin_init(&pin);
	while (r == 0 && later->n < LATER_NAMES_MAX) {
		r = pinset_next(&iter, &row);
		if (r == 0 && row.name == 0)
			r = take_name(later, &row, &pin);
		if (r == 0)
			later->last = row.serial;
	}
	pin_deinit(&pin);
	pinset_iter_end(&iter);
	later->ends = r == -ENOENT;
	if (later->ends)
		later->last = txn->info.next_serial - 1;
	return later->ends ? 0 : r;
}

static int begin_round(const struct store_txn *txn, struct later_names *later)
{
	int r;

	names_forget(later);
	later->generation = txn->info.generation;
	sorter_init(&later->names, txn->store->folder, LATER_BYTES_MAX);
	r = take_rows(txn, later);
	if (r == 0)
		r = sorter_seal(&later->names);
	return r < 0 ? r : sort_merge_open(&later->names, &later->left);
}

/* Returns 1 if the row @serial is a pin without a name number, 0 if not, or -errno. take_rows has
 * checked the row, and a second check in the order of the names would slow an import down. */
static int lacks_name(const struct store_txn *txn, uint64_t serial)
{
	struct pin_row_head head;
	MDB_val val;
	const int r = table_get(txn, TABLE_PINS, val_u64(&serial), &val);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	if (val.mv_size < sizeof(head))
		return -EBADMSG;
	memcpy(&head, val.mv_data, sizeof(head));
	return head.name == 0 && !(head.flags & PIN_ROW_UNREADABLE);
}

/* Indexes the name of one row, unless the row was deleted or its name has been indexed by another
 * change. Subtracts the dirtied pages from *left; a new name dirties @each. */
static int index_name(struct store_txn *txn, struct later_names *later, double each, double *left)
{
	const struct sort_item before = later->before;
	struct sort_item *item = &later->before;
	uint64_t number;
	int r;

	sort_merge_next(&later->left, item);
	r = lacks_name(txn, item->value);

	store_note_progress(txn->store);
	*left -= PAGES_BY_NUMBER;
	if (r <= 0)
		return r;
	r = names_add_folder(txn, (const char *)item->key, item->len, item->value, &number);
	if (r < 0)
		return r;
	if (!before.key || bytes_compare(item->key, item->len, before.key, before.len) != 0)
		*left -= r == 1 ? PAGES_OF_OLD_NAME : each;
	return 0;
}

/* Estimates the dirtied pages per new name: in one round each page of the table is dirtied once, or
 * at most one per name. */
static double pages_of_new_name(const struct store_txn *txn, const struct later_names *later)
{
	MDB_stat st;

	if (mdb_stat(txn->txn, txn->gen->dbi[TABLE_NAMES], &st) != 0 ||
	    st.ms_leaf_pages >= later->n)
		return 1;
	return (double)st.ms_leaf_pages / (double)later->n;
}

/* Returns 1 when there is more to do. */
static int names_later_step(struct store_txn *txn, struct later_names *later)
{
	double left = (double)STORE_TXN_BYTES / (double)store_page_bytes(txn), each;
	bool begun = !later->left.heap || later->generation != txn->info.generation;
	int r;

	if (txn->info.names_after == 0)
		return 0;
	r = begun ? begin_round(txn, later) : 0;
	if (r < 0)
		return r;
	each = pages_of_new_name(txn, later);
	while (r == 0 && later->left.n > 0 && left > 0)
		r = index_name(txn, later, each, &left);
	if (r < 0 || later->left.n > 0)
		return r < 0 ? r : 1;
	/* Other rows may have been added between two steps. */
	store_info_edit(txn)->names_after = begun && later->ends ? 0 : later->last;
	names_forget(later);
	return txn->info.names_after > 0;
}

bool names_step(struct store *store)
{
	struct store_txn *txn;
	int r = store_write(store, &txn), more = 0;

	if (r == 0) {
		more = names_later_step(txn, &store->names);
		r = store_write_end(txn, more < 0 ? more : 0);
	}
	if (r < 0) {
		names_forget(&store->names);
		if (atomic_exchange(&store->names_retry_ms, clock_mono_ms() + LATER_RETRY_MS) == 0)
			log_warn("could not add pin names to by-name/ (%s); retrying later",
				 strerror(-r));
		return false;
	}
	if (more == 0) /* returned, too, when a cleanup or an import came in between */
		names_forget(&store->names);
	atomic_store(&store->names_retry_ms, 0);
	return more > 0;
}
