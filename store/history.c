#include "store/history.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "store/notes.h"
#include "store/pinset.h"
#include "util/array.h"
#include "util/order.h"

void history_deinit(struct history *history)
{
	free(history->entries);
	buf_deinit(&history->cids);
	*history = (struct history){ 0 };
}

int history_add(struct history *history, const struct history_entry *entry, const struct cid *cid)
{
	const size_t at = history->cids.len;

	if (array_room(history->entries, history->n) < 0 ||
	    buf_append(&history->cids, cid->bytes, cid->len) < 0)
		return -ENOMEM;
	history->entries[history->n] = *entry;
	history->entries[history->n].cid_at = at;
	history->entries[history->n++].cid_len = cid->len;
	return 0;
}

void history_cid(const struct history *history, const struct history_entry *entry, struct cid *ret)
{
	ret->len = entry->cid_len;
	memcpy(ret->bytes, history->cids.data + entry->cid_at, entry->cid_len);
}

/* Each change of a pin queues it again, so a copy is held for a moment when it becomes an earlier
 * version. */
enum history_copy history_copy_of(const struct pin *pin, const struct status_row *status)
{
	if (pin->type != PIN_TYPE_DATA || pin->max_depth != PIN_DEPTH_RECURSIVE)
		return HISTORY_NO_COPY;
	if (status->status == STATUS_PINNED)
		return HISTORY_COMPLETE;
	if (status->held &&
	    (status->status == STATUS_PIN_QUEUED || status->status == STATUS_REMOTE))
		return HISTORY_HELD;
	return HISTORY_NO_COPY;
}

int history_add_pin(struct history *history, const struct pin *pin, const struct status_row *status)
{
	struct history_entry entry = { .copy = history_copy_of(pin, status),
				       .timestamp = pin->timestamp,
				       .remote = status->status == STATUS_REMOTE };
	struct version_info version;

	if (pin->type == PIN_TYPE_CLUSTERDAG || pin->type == PIN_TYPE_SHARD)
		return 0; /* the parts of sharded content are not names */
	version_info_read(pin, &version);
	entry.state = version_is_earlier(&version) ? HISTORY_EARLIER : HISTORY_PRESENT;
	entry.stored = version.stored;
	entry.suffixed = version.suffixed;
	entry.made = version_is_made(&version);
	entry.removed = version.end == VERSION_REMOVED;
	return history_add(history, &entry, &pin->cid);
}

/* ---- reading the store ---- */

static int read_pins(const struct store_txn *txn, const char *folder, struct history *ret)
{
	uint64_t name, serial = 0;
	struct status_row status;
	struct pin_row row;
	struct pin pin;
	int r = names_find(txn, folder, strlen(folder), &name);

	pin_init(&pin);
	while (r == 0 && ret->n < HISTORY_PINS_MAX &&
	       (r = names_next_pin(txn, name, serial, &serial)) == 0) {
		if (pinset_row(txn, serial, &row) < 0 || status_get(txn, serial, &status) < 0)
			continue;
		pin_reset(&pin);
		r = pinset_decode(&row, &pin, NULL);
		if (r == 0)
			r = history_add_pin(ret, &pin, &status);
	}
	pin_deinit(&pin);
	return r == -ENOENT ? 0 : r;
}

static int read_kept(const struct store_txn *txn, const char *folder, struct history *ret)
{
	struct note_place place = { 0 };
	struct note note;
	int r = 0;

	while (r == 0 && (r = notes_next(txn, NOTE_KEPT, folder, &place, &note)) == 0) {
		const struct history_entry entry = { .state = HISTORY_KEPT,
						     .copy = note.verified ? HISTORY_COMPLETE
									   : HISTORY_HELD,
						     .stored = note.stored,
						     .removed = note.removed };

		r = history_add(ret, &entry, &note.cid);
	}
	return r == -ENOENT ? 0 : r;
}

int history_read(const struct store_txn *txn, const char *folder, struct history *ret)
{
	int r;

	history_deinit(ret);
	r = read_pins(txn, folder, ret);
	return r < 0 ? r : read_kept(txn, folder, ret);
}

int history_read_name(const struct store_txn *txn, const char *name, size_t n, struct history *ret)
{
	char folder[NAME_FOLDER_MAX + 1];

	name_folder(name, n, folder);
	return history_read(txn, folder, ret);
}

/* ---- rules ---- */

static int compare_cids(const struct history *history, const struct history_entry *a,
			const struct history_entry *b)
{
	return bytes_compare(history->cids.data + a->cid_at, a->cid_len,
			     history->cids.data + b->cid_at, b->cid_len);
}

static bool is_stored_later(const struct history *history, const struct history_entry *a,
			    const struct history_entry *b)
{
	return a->stored != b->stored ? a->stored > b->stored : compare_cids(history, a, b) < 0;
}

const struct history_entry *history_newest(const struct history *history,
					   const struct history_entry *except)
{
	const struct history_entry *newest = NULL;

	for (size_t i = 0; i < history->n; i++) {
		const struct history_entry *entry = &history->entries[i];

		if (entry->state != HISTORY_PRESENT || entry == except)
			continue;
		if (!newest || entry->timestamp > newest->timestamp ||
		    (entry->timestamp == newest->timestamp &&
		     compare_cids(history, entry, newest) < 0))
			newest = entry;
	}
	return newest;
}

/* A present pin of another program only has the same name, and is no version of the folder. */
static bool is_version(const struct history_entry *entry)
{
	return entry->state != HISTORY_PRESENT || entry->made;
}

const struct history_entry *history_fallback(const struct history *history)
{
	const struct history_entry *present = history_newest(history, NULL), *last = NULL;

	if (!present || present->suffixed || present->copy != HISTORY_NO_COPY)
		return NULL;
	/* A removal ends the search: what was there before it must not return. */
	for (size_t i = 0; i < history->n; i++) {
		const struct history_entry *entry = &history->entries[i];

		if (is_version(entry) && !entry->suffixed &&
		    (entry->copy != HISTORY_NO_COPY || entry->removed) &&
		    (!last || is_stored_later(history, entry, last)))
			last = entry;
	}
	return last && !last->removed ? last : NULL;
}

/* Whether @kept, whose name is gone, may be the last copy of what mv has taken to another name. */
static bool is_moving(const struct history *history, const struct history_entry *kept)
{
	if (kept->removed || history->awaited_move == 0 || kept->stored > history->awaited_move)
		return false;
	for (size_t i = 0; i < history->n; i++) {
		const struct history_entry *entry = &history->entries[i];

		if ((entry->removed || entry->copy == HISTORY_COMPLETE) &&
		    is_stored_later(history, entry, kept))
			return false;
	}
	return true;
}

enum history_fate history_fate(const struct history *history, const struct history_entry *kept)
{
	const struct history_entry *present = history_newest(history, NULL);

	assert(kept->state == HISTORY_KEPT);
	if (!present || present->suffixed)
		return is_moving(history, kept) ? HISTORY_KEEP : HISTORY_UNPIN;
	if (present->copy == HISTORY_COMPLETE)
		return HISTORY_UNPIN;
	for (size_t i = 0; i < history->n; i++) {
		const struct history_entry *entry = &history->entries[i];

		if (entry == kept || entry->copy != HISTORY_COMPLETE)
			continue;
		/* The same CID can be in the pinset again. */
		if ((is_version(entry) && is_stored_later(history, entry, kept)) ||
		    compare_cids(history, entry, kept) == 0)
			return HISTORY_UNPIN;
	}
	return present->remote ? HISTORY_HAND_OVER : HISTORY_KEEP;
}
