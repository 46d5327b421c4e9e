/*
 * The files and folders that the kernel knows, by number and by name. The caller holds the lock of
 * the overlay.
 *
 * The node of a folder stands for a path, and shows its present content. The node of a file stands
 * for one file: if another member replaces the file, the name gets a new node, so what the kernel
 * has cached stays right. The number of a node is also that of its inode in the overlay.
 */
#pragma once

#include <stddef.h>
#include <sys/types.h>

#include "content/overlay/items.h"
#include "util/hash_table.h"
#include "util/list.h"

/* So many nodes that were changed here stay after the kernel has forgotten them. */
#define NODES_KEPT_MAX 250000

enum node_role {
	NODE_PLAIN,
	NODE_VERSIONS, /* the folder NAME~versions */
	NODE_STORED,   /* the file NAME~stored */
	NODE_BY_CID,   /* the folder CONTENT_BY_CID */
};

struct node {
	struct hash_link by_number, by_name; /* in the tables */
	struct list kept;                    /* in nodes.kept, while only that list has it */
	uint64_t number, parent;
	char *name;
	uint64_t references;     /* of the kernel */
	unsigned opens, writers; /* the open files, and those of them that can write */
	enum node_role role;
	bool gone;     /* it has no name any more */
	bool is_local; /* it was changed here, so only this node knows its number and its ctime */

	/* The rest of this paragraph counts only while the overlay does not have its inode. */
	struct attr attr;
	bool has_attr; /* @attr is that of @cid */
	uint16_t cid_len;
	uint8_t *cid;    /* binary form; of a folder: when its name was last resolved */
	uint64_t blocks; /* as in struct base */
	uint64_t under;  /* node_hash of the folder in which it has this CID; 0: unknown */

	/* The overlay does not use these. */
	uid_t guest;           /* see struct content_node */
	uint64_t guessed_size; /* Programs have seen this guess since the last open; 0: none. */
	bool shows_guess;      /* The kernel still has a guess as the size of the file. */
	pid_t remover; /* This thread of rm -r does without the stored entries of the folder. */
	/* The kernel last got a lease of its name at this time, see content/leases.h. It is 0 if
	 * the node has none. */
	int64_t leased_ms;
	bool had_lease;
	bool was_opened;        /* The kernel can have pages of it. */
	int64_t stays_until_ms; /* of NAME~versions, also if it is empty */
	/* A program has listed this folder of small files, and now probably reads it: all of its
	 * blocks are asked for with the lookup that has this number from now. 0: no program has. */
	uint32_t bulk_after;
	bool bulk; /* the request for them is running */
	/* In the block of a folder: the bytes after the last entry that was looked up. */
	ptrdiff_t after_last;
};

struct nodes {
	struct hash_table by_number, by_name;
	struct list kept; /* the node that was forgotten first is the first */
	size_t n_kept, kept_max;
};

void nodes_init(struct nodes *nodes, size_t kept_max);
void nodes_deinit(struct nodes *nodes);

struct node *node_find(const struct nodes *nodes, uint64_t number); /* NULL: unknown, or the root */
struct node *node_named(const struct nodes *nodes, uint64_t parent, const char *name);
/* The entry of the root that @node is, or is in; NULL: that is not there any more. */
const struct node *node_top(const struct nodes *nodes, const struct node *node);

/* A number for a new node, which neither a node nor an inode of @map has. It is the same after each
 * start, so that backup programs recognise files by it. @cid counts only for a file or link. */
uint64_t node_choose_number(const struct nodes *nodes, const struct map *map, uint64_t parent,
			    const char *name, mode_t mode, const struct cid *cid);
/* Returns a node with one reference, which takes the name from any other node. NULL: out of memory.
 */
struct node *node_new(struct nodes *nodes, uint64_t number, uint64_t parent, const char *name);
void node_hold(struct nodes *nodes, struct node *node);
/* Drops references, and frees the node if nothing needs it any more. */
void node_release(struct nodes *nodes, struct node *node, uint64_t count);
/* Takes its name away. That frees a node without references. */
void node_remove(struct nodes *nodes, struct node *node);
/* Gives a node that has a reference a free name. Takes ownership of @name. */
void node_move(struct nodes *nodes, struct node *node, uint64_t parent, char *name);

void node_cid(const struct node *node, struct cid *ret);
bool node_has_cid(const struct node *node, const struct cid *cid);
/* After -ENOMEM, the node has no CID. */
int node_set_cid(struct node *node, const struct cid *cid);
uint64_t node_hash(const struct cid *cid); /* never 0 */
