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

static int flush(struct writing *w)
{
	int r = path_write_all(w->fd, w->tail.data, w->tail.len);

	buf_reset(&w->tail);
	return r;
}

static int put_op(struct writing *w, const struct cid *cid, bool unpin, const void *value,
		  size_t len)
{
	struct op_head h = { .value_len = (uint32_t)len, .cid_len = cid->len, .unpin = unpin };
	int r = buf_append(&w->tail, &h, sizeof(h));

	if (r == 0)
		r = buf_append(&w->tail, cid->bytes, cid->len);
	if (r == 0 && len > 0)
		r = buf_append(&w->tail, value, len);
	w->size += sizeof(h) + cid->len + len;
	return r == 0 && w->tail.len >= WRITE_BYTES ? flush(w) : r;
}

static int put_removal(struct writing *w, const struct store_txn *t, const struct cid *cid)
{
	struct sortkey sk;
	struct key_row row;
	int r;

	sortkey_of_cid(cid->bytes, cid->len, &sk);
	r = pinset_key(t, &sk, &row);
	if (r < 0) /* there is nothing to remove */
		return r == -ENOENT ? 0 : r;
	buf_reset(&w->seen);
	r = local_seen(t, row.kid, &w->seen);
	return r < 0 ? r : put_op(w, cid, true, w->seen.data, w->seen.len);
}

static int write_op(void *arg, const struct bulk_change *ch)
{
	struct writing *w = arg;

	if (!ch->gone)
		return put_op(w, &ch->cid, false, ch->value, ch->value_len);
	return w->merge ? 0 : put_removal(w, ch->t, &ch->cid);
}

/* Syncs the list to disk, if @r says that it was written completely. */
static int close_ops(struct writing *w, struct store *s, int r)
{
	if (r == 0)
		r = flush(w);
	if (r == 0 && fsync(w->fd) < 0)
		r = -errno;
	buf_deinit(&w->tail);
	buf_deinit(&w->seen);
	close(w->fd);
	return r == 0 ? path_fsync_dir(store_folder(s)) : r;
}

/* A merge retains pins that are missing in the dump. */
static void count_retained(struct consensus_load *ld)
{
	if (ld->used != CONSENSUS_MERGE)
		return;
	ld->counts.pins += ld->counts.removed;
	ld->counts.removed = 0;
}

int crdt_load_compare(struct store *s, struct bulk *bulk, struct consensus_load *ld)
{
	int r = bulk_diff(s, bulk, ld->abort, ld->differs, ld->arg, &ld->counts);

	count_retained(ld);
	return r;
}

static int write_changes(const struct store_txn *t, const struct consensus_many *m,
			 struct writing *w, struct err *e)
{
	struct consensus_change ch = { 0 };
	int r;

	for (;;) {
		buf_reset(&ch.value);
		r = m->next(m->arg, t, &ch, e);
		if (r <= 0)
			break;
		r = ch.unpin ? put_removal(w, t, &ch.cid)
			     : put_op(w, &ch.cid, false, ch.value.data, ch.value.len);
		if (r < 0) {
			err_sys(e, r, "writing the list of changes");
			break;
		}
	}
	buf_deinit(&ch.value);
	return r < 0 ? r : m->allow(m->arg, t, e);
}

/* ---- applying the list ---- */

static int apply_removal(struct local_delta *d, const struct cid *cid, const void *what, size_t n,
			 uint64_t *ret_serial)
{
	struct buf seen = BUF_INIT(0);
	int r = buf_append(&seen, what, n);

	if (r == 0)
		r = local_del(d, cid, &seen, ret_serial);
	buf_deinit(&seen);
	return r;
}

/* Reads one operation at @p, of at most @n bytes; returns its size. */
static int apply_op(struct local_delta *d, const uint8_t *p, size_t n, struct page_budget *pages)
{
	uint64_t serial = pages->last;
	const uint8_t *value;
	struct op_head h;
	struct cid cid;
	size_t len;
	int r;

	if (n < sizeof(h))
		return -EBADMSG;
	memcpy(&h, p, sizeof(h));
	len = sizeof(h) + h.cid_len + (size_t)h.value_len;
	if (len > n || len > INT32_MAX)
		return -EBADMSG;
	r = cid_from_bytes(p + sizeof(h), h.cid_len, &cid, NULL);
	value = p + sizeof(h) + h.cid_len;
	if (r == 0)
		r = h.unpin ? apply_removal(d, &cid, value, h.value_len, &serial)
			    : local_put(d, &cid, value, h.value_len, 1, &serial);
	page_budget_spend(pages, d->t, serial, len);
	return r < 0 ? r : (int)len;
}

/* Applies the operations of one transaction and advances the mark. */
static int apply_some(struct store_txn *t, const uint8_t *ops, struct bulk_mark *m)
{
	struct bulk_mark next = *m;
	struct page_budget pages;
	struct local_delta d;
	struct cid head;
	int r = local_begin(&d, t);

	if (r < 0)
		return r;
	/* A dump can be imported again on the same heads, such as none after a reset. The pins of
	 * an equal block would stay removed if the cluster has removed them since. */
	d.nonce = (uint64_t)clock_now_ns();
	page_budget_begin(&pages, t);
	while (pages.left > 0 && next.offset < next.end && !local_full(&d)) {
		r = apply_op(&d, ops + next.offset, next.end - next.offset, &pages);
		if (r < 0)
			goto out_clear;
		next.offset += (uint64_t)r;
	}
	r = local_finish(&d, &head);
	if (r == 0)
		r = next.offset < next.end ? bulk_mark_set(t, &next) : bulk_mark_clear(t);
	if (r == 0)
		*m = next;
out_clear:
	local_clear(&d);
	return r;
}

static int apply_all(struct store *s, const uint8_t *ops, struct bulk_mark *m)
{
	int r = 0;

	while (r == 0 && m->offset < m->end) {
		struct store_txn *t;

		r = store_write(s, &t);
		if (r < 0)
			return r;
		names_later(t);
		r = store_write_end(t, apply_some(t, ops, m));
	}
	while (r == 0 && names_step(s))
		;
	return r;
}

/* The list is missing, incomplete or another one: drop the mark, since it would block all changes
 * for ever. */
static int forget_mark(struct store *s, const struct bulk_mark *m)
{
	struct store_txn *t;
	int r = store_write(s, &t);

	if (r < 0)
		return r;
	log_err("the list of changes of an import or a large batch is lost (%s/" OPS_FILE
		"): only %llu of %llu bytes were applied; the previous pinset is in backups/",
		store_folder(s), (unsigned long long)m->offset, (unsigned long long)m->end);
	return store_write_end(t, bulk_mark_clear(t));
}

static int apply_file(struct store *s, const char *path, struct bulk_mark *m)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC), r;
	off_t size;
	void *p;

	if (fd < 0)
		return errno == ENOENT ? forget_mark(s, m) : -errno;
	size = lseek(fd, 0, SEEK_END);
	if (size < 0 || (uint64_t)size != m->end) {
		close(fd);
		return forget_mark(s, m);
	}
	p = mmap(NULL, m->end, PROT_READ, MAP_PRIVATE, fd, 0);
	r = p == MAP_FAILED ? -errno : 0;
	close(fd);
	if (r < 0)
		return r;
	r = apply_all(s, p, m);
	munmap(p, m->end);
	return r;
}

int crdt_load_resume(struct store *s)
{
	const struct path path = path_in(store_folder(s), OPS_FILE);
	struct bulk_mark m;
	struct store_txn *t;
	int r = store_read(s, &t);

	if (r == 0) {
		r = bulk_mark_get(t, &m);
		store_read_end(t);
	}
	if (r == 0)
		r = apply_file(s, path.s, &m);
	else if (r == -ENOENT)
		r = 0;
	if (r == 0)
		unlink(path.s);
	return r;
}

/* ---- an import, or a large batch ---- */

/* Completes earlier work before the differences are computed, and begins the list. */
static int begin(struct store *s, struct writing *w, struct err *e)
{
	struct store_txn *t;
	int r = crdt_load_resume(s);

	if (r < 0)
		return err_sys(e, r, "completing the previous import");
	/* Turns pending operations into deltas first, because removals name the blocks that they
	 * remove. */
	r = store_write(s, &t);
	if (r == 0)
		r = store_write_end(t, store_info(t)->pending > 0 ? pending_cut(t) : 1);
	if (r < 0)
		return err_sys(e, r, "writing pending changes");
	w->fd = path_open_new(path_in(store_folder(s), OPS_FILE).s, O_WRONLY, 0600);
	return w->fd < 0 ? err_sys(e, w->fd, "writing the list of changes") : 0;
}

/* Sets the mark and applies the list of @size bytes, unless @r is an error. From the mark on, the
 * change will be completed, and a failure only delays it. */
static int carry_out(struct store *s, int r, uint64_t size, const char *what, struct err *e)
{
	const struct bulk_mark m = { .end = size };
	struct store_txn *t;

	if (r == 0 && size > 0) {
		r = store_write(s, &t);
		if (r == 0)
			r = store_write_end(t, bulk_mark_set(t, &m));
		if (r < 0)
			err_sys(e, r, "%s", what);
	}
	if (r < 0) {
		unlink(path_in(store_folder(s), OPS_FILE).s);
		return r;
	}
	r = crdt_load_resume(s);
	return r == 0
		   ? 0
		   : err_set(
			 e, -EINPROGRESS,
			 "%s: %s; the change is on disk and will be completed as soon as possible",
			 what, strerror(-r));
}

/* The head and its height after the import. */
static void report(struct store *s, struct consensus_load *ld)
{
	uint64_t number = 0, height;
	struct block_row row;
	struct store_txn *t;

	ld->height = 0;
	if (store_read(s, &t) < 0)
		return;
	while (heads_next(t, &number, &height) == 0) {
		if (height <= ld->height)
			continue;
		ld->height = height;
		if (blocks_row(t, number, &row) == 0)
			cid_copy(&ld->head, &row.cid);
	}
	ld->counts.revision_after = store_info(t)->revision;
	store_read_end(t);
}

int crdt_load_update(struct store *s, struct bulk *bulk, struct consensus_load *ld, struct err *e)
{
	struct writing w = { .merge = ld->used == CONSENSUS_MERGE };
	int r = begin(s, &w, e);

	if (r < 0)
		return r;
	r = close_ops(&w, s, bulk_diff(s, bulk, ld->abort, write_op, &w, &ld->counts));
	count_retained(ld);
	if (r < 0)
		err_sys(e, r, "comparing the dump with the pinset");
	else if (ld->allow)
		r = ld->allow(ld->arg, &ld->counts, e);
	r = carry_out(s, r, w.size, "applying the import", e);
	if (r == 0)
		report(s, ld);
	return r;
}

int crdt_load_many(struct store *s, const struct consensus_many *m, struct err *e)
{
	struct writing w = { 0 };
	struct store_txn *t;
	int r = begin(s, &w, e);

	if (r < 0)
		return r;
	r = store_read(s, &t);
	if (r == 0) {
		r = write_changes(t, m, &w, e);
		store_read_end(t);
	}
	r = close_ops(&w, s, r);
	if (r < 0 && e->code == 0)
		err_sys(e, r, "writing the list of changes");
	return carry_out(s, r, w.size, "applying the changes", e);
}
