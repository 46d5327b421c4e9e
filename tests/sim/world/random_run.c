#include "tests/sim/world/random_run.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "tests/sim/world/copies.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/kubo/commands.h"
#include "tests/sim/world/memory.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/reports.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/clocks.h"
#include "tests/sim/world/system/network.h"
#include "util/container.h"

#define STEPS 70
#define MEMBERS_MAX 4
#define ARRIVAL_TIME_MAX (30 * SECOND) /* Connected machines show a write within this time. */
/* A full disk leaves no credit, so the budget can delay an overwritten file for this time. */
#define BUDGET_DELAY_MAX (5 * MINUTE)
#define CLOCK_ERROR_MAX (400 * DAY)
#define DUMP_AGE_MAX (45 * MINUTE) /* No version expires sooner. */
#define RAFT_ONE_IN 6
#define RPC_ONLY_ONE_IN 4
#define FEW_ACTORS_ONE_IN 5
#define BAD_DISKS_ONE_IN 4
/* With bad disks, the weights of the steps with the flag DISKS are multiplied by this. */
#define BAD_DISKS_FACTOR 3

static unsigned n_members, n_folders;
static struct machine *backed_up; /* whose backup is not restored yet, or NULL */
static int64_t dump_time;         /* the time_passed of a dump that is not imported yet, or 0 */
static struct buf made_twice;     /* the names that two users have given to new folders */
static bool had_wrong_clock, may_collect_garbage, has_long_absences, has_bad_disks;
static bool had_damage, had_lost_pins, has_clone;

/* Returns a duration from @shortest to @longest. Each doubling is equally likely. */
static int64_t choose_duration(int64_t shortest, int64_t longest)
{
	unsigned doublings = 0;
	int64_t low;

	while (shortest << (doublings + 1) <= longest)
		doublings++;
	low = shortest << choose(doublings);
	return roll_between(DICE_PLAN, low, 2 * low);
}

/* After a long absence, a machine without copies may be unable to store a change, because its base
 * has expired. docs/recovery.md describes that limit. */
static enum role choose_role(unsigned on_demand_one_in)
{
	return !has_long_absences && choose(on_demand_one_in) == 0 ? ON_DEMAND : HOLDER;
}

/* ---- what users choose ---- */

struct name {
	char s[NAME_BYTES];
};

/* Returns a name that no folder has had. */
static struct name new_folder(void)
{
	struct name name;

	snprintf(name.s, sizeof(name.s), "folder%u", ++n_folders);
	return name;
}

/* Returns one of the folders that the user sees, or a new name if there is none. A user leaves
 * versions alone that are not merged yet. */
static struct name any_folder(struct machine *machine)
{
	struct buf tops = BUF_INIT(0);
	struct name name = { "" };
	unsigned n = 0;

	files_list_tops(machine, &tops);
	each_item (const struct top, top, &tops)
		if (!strchr(top->name, '~') && choose(++n) == 0)
			memcpy(name.s, top->name, sizeof(name.s));
	buf_deinit(&tops);
	return n > 0 ? name : new_folder();
}

/* There are few names, so that users often meet in one file. */
static struct name any_file_in(const struct name *folder)
{
	static const char *const files[] = { "a.txt", "b.txt", "c.txt", "sub/d.txt", "sub/e.txt" };
	struct name path;

	snprintf(path.s, sizeof(path.s), "%.100s/%s", folder->s, files[choose(ARRAY_LEN(files))]);
	return path;
}

static struct name any_file(struct machine *machine)
{
	const struct name folder = any_folder(machine);

	return any_file_in(&folder);
}

/* ---- steps of users ---- */

static void edit(struct machine *machine)
{
	if (choose(2))
		save(machine, any_file(machine).s);
	else
		write_file(machine, any_file(machine).s);
}

static void read_a_file(struct machine *machine)
{
	look(machine, any_file(machine).s);
}

static void remove_a_file(struct machine *machine)
{
	remove_file(machine, any_file(machine).s);
}

static void move_a_file(struct machine *machine)
{
	const struct name from = any_file(machine), to = any_file(machine);

	move_file(machine, from.s, to.s);
}

static void resolve_a_conflict(struct machine *machine)
{
	struct buf tree = BUF_INIT(0);

	files_read_tree(machine, any_folder(machine).s, &tree);
	each_item (const struct shown, entry, &tree) {
		if (strstr(entry->path, ".conflict-")) {
			remove_file(machine, entry->path);
			break;
		}
	}
	buf_deinit(&tree);
}

/* Sometimes a second user has the same idea. */
static void make_a_folder(struct machine *machine)
{
	const struct name folder = new_folder();
	struct machine *other = any_member();

	save(machine, any_file_in(&folder).s);
	if (peer_of(other) && choose(3) == 0) {
		save(other, any_file_in(&folder).s);
		need(buf_append(&made_twice, folder.s, strlen(folder.s) + 1) == 0);
	}
}

/* Returns whether @name can be one of two new folders that are not merged yet. If a user renames or
 * removes that one, the other one keeps its suffix, as docs/dev/merging.md says. */
static bool has_unmerged_namesake(struct machine *machine, const char *name)
{
	struct buf names = BUF_INIT(0);
	bool has_suffixed = false;

	if (!names_contain(&made_twice, name))
		return false;
	files_list_names(machine, &names);
	buf_each_text (listed, &names)
		has_suffixed |=
		    strncmp(listed, name, strlen(name)) == 0 && listed[strlen(name)] == '~';
	buf_deinit(&names);
	return has_suffixed;
}

/* Returns whether collections may delete the version of the folder @name before @machine has
 * fetched it. A rename can then not be stored, as docs/recovery.md says. */
static bool may_vanish_unfetched(struct machine *machine, const char *name)
{
	struct buf names = BUF_INIT(0);
	const int r = may_collect_garbage ? files_list_folder(machine, name, &names) : 0;

	buf_deinit(&names);
	return r < 0 && r != -ENOENT;
}

static void rename_a_folder(struct machine *machine)
{
	const struct name from = any_folder(machine), to = new_folder();

	if (!has_unmerged_namesake(machine, from.s) && !may_vanish_unfetched(machine, from.s))
		rename_folder(machine, from.s, to.s);
}

static void remove_a_folder(struct machine *machine)
{
	const struct name folder = any_folder(machine);

	if (!has_unmerged_namesake(machine, folder.s))
		remove_folder(machine, folder.s);
}

/* ---- faults ---- */

static void go_offline(struct machine *machine)
{
	struct machine *other = any_member();

	if (other != machine && choose(3) == 0)
		cut_link(machine, other);
	else
		unplug(machine);
}

static void crash(struct machine *machine)
{
	if (choose(2))
		kill_pinfs(machine);
	else
		cut_power(machine);
	if (choose(3))
		start(machine);
}

/* Storing a version takes about six syncs, and so does merging. */
static void crash_while_storing(struct machine *machine)
{
	const struct name path = any_file(machine);
	struct machine *victim = choose(3) ? machine : any_member();

	if (!peer_of(victim))
		return;
	victim->syncs_until_freeze = 1 + (unsigned)choose(10);
	save(machine, path.s);
	if (!victim->is_frozen)
		fiber_wait(victim, time_running() + 10 * SECOND);
	crash(victim);
}

/* The power of any machine fails when its Kubo has just pinned something. */
static void lose_power_while_pinning(struct machine *machine)
{
	struct machine *victim = any_member();

	save(machine, any_file(machine).s);
	if (!peer_of(victim) || !wait_for_pin(victim, 10 * SECOND))
		return;
	cut_power(victim);
	if (choose(3) == 0)
		collect_garbage(victim);
	if (choose(3))
		start(victim);
}

static void restart(struct machine *machine)
{
	stop(machine);
	if (choose(2))
		start(machine);
}

static void lose_kubo(struct machine *machine)
{
	if (choose(2))
		stop_kubo(machine);
	else
		block_kubo(machine);
}

static void run_a_collection(struct machine *machine)
{
	if (choose(2))
		collect_garbage(machine);
	else
		collect_slowly(machine, choose_duration(100 * MILLISECOND, MINUTE));
	if (peer_of(machine) && choose(3) == 0)
		edit(machine);
}

/* Only pinfs can restore the pins before a collection, so the next one is its own. */
static void lose_pins_of_kubo(struct machine *machine)
{
	if (machine->is_disk_full)
		return;
	had_lost_pins = true;
	lose_pins(machine, choose(2));
	if (choose(3) == 0) {
		wait_for(choose_duration(MILLISECOND, 4 * SECOND));
		kill_pinfs(machine);
		start(machine);
	}
	collect_through_peer(machine);
}

static bool has_damage(const struct machine *machine)
{
	return node_last_spoiled(node_of(machine)) != 0;
}

/* The last intact copy of a block is never damaged: another machine counts a copy with the block,
 * and only one machine has damage at a time. Sometimes pinfs restarts, which empties its cache. */
static void damage_a_block(struct machine *machine)
{
	static const enum block_state states[] = { BLOCK_MISSING, BLOCK_EMPTY, BLOCK_WRONG };
	struct cid block;

	each_machine (other)
		if (has_damage(other))
			machine = other;
	if (!copies_choose_block(machine, &block))
		return;
	had_damage = true;
	spoil_block(machine, &block, copies_block_text(&block).s,
		    states[choose(ARRAY_LEN(states))]);
	if (choose(3) == 0) {
		stop(machine);
		start(machine);
	}
	if (choose(4) == 0)
		run_a_collection(machine);
	if (peer_of(machine) && choose(3) == 0)
		scrub(machine);
}

/* Call it before a step that can outlast the intact copies of damaged blocks. */
static void end_damage(void)
{
	each_machine (machine)
		if (has_damage(machine))
			settle();
}

/* The time of the cluster is that of most machines, so only one clock is wrong at a time. */
static void change_the_clock(struct machine *machine)
{
	int64_t error;

	set_clocks_right();
	if (choose(3) == 0)
		return;
	error = choose_duration(MINUTE, CLOCK_ERROR_MAX);
	set_clock_error(machine, choose(2) ? error : -error);
	had_wrong_clock = true;
}

/* ---- time ---- */

static void pause_a_while(struct machine *machine)
{
	wait_for(choose_duration(4 * SECOND, 2 * MINUTE));
}

static void let_hours_pass(struct machine *machine)
{
	settle();
	sleep_for(choose_duration(HOUR, 6 * DAY));
	settle();
}

/* The others go on working, and their earlier versions expire. */
static void stay_away(struct machine *machine)
{
	end_damage();
	unplug(machine);
	for (int month = 0; month < 2; month++) {
		each_machine (other)
			if (peer_of(other))
				edit(other);
		wait_for(5 * SECOND);
		sleep_for(roll_between(DICE_PLAN, 20 * DAY, 45 * DAY));
		collect_garbage(any_member());
	}
}

static void expect_quick_arrival(struct machine *machine)
{
	struct name path;
	int64_t deadline;
	int write;

	settle();
	path = any_file(machine);
	write = save(machine, path.s);
	if (write < 0)
		wrong("%s cannot write %s, although nothing is broken", machine->name, path.s);
	deadline = time_running() + ARRIVAL_TIME_MAX;
	if (had_full_disk_within(BUDGET_DELAY_MAX + MINUTE))
		deadline += BUDGET_DELAY_MAX;
	each_machine (other)
		if (is_member(other))
			expect_within(deadline - time_running(), other, path.s, write);
}

static void read_the_reports(struct machine *machine)
{
	reports_check(machine);
}

static void look_for_problems(struct machine *machine)
{
	expect_problem_if_stuck();
}

/* ---- backups, dumps and new machines ---- */

/* The snapshot is taken in the middle of work on one folder. */
static void take_a_backup(struct machine *machine)
{
	const struct name folder = any_folder(machine);

	backed_up = machine;
	save(machine, any_file_in(&folder).s);
	wait_for(choose_duration(SECOND, 16 * SECOND));
	if (choose(2))
		save(machine, any_file_in(&folder).s);
	back_up(machine);
	save(machine, any_file_in(&folder).s);
}

static bool has_other_holder(const struct machine *machine)
{
	each_machine (other)
		if (other != machine && is_member(other) && !peer_is_on_demand(other))
			return true;
	return false;
}

/* A step that destroys the state of a machine begins with an agreement, and spares the only holder.
 * Otherwise it could destroy the only copy of a write. */
static void back_up_or_restore(struct machine *machine)
{
	struct machine *revived = backed_up;
	bool resumes = false;

	if (!backed_up) {
		end_damage();
		take_a_backup(machine);
		return;
	}
	settle();
	if (n_members < MEMBERS_MAX && choose(3) == 0) {
		revived = &machines[n_members++];
		has_clone = true;
		clone_backup(revived, backed_up);
	} else if (has_other_holder(revived)) {
		resumes = !memory_has_unconnected_actor(revived) && choose(2);
		if (!resumes)
			restore(revived);
	} else {
		return;
	}
	backed_up = NULL;
	if (choose(2))
		unplug(revived);
	if (resumes)
		resume_snapshot(revived);
	else
		start(revived);
	edit(revived);
}

/* The content of an old dump can be gone, and the manual says what an import leaves then. So
 * can that of a version that a collection has deleted, and that is replaced before it is sent
 * again. */
static void export_or_import(struct machine *machine)
{
	if (dump_time == 0 || (may_collect_garbage && time_passed() > dump_time + DUMP_AGE_MAX)) {
		if (may_collect_garbage)
			settle();
		export_pins(machine);
		dump_time = time_passed();
	} else {
		import_pins(machine);
		dump_time = 0;
	}
}

static void reset(struct machine *machine)
{
	settle();
	reset_state(machine);
}

static void add_a_machine(struct machine *member)
{
	struct machine *newcomer = &machines[n_members];
	struct name shared, own;

	if (n_members == MEMBERS_MAX)
		return;
	settle();
	shared = any_folder(member);
	snprintf(own.s, sizeof(own.s), "own.%s", newcomer->name);
	n_members++;
	set_up(newcomer, choose_role(3));
	for (int i = 0; i < 3; i++) {
		save(newcomer, any_file_in(choose(2) ? &shared : &own).s);
		wait_for(choose_duration(100 * MILLISECOND, 8 * SECOND));
	}
	if (choose(2))
		kill_pinfs(newcomer);
	join(newcomer);
	if (choose(3) == 0) {
		wait_for(choose_duration(MILLISECOND, 4 * SECOND));
		crash(newcomer);
	}
	settle();
}

/* ---- the plan ---- */

enum step_flags {
	OPTIONAL =
	    1 << 0, /* Each run has only some of these, so that rare pairs meet more often. */
	ANY_STATE = 1 << 1, /* The pinfs of the machine need not run. */
	CRDT_ONLY = 1 << 2,
	COLLECTS = 1 << 3, /* A Kubo collects garbage. */
	DISKS = 1 << 4,    /* Each run with bad disks has the step. */
};

static const struct step {
	void (*take)(struct machine *machine);
	unsigned weight, flags;
} steps[] = {
	{ edit, 300 },
	{ read_a_file, 80 },
	{ remove_a_file, 50 },
	{ move_a_file, 40, OPTIONAL },
	{ resolve_a_conflict, 20 },
	{ make_a_folder, 15 },
	{ rename_a_folder, 20, OPTIONAL },
	{ remove_a_folder, 12, OPTIONAL },
	{ go_offline, 50, ANY_STATE },
	{ mend, 130, ANY_STATE },
	{ crash, 25, OPTIONAL },
	{ crash_while_storing, 30, OPTIONAL },
	{ lose_power_while_pinning, 15, OPTIONAL | DISKS | COLLECTS },
	{ restart, 20, OPTIONAL },
	{ lose_kubo, 20, OPTIONAL },
	{ run_a_collection, 60, OPTIONAL | ANY_STATE | DISKS | COLLECTS },
	{ lose_pins_of_kubo, 12, OPTIONAL | DISKS | COLLECTS },
	{ damage_a_block, 60, OPTIONAL | DISKS | COLLECTS },
	{ scrub, 10, OPTIONAL | DISKS },
	{ fill_the_disk, 15, OPTIONAL },
	{ change_the_clock, 20, OPTIONAL | ANY_STATE },
	{ pause_a_while, 25, ANY_STATE },
	{ let_hours_pass, 16, OPTIONAL | ANY_STATE },
	{ stay_away, 6, OPTIONAL | ANY_STATE | COLLECTS },
	{ expect_quick_arrival, 8, ANY_STATE },
	{ read_the_reports, 40 },
	{ look_for_problems, 15, ANY_STATE },
	{ back_up_or_restore, 40, OPTIONAL | CRDT_ONLY },
	{ export_or_import, 25, OPTIONAL },
	{ reset, 10, OPTIONAL | CRDT_ONLY },
	{ add_a_machine, 12, OPTIONAL | CRDT_ONLY },
};

static void choose_weights(unsigned ret[ARRAY_LEN(steps)])
{
	for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
		const bool is_left_out = (steps[i].flags & OPTIONAL) && choose(5) < 3;

		ret[i] = is_left_out || ((steps[i].flags & CRDT_ONLY) && peers_have_raft())
			     ? 0
			     : steps[i].weight;
		if (has_bad_disks && (steps[i].flags & DISKS))
			ret[i] = BAD_DISKS_FACTOR * steps[i].weight;
		has_long_absences |= ret[i] > 0 && steps[i].take == stay_away;
		may_collect_garbage |= ret[i] > 0 && (steps[i].flags & COLLECTS);
	}
}

static const struct step *choose_step(const unsigned weights[ARRAY_LEN(steps)])
{
	const struct step *chosen = NULL;
	unsigned sum = 0;

	for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
		sum += weights[i];
		if (choose(sum) < weights[i])
			chosen = &steps[i];
	}
	need(chosen);
	return chosen;
}

static void begin(void)
{
	const int64_t delay = choose_duration(500 * MICROSECOND, 128 * MILLISECOND);
	const int64_t transfer = choose_duration(MILLISECOND, 2 * SECOND);

	n_members = peers_have_raft() ? 3 : 2 + (unsigned)choose(2);
	tell("the cluster uses %s; a packet takes up to %s, and a block %s more",
	     peers_have_raft() ? "raft" : "crdt", duration_text(delay).s,
	     duration_text(transfer).s);
	network_set_delay(delay);
	commands_set_transfer_time(transfer);
	for (unsigned i = 0; i < MEMBERS_MAX; i++)
		if (choose(RPC_ONLY_ONE_IN) == 0)
			use_only_rpc(&machines[i]);
	if (choose(FEW_ACTORS_ONE_IN) == 0) {
		const unsigned limit = 4 + (unsigned)choose(3);

		tell("edits forget beyond %u actors", limit);
		peers_limit_actors(limit);
	}
	set_up(alice, HOLDER);
	for (unsigned i = 1; i < n_members; i++)
		add_member(&machines[i], choose_role(5));
	settle();
	make_a_folder(alice);
}

static void finish(void)
{
	set_clocks_right();
	settle();
	/* These reports are true, and last until a user has read them. */
	each_machine (machine) {
		if (!is_member(machine))
			continue;
		files_dismiss(machine, "names_removed");
		if (has_clone)
			files_dismiss(machine, "kubo_changed");
		if (had_lost_pins)
			files_dismiss(machine, "kubo_lost_pins");
		if (had_lost_pins || had_damage)
			files_dismiss(machine, "collection_failed");
	}
	expect_no_problem_if_whole();
	if (choose(3) == 0)
		expect_versions_to_end(8 * DAY + (had_wrong_clock ? 2 * CLOCK_ERROR_MAX : 0));
	each_machine (machine)
		if (is_member(machine) && !peer_is_on_demand(machine))
			expect_own_copy(machine);
}

void random_run(void)
{
	unsigned weights[ARRAY_LEN(steps)];

	allow_failed_steps();
	if (choose(RAFT_ONE_IN) == 0)
		peers_use_raft();
	has_bad_disks |= choose(BAD_DISKS_ONE_IN) == 0;
	choose_weights(weights);
	begin();
	for (unsigned i = 0; i < STEPS; i++) {
		const struct step *step = choose_step(weights);
		struct machine *machine = any_member();

		if (peer_of(machine) || (step->flags & ANY_STATE))
			step->take(machine);
		wait_for(choose_duration(30 * MILLISECOND, 8 * SECOND));
		copies_check();
	}
	finish();
}

void random_run_with_bad_disks(void)
{
	has_bad_disks = true;
	random_run();
}
