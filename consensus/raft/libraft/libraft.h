/*
 * Hides the differences between libraft 0.15 (Debian 12) and 0.22 (later systems). All other files
 * use the names of 0.15 and the functions below, which are documented in the #ifndef branch for
 * 0.15. Both versions exchange the same messages and read the same files. Only the loop thread may
 * access a struct raft.
 *
 * The guard (guard.h, the workarounds for libraft's defects) needs two structs that are private in
 * version 0.22, so this header has copies of their declarations. The copies will not need updates,
 * because 0.22 is the last version of libraft with the interface that pinfs uses.
 */
#pragma once

#include <raft.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifndef RAFT_VERSION_NUMBER

#define LIBRAFT_NEW 0 /* 0 with libraft 0.15, and 1 with 0.22. */

/* @progress is the leader's replication state for one member. Returns the last log index of the
 * snapshot that is being sent to that member, or 0 if none is being sent. */
#define libraft_sent_snapshot(progress) ((progress)->snapshot_index)

/* Names the field of @progress that holds the time when a snapshot was last sent. */
#define libraft_sent_snapshot_at(progress) ((progress)->snapshot_last_send)

/* Returns libraft's in-memory log. */
static inline const struct raft_log *libraft_log(const struct raft *raft)
{
	return &raft->log;
}

/* Returns whether a snapshot is being taken or installed. */
static inline bool libraft_snapshot_busy(const struct raft *raft)
{
	return raft->snapshot.pending.term != 0 || raft->snapshot.put.data;
}

/* Returns whether the leader must take a new snapshot before it can replicate to new members.
 * Version 0.22 cannot send a snapshot that ends at index 1, so the result is true if the leader has
 * such a snapshot. With version 0.15, the result is always false. */
static inline bool libraft_needs_snapshot(const struct raft *raft)
{
	return false;
}

/* Returns the log index of the last committed membership change. */
static inline raft_index libraft_members_index(const struct raft *raft)
{
	return raft->configuration_index;
}

/* Sets the log index of the last committed membership change. */
static inline void libraft_set_members_index(struct raft *raft, raft_index index)
{
	raft->configuration_index = index;
}

/* Returns which kind of request the reply @vote answers:
 * - 1: a pre-vote, in which a server asks whether it could win before it starts an election;
 * - 2: a real vote;
 * - 0: the reply does not say. Only version 0.15 returns this. */
static inline unsigned libraft_vote_kind(const struct raft_request_vote_result *vote)
{
	return vote->pre_vote;
}

/* Records which kind of request the reply @vote answers. @kind is 1 for a pre-vote, 2 for a real
 * vote, or 0 if that is unknown. */
static inline void libraft_set_vote_kind(struct raft_request_vote_result *vote, unsigned kind)
{
	vote->pre_vote = (raft_tribool)kind;
}

/* Tells libraft that the disk has room for any entry. Only version 0.22 needs this, because it
 * refuses entries otherwise. */
static inline void libraft_set_capacity(struct raft_io *io)
{
}

/* Runs the callbacks of completed requests, such as those of raft_apply. Version 0.15 does that
 * itself, so only 0.22 needs this function. Do not call it from within libraft. */
static inline void libraft_run_callbacks(struct raft *raft)
{
}

/* Removes libraft's pointers to the request @req. Call it when libraft has failed to start the
 * membership change @req, because libraft may still point to the request after that error. */
static inline void libraft_forget(struct raft *raft, const struct raft_change *req)
{
	if (raft->leader_state.change == req)
		raft->leader_state.change = NULL;
}

#else

#if RAFT_VERSION_NUMBER < 2200 || RAFT_VERSION_NUMBER >= 2300
#error "unsupported version of libraft: pinfs needs 0.15 or 0.22"
#endif
#define LIBRAFT_NEW 1

#define RAFT_IO_APPEND_ENTRIES RAFT_APPEND_ENTRIES
#define RAFT_IO_APPEND_ENTRIES_RESULT RAFT_APPEND_ENTRIES_RESULT
#define RAFT_IO_REQUEST_VOTE RAFT_REQUEST_VOTE
#define RAFT_IO_REQUEST_VOTE_RESULT RAFT_REQUEST_VOTE_RESULT
#define RAFT_IO_INSTALL_SNAPSHOT RAFT_INSTALL_SNAPSHOT

/* The in-memory log of libraft 0.22, a ring buffer. The layout must match libraft's private
 * struct. */
struct raft_log {
	struct raft_entry *entries;
	size_t size;
	size_t front, back;
	raft_index offset;
	void *refs;
	size_t refs_size;
	struct {
		raft_index last_index;
		raft_term last_term;
	} snapshot;
};

/* The leader's replication state for one member. The layout must match the private struct of
 * libraft 0.22. */
struct raft_progress {
	unsigned short state, catch_up, features, capacity;
	raft_index next_index, match_index;
	/* When a message was last sent to the member, and last received from it. UINT64_MAX means
	 * never. */
	raft_time last_send, last_recv;
	struct {
		raft_index index;
		raft_time last_send;
	} snapshot;
};

#define libraft_sent_snapshot(progress) ((progress)->state == 2 ? (progress)->snapshot.index : 0)
#define libraft_sent_snapshot_at(progress) ((progress)->snapshot.last_send)

static inline const struct raft_log *libraft_log(const struct raft *raft)
{
	return raft->legacy.log;
}

static inline void libraft_forget(struct raft *raft, const struct raft_change *req)
{
	void **next = req->queue[0], **previous = req->queue[1];

	if (raft->legacy.change == req)
		raft->legacy.change = NULL;
	if (!next) /* The request is not in libraft's queue. */
		return;
	next[1] = previous;
	previous[0] = next;
}

static inline bool libraft_snapshot_busy(const struct raft *raft)
{
	return raft->legacy.snapshot_taking || raft->legacy.snapshot_install;
}

/* Version 0.22 never sends a snapshot whose last entry has index 1, because it assumes that the log
 * still has that entry. */
static inline bool libraft_needs_snapshot(const struct raft *raft)
{
	return raft->state == RAFT_LEADER && libraft_log(raft)->snapshot.last_index == 1;
}

static inline raft_index libraft_members_index(const struct raft *raft)
{
	return raft->configuration_committed_index;
}

static inline void libraft_set_members_index(struct raft *raft, raft_index index)
{
	raft->configuration_committed_index = index;
}

static inline unsigned libraft_vote_kind(const struct raft_request_vote_result *vote)
{
	return vote->pre_vote ? 1 : 2;
}

static inline void libraft_set_vote_kind(struct raft_request_vote_result *vote, unsigned kind)
{
	vote->version = kind ? 2 : 1;
	vote->pre_vote = kind == 1;
}

static inline void libraft_set_capacity(struct raft_io *io)
{
	io->capacity = UINT16_MAX; /* libraft accepts no entries if the capacity is low. */
}

/* Version 0.22 puts completed requests into a queue, but does not run their callbacks unless
 * libraft's own I/O backend is used. pinfs has a different backend, so this function empties the
 * queue and runs the callbacks. */
static inline void libraft_run_callbacks(struct raft *raft)
{
	void **head = raft->legacy.requests;

	while (head[0] && head[0] != (void *)head) {
		void **at = head[0];
		/* All request types begin with the same fields. */
		struct raft_apply *req = (void *)((char *)at - offsetof(struct raft_apply, queue));

		*(void **)at[1] = at[0]; /* Unlink the request from the doubly linked queue. */
		((void **)at[0])[1] = at[1];
		if (req->type == RAFT_COMMAND)
			req->cb(req, req->status, req->result);
		else if (req->type == RAFT_BARRIER)
			((struct raft_barrier *)req)->cb((struct raft_barrier *)req, req->status);
		else if (req->type == RAFT_CHANGE)
			((struct raft_change *)req)->cb((struct raft_change *)req, req->status);
	}
}

#endif

/* ---- libraft.c: the guard's workarounds for a single version ---- */

struct guard;

/* Wraps raft_io.snapshot_get in version 0.22, which would free an uninitialised pointer after a
 * read error. Does nothing in 0.15. */
void libraft_install(struct raft_io *io);

/* Passes a timer tick to libraft. If a member has sent nothing since the previous tick, a leader
 * with version 0.22 would start over with sending entries or a snapshot to that member. This
 * function prevents that until the member has been silent for at least an election timeout. */
void libraft_tick(struct guard *guard);

/* Passes an AppendEntries message to libraft. If one of the message's entries is a membership
 * change, version 0.22 records the log index of the message's first entry as the index of the
 * change, even if the change is a later entry. This function corrects the recorded index. */
void libraft_receive_entries(struct guard *guard, struct raft_message *message);

/* Passes an AppendEntries result to libraft. Keeps version 0.15 from committing an entry of an
 * earlier term merely because a majority has stored it, which Raft forbids. */
void libraft_receive_result(struct guard *guard, struct raft_message *message);

/* Passes an outgoing message to the I/O backend.
 * - With version 0.15, returns 0 or an error code of libraft.
 * - With version 0.22, always returns 0, and reports an error through @cb. If this function
 *   returned the error, 0.22 would stop halfway through the event that it is handling, such as a
 *   timer tick. */
int libraft_send(struct guard *guard, struct raft_io_send *req, struct raft_message *message,
		 raft_io_send_cb cb);
