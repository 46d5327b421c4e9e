/*
 * Gives blocks to this peer's Kubo. Each *parcel* of them is one upload (content/upload.h), whose
 * temporary pin (struct hold) protects them from collections. Kubo stores a block while the next is
 * read. The archive's disk can hang meanwhile, so the upload neither excludes nor delays
 * collections. Its blocks stay in memory, and are sent again if one was lost.
 *
 * Invariant: after parcel_send, Kubo has each intact block that was put, until parcel_release. A
 * temporary pin has a CID of its own, so its end removes no pin that anyone else has made.
 *
 * Only the worker of the job uses the struct, which must not move.
 */
#pragma once

#include "archive/peer/commands.h"
#include "content/upload.h"
#include "tracker/space/room.h"

/* The result of parcel_put for a block that does not fit on Kubo's disk. */
#define PARCEL_NO_ROOM 1

struct parcel {
	const struct archive_peer *peer;
	uint64_t pinned_bytes; /* the space that the new blocks since parcel_release take */
	/* The caller adds those of @pinned_bytes whose pins are allocated to this peer. */
	uint64_t staying_bytes;
	/* The caller sets this for the blocks of a damaged copy, which even a full peer takes. */
	bool is_repair;
	bool has_dropped; /* Kubo has found a block damaged that pinfs cannot hash. */

	/* private */
	struct upload upload;
	struct content_cluster callbacks; /* those of @upload */
	int upload_status;                /* the first error of the running upload */
	struct buf car;                   /* the collected blocks, with the raw codec */
	struct buf actions;               /* an enum block_action for each of them, as a byte */
	uint64_t new_bytes;               /* their part of @pinned_bytes */
	bool has_measured;
	struct room room;       /* Kubo's space before the first of them, if @has_measured */
	bool has_lacked_inodes; /* The inodes of the disk have caused a PARCEL_NO_ROOM. */
	struct spool pins;      /* struct hold */
	struct cid last_released;
	bool has_collected; /* Nothing was sent since parcel_make_room. */
};

/* Prepares an empty parcel. Returns 0 or -errno; call parcel_deinit only after a success. */
int parcel_init(struct parcel *parcel, const struct archive_peer *peer, struct err *e);

/* Releases the temporary pins, and drops the blocks that were not sent. */
void parcel_deinit(struct parcel *parcel);

/* Adds the block @cid, and sends the parcel if it is full. A block that @is_in_kubo only gets a
 * pin. Returns 0, PARCEL_NO_ROOM or -errno. */
int parcel_put(struct parcel *parcel, const struct cid *cid, const void *data, size_t n,
	       bool is_in_kubo, struct err *e);

/* Completes the upload of the blocks so far. Returns 0 or -errno. */
int parcel_send(struct parcel *parcel, struct err *e);

/* Returns whether the temporary pins should end before further pins are supplied: they are many, or
 * take more space than Kubo has left. */
bool parcel_is_crowded(const struct parcel *parcel);

/* Ends all temporary pins. */
void parcel_release(struct parcel *parcel);

/* Collects garbage after parcel_release, if pinfs has created the repository. Returns 0 or -errno.
 */
int parcel_make_room(struct parcel *parcel, struct err *e);
