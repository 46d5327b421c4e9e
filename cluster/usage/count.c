#include "cluster/usage/count.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "ipfs/kubo_disk.h"
#include "tracker/core/keep.h"
#include "types/hash.h"
#include "types/versions/version_info.h"
#include "util/container.h"
#include "util/hash_table.h"

#define PROBERS 8 /* So many threads wait for the disk at once. */

/* The index of a row is the number of its owner. These rows have no line of their own. */
enum {
	ROW_GARBAGE = BLOCK_OWNER_NONE,
	ROW_SHARED = BLOCK_OWNER_SHARED,
	ROW_NAMELESS = BLOCK_OWNER_FIRST, /* This has parts of CAR files, and damaged pins. */
	ROW_FIRST
};

/* A struct usage_row in little memory, since there can be millions. */
struct row {
	struct usage_bytes bytes;
	uint64_t size;
	uint32_t name_at; /* The result of name_folder is at this offset of tally.texts. */
	uint32_t cid_at;  /* The binary CID of a pin is at this offset. */
	uint16_t cid_len; /* It is 0 for a folder. */
	bool is_kept;     /* The row has a root. */
	bool has_present; /* The pinset has a present version, perhaps for other peers. */
};

struct root {
	struct block_owner owner;
	uint32_t cid_at;
	uint16_t cid_len;
	uint8_t kind; /* enum tree_kind */
	bool is_leaf; /* The root is the only block of a pin, and its row has its size. */
};

struct folder {
	struct hash_link link;
	uint32_t row;
};

struct tally {
	struct usage_count *count;
	struct buf rows, roots, texts;
	struct hash_table folders; /* struct folder, by the name of its row */
	struct pin pin;
	atomic_size_t next_probe; /* This is the index of the next root for probe_roots. */
};

static struct row *row_at(const struct tally *tally, size_t index)
{
	return (struct row *)(void *)tally->rows.data + index;
}

static size_t count_rows(const struct tally *tally)
{
	return tally->rows.len / sizeof(struct row);
}

static const char *name_of(const struct tally *tally, const struct row *row)
{
	return (const char *)tally->texts.data + row->name_at;
}

static void read_cid(const struct tally *tally, uint32_t at, uint16_t len, struct cid *ret)
{
	memcpy(ret->bytes, tally->texts.data + at, len);
	ret->len = len;
}

/* ---- rows and roots ---- */

/* Returns the index of a new row, or -errno. */
static int add_row(struct tally *tally, const char *name)
{
	const struct row row = { .name_at = (uint32_t)tally->texts.len };
	const size_t index = count_rows(tally);
	int r = buf_append(&tally->texts, name, strlen(name) + 1);

	if (r == 0)
		r = buf_append(&tally->rows, &row, sizeof(row));
	return r < 0 ? r : (int)index;
}

/* Returns the index of the row of the folder @name, which is added if necessary, or -errno. */
static int find_folder(struct tally *tally, const char *name)
{
	const uint64_t hash = hash_short(name, strlen(name));
	struct folder *added;
	int index;

	hash_table_each_match (struct folder, folder, &tally->folders, hash, link)
		if (strcmp(name_of(tally, row_at(tally, folder->row)), name) == 0)
			return (int)folder->row;
	index = add_row(tally, name);
	if (index < 0)
		return index;
	added = malloc(sizeof(*added));
	if (!added)
		return -ENOMEM;
	added->row = (uint32_t)index;
	hash_table_add(&tally->folders, &added->link, hash);
	return index;
}

/* Adds @cid to the row @index. If that is a -errno, it is returned. */
static int add_root(struct tally *tally, int index, const struct cid *cid, bool is_earlier,
		    enum tree_kind kind)
{
	const struct root root = { { (uint32_t)index & BLOCK_OWNER_MAX, is_earlier },
				   (uint32_t)tally->texts.len,
				   cid->len,
				   (uint8_t)kind };
	const int r = index < 0 ? index : buf_append(&tally->texts, cid->bytes, cid->len);

	if (r < 0)
		return r;
	row_at(tally, (size_t)index)->is_kept = true;
	tally->count->n_roots++;
	return buf_append(&tally->roots, &root, sizeof(root));
}

static enum tree_kind kind_of(const struct pin *pin, const struct version_info *info)
{
	if (pin->max_depth == PIN_DEPTH_DIRECT)
		return TREE_DIRECT;
	return version_is_made(info) ? TREE_OWN : TREE_FOREIGN;
}

static int add_pin(struct tally *tally, const struct store_txn *txn, const struct cid *cid)
{
	const bool is_kept = keep_stored_reasons(tally->count->tracker, txn, cid) &
			     (KEEP_FOR_PINSET | KEEP_UNREADABLE);
	struct pin *pin = &tally->pin;
	char name[NAME_FOLDER_MAX + 1] = "";
	struct version_info info;
	bool is_version;
	int index;

	pin_reset(pin);
	index = pinset_read(txn, cid, pin, NULL);
	if (index < 0)
		return index == -ENOMEM ? index
					: add_root(tally, ROW_NAMELESS, cid, false, TREE_FOREIGN);
	version_info_read(pin, &info);
	if (pin->name.n > 0)
		name_folder(pin->name.p, pin->name.n, name);
	is_version = name[0] && version_is_of_files(&info);
	if (!is_version && !is_kept)
		return 0;
	index = is_version ? find_folder(tally, name) : add_row(tally, name);
	if (index < 0)
		return index;
	row_at(tally, (size_t)index)->has_present |= !is_version || !version_is_earlier(&info);
	if (!is_version) {
		row_at(tally, (size_t)index)->cid_at = (uint32_t)tally->texts.len;
		row_at(tally, (size_t)index)->cid_len = cid->len;
	}
	if (!is_kept)
		return 0;
	return add_root(tally, index, cid, is_version && version_is_earlier(&info),
			kind_of(pin, &info));
}

/* Adds the entry @place of @list, which has @cid. An open record is a present version too, and so
 * gets no blocks as an earlier one. */
static int add_entry(struct tally *tally, const struct store_txn *txn, enum keep_list list,
		     const struct keep_place *place, const struct cid *cid)
{
	struct version_record record;
	struct note note;
	int r;

	switch (list) {
	case KEEP_LIST_PINS:
		return add_pin(tally, txn, cid);
	case KEEP_LIST_LAST_VERSIONS:
		r = notes_find_last_version(txn, cid, &note);
		break;
	case KEEP_LIST_RECORDS:
		r = records_get(txn, &place->record, &record);
		if (r == 0)
			record_folder(&record, note.folder);
		break;
	default:
		return add_root(tally, ROW_NAMELESS, cid, false, TREE_FOREIGN);
	}
	return r < 0 ? r : add_root(tally, find_folder(tally, note.folder), cid, true, TREE_OWN);
}

/* Adds the next entries of @list. Returns 1 if more may follow, 0 at the end, or -errno. */
static int add_page(struct tally *tally, const struct store_txn *txn, enum keep_list list,
		    struct keep_place *place)
{
	struct cid cid;

	for (unsigned i = 0; i < PINSET_TURN_ROWS; i++) {
		int r = keep_next(txn, list, place, &cid);

		if (r == -ENOENT)
			return 0;
		if (r == 0 && cid_defined(&cid))
			r = add_entry(tally, txn, list, place, &cid);
		if (r < 0)
			return r;
	}
	return 1;
}

static int add_list(struct tally *tally, enum keep_list list)
{
	struct keep_place place = { 0 };
	struct store_txn *txn;
	int r;

	do {
		r = atomic_load(tally->count->stop) ? -ECANCELED
						    : store_read(tally->count->store, &txn);
		if (r != 0)
			return r;
		r = add_page(tally, txn, list, &place);
		store_read_end(txn);
	} while (r == 1);
	return r;
}

/* The unpin queue is left out, because its content is about to be garbage. */
static int list_roots(struct tally *tally)
{
	int r = 0;

	while (r >= 0 && count_rows(tally) < ROW_FIRST)
		r = add_row(tally, "");
	for (enum keep_list list = 0; r >= 0 && list < KEEP_LIST_NR; list++)
		if (list != KEEP_LIST_UNPINS)
			r = add_list(tally, list);
	return r < 0 ? r : 0;
}

/* ---- blocks ---- */

/* Finds the pins that have one block. With many small pins, that is most of the work, and mainly a
 * wait for the disk. So several threads do it. Each of these roots has a row of its own. */
static void probe_roots(void *arg)
{
	struct tally *tally = arg;
	struct usage_count *count = tally->count;
	struct root *roots = (void *)tally->roots.data;
	struct cid cid;
	size_t i;

	while ((i = tally->next_probe++) < count->n_roots && !atomic_load(count->stop)) {
		struct row *row = row_at(tally, roots[i].owner.number);
		int64_t size;

		if (row->cid_len == 0)
			continue;
		read_cid(tally, row->cid_at, row->cid_len, &cid);
		size = block_owners_leaf_size(&count->repository, &cid);
		if (size < 0)
			continue;
		row->size = (uint64_t)size;
		roots[i].is_leaf = true;
		count->n_marked_roots++;
	}
}

static void probe_in_parallel(struct tally *tally)
{
	uv_thread_t threads[PROBERS - 1];
	size_t n = 0;

	while (n < ARRAY_LEN(threads) && uv_thread_create(&threads[n], probe_roots, tally) == 0)
		n++;
	probe_roots(tally);
	while (n > 0)
		uv_thread_join(&threads[--n]);
}

static int mark_roots(struct tally *tally, bool are_earlier)
{
	const struct root *roots = (const void *)tally->roots.data;
	struct cid cid;

	for (size_t i = 0; i < tally->roots.len / sizeof(*roots); i++) {
		const struct root *root = &roots[i];
		struct row *row = row_at(tally, root->owner.number);
		uint64_t size = 0;
		int r;

		if (root->owner.is_weak != are_earlier)
			continue;
		read_cid(tally, root->cid_at, root->cid_len, &cid);
		r = block_owners_mark(&tally->count->owners, &cid,
				      root->is_leaf ? TREE_DIRECT : root->kind, root->owner,
				      are_earlier || root->is_leaf ? NULL : &size);
		if (r < 0)
			return r;
		if (size > row->size)
			row->size = size;
		tally->count->n_marked_roots += !root->is_leaf;
	}
	return 0;
}

static void charge_block(void *tally, struct block_owner owner, uint64_t bytes)
{
	struct usage_bytes *sum = &row_at(tally, owner.number)->bytes;

	if (owner.is_weak)
		sum->earlier += bytes;
	else
		sum->present += bytes;
}

static int charge_blocks(struct tally *tally)
{
	struct usage_count *count = tally->count;
	int r;

	probe_in_parallel(tally);
	r = mark_roots(tally, false);
	if (r == 0)
		r = mark_roots(tally, true);
	if (r == 0) {
		count->is_sweeping = true;
		r = block_owners_sweep(&count->owners, charge_block, tally);
	}
	block_owners_deinit(&count->owners);
	buf_deinit(&tally->roots);
	return r;
}

/* ---- the report ---- */

static int compare_rows(const void *first, const void *second)
{
	const struct row *a = first, *b = second;
	const uint64_t a_bytes = a->bytes.present + a->bytes.earlier;
	const uint64_t b_bytes = b->bytes.present + b->bytes.earlier;

	if (a_bytes != b_bytes)
		return a_bytes > b_bytes ? -1 : 1;
	if (a->size != b->size)
		return a->size > b->size ? -1 : 1;
	return (a->name_at > b->name_at) - (a->name_at < b->name_at);
}

static void report_row(const struct tally *tally, const struct row *row,
		       struct usage_report *report)
{
	const char *name = name_of(tally, row);
	struct usage_row shown = {
		.bytes = row->bytes,
		/* A root can state too little, and one in dag-cbor states only its own size. */
		.size = row->size > row->bytes.present ? row->size : row->bytes.present,
		.is_removed = !row->has_present,
	};

	read_cid(tally, row->cid_at, row->cid_len, &shown.cid);
	name_shown(name, strlen(name), shown.name);
	usage_report_add(report, &shown);
}

static int fill_report(struct tally *tally, struct usage_report *report)
{
	const struct usage_count *count = tally->count;
	const int64_t database_bytes = kubo_disk_database_size(&count->repository);
	const size_t n = count_rows(tally) - ROW_FIRST;
	struct row *rows = row_at(tally, ROW_FIRST);

	if (database_bytes < 0)
		return (int)database_bytes;
	report->rest = (uint64_t)database_bytes + row_at(tally, ROW_GARBAGE)->bytes.present +
		       row_at(tally, ROW_NAMELESS)->bytes.present;
	report->total = report->shared = row_at(tally, ROW_SHARED)->bytes;
	report->has_unreadable = count->owners.has_unreadable;
	report->has_opaque = count->owners.has_opaque;
	qsort(rows, n, sizeof(*rows), compare_rows);
	usage_report_begin(report);
	for (const struct row *row = rows; row < rows + n; row++) {
		if (atomic_load(count->stop))
			return -ECANCELED;
		report->total.present += row->bytes.present;
		report->total.earlier += row->bytes.earlier;
		if (row->is_kept)
			report_row(tally, row, report);
	}
	usage_report_end(report);
	return 0;
}

int usage_count_run(struct usage_count *count, struct usage_report *report)
{
	/* The marks get half of the memory. Offsets into the lists have to fit into 31 bits. */
	const uint64_t memory_max = count->memory_max < INT32_MAX * UINT64_C(4)
					? count->memory_max
					: INT32_MAX * UINT64_C(4);
	struct tally tally = { .count = count,
			       .texts = BUF_INIT(memory_max / 4),
			       .rows = BUF_INIT(memory_max / 6),
			       .roots = BUF_INIT(memory_max / 12) };
	int r;

	count->owners.repository = &count->repository;
	count->owners.stop = count->stop;
	count->owners.memory_max = count->memory_max / 2;
	pin_init(&tally.pin);
	r = list_roots(&tally);
	hash_table_each (struct folder, folder, &tally.folders, link)
		free(folder);
	hash_table_deinit(&tally.folders);
	pin_deinit(&tally.pin);
	if (r == 0)
		r = charge_blocks(&tally);
	if (r == 0)
		r = fill_report(&tally, report);
	buf_deinit(&tally.rows);
	buf_deinit(&tally.roots);
	buf_deinit(&tally.texts);
	return r;
}
