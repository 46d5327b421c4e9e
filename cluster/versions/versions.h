/*
 * The life cycle of the versions of files/, as front ends use it. Part of cluster/cluster.h. Any
 * thread.
 *
 * The other files of this folder:
 *   heads.c: which versions are to be merged or retired, as pure functions
 *   new_version.c: the requests that store an edit, a removal or a merge
 *   retire.c: the part of such requests that makes present pins earlier versions
 *   retention.c: the rules for how long a version stays, as pure functions
 *   sweep.c: applies them as time passes, and finds what health/problems has to say
 *   present.c: an index of the present versions, by writer and by name
 *   census.c, census_text.c: the folders with several pins or conflict copies, and their reports
 *   splits.c: keeps those up to date, and decides when this peer merges
 *   last_copy.c: unpins the versions that Kubo has kept beyond the pinset (store/history.h)
 *   unshared.c: versions that no other member has yet
 *   folder_copies.c, copies_line.c: the numbers that users write to status/copies
 *   newcomer_steps.c, own_names.c, own_pins.c: joining a cluster with own folders
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "cluster/context/request.h"
#include "cluster/versions/retention.h"
#include "types/lineage.h"

/* A name has new content, or was removed. */
struct version_change {
	const char *name; /* of the pin */
	struct cid cid;   /* undefined: the name is gone */
	struct cid base;  /* the version that was changed; undefined: the name is new */
	/* @base becomes an earlier version. Otherwise another member has changed the name
	 * meanwhile, and its version stays beside the new one. */
	bool replaces;
	bool moved;        /* the name is gone because of mv, not rm */
	bool partial;      /* the name had a draft, whose own name now has the content */
	bool base_is_safe; /* a member has all of its content */
	uint64_t size;     /* as in struct retention_edit, like the next three */
	int64_t age_s;
	bool borrows, anew;

	/* The pin that the content was moved or brought back from; undefined: there is none. It
	 * gives its options to a name that has no @base. */
	struct cid source;
	/* NULL: the version has no stamps. Otherwise it retires the stamped pins that it covers,
	 * and with @replaces also a @base that is not stamped, or is not related to it. */
	const struct lineage *lineage;
	bool abandons; /* @base is retired although it is related, and not covered */
};

/* A request that pins the new version, with the options of the one before, and retires that. It
 * copies @change. The removal of a name also retires the stamped pins of that name which the base
 * covers, and ends with -EBUSY if they are too many for one change. NULL: out of memory. */
struct cluster_request *versions_change_new(const struct version_change *change);
/* A request that publishes a merge in one change. @results are the merge and then its conflict
 * copies that are pins of their own; it copies them. They get the options of the pin @inputs[0].
 * The pins that the merge covers are retired. It ends with -ECANCELED, and changes nothing, if the
 * folder has gone or a present version covers the merge. NULL: out of memory. */
struct merge_result {
	const struct lineage *lineage;
	uint64_t size; /* of all blocks; 0: unknown */
};
struct cluster_request *versions_merge_new(const struct merge_result *results, size_t n_results,
					   const struct lineage *inputs, size_t n_inputs);
/* A request that unpins @cid if it is an earlier version. It ends with -EBUSY if it is a present
 * one. */
struct cluster_request *versions_removal_new(const struct cid *cid);

/* A user removes the name of the pin @cid. Unless files/ has made the pin, that counts for the
 * mass-removal limit: 1; otherwise 0. -EPERM: the limit refuses it. */
int versions_count_removal(struct cluster *c, const struct cid *cid, struct err *e);
/* Takes back a removal that was counted: it has failed, or the name has new content. */
void versions_uncount_removal(struct cluster *c);
/* -EPERM if versions_count_removal would refuse it, so that rm -r does not empty the folder first.
 */
int versions_check_removal(struct cluster *c, const struct cid *cid, struct err *e);

/* Whether new versions get stamps: fuse.merge is true, and this peer has had another member. */
bool versions_are_stamped(struct cluster *c);
/* Takes the heads of a folder that this peer is to merge now: at least two, its own one first.
 * False: no merge is due. The caller frees each lineage and *ret. It then calls versions_end_merge,
 * before which the folder is not returned again. */
bool versions_take_merge(struct cluster *c, struct lineage **ret, size_t *ret_n);
/* @own: the first of the heads. @e: why they were not all merged, or NULL. The code -ECANCELED is
 * no failure. */
void versions_end_merge(struct cluster *c, const struct lineage *own, const struct err *e);
/* Whether a present pin, under any name, is related to @lineage. A pin that has just arrived can be
 * missed. It is true until the pinset has been searched after the start. */
bool versions_have_relative(struct cluster *c, const struct lineage *lineage);
/* Appends the lines of status/conflicts. */
int versions_conflicts(struct cluster *c, struct buf *out);
/* Appends the paths of those copies below files/, each terminated. 1: there are further copies. */
int versions_conflict_paths(struct cluster *c, struct buf *out);

/* See retention_demand.needed_since. */
void versions_set_needed(struct cluster *c, int64_t since);
/* The names whose changes cannot be stored, and their lines for health/problems. */
void versions_set_unstored(struct cluster *c, uint64_t names, const struct buf *problems);
uint64_t versions_unstored(struct cluster *c);
/* Appends a line for each problem of files/. */
int versions_problems(struct cluster *c, struct buf *out);
/* Whether the pinset @t has a pin that files/ has made or replaced. */
bool versions_are_in(struct cluster *c, const struct store_txn *t);

/* Calls @each for the present versions that this peer has stored for several members, and that no
 * other member has yet, with their names as in by-name/. Ends if @each does not return 0. Reads
 * only the store, so it also works for a peer that does not run. */
int versions_each_unshared(const struct store_txn *t, int (*each)(void *arg, const char *folder),
			   void *arg);
uint64_t versions_unshared(const struct store_txn *t); /* their number */
/* Whether there are such versions, and a member is up that can copy them. Loop's thread. */
bool versions_are_being_shared(struct cluster *c);

/* ---- private to cluster/ ---- */

/* Loop's thread. */
struct retention_clock versions_clock(struct cluster *c);
/* The versions that changes on this disk were made to. Appends each as a struct cid. Reads the
 * disk. */
int versions_unstored_bases(const struct cluster *c, struct buf *ret);
