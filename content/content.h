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

#define CONTENT_WAIT 1
#define CONTENT_ROOT 1       /* the folder of all pins that have a name */
#define CONTENT_NODE_BITS 56 /* the numbers of nodes are smaller than 2 to the power of this */

struct block;
struct content;
struct merged;
struct content_open; /* an open file or folder */

/* How long the kernel may use an answer, in seconds. */
#define CONTENT_FOR_EVER 86400.0
#define CONTENT_SHORT 1.0
#define CONTENT_GUESS 0.1  /* ls -l needs no second request for a name, and no guess stays */
#define CONTENT_BURST 0.01 /* a program that uses many paths looks up a pin once for all */

struct content_node {
	struct stat st;        /* without owner; st_ino is the number of the node */
	uint64_t shown_number; /* the inode number for the calling program */
	double name_timeout, attr_timeout;
	bool provisional; /* Its type or its size is a guess, which the kernel must not keep. */
	bool versions;    /* it is a folder NAME~versions */
	bool written;     /* a program has it open for writing */
	/* The last user who has created it or set its mode while the kernel knows it, with
	 * content_task.is_guest; 0: there is none. */
	uid_t guest;
};

struct content_task {
	struct mbox_msg msg;
	struct content *content;
	/* On any thread, one task at a time. @run returns CONTENT_WAIT, or anything else when it
	 * has ended; then @end frees the task. */
	int (*run)(struct content_task *t);
	void (*end)(struct content_task *t);
	/* Facts about the program that cost a system call, so they are asked for when they are
	 * needed. Each may be NULL. */
	void (*caller_program)(struct content_task *t, char *out, size_t cap);
	bool (*caller_is_rm)(struct content_task *t);
	bool (*caller_removes_trees)(struct content_task *t); /* It is rm -r. */
	/* Set by the caller if the task writes to the disk, or must run after tasks that do. It
	 * then runs at once only with @changes_at_once. */
	bool changes, changes_at_once;
	bool may_lease; /* The kernel understands content_options.expire_name. */
	/* Set for content_close. The program does not wait for that task, so with @changes no later
	 * task may overtake it. */
	bool closes;
	/* Set by @run, which is repeated at least every 100 ms: the task ends with -EINTR unless it
	 * has its result. */
	bool interrupted;

	/* What the functions for tasks need. The comments there name the others. */
	uint64_t node;    /* the file or folder */
	const char *name; /* of an entry there */
	uint64_t other;
	struct content_open *open; /* by content_open_*, until content_close */
	uint64_t off;
	size_t size;
	int flags;
	struct stat st;
	unsigned set;
	pid_t thread; /* of the program; 0: unknown */
	uid_t uid;
	bool is_guest; /* that user is neither root nor the one of this process */
	struct buf buf;
	/* A folder is removed together with its stored entries, so only those in the overlay keep
	 * it from being empty. */
	bool removes_stored;
	/* Who has asked, if that is a client (client.h). It is NULL for a request of the kernel. */
	const struct change_caller *client_caller;
	/* What they find. */
	struct content_node found;
	bool uncached; /* the kernel must not cache the file that was opened */
	struct err error;
	bool kubo_hangs; /* This is the reason for -ETIMEDOUT, rather than missing content. */

	/* private */
	struct list link;
	int64_t began_ms;
	bool bulk; /* of this run: the blocks of the folder are on their way */
	struct block *first_awaited, *last_awaited; /* This run has waited for these. */
	bool is_hasty;                              /* It waits only for a moment for any block. */
	bool has_waited_in_vain;                    /* That was counted in its struct patience. */
	uint64_t incomplete; /* it uses this version, which Kubo does not have yet; see names.c */
	struct listing *listing; /* the entries read so far to check that a folder is empty */
	struct reading *reading; /* It has the bytes that a read has got so far. */
	bool lists;              /* it has called content_list */
	/* It waits until the changes before @seq are safe, or the log is on disk up to @disk_seq.
	 */
	uint64_t seq, disk_seq;
	/* Whether a thread of its own has removed an earlier version for it, and the result. */
	bool has_unpinned;
	int unpin_status;
};

/* ---- any thread ---- */

/* Owners are not stored, so what a guest creates gets the owner's permissions for the group too. */
static inline mode_t content_guest_mode(mode_t mode)
{
	return mode | (mode & S_IRWXU) >> 3;
}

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
void content_stop(struct content *c);
/* After the last content_post. Closes what is still open. */
void content_free(struct content *c);
/* To be called after each change of the pinset. It does not wait. */
void content_note_pinset(struct content *c);
/* Whether something was changed in files/ since this peer was created. */
bool content_is_used(struct content *c);
/* Appends a line for each name that was changed here and is not safe in the cluster yet. */
int content_progress(struct content *c, struct buf *out);
/* Whether the name exists here, and may not be in the pinset yet. It is also true if the disk is
 * too busy to tell. */
bool content_has_unstored(struct content *c, const char *name);
/* Appends lines about the names that could not be stored for a minute, and returns their number.
 * Does not wait. -EAGAIN: it cannot tell at the moment; -EROFS: it has no data folder. */
int content_problems(struct content *c, struct buf *out);
/* Begins the merges that are due. Does not wait, and is to be called each second. */
void content_start_merges(struct content *c);
/* For a stop that began at @began_ms (clock_mono_ms): stores all changes now. Does not wait, and is
 * to be called until it returns true: each name is safe in the cluster, or has failed. */
bool content_flush(struct content *c, int64_t began_ms);
/* These two are for a peer that joins a cluster, while content_cluster.is_paused. They do not wait:
 * after -EAGAIN, they are to be called again. The first one calls @each for the names with unstored
 * changes; @mode is 0 for a removed one. The second one lets the changes follow pins that were
 * renamed, and returns 0 when that is on disk. */
typedef int (*content_unstored_each)(void *arg, const char *name, const struct cid *base,
				     mode_t mode);
int content_each_unstored(struct content *c, content_unstored_each each, void *arg);
int content_rename_unstored(struct content *c, const char *from, const char *to);
/* These read the unstored changes in a data folder, whether its peer runs or not. The first one
 * appends their names, each terminated; the second one the pins that they were made of, as struct
 * cid. */
int content_unstored_names(const char *data_folder, struct buf *ret);
int content_unstored_bases(const char *data_folder, struct buf *ret);
/* @t is zero but for the two functions and what they need. */
void content_post(struct content *c, struct content_task *t);

/* ---- within a task ---- */

/* Looks up @name, and counts one reference of the kernel to the node. */
int content_lookup(struct content_task *t);
void content_forget(struct content *c, uint64_t node, uint64_t count);
int content_attr(struct content_task *t);
int content_readlink(struct content_task *t); /* appends the target to @buf, terminated */
/* Appends "/name/folder/file" for messages: the node and @name there. Terminated. */
int content_path(const struct content_task *t, struct buf *out);

/* @flags: of open(2). For sync(1), these two wait until the cluster has the name. The first one can
 * set @buf to all bytes of the file, if the kernel can take them without waiting for a lock. */
int content_open_file(struct content_task *t);
int content_open_folder(struct content_task *t);
int content_close(struct content_task *t);
bool content_open_writes(const struct content_open *open); /* also outside of a task */
/* Reads @size bytes at @off into @buf, or fewer at the end of the file. */
int content_read(struct content_task *t);

/* Reads the open folder, unless that was done and @off is not 0. Call it before content_entry. */
int content_list(struct content_task *t);
/* The entry with this index, from "." and ".." on, and its type (S_IFMT; 0: unknown). False: there
 * is none. */
bool content_entry(const struct content_open *o, uint64_t index, char name[NAME_MAX + 1],
		   mode_t *ret_type);
/* Before a program looks up the entries from @off on: asks for the pins among them together. */
#define CONTENT_PAGE 128
int content_expect(struct content_task *t);

/* ---- changes, within a task ---- */

/* Makes a file, a folder or a symbolic link with the mode @st and the target @buf (terminated), and
 * looks it up. */
int content_make(struct content_task *t);
int content_create(struct content_task *t);   /* makes a file, and opens it */
int content_write(struct content_task *t);    /* @buf at @off */
int content_allocate(struct content_task *t); /* @flags: of fallocate(2) */
/* Gives the file @other, or a folder of an earlier version, another name, which is a copy, and
 * looks it up. */
int content_link(struct content_task *t);
int content_remove(struct content_task *t); /* @flags: of unlinkat(2) */
/* To the name @buf (terminated) in the folder @other. @flags: of renameat2. */
int content_rename(struct content_task *t);
enum {
	CONTENT_SIZE = 1 << 0,
	CONTENT_MODE = 1 << 1,
	CONTENT_TIME = 1 << 2, /* tv_nsec of st_mtim can be UTIME_NOW */
};
/* @set: what to take from @st. @open: through which, or NULL. Then like content_attr. */
int content_set_attr(struct content_task *t);
int content_flush_file(struct content_task *t); /* for each close(2) of @open */
/* Returns when all changes are on this disk. To sync(1), it reports why its open has failed to
 * store the name. */
int content_fsync(struct content_task *t);
