/* Imports as operations on the present history. load.h describes the steps. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "consensus/crdt/load.h"
#include "consensus/crdt/local.h"
#include "consensus/crdt/pending.h"
#include "store/blocks.h"
#include "store/names_later.h"
#include "store/pages.h"
#include "store/pinset.h"
#include "util/clock.h"
#include "util/path.h"

#define LOG_AREA "crdt"
#include "util/log.h"

#define OPS_FILE "import.ops"
#define WRITE_BYTES (256u << 10)

/* Precedes the CID and the value in the file of operations. For a removal, the value lists the
 * blocks whose elements it removes, so that pins which other peers add before the removal is
 * applied are retained. */
struct op_head {
	uint32_t value_len;
	uint16_t cid_len;
	uint8_t unpin;
	uint8_t zero;
};

/* ---- writing the list ---- */

struct writing {
	int fd;
	bool merge; /* merge: nothing is removed */
	struct buf tail;
	struct buf seen; /* blocks named by the current removal */
	uint64_t size;
};

static int flush(struct writing *writing)
{
	int r = path_write_all(writing->fd, writing->tail.data, writing->tail.len);

	buf_reset(&writing->tail);
	return r;
}

static int put_op(struct writing *writing, const struct cid *cid, bool unpin, const void *value,
		  size_t len)
{
	struct op_head head = { .value_len = (uint32_t)len, .cid_len = cid->len, .unpin = unpin };
	int r = buf_append(&writing->tail, &head, sizeof(head));

	if (r == 0)
		r = buf_append(&writing->tail, cid->bytes, cid->len);
	if (r == 0 && len > 0)
		r = buf_append(&writing->tail, value, len);
	writing->size += sizeof(head) + cid->len + len;
	return r == 0 && writing->tail.len >= WRITE_BYTES ? flush(writing) : r;
}

static int put_removal(struct writing *writing, const struct store_txn *txn, const struct cid *cid)
{
	struct sortkey sortkey;
	struct key_row row;
	int r;

	sortkey_of_cid(cid->bytes, cid->len, &sortkey);
	r = pinset_key(txn, &sortkey, &row);
	if (r < 0) /* there is nothing to remove */
		return r == -ENOENT ? 0 : r;
	buf_reset(&writing->seen);
	r = local_seen(txn, row.kid, &writing->seen);
	return r < 0 ? r : put_op(writing, cid, true, writing->seen.data, writing->seen.len);
}

static int write_op(void *arg, const struct bulk_change *change)
{
	struct writing *writing = arg;

	if (!change->gone)
		return put_op(writing, &change->cid, false, change->value, change->value_len);
	return writing->merge ? 0 : put_removal(writing, change->txn, &change->cid);
}

/* Syncs the list to disk, if @r says that it was written completely. */
static int close_ops(struct writing *writing, struct store *store, int r)
{
	if (r == 0)
		r = flush(writing);
	if (r == 0 && fsync(writing->fd) < 0)
		r = -errno;
	buf_deinit(&writing->tail);
	buf_deinit(&writing->seen);
	close(writing->fd);
	return r == 0 ? path_fsync_dir(store_folder(store)) : r;
}

/* A merge retains pins that are missing in the dump. */
static void count_retained(struct consensus_load *load)
{
	if (load->used != CONSENSUS_MERGE)
		return;
	load->counts.pins += load->counts.removed;
	load->counts.removed = 0;
}

int crdt_load_compare(struct store *store, struct bulk *bulk, struct consensus_load *load)
{
	int r = bulk_diff(store, bulk, load->abort, load->differs, load->arg, &load->counts);

	count_retained(load);
	return r;
}

static int write_changes(const struct store_txn *txn, const struct consensus_many *many,
			 struct writing *writing, struct err *e)
{
	struct consensus_change change = { 0 };
	int r;

	for (;;) {
		buf_reset(&change.value);
		r = many->next(many->arg, txn, &change, e);
		if (r <= 0)
			break;
		r = change.unpin
			? put_removal(writing, txn, &change.cid)
			: put_op(writing, &change.cid, false, change.value.data, change.value.len);
		if (r < 0) {
			err_sys(e, r, "writing the list of changes");
			break;
		}
	}
	buf_deinit(&change.value);
	return r < 0 ? r : many->allow(many->arg, txn, e);
}

/* ---- applying the list ---- */

static int apply_removal(struct local_delta *local, const struct cid *cid, const void *what,
			 size_t n, uint64_t *ret_serial)
{
	struct buf seen = BUF_INIT(0);
	int r = buf_append(&seen, what, n);

	if (r == 0)
		r = local_del(local, cid, &seen, ret_serial);
	buf_deinit(&seen);
	return r;
}

/* Reads one operation at @record, of at most @n bytes; returns its size. */
static int apply_op(struct local_delta *local, const uint8_t *record, size_t n,
		    struct page_budget *pages)
{
	uint64_t serial = pages->last;
	const uint8_t *value;
	struct op_head head;
	struct cid cid;
	size_t len;
	int r;

	if (n < sizeof(head))
		return -EBADMSG;
	memcpy(&head, record, sizeof(head));
	len = sizeof(head) + head.cid_len + (size_t)head.value_len;
	if (len > n || len > INT32_MAX)
		return -EBADMSG;
	r = cid_from_bytes(record + sizeof(head), head.cid_len, &cid, NULL);
	value = record + sizeof(head) + head.cid_len;
	if (r == 0)
		r = head.unpin ? apply_removal(local, &cid, value, head.value_len, &serial)
			       : local_put(local, &cid, value, head.value_len, 1, &serial);
	page_budget_spend(pages, local->txn, serial, len);
	return r < 0 ? r : (int)len;
}

/* Applies the operations of one transaction and advances the progress record. */
static int apply_some(struct store_txn *txn, const uint8_t *ops, struct bulk_progress *progress)
{
	struct bulk_progress next = *progress;
	struct page_budget pages;
	struct local_delta local;
	struct cid head;
	int r = local_begin(&local, txn);

	if (r < 0)
		return r;
	/* A dump can be imported again on the same heads, such as none after a reset. The pins of
	 * an equal block would stay removed if the cluster has removed them since. */
	local.nonce = (uint64_t)clock_now_ns();
	page_budget_begin(&pages, txn);
	while (pages.left > 0 && next.offset < next.end && !local_full(&local)) {
		r = apply_op(&local, ops + next.offset, next.end - next.offset, &pages);
		if (r < 0)
			goto out_clear;
		next.offset += (uint64_t)r;
	}
	r = local_finish(&local, &head);
	if (r == 0)
		r = next.offset < next.end ? bulk_progress_set(txn, &next)
					   : bulk_progress_clear(txn);
	if (r == 0)
		*progress = next;
out_clear:
	local_clear(&local);
	return r;
}

static int apply_all(struct store *store, const uint8_t *ops, struct bulk_progress *progress)
{
	int r = 0;

	while (r == 0 && progress->offset < progress->end) {
		struct store_txn *txn;

		r = store_write(store, &txn);
		if (r < 0)
			return r;
		names_later(txn);
		r = store_write_end(txn, apply_some(txn, ops, progress));
	}
	while (r == 0 && names_step(store))
		;
	return r;
}

/* The list is missing, incomplete or another one: drop the progress record, since it would block
 * all changes for ever. */
static int forget_progress(struct store *store, const struct bulk_progress *progress)
{
	struct store_txn *txn;
	int r = store_write(store, &txn);

	if (r < 0)
		return r;
	log_err("the list of changes of an import or a large batch is lost (%s/" OPS_FILE
		"): only %llu of %llu bytes were applied; the previous pinset is in backups/",
		store_folder(store), (unsigned long long)progress->offset,
		(unsigned long long)progress->end);
	return store_write_end(txn, bulk_progress_clear(txn));
}

static int apply_file(struct store *store, const char *path, struct bulk_progress *progress)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC), r;
	off_t size;
	void *record;

	if (fd < 0)
		return errno == ENOENT ? forget_progress(store, progress) : -errno;
	size = lseek(fd, 0, SEEK_END);
	if (size < 0 || (uint64_t)size != progress->end) {
		r = size < 0 ? -errno : forget_progress(store, progress);
		close(fd);
		return r;
	}
	record = mmap(NULL, progress->end, PROT_READ, MAP_PRIVATE, fd, 0);
	r = record == MAP_FAILED ? -errno : 0;
	close(fd);
	if (r < 0)
		return r;
	r = apply_all(store, record, progress);
	munmap(record, progress->end);
	return r;
}

int crdt_load_resume(struct store *store)
{
	const struct path path = path_in(store_folder(store), OPS_FILE);
	struct bulk_progress progress;
	struct store_txn *txn;
	int r = store_read(store, &txn);

	if (r == 0) {
		r = bulk_progress_get(txn, &progress);
		store_read_end(txn);
	}
	if (r == 0)
		r = apply_file(store, path.s, &progress);
	else if (r == -ENOENT)
		r = 0;
	if (r == 0)
		unlink(path.s);
	return r;
}

/* ---- an import, or a large batch ---- */

/* Completes earlier work before the differences are computed, and begins the list. */
static int begin(struct store *store, struct writing *writing, struct err *e)
{
	struct store_txn *txn;
	int r = crdt_load_resume(store);

	if (r < 0)
		return err_sys(e, r, "completing the previous import");
	/* Turns pending operations into deltas first, because removals name the blocks that they
	 * remove. */
	r = store_write(store, &txn);
	if (r == 0)
		r = store_write_end(txn, store_info(txn)->pending > 0 ? pending_cut(txn) : 1);
	if (r < 0)
		return err_sys(e, r, "writing pending changes");
	writing->fd = path_open_new(path_in(store_folder(store), OPS_FILE).s, O_WRONLY, 0600);
	return writing->fd < 0 ? err_sys(e, writing->fd, "writing the list of changes") : 0;
}

/* Sets the progress record and applies the list of @size bytes, unless @r is an error. From then
 * on, the change will be completed, and a failure only delays it. */
static int carry_out(struct store *store, int r, uint64_t size, const char *what, struct err *e)
{
	const struct bulk_progress progress = { .end = size };
	struct store_txn *txn;

	if (r == 0 && size > 0) {
		r = store_write(store, &txn);
		if (r == 0)
			r = store_write_end(txn, bulk_progress_set(txn, &progress));
		if (r < 0)
			err_sys(e, r, "%s", what);
	}
	if (r < 0) {
		unlink(path_in(store_folder(store), OPS_FILE).s);
		return r;
	}
	r = crdt_load_resume(store);
	return r == 0
		   ? 0
		   : err_set(
			 e, -EINPROGRESS,
			 "%s: %s; the change is on disk and will be completed as soon as possible",
			 what, strerror(-r));
}

/* The head and its height after the import. */
static void report(struct store *store, struct consensus_load *load)
{
	uint64_t number = 0, height;
	struct block_row row;
	struct store_txn *txn;

	load->height = 0;
	if (store_read(store, &txn) < 0)
		return;
	while (heads_next(txn, &number, &height) == 0) {
		if (height <= load->height)
			continue;
		load->height = height;
		if (blocks_row(txn, number, &row) == 0)
			cid_copy(&load->head, &row.cid);
	}
	load->counts.revision_after = store_info(txn)->revision;
	store_read_end(txn);
}

int crdt_load_update(struct store *store, struct bulk *bulk, struct consensus_load *load,
		     struct err *e)
{
	struct writing writing = { .merge = load->used == CONSENSUS_MERGE };
	int r = begin(store, &writing, e);

	if (r < 0)
		return r;
	r = close_ops(&writing, store,
		      bulk_diff(store, bulk, load->abort, write_op, &writing, &load->counts));
	count_retained(load);
	if (r < 0)
		err_sys(e, r, "comparing the dump with the pinset");
	else if (load->allow)
		r = load->allow(load->arg, &load->counts, e);
	r = carry_out(store, r, writing.size, "applying the import", e);
	if (r == 0)
		report(store, load);
	return r;
}

int crdt_load_many(struct store *store, const struct consensus_many *many, struct err *e)
{
	struct writing writing = { 0 };
	struct store_txn *txn;
	int r = begin(store, &writing, e);

	if (r < 0)
		return r;
	r = store_read(store, &txn);
	if (r == 0) {
		r = write_changes(txn, many, &writing, e);
		store_read_end(txn);
	}
	r = close_ops(&writing, store, r);
	if (r < 0 && e->code == 0)
		err_sys(e, r, "writing the list of changes");
	return carry_out(store, r, writing.size, "applying the changes", e);
}
