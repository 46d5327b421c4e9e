#include "store/versions/last_versions.h"

#include <errno.h>
#include <string.h>

#include "store/checks.h"
#include "store/versions/records.h"

/* ---- versions and their names ---- */

bool last_versions_is_version(const struct history_entry *entry)
{
	return entry->state != HISTORY_PRESENT || entry->made;
}

bool last_versions_are_unrelated(const struct version_vector *a, const struct version_vector *b)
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

int last_versions_add_name(const struct store_txn *txn, const struct pin_row *row,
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
		r = last_versions_add_name(txn, &row, ret);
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
