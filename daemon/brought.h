/*
 * The pins that a peer brings along when it joins. A CRDT merges two histories by itself, but a
 * raft peer begins with the pinset of its cluster. So if the old or the new mode is raft, the pins
 * are set aside in NEWCOMER_PINS_FILE, and added to those of the cluster when the peer has joined.
 *
 * --join creates that file empty. The next start writes the dump beside it, empties the store, and
 * then renames the dump. So the pins are always in the store or in a complete dump, and each step
 * can be repeated after a crash. Loop's thread.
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

/* Zeros are a peer that brings nothing. */
struct brought {
	struct cluster *cluster;
	uv_timer_t timer;
	bool is_running; /* The timer and the reader exist. */
	bool is_pending; /* The file exists. */
	bool has_failed; /* A failure was logged. */
	int fd;
	uint64_t offset; /* The reader has got so many bytes of the file. */
	struct pin_reader reader;
	struct buf items; /* These are the struct cluster_item of the next request. */
};

/* Call it before the cluster and its engine exist. */
int brought_set_aside(const struct raft_node_options *peer, struct err *e);
/* @brought must outlive the loop. */
int brought_start(struct brought *brought, struct cluster *cluster, struct err *e);
void brought_stop(struct brought *brought);
