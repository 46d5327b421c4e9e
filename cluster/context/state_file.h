/*
 * Reads and writes the small files in which modules keep their state. The
 * functions block, and any thread may call them.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "util/buf.h"
#include "util/err.h"

struct cluster;

/*
 * Reads the file @name in @folder into the empty buffer @out, and terminates the text with NUL.
 * Returns 0. @out stays empty if the file is missing, or larger than @max bytes.
 *
 * If the disk fails, the function logs the remedy, and returns -errno. The start must then fail:
 * the peer would act without its state, and soon overwrite the file. Two cases give only a warning
 * and an empty @out: the peer @is_offline, so that its pins can be saved, or this user may not read
 * the file, so that a peer still starts after another user has run it.
 */
int state_file_load(const char *folder, const char *name, size_t max, bool is_offline,
		    struct buf *out);

/* Parses the JSON file @name in the data folder. Sets *@ret to a new reference, or to NULL if the
 * file is missing or invalid. Returns the result of state_file_load. */
int state_file_read(const struct cluster *cluster, const char *name, size_t max, json_t **ret);

/* Replaces the file @name in the data folder with @doc, atomically and durably. Returns 0 or
 * -errno. If @doc is NULL, as after a failed json_pack, the result is -ENOMEM. */
int state_file_write(const struct cluster *cluster, const char *name, const json_t *doc,
		     struct err *e);

/* These two do the same in @folder. */
int state_file_read_in(const struct cluster *cluster, const char *folder, const char *name,
		       size_t max, json_t **ret);
int state_file_write_in(const char *folder, const char *name, const json_t *doc, struct err *e);
