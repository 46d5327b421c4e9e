/*
 * The publisher threads, which store the changes of files/ in the cluster.
 *
 * Each entry directly in files/ is a "top-level name", and is stored as one pin. A publisher asks
 * change_next which name is due, and calls version_attempt (overlay/version.h) for that name. Each
 * such call is an "attempt". Attempts do these steps, with the callbacks of this module:
 *
 *   1. Take a snapshot of the overlay (the local changes), and build its blocks.
 *   2. Upload the blocks to Kubo (upload.h).
 *   3. Sync the redo log (durable.h).
 *   4. Pin the root block as the new "version" of the name, by calling content_cluster.pin.
 *   5. Poll, in later attempts, whether a peer stores all blocks of the version.
 *
 * Threads: the publish_* functions need content.lock. A struct publisher is used by one thread.
 */
#pragma once

#include "content/content.h"
#include "content/upload.h"

/* The number of publisher threads. There are several, so that a large version does not delay
 * others. */
#define PUBLISHERS 4

/* The state of a thread that stores versions, or that merges them (merger.c). */
struct publisher {
	struct content *content;
	/* The client that reads blocks from Kubo. Blocks are sent by another client, in @upload. */
	struct blocking_kubo kubo;
	struct upload upload;
	struct err error;            /* why the current attempt has failed */
	struct change *change;       /* the top-level name that is being stored, or NULL */
	_Atomic int64_t progress_ms; /* monotonic time at which the attempt last made progress */
	/* When a block was last read or uploaded. Unlike @progress_ms, it ignores failures, and the
	 * checks of a pinned version. */
	_Atomic int64_t block_ms;
	size_t cached;     /* bytes that the attempt has put into the block cache */
	uint64_t expected; /* estimated size of the upload in bytes */
	/* If an earlier upload of this name did not fit on Kubo's disk, this is its estimated size;
	 * otherwise 0. It lets the retry fail early if that much space is still not free. */
	uint64_t needed;
	uint64_t sent; /* bytes passed to the upload so far */
	/* Kubo had no disk space for the block that the attempt most recently tried to upload. */
	bool lacks_room;
	/* Blocks of a large file are uploaded in batches while the file is still being written
	 * (early.h). The attempt may need a block whose batch is still being uploaded. If this flag
	 * is set, the attempt waits for the batch; otherwise it builds the block again. Each
	 * attempt starts with the flag set, and clears it when such a wait times out. */
	bool awaits_batches;
	/* A hold or the previous attempt has failed in a way that suggests lost blocks. So Kubo has
	 * to look for each block before the block is sent. */
	bool probes;
	char new_name[NAME_MAX + 1]; /* the name that @change gets after the attempt, or "" */
	bool has_waited;             /* The attempt has waited for a block in vain. */
};

/* Creates the publisher's two Kubo clients. A client that an earlier call has created is kept.
 * Returns 0 or -errno. The caller must call publisher_end even after a failure. */
int publisher_begin(struct publisher *publisher, struct content *content,
		    const struct kubo_config *config);

/* Closes the publisher's Kubo clients. */
void publisher_end(struct publisher *publisher);

/* Returns the callbacks through which the overlay reaches Kubo and the cluster with this
 * publisher. */
struct version_io publisher_io(struct publisher *publisher);

/* Starts the publisher threads. Returns 0 if at least one runs, and otherwise -errno. */
int publish_start(struct content *content);

/* Closes the Kubo clients of all publishers after their threads have ended. It needs no lock. */
void publish_end(struct content *content);

/* Wakes the publishers, so that they check which name is due. */
void publish_wake(struct content *content);

/* Returns the monotonic time at which the running attempt to store @change last made progress, or
 * waited for a garbage collection. Returns INT64_MAX if no attempt is running. */
int64_t publish_progress_ms(struct content *content, const struct change *change);

/* Returns the monotonic time at which any attempt last read or uploaded a block, or 0. */
int64_t publish_last_block_ms(struct content *content);
