/*
 * The Kubo of each machine, in memory: its blocks, its pins, and its connections to the others.
 * Like the real one, it syncs nothing by itself, and fetches blocks only from connected nodes.
 */
#pragma once

#include "tests/sim/world/system/machine.h"
#include "types/cid.h"
#include "types/peerid.h"
#include "util/buf.h"
#include "util/list.h"

struct node_pin {
	struct list item;
	struct cid cid;
	bool is_recursive;
	int64_t added; /* the time of pinning */
};

/* What a node keeps on its disk, apart from the bytes of the blocks, which all nodes share. */
struct repository {
	unsigned index;   /* its column in the table of blocks */
	struct list pins; /* struct node_pin */
};

struct node {
	struct machine *machine;
	struct peerid id;
	struct repository repository;
	int64_t synced;       /* What was stored before this time survives a power failure. */
	uint64_t storage_max; /* the setting Datastore.StorageMax */

	unsigned run; /* counts the starts; 0 while the node is stopped */
	/* Its port is blocked, so it exchanges no blocks, although pinfs reaches the others. */
	bool is_blocked;
	/* The connections that this node has opened. Each has a token that ends with it. */
	uint64_t connections[MACHINES_MAX];

	struct list commands; /* struct command (commands.h): the running ones, and the last few */
	uint64_t n_commands;  /* since the start */
};

enum fetch_result {
	FETCH_COMPLETE,
	FETCH_PROGRESS, /* Some blocks have arrived, and they may link to further ones. */
	FETCH_STALLED,  /* No connected node has any of the missing blocks. */
	FETCH_NO_SPACE,
};

/* Receives a block that a walk has found. */
typedef void (*node_visit)(void *arg, const struct cid *cid, const struct buf *bytes);

/* Creates the empty nodes, which are stopped. */
void nodes_create(void);

struct node *node_of(const struct machine *machine);

/* Returns the node whose ID the text @address contains, or NULL. */
struct node *node_named_in(const char *address);

void node_start(struct node *node);
void node_stop(struct node *node);

/* Ends the running commands, because their client has died. */
void node_end_commands(struct node *node);

/* ---- connections ---- */

/* Returns false if @other cannot be reached. */
bool node_connect(struct node *node, const struct node *other);
void node_disconnect(struct node *node, struct node *other);
bool node_is_connected(const struct node *node, const struct node *other);

/* ---- blocks ---- */

/* Returns the bytes of the block, or NULL if the node lacks it. */
const struct buf *node_block(const struct node *node, const struct cid *cid);

/* Returns false if the disk is full. */
bool node_store(struct node *node, const struct cid *cid, const void *data, size_t n);

/* Visits the blocks of the tree @root that the node has, or only its root unless @is_recursive is
 * set. @visit may be NULL. Returns whether none was missing. */
bool node_walk(const struct node *node, const struct cid *root, bool is_recursive, node_visit visit,
	       void *arg);

/* Fetches those missing blocks of the same tree whose CIDs the node knows by now. */
enum fetch_result node_fetch(struct node *node, const struct cid *root, bool is_recursive);

/* Gives @to all blocks of @from. */
void node_copy_blocks(const struct node *from, const struct node *to);

/* Returns the bytes of all blocks of the node. */
uint64_t node_size(const struct node *node);

/* ---- pins ---- */

struct node_pin *node_find_pin(const struct node *node, const struct cid *cid);
void node_pin(struct node *node, const struct cid *cid, bool is_recursive);
void node_unpin(struct node_pin *pin);

/* Removes the blocks that no pin and no running command protects. */
void node_collect(struct node *node);

/* ---- the disk ---- */

/* Loses the blocks and pins that are neither synced nor written back. */
void node_lose_power(struct node *node);

/* Copies the repository to the one backup that each node has. */
void node_back_up(const struct node *node);

/* Replaces the repository of @node by the backup of @source. */
void node_restore(struct node *node, const struct node *source);
