/*
 * Knows what the surviving machines can still read. The simulation has the right bytes of all
 * blocks that have ever existed, so it also knows which writes are behind a hole.
 *
 * A block is *gone* if no member's Kubo has it intact. A destruction *endangers* a write if it
 * leaves no version through which the members reach the write by pinned and synced blocks, and the
 * log of its author need not have it. The judge excuses the loss of no other write.
 */
#pragma once

#include "tests/sim/world/files.h"
#include "types/pin.h"

/* Records that @pin is a version of a folder. Any fiber may call it. */
void losses_note_version(const struct pin *pin);

/* These two enclose each destruction, and tell the judge what it has endangered. @dead_disk is the
 * machine that has lost its data folder too, or NULL. */
void losses_begin(void);
void losses_end(const struct machine *dead_disk);

/* An import makes @head a present version. Returns whether pins protect all its blocks. */
bool losses_note_import(const struct top *head);

/* Returns whether the run has destroyed anything, or has imported unprotected content. */
bool losses_are_possible(void);

/* Returns the time_passed of the last such step. */
int64_t losses_last_time(void);

/* Returns whether there were several *accidents* since losses_forget_accidents. An accident is all
 * that the run destroys at one instant, such as the copies of one block. */
bool losses_had_several_accidents(void);
void losses_forget_accidents(void);

/* What the present versions of the running members lack, in ascending order. */
enum head_holes {
	HEADS_ARE_WHOLE,
	HEAD_LACKS_BLOCK,
	HEAD_LACKS_ROOT,
};

/* Looks for such holes, and tells the judge in which folders they are. */
enum head_holes losses_look_at_heads(void);

/* Returns whether any version that a peer has known lacks a block, because of such a step. */
bool losses_had_hole(void);

/* Returns whether a holder has had the file of @write. */
bool losses_was_held(int write);

bool losses_is_gone(const struct cid *block);

/* Returns whether any block of the tree @root is gone. */
bool losses_has_hole(const struct cid *root);

/* Finds a block of the tree @root that @machine lacks, although neither the block nor one above it
 * is gone. Returns false if there is none. */
bool losses_find_healable(const struct machine *machine, const struct cid *root, struct cid *ret);

/* Tells which versions have @write, and the name of its first block. */
void losses_tell_write(int write);

/* Appends a struct shown to @ret for each file and folder of @top that a gone block makes
 * unreadable. */
void losses_list_unreadable(const struct top *top, struct buf *ret);

/* Does the same for all its files and folders. */
void losses_list_all(const struct top *top, struct buf *ret);
