/*
 * The life cycle of the versions of files/, for use by code outside cluster/, such as the mount.
 * Any thread may call these functions, unless stated otherwise. If a function returns a request,
 * the caller owns the request, and starts it with cluster_post.
 *
 * Terms used in cluster/versions/ (see also docs/merging.md):
 *   version: a pin with the state of one name in files/. It is present until it is retired, which
 *     makes it an earlier version that normally expires
 *   base: the version that a user has edited to make a new one
 *   unstored changes: local edits that this peer still keeps in its overlay (content/content.h). An
 *     edit is unstored until it is in a version, and one of the peers to which that version is
 *     allocated has all of the content. From then on, the edit is safe
 *   lineage: the version vector in the metadata of a pin. A pin that has one is stamped
 *   writer: a random ID under which one peer makes a series of versions. The vector has an entry
 *     for each writer. Versions that share a writer are related: they are one folder
 *   stamp: the logical timestamp of a version, which is a number and a writer (types/stamp.h)
 *   to cover, to supersede: version A covers version B if A includes all edits of B. A then also
 *     supersedes B. If both cover each other, only the one with the later stamp supersedes
 *   head: a present stamped pin that no other one supersedes. If a folder has several heads, a peer
 *     has to merge them
 *   conflict copy: a file that a merge keeps under another name, because two edits conflict
 *
 * The other files in cluster/versions/:
 *   heads.c: which versions are to be merged or retired, as pure functions
 *   new_version.c: the requests that store an edit, a removal or a merge
 *   retire.c: the part of such requests that makes present pins earlier versions
 *   retention.c: the rules for how long a version stays, as pure functions
 *   sweep.c: applies these rules as time passes, and collects lines for health/problems
 *   present.c: an index of the present versions, by writer and by name
 *   census.c, census_text.c: the folders with several pins or conflict copies, and their reports
 *   splits.c: keeps the census up to date, and decides when this peer merges
 *   last_copy.c: unpins from Kubo the old versions that have left the pinset, once this peer no
 *     longer needs them as its last complete copy of a folder (store/history.h)
 *   removed_names.c: the warning that many names were removed
 *   are_stamped.c: whether new versions get stamps
 *   unshared.c: versions that no other member has yet
 *   folder_copies.c, copies_line.c: the numbers that users write to status/copies
 *   newcomer_steps.c, own_names.c, own_pins.c: joining a cluster with own folders
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "cluster/context/request.h"
#include "folders/versions/retention.h"
#include "types/lineage.h"

/* Describes a change of one name in files/: the name has new content, or was removed. */
struct version_change {
	const char *name; /* the name of the pin */
	struct cid cid;   /* the new content; undefined if the name is gone */
	struct cid base;  /* the edited version; undefined for a new name */
	/* True if files/ still shows @base as the content of @name, so the change is meant to
	 * replace @base. False if, for example, another member has changed that content
	 * meanwhile. */
	bool replaces;
	bool moved; /* the name is gone because of mv, not rm */
	/* The removed name is NAME.partial-ID, the temporary name under which a file was stored
	 * while it was still being written. No content is lost, because the finished file has it.
	 * So the request retires the pin of the temporary name with the reason VERSION_REPLACED
	 * instead of VERSION_REMOVED. */
	bool partial;
	bool base_is_safe; /* some member has all of the content of @base */
	uint64_t size;     /* total bytes of the version's blocks; 0 if unknown */
	/* Seconds since the user made the oldest of the edits that this version stores. */
	int64_t age_s;
	/* @borrows is true if content came into the version from another top-level name, as by mv.
	 * @anew is true if the name was removed and created again since @base. */
	bool borrows, anew;

	/* The pin from which the content was moved, or the earlier version from which it was
	 * restored; otherwise an undefined CID. A version without @base inherits the options of
	 * this pin. */
	struct cid source;
	/* The version vector of the new version, or NULL if it has no stamps. */
	const struct lineage *lineage;
	/* The new version does not claim to include the edits of @base, for example because the
	 * blocks of @base are lost. @base is to be retired anyway. */
	bool abandons;
};

/*
 * Returns a new request that applies @change, or NULL if out of memory. @change is copied.
 *
 * If the name has new content, the request pins the new version with the options of the base. It
 * also retires the following pins, and leaves any other version of the name present:
 * - The stamped pins that the new version covers. They normally include the base.
 * - The base, if @replaces is set and the base shares no writer with the new version. That is
 *   always so if one of them has no stamps.
 * - The base, if @abandons is set.
 *
 * If the name was removed, the request retires the base if @replaces or @abandons is set. With
 * @replaces, it also retires the stamped pins of that name that the base covers. It fails with
 * -EBUSY if these pins are too many for one change.
 */
struct cluster_request *versions_change_new(const struct version_change *change);

/* A pin that a merge has produced. Its CID and name are in @lineage. */
struct merge_result {
	const struct lineage *lineage;
	uint64_t size; /* total bytes of the pin's blocks; 0 if unknown */
};

/* Returns a new request that commits the merge of the heads @inputs atomically, or NULL if out of
 * memory. @results[0] is the merged version. Further results are conflict copies that become
 * top-level names in files/, and so need their own pins. All results are copied. Their pins inherit
 * the options of @inputs[0]. The pins that the merge covers are retired. The request fails with
 * -ECANCELED if the folder no longer exists, or if a present version covers the merge. */
struct cluster_request *versions_merge_new(const struct merge_result *results, size_t n_results,
					   const struct lineage *inputs, size_t n_inputs);

/* Returns a new request that unpins the earlier version @cid, or NULL if out of memory. The request
 * fails with -EBUSY if @cid is a present version. */
struct cluster_request *versions_removal_new(const struct cid *cid);

/*
 * Counts one removal towards the mass-removal limit, which refuses to remove many pins in a short
 * time (safety/removal_limit.h). Call it when a user removes the top-level name in files/ that
 * shows the pin @cid. Returns:
 * - 1 if the removal was counted.
 * - 0 if the limit does not apply to the pin. That is so if @cid is not pinned, if the pin is an
 *   earlier version, or if the pin was made by writing to files/.
 * - -EPERM if the limit refuses the removal.
 * - Another negative errno on failure.
 */
int versions_count_removal(struct cluster *cluster, const struct cid *cid, struct err *e);

/* Undoes one versions_count_removal that returned 1, because the removal has failed or the name has
 * got new content. */
void versions_uncount_removal(struct cluster *cluster);

/* Checks whether the mass-removal limit allows removing the name that shows @cid, but counts no
 * removal. This lets rm -r fail before it empties the folder. Returns 0, -EPERM, or another
 * negative errno. */
int versions_check_removal(struct cluster *cluster, const struct cid *cid, struct err *e);

/* Returns whether new versions get the stamps that merging needs. They do if the setting fuse.merge
 * is true, and this peer's cluster has or ever had another member. A member is a peer in the raft
 * cluster or, in crdt mode, a trusted peer that has connected. */
bool versions_are_stamped(struct cluster *cluster);

/* Claims a folder that this peer is to merge now. Returns false if no merge is due. Otherwise *ret
 * gets an array with the lineages of at least two heads. The first of these heads is allocated to
 * this peer. The caller frees each lineage and the array. The folder is not returned again before
 * versions_end_merge. */
bool versions_take_merge(struct cluster *cluster, struct lineage **ret, size_t *ret_n);

/*
 * Ends a merge from versions_take_merge. If the folder still has several heads afterwards,
 * versions_take_merge returns it again. While the heads stay the same, each attempt comes after a
 * longer delay.
 *
 * @own is the first of the lineages that versions_take_merge has returned. @e says why not all
 * heads were merged, or is NULL. The code -ECANCELED does not count as a failure: it means that the
 * merge was no longer needed, or that the peer is stopping. The code -E2BIG is a refusal: the heads
 * exceed a limit, which is reported at once, and they are not returned again until they change.
 */
void versions_end_merge(struct cluster *cluster, const struct lineage *own, const struct err *e);

/* Returns whether a present pin, under any name, shares a writer with @lineage. The function uses
 * an index that is updated in the background, so it can overlook a pin that has just been added to
 * the pinset. Until the index is first built after the start, the result is always true. */
bool versions_have_relative(struct cluster *cluster, const struct lineage *lineage);

/* Appends the text of status/conflicts: a line for each conflict copy. Returns 0 or a negative
 * errno. */
int versions_conflicts(struct cluster *cluster, struct buf *out);

/*
 * Appends the path of each conflict copy to @out. Each path is relative to files/, and ends with a
 * zero byte. The pin of a folder has room for only a limited number of these paths.
 *
 * Returns 0 if the list is complete, 1 if some paths are missing because of that limit, or a
 * negative errno.
 */
int versions_conflict_paths(struct cluster *cluster, struct buf *out);

/* Protects the versions retired at or after the Unix time @since from expiry and eviction, because
 * unstored changes may need their blocks. INT64_MAX ends the protection. */
void versions_set_needed(struct cluster *cluster, int64_t since);

/* Records that the changes of some top-level names cannot be stored. @names is the number of these
 * names. @problems has their lines for health/problems, and is copied. */
void versions_set_unstored(struct cluster *cluster, uint64_t names, const struct buf *problems);

/* Returns the number of names whose changes cannot be stored, as set by versions_set_unstored. */
uint64_t versions_unstored(struct cluster *cluster);

/* Appends a line for health/problems for each problem of files/. Returns 0 or a negative errno. */
int versions_problems(struct cluster *cluster, struct buf *out);

/* Returns whether any pin was made or replaced by writing to files/. Reads the pinset through
 * @txn. */
bool versions_are_in(struct cluster *cluster, const struct store_txn *txn);

/* Calls @each for every present version that is unshared: this peer has stored it, and it should
 * have several copies, but no other member has it yet. @folder is the version's name, as the mount
 * lists it in by-name/. Stops at the first result that is not 0, and returns it. Reads only the
 * store, so the peer need not be running. */
int versions_each_unshared(const struct store_txn *txn, int (*each)(void *arg, const char *folder),
			   void *arg);

/* Returns the number of versions that versions_each_unshared lists. */
uint64_t versions_unshared(const struct store_txn *txn);

/* Returns whether it is worth waiting, for example before a shutdown, for other members to fetch
 * versions from this peer. That is so if this peer has the only copy of an unshared version, and a
 * member that can store copies is up. Runs on the loop's thread. */
bool versions_are_being_shared(struct cluster *cluster);

/* ---- private to cluster/ ---- */

/* Returns the current time and the settings for the functions of retention.h. Runs on the loop's
 * thread. */
struct retention_clock versions_clock(struct cluster *cluster);

/* Appends a struct cid for each version on which this peer's unstored changes are based. Reads the
 * disk. Returns 0 or a negative errno. */
int versions_unstored_bases(const struct cluster *cluster, struct buf *ret);
