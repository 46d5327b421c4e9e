/* Scenarios for the judge: after several accidents, a folder may stay unreadable, but only if the
 * users can read its writes in a version that a report names. */
#include "folders/copies/last_copy.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/loss_steps.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/replace.h"

#define HIDDEN "write 2 stays unreadable"
#define EXPIRY_MINUTES 6 /* A peer looks for expired pins every 5 minutes. */

static bool hides_reports;

ORIGINAL("last_copy_problems", typeof(last_copy_problems) original_problems);

WRAP("last_copy_problems",
     void wrapped_problems(struct folders *folders, struct problems *problems))
{
	if (!hides_reports)
		original_problems(folders, problems);
}

/* bob removes a folder while alice changes it twice. The root of her second version is then lost,
 * and a salvage takes nothing from before a removal. Returns the block of her first change. */
static struct cid lose_the_root_of_a_removed_folder(bool has_earlier_accident)
{
	struct cid hotel, root;

	share_a_folder(2);
	if (has_earlier_accident)
		destroy_cache(bob);
	wait_for(20 * MINUTE);
	unplug(alice);
	save(alice, "trip/hotel.txt");
	wait_for(STORE_TIME);
	hotel = block_of(alice, "trip/hotel.txt");
	save(alice, "trip/train.txt");
	wait_for(STORE_TIME);
	root = block_of(alice, "trip");
	save(bob, "trip/plan.txt");
	wait_for(STORE_TIME);
	remove_folder(bob, "trip");
	wait_for(STORE_TIME);
	destroy_block(&root);
	notice_damage();
	return hotel;
}

static void after_several_accidents_a_write_may_be_only_in_a_reported_version(void)
{
	lose_the_root_of_a_removed_folder(true);
	settle();
	expect_hole("trip");
	sleep_for(8 * DAY);
	settle();
	expect_hole("trip");
}

static void the_judge_refuses_that_after_one_accident(void)
{
	lose_the_root_of_a_removed_folder(false);
	settle();
}

static void the_judge_refuses_that_without_the_report(void)
{
	hides_reports = true;
	lose_the_root_of_a_removed_folder(true);
	settle();
}

static void the_judge_refuses_that_if_the_report_ends_later(void)
{
	lose_the_root_of_a_removed_folder(true);
	settle();
	hides_reports = true;
	settle();
}

/* The block vanishes without a destruction, as if pinfs had let it go. */
static void the_judge_refuses_that_if_the_reported_version_lacks_the_write(void)
{
	const struct cid hotel = lose_the_root_of_a_removed_folder(true);

	plug_in(alice);
	wait_for(5 * MINUTE);
	sleep_for(8 * DAY);
	for (int i = 0; !files_has_problem(alice, PROBLEM_VERSION_KEPT); i++) {
		need(i < EXPIRY_MINUTES);
		wait_for(MINUTE);
	}
	each_machine (machine)
		if (is_member(machine))
			node_spoil(node_of(machine), &hotel, BLOCK_MISSING);
	settle();
}

const struct scenario accident_scenarios[] = {
	SCENARIO(after_several_accidents_a_write_may_be_only_in_a_reported_version),
	REFUSED(the_judge_refuses_that_after_one_accident, HIDDEN),
	REFUSED(the_judge_refuses_that_without_the_report, HIDDEN),
	REFUSED(the_judge_refuses_that_if_the_report_ends_later, HIDDEN),
	REFUSED(the_judge_refuses_that_if_the_reported_version_lacks_the_write, HIDDEN),
	{ NULL },
};
