/*
 * A fan-out sends one RPC call to several members at once, and reports the results when every
 * member has answered, failed or timed out. A member that timed out is skipped for a while, so that
 * a series of fan-outs does not wait for it each time. That does not apply to a streaming call with
 * a longer timeout, since a member can be slow at a long list, and quick at everything else.
 *
 * All functions and callbacks run on the loop's thread. The module owns the running fan-outs and
 * their results.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "net/rpc/gorpc.h"
#include "types/peerid.h"
#include "util/buf.h"
#include "util/list.h"

/* The default timeout for the answer of a member. */
#define FANOUT_MS 5000
/* How long fan-outs skip a member that has timed out. A skipped member is reported as failed. */
#define FANOUT_UNRESPONSIVE_MS 30000
/* Maximum number of members that are remembered as timed out. */
#define FANOUT_UNRESPONSIVE_MAX 64
/* Maximum number of concurrent fan-outs. */
#define FANOUTS_MAX 256

/* How the call to one member has ended. */
enum fanout_end {
	FANOUT_ANSWERED,
	/* The member does not allow this peer to call the method. */
	FANOUT_FORBIDDEN,
	FANOUT_FAILED,
};

/* The result of a fan-out for one member. */
struct fanout_peer {
	struct peerid peer;
	enum fanout_end end;
	char error[256];   /* why there is no answer */
	bool lacks_method; /* The call has failed because the member does not know the method. */
	/* The answer as one msgpack object. It stays empty for a streaming method, whose values go
	 * to the callback fanout_call.value. */
	struct buf answer;
	void *arg; /* the caller may store its own data here */

	/* The remaining fields are private to fanout.c. */
	struct fanout *fanout;
	struct gorpc_request *request;
};

/* The RPC call of a fan-out, its recipients, and the callbacks for the results. */
struct fanout_call {
	const char *service, *method;
	uint64_t ms;            /* timeout for each answer; 0 means FANOUT_MS */
	struct buf argument;    /* the argument of the method, as msgpack */
	struct buf peers;       /* the members to ask, as an array of struct peerid */
	bool asks_unresponsive; /* members that have timed out lately are not skipped */
	/* Receives the @n results when all members have answered or failed, possibly before
	 * fanout_start returns. The module frees the array of results when this callback
	 * returns. */
	void (*done)(void *arg, struct fanout_peer *peers, size_t n);
	/* A streaming method answers with a series of values. This callback receives each of them.
	 * The @n bytes at @data are valid only during the call. NULL for a method that does not
	 * stream. */
	void (*value)(void *arg, struct fanout_peer *peer, const uint8_t *data, size_t n);
	void *arg;
};

/* The running fan-outs of a peer. The owner sets @rpc; the other fields are private. */
struct fanouts {
	/* Sends the calls. It is NULL while this peer's network is not running; all calls then
	 * fail. */
	struct gorpc *rpc;
	struct list list;
	size_t n;
	struct {
		struct peerid peer;
		int64_t until_ms;
	} unresponsive[FANOUT_UNRESPONSIVE_MAX];
	size_t next_unresponsive; /* write position in the ring buffer @unresponsive */
};

/* Initialises @all without fan-outs, and with @rpc set to NULL. */
void fanouts_init(struct fanouts *all);

/* Starts a fan-out. Always frees call->argument and call->peers, even if the fan-out cannot start.
 * Returns 0, -EAGAIN if FANOUTS_MAX fan-outs are running, or -ENOMEM. After an error, no callback
 * is called.
 *
 * Normally @r is 0. A caller that has failed to fill those two buffers passes its negative errno as
 * @r. The function then only frees the buffers, and returns @r. */
int fanout_start(struct fanouts *all, struct fanout_call *call, int r);

/* Cancels the rest of the stream from @peer, and treats the member as having answered. Call this
 * function only as the last statement of the callback fanout_call.value. The reason is that the
 * fan-out ends at once if no other answer is outstanding. That frees @peer, and calls
 * fanout_call.done, which may free fanout_call.arg. */
void fanout_enough(struct fanout_peer *peer);

/* Cancels all fan-outs, and calls fanout_call.done of each. Outstanding answers count as failed. */
void fanouts_abort(struct fanouts *all);
