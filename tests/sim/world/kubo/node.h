/*
 * The Kubo of each machine, in memory: its blocks, its pins, and its connections to the others.
 * Like the real one, it syncs nothing by itself, and fetches blocks only from connected nodes. It
 * does not hash what it reads from its own disk, but rejects wrong bytes from other nodes.
 */
#pragma once

#include "tests/sim/world/system/machine.h"
#include "types/cid.h"
#include "types/dag_links.h"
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
	/* What was stored until this time survives a power failure. Each sync wakes the fibers that
	 * wait for this field. */
	int64_t synced;
	uint64_t storage_max; /* the setting Datastore.StorageMax */
	bool is_rpc_only;     /* pinfs cannot read the files of the repository. */
	/* A power failure keeps each unsynced pin, and empties each unsynced block. Otherwise the
	 * seed decides about each of them. */
	bool empties_all;
	/* The number of the running garbage collection, or 0. Calls that pin wait for it. */
	unsigned collection;
	bool may_sweep;          /* That collection has found all blocks of the pins. */
	struct cid obstacle;     /* a block that has made the last collection fail */
	int64_t collection_time; /* how long a call of repo/gc takes */
	unsigned n_gc_calls;     /* how many of these calls have got the lock */

	unsigned run; /* counts the starts; 0 while the node is stopped */
	/* It exchanges no blocks, not even through a tunnel, although pinfs reaches the others. */
	bool is_blocked;
	bool is_port_closed; /* Other machines cannot dial it. */
	/* The direct connections that this node has opened. Each has a token that ends with it. */
	uint64_t connections[MACHINES_MAX];

	struct list commands; /* struct command (commands.h): the running ones, and the last few */
	uint64_t n_commands;  /* since the start */
};

enum fetch_result {
	FETCH_COMPLETE,
	FETCH_PROGRESS, /* Some blocks have arrived, and they may link to further ones. */
	FETCH_STALLED,  /* No connected node has any of the missing blocks. */
	FETCH_NO_SPACE,
	FETCH_UNREADABLE, /* The node has a block whose links it cannot decode. */
};

/* What the file of a block contains. */
enum block_state {
	BLOCK_MISSING,
	BLOCK_INTACT,
	BLOCK_EMPTY, /* Kubo takes it for a block without links. */
	BLOCK_WRONG, /* One byte differs. If the block has links, Kubo cannot decode it. */
};

/* One node's copy of a block. */
struct block_copy {
	enum block_state state;
	int64_t stored;  /* the time at which the file was written */
	int64_t spoiled; /* the time at which the run damaged it on purpose, or 0 */
	/* Kubo's cache lists the block as present, so Kubo does not write it. A read corrects
	 * the cache. */
	bool is_cached;
	/* The running collection has found a link to the block, or would have found one in a block
	 * that the run has emptied. */
	bool is_protected, is_orphaned;
	bool is_pinned;   /* See node_mark_pinned. */
	bool was_spoiled; /* Unlike @spoiled, this is never forgotten. */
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

/* Returns whether routers and closed ports let @node dial @other. */
bool node_may_dial(const struct node *node, const struct node *other);

/* Returns whether that dial would succeed now. */
bool node_can_connect(const struct node *node, const struct node *other);

/* Makes a direct connection. Returns false if @other cannot be reached. */
bool node_connect(struct node *node, const struct node *other);

/* These two functions also cover the connections through tunnels (wires.h). */
void node_disconnect(struct node *node, struct node *other);
bool node_is_connected(const struct node *node, const struct node *other);

/* ---- blocks ---- */

/* Returns the bytes in the file of the block, which can be damaged, or NULL if there is none. */
const struct buf *node_block(const struct node *node, const struct cid *cid);

/* Returns the node's copy of the block, which is missing if no node has ever had it. */
const struct block_copy *node_copy(const struct node *node, const struct cid *cid);

/* Writes the block, unless Kubo's cache lists it. Returns false if the disk is full. */
bool node_store(struct node *node, const struct cid *cid, const void *data, size_t n);

/* Visits the blocks of the tree @root that the node has, or only its root unless @is_recursive is
 * set. @visit may be NULL. Returns whether none was missing or unreadable. */
bool node_walk(const struct node *node, const struct cid *root, bool is_recursive, node_visit visit,
	       void *arg);

/* Fetches those missing blocks of the same tree whose CIDs the node knows by now. */
enum fetch_result node_fetch(struct node *node, const struct cid *root, bool is_recursive);

/* Gives @to the intact blocks of @from that it lacks. */
void node_copy_blocks(const struct node *from, const struct node *to);

/* Returns the bytes of all blocks of the node. */
uint64_t node_size(const struct node *node);

/* Visits each block of the tree @root once, with its right bytes, whatever the nodes have. The
 * bytes are NULL if no node has ever had the block. @visit must not call this function. */
void blocks_visit_tree(const struct cid *root, node_visit visit, void *arg);

/* Returns the right bytes of a block, or NULL if no node has ever had it. */
const struct buf *blocks_bytes(const struct cid *cid);

/* Returns a cursor over the links in those bytes, which must exist. */
struct dag_links blocks_links(const struct cid *cid);

/* Reads the next link and its CID. Returns false at the end. */
bool blocks_next_link(struct dag_links *links, struct dag_link *ret_link, struct cid *ret);

/* Returns the CID of the entry @path below the folder @root. The entry must exist. */
struct cid blocks_find_path(const struct cid *root, const char *path);

/* ---- damage ---- */

/* Gives the file of a block the @state, without Kubo's knowledge, and records the time. */
void node_spoil(const struct node *node, const struct cid *cid, enum block_state state);

/* Removes all blocks in that way, and all pins. The node must be stopped. */
void node_wipe(struct node *node);

/* Returns the latest time that node_spoil has recorded, or 0. A collection also records the time
 * for the blocks that it deletes because of such damage. */
int64_t node_last_spoiled(const struct node *node);

/* Forgets those of these times that are before @time. A healed block keeps its time until it is
 * on the disk. */
void node_forget_spoiled(const struct node *node, int64_t time);

/* Removes the file of a block if it is damaged, without Kubo's knowledge. */
void node_discard(const struct node *node, const struct cid *cid);

/* Does the same for all blocks, as `ipfs repo verify --drop` does. */
void node_verify(const struct node *node);

/* ---- pins ---- */

struct node_pin *node_find_pin(const struct node *node, const struct cid *cid);

/* Adds the pin, and wakes the fibers that wait for @node. */
void node_pin(struct node *node, const struct cid *cid, bool is_recursive);

void node_unpin(struct node_pin *pin);

/* Sets block_copy.is_pinned for exactly the intact blocks that a durable pin reaches. */
void node_mark_pinned(const struct node *node);

/* Begins a garbage collection, unless one is running: finds the blocks that the pins and the
 * running commands protect. Returns false, and begins none, if a block of a pin is missing
 * or unreadable. A link with the raw codec protects one block of any codec, and may dangle. */
bool node_begin_collection(struct node *node);

/* Takes the lock of a collection, as one does that cannot succeed. */
void node_lock(struct node *node);

/* Ends the running collection, if there is one, and removes the unprotected blocks. The seed
 * decides about each block that has arrived meanwhile. */
void node_end_collection(struct node *node);

/* ---- the disk ---- */

/* Returns whether what the node has stored at the time @written survives a power failure. */
bool node_is_durable(const struct node *node, int64_t written);

/* Keeps, empties or loses each block that is not durable, and keeps or loses each such pin. */
void node_lose_power(struct node *node);

/* Copies the repository to the one backup that each node has. */
void node_back_up(const struct node *node);

/* Replaces the repository of @node by the backup of @source. */
void node_restore(struct node *node, const struct node *source);
