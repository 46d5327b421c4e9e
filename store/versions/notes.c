/* The notes are rows of the table meta, which every store has, and which a full disk therefore
 * never lacks. The layout is in docs/dev/formats.md, "Store". */
#include "store/versions/notes.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "store/holes.h"
#include "store/internal.h"
#include "store/versions/history.h"
#include "types/hash.h"
#include "types/versions/version_info.h"

/* A key has "note/", the kind, and hashes of the name and of the CID. */
#define KEY_PREFIX "note/"
#define KIND_END sizeof(KEY_PREFIX)
#define HASH_BYTES 16
#define NAME_END (KIND_END + HASH_BYTES)

_Static_assert(NAME_END + HASH_BYTES == NOTE_KEY_BYTES, "the parts fill the key");

/* Precedes the name, the CID and the version vector. */
struct note_head {
	int64_t stored;
	uint16_t folder_len, cid_len;
	uint8_t verified, removed;
	uint16_t vector_len;
};

_Static_assert(VERSION_VECTOR_BYTES_MAX <= UINT16_MAX, "the length of a version vector fits");

static size_t value_len(const struct note_head *head)
{
	return sizeof(*head) + head->folder_len + head->cid_len + head->vector_len;
}

/* Writes the start that the keys of all notes with this kind and name have. Returns its length. */
static size_t key_start(enum note_kind kind, const char *folder, uint8_t key[NOTE_KEY_BYTES])
{
	memset(key, 0, NOTE_KEY_BYTES);
	memcpy(key, KEY_PREFIX, KIND_END);
	key[KIND_END - 1] = kind == NOTE_LAST_VERSION ? 'k' : 'u';
	if (!folder)
		return KIND_END;
	hash_blake2b(key + KIND_END, HASH_BYTES, folder, strlen(folder));
	return NAME_END;
}

static MDB_val key_of(const struct note *note, uint8_t key[NOTE_KEY_BYTES])
{
	key_start(note->kind, note->folder, key);
	hash_blake2b(key + NAME_END, HASH_BYTES, note->cid.bytes, note->cid.len);
	return val_of(key, NOTE_KEY_BYTES);
}

/* The index has a row for each last version. Its key has the kind 'c', and the two hashes in
 * the other order. This function converts such a key and that of its note, in either direction. */
static MDB_val swap_key(const uint8_t key[NOTE_KEY_BYTES], uint8_t ret[NOTE_KEY_BYTES])
{
	memcpy(ret, key, KIND_END);
	ret[KIND_END - 1] = key[KIND_END - 1] == 'k' ? 'c' : 'k';
	memcpy(ret + KIND_END, key + NAME_END, HASH_BYTES);
	memcpy(ret + NAME_END, key + KIND_END, HASH_BYTES);
	return val_of(ret, NOTE_KEY_BYTES);
}

static int index_put(struct store_txn *txn, const uint8_t note_key[NOTE_KEY_BYTES])
{
	uint8_t bytes[NOTE_KEY_BYTES];
	MDB_val key = swap_key(note_key, bytes), val = val_of("", 0);
	const int r = mdb_put(txn->txn, txn->store->meta, &key, &val, MDB_NOOVERWRITE);

	return r == MDB_KEYEXIST ? 0 : lmdb_errno(r);
}

/* The time @borrowed is stored in the index, because stored notes have no room for it. */
static int put_borrowed(struct store_txn *txn, const struct note *note, int64_t borrowed)
{
	uint8_t bytes[NOTE_KEY_BYTES], swapped[NOTE_KEY_BYTES];
	MDB_val key = swap_key(key_of(note, bytes).mv_data, swapped);

	return meta_put_row(txn, key, val_of(&borrowed, sizeof(borrowed)));
}

int64_t notes_borrowed(const struct store_txn *txn, const struct note *note)
{
	uint8_t bytes[NOTE_KEY_BYTES], swapped[NOTE_KEY_BYTES];
	MDB_val key = swap_key(key_of(note, bytes).mv_data, swapped), val;
	int64_t borrowed = 0;

	if (meta_get_row(txn, key, &val) == 0 && val.mv_size >= sizeof(borrowed))
		memcpy(&borrowed, val.mv_data, sizeof(borrowed));
	return borrowed;
}

static int parse(enum note_kind kind, const MDB_val *val, struct note *ret)
{
	const uint8_t *data = val->mv_data;
	struct note_head head;

	if (val->mv_size < sizeof(head))
		return -EBADMSG;
	memcpy(&head, data, sizeof(head));
	if (head.folder_len > NAME_FOLDER_MAX || val->mv_size != value_len(&head))
		return -EBADMSG;
	ret->kind = kind;
	ret->stored = head.stored;
	ret->verified = head.verified;
	ret->removed = head.removed;
	memcpy(ret->folder, data + sizeof(head), head.folder_len);
	ret->folder[head.folder_len] = '\0';
	return cid_from_bytes(data + sizeof(head) + head.folder_len, head.cid_len, &ret->cid, NULL);
}

/* Advances @key to the next one of a note or of the index that has the same first @prefix_len
 * bytes. Returns 0, or -ENOENT at the end. */
static int next_key(const struct store_txn *txn, size_t prefix_len, uint8_t key[NOTE_KEY_BYTES])
{
	uint8_t after[NOTE_KEY_BYTES + 1] = { 0 };
	MDB_val found = val_of(after, sizeof(after)), val;
	MDB_cursor *cursor;
	int r = lmdb_errno(mdb_cursor_open(txn->txn, txn->store->meta, &cursor));

	if (r < 0)
		return r;
	memcpy(after, key, NOTE_KEY_BYTES);
	r = lmdb_errno(mdb_cursor_get(cursor, &found, &val, MDB_SET_RANGE));
	mdb_cursor_close(cursor);
	if (r < 0)
		return r;
	if (found.mv_size != NOTE_KEY_BYTES || memcmp(found.mv_data, key, prefix_len) != 0)
		return -ENOENT;
	memcpy(key, found.mv_data, NOTE_KEY_BYTES);
	return 0;
}

static int get(const struct store_txn *txn, enum note_kind kind,
	       const uint8_t bytes[NOTE_KEY_BYTES], struct note *ret)
{
	MDB_val key = val_of(bytes, NOTE_KEY_BYTES), val;
	const int r = lmdb_errno(mdb_get(txn->txn, txn->store->meta, &key, &val));

	return r < 0 ? r : parse(kind, &val, ret);
}

int notes_next(const struct store_txn *txn, enum note_kind kind, const char *folder,
	       struct note_place *place, struct note *ret)
{
	struct note_place next;
	const size_t prefix_len = key_start(kind, folder, next.key);
	int r;

	if (place->key[0])
		next = *place;
	r = next_key(txn, prefix_len, next.key);
	if (r < 0)
		return r;
	*place = next;
	return get(txn, kind, next.key, ret);
}

/* Returns -ENODATA if the note has no vector. */
static int read_vector(const struct store_txn *txn, const char *folder, const struct cid *cid,
		       struct version_vector *ret)
{
	struct note note = { .kind = NOTE_LAST_VERSION };
	uint8_t bytes[NOTE_KEY_BYTES];
	struct note_head head;
	MDB_val key, val;
	int r;

	snprintf(note.folder, sizeof(note.folder), "%s", folder);
	cid_copy(&note.cid, cid);
	key = key_of(&note, bytes);
	r = lmdb_errno(mdb_get(txn->txn, txn->store->meta, &key, &val));
	if (r == 0)
		r = parse(NOTE_LAST_VERSION, &val, &note);
	if (r < 0)
		return r;
	memcpy(&head, val.mv_data, sizeof(head));
	if (head.vector_len == 0)
		return -ENODATA;
	return version_vector_decode((const uint8_t *)val.mv_data + val.mv_size - head.vector_len,
				     head.vector_len, ret);
}

int notes_derive_vector(const char *folder, const struct cid *cid, struct version_vector *ret)
{
	char shown[NAME_FOLDER_MAX + 1], name[VERSION_VECTOR_NAME_MAX + 1];

	name_shown(folder, strlen(folder), shown);
	return version_vector_of_origin(cid, name, name_of_shown(shown, name), ret);
}

int notes_read_vector(const struct store_txn *txn, const char *folder, const struct cid *cid,
		      struct version_vector *ret)
{
	struct note note;
	int r = read_vector(txn, folder, cid, ret);

	if (r != -ENOENT)
		return r == -ENODATA ? -ENOENT : r;
	r = notes_find_last_version(txn, cid, &note);
	if (r < 0)
		return r;
	r = read_vector(txn, note.folder, cid, ret);
	return r == -ENODATA ? notes_derive_vector(note.folder, cid, ret) : r;
}

/* Appends the value of a note. */
static int format(const struct note *note, const struct buf *vector, struct buf *out)
{
	const struct note_head head = { .stored = note->stored,
					.folder_len = (uint16_t)strlen(note->folder),
					.cid_len = note->cid.len,
					.verified = note->verified,
					.removed = note->removed,
					.vector_len = (uint16_t)vector->len };
	const int r = buf_reserve(out, value_len(&head));

	if (r < 0)
		return r;
	buf_append(out, &head, sizeof(head));
	buf_append(out, note->folder, head.folder_len);
	buf_append(out, note->cid.bytes, head.cid_len);
	return buf_append(out, vector->data, vector->len);
}

static int put_value(struct store_txn *txn, const struct note *note, MDB_val val)
{
	uint8_t bytes[NOTE_KEY_BYTES];
	MDB_val key = key_of(note, bytes);
	const int r = lmdb_errno(mdb_put(txn->txn, txn->store->meta, &key, &val, 0));

	return r == 0 && note->kind == NOTE_LAST_VERSION ? index_put(txn, bytes) : r;
}

int notes_put(struct store_txn *txn, const struct note *note)
{
	struct buf value = BUF_INIT(0);
	int r = format(note, &(struct buf){ 0 }, &value);

	if (r == 0)
		r = put_value(txn, note, val_of(value.data, value.len));
	buf_deinit(&value);
	return r;
}

int notes_put_last_versions(struct store_txn *txn, const uint8_t *data, size_t n)
{
	struct note_head head;
	struct note note;
	int64_t borrowed;
	int r = 0;

	for (size_t at = 0; r == 0 && at < n; at += value_len(&head) + sizeof(borrowed)) {
		MDB_val val;

		memcpy(&head, data + at, sizeof(head));
		val = val_of(data + at, value_len(&head));
		memcpy(&borrowed, data + at + val.mv_size, sizeof(borrowed));
		r = parse(NOTE_LAST_VERSION, &val, &note);
		if (r == 0)
			r = put_value(txn, &note, val);
		if (r == 0)
			r = put_borrowed(txn, &note, borrowed);
	}
	return r;
}

int notes_del(struct store_txn *txn, const struct note *note)
{
	uint8_t bytes[NOTE_KEY_BYTES], swapped[NOTE_KEY_BYTES];
	MDB_val key = key_of(note, bytes);
	int r = lmdb_errno(mdb_del(txn->txn, txn->store->meta, &key, NULL));

	if (r < 0 || note->kind != NOTE_LAST_VERSION)
		return r;
	key = swap_key(bytes, swapped);
	r = lmdb_errno(mdb_del(txn->txn, txn->store->meta, &key, NULL));
	return r == -ENOENT ? 0 : r;
}

int notes_unpin(struct store_txn *txn, const struct note *note, int64_t due_ns)
{
	int r = notes_del(txn, note);

	return r < 0 ? r : unpin_add(txn, note->cid.bytes, note->cid.len, due_ns);
}

void notes_index(struct store *store)
{
	uint8_t key[NOTE_KEY_BYTES];
	struct store_txn *txn;
	int r = store_write(store, &txn);

	if (r < 0)
		return;
	key_start(NOTE_LAST_VERSION, NULL, key);
	while (r == 0 && (r = next_key(txn, KIND_END, key)) == 0)
		r = index_put(txn, key);
	store->has_note_index = store_write_end(txn, r == -ENOENT ? 0 : r) == 0;
}

/* Each candidate is checked, since a store that an earlier release has written to can have entries
 * of deleted notes in the index. Without the index, all notes are candidates. */
int notes_find_last_version(const struct store_txn *txn, const struct cid *cid, struct note *ret)
{
	const bool has_index = txn->store->has_note_index;
	uint8_t wanted[NOTE_KEY_BYTES], place[NOTE_KEY_BYTES];
	int r;

	key_start(NOTE_LAST_VERSION, NULL, wanted);
	memcpy(place, wanted, sizeof(place));
	hash_blake2b(wanted + NAME_END, HASH_BYTES, cid->bytes, cid->len);
	if (has_index)
		swap_key(wanted, place);
	while ((r = next_key(txn, has_index ? NAME_END : KIND_END, place)) == 0) {
		memcpy(wanted + KIND_END, place + (has_index ? NAME_END : KIND_END), HASH_BYTES);
		r = get(txn, NOTE_LAST_VERSION, wanted, ret);
		if (r != -ENOENT)
			break;
	}
	return r;
}

int notes_release(struct store_txn *txn, const struct cid *cid)
{
	bool has_released = false;
	struct note note;
	int r;

	while ((r = notes_find_last_version(txn, cid, &note)) == 0 &&
	       (r = notes_unpin(txn, &note, UNPIN_RELEASED_NS)) == 0)
		has_released = true;
	return r == -ENOENT && has_released ? 0 : r;
}

static int format_last_version(const struct pin *pin, const struct version_info *version,
			       enum history_copy copy, struct buf *out)
{
	struct note note = { .kind = NOTE_LAST_VERSION,
			     .stored = version->stored,
			     .verified = copy == HISTORY_COMPLETE,
			     .removed = version->end == VERSION_REMOVED };
	struct version_vector vector = { .n_seen = 0 };
	struct buf encoded = BUF_INIT(0);
	int r = version_vector_read(pin, &vector);

	name_folder(pin->name.p, pin->name.n, note.folder);
	cid_copy(&note.cid, &pin->cid);
	if (r == 1)
		r = version_vector_encode(&vector, &encoded);
	if (r == 0)
		r = format(&note, &encoded, out);
	if (r == 0)
		r = buf_append(out, &version->borrowed, sizeof(version->borrowed));
	if (r < 0)
		buf_deinit(out);
	buf_deinit(&encoded);
	version_vector_deinit(&vector);
	return r < 0 ? r : 1;
}

int notes_put_last_version(struct store_txn *txn, const struct pin *pin)
{
	struct buf encoded = BUF_INIT(0);
	struct version_info version;
	int r;

	version_info_read(pin, &version);
	r = format_last_version(pin, &version, HISTORY_PROBABLE, &encoded);
	if (r == 1)
		r = notes_put_last_versions(txn, encoded.data, encoded.len);
	buf_deinit(&encoded);
	return r;
}

/* Even a copy that is not usable can be the only one with some files. */
static bool has_part(const struct store_txn *txn, const struct pin *pin,
		     const struct status_row *status)
{
	return status->status != STATUS_REMOTE && pin->max_depth == PIN_DEPTH_RECURSIVE &&
	       holes_has_root(txn, &pin->cid);
}

int notes_keeps(const struct store_txn *txn, const struct pin_row *row, struct buf *ret)
{
	enum history_copy copy;
	struct version_info version;
	struct status_row status;
	struct pin pin;
	int r;

	if (row->flags & PIN_ROW_UNREADABLE || !version_info_may_be_in(row->value, row->value_len))
		return 0;
	pin_init(&pin);
	r = status_get(txn, row->serial, &status);
	if (r == 0)
		r = pinset_decode(row, &pin, NULL);
	if (r == 0) {
		version_info_read(&pin, &version);
		copy = history_copy_of(&pin, &status);
		if (pin.name.n > 0 && (copy != HISTORY_NO_COPY || has_part(txn, &pin, &status)) &&
		    (version_is_made(&version) || version_is_earlier(&version)))
			r = format_last_version(&pin, &version, copy, ret);
	}
	pin_deinit(&pin);
	return r == -ENOENT ? 0 : r;
}

int notes_clear(struct store_txn *txn)
{
	struct note note;
	int r = 0;

	for (enum note_kind kind = NOTE_LAST_VERSION; r == 0 && kind <= NOTE_UNSHARED; kind++) {
		struct note_place place = { 0 };

		while (r == 0 && (r = notes_next(txn, kind, NULL, &place, &note)) == 0)
			r = notes_del(txn, &note);
		r = r == -ENOENT ? 0 : r;
	}
	return r;
}
