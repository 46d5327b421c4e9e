/* Requests for runs of blocks: a decoded request is within the limits, and encodes to one with the
 * same blocks and limit. */
#include <assert.h>
#include <errno.h>
#include <stdint.h>

#include "consensus/crdt/run.h"
#include "util/order.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

struct named {
	struct buf encoded;
	size_t n;
};

static void add_named(void *arg, const struct cid *cid)
{
	struct named *named = arg;

	assert(++named->n <= RUN_NAMED_MAX);
	assert(run_request_add(&named->encoded, cid) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct named first = { 0 }, second = { 0 };
	struct buf request = BUF_INIT(0);
	size_t max_bytes, max_again;
	const int r = run_request_read(data, n, add_named, &first, &max_bytes);

	assert(r == 0 || r == -EBADMSG || r == -EFBIG);
	if (r < 0)
		goto out;
	assert(max_bytes <= RUN_BYTES_MAX);
	assert(run_request_begin(&request, max_bytes) == 0);
	assert(buf_append(&request, first.encoded.data, first.encoded.len) == 0);
	if (request.len > RUN_REQUEST_MAX) /* the input may have had no field for the limit */
		goto out;
	assert(run_request_read(request.data, request.len, add_named, &second, &max_again) == 0);
	assert(max_again == max_bytes);
	assert(bytes_compare(first.encoded.data, first.encoded.len, second.encoded.data,
			     second.encoded.len) == 0);
out:
	buf_deinit(&first.encoded);
	buf_deinit(&second.encoded);
	buf_deinit(&request);
	return 0;
}
