/* Small JSON documents in the data folder, in which modules keep their state. Any thread. */
#pragma once

#include <jansson.h>
#include <stddef.h>

#include "util/err.h"

struct cluster;

/* Returns a new reference, or NULL if the file is missing, invalid, or larger than @max bytes. */
json_t *state_file_read(const struct cluster *c, const char *name, size_t max);
/* Replaces the file durably. A @doc of NULL stands for a lack of memory. */
int state_file_write(const struct cluster *c, const char *name, const json_t *doc, struct err *e);
