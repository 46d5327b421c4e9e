/*
 * The git commit from which the program was built. Builds with the same version number can differ,
 * so the log of a start and state/info.json give the commit too.
 *
 * daemon/commit.sh generates the definition. Only the program links it, so that a new commit does
 * not link all tests again. Other code gets the value from struct options.
 */
#pragma once

/* The first 12 digits of the commit, or "unknown" if the sources came without it. */
extern const char build_commit[];
