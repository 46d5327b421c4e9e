/*
 * Small lists that map peers to a number and a time. A list is an array of struct peer_entry in a
 * struct buf, whose size limit bounds the list. It can be saved as a text file in the data folder,
 * with one line per entry.
 *
 * The caller owns the list, and locks it if threads share it. Only the loop thread may save lists.
 */
#pragma once

#include <stdint.h>

#include "types/peerid.h"
#include "util/buf.h"

struct cluster;

struct peer_entry {
	struct peerid peer;
	int64_t number; /* A value whose meaning the owner of the list defines. */
	int64_t time_s; /* A Unix time whose meaning the owner of the list defines, or 0. */
};

/* Returns the entries of @list, and stores their number in *ret_n. The array is valid until the
 * list changes. */
static inline struct peer_entry *peer_list(const struct buf *list, size_t *ret_n)
{
	*ret_n = list->len / sizeof(struct peer_entry);
	return (void *)list->data;
}

/* Returns the first entry for @peer, or NULL if there is none. */
struct peer_entry *peer_list_find(const struct buf *list, const struct peerid *peer);

/* Removes the entry @entry, which must point into @list. The other entries keep their order. */
void peer_list_remove(struct buf *list, struct peer_entry *entry);

/* Appends a copy of @entry, after removing an existing entry for the same peer. If the list is
 * still full, its first entry is evicted. */
void peer_list_put(struct buf *list, const struct peer_entry *entry);

/* Appends the entries that are saved in @file in the data folder to @ret, up to the size limit of
 * @ret. A missing file counts as empty, and a damaged one is treated as state_file.h says. Returns
 * 0, or the error of state_file_load. */
int peer_list_load(const struct cluster *cluster, const char *file, struct buf *ret);

/* Loads a saved list like peer_list_load, for callers that have no running peer. It only
 * logs damage. */
int peer_list_read(const char *data_folder, const char *file, struct buf *ret);

/* Replaces @file in the data folder with @list. If that fails, the function logs the error. To
 * avoid blocking the loop, it does not sync the file, so a power failure can leave the file
 * outdated or empty. */
void peer_list_save(const struct cluster *cluster, const char *file, const struct buf *list);

/* Works like peer_list_save, but blocks until the file and all names in the data folder are synced.
 * Returns 0 or -errno. */
int peer_list_save_durably(const struct cluster *cluster, const char *file, const struct buf *list);

/* Replaces @file in the data folder with @text, without a sync, for lists that have their own
 * format. @status is the result of building @text: if it is negative, the error is logged and
 * nothing is written. */
void peer_list_save_text(const struct cluster *cluster, const char *file, const struct buf *text,
			 int status);
