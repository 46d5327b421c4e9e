/*
 * The table of fixed files: the files and folders of the mount whose names never change, such as
 * pins/ and state/export. Lookups, listings and attributes are derived from it.
 *
 * The table is constant. Functions that take a struct call run on the FUSE thread.
 */
#pragma once

#include <limits.h>

#include "fs/node.h"

/* Identifies a fixed file by its index in fixed_files. Folders list their files in this order. */
enum fixed {
	FIXED_NONE,
	FIXED_README,
	FIXED_WHY,
	FIXED_PINS,
	FIXED_STATE,
	FIXED_EXPORT,
	FIXED_IMPORT,
	FIXED_IMPORT_RESULT,
	FIXED_CHECK,
	FIXED_CHECK_RESULT,
	FIXED_ALLOW,
	FIXED_INFO,
	FIXED_STATUS,
	FIXED_BY,
	FIXED_ERRORS,
	FIXED_SUMMARY,
	FIXED_PEERS,
	FIXED_SELF,
	FIXED_PEER_ADD,
	FIXED_PEER_REMOVE,
	FIXED_HEALTH,
	FIXED_READY,
	FIXED_PROBLEMS,
	FIXED_GRAPH_JSON,
	FIXED_GRAPH_DOT,
	FIXED_ALERTS,
	FIXED_METRICS,
	FIXED_PROM,
	FIXED_IPFS,
	FIXED_IPFS_ID,
	FIXED_IPFS_REPO,
	FIXED_IPFS_GC,
	FIXED_IPFS_GC_RESULT,
	FIXED_BACKUPS,
	FIXED_AUDIT,
	FIXED_EVENTS,
	FIXED_CONFIG,
	FIXED_SERVICE,
	FIXED_IDENTITY,
	FIXED_PEERSTORE,
	FIXED_BY_NAME,
	FIXED_BATCH,
	FIXED_PEER_REPIN,
	FIXED_IPFS_KEPT,
	FIXED_IPFS_RELEASE,
	FIXED_SUMMARY_JSON,
	FIXED_MISSING,
	FIXED_PEER_MAINTENANCE,
	FIXED_PEER_BALANCE,
	FIXED_PEER_LIST,
	FIXED_FILES_LINK,
	FIXED_FILES,
	FIXED_FILES_STATUS,
	FIXED_FILES_COPIES,
	FIXED_FILES_CONFLICTS,
	FIXED_PEER_INVITE,
	FIXED_PINS_DELAYED,
	FIXED_STATE_DELAYED,
	FIXED_IPFS_SCRUB,
	FIXED_DAMAGED,
	FIXED_PROBLEMS_JSON,
	FIXED_DISMISS,
	FIXED_ARCHIVE,
	FIXED_ARCHIVE_SAVE,
	FIXED_ARCHIVE_RESTORE,
	FIXED_ARCHIVE_CHECK,
	FIXED_ARCHIVE_HEAL,
	FIXED_ARCHIVE_PRUNE,
	FIXED_ARCHIVE_DAILY,
	FIXED_ARCHIVE_RESULT,
	FIXED_ARCHIVE_DUMP,
	FIXED_FILES_KEEP,
	FIXED_IPFS_SPACE,
	FIXED_IPFS_SPACE_ALL,
	FIXED_IPFS_FREE,
	FIXED_REMOVED,
	FIXED_REMOVED_ALL,
	FIXED_NR
};

struct fixed_file {
	const char *name;
	/* The folder that contains the file; FIXED_NONE if the file is in the mount's root. */
	enum fixed parent;
	enum node_class class; /* determines the file type, mode and group */
	const struct node_ops *ops;
	/* True if lookups find the file, but listings omit it. The flag is set for deprecated
	 * names, secrets, files that copies of the mount must not notice, and rsync's temporary
	 * folders. The root's entry "files" is a special case: it has the flag, but is listed
	 * whenever files_is_listed (internal.h) returns true. */
	bool unlisted;
};

extern const struct fixed_file fixed_files[FIXED_NR];

/* The low part of a node ID is called its serial (node_serial). For a fixed file, serial &
 * FIXED_MASK is the enum fixed. For state/, the serial's higher bits hold the number of times that
 * the folder was removed (see fixed_id_now). */
#define FIXED_MASK 0xffULL

/* Returns the node ID that the fixed file has when the mount starts. */
static inline uint64_t fixed_id(enum fixed fixed)
{
	return node_id(KIND_FIXED, fixed);
}

/* Returns the current node ID of the fixed file. Only the ID of state/ ever changes. That folder
 * reappears with a new ID after each `rm -r state`. The old ID would not work: the kernel treats it
 * as a deleted folder for as long as any process is still inside the folder. */
uint64_t fixed_id_now(struct fs *fs, enum fixed fixed);

/* Returns the fixed file with the node ID @ino, or FIXED_NONE for the root and all other nodes. */
static inline enum fixed fixed_of(uint64_t ino)
{
	uint64_t f = node_serial(ino) & FIXED_MASK;

	return node_kind(ino) == KIND_FIXED && f < FIXED_NR ? (enum fixed)f : FIXED_NONE;
}

/* Implements node_ops.lookup for the fixed files in the folder @dir. Returns 0, -ENOENT if none is
 * called @name, or another -errno. If a folder has both fixed and other files, as pins/ does, the
 * folder's own lookup handler calls this function to find the fixed ones. */
int fixed_lookup(struct call *call, uint64_t dir, const char *name, struct node_entry *ret);

/* Implements node_ops.next: fills @ret with the fixed file that follows the position @list in the
 * folder @dir. Returns 0, -ENOENT after the last one, or another -errno. */
int fixed_next(struct call *call, uint64_t dir, struct node_list *list, struct node_entry *ret);

/* Implements node_ops.attr for a fixed folder, or for a write-only file such as `batch`. The size
 * is 0. The modification time of a folder is that of the last change of the pinset. A write-only
 * file has the time at which the mount started. Returns 0, or -EMFILE if the store (the peer's
 * database of pins) cannot be read. */
int fixed_attr(struct call *call, uint64_t ino, struct stat *st);

/* Refuses a new file or folder in the folder @dir with the -errno @code, and returns @code. The
 * reason says what can be written there, and where files and backups go. */
int fixed_refuse_new(struct call *call, uint64_t dir, int code);

/* The folder in which rsync --delay-updates collects finished files, to rename them at the end. If
 * rsync cannot create it, rsync drops the files and still exits with 0. pins/ and state/ do not
 * allow mkdir, so pinfs pretends that this folder already exists in both. The path .~tmp~/NAME is
 * an alias for the file .~tmp~NAME in the parent folder. */
#define DELAYED_FOLDER ".~tmp~"
#define DELAYED_NAME_MAX (sizeof(DELAYED_FOLDER) + NAME_MAX)

/* Resolves a name inside DELAYED_FOLDER; call it for each request that has a file name. If @dir is
 * a DELAYED_FOLDER, writes ".~tmp~" followed by *name to @room, points *name to @room, and returns
 * the parent of @dir. Otherwise returns @dir. */
uint64_t fixed_resolve(struct fs *fs, uint64_t dir, const char **name, char room[DELAYED_NAME_MAX]);

/* The node ID of the root of files/. In the mount, this folder is called ".files", and "files" is a
 * symbolic link to it. The tree below it comes from content/. */
#define FILES_ROOT node_id(KIND_CONTENT, 1)

/* Listing positions (cookies) below this value are reserved for fixed files. */
#define FIXED_COOKIES 256

/* The functions of each kind of file, defined in ops/. */
extern const struct node_ops ops_root;
extern const struct node_ops ops_folder; /* for folders that contain only fixed files */
extern const struct node_ops ops_readme, ops_why, ops_pins, ops_pin, ops_new_pin, ops_plain;
extern const struct node_ops ops_state, ops_export, ops_import, ops_import_result;
extern const struct node_ops ops_check, ops_check_result, ops_setting, ops_info;
extern const struct node_ops ops_status, ops_pin_status, ops_by, ops_by_status, ops_link;
extern const struct node_ops ops_errors, ops_missing, ops_summary;
extern const struct node_ops ops_peers, ops_peer_list, ops_peer, ops_self, ops_command, ops_order,
    ops_ready, ops_problems;
extern const struct node_ops ops_graph_json, ops_graph_dot, ops_alerts, ops_metrics, ops_metric;
extern const struct node_ops ops_prom, ops_invite, ops_ipfs_id, ops_ipfs_repo, ops_gc_result;
extern const struct node_ops ops_kept, ops_scrub, ops_damaged, ops_space, ops_space_all, ops_free;
extern const struct node_ops ops_backups, ops_backup, ops_journal, ops_removed;
extern const struct node_ops ops_config, ops_files_link, ops_files, ops_files_status,
    ops_files_copies, ops_files_keep, ops_files_conflicts;
extern const struct node_ops ops_by_name, ops_name, ops_batch;
extern const struct node_ops ops_archive, ops_archive_command, ops_archive_daily,
    ops_archive_result, ops_archive_dump;
