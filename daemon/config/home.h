/*
 * Expands "~" and "$HOME" at the start of paths that no shell has processed, as in service.json,
 * fstab, systemd units, environment files and -o config=~/x. It uses getpwnam, which is not
 * thread-safe.
 */
#pragma once

#include "util/err.h"

/*
 * Copies @path to *ret, which the caller frees, and expands the first component:
 * - "~", "$HOME" and "${HOME}" become the value of the variable HOME. If HOME is unset or empty,
 *   they become the current user's home folder.
 * - "~name" becomes the home folder of the user "name".
 * If @path exists as written and the expanded path does not exist, @path is copied unchanged.
 * Returns 0, -EINVAL for an unknown user, or -ENOMEM.
 */
int home_expand(const char *path, char **ret, struct err *e);
