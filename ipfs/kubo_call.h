/*
 * The machinery that the calls of kubo.h share. It is private to ipfs/, and runs on the loop's
 * thread.
 *
 * Each call is a struct whose first member is a struct kubo_call. To make a call:
 *  1. Create the struct with kubo_call_new, and set its fields.
 *  2. Append the arguments to the path of the call's URL, with the kubo_call_path_* functions.
 *  3. Pass the call to kubo_call_start.
 * This module frees the struct after the call's `done` callback has returned.
 */
#pragma once

#include <jansson.h>
#include <stdatomic.h>
#include <stdbool.h>

#include "ipfs/http.h"
#include "ipfs/kubo.h"
#include "ipfs/kubo_waits.h"
#include "ipfs/stream.h"
#include "util/buf.h"
#include "util/list.h"

/* The size limit in bytes for the large JSON responses of the RPC calls "id" and diag/cmds. It is
 * enough even if Kubo lists many addresses in "id". */
#define KUBO_VALUE_MAX (1 << 20)
/* The largest response of swarm/peers in bytes, enough for about 20 000 connections. */
#define KUBO_PEERS_MAX (4 << 20)
/* The largest response of bitswap/wantlist in bytes, enough for about 60 000 blocks. */
#define KUBO_WANTLIST_MAX (4 << 20)
/* The largest JSON value in a streamed response, in bytes. Such a value contains one CID. */
#define KUBO_LINE_MAX (16 << 10)
/* The largest body of an error response, in bytes. */
#define KUBO_ERROR_MAX (64 << 10)
/* The longest path and query in bytes, enough for KUBO_ADDRESSES_MAX long addresses. */
#define KUBO_PATH_MAX (256 << 10)
/* The limit for the Content-Type of an upload, in bytes. */
#define HTTP_TYPE_MAX 512

/* The indexes of the counters that kubo_counts and kubo_calls report. */
enum kubo_count {
	KUBO_PINS_ASKED,
	KUBO_PINS_FAILED,
	KUBO_BLOCKS_ASKED,
	KUBO_BLOCKS_FAILED,
	KUBO_BLOCKS_PUT,
	KUBO_BLOCK_BYTES,
	KUBO_CALLS,
	KUBO_COUNTS
};

struct kubo {
	struct http *http;
	struct kubo_config cfg;
	char *base; /* the base URL: "http://host:port/api/v0/" */
	atomic_uint_fast64_t counts[KUBO_COUNTS];
	uv_loop_t *loop;
	/* The running walks, as struct kubo_group, and the load of all of them together: their
	 * requests for blocks of other nodes, and their jobs in libuv's pool. */
	struct list walks;
	unsigned n_remote_requests, n_jobs;
	struct list inquiries; /* struct kubo_group: the calls of kubo_evidence.c */
	bool is_closed;        /* @http is closed, and the client waits for the groups to end. */
	void (*closed)(void *arg);
	void *closed_arg;
};

/* How one kind of call sends its request and handles its response. */
struct kubo_call_ops {
	size_t value_max; /* the largest JSON value in bytes; 0 selects KUBO_LINE_MAX */
	/* True if the response may have any number of JSON values, including none. If false, the
	 * response must have at least one value, and @value_max limits the size of the whole
	 * response. */
	bool stream;
	/* Handles one JSON value of the response. It is called from a callback of libcurl, while
	 * the HTTP request is still running. Returns 0, or -errno to fail the call. */
	int (*value)(struct kubo_call *call, json_t *value, struct err *e);
	/* Receives the next raw bytes of the response. Calls whose response is not JSON set this
	 * callback instead of @value. */
	int (*bytes)(struct kubo_call *call, const void *data, size_t n, struct err *e);
	/* Runs at the end of the call, and passes the result on to the callback that the user of
	 * kubo.h has supplied. If this field is NULL, the result goes directly to the callback in
	 * kubo_call.done. */
	void (*done)(struct kubo_call *call, int status, const struct err *e);
	/* Copies up to @n bytes of a streamed request body to @to. Returns their number, 0 at the
	 * end, -EAGAIN to pause, or another -errno. NULL if the call streams no request body. */
	ssize_t (*read)(struct kubo_call *call, void *to, size_t n);
	/* Cancels a call that consists of other calls and has no HTTP request of its own, such as
	 * kubo_walk. NULL for other calls. */
	void (*cancel)(struct kubo_call *call);
};

struct kubo_call {
	struct kubo *kubo;
	struct http_req *req;
	const struct kubo_call_ops *ops;
	kubo_done done; /* the callback of the caller; set it before kubo_call_start */
	void *arg;
	struct buf path;         /* path and query, such as "pin/rm?arg=..." */
	bool path_broken;        /* Appending to @path has failed. */
	struct http_file file;   /* an optional file to upload */
	const char *upload_type; /* the Content-Type of the body that ops->read supplies */
	struct stream stream;    /* parser for a response with status 200 */
	struct kubo_wait wait;   /* see kubo_call_await_others */
	struct buf error_body;   /* body of a response with another status */
	/* Set by ops->value when it has received the final result. Unless ops->stream is true, a
	 * response that ends without this flag fails with -EBADMSG. */
	bool answered;
	/* The error that Kubo has reported: as a JSON value, in a trailer, or in @error_body. */
	struct err error;
	bool
	    is_refused; /* @error is from a proxy or a check of access, and not from the command. */
};

/* A call that can outlast the HTTP requests of its client. kubo_close cancels it, and waits for
 * it. */
struct kubo_group {
	struct kubo_call call;
	struct list link; /* in kubo.walks or kubo.inquiries */
};

/* Registers a zeroed @group, whose @ops have the function cancel, in a @list of @kubo. */
void kubo_group_begin(struct kubo *kubo, struct list *list, struct kubo_group *group,
		      const struct kubo_call_ops *ops, void *arg);

/* Unregisters @group. That can free a client that is closing. */
void kubo_group_end(struct kubo_group *group);

/* Adds @n to a counter. */
static inline void kubo_count(struct kubo *kubo, enum kubo_count which, uint64_t n)
{
	atomic_fetch_add_explicit(&kubo->counts[which], n, memory_order_relaxed);
}

/* Allocates a zeroed struct of @size bytes that begins with a struct kubo_call. @path is the start
 * of its path, such as "pin/rm?arg=". Returns NULL if memory is short. */
void *kubo_call_new(struct kubo *kubo, size_t size, const struct kubo_call_ops *ops,
		    const char *path, void *arg);

/* Appends @text to the path unchanged. If this or any other append fails, kubo_call_start later
 * returns -ENOMEM. */
void kubo_call_path_raw(struct kubo_call *call, const char *text);

/* Appends @text to the path, with URL escaping. */
void kubo_call_path_text(struct kubo_call *call, const char *text);

/* Appends the text form of @cid to the path. */
void kubo_call_path_cid(struct kubo_call *call, const struct cid *cid);

/* Records that @call makes Kubo fetch content from other nodes (kubo_config.waits). */
void kubo_call_await_others(struct kubo_call *call);

/* Sends the request. @total_ms limits the whole call, and @idle_ms the time without progress; 0
 * means no limit. Takes ownership of @call, also on failure. Returns 0 or -errno. */
int kubo_call_start(struct kubo_call *call, int64_t total_ms, int64_t idle_ms,
		    struct kubo_call **ret_call);
