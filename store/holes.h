/*
 * Records the copies that lack blocks.
 *
 * - A *hole* is a block that a copy needs, and that this peer has failed to get. Nothing is known
 *   about the blocks below it.
 * - A copy is *partial* if it has holes, and a check has read all its other blocks back from the
 *   disk. It never counts, and its pin has the status pin_error.
 * - A hole is *lost* if no member can send it any more. Until then it is *awaited*.
 * - A hole is *accepted* if work no longer waits for it: it is lost, or this peer has had the
 *   block, or the author of a version with that hole lacks it too, or a member has accepted it.
 * - A partial copy is *usable* if it has its root, and all its holes are accepted. So an upload
 *   that is half sent is not usable, but another machine's edit on top of it is.
 * - A *frame* is a tree that Kubo pins in place of a partial copy (ipfs/walk/kubo_partial_pin.h).
 *
 * Invariants:
 * - Losing or accepting a hole only ends a wait. It never deletes anything.
 * - A block has facts exactly while it is a hole of some partial copy.
 * - A frame that a row stops naming enters the unpin queue.
 *
 * Like a check record (checks.h), a row belongs to a CID, survives imports and resets, and ends
 * with the unpin. So after a reset, there can be rows of CIDs that this peer no longer keeps. The
 * rows are not replicated.
 *
 * Any thread may read; only the writer thread writes. The layout is in docs/dev/formats.md.
 */
#pragma once

#include "store/checks.h"
#include "types/cid_set.h"

/* The largest number of holes that a partial copy lists. With more, the listed ones decide whether
 * it is usable, but no peer gives up a log or a copy for it. */
#define HOLES_MAX 100000

/* ---- holes ---- */

/* One path to a hole of a copy. A list can repeat the block with other paths. The pointers are
 * valid until the transaction ends or makes its next change.
 */
struct hole {
	const uint8_t *cid;
	size_t cid_len;
	/* The path to the block below the root. It is not terminated, and can have any bytes.
	 * It is empty for the blocks of the top folder or file. */
	const char *path;
	size_t path_len;
	bool is_leaf; /* The block is known to have no links. */
	/* A fingerprint of the CID of the file or folder at @path; see block_key_short. */
	uint64_t entry;
};

/* A cursor in the holes of one copy. The fields are private. */
struct hole_list {
	const uint8_t *at, *end;
};

/* Puts @ret before the first hole of @copy. The list is empty unless the copy is partial. */
void holes_list(const struct store_txn *txn, const struct cid *copy, struct hole_list *ret);

/* Reads the next hole. Returns false at the end. */
bool holes_next(struct hole_list *list, struct hole *ret);

/* Reads only the CID of the next hole. Returns false at the end. */
bool holes_next_block(struct hole_list *list, struct cid *ret);

/* Adds the CIDs of the holes in @list to @set. Returns 0 or -ENOMEM. */
int holes_add_to_set(struct hole_list list, struct cid_set *set);

/* Copies the CID of @hole to @ret. */
void hole_cid(const struct hole *hole, struct cid *ret);

/* Appends @hole to an encoded list for holes_put. Returns 0 or an error of @list. */
int holes_append(struct buf *list, const struct hole *hole);

/* Returns a cursor before the first hole in the @n bytes of an encoded list. */
struct hole_list holes_in(const uint8_t *data, size_t n);

/* What is known about a block that is a hole, for all copies that need it. */
struct hole_facts {
	bool was_present; /* This peer has had the block. */
	bool is_accepted, is_lost;
	/* A garbage collection has run without the block, so the blocks below it are gone. */
	bool is_collected;
};

/* Reads the facts of @block. Returns 0, or -errno with zeroed facts: -ENOENT if it is no hole. */
int holes_find(const struct store_txn *txn, const struct cid *block, struct hole_facts *ret);

/* Returns whether any hole has this hole.entry. */
bool holes_have_entry(const struct store_txn *txn, uint64_t entry);

/* Returns whether @block is a hole that is lost. */
bool holes_is_lost(const struct store_txn *txn, const struct cid *block);

/* Replaces the facts of @block, if it is a hole. A hole that is lost or was present is accepted,
 * and an accepted one stays so. Call holes_review afterwards. Returns 0 or -errno. */
int holes_set_facts(struct store_txn *txn, const struct cid *block, const struct hole_facts *facts);

/* ---- partial copies ---- */

struct partial_copy {
	struct cid cid;
	uint64_t n_holes;          /* It can exceed HOLES_MAX. */
	struct check_time checked; /* All other blocks were hashed at this time or later. */
	bool has_root;
	bool is_version; /* It is a version of files/. */
	bool is_usable;  /* Only holes_review changes this. */

	/* The further fields belong to the tracker. */

	bool was_whole;
	/* The check has reached its end, Kubo protects what it has read, and its marks are stored.
	 * Otherwise the copy may have further holes, and is not usable. */
	bool is_surveyed;
	bool has_root_pin; /* Kubo's pin of the root protects the copy, and not the frame. */
	bool is_framed;    /* @frame fits the present holes. */
	/* The frame that Kubo pins, and one that is being made. Each may be undefined. */
	struct cid frame, next_frame;
};

/* Reads the partial copy @cid. Returns 0, or -errno with a zeroed struct: -ENOENT if there is none.
 */
int holes_get_copy(const struct store_txn *txn, const struct cid *cid, struct partial_copy *ret);

/* Reads the partial copy that follows @after, which may point into @ret. With an undefined @after,
 * reads the first one. The order is arbitrary. Returns 0, -ENOENT at the end, or another -errno. */
int holes_next_copy(const struct store_txn *txn, const struct cid *after, struct partial_copy *ret);

/* Returns a number that changes with each commit, and so with each change of any hole. */
uint64_t holes_revision(const struct store_txn *txn);

/* Returns false only if the store is known to have no partial copy. */
bool holes_may_exist(const struct store_txn *txn);

/* Returns whether the copy of @cid is partial, and has its root. */
bool holes_has_root(const struct store_txn *txn, const struct cid *cid);

/* Returns whether the copy of @cid is partial and usable. */
bool holes_is_usable(const struct store_txn *txn, const struct cid *cid);

/* Returns whether the list of @copy is complete, and no damage was found since its check. */
bool holes_are_current(const struct store_txn *txn, const struct partial_copy *copy);

/* Returns 1 if the copy of @later has a hole that the copy of @earlier does not have, 0 if not, or
 * -ENOMEM. A copy that is not partial has no holes. */
int holes_has_new(const struct store_txn *txn, const struct cid *later, const struct cid *earlier);

/* Finds the marks of the check of @cid (ipfs/block_marks.h). Returns 0 or -errno. */
int holes_get_marks(const struct store_txn *txn, const struct cid *cid, const uint8_t **ret,
		    size_t *ret_n);

/* Stores @copy with the @list of its holes and the @marks of its check. Returns 0 or -errno. */
int holes_put(struct store_txn *txn, const struct partial_copy *copy, const struct buf *list,
	      const struct buf *marks);

/* Stores a changed @copy, whose holes stay. Returns 0 or -errno. */
int holes_update(struct store_txn *txn, const struct partial_copy *copy);

/* Deletes the partial copy @cid, if there is one. Returns 0 or -errno. */
int holes_del(struct store_txn *txn, const struct cid *cid);

/* Decides whether the copy of @cid is usable. The pin of a usable copy gets status_row.was_pinned,
 * and a record (records.h). Returns 1 if the copy has become usable, 0 if not, or -errno. */
int holes_review(struct store_txn *txn, const struct cid *cid);

/* ---- summaries ---- */

/* What the holes of a present version mean for the versions before it. */
struct hole_summary {
	bool has_accepted;  /* Work no longer waits for one of them. */
	bool has_unfetched; /* This peer has never had one of them. */
};

/* Sums up the holes of the copy of @cid. */
struct hole_summary holes_sum_up(const struct store_txn *txn, const struct cid *cid);
