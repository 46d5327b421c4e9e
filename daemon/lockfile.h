/*
 * cluster.lock: ensures that only one process, pinfs or ipfs-cluster-service, uses a configuration
 * folder.
 *
 * The lock is a POSIX record lock (fcntl, exclusive, whole file) on an empty file, as in
 * ipfs-cluster-service. Such a lock belongs to the process, not to a descriptor: closing any
 * descriptor of the file silently releases the lock. Therefore this module opens the file once, and
 * nothing else in the process may open it, not even to read it. The lock is not inherited by fork:
 * take it in the process that will hold it. After a crash the file remains, but locks nothing.
 * Source: go4.org/lock (lock_unix.go), go-fs-lock.
 */
#pragma once

#include <sys/types.h>

#include "util/err.h"

#define LOCKFILE_NAME "cluster.lock"

struct lockfile {
	int fd;
	char *path; /* The owned path of the lock file, or NULL while the lock is not held. */
};

/* Locks the existing configuration @folder, without waiting. Returns 0, -EBUSY if this or another
 * process holds the lock (@e names the process), -EINVAL if the lock file is not empty, or another
 * -errno. */
int lockfile_take(const char *folder, struct lockfile *ret, struct err *e);

/* Returns -EBUSY if another process has locked @folder, otherwise 0. Do not call this function
 * while this process holds the lock. The function opens and closes the lock file, which would
 * release the lock. */
int lockfile_check(const char *folder, struct err *e);

/* Returns the PID of the process that has locked @folder, 0 if @folder is not locked, or -1 if the
 * holder is in another PID namespace. Do not call this function while this process holds the lock,
 * because the call would release the lock. */
pid_t lockfile_holder(const char *folder);

/* Removes the lock file and releases the lock. Does nothing if the lock is not held. */
void lockfile_release(struct lockfile *lock);
