/*
 * Decides from the store which copies count without a check, and which copy can be the base of a
 * walk (ipfs/walk/walk.h). Kubo's pin alone does not prove that a copy is whole, so store/checks.h
 * has a record for each copy that was checked, or is in doubt.
 *
 *   - A version of files/ counts only if it has a record that is not in doubt.
 *   - An ordinary pin also counts without a record, unless a crash may have interrupted its fetch,
 * or Kubo's disk has failed to write since the last scrub.
 *   - A copy that was stored before release 0.2.0 counts without a record.
 *   - A copy that returns to the pinset needs a check since the start of the last scrub.
 *   - An attempt that may have changed Kubo and does not succeed puts the copy in doubt.
 *   - Damage puts all versions of a folder in doubt, since they share most blocks. Until they have
 *     been checked again, a base must have been checked after the damage was found.
 *
 * The module keeps nothing in memory. Functions that take a writable transaction run on the
 * writer's thread, and return 0 or an error of the store. The others run on the loop's thread.
 */
#pragma once

#include "store/checks.h"
#include "store/versions/notes.h"
#include "tracker/core/partial.h"
#include "tracker/core/pin_state.h"

/* What Kubo's pin of a CID would prove. */
enum proof {
	PROOF_NONE, /* The copy has to be checked. */
	/* The pin is ordinary, and no attempt is known. It needs no check, even after a fetch. */
	PROOF_NEW,
	/* This peer has had a good copy. It still counts, unless Kubo has lost the pin. */
	PROOF_COPY,
};

/* Returns what Kubo's pin would prove about @pin, which has the row @serial and @status. Any thread
 * may call it. */
enum proof verified_proof(const struct tracker *tracker, const struct store_txn *txn,
			  uint64_t serial, const struct pin *pin, const struct status_row *status);

/* Returns whether @pin is a version of a folder in files/. Any thread may call it. */
bool verified_is_version(const struct pin *pin);

/* Returns whether a copy with @record was checked at the Unix time @since_ns or later, and is not
 * in doubt. A time in the future comes from a wrong clock, and counts as never. */
bool verified_since(const struct check_record *record, int64_t since_ns);

/* Returns the time @ns, which was just read from the clock or the store. */
struct check_time verified_time(const struct tracker *tracker, int64_t ns);

/* Returns whether a scrub has begun since @time was taken. */
bool verified_is_overtaken(const struct tracker *tracker, struct check_time time);

/* Returns whether the survey of @copy is up to date. The scrub leaves a partial copy to its
 * attempts, so each scrub ends that. */
bool verified_has_survey(const struct tracker *tracker, const struct store_txn *txn,
			 const struct partial_copy *copy);

/* Returns the value that a record gets for @time. It is before the start of any later scrub. */
int64_t verified_time_to_store(const struct store_txn *txn, struct check_time time);

/* Puts the copy of @cid in doubt. */
int verified_doubt(struct store_txn *txn, const struct cid *cid);

/* Calls verified_doubt in a batch of its own, which the store commits before any later one. */
void verified_doubt_soon(struct tracker *tracker, const struct cid *cid);

/* Does the same, and also records that Kubo's next pin of @cid is provisional, so that the pin is
 * withdrawn after a crash if its copy cannot be completed. The fetch does not wait for the record.
 * If a crash comes before the commit, the pin stays until the copy is healed. */
void verified_expect_pin(struct tracker *tracker, const struct cid *cid);

/* Records that the copy of @cid is damaged. If it has counted, its pin gets the status pin_error
 * with the text @error, and is retried at once. The other versions of its folder are queued, to be
 * checked again. Appends the serial of each changed pin to @changed. */
int verified_record_damage(struct store_txn *txn, struct tracker *tracker, const struct cid *cid,
			   const char *error, struct buf *changed);

/* Records that the partial copy @cid has further damage, so that all of it is checked again soon.
 */
int verified_distrust_survey(struct store_txn *txn, struct tracker *tracker, const struct cid *cid);

/* The base of a walk. */
struct walk_base {
	struct cid cid; /* It is undefined if there is no base. */
	struct check_time checked;
	/* With or without a base, the walk relies on nothing that was hashed before this time. */
	int64_t since_ns;
	uint64_t n_holes; /* at the time of the choice */
	bool is_partial;
	struct cid pin; /* what Kubo pins for it: @cid, or a frame */
};

/* Finds the best base for @pin among the copies that were checked at @since_ns or later, or among
 * all that count if @since_ns is 0. The choices are, in this order: the pin itself if it is
 * partial; @neighbour, another version of its folder, which may be NULL or undefined; the CID in
 * pin_update; and the nearest version with the same name. Kubo may have lost the result. */
void verified_find_base(struct tracker *tracker, const struct store_txn *txn, const struct pin *pin,
			const struct cid *neighbour, int64_t since_ns, struct walk_base *ret);

/* Returns whether damage was found in @base after its choice. Any thread may call it. */
bool verified_is_stale(const struct store_txn *txn, const struct walk_base *base);

/* Returns whether there is a @base, and its check is from before the last scrub. */
bool verified_is_old(const struct tracker *tracker, const struct walk_base *base);
