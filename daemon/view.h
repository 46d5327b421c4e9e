/*
 * The command `pinfs -o archive=PATH DIR`, which mounts the view of an archive. It starts no peer,
 * and reads no configuration. Only the main thread calls it.
 */
#pragma once

#include "daemon/options.h"

/* Mounts options->archive, calls @ready unless that is NULL, and returns after the unmount. The
 * paths of @options must be absolute. Returns an exit code, with a message unless that is 0. */
int view_run(const struct options *options, void (*ready)(void *arg), void *arg, struct err *e);
