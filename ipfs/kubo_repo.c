#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ipfs/kubo.h"
#include "ipfs/kubo_call.h"
#include "ipfs/kubo_damage.h"
#include "types/dag_links.h"
#include "util/container.h"
#include "util/path.h"
#include "util/varint.h"

/* --- repo/stat --- */

struct stat_call {
	struct kubo_call call;
	struct kubo_repo repo;
	kubo_repo_done done;
};

static int stat_number(json_t *value, const char *key, uint64_t *ret, struct err *e)
{
	json_t *n = json_object_get(value, key);

	if (!json_is_number(n) || json_number_value(n) < 0)
		return err_set(e, -EBADMSG, "Kubo's response has no valid \"%s\"", key);
	*ret = json_number_value(n) < (double)KUBO_NO_LIMIT ? (uint64_t)json_number_value(n)
							    : KUBO_NO_LIMIT;
	return 0;
}

static int stat_value(struct kubo_call *call, json_t *value, struct err *e)
{
	struct stat_call *stat_call = container_of(call, struct stat_call, call);
	int r = stat_number(value, "RepoSize", &stat_call->repo.repo_size, e);

	if (r == 0)
		r = stat_number(value, "StorageMax", &stat_call->repo.storage_max, e);
	if (r == 0)
		r = stat_number(value, "NumObjects", &stat_call->repo.num_objects, e);
	call->answered = r == 0;
	return r;
}

static void stat_done(struct kubo_call *call, int status, const struct err *e)
{
	struct stat_call *stat_call = container_of(call, struct stat_call, call);

	stat_call->done(stat_call->call.arg, status, status < 0 ? NULL : &stat_call->repo, e);
}

static const struct kubo_call_ops stat_ops = { .value = stat_value, .done = stat_done };

int kubo_repo_stat(struct kubo *kubo, kubo_repo_done done, void *arg, struct kubo_call **ret_call)
{
	struct stat_call *stat_call =
	    kubo_call_new(kubo, sizeof(*stat_call), &stat_ops, "repo/stat?size-only=true", arg);

	if (!stat_call)
		return -ENOMEM;
	stat_call->done = done;
	return kubo_call_start(&stat_call->call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
}

/* --- diag/sys --- */

#define PATH_TIMEOUT_MS 5000 /* the status pinned waits for the answer */

struct path_call {
	struct kubo_call call;
	struct path path;
	kubo_path_done done;
};

/* {"environment":{"GOPATH":"","IPFS_PATH":"/srv/ipfs"},...} */
static int path_value(struct kubo_call *call, json_t *value, struct err *e)
{
	struct path_call *path_call = container_of(call, struct path_call, call);
	const char *path =
	    json_string_value(json_object_get(json_object_get(value, "environment"), "IPFS_PATH"));

	snprintf(path_call->path.s, sizeof(path_call->path.s), "%s", path ? path : "");
	call->answered = true;
	return 0;
}

static void path_done(struct kubo_call *call, int status, const struct err *e)
{
	struct path_call *path_call = container_of(call, struct path_call, call);

	path_call->done(path_call->call.arg, status, status < 0 ? NULL : path_call->path.s, e);
}

static const struct kubo_call_ops path_ops = { .value = path_value, .done = path_done };

int kubo_ipfs_path(struct kubo *kubo, kubo_path_done done, void *arg, struct kubo_call **ret_call)
{
	struct path_call *path_call =
	    kubo_call_new(kubo, sizeof(*path_call), &path_ops, "diag/sys", arg);

	if (!path_call)
		return -ENOMEM;
	path_call->done = done;
	return kubo_call_start(&path_call->call, PATH_TIMEOUT_MS, 0, ret_call);
}

/* --- repo/gc --- */

struct gc_call {
	struct kubo_call call;
	kubo_gc_each each;
};

/* {"Key":{"/":"bafk..."}} or {"Error":"..."}. Keys are CIDs v1 of raw blocks, whatever CID was used
 * to store the block. */
static int gc_value(struct kubo_call *call, json_t *value, struct err *e)
{
	struct gc_call *gc_call = container_of(call, struct gc_call, call);
	const char *key = json_string_value(json_object_get(json_object_get(value, "Key"), "/"));
	const char *error = json_string_value(json_object_get(value, "Error"));

	if (!key && !error)
		return err_set(e, -EBADMSG, "Kubo's response has neither \"Key\" nor \"Error\"");
	if (gc_call->each)
		gc_call->each(gc_call->call.arg, key, error);
	return 0;
}

static const struct kubo_call_ops gc_ops = { .stream = true, .value = gc_value };

int kubo_repo_gc(struct kubo *kubo, kubo_gc_each each, kubo_done done, void *arg,
		 struct kubo_call **ret_call)
{
	struct gc_call *gc_call =
	    kubo_call_new(kubo, sizeof(*gc_call), &gc_ops, "repo/gc?stream-errors=true", arg);

	if (!gc_call)
		return -ENOMEM;
	gc_call->each = each;
	gc_call->call.done = done;
	return kubo_call_start(&gc_call->call, kubo->cfg.repogc_timeout_ms, 0, ret_call);
}

/* --- repo/verify --- */

/* Kubo reports each block that it has hashed. */
static int verify_value(struct kubo_call *call, json_t *value, struct err *e)
{
	http_touch(call->req);
	return 0;
}

int kubo_repo_verify(struct kubo *kubo, kubo_done done, void *arg, struct kubo_call **ret_call)
{
	static const struct kubo_call_ops ops = { .stream = true, .value = verify_value };
	struct kubo_call *call =
	    kubo_call_new(kubo, sizeof(*call), &ops, "repo/verify?drop=true", arg);

	if (!call)
		return -ENOMEM;
	call->done = done;
	return kubo_call_start(call, 0, kubo->cfg.repogc_timeout_ms, ret_call);
}

/* --- block/rm --- */

#define CODEC_CBOR 0x51

/* Kubo answers {"Hash":"bafi...","Error":"..."} for each block. */
static int rm_value(struct kubo_call *call, json_t *value, struct err *e)
{
	const char *error = json_string_value(json_object_get(value, "Error"));

	http_touch(call->req);
	return error && *error ? err_set(e, -EREMOTEIO, "%.256s", error) : 0;
}

/* Kubo protects a pinned CID, but stores its block by the multihash. So the request names each
 * block with a codec that pins hardly ever have. */
int kubo_block_rm_damaged(struct kubo *kubo, kubo_done done, void *arg, struct kubo_call **ret_call)
{
	static const struct kubo_call_ops ops = { .stream = true, .value = rm_value };
	struct kubo_call *call = NULL;
	struct kubo_damage damage;
	struct cid cid;

	for (size_t i = 0; kubo_damage_at(i, &damage); i++) {
		if (!kubo_damage_needs_block_rm(damage.kind))
			continue;
		if (!call)
			call = kubo_call_new(kubo, sizeof(*call), &ops, "block/rm?force=true", arg);
		if (!call)
			return -ENOMEM;
		kubo_damage_cid(&damage, &cid);
		dag_links_exclude(&cid);
		cid.bytes[1] = CODEC_CBOR;
		kubo_call_path_raw(call, "&arg=");
		kubo_call_path_cid(call, &cid);
	}
	if (!call)
		return -ENOENT;
	call->done = done;
	return kubo_call_start(call, 0, kubo->cfg.ipfs_request_timeout_ms, ret_call);
}

/* --- block/put, block/stat --- */

struct block_call {
	struct kubo_call call;
	struct cid cid;
};

/* Kubo accepts codecs as numbers, but hashes only by name. */
static const struct {
	uint64_t code;
	const char *name;
} hashes[] = {
	{ 0x00, "identity" },     { 0x11, "sha1" },       { 0x12, "sha2-256" },
	{ 0x13, "sha2-512" },     { 0x14, "sha3-512" },   { 0x15, "sha3-384" },
	{ 0x16, "sha3-256" },     { 0x17, "sha3-224" },   { 0x19, "shake-256" },
	{ 0x1b, "keccak-256" },   { 0x1d, "keccak-512" }, { 0x1e, "blake3" },
	{ 0x56, "dbl-sha2-256" }, { 0x1a, "keccak-224" }, { 0x1c, "keccak-384" },
};

/* BLAKE2 has a code for each length: one of these, plus the number of bytes. */
#define BLAKE2B_BASE 0xb200
#define BLAKE2S_BASE 0xb240
#define BLAKE2S_LAST 0xb260
#define HASH_NAME_MAX 32

/* Writes Kubo's name of a hash function. Returns false if Kubo accepts no such function. */
static bool name_hash(uint64_t code, char ret[HASH_NAME_MAX])
{
	ret[0] = '\0';
	if (code > BLAKE2B_BASE && code <= BLAKE2S_BASE)
		snprintf(ret, HASH_NAME_MAX, "blake2b-%" PRIu64, 8 * (code - BLAKE2B_BASE));
	else if (code > BLAKE2S_BASE && code <= BLAKE2S_LAST)
		snprintf(ret, HASH_NAME_MAX, "blake2s-%" PRIu64, 8 * (code - BLAKE2S_BASE));
	for (size_t i = 0; i < ARRAY_LEN(hashes); i++)
		if (hashes[i].code == code)
			snprintf(ret, HASH_NAME_MAX, "%s", hashes[i].name);
	return ret[0] != '\0';
}

/* {"Key":"bafk...","Size":9}; the key of a put block is always a CIDv1. */
static int block_value(struct kubo_call *call, json_t *value, struct err *e)
{
	struct block_call *block_call = container_of(call, struct block_call, call);
	const char *text = json_string_value(json_object_get(value, "Key"));
	const uint8_t *got, *want;
	size_t n_got, n_want;
	struct cid key;

	if (!text || cid_parse(text, strlen(text), &key, NULL) < 0)
		return err_set(e, -EBADMSG, "Kubo's response has no valid \"Key\"");
	got = cid_multihash(&key, &n_got);
	want = cid_multihash(&block_call->cid, &n_want);
	if (n_got != n_want || memcmp(got, want, n_got) != 0)
		return err_set(e, -EBADMSG,
			       "the bytes do not match the CID of the block; their CID is %.200s",
			       text);
	call->answered = true;
	return 0;
}

static void put_done(struct kubo_call *call, int status, const struct err *e)
{
	kubo_count(call->kubo, status < 0 ? KUBO_BLOCKS_FAILED : KUBO_BLOCKS_PUT, 1);
	if (status == 0)
		kubo_count(call->kubo, KUBO_BLOCK_BYTES, call->file.n);
	call->done(call->arg, status, e);
}

static const struct kubo_call_ops put_ops = { .value = block_value, .done = put_done };

static void pin_done(struct kubo_call *call, int status, const struct err *e)
{
	kubo_count(call->kubo, KUBO_PINS_FAILED, status < 0);
	call->done(call->arg, status, e);
}

static const struct kubo_call_ops pin_ops = { .value = block_value, .done = pin_done };

/* Kubo pins the CID that it builds from the options, and only format=v0 builds a CIDv0. */
static int start_put(struct kubo *kubo, bool pins, const struct cid *cid, struct http_file block,
		     kubo_done done, void *arg, struct kubo_call **ret_call)
{
	char format[32] = "format=v0", name[HASH_NAME_MAX], path[160];
	struct block_call *block_call;
	uint64_t code, len;
	size_t n_hash;
	const uint8_t *hash = cid_multihash(cid, &n_hash);
	int r = varint_get(hash, n_hash, 1, &code);

	if (r < 0 || varint_get(hash + r, n_hash - (size_t)r, 1, &len) < 0 ||
	    !name_hash(code, name))
		return -EOPNOTSUPP;
	if (!pins || cid_version(cid) > 0)
		snprintf(format, sizeof(format), "cid-codec=%" PRIu64, cid_codec(cid));
	snprintf(path, sizeof(path),
		 "block/put?%s&mhtype=%s&mhlen=%" PRIu64 "&allow-big-block=true%s", format, name,
		 len, pins ? "&pin=true" : "");
	block_call =
	    kubo_call_new(kubo, sizeof(*block_call), pins ? &pin_ops : &put_ops, path, arg);
	if (!block_call)
		return -ENOMEM;
	cid_copy(&block_call->cid, cid);
	block_call->call.done = done;
	block_call->call.file = (struct http_file){ block.n ? block.p : "", block.n };
	r = kubo_call_start(&block_call->call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
	kubo_count(kubo, pins ? KUBO_PINS_ASKED : KUBO_BLOCKS_ASKED, r == 0);
	return r;
}

int kubo_block_put(struct kubo *kubo, const struct cid *cid, const void *data, size_t n,
		   kubo_done done, void *arg, struct kubo_call **ret_call)
{
	return start_put(kubo, false, cid, (struct http_file){ data, n }, done, arg, ret_call);
}

int kubo_block_pin(struct kubo *kubo, const struct cid *cid, const void *data, size_t n,
		   kubo_done done, void *arg, struct kubo_call **ret_call)
{
	return start_put(kubo, true, cid, (struct http_file){ data, n }, done, arg, ret_call);
}

static const struct kubo_call_ops find_ops = { .value = block_value };

int kubo_block_find(struct kubo *kubo, const struct cid *cid, kubo_done done, void *arg,
		    struct kubo_call **ret_call)
{
	struct block_call *block_call = kubo_call_new(kubo, sizeof(*block_call), &find_ops,
						      "block/stat?offline=true&arg=", arg);

	if (!block_call)
		return -ENOMEM;
	cid_copy(&block_call->cid, cid);
	block_call->call.done = done;
	kubo_call_path_cid(&block_call->call, cid);
	return kubo_call_start(&block_call->call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
}
