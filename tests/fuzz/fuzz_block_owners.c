/* Any bytes as a block within its own CID, which can link to further such blocks: the count ends,
 * and the size is in range. A block that is said to have no links has none. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "ipfs/block_owners.h"
#include "types/dag_links.h"
#include "types/hash.h"
#include "util/varint.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void count_inline(uint8_t codec, const uint8_t *data, size_t n)
{
	static const struct path repository = { "no-repository" };
	static atomic_bool stop;
	struct block_owners owners = { &repository, &stop, 1u << 20 };
	struct cid cid = { 3, { 1, codec, MULTIHASH_IDENTITY } };
	uint64_t size = 0;

	cid.len = (uint16_t)(cid.len + varint_put(cid.bytes + cid.len, n));
	memcpy(cid.bytes + cid.len, data, n);
	cid.len = (uint16_t)(cid.len + n);
	if (block_owners_mark(&owners, &cid, TREE_FOREIGN,
			      (struct block_owner){ BLOCK_OWNER_FIRST }, &size) != 0 ||
	    size < n || size > INT64_MAX || owners.n_marked > n + 1)
		abort();
	block_owners_deinit(&owners);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	if (hash_init() < 0 ||
	    (dag_links_has_none(data, n < DAG_LINKS_HEAD_BYTES ? n : DAG_LINKS_HEAD_BYTES, n) &&
	     dag_links_count(CODEC_DAG_PB, data, n) > 0))
		abort();
	if (n > 0 && n <= CID_BYTES_MAX - 3 - VARINT_MAX) {
		count_inline(CODEC_DAG_PB, data, n);
		count_inline(CODEC_DAG_CBOR, data, n);
	}
	return 0;
}
