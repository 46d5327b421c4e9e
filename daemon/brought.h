/*
 * Carries a peer's existing pins over into a cluster that it joins. If both the peer and the
 * cluster use crdt mode, their histories merge without this module. If either uses raft mode, the
 * peer must join with an empty store. Its pins are then dumped to NEWCOMER_PINS_FILE (joining.pins
 * in the configuration folder), and added to the cluster after the join.
 *
 * --join requests the dump by creating an empty NEWCOMER_PINS_FILE. The next start writes the dump
 * under a temporary name, empties the store, and then renames the dump. So the pins are always in
 * the store or in a complete dump, and each step can be repeated after a crash.
 *
 * Threads: only the event loop's thread.
 * Ownership: the caller owns the struct. brought_stop frees its contents.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "consensus/raft/raft_node.h"
#include "types/pin_reader.h"
#include "util/buf.h"
#include "util/err.h"

struct cluster;
struct folders;

/* The progress of adding the dumped pins to the cluster. A zeroed struct has nothing to add. */
struct brought {
	struct cluster *cluster;
	struct folders *folders;
	uv_timer_t timer;
	bool is_running; /* True while @timer, @fd and @reader are initialised. */
	bool is_pending; /* True until all pins are added and the dump is deleted. */
	bool has_failed; /* True once a failure was logged, so that retries are silent. */
	int fd;          /* The open dump file. */
	uint64_t offset; /* The number of bytes of the dump that were passed to @reader. */
	struct pin_reader reader;
	struct buf items; /* An array of struct cluster_item: the pins for the next request. */
};

/* Moves the peer's pins from the store to NEWCOMER_PINS_FILE, if --join has requested that. @peer
 * supplies the store and the paths of the folders. Although @peer has a type of the raft engine,
 * the caller must fill it in for crdt mode too. Call this function before the cluster and the
 * consensus engine are created. Returns 0 or -errno. */
int brought_set_aside(const struct raft_node_options *peer, struct err *e);

/* Starts a timer that adds the pins in NEWCOMER_PINS_FILE to the cluster once the peer has joined.
 * Does nothing without that file. @brought must outlive the event loop. Returns 0 or -errno. */
int brought_start(struct brought *brought, struct cluster *cluster, struct folders *folders,
		  struct err *e);

/* Stops adding pins. An unfinished dump stays on disk for the next start. */
void brought_stop(struct brought *brought);
