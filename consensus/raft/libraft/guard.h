/*
 * The guard sits between libraft and its I/O backend (raft_io), and works around defects of
 * libraft. Without the guard:
 * - elections depend on data that are not on disk yet;
 * - followers acknowledge entries that they have not compared with the leader's log;
 * - libraft continues after disk errors.
 *
 * The guard delays messages and timer ticks until libraft can handle them correctly. When this peer
 * becomes the leader, the guard also appends a barrier (an empty entry) as the first entry of the
 * term. libraft.c contains the workarounds that only one version of libraft needs.
 *
 * All functions run on the loop thread. The owner is the code that calls guard_install and then
 * uses libraft. The owner allocates the structs of the guard, of libraft and of the backend.
 *
 * Rules for the backend:
 * - Perform appends and truncations in order.
 * - Never run a callback before the call that started the request has returned.
 * - Never refuse to send a reply.
 * - Report an AppendEntries message as sent even if it was lost.
 *
 * Rules for the owner:
 * - Call raft_apply and change members only while guard_accepts_entries is true.
 * - Never call raft_transfer, and never demote a voter.
 * - Remove neither the last voter nor the leader. A leader must step down before its removal
 *   (guard_yield_leadership).
 * - The state machine's callback raft_fsm.apply must not fail, and raft_fsm.snapshot may fail only
 *   with RAFT_BUSY.
 *
 * Source: docs/dev/decisions/0017-a-guard-corrects-libraft.md.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "consensus/raft/libraft/libraft.h"
#include "consensus/raft/libraft/log_lookup.h"
#include "consensus/raft/libraft/message_queue.h"

/* Statistics since libraft started. Users see them in the mounted file state/info.json. */
struct guard_counts {
	uint64_t queued;        /* Number of received messages that had to be delayed. */
	uint64_t queued_max;    /* The largest number of messages that were delayed at once. */
	uint64_t ticks_skipped; /* Number of timer ticks that were withheld from libraft. */
	uint64_t terms_led;     /* Number of terms in which this peer was the leader. */
};

struct guard {
	struct raft *raft;
	struct raft_io inner; /* The backend's original functions, which the guard wraps. */
	struct guard_counts counts;
	/* The remaining fields are private to the guard. */
	raft_io_tick_cb tick;       /* libraft's callback for timer ticks. */
	raft_io_recv_cb recv;       /* libraft's callback for received messages. */
	struct message_queue queue; /* The delayed messages. */
	/* The log appends that could not be started because of a failure, newest first. Their
	 * callbacks get RAFT_CANCELED when libraft closes. */
	struct append *refused;
	struct snapshot_members members;
	unsigned appends, installs; /* Numbers of log appends and snapshot installs in progress. */
	/* When the disk last finished a write, or began an append after being idle. The guard uses
	 * this time to detect a stalled disk. */
	raft_time disk_progress;
	/* Only used with libraft 0.22, which considers a member unreachable if the member has sent
	 * nothing since the previous timer tick. The guard allows a longer silence. It divides time
	 * into periods of one election timeout: hears[0] is the start of the previous period, and
	 * hears[1] that of the current one. A member is considered reachable if it has replied
	 * since hears[0]. */
	raft_time hears[2];
	/* When the guard last told a leader that this peer is alive. It does so while it delays the
	 * leader's messages. */
	raft_time alive_sent;
	/* This peer's log matches the leader's log up to this index, according to the leader's last
	 * message. Replies to the leader acknowledge no entry beyond it. */
	raft_index verified_index;
	/* Index of the last entry that the most recently written snapshot covers. */
	raft_index snapshot_index;
	raft_index last_submitted; /* Index of the last entry that was passed to the disk. */
	/* The request for the empty entry with which a leader starts its term. */
	struct raft_barrier barrier;
	raft_term led_term; /* The last term in which this peer appended that empty entry. */
	/* libraft's state when the guard last notified its owner through the callback @changed. */
	struct {
		int state;
		raft_id leader;
		bool leads;
	} reported;
	bool paused;       /* guard_pause_entries has stopped the intake of new entries. */
	bool no_candidacy; /* This peer must not stand for election. */
	bool yielding;     /* This leader steps down as soon as another voter has the whole log. */
	bool failed, closed, processing;
	void (*changed)(void *arg);
	void *arg;
};

/*
 * Wraps the functions of @io, and stores @guard in raft->data. Call it after filling @io and before
 * raft_start.
 *
 * The optional callback @changed reports that the role, the leader or guard_accepts_entries may
 * have changed, or that libraft has failed. It is never called from within libraft, and may call
 * any function of libraft except raft_close.
 */
void guard_install(struct guard *guard, struct raft *raft, struct raft_io *io,
		   void (*changed)(void *arg), void *arg);

/* Closes libraft, and then calls @cb. Use it in place of raft_close. */
void guard_close(struct guard *guard, raft_close_cb cb);

/* Frees the guard's buffers and delayed messages. Call it after libraft has closed. */
void guard_clear(struct guard *guard);

/* Delivers the delayed messages that libraft can handle now, and appends the empty entry that
 * starts the term if this peer has just become the leader. The guard calls it after every I/O event
 * and tick. The owner may call it after raft_start, to avoid waiting for the first tick. */
void guard_process(struct guard *guard);

/* Returns whether this peer is the leader and may append entries. All of the following must hold:
 * - The leader has committed an entry in its term.
 * - Neither guard_pause_entries nor guard_yield_leadership is in effect.
 * - The disk is not stalled. It counts as stalled when pending appends have made no progress for 10
 *   election timeouts.
 * - Neither libraft nor the disk has failed (guard_failed). */
bool guard_accepts_entries(const struct guard *guard);

/* Returns the index up to which the log of the member @id is known to match the leader's log, or 0
 * if this peer is not the leader. */
raft_index guard_match(const struct guard *guard, raft_id id);

/* Stops or resumes the intake of new entries, for an owner that cannot apply entries fast enough.
 * While @full is true:
 * - on a follower, the guard delays the leader's AppendEntries messages;
 * - on a leader, guard_accepts_entries returns false.
 * libraft's callbacks may call this function. */
void guard_pause_entries(struct guard *guard, bool full);

/* Keeps this peer from standing for election while @waits is true; it still votes. Pass true only
 * while the peer is a follower. */
void guard_forbid_candidacy(struct guard *guard, bool waits);

/* Makes the leader step down as soon as another voter has the whole log. A leader that is to be
 * removed calls this function, and then asks the next leader for the removal.
 *
 * A leader must not remove itself, because the entry with its removal might reach no other voter.
 * The cluster could then be unable to elect a leader. For example, with two voters:
 * - The old leader does not stand for election, because its own log says that it was removed.
 * - The other voter still needs the old leader's vote. The old leader refuses that vote, because
 *   the other voter's log lacks the last entry. */
void guard_yield_leadership(struct guard *guard);

/* Returns whether libraft or the disk has failed. After a failure, libraft's state in memory may
 * differ from the disk, and the guard passes no more messages or ticks to libraft. The owner must
 * then close libraft and start it again from the data on disk. */
bool guard_failed(const struct guard *guard);
