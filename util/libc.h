/*
 * Supplies the parts of Linux's interface that musl lacks before 1.2.6: statx(2), and flags of
 * renameat2(2) and fallocate(2). A file that uses one of these includes this header.
 * tests/package/musl.sh checks that. The header has no state, so any thread may use it.
 */
#pragma once

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifndef RENAME_NOREPLACE
#define RENAME_NOREPLACE 1
#define RENAME_EXCHANGE 2
#endif

#ifndef FALLOC_FL_ZERO_RANGE
#define FALLOC_FL_ZERO_RANGE 0x10
#endif

#ifndef STATX_TYPE /* before musl 1.2.5 */
#include <linux/stat.h>

/* Calls statx(2). Returns 0, or -1 with errno. */
static inline int statx(int folder, const char *path, int flags, unsigned mask, struct statx *ret)
{
	return (int)syscall(SYS_statx, folder, path, flags, mask, ret);
}
#endif

#ifndef STATX_MNT_ID /* In musl 1.2.5, the field is the first word of the padding. */
#define STATX_MNT_ID 0x1000U
#define stx_mnt_id __pad1[0]
#endif

#ifndef STATX_ATTR_MOUNT_ROOT
#define STATX_ATTR_MOUNT_ROOT 0x2000
#endif
