/* Calls that read content: block/get, dag/get and dag/export, whose responses are not JSON. */
#include "ipfs/kubo_block.h"

#include <errno.h>

#include "ipfs/kubo_call.h"
#include "ipfs/kubo_damage.h"
#include "util/container.h"

struct block_call {
	struct kubo_call call;
	kubo_part part; /* NULL: @done gets all @data at the end */
	struct buf data;
	kubo_data_done done;
	kubo_block_answered answered; /* It replaces @done, unless it is NULL. */
	struct cid checked; /* the block that @data must be; undefined for other responses */
};

static int on_bytes(struct kubo_call *call, const void *data, size_t n, struct err *e)
{
	struct block_call *block_call = container_of(call, struct block_call, call);
	int r = block_call->part ? block_call->part(call->arg, data, n)
				 : buf_append(&block_call->data, data, n);

	http_touch(call->req);
	return r < 0 ? err_sys(e, r, "cannot use Kubo's response") : 0;
}

static void block_done(struct kubo_call *call, int status, const struct err *e)
{
	struct block_call *block_call = container_of(call, struct block_call, call);
	struct err damage;

	if (status == 0 && cid_defined(&block_call->checked) &&
	    kubo_damage_check(&block_call->checked, block_call->data.data, block_call->data.len,
			      &damage) < 0) {
		status = damage.code;
		e = &damage;
	}
	if (block_call->answered)
		block_call->answered(call->arg, status, &block_call->data, e,
				     status == -EREMOTEIO && !call->is_refused ? call->error.msg
									       : NULL);
	else
		block_call->done(call->arg, status, &block_call->data, e);
	buf_deinit(&block_call->data);
}

static struct block_call *block_call_new(struct kubo *kubo, const char *path, const struct cid *cid,
					 kubo_data_done done, void *arg)
{
	static const struct kubo_call_ops ops = { .stream = true,
						  .bytes = on_bytes,
						  .done = block_done };
	struct block_call *block_call = kubo_call_new(kubo, sizeof(*block_call), &ops, path, arg);

	if (!block_call)
		return NULL;
	block_call->done = done;
	buf_init(&block_call->data, KUBO_BLOCK_MAX);
	kubo_call_path_cid(&block_call->call, cid);
	return block_call;
}

int kubo_block_request(struct kubo *kubo, enum kubo_block_command command, const struct cid *cid,
		       bool local, int64_t timeout_ms, kubo_block_answered answered, void *arg,
		       struct kubo_call **ret_call)
{
	struct block_call *block_call = block_call_new(
	    kubo, command == KUBO_BLOCK_GET ? "block/get?arg=" : "block/stat?arg=", cid, NULL, arg);

	if (!block_call)
		return -ENOMEM;
	block_call->answered = answered;
	if (command == KUBO_BLOCK_GET)
		cid_copy(&block_call->checked, cid);
	if (local)
		kubo_call_path_raw(&block_call->call, "&offline=true");
	else
		kubo_call_await_others(&block_call->call);
	return kubo_call_start(&block_call->call, timeout_ms, 0, ret_call);
}

int kubo_block_get_as_cbor(struct kubo *kubo, const struct cid *cid, kubo_data_done done, void *arg,
			   struct kubo_call **ret_call)
{
	struct block_call *block_call =
	    block_call_new(kubo, "dag/get?offline=true&output-codec=dag-cbor&arg=", cid, done, arg);

	if (!block_call)
		return -ENOMEM;
	return kubo_call_start(&block_call->call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
}

int kubo_dag_export(struct kubo *kubo, const struct cid *cid, int64_t idle_ms, kubo_part part,
		    kubo_done done, void *arg)
{
	static const struct kubo_call_ops ops = { .stream = true, .bytes = on_bytes };
	struct block_call *block_call =
	    kubo_call_new(kubo, sizeof(*block_call), &ops, "dag/export?arg=", arg);

	if (!block_call)
		return -ENOMEM;
	block_call->part = part;
	block_call->call.done = done;
	kubo_call_path_cid(&block_call->call, cid);
	kubo_call_path_raw(&block_call->call, "&offline=true");
	return kubo_call_start(&block_call->call, 0, idle_ms, NULL);
}
