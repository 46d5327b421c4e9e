/*
 * Notices when another program removes a pin from Kubo. That can happen because several peers and
 * users may share one Kubo. Kubo numbers the commands that it receives, and lists the latest ones.
 * This module polls that list, at a cost that does not depend on the number of pins. Call the
 * functions on the loop's thread.
 *
 *   - If a command has unpinned a CID that should be pinned here, the tracker checks whether Kubo
 *     still has that pin. For a frame, a partial copy or the history, a round does that.
 *   - If Kubo has received more commands since the previous poll than it still lists, one of the
 *     unlisted commands may have been an unpin. The tracker then schedules a round, which compares
 *     all pins with Kubo. No round is needed if all new commands were this peer's own calls.
 *   - If the numbers have decreased, or a known number now belongs to a different command, Kubo was
 *     restarted between two polls.
 */
#pragma once

#include "tracker/tracker.h"

/* How many unpinned CIDs can wait for a check. If there are more, a round compares all pins. */
#define WATCH_CIDS_MAX 32

struct command_watch {
	struct kubo_call *call; /* The running poll, or NULL. */
	bool is_unsupported;    /* Kubo refuses to list its commands, so polling has stopped. */

	/* The running Kubo process has answered a poll, so the next four fields are valid. */
	bool has_baseline;
	uint64_t seen;      /* This module has examined all commands up to this number. */
	uint64_t own_calls; /* How many calls this peer had made to Kubo at the previous poll. */
	/* The command number of the previous poll. A poll is itself a command in Kubo's list. */
	uint64_t poll_id;
	char poll_started[40]; /* The start time of the previous poll, as Kubo prints it. */

	uint64_t own_calls_now; /* How many calls this peer had made to Kubo at the current poll. */
	uint64_t n_listed;      /* How many commands after @seen the current answer has listed. */
	uint64_t last_listed;   /* The number of the last command in the current answer. */
	char last_started[40];  /* The start time of the last command in the current answer. */
	/* The lowest command number among the listed unpins that are still running, or UINT64_MAX
	 * if there are none. The next poll examines that command again. */
	uint64_t unfinished;
	/* The current answer lists the command @poll_id with a start time other than @poll_started.
	 * So Kubo was restarted, and has used that number again. */
	bool renumbered;

	int64_t restarted_ms; /* The monotonic time at which a restart was last detected, or 0. */
	unsigned restarts;    /* How many restarts of Kubo were detected in quick succession. */

	/* The CIDs that were unpinned in Kubo, and have not been checked yet. */
	struct cid unpinned[WATCH_CIDS_MAX];
	unsigned n_unpinned;
};

/* Requests Kubo's latest commands, if Kubo is available and no poll is running. Call it each
 * second. */
void command_watch_poll(struct tracker *tracker);

/* Forgets the command numbers, and resumes polling. Call it when Kubo has become available. */
void command_watch_reset(struct tracker *tracker);

/* Cancels the running poll. */
void command_watch_stop(struct tracker *tracker);
