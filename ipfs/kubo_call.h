/*
 * The common part of the calls in kubo.h. Private to kubo*.c. Each call is a struct that begins
 * with struct kubo_call, and is freed after its done has returned.
 */
#pragma once

#include <jansson.h>
#include <stdatomic.h>
#include <stdbool.h>

#include "ipfs/http.h"
#include "ipfs/kubo.h"
#include "ipfs/stream.h"
#include "util/buf.h"

#define KUBO_VALUE_MAX (1 << 20)  /* bytes of a JSON value: "id" of a node with many addresses */
#define KUBO_PEERS_MAX (4 << 20)  /* bytes of "swarm/peers": about 20 000 connections */
#define KUBO_LINE_MAX (16 << 10)  /* bytes of a value in a stream, which contains one CID */
#define KUBO_ERROR_MAX (64 << 10) /* bytes of an error response */
#define KUBO_PATH_MAX (256 << 10) /* bytes of a request line: KUBO_ADDRESSES_MAX long addresses */
#define HTTP_TYPE_MAX 512         /* bytes of the Content-Type of an upload */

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
	char *base; /* "http://host:port/api/v0/" */
	atomic_uint_fast64_t counts[KUBO_COUNTS];
	/* These are the running requests of kubo_fetch_diff, and the bytes that they expect. */
	unsigned diff_requests;
	uint64_t diff_bytes;
	void (*closed)(void *arg);
	void *closed_arg;
};

struct kubo_call_ops {
	size_t value_max; /* maximum size of a JSON value in bytes; 0: KUBO_LINE_MAX */
	/* True: any number of values; false: at least one, with a total size of value_max. */
	bool stream;
	/* Handles a value of the response. Called by curl. */
	int (*value)(struct kubo_call *c, json_t *v, struct err *e);
	/* Handles a part of a response that is not JSON, in place of @value. */
	int (*bytes)(struct kubo_call *c, const void *p, size_t n, struct err *e);
	/* NULL: kubo_call.done is called. */
	void (*done)(struct kubo_call *c, int status, const struct err *e);
	/* As in struct http_forward. NULL: the call sends no body, or a file. */
	ssize_t (*read)(struct kubo_call *c, void *to, size_t n);
	/* Only a call that consists of other calls has this, and it has no request of its own. */
	void (*cancel)(struct kubo_call *c);
};

struct kubo_call {
	struct kubo *k;
	struct http_req *req;
	const struct kubo_call_ops *ops;
	kubo_done done; /* of the caller, like @arg; set between new and start */
	void *arg;
	struct buf path;         /* "pin/rm?arg=..." */
	bool path_broken;        /* an argument of the path could not be computed */
	struct http_file file;   /* file to send; set between new and start */
	const char *upload_type; /* Content-Type of what ops->read returns; set like file */
	struct stream stream;    /* parser for a response with status 200 */
	struct buf error_body;   /* body of a response with another status */
	bool answered;           /* set by value when the response reports completion */
	struct err error;        /* an error that was sent as a value of the response */
};

static inline void kubo_count(struct kubo *k, enum kubo_count which, uint64_t n)
{
	atomic_fetch_add_explicit(&k->counts[which], n, memory_order_relaxed);
}

/* NULL: out of memory. @size: size of the struct that begins with the call. @path: its beginning,
 * such as "pin/rm?arg=". */
void *kubo_call_new(struct kubo *k, size_t size, const struct kubo_call_ops *ops, const char *path,
		    void *arg);
/* Append to the path, escaped except for _raw. kubo_call_start reports failures. */
void kubo_call_path_raw(struct kubo_call *c, const char *text);
void kubo_call_path_text(struct kubo_call *c, const char *text);
void kubo_call_path_cid(struct kubo_call *c, const struct cid *cid);
/* Takes ownership of @c, also on failure. */
int kubo_call_start(struct kubo_call *c, int64_t total_ms, int64_t idle_ms,
		    struct kubo_call **ret_call);
