#include "types/rpc_types.h"

#include <errno.h>

#include "types/pin_field.h"
#include "util/clock.h"

/* ---- fields, in the order of the reference's structs ---- */

#define STRUCT_TYPE(text, list, type)                                                              \
	{                                                                                          \
		.name = (text), .kind = MP_STRUCT, .fields = (list), .size = sizeof(type)          \
	}

static const struct mp_field ipfs_fields[] = {
	MP_VALUE("i", struct rpc_ipfs_id, peer, MP_PEER),
	MP_LIST("a", struct rpc_ipfs_id, addresses, n_addresses, MP_ADDRESSES),
	MP_LIST("e", struct rpc_ipfs_id, error.p, error.n, MP_TEXT),
	{ 0 },
};
static const struct mp_field id_fields[] = {
	MP_VALUE("i", struct rpc_id, peer, MP_PEER),
	MP_LIST("a", struct rpc_id, addresses, n_addresses, MP_ADDRESSES),
	MP_LIST("cp", struct rpc_id, cluster_peers, n_cluster_peers, MP_PEERS),
	MP_LIST("cpa", struct rpc_id, cluster_peers_addresses, n_cluster_peers_addresses,
		MP_ADDRESSES),
	MP_LIST("v", struct rpc_id, version.p, version.n, MP_TEXT),
	MP_LIST("c", struct rpc_id, commit.p, commit.n, MP_TEXT),
	MP_LIST("rv", struct rpc_id, rpc_protocol.p, rpc_protocol.n, MP_TEXT),
	MP_LIST("e", struct rpc_id, error.p, error.n, MP_TEXT),
	{ .name = "ip",
	  .kind = MP_STRUCT,
	  .at = offsetof(struct rpc_id, ipfs),
	  .fields = ipfs_fields },
	MP_LIST("pn", struct rpc_id, peername.p, peername.n, MP_TEXT),
	{ 0 },
};
const struct mp_field rpc_id_type = STRUCT_TYPE("peer ID record", id_fields, struct rpc_id);

/* Go peers skip the key "pinfs", which has these fields. */
static const struct mp_field copy_fields[] = {
	MP_VALUE("c", struct rpc_copy, checked_s, MP_INT),
	MP_VALUE("s", struct rpc_copy, step, MP_UINT32),
	MP_VALUE("b", struct rpc_copy, bytes, MP_UINT),
	MP_VALUE("l", struct rpc_copy, bytes_left, MP_UINT),
	MP_VALUE("r", struct rpc_copy, rate, MP_UINT),
	MP_VALUE("p", struct rpc_copy, partial, MP_UINT32),
	{ 0 },
};

#define INFO_COPY                                                                                  \
	{                                                                                          \
		.name = "pinfs", .kind = MP_STRUCT, .at = offsetof(struct rpc_pin_info, copy),     \
		.fields = copy_fields                                                              \
	}
#define INFO_CID                                                                                   \
	{                                                                                          \
		.name = "c", .kind = MP_CID, .at = offsetof(struct rpc_pin_info, cid),             \
		.always = true                                                                     \
	}
#define INFO_STATE                                                                                 \
	MP_VALUE("st", struct rpc_pin_info, status, MP_STATUS),                                    \
	    MP_VALUE("ts", struct rpc_pin_info, since, MP_TIME),                                   \
	    MP_LIST("e", struct rpc_pin_info, error.p, error.n, MP_TEXT),                          \
	    MP_VALUE("a", struct rpc_pin_info, attempts, MP_UINT32),                               \
	    MP_VALUE("y", struct rpc_pin_info, priority, MP_BOOL), INFO_COPY

static const struct mp_field info_fields[] = {
	INFO_CID,
	MP_LIST("m", struct rpc_pin_info, name.p, name.n, MP_TEXT),
	MP_VALUE("p", struct rpc_pin_info, peer, MP_PEER),
	MP_LIST("o", struct rpc_pin_info, allocations, n_allocations, MP_PEERS),
	MP_LIST("g", struct rpc_pin_info, origins, n_origins, MP_ADDRESSES),
	MP_VALUE("t", struct rpc_pin_info, created, MP_TIME),
	MP_LIST("md", struct rpc_pin_info, metadata, n_metadata, MP_PAIRS),
	MP_LIST("pn", struct rpc_pin_info, peername.p, peername.n, MP_TEXT),
	MP_VALUE("i", struct rpc_pin_info, ipfs_peer, MP_PEER),
	MP_LIST("ia", struct rpc_pin_info, ipfs_addresses, n_ipfs_addresses, MP_ADDRESSES),
	INFO_STATE,
	{ 0 },
};
static const struct mp_field state_fields[] = {
	INFO_CID,        { .name = "m" },  { .name = "p" },  { .name = "o" },
	{ .name = "g" }, { .name = "t" },  { .name = "md" }, { .name = "pn" },
	{ .name = "i" }, { .name = "ia" }, INFO_STATE,       { 0 },
};
const struct mp_field rpc_pin_info_type =
    STRUCT_TYPE("pin status", info_fields, struct rpc_pin_info);
const struct mp_field rpc_pin_state_type =
    STRUCT_TYPE("pin status", state_fields, struct rpc_pin_info);

static const struct mp_field key_fields[] = {
	MP_VALUE("k", struct rpc_gc_key, cid, MP_CID),
	MP_LIST("e", struct rpc_gc_key, error.p, error.n, MP_TEXT),
	{ 0 },
};
const struct mp_field rpc_gc_key_type = STRUCT_TYPE("removed block", key_fields, struct rpc_gc_key);

static const struct mp_field gc_fields[] = {
	MP_VALUE("p", struct rpc_repo_gc, peer, MP_PEER),
	MP_LIST("pn", struct rpc_repo_gc, peername.p, peername.n, MP_TEXT),
	{ .name = "k",
	  .kind = MP_STRUCTS,
	  .at = offsetof(struct rpc_repo_gc, keys),
	  .n = offsetof(struct rpc_repo_gc, n_keys),
	  .fields = &rpc_gc_key_type },
	MP_LIST("e", struct rpc_repo_gc, error.p, error.n, MP_TEXT),
	MP_LIST("k", struct rpc_repo_gc, encoded, n_keys, MP_ENCODED),
	{ 0 },
};
const struct mp_field rpc_repo_gc_type =
    STRUCT_TYPE("garbage collection result", gc_fields, struct rpc_repo_gc);

static const struct mp_field stat_fields[] = {
	MP_VALUE("r", struct rpc_repo_stat, repo_size, MP_UINT),
	MP_VALUE("s", struct rpc_repo_stat, storage_max, MP_UINT),
	{ 0 },
};
const struct mp_field rpc_repo_stat_type =
    STRUCT_TYPE("repository size", stat_fields, struct rpc_repo_stat);

static const struct mp_field node_fields[] = {
	MP_LIST("d", struct rpc_node, data, len, MP_BYTES),
	MP_VALUE("c", struct rpc_node, cid, MP_CID),
	MP_VALUE("s", struct rpc_node, cumulative_size, MP_UINT),
	{ 0 },
};
const struct mp_field rpc_node_type = STRUCT_TYPE("block", node_fields, struct rpc_node);

static const struct mp_field check_fields[] = {
	MP_VALUE("c", struct rpc_check, cid, MP_CID),
	MP_VALUE("a", struct rpc_check, age_ms, MP_UINT),
	{ 0 },
};
const struct mp_field rpc_check_type =
    STRUCT_TYPE("request for a check", check_fields, struct rpc_check);

static const struct mp_field no_fields[] = { { 0 } };
const struct mp_field rpc_nothing_type = { .name = "nothing",
					   .kind = MP_STRUCT,
					   .fields = no_fields };

const struct mp_field rpc_cid_type = { .name = "CID", .kind = MP_CID, .size = sizeof(struct cid) };
const struct mp_field rpc_peerid_type = { .name = "peer ID",
					  .kind = MP_PEER,
					  .size = sizeof(struct peerid) };
const struct mp_field rpc_filter_type = { .name = "status filter",
					  .kind = MP_UINT32,
					  .size = sizeof(uint32_t) };

int rpc_version_encode(const char *version, struct buf *out)
{
	static const struct mp_field fields[] = { MP_LIST("v", struct pin_text, p, n, MP_TEXT),
						  { 0 } };
	const struct mp_field type = STRUCT_TYPE("version", fields, struct pin_text);
	const struct pin_text text = { version, strlen(version) };

	return mp_write(&type, &text, out);
}

/* ---- peer IDs ---- */

struct peers {
	const struct peerid *v;
	size_t n;
};

static const struct mp_field peers_type = MP_LIST("list of peer IDs", struct peers, v, n, MP_PEERS);

int rpc_peerids_encode(const struct peerid *peers, size_t n_ids, struct buf *out)
{
	return mp_write(&peers_type, &(struct peers){ peers, n_ids }, out);
}

int rpc_peerids_decode(const uint8_t *data, size_t n, struct bump *bump, const struct peerid **ret,
		       size_t *ret_n, struct err *e)
{
	struct peers peers = { 0 };
	int r = mp_read(&peers_type, data, n, bump, &peers, e);

	*ret = peers.v;
	*ret_n = peers.n;
	return r;
}

/* ---- pins as arguments ---- */

int rpc_pin_decode(const uint8_t *data, size_t n, struct pin *ret, struct err *e)
{
	struct mp_field fields[PIN_FIELDS_MAX + 1] = { { 0 } };
	const struct mp_field type = {
		.name = "pin", .kind = MP_STRUCT, .fields = fields, .checked = true
	};
	int r;

	for (const struct pin_field *field = pin_fields; field < pin_fields_end; field++)
		fields[field - pin_fields] = field->value;
	pin_reset(ret);
	if (n > PIN_BYTES_MAX)
		return err_set(e, -EFBIG, "pin is larger than %u bytes", PIN_BYTES_MAX);
	r = mp_read(&type, data, n, &ret->memory, ret, e);
	if (r == 0 && pin_set_metadata(ret, ret->metadata, ret->n_metadata) < 0)
		return err_set(e, -ENOMEM, "out of memory");
	return r;
}

/* ---- times ---- */

int64_t rpc_time_ns(const struct rpc_time *time)
{
	return time->set ? clock_ns_of(time->s, time->ns) : 0;
}

/* ---- the type ID as JSON. Source: type ID of ipfs-cluster 1.1.6 (api/types.go) ---- */

static json_t *rpc_json_peer(const struct peerid *id)
{
	char text[PEERID_TEXT_MAX];

	if (id->len == 0)
		return json_string("");
	return json_stringn(text, peerid_format(id, text));
}

/* Texts of a decoded ID are valid UTF-8. */
static json_t *string(const struct pin_text *text)
{
	return json_stringn(text->n ? text->p : "", text->n);
}

static json_t *address(const struct multiaddr *addr)
{
	struct buf text = BUF_INIT(0);
	json_t *ret = NULL;

	if (multiaddr_format(addr, &text) == 0)
		ret = json_stringn((const char *)text.data, text.len);
	buf_deinit(&text);
	return ret;
}

static json_t *addresses(const struct multiaddr *addrs, size_t n)
{
	json_t *list = json_array();

	for (size_t i = 0; i < n; i++)
		if (json_array_append_new(list, address(&addrs[i])) < 0) {
			json_decref(list);
			return NULL;
		}
	return list;
}

static json_t *peers(const struct peerid *ids, size_t n)
{
	json_t *list = json_array();

	for (size_t i = 0; i < n; i++)
		if (json_array_append_new(list, rpc_json_peer(&ids[i])) < 0) {
			json_decref(list);
			return NULL;
		}
	return list;
}

json_t *rpc_id_json(const struct rpc_id *id)
{
	return json_pack("{s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:{s:o,s:o,s:o},s:o}", "id",
			 rpc_json_peer(&id->peer), "addresses",
			 addresses(id->addresses, id->n_addresses), "cluster_peers",
			 peers(id->cluster_peers, id->n_cluster_peers), "cluster_peers_addresses",
			 addresses(id->cluster_peers_addresses, id->n_cluster_peers_addresses),
			 "version", string(&id->version), "commit", string(&id->commit),
			 "rpc_protocol_version", string(&id->rpc_protocol), "error",
			 string(&id->error), "ipfs", "id", rpc_json_peer(&id->ipfs.peer),
			 "addresses", addresses(id->ipfs.addresses, id->ipfs.n_addresses), "error",
			 string(&id->ipfs.error), "peername", string(&id->peername));
}

json_t *rpc_id_json_of(const uint8_t *data, size_t n)
{
	struct bump bump = { .left = RPC_ID_MEMORY_MAX };
	struct rpc_id id;
	json_t *j = NULL;

	if (n > 0 && rpc_id_decode(data, n, &bump, &id, NULL) == 0)
		j = rpc_id_json(&id);
	bump_free_all(bump.chunks);
	return j;
}
