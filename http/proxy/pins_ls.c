/* pin/ls: lists the pinset in Kubo's format. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/options.h"
#include "http/proxy/proxy.h"
#include "store/pinset.h"
#include "util/container.h"
#include "util/json_write.h"

enum {
	LS_RECURSIVE = 1 << PIN_MODE_RECURSIVE,
	LS_DIRECT = 1 << PIN_MODE_DIRECT
};

struct pins_ls {
	struct http_request *rq;
	struct pin pin;
	uint64_t after; /* serial of the last pin that was read */
	unsigned modes;
	const char *name; /* part of the name; NULL: any name */
	bool names, lines, begun, ended, any;
	struct arguments *given; /* none: all pins */
	size_t at;
	struct buf *out; /* of this turn, like @e */
	struct err *e;
};

/* Writes "CID":{"Type":"recursive"} as a member, or {"Cid":"CID","Type":"recursive"} as a line. */
static int pins_write(struct pins_ls *x, struct buf *out)
{
	int r = buf_str(out, x->lines ? "{\"Cid\":" : x->any ? "," : "");

	if (r == 0)
		r = proxy_write_cid(x->rq, &x->pin.cid, out);
	if (r == 0)
		r = json_print(out, x->lines ? ",\"Type\":%s" : ":{\"Type\":%s",
			       pin_mode_name(pin_mode(&x->pin)));
	if (r == 0 && x->names)
		r = json_print(out, ",\"Name\":%t", x->pin.name.p, x->pin.name.n);
	x->any = true;
	return r < 0 ? r : buf_str(out, x->lines ? "}\n" : "}");
}

static bool pins_is_wanted(const struct pins_ls *x)
{
	return x->pin.type != PIN_TYPE_SHARD && x->pin.type != PIN_TYPE_CLUSTERDAG &&
	       (x->modes & 1u << pin_mode(&x->pin)) &&
	       (!x->name || (x->pin.name.n > 0 &&
			     memmem(x->pin.name.p, x->pin.name.n, x->name, strlen(x->name))));
}

static int pins_write_row(void *arg, const struct pin_row *row)
{
	struct pins_ls *x = arg;
	int r = pinset_decode(row, &x->pin, x->e);

	if (r == 0 && pins_is_wanted(x))
		r = pins_write(x, x->out);
	return r < 0 ? r : x->out->len >= HTTP_PAGE_BYTES;
}

static int pins_write_given(struct pins_ls *x, const struct store_txn *t)
{
	struct pin_row row;
	int r = 0;

	for (; r >= 0 && x->at < x->given->n; x->at++) {
		r = pinset_find(t, &x->given->cids[x->at], &row);
		r = r == -ENOENT ? 0 /* removed meanwhile */
		    : r < 0      ? r
				 : pins_write_row(x, &row);
	}
	return r < 0 ? r : 0;
}

static int pins_ls_next(struct http_request *rq, struct buf *out, struct err *e)
{
	struct pins_ls *x = rq->arg;
	struct store_txn *t;
	int r;

	if (!x->begun && !x->lines && buf_str(out, "{\"Keys\":{") < 0)
		return -ENOMEM;
	x->begun = true;
	r = store_read(cluster_store(rq->cluster), &t);
	if (r < 0)
		return r;
	x->out = out;
	x->e = e;
	if (x->given->n > 0)
		r = pins_write_given(x, t);
	else if (x->modes != 0) /* the cluster has no indirect pins */
		r = pinset_turn(t, false, &x->after, pins_write_row, x);
	store_read_end(t);
	return r == 0 && !x->lines ? buf_str(out, "}}\n") : r;
}

static void pins_ls_free(void *arg)
{
	struct pins_ls *x = arg;

	arguments_free(x->given);
	pin_deinit(&x->pin);
	free(x);
}

/* All arguments must be pinned with one of the requested types. */
static bool pins_ls_check(struct http_request *rq, const struct pins_ls *x)
{
	struct store_txn *t;
	int r = store_read(cluster_store(rq->cluster), &t);

	if (r < 0) {
		http_fail_with(rq, r, NULL);
		return false;
	}
	for (size_t i = 0; r == 0 && i < x->given->n; i++) {
		enum pin_mode mode = PIN_MODE_RECURSIVE;

		r = proxy_find_mode(t, &x->given->cids[i], &mode);
		if (r == 0 && !(x->modes & 1u << mode))
			r = -ENOENT;
		if (r < 0)
			http_fail(rq, 500, "path '%.200s' is not pinned", x->given->texts[i]);
	}
	store_read_end(t);
	return r == 0;
}

static bool parse_options(struct http_request *rq, struct pins_ls *x)
{
	const char *type = proxy_option(&rq->query, "type", "t");
	bool quiet;

	if (!proxy_check_cid_base(rq))
		return false;
	if (!type || !*type || strcmp(type, "all") == 0)
		x->modes = LS_RECURSIVE | LS_DIRECT;
	else if (strcmp(type, "recursive") == 0)
		x->modes = LS_RECURSIVE;
	else if (strcmp(type, "direct") == 0)
		x->modes = LS_DIRECT;
	else if (strcmp(type, "indirect") != 0) { /* a cluster has no indirect pins */
		http_fail(rq, 500,
			  "invalid type '%.100s', must be one of {direct, indirect, recursive, "
			  "all}",
			  type);
		return false;
	}
	x->name = proxy_option(&rq->query, "name", "n");
	if (x->name && !*x->name)
		x->name = NULL;
	if (!proxy_bool_option(rq, "names", NULL, false, &x->names) ||
	    !proxy_bool_option(rq, "stream", "s", false, &x->lines) ||
	    !proxy_bool_option(rq, "quiet", "q", false, &quiet))
		return false;
	x->names = x->names || x->name;
	return true;
}

static void pins_ls(struct http_request *rq, const struct arguments *a)
{
	struct arguments *given = rq->arg;
	struct pins_ls *x = http_arg_new(rq, sizeof(*x), pins_ls_free);

	if (!x)
		return;
	x->rq = rq;
	x->given = given;
	pin_init(&x->pin);
	if (!parse_options(rq, x) || !pins_ls_check(rq, x))
		return;
	if (x->lines)
		headers_add(&rq->headers, "X-Chunked-Output", "1");
	http_reply_stream(rq, pins_ls_next, true);
}

void proxy_pin_ls(struct http_request *rq)
{
	arguments_take(rq, pins_ls);
}
