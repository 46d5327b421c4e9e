/*
 * Tracks the blocks that are being fetched from other peers and merged, in bounded memory. A fetch
 * is the record of one such block. dag.c decides when a fetch changes its state.
 *
 * The struct fetches owns its fetches. Only the loop thread calls these functions. The store's
 * writer thread merges several blocks in one piece of work, a batch. While the batch runs, the
 * fetches in FETCH_MERGING belong to that thread.
 */
#pragma once

#include "consensus/crdt/merge.h"
#include "types/peerid.h"
#include "util/hash_table.h"
#include "util/list.h"

/* Maximum number of blocks that wait to be requested. Further blocks that peers announce are
 * ignored, which is safe because peers repeat their announcements. */
#define FETCH_WAITING_MAX 1024

/* Maximum number of blocks in FETCH_WAITING that come from the announcements of a single peer. The
 * limit leaves room for the blocks of other peers. */
#define FETCH_WAITING_OF_ONE_MAX 768

/* Maximum total number of fetches in FETCH_FAILED and FETCH_BAD. The oldest one is evicted
 * first. */
#define FETCH_LOST_MAX 1024

enum fetch_state {
	FETCH_WAITING,   /* the block has not been requested yet */
	FETCH_REQUESTED, /* the request is in flight */
	FETCH_DEFERRED,  /* a run (run.h) is to bring the block; it has no request of its own */
	FETCH_RECEIVED,  /* the block has arrived, and waits to be merged */
	FETCH_MERGING,   /* the writer thread is merging the block */
	FETCH_FAILED,    /* no peer has provided the block; the request is retried later */
	FETCH_BAD,       /* the block is malformed, and is not requested again */
	FETCH_STATES
};

/* One block that is being fetched or merged. */
struct fetch {
	struct list item;        /* link in the list fetches.of[state] */
	struct hash_link by_cid; /* link in the table fetches.by_cid */
	struct cid cid;
	/* A connected peer that may have the block: it has forwarded the announcement, or sent this
	 * block or one that links to it. from.len is 0 if no such peer is known. */
	struct peerid from;
	/* The peer that announced the block. author.len is 0 if the block was found in another way,
	 * for example because another block links to it. */
	struct peerid author;
	enum fetch_state state;
	int64_t since_ms; /* monotonic time at which @state was entered */
	/* True if the block was found in the wanted list, the store's list of blocks that still
	 * have to be merged (store/blocks.h). A block enters that list when a merged block links to
	 * it, or when its own merge begins. */
	bool linked;
	bool again; /* a request has failed, and its retry is due or in flight */

	/* The received block in FETCH_RECEIVED and FETCH_MERGING; NULL in the other states. */
	uint8_t *bytes;
	size_t len;
	/* True if merging the block made a transaction fail. The block is then retried in a
	 * transaction without other blocks. */
	bool alone;
	/* The decoded block and the progress of its merge. The writer thread changes this field and
	 * the following ones. */
	struct merge merge;
	bool open; /* @merge is initialized, and needs merge_close */
	/* The store's generation (store_info.generation) changes when the whole pinset is replaced
	 * or deleted. This is the generation in which the merge began. The merge starts again if
	 * the store's generation differs from it. */
	uint64_t generation;
	/* The progress of @merge before the running batch. It is restored if the batch fails. */
	struct merge_place before;
	/* The batch sets @merged if the block is completely merged, and @bad if it is malformed. If
	 * neither is set, the block needs another batch. */
	bool merged, bad;
	struct err why; /* the decoding error, if @bad is set */
};

/* The set of all fetches. */
struct fetches {
	struct list of[FETCH_STATES]; /* one queue per state, oldest first */
	struct hash_table by_cid;     /* all fetches, for fetch_find */
	/* @n counts the fetches in each state. @n_linked counts the fetches, in any state, whose
	 * fetch.linked is true. */
	size_t n[FETCH_STATES], n_linked;
	size_t held; /* total bytes of the received blocks */
};

/* Initializes an empty set of fetches. */
void fetches_init(struct fetches *fs);

/* Frees all fetches and leaves an empty set. */
void fetches_clear(struct fetches *fs);

/* Converts the CID of a block to version 1, so that each block has only one CID. Returns 0, or
 * -EINVAL if @cid cannot name a block of the CRDT because it is not dag-pb with sha2-256. */
int fetch_normalise(const struct cid *cid, struct cid *ret);

/* Returns the fetch of @cid, or NULL if there is none. @cid must be normalised
 * (fetch_normalise). */
struct fetch *fetch_find(const struct fetches *fs, const struct cid *cid);

/* Like fetch_find, but returns NULL if the block has already arrived. */
struct fetch *fetch_awaited(const struct fetches *fs, const struct cid *cid);

/* Returns the number of fetches that are in neither FETCH_FAILED nor FETCH_BAD. */
size_t fetch_count_coming(const struct fetches *fs);

/* Adds a fetch in FETCH_WAITING for the normalised @cid. No fetch of @cid may exist yet. @author
 * and @from may be NULL. Returns the fetch, or NULL if FETCH_WAITING_MAX is reached or memory
 * cannot be allocated. */
struct fetch *fetch_new(struct fetches *fs, const struct cid *cid, const struct peerid *author,
			const struct peerid *from);

/* Removes @fetch from the set and frees it. Does not cancel its network request. */
void fetch_free(struct fetches *fs, struct fetch *fetch);

/* Returns the first fetch in the queue of @state, or NULL if that queue is empty. */
struct fetch *fetch_first(const struct fetches *fs, enum fetch_state state);

/* Returns the number of blocks in @state that @author has announced. */
size_t fetch_count_of(const struct fetches *fs, enum fetch_state state,
		      const struct peerid *author);

/* Moves @fetch to the end of the queue of @state. Frees its bytes, unless @state is FETCH_RECEIVED
 * or FETCH_MERGING. May evict another fetch to stay within FETCH_LOST_MAX. */
void fetch_enter(struct fetches *fs, struct fetch *fetch, enum fetch_state state);

/* Moves @fetch to the front of the queue of @state, and keeps its bytes. It is used when a batch
 * ends before the block is completely merged. The next batch then takes this block before the ones
 * that were waiting. */
void fetch_return(struct fetches *fs, struct fetch *fetch, enum fetch_state state);

/* Records that the block of @fetch is in the store's wanted list: sets fetch->linked, and updates
 * fs->n_linked. */
void fetch_mark_linked(struct fetches *fs, struct fetch *fetch);

/* Copies the received block into @fetch, and moves @fetch to FETCH_RECEIVED. Returns 0 or -ENOMEM.
 */
int fetch_take(struct fetches *fs, struct fetch *fetch, const uint8_t *bytes, size_t n);
