/*
 * The functions that the files of content/overlay/ share, and the order of these files. The caller
 * holds the lock of the overlay. The *open batch* is the atomic change of the redo log that
 * redo_begin has begun. A name is *dirty* if it has changed since its last version. A *draft* is a
 * file that is being written from scratch. A *base* is the pinned content that changes apply to,
 * and a *whiteout* is a folder entry that hides a name of the base. overlay.h defines the other
 * terms.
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
 *   databases.c         recognising SQLite databases
 *   repositories.c      recognising a git fetch
 *   stamp_edit.c        stamping the changes of a user
 *   merge_copies.c      the names of conflict copies
 *   merge.c             merging two trees
 *   merge_versions.c    merging versions
 *   salvage.c           restoring the earlier content of lost paths
 *   merge_invariants.c  the invariants of a merge
 * Top-level names
 *   publish_state.c     the states of a pending version, and their transitions
 *   commit.c            space checks, common records, and the commit of a batch
 *   version_vectors.c   the version vectors of names in the log
 *   activity.c          the paths of a name that have changed lately
 *   budget.c            what the versions of a name may cost
 *   change.c            the table of changed names
 *   schedule.c          when a name is stored
 *   pacing.c            when writers wait for versions
 *   rebase.c            moving a name to the version of another peer
 * File operations
 *   drafts.c            files that are being written from scratch
 *   overlay.c           path resolution, attributes and copy-up
 *   journals.c          the journals of databases that other peers have replaced
 *   files.c             open, read, write and truncate
 *   entries.c           create, link, remove and rename
 *   relabel.c           following a rename of pins
 *   convert.c           converting the local copies of an earlier release
 *   recover.c           recovery at startup
 *   invariants.c        the invariants of the overlay
 * Storing a version
 *   flush.c             dropping the items that a safe version includes
 *   saved_blocks.c      the folder blocks of a pending version in the log
 *   version_stamps.c    the vector and the stamp of a version
 *   carry.c             moving changes onto a version without reading their base
 *   lost_base.c         the remedies for a base that is gone
 *   version.c           the steps of an attempt
 */
#pragma once

#include "content/overlay/overlay.h"

/* ---- commit.c ---- */

/* Returns the bytes of memory that the items and names take. */
uint64_t overlay_memory(const struct overlay *overlay);

/* Checks that the overlay has not reached its memory limit. Returns 0, or -ENOSPC with a reason in
 * @overlay->error. */
int overlay_check_memory(struct overlay *overlay);

/* Checks that there is room for more items and for @bytes of file content. Returns 0, or -ENOSPC
 * with a reason in @overlay->error if the disk is full or the memory limit is reached. */
int overlay_check_room(struct overlay *overlay, uint64_t bytes);

/* Commits the open batch with @n bytes of file content. Returns 0, or -errno with a reason in
 * @overlay->error. */
int overlay_commit(struct overlay *overlay, const void *data, size_t n);

/* Sets the ctime of @inode to the present time, and makes it differ from the previous ctime even if
 * the clock has not advanced. */
void inode_set_ctime(const struct overlay *overlay, struct inode *inode);

/* Copies the attributes and the base of @inode to the struct node with the same number, if that
 * node exists. Call it when @inode leaves the overlay, because only the node describes the file
 * from then on. @folder is the CID of the inode's parent folder, or NULL if the CID is unknown. */
void inode_save_to_node(struct overlay *overlay, const struct inode *inode,
			const struct cid *folder);

/* Adds records to the open batch that delete @inode with its extents or whiteouts. A folder must
 * have no children. */
void inode_delete(struct overlay *overlay, const struct inode *inode);

/* Adds a record to the open batch that points the entry @name to the inode @child, or removes the
 * entry if @child is 0. @in_base says that the folder's base has the name, so that a removal needs
 * a whiteout. */
void entry_set(struct overlay *overlay, uint64_t folder, const char *name, uint64_t child,
	       bool in_base);

/* Adds a record to the open batch that deletes the blocks of the pending version of @state
 * (saved_blocks.c), if there are any. */
void name_drop_saved_blocks(struct overlay *overlay, const struct name_state *state);

/* ---- version_vectors.c ---- */

/* Returns whether the overlay has the version vector @which for the top-level name @name. A name
 * can have two: that of the pin that its changes are based on, and that of its last built
 * version. */
bool name_has_vector(const struct overlay *overlay, const char *name, enum vector_of which);

/* Replaces @ret by the version vector @which of a top-level name, or empties @ret if there is none.
 * Returns 0 or -ENOMEM. */
int name_read_vector(const struct overlay *overlay, const char *name, enum vector_of which,
		     struct version_vector *ret);

/* Adds a record to the open batch that sets a version vector of @name, or deletes it if @vector is
 * NULL or empty. */
void name_put_vector(struct overlay *overlay, const char *name, enum vector_of which,
		     const struct version_vector *vector);

/* Adds records to the open batch that move a version vector from the slot @from_which of the name
 * @from to the slot @to_which of the name @to. Does nothing if @from lacks the vector. */
void name_move_vector(struct overlay *overlay, const char *from, enum vector_of from_which,
		      const char *to, enum vector_of to_which);

/* Adds records to the open batch that delete both version vectors of @name. */
void name_drop_vectors(struct overlay *overlay, const char *name);

/* Adds records to the open batch that delete the version vectors and the ITEM_NAME of @name. The
 * ITEM_NAME is the item that holds the name's struct name_state. */
void name_delete(struct overlay *overlay, const char *name);

/* Adds records to the open batch that make the version vector of @pin the only vector of @name. If
 * @pin is undefined, the name gets none. Returns 0, or the error of reading the vector. */
int name_put_origin(struct overlay *overlay, const char *name, const struct cid *pin);

/* ---- change.c ---- */

/* Adds a struct change for the top-level name @name to @overlay->changes, which must not have the
 * name yet. Returns the new struct, or NULL if out of memory. */
struct change *change_add(struct overlay *overlay, const char *name);

/* Ends the special treatment of the changes that a start has found in the log (change.replayed_s).
 * The next version then has all changes of the name, and the present time. */
void change_end_replay(struct change *change);

/* Frees every struct change, and leaves an empty table. */
void changes_deinit(struct overlay *overlay);

/* Finds or creates the state of the top-level @name, and marks the name dirty. Call it before
 * adding an entry for @name to the overlay. @base is the name's pin, or undefined for a new name.
 * If the overlay has no entry for @name yet, the callback overlay_base.may_change is asked for
 * permission. Returns 0, the error of that callback, or another -errno. */
int change_begin(struct overlay *overlay, const char *name, const struct cid *base,
		 struct change **ret);

/* Marks the top-level name @change dirty. Call it for each batch that changes the name. The call
 * must come before redo_begin, because the function may commit a batch of its own. Does nothing if
 * @change is NULL. Returns 0 or -errno. */
int change_touch(struct overlay *overlay, struct change *change);

/* Tells the schedule that the change for which @change was just marked dirty concerns the entry
 * @name of @folder. @existed is false if the change creates the entry. */
void change_note_path(struct overlay *overlay, struct change *change, uint64_t folder,
		      const char *name, bool existed);

/*
 * Records that content of the top-level name @from is about to be moved or linked into @to. Returns
 * 0 or -errno.
 *
 * No blocks are copied, so @to depends on blocks in the pins of @from. The pin of a replaced
 * version normally expires after some time. This function keeps the pins that may contain those
 * blocks from expiring until the cluster has stored @to.
 *
 * Pass NULL as @from if the content has no inode in the overlay.
 */
int change_borrow(struct overlay *overlay, struct change *to, struct change *from);

/* Records that content is about to move from the top-level name @from to @to. Calls change_borrow,
 * and schedules @from to be stored after @to. In the opposite order, the content would be missing
 * from both names for a while. Returns 0 or -errno. */
int change_note_move(struct overlay *overlay, struct change *to, struct change *from);

/* Reads the ITEM_NAME of the name into @ret, or zeroes @ret if there is none. */
void change_read_state(const struct overlay *overlay, const struct change *change,
		       struct name_state *ret);

/* Like change_end_batch, but first begins a new batch. So it commits only @state, as the ITEM_NAME
 * of the name. Returns 0 or -errno. */
int change_commit(struct overlay *overlay, struct change *change, struct name_state *state);

/* Adds @state as the ITEM_NAME of the name to the open batch, and commits the batch. First sets
 * @state->uid to the user in @change->caller. Returns 0 or -errno. */
int change_end_batch(struct overlay *overlay, struct change *change, struct name_state *state);

/* Takes the snapshot for the next version of the name. Returns 0 or -errno. */
int change_take_snapshot(struct overlay *overlay, struct change *change, struct redo_snapshot *ret);

/* Returns whether all changes of the name are safe, and no attempt is running. */
bool change_is_idle(const struct change *change);

/* ---- rebase.c ---- */

/*
 * Sets the base of the top-level @name to the name's present pin, for example after another peer
 * has stored a version. Does nothing if that pin is the base already, or while a version of the
 * name is pending. rebase.c has the conditions for a name with unstored changes or drafts.
 *
 * Returns 0, or OVERLAY_WAIT if the caller has to repeat the call later. The only errors that it
 * returns are -EINTR, -ESHUTDOWN, and those of looking up the pin of an idle name. After any other
 * failure, such as a conflict between the new version and an unstored path, the function returns 0.
 * Further calls for @name then do nothing for a minute, or until its next version is flushed.
 */
int overlay_rebase(struct overlay *overlay, const char *name);

/* Keeps overlay_rebase from changing the bases of the top-level @name during the rest of the
 * running operation, which can therefore keep the inodes and the results of lookups that it reads.
 */
void overlay_hold_base(struct overlay *overlay, const char *name);

/* ---- drafts.c ---- */

/* Returns whether a file becomes a draft when it is created or emptied through a descriptor with
 * these open(2) @flags. The result is true if @flags include O_TRUNC or O_WRONLY, and do not
 * include O_APPEND. */
bool draft_begins_with(int flags);

/* Makes @inode a draft, and adds an ITEM_DRAFT, which saves @previous, to the open batch. @previous
 * is the content that versions contain for the file until the draft ends, or NULL for a new file.
 * The caller adds @inode to the batch with redo_put_inode. */
void draft_begin(struct overlay *overlay, struct inode *inode, const struct inode *previous);

/* Calls change_touch for the top-level name whose versions contain @inode. Does nothing if no
 * version would contain the inode, as for an unlinked file. Call it before beginning a batch that
 * changes the inode. Returns 0 or -errno. */
int inode_touch(struct overlay *overlay, const struct inode *inode);

/* Adds @n to the count of bytes that were written to the top-level name of @inode. When that count
 * reaches overlay_limits.version_bytes, the next version of the name is due. */
void inode_count_bytes(struct overlay *overlay, const struct inode *inode, uint64_t n);

/*
 * Marks the top-level name of the draft @inode dirty. Call it before beginning the batch in which
 * you call draft_end. Returns 0 or -errno.
 *
 * For a draft directly in files/, draft_expose_if_due may have created a second top-level name,
 * NAME.partial-ID. draft_end removes that name, so this function marks it dirty too.
 */
int draft_prepare_end(struct overlay *overlay, const struct inode *inode);

/* Adds the removal of the draft's NAME.partial-ID to the open batch. The caller adds @inode. */
void draft_remove_partial(struct overlay *overlay, struct inode *inode);

/* Turns a draft into an ordinary file, and adds the records for that to the open batch. The caller
 * adds @inode to the batch with redo_put_inode. Does nothing if @inode is no draft. */
void draft_end(struct overlay *overlay, struct inode *inode);

/* Turns a draft into an ordinary file, in a batch of its own. Returns 0 or -errno. */
int draft_finish(struct overlay *overlay, struct inode *inode);

/* If the draft @inode has been in progress for a long time or has grown large (overlay_limits),
 * makes future versions include the bytes written so far. They appear as a separate file
 * NAME.partial-ID, such as "dump.sql.partial-1a2b3c4d". Does nothing for other inodes. Returns 0 or
 * -errno. */
int draft_expose_if_due(struct overlay *overlay, struct inode *inode);

/* Returns whether the folder of the draft @inode has the entry NAME.partial-ID for that draft. */
bool draft_has_partial_entry(const struct map *map, const struct inode *inode);

/* Removes the entry NAME.partial-ID of the draft @inode, before overlay_relabel gives the draft
 * another name. Sets *@ret_former to the top-level name whose versions contained the entry. For a
 * draft directly in files/, that name is NAME.partial-ID itself. Returns 0 or -errno. */
int draft_withdraw(struct overlay *overlay, struct inode *inode, struct change **ret_former);

/* Adds an entry NAME.partial-ID for the draft @inode again, after draft_withdraw has removed the
 * old entry. @former is the name that draft_withdraw has returned. The function schedules the new
 * entry to be pinned before the old one is unpinned. Returns 0 or -errno. */
int draft_expose_again(struct overlay *overlay, struct inode *inode, struct change *former);

/* Writes the name NAME.partial-ID of a draft to @ret, which may be @inode->name itself. */
void draft_partial_name(const struct inode *inode, char ret[NAME_MAX + 1]);

/* ---- overlay.c ---- */

/* Resolves the path of @node, and refreshes its attributes. Returns 0, OVERLAY_WAIT or -errno;
 * -ESTALE means that the path no longer leads to this node. */
int overlay_locate(struct overlay *overlay, struct node *node, struct place *ret);

/* Creates the node of a new inode, with one reference. Unlike overlay_lookup, it never waits.
 * Returns 0 or -ENOMEM. */
int overlay_new_node(struct overlay *overlay, const struct inode *inode, struct node **ret);

/*
 * Creates inodes for @node and its ancestors where they are missing, without copying content, and
 * sets @ret to the node's inode. Then calls overlay_hold_base. Returns 0, OVERLAY_WAIT or -errno.
 *
 * The caller sets @edits if it is about to change the content or the attributes of @node, not only
 * the name. The function then also does the following:
 *
 *   - It reads the real attributes, if they were only guessed because a block was unavailable.
 *   - It returns -EPERM if the content is not UnixFS.
 */
int overlay_copy_up(struct overlay *overlay, struct node *node, bool edits, struct inode *ret);

/* Returns -EPERM, and explains in @overlay->error that only UnixFS content can be changed. */
int overlay_refuse_opaque(struct overlay *overlay);

/* Fills @ret with the inode that overlay_copy_up would give @node, whose pinned content is at
 * @place. */
void inode_of_base(const struct node *node, const struct place *place, struct inode *ret);

/* ---- journals.c ---- */

/* Checks that the file @name may be created with the open(2) @flags. Returns -ESTALE if it is the
 * journal of an open database that another peer has replaced, removed or moved. Otherwise returns
 * 0, OVERLAY_WAIT, or an error of overlay_copy_up. */
int journal_check_new(struct overlay *overlay, uint64_t folder, const char *name, int flags);

/* Checks in the same way that @file may be changed. It need not be attached yet. */
int journal_check_edit(struct overlay *overlay, struct overlay_file *file);

/* ---- files.c ---- */

/* Sets @file->owns_draft, and keeps node.draft_owners in step. */
void file_set_owner(struct overlay_file *file, bool owns_draft);

/* Registers @file, whose node and flags are set, as an open file. If the node is a draft without an
 * owner, a file that writes becomes its owner. */
void file_attach(struct overlay *overlay, struct overlay_file *file);

/* ---- flush.c ---- */

struct build;
struct version_io;

/*
 * For each inode that @build has built, stores the new CID in inode.built, and lists the inode in
 * @change->built. @seq is the sequence number of the snapshot that @build has read. May release the
 * lock. Returns 0 or -errno.
 *
 * Adding or removing an entry changes the mtime of its folder. If only such mtimes differ from the
 * base, the build leaves them out, and the caller passes false as @has_times.
 */
int flush_note(struct overlay *overlay, struct change *change, const struct build *build,
	       uint64_t seq, bool has_times);

/* Removes from the overlay all changes that are part of the last built version of the name @change.
 * Each inode's content in that version becomes the inode's base. Call it once the version is safe,
 * which means that a peer to which its pin is allocated stores all its blocks. May release the
 * lock. Returns 0 or -errno. */
int flush_version(struct overlay *overlay, struct change *change, const struct version_io *io);
