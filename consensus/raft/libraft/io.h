/*
 * The I/O backend of libraft, which implements struct raft_io. The backend stores libraft's data
 * through storage/disk.h, and sends libraft's messages through a callback. The owner is the code
 * that creates the backend and provides the callbacks.
 *
 * All functions run on the loop thread. Disk jobs run on libuv's thread pool, in order and one at a
 * time, and queued appends share one sync. When libraft stores a vote, the backend queues the write
 * and returns at once. It then delays later messages and appends until the vote is durable.
 */
#pragma once

#include <uv.h>

#include "consensus/raft/libraft/libraft.h"
#include "consensus/raft/storage/disk.h"
#include "util/buf.h"
#include "util/spool.h"

struct core_io;

struct core_io_options {
	uv_loop_t *loop;
	struct disk *disk; /* The stored log. It must outlive the backend. */
	/* Index of the last entry that the state machine has applied. If the stored snapshot ends
	 * at or before this index, its data are not loaded when libraft starts. */
	uint64_t applied;
	/* Sends an encoded message to the member whose peer ID is the text @address. Returns 0, or
	 * -errno if the message is lost, in which case libraft retries.
	 *
	 * If the message carries a snapshot, @data holds the snapshot's @len bytes. Otherwise @data
	 * is NULL. If the callback gets @data and returns 0, the owner must call core_io_sent
	 * with @token when the transfer has ended. The bytes stay valid until that call. */
	int (*send)(void *arg, const char *address, const struct buf *message, const void *data,
		    size_t len, void *token);
	/* Reports, once, that the disk job described by @what has failed. libraft's state then
	 * differs from the disk, and the owner must close libraft. */
	void (*failed)(struct raft_io *io, int status, const char *what);
	/* Writes the data of a new snapshot to @ret, on a thread of libuv's pool. Returns 0 or
	 * -errno. If this callback is NULL, libraft's state machine provides the data. */
	int (*image)(void *arg, struct spool *ret);
	void *arg;
};

/* Creates a backend, and fills @io with its functions for raft_init. Returns 0 or -ENOMEM. */
int core_io_new(const struct core_io_options *opt, struct raft_io *io, struct core_io **ret);

/* Frees the backend, which may be NULL. Call it after raft_close has finished. */
void core_io_free(struct core_io *backend);

/* Decodes the message @body of @n bytes, and passes it to libraft. @from is the sender's server ID,
 * and @address its peer ID as text. If the message carries a snapshot, @data holds its @len bytes,
 * allocated with raft_malloc. Otherwise @data is NULL. This function takes ownership of @data, even
 * on failure. Returns 0, -EBADMSG if the message is invalid, or -ENOMEM. */
int core_io_received(struct core_io *backend, raft_id from, const char *address,
		     const uint8_t *body, size_t n, void *data, size_t len, struct err *e);

/* Tells the backend that the transfer of a snapshot has ended. libraft may then free the snapshot's
 * data. @token is the value that core_io_options.send received with the data. A negative @status
 * means that the snapshot was not delivered. Do not call this function from within
 * core_io_options.send or from within libraft. */
void core_io_sent(struct core_io *backend, void *token, int status);

/* Returns the size of the newest snapshot's data, or 0 if there is no snapshot. */
uint64_t core_io_snapshot_bytes(const struct core_io *backend);

/* Returns whether a snapshot is being sent to the member @to. */
bool core_io_sends_snapshot(const struct core_io *backend, raft_id to);
