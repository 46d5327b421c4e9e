/*
 * Fault injection: makes a chosen allocation or disk call fail, or crash the process. The state is
 * global, and affects all threads. Include after cmocka.h.
 *
 * The disk functions of libc are replaced, also for LMDB, and make the system calls themselves.
 * Allocations fail in the whole process, or with a sanitizer only in the code of pinfs. The store's
 * background work (probing the disk, indexing names) is not counted, except that a crash can hit
 * the indexing.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <sys/types.h>

/* Countdowns of the allocations and disk calls that succeed before one fails. Later calls succeed
 * again. A negative value disables the fault. */
extern atomic_long fault_alloc, fault_disk;

/* Simulates a full disk while it is set: files do not grow, and a write stops at the end of its
 * file. */
extern atomic_bool fault_full;

/* The errno of a write to the full disk: ENOSPC, or EDQUOT for an exhausted quota. */
extern atomic_int fault_full_error;

/* Makes writes of LMDB's meta pages fail with EIO while it is set. */
extern atomic_bool fault_meta;

/* Makes the @n-th following call fail, counted from 0. @what is &fault_alloc or &fault_disk. */
void fault_at(atomic_long *what, long n);

/* Works like fault_at, but counts only the calls of the current thread. */
void fault_at_here(atomic_long *what, long n);

/* Returns the number of the call to fail after call @n has been tested; @what is NULL for crashes.
 * With a sanitizer, tests of allocations and crashes are ten times as slow, so after the first
 * calls only about every fourth is chosen, by PINFS_SEED. PINFS_FAULTS=all chooses every call. */
long fault_next(const atomic_long *what, long n);

/* Disables the countdown @what, and returns whether it has made a call fail. */
bool fault_end(atomic_long *what);

/* Disables the injected faults. */
void fault_none(void);

/* Makes the @n-th following disk call end the process. Call it in a child process. */
void fault_crash_at(long n);

/* Waits for @child. Returns true if the injected crash ended it, or false if it exited with 0. */
bool fault_crashed(pid_t child);
