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
	struct arguments *given; /* without arguments, all pins are listed */
	size_t at;
	struct buf *out; /* @out and @e are valid during one turn */
	struct err *e;
};

/* Writes "CID":{"Type":"recursive"} as a member, or {"Cid":"CID","Type":"recursive"} as a line. */
static int pins_write(struct pins_ls *listing, struct buf *out)
{
	const char *comma = listing->any ? "," : "";
	int r = buf_str(out, listing->lines ? "{\"Cid\":" : comma);

	listing->any = true;
	if (r < 0)
		return r;
	r = proxy_write_cid(listing->rq, &listing->pin.cid, out);
	if (r < 0)
		return r;
	r = json_print(out, listing->lines ? ",\"Type\":%s" : ":{\"Type\":%s",
		       pin_mode_name(pin_mode(&listing->pin)));
	if (r < 0)
		return r;
	if (listing->names) {
		r = json_print(out, ",\"Name\":%t", listing->pin.name.p, listing->pin.name.n);
		if (r < 0)
			return r;
	}
	return buf_str(out, listing->lines ? "}\n" : "}");
}

static bool pins_is_wanted(const struct pins_ls *listing)
{
	return listing->pin.type != PIN_TYPE_SHARD && listing->pin.type != PIN_TYPE_CLUSTERDAG &&
	       (listing->modes & 1u << pin_mode(&listing->pin)) &&
	       (!listing->name ||
		(listing->pin.name.n > 0 && memmem(listing->pin.name.p, listing->pin.name.n,
						   listing->name, strlen(listing->name))));
}

static int pins_write_row(void *arg, const struct pin_row *row)
{
	struct pins_ls *listing = arg;
	int r = pinset_decode(row, &listing->pin, listing->e);

	if (r == 0 && pins_is_wanted(listing))
		r = pins_write(listing, listing->out);
	return r < 0 ? r : listing->out->len >= HTTP_PAGE_BYTES;
}

static int pins_write_given(struct pins_ls *listing, const struct store_txn *txn)
{
	for (; listing->at < listing->given->n; listing->at++) {
		struct pin_row row;
		int r = pinset_find(txn, &listing->given->cids[listing->at], &row);

		if (r == -ENOENT) /* The pin was removed meanwhile. */
			continue;
		if (r < 0)
			return r;
		r = pins_write_row(listing, &row);
		if (r < 0)
			return r;
	}
	return 0;
}

static int pins_ls_next(struct http_request *rq, struct buf *out, struct err *e)
{
	struct pins_ls *listing = rq->arg;
	struct store_txn *txn;
	int r;

	if (!listing->begun && !listing->lines && buf_str(out, "{\"Keys\":{") < 0)
		return -ENOMEM;
	listing->begun = true;
	r = store_read(cluster_store(rq->cluster), &txn);
	if (r < 0)
		return r;
	listing->out = out;
	listing->e = e;
	if (listing->given->n > 0)
		r = pins_write_given(listing, txn);
	else if (listing->modes != 0) /* the cluster has no indirect pins */
		r = pinset_turn(txn, false, &listing->after, pins_write_row, listing);
	store_read_end(txn);
	return r == 0 && !listing->lines ? buf_str(out, "}}\n") : r;
}

static void pins_ls_free(void *arg)
{
	struct pins_ls *listing = arg;

	arguments_free(listing->given);
	pin_deinit(&listing->pin);
	free(listing);
}

/* All arguments must be pinned with one of the requested types. */
static bool pins_ls_check(struct http_request *rq, const struct pins_ls *listing)
{
	struct store_txn *txn;
	int r = store_read(cluster_store(rq->cluster), &txn);

	if (r < 0) {
		http_fail_with(rq, r, NULL);
		return false;
	}
	for (size_t i = 0; r == 0 && i < listing->given->n; i++) {
		enum pin_mode mode = PIN_MODE_RECURSIVE;

		r = proxy_find_mode(txn, &listing->given->cids[i], &mode);
		if (r == 0 && !(listing->modes & 1u << mode))
			r = -ENOENT;
		if (r < 0)
			http_fail(rq, 500, "path '%.200s' is not pinned", listing->given->texts[i]);
	}
	store_read_end(txn);
	return r == 0;
}

static bool parse_options(struct http_request *rq, struct pins_ls *listing)
{
	const char *type = proxy_option(&rq->query, "type", "t");
	bool quiet;

	if (!proxy_check_cid_base(rq))
		return false;
	if (!type || !*type || strcmp(type, "all") == 0)
		listing->modes = LS_RECURSIVE | LS_DIRECT;
	else if (strcmp(type, "recursive") == 0)
		listing->modes = LS_RECURSIVE;
	else if (strcmp(type, "direct") == 0)
		listing->modes = LS_DIRECT;
	else if (strcmp(type, "indirect") != 0) { /* a cluster has no indirect pins */
		http_fail(rq, 500,
			  "invalid type '%.100s', must be one of {direct, indirect, recursive, "
			  "all}",
			  type);
		return false;
	}
	listing->name = proxy_option(&rq->query, "name", "n");
	if (listing->name && !*listing->name)
		listing->name = NULL;
	if (!proxy_bool_option(rq, "names", NULL, false, &listing->names) ||
	    !proxy_bool_option(rq, "stream", "s", false, &listing->lines) ||
	    !proxy_bool_option(rq, "quiet", "q", false, &quiet))
		return false;
	listing->names = listing->names || listing->name;
	return true;
}

static void pins_ls(struct http_request *rq, const struct arguments *args)
{
	struct arguments *given = rq->arg;
	struct pins_ls *listing = http_arg_new(rq, sizeof(*listing), pins_ls_free);

	if (!listing)
		return;
	listing->rq = rq;
	listing->given = given;
	pin_init(&listing->pin);
	if (!parse_options(rq, listing) || !pins_ls_check(rq, listing))
		return;
	if (listing->lines)
		headers_add(&rq->headers, "X-Chunked-Output", "1");
	http_reply_stream(rq, pins_ls_next, true);
}

void proxy_pin_ls(struct http_request *rq)
{
	arguments_take(rq, pins_ls);
}
