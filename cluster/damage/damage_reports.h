/*
 * Exchanges damage reports (types/damage_report.h), so that every member knows which files are
 * missing.
 *
 * A peer writes its damage report after each hearing (availability.h), and announces the digest. A
 * member that does not know the digest fetches the damage reports of all connected members, and
 * stores them as its remote damage (store/remote_damage.h). While it has remote damage, it also
 * fetches when a member comes or goes, and at long intervals. It keeps what it has heard of a pin
 * while no holder answers.
 *
 * Call the functions on the loop's thread. The verdicts own the state.
 */
#pragma once

#include "tracker/tracker.h"
#include "types/rpc_holes.h"

struct cluster;
struct hearing;

/* The owner zeroes the struct and sets @cluster. The other fields are private. */
struct damage_reports {
	struct cluster *cluster;
	struct buf own;
	uint64_t own_digest; /* It is 0 until the first damage report is written. */

	bool is_idle; /* There is no remote damage, and none is announced. */
	bool is_announced, is_fetching;
	int64_t due_ms, rest_until_ms; /* monotonic */
	uint64_t members_hash;
	struct buf digests; /* uint64_t: the damage reports in the remote damage */
	struct buf merged;  /* the remote damage that is being stored */
	struct tracker_batch batch;
};

/* Writes this peer's damage report from a finished @hearing, which is NULL if the peer has no
 * holes. Returns the digest to announce, or 0 if there is nothing to tell. */
uint64_t damage_reports_write(struct damage_reports *damage_reports, const struct hearing *hearing);

/* Lends this peer's damage report to @reply. */
void damage_reports_answer(const struct damage_reports *damage_reports,
			   struct rpc_holes_reply *reply);

/* Reports that a member has announced @digest. */
void damage_reports_note_digest(struct damage_reports *damage_reports, uint64_t digest);

/* Fetches the damage reports if that is due. */
void damage_reports_tick(struct damage_reports *damage_reports);

/* Frees the memory of @damage_reports. */
void damage_reports_deinit(struct damage_reports *damage_reports);
