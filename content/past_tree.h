/*
 * Implements the folder ~versions in files/, which shows all folders as they were
 * (store/versions/past.h):
 *
 *   ~versions/            lists the times at which something has changed (NODE_PAST)
 *   ~versions/TIME/       has the folders at that time, which need not be listed (NODE_PAST_STATE)
 *   ~versions/TIME.json   is the dump that sets all folders back to that time (NODE_PAST_DUMP)
 *   ~versions/TIME.vanished.json
 *                         is the dump that brings back the folders that have vanished after that
 *                         time (NODE_PAST_DUMP too, see store/versions/gone.h); it is not listed
 *
 * Listings and dumps read the whole pinset, so each is made on a thread of its own. A dump has the
 * size 0 until it is opened. Its node then stands for the bytes of that open file, and loses its
 * name.
 *
 * Threads: call the functions from a task.
 */
#pragma once

#include "content/listing.h"
#include "content/names.h"
#include "content/overlay/nodes.h"
#include "util/spool.h"

/* Returns the role of the entry @name of ~versions, or NODE_PLAIN if there is no such entry. */
enum node_role past_tree_role(const char *name);

/* Finds the version that appears as @name in the folder ~versions/@time. Returns 0, -ENOENT, or an
 * error of the store. */
int past_tree_find(struct content *content, const char *time, const char *name,
		   struct named_pin *ret);

/* Replaces @listing by the entries of ~versions/@time, or of ~versions itself if @time is NULL.
 * Returns 0, CONTENT_WAIT or -errno. */
int past_tree_list(struct content_task *task, const char *time, struct folder_listing *listing);

/* Moves the text of the dump that @node stands for to @ret, which must be empty. Returns 0,
 * CONTENT_WAIT or -errno. */
int past_tree_open_dump(struct content_task *task, const struct node *node, struct spool *ret);
