/*
 * Reads the members, the term and the last index from the raft log on disk, while libraft is
 * stopped. stored_log_read does blocking I/O. One thread at a time may read, and the process must
 * hold the lock that keeps other processes out of the configuration folder (daemon/lockfile.h).
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "util/buf.h"
#include "util/err.h"

/* A summary of the raft log on disk. */
struct stored_log {
	/* The latest list of members, in libraft's encoding. The buffer is empty if the disk has
	 * neither a snapshot nor a log entry with a list of members. */
	struct buf members;
	uint64_t term, last; /* The current term, and the index of the last entry. */
};

/* Reads the summary of the log. @raft is the path of the peer's raft folder (storage/folder.h), not
 * of the log inside it. Returns 0, after which the caller must call stored_log_clear, or -errno. */
int stored_log_read(const char *raft, struct stored_log *ret, struct err *e);

/* Frees the list of members in @stored. */
void stored_log_clear(struct stored_log *stored);

/* Returns whether the peer whose peer ID is the text @address is the only member. */
bool stored_log_is_sole_member(const struct stored_log *stored, const char *address);
