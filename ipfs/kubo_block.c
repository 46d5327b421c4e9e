/* Calls that read content: block/get and dag/export, whose responses are not JSON, and dag/stat. */
#include <errno.h>

#include "ipfs/kubo_call.h"
#include "util/container.h"

struct block_call {
	struct kubo_call call;
	kubo_part part; /* NULL: @done gets all @data at the end */
	struct buf data;
	kubo_data_done done;
};

static int on_bytes(struct kubo_call *c, const void *p, size_t n, struct err *e)
{
	struct block_call *x = container_of(c, struct block_call, call);
	int r = x->part ? x->part(c->arg, p, n) : buf_append(&x->data, p, n);

	http_touch(c->req);
	return r < 0 ? err_sys(e, r, "cannot use Kubo's response") : 0;
}

static void block_done(struct kubo_call *c, int status, const struct err *e)
{
	struct block_call *x = container_of(c, struct block_call, call);

	x->done(c->arg, status, &x->data, e);
	buf_deinit(&x->data);
}

static struct block_call *block_call_new(struct kubo *k, const char *path, const struct cid *cid,
					 kubo_data_done done, void *arg)
{
	static const struct kubo_call_ops ops = { .stream = true,
						  .bytes = on_bytes,
						  .done = block_done };
	struct block_call *x = kubo_call_new(k, sizeof(*x), &ops, path, arg);

	if (!x)
		return NULL;
	x->done = done;
	buf_init(&x->data, KUBO_BLOCK_MAX);
	kubo_call_path_cid(&x->call, cid);
	return x;
}

int kubo_block_get(struct kubo *k, const struct cid *cid, bool local, int64_t timeout_ms,
		   kubo_data_done done, void *arg, struct kubo_call **ret_call)
{
	struct block_call *x = block_call_new(k, "block/get?arg=", cid, done, arg);

	if (!x)
		return -ENOMEM;
	if (local)
		kubo_call_path_raw(&x->call, "&offline=true");
	return kubo_call_start(&x->call, timeout_ms, 0, ret_call);
}

int kubo_block_fetch(struct kubo *k, const struct cid *cid, int64_t timeout_ms, kubo_data_done done,
		     void *arg, struct kubo_call **ret_call)
{
	struct block_call *x = block_call_new(k, "block/stat?arg=", cid, done, arg);

	return x ? kubo_call_start(&x->call, timeout_ms, 0, ret_call) : -ENOMEM;
}

int kubo_dag_export(struct kubo *k, const struct cid *cid, int64_t idle_ms, kubo_part part,
		    kubo_done done, void *arg)
{
	static const struct kubo_call_ops ops = { .stream = true, .bytes = on_bytes };
	struct block_call *x = kubo_call_new(k, sizeof(*x), &ops, "dag/export?arg=", arg);

	if (!x)
		return -ENOMEM;
	x->part = part;
	x->call.done = done;
	kubo_call_path_cid(&x->call, cid);
	kubo_call_path_raw(&x->call, "&offline=true");
	return kubo_call_start(&x->call, 0, idle_ms, NULL);
}

struct dag_call {
	struct kubo_call call;
	kubo_progress progress;
	uint64_t blocks;
};

/* The response has a value for each block. */
static int on_block_read(struct kubo_call *c, json_t *v, struct err *e)
{
	struct dag_call *x = container_of(c, struct dag_call, call);

	http_touch(c->req);
	x->progress(c->arg, ++x->blocks);
	return 0;
}

int kubo_dag_find(struct kubo *k, const struct cid *cid, kubo_progress progress, kubo_done done,
		  void *arg, struct kubo_call **ret_call)
{
	static const struct kubo_call_ops ops = { .stream = true, .value = on_block_read };
	struct dag_call *x =
	    kubo_call_new(k, sizeof(*x), &ops, "dag/stat?offline=true&progress=true&arg=", arg);

	if (!x)
		return -ENOMEM;
	x->call.done = done;
	x->progress = progress;
	kubo_call_path_cid(&x->call, cid);
	return kubo_call_start(&x->call, 0, k->cfg.pin_timeout_ms, ret_call);
}
