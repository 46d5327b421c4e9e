/*
 * Kubo's content in memory, linked in place of kubo_new, kubo_close, kubo_cancel, kubo_block_get,
 * kubo_dag_export and kubo_add, which only reads the request. Blocks are added before the loop
 * runs, or from any thread. Calls end on the next turn of the loop; those for content that no node
 * has end when they are cancelled or with blocks_fake_give_up.
 */
#pragma once

#include "ipfs/kubo.h"

enum blocks_fake_where {
	BLOCKS_FAKE_HERE,
	BLOCKS_FAKE_ELSEWHERE, /* another node has it */
	BLOCKS_FAKE_NOWHERE,
};

void blocks_fake_add(const struct cid *cid, const void *p, size_t n, enum blocks_fake_where where);
/* Ends the waiting calls as after their timeout. */
void blocks_fake_give_up(void);
/* Kubo does not run. */
void blocks_fake_away(bool away);
/* Kubo accepts requests, and answers none. This also ends the effect of blocks_fake_give_up. */
void blocks_fake_hang(bool hangs);
unsigned blocks_fake_calls(void);   /* so far */
unsigned blocks_fake_fetched(void); /* of them, for blocks of other nodes */
unsigned blocks_fake_exports(void); /* of them, for all blocks of a folder */
unsigned blocks_fake_waiting(void); /* for content that no node has */
unsigned blocks_fake_adds(void);    /* uploads so far */
/* Calls @step during each upload, after each 64 KiB. */
void blocks_fake_during_add(void (*step)(void *arg), void *arg);
void blocks_fake_reset(void);
