/* kubo_pin_root, a call that consists of several others. */
#include <errno.h>

#include "ipfs/kubo_chain.h"
#include "ipfs/walk/kubo_walk.h"
#include "types/cid_block.h"

struct root_call {
	struct kubo_chain chain;
	int64_t patience_ms;
	struct cid cid;
	struct buf block;
};

static void deinit(void *root)
{
	buf_deinit(&((struct root_call *)root)->block);
}

static void on_hashed(void *arg, int status, const struct err *e)
{
	struct root_call *root = arg;
	struct kubo_chain *chain = &root->chain;

	if (kubo_chain_end_if_failed(chain, status, e))
		return;
	status = kubo_block_pin(chain->call.kubo, &root->cid, root->block.data, root->block.len,
				kubo_chain_end, chain, &chain->request);
	kubo_chain_end_if_failed(chain, status, NULL);
}

/* Kubo would pin damaged bytes under another CID. So it first hashes those that pinfs cannot. */
static void on_block(void *arg, int status, struct buf *data, const struct err *e)
{
	struct root_call *root = arg;
	struct kubo_chain *chain = &root->chain;

	if (kubo_chain_end_if_failed(chain, status, e))
		return;
	root->block = *data;
	*data = (struct buf){ 0 };
	if (cid_block_can_check(&root->cid)) {
		on_hashed(root, 0, NULL);
		return;
	}
	status = kubo_block_put(chain->call.kubo, &root->cid, root->block.data, root->block.len,
				on_hashed, root, &chain->request);
	kubo_chain_end_if_failed(chain, status, NULL);
}

/* A block/put that is cancelled while it waits for the lock can still pin later. The probe of the
 * lock changes nothing, so it does the waiting. */
static void on_unlocked(void *arg, int status, const struct err *e)
{
	struct root_call *root = arg;
	struct kubo_chain *chain = &root->chain;
	struct kubo *kubo = chain->call.kubo;
	const bool is_local = root->patience_ms == 0;

	if (kubo_chain_end_if_failed(chain, status, e))
		return;
	status = kubo_block_get(kubo, &root->cid, is_local,
				is_local ? kubo->cfg.ipfs_request_timeout_ms : root->patience_ms,
				on_block, root, &chain->request);
	kubo_chain_end_if_failed(chain, status, NULL);
}

int kubo_pin_root(struct kubo *kubo, const struct cid *cid, int64_t patience_ms, kubo_done done,
		  void *arg, struct kubo_call **ret_call)
{
	struct root_call *root =
	    kubo_chain_new(kubo, sizeof(*root), "cannot pin the root block", deinit, done, arg);

	if (!root)
		return -ENOMEM;
	root->patience_ms = patience_ms;
	cid_copy(&root->cid, cid);
	return kubo_chain_start(
	    &root->chain, kubo_pin_lock(kubo, on_unlocked, root, &root->chain.request), ret_call);
}
