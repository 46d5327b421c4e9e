/*
 * Any answer of Kubo to each call, without a network: the call ends exactly once, with a result or
 * a reason. The first byte selects the call, the second the status and the trailer, the third the
 * size of the pieces.
 */
#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "ipfs/http.h"
#include "ipfs/kubo_block.h"
#include "ipfs/kubo_damage.h"
#include "ipfs/kubo_swarm.h"
#include "ipfs/kubo_version.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void check(bool holds)
{
	if (!holds)
		abort();
}

/* ---- in place of ipfs/http.c: one request at a time ---- */

struct http_req {
	struct http_limits limits;
	const struct http_ops *ops;
	void *arg;
	bool over;
};

static struct http_req current;

int http_new(uv_loop_t *loop, const char *socket, const char *connect_to, const char *authorization,
	     struct http **ret)
{
	*ret = (struct http *)&current;
	return 0;
}

void http_close(struct http *h, void (*closed)(void *arg), void *arg)
{
	closed(arg);
}

int http_post(struct http *h, const char *url, const struct http_file *file,
	      const struct http_limits *limits, const struct http_ops *ops, void *arg,
	      struct http_req **ret)
{
	current = (struct http_req){ .limits = *limits, .ops = ops, .arg = arg };
	*ret = &current;
	return 0;
}

void http_cancel(struct http_req *r)
{
	r->over = true;
}

bool http_is_over(const struct http_req *r)
{
	return r->over;
}

void http_touch(struct http_req *r)
{
}

void http_end_within(struct http_req *r, int64_t ms)
{
}

/* Requests with a body of any length are not part of this target. */
int http_forward(struct http *h, const char *url, const struct http_forward *f,
		 const struct http_limits *limits, const struct http_ops *ops, void *arg,
		 struct http_req **ret)
{
	abort();
}

void http_continue(struct http_req *r)
{
	abort();
}

static void answer(const struct http_answer *a, const uint8_t *p, size_t n, size_t step)
{
	struct http_req *r = &current;
	struct err e = { 0 };
	int status = 0;

	if (r->limits.body_max && n > r->limits.body_max)
		status = err_set(&e, -EFBIG, "too long");
	for (size_t at = 0; status == 0 && at < n; at += step)
		status = r->ops->body(r->arg, a->code, p + at, n - at < step ? n - at : step, &e);
	check(status == 0 || e.code == status);
	r->over = true;
	r->ops->done(r->arg, status, a, &e);
}

/* ---- the calls ---- */

struct result {
	unsigned done;
	int status;
	uint64_t each, number; /* number of callbacks, and their results */
};

static void end(struct result *r, int status, const struct err *e)
{
	r->done++;
	r->status = status;
	check(status == 0 || (e && e->code == status && e->msg[0]));
}

static void on_done(void *arg, int status, const struct err *e)
{
	end(arg, status, e);
}

static void on_id(void *arg, int status, const struct kubo_id *id, const struct err *e)
{
	struct result *r = arg;

	end(r, status, e);
	check((status == 0) == (id != NULL));
	for (size_t i = 0; id && i < id->n_addresses; i++)
		r->number += strlen(id->addresses[i]);
	check(!id || !kubo_version_is_before(id->agent, "0.0.0"));
	r->each = id ? strlen(id->id) + strlen(id->agent) : 0;
}

static void on_repo(void *arg, int status, const struct kubo_repo *repo, const struct err *e)
{
	struct result *r = arg;

	end(r, status, e);
	check((status == 0) == (repo != NULL));
	r->number = repo ? repo->repo_size ^ repo->storage_max ^ repo->num_objects : 0;
}

static void on_kind(void *arg, int status, enum kubo_pin_kind kind, const struct err *e)
{
	struct result *r = arg;

	end(r, status, e);
	r->number = kind;
}

static void on_progress(void *arg, const struct kubo_progress_report *report)
{
	struct result *r = arg;

	check(report->blocks > r->number && report->bytes <= INT64_MAX);
	r->each++;
	r->number = report->blocks;
}

static void on_data(void *arg, int status, struct buf *data, const struct err *e)
{
	struct result *r = arg;

	end(r, status, e);
	r->number = data->len;
}

static void on_stat(void *arg, int status, struct buf *data, const struct err *e, const char *words)
{
	enum kubo_damage_kind kind;

	check(!words || !kubo_damage_classify(words, &kind) ||
	      (status == -EREMOTEIO && kind != KUBO_DAMAGE_MISSING));
	on_data(arg, status, data, e);
}

/* Only the content of the CID "hi" passes as that block. */
static void on_block(void *arg, int status, struct buf *data, const struct err *e,
		     const char *words)
{
	check(status < 0 || (data->len == 2 && memcmp(data->data, "hi", 2) == 0));
	on_stat(arg, status, data, e, words);
}

static void on_pin(void *arg, const struct cid *cid)
{
	struct result *r = arg;

	check(cid_defined(cid));
	r->each++;
	r->number += cid->len;
}

static void on_gc(void *arg, const char *key, const char *error)
{
	struct result *r = arg;

	check(key || error);
	r->each++;
	r->number += key ? strlen(key) : 0;
}

static void on_command(void *arg, const struct kubo_command *c)
{
	struct result *r = arg;

	r->each++;
	r->number += c->id + strlen(c->name) + (c->argument ? strlen(c->argument) : 0);
}

static void on_commands(void *arg, int status, uint64_t last, const struct err *e)
{
	end(arg, status, e);
}

static void on_bytes(void *arg, int status, uint64_t bytes, const struct err *e)
{
	struct result *r = arg;

	r->number += bytes;
	end(arg, status, e);
}

static void on_wanted(void *arg, int status, const struct cid *blocks, size_t n,
		      const struct err *e)
{
	struct result *r = arg;

	check(n <= (status < 0 ? 0 : KUBO_WANTED_MAX));
	for (size_t i = 0; i < n; i++)
		check(cid_defined(&blocks[i]));
	r->number += n;
	end(arg, status, e);
}

static void on_listener(void *arg, int status, const struct multiaddr *address, const struct err *e)
{
	check(status < 0 || multiaddr_is_plain_tcp(address));
	end(arg, status, e);
}

static int start(struct kubo *k, uint8_t call, struct result *r)
{
	static const struct cid cid = { .len = 6, .bytes = { 1, 0x55, 0, 2, 'h', 'i' } };
	static const struct multiaddr address = { .len = 8, .bytes = { 4, 127, 0, 0, 1, 6, 0, 1 } };
	static const struct peerid node = { .len = 4, .bytes = { 0, 2, 'h', 'i' } };

	switch (call % 20) {
	case 0:
		return kubo_id(k, on_id, r, NULL);
	case 1:
		return kubo_repo_stat(k, on_repo, r, NULL);
	case 2:
		return kubo_pin_add(k, &cid, -1, false, "name", on_progress, on_done, r, NULL);
	case 3:
		return kubo_pin_lock(k, on_done, r, NULL);
	case 4:
		return kubo_pin_rm(k, &cid, on_done, r, NULL);
	case 5:
		return kubo_pin_ls_one(k, &cid, KUBO_RECURSIVE, on_kind, r, NULL);
	case 6:
		return kubo_pin_ls(k, KUBO_RECURSIVE, on_pin, on_done, r, NULL);
	case 7:
		return kubo_swarm_connect(k, &address, 1, on_done, r, NULL);
	case 8:
		return kubo_repo_gc(k, on_gc, on_done, r, NULL);
	case 9:
		return kubo_commands(k, on_command, on_commands, r, NULL);
	case 10:
		return kubo_has_received(k, &node, on_done, r, NULL);
	case 11:
		return kubo_block_request(k, KUBO_BLOCK_GET, &cid, true, 1, on_block, r, NULL);
	case 12:
		return kubo_block_request(k, KUBO_BLOCK_STAT, &cid, true, 1, on_stat, r, NULL);
	case 13:
		return kubo_block_get_as_cbor(k, &cid, on_data, r, NULL);
	case 14:
		return kubo_block_pin(k, &cid, "hi", 2, on_done, r, NULL);
	case 15:
		return kubo_repo_verify(k, on_done, r, NULL);
	case 17:
		return kubo_swarm_probe(k, &address, 1, &node, on_done, r, NULL);
	case 18:
		return kubo_swarm_listener(k, on_listener, r, NULL);
	case 19:
		return kubo_wanted_blocks(k, on_wanted, r, NULL);
	default:
		return kubo_bytes_from(k, &node, on_bytes, r, NULL);
	}
}

static struct result run(struct kubo *k, const uint8_t *data, size_t n, size_t step)
{
	const struct http_answer a = { .code = data[1] & 1 ? 500 : 200,
				       .stream_error = data[1] & 2 ? "it broke" : NULL };
	struct result r = { 0 };

	check(start(k, data[0], &r) == 0);
	check(r.done == 0);
	answer(&a, data + 3, n - 3, step);
	check(r.done == 1);
	return r;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static const char node[] = "/ip4/127.0.0.1/tcp/5001";
	struct kubo_config cfg = { 0 };
	struct result a, b;
	struct kubo *k;

	if (n < 3)
		return 0;
	check(multiaddr_parse(node, strlen(node), &cfg.node_multiaddress, NULL) == 0);
	check(kubo_new(NULL, &cfg, &k, NULL) == 0);
	a = run(k, data, n, n);
	b = run(k, data, n, data[2] + 1u);
	/* An answer with two errors reports the first that is noticed, which depends on the pieces.
	 */
	check((a.status < 0) == (b.status < 0));
	check(a.status < 0 || (a.each == b.each && a.number == b.number));
	kubo_close(k, NULL, NULL);
	return 0;
}
