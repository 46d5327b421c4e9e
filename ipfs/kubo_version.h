/*
 * Reads the version of a Kubo, and names the versions that matter to pinfs. A text that names no
 * version of Kubo, such as the agent of another implementation, is never taken for an old one.
 *
 * The module has no state, so any thread may call it.
 */
#pragma once

#include <stdbool.h>

/* The oldest supported version. With an older one, pinfs still stores and reads content. */
#define KUBO_VERSION_OLDEST "0.39.0"
/* The first version that has the options --drop and --heal of `ipfs repo verify`. */
#define KUBO_VERSION_VERIFY_DROP "0.39.0"
/* The first version that has AutoConf, and with it the profile autoconf-off. */
#define KUBO_VERSION_AUTOCONF "0.37.0"

struct kubo_version {
	unsigned major, minor, patch;
};

/* Reads "0.29.0", the line "ipfs version 0.29.0", or an agent such as "kubo/0.29.0/3f0947b". A
 * suffix such as "-rc1" is ignored. Returns 0 or -EINVAL. */
int kubo_version_parse(const char *text, struct kubo_version *ret);

/* Returns whether @text names a version before @version, which is one of KUBO_VERSION_*. */
bool kubo_version_is_before(const char *text, const char *version);
