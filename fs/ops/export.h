/*
 * The dumps of the pinset that programs are reading from state/export. A dump is generated from the
 * store while a program reads it, so each dump holds a read transaction. That transaction keeps
 * LMDB from reusing freed pages. If a program reads slowly, this module therefore writes the whole
 * dump to a temporary file, ends the transaction, and serves further reads from the file.
 *
 * struct fs owns the struct export_set with these dumps. Start, check and stop the set on the event
 * loop's thread.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct call;
struct export_set;
struct fs;

/* Returns an empty set that creates its temporary files in @folder, or NULL if out of memory. */
struct export_set *export_set_new(const char *folder);

/* Registers the export set of @fs with the store. When a read transaction retains too much disk
 * space, the store can then ask the set to end the dumps' transactions. */
void export_set_start(struct fs *fs);

/* Looks for a dump whose read transaction blocks the reuse of pages, and starts writing that dump
 * to a temporary file. Also ends the read transactions of idle folder listings, which can block
 * pages in the same way. Call this function once per second. */
void export_check(struct export_set *set);

/* Unregisters the set from the store, and cancels the writing of a temporary file. */
void export_set_stop(struct export_set *set);

/* Frees the set. Call it after export_set_stop, when the loop has ended. */
void export_set_free(struct export_set *set);

/* ---- programs that copy the tree; FUSE thread ---- */

/*
 * Marks the calling process as one that may be copying the whole mount, as `cp -r` does. Call this
 * function when a process lists state/.
 *
 * Such a copy includes state/import, which reads as a dump of the pinset. If a user later copies
 * the files back into the mount, the peer imports that old dump, and would remove all pins that the
 * dump lacks. To prevent this, pinfs adds a first line with the import option "merge" to the dump
 * that a marked process reads from state/import. An import with that option removes no pins.
 */
void export_note_copier(struct call *call);

/* Removes the mark of export_note_copier from the calling process. Call this function when the
 * process opens state/import for writing. The process may read the file back to verify what it has
 * written, and must not find the option "merge" added. */
void export_forget_copier(struct call *call);
