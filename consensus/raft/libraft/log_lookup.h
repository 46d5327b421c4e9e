/*
 * Looks up entries and configurations (lists of members) in libraft's in-memory log. All functions
 * run on the loop thread, and libraft owns the returned entries.
 */
#pragma once

#include "consensus/raft/libraft/libraft.h"
#include "util/buf.h"

/* Returns the index of the last log entry. For an empty log, returns the index that the next entry
 * will get, minus 1. */
raft_index log_lookup_last(const struct raft_log *log);

/* Returns the entry at @index, or NULL if the log does not contain it. */
const struct raft_entry *log_lookup_entry(const struct raft_log *log, raft_index index);

/* Returns the term of the entry at @index, which may also be the last entry of the snapshot.
 * Returns 0 if @index is neither in the log nor the last entry of the snapshot. */
raft_term log_lookup_term(const struct raft_log *log, raft_index index);

/* The list of members that is stored in the last snapshot. The struct is zeroed if there is no
 * snapshot. */
struct snapshot_members {
	struct buf encoded;
	raft_index index; /* Index of the log entry that set this list of members. */
};

/* Stores a copy of @configuration and its log index in @members. Returns 0 or -ENOMEM. */
int snapshot_members_set(struct snapshot_members *members,
			 const struct raft_configuration *configuration, raft_index index);

/* Frees the encoded configuration in @members. */
void snapshot_members_clear(struct snapshot_members *members);

/* Finds the configuration that was in effect at @index, and the index of the entry that set it. If
 * the log has no configuration up to @index, the result is @members, the configuration of the last
 * snapshot. @index must not be before the last snapshot. The caller frees *ret with
 * raft_configuration_close. Returns 0, -ENOMEM or -EBADMSG. */
int log_lookup_members(const struct snapshot_members *members, const struct raft_log *log,
		       raft_index index, struct raft_configuration *ret, raft_index *ret_index);

/* Returns whether the server @id is in any configuration of the log or of the last snapshot. */
bool log_lookup_member(const struct snapshot_members *members, const struct raft_log *log,
		       raft_id id);
