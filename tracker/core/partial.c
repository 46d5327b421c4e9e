#include "tracker/core/partial.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ipfs/kubo_damage.h"
#include "store/versions/history.h"
#include "tracker/tracker_internal.h"
#include "util/clock.h"
#include "util/quote.h"

#define PATH_SHOWN 200 /* bytes of a path in an error text */
#define REST_SHARE 20  /* A summary that is not quick rests this many times as long as it took. */
#define QUICK_MS 5
#define QUEUED_MAX 256 /* The queued pins that are searched for a version. */

_Static_assert(KUBO_WALK_LISTED_MAX == HOLES_MAX, "a row has all bad blocks that a walk lists");

/* ---- one copy ---- */

static bool is_doubted(const struct store_txn *txn, const struct cid *cid)
{
	struct check_record record;

	return checks_get(txn, cid, &record) == 0 && record.is_doubted;
}

bool partial_read(const struct store_txn *txn, const struct cid *cid, struct partial_copy *ret)
{
	if (is_doubted(txn, cid))
		return holes_get_copy(txn, cid, ret) == 0;
	*ret = (struct partial_copy){ .n_holes = 0 };
	return false;
}

const struct cid *partial_pinned_cid(const struct partial_copy *copy)
{
	return copy->has_root_pin || !cid_defined(&copy->frame) ? &copy->cid : &copy->frame;
}

/* A hole together with what is known about it. */
struct known_hole {
	struct hole hole;
	struct cid cid;
	struct hole_facts facts;
};

static bool next_hole(const struct store_txn *txn, struct hole_list *holes, struct known_hole *ret)
{
	if (!holes_next(holes, &ret->hole))
		return false;
	hole_cid(&ret->hole, &ret->cid);
	holes_find(txn, &ret->cid, &ret->facts);
	return true;
}

bool partial_is_only_damaged(const struct store_txn *txn, const struct cid *cid)
{
	struct known_hole known;
	struct hole_list holes;

	holes_list(txn, cid, &holes);
	while (next_hole(txn, &holes, &known))
		if (!known.facts.was_present)
			return false;
	return true;
}

int tracker_read_marks(const struct store_txn *txn, const struct cid *cid,
		       struct block_marks *marks, struct block_marks *holes)
{
	struct partial_copy copy;
	struct known_hole known;
	struct hole_list list;
	const uint8_t *data;
	size_t n;
	int r = partial_read(txn, cid, &copy) && copy.is_surveyed ? 0 : -ENOENT;

	if (r == 0 && marks) {
		r = holes_get_marks(txn, cid, &data, &n);
		r = r < 0 ? r : block_marks_unpack(marks, data, n);
	}
	holes_list(txn, cid, &list);
	while (r == 0 && holes && next_hole(txn, &list, &known))
		r = block_marks_insert(holes, &known.cid);
	return r;
}

/* ---- hidden blocks ---- */

/* In a list that is cut, a leaf also stands for the unlisted holes, which may have links. */
static bool is_hiding(const struct partial_copy *copy, const struct known_hole *known)
{
	return known->facts.was_present && !known->facts.is_collected &&
	       (!known->hole.is_leaf || copy->n_holes > HOLES_MAX);
}

static bool has_hiding_hole(const struct store_txn *txn, const struct partial_copy *copy)
{
	struct known_hole known;
	struct hole_list holes;

	holes_list(txn, &copy->cid, &holes);
	while (next_hole(txn, &holes, &known))
		if (is_hiding(copy, &known))
			return true;
	return false;
}

static bool has_queued_version(const struct store_txn *txn)
{
	struct status_place place = { 0 };
	struct pin_row row;

	for (int i = 0; i < QUEUED_MAX && status_next(txn, STATUS_PIN_QUEUED, &place) == 0; i++)
		if (pinset_row(txn, place.serial, &row) == 0 &&
		    version_info_may_be_in(row.value, row.value_len))
			return true;
	return false;
}

/* Returns whether a successor of the earlier version @pin may turn out to have the same holes.
 * After a move, that is a queued version with any name. Only the cautious answer is remembered. */
static bool awaits_successor(struct tracker *tracker, const struct store_txn *txn,
			     const struct pin *pin)
{
	const struct block_key name = block_key_of((const uint8_t *)pin->name.p, pin->name.n);
	struct history history = { .n = 0 };
	bool awaits = block_marks_get(&tracker->partials.waiting_names, &name) ||
		      has_queued_version(txn) ||
		      history_read_name(txn, pin->name.p, pin->name.n, &history) < 0;

	for (size_t i = 0; !awaits && i < history.n; i++)
		awaits = history.entries[i].state == HISTORY_PRESENT &&
			 history.entries[i].copy == HISTORY_NO_COPY && !history.entries[i].remote;
	history_deinit(&history);
	if (awaits)
		block_marks_add(&tracker->partials.waiting_names, &name, 1);
	return awaits;
}

bool partial_hides_blocks(struct tracker *tracker, const struct store_txn *txn,
			  const struct partial_copy *copy)
{
	unsigned reasons;
	struct pin pin;
	bool hides;

	if (!has_hiding_hole(txn, copy))
		return false;
	reasons = keep_stored_reasons(tracker, txn, &copy->cid);
	if (reasons & KEEP_PART)
		return true;
	if (!(reasons & (KEEP_ALLOCATED | KEEP_HANDOVER)))
		return !copy->is_framed && (reasons & (KEEP_LAST_VERSION | KEEP_UNREADABLE));
	pin_init(&pin);
	hides = pinset_read(txn, &copy->cid, &pin, NULL) < 0 || !version_pin_is_earlier(&pin) ||
		(!copy->is_framed && awaits_successor(tracker, txn, &pin));
	pin_deinit(&pin);
	return hides;
}

bool tracker_hides_blocks(struct tracker *tracker, const struct store_txn *txn,
			  const struct cid *cid)
{
	struct partial_copy copy;

	return partial_read(txn, cid, &copy) && partial_hides_blocks(tracker, txn, &copy);
}

bool tracker_holes_delay_gc(const struct tracker *tracker)
{
	return atomic_load(&tracker->partials.hide_blocks);
}

/* ---- the summary ---- */

static bool is_kept(const struct tracker *tracker, const struct store_txn *txn,
		    const struct cid *cid)
{
	return is_doubted(txn, cid) && (keep_stored_reasons(tracker, txn, cid) & KEEP_AS_COPY);
}

void partial_deinit(struct tracker *tracker)
{
	block_marks_deinit(&tracker->partials.accepted);
	block_marks_deinit(&tracker->partials.lost);
	block_marks_deinit(&tracker->partials.waiting_names);
	block_marks_deinit(&tracker->partials.damaged);
}

/* A hole that is missing in a set for lack of memory only costs a wait. */
static void add_to_summary(struct tracker_partials *partials, const struct store_txn *txn,
			   const struct partial_copy *copy)
{
	struct known_hole known;
	struct hole_list holes;

	holes_list(txn, &copy->cid, &holes);
	while (next_hole(txn, &holes, &known)) {
		if (known.facts.is_accepted)
			block_marks_insert(&partials->accepted, &known.cid);
		if (known.facts.is_lost)
			block_marks_insert(&partials->lost, &known.cid);
		if (known.facts.was_present || !copy->is_version)
			block_marks_insert(&partials->damaged, &known.cid);
	}
}

/* A damaged block stops being a problem when no copy needs it any more. */
static void abandon_blocks(const struct block_marks *before, const struct block_marks *now)
{
	struct kubo_damage entry;
	struct cid block;

	for (size_t i = 0; before->n > 0 && kubo_damage_at(i, &entry); i++) {
		kubo_damage_cid(&entry, &block);
		if (block_marks_have(before, &block) && !block_marks_have(now, &block))
			kubo_damage_abandon(&block);
	}
}

void partial_summarize(struct tracker *tracker)
{
	struct tracker_partials *partials = &tracker->partials;
	struct block_marks before = partials->damaged;
	const int64_t began_ms = clock_mono_ms();
	struct partial_copy copy;
	struct store_txn *txn;
	bool hide_blocks = false;

	if (!partials->is_outdated || began_ms < partials->next_summary_ms ||
	    store_read(tracker->opt.store, &txn) < 0)
		return;
	partials->damaged = (struct block_marks){ .n = 0 };
	partial_deinit(tracker);
	partials->n_copies = 0;
	partials->revision = holes_revision(txn);
	for (copy.cid.len = 0; holes_next_copy(txn, &copy.cid, &copy) == 0; partials->n_copies++) {
		if (!copy.is_framed)
			due_set(tracker, DUE_FRAMES);
		if (!is_kept(tracker, txn, &copy.cid))
			continue;
		add_to_summary(partials, txn, &copy);
		hide_blocks = hide_blocks || partial_hides_blocks(tracker, txn, &copy);
	}
	store_read_end(txn);
	atomic_store(&partials->hide_blocks, hide_blocks && tracker->facts.is_guarded);
	abandon_blocks(&before, &partials->damaged);
	block_marks_deinit(&before);
	partials->is_outdated = false;
	partials->next_summary_ms = began_ms + REST_SHARE * (clock_mono_ms() - began_ms - QUICK_MS);
}

void partial_tick(struct tracker *tracker)
{
	struct tracker_partials *partials = &tracker->partials;
	struct store_txn *txn;

	if (partials->n_copies > 0 && store_read(tracker->opt.store, &txn) == 0) {
		partials->is_outdated |= holes_revision(txn) != partials->revision;
		store_read_end(txn);
	}
	partial_summarize(tracker);
}

void partial_request_review(struct tracker *tracker)
{
	tracker->partials.is_outdated = true;
	due_set(tracker, DUE_FRAME_CHECKS);
	due_set(tracker, DUE_HISTORY);
	partial_summarize(tracker);
}

/* ---- the result of a walk ---- */

bool partial_may_frame(const struct tracker *tracker, bool is_version)
{
	return is_version || tracker->facts.is_guarded;
}

bool partial_may_copy(const struct tracker *tracker)
{
	return partial_may_frame(tracker, false) && !tracker_unpin_refusal(tracker);
}

static void bad_cid(const struct kubo_bad_block *bad, struct cid *ret)
{
	if (cid_parse(bad->cid, strlen(bad->cid), ret, NULL) < 0)
		abort(); /* The walk has written the text. */
}

int partial_add_holes(const struct kubo_walk_result *result, struct block_marks *set)
{
	struct cid block;
	int r = 0;

	for (size_t i = 0; r == 0 && i < result->n_listed; i++) {
		bad_cid(&result->listed[i], &block);
		r = block_marks_insert(set, &block);
	}
	return r;
}

bool partial_lacks_root(const struct cid *cid, const struct kubo_walk_result *result)
{
	return result->n_listed > 0 && strcmp(result->listed[0].cid, cid_text(cid).s) == 0;
}

static unsigned compare_holes(const struct store_txn *txn, const struct cid *cid,
			      const struct kubo_walk_result *result)
{
	struct block_marks found = { .n = 0 }, stored = { .n = 0 };
	struct partial_copy copy;
	struct known_hole known;
	struct hole_list holes;
	unsigned change = 0;
	int r = partial_add_holes(result, &found);
	const size_t n_found = found.n;

	holes_get_copy(txn, cid, &copy);
	holes_list(txn, cid, &holes);
	while (r == 0 && next_hole(txn, &holes, &known))
		r = block_marks_insert(&stored, &known.cid);
	if (r == 0)
		r = block_marks_copy(&found, &stored);
	if (r < 0 || found.n > n_found)
		change |= HOLES_FILLED;
	if (r < 0 || found.n > stored.n)
		change |= HOLES_ADDED;
	/* Lists that are cut depend on the order of the walks, so only the numbers can tell. */
	if (copy.n_holes > HOLES_MAX)
		change = copy.n_holes == result->n_bad ? 0 : HOLES_FILLED | HOLES_ADDED;
	block_marks_deinit(&found);
	block_marks_deinit(&stored);
	return change;
}

unsigned partial_compare(const struct tracker *tracker, const struct cid *cid,
			 const struct kubo_walk_result *result)
{
	struct store_txn *txn;
	unsigned change;

	if (store_read(tracker->opt.store, &txn) < 0)
		return HOLES_FILLED | HOLES_ADDED;
	change = compare_holes(txn, cid, result);
	store_read_end(txn);
	return change;
}

void partial_damage_error(const char *path, const char *cid, char ret[STATUS_ERROR_MAX])
{
	char shown[PATH_SHOWN];

	quote_line(path, strlen(path), shown, sizeof(shown));
	snprintf(ret, STATUS_ERROR_MAX,
		 STATUS_DAMAGED "%s%s" STATUS_BEFORE_BLOCK "%.160s" STATUS_AFTER_BLOCK
				" on this peer; "
				"health/problems says what to do",
		 shown, *shown ? ": " : "", cid);
}

/* Programs look for the reference's message "context canceled". */
void partial_error(const struct tracker *tracker, const struct kubo_walk_result *result,
		   char ret[STATUS_ERROR_MAX])
{
	struct cid block;

	for (size_t i = 0; i < result->n_listed; i++) {
		const struct kubo_bad_block *bad = &result->listed[i];

		bad_cid(bad, &block);
		if (block_marks_have(&tracker->partials.damaged, &block) ||
		    kubo_damage_find(&block, NULL) < 0) {
			partial_damage_error(bad->path, bad->cid, ret);
			return;
		}
	}
	snprintf(ret, STATUS_ERROR_MAX, STATUS_HOLES "; health/problems says what to do");
}

/* ---- changes ---- */

static int put_row(struct store_txn *txn, const struct partial_copy *copy,
		   const struct kubo_walk_result *result)
{
	struct buf list = BUF_INIT(0), marks = BUF_INIT(0);
	int r = copy->is_surveyed ? block_marks_pack(&result->marks, &marks) : 0;
	struct cid block;

	for (size_t i = 0; r == 0 && i < result->n_listed; i++) {
		const struct kubo_bad_block *bad = &result->listed[i];

		bad_cid(bad, &block);
		r = holes_append(&list,
				 &(struct hole){ block.bytes, block.len, bad->path,
						 strlen(bad->path), bad->is_leaf, bad->entry });
	}
	if (r == 0)
		r = holes_put(txn, copy, &list, &marks);
	buf_deinit(&list);
	buf_deinit(&marks);
	return r;
}

/* Returns whether a stored hole of @cid that may have links is not among the bad blocks of @result.
 */
static bool may_have_revealed(const struct store_txn *txn, const struct cid *cid,
			      const struct kubo_walk_result *result)
{
	struct block_marks found = { .n = 0 };
	bool has_revealed = partial_add_holes(result, &found) < 0;
	struct known_hole known;
	struct hole_list holes;

	holes_list(txn, cid, &holes);
	while (!has_revealed && next_hole(txn, &holes, &known))
		has_revealed = !known.hole.is_leaf && !block_marks_have(&found, &known.cid);
	block_marks_deinit(&found);
	return has_revealed;
}

/* Records which bad blocks of @result this peer has had: those above a hole in the @marks of the
 * last survey, and with @had_unmarked, those without a mark. */
static int note_present(struct store_txn *txn, const struct kubo_walk_result *result,
			const struct block_marks *marks, bool had_unmarked)
{
	struct hole_facts facts;
	struct block_key key;
	struct cid block;
	uint8_t flags;
	int r = 0;

	for (size_t i = 0; r == 0 && i < result->n_listed; i++) {
		bad_cid(&result->listed[i], &block);
		key = block_key_of(block.bytes, block.len);
		flags = block_marks_get(marks, &key);
		if ((flags == 0 ? !had_unmarked : walk_marks_are_bad(flags)) ||
		    holes_find(txn, &block, &facts) < 0)
			continue;
		facts.was_present = true;
		r = holes_set_facts(txn, &block, &facts);
	}
	return r;
}

/* A survey answers all questions about the copy, except that it still does not count. */
static int put_record(struct store_txn *txn, const struct partial_findings *findings)
{
	struct check_record record;

	checks_get(txn, findings->cid, &record);
	if (findings->is_surveyed)
		record = (struct check_record){ .checked_ns = record.checked_ns,
						.is_transient = record.is_transient };
	record.is_doubted = true;
	return checks_put(txn, findings->cid, &record);
}

int partial_save(struct store_txn *txn, const struct partial_findings *findings,
		 unsigned *ret_change)
{
	const struct kubo_walk_result *result = findings->result;
	struct block_marks marks = { .n = 0 };
	struct partial_copy copy;
	const bool is_new = holes_get_copy(txn, findings->cid, &copy) < 0;
	const bool was_surveyed = copy.is_surveyed;
	bool had_unmarked;
	unsigned change;
	int r;

	*ret_change = 0;
	if (was_surveyed && !findings->is_surveyed)
		return 0;
	change = compare_holes(txn, findings->cid, result);
	had_unmarked = tracker_read_marks(txn, findings->cid, &marks, NULL) == 0 &&
		       !may_have_revealed(txn, findings->cid, result);
	cid_copy(&copy.cid, findings->cid);
	copy.n_holes = result->n_bad;
	copy.checked = findings->checked;
	copy.has_root = !partial_lacks_root(findings->cid, result);
	copy.is_version = findings->is_version;
	copy.was_whole |= is_new && findings->was_whole;
	copy.is_surveyed = findings->is_surveyed;
	copy.has_root_pin = findings->has_root_pin;
	copy.is_framed &= change == 0 && !findings->has_root_pin;
	r = put_row(txn, &copy, result);
	if (r == 0)
		r = note_present(txn, result, &marks, had_unmarked || copy.was_whole);
	block_marks_deinit(&marks);
	*ret_change = was_surveyed && findings->is_surveyed ? change : HOLES_ADDED;
	return r < 0 ? r : put_record(txn, findings);
}

int partial_save_whole(struct store_txn *txn, const struct cid *cid, unsigned *ret_change)
{
	struct partial_copy copy;

	*ret_change = holes_get_copy(txn, cid, &copy) == 0 ? HOLES_FILLED : 0;
	return *ret_change ? holes_del(txn, cid) : 0;
}

/* A restoration pins the root again, and the next check reads all blocks. */
int partial_save_unprotected(struct store_txn *txn, const struct cid *cid)
{
	struct partial_copy copy;

	if (holes_get_copy(txn, cid, &copy) < 0 || !copy.is_surveyed)
		return 0;
	copy.is_surveyed = copy.is_framed = false;
	copy.has_root_pin = true;
	return holes_update(txn, &copy);
}

int partial_save_collection(struct store_txn *txn)
{
	struct partial_copy copy = { .n_holes = 0 };
	struct buf hiding = BUF_INIT(0);
	struct known_hole known;
	struct hole_list holes;
	int r = 0;

	while (r == 0 && holes_next_copy(txn, &copy.cid, &copy) == 0) {
		buf_reset(&hiding);
		holes_list(txn, &copy.cid, &holes);
		while (r == 0 && next_hole(txn, &holes, &known))
			r = is_hiding(&copy, &known) ? holes_append(&hiding, &known.hole) : 0;
		holes = holes_in(hiding.data, hiding.len); /* A change ends the stored list. */
		while (r == 0 && next_hole(txn, &holes, &known)) {
			known.facts.is_collected = true;
			r = holes_set_facts(txn, &known.cid, &known.facts);
		}
	}
	buf_deinit(&hiding);
	return r;
}

void tracker_retry_holes(struct tracker *tracker)
{
	due_set(tracker, DUE_HOLE_RETRIES);
	pace_note_work(tracker->opt.pace);
}

void partial_note_saved(struct tracker *tracker, unsigned change)
{
	const struct tracker_events *events = &tracker->opt.events;

	if (tracker->closing)
		return;
	tracker->partials.is_outdated = true;
	due_set(tracker, DUE_FRAMES);
	if (change != 0 && events->holes_changed)
		events->holes_changed(events->arg);
	runtime_schedule(tracker);
}
