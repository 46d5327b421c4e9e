/*
 * The disks of the machines. Their files are real, in a temporary folder. The simulation records
 * how to undo each write that no sync has covered, so that a power failure can lose it.
 *
 * A file loses only its last writes, each as a whole. Changes of mapped memory count
 * as durable at once, and ftruncate and a write with O_DSYNC sync the whole file. The journeys with
 * real file systems cover the rest. names.h says which changes of names are lost.
 */
#pragma once

#include <sys/types.h>
#include <sys/uio.h>

#include "tests/sim/world/system/machine.h"
#include "tests/sim/world/system/scheduler.h"
#include "util/path.h"

/* After this time, the kernel has written data back without being asked. */
#define WRITE_BACK_TIME (30 * SECOND)

#define DISK_AT_POSITION ((off_t)-1)

/* Keeps all disks in @folder, which must exist. */
void disks_init(const char *folder);

/* Returns the path of the folder @name beside the disks. The disk of a machine has its name. */
struct path disk_folder(const char *name);

/* Writes as pwritev(2) does, or as writev(2) if @offset is DISK_AT_POSITION. */
ssize_t disk_write(int fd, const struct iovec *parts, int n_parts, off_t offset);

/* Lets the running thread wait for as long as a sync takes. */
void disk_wait_for_sync(void);

/* Closes the files that the process of @machine has left open. */
void disk_close_files(const struct machine *machine);

/* Undoes, in each file and folder of @machine, the changes since some moment after its last sync.
 */
void disk_lose_power(const struct machine *machine);

/* Replaces the folder @to by a copy of @from. Both are names for disk_folder. No running peer may
 * use @to. */
void disk_copy(const char *from, const char *to);

/* Removes @path with all that it contains, if it exists. */
void disk_remove(const char *path);
