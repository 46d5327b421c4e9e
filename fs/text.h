/*
 * Handlers for generated files, whose whole text is rendered into memory and cached as a revision:
 * an immutable snapshot with its own node ID (revision.h). Such a file needs only a render function
 * and TEXT_OPS. The handlers run on the FUSE thread.
 */
#pragma once

#include <jansson.h>

#include "fs/fixed.h"
#include "fs/internal.h"

#define TEXT_MAX (64u << 20) /* size limit of a generated text in bytes; far above real sizes */

/* Fills @st with the file's attributes. Renders the text if necessary, so that the size is exact.
 * Sets @call->node to the node ID of the revision that @st describes. Returns 0, -ESTALE if @ino is
 * an outdated revision that was evicted, or another -errno. */
int text_attr(struct call *call, uint64_t ino, struct stat *st);

/* Handles an open: attaches the file's text to @handle. Returns 0 or -errno. If the text must first
 * be collected from other peers, returns CALL_LATER, and the kernel is answered afterwards. */
int text_open(struct call *call, uint64_t ino, struct handle *handle);

/* Implements node_ops.read: copies from the text that text_open attached. Returns the number of
 * bytes. */
ssize_t text_read(struct call *call, struct handle *handle, void *out, size_t n, uint64_t off);

/* Appends @json as indented JSON with a final newline, and releases @json. Returns 0 or -errno; a
 * NULL @json gives -ENOMEM. */
int text_json_new(struct buf *out, json_t *json);

/* Defines the handler table of a generated file: TEXT_OPS(readme) defines ops_readme, which uses
 * render_readme. Further arguments are initialisers of struct node_ops. */
#define TEXT_OPS(name, ...)                                                                        \
	const struct node_ops ops_##name = { .render = render_##name,                              \
					     .attr = text_attr,                                    \
					     .open = text_open,                                    \
					     .read = text_read,                                    \
					     __VA_ARGS__ }
