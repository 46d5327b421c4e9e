/*
 * Reads and writes the small files in which modules keep their state. One rule applies to a file
 * that exists, but cannot be used:
 *
 * - If its content is invalid or too large, or this user may not read it, the file is *damaged*.
 *   It is set aside (damaged_files.h), and the peer continues with the entries that are valid.
 * - If the disk fails, the file may be intact. It stays as it is, and the start fails, since the
 *   peer would act without its state. The exception is state_folder.tolerates_failure.
 *
 * A file that an editor has saved as UTF-16, or with a byte order mark, is not damaged.
 *
 * The functions block, and any thread may call them.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "cluster/context/damaged_files.h"
#include "util/buf.h"
#include "util/err.h"

struct cluster;

/* These return the folders of @cluster. An offline peer tolerates failures of the disk, so that its
 * pins can be saved. */
struct state_folder state_file_data_folder(const struct cluster *cluster);
struct state_folder state_file_config_folder(const struct cluster *cluster);

/* Converts the content of a file to terminated UTF-8 without a byte order mark. Content that is no
 * text stays as it is. Returns 0 or -ENOMEM. */
int state_file_decode(struct buf *text);

/* Reads the bytes of the file @name into the empty buffer @out, and terminates them. The caller
 * checks the content. Returns 1, or 0 with an empty @out if the peer continues without the file.
 * Returns -ENOMEM, or after logging the remedy, the -errno of a failed disk. */
int state_file_load(struct state_folder folder, const char *name, size_t max, struct buf *out);

/* Uses a line, which has no newline. Returns false if the line is invalid. */
typedef bool (*state_line_fn)(void *arg, const char *line);

/* Passes each line of the file @name that is not empty to @take. Returns 0, or an error of
 * state_file_load. */
int state_file_read_lines(struct state_folder folder, const char *name, size_t max,
			  state_line_fn take, void *arg);

/* What a JSON file must contain. */
struct state_format {
	const char *name;
	size_t max_bytes;
	json_type type; /* JSON_OBJECT or JSON_ARRAY */
	/* Removes the invalid parts of @doc, and returns whether there were any. It may be NULL. */
	bool (*prune)(json_t *doc);
};

/* Sets *@ret to a new reference to the valid parts of a JSON file, or to NULL if the peer continues
 * without the file. Returns 0, or an error of state_file_load. */
int state_file_read(struct state_folder folder, const struct state_format *format, json_t **ret);

/* Removes the invalid entries of an array: of @doc itself if @key is NULL, and otherwise of that
 * member of @doc. A member that is no array is removed too. Returns whether @doc has changed. */
bool state_file_prune_list(json_t *doc, const char *key, bool (*is_valid)(json_t *entry));

/* Replaces the file @name with @doc, atomically and durably. Returns 0 or -errno. If @doc is NULL,
 * as after a failed json_pack, the result is -ENOMEM. With state_folder.tolerates_failure, it fails
 * for a file that the disk cannot read, since the peer has started without that content. */
int state_file_write_in(struct state_folder folder, const char *name, const json_t *doc,
			struct err *e);

/* Does the same in the data folder. */
int state_file_write(const struct cluster *cluster, const char *name, const json_t *doc,
		     struct err *e);
