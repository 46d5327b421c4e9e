#include "fs/archive_nodes.h"

#include <assert.h>
#include <stdlib.h>

#include "types/hash.h"

struct known_node {
	struct hash_link link; /* Its hash is the inode number. */
	uint64_t n_lookups;
	size_t size;
	uint8_t bytes[]; /* the used part of a struct archive_view_node */
};

static struct known_node *node_of(uint64_t id)
{
	assert(id != ARCHIVE_NODES_ROOT);
	return (struct known_node *)(uintptr_t)id;
}

void archive_nodes_deinit(struct archive_nodes *nodes)
{
	hash_table_each (struct known_node, known, &nodes->by_inode, link)
		free(known);
	hash_table_deinit(&nodes->by_inode);
}

uint64_t archive_nodes_inode(uint64_t id)
{
	return id == ARCHIVE_NODES_ROOT ? id : node_of(id)->link.hash;
}

uint64_t archive_nodes_inode_in(uint64_t parent, const char *name)
{
	/* Programs skip the number 0, and some print the number as a signed one. */
	return hash_keyed(archive_nodes_inode(parent), name, strlen(name)) >> 1 | 2;
}

/* A path gets a further node if another snapshot takes the name of its snapshot. */
uint64_t archive_nodes_add(struct archive_nodes *nodes, uint64_t inode,
			   const struct archive_view_node *node)
{
	const size_t size = archive_view_node_size(node);
	struct known_node *added;

	hash_table_each_match (struct known_node, known, &nodes->by_inode, inode, link) {
		if (known->size == size && memcmp(known->bytes, node, size) == 0) {
			known->n_lookups++;
			return (uintptr_t)known;
		}
	}
	added = malloc(sizeof(*added) + size);
	if (!added)
		return 0;
	*added = (struct known_node){ .n_lookups = 1, .size = size };
	memcpy(added->bytes, node, size);
	hash_table_add(&nodes->by_inode, &added->link, inode);
	return (uintptr_t)added;
}

void archive_nodes_forget(struct archive_nodes *nodes, uint64_t id, uint64_t n)
{
	struct known_node *known;

	if (id == ARCHIVE_NODES_ROOT)
		return;
	known = node_of(id);
	assert(n <= known->n_lookups);
	known->n_lookups -= n;
	if (known->n_lookups > 0)
		return;
	hash_table_remove(&nodes->by_inode, &known->link);
	free(known);
}

void archive_nodes_get(uint64_t id, struct archive_view_node *ret)
{
	if (id == ARCHIVE_NODES_ROOT)
		*ret = (struct archive_view_node){ .kind = ARCHIVE_VIEW_ROOT };
	else
		memcpy(ret, node_of(id)->bytes, node_of(id)->size);
}
