/*
 * The IPFS proxy. It offers Kubo's RPC API, but applies the commands pin/{add,ls,rm,update} and
 * repo/{gc,stat} to the cluster, and forwards all other commands to Kubo.
 *
 * Private to http/proxy/. Everything runs on the HTTP thread, and the state of a command belongs to
 * its request.
 *
 * Source: Kubo 0.42 RPC (/api/v0); ipfs-cluster 1.1.6 api/ipfsproxy.
 */
#pragma once

#include "cluster/context/request.h"
#include "http/headers.h"
#include "http/internal.h"

/* ---- forward.c ---- */

/* A request that is being forwarded to Kubo, whose response is relayed to the client. */
struct forward;

/* Starts forwarding the request to Kubo. Implements http_route.begin. */
void forward_begin(struct http_request *rq);

/* Passes a piece of the request body on to Kubo, and returns the number of bytes accepted.
 * Implements http_route.take. */
size_t forward_take(struct http_request *rq, const void *data, size_t n);

/* Ends the forwarded request body, and relays Kubo's response. Implements http_route.handle. */
void forward_handle(struct http_request *rq);

/* ---- added.c ---- */

/* A parser that reads Kubo's response to a forwarded command such as add, and collects the CIDs
 * that the command has pinned in Kubo. The proxy pins these CIDs in the cluster too, before it ends
 * its reply to the client. Until then, the pins in Kubo protect the content from Kubo's garbage
 * collection. */
struct added;

/* Returns a parser for the response to @rq. Returns NULL if the command pins nothing (*ret_failed
 * is 0), or if out of memory (*ret_failed is -ENOMEM). */
struct added *added_new(const struct http_request *rq, int *ret_failed);

/* Frees the parser. @added may be NULL. */
void added_free(struct added *added);

/* Returns whether the client has set the option "silent". The proxy needs Kubo's output to learn
 * the CIDs, so it does not forward that option, and drops the output itself. @added may be NULL. */
bool added_is_silent(const struct added *added);

/* Parses the next @n bytes of a successful response from Kubo. If parsing fails, the error is
 * stored, and added_next returns it later. */
void added_feed(struct added *added, const void *data, size_t n);

/* Removes one CID from those that the parser has collected, and writes it to @ret. No CID is
 * returned twice. Returns false if none is left. */
bool added_take(struct added *added, struct cid *ret);

/* Removes a batch of the collected CIDs, sets *ret to a new cluster request that pins them, and
 * returns 1. Returns 0 if none is left, or -errno. */
int added_next(struct added *added, struct cluster_request **ret);

/* ---- site.c ---- */

/* Kubo's buffered response to proxy_ask_kubo. It is valid only during the callback. */
struct proxy_answer {
	int code;           /* HTTP status */
	struct buf headers; /* a header list (http/headers.h) */
	struct buf body;
	/* The next step in handling the client's request, as passed to proxy_ask_kubo. */
	void (*next)(struct http_request *rq);
};

/*
 * Sends Kubo a request with the client's headers and no body, and calls @done with the result.
 * The argument @status of @done is 0 if Kubo has responded, even with an HTTP error, and otherwise
 * -errno.
 *
 * @next is the next step in handling @rq. This function never calls it, but stores it in
 * answer->next for @done to call.
 *
 * If the request to Kubo cannot be started, replies to @rq with an error, and does not call
 * @done. Each @rq can have one request to Kubo at a time.
 */
void proxy_ask_kubo(struct http_request *rq, const char *method, const char *target,
		    void (*done)(struct http_request *rq, int status,
				 const struct proxy_answer *answer, const struct err *e),
		    void (*next)(struct http_request *rq));

/* Replies with an error if the client is a web page that Kubo's CORS settings do not allow.
 * Otherwise calls @next. */
void site_admit(struct http_request *rq, void (*next)(struct http_request *rq));

/* Replies with an error if the client is a web page that Kubo allows only because it allows all
 * sites. Otherwise calls @next, and leaves the other checks of the forwarded request to Kubo. */
void site_admit_forward(struct http_request *rq, void (*next)(struct http_request *rq));

/* Calls @next if Kubo needs no password, or if Kubo accepts the client's password for this command.
 * Otherwise replies with an error. */
void site_check_password(struct http_request *rq, void (*next)(struct http_request *rq));

/* Returns whether Kubo, or a reverse proxy in front of it, has answered 401 or 403. */
bool site_is_denial(const struct proxy_answer *answer);

/* Replies 403 with a message that asks the client to send a password that Kubo's RPC API
 * accepts. */
void site_refuse_password(struct http_request *rq);

#define HEADERS_BYTES_MAX (64u << 10) /* size limit of a forwarded header list */

/* Collects the client's headers that are forwarded to Kubo. Sets *ret to a NULL-terminated array
 * of strings, which are stored in @lines; the caller frees the array and @lines. Omits Content-*
 * unless @has_body is set. Set @plain if the proxy itself reads the response: Accept-Encoding is
 * then omitted, so that the response is not compressed. Returns 0 or -errno. */
int site_headers(const struct http_request *rq, bool has_body, bool plain, struct buf *lines,
		 const char ***ret);

/* ---- arguments.c ---- */

#define ARGUMENTS_MAX 20000           /* maximum number of arguments of a command */
#define ARGUMENTS_BODY_MAX (4u << 20) /* size limit of a request body with arguments */

/* The arguments of a command, resolved to CIDs. They come from the URL and from the request body, a
 * multipart form in which the ipfs program sends the arguments that it has read from its standard
 * input. */
struct arguments {
	struct cid *cids;
	char **texts; /* the arguments as given */
	size_t n;
	/* private */
	bool may_resolve;
	size_t at; /* index of the next argument to resolve */
	void (*done)(struct http_request *rq, const struct arguments *args);
};

/*
 * Collects the command's arguments, if any, converts them to CIDs, and calls @done. If that fails,
 * replies with an error instead. The arguments are stored in rq->arg, and live as long as the
 * request.
 *
 * Kubo resolves the arguments that are IPFS paths. If Kubo requires a password, a client that
 * passes a path must send that password, or it gets an error.
 */
void arguments_take(struct http_request *rq,
		    void (*done)(struct http_request *rq, const struct arguments *args));

/* Frees a struct arguments. */
void arguments_free(void *arg);

/* Calls @each for every non-empty line of the files in the multipart @form, whose Content-Type is
 * @type. Modifies @form. Returns 0, -EBADMSG if the form is malformed, or the first negative result
 * of @each. */
int arguments_each_line(const char *type, char *form, size_t n,
			int (*each)(void *arg, const char *line), void *arg);

/* ---- pins.c ---- */

/* Completes the cluster request @change, so that it pins each of its items with @mode and @name.
 * The caller has set the CID of each item. If a CID is already pinned, its pin keeps all other
 * options. It also keeps its name if @name is NULL or "". Returns 0 or -errno. */
int proxy_fill_pins(struct cluster_request *change, enum pin_mode mode, const char *name);

/* Sets *ret to the mode, direct or recursive, with which the cluster pins @cid. Returns 0, -ENOENT
 * if @cid is not pinned, or another -errno. */
int proxy_find_mode(const struct store_txn *txn, const struct cid *cid, enum pin_mode *ret);

/* ---- cid_base.c ---- */

/* Validates the option "cid-base", with which the client selects the encoding of CIDs in the
 * reply. Call it before proxy_write_cid. Returns false after replying with an error if the
 * encoding is unknown. */
bool proxy_check_cid_base(struct http_request *rq);

/* Appends @cid as a JSON string, in the encoding that the request's options select. Returns 0 or
 * -errno. */
int proxy_write_cid(const struct http_request *rq, const struct cid *cid, struct buf *out);

/* ---- pins.c, pins_ls.c, repo.c: the commands that the proxy implements itself ---- */

/* Handles pin/add: pins the arguments in the cluster. */
void proxy_pin_add(struct http_request *rq);

/* Handles pin/ls: lists the cluster's pins, or only those in the arguments, in Kubo's format. */
void proxy_pin_ls(struct http_request *rq);

/* Handles pin/rm: removes the arguments from the cluster's pinset, either all of them or none. */
void proxy_pin_rm(struct http_request *rq);

/* Handles pin/update: pins the second argument with the options of the first one's pin. Then unpins
 * the first one, unless the option "unpin" is false. Equal arguments change nothing. */
void proxy_pin_update(struct http_request *rq);

/* Handles repo/gc: collects garbage in the Kubo of every member. */
void proxy_repo_gc(struct http_request *rq);

/* Handles repo/stat: replies with the statistics of this peer's Kubo, except that RepoSize and
 * StorageMax are the sums over the Kubo repositories of all members. */
void proxy_repo_stat(struct http_request *rq);

/* ---- arguments.c: options ---- */

/* Reads the boolean option @name or its short form @alias, which may be NULL. An absent option
 * gives @by_default. Returns false after replying 400 if the value is invalid. */
bool proxy_bool_option(struct http_request *rq, const char *name, const char *alias,
		       bool by_default, bool *ret);

/* Returns the value of the option @name or of its short form @alias, or NULL if both are absent.
 * @alias may be NULL. */
const char *proxy_option(const struct http_query *query, const char *name, const char *alias);

/* Parses a boolean as Kubo does, where an empty value means true. Returns 1, 0 or -EINVAL. */
int proxy_parse_bool(const char *text);
