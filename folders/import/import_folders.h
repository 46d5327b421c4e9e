/*
 * The hooks of an import (cluster/context/hooks.h), which keep it from destroying the folders of
 * files/. The argument @folders of each hook is the struct folders.
 *
 * The hooks run on the thread that owns the import at the time. The import owns their state.
 */
#pragma once

#include <stdbool.h>

struct err;
struct import;
struct pin;

/* Allocates the struct import_folders of @import. Returns 0 or -ENOMEM. */
int import_folders_new(void *folders, struct import *import);

/* Frees the struct import_folders of @import. */
void import_folders_free(void *folders, struct import *import);

/* Records the version vector of @pin, a pin of the dump, if it has one. Returns 0 or -ENOMEM. */
int import_folders_note_pin(void *folders, struct import *import, const struct pin *pin);

/* Takes the time at which the import makes earlier versions. Runs on the loop's thread. */
void import_folders_start(void *folders, struct import *import);

/*
 * Finds the present and earlier versions in the pinset that the import would remove or wrongly
 * overwrite, and records them in import->preserved. A repeated call skips the recorded versions.
 * With @adds, the function also adds two kinds of pins to the loader:
 * - those versions, so that the import preserves them;
 * - the dump's pins that roll a folder back, with their new version vectors (restore.h).
 *
 * Returns 0 or -errno.
 */
int import_folders_keep(void *folders, struct import *import, bool adds, struct err *e);

/* Discards the restores and the names for the report that import_folders_keep has recorded. */
void import_folders_forget(void *folders, struct import *import);
