/*
 * UnixFS content for the model of archive_fixture.h, and a view of the fixture's archive. A process
 * has one such view at a time. Include after cmocka.h.
 */
#pragma once

#include "archive/view/view.h"
#include "tests/unit/archive/archive_fixture.h"
#include "types/unixfs_write.h"

/* The first two snapshots of a fixture. */
#define FIRST "2027-01-03T02-00-00Z"
#define SECOND "2027-01-03T02-01-00Z"

extern struct archive_view *view;
/* The error of the last function below that has used the view. */
extern struct err view_error;

/* Frees the view and the fixture. Returns 0. */
int view_teardown(void **state);

#define VIEW_TEST(name) TEST_OF(name, struct fixture, f, fixture_setup, view_teardown)

/* ---- the model. @attr may be NULL ---- */

/* Adds a dag-pb block with the bytes of @bytes, and frees those. Its children must exist. */
struct model_block *model_encoded(struct fixture *f, struct buf *bytes);

/* Adds a file of one block. */
struct model_block *model_text(struct fixture *f, const char *text, const struct unixfs *attr);

/* Adds a file whose parts are these files. */
struct model_block *model_joined(struct fixture *f, struct model_block *const *parts, size_t n);

/* Adds a symbolic link. */
struct model_block *model_link(struct fixture *f, const char *target, size_t n);

/* Returns an entry of a folder, which points to @name and @block. */
struct unixfs_entry model_entry(const char *name, const struct model_block *block);

/* Adds a folder of one block, without checking or sorting its entries. */
struct model_block *model_folder_of(struct fixture *f, const struct unixfs_entry *entries, size_t n,
				    const struct unixfs *attr);

#define model_folder(f, ...)                                                                       \
	model_folder_of(                                                                           \
	    f, (struct unixfs_entry[]){ __VA_ARGS__ },                                             \
	    sizeof((struct unixfs_entry[]){ __VA_ARGS__ }) / sizeof(struct unixfs_entry), NULL)

/* ---- the view. Each error must have a message, without the path of the archive ---- */

/* Replaces the view by a new one of @folder, which must be an archive. */
void view_begin(const char *folder);

/* Saves successfully, and then begins a view of the archive. */
void view_save(struct fixture *f);

/* Returns the node at @path, which must exist. */
struct archive_view_node view_node(const char *path);

/* Returns the attributes of @path, which must be readable. */
struct archive_view_stat view_stat(const char *path);

/* Appends the whole @file to @out. Returns 0 or -errno. */
int view_read_all(const struct archive_view_node *file, struct buf *out);

/* Returns the result of finding and reading @path, which is 0 or -errno. */
int view_try(const char *path);

/* Returns the content of @path, or "error: " and the message. It is valid until the next call. */
const char *view_text(const char *path);

/* Returns the names in @path, in their order and with spaces between them. A folder ends in "/", a
 * link in "@", and an entry of unknown type in "?". An error adds "!" and its number. The text is
 * valid until the next call. */
const char *view_names(const char *path);

/* Lists @path, in calls for at most 100 entries each, and fails if a name repeats or cannot be
 * found. Gives the number of entries. Returns the last result of the listing. */
int view_count(const char *path, size_t *ret);
