/*
 * The nodes of an archive's view that the kernel knows. The ID of a node is its address, and only
 * the root has a fixed one. An inode number is a hash of the path, so it outlives the node.
 *
 * The table owns the nodes, and one thread at a time may use it. A zeroed struct is an empty table.
 */
#pragma once

#include "archive/view/view.h"
#include "util/hash_table.h"

#define ARCHIVE_NODES_ROOT 1 /* the ID and the inode number of the root */

/* The field is private. */
struct archive_nodes {
	struct hash_table by_inode;
};

/* Frees all nodes. */
void archive_nodes_deinit(struct archive_nodes *nodes);

/* Returns the inode number of the entry @name in the folder with the ID @parent. */
uint64_t archive_nodes_inode_in(uint64_t parent, const char *name);

/* Counts a lookup that has found @node with this @inode number. Returns its ID, or 0 without
 * memory. */
uint64_t archive_nodes_add(struct archive_nodes *nodes, uint64_t inode,
			   const struct archive_view_node *node);

/* Takes back @n lookups of the node @id, and frees it after the last one. */
void archive_nodes_forget(struct archive_nodes *nodes, uint64_t id, uint64_t n);

/* Copies the node @id to @ret. */
void archive_nodes_get(uint64_t id, struct archive_view_node *ret);

/* Returns the inode number of the node @id. */
uint64_t archive_nodes_inode(uint64_t id);
