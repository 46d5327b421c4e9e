/*
 * A cache of revisions. A revision is an immutable snapshot of the text of a generated file.
 *
 * The kernel caches the size and pages of a file by node, and answers sendfile, mmap and fstat from
 * that cache. Therefore a node shows one revision forever. The node ID contains bits of a hash of
 * the text, so a lookup of a changed file returns another node.
 *
 * A revision is kept while a program has it open. It is also kept for a moment after a lookup, so
 * that an open after stat(2) finds the text whose size stat reported. All open files of a revision
 * share its text.
 *
 * Only the FUSE thread calls the functions. The set owns its revisions.
 */
#pragma once

#include "fs/node.h"
#include "util/hash_table.h"

struct revision_set;

struct revision {
	struct hash_link by_node; /* entry in the set's hash table */
	struct list age;          /* in the list of unopened revisions, least recently used first */
	uint64_t node;            /* the node ID under which the kernel knows this revision */
	struct buf text;
	int64_t mtime_ns, ctime_ns;
	uint64_t number; /* st_ino of the file, if it is a pin */
	int64_t used_ms; /* monotonic time of the last lookup or close */
	unsigned files;  /* number of open files; the revision can be evicted only at 0 */
	/* True if an open was redirected to this revision (retry.h). That happens if the text first
	 * had to be collected from other peers, or if a pin has changed between lookup and open. */
	bool prepared;
};

/* Returns an empty set, or NULL if out of memory. */
struct revision_set *revision_set_new(void);

/* Frees the set and all of its revisions. @set may be NULL. */
void revision_set_free(struct revision_set *set);

/* Returns the node ID for the revision of @file whose content is the @n bytes at @content. @file is
 * the ID that all revisions of the file share: a node ID without the bits of the hash. */
uint64_t revision_node(uint64_t file, const void *content, size_t n);

/* Returns the revision with the ID @node and marks it as recently used. Returns NULL if it is not
 * in the cache. */
struct revision *revision_find(struct revision_set *set, uint64_t node);

/*
 * Finds or creates the revision with the content @text, and stores it in *ret. @node is the node ID
 * that was computed for this text. If a different text already has that ID, the revision gets the
 * next free ID. Returns 0 or -ENOMEM.
 *
 * A new revision takes over the memory of @text, leaving @text empty, and may evict unopened
 * revisions. If the revision is already cached, @text is unchanged.
 */
int revision_add(struct revision_set *set, uint64_t node, struct buf *text, int64_t mtime_ns,
		 struct revision **ret);

/* Takes a reference for an open file, which protects the revision from eviction. Returns
 * @revision. */
struct revision *revision_ref(struct revision_set *set, struct revision *revision);

/* Drops the reference of an open file, and may evict unopened revisions. @revision may be NULL. */
void revision_unref(struct revision_set *set, struct revision *revision);
