/* What the peer is made of, and whom it tells of changes; its parts, and the state of its engine.
 * Part of cluster/cluster.h. */
#pragma once

#include <jansson.h>
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "cluster/context/cluster_config.h"
#include "consensus/crdt_config.h"
#include "types/cid.h"
#include "types/peerid.h"
#include "util/err.h"

struct allocator_config;
struct backups;
struct buf;
struct cluster;
struct informer_config;
struct journal;
struct kubo;
struct kubo_config;
struct mbox;
struct monitor_config;
struct store;
struct tracker;
struct tracker_config;

/* This is a name in files/ that has changes which the cluster lacks. */
struct unstored_name {
	char name[NAME_MAX + 1];
	struct cid base; /* They were made to this pin. It is undefined if the name is new. */
	bool is_file, is_removed;
};

struct cluster_events {
	/* Loop's thread: cached data of pins in the kernel is outdated. */
	void (*pin_changed)(void *arg, uint64_t serial);
	void (*all_changed)(void *arg);
	/* These two are for versions/own_names.h, and may be NULL. -EAGAIN: they are to be called
	 * again. The first one appends each struct unstored_name. */
	int (*list_unstored)(void *arg, struct buf *ret);
	int (*rename_unstored)(void *arg, const char *from, const char *to);
	void *arg;
};

struct cluster_options {
	const struct cluster_config *config;
	const struct tracker_config *tracker;
	const struct monitor_config *monitor;
	const struct crdt_config *crdt;
	const struct informer_config *informer;
	const struct allocator_config *allocator;
	const struct kubo_config *kubo_config;
	int64_t max_unpins; /* largest burst of removals; 0: the default rule of pinfs-tree(7), -1:
			       no limit */
	unsigned backups_rotate, audit_days;
	int32_t versions_days;
	bool merge;     /* fuse.merge, see versions_are_stamped */
	bool on_demand; /* This is fuse.on_demand, see members/no_copies.h. */
	/* Appends the CIDs that the unstored changes of files/ in this folder were made to, each as
	 * a struct cid. Any thread. May be NULL. */
	int (*unstored_bases)(const char *data_folder, struct buf *ret);
	const char *config_folder; /* has the file CLUSTER_STORE_ID */
	const char *data_folder;   /* holds backups, audit, events and spool files */
	struct peerid self;
	struct store *store;
	struct mbox *mbox;
	uv_loop_t *loop;
	struct kubo *kubo; /* NULL: offline */
	bool took_over;    /* ipfs-cluster-service has used the folder since the last start. */
	bool offline;
	bool read_only; /* the folders are not written */
};

/* ---- for any thread ---- */

struct store *cluster_store(const struct cluster *c);
struct backups *cluster_backups(const struct cluster *c);
struct journal *cluster_audit(const struct cluster *c);
struct journal *cluster_events_log(const struct cluster *c);
struct tracker *cluster_tracker(const struct cluster *c); /* NULL offline */
const struct cluster_options *cluster_options(const struct cluster *c);
bool cluster_importing(const struct cluster *c);
const char *cluster_consensus_name(const struct cluster *c); /* "crdt"; "" before the start */
bool cluster_has_peerset(const struct cluster *c); /* the engine has a list of members (raft) */
/* 0, or the error that made changes wait a moment ago, with its reason (-EHOSTUNREACH: no leader).
 */
int cluster_blocked(const struct cluster *c, struct err *e);
/* Adds the engine's state, or its state of @peer, to @into. */
int cluster_describe(const struct cluster *c, const struct peerid *peer, json_t *into);
