/*
 * Expands "~" and "$HOME" at the start of paths that no shell has processed, as in service.json,
 * fstab, systemd units, environment files and -o config=~/x. It uses getpwnam, which is not
 * thread-safe.
 */
#pragma once

#include "util/err.h"

/* Copies @path to *ret, which the caller frees. A first component "~", "$HOME" or "${HOME}" becomes
 * $HOME, or else the current user's home folder; "~name" becomes that user's home folder. The path
 * stays unchanged if it exists literally and its expansion does not. Returns 0, -EINVAL for an
 * unknown user, or -ENOMEM. */
int home_expand(const char *path, char **ret, struct err *e);
