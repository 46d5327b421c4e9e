/*
 * A survey sends one RPC call to several members at once, and reports the results when every member
 * has answered, failed or timed out. A member that timed out is skipped for a while, so that a
 * series of surveys does not wait for it each time.
 *
 * All functions and callbacks run on the loop's thread. The module owns the running surveys and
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
#define SURVEY_MS 5000
/* How long surveys skip a member that has timed out. A skipped member is reported as failed. */
#define SURVEY_UNRESPONSIVE_MS 30000
/* Maximum number of members that are remembered as timed out. */
#define SURVEY_UNRESPONSIVE_MAX 64
/* Maximum number of concurrent surveys. */
#define SURVEYS_MAX 256

/* How the call to one member has ended. */
enum survey_end {
	SURVEY_ANSWERED,
	/* The member does not allow this peer to call the method. */
	SURVEY_FORBIDDEN,
	SURVEY_FAILED,
};

/* The result of a survey for one member. */
struct survey_peer {
	struct peerid peer;
	enum survey_end end;
	char error[256];   /* why there is no answer */
	bool lacks_method; /* The call has failed because the member does not know the method. */
	/* The answer as one msgpack object. It stays empty for a streaming method, whose values go
	 * to the callback survey_call.value. */
	struct buf answer;
	void *arg; /* the caller may store its own data here */

	/* The remaining fields are private to survey.c. */
	struct survey *survey;
	struct gorpc_request *request;
};

/* The RPC call of a survey, its recipients, and the callbacks for the results. */
struct survey_call {
	const char *service, *method;
	uint64_t ms;            /* timeout for each answer; 0 means SURVEY_MS */
	struct buf argument;    /* the argument of the method, as msgpack */
	struct buf peers;       /* the members to ask, as an array of struct peerid */
	bool asks_unresponsive; /* members that have timed out lately are not skipped */
	/* Receives the @n results when all members have answered or failed, possibly before
	 * survey_start returns. The module frees the array of results when this callback
	 * returns. */
	void (*done)(void *arg, struct survey_peer *peers, size_t n);
	/* A streaming method answers with a series of values. This callback receives each of them.
	 * The @n bytes at @data are valid only during the call. NULL for a method that does not
	 * stream. */
	void (*value)(void *arg, struct survey_peer *peer, const uint8_t *data, size_t n);
	void *arg;
};

/* The running surveys of a peer. The owner sets @rpc; the other fields are private. */
struct surveys {
	/* Sends the calls. It is NULL while this peer's network is not running; all calls then
	 * fail. */
	struct gorpc *rpc;
	struct list list;
	size_t n;
	struct {
		struct peerid peer;
		int64_t until_ms;
	} unresponsive[SURVEY_UNRESPONSIVE_MAX];
	size_t next_unresponsive; /* write position in the ring buffer @unresponsive */
};

/* Initialises @all without surveys, and with @rpc set to NULL. */
void surveys_init(struct surveys *all);

/* Starts a survey. Always frees call->argument and call->peers, even if the survey cannot start.
 * Returns 0, -EAGAIN if SURVEYS_MAX surveys are running, or -ENOMEM. After an error, no callback is
 * called.
 *
 * Normally @r is 0. A caller that has failed to fill those two buffers passes its negative errno as
 * @r. The function then only frees the buffers, and returns @r. */
int survey_start(struct surveys *all, struct survey_call *call, int r);

/* Cancels the rest of the stream from @peer, and treats the member as having answered. Call this
 * function only as the last statement of the callback survey_call.value. The reason is that the
 * survey ends at once if no other answer is outstanding. That frees @peer, and calls
 * survey_call.done, which may free survey_call.arg. */
void survey_enough(struct survey_peer *peer);

/* Cancels all surveys, and calls survey_call.done of each. Outstanding answers count as failed. */
void surveys_abort(struct surveys *all);
