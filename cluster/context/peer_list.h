/* Lists of peers with a number each. Some are files of the data folder, with a line per entry. */
#pragma once

#include <stdint.h>

#include "types/peerid.h"
#include "util/buf.h"

struct cluster;

struct peer_entry {
	struct peerid peer;
	int64_t number;
	int64_t time_s; /* of a note, or 0 */
};

/* The entries in @list; later changes of the list make the result invalid. */
static inline struct peer_entry *peer_list(const struct buf *list, size_t *ret_n)
{
	*ret_n = list->len / sizeof(struct peer_entry);
	return (void *)list->data;
}
/* The first entry of @peer, or NULL. */
struct peer_entry *peer_list_find(const struct buf *list, const struct peerid *peer);
void peer_list_remove(struct buf *list, struct peer_entry *e);
/* Adds @e in place of the entry of its peer or, if the list is full, of the first one. */
void peer_list_put(struct buf *list, const struct peer_entry *e);

/* Adds the entries of a file, up to the limit of @ret. Unreadable lines are left out. */
void peer_list_load(const struct cluster *c, const char *file, struct buf *ret);
/* The same for a peer that does not run. */
void peer_list_read(const char *data_folder, const char *file, struct buf *ret);
/* Loop's thread, so it does not wait for the disk: after a power failure, the file can be older or
 * empty. */
void peer_list_save(const struct cluster *c, const char *file, const struct buf *list);
/* Does the same for a list with lines of another form. If @status, the result of making @text, is
 * an error, it is only logged. */
void peer_list_save_text(const struct cluster *c, const char *file, const struct buf *text,
			 int status);
