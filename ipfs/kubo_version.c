#include "ipfs/kubo_version.h"

#include <errno.h>
#include <stdio.h>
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

static bool has_part(const char *address, size_t n, const char *part)
{
	return memmem(address, n, part, strlen(part)) != NULL;
}

bool kubo_version_is_exhaustible(const char *agent, const char *addresses)
{
	if (!kubo_version_is_before(agent, KUBO_VERSION_SAFE_WEBTRANSPORT))
		return false;
	while (*addresses) {
		const size_t n = strcspn(addresses, "\n");

		/* The address of a circuit begins with a listener of the relay. */
		if (has_part(addresses, n, "/webtransport") &&
		    !has_part(addresses, n, "/p2p-circuit"))
			return true;
		addresses += addresses[n] ? n + 1 : n;
	}
	return false;
}

const char *kubo_version_explain_exhaustion(const char *agent, char out[KUBO_VERSION_WARNING_MAX])
{
	snprintf(
	    out, KUBO_VERSION_WARNING_MAX,
	    "any host that reaches this Kubo (%.128s) can exhaust its memory, because it is not "
	    "private, and older than " KUBO_VERSION_SAFE_WEBTRANSPORT
	    " (CVE-2026-57497, CVE-2026-40898); "
	    "upgrade Kubo, or run on every machine: %s",
	    agent, program_private_command());
	return out;
}
