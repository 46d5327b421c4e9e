#include "types/rpc_holes.h"

#include <errno.h>

#include "types/msgpack.h"

bool cid_run_next(struct cid_run *run, struct cid *ret)
{
	const int len = run->len > 0 ? cid_prefix_len(run->data, run->len, NULL) : 0;

	if (len <= 0 || cid_from_bytes(run->data, (size_t)len, ret, NULL) < 0)
		return false;
	run->data += len;
	run->len -= (size_t)len;
	return true;
}

int cid_run_count(struct cid_run run)
{
	struct cid cid;
	int n = 0;

	while (cid_run_next(&run, &cid))
		n++;
	return run.len == 0 ? n : -EBADMSG;
}

static const struct mp_field request_fields[] = {
	MP_LIST("b", struct rpc_holes_request, blocks.data, blocks.len, MP_BYTES),
	MP_VALUE("c", struct rpc_holes_request, copy, MP_CID),
	MP_VALUE("f", struct rpc_holes_request, first, MP_UINT),
	MP_VALUE("n", struct rpc_holes_request, has_news, MP_BOOL),
	MP_VALUE("g", struct rpc_holes_request, damage_report_digest, MP_UINT),
	MP_VALUE("w", struct rpc_holes_request, wants_damage_report, MP_BOOL),
	{ 0 },
};
static const struct mp_field request_type = { .name = "question about holes",
					      .kind = MP_STRUCT,
					      .fields = request_fields,
					      .size = sizeof(struct rpc_holes_request) };

static const struct mp_field reply_fields[] = {
	MP_LIST("s", struct rpc_holes_reply, supplies, n_supplies, MP_BYTES),
	MP_VALUE("u", struct rpc_holes_reply, is_usable, MP_BOOL),
	MP_VALUE("n", struct rpc_holes_reply, n_holes, MP_UINT),
	MP_VALUE("d", struct rpc_holes_reply, digest, MP_UINT),
	MP_LIST("h", struct rpc_holes_reply, holes.data, holes.len, MP_BYTES),
	MP_LIST("l", struct rpc_holes_reply, damage_report.data, damage_report.len, MP_BYTES),
	MP_VALUE("g", struct rpc_holes_reply, damage_report_digest, MP_UINT),
	MP_VALUE("o", struct rpc_holes_reply, is_on_demand, MP_BOOL),
	{ 0 },
};
static const struct mp_field reply_type = { .name = "answer about holes",
					    .kind = MP_STRUCT,
					    .fields = reply_fields,
					    .size = sizeof(struct rpc_holes_reply) };

int rpc_holes_request_encode(const struct rpc_holes_request *request, struct buf *out)
{
	return mp_write(&request_type, request, out);
}

int rpc_holes_request_decode(const uint8_t *data, size_t n, struct rpc_holes_request *ret,
			     struct err *e)
{
	int r = mp_read(&request_type, data, n, NULL, ret, e);

	if (r < 0)
		return r;
	r = cid_run_count(ret->blocks);
	if (r < 0)
		return err_set(e, r, "the list of blocks has an invalid CID");
	if (r > RPC_HOLES_BLOCKS_MAX)
		return err_set(e, -EBADMSG, "the call names %d blocks, but the limit is %d", r,
			       RPC_HOLES_BLOCKS_MAX);
	return 0;
}

int rpc_holes_reply_encode(const struct rpc_holes_reply *reply, struct buf *out)
{
	return mp_write(&reply_type, reply, out);
}

int rpc_holes_reply_decode(const uint8_t *data, size_t n, struct rpc_holes_reply *ret)
{
	const int r = mp_read(&reply_type, data, n, NULL, ret, NULL);

	if (r < 0)
		return r;
	if (!damage_report_is_valid(ret->damage_report))
		return -EBADMSG;
	return ret->holes.len > RPC_HOLES_PAGE_MAX || cid_run_count(ret->holes) < 0 ? -EBADMSG : 0;
}
