/*
 * The requests that store an edit, a removal or a merge as versions of files/. Any thread may
 * create such a request. The caller owns it, and starts it with cluster_post.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "cluster/context/request.h"
#include "types/versions/version_vector.h"

struct folders;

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
	 * So the request supersedes the pin of the temporary name with the reason VERSION_REPLACED
	 * instead of VERSION_REMOVED. */
	bool partial;
	bool base_is_safe; /* some member has a whole or usable copy of @base */
	uint64_t size;     /* total bytes of the version's blocks; 0 if unknown */
	/* Seconds since the user made the oldest of the edits that this version stores. */
	int64_t age_s;
	/* @borrows is true if content was moved between this top-level name and another.
	 * @anew is true if the name was removed and created again since @base. */
	bool borrows, anew;

	/* The pin from which the content was moved, or the earlier version from which it was
	 * restored; otherwise an undefined CID. A version without @base inherits the options of
	 * this pin. */
	struct cid source;
	/* The version vector of the new version, or NULL if it has no stamps. */
	const struct version_vector *vector;
	/* The new version does not claim to include the edits of @base, for example because the
	 * blocks of @base are lost. @base is to be superseded anyway. */
	bool abandons;
};

/*
 * Returns a new request that applies @change, or NULL if out of memory. @change is copied.
 *
 * If the name has new content, the request pins the new version with the options of the base. It
 * also supersedes the following pins, and leaves any other version of the name present:
 * - The stamped pins that the new version covers. They normally include the base.
 * - The base, if @replaces is set and the base shares no actor with the new version. That is
 *   always so if one of them has no stamps.
 * - The base, if @abandons is set.
 *
 * If the name was removed, the request supersedes the base if @replaces or @abandons is set. With
 * @replaces, it also supersedes the stamped pins of that name that the base covers. It fails with
 * -EBUSY if these pins are too many for one change.
 */
struct cluster_request *new_version_of_change(struct folders *folders,
					      const struct version_change *change);

/* A pin that a merge has produced. Its CID and name are in @vector. */
struct merge_result {
	const struct version_vector *vector;
	uint64_t size; /* total bytes of the pin's blocks; 0 if unknown */
};

/* Returns a new request that commits the merge of the heads @inputs atomically, or NULL if out of
 * memory. @results[0] is the merged version. Further results are conflict copies that become
 * top-level names in files/, and so need their own pins. All results are copied. Their pins inherit
 * the options of @inputs[0]. The pins that the merge covers are superseded. The request fails with
 * -ECANCELED if the folder of any input no longer exists, or if a present version covers the merge.
 * With a single input, the results are its salvage, which is cancelled unless that head is still
 * present. */
struct cluster_request *new_version_of_merge(struct folders *folders,
					     const struct merge_result *results, size_t n_results,
					     const struct version_vector *inputs, size_t n_inputs);
