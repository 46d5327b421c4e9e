#include "tests/sim/world/random_end.h"

#include <stdio.h>

#include "tests/sim/world/copies.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/keeping.h"
#include "tests/sim/world/losses.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/random_choices.h"
#include "tests/sim/world/random_users.h"
#include "tests/sim/world/routes.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/clocks.h"
#include "tests/sim/world/tally.h"
#include "tracker/tracker.h"
#include "types/cid_block.h"

#define WEEK_ONE_IN 4 /* One of so many runs looks back on the sixth day. */
#define COLLECTION_MINUTES 5
#define SYNC_TIME_MAX (5 * MINUTE)

static bool may_hold(const struct machine *machine)
{
	return is_member(machine) && (!peer_is_on_demand(machine) || chosen_any());
}

static bool can_be_changed(const struct top *top)
{
	return !strchr(top->name, '~') && !losses_is_gone(&top->version);
}

/* These reports are true, and last until a user has read them. */
static void dismiss_reports(const struct run_events *events)
{
	each_machine (machine) {
		if (!is_member(machine))
			continue;
		files_dismiss(machine, "names_removed");
		files_dismiss(machine, "version_not_returned");
		if (events->had_import)
			files_dismiss(machine, "import_undone");
		if (events->has_clone)
			files_dismiss(machine, "kubo_changed");
		if (events->had_lost_pins)
			files_dismiss(machine, "kubo_lost_pins");
		if (events->had_lost_pins || events->had_damage)
			files_dismiss(machine, "collection_failed");
		else if (chosen_any() && files_has_problem(machine, PROBLEM_COLLECTION_FAILED))
			collect_through_peer(machine); /* The user has tried it during a fault. */
	}
}

/* Replaces files that have been there for hours, and looks for them on the sixth day. */
static void look_back_after_six_days(void)
{
	each_machine (machine)
		if (may_hold(machine) && losses_look_at_heads() == HEADS_ARE_WHOLE)
			keeping_watch(machine);
	edit(any_member());
	settle();
	tell("all machines sleep for 2 hours");
	time_skip(2 * HOUR);
	settle();
	keeping_check();
	for (int i = 0; i < 3; i++)
		edit(any_member());
	settle();
	sleep_for(6 * DAY);
	settle();
	keeping_check();
}

/* In a repository that pinfs has not created, the user removes the pins that a reset has left, if
 * they lack a block. */
static void remove_broken_leftovers(struct machine *machine)
{
	struct node *node = node_of(machine);
	struct buf broken = BUF_INIT(0);

	list_each_entry (const struct node_pin, pin, &node->repository.pins, item)
		if (!node_walk(node, &pin->cid, pin->is_recursive, NULL, NULL))
			item_add(&broken, &pin->cid);
	each_item (const struct cid, pinned, &broken) {
		const struct cid root = copies_root_of(machine, pinned);

		if (copies_is_wanted(machine, &root) ||
		    !(copies_is_left_by_reset(machine, pinned) ||
		      copies_is_left_by_reset(machine, &root)))
			continue;
		if (node_find_pin(node, pinned))
			node_unpin(node_find_pin(node, pinned));
	}
	buf_deinit(&broken);
}

static bool is_only_member(const struct machine *member)
{
	each_machine (machine)
		if (machine != member && is_member(machine))
			return false;
	return true;
}

static void expect_garbage_to_go(struct machine *machine)
{
	static const char text[] = "garbage";
	static struct buf problems;
	struct cid garbage;

	cid_of_block(CODEC_RAW, text, sizeof(text), &garbage);
	need(node_store(node_of(machine), &garbage, text, sizeof(text)));
	wait_for(MILLISECOND);
	if (node_of(machine)->is_rpc_only)
		remove_broken_leftovers(machine);
	collect_through_peer(machine);
	for (int i = 0; i < COLLECTION_MINUTES && node_block(node_of(machine), &garbage); i++)
		wait_for(MINUTE);
	if (node_of(machine)->is_rpc_only && node_block(node_of(machine), &garbage))
		collect_through_peer(machine);
	/* After its start, a lone survivor still pins an upload that a power failure has torn. */
	if (node_block(node_of(machine), &garbage) && is_only_member(machine) &&
	    files_has_problem(machine, PROBLEM_COLLECTION_FAILED)) {
		wait_for((TRACKER_BEHIND_MS * MILLISECOND) - (COLLECTION_MINUTES * MINUTE));
		collect_through_peer(machine);
	}
	files_check_health(machine, &problems);
	if (node_block(node_of(machine), &garbage))
		wrong("the collection of %s frees nothing:\n%s", machine->name,
		      (char *)problems.data);
}

static void expect_work_to_go_on(void)
{
	each_item (const struct top, top, agreed_folders()) {
		struct machine *machine = any_member();
		struct name path;

		if (!can_be_changed(top))
			continue;
		snprintf(path.s, sizeof(path.s), "%.100s/last.txt", top->name);
		if (save(machine, path.s) < 0 || !sync_folder(machine, top->name, SYNC_TIME_MAX))
			wrong("%s cannot store %s, a week after the loss", machine->name, path.s);
		tally(RULE_WORK_AFTER_LOSS);
	}
	settle();
	expect_records();
}

static void expect_own_copies(void)
{
	bool may_change = false;

	each_item (const struct top, top, agreed_folders())
		each_machine (machine)
			if (is_member(machine) && chosen_keeps(machine, top->name) &&
			    !strchr(top->name, '~') && !should_hold(machine, &top->version))
				may_change |= set_copies(machine, top->name, "all");
	/* A salvage can wait for its turn for longer than an agreement takes. */
	if (losses_look_at_heads() != HEADS_ARE_WHOLE) {
		wait_for(MINUTE);
		may_change = true;
	}
	if (may_change)
		settle();
	each_machine (machine)
		if (may_hold(machine))
			expect_own_copy(machine);
}

/* Rule 11. */
static void expect_small_loss(void)
{
	if (choose(WEEK_ONE_IN) == 0)
		look_back_after_six_days();
	if (time_passed() < losses_last_time() + 8 * DAY) {
		sleep_for(losses_last_time() + 8 * DAY - time_passed());
		settle();
	}
	each_machine (machine)
		if (is_member(machine))
			expect_garbage_to_go(machine);
	expect_work_to_go_on();
	expect_holes_listed();
}

void random_end(const struct run_events *events)
{
	set_clocks_right();
	settle();
	expect_routes();
	keeping_check();
	dismiss_reports(events);
	if (events->dead || losses_look_at_heads() != HEADS_ARE_WHOLE) {
		expect_small_loss();
	} else {
		expect_choices_met();
		expect_no_problem_if_whole();
		if (choose(WEEK_ONE_IN) == 0) {
			look_back_after_six_days();
			expect_versions_to_end(2 * DAY + 2 * events->clock_error_max);
		}
	}
	expect_own_copies();
	if (events->dead && events->dead_returns) {
		revive_machine(events->dead);
		settle();
		expect_records();
	}
	if (events->dead)
		look_at_choices(any_member());
}
