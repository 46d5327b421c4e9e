#include "ipfs/kubo_version.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS_MAX 6

/* Kubo was called go-ipfs until 0.13. */
static const char *skip_name(const char *text)
{
	static const char *const names[] = { "kubo/", "go-ipfs/", "ipfs version ", NULL };

	for (const char *const *name = names; *name; name++)
		if (strncmp(text, *name, strlen(*name)) == 0)
			return text + strlen(*name);
	return text;
}

int kubo_version_parse(const char *text, struct kubo_version *ret)
{
	unsigned numbers[3];

	text = skip_name(text);
	for (unsigned i = 0; i < 3; i++) {
		const size_t n = strspn(text, "0123456789");

		if (n == 0 || n > DIGITS_MAX || (text[n] == '.') != (i < 2))
			return -EINVAL;
		numbers[i] = (unsigned)strtoul(text, NULL, 10);
		text += n + 1;
	}
	*ret = (struct kubo_version){ numbers[0], numbers[1], numbers[2] };
	return 0;
}

bool kubo_version_is_before(const char *text, const char *version)
{
	struct kubo_version found, limit;

	if (kubo_version_parse(text, &found) < 0 || kubo_version_parse(version, &limit) < 0)
		return false;
	if (found.major != limit.major)
		return found.major < limit.major;
	if (found.minor != limit.minor)
		return found.minor < limit.minor;
	return found.patch < limit.patch;
}
