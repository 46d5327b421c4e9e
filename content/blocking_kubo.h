/*
 * A synchronous client of Kubo, for worker threads. Each function runs a private libuv loop until
 * its request has ended. Functions return 0, or -errno with the reason in blocking_kubo.error.
 *
 * Threads: one thread at a time uses a client.
 * Ownership: the caller provides the struct, which must not move after blocking_kubo_init.
 */
#pragma once

#include <stdatomic.h>

#include "ipfs/kubo_add.h"
#include "ipfs/kubo_sync.h"
#include "ipfs/walk/kubo_walk.h"

struct blocking_kubo {
	/* ---- the caller may set these after blocking_kubo_init ---- */

	int64_t block_timeout_ms; /* timeout of blocking_kubo_get_block */
	bool allows_big_blocks;   /* see kubo_add_options */
	/* An optional callback that returns 0 if Kubo has disk space for @bytes more, and otherwise
	 * -errno. Every 100 ms, blocking_kubo_walk calls @check_room to ask
	 * for another 8 MiB. If @check_room returns an error, blocking_kubo_walk fails with
	 * -ENOSPC. */
	int (*check_room)(void *arg, uint64_t bytes, struct err *e);
	void *room_arg; /* the first argument of @check_room */

	/* ---- the caller may read these ---- */

	struct kubo *client; /* the asynchronous client; NULL before blocking_kubo_init */
	const struct kubo_config *config; /* borrowed from blocking_kubo_init */
	struct err error;                 /* the reason for the last failure */

	/* ---- private ---- */

	const atomic_bool *stop;
	bool is_walking;     /* blocking_kubo_walk is running. */
	int64_t deadline_ms; /* The monotonic time at which the request is cancelled, or 0. */
	struct err no_room;  /* the last error of @check_room */
	uv_loop_t loop;
	uv_timer_t tick;        /* polls @stop and @check_room */
	struct kubo_call *call; /* the running request, or NULL */
	bool ended;             /* The request has ended, with the result in @status. */
	int status;
	struct buf *block;     /* receives the result of blocking_kubo_get_block */
	const uint8_t *unsent; /* the bytes of an import that are still to be sent */
	size_t n_unsent;
	bool is_complete;             /* The caller has passed all bytes of the import. */
	struct kubo_sync sync_target; /* remembers where Kubo's repository is */
};

/* Creates the client. Once any thread sets *@stop, requests end with -ECANCELED within 100 ms. */
int blocking_kubo_init(struct blocking_kubo *kubo, const struct kubo_config *config,
		       const atomic_bool *stop);

/* Closes a client that was initialized successfully. */
void blocking_kubo_deinit(struct blocking_kubo *kubo);

/* Replaces the contents of @ret by the block @cid, which Kubo may fetch from other IPFS nodes. If
 * @ret is NULL, only checks that Kubo has the block locally, and returns -ENOENT if not. */
int blocking_kubo_get_block(struct blocking_kubo *kubo, const struct cid *cid, struct buf *ret);

/* Like blocking_kubo_get_block, but Kubo asks no other node. */
int blocking_kubo_get_local(struct blocking_kubo *kubo, const struct cid *cid, struct buf *ret);

/* Replaces the contents of @ret by the local block @cid, converted to dag-cbor. */
int blocking_kubo_get_as_cbor(struct blocking_kubo *kubo, const struct cid *cid, struct buf *ret);

/* Begins a request that imports CAR files. With @pins, it pins their roots, and excludes garbage
 * collections from its start to its end. The body is a multipart form with the content type @type.
 * After a success, the caller must call blocking_kubo_import_end. */
int blocking_kubo_import_begin(struct blocking_kubo *kubo, const char *type, bool pins);

/* Sends the next @n bytes of the import's request body. */
int blocking_kubo_import_send(struct blocking_kubo *kubo, const void *data, size_t n);

/* Completes the import, or aborts it if @cancels is set, and waits for its result. */
int blocking_kubo_import_end(struct blocking_kubo *kubo, bool cancels);

/* Stores the block @cid with its @n bytes, without pinning it. */
int blocking_kubo_put_block(struct blocking_kubo *kubo, const struct cid *cid, const void *data,
			    size_t n);

/* Walks the tree @cid against @base, which may be NULL (ipfs/walk/kubo_walk.h). With @patience_ms,
 * Kubo fetches the blocks that it lacks. */
int blocking_kubo_walk(struct blocking_kubo *kubo, enum kubo_walk_purpose purpose,
		       const struct cid *cid, const struct cid *base, int64_t patience_ms);

/* Makes Kubo fetch the blocks of @tree. It looks for the @holes only locally, and their absence is
 * no error. */
int blocking_kubo_fetch(struct blocking_kubo *kubo, const struct walk_options *tree,
			const struct block_marks *holes, int64_t patience_ms);

/* Pins @cid recursively, without reading its tree. It waits for a garbage collection. */
int blocking_kubo_pin(struct blocking_kubo *kubo, const struct cid *cid);

/* Does the same, unless Kubo has pinned @cid already, or is collecting garbage. Returns 0 in all
 * three cases. */
int blocking_kubo_pin_unless_busy(struct blocking_kubo *kubo, const struct cid *cid);

/* Unpins @cid, if it is pinned. */
int blocking_kubo_unpin(struct blocking_kubo *kubo, const struct cid *cid);

/* Syncs Kubo's repository to disk (ipfs/kubo_sync.h). Does nothing and returns 0 if Kubo runs on
 * another machine. */
int blocking_kubo_sync(struct blocking_kubo *kubo);
