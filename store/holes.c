/* The rows are in the table meta, like check records. */
#include "store/holes.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "store/internal.h"
#include "store/pinset.h"
#include "store/status.h"
#include "types/hash.h"
#include "util/clock.h"

#define KEY_PREFIX "hole/"
#define HASH_BYTES 16
#define FRAME_BYTES 36 /* a CIDv1 with SHA2-256 */

enum row_kind {
	ROW_BLOCK = 'b',
	ROW_COPY = 'c',
	ROW_ENTRY = 'e',
	ROW_LIST = 'l',
	ROW_MARKS = 'm',
};

struct row_key {
	char prefix[sizeof(KEY_PREFIX) - 1];
	uint8_t kind;
	uint8_t hash[HASH_BYTES];
};

struct block_row {
	uint32_t n_paths; /* in all lists */
	uint8_t was_present, is_accepted, is_lost, is_collected;
};

/* The CID of the copy follows. An undefined frame consists of zeros. */
struct copy_head {
	uint64_t n_holes;
	int64_t checked_ns, scrub_ns;
	uint8_t has_root, is_version, is_usable, was_whole, is_surveyed, has_root_pin, is_framed;
	uint8_t unused;
	uint8_t frame[FRAME_BYTES], next_frame[FRAME_BYTES];
};

/* The CID and the path follow. */
struct hole_head {
	uint32_t path_len;
	uint16_t cid_len, is_leaf;
	uint64_t entry;
};

/* ---- rows ---- */

/* Kubo stores a block once for all CIDs with its multihash. */
static struct row_key key_of(enum row_kind kind, const struct cid *cid)
{
	struct row_key key = { .kind = (uint8_t)kind };
	size_t n = cid->len;
	const uint8_t *bytes = kind == ROW_BLOCK && n > 0 ? cid_multihash(cid, &n) : cid->bytes;

	memcpy(key.prefix, KEY_PREFIX, sizeof(key.prefix));
	if (n > 0)
		hash_blake2b(key.hash, HASH_BYTES, bytes, n);
	return key;
}

static int get_row(const struct store_txn *txn, enum row_kind kind, const struct cid *cid,
		   MDB_val *ret)
{
	const struct row_key key = key_of(kind, cid);

	return meta_get_row(txn, val_of(&key, sizeof(key)), ret);
}

/* An empty value deletes the row. An equal value dirties no page. */
static int set_row(struct store_txn *txn, enum row_kind kind, const struct cid *cid,
		   const void *data, size_t n)
{
	const struct row_key bytes = key_of(kind, cid);
	MDB_val key = val_of(&bytes, sizeof(bytes)), old;

	if (n == 0)
		return meta_del_row(txn, key);
	if (meta_get_row(txn, key, &old) == 0 && old.mv_size == n &&
	    memcmp(old.mv_data, data, n) == 0)
		return 0;
	return meta_put_row(txn, key, val_of(data, n));
}

/* ---- holes ---- */

struct hole_list holes_in(const uint8_t *data, size_t n)
{
	return (struct hole_list){ data, n > 0 ? data + n : data };
}

void holes_list(const struct store_txn *txn, const struct cid *copy, struct hole_list *ret)
{
	MDB_val val;

	*ret = get_row(txn, ROW_LIST, copy, &val) == 0 ? holes_in(val.mv_data, val.mv_size)
						       : holes_in(NULL, 0);
}

bool holes_next(struct hole_list *list, struct hole *ret)
{
	const size_t left = list->at ? (size_t)(list->end - list->at) : 0;
	struct hole_head head;
	const uint8_t *cid;

	if (left < sizeof(head))
		return false;
	memcpy(&head, list->at, sizeof(head));
	cid = list->at + sizeof(head);
	if (left - sizeof(head) < (uint64_t)head.cid_len + head.path_len ||
	    head.cid_len > CID_BYTES_MAX || cid_prefix_len(cid, head.cid_len, NULL) != head.cid_len)
		return false;
	*ret = (struct hole){ .cid = cid,
			      .cid_len = head.cid_len,
			      .path = (const char *)cid + head.cid_len,
			      .path_len = head.path_len,
			      .is_leaf = head.is_leaf,
			      .entry = head.entry };
	list->at = cid + head.cid_len + head.path_len;
	return true;
}

void hole_cid(const struct hole *hole, struct cid *ret)
{
	ret->len = (uint16_t)hole->cid_len;
	memcpy(ret->bytes, hole->cid, hole->cid_len);
}

bool holes_next_block(struct hole_list *list, struct cid *ret)
{
	struct hole hole;

	if (!holes_next(list, &hole))
		return false;
	hole_cid(&hole, ret);
	return true;
}

int holes_add_to_set(struct hole_list list, struct cid_set *set)
{
	struct cid block;

	while (holes_next_block(&list, &block))
		if (cid_set_add(set, &block) < 0)
			return -ENOMEM;
	return 0;
}

int holes_append(struct buf *list, const struct hole *hole)
{
	const struct hole_head head = { .path_len = (uint32_t)hole->path_len,
					.cid_len = (uint16_t)hole->cid_len,
					.is_leaf = hole->is_leaf,
					.entry = hole->entry };
	const int r = buf_reserve(list, sizeof(head) + hole->cid_len + hole->path_len);

	if (r < 0)
		return r;
	buf_append(list, &head, sizeof(head));
	buf_append(list, hole->cid, hole->cid_len);
	return buf_append(list, hole->path, hole->path_len);
}

/* Reads a ROW_BLOCK or ROW_ENTRY. A damaged row counts as missing. */
static int get_block(const struct store_txn *txn, enum row_kind kind, const struct cid *block,
		     struct block_row *ret)
{
	MDB_val val;
	const int r = get_row(txn, kind, block, &val);

	*ret = (struct block_row){ .n_paths = 0 };
	if (r < 0 || val.mv_size < sizeof(*ret))
		return r < 0 ? r : -ENOENT;
	memcpy(ret, val.mv_data, sizeof(*ret));
	return 0;
}

int holes_find(const struct store_txn *txn, const struct cid *block, struct hole_facts *ret)
{
	struct block_row row;
	const int r = get_block(txn, ROW_BLOCK, block, &row);

	*ret = (struct hole_facts){ .was_present = row.was_present,
				    .is_accepted = row.is_accepted,
				    .is_lost = row.is_lost,
				    .is_collected = row.is_collected };
	return r;
}

bool holes_is_lost(const struct store_txn *txn, const struct cid *block)
{
	struct hole_facts facts;

	return holes_find(txn, block, &facts) == 0 && facts.is_lost;
}

/* The fingerprint takes the place of a CID in the key of its row. */
static void name_entry(uint64_t entry, struct cid *ret)
{
	ret->len = sizeof(entry);
	memcpy(ret->bytes, &entry, sizeof(entry));
}

bool holes_have_entry(const struct store_txn *txn, uint64_t entry)
{
	struct block_row row;
	struct cid name;

	name_entry(entry, &name);
	return get_block(txn, ROW_ENTRY, &name, &row) == 0;
}

int holes_set_facts(struct store_txn *txn, const struct cid *block, const struct hole_facts *facts)
{
	struct block_row row;
	const int r = get_block(txn, ROW_BLOCK, block, &row);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	row.was_present = facts->was_present;
	row.is_accepted |= facts->is_accepted || facts->is_lost || facts->was_present;
	row.is_lost = facts->is_lost;
	row.is_collected = facts->is_collected;
	return set_row(txn, ROW_BLOCK, block, &row, sizeof(row));
}

static int count_path(struct store_txn *txn, enum row_kind kind, const struct cid *name, bool adds)
{
	struct block_row row;

	get_block(txn, kind, name, &row);
	if (adds)
		row.n_paths++;
	else if (row.n_paths > 0)
		row.n_paths--;
	return set_row(txn, kind, name, &row, row.n_paths > 0 ? sizeof(row) : 0);
}

/* Records that one copy more, or one less, has the holes in @list. */
static int count_holes(struct store_txn *txn, const struct buf *list, bool adds)
{
	struct hole_list holes = holes_in(list->data, list->len);
	struct cid block, entry;
	struct hole hole;
	int r = 0;

	while (r == 0 && holes_next(&holes, &hole)) {
		hole_cid(&hole, &block);
		name_entry(hole.entry, &entry);
		r = count_path(txn, ROW_BLOCK, &block, adds);
		if (r == 0)
			r = count_path(txn, ROW_ENTRY, &entry, adds);
	}
	return r;
}

/* The new list is counted first, so that a hole in both lists keeps its facts. */
static int replace_list(struct store_txn *txn, const struct cid *cid, const struct buf *list)
{
	struct buf old = BUF_INIT(0);
	MDB_val val;
	int r = get_row(txn, ROW_LIST, cid, &val);

	if (r == 0 && val.mv_size == list->len && list->len > 0 &&
	    memcmp(val.mv_data, list->data, list->len) == 0)
		return 0;
	if (r == 0)
		r = buf_append(&old, val.mv_data, val.mv_size);
	if (r == 0 || r == -ENOENT)
		r = count_holes(txn, list, true);
	if (r == 0)
		r = count_holes(txn, &old, false);
	buf_deinit(&old);
	return r < 0 ? r : set_row(txn, ROW_LIST, cid, list->data, list->len);
}

/* ---- partial copies ---- */

static void decode_frame(const uint8_t bytes[FRAME_BYTES], struct cid *ret)
{
	if (bytes[0] == 0 || cid_from_bytes(bytes, FRAME_BYTES, ret, NULL) < 0)
		ret->len = 0;
}

/* A damaged row counts as missing. The next check of the copy replaces it. */
static int decode_copy(const MDB_val *val, struct partial_copy *ret)
{
	struct copy_head head;
	struct cid cid;

	if (val->mv_size < sizeof(head) ||
	    cid_from_bytes((const uint8_t *)val->mv_data + sizeof(head),
			   val->mv_size - sizeof(head), &cid, NULL) < 0)
		return -ENOENT;
	memcpy(&head, val->mv_data, sizeof(head));
	*ret = (struct partial_copy){ .n_holes = head.n_holes,
				      .checked = { head.checked_ns, head.scrub_ns },
				      .has_root = head.has_root,
				      .is_version = head.is_version,
				      .is_usable = head.is_usable,
				      .was_whole = head.was_whole,
				      .is_surveyed = head.is_surveyed,
				      .has_root_pin = head.has_root_pin,
				      .is_framed = head.is_framed };
	cid_copy(&ret->cid, &cid);
	decode_frame(head.frame, &ret->frame);
	decode_frame(head.next_frame, &ret->next_frame);
	return 0;
}

int holes_get_copy(const struct store_txn *txn, const struct cid *cid, struct partial_copy *ret)
{
	MDB_val val;
	const int r = get_row(txn, ROW_COPY, cid, &val);

	*ret = (struct partial_copy){ .n_holes = 0 };
	return r < 0 ? r : decode_copy(&val, ret);
}

/* Returns whether @val is a copy that belongs under @key. */
static bool decode_at(const MDB_val *key, const MDB_val *val, struct partial_copy *ret)
{
	struct row_key expected;

	if (decode_copy(val, ret) < 0)
		return false;
	expected = key_of(ROW_COPY, &ret->cid);
	return memcmp(key->mv_data, &expected, sizeof(expected)) == 0;
}

int holes_next_copy(const struct store_txn *txn, const struct cid *after, struct partial_copy *ret)
{
	const struct row_key from = key_of(ROW_COPY, after);
	MDB_val key = val_of(&from, sizeof(from)), val;
	MDB_cursor *cursor;
	int r = lmdb_errno(mdb_cursor_open(txn->txn, txn->store->meta, &cursor));

	if (r < 0)
		return r;
	for (MDB_cursor_op step = MDB_SET_RANGE; r == 0; step = MDB_NEXT) {
		r = lmdb_errno(mdb_cursor_get(cursor, &key, &val, step));
		if (r == 0 && (key.mv_size != sizeof(from) ||
			       memcmp(key.mv_data, &from, offsetof(struct row_key, hash)) != 0))
			r = -ENOENT;
		if (r == 0 && memcmp(key.mv_data, &from, sizeof(from)) != 0 &&
		    decode_at(&key, &val, ret))
			break;
	}
	mdb_cursor_close(cursor);
	return r;
}

uint64_t holes_revision(const struct store_txn *txn)
{
	return mdb_txn_id(txn->txn);
}

bool holes_may_exist(const struct store_txn *txn)
{
	struct partial_copy copy = { .n_holes = 0 };

	return holes_next_copy(txn, &copy.cid, &copy) != -ENOENT;
}

bool holes_has_root(const struct store_txn *txn, const struct cid *cid)
{
	struct partial_copy copy;

	return holes_get_copy(txn, cid, &copy) == 0 && copy.has_root;
}

bool holes_is_usable(const struct store_txn *txn, const struct cid *cid)
{
	struct partial_copy copy;

	return holes_get_copy(txn, cid, &copy) == 0 && copy.is_usable;
}

bool holes_are_current(const struct store_txn *txn, const struct partial_copy *copy)
{
	struct check_record record;

	return copy->is_surveyed && checks_get(txn, &copy->cid, &record) == 0 &&
	       record.damaged_ns == 0;
}

int holes_has_new(const struct store_txn *txn, const struct cid *later, const struct cid *earlier)
{
	struct hole_list holes;
	struct cid_set known;
	struct cid block;
	int r;

	cid_set_init(&known);
	holes_list(txn, earlier, &holes);
	r = holes_add_to_set(holes, &known);
	holes_list(txn, later, &holes);
	while (r == 0 && holes_next_block(&holes, &block))
		r = !cid_set_has(&known, &block);
	cid_set_deinit(&known);
	return r;
}

int holes_get_marks(const struct store_txn *txn, const struct cid *cid, const uint8_t **ret,
		    size_t *ret_n)
{
	MDB_val val;
	const int r = get_row(txn, ROW_MARKS, cid, &val);

	if (r < 0)
		return r;
	*ret = val.mv_data;
	*ret_n = val.mv_size;
	return 0;
}

/* Queues the unpin of @frame, unless @copy names it. @copy may be NULL. */
static int drop_frame(struct store_txn *txn, const struct cid *frame,
		      const struct partial_copy *copy)
{
	if (!cid_defined(frame) ||
	    (copy && (cid_equal(frame, &copy->frame) || cid_equal(frame, &copy->next_frame))))
		return 0;
	return unpin_add_pin(txn, frame->bytes, frame->len, clock_now_ns(), false);
}

static int drop_frames(struct store_txn *txn, const struct partial_copy *old,
		       const struct partial_copy *copy)
{
	const int r = drop_frame(txn, &old->frame, copy);

	return r < 0 ? r : drop_frame(txn, &old->next_frame, copy);
}

int holes_update(struct store_txn *txn, const struct partial_copy *copy)
{
	struct copy_head head = { .n_holes = copy->n_holes,
				  .checked_ns = copy->checked.ns,
				  .scrub_ns = copy->checked.scrub_ns,
				  .has_root = copy->has_root,
				  .is_version = copy->is_version,
				  .is_usable = copy->is_usable && copy->is_surveyed,
				  .was_whole = copy->was_whole,
				  .is_surveyed = copy->is_surveyed,
				  .has_root_pin = copy->has_root_pin,
				  .is_framed = copy->is_framed };
	uint8_t row[sizeof(head) + CID_BYTES_MAX];
	struct partial_copy old;
	int r;

	assert(copy->frame.len <= FRAME_BYTES && copy->next_frame.len <= FRAME_BYTES);
	memcpy(head.frame, copy->frame.bytes, copy->frame.len);
	memcpy(head.next_frame, copy->next_frame.bytes, copy->next_frame.len);
	memcpy(row, &head, sizeof(head));
	memcpy(row + sizeof(head), copy->cid.bytes, copy->cid.len);
	holes_get_copy(txn, &copy->cid, &old);
	r = drop_frames(txn, &old, copy);
	return r < 0 ? r : set_row(txn, ROW_COPY, &copy->cid, row, sizeof(head) + copy->cid.len);
}

int holes_put(struct store_txn *txn, const struct partial_copy *copy, const struct buf *list,
	      const struct buf *marks)
{
	int r = replace_list(txn, &copy->cid, list);

	if (r == 0)
		r = set_row(txn, ROW_MARKS, &copy->cid, marks->data, marks->len);
	return r < 0 ? r : holes_update(txn, copy);
}

int holes_del(struct store_txn *txn, const struct cid *cid)
{
	static const struct buf no_holes;
	struct partial_copy old;
	int r = holes_get_copy(txn, cid, &old);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	r = drop_frames(txn, &old, NULL);
	if (r == 0)
		r = replace_list(txn, cid, &no_holes);
	if (r == 0)
		r = set_row(txn, ROW_MARKS, cid, NULL, 0);
	return r < 0 ? r : set_row(txn, ROW_COPY, cid, NULL, 0);
}

static bool are_all_accepted(const struct store_txn *txn, const struct partial_copy *copy)
{
	struct hole_facts facts;
	struct hole_list holes;
	uint64_t n_accepted = 0;
	struct cid block;

	holes_list(txn, &copy->cid, &holes);
	for (; holes_next_block(&holes, &block); n_accepted++)
		if (holes_find(txn, &block, &facts) < 0 || !facts.is_accepted)
			return false;
	return n_accepted >= copy->n_holes || n_accepted >= HOLES_MAX;
}

/* Storing the status also opens the record. */
static int note_usable_pin(struct store_txn *txn, const struct cid *cid)
{
	char error[STATUS_ERROR_MAX];
	struct status_row status;
	struct pin_row row;
	int r = pinset_find(txn, cid, &row);

	if (r == 0)
		r = status_get(txn, row.serial, &status);
	if (r < 0 || (status.status != STATUS_PIN_ERROR && status.status != STATUS_PIN_QUEUED))
		return r == -ENOENT ? 0 : r;
	status.error_len = status.error_len < sizeof(error) ? status.error_len : sizeof(error);
	status.error = memcpy(error, status.error, status.error_len);
	status.was_pinned = true;
	return status_put(txn, row.serial, &status);
}

int holes_review(struct store_txn *txn, const struct cid *cid)
{
	struct partial_copy copy;
	int r = holes_get_copy(txn, cid, &copy);
	const bool was_usable = copy.is_usable;

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	copy.is_usable = copy.has_root && copy.is_surveyed && are_all_accepted(txn, &copy);
	r = holes_update(txn, &copy);
	if (r == 0 && copy.is_usable)
		r = note_usable_pin(txn, cid);
	return r < 0 ? r : copy.is_usable && !was_usable;
}

/* ---- summaries ---- */

struct hole_summary holes_sum_up(const struct store_txn *txn, const struct cid *cid)
{
	struct hole_summary summary = { .has_accepted = false };
	struct partial_copy copy;
	struct hole_facts facts;
	struct hole_list holes;
	struct cid block;

	/* An unlisted hole has no facts, so this peer may never have had it. */
	holes_get_copy(txn, cid, &copy);
	summary.has_unfetched = copy.n_holes > HOLES_MAX && !copy.was_whole;
	holes_list(txn, cid, &holes);
	while (!(summary.has_accepted && summary.has_unfetched) &&
	       holes_next_block(&holes, &block)) {
		holes_find(txn, &block, &facts);
		summary.has_accepted |= facts.is_accepted;
		summary.has_unfetched |= !facts.was_present;
	}
	return summary;
}
