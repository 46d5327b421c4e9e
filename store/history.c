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

/* The store queues a pin again whenever the pin changes. So a complete version has the state
 * HISTORY_PROBABLE for a moment after it has become an earlier version. */
enum history_copy history_copy_of(const struct pin *pin, const struct status_row *status)
{
	if (pin->type != PIN_TYPE_DATA || pin->max_depth != PIN_DEPTH_RECURSIVE)
		return HISTORY_NO_COPY;
	if (status->status == STATUS_PINNED)
		return HISTORY_COMPLETE;
	if (status->was_pinned &&
	    (status->status == STATUS_PIN_QUEUED || status->status == STATUS_REMOTE ||
	     status->status == STATUS_PIN_ERROR))
		return HISTORY_PROBABLE;
	return HISTORY_NO_COPY;
}

int history_add_pin(struct history *history, const struct pin *pin, const struct status_row *status)
{
	struct history_entry entry = { .copy = history_copy_of(pin, status),
				       .timestamp = pin->timestamp,
				       .remote = status->status == STATUS_REMOTE };
	struct version_info version;

	if (pin->type == PIN_TYPE_CLUSTERDAG || pin->type == PIN_TYPE_SHARD)
		return 0; /* A part of sharded content is no version of the name. */
	version_info_read(pin, &version);
	entry.state = version_is_earlier(&version) ? HISTORY_EARLIER : HISTORY_PRESENT;
	entry.stored = version.stored;
	entry.untimed = version.untimed;
	entry.suffixed = version.suffixed;
	entry.made = version_is_made(&version);
	entry.removed = version.end == VERSION_REMOVED;
	return history_add(history, &entry, &pin->cid);
}

/* ---- reading the store ---- */

/* Appends an entry for the pin @serial. @pin is scratch space. For a viewer, a pin that cannot be
 * decoded is skipped, and a pin without a status counts as having no copy. */
static int read_pin(const struct store_txn *txn, uint64_t serial, bool is_viewed, struct pin *pin,
		    struct history *ret)
{
	const size_t at = ret->n;
	struct status_row status = { 0 };
	struct pin_row row;
	int r = pinset_row(txn, serial, &row);

	if (r == -EUCLEAN && !is_viewed) /* The damaged pin may be the present version. */
		return r;
	if (r < 0 || (status_get(txn, serial, &status) < 0 && !is_viewed))
		return 0;
	pin_reset(pin);
	r = pinset_decode(&row, pin, NULL);
	if (r < 0)
		return is_viewed ? 0 : r;
	r = history_add_pin(ret, pin, &status);
	if (ret->n > at)
		ret->entries[at].serial = serial;
	return r;
}

static int read_pins(const struct store_txn *txn, const char *folder, bool is_viewed,
		     struct history *ret)
{
	uint64_t name, serial = 0;
	size_t n_present = 0;
	struct pin pin;
	int r = names_find(txn, folder, strlen(folder), &name);

	pin_init(&pin);
	while (r == 0 && (is_viewed ? n_present < HISTORY_VIEWED_MAX : ret->n < HISTORY_PINS_MAX) &&
	       (r = names_next_pin(txn, name, serial, &serial)) == 0) {
		const size_t at = ret->n;

		r = read_pin(txn, serial, is_viewed, &pin, ret);
		n_present += ret->n > at && ret->entries[at].state == HISTORY_PRESENT;
	}
	pin_deinit(&pin);
	return r == -ENOENT ? 0 : r;
}

static int read_last_versions(const struct store_txn *txn, const char *folder, struct history *ret)
{
	struct note_place place = { 0 };
	struct note note;
	int r = 0;

	while (r == 0 && (r = notes_next(txn, NOTE_LAST_VERSION, folder, &place, &note)) == 0) {
		const struct history_entry entry = { .state = HISTORY_LAST_VERSION,
						     .copy = note.verified ? HISTORY_COMPLETE
									   : HISTORY_PROBABLE,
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
	r = read_pins(txn, folder, false, ret);
	return r < 0 ? r : read_last_versions(txn, folder, ret);
}

int history_read_name(const struct store_txn *txn, const char *name, size_t n, struct history *ret)
{
	char folder[NAME_FOLDER_MAX + 1];

	name_folder(name, n, folder);
	return history_read(txn, folder, ret);
}

/* ---- the order of entries ---- */

static int compare_cids(const struct history *history, const struct history_entry *a,
			const struct history_entry *b)
{
	return bytes_compare(history->cids.data + a->cid_at, a->cid_len,
			     history->cids.data + b->cid_at, b->cid_len);
}

/* Orders versions by the time at which they were first stored. The lowest CID wins a tie. */
static bool is_stored_later(const struct history *history, const struct history_entry *a,
			    const struct history_entry *b)
{
	return a->stored != b->stored ? a->stored > b->stored : compare_cids(history, a, b) < 0;
}

/* Orders present pins by their timestamps, newest first. The lowest CID wins a tie. */
static int compare_present(const struct history *history, const struct history_entry *a,
			   const struct history_entry *b)
{
	if (a->timestamp != b->timestamp)
		return a->timestamp > b->timestamp ? -1 : 1;
	return compare_cids(history, a, b);
}

/* ---- the last complete version ---- */

/* Returns the present pin that comes first in the order of compare_present, or NULL. */
static const struct history_entry *find_newest(const struct history *history)
{
	const struct history_entry *newest = NULL;

	for (size_t i = 0; i < history->n; i++) {
		const struct history_entry *entry = &history->entries[i];

		if (entry->state == HISTORY_PRESENT &&
		    (!newest || compare_present(history, entry, newest) < 0))
			newest = entry;
	}
	return newest;
}

/* Returns whether @entry is a version of the folder. A present pin that another program has made is
 * not: it merely has the same name. */
static bool is_version(const struct history_entry *entry)
{
	return entry->state != HISTORY_PRESENT || entry->made;
}

const struct history_entry *history_last_complete(const struct history *history)
{
	const struct history_entry *last = NULL;

	/* Find the latest version that Kubo has, or that a user has removed. If the removal is the
	 * later one, there is no fallback, because removed content must not reappear. */
	for (size_t i = 0; i < history->n; i++) {
		const struct history_entry *entry = &history->entries[i];

		if (is_version(entry) && !entry->suffixed &&
		    (entry->copy != HISTORY_NO_COPY || entry->removed) &&
		    (!last || is_stored_later(history, entry, last)))
			last = entry;
	}
	return last && !last->removed ? last : NULL;
}

/* Reads the version vector of @entry. It is empty if the version has no stamps, or cannot be
 * decoded. Returns 0 or -ENOMEM. */
static int read_vector(const struct store_txn *txn, const char *folder,
		       const struct history *history, const struct history_entry *entry,
		       struct version_vector *ret)
{
	struct pin_row row;
	struct cid cid;
	struct pin pin;
	int r;

	version_vector_deinit(ret);
	if (entry->state == HISTORY_LAST_VERSION) {
		history_cid(history, entry, &cid);
		r = notes_read_vector(txn, folder, &cid, ret);
		return r == -ENOMEM ? r : 0;
	}
	pin_init(&pin);
	r = pinset_row(txn, entry->serial, &row);
	if (r == 0)
		r = pinset_decode(&row, &pin, NULL);
	if (r == 0)
		r = version_vector_read(&pin, ret);
	pin_deinit(&pin);
	return r == -ENOMEM ? r : 0;
}

/* Which edits of the viewer a version has. */
struct own_edits {
	uint64_t last; /* the number of the last one, or 0 */
	bool is_own;   /* That edit has made the version. */
};

/* Reads the edits of the viewer in @entry. It has none unless @shown includes it. */
static int read_own_edits(const struct store_txn *txn, const char *folder,
			  const struct history_viewer *viewer, const struct history *history,
			  const struct history_entry *entry, const struct version_vector *shown,
			  struct own_edits *ret)
{
	struct version_vector vector = { 0 };
	int r = read_vector(txn, folder, history, entry, &vector);

	*ret = (struct own_edits){ .last = 0 };
	if (r == 0 && version_vector_covers(shown, &vector))
		r = viewer->last_edit(viewer->arg, &vector, &ret->last);
	ret->is_own = ret->last > 0 && version_vector_stamp(&vector).number == ret->last;
	version_vector_deinit(&vector);
	return r;
}

/* Finds the substitute for @shown among the versions that have the viewer's edit @wanted. Returns
 * -ENOENT if none qualifies. */
static int find_with_edit(const struct store_txn *txn, const char *folder,
			  const struct history_viewer *viewer, const struct history *history,
			  const struct version_vector *shown, uint64_t wanted,
			  const struct history_entry **ret)
{
	const struct history_entry *complete = NULL, *own = NULL;

	for (size_t i = 0; i < history->n; i++) {
		const struct history_entry *entry = &history->entries[i];
		struct own_edits edits;
		const int r = read_own_edits(txn, folder, viewer, history, entry, shown, &edits);

		if (r < 0)
			return r;
		if (edits.last < wanted)
			continue;
		if (edits.is_own)
			own = entry;
		if (entry->copy != HISTORY_NO_COPY &&
		    (!complete || is_stored_later(history, entry, complete)))
			complete = entry;
	}
	*ret = complete ? complete : own;
	return *ret ? 0 : -ENOENT;
}

int history_find_fallback(const struct store_txn *txn, const char *folder,
			  const struct history_viewer *viewer, const struct resolved *resolved,
			  const struct history_entry **ret)
{
	const struct history *history = &resolved->history;
	const struct history_entry *best = history_last_complete(history);
	struct version_vector shown = { 0 };
	struct own_edits edits = { .last = 0 };
	uint64_t wanted = 0;
	int r;

	if (!best || resolved->lacks_last_versions || !resolved->shown ||
	    resolved->shown->copy != HISTORY_NO_COPY)
		return -ENOENT;
	r = read_vector(txn, folder, history, resolved->shown, &shown);
	if (r == 0)
		r = viewer->last_edit(viewer->arg, &shown, &wanted);
	if (r == 0)
		r = read_own_edits(txn, folder, viewer, history, best, &shown, &edits);
	if (r == 0 && edits.last < wanted) /* Usually the last complete version lacks no edit. */
		r = find_with_edit(txn, folder, viewer, history, &shown, wanted, &best);
	version_vector_deinit(&shown);
	if (r < 0)
		return r;
	if (best == resolved->shown)
		return -ENOENT;
	*ret = best;
	return 0;
}

static bool is_awaited(const struct history_entry *entry)
{
	return entry->state == HISTORY_PRESENT && entry->copy != HISTORY_COMPLETE;
}

/* @vectors belong to the entries of @history. Of two complete versions with the same edits, only
 * the one that supersedes the other is needed. */
static bool is_needed(const struct history *history, const struct version_vector *vectors,
		      size_t last)
{
	bool is_included = false;

	for (size_t i = 0; i < history->n; i++) {
		const struct history_entry *entry = &history->entries[i];

		if (i == last || !version_vector_covers(&vectors[i], &vectors[last]))
			continue;
		if (entry->copy == HISTORY_COMPLETE &&
		    (entry->state != HISTORY_LAST_VERSION ||
		     version_vector_supersedes(&vectors[i], &vectors[last])))
			return false;
		is_included |= is_awaited(entry);
	}
	return is_included;
}

int history_mark_needed(const struct store_txn *txn, const char *folder, struct history *history)
{
	struct version_vector *vectors;
	bool awaits = false;
	int r = 0;

	for (size_t i = 0; i < history->n; i++)
		awaits |= is_awaited(&history->entries[i]);
	if (!awaits)
		return 0;
	vectors = calloc(history->n, sizeof(*vectors));
	if (!vectors)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < history->n; i++)
		r = read_vector(txn, folder, history, &history->entries[i], &vectors[i]);
	for (size_t i = 0; r == 0 && i < history->n; i++)
		if (history->entries[i].state == HISTORY_LAST_VERSION)
			history->entries[i].is_needed = is_needed(history, vectors, i);
	for (size_t i = 0; i < history->n; i++)
		version_vector_deinit(&vectors[i]);
	free(vectors);
	return r;
}

/* Returns whether @last, a version of a folder that is gone, may be the last copy of files that
 * were moved to another folder. It cannot be if a later version is complete, or was removed. */
static bool is_moving(const struct history *history, const struct history_entry *last)
{
	if (last->removed || history->awaited_move == 0 || last->stored > history->awaited_move)
		return false;
	for (size_t i = 0; i < history->n; i++) {
		const struct history_entry *entry = &history->entries[i];

		if ((entry->removed || entry->copy == HISTORY_COMPLETE) &&
		    is_stored_later(history, entry, last))
			return false;
	}
	return true;
}

/* Returns whether a later version than @last is complete, or its own CID has returned to the pinset
 * and is complete. */
static bool has_complete_successor(const struct history *history, const struct history_entry *last)
{
	for (size_t i = 0; i < history->n; i++) {
		const struct history_entry *entry = &history->entries[i];

		if (entry != last && entry->copy == HISTORY_COMPLETE &&
		    ((is_version(entry) && is_stored_later(history, entry, last)) ||
		     compare_cids(history, entry, last) == 0))
			return true;
	}
	return false;
}

enum history_fate history_fate(const struct history *history, const struct history_entry *last)
{
	const struct history_entry *present = find_newest(history);

	assert(last->state == HISTORY_LAST_VERSION);
	if (!present || present->suffixed)
		return is_moving(history, last) ? HISTORY_KEEP : HISTORY_UNPIN;
	if (!last->is_needed &&
	    (present->copy == HISTORY_COMPLETE || has_complete_successor(history, last)))
		return HISTORY_UNPIN;
	return present->remote ? HISTORY_HAND_OVER : HISTORY_KEEP;
}

/* ---- which pin has the name ---- */

void resolved_deinit(struct resolved *resolved)
{
	history_deinit(&resolved->history);
	free(resolved->present); /* This allocation contains the heads too. */
	*resolved = (struct resolved){ 0 };
}

static int compare_present_pointers(const void *a, const void *b, void *history)
{
	return compare_present(history, *(const struct history_entry *const *)a,
			       *(const struct history_entry *const *)b);
}

/* Fills @resolved->present, and allocates room for as many heads. */
static int list_present(struct resolved *resolved)
{
	struct history *history = &resolved->history;
	size_t n = 0;

	for (size_t i = 0; i < history->n; i++)
		n += history->entries[i].state == HISTORY_PRESENT;
	if (n == 0)
		return 0;
	resolved->present = calloc(2 * n, sizeof(const struct history_entry *));
	if (!resolved->present)
		return -ENOMEM;
	resolved->heads = resolved->present + n;
	for (size_t i = 0; i < history->n; i++)
		if (history->entries[i].state == HISTORY_PRESENT)
			resolved->present[resolved->n_present++] = &history->entries[i];
	qsort_r(resolved->present, n, sizeof(const struct history_entry *),
		compare_present_pointers, history);
	return 0;
}

static bool is_superseded(const struct version_vector *vectors, size_t n,
			  const struct version_vector *version)
{
	for (size_t i = 0; i < n; i++)
		if (version_vector_supersedes(&vectors[i], version))
			return true;
	return false;
}

/* Fills @resolved->heads. @vectors belong to the first @n present pins. */
static int list_heads(struct resolved *resolved, const struct version_vector *vectors, size_t n,
		      const struct history_viewer *viewer)
{
	const struct history_entry **heads = resolved->heads;
	bool prefers_own = viewer != NULL;
	uint64_t latest_edit = 0;

	for (size_t i = 0; i < resolved->n_present; i++) {
		const struct history_entry *entry = resolved->present[i];
		uint64_t edit = 0;
		int r = 0;

		if (i < n && is_superseded(vectors, n, &vectors[i]))
			continue;
		if (i >= n || (resolved->n_heads == 0 && version_vector_is_empty(&vectors[i])))
			prefers_own = false;
		heads[resolved->n_heads++] = entry;
		if (prefers_own && !entry->suffixed)
			r = viewer->last_edit(viewer->arg, &vectors[i], &edit);
		if (r < 0)
			return r;
		if (edit > latest_edit) {
			for (size_t k = resolved->n_heads - 1; k > 0; k--)
				heads[k] = heads[k - 1];
			heads[0] = entry;
			latest_edit = edit;
		}
	}
	return 0;
}

static int find_heads(const struct store_txn *txn, const char *folder,
		      const struct history_viewer *viewer, struct resolved *resolved)
{
	const size_t n =
	    resolved->n_present < HISTORY_COMPARED_MAX ? resolved->n_present : HISTORY_COMPARED_MAX;
	struct version_vector *vectors;
	int r = 0;

	if (n < 2) /* A single pin is a head, whatever its version vector is. */
		return list_heads(resolved, NULL, 0, NULL);
	vectors = calloc(n, sizeof(*vectors));
	if (!vectors)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < n; i++)
		r = read_vector(txn, folder, &resolved->history, resolved->present[i], &vectors[i]);
	if (r == 0)
		r = list_heads(resolved, vectors, n, viewer);
	for (size_t i = 0; i < n; i++)
		version_vector_deinit(&vectors[i]);
	free(vectors);
	return r;
}

int history_resolve(const struct store_txn *txn, const char *folder,
		    const struct history_viewer *viewer, struct resolved *ret)
{
	int r;

	resolved_deinit(ret);
	r = read_pins(txn, folder, viewer != NULL, &ret->history);
	if (r < 0)
		goto fail;
	r = read_last_versions(txn, folder, &ret->history);
	if (r < 0 && !viewer)
		goto fail;
	ret->lacks_last_versions = r < 0;
	r = list_present(ret);
	if (r < 0)
		goto fail;
	r = find_heads(txn, folder, viewer, ret);
	if (r < 0)
		goto fail;
	if (ret->n_heads > 0 && !ret->heads[0]->suffixed)
		ret->shown = ret->heads[0];
	return 0;
fail:
	resolved_deinit(ret);
	return r;
}

int history_resolve_name(const struct store_txn *txn, const char *name, size_t n,
			 const struct history_viewer *viewer, struct resolved *ret)
{
	char folder[NAME_FOLDER_MAX + 1];

	name_folder(name, n, folder);
	return history_resolve(txn, folder, viewer, ret);
}
