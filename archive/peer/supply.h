/*
 * Walks the tree of a pin, and puts its blocks into parcels. A block comes from Kubo if that has an
 * intact copy, and otherwise from the archive. So the walk also repairs a tree that is newer than
 * the archive. It continues after a block that neither has, and visits a shared subtree once.
 *
 * Only the worker of the job uses the struct, which must not move.
 */
#pragma once

#include "archive/disk/packs.h"
#include "archive/peer/ask.h"
#include "archive/peer/parcel.h"

#define SUPPLY_MARK_VISITED PACK_MARK_COMMAND
#define SUPPLY_MARK_LACKING (PACK_MARK_COMMAND << 1) /* The block, or one below it, is lacking. */
/* The block and all available blocks below it are held, or belong to a pin that a holder has. */
#define SUPPLY_MARK_SAFE (PACK_MARK_COMMAND << 3)

enum supply_result {
	SUPPLY_WHOLE,
	SUPPLY_NO_ROOM = PARCEL_NO_ROOM, /* The walk has ended early. */
	SUPPLY_LACKING,
};

struct supply {
	struct parcel parcel;
	bool has_wrong_block; /* Kubo keeps a damaged file, which pinfs may not replace. */

	/* private */
	struct packs *packs;
	struct kubo_config kubo_config;
	struct blocking_kubo kubo;
	bool has_repository; /* Kubo runs with @repository, whose files pinfs can read. */
	struct path repository;
	struct packed_block block;
	struct spool steps; /* a stack; each struct step follows its CID */
	/* The blocks that walks have entered without getting a whole tree, in the same form. */
	struct spool loose;
	/* How often the walk has met a lacking block, and has skipped one that is not safe. */
	uint32_t n_lacking, n_unsafe;
	unsigned fetches_left; /* how many fetches of this walk may still fail */
};

/* Prepares walks of @packs. Returns 0 or -errno; call supply_deinit only after a success. */
int supply_init(struct supply *supply, const struct archive_peer *peer, struct packs *packs,
		struct err *e);

/* Releases the holds and the memory. */
void supply_deinit(struct supply *supply);

/* Supplies the tree @root of a pin with this @report. Its last blocks stay in the parcel. With
 * @takes_holes, the caller lets holders take the tree even if it lacks blocks, before it calls
 * supply_release. Returns an enum supply_result, or -errno. */
int supply_tree(struct supply *supply, const struct cid *root, const struct archive_report *report,
		bool takes_holes, struct err *e);

/* Works like supply_tree for a @hole of one of this peer's copies. It fetches nothing, since the
 * tracker asks the other members. */
int supply_hole(struct supply *supply, const struct cid *hole, struct err *e);

/* Returns whether Kubo has the intact block @cid. Call parcel_send first. */
bool supply_is_in_kubo(struct supply *supply, const struct cid *cid);

/* Ends the holds, after the holders have pinned each whole tree. With @has_failures, they have not.
 */
void supply_release(struct supply *supply, bool has_failures);
