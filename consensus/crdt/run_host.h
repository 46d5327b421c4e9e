/*
 * Carries requests and runs of blocks (run.h) over libp2p streams. Each request has a stream of its
 * own. Like bitswap, the module serves every connected peer, whether it is trusted or not.
 *
 * Threads: only the event loop's thread.
 * Ownership: the caller owns the struct, which owns its streams until run_host_deinit.
 *
 * See "Runs of blocks" in docs/dev/network.md.
 */
#pragma once

#include "net/host/host.h"
#include "store/store.h"
#include "util/buf.h"
#include "util/list.h"

#define RUN_PROTOCOL "/pinfs/history/1.0.0"

/* Maximum number of requests that are served at a time, for all peers and for one peer. The stream
 * of a further request is reset. */
#define RUN_SERVED_MAX 8
#define RUN_SERVED_OF_ONE_MAX 2

/* A stream is reset after this time. */
#define RUN_STREAM_MS 60000

/* The requester already resets its stream after this time if a complete block has arrived. A run is
 * merged only at its end, and a new peer takes a long time without a merge for a stall. */
#define RUN_HELD_MS 10000

/* A stream is reset if its request or the next bytes of its run do not arrive for this time. */
#define RUN_SILENCE_MS 5000

/* The time for reading the blocks of one run, during which the event loop does nothing else. */
#define RUN_READ_MS 100

struct run_host {
	/* The caller sets these fields before run_host_init. */
	struct host *host;
	struct store *store;
	/* Receives the answer to run_host_ask, and may take the memory of @run. If @is_complete is
	 * false, the stream has failed, and @run has the bytes that had arrived until then. */
	void (*answered)(struct run_host *run_host, struct buf *run, bool is_complete);

	/* The remaining fields are private. */
	struct list served;   /* the requests of other peers */
	struct stream *asked; /* the stream of this peer's request, or NULL */
	struct buf run;       /* the bytes that @asked has received */
	int64_t asked_ms;     /* monotonic time at which @asked was opened */
};

/* Starts to serve the blocks of run_host->store. The host must not have connections yet. Returns 0
 * or -errno. Call run_host_deinit even after an error. */
int run_host_init(struct run_host *run_host);

/* Resets all streams, without a call of run_host->answered. Call it before host_close. */
void run_host_deinit(struct run_host *run_host);

/* Sends the encoded @request to @peer. No earlier request may be open. Returns 0, after which the
 * loop calls run_host->answered once, or -errno. */
int run_host_ask(struct run_host *run_host, const struct peerid *peer, const struct buf *request);
