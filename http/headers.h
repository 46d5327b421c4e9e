/*
 * Helpers for HTTP headers. A header list is a struct buf that contains alternating names and
 * values, each terminated by a zero. The caller owns the list. Private to http/; any thread may
 * call the functions.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "util/buf.h"

/* Appends a header to @list. Returns 0 or -errno. */
int headers_add(struct buf *list, const char *name, const char *value);

/* Parses the line "Name: value" of @n bytes, and appends the header to @list. Skips a malformed
 * line, and a header for which there is no room. */
void headers_add_line(struct buf *list, const char *line, size_t n);

/* Reads the header at the offset *at, which is 0 at first, and advances *at. Returns false at the
 * end of the list. */
bool headers_next(const struct buf *list, size_t *at, const char **name, const char **value);

#define HEADERS_BOUNDARY_MAX 70 /* maximum length of a multipart boundary (RFC 2046) */

/* Extracts the multipart boundary from the Content-Type @type. Returns 0, or -EINVAL if @type is
 * NULL, is not multipart, or has no valid boundary. */
int headers_boundary(const char *type, char ret[HEADERS_BOUNDARY_MAX + 1]);

/* Returns whether the header concerns only one connection (hop-by-hop), so that a proxy must not
 * forward it. */
bool headers_is_local(const char *name);
