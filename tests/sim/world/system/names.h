/*
 * The names on the disks of the machines (disk.h). A power failure can undo the creation, renaming
 * or removal of a name until its folder is synced. A sync of the file itself does not help.
 *
 * A folder loses only its last changes. A rename is atomic, and belongs to both of its folders. The
 * renaming or removal of a folder makes the changes inside it durable. What the director does, and
 * what the C library does within calls such as mkdtemp, is durable at once.
 *
 * Only disk.c calls these functions.
 */
#pragma once

#include "tests/sim/world/system/machine.h"

/* Makes the changes of the open folder @fd up to the time @until durable. */
void names_sync_folder(int fd, int64_t until);

/* Makes all changes of @path and below it durable. */
void names_sync_tree(const char *path);

/* Undoes, in each folder of @machine, the changes since some moment after its last sync. */
void names_lose_power(const struct machine *machine);
