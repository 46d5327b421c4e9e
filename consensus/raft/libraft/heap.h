/*
 * The allocator behind raft_malloc. It backs large blocks with unnamed, memory-mapped files. The
 * kernel can page these out, so snapshots and imports do not make the heap grow. Once the allocator
 * is installed, any thread may use it.
 */
#pragma once

#define HEAP_LARGE (256u << 10) /* Blocks of at least this many bytes are backed by files. */

/* Installs the allocator for the life of the process; call it before the first raft_malloc. Later
 * calls have no effect. The allocator creates the files for large blocks in @folder. If it cannot
 * create a file, for example on a full disk, it takes that block from malloc. */
void heap_begin(const char *folder);
