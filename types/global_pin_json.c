#include "types/global_pin_json.h"

#include "util/clock.h"
#include "util/json_write.h"
#include "util/rfc3339.h"

static int write_id(const struct peerid *id, struct peer_texts *texts, struct buf *out)
{
	size_t n;
	const char *text = peer_texts_get(texts, id, &n);
	int r = buf_byte(out, '"');

	if (r == 0)
		r = buf_append(out, text, n);
	return r < 0 ? r : buf_byte(out, '"');
}

static int write_ids(const struct peerid *ids, size_t n, struct peer_texts *texts, struct buf *out)
{
	int r;

	r = buf_byte(out, '[');
	if (r < 0)
		return r;
	for (size_t i = 0; i < n; i++) {
		if (i > 0) {
			r = buf_byte(out, ',');
			if (r < 0)
				return r;
		}
		r = write_id(&ids[i], texts, out);
		if (r < 0)
			return r;
	}
	return buf_byte(out, ']');
}

int global_pin_json_addresses(const struct multiaddr *addresses, size_t n, struct buf *out)
{
	struct buf text = BUF_INIT(0);
	int r = buf_byte(out, '[');

	for (size_t i = 0; r == 0 && i < n; i++) {
		buf_reset(&text);
		r = multiaddr_format(&addresses[i], &text);
		if (r == 0)
			r = json_print(out, i ? ",%t" : "%t", text.data, text.len);
	}
	buf_deinit(&text);
	return r < 0 ? r : buf_byte(out, ']');
}

static int write_time(const struct rpc_time *time, struct buf *out)
{
	int r;

	if (!time->set)
		return buf_str(out, "\"0001-01-01T00:00:00Z\"");
	r = buf_byte(out, '"');
	if (r == 0)
		r = rfc3339_format_ns(out, clock_ns_of(time->s, time->ns));
	return r < 0 ? r : buf_byte(out, '"');
}

int global_pin_json_metadata(const struct pin_meta *metadata, size_t n, struct buf *out)
{
	int r = buf_byte(out, '{');

	for (size_t i = 0; r == 0 && i < n; i++)
		r = json_print(out, i ? ",%t:%t" : "%t:%t", metadata[i].key.p, metadata[i].key.n,
			       metadata[i].value.p, metadata[i].value.n);
	return r < 0 ? r : buf_byte(out, '}');
}

int global_pin_json_begin(const struct rpc_pin_info *info, struct peer_texts *texts,
			  struct buf *out)
{
	char cid[CID_TEXT_MAX + 1];
	int r;

	cid_format(&info->cid, cid);
	r = json_print(out, "{\"cid\":\"%r\",\"name\":%t,\"allocations\":", cid, info->name.p,
		       info->name.n);
	if (r < 0)
		return r;
	r = write_ids(info->allocations, info->n_allocations, texts, out);
	if (r < 0)
		return r;

	r = buf_str(out, ",\"origins\":");
	if (r < 0)
		return r;
	if (info->created.set)
		r = global_pin_json_addresses(info->origins, info->n_origins, out);
	else /* the CID is not in the pinset */
		r = buf_str(out, "null");
	if (r < 0)
		return r;

	r = buf_str(out, ",\"created\":");
	if (r < 0)
		return r;
	r = write_time(&info->created, out);
	if (r < 0)
		return r;

	r = buf_str(out, ",\"metadata\":");
	if (r < 0)
		return r;
	if (info->n_metadata > 0)
		r = global_pin_json_metadata(info->metadata, info->n_metadata, out);
	else
		r = buf_str(out, "null");
	if (r < 0)
		return r;
	return buf_str(out, ",\"peer_map\":{");
}

int global_pin_json_peer(const struct rpc_pin_info *info, struct peer_texts *texts, struct buf *out)
{
	int r;

	r = write_id(&info->peer, texts, out);
	if (r < 0)
		return r;
	r = json_print(out, ":{\"peername\":%t", info->peername.p, info->peername.n);
	if (r < 0)
		return r;
	if (info->ipfs_peer.len > 0) {
		r = buf_str(out, ",\"ipfs_peer_id\":");
		if (r < 0)
			return r;
		r = write_id(&info->ipfs_peer, texts, out);
		if (r < 0)
			return r;
	}
	if (info->n_ipfs_addresses == 0)
		return 0;
	r = buf_str(out, ",\"ipfs_peer_addresses\":");
	if (r < 0)
		return r;
	return global_pin_json_addresses(info->ipfs_addresses, info->n_ipfs_addresses, out);
}

/* The links of a block can claim any size, but many JSON parsers refuse larger integers. */
static long long signed_of(uint64_t n)
{
	return n < INT64_MAX ? (long long)n : INT64_MAX;
}

/* Appends the keys that only pinfs has, as far as their values are known. */
static int write_copy(const struct rpc_copy *copy, struct buf *out)
{
	static const char *const steps[COPY_STEP_NR] = { [COPY_STEP_FETCHING] = "fetching",
							 [COPY_STEP_CHECKING] = "checking",
							 [COPY_STEP_COLLECTING] = "collecting" };
	char checked[RFC3339_LEN];
	int r = 0;

	if (copy->checked_s > 0 && rfc3339_format(copy->checked_s, checked) == 0)
		r = buf_printf(out, ",\"checked\":\"%.*s\"", RFC3339_LEN, checked);
	if (r < 0 || copy->step >= COPY_STEP_NR || !steps[copy->step])
		return r;
	r = buf_printf(out, ",\"transfer\":{\"step\":\"%s\",\"bytes\":%lld,\"rate\":%lld",
		       steps[copy->step], signed_of(copy->bytes), signed_of(copy->rate));
	if (r == 0 && copy->bytes_left > 0)
		r = buf_printf(out, ",\"bytes_left\":%lld", signed_of(copy->bytes_left));
	if (r == 0 && copy->bytes_left > 0 && copy->rate > 0)
		r = buf_printf(out, ",\"seconds_left\":%lld",
			       signed_of(copy->bytes_left / copy->rate));
	return r < 0 ? r : buf_byte(out, '}');
}

int global_pin_json_status(const struct rpc_pin_info *info, struct buf *out)
{
	int r = json_print(out, ",\"status\":\"%r\",\"timestamp\":", status_name(info->status));

	if (r < 0)
		return r;
	r = write_time(&info->since, out);
	if (r < 0)
		return r;
	r = json_print(out, ",\"error\":%t,\"attempt_count\":%u,\"priority_pin\":%r", info->error.p,
		       info->error.n, info->attempts, info->priority ? "true" : "false");
	if (r == 0)
		r = write_copy(&info->copy, out);
	return r < 0 ? r : buf_byte(out, '}');
}

int global_pin_json_end(struct buf *out)
{
	return buf_str(out, "}}\n");
}
