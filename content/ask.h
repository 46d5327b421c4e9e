/* Calls of Kubo for a thread that waits for them. One thread. */
#pragma once

#include <stdatomic.h>

#include "ipfs/kubo_add.h"
#include "ipfs/kubo_sync.h"

struct ask {
	const atomic_bool *stop;  /* ends all calls with -ECANCELED */
	int64_t block_timeout_ms; /* for ask_block; the caller may change it */
	/* If it is set, ask_pin ends with the error of this function, which tells whether Kubo may
	 * get @bytes more. */
	int (*ask_room)(void *arg, uint64_t bytes, struct err *e);
	void *room_arg;
	bool is_pinning;
	struct err no_room;
	uv_loop_t loop;
	uv_timer_t tick;
	struct kubo *kubo;
	struct kubo_call *call; /* the running one */
	bool ended;
	int status;
	struct err error;
	struct buf *block; /* for the result of ask_block */
	/* These three fields describe the request body of a running import. */
	const uint8_t *unsent;
	size_t n_unsent;
	bool is_complete;
	struct kubo_sync sync_target;
};

int ask_begin(struct ask *a, const struct kubo_config *kubo, const atomic_bool *stop);
void ask_end(struct ask *a);

/* Each returns 0 or -errno, with the reason in @a->error. */

/* @ret NULL: whether Kubo has it, or -ENOENT, without asking other nodes. */
int ask_block(struct ask *a, const struct cid *cid, struct buf *ret);
/* Adds the blocks of CAR files, which are the parts of a form of this type, and pins their roots.
 * After ask_import_begin has succeeded, the caller has to call ask_import_end. */
int ask_import_begin(struct ask *a, const char *type);
int ask_import_send(struct ask *a, const void *p, size_t n);
int ask_import_end(struct ask *a, bool cancels);
/* Pins all of @cid. If Kubo has pinned @similar, it reads only the blocks that differ. */
int ask_pin(struct ask *a, const struct cid *similar, const struct cid *cid);
/* Writes the content of Kubo to disk. */
int ask_sync(struct ask *a);
