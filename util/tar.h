/*
 * Writes the headers of a tar archive in the pax format. Pure functions.
 * Source: POSIX.1-2017, pax, "ustar Interchange Format" and "pax Extended Header".
 */
#pragma once

#include <stdint.h>
#include <sys/types.h>

#include "util/buf.h"

struct tar_entry {
	const char *path;   /* It can have any length and any bytes. */
	const char *target; /* This is the target of a symbolic link, and otherwise NULL. */
	mode_t mode;        /* It has the type, too: a file, a folder or a symbolic link. */
	uint64_t size;      /* It counts only for a file. */
	int64_t mtime_s;
};

/* Appends what precedes the bytes of an entry. The entry has no owner. */
int tar_write_header(struct buf *out, const struct tar_entry *entry);
/* Appends the zeros that follow a file of @size bytes. */
int tar_write_padding(struct buf *out, uint64_t size);
int tar_write_end(struct buf *out);
