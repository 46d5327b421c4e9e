/*
 * Finds the mount on which a path lies. It reads only the kernel's tables and /dev, and never the
 * path. So it neither wakes a disk nor waits for one, and any thread may call it.
 */
#pragma once

#include <stdint.h>
#include <stdio.h>

/* A descriptor of this file reports POLLPRI after any mount has changed. */
#define ARCHIVE_MOUNT_TABLE "/proc/self/mountinfo"

/* All fields are 0 if the mount is unknown. */
struct archive_mount {
	/* It differs for another mount or another medium, and is 0 for an idle automount. */
	uint64_t key;
	/* It is equal for the subvolumes and bind mounts of a file system. Since Linux 5.15, it is
	 * also equal for the partitions of a drive. */
	uint64_t drive;
	uint32_t length; /* the number of bytes in the path of the mount point */
};

/* Returns the mount of @path, which is absolute and has no symbolic links. */
struct archive_mount archive_mount_find(const char *path);

/* Does the same with the open @table, which has the format of ARCHIVE_MOUNT_TABLE. */
struct archive_mount archive_mount_find_in(FILE *table, const char *path);
