/*
 * Tracks proposals: the entries that this peer asks the leader to append to the log. Each proposal
 * is given a sequence number. Its entry is sent repeatedly until this peer has applied the entry,
 * the entry can no longer be applied, or the proposal times out.
 *
 * All functions run on the loop thread. The caller owns each proposal and its entry.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "consensus/raft/entries/fsm.h"
#include "util/buf.h"
#include "util/list.h"

#define PROPOSALS_MAX 64 /* Maximum number of pending proposals. */

/* The total size of pending proposals at which proposals_have_room becomes false. */
#define PROPOSALS_BYTES (8u << 20)

/* The result of a proposal. */
enum proposal_fate {
	PROPOSAL_APPLIED, /* This peer has applied the entry. */
	PROPOSAL_DROPPED, /* The entry was not applied, and never will be. */
	PROPOSAL_UNKNOWN, /* The entry may have been applied, or may be applied later. */
};

struct proposal {
	/* The encoded entry. proposals_add fills in the entry's ID, which identifies this peer and
	 * contains the sequence number. */
	struct buf entry;
	int64_t until_ms; /* The deadline, as a value of clock_mono_ms. */
	/* Receives the result once, never from within proposals_add. @report describes the outcome
	 * of applying the entry. @report is valid only if @fate is PROPOSAL_APPLIED, and only
	 * during the call. */
	void (*done)(struct proposal *proposal, enum proposal_fate fate,
		     const struct fsm_report *report);

	/* The remaining fields are private to propose.c. */
	struct list item;
	uint64_t number;  /* The sequence number in the entry's ID. */
	int64_t since_ms; /* When the proposal was added. */
	/* When the entry was last sent, or one of these special values:
	 * - 0: the entry must be sent, either for the first time or again.
	 * - INT64_MAX: this peer is the leader, and its libraft has accepted the entry. The entry
	 *   is sent again only if proposals_lost is called for it. */
	int64_t sent_ms;
	/* The number of copies of the entry that a leader may have accepted: the number of sends
	 * minus the number of refusals. If @copies is 0 at the deadline, the entry will never be
	 * applied. */
	unsigned copies;
};

/* All pending proposals of this peer. */
struct proposals {
	/* The number that identifies this peer in libraft. */
	uint64_t origin;
	/*
	 * @next is the sequence number of the next proposal. Peers ignore an entry unless its
	 * number is higher than that of the proposer's last applied entry. Numbers must therefore
	 * grow across restarts, so @next starts at the current time.
	 *
	 * If the clock was set back, @next may start too low. Whenever an entry of this peer is
	 * ignored for that reason, proposals_applied adds @skip to @next, and doubles @skip.
	 */
	uint64_t next, skip;
	struct list list; /* The pending proposals, ordered by sequence number. */
	size_t n, bytes;  /* Number and total size of the pending proposals. */
	int64_t again_ms; /* The interval after which a pending proposal is sent again. */
	/*
	 * Sends @entry, which has the sequence number @number, to the leader. @sent_ms is the time
	 * at which the same entry was last sent, or 0. Returns:
	 * - 0: the entry was sent over the network.
	 * - 1: this peer's libraft has accepted the entry. A later loss of the entry is reported
	 *   through proposals_lost.
	 * - -EAGAIN: there is no leader, or an earlier copy of @entry is still in the send queue.
	 * - -EBUSY: the entry is not allowed now, for example during an unfinished import. The
	 *   proposal is then dropped, unless a leader may have accepted an earlier copy.
	 */
	int (*send)(void *arg, const struct buf *entry, uint64_t number, int64_t sent_ms);
	void *arg;
};

/* Initialises an empty set of proposals. The parameters set the fields of the same names. */
void proposals_init(struct proposals *proposals, uint64_t origin, int64_t again_ms,
		    int (*send)(void *arg, const struct buf *entry, uint64_t number,
				int64_t sent_ms),
		    void *arg);

/* Returns whether the pending proposals are below the limits on their number and size. */
bool proposals_have_room(const struct proposals *proposals);

/* Gives @proposal the next sequence number and tries to send it. @proposal must stay valid until
 * its done callback. */
void proposals_add(struct proposals *proposals, struct proposal *proposal);

/* Marks the proposal @number as lost, so that proposals_update sends it again. The number 0 marks
 * all proposals. Call it when this peer loses leadership or stops libraft. The copy of the entry
 * that was sent earlier may still be applied, because it may have reached the next leader. */
void proposals_lost(struct proposals *proposals, uint64_t number);

/* Records that the leader has refused the proposal @number, so that proposals_update sends it
 * again. Unlike a lost copy of the entry, a refused copy cannot be applied, so proposal.copies is
 * decremented. */
void proposals_refused(struct proposals *proposals, uint64_t number);

/* Completes the proposals that have timed out, and sends those that are due for a retry. Call it
 * periodically. */
void proposals_update(struct proposals *proposals);

/* Returns the age of the oldest pending proposal, or 0 if there is none. */
int64_t proposals_waited_ms(const struct proposals *proposals);

/* Shortens the deadlines of all pending proposals to at most @ms from now. */
void proposals_limit_wait(struct proposals *proposals, int64_t ms);

/* Completes the proposal of the entry that this peer has just applied; @report is the result of
 * applying that entry. Also completes the proposals with lower sequence numbers as
 * PROPOSAL_DROPPED, because peers apply the entries of one proposer only in ascending order.
 * Ignores the entries of other peers. */
void proposals_applied(struct proposals *proposals, const struct fsm_report *report);

/* Completes the proposals up to @number with PROPOSAL_UNKNOWN. Call it when this peer has received
 * a snapshot in place of their entries, because a snapshot does not show the result of each
 * entry. Call it even if no proposal is pending, because it also moves the next sequence number
 * above @number. */
void proposals_skipped(struct proposals *proposals, uint64_t number);

/* Completes all proposals: with PROPOSAL_UNKNOWN if a leader may have accepted the entry, and
 * otherwise with PROPOSAL_DROPPED. */
void proposals_end(struct proposals *proposals);
