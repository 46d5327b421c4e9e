#include "tests/sim/world/judge.h"

#include <stdio.h>
#include <string.h>

#include "tests/sim/world/earlier.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/judge_facts.h"
#include "tests/sim/world/losses.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/places.h"
#include "tests/sim/world/steps.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/clocks.h"
#include "tests/sim/world/system/scheduler.h"
#include "tests/sim/world/tally.h"

#define PROMISE_AFTER (HOUR + MINUTE)
#define PROMISE_LASTS (7 * DAY - HOUR)

static struct buf writes;
static struct machine_facts facts[MACHINES_MAX];
static unsigned period = 1;
static unsigned folders_changed_period; /* the last period in which a folder left its name */
static int64_t period_began;            /* as time_passed gives it */
/* The names of the folders that have forgotten an actor, in this period and in any. */
static struct buf forgetting_now, forgetting_ever;
/* The names of the folders that may show an older version in this period, because of a loss. */
static struct buf set_back;
static struct buf set_aside;             /* struct cid */
static bool has_destruction, has_import; /* in this period */
static bool has_full_disk;               /* in this period */
static bool has_trouble, was_any_reset;
static bool is_agreeing; /* The judge is checking the tree of an agreement. */
/* The machine whose backup has been restored in this period, or NULL. Any machine can show the
 * restored version until the merge. */
static const struct machine *restored;

static struct write *write_of(int number)
{
	if (number < 1 || (size_t)number > item_count(struct write, &writes))
		wrong("a file has write %d, which nobody has made", number);
	return item_at(struct write, &writes, number - 1);
}

static int number_of(const struct write *write)
{
	return (int)(write - item_at(struct write, &writes, 0)) + 1;
}

int judge_count_writes(void)
{
	return (int)item_count(struct write, &writes);
}

const struct machine *judge_author_of(int write)
{
	return write_of(write)->author;
}

static bool was_offline_at(const struct machine *machine, int64_t time)
{
	return facts[machine->index].offline_since != 0 &&
	       facts[machine->index].offline_since <= time;
}

/* Returns false if no news of @write can have reached @machine. */
static bool may_know(const struct machine *machine, const struct write *write)
{
	return machine == write->author || !(was_offline_at(machine, write->time) ||
					     was_offline_at(write->author, write->time));
}

/* The changes in a restored backup count again, also if they have been undone since. A change on
 * the restored machine also brings back a whole folder that has been removed since the backup. */
static void allow_restored_writes(void)
{
	const struct machine_facts *source = &facts[restored->index];
	const bool is_any =
	    source->is_backup_behind || folders_changed_period >= source->backup_period;

	each_item (struct write, write, &writes) {
		if (write->period > source->backup_period)
			continue;
		if (is_any || write->author == restored || write->was_moved) {
			write->may_return = SIGHT_RESTORED;
			write->restored_period = period;
		}
		write->is_removed |= write->was_dropped;
	}
}

/* Returns whether a restored backup may be older than the first version of the folder @name. */
static bool may_be_made_again(const char *name)
{
	if (!restored)
		return false;
	each_item (const struct write, write, &writes)
		if (write->period < facts[restored->index].backup_period &&
		    places_had_in_folder(number_of(write), name))
			return false;
	return true;
}

/* A folder leaves its name. */
static void note_folder_change(void)
{
	folders_changed_period = period;
	if (restored)
		allow_restored_writes();
}

/* ---- what users do ---- */

int judge_attempt_write(const struct machine *machine, const char *path, int replaced)
{
	struct write write = {
		.author = machine, .replaced = replaced, .period = period, .time = time_running()
	};
	const int number = (int)item_count(struct write, &writes) + 1;

	snprintf(write.path, sizeof(write.path), "%s", path);
	item_add(&writes, &write);
	if (replaced != NO_WRITE)
		write_of(replaced)->was_dropped = true;
	places_add(machine, number, path);
	return number;
}

void judge_done_write(int number)
{
	struct write *write = write_of(number);

	write->is_acknowledged = true;
	if (write->replaced != NO_WRITE)
		judge_done_removal(write->author, write->path, write->replaced);
}

void judge_note_patch(int write)
{
	write_of(write)->is_patch = true;
}

void judge_attempt_removal(const struct machine *machine, const char *path, int write)
{
	write_of(write)->is_removed = true;
	write_of(write)->was_dropped = true;
	places_add_removal(machine, path);
}

void judge_attempt_discard(const struct machine *machine, const char *path)
{
	each_item (struct write, write, &writes)
		if (places_had_below(number_of(write), path) && may_know(machine, write))
			write->is_removed = write->was_dropped = true;
	places_add_removal(machine, path);
}

/* Two merges can make the same conflict copy, so the removal of a new copy promises nothing. A loss
 * can show a moved file at its former path too, and a removal there leaves its present name. */
void judge_done_removal(const struct machine *machine, const char *path, int write)
{
	if (losses_are_possible() && write_of(write)->was_moved && write_of(write)->is_present &&
	    !places_had_below(write, path))
		return;
	if (!place_of(path).is_copy || write_of(write)->is_agreed_copy)
		write_of(write)->hidden[machine->index] = time_running();
}

/* A moved file is a new one, which stays if another user replaces the old one. */
void judge_attempt_move(const struct machine *machine, int write, const char *to)
{
	write_of(write)->may_return = SIGHT_MOVED;
	write_of(write)->was_moved = true;
	places_add(machine, write, to);
}

void judge_done_move(const struct machine *machine, int write, const char *from)
{
	places_leave(machine, write, from);
}

/* A machine that cannot fetch the present version removes it unseen, which leaves an earlier
 * version. If the folder is made again, that counts as writing every file. */
void judge_attempt_folder_removal(const struct machine *machine, const char *name)
{
	each_item (struct write, write, &writes) {
		const bool was_there = places_had_in_folder(number_of(write), name);

		/* A restored machine can have made the write under any former name of the folder.
		 */
		if (was_there || (write->author == restored && write->period == period))
			write->folder_remover = machine;
		/* The removal begins no new week for what an import has taken out before. */
		if (was_there && has_trouble && may_know(machine, write) &&
		    (!write->is_displaced || write->importer))
			write->folder_removed = time_passed();
	}
	places_note_departure(name, may_be_made_again(name));
	places_exempt(name);
	note_folder_change();
}

void judge_attempt_folder_rename(const struct machine *machine, const char *from, const char *to)
{
	places_note_departure(from, may_be_made_again(from));
	places_add_rename(machine, from, to);
	note_folder_change();
}

void judge_done_folder_rename(void)
{
	places_confirm_rename();
}

void judge_done_sync(const struct machine *machine)
{
	facts[machine->index].synced = time_running();
}

void judge_done_folder_sync(const struct machine *machine, const char *name)
{
	if (places_is_old_name(name))
		return;
	each_item (const struct write, write, &writes) {
		if (write->author != machine || write->period != period ||
		    !write->is_acknowledged || write->was_dropped || write->was_moved ||
		    write->is_displaced || write->folder_remover || write->endangered ||
		    strcmp(place_of(write->path).top, name) != 0)
			continue;
		tally(RULE_SYNCED);
		if (!losses_was_held(number_of(write)))
			wrong("the sync has succeeded, but no holder has write %d",
			      number_of(write));
	}
}

/* ---- what happens to machines ---- */

void judge_note_power_failure(const struct machine *machine)
{
	const int64_t synced = facts[machine->index].synced;

	each_item (struct write, write, &writes) {
		if (write->author == machine && write->time > synced && write->is_acknowledged &&
		    !write->is_shared) {
			write->is_acknowledged = false;
			tally(LOST_BY_POWER);
		}
		if (write->hidden[machine->index] > synced)
			write->hidden[machine->index] = 0;
	}
	places_doubt_moves(machine, synced);
}

void judge_note_offline(const struct machine *machine)
{
	if (facts[machine->index].offline_since == 0)
		facts[machine->index].offline_since = time_running();
}

void judge_note_mended_link(void)
{
	each_machine (machine)
		facts[machine->index].offline_since = 0;
}

void judge_note_trouble(void)
{
	has_trouble = true;
}

void judge_note_full_disk(void)
{
	has_trouble = has_full_disk = true;
}

void judge_note_backup(const struct machine *machine)
{
	facts[machine->index].backup_period = period;
	facts[machine->index].is_backup_behind = restored != NULL;
}

void judge_note_restore(const struct machine *source)
{
	restored = source;
	allow_restored_writes();
	places_recall_renames();
	each_item (const struct write, write, &writes)
		if (write->may_return == SIGHT_RESTORED)
			places_exempt(place_of(write->path).top);
}

void judge_note_destruction(void)
{
	has_destruction = has_trouble = true;
}

void judge_note_endangered(int number, const struct machine *dead_disk)
{
	struct write *write = write_of(number);

	if (!write->endangered && !write->is_gone && !write->was_dropped)
		tell("  that endangers write %d", number);
	write->endangered |=
	    dead_disk && !is_member(dead_disk) ? 1u << dead_disk->index : BY_DAMAGE;
	if (write->replaced == NO_WRITE)
		return;
	write_of(write->replaced)->may_return = SIGHT_LOSS;
	write_of(write->replaced)->has_lost_successor = true;
}

void judge_note_dead_disk(const struct machine *machine)
{
	each_item (struct write, write, &writes) {
		write->hidden[machine->index] = 0;
		if (write->importer == machine)
			write->importer = NULL;
	}
	places_doubt_moves(machine, 0);
}

void judge_note_return(const struct machine *machine)
{
	each_item (struct write, write, &writes) {
		write->endangered &= ~(1u << machine->index);
		if (write->has_lost_successor ||
		    write->restored_period >= facts[machine->index].backup_period)
			write->may_return = SIGHT_RESTORED;
		if (write->is_awaited && !write->endangered) {
			write->is_acknowledged = true;
			write->is_gone = write->is_awaited = false;
		}
	}
	each_item (struct write, write, &writes)
		write->is_displaced |=
		    write->displaced_period >= facts[machine->index].backup_period;
	facts[machine->index].was_reset =
	    facts[machine->index].reset_period == facts[machine->index].backup_period;
	judge_note_restore(machine);
}

void judge_note_unfetched(const char *name)
{
	if (time_passed() > period_began + PROMISE_LASTS) {
		places_exempt(name);
		names_include(&set_back, name);
	}
}

void judge_note_set_aside(const struct cid *root)
{
	item_add(&set_aside, root);
}

static void note_lost_root(const char *name)
{
	places_exempt(name);
	places_recall_renames();
	names_include(&set_back, name);
}

void judge_note_root_salvage(const char *name)
{
	note_lost_root(name);
	each_item (struct write, write, &writes) {
		if (!places_had_in_folder(number_of(write), name))
			continue;
		write->is_removed |= write->was_dropped;
		write->is_displaced |= write->displaced_period != 0;
	}
}

void judge_note_hole(const struct top *head)
{
	struct buf unreadable = BUF_INIT(0);

	each_item (const struct cid, root, &set_aside)
		if (cid_equal(root, &head->version) && !has_destruction && !restored &&
		    !places_is_old_name(head->name))
			return;
	if (losses_is_gone(&head->version)) {
		note_lost_root(head->name);
		return;
	}
	losses_list_unreadable(head, &unreadable);
	each_item (const struct shown, entry, &unreadable)
		if (entry->access == ENTRY_HOLE)
			places_note_hole(entry->path);
	buf_deinit(&unreadable);
}

/* The user wants the folders as they were, in place of all that the machine has of them now. */
void judge_note_import(const struct machine *machine)
{
	each_item (struct write, write, &writes) {
		write->is_displaced |= may_know(machine, write);
		if (write->is_displaced)
			write->displaced_period = period;
		write->importer = NULL;
	}
	has_import = true;
	places_doubt_renames();
	note_folder_change();
}

void judge_note_omitted(const struct machine *machine, const char *name)
{
	each_item (struct write, write, &writes)
		if (!write->folder_remover && places_had_in_folder(number_of(write), name))
			write->folder_remover = machine;
}

void judge_note_imported(const struct machine *machine, const struct shown *file, bool must_return)
{
	struct write *write = write_of(file->write);

	write->may_return = SIGHT_IMPORTED;
	write->importer = must_return ? machine : NULL;
	places_add(machine, file->write, file->path);
}

/* Like a dead disk, a reset undoes the changes that no other machine has received. */
void judge_note_reset(const struct machine *machine)
{
	struct machine_facts *known = &facts[machine->index];

	if (known->reset_period != period)
		known->reset_time = time_passed();
	known->reset_period = period;
	known->was_reset = was_any_reset = true;
	note_folder_change();
	judge_note_dead_disk(machine);
	places_recall_renames();
}

void judge_note_join(const struct machine *machine)
{
	places_note_join(machine);
}

void judge_note_forgetting(const char *name)
{
	names_include(&forgetting_now, name);
	names_include(&forgetting_ever, name);
}

bool judge_had_reset(void)
{
	return was_any_reset;
}

static bool has_reset(void)
{
	each_machine (machine)
		if (facts[machine->index].was_reset)
			return true;
	return false;
}

/* Returns whether a merge of the folder @name may be in doubt about what a version has seen. That
 * needs an actor which was forgotten after the oldest version that any machine has now. */
static bool may_doubt(const char *name)
{
	if (restored || has_reset())
		return places_is_among(&forgetting_ever, name);
	/* Without a fault, the versions of a single user need no merge. */
	each_machine (machine)
		if (!has_trouble && !has_import && !places_changed_elsewhere(machine, name))
			return false;
	return places_is_among(&forgetting_now, name);
}

bool judge_may_change_under(const struct machine *machine)
{
	return has_trouble || has_import || has_reset() || places_any_changed_elsewhere(machine);
}

/* ---- rule 2 ---- */

/* Returns whether the backup of the only survivor was restored, and may have @write. */
static bool is_in_only_state(const struct write *write)
{
	each_machine (machine)
		if (is_member(machine) && machine != restored)
			return false;
	return restored && write->period <= facts[restored->index].backup_period;
}

/* Returns the exception by which @machine may show @write at @place, even if it was removed. */
static enum counter excuse_sight(const struct machine *machine, const struct write *write,
				 const struct place *place)
{
	if (write->may_return)
		return write->may_return;
	if (is_in_only_state(write))
		return SIGHT_RESTORED;
	if (write->is_awaited || places_is_among(&set_back, place->top) || places_has_hole(place))
		return SIGHT_LOSS;
	if (may_doubt(place->top))
		return SIGHT_FORGOTTEN;
	/* Heads are merged in pairs, so a conflict copy can have bytes that a further head has
	 * replaced. An unmerged version is not the folder itself. */
	if ((place->is_copy && !write->is_agreed_copy && !write->is_gone) || place->is_unmerged)
		return SIGHT_COPY;
	/* If another user has changed a removed folder, it stays as that user had it. */
	if (write->folder_remover && places_changed_elsewhere(write->folder_remover, place->top))
		return SIGHT_REMOVED_FOLDER;
	/* While the history arrives, the machine can show an old version. */
	if (write->is_gone && facts[machine->index].was_reset && !is_agreeing)
		return SIGHT_RESET;
	if (write->is_gone && (!restored || is_agreeing))
		return COUNTER_NONE;
	if (write->hidden[machine->index] == 0)
		return write->is_gone ? SIGHT_RESTORED : COUNTER_NONE;
	/* Until the merge, the old name of a renamed folder shows the version of another user, and
	 * the new name lacks the changes that this user has made under the old one. */
	if ((places_is_old_name(place->top) && places_changed_elsewhere(machine, place->top)) ||
	    places_changed_under_old_name(machine, place->top))
		return SIGHT_RENAMED;
	/* If two users have renamed a folder, each version has its own name until the merge. */
	if (!is_agreeing && places_is_rival_name(machine, place->top))
		return SIGHT_RENAMED;
	return COUNTER_NONE;
}

void judge_sight(const struct machine *machine, const char *path, int number)
{
	struct write *write = write_of(number);
	const struct place place = place_of(path);
	const bool is_back = write->is_gone || write->hidden[machine->index] != 0;
	enum counter excuse;

	write->is_shared |= machine != write->author;
	if (is_back && !excuse_sight(machine, write, &place))
		losses_look_at_heads();
	excuse = excuse_sight(machine, write, &place);
	tally(excuse ? excuse : RULE_SIGHT);
	if (!is_back)
		return;
	if (!excuse && write->is_gone)
		wrong("%s sees write %d in %s, although all machines had agreed that it is gone",
		      machine->name, number, path);
	if (!excuse)
		wrong("%s sees write %d in %s again, after replacing or removing it", machine->name,
		      number, path);
	tally(SIGHT_NEEDED);
	if (write->is_gone) /* The user can change that old version. */
		places_exempt(place.top);
}

/* ---- rule 1 ---- */

/* A write that has not been acknowledged can be lost, and then what it has replaced must stay. */
static bool is_accounted_for(const struct write *write)
{
	if (write->is_readable || write->is_removed)
		return true;
	each_item (const struct write, later, &writes)
		if (later->replaced == number_of(write) &&
		    (later->is_acknowledged || later->is_present || is_accounted_for(later)))
			return true;
	return false;
}

/* Returns whether a machine that was reset has @write in a record, and reports that, or whether the
 * week of that record is over. */
static bool is_reported_after_reset(const struct write *write)
{
	each_machine (machine)
		if (facts[machine->index].was_reset && is_member(machine) &&
		    (time_passed() > facts[machine->index].reset_time + PROMISE_LASTS ||
		     earlier_is_unreturned(machine, number_of(write))))
			return true;
	return false;
}

bool judge_was_moved(int write)
{
	return write_of(write)->was_moved || places_moved_with_folder(write);
}

/* A salvage goes by path, so it does not find a file that was moved into a lost folder. */
static bool is_reported_after_move(const struct write *write)
{
	return write->is_present && judge_was_moved(number_of(write)) &&
	       earlier_is_reported(number_of(write));
}

/* Returns whether a hole hides @write, although a survivor has had it. */
static bool is_hidden(const struct write *write)
{
	return write->is_present && (write->is_acknowledged || write->importer) &&
	       !write->endangered && (!write->is_displaced || write->importer) &&
	       !write->folder_removed && !is_accounted_for(write) && !is_reported_after_move(write);
}

/* After several accidents, it suffices that a report names a version with the hidden @write. */
static bool may_stay_hidden(const struct write *write)
{
	return write->is_only_kept || losses_had_several_accidents();
}

/* Returns the exception by which the tree may lack @write. */
static enum counter excuse_loss(struct write *write)
{
	const int64_t age = time_passed() - period_began;

	if (is_hidden(write)) {
		write->is_only_kept =
		    may_stay_hidden(write) && earlier_read_reported(number_of(write));
		return write->is_only_kept ? LOST_BY_ACCIDENTS : COUNTER_NONE;
	}
	if (write->endangered) {
		write->is_awaited = !write->is_present && !write->is_displaced;
		return LOST_BY_DESTRUCTION;
	}
	if (write->folder_removed != 0) {
		write->promised_until = write->folder_removed + PROMISE_LASTS;
		return LOST_WITH_FOLDER;
	}
	if (write->is_displaced && !write->importer &&
	    (age > HOUR || has_full_disk || !peers_keep_records() ||
	     (facts[write->author->index].was_reset &&
	      chosen_has_declined(write->author, place_of(write->path).top)) ||
	     earlier_is_anywhere(number_of(write))))
		return LOST_BY_IMPORT;
	if (is_reported_after_reset(write))
		return LOST_BY_RESET;
	if (is_reported_after_move(write))
		return LOST_BY_MOVE;
	return COUNTER_NONE;
}

static void check_survival(struct write *write)
{
	enum counter excuse;

	if (!write->is_acknowledged && !write->importer)
		return;
	if (is_accounted_for(write)) {
		tally(write->importer ? RULE_IMPORTED : RULE_SURVIVAL);
		return;
	}
	excuse = excuse_loss(write);
	if (!excuse) {
		losses_tell_write(number_of(write));
		wrong("write %d, which %s saved as %s, is lost%s", number_of(write),
		      write->author->name, write->path,
		      write->importer ? ", although the dump has it" : "");
	}
	tally(excuse);
}

/* ---- rule 4 ---- */

/* A write that has come back is a new one, which anything can be in conflict with. */
static bool follows(int later, int earlier)
{
	if (write_of(later)->may_return || write_of(earlier)->may_return)
		return false;
	while (later != NO_WRITE && later != earlier)
		later = write_of(later)->replaced;
	return later == earlier;
}

/* ---- rule 5 ---- */

/* After a loss or a reset, the only readable version can be a record of another machine. */
static void check_version(struct write *write, struct machine *reader)
{
	const int64_t left = write->promised_until - time_passed();

	if (write->is_present || left <= 0)
		return;
	/* Earlier versions make room for present data. Rule 7 says what stays. */
	if (has_full_disk || write->endangered) {
		tally(has_full_disk ? VERSION_FULL_DISK : VERSION_DESTROYED);
		write->promised_until = 0;
		return;
	}
	tally(left < 2 * DAY ? RULE_SIXTH_DAY : RULE_VERSION);
	if (!earlier_is_in_versions(reader, number_of(write)) &&
	    !((losses_are_possible() || was_any_reset) && earlier_is_anywhere(number_of(write))))
		wrong(
		    "write %d of %s should stay for %s more, but %s finds it in no earlier version",
		    number_of(write), write->path, duration_text(left).s, reader->name);
}

/* ---- the end of a period ---- */

/* The write starts the next period as one that everybody has seen, or that is gone. */
static void carry_over(struct write *write, const struct buf *tree)
{
	const bool was_present = write->period < period && !write->is_gone;

	if (!was_present || write->is_removed || write->is_displaced || write->may_return)
		write->present_since = time_passed();
	if (write->is_readable && time_passed() >= write->present_since + PROMISE_AFTER)
		write->promised_until = time_passed() + PROMISE_LASTS;
	write->is_gone = !write->is_present;
	write->is_awaited &= write->is_gone;
	write->is_only_kept &= write->is_present && !write->is_readable && !write->was_dropped;
	write->is_acknowledged =
	    write->is_readable || write->is_only_kept || (write->is_present && write->endangered);
	if (write->is_readable)
		write->endangered = 0;
	write->is_removed = write->is_displaced = false;
	write->importer = NULL;
	write->is_agreed_copy = false;
	each_item (const struct shown, entry, tree)
		write->is_agreed_copy |=
		    entry->write == number_of(write) && place_of(entry->path).is_copy;
	if (!write->is_awaited)
		write->folder_removed = 0;
	write->folder_remover = NULL;
	/* A user can remove one of its two names. */
	write->may_return =
	    files_count_write(tree, number_of(write)) > 1 ? SIGHT_MOVED : COUNTER_NONE;
	/* A hole can delay the merge that removes the replaced write. */
	if (write->replaced != NO_WRITE &&
	    !(write->is_present && !write->is_readable && write_of(write->replaced)->is_readable))
		write->replaced = NO_WRITE;
	memset(write->hidden, 0, sizeof(write->hidden));
}

static void find_writes(const struct buf *tree)
{
	each_item (struct write, write, &writes)
		write->is_present = write->is_readable = false;
	each_item (const struct shown, entry, tree) {
		struct write *write;

		if (entry->write == ENTRY_FOLDER)
			continue;
		write = write_of(entry->write);
		write->is_present = true;
		write->was_moved |= places_is_in_former_root(entry->path);
		write->is_readable |= entry->access == ENTRY_READABLE;
		if (entry->access == ENTRY_BEHIND_ROT)
			write->endangered |= BY_DAMAGE;
	}
	each_item (struct write, write, &writes)
		if (write->is_patch && write->replaced != NO_WRITE)
			write->endangered |= write_of(write->replaced)->endangered;
}

int judge_find_hidden(const struct buf *tree)
{
	find_writes(tree);
	each_item (const struct write, write, &writes)
		if (is_hidden(write) &&
		    !(may_stay_hidden(write) && earlier_is_reported(number_of(write))))
			return number_of(write);
	return NO_WRITE;
}

static void begin_period(void)
{
	has_trouble = has_full_disk = has_destruction = has_import = false;
	restored = NULL;
	buf_reset(&forgetting_now);
	buf_reset(&set_back);
	buf_reset(&set_aside);
	each_machine (machine) {
		judge_done_sync(machine);
		facts[machine->index].was_reset = false;
		has_trouble |= machine->clock_error_ns != 0;
	}
	earlier_forget();
	losses_forget_accidents();
	period++;
	period_began = time_passed();
}

void judge_agreement(const struct buf *tree, struct machine *reader)
{
	tally(RULE_AGREEMENT);
	is_agreeing = true;
	each_item (const struct shown, entry, tree) {
		const struct place place = place_of(entry->path);

		if (may_doubt(place.top))
			places_exempt(place.top);
		each_machine (machine)
			if (entry->write != ENTRY_FOLDER && entry->access == ENTRY_READABLE)
				judge_sight(machine, entry->path, entry->write);
	}
	is_agreeing = false;
	find_writes(tree);
	each_item (struct write, write, &writes)
		check_survival(write);
	places_check(tree, follows);
	each_item (struct write, write, &writes)
		carry_over(write, tree);
	each_item (struct write, write, &writes)
		check_version(write, reader);
	begin_period();
}
