/*
 * The functions that the files of the guard (guard*.c and libraft.c) share. The guard (guard.h)
 * sits between libraft and its I/O backend, and works around defects of libraft. The functions run
 * on the loop thread.
 */
#pragma once

#include "consensus/raft/libraft/guard.h"
#include "consensus/raft/libraft/message.h"

/* Returns the guard that is installed on @io. */
static inline struct guard *guard_of(const struct raft_io *io)
{
	const struct raft *raft = io->data;

	return raft->data;
}

/* Returns the time of the backend's clock in milliseconds. */
static inline raft_time guard_now(const struct guard *guard)
{
	return guard->inner.time(guard->raft->io);
}

/* ---- guard.c: libraft's state ---- */

/* Returns this server's item in the list of members, or NULL if it is not a member. */
struct raft_server *guard_self(const struct raft *raft);

/* Returns the number of voters among the members. */
unsigned guard_voters(const struct raft *raft);

/* Returns whether this server is the only voter. */
bool guard_is_sole_voter(const struct raft *raft);

/* Returns whether this server is the leader and libraft is not closing. Only then is libraft's
 * leader_state valid. */
bool guard_is_leader(const struct guard *guard);

/* Increments the term and votes for this server. Call it before this server becomes the leader as
 * the only voter. libraft would otherwise reuse the stored term, which may already have had a
 * leader. Returns 0 or an error code of libraft. */
int guard_start_term_as_sole_voter(struct guard *guard);

/* ---- guard_messages.c ---- */

/* Returns the replication progress of the member @id, or NULL if there is no such member or this
 * server is not the leader. */
struct raft_progress *guard_progress(const struct guard *guard, raft_id id);

/* Returns the term of an AppendEntries or InstallSnapshot message, which only leaders send. Returns
 * 0 for other messages. */
raft_term guard_leader_term(const struct raft_message *message);

/* Applies the workarounds to a received message and passes it to libraft, which takes ownership of
 * its contents. The caller has checked that the message need not be delayed. */
void guard_deliver(struct guard *guard, struct raft_message *message);

/* Tells the leader that this peer is alive while the guard delays the leader's @message. To do so,
 * sends an AppendEntries result that acknowledges no entries. Sends at most one such result per
 * heartbeat interval. */
void guard_send_alive(struct guard *guard, const struct raft_message *message);

/* Sends the leader's commit index to the members whose logs are up to date, so that they need not
 * wait for a heartbeat. @before is the commit index before the event that the caller has just
 * handled. Does nothing unless the index has grown since then. */
void guard_send_commit_index(struct guard *guard, raft_index before);

/* Implements raft_io.send: passes each message to the backend. It first corrects libraft's replies,
 * for example so that they acknowledge only entries that are known to match the leader's log.
 * Returns 0 or an error code of libraft. */
int guard_send(struct raft_io *io, struct raft_io_send *req, const struct raft_message *message,
	       raft_io_send_cb cb);

/* ---- guard_disk.c ---- */

/* Replaces the functions of @io that load or write data with the guard's wrappers. */
void guard_disk_install(struct raft_io *io);

/* Reports RAFT_CANCELED to the callbacks of the log appends that could not be started because
 * libraft or the disk had failed. Call it when libraft closes. */
void guard_disk_close(struct guard *guard);
