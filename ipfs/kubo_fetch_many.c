/*
 * kubo_fetch_many, a call that consists of two others. No RPC of Kubo takes a list of blocks to
 * fetch at the same time. So the call stores a folder that links to the blocks, and lists its links
 * (refs), for which Kubo gets them all in one session. The folder is left to the garbage
 * collection.
 */
#include <errno.h>
#include <stdlib.h>

#include "ipfs/kubo_call.h"
#include "types/unixfs_write.h"
#include "util/container.h"

struct many_call {
	struct kubo_call call;
	struct kubo_call *request;
	bool is_cancelled;
	int64_t timeout_ms;
	struct cid cid;
	struct buf folder;
};

static void end(void *arg, int status, const struct err *e)
{
	struct many_call *many = arg;

	many->call.done(many->call.arg, status, e);
	buf_deinit(&many->folder);
	free(many);
}

/* {"Ref":"bafy...","Err":""} for each block. */
static int refs_value(struct kubo_call *call, json_t *value, struct err *e)
{
	const char *error = json_string_value(json_object_get(value, "Err"));

	return error && *error ? err_set(e, -EREMOTEIO, "%.256s", error) : 0;
}

static int start_refs(struct many_call *many)
{
	static const struct kubo_call_ops ops = { .stream = true, .value = refs_value };
	struct kubo_call *call =
	    kubo_call_new(many->call.kubo, sizeof(*call), &ops, "refs?arg=", many);

	if (!call)
		return -ENOMEM;
	call->done = end;
	kubo_call_path_cid(call, &many->cid);
	kubo_call_await_others(call);
	return kubo_call_start(call, many->timeout_ms, 0, &many->request);
}

static void on_stored(void *arg, int status, const struct err *e)
{
	struct many_call *many = arg;
	struct err reason;

	if (status < 0) {
		end(many, status, e);
		return;
	}
	status = many->is_cancelled ? -ECANCELED : start_refs(many);
	if (status < 0)
		end(many, err_sys(&reason, status, "cannot ask Kubo for blocks"), &reason);
}

static void cancel(struct kubo_call *call)
{
	struct many_call *many = container_of(call, struct many_call, call);

	many->is_cancelled = true;
	kubo_cancel(many->request);
}

int kubo_fetch_many(struct kubo *kubo, const struct unixfs_entry *blocks, size_t n,
		    int64_t timeout_ms, kubo_done done, void *arg, struct kubo_call **ret_call)
{
	static const struct kubo_call_ops ops = { .cancel = cancel };
	struct many_call *many = calloc(1, sizeof(*many));
	int r;

	if (!many)
		return -ENOMEM;
	many->call = (struct kubo_call){ .kubo = kubo, .ops = &ops, .done = done, .arg = arg };
	many->timeout_ms = timeout_ms;
	r = unixfs_write_plain(blocks, n, &(const struct unixfs){ .mode = 0 }, &many->folder);
	if (r == 0) {
		cid_of_block(CODEC_DAG_PB, many->folder.data, many->folder.len, &many->cid);
		r = kubo_block_put(kubo, &many->cid, many->folder.data, many->folder.len, on_stored,
				   many, &many->request);
	}
	if (r < 0) {
		buf_deinit(&many->folder);
		free(many);
	} else if (ret_call) {
		*ret_call = &many->call;
	}
	return r;
}
