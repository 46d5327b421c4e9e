/*
 * Lets the kernel cache the names of files for a day, so that git status, make and rsync need no
 * requests for them. Such a cached name is a lease. Folders get no leases, and are looked up each
 * second.
 *
 * The kernel sees the changes that are made through the mount. For any other change, the lease
 * thread sends "expiry notices", each of which makes the kernel look up one name again:
 *
 *   - If a "client" has changed a name, the lease of that name expires. A client is a front end
 *     that bypasses the kernel, such as the web page (client.h).
 *   - If the pinset gives new content to a top-level name, all leases below that name expire. These
 *     leases form a "group". They also expire if its pin gets other holes.
 *
 * Invariant: a node with a lease is in the group of its top-level name, or is queued to expire.
 *
 * Threads: the caller holds content.lock, unless a function says otherwise.
 */
#pragma once

#include <limits.h>
#include <stdatomic.h>
#include <uv.h>

#include "content/task.h"

struct node;

/* All leases below one top-level name. */
struct lease_group;

/* An expiry notice, which makes the kernel look up @name in the node @folder again. */
struct lease_notice {
	uint64_t folder;
	char name[NAME_MAX + 1];
	int64_t due_ms; /* earliest time to send it; used only in leases.bypassed */
};

struct leases {
	/* Sends @n expiry notices to the kernel. It may block. */
	void (*expire_names)(void *arg, const struct lease_notice *notices, size_t n);
	struct list groups; /* all lease groups, the most recently used one first */
	size_t n_groups, n_leases;
	struct buf due; /* numbers of the nodes to expire now */
	/* The numbers of the nodes whose expiry is postponed while a task waits in their parent
	 * folder. The kernel locks the folder during that task, so a notice would block. */
	struct buf deferred;
	/* The numbers of the nodes that get a second expiry notice at @again_ms. Their first notice
	 * may have reached the kernel before the lookup reply that granted the lease. In that case
	 * the notice had no effect, and the kernel still caches the name. */
	struct buf again;
	int64_t again_ms;
	struct buf bypassed; /* pending expiry notices for the names that clients have changed */
	/* The leases of a group were queued in @due, and their notices are not all sent yet. */
	bool is_behind;
	bool runs; /* The lease thread was started. */

	/* ---- used without the lock ---- */

	uv_sem_t wake;              /* wakes the lease thread */
	atomic_bool is_woken;       /* @wake has been posted already. */
	atomic_bool has_new_pinset; /* The pinset has changed since the groups were checked. */
	atomic_bool has_new_holes;  /* The same holds for the holes (missing.h). */
	atomic_bool is_notifying;   /* The lease thread may be blocked in @expire_names. */
};

/* Initializes a zeroed struct, without the lock. The thread starts with the first lease group. */
void leases_init(struct leases *leases,
		 void (*expire_names)(void *, const struct lease_notice *, size_t));

/* Waits up to 3 seconds until the lease thread is not blocked in the kernel. Call it without the
 * lock, after setting content.stopping, and while kernel requests are still answered. */
void leases_stop(struct content *content);

/* Frees all leases after the lease thread has ended. It needs no lock. */
void leases_deinit(struct leases *leases);

/*
 * Returns the group for leases in @folder, or NULL if no lease can be granted there at the moment.
 * That happens, for example, during the shutdown, or inside an earlier (replaced) version.
 *
 * Call this function before looking up a name in @folder, and pass the result to leases_grant
 * afterwards. The group records the current pin of the top-level name. So if that pin is replaced
 * during the lookup, the new lease expires with the group.
 */
struct lease_group *leases_prepare(struct content_task *task, const struct node *folder);

/*
 * Renews the lease of @node, or grants a new lease in @group. No new lease is granted if:
 *
 *   - @group is NULL;
 *   - @node is a folder;
 *   - the attributes of @node are a guess (guess.h); or
 *   - the number of leases has reached its limit.
 */
void leases_grant(struct content *content, struct lease_group *group, struct node *node);

/* Delays the lookup of a top-level name by up to half a second while expiry notices are pending.
 * Without the delay, a program could see a new version of that name, but still get the old files
 * from the kernel's cache. Returns 0 or CONTENT_WAIT. */
int leases_await_expiry(struct content_task *task);

/* Records that this peer is about to pin @version, made from @base, under the top-level @name. The
 * leases stay valid for that version, because programs already see its content. */
void leases_note_version(struct content *content, const char *name, const struct cid *base,
			 const struct cid *version);

/*
 * Ends the leases that a rename has made invalid. Call it after @name in @folder was renamed to
 * @to_name in @to_folder.
 *
 *   - If a file was moved to another top-level name, it loses its lease.
 *   - If a folder was moved to another top-level name, all leases below its old top-level name end.
 *     For example, `mv a/x b/x` and `mv a b` in files/ both end all leases below "a".
 */
void leases_note_move(struct content *content, uint64_t folder, const char *name,
		      uint64_t to_folder, const char *to_name);

/* Ends all leases below the top-level @name. */
void leases_end_below(struct content *content, const char *name);

/* Queues the expiry of @name in @folder. Call it when a client has removed, moved or replaced a
 * name that has a lease, because the kernel does not see that change. */
void leases_note_bypass(struct content *content, uint64_t folder, const char *name);
