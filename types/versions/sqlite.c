#include "types/versions/sqlite.h"

#include <string.h>

#include "util/container.h"

bool sqlite_has_header(const uint8_t *bytes, size_t n)
{
	static const struct {
		const char *bytes;
		size_t n;
	} headers[] = {
		{ "SQLite format 3", SQLITE_HEADER_BYTES }, /* with the terminating zero */
		{ "\x37\x7f\x06\x82", 4 },                  /* a log with little-endian checksums */
		{ "\x37\x7f\x06\x83", 4 },                  /* a log with big-endian checksums */
		{ "\xd9\xd5\x05\xf9\x20\xa1\x63\xd7", 8 },  /* a journal */
	};

	for (size_t i = 0; i < ARRAY_LEN(headers); i++)
		if (n >= headers[i].n && memcmp(bytes, headers[i].bytes, headers[i].n) == 0)
			return true;
	return false;
}
