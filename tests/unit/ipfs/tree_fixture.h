/*
 * Builds trees of real blocks in memory, for the tests of walks. Equal blocks are the same node. A
 * node also has pointers to its children, so that a test can follow them without decoding a block.
 */
#pragma once

#include "types/dag_links.h"
#include "util/path.h"

#define CODEC_DAG_JSON 0x0129

struct node {
	struct cid cid;
	uint8_t *data;
	size_t n;
	uint64_t cost;    /* the size that the block is said to have, which can be more than @n */
	uint64_t size;    /* the sum of @cost over all paths below the node */
	uint64_t content; /* the bytes of a file */
	struct node **children;
	size_t n_children;
	struct node *as_cbor; /* what a dag-json block is converted to */
	struct node *next;    /* in tree_nodes */

	/* These fields are for the tests, and are zero at first. */
	bool is_bad, is_seen, is_in_base;
	unsigned n_reads;
	enum {
		LOCAL_NONE,
		LOCAL_INTACT,
		LOCAL_WRONG
	} local;
};

/* All nodes, with the newest first. */
extern struct node *tree_nodes;

/* If this is set, it gives the sizes that new links claim. */
extern uint64_t (*tree_claim)(uint64_t size);

/* Frees all nodes. It can be a teardown function. */
int tree_forget(void **state);

/* Returns the node with @cid, or NULL. */
struct node *tree_find(const struct cid *cid);

/* Returns the path that the block of @node has in Kubo's @repository, and creates its folder. */
struct path tree_path(const struct path *repository, const struct node *node);

/* Returns the node of a block without links. */
struct node *tree_block(uint64_t codec, const void *data, size_t n);

/* Returns a dag-pb leaf whose content is the number @id. */
struct node *tree_leaf(unsigned id);

/* Returns a leaf that is as small as that of tree_leaf, but stands for @bytes of content. */
struct node *tree_large_leaf(unsigned id, uint64_t bytes);

/* Returns a file with the @n @parts. */
struct node *tree_file(struct node *const *parts, size_t n);

/* Returns a folder whose entries are called by their indexes: "0", "1", and so on. */
struct node *tree_folder(struct node *const *entries, size_t n);

/* Returns a dag-cbor list of links. */
struct node *tree_cbor(struct node *const *children, size_t n);

/* Returns a dag-json list of links. */
struct node *tree_json(struct node *const *children, size_t n);

#define TREE_OF(build, ...)                                                                        \
	build((struct node *[]){ __VA_ARGS__ },                                                    \
	      sizeof((struct node *[]){ __VA_ARGS__ }) / sizeof(struct node *))
#define FOLDER(...) TREE_OF(tree_folder, __VA_ARGS__)
