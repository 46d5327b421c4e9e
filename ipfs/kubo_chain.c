#include "ipfs/kubo_chain.h"

#include <errno.h>
#include <stdlib.h>

#include "util/container.h"

static void cancel(struct kubo_call *call)
{
	struct kubo_chain *chain = container_of(call, struct kubo_chain, call);

	chain->is_cancelled = true;
	kubo_cancel(chain->request);
}

void *kubo_chain_new(struct kubo *kubo, size_t size, const char *failure, void (*deinit)(void *),
		     kubo_done done, void *arg)
{
	static const struct kubo_call_ops ops = { .cancel = cancel };
	struct kubo_chain *chain = calloc(1, size);

	if (!chain)
		return NULL;
	chain->call = (struct kubo_call){ .kubo = kubo, .ops = &ops, .done = done, .arg = arg };
	chain->failure = failure;
	chain->deinit = deinit;
	return chain;
}

static void free_chain(struct kubo_chain *chain)
{
	chain->deinit(chain);
	free(chain);
}

int kubo_chain_start(struct kubo_chain *chain, int r, struct kubo_call **ret_call)
{
	if (r < 0)
		free_chain(chain);
	else if (ret_call)
		*ret_call = &chain->call;
	return r;
}

void kubo_chain_end(void *arg, int status, const struct err *e)
{
	struct kubo_chain *chain = arg;
	struct err reason;

	if (status < 0 && !e) {
		err_sys(&reason, status, "%s", chain->failure);
		e = &reason;
	}
	chain->call.done(chain->call.arg, status, status < 0 ? e : NULL);
	free_chain(chain);
}

bool kubo_chain_end_if_failed(struct kubo_chain *chain, int status, const struct err *e)
{
	if (status < 0)
		kubo_chain_end(chain, status, e);
	else if (chain->is_cancelled)
		kubo_chain_end(chain, -ECANCELED, NULL);
	else
		return false;
	return true;
}
