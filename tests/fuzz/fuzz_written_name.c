/* Any bytes as a line for ipfs/free: a refusal has a reason, and each name is terminated, and has
 * no slash. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "fs/written_name.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct buf names = BUF_INIT(0);
	struct err e = { 0 };
	const int r = written_name_read(data, n, &names, &e);

	if (r < 0 ? e.code != r : names.len > 0 && names.data[names.len - 1] != '\0')
		abort();
	if (r == 0) {
		buf_each_text (name, &names)
			if (strchr(name, '/'))
				abort();
	}
	buf_deinit(&names);
	return 0;
}
