/*
 * Judges the versions by a record of what users saw and did, which the product cannot read.
 *
 * A version consists of parts. Each edit by a user is an event. It makes a fact of each part that
 * is new, and ends the facts that the user saw and has replaced or deleted. A merge has to have the
 * facts of its past that no event of its past has ended, and nothing else.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "tests/sim/msim_parts.h"

struct fact {
	const struct msim_part *part;
	size_t event;
	struct msim_set ended_by;
	/* By these events, a user has replaced it, and has left only an equal conflict copy. */
	struct msim_set left_as_copy_by;
	bool is_pinned; /* a merge has given the file a pin of its own */
};

struct event {
	struct msim_set past, beside;
	const struct msim_block *restored; /* NULL: it is no restore */
	size_t delta;                      /* the delta of a restore */
};

static struct {
	struct msim_list events, facts;
	struct msim_set removed; /* events */
	struct msim_list copied; /* the parts that merges have made as conflict copies */
	unsigned edits, merges;
	struct msim_counts limits;
} judge;

void msim_judge_begin(void)
{
	memset(&judge, 0, sizeof(judge));
}

/* ---- the list of conflict copies ---- */

static bool has_text(const struct msim_list *texts, const char *text)
{
	for (MSIM_EACH(const char, other, *texts))
		if (strcmp(other, text) == 0)
			return true;
	return false;
}

static bool lists_copy(const struct msim_version *version, const char *unit)
{
	version_vector_each_conflict (path, &version->vector)
		if (msim_unit_len(path) == strlen(unit) && strncmp(path, unit, strlen(unit)) == 0)
			return true;
	return false;
}

static bool has_full_list(const struct msim_version *version)
{
	size_t n = 0;

	version_vector_each_conflict (path, &version->vector)
		n++;
	return n == VERSION_VECTOR_CONFLICTS_MAX && version->vector.has_more_conflicts;
}

/* @version->copies has the copies that the version itself has made. */
static void check_list(struct msim_version *version, const struct msim_list *inputs)
{
	const struct msim_node *root = msim_read(version->root);

	if (!version->is_stamped)
		return;
	for (MSIM_EACH(const struct msim_part, part, version->parts))
		for (MSIM_EACH(const struct msim_version, input, *inputs))
			if (part->kind == PART_UNIT && has_text(&input->copies, part->path) &&
			    lists_copy(input, part->path) && msim_has_part(&input->parts, part) &&
			    (*part->path || strstr(version->name, MSIM_CONFLICT)))
				msim_push(&version->copies, part->path);
	for (MSIM_EACH(const char, path, version->copies))
		if (!lists_copy(version, path) && !has_full_list(version))
			fail_msg("UNLISTED: %s does not list the conflict copy '%s'",
				 msim_label(version), path);
	version_vector_each_conflict (path, &version->vector)
		if (!msim_find(root, path) || !strstr(*path ? path : version->name, MSIM_CONFLICT))
			fail_msg("MISLISTED: %s lists '%s', which is no conflict copy in it",
				 msim_label(version), path);
	for (MSIM_EACH(const struct msim_version, input, *inputs))
		version_vector_each_conflict (path, &input->vector)
			msim_counts.copies_unlisted += !msim_find(root, path);
}

/* ---- events ---- */

static struct event *event_of(size_t i)
{
	return judge.events.v[i];
}

static struct event *add_event(struct msim_version *version, const struct msim_list *bases,
			       bool is_anew)
{
	const struct msim_list old = msim_parts_of(bases);
	struct event *event = msim_alloc(sizeof(*event));
	const size_t n = judge.events.n;

	sim_say("# %s is event %zu\n", msim_label(version), n);
	msim_push(&judge.events, event);
	msim_note_ancestry(version, bases);
	for (MSIM_EACH(const struct msim_version, base, *bases))
		msim_set_join(&event->past, &base->past);
	version->past = event->past;
	msim_set_add(&version->past, n);
	msim_find_parts(version);
	for (MSIM_EACH(struct fact, fact, judge.facts))
		if (is_anew && msim_set_has(&event->past, fact->event))
			msim_set_add(&fact->ended_by, n);
	for (MSIM_EACH(const struct msim_part, part, old)) {
		const bool has_copy = msim_has_subject(&version->parts, part);

		if (msim_has_part(&version->parts, part))
			continue;
		for (MSIM_EACH(struct fact, fact, judge.facts))
			if (fact->part->subject == part->subject &&
			    msim_set_has(&event->past, fact->event))
				msim_set_add(has_copy ? &fact->left_as_copy_by : &fact->ended_by,
					     n);
	}
	for (MSIM_EACH(const struct msim_part, part, version->parts)) {
		const struct fact fact = { .part = part, .event = n };

		if (is_anew || !msim_has_part(&old, part))
			msim_push(&judge.facts, msim_clone(&fact, sizeof(fact)));
	}
	return event;
}

void msim_judge_edit(struct msim_version *version, const struct msim_list *bases, bool is_anew,
		     const struct msim_set *beside)
{
	struct event *event = add_event(version, bases, is_anew);

	judge.edits++;
	if (beside)
		event->beside = *beside;
	check_list(version, is_anew ? &(struct msim_list){ 0 } : bases);
}

void msim_judge_restore(struct msim_version *version, const struct msim_version *dumped,
			const struct msim_list *undone)
{
	struct msim_list bases = { 0 };
	struct event *event;

	msim_push(&bases, dumped);
	for (MSIM_EACH(const struct msim_version, other, *undone))
		msim_push(&bases, other);
	event = add_event(version, &bases, true);
	judge.edits++;
	event->restored = version->root;
	event->delta = msim.deltas.n;
	bases.n = 1;
	check_list(version, &bases);
}

void msim_judge_removed(const struct msim_version *version)
{
	msim_set_join(&judge.removed, &version->past);
}

/* ---- merges ---- */

struct merge {
	struct msim_version *version;
	struct msim_list inputs; /* struct msim_version */
	struct msim_list before; /* the parts of the inputs */
	struct msim_list parts;  /* in the version, and in the copies that are pins */
	struct msim_list facts;  /* from the version's past */
};

static bool is_live(const struct merge *merge, const struct fact *fact)
{
	return !msim_set_meets(&fact->ended_by, &merge->version->past);
}

/* After forgetting, a merge can bring back what was replaced or deleted, or make a needless copy.
 */
static bool is_excused_by_doubt(const struct merge *merge)
{
	judge.limits.forgotten |= msim_was_in_doubt(merge->version);
	return msim_was_in_doubt(merge->version);
}

static bool are_apart(size_t a, size_t b)
{
	return a != b && !msim_set_has(&event_of(a)->past, b) &&
	       !msim_set_has(&event_of(b)->past, a);
}

static size_t count_live(const struct merge *merge, const struct msim_part *part, bool with_value)
{
	size_t n = 0;

	for (MSIM_EACH(const struct fact, fact, merge->facts))
		n += fact->part->subject == part->subject && is_live(merge, fact) &&
		     (!with_value || fact->part->value == part->value);
	return n;
}

static bool has_equal_copy(const struct msim_list *parts, const struct msim_part *part)
{
	for (MSIM_EACH(const struct msim_part, other, *parts))
		if (msim_is_copy(other) && other->subject == part->subject)
			return true;
	return false;
}

/* Equal files are one: a write ends when a user deletes its equal, or an equal copy. An equal that
 * the author had seen does not count, except of a copy, which several merges can have made. */
static bool has_ended_as_twin(const struct merge *merge, const struct fact *fact)
{
	const bool was_there = !has_equal_copy(&merge->before, fact->part) &&
			       !msim_is_copy(fact->part) &&
			       !msim_set_meets(&fact->left_as_copy_by, &merge->version->past) &&
			       msim_has_part(&merge->before, fact->part);
	struct msim_set known = event_of(fact->event)->past;

	msim_set_add(&known, fact->event);
	for (MSIM_EACH(const struct fact, twin, merge->facts)) {
		struct msim_set replaced_by = twin->ended_by;

		if (twin->part->subject != fact->part->subject ||
		    (was_there && msim_set_meets(&twin->ended_by, &known)))
			continue;
		if (twin != fact)
			msim_set_join(&replaced_by, &twin->left_as_copy_by);
		for (size_t i = 0; i < judge.events.n; i++)
			if (msim_set_has(&replaced_by, i) && !msim_set_has(&known, i) &&
			    msim_set_has(&merge->version->past, i))
				return true;
	}
	return false;
}

/* Whether these bytes, or equal ones, are in a conflict copy that is a pin. */
static bool has_own_pin(const struct merge *merge, const struct fact *fact)
{
	for (MSIM_EACH(const struct fact, twin, merge->facts))
		if (twin->is_pinned && twin->part->subject == fact->part->subject)
			return true;
	return false;
}

static void check_nothing_lost(const struct merge *merge)
{
	for (MSIM_EACH(struct fact, fact, merge->facts)) {
		const struct msim_part *part = fact->part;

		if (part->kind == PART_NAME || part->kind == PART_ATTRIBUTES ||
		    !is_live(merge, fact))
			continue;
		if (msim_has_subject(&merge->parts, part))
			fact->is_pinned |= !msim_has_subject(&merge->version->parts, part);
		else if (!has_own_pin(merge, fact) && !has_ended_as_twin(merge, fact))
			fail_msg("LOST: %s lacks the %s '%s' of event %zu",
				 msim_label(merge->version),
				 part->kind == PART_FOLDER ? "folder" : "bytes in", part->path,
				 fact->event);
	}
}

/* A deleted folder stays for what was written below it meanwhile, even if that is deleted later. */
static bool was_kept_for_content(const struct merge *merge, const struct msim_part *folder)
{
	for (MSIM_EACH(const struct fact, made, merge->facts)) {
		if (made->part->subject != folder->subject)
			continue;
		for (size_t i = 0; i < judge.events.n; i++) {
			if (!msim_set_has(&made->ended_by, i) ||
			    !msim_set_has(&merge->version->past, i))
				continue;
			for (MSIM_EACH(const struct fact, below, merge->facts))
				if (are_apart(i, below->event) &&
				    below->part->kind != PART_ATTRIBUTES &&
				    below->part->kind != PART_NAME &&
				    msim_is_within(below->part->real, folder->real))
					return true;
		}
	}
	return false;
}

static bool had_copy_below(const struct msim_part *folder)
{
	for (MSIM_EACH(const struct msim_part, copy, judge.copied))
		if (msim_is_within(copy->real, folder->real))
			return true;
	return false;
}

static void check_not_back(const struct merge *merge, const struct msim_part *part)
{
	const struct msim_node *node = part->kind == PART_FOLDER ? part->nodes.v[0] : NULL;

	if (msim_is_copy(part) || (node && node->n_entries > 0))
		return;
	if (count_live(merge, part, false) > 0) {
		msim_counts.empty_folders_merged += node != NULL;
		return;
	}
	if (node && was_kept_for_content(merge, part))
		return;
	if (node && had_copy_below(part))
		judge.limits.late_copy = 1;
	else if (!is_excused_by_doubt(merge))
		fail_msg("BACK: %s has the %s '%s', which a user has replaced or deleted",
			 msim_label(merge->version), part->kind == PART_NAME ? "name" : "entry",
			 part->kind == PART_NAME ? merge->version->name : part->path);
}

/* Whether the folder was created only once, and was never deleted. */
static bool is_one_folder(const struct merge *merge, const char *path)
{
	size_t made = 0, live = 0;

	for (MSIM_EACH(const struct fact, fact, merge->facts))
		if (fact->part->kind == PART_FOLDER && strcmp(fact->part->path, path) == 0) {
			made++;
			live += is_live(merge, fact);
		}
	return made == 1 && live == 1;
}

static void check_attributes(const struct merge *merge, const struct msim_part *part)
{
	const size_t live = count_live(merge, part, false);

	if (msim_is_copy(part) || live == 0 ||
	    (part->content == 0 && !is_one_folder(merge, part->path)))
		return;
	if (count_live(merge, part, true) == 0 && !is_excused_by_doubt(merge))
		fail_msg(
		    "LOST: %s has a mode or time of '%s' that a user has replaced or never set",
		    msim_label(merge->version), part->path);
	for (MSIM_EACH(const struct msim_part, old, merge->before))
		if (old->place == part->place && old->value != part->value) {
			msim_counts.attributes_merged++;
			break;
		}
}

static bool have_same_names(const struct msim_node *a, const struct msim_node *b)
{
	for (size_t i = 0; i < a->n_entries && i < b->n_entries; i++)
		if (strcmp(a->entries[i].name, b->entries[i].name) != 0)
			return false;
	return a->n_entries == b->n_entries;
}

/* Inputs are merged in pairs, and each of these merges can add a second. A folder that a merge
 * takes whole has the time that users gave it, so the second rule holds only for one pair. */
static void check_folder_time(const struct merge *merge, const struct msim_part *folder)
{
	const struct msim_node *node = folder->nodes.v[0];
	bool has_source = false, is_taken_whole = false, hides_names = false;

	for (MSIM_EACH(const struct msim_part, part, merge->before)) {
		const struct msim_node *old;

		if (part->place != folder->place)
			continue;
		old = part->nodes.v[0];
		has_source |=
		    old->time <= node->time && node->time - old->time < (int64_t)merge->inputs.n;
		is_taken_whole |= msim_same_files(old, node);
		hides_names |=
		    old->time != 0 && old->time == node->time && !have_same_names(old, node);
	}
	if (!has_source)
		fail_msg("ALTERED: no input of %s has the folder '%s' with its time",
			 msim_label(merge->version), folder->path);
	if (hides_names && !is_taken_whole && merge->inputs.n == 2)
		fail_msg("UNNOTICED: %s has other names in '%s' than an input, but the same time",
			 msim_label(merge->version), folder->path);
}

/* Whether a user wrote these bytes while another one wrote something else at or below the path. */
static bool had_conflict(const struct merge *merge, const struct msim_part *copy)
{
	for (MSIM_EACH(const struct fact, written, merge->facts)) {
		if (written->part->subject != copy->subject)
			continue;
		for (MSIM_EACH(const struct fact, other, merge->facts))
			if ((other->part->kind == PART_UNIT || other->part->kind == PART_FOLDER) &&
			    other->part->subject != copy->subject &&
			    are_apart(written->event, other->event) &&
			    msim_is_within_unit(other->part->real, copy->real))
				return true;
	}
	return false;
}

/* Whether it is the copy of a copy, or has lost its name to a folder that stays for a copy. */
static bool is_caused_by_copy(const struct merge *merge, const struct msim_part *copy)
{
	for (MSIM_EACH(const struct msim_part, part, merge->parts))
		if (part->kind == PART_FOLDER && msim_is_within_unit(part->real, copy->real) &&
		    had_copy_below(part))
			return true;
	return strstr(strstr(copy->path, MSIM_CONFLICT) + 1, MSIM_CONFLICT);
}

static void check_new_copy(const struct merge *merge, const struct msim_part *copy)
{
	const struct msim_node *winner = msim_find(msim_read(merge->version->root), copy->real);
	const struct msim_node *node = copy->nodes.v[0];

	if (!had_conflict(merge, copy) && !is_excused_by_doubt(merge)) {
		if (!is_caused_by_copy(merge, copy))
			fail_msg("NEEDLESS-COPY: %s has '%s' without a conflict",
				 msim_label(merge->version), copy->path);
		judge.limits.late_copy = 1;
	}
	msim_push(&judge.copied, copy);
	if (*copy->real)
		msim_push(&merge->version->copies, copy->path);
	msim_counts.conflict_copies++;
	msim_counts.copies_of_databases += copy->nodes.n > 1;
	msim_counts.copies_of_repositories += !node->data;
	msim_counts.copies_beside_folders += node->data && winner && !winner->data;
}

/* The copy of a file or repository that is directly in files/ begins a folder of its own. */
static void add_pinned_copy(struct merge *merge, struct msim_version *copy)
{
	if (!strstr(copy->name, MSIM_CONFLICT) ||
	    version_vector_related(&copy->vector, &merge->version->vector))
		fail_msg("ALTERED: %s is no conflict copy", msim_label(copy));
	msim_add_root(&merge->parts, MSIM_CONFLICT, copy);
	add_event(copy, &(struct msim_list){ 0 }, false);
	msim_push(&copy->copies, "");
	check_list(copy, &(struct msim_list){ 0 });
	msim_counts.copies_as_pins++;
}

static void check_one_folder(const struct merge *merge)
{
	const struct msim_version *first = merge->inputs.v[0], *second = merge->inputs.v[1];
	const struct msim_set *past = &merge->version->past;
	unsigned by_hand = 0;

	for (size_t i = 0; i < judge.events.n; i++)
		if (msim_set_has(past, i) && msim_set_meets(past, &event_of(i)->beside))
			judge.limits.two_in_one = 1;
	for (MSIM_EACH(const struct msim_pin, pin, msim.by_hand))
		by_hand += msim_set_within(&pin->version->past, past);
	if (by_hand > 1)
		fail_msg("BY-HAND: %s merges pins that were made by hand",
			 msim_label(merge->version));
	msim_counts.merges_of_namesakes += !msim_set_meets(&first->past, &second->past);
}

void msim_judge_merge(const struct msim_list *results, const struct msim_list *inputs)
{
	struct merge merge = { .version = ((struct msim_pin *)results->v[0])->version };

	msim_counts.merges++;
	msim_counts.merges_of_three += inputs->n > 2;
	if (++judge.merges > msim.n_members * judge.edits)
		fail_msg("STORM: %u edits have caused %u merges", judge.edits, judge.merges);
	for (MSIM_EACH(const struct msim_pin, input, *inputs)) {
		msim_push(&merge.inputs, input->version);
		msim_set_join(&merge.version->past, &input->version->past);
	}
	for (MSIM_EACH(const struct fact, fact, judge.facts))
		if (msim_set_has(&merge.version->past, fact->event))
			msim_push(&merge.facts, fact);
	msim_note_ancestry(merge.version, &merge.inputs);
	merge.before = msim_parts_of(&merge.inputs);
	msim_find_parts(merge.version);
	for (MSIM_EACH(const struct msim_part, part, merge.version->parts))
		msim_push(&merge.parts, part);
	for (size_t i = 1; i < results->n; i++)
		add_pinned_copy(&merge, ((struct msim_pin *)results->v[i])->version);

	check_one_folder(&merge);
	check_nothing_lost(&merge);
	for (MSIM_EACH(const struct msim_part, part, merge.parts)) {
		if (part->kind == PART_ATTRIBUTES)
			check_attributes(&merge, part);
		else
			check_not_back(&merge, part);
		if (part->kind == PART_FOLDER)
			check_folder_time(&merge, part);
		if (part->kind == PART_UNIT && msim_is_copy(part) &&
		    !msim_has_part(&merge.before, part))
			check_new_copy(&merge, part);
	}
	check_list(merge.version, &merge.inputs);
}

/* ---- the end ---- */

/* Whether another member has written the restored pin without knowing of the restore. An old member
 * never knows: it supersedes the base of an edit by its CID. */
static bool was_raced(const struct event *event)
{
	const struct msim_delta *restore = event->restored ? msim.deltas.v[event->delta] : NULL;

	for (size_t i = 0; restore && i < msim.deltas.n; i++) {
		const struct msim_delta *delta = msim.deltas.v[i];

		if (delta != restore &&
		    (delta->is_by_old_member || !msim_set_has(&delta->before, event->delta)) &&
		    !msim_set_has(&restore->before, i) &&
		    msim_pin_of(&delta->adds, event->restored))
			return true;
	}
	return false;
}

static void check_events(const struct msim_list *present)
{
	struct msim_set included = judge.removed;

	for (MSIM_EACH(const struct msim_pin, pin, *present))
		msim_set_join(&included, &pin->version->past);
	for (size_t i = 0; i < judge.events.n; i++) {
		if (msim_set_has(&included, i))
			continue;
		if (!was_raced(event_of(i)))
			fail_msg("LOST: no present version includes event %zu", i);
		judge.limits.restore_raced = 1;
	}
}

static void add_data(struct msim_set *set, const struct msim_node *node)
{
	msim_set_add(set, node->data);
	for (size_t i = 0; i < node->n_entries; i++)
		add_data(set, node->entries[i].node);
}

/* The index of a repository counts as a time, so a merge can delete it too. */
static void add_deleted(struct msim_set *set, const struct fact *fact)
{
	static const struct msim_set none;
	const bool has_ended =
	    fact->part->kind == PART_UNIT &&
	    (!msim_set_within(&fact->ended_by, &none) || msim_set_has(&judge.removed, fact->event));

	for (MSIM_EACH(const struct msim_node, node, fact->part->nodes)) {
		const struct msim_node *deleted = has_ended ? node : msim_find(node, "index");

		if (deleted)
			add_data(set, deleted);
	}
}

/* A version can lack bytes only if some user has deleted them. */
static void check_blocks(const struct msim_list *present)
{
	struct msim_list needed = { 0 }, kept = { 0 };
	struct msim_set may_lack = { 0 };

	msim_mark_available(&msim.members[0]);
	for (MSIM_EACH(const struct msim_pin, pin, *present))
		if (!msim_is_complete(pin->version->root))
			msim_collect(pin->version->root, &needed);
	if (needed.n == 0)
		return;
	judge.limits.stale = 1;
	for (MSIM_EACH(const struct fact, fact, judge.facts))
		if (fact->part->kind != PART_FOLDER)
			add_deleted(&may_lack, fact);
	/* A small file that got another time has its bytes in another block. */
	for (MSIM_EACH(const struct msim_version, version, msim.versions))
		msim_collect(version->root, &kept);
	for (MSIM_EACH(const struct msim_block, block, kept))
		if (msim_is_marked(block, MSIM_READABLE))
			msim_set_add(&may_lack, block->data);
	for (MSIM_EACH(const struct msim_block, block, needed))
		if (block->data && !msim_set_has(&may_lack, block->data))
			fail_msg("GONE: no member has the bytes %u, which nobody has deleted",
				 block->data);
}

static bool is_one(const struct msim_version *a, const struct msim_version *b)
{
	return version_vector_related(&a->vector, &b->vector) ||
	       (!msim.is_mixed && msim_set_meets(&a->past, &b->past)) ||
	       (strcmp(a->name, b->name) == 0 && !version_vector_has_origin(&a->vector) &&
		!version_vector_has_origin(&b->vector));
}

static void check_converged(const struct msim_list *present)
{
	for (MSIM_EACH(const struct msim_pin, a, *present))
		for (MSIM_EACH(const struct msim_pin, b, *present))
			if (a != b && a->version->is_stamped && b->version->is_stamped &&
			    is_one(a->version, b->version))
				fail_msg("SPLIT: %s and %s stay apart", msim_label(a->version),
					 msim_label(b->version));
}

static void check_by_hand(const struct msim_list *present)
{
	struct msim_set touched = judge.removed;

	for (MSIM_EACH(const struct event, event, judge.events))
		msim_set_join(&touched, &event->past);
	for (MSIM_EACH(const struct msim_pin, made, msim.by_hand)) {
		const struct msim_pin *pin = msim_pin_of(present, made->version->root);

		if (!msim_set_meets(&made->version->past, &touched) &&
		    (!pin || pin->version != made->version))
			fail_msg("BY-HAND: %s has changed", msim_label(made->version));
	}
}

void msim_judge_end(void)
{
	const struct msim_list present = msim_present(&msim.members[0]);

	check_events(&present);
	check_blocks(&present);
	if (!judge.limits.stale)
		check_converged(&present);
	check_by_hand(&present);
#define X(name) msim_counts.name += judge.limits.name;
	MSIM_LIMITS(X)
#undef X
}
