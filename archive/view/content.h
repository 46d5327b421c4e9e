/*
 * The files, folders and links within the pins of a view. They have the names and attributes that
 * content/ gives them in files/. The rules of view.h apply, and each function does what the one of
 * view.h with the same verb does.
 */
#pragma once

#include "archive/view/blocks.h"
#include "archive/view/listing.h"
#include "archive/view/view.h"
#include "types/unixfs_cursor.h"

/* The fields are private. */
struct view_content {
	struct view_blocks blocks;
	struct cid file;             /* the file that was read last */
	struct unixfs_cursor cursor; /* the position in @file */
};

/* Sets @content up. @source must outlive it. */
void view_content_init(struct view_content *content, struct view_source *source);

/* Frees the memory of @content. */
void view_content_deinit(struct view_content *content);

/* Gives the CID of the entry @name of @folder. */
int view_content_lookup(struct view_content *content, const struct cid *folder, const char *name,
			struct cid *ret, struct err *e);

/* Gives the attributes of @cid. It has the time @untimed_ns unless its block has one. */
int view_content_stat(struct view_content *content, const struct cid *cid, int64_t untimed_ns,
		      struct archive_view_stat *ret, struct err *e);

/* Adds the readable entries of @folder to the empty @listing. */
int view_content_list(struct view_content *content, const struct cid *folder,
		      struct view_listing *listing, struct err *e);

/* Reads a range of the file @cid. */
int view_content_read(struct view_content *content, const struct cid *cid, uint64_t offset,
		      void *out, size_t n, struct err *e);

/* Reads the target of the link @cid. */
int view_content_readlink(struct view_content *content, const struct cid *cid, char out[PATH_MAX],
			  struct err *e);
