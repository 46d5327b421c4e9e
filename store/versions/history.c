#include "store/versions/history.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "store/pinset.h"
#include "store/remote_damage.h"
#include "store/versions/notes.h"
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

int history_read_vector(const struct store_txn *txn, const char *folder,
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

bool history_is_usable(const struct store_txn *txn, const struct cid *cid)
{
	struct status_row status;

	if (status_find(txn, cid, &status) < 0)
		return false;
	return status.status == STATUS_PINNED ||
	       (status.status != STATUS_REMOTE && status.was_pinned && holes_is_usable(txn, cid));
}

/* ---- the order of entries ---- */

static int compare_cids(const struct history *history, const struct history_entry *a,
			const struct history_entry *b)
{
	return bytes_compare(history->cids.data + a->cid_at, a->cid_len,
			     history->cids.data + b->cid_at, b->cid_len);
}

bool history_is_stored_later(const struct history *history, const struct history_entry *a,
			     const struct history_entry *b)
{
	return a->stored != b->stored ? a->stored > b->stored : compare_cids(history, a, b) < 0;
}

int history_compare_present(const struct history *history, const struct history_entry *a,
			    const struct history_entry *b)
{
	if (a->timestamp != b->timestamp)
		return a->timestamp > b->timestamp ? -1 : 1;
	return compare_cids(history, a, b);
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
	return history_compare_present(history, *(const struct history_entry *const *)a,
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

static bool is_lost(const struct store_txn *txn, const struct cid *root)
{
	struct hole_facts facts;

	return remote_damage_find_hole(txn, root, &facts) >= 0 && facts.is_lost;
}

/* Fills @resolved->heads. @vectors belong to the first @n present pins. */
static int list_heads(const struct store_txn *txn, struct resolved *resolved,
		      const struct version_vector *vectors, size_t n,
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
		if (prefers_own && !entry->suffixed && !is_lost(txn, &vectors[i].cid))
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

static int find_heads(const struct store_txn *txn, const struct history_viewer *viewer,
		      history_vector_fn read_vector, void *arg, struct resolved *resolved)
{
	const size_t n =
	    resolved->n_present < HISTORY_COMPARED_MAX ? resolved->n_present : HISTORY_COMPARED_MAX;
	struct version_vector *vectors;
	int r = 0;

	if (n < 2) /* A single pin is a head, whatever its version vector is. */
		return list_heads(txn, resolved, NULL, 0, NULL);
	vectors = calloc(n, sizeof(*vectors));
	if (!vectors)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < n; i++)
		r = read_vector(arg, resolved->present[i], &vectors[i]);
	if (r == 0)
		r = list_heads(txn, resolved, vectors, n, viewer);
	for (size_t i = 0; i < n; i++)
		version_vector_deinit(&vectors[i]);
	free(vectors);
	return r;
}

/* Fills @resolved from its history. Only a viewer needs @txn. */
static int decide(const struct store_txn *txn, const struct history_viewer *viewer,
		  history_vector_fn read_vector, void *arg, struct resolved *resolved)
{
	int r = list_present(resolved);

	if (r < 0)
		return r;
	r = find_heads(txn, viewer, read_vector, arg, resolved);
	if (r == 0 && resolved->n_heads > 0 && !resolved->heads[0]->suffixed)
		resolved->shown = resolved->heads[0];
	return r;
}

int history_resolve_added(struct resolved *resolved, history_vector_fn read_vector, void *arg)
{
	return decide(NULL, NULL, read_vector, arg, resolved);
}

struct stored_history {
	const struct store_txn *txn;
	const char *folder;
	const struct history *history;
};

static int read_stored_vector(void *arg, const struct history_entry *entry,
			      struct version_vector *ret)
{
	const struct stored_history *stored = arg;

	return history_read_vector(stored->txn, stored->folder, stored->history, entry, ret);
}

int history_resolve(const struct store_txn *txn, const char *folder,
		    const struct history_viewer *viewer, struct resolved *ret)
{
	struct stored_history stored = { txn, folder, &ret->history };
	int r;

	resolved_deinit(ret);
	r = read_pins(txn, folder, viewer != NULL, &ret->history);
	if (r < 0)
		goto fail;
	r = read_last_versions(txn, folder, &ret->history);
	if (r < 0 && !viewer)
		goto fail;
	ret->lacks_last_versions = r < 0;
	r = decide(txn, viewer, read_stored_vector, &stored, ret);
	if (r < 0)
		goto fail;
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
