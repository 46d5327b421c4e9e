/*
 * Keeps the content of open files in the local Kubo, as a disk keeps a removed file until its last
 * close.
 *
 * The stored bytes of an open file are safe from Kubo's garbage collection while a pinned version
 * has them. After each change of the pinset, and once a second, a search finds the open files to
 * which no path leads any more: they were removed or replaced, here or on another peer, or their
 * version has ended. Each of them gets a "hold", a temporary pin in Kubo, until its last close. The
 * peer unpins nothing from a change of the pinset until the holds exist.
 *
 * A hold fetches nothing. So a file gets none while Kubo lacks some of its blocks.
 *
 * Threads: the caller holds content.lock, unless a function says otherwise.
 * Ownership: a hold belongs to the node of its file, and after the last close to its running call.
 */
#pragma once

#include <stdatomic.h>

#include "content/task.h"

struct node;

struct open_holds {
	/* The number of open files and folders. While it is 0, no search is needed. */
	atomic_uint n_open;
	/* The requests for a search that no finished search has covered. The task @search exists
	 * while this is not 0, and has covered @n_covered of them. */
	atomic_uint n_requests;
	unsigned n_covered;
	atomic_bool delays_unpins; /* The peer unpins nothing until the searches have ended. */
	struct content_task search;

	struct list wanted; /* the holds that wait for their calls to Kubo */
	unsigned n_running; /* the number of holds that have a running call */
	/* Makes the content thread start calls. @is_start_posted keeps it from being posted twice.
	 */
	struct mbox_msg start;
	atomic_bool is_start_posted;
	atomic_bool awaits_kubo; /* A call has failed because Kubo does not run. */
};

/* Initializes content.open_holds. */
void open_holds_init(struct content *content);

/* Releases the holds of @node, whose last open file is being closed. */
void open_holds_release(struct content *content, struct node *node);

/* Returns the name of an open file that has a hold, and was opened at or below the top-level @name
 * or in its earlier versions. Returns NULL if there is none. */
const char *open_holds_find(struct content *content, const char *name);
