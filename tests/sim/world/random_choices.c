#include "tests/sim/world/random_choices.h"

#include "tests/sim/world/losses.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/random_users.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/system/chance.h"
#include "util/container.h"

/* Most choices change what the machine keeps. */
static void choose_for(struct machine *machine, const char *name)
{
	const enum choice choices[] = { CHOICE_AUTO, CHOICE_YES, CHOICE_NO,
					chosen_keeps(machine, name) ? CHOICE_NO : CHOICE_YES };

	say(machine, choices[choose(ARRAY_LEN(choices))], name);
}

void make_a_choice(struct machine *machine)
{
	choose_for(machine, any_folder(machine).s);
}

void crash_while_choosing(struct machine *machine)
{
	const struct name folder = any_folder(machine);

	machine->syncs_until_freeze = (unsigned)choose(5);
	choose_for(machine, folder.s);
	wait_for(choose_duration(MILLISECOND, 8 * SECOND));
	cut_power(machine);
	if (choose(3))
		start(machine);
}

void give_up_together(struct machine *machine)
{
	const struct name folder = any_folder(machine);

	if (choose(3))
		unplug(machine);
	each_machine (other)
		if (is_member(other) && peer_of(other))
			say(other, CHOICE_NO, folder.s);
}

/* After a reset, a record can have the only copy of a write, and health/problems says so. */
void make_room(struct machine *machine)
{
	if (!say(machine, CHOICE_NO, any_folder(machine).s))
		return;
	wait_for(choose_duration(SECOND, MINUTE));
	if (peer_of(machine) && !judge_had_reset())
		free_space(machine);
}

void expect_choices_to_follow(struct machine *machine)
{
	enum choice choices[MACHINES_MAX];
	struct name from, to;

	settle();
	from = any_folder(machine);
	to = new_folder();
	if (!is_listed(machine, from.s) || losses_look_at_heads() != HEADS_ARE_WHOLE)
		return;
	each_machine (other)
		choices[other->index] = chosen_for(other, from.s);
	rename_folder(machine, from.s, to.s);
	settle();
	each_machine (other)
		if (is_member(other) && is_listed(other, to.s))
			expect_choice(other, choices[other->index], to.s);
}

void look_at_choices(struct machine *machine)
{
	if (!chosen_any() || is_dead_machine_awaited())
		return;
	set_clocks_right();
	settle();
	if (losses_look_at_heads() == HEADS_ARE_WHOLE)
		expect_choices_met();
}
