/*
 * A cache of the latest serial of each recently changed CID. A serial is the ascending number that
 * the store gives to a pin. A CID that is unpinned and then pinned again gets a new, higher serial.
 *
 * Some programs edit a pin by removing its file and writing it again. If the write fails, this peer
 * restores the removed pin unchanged. But it must not do so if another request has meanwhile pinned
 * the CID, or has tried to remove it. In both cases the cache has a higher serial for the CID than
 * the removed pin had, and latest_may_return detects that.
 *
 * The cache is lock-free, so any thread may use it. The cluster owns it.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "types/cid.h"

struct cluster;

/* Number of slots in the cache. If two CIDs hash to one slot, the later change evicts the earlier
 * one. */
#define LATEST_PLACES 65536

struct latest {
	/* Each slot has a part of the CID's hash in its high bits, and the serial in its low
	 * bits. */
	atomic_uint_fast64_t places[LATEST_PLACES];
	/* The store's next serial at the time when the pinset was last emptied. No pin with a
	 * serial below this value may be restored. */
	atomic_uint_fast64_t emptied;
};

/* Allocates cluster.latest, an empty cache. Returns 0 or -ENOMEM. */
int latest_new(struct cluster *cluster);

/* Frees cluster.latest, which may be NULL. */
void latest_free(struct cluster *cluster);

/* Records that the pin of @cid with this @serial was written or removed. */
void latest_note(struct latest *latest, const struct cid *cid, uint64_t serial);

/* Records an attempt to remove @cid while it was not pinned, so that no earlier pin of @cid is
 * restored. */
void latest_note_unwanted(struct latest *latest, const struct cid *cid);

/* Records that the pinset was emptied, so that no pin with a serial below @next_serial is
 * restored. */
void latest_note_emptied(struct latest *latest, uint64_t next_serial);

/* Returns whether the removed pin of @cid with this @serial may be restored, because no later
 * change is known. */
bool latest_may_return(struct latest *latest, const struct cid *cid, uint64_t serial);
