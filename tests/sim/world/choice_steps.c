#include "tests/sim/world/choice_steps.h"

#include <errno.h>

#include "tests/sim/world/causes.h"
#include "tests/sim/world/copies.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/keeping.h"
#include "tests/sim/world/last_copies.h"
#include "tests/sim/world/losses.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/places.h"
#include "tests/sim/world/record_ages.h"
#include "tests/sim/world/reports.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/tally.h"

#define POLL_TIME (10 * SECOND)
#define MOVE_TIME_MAX (15 * MINUTE) /* as long as an agreement may take */
#define NEWS_TIME MINUTE            /* Connected members know each other's choices by then. */

static bool were_copies_set;
static int64_t last_choice;

/* The command is refused if too few machines are running. */
bool set_copies(struct machine *machine, const char *name, const char *copies)
{
	int r;

	tell("%s writes \"%s %s\" to status/copies", machine->name, copies, name);
	were_copies_set = true;
	r = files_choose_copies(machine, name, copies);
	if (r != -ENOSPC)
		return succeeds(machine, r);
	tell("  that fails: %s", files_error());
	return false;
}

bool say(struct machine *machine, enum choice choice, const char *name)
{
	const bool is_informed = !judge_may_change_under(NULL) && !losses_are_possible() &&
				 (last_choice == 0 || time_running() > last_choice + NEWS_TIME);
	bool is_only_keeper;
	int r;

	chosen_check();
	last_copies_check();
	is_only_keeper = chosen_count_keepers(name) == 1 && chosen_keeps(machine, name);
	tell("%s writes \"%s %s\" to status/keep", machine->name, choice_word(choice), name);
	chosen_attempt(machine, name, choice);
	r = files_choose_keep(machine, name, choice_word(choice));
	if (r == -ENOSPC && choice != CHOICE_YES && (is_only_keeper || !is_informed)) {
		tell("  that fails: %s", files_error());
		tally(RULE_CHOICE_REFUSED);
		return false;
	}
	if (!succeeds(machine, r))
		return false;
	if (choice == CHOICE_NO && is_only_keeper && is_informed && is_listed(machine, name))
		wrong("%s gives up %s, although no other machine wants it", machine->name, name);
	last_choice = time_running();
	chosen_done(machine, name, choice);
	return true;
}

void free_space(struct machine *machine)
{
	tell("%s writes to ipfs/gc", machine->name);
	judge_note_trouble();
	causes_note_outage();
	if (files_request(machine, cluster_request_new(CLUSTER_GC)) < 0)
		tell("  that fails: %s", files_error());
	keeping_forget(machine);
	record_ages_forget(machine);
}

/* Only pinfs knows which of the willing machines it has chosen for a folder with a number. */
bool should_hold(struct machine *machine, const struct cid *version)
{
	const enum choice choice = chosen_for_version(machine, version);

	if (choice != CHOICE_AUTO)
		return choice == CHOICE_YES;
	return !peer_is_on_demand(machine) &&
	       (!were_copies_set || copies_is_wanted(machine, version));
}

void expect_choice(struct machine *machine, enum choice choice, const char *name)
{
	chosen_check();
	if (chosen_for(machine, name) != choice)
		wrong("status/keep of %s should say \"%s %s\"", machine->name, choice_word(choice),
		      name);
}

/* ---- folders that nobody wants ---- */

/* A `yes` may have followed a rename since the users have last read status/keep. */
static bool is_unwanted(const char *name)
{
	if (chosen_count_keepers(name) > 0)
		return false;
	chosen_check();
	return chosen_count_keepers(name) == 0;
}

int check_wanted(const struct buf *tops, struct err *e)
{
	each_item (const struct top, top, tops)
		if (chosen_any() && is_unwanted(top->name))
			return err_set(e, -EAGAIN, "nobody wants %s, and nobody reports that",
				       top->name);
	return 0;
}

static bool is_reported(enum problem_kind kind)
{
	each_machine (machine)
		if (is_member(machine) && files_has_problem(machine, kind))
			return true;
	return false;
}

void adopt_if_asked(void)
{
	struct buf heads = BUF_INIT(0);

	if (!chosen_any())
		return;
	if (is_reported(PROBLEM_FOLDER_UNWANTED))
		tally(RULE_UNWANTED);
	else if (!is_dead_machine_awaited())
		return;
	chosen_check();
	each_machine (machine) {
		if (is_member(machine)) {
			files_list_tops(machine, &heads);
			files_list_heads(machine, &heads);
		}
	}
	each_item (const struct top, head, &heads)
		if (chosen_count_keepers(head->name) == 0)
			say(any_member(), CHOICE_YES, place_of(head->name).top);
	buf_deinit(&heads);
}

/* ---- rule 16 ---- */

static int check_number(struct machine *reader, const struct pinned_version *head, struct err *e)
{
	const unsigned n_keepers = chosen_count_keepers(head->name);
	struct cluster_copies shown;
	unsigned n = 0;

	if (head->number > n_keepers) {
		if (is_reported(PROBLEM_TOO_FEW_COPIES))
			set_copies(reader, head->name, "all");
		return err_set(e, -EAGAIN, "too few machines want %s, and nobody reports that",
			       head->name);
	}
	each_machine (machine) {
		if (!is_member(machine) || !chosen_keeps(machine, head->name))
			continue;
		if (files_is_pinned(machine, &head->cid, head->name))
			n++;
		else if (head->number == 0 || chosen_for(machine, head->name) == CHOICE_YES)
			return err_set(e, -EAGAIN, "%s has no copy of %s", machine->name,
				       head->name);
	}
	if (n < head->number) {
		repin_if_asked();
		return err_set(e, -EAGAIN, "%s has %u of %u copies", head->name, n, head->number);
	}
	shown = reports_count_copies(reader, &head->cid);
	if (shown.present != n || shown.wanted != n)
		return err_set(e, -EAGAIN,
			       "status/copies of %s shows %u/%u for the %u copies of %s",
			       reader->name, shown.present, shown.wanted, n, head->name);
	if (head->number > 0)
		tally(RULE_NUMBER_MET);
	return 0;
}

/* Returns whether @machine has given up @version, and others can take all of it. */
static bool is_given_up(const struct machine *machine, const struct pinned_version *version)
{
	return !chosen_keeps(machine, version->name) &&
	       chosen_may_have_kept(machine, version->name) &&
	       chosen_count_keepers(version->name) > 0 && !losses_has_hole(&version->cid);
}

static int check_moved(struct machine *machine, const struct pinned_version *version, struct err *e)
{
	if (version->is_present && !losses_has_hole(&version->cid) &&
	    check_number(machine, version, e) < 0)
		return -EAGAIN;
	if (is_given_up(machine, version) && version->is_held)
		return err_set(e, -EAGAIN, "%s still holds %s%s", machine->name, version->name,
			       copies_block_text(&version->cid).s);
	if (version->is_present && !losses_had_hole() &&
	    files_is_choice_open(machine, version->name, chosen_for(machine, version->name)))
		return err_set(e, -EAGAIN, "status/files of %s still lists its choice for %s",
			       machine->name, version->name);
	return 0;
}

static bool is_to_be_freed(const struct machine *machine, const struct pinned_version *version)
{
	return is_given_up(machine, version) && node_find_pin(node_of(machine), &version->cid);
}

static int check_freed(struct machine *machine, const struct pinned_version *version, struct err *e)
{
	if (!is_to_be_freed(machine, version))
		return 0;
	verify_if_asked(machine);
	free_space(machine);
	wait_for(POLL_TIME);
	if (node_find_pin(node_of(machine), &version->cid))
		return err_set(e, -EAGAIN, "ipfs/gc of %s does not free %s%s", machine->name,
			       version->name, copies_block_text(&version->cid).s);
	return 0;
}

/* Without damage, which can stop a collection, one write to ipfs/gc must delete the versions. */
static void expect_freed_at_once(struct machine *machine)
{
	struct buf versions = BUF_INIT(0), given_up = BUF_INIT(0);

	files_list_versions(machine, &versions);
	each_item (const struct pinned_version, version, &versions)
		if (!version->is_expired && is_to_be_freed(machine, version))
			item_add(&given_up, version);
	if (given_up.len > 0) {
		free_space(machine);
		wait_for(2 * POLL_TIME);
	}
	each_item (const struct pinned_version, version, &given_up) {
		if (node_block(node_of(machine), &version->cid))
			wrong("%s still has %s%s after ipfs/gc", machine->name, version->name,
			      copies_block_text(&version->cid).s);
		tally(RULE_FREED);
	}
	buf_deinit(&versions);
	buf_deinit(&given_up);
}

/* Waits until @check returns 0 for all versions in the pinset of each member. */
static void await_versions(int (*check)(struct machine *machine,
					const struct pinned_version *version, struct err *e))
{
	const int64_t deadline = time_running() + MOVE_TIME_MAX;
	struct buf versions = BUF_INIT(0);
	struct err e = { 0 };
	int r;

	do {
		if (time_running() > deadline)
			wrong("the choices are not met: %s", e.msg);
		wait_for(POLL_TIME);
		chosen_check();
		last_copies_check();
		r = 0;
		each_machine (machine) {
			if (!is_member(machine))
				continue;
			files_list_versions(machine, &versions);
			each_item (const struct pinned_version, version, &versions)
				if (!version->is_expired && check(machine, version, &e) < 0)
					r = -EAGAIN;
		}
	} while (r < 0);
	buf_deinit(&versions);
}

void expect_choices_met(void)
{
	if (!chosen_any())
		return;
	await_versions(check_moved);
	each_machine (machine)
		if (is_member(machine) && !losses_are_possible())
			expect_freed_at_once(machine);
	await_versions(check_freed);
	tell("all choices are met");
}
