#include "content/fallback.h"

#include <errno.h>

#include "store/holes.h"
#include "store/versions/last_versions.h"
#include "util/order.h"

struct search {
	const struct store_txn *txn;
	const struct history_viewer *viewer;

	struct pin present;
	struct version_vector present_vector;
	uint64_t wanted_edit; /* the number of the viewer's last edit in that vector, or 0 */

	/* The best version so far. Its CID is undefined if there is none. */
	struct substitute best;
	struct version_vector best_vector;
	bool best_is_readable;
	bool has_any_copy; /* Some version is readable, even if it does not qualify. */
};

/* The status of such a copy says nothing about its blocks until they have been checked. */
static bool has_lost_only_its_pin(const struct store_txn *txn, const struct cid *cid)
{
	struct check_record record;

	return checks_get(txn, cid, &record) == 0 && record.has_lost_pin;
}

/* Returns whether the copy of @entry is probably whole, or usable. A damaged copy counts while its
 * check is running. */
static bool is_readable(const struct store_txn *txn, const struct history_entry *entry,
			const struct cid *cid)
{
	struct partial_copy copy;

	if (entry->copy == HISTORY_COMPLETE && entry->state != HISTORY_LAST_VERSION)
		return true;
	if (holes_get_copy(txn, cid, &copy) < 0)
		return entry->copy != HISTORY_NO_COPY || has_lost_only_its_pin(txn, cid);
	return entry->copy != HISTORY_NO_COPY && copy.has_root &&
	       (copy.is_usable || copy.was_whole);
}

/* Returns 1 if the version @entry with @vector can be the substitute, and otherwise 0 or -errno. */
static int qualifies(const struct search *search, const struct history_entry *entry,
		     const struct version_vector *vector, bool has_same_name, bool has_copy)
{
	const struct version_vector *present = &search->present_vector;
	uint64_t edit;
	int r;

	if (!has_same_name && entry->state == HISTORY_PRESENT)
		return 0; /* Its own name shows it. */
	if (!version_vector_covers(present, vector)) {
		if (!has_same_name || !has_copy || search->wanted_edit > 0)
			return 0;
		/* Two new folders with one name are about to be merged. */
		return entry->state == HISTORY_PRESENT ||
		       !last_versions_are_unrelated(present, vector) ||
		       cid_equal(&vector->cid, &search->present.pin_update);
	}
	if (search->wanted_edit == 0)
		return has_copy;
	r = search->viewer->last_edit(search->viewer->arg, vector, &edit);
	if (r < 0)
		return r;
	return edit >= search->wanted_edit &&
	       (has_copy || version_vector_stamp(vector).number == edit);
}

/* Returns the latest version of @history that a user has removed, or NULL. */
static const struct history_entry *find_removal(const struct history *history)
{
	const struct history_entry *latest = NULL;

	for (size_t i = 0; i < history->n; i++) {
		const struct history_entry *entry = &history->entries[i];

		if (entry->removed && !entry->suffixed &&
		    (!latest || history_is_stored_later(history, entry, latest)))
			latest = entry;
	}
	return latest;
}

/* A readable version comes first, and then one that supersedes the other: an import makes a version
 * the latest without changing its time. The further order is that of history_is_stored_later. */
static bool is_better(const struct search *search, const struct substitute *version,
		      const struct version_vector *vector, bool has_copy)
{
	const struct substitute *best = &search->best;

	if (!cid_defined(&best->cid) || has_copy != search->best_is_readable)
		return has_copy || !cid_defined(&best->cid);
	if (version_vector_supersedes(vector, &search->best_vector))
		return true;
	if (version_vector_supersedes(&search->best_vector, vector))
		return false;
	if (version->stored != best->stored)
		return version->stored > best->stored;
	return bytes_compare(version->cid.bytes, version->cid.len, best->cid.bytes, best->cid.len) <
	       0;
}

static int search_history(struct search *search, const char *folder, const struct history *history,
			  bool has_same_name)
{
	const struct history_entry *removal = find_removal(history);
	struct version_vector vector = { 0 };
	int r = 0;

	/* The later pins are at the end, so this order replaces the best one rarely. */
	for (size_t i = history->n; r == 0 && i-- > 0;) {
		const struct history_entry *entry = &history->entries[i];
		struct substitute version = { .stored = entry->stored };
		bool has_copy;

		/* Removed content must not reappear. */
		if (!last_versions_is_version(entry) || entry->suffixed ||
		    (removal && !history_is_stored_later(history, entry, removal)))
			continue;
		history_cid(history, entry, &version.cid);
		has_copy = is_readable(search->txn, entry, &version.cid);
		search->has_any_copy |= has_copy;
		if (!has_copy && search->wanted_edit == 0)
			continue;
		r = last_versions_read_vector(search->txn, folder, history, entry, &vector);
		if (r == 0 && is_better(search, &version, &vector, has_copy))
			r = qualifies(search, entry, &vector, has_same_name, has_copy);
		if (r != 1)
			continue;
		search->best = version;
		search->best_is_readable = has_copy;
		r = version_vector_copy(&search->best_vector, &vector);
	}
	version_vector_deinit(&vector);
	return r;
}

static bool had_copy(const struct store_txn *txn, const struct cid *cid)
{
	struct status_row status;
	struct partial_copy copy;

	/* A handover sets was_pinned even for a copy whose holes are awaited. */
	if (holes_get_copy(txn, cid, &copy) == 0 && copy.has_root && copy.is_surveyed)
		return copy.is_usable || copy.was_whole;
	return status_find(txn, cid, &status) == 0 &&
	       (status.status == STATUS_PINNED || status.was_pinned ||
		has_lost_only_its_pin(txn, cid));
}

/* A peer that is no holder reads versions without getting a copy, so its user may have seen any
 * version after the best one. Returns -ENOENT if there is one, and otherwise 0 or -errno. The
 * histories of the @names are read because pin_update skips versions that were not yet safe. */
static int refuse_outdated(const struct search *search, const struct buf *names)
{
	struct version_vector vector = { 0 };
	struct history history = { 0 };
	struct status_row status;
	int r;

	if (status_find(search->txn, &search->present.cid, &status) < 0 ||
	    status.status != STATUS_REMOTE)
		return 0;
	r = cid_equal(&search->best.cid, &search->present.pin_update) ? 0 : -ENOENT;
	buf_each_text (name, names) {
		if (r == 0)
			r = history_read(search->txn, name, &history);
		for (size_t i = 0; r == 0 && i < history.n; i++) {
			const struct history_entry *entry = &history.entries[i];

			if (entry->state != HISTORY_EARLIER || entry->suffixed)
				continue;
			r = last_versions_read_vector(search->txn, name, &history, entry, &vector);
			if (r == 0 &&
			    (version_vector_is_stamped(&search->best_vector)
				 ? version_vector_supersedes(&vector, &search->best_vector)
				 : entry->stored > search->best.stored))
				r = -ENOENT;
		}
	}
	history_deinit(&history);
	version_vector_deinit(&vector);
	return r;
}

int fallback_find(const struct store_txn *txn, const struct cid *present,
		  const struct history_viewer *viewer, struct substitute *ret)
{
	struct search search = { .txn = txn, .viewer = viewer };
	struct resolved resolved = { 0 };
	struct buf names = BUF_INIT(0);
	int r;

	if (had_copy(txn, present))
		return -ENOENT;
	pin_init(&search.present);
	r = pinset_read(txn, present, &search.present, NULL);
	if (r == 0)
		r = version_vector_read(&search.present, &search.present_vector);
	if (r >= 0)
		r = viewer->last_edit(viewer->arg, &search.present_vector, &search.wanted_edit);
	if (r < 0)
		goto out;
	r = last_versions_list_names(txn, &search.present, &search.present_vector, &names);
	if (r < 0)
		goto out;
	buf_each_text (name, &names) {
		r = history_resolve(txn, name, viewer, &resolved);
		if (r == 0 && !resolved.lacks_last_versions)
			r = search_history(&search, name, &resolved.history,
					   name == (const char *)names.data);
		if (r < 0)
			goto out;
	}
	if (!search.has_any_copy || !cid_defined(&search.best.cid) ||
	    cid_equal(&search.best.cid, present))
		r = -ENOENT;
	else
		r = refuse_outdated(&search, &names);
	if (r == 0)
		*ret = search.best;
out:
	resolved_deinit(&resolved);
	buf_deinit(&names);
	version_vector_deinit(&search.best_vector);
	version_vector_deinit(&search.present_vector);
	pin_deinit(&search.present);
	return r;
}
