#include "store/versions/last_versions.h"

#include <errno.h>
#include <string.h>

#include "store/holes.h"
#include "store/versions/records.h"
#include "util/order.h"

/* The times of the two ends of a move can come from different clocks. */
#define SKEW_S 600

/* ---- versions and their names ---- */

/* Returns whether @entry is a version of the folder. A present pin that another program has made is
 * not: it merely has the same name. */
static bool is_version(const struct history_entry *entry)
{
	return entry->state != HISTORY_PRESENT || entry->made;
}

static bool has_cid(const struct history *history, const struct history_entry *entry,
		    const struct cid *cid)
{
	return entry->cid_len == cid->len &&
	       memcmp(history->cids.data + entry->cid_at, cid->bytes, cid->len) == 0;
}

/* Returns whether the stamps prove that two versions belong to different folders. */
static bool are_unrelated(const struct version_vector *a, const struct version_vector *b)
{
	return version_vector_is_stamped(a) && version_vector_is_stamped(b) &&
	       !version_vector_related(a, b);
}

int last_versions_read_vector(const struct store_txn *txn, const char *folder,
			      const struct history *history, const struct history_entry *entry,
			      struct version_vector *ret)
{
	const int r = history_read_vector(txn, folder, history, entry, ret);
	struct cid cid;

	if (r < 0 || !version_vector_is_empty(ret))
		return r;
	history_cid(history, entry, &cid);
	return notes_derive_vector(folder, &cid, ret);
}

/* Adds @folder to the texts in @names, unless it is among them. */
static int add_name(struct buf *names, const char *folder)
{
	buf_each_text (name, names)
		if (strcmp(name, folder) == 0)
			return 0;
	return buf_append(names, folder, strlen(folder) + 1);
}

static int add_name_of_row(const struct store_txn *txn, const struct pin_row *row,
			   struct buf *names)
{
	char folder[NAME_FOLDER_MAX + 1];
	struct pin pin;
	int r;

	pin_init(&pin);
	r = pinset_decode(row, &pin, NULL);
	if (r == 0 && pin.name.n > 0) {
		name_folder(pin.name.p, pin.name.n, folder);
		r = add_name(names, folder);
	}
	pin_deinit(&pin);
	return r == -ENOMEM ? r : 0;
}

/* ---- the former names of a folder ---- */

static int add_noted_names(const struct store_txn *txn, const struct version_vector *present,
			   struct buf *names)
{
	struct version_vector vector = { 0 };
	struct note_place place = { 0 };
	struct note note;
	int r = 0;

	while (r == 0 && (r = notes_next(txn, NOTE_LAST_VERSION, NULL, &place, &note)) == 0) {
		r = notes_read_vector(txn, note.folder, &note.cid, &vector);
		if (r == -ENOENT)
			r = notes_derive_vector(note.folder, &note.cid, &vector);
		if (r == 0 && version_vector_related(present, &vector))
			r = add_name(names, note.folder);
		r = r == -ENOMEM ? r : 0;
	}
	version_vector_deinit(&vector);
	return r == -ENOMEM ? r : 0;
}

static int add_name_of_record(const struct version_record *record,
			      const struct version_vector *present, struct buf *names)
{
	struct version_vector vector = { 0 };
	char folder[NAME_FOLDER_MAX + 1];
	struct pin pin;
	int r;

	pin_init(&pin);
	record_folder(record, folder);
	r = record_decode(record, &pin);
	if (r == 0)
		r = version_vector_of_pin(&pin, &vector);
	if (r >= 0 && version_vector_related(present, &vector))
		r = add_name(names, folder);
	version_vector_deinit(&vector);
	pin_deinit(&pin);
	return r == -ENOMEM ? r : 0;
}

/* Only the records with which a name has ended here are decoded. */
static int add_recorded_names(const struct store_txn *txn, const struct version_vector *present,
			      struct buf *names)
{
	struct version_record record = { .state = RECORD_OPEN }, next = record;
	int r = 0;

	for (bool has_next = true; r == 0 && has_next; record = next) {
		has_next = records_next(txn, NULL, &record.key, &next) == 0;
		if (record.state != RECORD_OPEN &&
		    (!record_has_successor(&record) || !has_next ||
		     !record_keys_share_name(&record.key, &next.key)))
			r = add_name_of_record(&record, present, names);
	}
	return r;
}

/* Returns whether the folder may have been renamed. A user's rename sets version_info.borrowed. An
 * import sets the name with a new actor, whose stamp is later than all edits. */
static bool may_have_former_name(const struct pin *pin, const struct version_vector *vector)
{
	struct version_info info;

	for (size_t i = 0; i < vector->n_seen; i++)
		if (vector->seen[i].last.number < vector->named.number)
			return true;
	version_info_read(pin, &info);
	return info.borrowed > 0 && version_vector_is_stamped(vector);
}

/* The store has no index of actors, so the records and notes are searched. Each version that this
 * peer has held has a record or a note. */
int last_versions_list_names(const struct store_txn *txn, const struct pin *pin,
			     const struct version_vector *vector, struct buf *ret)
{
	char folder[NAME_FOLDER_MAX + 1];
	struct pin_row row;
	int r;

	name_folder(pin->name.p, pin->name.n, folder);
	r = add_name(ret, folder);
	if (r < 0 || !may_have_former_name(pin, vector))
		return r;
	r = add_noted_names(txn, vector, ret);
	if (r == 0 && cid_defined(&pin->pin_update) &&
	    pinset_find(txn, &pin->pin_update, &row) == 0)
		r = add_name_of_row(txn, &row, ret);
	return r < 0 ? r : add_recorded_names(txn, vector, ret);
}

/* ---- copies that only a record keeps ---- */

/* Sets @ret to the latest record of the folder of @present, among those with the @names. Returns 1
 * if @present covers it, 0 if not or if there is none, or -errno. */
static int find_latest_record(const struct store_txn *txn, const struct version_vector *present,
			      const struct buf *names, struct version_record *ret)
{
	struct version_vector vector = { 0 };
	bool is_found = false, is_covered = false;
	struct pin pin;
	int r = 0;

	pin_init(&pin);
	buf_each_text (name, names) {
		struct version_record record = { .state = RECORD_OPEN };

		while (r != -ENOMEM && records_next(txn, name, &record.key, &record) == 0) {
			pin_reset(&pin);
			r = record_decode(&record, &pin);
			if (r == 0)
				r = version_vector_of_pin(&pin, &vector);
			if (r < 0 || !version_vector_related(present, &vector) ||
			    (is_found && record_serial(&record) < record_serial(ret)))
				continue;
			*ret = record;
			is_found = true;
			is_covered = version_vector_covers(present, &vector);
		}
	}
	version_vector_deinit(&vector);
	pin_deinit(&pin);
	return r == -ENOMEM ? r : is_covered;
}

static bool is_only_recorded(const struct store_txn *txn, const struct cid *cid)
{
	const struct cid_records records = records_of_cid(txn, cid);
	struct check_record check;
	struct note note;

	checks_get(txn, cid, &check);
	return records.is_postponed && !records.is_open && !check.is_gone &&
	       notes_find_last_version(txn, cid, &note) == -ENOENT;
}

int last_versions_reclaim(struct store_txn *txn, const struct cid *unfetched)
{
	struct version_record record = { .state = RECORD_OPEN };
	struct version_vector vector = { 0 };
	struct buf names = BUF_INIT(0);
	struct version_info info;
	struct pin pin;
	int r;

	if (records_of_cid(txn, unfetched).may_exist)
		return 0;
	pin_init(&pin);
	r = pinset_read(txn, unfetched, &pin, NULL);
	if (r == 0)
		version_info_read(&pin, &info);
	if (r < 0 || version_is_earlier(&info) || pin.name.n == 0 ||
	    pin.name.n > VERSION_VECTOR_NAME_MAX) {
		r = r == -ENOMEM ? r : 0;
		goto out;
	}
	r = version_vector_of_pin(&pin, &vector);
	if (r >= 0)
		r = last_versions_list_names(txn, &pin, &vector, &names);
	if (r == 0)
		r = find_latest_record(txn, &vector, &names, &record);
	if (r != 1)
		goto out;
	pin_reset(&pin);
	r = record_decode(&record, &pin);
	if (r == 0 && is_only_recorded(txn, &pin.cid))
		r = notes_put_last_version(txn, &pin);
out:
	buf_deinit(&names);
	version_vector_deinit(&vector);
	pin_deinit(&pin);
	return r;
}

/* ---- substitutes ---- */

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
		return entry->state == HISTORY_PRESENT || !are_unrelated(present, vector) ||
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
		if (!is_version(entry) || entry->suffixed ||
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

int last_versions_find_fallback(const struct store_txn *txn, const struct cid *present,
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

/* ---- moves between folders ---- */

/* Returns version_info.borrowed of @entry, or 0 if it cannot be read. */
static int64_t read_borrowed(const struct store_txn *txn, const char *folder,
			     const struct history *history, const struct history_entry *entry)
{
	struct version_info info = { .borrowed = 0 };
	struct note note = { .kind = NOTE_LAST_VERSION };
	struct pin pin;

	history_cid(history, entry, &note.cid);
	strcpy(note.folder, folder);
	if (entry->state == HISTORY_LAST_VERSION)
		return notes_borrowed(txn, &note);
	pin_init(&pin);
	if (pinset_read(txn, &note.cid, &pin, NULL) == 0)
		version_info_read(&pin, &info);
	pin_deinit(&pin);
	return info.borrowed;
}

bool last_versions_lack_move(const struct store_txn *txn, const struct pin *pin, int64_t borrowed)
{
	char folder[NAME_FOLDER_MAX + 1];
	struct history history = { 0 };
	bool lacks = borrowed > 0;

	name_folder(pin->name.p, pin->name.n, folder);
	if (lacks && history_read(txn, folder, &history) == 0)
		for (size_t i = history.n; lacks && i-- > 0;)
			lacks =
			    history.entries[i].copy != HISTORY_COMPLETE ||
			    history.entries[i].removed ||
			    read_borrowed(txn, folder, &history, &history.entries[i]) != borrowed;
	history_deinit(&history);
	return lacks;
}

/* ---- how long a last version stays ---- */

/* The comparison of one last version with the other versions of its folder. */
struct trial {
	const struct store_txn *txn;
	const struct note *note;
	const struct history *history; /* that of its name */
	const struct history_entry *last;
	struct version_vector vector;
	int64_t borrowed;
	struct awaited_moves moves; /* It is zeroed once no move can concern the version. */

	/* The present version. Its vector is empty if there is none. */
	struct history_entry present;
	struct version_vector present_vector;
	bool is_covered; /* The present version covers the last one. */
	bool has_move;   /* The result of has_move_until for the present version. */

	bool has_successor; /* Another version makes the last one unneeded. */
};

static bool precedes(const struct trial *trial, int64_t move)
{
	return move > 0 && trial->last->stored - SKEW_S <= move;
}

/* Returns whether files that are still awaited may have left the folder between the last version
 * and @entry. If the time of the last move has gone back, an import has undone that move. */
static bool has_move_until(const struct trial *trial, const char *folder,
			   const struct history *history, const struct history_entry *entry)
{
	int64_t borrowed;

	if (!precedes(trial, trial->moves.latest))
		return false;
	borrowed = read_borrowed(trial->txn, folder, history, entry);
	return borrowed < trial->borrowed ||
	       (borrowed > trial->borrowed && precedes(trial, trial->moves.marked));
}

/* Returns 1 if the copy of @entry is checked, and has no hole that the last version lacks.
 * Otherwise returns 0 or -ENOMEM. A last version has no status, so only its check record tells of
 * damage that has no row yet. */
static int is_as_good(const struct trial *trial, const struct history *history,
		      const struct history_entry *entry)
{
	struct partial_copy copy, last_copy;
	struct check_record record;
	struct cid cid;
	int r;

	if (entry->copy == HISTORY_COMPLETE && entry->state != HISTORY_LAST_VERSION)
		return 1;
	history_cid(history, entry, &cid);
	r = holes_get_copy(trial->txn, &cid, &copy);
	if (r == -ENOENT && entry->copy == HISTORY_COMPLETE) {
		checks_get(trial->txn, &cid, &record);
		return record.damaged_ns == 0;
	}
	if (r < 0 || entry->remote || !copy.has_root || copy.n_holes > HOLES_MAX ||
	    !holes_are_current(trial->txn, &copy))
		return 0;
	holes_get_copy(trial->txn, &trial->note->cid, &last_copy);
	r = copy.n_holes > last_copy.n_holes ? 1
					     : holes_has_new(trial->txn, &cid, &trial->note->cid);
	return r < 0 ? r : !r;
}

/* A version that has forgotten actors cannot prove all that it includes. If its copy has holes,
 * these may hide the files of any earlier relative, so it counts as covering that. */
static bool may_cover(const struct store_txn *txn, const struct version_vector *present,
		      const struct version_vector *earlier)
{
	struct partial_copy copy;

	return version_vector_covers(present, earlier) ||
	       (present->floor > 0 && version_vector_related(present, earlier) &&
		stamp_compare(version_vector_stamp(present), version_vector_stamp(earlier)) > 0 &&
		holes_get_copy(txn, &present->cid, &copy) == 0);
}

/* Returns whether @entry, which has @vector, is a later state of the last version. Two last
 * versions never follow each other, so one of them stays. */
static bool follows(const struct trial *trial, const struct history_entry *entry,
		    const struct version_vector *vector)
{
	if (entry->state != HISTORY_LAST_VERSION && cid_equal(&vector->cid, &trial->note->cid))
		return true;
	if (!trial->is_covered)
		return (entry->state == HISTORY_PRESENT &&
			entry->serial == trial->present.serial) ||
		       (is_version(entry) &&
			history_is_stored_later(trial->history, entry, trial->last));
	if (entry->state == HISTORY_PRESENT)
		return entry->serial == trial->present.serial ||
		       version_vector_covers(vector, &trial->vector);
	return may_cover(trial->txn, &trial->present_vector, vector) &&
	       version_vector_supersedes(vector, &trial->vector);
}

/* Sets trial.has_successor from the versions in @history. Returns 0 or -errno. */
static int find_successor(struct trial *trial, const char *folder, const struct history *history)
{
	struct version_vector vector = { 0 };
	int r = 0;

	for (size_t i = 0; r == 0 && i < history->n; i++) {
		const struct history_entry *entry = &history->entries[i];

		if (trial->has_successor)
			break;
		if (entry != trial->last)
			r = is_as_good(trial, history, entry);
		if (r != 1)
			continue;
		r = last_versions_read_vector(trial->txn, folder, history, entry, &vector);
		trial->has_successor = r == 0 && follows(trial, entry, &vector) &&
				       !has_move_until(trial, folder, history, entry);
	}
	version_vector_deinit(&vector);
	return r;
}

/* Looks for a better present version in @history. */
static int find_present(struct trial *trial, const char *folder, const struct history *history)
{
	const struct history_entry *best = NULL;
	struct version_vector vector = { 0 };
	int r = 0;

	for (size_t i = 0; r == 0 && i < history->n; i++) {
		const struct history_entry *entry = &history->entries[i];
		bool covers;

		if (entry->state != HISTORY_PRESENT)
			continue;
		r = last_versions_read_vector(trial->txn, folder, history, entry, &vector);
		covers = may_cover(trial->txn, &vector, &trial->vector);
		if (r < 0 || (!covers && (trial->is_covered || history != trial->history)) ||
		    (best && covers == trial->is_covered &&
		     history_compare_present(history, best, entry) < 0))
			continue;
		best = entry;
		trial->present = *entry;
		trial->is_covered = covers;
		trial->has_move = has_move_until(trial, folder, history, entry);
		r = version_vector_copy(&trial->present_vector, &vector);
	}
	version_vector_deinit(&vector);
	return r;
}

/* Looks for a present version with another name that covers the last one, and for a successor with
 * that name. Returns 0 or -errno. */
static int follow_rename(struct trial *trial, const struct last_context *context)
{
	struct buf serials = BUF_INIT(0), names = BUF_INIT(0);
	struct history history = { 0 };
	struct pin_row row;
	int r = context->list_relatives(context->arg, &trial->vector, &serials);

	for (size_t i = 0; r == 0 && i < serials.len / sizeof(uint64_t); i++)
		if (pinset_row(trial->txn, ((const uint64_t *)(void *)serials.data)[i], &row) == 0)
			r = add_name_of_row(trial->txn, &row, &names);
	buf_each_text (name, &names) {
		if (r != 0 || trial->is_covered || strcmp(name, trial->note->folder) == 0)
			continue;
		r = history_read(trial->txn, name, &history);
		if (r == 0)
			r = find_present(trial, name, &history);
		if (r == 0 && trial->is_covered)
			r = find_successor(trial, name, &history);
	}
	history_deinit(&history);
	buf_deinit(&names);
	buf_deinit(&serials);
	return r;
}

/* Returns 1 if the last version, whose folder is gone, may have the only copy of moved files. It
 * has not if a later version of that folder is as good, or was removed, without a move in between.
 * Otherwise returns 0 or -errno. */
static int is_moving(const struct trial *trial)
{
	const struct history *history = trial->history;
	struct version_vector vector = { 0 };
	int r = 0;

	if (!precedes(trial, trial->moves.latest))
		return 0;
	for (size_t i = 0; r == 0 && i < history->n; i++) {
		const struct history_entry *entry = &history->entries[i];

		if (history_is_stored_later(history, entry, trial->last))
			r = entry->removed ? 1 : is_as_good(trial, history, entry);
		if (r != 1)
			continue;
		r = last_versions_read_vector(trial->txn, trial->note->folder, history, entry,
					      &vector);
		if (r == 0)
			r = !are_unrelated(&vector, &trial->vector) &&
			    !has_move_until(trial, trial->note->folder, history, entry);
	}
	version_vector_deinit(&vector);
	return r < 0 ? r : !r;
}

/* Returns an enum last_fate, or -errno. */
static int decide(struct trial *trial, const struct last_context *context, struct cid *ret_present)
{
	bool is_gone;
	int r;

	/* A removed version has no successor, so it has the mark of a last move itself. */
	if (!trial->last->removed)
		trial->moves = context->moves;
	else if (trial->borrowed > trial->last->stored && precedes(trial, context->moves.marked))
		return LAST_KEEP;
	r = find_present(trial, trial->note->folder, trial->history);
	if (r == 0 && !trial->is_covered)
		r = follow_rename(trial, context);
	if (r < 0)
		return r;
	is_gone = !trial->is_covered &&
		  (version_vector_is_empty(&trial->present_vector) || trial->present.suffixed);
	if (is_gone || are_unrelated(&trial->present_vector, &trial->vector)) {
		r = is_moving(trial);
		if (r != 0)
			return r < 0 ? r : LAST_KEEP;
		trial->moves = (struct awaited_moves){ 0 };
		trial->has_move = false;
	}
	if (!is_gone)
		r = find_successor(trial, trial->note->folder, trial->history);
	if (r < 0)
		return r;
	if (is_gone || trial->has_successor)
		return LAST_UNPIN;
	if (trial->has_move && (trial->present.remote ||
				!holes_sum_up(trial->txn, &trial->present_vector.cid).has_accepted))
		return LAST_KEEP;
	cid_copy(ret_present, &trial->present_vector.cid);
	return trial->present.remote ? LAST_HAND_OVER : LAST_KEEP;
}

int last_versions_judge(const struct store_txn *txn, const struct note *note,
			const struct history *history, const struct last_context *context,
			struct last_verdict *ret)
{
	struct trial trial = {
		.txn = txn, .note = note, .history = history, .borrowed = notes_borrowed(txn, note)
	};
	struct cid present = { .len = 0 };
	int r;

	for (size_t i = history->n; !trial.last && i-- > 0;)
		if (history->entries[i].state == HISTORY_LAST_VERSION &&
		    has_cid(history, &history->entries[i], &note->cid))
			trial.last = &history->entries[i];
	if (!trial.last)
		return -ENOENT;
	r = last_versions_read_vector(txn, note->folder, history, trial.last, &trial.vector);
	if (r == 0)
		r = decide(&trial, context, &present);
	version_vector_deinit(&trial.present_vector);
	version_vector_deinit(&trial.vector);
	if (r < 0)
		return r;
	*ret = (struct last_verdict){ (enum last_fate)r, present };
	return 0;
}
