#include "ipfs/kubo_fault.h"

#include <fnmatch.h>
#include <stdbool.h>
#include <string.h>

#include "util/container.h"

static bool is_quoted(const char *message, const char *at)
{
	return memchr(message, '"', (size_t)(at - message)) && strchr(at, '"');
}

enum kubo_fault kubo_fault_of(const char *message)
{
	static const struct {
		const char *words, *rest; /* @rest is a pattern for all that follows @words. */
		enum kubo_fault fault;
	} known[] = {
		{ "leveldb", "[/:]*corrupt*", KUBO_FAULT_CORRUPT },
		{ "write ", "*/datastore/[0-9]*.log: *", KUBO_FAULT_STUCK },
		{ "write ", "*/datastore/MANIFEST-[0-9]*: *", KUBO_FAULT_STUCK },
	};

	for (size_t i = 0; i < ARRAY_LEN(known); i++)
		for (const char *at = message; (at = strstr(at, known[i].words)); at++)
			if ((at == message || at[-1] == ' ') && !is_quoted(message, at) &&
			    fnmatch(known[i].rest, at + strlen(known[i].words), 0) == 0)
				return known[i].fault;
	return KUBO_FAULT_NONE;
}
