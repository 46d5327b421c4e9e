/*
 * Any blocks as two versions of a tree: their diff ends exactly once, and leaves no request. The
 * first byte is the share of the old block. Each CID stands for one of the two, so trees have
 * cycles.
 */
#include <stdint.h>

#include "tests/fakes/requests_fake.h"

#define ROUNDS_MAX 8

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static const uint8_t *blocks[2];
static size_t sizes[2];

static const uint8_t *find(const struct cid *cid, size_t *ret_n)
{
	const unsigned which = cid->bytes[cid->len - 1] % 2;

	*ret_n = sizes[which];
	return blocks[which];
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct cid from, to;

	if (n == 0)
		return 0;
	sizes[0] = (n - 1) * data[0] / 256;
	sizes[1] = n - 1 - sizes[0];
	blocks[0] = data + 1;
	blocks[1] = blocks[0] + sizes[0];
	cid_of_block(CODEC_DAG_PB, "", 0, &from);
	cid_copy(&to, &from);
	from.bytes[from.len - 1] = 0;
	to.bytes[to.len - 1] = 1;
	requests_fake_diff(&from, &to, find, ROUNDS_MAX);
	return 0;
}
