/*
 * What the tracker (tracker.h) knows about this peer's Kubo. Call the functions on the loop's
 * thread, except where noted.
 */
#pragma once

#include "tracker/tracker.h"
#include "types/multiaddr.h"

struct bloom;

/* The tracker's cached information about Kubo. */
struct tracker_kubo {
	bool asked; /* The first check of Kubo's availability has ended. */
	bool up;    /* Kubo is available. */
	/* Since Kubo became available, a round has verified the pins with the status `pinned`. */
	bool compared;
	/* The monotonic time at which the running check of Kubo's availability began, or 0. */
	int64_t checking_ms;
	bool hangs;                   /* That check has had no answer for 10 seconds. */
	bool is_unreadable;           /* Kubo answers, but cannot read its repository. */
	int64_t since_ns;             /* The Unix time at which @up last changed. */
	char error[STATUS_ERROR_MAX]; /* Why Kubo is unavailable; empty while it is available. */
	char id[PEERID_TEXT_MAX];     /* Kubo's peer ID; empty until Kubo has reported it. */
	char agent[128];              /* Kubo's agent string: its name and version. */
	/* Kubo's settings for splitting large folders into several blocks, as a text such as
	 * "256KiB links" (see kubo_folders); empty if unknown. */
	char folders[KUBO_FOLDERS_MAX];
	/* True if @repo was read after Kubo last became available. If false, @repo still has the
	 * values from before Kubo became unavailable, or is zero if it was never read. */
	bool repo_known;
	/* The size and the limit of Kubo's repository, refreshed at least every 15 s while @up.
	 * repo.storage_max can exceed Kubo's setting if the limit follows the disk (space/room.h).
	 */
	struct kubo_repo repo;
	uint64_t follows_above; /* Kubo's setting if the limit follows the disk, and otherwise 0. */
	/* The part of repo.storage_max, in bytes, that pins cannot use because the disk fills up
	 * first. It is 0 if pinfs cannot read the repository. */
	uint64_t beyond_disk;
	bool is_guarded; /* pinfs has created the repository, and manages its space. */
	/* About this many bytes of the repository only pass through it (tracker_room_pass). */
	uint64_t passing;
	uint64_t restoring; /* see tracker_room_restore */
	int64_t repo_ns;    /* The Unix time at which @repo was read. */
	/* Why the last refresh of @repo failed; empty if it succeeded. */
	char repo_error[STATUS_ERROR_MAX];
	bool repo_error_lasts; /* All refreshes have failed for at least 10 seconds. */
	/* Kubo's multiaddresses, one per line. This must be the last field, because the function
	 * tracker_kubo() stops copying at the end of this string. */
	char addresses[KUBO_ADDRESSES_MAX * 144];
};

/* Copies the cached information about Kubo to @ret. Any thread may call it. */
void tracker_kubo(struct tracker *tracker, struct tracker_kubo *ret);

/* Returns the limit of the repository that this peer announces: repo.storage_max, or less if the
 * disk fills up first. Any thread may call it. */
static inline uint64_t tracker_kubo_usable_max(const struct tracker_kubo *kubo)
{
	return kubo->repo.storage_max > kubo->beyond_disk
		   ? kubo->repo.storage_max - kubo->beyond_disk
		   : 0;
}

/*
 * Gets the bytes that df shows: the size of Kubo's repository, and how much pins can still add. If
 * pinfs can read the repository, neither their sum nor the free bytes exceed those of its disk.
 *
 * Returns false if @tracker is NULL, if Kubo has never reported its size, or if neither a limit
 * above that size nor the disk is known. Any thread may call it.
 */
bool tracker_kubo_space(struct tracker *tracker, uint64_t *ret_used, uint64_t *ret_free);

/* Gives the problem that was added last the facts for the remedies RAISES_LIMIT
 * (types/problem_kinds.h). Any thread may call it. */
void tracker_add_limit_facts(struct tracker *tracker, struct problems *problems);

/* Sets @ret to Kubo's peer ID, or to an empty ID if it is unknown. Any thread may call it. */
void tracker_kubo_peer(const struct tracker_kubo *kubo, struct peerid *ret);

/* Sets *ret to an array of Kubo's addresses, which the caller frees, and *ret_n to their number. If
 * there are more than @max, selects @max of them: public addresses first, then one address of each
 * IP, then a second one of each, and so on. @reachable_only omits addresses that other hosts cannot
 * reach. Returns 0 or -ENOMEM. Any thread may call it. */
int tracker_kubo_addresses(const struct tracker_kubo *kubo, bool reachable_only, size_t max,
			   struct multiaddr **ret, size_t *ret_n);

/* Requests the size of Kubo's repository. The event `repo` follows when Kubo has answered. */
void tracker_ask_repo(struct tracker *tracker);

/* Appends a serialized Bloom filter of the CIDs that Kubo has pinned. Returns 0, an error of @out,
 * or -ENODATA if no round has listed Kubo's pins yet. */
int tracker_pack_present(const struct tracker *tracker, struct buf *out);

/* Returns whether @present, the filter from any peer's tracker_pack_present, contains @cid as a
 * recursive pin. False positives are possible. Any thread may call it. */
bool tracker_is_present(const struct bloom *present, const struct cid *cid);
