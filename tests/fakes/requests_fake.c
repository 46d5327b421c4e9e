#include "tests/fakes/requests_fake.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "ipfs/kubo_call.h"
#include "types/unixfs.h"
#include "util/container.h"
#include "util/list.h"

struct request {
	struct kubo_call call;
	struct list link;
	int status;
	int64_t due_ms;
	struct buf data;
	kubo_data_done done; /* It is NULL for block/put, which uses call.done. */
};

struct requests_fake requests_fake;
static struct list requests = { &requests, &requests };

int64_t fake_mono_ms(void) __asm__("__wrap_clock_mono_ms");

int64_t fake_mono_ms(void)
{
	return requests_fake.now_ms;
}

struct kubo *requests_fake_client(uv_loop_t *loop)
{
	static const char unused[] = "/unix/nonexistent/kubo";
	struct kubo_config cfg = { .ipfs_request_timeout_ms = 300000 };
	struct kubo *kubo;

	if (multiaddr_parse(unused, strlen(unused), &cfg.node_multiaddress, NULL) < 0 ||
	    kubo_new(loop, &cfg, &kubo, NULL) < 0)
		abort();
	return kubo;
}

static void cancel(struct kubo_call *call)
{
	struct request *request = container_of(call, struct request, call);

	request->status = -ECANCELED;
	request->due_ms = requests_fake.now_ms;
}

static int begin(enum request_kind kind, const struct cid *cid, bool is_local, int64_t timeout_ms,
		 kubo_data_done done, void *arg, struct kubo_call **ret_call)
{
	static const struct kubo_call_ops ops = { .cancel = cancel };
	const int64_t answer_ms = REQUESTS_FAKE_ROUND_MS + requests_fake.delay_ms;
	struct request *request;

	if (++requests_fake.n_started == requests_fake.refused)
		return -ENOMEM;
	request = calloc(1, sizeof(*request));
	if (!request || timeout_ms <= 0)
		abort();
	request->call = (struct kubo_call){ .ops = &ops, .arg = arg };
	request->done = done;
	buf_init(&request->data, 0);
	request->status = requests_fake.serve(kind, cid, is_local, &request->data);
	if (timeout_ms < answer_ms)
		request->status = -ETIMEDOUT;
	request->due_ms =
	    requests_fake.now_ms + (request->status == -ETIMEDOUT ? timeout_ms : answer_ms);
	list_add_tail(&requests, &request->link);
	requests_fake.n_by_kind[kind]++;
	requests_fake.n_remote += !is_local;
	if (++requests_fake.n_running > requests_fake.most_running)
		requests_fake.most_running = requests_fake.n_running;
	*ret_call = &request->call;
	return 0;
}

int kubo_block_get(struct kubo *kubo, const struct cid *cid, bool local, int64_t timeout_ms,
		   kubo_data_done done, void *arg, struct kubo_call **ret_call)
{
	return begin(REQUEST_GET, cid, local, timeout_ms, done, arg, ret_call);
}

int kubo_block_stat(struct kubo *kubo, const struct cid *cid, bool local, int64_t timeout_ms,
		    kubo_data_done done, void *arg, struct kubo_call **ret_call)
{
	return begin(REQUEST_STAT, cid, local, timeout_ms, done, arg, ret_call);
}

int kubo_block_get_as_cbor(struct kubo *kubo, const struct cid *cid, kubo_data_done done, void *arg,
			   struct kubo_call **ret_call)
{
	return begin(REQUEST_CBOR, cid, true, kubo->cfg.ipfs_request_timeout_ms, done, arg,
		     ret_call);
}

int kubo_block_put(struct kubo *kubo, const struct cid *cid, const void *data, size_t n,
		   kubo_done done, void *arg, struct kubo_call **ret_call)
{
	const int r =
	    begin(REQUEST_PUT, cid, true, kubo->cfg.ipfs_request_timeout_ms, NULL, arg, ret_call);

	if (r == 0)
		(*ret_call)->done = done;
	return r;
}

/* The request takes as long as its slowest block. */
int kubo_fetch_many(struct kubo *kubo, const struct unixfs_entry *blocks, size_t n,
		    int64_t timeout_ms, kubo_done done, void *arg, struct kubo_call **ret_call)
{
	struct request *request;
	struct cid cid;

	if (!requests_fake.allows_many)
		return -ENOSYS;
	for (size_t i = 0; i < n; i++) {
		if (cid_from_bytes(blocks[i].cid, blocks[i].cid_len, &cid, NULL) < 0 ||
		    (i == 0 &&
		     begin(REQUEST_MANY, &cid, false, timeout_ms, NULL, arg, ret_call) < 0))
			abort();
		request = container_of(*ret_call, struct request, call);
		if (i > 0 && requests_fake.serve(REQUEST_MANY, &cid, false, &request->data) < 0) {
			request->status = -ETIMEDOUT;
			request->due_ms = requests_fake.now_ms + timeout_ms;
		}
	}
	(*ret_call)->done = done;
	return 0;
}

static void answer(struct request *request)
{
	const struct err *reason = NULL;
	struct err e;

	if (request->status < 0) {
		err_sys(&e, request->status, "the request has failed");
		reason = &e;
	}
	list_del(&request->link);
	requests_fake.n_running--;
	if (request->done)
		request->done(request->call.arg, request->status, &request->data, reason);
	else
		request->call.done(request->call.arg, request->status, reason);
	buf_deinit(&request->data);
	free(request);
}

void requests_fake_round(void)
{
	int64_t next_ms = INT64_MAX;

	list_each_entry (const struct request, request, &requests, link)
		next_ms = request->due_ms < next_ms ? request->due_ms : next_ms;
	if (next_ms > requests_fake.now_ms && next_ms < INT64_MAX)
		requests_fake.now_ms = next_ms;
	list_each_entry_safe (struct request, request, &requests, link)
		if (request->due_ms <= requests_fake.now_ms)
			answer(request);
}
