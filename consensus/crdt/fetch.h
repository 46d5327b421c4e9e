/*
 * Blocks on their way from other peers into the replicated set, and the state of each, in bounded
 * memory. dag.c decides what happens to them.
 * Loop's thread; blocks in FETCH_MERGING belong to the writer's thread while its batch runs.
 */
#pragma once

#include "consensus/crdt/merge.h"
#include "types/peerid.h"
#include "util/hash_table.h"
#include "util/list.h"

/* Announced blocks; further ones are ignored, since they are announced again. */
#define FETCH_WAITING_MAX 1024
/* Of these, by one author, so that other authors find room. */
#define FETCH_WAITING_OF_ONE_MAX 768
#define FETCH_LOST_MAX 1024 /* failed or bad blocks; the oldest is forgotten first */

enum fetch_state {
	FETCH_WAITING, /* known, not requested yet */
	FETCH_REQUESTED,
	FETCH_RECEIVED, /* received; in the order of arrival */
	FETCH_MERGING,
	FETCH_FAILED, /* missing and unavailable; requested again later */
	FETCH_BAD,    /* not a valid delta; never requested again */
	FETCH_STATES
};

struct fetch {
	struct list item;        /* in the list of its state, the oldest entry first */
	struct hash_link by_cid; /* in the hash table by CID */
	struct cid cid;
	struct peerid from;   /* the neighbour that announced the block; len 0: none */
	struct peerid author; /* the author of the announcement; len 0: another block links to it */
	enum fetch_state state;
	int64_t since_ms;
	bool linked; /* the store lists it as missing (wanted_*) */
	bool again;  /* it was unavailable, and is to be requested again, or that is happening */

	/* from FETCH_RECEIVED on */
	uint8_t *bytes;
	size_t len;
	bool alone; /* it made a batch fail, and is merged alone */
	/* owned by the writer's thread */
	struct merge merge;
	bool open;           /* merge is initialised */
	uint64_t generation; /* of the tables in which the merge began */
	struct merge_place before;
	bool merged, bad;
	struct err why; /* reason for bad */
};

struct fetches {
	struct list of[FETCH_STATES];
	struct hash_table by_cid;
	size_t n[FETCH_STATES], n_linked;
	size_t held; /* total size of the received blocks */
};

void fetches_init(struct fetches *fs);
void fetches_clear(struct fetches *fs);

/* Blocks of the set are dag-pb with sha2-256; converts any other form of such a CID to version 1.
 * -EINVAL: another kind of CID. */
int fetch_normalise(const struct cid *cid, struct cid *ret);

/* @cid must be normalised (fetch_normalise), here and below. */
struct fetch *fetch_find(const struct fetches *fs, const struct cid *cid);
/* Adds a block in the state FETCH_WAITING. @author and @from may be NULL. NULL: a limit is reached,
 * or out of memory. */
struct fetch *fetch_new(struct fetches *fs, const struct cid *cid, const struct peerid *author,
			const struct peerid *from);
void fetch_free(struct fetches *fs, struct fetch *f);
/* The oldest block in @state, or NULL. */
struct fetch *fetch_first(const struct fetches *fs, enum fetch_state state);
/* The number of blocks in @state that @author announced. */
size_t fetch_count_of(const struct fetches *fs, enum fetch_state state,
		      const struct peerid *author);
void fetch_enter(struct fetches *fs, struct fetch *f, enum fetch_state state);
/* Like fetch_enter, but at the front of the list. */
void fetch_return(struct fetches *fs, struct fetch *f, enum fetch_state state);
void fetch_mark_linked(struct fetches *fs, struct fetch *f);
/* Copies the received bytes. -ENOMEM. */
int fetch_take(struct fetches *fs, struct fetch *f, const uint8_t *p, size_t n);
