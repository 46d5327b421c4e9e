#include "folders/versions/last_fate.h"

#include <errno.h>
#include <string.h>

#include "store/holes.h"
#include "store/versions/last_versions.h"

/* The times of the two ends of a move can come from different clocks. */
#define SKEW_S 600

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

bool last_fate_lacks_move(const struct store_txn *txn, const struct pin *pin, int64_t borrowed)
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
		       (last_versions_is_version(entry) &&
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
			r = last_versions_add_name(trial->txn, &row, &names);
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
			r = !last_versions_are_unrelated(&vector, &trial->vector) &&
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
	if (is_gone || last_versions_are_unrelated(&trial->present_vector, &trial->vector)) {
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

static bool has_cid(const struct history *history, const struct history_entry *entry,
		    const struct cid *cid)
{
	return entry->cid_len == cid->len &&
	       memcmp(history->cids.data + entry->cid_at, cid->bytes, cid->len) == 0;
}

int last_fate_judge(const struct store_txn *txn, const struct note *note,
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
