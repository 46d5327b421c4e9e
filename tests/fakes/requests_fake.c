#include "tests/fakes/requests_fake.h"

#include <errno.h>
#include <stdlib.h>

#include "ipfs/kubo_call.h"
#include "util/container.h"
#include "util/list.h"

struct request {
	struct kubo_call call;
	struct list link;
	struct cid cid;
	bool has_bytes, is_cancelled;
	kubo_data_done done;
};

static struct list requests = { &requests, &requests };
static struct diff_result result;
static unsigned n_running, n_ends;

static void cancel(struct kubo_call *call)
{
	container_of(call, struct request, call)->is_cancelled = true;
}

static int begin(const struct cid *cid, bool has_bytes, kubo_data_done done, void *arg,
		 struct kubo_call **ret_call)
{
	static const struct kubo_call_ops ops = { .cancel = cancel };
	struct request *request = calloc(1, sizeof(*request));

	if (!request)
		abort();
	request->call = (struct kubo_call){ .ops = &ops, .arg = arg };
	request->has_bytes = has_bytes;
	request->done = done;
	cid_copy(&request->cid, cid);
	list_add_tail(&requests, &request->link);
	if (++n_running > result.most_at_once)
		result.most_at_once = n_running;
	*ret_call = &request->call;
	return 0;
}

int kubo_block_get(struct kubo *k, const struct cid *cid, bool local, int64_t timeout_ms,
		   kubo_data_done done, void *arg, struct kubo_call **ret_call)
{
	result.fetched += !local;
	result.transferred += !local;
	return begin(cid, true, done, arg, ret_call);
}

int kubo_block_fetch(struct kubo *k, const struct cid *cid, int64_t timeout_ms, kubo_data_done done,
		     void *arg, struct kubo_call **ret_call)
{
	result.fetched++;
	return begin(cid, false, done, arg, ret_call);
}

static void answer(struct request *request, block_finder find)
{
	struct buf data = BUF_INIT(0);
	struct err e = { 0 };
	size_t n = 0;
	const uint8_t *bytes = find(&request->cid, &n);

	if (request->is_cancelled)
		err_set(&e, -ECANCELED, "context canceled");
	else if (!bytes)
		err_set(&e, -ETIMEDOUT, "timeout");
	else if (request->has_bytes && buf_append(&data, bytes, n) < 0)
		abort();
	list_del(&request->link);
	n_running--;
	request->done(request->call.arg, e.code, &data, &e);
	buf_deinit(&data);
	free(request);
}

static void on_done(void *arg, int status, const struct err *e)
{
	if (n_running > 0 || (status < 0 && (!e || !e->msg[0])))
		abort();
	result.status = status;
	n_ends++;
}

struct diff_result requests_fake_diff(const struct cid *from, const struct cid *to,
				      block_finder find, unsigned rounds_max)
{
	struct kubo kubo = { .base = NULL };
	struct kubo_call *call;

	result = (struct diff_result){ .status = 0 };
	n_ends = 0;
	if (kubo_fetch_diff(&kubo, from, to, NULL, on_done, NULL, &call) < 0)
		abort();
	for (; n_running > 0; result.rounds++) {
		if (result.rounds == rounds_max)
			kubo_cancel(call);
		for (unsigned n = n_running; n > 0; n--)
			answer(container_of(requests.next, struct request, link), find);
	}
	if (n_ends != 1 || kubo.diff_requests > 0 || kubo.diff_bytes > 0)
		abort();
	return result;
}
