/*
 * The kernel gets a lease of the names of files: it keeps them for a day, so that git status, make
 * and rsync need no request for them. Changes in the mount pass through the kernel, and a name
 * that a client (client.h) changes expires by itself. If a top-level name gets any other content,
 * all leases below it end, and a thread tells the kernel. Folders have no leases, and are looked up
 * each second.
 *
 * Invariant: a node with a lease is in the group of its top-level name, or is due to expire.
 *
 * The caller holds content.lock, unless a function says otherwise.
 */
#pragma once

#include <stdatomic.h>
#include <uv.h>

#include "types/cid.h"
#include "util/buf.h"
#include "util/list.h"

struct content;
struct content_task;
struct lease_group; /* It has the leases below one top-level name. */
struct node;

struct leases {
	void (*expire_name)(void *arg, uint64_t folder, const char *name);
	struct list groups; /* The one that was used last is the first. */
	size_t n_groups, n_leases;
	/* These have the numbers of nodes whose names are to expire: now, when no task waits in
	 * their folder, and a second time at @again_ms. */
	struct buf due, deferred, again;
	int64_t again_ms;
	struct buf bypassed; /* It has a struct notice for each name that a client has changed. */
	bool is_behind;      /* A group has ended, and the kernel has not been told yet. */
	bool runs;           /* The thread was started. */

	/* These need no lock. */
	uv_sem_t wake;
	atomic_bool is_woken, has_new_pinset;
	atomic_bool is_notifying; /* The thread may be waiting for the kernel. */
};

/* These three need no lock. After content.stopping is set, leases_stop waits until the thread
 * depends on no answer to the kernel. */
void leases_init(struct leases *leases, void (*expire_name)(void *, uint64_t, const char *));
void leases_stop(struct content *content);
void leases_deinit(struct leases *leases);

/* A lookup calls the first function before it reads the pinset, and passes the result to the second
 * one. That result is NULL if the entries of @folder can have no lease at the moment. */
struct lease_group *leases_prepare(struct content_task *task, const struct node *folder);
void leases_grant(struct content *content, struct lease_group *group, struct node *node);
/* The lookup of a top-level name waits a moment for leases that have ended, so that a program which
 * finds a new version finds its files too. */
int leases_await_expiry(struct content_task *task);

/* This peer is about to pin a @version that has what programs see, and that was made of @base. */
void leases_note_version(struct content *content, const char *name, const struct cid *base,
			 const struct cid *version);
/* A program has moved an entry. */
void leases_note_move(struct content *content, uint64_t folder, const char *name,
		      uint64_t to_folder, const char *to_name);
/* A client has removed, moved or replaced an entry that had a lease. */
void leases_note_bypass(struct content *content, uint64_t folder, const char *name);
