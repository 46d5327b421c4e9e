/*
 * Revisions of files.
 *
 * The kernel caches the size and pages of a file by node, and answers sendfile, mmap and fstat
 * from that cache. Therefore a node shows one revision forever: its number contains bits of a
 * hash of the content, and when a file changes, its name leads to another node. The text of a
 * revision is kept while it is open, and for a moment after a lookup, so that a program opens
 * the text whose size it was told. All open files of a revision share its text.
 *
 * FUSE thread.
 */
#pragma once

#include "fs/node.h"
#include "util/hash_table.h"

struct revision_set;

struct revision {
	struct hash_link by_node; /* in its hash bucket */
	struct list age;          /* in the list of unopened revisions, least recently used first */
	uint64_t node;
	struct buf text;
	int64_t mtime_ns, ctime_ns;
	uint64_t number; /* st_ino of a pin */
	int64_t used_ms;
	unsigned files; /* number of open files */
	bool prepared;  /* kept for a thread that opens the file next */
};

struct revision_set *revision_set_new(void);
void revision_set_free(struct revision_set *set);

/* The node for a revision of @file (a node without revision bits) with this content. */
uint64_t revision_node(uint64_t file, const void *content, size_t n);
/* Finds the revision of a node; NULL: its text is no longer kept. */
struct revision *revision_find(struct revision_set *set, uint64_t node);
/* Adds a revision and takes over the text in @text, or frees it if that revision exists; @text
 * is empty afterwards. If another text has @node already, the revision gets a different node. */
int revision_add(struct revision_set *set, uint64_t node, struct buf *text, int64_t mtime_ns,
		 struct revision **ret);
/* To be called for each open file. */
struct revision *revision_ref(struct revision_set *set, struct revision *revision);
void revision_unref(struct revision_set *set, struct revision *revision);
