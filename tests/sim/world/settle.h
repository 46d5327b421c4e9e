/* Checks that wait for the machines: the rules 3, 9 and 10 of the judge, and what scenarios expect.
 */
#pragma once

#include "tests/sim/world/loss_steps.h"

/* Ends all faults, and waits until the members agree: they show the same tree, each holder pins
 * it, and nobody makes further versions. Then the judge checks that tree. A machine on which the
 * run has damaged blocks gets a scrub, and has to heal what the others have.
 *
 * A version with a block that is gone must be usable on each holder. If pinfs may wait for such a
 * block, because it is a root or a dead machine is not removed, eight days pass. */
void settle(void);

/* Verifies the repository of @machine if health/problems asks its user to do that. */
void verify_if_asked(struct machine *machine);

/* Writes to peers/repin if a member reports too few copies. A folder with a chosen number of copies
 * gets further holders only on that request. */
void repin_if_asked(void);

/* Waits until @machine shows @write at @path, for at most @bound and one more second. */
void expect_within(int64_t bound, struct machine *machine, const char *path, int write);

/* Expects that the tree of the last agreement has @write at @path, or no such path for NO_WRITE. */
void expect_file(const char *path, int write);

/* Expects that this tree has @write readable under any name, such as that of a conflict copy. */
void expect_readable(int write);

/* Expects that @path is in this tree, and that one of its own blocks is gone. */
void expect_hole(const char *path);

/* Expects that this tree has so many conflict copies. */
void expect_conflicts(unsigned n);

/* Expects that each member finds @write in an earlier version of the folder @name. */
void expect_earlier_version(const char *name, int write);

/* Waits until the Kubo of @machine has @block intact, for at most @bound. */
void expect_healed(int64_t bound, struct machine *machine, const struct cid *block);

/* Waits until exactly @n versions with @block count as copies on @machine, for at most @bound. */
void expect_copies(int64_t bound, struct machine *machine, const struct cid *block, unsigned n);

/* Expects that a machine can read the folders of this tree that it keeps without a network, also
 * after a garbage collection. */
void expect_own_copy(struct machine *machine);

/* Lets the time @after pass. Then no earlier version may be left, and each Kubo may pin only the
 * present versions. */
void expect_versions_to_end(int64_t after);

/* Returns the names of the last agreement, as an array of struct top. */
const struct buf *agreed_folders(void);

/* Waits until each holder has a record of these folders, and counts those without a hole. */
void expect_records(void);

/* Waits until status/damaged of each holder names all holes of these folders, with their paths. */
void expect_holes_listed(void);

/* Rule 9. Call it after settle, with right clocks. If each member gets all its copies, all problems
 * must end, and status/missing must become empty. Returns whether the rule has applied. */
bool expect_no_problem_if_whole(void);

/* Rule 10. Leaves the faults as they are, and waits. A running member that stays unable to finish
 * its work must have a problem. Returns whether the rule has applied. */
bool expect_problem_if_stuck(void);
