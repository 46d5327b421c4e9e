/*
 * The mass-removal limit. Removals less than a minute apart form a burst. A removal that would
 * exceed the limit of the burst is refused. The pinset from before the burst is dumped to backups/
 * when more than a tenth of it has been removed, or a removal was refused. Without a limit, a burst
 * lasts an hour at most, so that later removals are preceded by another dump.
 *
 * A pin that is written again soon after its removal was edited, so that removal stops counting.
 *
 * Removals are counted where they are decided: on the writer's thread, in a run of the engine, or
 * for names in files/ on the thread that removes them.
 * The tree reads the state of the limit on its own thread; all other functions are for the loop.
 * Source: "MASS-REMOVAL LIMIT" in pinfs-tree(7).
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "consensus/consensus.h"
#include "store/removed.h"
#include "store/store.h"
#include "util/err.h"

#define REMOVAL_LIMIT_REWRITE_MS 10000 /* longest time from a removal to the new pin of an edit */
#define REMOVAL_LIMIT_RECENT 4096      /* latest removals that can turn out to be edits */

struct removal_limit;

/* The pinset from before a burst: that of view together with the removed pins. */
struct burst_snapshot {
	struct removal_limit *of; /* to which it is returned */
	struct store_txn *view;   /* NULL: all pins removed so far are in the list */
	struct removed removed;
	bool cut; /* the disk was full, and view was released */
};
void burst_snapshot_free(struct burst_snapshot *p);

/* Removals that a request is about to make. */
struct removal_limit_removals {
	uint64_t n;
	const struct consensus_change *changes; /* contains the unpins; NULL: they are not listed */
	size_t n_changes;
	uint64_t allowed; /* the user was told of so many, and wants them */
};

/* @max_unpins: 0: the larger of 100 and 10 % of the pins, -1: no limit. */
int removal_limit_new(struct store *s, int64_t max_unpins, struct removal_limit **ret);
void removal_limit_free(struct removal_limit *b);

/* Counts removals that are about to be made in the state @t, or refuses them with -EPERM and a
 * message that says how to allow them. Retains the pinset from before the burst until the burst
 * ends. *ret_spent: removals that used the allowance. */
int removal_limit_count(struct removal_limit *b, const struct store_txn *t,
			const struct removal_limit_removals *rm, uint64_t *ret_spent,
			struct err *e);
/* Whether the next removal would be refused. */
bool removal_limit_is_reached(struct removal_limit *b);
/* Undoes a removal_limit_count whose change failed. @spent: from that call. */
void removal_limit_uncount(struct removal_limit *b, uint64_t n, uint64_t spent);
/* Notes that a counted removal of @cid was committed. @spent: it used the allowance. */
void removal_limit_note_unpin(struct removal_limit *b, const struct cid *cid, bool spent);
/* Notes that a pin of @cid was committed. If its removal was noted recently, that removal no longer
 * counts. @is_edit: the caller knows that both belong together, however long the writing took. */
void removal_limit_note_pin(struct removal_limit *b, const struct cid *cid, bool is_edit);

/* -EPERM: an import would remove more than half of the pins, and there are more than 100. */
int removal_limit_check_import(struct removal_limit *b, uint64_t pins, uint64_t removed,
			       struct err *e);
/* After an import: its removals use up the allowance, even if they did not need it. */
void removal_limit_count_import(struct removal_limit *b, uint64_t removed);

/* -EPERM: removals of the current burst have been refused, with this message; otherwise 0. */
int removal_limit_refusal(struct removal_limit *b, struct err *e);
/* Whether the pinset from before the burst should be dumped: because of a mass removal, or because
 * retaining it takes too much disk space. */
bool removal_limit_wants_dump(struct removal_limit *b);
/* Returns the pinset from before the burst, or NULL; the caller dumps and frees it. Loop's thread;
 * when a dump is wanted, or before removal_limit_allow. */
struct burst_snapshot *removal_limit_take_snapshot(struct removal_limit *b);
/* Returns the pinset if it could not be dumped. */
void removal_limit_return_snapshot(struct burst_snapshot *p);
/* Allows @n removals within the next ten minutes. */
void removal_limit_allow(struct removal_limit *b, uint64_t n);
uint64_t removal_limit_allowance(struct removal_limit *b);
/* Ends a burst that is a minute old. Loop's thread, each second. */
void removal_limit_tick(struct removal_limit *b);
