/*
 * Shared functions of files whose whole text is rendered when they are opened. Such a kind of
 * file needs only a render function and TEXT_OPS.
 */
#pragma once

#include <jansson.h>

#include "fs/fixed.h"
#include "fs/internal.h"

#define TEXT_MAX (64u << 20) /* bytes; far above the size of any such file */

/* The exact attributes of the node's revision, whose node is stored in call.node. -ESTALE: the
 * file has changed, and this revision is no longer kept. */
int text_attr(struct call *c, uint64_t ino, struct stat *st);
int text_open(struct call *c, uint64_t ino, struct handle *h);
ssize_t text_read(struct call *c, struct handle *h, void *out, size_t n, uint64_t off);

/* Appends @j, which it takes over, indented and with a final newline. NULL: out of memory. */
int text_json_new(struct buf *out, json_t *j);

/* Defines ops_NAME for a kind of file: TEXT_OPS(readme) uses render_readme. Other functions can
 * follow, as in a struct node_ops. */
#define TEXT_OPS(name, ...)                                                                        \
	const struct node_ops ops_##name = { .render = render_##name,                              \
					     .attr = text_attr,                                    \
					     .open = text_open,                                    \
					     .read = text_read,                                    \
					     __VA_ARGS__ }
