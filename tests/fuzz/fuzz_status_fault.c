/* The error text of a status from another peer: what is read from it lies within it. */
#include <assert.h>
#include <stdint.h>

#include "types/status_fault.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	const char *error = (const char *)data;
	struct status_damage damage;

	if (!status_fault_damage(error, n, &damage))
		return 0;
	assert(status_fault(error, n) == FAULT_DAMAGED);
	assert(error < damage.path && damage.path + damage.path_len < damage.block);
	assert(damage.block + damage.block_len < error + n);
	return 0;
}
