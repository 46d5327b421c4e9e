/*
 * Carries the changes of a top-level name onto another version, the *target*, without reading their
 * base. Each change keeps its path. The stamps of the target tell which of its entries the user has
 * seen, and only those are replaced or removed. At any other entry, the change becomes a conflict
 * copy, since it may be only a part of a file, a database or a repository.
 *
 * Private to lost_base.c. job.h has the rules for threads.
 */
#pragma once

#include "content/overlay/job.h"

/* What carry_changes is to do. */
struct carry_order {
	const struct version_vector *seen; /* the last version that the user has seen or made */
	/* The target, or an empty vector for an empty folder. It gets the new conflict copies. */
	struct version_vector *target;
	bool covers_base; /* The target includes all edits of the base. */
	/* The target includes the changes up to this sequence number, with all their blocks. */
	uint64_t included;
	bool links_base; /* The lost base becomes a conflict copy in the top folder. */
	/* Adds the records for the state of the name to the open batch, and commits it. */
	int (*commit)(struct job *job, const struct carry_order *order);
};

/* Carries the changes in one batch. Releases the lock to read blocks. Returns 1, 0 if the target
 * cannot take the changes, or -errno. */
int carry_changes(struct job *job, const struct carry_order *order);

/* Moves the changes in @folder, whose base is gone, to a new conflict copy. The base keeps the
 * name, so that returning content heals it. Returns 0 or -errno. */
int carry_aside(struct job *job, struct inode *folder);

/* Takes the changes out of the shard that the build has missed, each with the other changes of its
 * unit. Entries become conflict copies, and removals are dropped. Returns 1, 0 if other names do
 * not help, -EAGAIN if the folder has changed meanwhile, or another -errno. */
int carry_out_of_shard(struct job *job);

/* Returns whether the bytes of the file @inode may differ from those of its base. */
bool inode_has_new_bytes(const struct map *map, const struct inode *inode);
