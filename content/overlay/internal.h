/*
 * The functions that the files of content/overlay/ share, and the order of these files. The caller
 * holds the lock of the overlay. overlay.h defines the terms.
 *
 * Each file calls only files that are listed before it, and no file calls into content/ except
 * through struct redo_disk, struct overlay_base and struct version_io.
 *
 * Data structures
 *   map.c               the copy-on-write map of items
 *   items.c             the values of items, and their encoding
 *   batch.c             the on-disk format of the redo log
 *   redo.c              commits, snapshots and syncs of the log
 *   redo_clean.c        garbage collection of the log
 *   redo_replay.c       replay of the log at startup
 *   leaves.c            leaf blocks that are uploaded before their version
 *   nodes.c             the files and folders that the kernel knows
 * Building and merging blocks, without the lock
 *   build_blocks.c      the block cache of a build
 *   build_file.c        the blocks of a changed file
 *   build_folder.c      the blocks of a changed folder
 *   build.c             the blocks of a top-level name
 *   stamped.c           reading and comparing stamped folders
 *   stamp_edit.c        stamping the changes of a user
 *   merge_copies.c      the names of conflict copies
 *   merge.c             merging versions
 *   merge_invariants.c  the invariants of a merge
 * Top-level names
 *   commit.c            space checks, common records, and the commit of a batch
 *   lineages.c          the lineages of names in the log
 *   change.c            the table of changed names
 *   schedule.c          when a name is stored
 *   rebase.c            moving an idle name to the version of another peer
 * File operations
 *   drafts.c            files that are written in one go
 *   overlay.c           path resolution, attributes and copy-up
 *   files.c             open, read, write and truncate
 *   entries.c           create, link, remove and rename
 *   relabel.c           following a rename of pins
 *   import.c            converting the local copies of an earlier release
 *   recover.c           recovery at startup
 *   invariants.c        the invariants of the overlay
 * Storing a version
 *   retire.c            dropping the items that a safe version includes
 *   version_stamps.c    the lineage and the stamp of a version
 *   version.c           the steps of an attempt
 */
#pragma once

#include "content/overlay/overlay.h"

/* ---- commit.c ---- */

int overlay_check_memory(struct overlay *overlay);
/* 0, or -ENOSPC with the reason. @bytes: of data; items are added in any case. */
int overlay_check_room(struct overlay *overlay, uint64_t bytes);
/* Commits the batch, and explains a failure. */
int overlay_commit(struct overlay *overlay, const void *data, size_t n);
/* Sets a ctime that differs from the one before. */
void inode_set_ctime(const struct overlay *overlay, struct inode *inode);
/* Passes what only the inode knows to its node. @folder: the base of its parent, or NULL. */
void inode_save_to_node(struct overlay *overlay, const struct inode *inode,
			const struct cid *folder);
/* Adds the records that delete an inode without entries, with its extents. */
void inode_delete(struct overlay *overlay, const struct inode *inode);
/* Adds the record that gives @name the inode @child, or none. @in_base: the base has the name. */
void entry_set(struct overlay *overlay, uint64_t folder, const char *name, uint64_t child,
	       bool in_base);

/* ---- lineages.c ---- */

bool name_has_lineage(const struct overlay *overlay, const char *name, enum lineage_of which);
/* @ret is empty if there is none. */
int name_read_lineage(const struct overlay *overlay, const char *name, enum lineage_of which,
		      struct lineage *ret);
/* These five add records to the batch. @lineage can be NULL or empty. */
void name_put_lineage(struct overlay *overlay, const char *name, enum lineage_of which,
		      const struct lineage *lineage);
void name_move_lineage(struct overlay *overlay, const char *from, enum lineage_of from_which,
		       const char *to, enum lineage_of to_which);
void name_drop_lineages(struct overlay *overlay, const char *name);
void name_delete(struct overlay *overlay, const char *name); /* its ITEM_NAME too */
/* The name now shows @pin, which can be undefined. */
int name_put_origin(struct overlay *overlay, const char *name, const struct cid *pin);

/* ---- change.c ---- */

struct change *change_add(struct overlay *overlay, const char *name); /* NULL: out of memory */
void changes_deinit(struct overlay *overlay);
/* To be called before a top-level name gets an entry in the overlay. @base: its pin, or undefined.
 */
int change_begin(struct overlay *overlay, const char *name, const struct cid *base,
		 struct change **ret);
/* To be called before each batch that changes the name. @change may be NULL. */
int change_touch(struct overlay *overlay, struct change *change);
/* To be called before @to gets content of @from, which is NULL for pinned content. */
int change_borrow(struct overlay *overlay, struct change *to, struct change *from);
/* The same if @from loses the content, and is therefore stored after @to. */
int change_note_move(struct overlay *overlay, struct change *to, struct change *from);
void change_read_state(const struct overlay *overlay, const struct change *change,
		       struct name_state *ret);
/* Commits a batch with this state. */
int change_commit(struct overlay *overlay, struct change *change, struct name_state *state);
/* The same for a batch that has begun. */
int change_end_batch(struct overlay *overlay, struct change *change, struct name_state *state);
bool change_is_idle(const struct change *change);

/* ---- rebase.c ---- */

/* Moves a resting name to the version that the pinset shows, if that is another one. */
int overlay_rebase(struct overlay *overlay, const char *name);

/* ---- drafts.c ---- */

/* Whether a file that is created or emptied through such a descriptor is a draft. */
bool draft_begins_with(int flags);
/* Adds the records that make @inode a draft. @previous: what versions have instead, or NULL. */
void draft_begin(struct overlay *overlay, struct inode *inode, const struct inode *previous);
/* To be called before a batch changes an inode; it calls change_touch if versions have the inode.
 */
int inode_touch(struct overlay *overlay, const struct inode *inode);
/* Counts bytes that were written to an inode, for the size of the next version. */
void inode_count_bytes(struct overlay *overlay, const struct inode *inode, uint64_t n);
/* Like inode_touch, before a batch that can end its draft. */
int draft_prepare_end(struct overlay *overlay, const struct inode *inode);
/* Adds the records that end the draft, if @inode is one, except for that of the inode. */
void draft_end(struct overlay *overlay, struct inode *inode);
/* Ends the draft in a batch of its own. */
int draft_finish(struct overlay *overlay, struct inode *inode);
/* Gives the draft the name NAME.partial-ID if it is old or large. */
int draft_expose_if_due(struct overlay *overlay, struct inode *inode);
/* @ret may be the name of the inode. */
void draft_partial_name(const struct inode *inode, char ret[NAME_MAX + 1]);

/* ---- overlay.c ---- */

/* Where the node is now. Brings its attributes up to date. -ESTALE: something else is there. */
int overlay_locate(struct overlay *overlay, struct node *node, struct place *ret);
/* Makes the node of a new inode, with one reference. Unlike overlay_lookup, it never waits. */
int overlay_new_node(struct overlay *overlay, const struct inode *inode, struct node **ret);
/* Brings the node and its ancestors into the overlay, without their content. @edits: its content or
 * its attributes are about to change, not only its name. */
int overlay_copy_up(struct overlay *overlay, struct node *node, bool edits, struct inode *ret);
int overlay_refuse_opaque(struct overlay *overlay); /* -EPERM, with the reason */
/* The inode that a node at the PLACE_BASE @place would have. */
void inode_of_base(const struct node *node, const struct place *place, struct inode *ret);

/* ---- files.c ---- */

void file_attach(struct overlay *overlay, struct node *node, int flags, struct overlay_file *ret);

/* ---- retire.c ---- */

struct build;
struct version_io;

/* Gives the inodes what the build with the sequence number @seq has made of them, and lists them in
 * @change->built. @has_times: as opposed to a build that has returned 1. May release the lock. */
int retire_note(struct overlay *overlay, struct change *change, const struct build *build,
		uint64_t seq, bool has_times);
/* Retires the version of the name, which is safe. May release the lock. */
int retire_version(struct overlay *overlay, struct change *change, const struct version_io *io);
