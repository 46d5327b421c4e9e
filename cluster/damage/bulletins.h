/*
 * Exchanges bulletins (types/bulletin.h), so that every member knows which files are missing.
 *
 * A peer writes its bulletin after each hearing (verdicts.h), and announces the digest. A member
 * that does not know the digest fetches the bulletins of all connected members, and stores them as
 * its hearsay (store/hearsay.h). While it has hearsay, it also fetches when a member comes or goes,
 * and at long intervals. It keeps what it has heard of a pin while no holder answers.
 *
 * Call the functions on the loop's thread. The verdicts own the state.
 */
#pragma once

#include "tracker/tracker.h"
#include "types/rpc_holes.h"

struct cluster;
struct hearing;

/* The owner zeroes the struct and sets @cluster. The other fields are private. */
struct bulletins {
	struct cluster *cluster;
	struct buf own;
	uint64_t own_digest; /* It is 0 until the first bulletin is written. */

	bool is_idle; /* There is no hearsay, and none is announced. */
	bool is_announced, is_fetching;
	int64_t due_ms, rest_until_ms; /* monotonic */
	uint64_t members_hash;
	struct buf digests; /* uint64_t: the bulletins in the hearsay */
	struct buf merged;  /* the hearsay that is being stored */
	struct tracker_batch batch;
};

/* Writes this peer's bulletin from a finished @hearing, which is NULL if the peer has no holes.
 * Returns the digest to announce, or 0 if there is nothing to tell. */
uint64_t bulletins_write(struct bulletins *bulletins, const struct hearing *hearing);

/* Lends this peer's bulletin to @reply. */
void bulletins_answer(const struct bulletins *bulletins, struct rpc_holes_reply *reply);

/* Reports that a member has announced @digest. */
void bulletins_note_digest(struct bulletins *bulletins, uint64_t digest);

/* Fetches the bulletins if that is due. */
void bulletins_tick(struct bulletins *bulletins);

/* Frees the memory of @bulletins. */
void bulletins_deinit(struct bulletins *bulletins);
