/* An error of Kubo: its report has the end of the text, and only LevelDB can report corruption. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "ipfs/kubo_fault.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	char *message = n > 0 ? calloc(n + 1, 1) : NULL;
	struct kubo_fault_report report;

	if (!message)
		return 0;
	memcpy(message, data, n);
	report = kubo_fault_describe(message);
	assert(strcmp(report.error, message + strlen(message) - strlen(report.error)) == 0);
	assert(report.kind != KUBO_FAULT_CORRUPT || strstr(message, "leveldb"));
	free(message);
	return 0;
}
