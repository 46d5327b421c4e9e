/*
 * Any blocks as a tree and its base: the walk ends exactly once, and leaves no request. The links
 * of each block are valid CIDs within the block, both as dag-pb and as dag-cbor.
 *
 * The first byte selects the options and the codecs of the roots, and the second is the share of
 * the base's root. The rest has the two blocks. The last byte of a CID selects one of them, or a
 * failure, so trees have cycles.
 */
#include <errno.h>
#include <stdint.h>
#include <stdlib.h>

#include "ipfs/kubo_call.h"
#include "ipfs/walk/kubo_walk.h"
#include "tests/fakes/requests_fake.h"
#include "types/hash.h"

#define CODEC_DAG_JSON 0x0129
#define CANCEL_ROUND 2

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static const uint8_t *blocks[2];
static size_t sizes[2];
static unsigned n_ends;

static void check(bool holds)
{
	if (!holds)
		abort();
}

static void check_links(uint64_t codec, const uint8_t *data, size_t n)
{
	struct dag_links links;
	struct dag_link link;
	struct cid cid;
	int r;

	if (dag_links_begin(&links, codec, data, n) < 0)
		return;
	while ((r = dag_links_next(&links, &link)) == 1) {
		const uint8_t *name = (const uint8_t *)link.name;

		check(link.cid > data && link.cid + link.cid_len <= data + n);
		check(link.name_len == 0 || (name > data && name + link.name_len <= data + n));
		check(cid_from_bytes(link.cid, link.cid_len, &cid, NULL) == 0);
	}
	check(r == 0 || r == -EBADMSG);
}

static int serve(enum request_kind kind, const struct cid *cid, bool is_local, struct buf *data)
{
	const unsigned last = cid->bytes[cid->len - 1];

	if (last % 8 == 5)
		return -EIO;
	if (last % 8 >= 6 && is_local)
		return -ENOENT;
	if (last % 8 == 7)
		return -ETIMEDOUT;
	return buf_append(data, blocks[last % 2], sizes[last % 2]);
}

static void on_done(void *arg, int status, struct kubo_walk_result *result, const struct err *e)
{
	check(requests_fake.n_running == 0);
	check(status == 0 ? result->n_bad == 0 : e->code == status && e->msg[0]);
	check(result->n_listed <= result->n_bad);
	n_ends++;
}

static void make_root(unsigned codec_index, uint8_t block, struct cid *ret)
{
	static const uint64_t codecs[] = { CODEC_DAG_PB, CODEC_DAG_CBOR, CODEC_DAG_JSON,
					   CODEC_RAW };

	cid_of_block(codecs[codec_index % 4], "", 0, ret);
	ret->bytes[ret->len - 1] = block;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static struct kubo *kubo;
	struct cid base, root;
	struct kubo_walk_options opt = { .tree = { .root = &root, .base = &base } };
	struct kubo_call *call;

	if (n < 2)
		return 0;
	if (!kubo) {
		check(hash_init() == 0 && kubo_global_init() == 0);
		kubo = requests_fake_client(uv_default_loop());
	}
	sizes[0] = (n - 2) * data[1] / 256;
	sizes[1] = n - 2 - sizes[0];
	blocks[0] = data + 2;
	blocks[1] = blocks[0] + sizes[0];
	for (size_t i = 0; i < 2; i++) {
		check_links(CODEC_DAG_PB, blocks[i], sizes[i]);
		check_links(CODEC_DAG_CBOR, blocks[i], sizes[i]);
	}
	make_root(data[0], 0, &base);
	make_root(data[0] >> 2, 1, &root);
	opt.purpose = (data[0] >> 4 & 3) % 3;
	opt.patience_ms = data[0] & 0x40 ? 0 : 10000;
	requests_fake = (struct requests_fake){ .serve = serve };
	n_ends = 0;
	check(kubo_walk(kubo, &opt, on_done, NULL, &call) == 0 && n_ends == 0);
	for (unsigned round = 0; n_ends == 0; round++) {
		if (data[0] & 0x80 && round == CANCEL_ROUND)
			kubo_cancel(call);
		check(requests_fake.n_running > 0);
		requests_fake_round();
	}
	check(n_ends == 1 && kubo->n_remote_requests == 0 && kubo->n_jobs == 0);
	return 0;
}
