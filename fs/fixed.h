/*
 * Table of the files and folders with fixed names, used by lookup, listing and attributes.
 */
#pragma once

#include <limits.h>

#include "fs/node.h"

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
	FIXED_NR
};

struct fixed_file {
	const char *name;
	enum fixed parent; /* FIXED_NONE: the root */
	enum node_class class;
	const struct node_ops *ops;
	/* It is a former name, which still works, files/, a folder of rsync, or a secret. */
	bool unlisted;
};

extern const struct fixed_file fixed_files[FIXED_NR];

/* low bits of a serial; the higher bits count how often the folder was removed */
#define FIXED_MASK 0xffULL

static inline uint64_t fixed_id(enum fixed f)
{
	return node_id(KIND_FIXED, f);
}

/* The present ID. state/ gets a new ID with each reset, because the kernel refuses access to a
 * removed folder while a process is still inside it. */
uint64_t fixed_id_now(struct fs *fs, enum fixed f);

/* FIXED_NONE for the root and for ids of other kinds. */
static inline enum fixed fixed_of(uint64_t ino)
{
	uint64_t f = node_serial(ino) & FIXED_MASK;

	return node_kind(ino) == KIND_FIXED && f < FIXED_NR ? (enum fixed)f : FIXED_NONE;
}

/* Functions of folders that have only fixed files; other folders call these first. */
int fixed_lookup(struct call *c, uint64_t dir, const char *name, struct node_entry *ret);
int fixed_next(struct call *c, uint64_t dir, struct node_list *l, struct node_entry *ret);
/* Attributes of a folder or a write-only file. */
int fixed_attr(struct call *c, uint64_t ino, struct stat *st);

/*
 * The folder .~tmp~ of rsync --delay-updates, which moves finished files there and renames them
 * at the end. If rsync cannot create it, it drops the files and still exits with 0. Therefore
 * lookups in pins/ and state/ always find this folder. A file in it is a temporary file of the
 * folder around it, with ".~tmp~" in front of its name.
 *
 * To be called for each request with a name: returns the folder that really contains @name, which
 * becomes the name there, perhaps in @room.
 */
#define DELAYED_FOLDER ".~tmp~"
#define DELAYED_NAME_MAX (sizeof(DELAYED_FOLDER) + NAME_MAX)
uint64_t fixed_resolve(struct fs *fs, uint64_t dir, const char **name, char room[DELAYED_NAME_MAX]);

/* The node of .files, which content.c answers for. */
#define FILES_ROOT node_id(KIND_CONTENT, 1)

/* First cookie of entries that are not fixed. */
#define FIXED_COOKIES 256

/* The functions of each kind of file, defined in ops/. */
extern const struct node_ops ops_root;
extern const struct node_ops ops_folder; /* folders with fixed entries only */
extern const struct node_ops ops_readme, ops_why, ops_pins, ops_pin, ops_new_pin, ops_plain;
extern const struct node_ops ops_state, ops_export, ops_import, ops_import_result;
extern const struct node_ops ops_check, ops_check_result, ops_setting, ops_info;
extern const struct node_ops ops_status, ops_pin_status, ops_by, ops_by_status, ops_link;
extern const struct node_ops ops_errors, ops_summary;
extern const struct node_ops ops_peers, ops_peer_list, ops_peer, ops_self, ops_command, ops_order,
    ops_ready, ops_problems;
extern const struct node_ops ops_graph_json, ops_graph_dot, ops_alerts, ops_metrics, ops_metric;
extern const struct node_ops ops_prom, ops_invite, ops_ipfs_id, ops_ipfs_repo, ops_gc_result;
extern const struct node_ops ops_kept;
extern const struct node_ops ops_backups, ops_backup, ops_journal;
extern const struct node_ops ops_config, ops_files_link, ops_files, ops_files_status,
    ops_files_copies, ops_files_conflicts;
extern const struct node_ops ops_by_name, ops_name, ops_batch;
