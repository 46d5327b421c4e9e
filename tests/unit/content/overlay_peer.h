/*
 * An overlay on the disk and the cluster of tests/sim/osim.h, in which nothing fails. Its leaves
 * have 32 bytes, its other blocks 3 children, and its folders are split above 160 bytes. The nodes
 * that these functions return stay until peer_stop. One thread. PINFS_SIM_TRACE=1 prints each case.
 */
#pragma once

#include "tests/sim/osim.h"

#define PEER_LEAF_BYTES 32

extern struct overlay *const here;

void peer_start(unsigned seed);
void peer_stop(void);
/* Advances the clock, so that the next change has its own time. */
void peer_tick(struct overlay *overlay);
struct node *peer_node(struct overlay *overlay, uint64_t folder, const char *name);

/* The blocks that were read and written to store some changes. */
struct cost {
	unsigned got, put;
};
struct cost peer_store(void);

/* A link to a block. */
struct stored {
	struct cid cid;
	uint64_t blocks; /* the size of the block and of all blocks below it */
};
/* Adds a block as another program does. The version of its CID is 0 or 1. */
void peer_add_block(uint64_t codec, unsigned version, const struct buf *block, uint64_t below,
		    struct stored *ret);
/* Returns the number of present pins with this name. @ret gets the last one, if there is one. */
unsigned peer_pins(const char *name, struct cid *ret);
/* Checks that each link below a block has the right Tsize, and returns that of the block. */
uint64_t peer_check_links(const uint8_t *cid, size_t cid_len);
