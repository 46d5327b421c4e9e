/*
 * The requests of kubo_walk, linked in place of kubo_block_get, kubo_block_stat,
 * kubo_block_get_as_cbor, kubo_block_put and kubo_fetch_many. They end in rounds, as if each needed
 * one round trip. The monotonic time advances only with these rounds: link with
 * --wrap=clock_mono_ms.
 *
 * As in Kubo, a request for a block that no node has at its start ends only by its timeout.
 */
#pragma once

#include "ipfs/kubo.h"

#define REQUESTS_FAKE_ROUND_MS 40

enum request_kind {
	REQUEST_GET,
	REQUEST_STAT,
	REQUEST_CBOR,
	REQUEST_PUT,
	REQUEST_MANY,
	REQUEST_KINDS
};

/* The test sets the callback, and may zero the counts. */
struct requests_fake {
	/* Decides the answer to a request when it starts, and appends the bytes to @data. Returns
	 * the status; -ETIMEDOUT means that no answer comes. */
	int (*serve)(enum request_kind kind, const struct cid *cid, bool is_local,
		     struct buf *data);
	/* If this is set, the request with this number, counted from 1, cannot start. */
	unsigned refused;
	bool allows_many; /* Without this, kubo_fetch_many cannot start. */
	int64_t delay_ms; /* Each answer takes this much longer than a round. */

	unsigned n_started, n_by_kind[REQUEST_KINDS];
	unsigned n_remote; /* the started requests that may ask other nodes */
	unsigned n_running, most_running;
	_Atomic int64_t now_ms;
};

extern struct requests_fake requests_fake;

/* Creates a client whose only requests are the fake ones. It aborts if that fails. */
struct kubo *requests_fake_client(uv_loop_t *loop);

/* Advances the time to the next end of a request, and ends the requests that are due then. */
void requests_fake_round(void);
