/* The steps of random runs that change status/keep. The pinfs of @machine must run. */
#pragma once

#include "tests/sim/world/system/machine.h"

/* Says `yes`, `no` or `auto` to one folder. */
void make_a_choice(struct machine *machine);

/* Does the same, and the power fails during the write or soon after it. */
void crash_while_choosing(struct machine *machine);

/* Lets all running members say `no` to one folder at once, often while @machine is offline. */
void give_up_together(struct machine *machine);

/* Says `no` to a folder, and soon writes to ipfs/gc. */
void make_room(struct machine *machine);

/* Renames a folder between two agreements. The choices of all members must follow it. */
void expect_choices_to_follow(struct machine *machine);

/* Ends all faults, and checks rule 16, unless content or a machine is still missing. */
void look_at_choices(struct machine *machine);
