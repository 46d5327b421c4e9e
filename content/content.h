/*
 * The content of the pins that have a name, as a tree of files: names from the pinset, folders and
 * files from Kubo on demand, and above them the changes that are not stored yet (overlay/).
 *
 * A thread of its own talks to Kubo, so that content that no reachable node has delays nothing
 * else. Other threads post tasks. The functions for tasks do not block: where one returns
 * CONTENT_WAIT, the task returns, and runs again from its beginning when what it lacks has arrived
 * or could not be had. So a task reads like a program that waits.
 *
 * Except for CONTENT_WAIT, functions return 0, a count or -errno, and the reason in task.error:
 * -ETIMEDOUT (no reachable node has the content), -ECONNREFUSED and others (Kubo does not run),
 * -EINTR, -ESTALE (look up the name again), -ESHUTDOWN.
 */
#pragma once

#include <limits.h>
#include <sys/stat.h>

#include "content/overlay/version.h"
#include "ipfs/kubo.h"
#include "store/store.h"
#include "types/peerid.h"
#include "util/list.h"
#include "util/mbox.h"

#define CONTENT_ROOT 1       /* the folder of all pins that have a name */
#define CONTENT_NODE_BITS 56 /* the numbers of nodes are smaller than 2 to the power of this */

struct content;
struct content_task;
struct merged;

/* How versions become pins. */
struct content_cluster {
	/* These wait for the cluster, so they are for other threads than content's. */

	/* Pins the version with the options of its base. 0: the pinset has it. */
	int (*pin)(void *arg, const struct version_pin *v, struct err *e);
	/* Publishes a merge of the @heads, and its conflict copies that are pins. -ECANCELED: it is
	 * not needed any more. */
	int (*pin_merge)(void *arg, const struct merged *results, size_t n_results,
			 const struct lineage *heads, size_t n_heads, struct err *e);
	/* Removes an earlier version. */
	int (*unpin)(void *arg, const struct cid *cid, const struct change_caller *caller,
		     struct err *e);
	/* Whether a member to which the pin is allocated has its content: 1 or 0. */
	int (*is_safe)(void *arg, const struct cid *cid, struct err *e);

	/* These return at once. */

	/* Members have all changes before the second @since, and copy later ones also from versions
	 * that were replaced since. So these have to stay. INT64_MAX: they have all changes. */
	void (*keep)(void *arg, int64_t since);
	/* Kubo pins @cid for this peer until @release; and a next start releases it. */
	void (*hold)(void *arg, const struct cid *cid);
	void (*release)(void *arg, const struct cid *cid);
	/* The name of the pin @cid is about to be removed. 1: that counts for the mass-removal
	 * limit, until @uncount_removal; 0: it does not; -EPERM. @check_removal counts nothing. */
	int (*count_removal)(void *arg, const struct cid *cid, struct err *e);
	int (*check_removal)(void *arg, const struct cid *cid, struct err *e);
	void (*uncount_removal)(void *arg);
	/* Whether Kubo may get @bytes more. -EAGAIN: not before it has collected garbage; -ENOSPC.
	 */
	int (*ask_room)(void *arg, uint64_t bytes, struct err *e);
	/* The bytes that the log has to leave free on its disk, beside its own reserve. */
	uint64_t (*disk_floor)(void *arg);
	/* -ENOSPC if the pin @cid has failed here for lack of room. */
	int (*check_room_of)(void *arg, const struct cid *cid, struct err *e);
	bool (*is_up)(void *arg, const struct peerid *member);
	bool (*wants_stamps)(void *arg);
	/* Whether no version may be stored at the moment. It may be NULL. */
	bool (*is_paused)(void *arg);
	/* Whether a present pin, under any name, is of the same folder. */
	bool (*has_relative)(void *arg, const struct lineage *lineage);
	/* Takes the heads of a folder that this peer is to merge, its own one first. False: there
	 * is none. @end_merge follows, with the reason if they were not all merged. */
	bool (*take_merge)(void *arg, struct lineage **ret, size_t *ret_n);
	void (*end_merge)(void *arg, const struct lineage *own, const struct err *e);
	struct peerid self;
	const char *host; /* the name of this peer */
	void *arg;
};

struct content_options {
	struct store *store;
	const struct kubo_config *kubo; /* NULL: offline, so that only the names can be seen */
	const char *data_folder;        /* for the log of changes; NULL: files/ cannot be changed */
	struct content_cluster cluster;
	/* This makes the kernel look up a name again, and gets @cluster.arg. It can wait for tasks.
	 */
	void (*expire_name)(void *arg, uint64_t folder, const char *name);
};
/* Borrows what @opt points to. */
int content_new(const struct content_options *opt, struct content **ret, struct err *e);
/* Ends all tasks, present and later ones, with -ESHUTDOWN. The kernel's requests still have to be
 * answered until it returns. */
void content_stop(struct content *content);
/* After the last content_post. Closes what is still open. */
void content_free(struct content *content);
/* To be called after each change of the pinset. It does not wait. */
void content_note_pinset(struct content *content);
/* Whether something was changed in files/ since this peer was created. */
bool content_is_used(struct content *content);
/* Appends a line for each name that was changed here and is not safe in the cluster yet. */
int content_progress(struct content *content, struct buf *out);
/* Whether the name exists here, and may not be in the pinset yet. It is also true if the disk is
 * too busy to tell. */
bool content_has_unstored(struct content *content, const char *name);
/* Appends lines about the names that could not be stored for a minute, and returns their number.
 * Does not wait. -EAGAIN: it cannot tell at the moment; -EROFS: it has no data folder. */
int content_problems(struct content *content, struct buf *out);
/* Begins the merges that are due. Does not wait, and is to be called each second. */
void content_start_merges(struct content *content);
/* For a stop that began at @began_ms (clock_mono_ms): stores all changes now. Does not wait, and is
 * to be called until it returns true: each name is safe in the cluster, or has failed. */
bool content_flush(struct content *content, int64_t began_ms);
/* These two are for a peer that joins a cluster, while content_cluster.is_paused. They do not wait:
 * after -EAGAIN, they are to be called again. The first one calls @each for the names with unstored
 * changes; @mode is 0 for a removed one. The second one lets the changes follow pins that were
 * renamed, and returns 0 when that is on disk. */
typedef int (*content_unstored_each)(void *arg, const char *name, const struct cid *base,
				     mode_t mode);
int content_each_unstored(struct content *content, content_unstored_each each, void *arg);
int content_rename_unstored(struct content *content, const char *from, const char *to);
/* These read the unstored changes in a data folder, whether its peer runs or not. The first one
 * appends their names, each terminated; the second one the pins that they were made of, as struct
 * cid. */
int content_unstored_names(const char *data_folder, struct buf *ret);
int content_unstored_bases(const char *data_folder, struct buf *ret);
/* @task is zero but for the two functions and what they need. */
void content_post(struct content *content, struct content_task *task);
