/*
 * A listing is the state of an open folder. The listing reads from a view, which is a read
 * transaction of the store (the peer's LMDB database of pins). A view is a snapshot, so each pin
 * appears once even while the pinset changes. If the reading program pauses, listing_close_idle
 * closes the view. The listing then continues at the same position in the current pinset. Positions
 * in a listing are called cookies.
 *
 * An import (a dump that is written to state/import) can replace the whole pinset. Cookies from the
 * old pinset are not valid in the new one. So a listing fails with ESTALE if its view is closed and
 * the pinset was replaced since the listing began.
 *
 * While a folder is open, its readers also see a frozen modification time: the time that the folder
 * had when the first of them opened it. GNU tar fails if that time changes while tar copies the
 * folder.
 *
 * Call the functions on the FUSE thread, unless noted otherwise. struct fs owns the listings.
 */
#pragma once

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>

#include "util/list.h"

struct call;
struct fs;
struct listing;
struct node_entry;
struct store_txn;

struct listing_set {
	pthread_mutex_t lock; /* protects @views, @n_views and the view of each listing */
	struct list list;     /* all open listings */
	struct list views;    /* the listings that have a view, least recently used first */
	unsigned n_views;
};

/* Initialises an empty set in zeroed memory. */
void listing_set_init(struct listing_set *set);

/* Creates a listing of the folder with the node ID @folder. Returns 0 or -errno. */
int listing_open(struct call *call, uint64_t folder, struct listing **ret);

/* Closes the view of the listing, and frees the listing. */
void listing_close(struct fs *fs, struct listing *listing);

/* Begins a READDIR request at the cookie @off. Takes the lock of the listing_set, and sets
 * @call->txn to the transaction to list from. Cookie 0 takes a new snapshot. Returns 0, -ESTALE if
 * an import has invalidated the cookie, or another -errno. Call listing_end even after a
 * failure. */
int listing_begin(struct call *call, struct listing *listing, uint64_t off);

/* Ends a READDIR request: releases the lock and the transaction that listing_begin took. */
void listing_end(struct call *call, struct listing *listing);

/* Returns whether @entry, which was read from the listing's snapshot, is still up to
 * date, so that the kernel may cache its attributes. */
bool listing_is_present(struct call *call, const struct listing *listing,
			const struct node_entry *entry);

/* Replaces the times in @st by the folder's frozen time, if the calling process has @folder
 * open. */
void listing_keep_times(struct call *call, uint64_t folder, struct stat *st);

/*
 * Returns whether the kernel may cache the attributes @st of @folder. The result is false if the
 * folder has a frozen time that differs from the time in @st. All programs share the kernel's
 * cache, so the folder's readers would otherwise see the time in @st instead of the frozen time.
 *
 * Caching matters for speed: without it, the kernel requests the folder's attributes before each
 * access to a file in the folder.
 */
bool listing_may_cache(const struct fs *fs, uint64_t folder, const struct stat *st);

/* Closes all listings at shutdown. */
void listing_forget(struct fs *fs);

/* Closes the views of idle listings, because an open view keeps LMDB from reusing the database
 * pages that were freed after the view began. If the store needs those pages, the function closes a
 * view even though its listing is not idle. Any thread may call this function. */
void listing_close_idle(struct fs *fs, int64_t now_ms);
