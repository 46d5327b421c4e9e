/* The steps by which users choose where the copies are, and what they can expect then (rule 16). */
#pragma once

#include "tests/sim/world/chosen.h"
#include "util/err.h"

/* Chooses the number of copies of a folder, or "all". Returns whether that has succeeded. */
bool set_copies(struct machine *machine, const char *name, const char *copies);

/* Writes @choice for the folder @name to status/keep. Returns whether that has succeeded. */
bool say(struct machine *machine, enum choice choice, const char *name);

/* Writes to ipfs/gc, which also ends the records of the versions that the machine does not hold. */
void free_space(struct machine *machine);

/* Returns whether the running machine is meant to have a copy of the present @version. */
bool should_hold(struct machine *machine, const struct cid *version);

/* Expects that status/keep of the running machine has @choice for @name. */
void expect_choice(struct machine *machine, enum choice choice, const char *name);

/* Returns 0 if a member wants each folder of @tops (struct top), and otherwise -EAGAIN. */
int check_wanted(const struct buf *tops, struct err *e);

/* Lets a user say `yes` to each folder that nobody wants, if health/problems reports one, or a dead
 * machine may be its holder. All members must run. */
void adopt_if_asked(void);

/* Rule 16. Call it after settle, while no dead machine is awaited. Waits until each whole folder is
 * on the machines that want it, and on as many as its number says, and until the reports show that.
 * A user lowers each number that cannot be met, once it is reported. Then each machine that no
 * longer wants a folder collects garbage. That must free all versions of the folder. */
void expect_choices_met(void);
