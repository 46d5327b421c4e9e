/* Calls of Kubo for a thread that waits for them. One thread. */
#pragma once

#include <stdatomic.h>

#include "ipfs/kubo_add.h"
#include "ipfs/kubo_sync.h"

struct blocking_kubo {
	const atomic_bool *stop;  /* ends all calls with -ECANCELED */
	int64_t block_timeout_ms; /* for blocking_kubo_get_block; the caller may change it */
	/* If it is set, blocking_kubo_pin ends with the error of this function, which tells whether
	 * Kubo may get @bytes more. */
	int (*check_room)(void *arg, uint64_t bytes, struct err *e);
	void *room_arg;
	bool is_pinning;
	struct err no_room;
	uv_loop_t loop;
	uv_timer_t tick;
	struct kubo *client;
	struct kubo_call *call; /* the running one */
	bool ended;
	int status;
	struct err error;
	struct buf *block; /* for the result of blocking_kubo_get_block */
	/* These three fields describe the request body of a running import. */
	const uint8_t *unsent;
	size_t n_unsent;
	bool is_complete;
	struct kubo_sync sync_target;
};

int blocking_kubo_init(struct blocking_kubo *kubo, const struct kubo_config *config,
		       const atomic_bool *stop);
void blocking_kubo_deinit(struct blocking_kubo *kubo);

/* Each returns 0 or -errno, with the reason in @kubo->error. */

/* @ret NULL: whether Kubo has it, or -ENOENT, without asking other nodes. */
int blocking_kubo_get_block(struct blocking_kubo *kubo, const struct cid *cid, struct buf *ret);
/* Adds the blocks of CAR files, which are the parts of a form of this type, and pins their roots.
 * After blocking_kubo_import_begin has succeeded, the caller has to call blocking_kubo_import_end.
 */
int blocking_kubo_import_begin(struct blocking_kubo *kubo, const char *type);
int blocking_kubo_import_send(struct blocking_kubo *kubo, const void *p, size_t n);
int blocking_kubo_import_end(struct blocking_kubo *kubo, bool cancels);
/* Pins all of @cid. If Kubo has pinned @similar, it reads only the blocks that differ. */
int blocking_kubo_pin(struct blocking_kubo *kubo, const struct cid *similar, const struct cid *cid);
/* Writes the content of Kubo to disk. */
int blocking_kubo_sync(struct blocking_kubo *kubo);
