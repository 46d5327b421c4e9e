/* The text of peers/invite. Any thread. */
#pragma once

#include <stddef.h>

#include "daemon/config.h"
#include "util/buf.h"
#include "util/err.h"

struct cluster;

/* Appends a comment, and the command that joins another machine. Only the first @n_trusted peers of
 * the configuration are passed on, since --bootstrap adds others for this run alone. */
int invite_render(const struct config *config, size_t n_trusted, struct cluster *cluster,
		  struct buf *out, struct err *e);
