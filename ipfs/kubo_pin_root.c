/* kubo_pin_root, a call that consists of three others. */
#include <errno.h>
#include <stdlib.h>

#include "ipfs/kubo_call.h"
#include "ipfs/kubo_walk.h"
#include "util/container.h"

struct root_call {
	struct kubo_call call;
	struct kubo_call *request;
	bool is_cancelled;
	int64_t patience_ms;
	struct cid cid;
	struct buf block;
};

/* @e may be NULL. */
static void end(void *arg, int status, const struct err *e)
{
	struct root_call *root = arg;
	struct err reason;

	if (status < 0 && !e) {
		err_sys(&reason, status, "cannot pin %.200s", cid_text(&root->cid).s);
		e = &reason;
	}
	root->call.done(root->call.arg, status, status < 0 ? e : NULL);
	buf_deinit(&root->block);
	free(root);
}

/* Ends the call and returns true if its last request has failed, or it was cancelled. */
static bool end_if_failed(struct root_call *root, int status, const struct err *e)
{
	if (status < 0)
		end(root, status, e);
	else if (root->is_cancelled)
		end(root, -ECANCELED, NULL);
	else
		return false;
	return true;
}

static void on_block(void *arg, int status, struct buf *data, const struct err *e)
{
	struct root_call *root = arg;

	if (end_if_failed(root, status, e))
		return;
	root->block = *data;
	*data = (struct buf){ 0 };
	end_if_failed(root,
		      kubo_block_pin(root->call.kubo, &root->cid, root->block.data, root->block.len,
				     end, root, &root->request),
		      NULL);
}

/* A block/put that is cancelled while it waits for the lock can still pin later. The probe of the
 * lock changes nothing, so it does the waiting. */
static void on_unlocked(void *arg, int status, const struct err *e)
{
	struct root_call *root = arg;
	struct kubo *kubo = root->call.kubo;
	const bool is_local = root->patience_ms == 0;
	int r;

	if (end_if_failed(root, status, e))
		return;
	if (!kubo_pin_root_fetches(&root->cid))
		r = kubo_block_get(kubo, &root->cid, is_local,
				   is_local ? kubo->cfg.ipfs_request_timeout_ms : root->patience_ms,
				   on_block, root, &root->request);
	else
		r = kubo_pin_add(kubo, &root->cid, -1, is_local, NULL, NULL, end, root,
				 &root->request);
	end_if_failed(root, r, NULL);
}

static void cancel(struct kubo_call *call)
{
	struct root_call *root = container_of(call, struct root_call, call);

	root->is_cancelled = true;
	kubo_cancel(root->request);
}

int kubo_pin_root(struct kubo *kubo, const struct cid *cid, int64_t patience_ms, kubo_done done,
		  void *arg, struct kubo_call **ret_call)
{
	static const struct kubo_call_ops ops = { .cancel = cancel };
	struct root_call *root = calloc(1, sizeof(*root));
	int r;

	if (!root)
		return -ENOMEM;
	root->call = (struct kubo_call){ .kubo = kubo, .ops = &ops, .done = done, .arg = arg };
	root->patience_ms = patience_ms;
	cid_copy(&root->cid, cid);
	r = kubo_pin_lock(kubo, on_unlocked, root, &root->request);
	if (r < 0)
		free(root);
	else if (ret_call)
		*ret_call = &root->call;
	return r;
}
