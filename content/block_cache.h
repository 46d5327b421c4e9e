/*
 * The in-memory LRU cache of IPFS blocks. It also has entries for failed fetches and for blocks
 * that are being fetched, and the queues in which those blocks wait. blocks.h does the fetching.
 *
 * Threads: any thread that holds content.lock.
 * Ownership: the cache owns its entries. They stay valid until the next blocks_evict.
 */
#pragma once

#include <uv.h>

#include "content/task.h"
#include "ipfs/kubo_disk.h"
#include "util/hash_table.h"

struct unixfs_index;

/* The size in bytes to which the cache is reduced after waiting tasks have run. */
#define CONTENT_CACHE_BYTES ((size_t)64 << 20)

/* How far the search for a block goes, from the widest search to the narrowest. */
enum block_reach {
	BLOCK_ANYWHERE, /* Other IPFS nodes get CONTENT_TIMEOUT_MS to send the block. */
	BLOCK_SOON,     /* Other IPFS nodes get only CONTENT_MOMENT_MS to send the block. */
	BLOCK_IN_KUBO,  /* The local Kubo gets a request, but contacts no other node. */
	BLOCK_ON_DISK,  /* Only the files of Kubo's repository are read, without a request. */
};

enum block_state {
	BLOCK_FAILED, /* The last fetch has failed, or the block was never fetched. */
	BLOCK_CACHED,
	BLOCK_FETCHING,
};

/* An entry of the cache. Its times are monotonic, and 0 means never. */
struct block {
	struct hash_link by_cid;
	struct list lru;
	struct list queue_link; /* entry in one of the queues of struct blocks */
	struct content *content;
	enum block_state state;
	enum block_reach reach; /* how far the current or last search goes */
	bool in_kubo; /* The search has advanced from Kubo's files to a request to Kubo. */
	bool remote;  /* Kubo lacks the block, so the search has advanced to other nodes. */
	/* A task has waited for other nodes to send the block, so it is more than read-ahead. */
	bool is_needed;
	bool is_read_ahead;   /* The block is in the queue blocks.read_ahead. */
	int status;           /* result of the last fetch: 0 or -errno */
	int64_t requested_ms; /* when the search began, or advanced to other nodes */
	int64_t failed_ms;    /* when a fetch last failed */
	int64_t missing_ms;   /* when other nodes last failed to send the block */
	uint8_t *data;        /* the bytes of the block, or the error message of a failed fetch */
	size_t n;             /* length of @data */
	struct unixfs_index *index; /* index of the block's links, built on first use; or NULL */
	uint16_t cid_len;
	uint8_t cid[]; /* only the used bytes, because a struct cid takes a KiB */
};

/* The cache, and the state of the fetches that fill it. */
struct blocks {
	struct hash_table by_cid;
	size_t bytes;    /* memory that the entries use */
	struct list lru; /* all entries, the most recently used one first */

	struct list wanted;     /* blocks to read from Kubo's files for waiting tasks */
	struct list read_ahead; /* blocks to read from Kubo's files when @wanted is empty */
	unsigned readers;       /* number of threads that read Kubo's files */
	unsigned idle_readers;  /* number of reader threads that wait for @wake_reader */
	uv_cond_t wake_reader;
	enum kubo_disk disk; /* result of the last search for Kubo's repository */

	/* The blocks that wait for a request to Kubo, and the number of running requests. Index 0
	 * is for Kubo's local blocks, and index 1 for blocks from other nodes. */
	struct list queue[2];
	unsigned running[2];
	int64_t heard_ms; /* monotonic time since which Kubo has left requests unanswered */
	unsigned n_bulk;  /* number of running requests for whole folders (bulk.h) */
	int64_t down_ms;  /* monotonic time at which Kubo was last unreachable; 0 if never */
	struct err down;  /* the error that occurred at @down_ms */
};

/* Initializes a zeroed cache. */
void blocks_init(struct blocks *cache);

/* Frees the cache, after all fetches have ended. */
void blocks_deinit(struct content *content);

/* Evicts the least recently used entries until the cache uses at most @bytes. Blocks that are being
 * fetched stay. Do not call it during a run of a task, which may point into the cache. */
void blocks_evict(struct content *content, size_t bytes);

/* Returns the entry for @cid, and marks it as the most recently used one. Creates an empty entry if
 * there is none. Returns NULL if memory is lacking. */
struct block *block_find_or_add(struct content *content, const struct cid *cid);

/* Stores the result of a fetch, and takes ownership of @data. @data has the bytes of the block if
 * @status is 0, and otherwise the error message. NULL records the failure -ENOMEM. */
void block_take_data(struct block *block, int status, uint8_t *data, size_t n);

/* Stores the result of a fetch as block_take_data does, but copies the @n bytes at @bytes. */
void block_set_data(struct block *block, int status, const void *bytes, size_t n);

/* Copies a block into the cache, unless it is empty, already cached, or being fetched. */
void block_put(struct content *content, const struct cid *cid, const uint8_t *data, size_t n);

/* Copies a block of a newly built version into the cache, and evicts other blocks if the cache is
 * too large. Do not call it from a task. */
void block_put_built(struct content *content, const struct cid *cid, const uint8_t *data, size_t n);

/* Returns whether the bytes of the block are in the cache, so that block_get will not wait. */
bool block_is_cached(struct content *content, const struct cid *cid);

/* Appends the block to @out if it is cached, or if its bytes are known without a fetch, as for a
 * CID that contains them (cid_block). Returns whether it was appended. */
bool block_copy(struct content *content, const struct cid *cid, struct buf *out);

/* Moves the blocks for which the task waits to the front of the queue for other IPFS nodes, so that
 * they overtake read-ahead. */
void blocks_prioritize(struct content_task *task);
