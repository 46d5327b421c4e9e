/*
 * The changes of files/ that the cluster does not have yet, as a sparse overlay on the pinned
 * trees. docs/writing.md explains the design.
 *
 * This folder has no FUSE, threads, clock or system calls. The caller holds one lock during all
 * functions, sets the time, and supplies the disk (struct redo_disk), the pinned trees (struct
 * overlay_base) and the cluster (struct version_io).
 *
 * Functions return 0, a count or -errno. The functions that can read the base also return
 * OVERLAY_WAIT, and are then called again with the same arguments.
 *
 * Invariants. overlay_check_invariants checks 1 to 7, which hold whenever the lock is free:
 *   1. Inodes and entries agree: an inode that is not unlinked has the entry with its name in its
 *      parent, and each entry other than a whiteout leads to an inode with that parent.
 *   2. The folder of each entry is the root or an inode of the overlay.
 *   3. Each entry of the root and each lineage has an ITEM_NAME, which has a struct change.
 *   4. A struct change and its ITEM_NAME agree on whether a version is pending, and pinned.
 *   5. An inode is a draft if and only if it has an ITEM_DRAFT.
 *   6. A top-level name is not safe while one of its inodes, except a draft, has a change.
 *   7. The extents of a file do not overlap, their bytes are in the log, and the log counts these
 *      bytes as live.
 * The others concern sequences of operations, and tests/sim/test_overlay_sim.c checks them:
 *   8. Programs see the overlay, and where that has nothing, the base of the inode.
 *   9. An operation reads first, and then commits one batch. Earlier batches, such as those of a
 *      copy-up, change nothing that programs see.
 *  10. A change leaves the overlay only when a version that includes it is safe.
 */
#pragma once

#include <fcntl.h>

#include "content/overlay/change.h"
#include "content/overlay/nodes.h"
#include "content/overlay/redo.h"
#include "types/unixfs.h"

#define OVERLAY_WAIT 1
#define OVERLAY_DEPTH_MAX 2048 /* folders in a path */

enum place_kind {
	PLACE_ROOT,
	PLACE_BASE,    /* pinned content */
	PLACE_OVERLAY, /* an inode, whose base is described here */
	PLACE_VIRTUAL, /* a node with another role than NODE_PLAIN */
};

/* Where the present content of a path is. */
struct place {
	enum place_kind kind;
	uint64_t number; /* PLACE_ROOT and PLACE_OVERLAY */
	enum node_role role;
	struct cid cid;
	uint64_t blocks;    /* as in struct base */
	int64_t untimed_ns; /* the time of content that has none */
};

/* What lies below the overlay. The functions that read can return OVERLAY_WAIT. */
struct overlay_base {
	/* Goes from the folder @place to its entry @name, which is the pin of a top-level name for
	 * PLACE_ROOT. @folder: its node, or NULL. -ENOENT. */
	int (*find)(void *arg, struct place *place, struct node *folder, const char *name);
	/* The attributes of an entry of the folder with the number @parent, except for its ctime.
	 * @strict: provisional ones will not do. */
	int (*attr)(void *arg, const struct place *place, uint64_t parent, bool strict,
		    struct attr *ret);
	/* Whether overlay_hides is true for all entries of the folder @place->cid: 0, or
	 * -ENOTEMPTY. */
	int (*check_empty)(void *arg, const struct place *place);
	/* The lineage of the pin @cid, which has the top-level name @name, or of its origin. It is
	 * empty if the name only stands for the pin, as NAME~abcd1234 does. */
	int (*lineage)(void *arg, const char *name, const struct cid *cid, struct lineage *ret);
	/* Called before a top-level name enters the overlay. It can refuse that. */
	int (*may_change)(void *arg, const char *name, bool exists);
	/* Called before content that is stored under the name of @change is removed. It can refuse
	 * that. @whole: the name itself is removed, and the function may choose another @base. */
	int (*may_remove)(void *arg, struct change *change, bool whole, struct cid *base);
	/* Called before each change of a name, to set @change->caller. @is_first: all earlier
	 * changes are in a version. */
	void (*changed)(void *arg, struct change *change, bool is_first);
};

struct overlay_limits {
	uint64_t memory; /* of the items and names */
	/* A name is stored at once after this many bytes or changes. A draft with this size is also
	 * stored beside its name, and so is one with the age @busy_ms. */
	uint64_t version_bytes, version_changes;
	int64_t quiet_ms, busy_ms;
	/* The shape of the trees, which only simulations change. */
	size_t leaf_bytes, file_width, split_bytes;
	size_t nodes_kept;
};
extern const struct overlay_limits overlay_usual_limits;

struct overlay {
	struct redo log;
	struct nodes nodes;
	struct changes changes;
	struct list files; /* struct overlay_file */
	const struct overlay_base *base;
	void *arg;
	struct overlay_limits limits;
	bool pinning;          /* a version is being pinned, so that no two names get one CID */
	int64_t drafts_due_ns; /* when overlay_expose_drafts has work; INT64_MAX: never */
	bool was_damaged;      /* the log of an earlier process */
	struct buf damaged;    /* the paths that this has affected, each terminated */

	/* The caller sets these whenever it has taken the lock. */
	int64_t now_ns, now_ms; /* the wall clock, and a monotonic one */
	bool is_paused;         /* No name is stored, and none follows the pinset. */
	struct err *error;      /* gets the reasons; may be NULL */
};

/* An open file. */
struct overlay_file {
	struct list link;
	struct node *node;
	int flags; /* of open(2) */
	/* A write has failed at @failed_at, and was not repeated. */
	bool failed;
	uint64_t failed_at;
};

static inline bool overlay_file_writes(const struct overlay_file *file)
{
	return (file->flags & O_ACCMODE) != O_RDONLY;
}

/* ---- overlay.c ---- */

/* The overlay is empty, and its log has no files yet. */
int overlay_init(struct overlay *overlay, const struct overlay_limits *limits,
		 const struct overlay_base *base, void *arg, const struct redo_disk *disk,
		 void *disk_arg, uint64_t segment_bytes);
void overlay_deinit(struct overlay *overlay);
/* Empties the overlay after overlay_recover has failed. The log must not be used any more. */
void overlay_forget(struct overlay *overlay);

/* The mode that programs see for this one: the owner can always read, as copies need it. */
mode_t overlay_mode(mode_t mode);
void overlay_attr_of_block(const struct unixfs *block, int64_t untimed_ns, struct attr *ret);

/* Where a folder is now. -ESTALE: it is not there any more. */
int overlay_resolve(struct overlay *overlay, uint64_t folder, struct place *ret);
/* Returns the node of an entry with one more reference. Its attributes are up to date. */
int overlay_lookup(struct overlay *overlay, uint64_t folder, const char *name, struct node **ret);
/* Brings @node->attr up to date. */
int overlay_attr(struct overlay *overlay, struct node *node);
/* Replaces the guessed size of a file by the real one. @strict: as in overlay_base.attr. */
int overlay_confirm_size(struct overlay *overlay, struct node *node, bool strict);
/* Whether the overlay has the entry @name of the folder @place, or a whiteout for it. */
bool overlay_hides(const struct overlay *overlay, const struct place *place, const char *name);
/* Calls @each for the entries that the overlay adds to the folder. @type is 0 if it is not known.
 */
int overlay_list(const struct overlay *overlay, const struct place *place,
		 int (*each)(void *arg, const char *name, mode_t type), void *arg);
/* Appends the path of an inode below files/, terminated. */
int overlay_path(const struct overlay *overlay, const struct inode *inode, struct buf *out);

/* ---- entries.c ---- */

/* These three return the new node with one reference. -ENOSPC: the disk or the memory is full. */

/* @target: of a symbolic link; otherwise NULL. */
int overlay_make(struct overlay *overlay, uint64_t folder, const char *name, mode_t mode,
		 const char *target, struct node **ret);
/* Makes a file, and opens it. */
int overlay_create(struct overlay *overlay, uint64_t folder, const char *name, mode_t mode,
		   int flags, struct overlay_file *ret);
/* Makes a copy of @source, without copying its bytes. -EPERM: it is open for writing, or is a
 * folder outside of the earlier versions. */
int overlay_link(struct overlay *overlay, struct node *source, uint64_t folder, const char *name,
		 struct node **ret);
int overlay_remove(struct overlay *overlay, uint64_t folder, const char *name, bool is_folder);
/* @flags: of renameat2. An earlier version that is moved out of NAME~versions also stays there. */
int overlay_rename(struct overlay *overlay, uint64_t folder, const char *name, uint64_t to_folder,
		   const char *to_name, unsigned flags);

/* ---- relabel.c ---- */

/* The pins of the top-level name @from are now called @to. Its changes and its node follow them. No
 * attempt is running for @from, and the overlay does not have @to. */
int overlay_relabel(struct overlay *overlay, const char *from, const char *to);

/* ---- files.c ---- */

int overlay_open(struct overlay *overlay, struct node *node, int flags, struct overlay_file *ret);
/* For each close(2) of a descriptor. */
int overlay_flush(struct overlay *overlay, struct overlay_file *file);
/* For fsync(2), before the caller syncs the log. */
int overlay_fsync(struct overlay *overlay, struct overlay_file *file);
/* After the last close. @by_program is false if the peer stops while the file is open. */
void overlay_close(struct overlay *overlay, struct overlay_file *file, bool by_program);

int overlay_write(struct overlay *overlay, struct overlay_file *file, uint64_t off, const void *p,
		  size_t n);
/* Replaces a range by zeros, and extends the file to its end if @extends. @zeroes is false to do
 * only the latter. */
int overlay_allocate(struct overlay *overlay, struct overlay_file *file, uint64_t off, uint64_t n,
		     bool zeroes, bool extends);

/* What overlay_set_attr changes; each pointer can be NULL. */
struct attr_change {
	const uint64_t *size;
	const mode_t *mode;
	const int64_t *mtime_ns;
	const struct overlay_file *file; /* through which the size is set */
};
int overlay_set_attr(struct overlay *overlay, struct node *node, const struct attr_change *change);

/* Appends bytes of pinned content, which has all of them. */
typedef int (*overlay_base_reader)(void *arg, const struct base *base, uint64_t off, size_t n,
				   struct buf *out);
/* Appends @n bytes of a file or of a link's target, or fewer at its end. */
int overlay_read(struct overlay *overlay, const struct node *node, uint64_t off, size_t n,
		 overlay_base_reader read_base, void *arg, struct buf *out);

/* ---- drafts.c ---- */

/* Lets versions have the drafts that are old, or with @all each one, as NAME.partial-ID. */
int overlay_expose_drafts(struct overlay *overlay, bool all);
/* Calls @each for the drafts that no program has open. Ends with the first result that is not 0. */
int overlay_each_unfinished(struct overlay *overlay,
			    int (*each)(void *arg, const struct change *change,
					const struct inode *draft),
			    void *arg);

/* ---- recover.c ---- */

/* Replays the log of an earlier process into a new overlay, and repairs what damage has broken. */
int overlay_recover(struct overlay *overlay, struct err *e);
/* If @overlay->log.unchecked is set afterwards, the caller passes each segment to redo_verify, and
 * the result to this function. No version is built before that. */
int overlay_end_check(struct overlay *overlay, const struct redo_range *damaged, size_t n);

/* ---- import.c: before any program or attempt uses the overlay ---- */

/* Adds a name that the overlay does not have, as removed. It is marked as name_state.converted. */
int overlay_import_begin(struct overlay *overlay, const char *name, const struct name_state *state);
/* Adds an inode after its parent, and sets its number and its content. With a flaw, it is a draft.
 */
int overlay_import_inode(struct overlay *overlay, struct inode *inode);
int overlay_import_bytes(struct overlay *overlay, const struct inode *inode, uint64_t off,
			 const void *p, size_t n);
int overlay_import_end(struct overlay *overlay, const char *name); /* clears the mark */
int overlay_import_cancel(struct overlay *overlay, const char *name);

/* ---- invariants.c ---- */

/* Checks the invariants 1 to 7 at the top of this file. Returns NULL, or a static text that
 * describes the first violation. It reads every item, and is meant for tests. */
const char *overlay_check_invariants(const struct overlay *overlay);
