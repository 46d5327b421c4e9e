/*
 * The in-memory LRU cache of IPFS blocks. The cache also contains entries for failed fetches and
 * for unfinished fetches, and the queues of the blocks that wait to be fetched. blocks.h does the
 * fetching.
 *
 * A task is one operation on the content, such as a read (task.h). A task that lacks a block waits,
 * and runs again when the fetch has ended.
 *
 * Threads: any thread that holds content.lock.
 * Ownership: the cache owns its entries. They stay valid until the next blocks_evict.
 */
#pragma once

#include <stdatomic.h>
#include <uv.h>

#include "content/task.h"
#include "ipfs/kubo_disk.h"
#include "util/hash_table.h"

struct unixfs_index;

/* How far the search for a block goes, from the widest search to the narrowest. */
enum block_reach {
	/* Waits up to 15 s (CONTENT_TIMEOUT_MS) for other IPFS nodes to send the block. */
	BLOCK_ANYWHERE,
	/* Waits only up to 1 s (CONTENT_MOMENT_MS) for other IPFS nodes to send the block. */
	BLOCK_SOON,
	/* Asks the local Kubo, which contacts no other node. */
	BLOCK_IN_KUBO,
	/* Only reads the files of Kubo's repository, without a request to Kubo. */
	BLOCK_ON_DISK,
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
	/* True once a task has waited for other nodes to send the block. False for a block that was
	 * only requested in advance (read-ahead). */
	bool is_needed;
	bool is_hole;       /* Kubo lacks the block, and it is an accepted hole. */
	bool is_reported;   /* The peer has been told that this search found damage, or stalled. */
	bool is_read_ahead; /* The block is in the queue blocks.read_ahead. */
	int status;         /* result of the last fetch: 0 or -errno */
	int64_t requested_ms; /* when the search began, or advanced to other nodes */
	int64_t failed_ms;    /* when a fetch last failed */
	int64_t missing_ms;   /* when other nodes last failed to send the block */
	uint8_t *data;        /* the bytes of the block, or the error message of a failed fetch */
	size_t n;             /* length of @data */
	struct unixfs_index *index; /* index of the block's links, built on first use; or NULL */
	uint16_t cid_len;
	/* The block's CID in binary form, @cid_len bytes long. A struct cid would take a KiB. */
	uint8_t cid[];
};

/* The cache, and the state of the fetches that fill it. */
struct blocks {
	struct hash_table by_cid;
	size_t bytes;    /* memory that the entries use */
	struct list lru; /* all entries, the most recently used one first */
	/* The cache can grow beyond this size while tasks run. After tasks_resume (scheduler.h) has
	 * run the tasks that were waiting, it shrinks the cache to this size. */
	size_t max_bytes;

	struct list wanted;     /* blocks to read from Kubo's files for waiting tasks */
	struct list read_ahead; /* blocks to read from Kubo's files when @wanted is empty */
	unsigned readers;       /* number of threads that read Kubo's files */
	unsigned idle_readers;  /* number of reader threads that wait for @wake_reader */
	uv_cond_t wake_reader;
	/* Whether a reader thread found Kubo's repository on this machine at the last attempt. */
	enum kubo_disk disk;

	/* @queue has the blocks whose request to Kubo is not sent yet. @running counts the requests
	 * that are sent and unanswered. In both arrays, index 0 is for requests for Kubo's own copy
	 * of a block. Index 1 is for requests that make Kubo fetch from other nodes. */
	struct list queue[2];
	unsigned running[2];
	/* A monotonic time that is used to detect that Kubo hangs. Kubo seems to hang if running[0]
	 * is above 0 and this time is too long ago. The field is set to the current time:
	 * - when a request ends, unless it has timed out;
	 * - when a request is sent while running[0] is 0, so that the idle time before the request
	 *   is not mistaken for a hang. */
	int64_t heard_ms;
	unsigned n_bulk; /* number of running requests for whole folders (bulk.h) */
	int64_t down_ms; /* monotonic time at which Kubo was last unreachable; 0 if never */
	struct err down; /* the error that occurred at @down_ms */

	/* Until this monotonic time, other nodes are not asked for accepted holes, because they
	 * have just failed to send one. So a folder with many holes costs a program one wait. */
	int64_t skips_holes_ms;
	/* The next two fields need no lock. */
	atomic_bool has_no_holes;         /* The store is known to have no partial copy. */
	_Atomic int64_t holes_changed_ms; /* the monotonic time of the last content_note_holes */
};

/* Initializes a zeroed cache. */
void blocks_init(struct blocks *cache);

/* Frees the cache, after all fetches have ended. */
void blocks_deinit(struct content *content);

/* Evicts the least recently used entries until the cache uses at most @bytes. Blocks that are being
 * fetched are not evicted. Do not call it while a task runs, because the task may hold pointers
 * into the cache. */
void blocks_evict(struct content *content, size_t bytes);

/* Returns the entry for @cid, and marks it as the most recently used one. Creates an empty entry if
 * there is none. Returns NULL if memory is lacking. */
struct block *block_find_or_add(struct content *content, const struct cid *cid);

/* Stores the result of a fetch, and takes ownership of @data. @data contains the bytes of the block
 * if @status is 0, and otherwise the error message. If @data is NULL, the fetch is recorded as
 * failed with -ENOMEM. */
void block_take_data(struct block *block, int status, uint8_t *data, size_t n);

/* Stores the result of a fetch as block_take_data does, but copies the @n bytes at @bytes. */
void block_set_data(struct block *block, int status, const void *bytes, size_t n);

/* Copies a block into the cache, unless the block is empty, already cached, or being fetched. The
 * caller has computed or checked its hash. */
void block_put(struct content *content, const struct cid *cid, const uint8_t *data, size_t n);

/* Copies a block into the cache, and then evicts entries until the cache uses at most
 * blocks.max_bytes. Use it for the blocks that this peer builds for a new version of a pin. Do
 * not call it from a task. */
void block_put_built(struct content *content, const struct cid *cid, const uint8_t *data, size_t n);

/* Returns whether the bytes of the block are in the cache, so that a task can read them without
 * waiting. */
bool block_is_cached(struct content *content, const struct cid *cid);

/* Appends the bytes of the block @cid to @out, without fetching. The bytes normally come from the
 * cache. No cache entry is needed if the CID embeds the block or names the empty block. Returns
 * whether the bytes were appended. */
bool block_copy(struct content *content, const struct cid *cid, struct buf *out);

/* Lets the blocks that @task waits for overtake those that were only requested in advance. It
 * affects only blocks that must come from other IPFS nodes, and moves them to the front of their
 * queue. */
void blocks_prioritize(struct content_task *task);
