/* Runs of blocks: the blocks that are read encode to the beginning of the input, and the height of
 * a valid block is that of its decoded delta. */
#include <assert.h>
#include <stdint.h>
#include <string.h>

#include "consensus/crdt/run.h"
#include "net/connection/frame.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct buf run = BUF_INIT(0), again = BUF_INIT(0);
	const uint8_t *bytes;
	size_t at = 0, len;

	assert(buf_append(&run, data, n) == 0);
	while (run_next(&run, &at, &bytes, &len)) {
		const uint64_t height = block_height(bytes, len);
		struct block block;

		assert(at <= n && frame_write(bytes, len, &again) == 0);
		if (block_decode(bytes, len, &block, NULL) < 0)
			continue;
		assert(height == block.delta.priority);
		block_clear(&block);
	}
	assert(again.len == at && (at == 0 || memcmp(again.data, data, at) == 0));
	buf_deinit(&again);
	buf_deinit(&run);
	return 0;
}
