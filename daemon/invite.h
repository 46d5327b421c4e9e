/*
 * Renders the file peers/invite of the mount, which contains the cluster secret. Any thread may
 * call invite_render. The caller owns the output buffer.
 */
#pragma once

#include <stddef.h>

#include "daemon/config/config.h"
#include "util/buf.h"
#include "util/err.h"

struct cluster;

/*
 * Appends the text of peers/invite to @out: a line of instructions that begins with "#", and the
 * --join command with which another machine joins the cluster.
 *
 * The invitation lists only the first @n_trusted trusted peers of @config: the rest were added by
 * --bootstrap, and are trusted only for this run.
 *
 * Returns 0, -EHOSTUNREACH if the local peer has no usable address, -EFBIG if the settings do not
 * fit into an invitation, or another -errno.
 */
int invite_render(const struct config *config, size_t n_trusted, struct cluster *cluster,
		  struct buf *out, struct err *e);
