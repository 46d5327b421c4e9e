/*
 * Rule 6 of the judge: a copy that counts is whole. A copy *counts* on a machine if its pin has the
 * status `pinned`, or if it is kept and confirmed. Each of its blocks must then be intact, and on
 * the disk. The exception is a block that the run has damaged on purpose (node_spoil), until a
 * scrub that began later has ended.
 *
 * A subtree that a check skips for its entry (ipfs/walk/subtrees.h) must be intact in the same way.
 *
 * The rule is checked whenever a pin becomes `pinned`, and by each function here that gets a
 * machine. A violation ends the run. Only the director calls the functions.
 */
#pragma once

#include "tests/sim/world/kubo/node.h"
#include "util/err.h"

/* Checks the copies of all running peers. */
void copies_check(void);

/* Returns whether the Kubo of @machine pinned @cid at `rm -r state`, and the copy has not counted
 * since. A reset leaves all pins of Kubo in place. */
bool copies_is_left_by_reset(const struct machine *machine, const struct cid *cid);

/* The clone @machine gets the Kubo of @source, and so the pins that resets have left there. */
void copies_note_clone(const struct machine *machine, const struct machine *source);

/* Returns how many subtrees the checks of new copies on @machine have skipped for their entries. */
unsigned copies_count_covered(const struct machine *machine);

/* Starts a scrub on a running peer. */
void copies_start_scrub(struct machine *machine);

/* Returns 0 if a scrub has had the chance to find all damage on @machine, and none of its copies,
 * whether it counts or not, has a bad block that another machine could send. Otherwise returns
 * -EAGAIN with the reason in @e. */
int copies_check_healed(struct machine *machine, struct err *e);

/* Returns whether all trees that the Kubo of @machine pins are intact, and no record is lost. */
bool copies_are_intact(struct machine *machine);

/* Returns the number of copies that count on @machine, and have @block in their tree. */
unsigned copies_count(struct machine *machine, const struct cid *block);

/* Returns whether the copy of the tree @root counts on @machine. */
bool copies_include(struct machine *machine, const struct cid *root);

/* Returns whether @root is allocated to @machine, or kept there. */
bool copies_is_wanted(struct machine *machine, const struct cid *root);

/* Returns whether @machine has a partial copy of @root that is usable (store/holes.h). */
bool copies_is_usable(struct machine *machine, const struct cid *root);

/* Returns the tree that Kubo's pin of @pinned protects: the copy whose frame it is, or itself. */
struct cid copies_root_of(struct machine *machine, const struct cid *pinned);

/* Lets the seed choose an intact block that the Kubo of @machine pins. Returns false if there is
 * none. */
bool copies_choose_block(struct machine *machine, struct cid *ret);

/* Returns the word for @state in a story. */
const char *copies_state_text(enum block_state state);

/* The name of a block in a story. */
struct block_text {
	char s[32];
};

/* Returns the name of the block @cid. */
struct block_text copies_block_text(const struct cid *cid);
