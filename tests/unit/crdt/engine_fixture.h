/*
 * An engine on a real store with its writer's thread, and a fake network. The clock runs normally,
 * and the test can advance it. Include after cmocka.h. Failures fail the test.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>

#include "consensus/crdt/crdt.h"
#include "consensus/crdt/crdt_net.h"
#include "consensus/crdt/delta.h"
#include "tests/lib/store_fixture.h"
#include "types/peerid.h"

#define ENGINE_EVENTS_MAX 4096
#define ENGINE_WANTS_MAX 8192

struct engine_event {
	char what; /* '+' pinned, '-' unpinned, '*' replaced */
	struct cid cid;
};

struct engine {
	struct store_fix f;
	struct crdt_config cfg;
	struct crdt_net net;
	struct consensus_events events;
	struct consensus *c; /* NULL: closed */
	bool closed;
	unsigned author; /* author of the messages that the engine receives */
	/* its events */
	struct engine_event told[ENGINE_EVENTS_MAX];
	size_t n_told;
	/* blocks that it has requested, in order; len 0: received or cancelled */
	struct cid wants[ENGINE_WANTS_MAX];
	size_t n_wants, open_wants, most_wants, cancelled, haves;
	int refuse_wants; /* result of a request */
	/* runs of blocks, which a peer serves only if the test sets @has_runs */
	bool has_runs, is_run_asked;
	int refuse_runs;        /* result of a request */
	struct buf run_request; /* last request */
	size_t n_run_requests;
	struct buf published; /* last published message */
	size_t n_published;
	struct buf greeting; /* for the last peer that connected */
	/* counters of operations */
	unsigned done, refused;
};

/* The configuration may be changed in between. */
void engine_init(struct engine *g);
void engine_start(struct engine *g);
void engine_attach(struct engine *g);
void engine_close(struct engine *g);
/* The same in two steps. */
void engine_begin_close(struct engine *g);
void engine_finish_close(struct engine *g);
/* Closes the engine and the store, and opens both again. */
void engine_restart(struct engine *g);
/* Simulates a crash: restores the data as they are now after closing. */
void engine_crash(struct engine *g);
void engine_end(struct engine *g);

/* ---- time ---- */

void engine_forward(struct engine *g, uint64_t ms);
/* Runs the loop until @cond is true, for a minute at most. */
#define engine_until(g, cond)                                                                      \
	do {                                                                                       \
		unsigned turns_ = 60000;                                                           \
                                                                                                   \
		while (!(cond)) {                                                                  \
			engine_turn(g);                                                            \
			if (--turns_ == 0)                                                         \
				fail_msg("timeout while waiting for %s", #cond);                   \
		}                                                                                  \
	} while (0)
void engine_turn(struct engine *g); /* for a millisecond at most */
/* Waits until the writer has finished all batches and their events were reported. */
void engine_settle(struct engine *g);
/* Blocks the writer until it is released. */
void engine_hold_writer(struct engine *g);
void engine_release_writer(struct engine *g);

/* ---- blocks ---- */

struct engine_block {
	struct cid cid;
	struct buf bytes;
};

/* A block that pins @from to @to - 1 with a name, at a given height, with @n_links links. */
void engine_block_put(struct engine_block *b, unsigned from, unsigned to, const char *name,
		      uint64_t height, const struct engine_block *const *links, size_t n_links);
/* A block without links whose pins expire at the Unix time @expire_at. */
void engine_block_expiring(struct engine_block *b, unsigned from, unsigned to, int64_t expire_at);
/* A block that removes the elements of block @of. */
void engine_block_del(struct engine_block *b, unsigned from, unsigned to,
		      const struct engine_block *of, uint64_t height);
/* A block without a valid delta; if @node is false, it is not a valid dag-pb node either. */
void engine_block_bad(struct engine_block *b, unsigned seed, bool node);
void engine_block_free(struct engine_block *b);

void engine_hear(struct engine *g, const struct engine_block *b);
void engine_hear_cids(struct engine *g, const struct cid *cids, size_t n);
bool engine_wants(const struct engine *g, const struct cid *cid);
/* How often the block was requested so far. */
unsigned engine_asked(const struct engine *g, const struct cid *cid);
/* Delivers a requested block; fails if it was not requested. */
void engine_give(struct engine *g, const struct engine_block *b);
void engine_peer_up(struct engine *g);
bool engine_merged(struct engine *g, const struct engine_block *b);

/* ---- operations ---- */

/* Pins or unpins @i; counts calls of done. */
void engine_pin(struct engine *g, unsigned i, const char *name);
void engine_unpin(struct engine *g, unsigned i);
bool engine_has(struct engine *g, unsigned i, const char *name);
uint64_t engine_pins(struct engine *g);
uint64_t engine_heads(struct engine *g, struct cid *ret_one);
struct consensus_sync engine_sync(struct engine *g);
/* The heads that the present author announced last. */
bool engine_heads_of(struct engine *g, struct consensus_heads *ret);
