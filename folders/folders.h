/*
 * The shared folder files/. This layer connects content/, which holds the tree and its local
 * changes, with cluster/, which keeps pins. It stores changes as versions, retains earlier
 * versions, merges concurrent ones, and protects the folders when a peer joins or a dump is
 * imported. docs/architecture.md lists the subfolders, and defines their terms.
 *
 * The life cycle has these steps, which run on the loop's thread:
 *   1. folders_new, after cluster_new and before the loop runs. The peer then calls the layer
 * through its hooks (cluster/context/hooks.h).
 *   2. folders_start, which creates the tree.
 *   3. folders_freeze and folders_drain, before cluster_close.
 *   4. folders_end_waits and folders_stop, in the callback `drained` of cluster_close.
 *   5. folders_free, when the peer has closed.
 *
 * The caller of folders_new owns the struct folders, which owns the tree.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/problem.h"

struct buf;
struct cid;
struct cluster;
struct content;
struct err;
struct folders;
struct lease_notice;
struct store_txn;

struct folders_options {
	struct cluster *cluster;
	int32_t versions_days; /* For how many days earlier versions are kept. */
	bool keeps_records;    /* The setting fuse.keep_records. With false, all records end. */
	/* Whether this peer merges the changes that several peers make concurrently to one folder.
	 * This is the setting fuse.merge of service.json. Merging needs extra data in each version
	 * of the folder. The peer does not write that data until it has seen another member. */
	bool merge;
};

/* What the tree needs to know about the mount. A peer without a mount provides it too. */
struct folders_mount {
	bool read_only;
	/* Implements content_options.expire_names. */
	void (*expire_names)(void *arg, const struct lease_notice *notices, size_t n);
	void *arg;
};

/* ---- the life cycle: loop's thread ---- */

/* Creates the layer, and sets the hooks of opt->cluster. Returns 0 or -errno. */
int folders_new(const struct folders_options *opt, struct folders **ret, struct err *e);

/* Creates the tree of files/, and from then on starts the merges that are due. Returns 0 or
 * -errno. */
int folders_start(struct folders *folders, const struct folders_mount *mount, struct err *e);

/* Begins the shutdown: no further merge starts. With @drains, folders_drain waits for up to 4
 * seconds from now; otherwise it does not wait. */
void folders_freeze(struct folders *folders, bool drains);

/* Stores the pending changes in the cluster during the shutdown. After folders_freeze, call this
 * function repeatedly until it returns true. It returns true once each change has failed, or is
 * stored and copied by a member that is up, or when the time is over. */
bool folders_drain(struct folders *folders);

/* Makes the waiting requests below files/ fail. Other threads must keep serving the kernel's
 * requests until this function returns (see content_stop). */
void folders_end_waits(struct folders *folders);

/* Ends all threads of the layer, and frees the tree. Call it after folders_end_waits, when no front
 * end uses the tree any more. */
void folders_stop(struct folders *folders);

/* Frees @folders, which may be NULL. */
void folders_free(struct folders *folders);

/* ---- any thread ---- */

/* Returns the tree of files/, or NULL before folders_start and after folders_stop. */
struct content *folders_content(const struct folders *folders);

/* Records that the changes of some top-level names cannot be stored. @names is the number of these
 * names. @problems is about them, and is copied. */
void folders_set_unstored(struct folders *folders, uint64_t names, const struct problems *problems);

/* Adds the problems of files/ and of all layers below it, and completes the list as cluster_report
 * does. Any thread may call it. */
void folders_report(struct folders *folders, struct problems *problems);

/* Returns whether any pin was made or replaced by writing to files/. Reads the pinset through
 * @txn. */
bool folders_are_in(struct folders *folders, const struct store_txn *txn);

/* Receives the version @cid. @folder is its name, as the mount lists it in by-name/. */
typedef int (*folders_unshared_fn)(void *arg, const char *folder, const struct cid *cid);

/* Calls @each for every present version that is unshared: this peer has stored it, and it should
 * have several copies, but no other member has it yet. Stops at the first result that is not 0, and
 * returns it. Reads only the store, so the peer need not be running. */
int folders_each_unshared(const struct store_txn *txn, folders_unshared_fn each, void *arg);

/* Appends "; ", and what the version @cid is waiting for, with the progress. Appends nothing if
 * that is unknown. With NULL, the version is not pinned yet. The text is not escaped. Returns 0 or
 * an error of @out. */
int folders_explain_wait(struct folders *folders, const struct cid *cid, struct buf *out);

/* Appends the text of status/conflicts: a line for each conflict copy. Returns 0 or a negative
 * errno. */
int folders_conflicts(struct folders *folders, struct buf *out);

/*
 * Appends the path of each conflict copy to @out. Each path is relative to files/, and ends with a
 * zero byte. The pin of a folder has room for only a limited number of these paths.
 *
 * Returns 0 if the list is complete, 1 if some paths are missing because of that limit, or a
 * negative errno.
 */
int folders_conflict_paths(struct folders *folders, struct buf *out);
