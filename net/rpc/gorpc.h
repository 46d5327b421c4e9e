/*
 * Remote procedure calls between peers, compatible with go-libp2p-gorpc 0.6. Each call has its own
 * stream, which carries msgpack objects. A unary call has one argument and one result value; a
 * streaming call has any number of both. This module handles framing, errors and cancellation, and
 * its user provides the table of methods.
 *
 * Threads: only the event loop's thread.
 * Ownership: the module owns incoming and outgoing calls, and frees each call when it ends.
 *
 * Source: "RPC" in docs/dev/network.md; tests/vectors/cluster-rpc-streams.json.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "net/host/host.h"
#include "types/peerid.h"
#include "util/buf.h"
#include "util/err.h"

#define GORPC_PROTOCOL "/ipfscluster/1.0/rpc"
#define GORPC_NAME_MAX 64          /* Maximum bytes of the name of a service or method. */
#define GORPC_HEADER_MAX 4096      /* Maximum bytes of a request or response header. */
#define GORPC_VALUE_MAX (4u << 20) /* Maximum bytes of one argument or result value. */
#define GORPC_DEPTH_MAX 16         /* Maximum nesting depth of a msgpack object. */
/* Maximum number of concurrent calls from one peer. Further calls are rejected. */
#define GORPC_CALLS_MAX 64
#define GORPC_ERROR_TEXT_MAX 1024 /* Error messages are truncated to this many bytes. */
/* Maximum bytes of buffered arguments from one peer. The module buffers each argument until it can
 * pass the complete argument to the method. If a call takes the peer above this limit, the module
 * rejects that call. */
#define GORPC_CALLER_BYTES_MAX (16u << 20)
/* Maximum bytes of buffered arguments from all peers. Above it, the module finds the peer with the
 * most buffered bytes, and rejects that peer's largest call. */
#define GORPC_BYTES_MAX (64u << 20)
/* Timeout for receiving the method name of an incoming call, and the argument of a unary call. */
#define GORPC_ARGUMENT_MS 30000
/* An outgoing streaming call without its own timeout fails if no data arrives for this time. */
#define GORPC_IDLE_MS 30000

/* The beginning of the error text for an unknown method of a known service. The protocol has no
 * code for this error. */
#define GORPC_NO_METHOD "rpc: can't find method "

/* The kind of error in a response, which is sent in the field ErrType. */
enum gorpc_error {
	GORPC_METHOD = 0, /* The method itself has returned an error. */
	GORPC_SERVER = 1, /* The service or method is unknown, or an argument is invalid. */
	/* An error on the caller's side. pinfs never sends this kind. */
	GORPC_CLIENT = 2,
	GORPC_FORBIDDEN = 3, /* The peer is not allowed to call the method. */
};

struct gorpc;

/* An incoming call, which the local peer serves. */
struct gorpc_call;

/* An outgoing call to another peer. */
struct gorpc_request;

/* ---- serving ---- */

/* A method that other peers can call. */
struct gorpc_method {
	const char *service, *name;
	bool streaming;
	/*
	 * Receives an argument: one msgpack object, which is valid until the callback returns. In a
	 * unary call, the callback runs once. In a streaming call, it runs for each argument, and
	 * then once more with @data set to NULL.
	 *
	 * The method answers at once or later with gorpc_reply, and ends each call exactly once
	 * with gorpc_finish or gorpc_fail. It reports an undecodable argument as GORPC_SERVER.
	 */
	void (*argument)(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n);
	/* Called if the call is aborted, as when the remote peer cancels it or disconnects. The
	 * only functions that the callback may use on @call are gorpc_call_peer and gorpc_call_arg.
	 * The module frees @call afterwards. This field may be NULL if the method always ends a
	 * call before its `argument` callback returns. */
	void (*cancelled)(void *arg, struct gorpc_call *call);
	/* Says who may call the method. This module ignores the value. It is meant for the
	 * permission check that the module's user provides (gorpc_config.allowed). */
	int access;
};

struct gorpc_config {
	const struct gorpc_method *methods;
	size_t n_methods;
	/* Returns true if @peer may call @method. */
	bool (*allowed)(void *arg, const struct peerid *peer, const struct gorpc_method *method);
	void *arg; /* The first argument of `allowed` and of the methods' callbacks. */
};

/* Returns the ID of the peer that has made the call. */
const struct peerid *gorpc_call_peer(const struct gorpc_call *call);

/* Stores a pointer in the call, for the method's own use. */
void gorpc_call_set_arg(struct gorpc_call *call, void *arg);

/* Returns the pointer that gorpc_call_set_arg has stored, or NULL. */
void *gorpc_call_arg(const struct gorpc_call *call);

/*
 * Sends a result value, which must be one complete msgpack object. Returns 0, -EAGAIN if the send
 * queue is full (see gorpc_on_writable), -EFBIG if the value and its header would not fit even into
 * an empty queue (STREAM_QUEUE_MAX), or -ENOMEM. After an error, nothing has been sent.
 *
 * A unary method may use gorpc_reply only once per call, so it cannot retry after an error. After
 * such an error, the method must still call gorpc_finish. In that case gorpc_finish resets the
 * stream, and the remote peer sees the call fail.
 */
int gorpc_reply(struct gorpc_call *call, const void *value, size_t n);

/* Sets the callback that runs when the send queue has room again, after gorpc_reply has returned
 * -EAGAIN. */
void gorpc_on_writable(struct gorpc_call *call, void (*fn)(void *arg, struct gorpc_call *call));

/* Applies backpressure to a streaming call. Until gorpc_unhold, the method's `argument` callback is
 * not called, not even to report the end of the arguments. Its `cancelled` callback is not
 * delayed. */
void gorpc_hold(struct gorpc_call *call);

/* Resumes the delivery of arguments after gorpc_hold. The method's `argument` callback can run
 * before gorpc_unhold returns. */
void gorpc_unhold(struct gorpc_call *call);

/* Ends the call successfully, and frees @call. A unary method must have called gorpc_reply. */
void gorpc_finish(struct gorpc_call *call);

/* Ends the call with an error, and frees @call. A unary method must not have called gorpc_reply. An
 * empty @text is sent as "unknown error", and a long text is truncated. */
void gorpc_fail(struct gorpc_call *call, enum gorpc_error type, const char *text);

/* ---- calling ---- */

struct gorpc_result {
	/*
	 * The outcome of the call: 0, -ETIMEDOUT, -ENOMEM, or one of these:
	 *   -EREMOTEIO        the peer has answered with an error
	 *   -EPROTONOSUPPORT  the peer does not support the RPC protocol
	 *   -ECONNRESET       the stream was reset, or has ended without an answer
	 *   -EBADMSG          the answer is malformed, truncated or too large
	 *   -ECANCELED        gorpc_close was called
	 */
	int status;
	enum gorpc_error type; /* The kind of the peer's error, if @status is -EREMOTEIO. */
	/* The error message, or "" on success. It is valid during the `done` callback. */
	const char *text;
};

/* The callbacks of an outgoing call. */
struct gorpc_handler {
	/* Receives a result value: one msgpack object, which is valid until the callback returns. A
	 * successful unary call has exactly one value, and no value follows an error. The callback
	 * may call gorpc_cancel. */
	void (*value)(void *arg, const uint8_t *data, size_t n);
	/* Receives the outcome, as the last callback. The call's struct gorpc_request must no
	 * longer be used. */
	void (*done)(void *arg, const struct gorpc_result *result);
	void *arg;
};

/* Creates the RPC endpoint and registers its protocol with @host, which must not have connections
 * yet. @cfg and all that it points to must outlive the endpoint. Returns 0 or -errno. */
int gorpc_new(struct host *host, const struct gorpc_config *cfg, struct gorpc **ret, struct err *e);

/* Ends all calls before it returns, and refuses new calls. Runs the `cancelled` callback of
 * incoming calls, and the `done` callback of outgoing calls with -ECANCELED. Call this function
 * before host_close. */
void gorpc_close(struct gorpc *gorpc);

/* Frees the endpoint. Call it after gorpc_close, in a later iteration of the event loop. */
void gorpc_free(struct gorpc *gorpc);

/*
 * Calls a method of a connected peer. @argument is one msgpack object of @n bytes. It is the only
 * argument that is sent, even in a streaming call. A streaming call may pass NULL to send no
 * argument. @timeout_ms limits the whole call. With 0 there is no limit, but a streaming call fails
 * after GORPC_IDLE_MS without data.
 *
 * On success, returns 0 and sets *ret to the handle for gorpc_cancel. The loop later calls `done`.
 * After an error, no callback follows, and the result is one of these: -ENOTCONN, -EFBIG if @n
 * exceeds GORPC_VALUE_MAX, -EAGAIN if the send queue is full, -EMFILE if there are too many
 * streams, -ECANCELED after gorpc_close, or -ENOMEM.
 */
int gorpc_call(struct gorpc *gorpc, const struct peerid *peer, const char *service,
	       const char *method, bool streaming, const void *argument, size_t n,
	       uint64_t timeout_ms, const struct gorpc_handler *handler,
	       struct gorpc_request **ret);

/* Aborts an outgoing call and frees @request, without calling `done`. */
void gorpc_cancel(struct gorpc_request *request);
