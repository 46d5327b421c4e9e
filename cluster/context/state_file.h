/*
 * Reads and writes small JSON files in the data folder, in which modules keep their state. The
 * functions block, and any thread may call them.
 */
#pragma once

#include <jansson.h>
#include <stddef.h>

#include "util/err.h"

struct cluster;

/* Parses the JSON file @name. Returns a new reference, or NULL if the file is missing, invalid, or
 * larger than @max bytes. */
json_t *state_file_read(const struct cluster *cluster, const char *name, size_t max);

/* Replaces the file @name with @doc, atomically and durably. Returns 0 or -errno. If @doc is NULL,
 * as after a failed json_pack, the result is -ENOMEM. */
int state_file_write(const struct cluster *cluster, const char *name, const json_t *doc,
		     struct err *e);
