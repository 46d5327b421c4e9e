/*
 * Lets the kernel cache the names of files for a day, so that git status, make and rsync need no
 * requests for them. Such a cached name is a lease. Folders get no leases, and are looked up each
 * second.
 *
 * The kernel sees the changes that are made through the mount. For all others, the lease thread
 * sends it an expiry notice: for one name if a client (client.h) has changed it, and for all leases
 * below a top-level name if the pinset gives that name other content.
 *
 * Invariant: a node with a lease is in the group of its top-level name, or is queued to expire.
 *
 * Threads: the caller holds content.lock, unless a function says otherwise.
 */
#pragma once

#include <stdatomic.h>
#include <uv.h>

#include "content/task.h"

struct node;

/* All leases below one top-level name. */
struct lease_group;

struct leases {
	/* Sends an expiry notice to the kernel; see content_options.expire_name. */
	void (*expire_name)(void *arg, uint64_t folder, const char *name);
	struct list groups; /* all lease groups, the most recently used one first */
	size_t n_groups, n_leases;
	struct buf due; /* numbers of the nodes to expire now */
	/* The numbers of the nodes to expire once no task waits in their folder. The kernel locks
	 * the folder for such a task, so a notice would block. */
	struct buf deferred;
	/* The numbers of the nodes to expire a second time at @again_ms, because the first notice
	 * may have overtaken the answer that granted the lease. */
	struct buf again;
	int64_t again_ms;
	struct buf bypassed; /* pending expiry notices for the names that clients have changed */
	bool is_behind; /* A group of leases has ended, and the kernel has not been told yet. */
	bool runs;      /* The lease thread was started. */

	/* ---- used without the lock ---- */

	uv_sem_t wake;              /* wakes the lease thread */
	atomic_bool is_woken;       /* @wake has been posted already. */
	atomic_bool has_new_pinset; /* The pinset has changed since the groups were checked. */
	atomic_bool is_notifying;   /* The lease thread may be blocked in @expire_name. */
};

/* Initializes a zeroed struct, without the lock. The thread starts with the first lease group. */
void leases_init(struct leases *leases, void (*expire_name)(void *, uint64_t, const char *));

/* Waits up to 3 seconds until the lease thread is not blocked in the kernel. Call it without the
 * lock, after setting content.stopping, and while kernel requests are still answered. */
void leases_stop(struct content *content);

/* Frees all leases after the lease thread has ended. It needs no lock. */
void leases_deinit(struct leases *leases);

/* Returns the group for leases in @folder, or NULL if no lease can be granted there at the moment.
 * A lookup calls it before it reads the pinset, and passes the result to leases_grant. */
struct lease_group *leases_prepare(struct content_task *task, const struct node *folder);

/* Grants or renews the lease of @node. No new lease is granted if @group is NULL, for a folder, for
 * guessed attributes, or at the limit of leases. */
void leases_grant(struct content *content, struct lease_group *group, struct node *node);

/* Delays the lookup of a top-level name by up to half a second while expiry notices are pending, so
 * that a program which sees a new version also sees its files. Returns 0 or CONTENT_WAIT. */
int leases_await_expiry(struct content_task *task);

/* Records that this peer is about to pin @version, made from @base, under the top-level @name. The
 * leases stay valid for that version, because programs already see its content. */
void leases_note_version(struct content *content, const char *name, const struct cid *base,
			 const struct cid *version);

/* Call it after @name in @folder was renamed to @to_name in @to_folder. If a file was moved, its
 * lease ends. If a folder was moved out of its top-level name, all leases below that name end. */
void leases_note_move(struct content *content, uint64_t folder, const char *name,
		      uint64_t to_folder, const char *to_name);

/* Queues the expiry of a leased name that a client has removed, moved or replaced without the
 * kernel's knowledge. */
void leases_note_bypass(struct content *content, uint64_t folder, const char *name);
