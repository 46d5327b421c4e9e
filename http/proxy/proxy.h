/*
 * The IPFS proxy: Kubo's RPC API, with the pins of the cluster in place of Kubo's. Private to
 * http/proxy/.
 * Source: Kubo 0.42 RPC (/api/v0); ipfs-cluster 1.1.6 api/ipfsproxy.
 */
#pragma once

#include "cluster/context/request.h"
#include "http/headers.h"
#include "http/internal.h"

/* forward.c: forwards a request to Kubo, and its response to the client. */
struct forward;
void forward_begin(struct http_request *rq);
size_t forward_take(struct http_request *rq, const void *p, size_t n);
void forward_handle(struct http_request *rq);

/* added.c: finds the content that Kubo stores and pins. The cluster pins it before the response
 * ends, while Kubo's own pin protects it. */
struct added;
/* NULL with *ret_failed 0: the request pins nothing. */
struct added *added_new(const struct http_request *rq, int *ret_failed);
void added_free(struct added *a); /* @a may be NULL */
/* Whether the client wants no output, which Kubo must still write, because it names the pins. */
bool added_is_silent(const struct added *a);
/* Parses bytes of Kubo's response with status 200. */
void added_feed(struct added *a, const void *p, size_t n);
/* Returns the next CID that Kubo has pinned, without duplicates. False: there are no more. */
bool added_take(struct added *a, struct cid *ret);
/* Returns a request that pins the next CIDs. 1: set; 0: there are no more; -errno. */
int added_next(struct added *a, struct cluster_request **ret);

/* site.c: calls Kubo for a short response. */
struct proxy_answer {
	int code;
	struct buf headers; /* see http/headers.h */
	struct buf body;
	void (*next)(struct http_request *rq); /* as passed to proxy_ask_kubo */
};
/* Sends a request without a body, but with the client's headers. @done is called on the HTTP
 * thread; its @status is 0 for any response. One call at a time. */
void proxy_ask_kubo(struct http_request *rq, const char *method, const char *target,
		    void (*done)(struct http_request *rq, int status, const struct proxy_answer *a,
				 const struct err *e),
		    void (*next)(struct http_request *rq));

/* site.c: calls @next unless the client is a web page that Kubo does not allow. */
void site_admit(struct http_request *rq, void (*next)(struct http_request *rq));
/* Calls @next unless Kubo has passwords, and the client gives none that allows this command. */
void site_check_password(struct http_request *rq, void (*next)(struct http_request *rq));
/* Whether Kubo, or a reverse proxy in front of it, has refused the client. */
bool site_is_denial(const struct proxy_answer *a);
/* Replies 403, and asks for a password of Kubo. */
void site_refuse_password(struct http_request *rq);
#define HEADERS_BYTES_MAX (64u << 10)
/* Sets @ret to the client's headers for Kubo, as in struct http_forward, with their texts in
 * @lines; the caller frees both. @plain: the response must not be compressed. */
int site_headers(const struct http_request *rq, bool has_body, bool plain, struct buf *lines,
		 const char ***ret);

/* arguments.c: the CIDs in the path, the query and the standard input of a command. */
#define ARGUMENTS_MAX 20000
#define ARGUMENTS_BODY_MAX (4u << 20)
struct arguments {
	struct cid *cids;
	char **texts; /* the arguments as given */
	size_t n;
	/* private */
	bool may_resolve;
	size_t at;
	void (*done)(struct http_request *rq, const struct arguments *a);
};
/* Calls @done after Kubo has resolved the paths among the arguments; there may be none. Replies
 * with an error if that fails, or if Kubo has passwords and the client gives none for them. @a is
 * rq->arg, and lives as long as the request. */
void arguments_take(struct http_request *rq,
		    void (*done)(struct http_request *rq, const struct arguments *a));
void arguments_free(void *arg);
/* Calls @each for the lines of the files in a form with the Content-Type @type. Modifies @form.
 * -EBADMSG: not a form; otherwise the first negative result of @each, or 0. */
int arguments_each_line(const char *type, char *form, size_t n,
			int (*each)(void *arg, const char *line), void *arg);

/* pins.c: requests to the cluster. */
/* Completes items that have a CID, to pin them. Existing pins keep their other options. @name: NULL
 * or "" if not given. */
int proxy_fill_pins(struct cluster_request *cr, enum pin_mode mode, const char *name);
/* -ENOENT: not pinned. */
int proxy_find_mode(const struct store_txn *t, const struct cid *cid, enum pin_mode *ret);

/* cid_base.c */
/* Call this first. False: the option --cid-base is not valid, and an error was replied. */
bool proxy_check_cid_base(struct http_request *rq);
/* Appends the CID in quotes, in the encoding that the options of the request name. */
int proxy_write_cid(const struct http_request *rq, const struct cid *cid, struct buf *out);

/* pins.c, pins_ls.c, repo.c: the proxy's own commands. */
void proxy_pin_add(struct http_request *rq);
void proxy_pin_ls(struct http_request *rq);
void proxy_pin_rm(struct http_request *rq);
void proxy_pin_update(struct http_request *rq);
void proxy_repo_gc(struct http_request *rq);
void proxy_repo_stat(struct http_request *rq);

/* arguments.c: options. */
/* Parses a boolean option like Kubo. @alias: its short name, or NULL. False: 400 was replied. */
bool proxy_bool_option(struct http_request *rq, const char *name, const char *alias,
		       bool by_default, bool *ret);
const char *proxy_option(const struct http_query *q, const char *name, const char *alias);
/* Parses a boolean like Kubo, where an empty value means true: 1, 0 or -EINVAL. */
int proxy_parse_bool(const char *s);
