#include "tests/sim/world/random_run.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "tests/sim/world/copies.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/keeping.h"
#include "tests/sim/world/kubo/commands.h"
#include "tests/sim/world/last_copies.h"
#include "tests/sim/world/losses.h"
#include "tests/sim/world/memory.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/random_choices.h"
#include "tests/sim/world/random_end.h"
#include "tests/sim/world/random_users.h"
#include "tests/sim/world/reports.h"
#include "tests/sim/world/routes.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/clocks.h"
#include "tests/sim/world/system/network.h"
#include "util/container.h"

#define RESCUE_TIME (15 * SECOND) /* By then, even a resting peer has restored lost pins. */
#define STEPS 70
#define MEMBERS_MAX 4
#define ARRIVAL_TIME_MAX (30 * SECOND) /* Connected machines show a write within this time. */
/* A full disk leaves no credit, so the budget can delay an overwritten file for this time. */
#define BUDGET_DELAY_MAX (5 * MINUTE)
#define CLOCK_ERROR_MAX (400 * DAY)
#define LAST_DEATH_ONE_IN 3
#define RAFT_ONE_IN 6
#define RPC_ONLY_ONE_IN 4
#define FEW_ACTORS_ONE_IN 5
#define CHOICES_ONE_IN 2
#define BAD_DISKS_ONE_IN 4
/* With bad disks, the weights of the steps with the flag DISKS are multiplied by this. */
#define BAD_DISKS_FACTOR 3

static unsigned n_members;        /* including a dead one */
static struct machine *backed_up; /* whose backup is not restored yet, or NULL */
static bool has_dump, has_bad_disks, has_choices;
static char noted_time[TIME_NAME_MAX]; /* the time to which a user will rewind, or "" */
static struct run_events events;

static enum role choose_role(unsigned on_demand_one_in)
{
	return choose(on_demand_one_in) == 0 ? ON_DEMAND : HOLDER;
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

/* The last loss of pins on each machine. */
static struct lost_pins {
	struct buf blocks; /* struct cid: the blocks that Kubo pinned before */
	int64_t time;
} lost_pins[MACHINES_MAX];

static void note_pinned_block(void *blocks, const struct cid *block, const struct buf *bytes)
{
	item_add(blocks, block);
}

/* Replaces @ret by a struct cid for each block of each pin, even if that is not synced yet. */
static void list_pinned_blocks(const struct machine *machine, struct buf *ret)
{
	buf_reset(ret);
	list_each_entry (const struct node_pin, pin, &node_of(machine)->repository.pins, item)
		blocks_visit_tree(&pin->cid, note_pinned_block, ret);
}

/* A user's collection destroys what has lost its pin, if pinfs has had no time to notice that. */
static void destroy_unrescued(struct machine *machine)
{
	const struct lost_pins *lost = &lost_pins[machine->index];
	static struct buf pinned;

	if (time_running() > lost->time + RESCUE_TIME)
		return;
	list_pinned_blocks(machine, &pinned);
	each_item (const struct cid, block, &lost->blocks) {
		const struct block_copy *copy = node_copy(node_of(machine), block);
		bool is_pinned = false;

		each_item (const struct cid, other, &pinned)
			is_pinned |= node_copy(node_of(machine), other) == copy;
		if (copy->state != BLOCK_INTACT || is_pinned)
			continue;
		events.had_damage = true;
		spoil_block(machine, block, copies_block_text(block).s, BLOCK_MISSING);
	}
}

static void run_a_collection(struct machine *machine)
{
	destroy_unrescued(machine);
	if (choose(2))
		collect_garbage(machine);
	else
		collect_slowly(machine, choose_duration(100 * MILLISECOND, MINUTE));
	if (peer_of(machine) && choose(3) == 0)
		edit(machine);
}

/* Only pinfs can restore the pins before a collection, so the next one is its own. But pinfs
 * refuses that while it knows of a wrong block. */
static void lose_pins_of_kubo(struct machine *machine)
{
	struct lost_pins *lost = &lost_pins[machine->index];

	if (machine->is_disk_full)
		return;
	list_pinned_blocks(machine, &lost->blocks);
	lost->time = time_running();
	events.had_lost_pins = true;
	lose_pins(machine, choose(2));
	if (choose(3) == 0) {
		wait_for(choose_duration(MILLISECOND, 4 * SECOND));
		kill_pinfs(machine);
		start(machine);
	}
	collect_through_peer(machine);
}

/* Sometimes pinfs restarts, which empties its cache. */
static void damage_a_block(struct machine *machine)
{
	static const enum block_state states[] = { BLOCK_MISSING, BLOCK_EMPTY, BLOCK_WRONG };
	struct cid block;

	if (!copies_choose_block(machine, &block))
		return;
	events.had_damage = true;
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

/* Sometimes the machine starts with the wrong date. */
static void change_the_clock(struct machine *machine)
{
	const bool restarts = peer_of(machine) && choose(2);
	const int64_t error = choose_duration(MINUTE, CLOCK_ERROR_MAX);

	if (choose(3) == 0) {
		set_clocks_right();
		return;
	}
	if (restarts)
		stop(machine);
	set_clock_error(machine, choose(2) ? error : -error);
	if (error > events.clock_error_max)
		events.clock_error_max = error;
	if (restarts)
		start(machine);
}

/* ---- losses ---- */

static void add_block(void *blocks, const struct cid *cid, const struct buf *bytes)
{
	if (bytes)
		item_add(blocks, cid);
}

/* Chooses a block of the version that @machine shows as @folder. With @is_new, no other member has
 * the block. Returns false if there is none. */
static bool choose_block(struct machine *machine, const struct name *folder, bool is_new,
			 struct cid *ret)
{
	struct buf tops = BUF_INIT(0), blocks = BUF_INIT(0);
	unsigned n = 0;

	files_list_tops(machine, &tops);
	each_item (const struct top, top, &tops)
		if (strcmp(top->name, folder->s) == 0 && cid_defined(&top->version))
			blocks_visit_tree(&top->version, add_block, &blocks);
	each_item (const struct cid, block, &blocks) {
		bool is_shared = false;

		each_machine (other)
			is_shared |= other != machine && node_block(node_of(other), block);
		if (!(is_new && is_shared) && choose(++n) == 0)
			cid_copy(ret, block);
	}
	buf_deinit(&tops);
	buf_deinit(&blocks);
	return n > 0;
}

static void lose_a_block(struct machine *machine)
{
	const struct name folder = any_folder(machine);
	struct cid block;

	if (!choose_block(machine, &folder, false, &block))
		return;
	events.had_damage = true;
	destroy_block(&block);
	if (choose(2))
		notice_damage();
}

static void lose_a_cache(struct machine *machine)
{
	events.had_damage = events.had_lost_pins = true;
	destroy_cache(machine);
}

static void cut_an_upload(struct machine *machine)
{
	const struct name folder = any_folder(machine);
	struct cid unsent;

	block_kubo(machine);
	save(machine, any_file_in(&folder).s);
	save_large(machine, any_file_in(&folder).s);
	wait_for(choose_duration(4 * SECOND, 16 * SECOND));
	if (choose_block(machine, &folder, true, &unsent))
		send_all_but(machine, folder.s, &unsent);
}

static bool has_other_holder(const struct machine *machine)
{
	each_machine (other)
		if (other != machine && is_member(other) && !peer_is_on_demand(other))
			return true;
	return false;
}

/* One machine dies in a run, so that raft keeps its quorum. The only holder gets a successor. */
static void lose_a_machine(struct machine *machine)
{
	if (events.dead || (peers_have_raft() && !has_other_holder(machine)))
		return;
	if (peer_of(machine) && choose(2))
		cut_an_upload(machine);
	events.dead = machine;
	events.dead_returns = choose(2);
	if (backed_up == machine)
		backed_up = NULL;
	destroy_machine(machine);
	if (!has_other_holder(machine)) {
		each_machine (other)
			if (is_member(other))
				mend(other);
		add_member(&machines[n_members++], HOLDER);
		settle();
	}
	for (int i = 0; i < 4; i++) {
		struct machine *survivor = any_member();

		wait_for(choose_duration(SECOND, 32 * SECOND));
		if (peer_of(survivor))
			edit(survivor);
		if (peer_of(survivor) && !events.dead_returns && is_dead_machine_awaited() &&
		    choose(6) == 0)
			remove_peer(survivor, machine);
	}
}

/* ---- time ---- */

static void pause_a_while(struct machine *machine)
{
	wait_for(choose_duration(4 * SECOND, 2 * MINUTE));
}

static void let_hours_pass(struct machine *machine)
{
	const bool agrees = choose(2);

	if (agrees)
		settle();
	sleep_for(choose_duration(HOUR, 12 * DAY));
	if (agrees)
		settle();
	keeping_check();
}

/* The others go on working, and their earlier versions expire. */
static void stay_away(struct machine *machine)
{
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
	routes_await_keepalives();
	if (losses_look_at_heads() != HEADS_ARE_WHOLE)
		return;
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

/* Often, a folder is first given to certain machines, and another machine stops. The wait outlasts
 * its pings. */
static void wait_for_all_copies(struct machine *machine)
{
	struct machine *other = any_member();

	if (other != machine && peer_of(other) && choose(3)) {
		choose_copies(machine);
		wait_for(choose_duration(20 * SECOND, 40 * SECOND));
		stop(other);
	}
	reports_await_copies(machine, 45 * SECOND);
}

static void look_for_problems(struct machine *machine)
{
	expect_problem_if_stuck();
}

static void look_at_the_routes(struct machine *machine)
{
	expect_routes();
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

static void back_up_or_restore(struct machine *machine)
{
	struct machine *revived = backed_up;
	bool resumes = false;

	if (!backed_up) {
		take_a_backup(machine);
		return;
	}
	if (n_members < MEMBERS_MAX && choose(3) == 0) {
		revived = &machines[n_members++];
		events.has_clone = true;
		clone_backup(revived, backed_up);
	} else {
		resumes = !memory_has_unconnected_actor(revived) && choose(2);
		if (!resumes)
			restore(revived);
	}
	backed_up = NULL;
	if (choose(2))
		unplug(revived);
	if (resumes)
		resume_snapshot(revived);
	else
		start(revived);
	if (peer_of(revived))
		edit(revived);
}

static void export_or_import(struct machine *machine)
{
	if (has_dump)
		import_pins(machine);
	else
		export_pins(machine);
	events.had_import |= has_dump;
	has_dump = !has_dump;
}

static void note_the_time_or_rewind(struct machine *machine)
{
	struct buf folders = BUF_INIT(0);

	if (!*noted_time) {
		keeping_name_time(machine, noted_time);
		return;
	}
	if (files_list_past(machine, noted_time, &folders) == 0 && folders.len > 0) {
		rewind_to(machine, noted_time);
		events.had_import = true;
	}
	*noted_time = '\0';
	buf_deinit(&folders);
}

static void add_a_machine(struct machine *member)
{
	struct machine *newcomer = &machines[n_members];
	struct name shared, own;

	if (n_members >= MEMBERS_MAX)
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
	HARMS = 1 << 3,   /* It can harm the disk or the clock of a holder, which ends rule 7. */
	DISKS = 1 << 4,   /* Each run with bad disks has the step. */
	CHOICES = 1 << 5, /* Only runs with choices have the step. */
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
	{ remove_a_subfolder, 25, OPTIONAL },
	{ move_a_subfolder, 20, OPTIONAL },
	{ change_a_part, 40, OPTIONAL },
	{ sync_a_folder, 25, OPTIONAL },
	{ choose_copies, 10, OPTIONAL },
	{ make_a_choice, 80, CHOICES },
	{ make_room, 25, CHOICES },
	{ look_at_choices, 15, ANY_STATE | CHOICES },
	{ give_up_together, 25, OPTIONAL | CHOICES },
	{ crash_while_choosing, 20, OPTIONAL | CHOICES | HARMS },
	{ expect_choices_to_follow, 12, OPTIONAL | CHOICES },
	{ choose_copies, 40, OPTIONAL | CHOICES },
	{ remove_a_hole, 15, OPTIONAL },
	{ go_offline, 50, ANY_STATE },
	{ roam, 25, OPTIONAL | ANY_STATE },
	{ look_at_the_routes, 20, ANY_STATE },
	{ mend, 130, ANY_STATE },
	{ crash, 25, OPTIONAL | HARMS },
	{ crash_while_storing, 30, OPTIONAL | HARMS },
	{ lose_power_while_pinning, 15, OPTIONAL | DISKS | HARMS },
	{ restart, 20, OPTIONAL },
	{ lose_kubo, 20, OPTIONAL },
	{ run_a_collection, 60, OPTIONAL | ANY_STATE | DISKS },
	{ lose_pins_of_kubo, 12, OPTIONAL | DISKS | HARMS },
	{ damage_a_block, 60, OPTIONAL | DISKS | HARMS },
	{ scrub, 10, OPTIONAL | DISKS },
	{ fill_the_disk, 15, OPTIONAL | HARMS },
	{ change_the_clock, 20, OPTIONAL | ANY_STATE | HARMS },
	{ pause_a_while, 25, ANY_STATE },
	{ let_hours_pass, 16, OPTIONAL | ANY_STATE },
	{ stay_away, 6, OPTIONAL | ANY_STATE },
	{ expect_quick_arrival, 8, ANY_STATE },
	{ read_the_reports, 40 },
	{ wait_for_all_copies, 30, OPTIONAL },
	{ look_for_problems, 15, ANY_STATE },
	{ back_up_or_restore, 40, OPTIONAL | CRDT_ONLY | HARMS },
	{ export_or_import, 25, OPTIONAL },
	{ note_the_time_or_rewind, 15, OPTIONAL },
	{ reset_state, 15, OPTIONAL | CRDT_ONLY },
	{ lose_a_block, 20, OPTIONAL | HARMS },
	{ lose_a_cache, 12, OPTIONAL | ANY_STATE | HARMS },
	{ cut_an_upload, 15, OPTIONAL },
	{ lose_a_machine, 12, OPTIONAL | ANY_STATE },
	{ add_a_machine, 12, OPTIONAL | CRDT_ONLY | HARMS },
};

static void choose_weights(unsigned ret[ARRAY_LEN(steps)])
{
	for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
		const bool is_left_out = (steps[i].flags & OPTIONAL) && choose(5) < 3;

		ret[i] = is_left_out || ((steps[i].flags & CRDT_ONLY) && peers_have_raft())
			     ? 0
			     : steps[i].weight;
		if (!has_choices && (steps[i].flags & CHOICES))
			ret[i] = 0;
		if (has_bad_disks && (steps[i].flags & DISKS))
			ret[i] = BAD_DISKS_FACTOR * steps[i].weight;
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
	if (choose_routers(MEMBERS_MAX))
		n_members = choose(3) == 0 ? MEMBERS_MAX : 3;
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
		add_member(&machines[i], choose_role(has_choices ? 3 : 5));
	settle();
	each_machine (machine)
		if (is_member(machine))
			keeping_watch(machine);
	make_a_folder(alice);
}

void random_run(void)
{
	unsigned weights[ARRAY_LEN(steps)];

	allow_failed_steps();
	if (choose(RAFT_ONE_IN) == 0)
		peers_use_raft();
	has_bad_disks |= choose(BAD_DISKS_ONE_IN) == 0;
	has_choices |= choose(CHOICES_ONE_IN) == 0;
	choose_weights(weights);
	begin();
	for (unsigned i = 0; i < STEPS; i++) {
		const struct step *step = choose_step(weights);
		struct machine *machine = any_member();

		if (step->flags & HARMS)
			keeping_end();
		if (peer_of(machine) || (step->flags & ANY_STATE))
			step->take(machine);
		wait_for(choose_duration(30 * MILLISECOND, 8 * SECOND));
		copies_check();
		chosen_check();
		last_copies_check();
		losses_look_at_heads();
	}
	if (choose(LAST_DEATH_ONE_IN) == 0)
		lose_a_machine(any_member());
	random_end(&events);
}

void random_run_with_bad_disks(void)
{
	has_bad_disks = true;
	random_run();
}

void random_run_with_choices(void)
{
	has_choices = true;
	random_run();
}
