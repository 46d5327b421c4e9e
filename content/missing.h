/*
 * Protects backups from the files and folders that have a hole (store/holes.h), and lets users
 * remove, rename and replace these.
 *
 * If the hole is the first block of an entry, even its type is unknown. The lookup then gives a
 * "stand-in" (guess.h), which is a symbolic link: the kernel lets programs unlink and rename it,
 * and a path through it fails with the error of the hole, and not with "Not a directory".
 *
 * Invariants:
 * - Only a program that removes or replaces a stand-in sees its attributes. rsync would delete a
 *   backup of another type.
 * - A file with a hole cannot be opened only for reading, so no copy of it begins.
 * - cp, mv and install cannot stat a source with a hole, because they may remove their target
 *   before they open the source.
 * - cp cannot open a source with damage that is still unknown, if it would then cut a target.
 * - The kernel caches no answer that depends on the program.
 *
 * Threads: the caller holds content.lock.
 */
#pragma once

#include "content/operations.h"

/* Returns whether this peer has any partial copy or remote damage. Without these, it does not read
 * the store again until content_note_holes. */
bool missing_is_possible(struct content *content);

/* Returns whether @block is a hole. */
bool missing_is_hole(struct content *content, const struct cid *block);

/* Returns a hash of the holes in the copy of @pin, which is 0 if there are none. */
uint64_t missing_hash(struct content *content, const struct cid *pin);

/* Returns whether @node is a stand-in. */
bool missing_is_stand_in(const struct node *node);

/* Returns what the calling program does with the task's node or entry. */
enum caller_intent missing_intent(struct content_task *task);

/* Returns whether @node is a file or link with a known hole. It reads no block. */
bool missing_has_hole(struct content *content, const struct node *node);

/* Shortens the timeouts in @shown if @node has a hole. */
void missing_limit_caching(struct content_task *task, const struct node *node,
			   struct content_node *shown);

/* Checks that @node has no hole. Returns 0, CONTENT_WAIT, the error of the hole, or -ESTALE for a
 * stand-in whose block has arrived. */
int missing_check_read(struct content_task *task, const struct node *node);

/* Checks that the calling program may see the attributes of @node. Returns the same values. */
int missing_check_stat(struct content_task *task, const struct node *node);

/* Reads all of the file @node if the calling program is about to overwrite another one with it.
 * Returns 0, CONTENT_WAIT, or the error of the read. */
int missing_prove_readable(struct content_task *task, const struct node *node);
