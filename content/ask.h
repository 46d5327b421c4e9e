/* Calls of Kubo for a thread that waits for them. One thread. */
#pragma once

#include <stdatomic.h>

#include "ipfs/kubo_add.h"
#include "ipfs/kubo_sync.h"

struct ask {
	const atomic_bool *stop; /* ends all calls with -ECANCELED */
	uv_loop_t loop;
	uv_timer_t tick;
	struct kubo *kubo;
	struct kubo_call *call; /* the running one */
	bool ended;
	int status;
	struct err error;
	struct buf *block; /* for the result of ask_block */
	ssize_t (*read)(void *arg, void *to, size_t n);
	void *arg;
	struct kubo_sync sync_target;
};

int ask_begin(struct ask *a, const struct kubo_config *kubo, const atomic_bool *stop);
void ask_end(struct ask *a);

/* Each returns 0 or -errno, with the reason in @a->error. */

/* @ret NULL: whether Kubo has it, or -ENOENT, without asking other nodes. */
int ask_block(struct ask *a, const struct cid *cid, struct buf *ret);
/* Adds the blocks of CAR files and pins their roots. @read returns the next bytes of a form of this
 * type, 0 at its end, or -errno. */
int ask_import(struct ask *a, const char *type, ssize_t (*read)(void *arg, void *to, size_t n),
	       void *arg);
/* Writes the content of Kubo to disk. */
int ask_sync(struct ask *a);
