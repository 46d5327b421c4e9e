/*
 * Writes the headers of a tar archive in the pax format. Pure functions.
 * Source: POSIX.1-2017, pax, "ustar Interchange Format" and "pax Extended Header".
 */
#pragma once

#include <stdint.h>
#include <sys/types.h>

#include "util/buf.h"

/* A file, folder or symbolic link in an archive. */
struct tar_entry {
	const char *path;   /* the path in the archive, of any length and encoding */
	const char *target; /* the target of a symbolic link; NULL for other entries */
	mode_t mode;        /* file type and permissions, as in st_mode */
	uint64_t size;      /* size of a regular file in bytes; ignored for other entries */
	int64_t mtime_s;    /* modification time in Unix seconds */
};

/* Appends the header blocks that precede the content of @entry. The owner is always user and group
 * 0. Returns 0, -ENOMEM or -EFBIG. */
int tar_write_header(struct buf *out, const struct tar_entry *entry);

/* Appends the zeros that pad a file of @size bytes to whole blocks. Returns 0, -ENOMEM or
 * -EFBIG. */
int tar_write_padding(struct buf *out, uint64_t size);

/* Appends the two zero blocks that end an archive. Returns 0, -ENOMEM or -EFBIG. */
int tar_write_end(struct buf *out);
