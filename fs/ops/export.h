/*
 * The dumps of the pinset that programs are reading from state/export. Each holds a read
 * transaction, which keeps LMDB from reusing freed pages. So a dump that is read slowly is moved to
 * a temporary file.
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

/* Call this function once per second. If a dump blocks the reuse of pages, it starts moving that
 * dump to a temporary file. Folder listings hold read transactions too, so it also ends those of
 * idle listings. */
void export_check(struct export_set *set);

/* Unregisters the set from the store, and cancels a move to a temporary file. */
void export_set_stop(struct export_set *set);

/* Frees the set. Call it after export_set_stop, when the loop has ended. */
void export_set_free(struct export_set *set);

/* ---- programs that copy the tree; FUSE thread ---- */

/* Marks the calling process, which is listing state/, as one that copies the whole mount. Such a
 * copy includes state/import, which reads as a dump of the pinset. Restoring the copy would import
 * that old dump, and remove newer pins. To prevent this, the dump that a marked process reads
 * contains the import option "merge". */
void export_note_copier(struct call *call);

/* Removes the mark of export_note_copier from the calling process. Call this function when the
 * process writes a dump. The process may read the file back to verify it, and must not find the
 * option "merge" added. */
void export_forget_copier(struct call *call);
