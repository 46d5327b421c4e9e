/*
 * The table of *nodes*: the files and folders of files/ that the kernel has looked up, by inode
 * number and by name. Nodes are in memory only. A changed node also has an inode with the same
 * number in the overlay.
 *
 * The node of a folder stands for a path, and shows whatever content is at that path now. The node
 * of a file stands for one particular file. If another peer replaces the file, a new node is
 * created for the name. So the bytes that the kernel has cached for the old node remain valid.
 * An open file keeps its node if only its mode or time changes.
 *
 * The caller holds the lock of the overlay. The table owns the nodes, and counts their references.
 */
#pragma once

#include <stddef.h>
#include <sys/types.h>

#include "content/overlay/items.h"
#include "util/hash_table.h"
#include "util/list.h"

struct open_hold;

/* The maximum number of locally changed nodes that stay cached after the kernel has forgotten
 * them. */
#define NODES_KEPT_MAX 250000

/* Distinguishes ordinary content from the virtual entries of files/. */
enum node_role {
	NODE_PLAIN,    /* an ordinary file, folder or symbolic link */
	NODE_VERSIONS, /* the folder NAME~versions, which lists earlier versions */
	/* The file NAME~stored. Opening it waits until the cluster has stored the changes of
	 * NAME. */
	NODE_STORED,
	NODE_BY_CID,     /* the hidden folder in which looking up a CID gives its content */
	NODE_PAST,       /* the folder ~versions (content/past_tree.h) */
	NODE_PAST_STATE, /* a folder ~versions/TIME */
	NODE_PAST_DUMP,  /* a file ~versions/TIME.json or TIME.vanished.json */
};

/* A file, folder or symbolic link that was looked up. */
struct node {
	struct hash_link by_number, by_name; /* links in the two tables of struct nodes */
	struct list kept;                    /* link in nodes.kept while the node is unreferenced */
	uint64_t number, parent;             /* the inode numbers of the node and of its folder */
	char *name;
	uint64_t references;     /* the kernel's lookup count, plus temporary references */
	unsigned opens, writers; /* the number of open files, and how many of them can write */
	unsigned draft_owners;   /* the number of open files with overlay_file.owns_draft */
	enum node_role role;
	bool gone; /* the node was removed or replaced, so no name leads to it */
	/* The node was changed on this peer since pinfs started, so its number and ctime cannot be
	 * derived from its content. A new node for the same file could get other values. To avoid
	 * that, this node remains cached after the kernel has forgotten it. */
	bool is_local;

	/* The cached attributes. If the overlay has an inode for the node, that inode overrides
	 * this field and the following ones up to @under. */
	struct attr attr;
	bool has_attr; /* @attr is valid for the content @cid */
	uint16_t cid_len;
	/* The binary CID of the content. For a folder, it is the CID that the last lookup found. */
	uint8_t *cid;
	uint64_t blocks; /* total size of the content's blocks, in bytes; 0: unknown */
	/* The node_hash of the parent folder's CID when @cid was looked up, or 0 if unknown. As
	 * long as the parent's CID still has this hash, a lookup reuses @cid without reading a
	 * block. */
	uint64_t under;

	/*
	 * This field and the following ones belong to content/; the overlay does not use them.
	 *
	 * @guest is the last guest who created the node or set its mode, or 0. A guest is any user
	 * other than root and the user who runs pinfs. The mount can show the guest as the owner.
	 */
	uid_t guest;
	/* Keeps the content in Kubo while the file is open without a name, or NULL
	 * (content/open_holds.h). */
	struct open_hold *hold;
	/* The guessed size that programs were shown since the last open, or 0. A size is guessed
	 * while the file's root block is missing. If the guess was too small, the next open fails,
	 * so that a program such as cp does not make an incomplete copy. */
	uint64_t guessed_size;
	bool shows_guess; /* the kernel still caches a guessed size for the file */
	/* The thread ID of an `rm -r` that is removing this folder although the folder's blocks are
	 * unavailable, or 0. The folder's pinned entries are hidden from that thread, so that it
	 * does not wait for them (content/guess.h). */
	pid_t remover;
	/* The monotonic time at which the node last got a lease; 0 if it has none now. A lease lets
	 * the kernel cache the node's name for a day (content/leases.h). */
	int64_t leased_ms;
	bool had_lease;  /* the node has had a lease at some time */
	bool was_opened; /* the file was opened, so the kernel may cache its pages */
	/* A write has failed since the last open, and the kernel's pages may have its bytes. */
	bool has_wrong_pages;
	/* A folder NAME~versions normally disappears with its last version. But `rm -r` removes the
	 * versions first, and then expects to find the empty folder. So the folder continues to
	 * exist until this monotonic time. */
	int64_t stays_until_ms;
	/* After a folder of small files was listed, this field counts down with each lookup in the
	 * folder. At 1, one request fetches all blocks of the folder (content/bulk.h). 0 means that
	 * no such request is planned. */
	uint32_t bulk_after;
	bool bulk; /* the read-ahead request for all blocks of this folder is running */
	/* For a folder: the position of the entry that follows the one that was last looked up. If
	 * the next lookup is for this following entry, a program is visiting the entries in order,
	 * and read-ahead starts. The folder's block contains the encoded entries one after another,
	 * and a position is counted in bytes backwards from the end of all entries. */
	ptrdiff_t after_last;
};

/* All nodes of one overlay. */
struct nodes {
	struct hash_table by_number, by_name;
	struct list kept;        /* unreferenced nodes that stay cached, in the order of eviction */
	size_t n_kept, kept_max; /* the length of @kept, and its limit */
};

/* Initialises an empty table that caches at most @kept_max unreferenced nodes. */
void nodes_init(struct nodes *nodes, size_t kept_max);

/* Frees all nodes, whether or not they have references. */
void nodes_deinit(struct nodes *nodes);

/* Returns the node with this inode number, or NULL if there is none. The root has no node. */
struct node *node_find(const struct nodes *nodes, uint64_t number);

/* Returns the node called @name in the folder with the number @parent, or NULL if there is none. */
struct node *node_named(const struct nodes *nodes, uint64_t parent, const char *name);

/* Returns the node directly in files/ that is or contains @node. Returns NULL if @node or one of
 * its ancestors was removed. */
const struct node *node_top(const struct nodes *nodes, const struct node *node);

/* Returns an inode number that no node and no inode of @map has. The number is a hash of @parent,
 * @name, the file type and, except for a folder, @cid. A file therefore has the same number after a
 * restart, which lets backup programs recognise the file. If the number is taken, the next free one
 * is used. */
uint64_t node_choose_number(const struct nodes *nodes, const struct map *map, uint64_t parent,
			    const char *name, mode_t mode, const struct cid *cid);

/* Returns whether @node is a file whose text is made when a program opens it. */
static inline bool node_is_generated(const struct node *node)
{
	return node->role == NODE_STORED || node->role == NODE_PAST_DUMP;
}

/* Returns the inode number that programs see for all nodes of the generated file @node. */
uint64_t node_usual_number(const struct node *node);

/* Creates a node with one reference, and removes any other node with the same parent and name.
 * Returns NULL if out of memory. */
struct node *node_new(struct nodes *nodes, uint64_t number, uint64_t parent, const char *name);

/* Adds a reference to @node. */
void node_hold(struct nodes *nodes, struct node *node);

/* Drops @count references. A node that is then neither referenced nor open is freed, or stays
 * cached if node.is_local is set. */
void node_release(struct nodes *nodes, struct node *node, uint64_t count);

/* Unlinks @node from its name. Frees the node if it is neither referenced nor open. */
void node_remove(struct nodes *nodes, struct node *node);

/* Renames a referenced node, and removes any other node with the new name. Takes ownership of
 * @name, which comes from malloc. */
void node_move(struct nodes *nodes, struct node *node, uint64_t parent, char *name);

/* Copies the CID of @node to @ret. If the node has no CID, sets @ret->len to 0. */
void node_cid(const struct node *node, struct cid *ret);

/* Returns whether the CID of @node equals @cid. */
bool node_has_cid(const struct node *node, const struct cid *cid);

/* Sets the CID of @node, and invalidates its cached attributes. Returns 0, or -ENOMEM, after which
 * the node has no CID. */
int node_set_cid(struct node *node, const struct cid *cid);

/* Returns a hash of a folder's CID for node.under. It is never 0. */
uint64_t node_hash(const struct cid *cid);
