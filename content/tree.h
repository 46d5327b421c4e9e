/*
 * Lookups and open files. tree.c implements the reading operations of operations.h, and shares the
 * functions below with edit.c, client.c and client_edit.c.
 *
 * Threads: any thread that holds content.lock.
 * Ownership: each struct content_open is in the list content.open until tree_free_open.
 */
#pragma once

#include "content/listing.h"
#include "content/open_moves.h"
#include "content/operations.h"
#include "content/overlay/overlay.h"
#include "content/reader.h"

/* An open file or folder. */
struct content_open {
	struct list link;
	uint64_t node;
	uid_t uid;    /* the user who opened the file or folder */
	pid_t thread; /* the thread that opened the file or folder */
	/* `sync PATH` opens PATH and then calls fsync. pinfs makes the open wait until the cluster
	 * has stored the changes, because a wait in fsync would block other programs. If that wait
	 * fails, the open still succeeds and saves the error here. The fsync then returns the
	 * error. */
	struct err unstored;

	/* ---- for files ---- */

	/* The open file in the overlay, which holds the local changes. file.node is NULL for a
	 * folder. It is also NULL for a virtual file, such as NAME~stored. */
	struct overlay_file file;
	/* While @file owns a draft: the thread that has last opened or written it, and the process
	 * of that thread. Each is 0 if it is unknown. */
	pid_t writing_thread, writing_process;
	struct reader reader; /* reads the bytes that are in IPFS and not in the overlay */
	struct spool text;    /* the contents of a virtual file */
	struct open_move move;

	/* ---- for folders ---- */

	struct folder_listing listing;
	bool is_listed; /* @listing has all entries, or all that precede @listing_error. */
	struct err listing_error; /* see content_list_to_error; its code is 0 without an error */
	/* True if rm has opened this folder, and the folder is an earlier version: a replaced or
	 * removed pin, shown in NAME~versions. Such a version can only be removed as a whole. So
	 * pinfs lists the folder as empty, and rm removes it with one rmdir (earlier.h). */
	bool looks_empty;
	/* When files/ itself is listed, the first blocks of its entries are prefetched
	 * (content_prefetch_page). This is the index of the first entry whose prefetch has not
	 * finished. */
	uint64_t prefetched;
	uint64_t requested; /* index of the first entry whose prefetch has not started */
};

/* The number of recent hard links that are remembered. */
#define RECENT_LINKS 64

/* The record of one recent link(2). A hard link in files/ is really a copy. But programs such as
 * git check that a new link has the inode number of its source. So the thread that made the link
 * sees that number until @until_ms, or until one of the two files changes. */
struct recent_link {
	uint64_t copy, source; /* node numbers */
	int64_t copy_ctime_ns, source_ctime_ns;
	pid_t thread;
	int64_t until_ms;
};

/* Looks up task->name in the folder task->node, and adds one reference to the node found. Returns
 * 0, -errno, or CONTENT_WAIT if the task has to wait and will run again. */
int tree_lookup(struct content_task *task, struct node **ret);

/* Fills @ret with the attributes and cache timeouts of @node, for an answer to the kernel. */
void tree_show(struct content_task *task, const struct node *node, struct content_node *ret);

/* Allocates an open file or folder for the task's node. Returns NULL if memory is lacking. */
struct content_open *tree_new_open(struct content_task *task);

/* Finishes an attempt to open. If @result is 0, stores @open in @ret. Otherwise frees @open, which
 * may be NULL. Returns @result. */
int tree_end_open(struct content_task *task, struct content_open *open, int result,
		  struct content_open **ret);

/* Closes and frees @open. @by_program is true for a regular close. If it is false, as at shutdown,
 * a file that was being written from scratch stays unfinished, and is not stored. */
void tree_free_open(struct content *content, struct content_open *open, bool by_program);

/* Frees all files and folders that are still open at shutdown. */
void tree_close_all(struct content *content);
