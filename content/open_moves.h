/*
 * Lets an open file follow when another peer renames it, or one of its folders.
 *
 * A version does not record moves. So each open file remembers the last version in which its path
 * led to it. Once the path no longer does, a search compares that version with the present one of
 * the same top-level folder, whose name may have changed. If the old path still has an entry, only
 * that can be the file. Otherwise the file has moved if its bytes, time and mode are at exactly one
 * path where the old version lacked these bytes. It follows into no conflict copy, and into no
 * other top-level folder. A search that finds no such path is final.
 *
 * Invariant: only a node without an inode in the overlay moves, and it replaces only such a node.
 * So a move changes no bytes, and nothing in the log.
 *
 * Threads: the caller holds content.lock.
 */
#pragma once

#include "content/task.h"

struct content_open;
struct move_search;

/* What an open file needs to follow a move. A zeroed struct is valid. */
struct open_move {
	struct cid version; /* the last version that had the file at its path; can be undefined */
	struct move_search *search; /* the running or last search, or NULL */
	/* The numbers of the folders above a file that has moved. Each has a reference, since the
	 * kernel may know none of them. */
	struct buf folders;
};

/* Sets *@ret to whether the first blocks of two files are equal except for mode, time and stamps.
 * That is false if @old is not available at once. Returns 0, CONTENT_WAIT or -errno. */
int open_moves_compare(struct content_task *task, const struct cid *old, const struct cid *new,
		       bool *ret);

/* Records that the path of the file @open leads to it. */
void open_moves_note(struct content *content, struct content_open *open);

/* Moves the node of @open, whose path no longer leads to it, to its new path. Returns 0,
 * CONTENT_WAIT, -ESTALE if the file has none, or the error of reading a block. After such an error,
 * the same versions are compared again only with @retries. */
int open_moves_follow(struct content_task *task, struct content_open *open, bool retries);

/* Frees @move when its file is closed. */
void open_moves_end(struct content *content, struct open_move *move);
