/* The steps that destroy something for good. Only the director takes them. */
#pragma once

#include "tests/sim/world/steps.h"

/* Returns the first block of the file or folder @path, in the stored version that the machine
 * shows. For a top-level name, that is the root of the version. */
struct cid block_of(struct machine *machine, const char *path);

/* Returns the last leaf of the file @path. */
struct cid leaf_of(struct machine *machine, const char *path);

/* Deletes @block on all members. pinfs can still have it in its memory. */
void destroy_block(const struct cid *block);

/* Restarts each running member, which empties its memory, and starts a scrub there. */
void notice_damage(void);

/* Gives @block to the Kubo of the machine, as `ipfs block put` does. */
void return_block(struct machine *machine, const struct cid *block);

/* Restarts the Kubo of the machine with an empty repository. */
void destroy_cache(struct machine *machine);

/* Ends the machine without warning. The run no longer takes it for a member, but the peers do. */
void destroy_machine(struct machine *machine);

/* Starts a destroyed machine again, as after a power failure. */
void revive_machine(struct machine *machine);

/* Writes the ID of @dead to peers/remove. Returns whether that has succeeded. */
bool remove_peer(struct machine *machine, const struct machine *dead);

/* Notes that @machine has got its backup, which may be older than a removal that only it knew. */
void removals_note_restore(const struct machine *machine);

/* Repeats such a removal if health/problems of @machine asks for it. */
void remove_again_if_asked(struct machine *machine);

/* Returns whether the peers may still wait for a destroyed machine. */
bool is_dead_machine_awaited(void);

/* Gives the other holders the version of the folder @name that the machine shows, except for the
 * block @unsent and those below it. Call block_kubo before the changes, and let them be stored. */
void send_all_but(struct machine *machine, const char *name, const struct cid *unsent);

/* Saves a large file, whose last leaf does not reach the others. The Kubo of the machine stays
 * blocked. Returns the write. */
int upload_half(struct machine *machine, const char *path);

/* Lets eight days pass, and then each running peer collect garbage. */
void let_a_week_pass(void);

/* Sleeps for a day if a dead machine's clock was ahead. Its last ping can be valid for so long. */
void let_last_ping_expire(void);
