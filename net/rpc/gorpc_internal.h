/*
 * The private state of the RPC endpoint, for gorpc.c, gorpc_serve.c (incoming calls) and
 * gorpc_request.c (outgoing calls). gorpc.h describes threads and ownership.
 */
#pragma once

#include "net/rpc/gorpc_frames.h"
#include "util/list.h"

struct gorpc {
	struct host *host;
	const struct gorpc_config *cfg;
	struct list callers;  /* The peers whose calls are being served. */
	size_t waiting;       /* The total bytes buffered for incoming calls. */
	struct list requests; /* The outgoing calls in progress. */
	bool closing;
};

/* A list with GORPC_PROTOCOL as its only entry. It is needed because host_open, which opens the
 * stream of an outgoing call, takes a list of protocols. */
extern const char *const gorpc_protocol[1];

/* Starts serving a call on a stream that a peer has opened. @arg is the struct gorpc. */
void serve_accepted(void *arg, struct stream *stream);

/* Cancels all incoming calls, and resets their streams. */
void serve_end_all(struct gorpc *gorpc);

/* Ends all outgoing calls with -ECANCELED. */
void requests_end_all(struct gorpc *gorpc);
