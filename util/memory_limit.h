/*
 * Finds how much memory this process can have. Caches take their sizes from this one figure.
 *
 * Any thread may call the functions. They read several files, so callers keep the result.
 */
#pragma once

#include <stdint.h>

/* Returns the bytes of the machine's memory, or the lowest limit of the process's cgroup and its
 * ancestors if that is less. Other processes, such as Kubo, may share that memory. Swap does not
 * count. Returns UINT64_MAX if none of these figures can be read. */
uint64_t memory_limit(void);

/* Does the same with the folders proc/ and sys/ in the folder @root. */
uint64_t memory_limit_in(const char *root);
