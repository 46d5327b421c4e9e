/*
 * Reads the version of a Kubo, and names the versions that matter to pinfs. A text that names no
 * version of Kubo, such as the agent of another implementation, is never taken for an old one.
 *
 * The module has no state, so any thread may call it.
 */
#pragma once

#include <stdbool.h>

#include "util/program.h"

/* The oldest supported version. With an older one, pinfs still stores and reads content. */
#define KUBO_VERSION_OLDEST "0.39.0"
/* The first version that has the options --drop and --heal of `ipfs repo verify`. */
#define KUBO_VERSION_VERIFY_DROP "0.39.0"
/* The first version that has AutoConf, and with it the profile autoconf-off. */
#define KUBO_VERSION_AUTOCONF "0.37.0"
/* The first version whose WebTransport has the fixes for CVE-2026-57497 and CVE-2026-40898. */
#define KUBO_VERSION_SAFE_WEBTRANSPORT "0.43.0"

struct kubo_version {
	unsigned major, minor, patch;
};

/* Reads "0.29.0", the line "ipfs version 0.29.0", or an agent such as "kubo/0.29.0/3f0947b". A
 * suffix such as "-rc1" is ignored. Returns 0 or -EINVAL. */
int kubo_version_parse(const char *text, struct kubo_version *ret);

/* Returns whether @text names a version before @version, which is one of KUBO_VERSION_*. */
bool kubo_version_is_before(const char *text, const char *version);

/* Returns whether any host can exhaust the memory of a Kubo with this @agent and these @addresses,
 * one per line. That needs a listener for WebTransport, which Kubo cannot have in a private
 * network. Source: Kubo 0.43.2 docs/changelogs/v0.43.md, core/node/libp2p/transport.go. */
bool kubo_version_is_exhaustible(const char *agent, const char *addresses);

#define KUBO_VERSION_WARNING_MAX (PROGRAM_COMMAND_MAX + 512)

/* Writes the warning for such a Kubo to @out, and returns @out. */
const char *kubo_version_explain_exhaustion(const char *agent, char out[KUBO_VERSION_WARNING_MAX]);
