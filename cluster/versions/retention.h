/*
 * Decides the retention period of the versions of files/: how long a version stays pinned after it
 * was retired, that is, replaced or removed. The functions depend only on their arguments and
 * change only the caller's pins, so any thread may call them.
 *
 * A retired version is also called an earlier version. Its retention period is normally an hour.
 * The period is the setting fuse.versions_days in these cases:
 *   - The version was the current one at a full hour, such as 10:00. So a file that has been in a
 *     folder for an hour is always in a version with the long period.
 *   - The version is the last state of a removed name.
 *   - The version's age is uncertain, for example because another peer's clock has dated it.
 *   - The next version is smaller by more than a tenth. This applies only to the first such version
 *     of a folder in each hour.
 *
 * A member is "cut off" if the cluster has other members, but none of their pings arrive. "Unstored
 * changes" are local edits that are not yet safe in the cluster; they can refer to blocks of
 * retired versions. To "evict" a version is to end it early, in order to free space.
 *
 * Invariants, which retention_check_invariants checks for one change of a pin:
 *   1. A pin that was not made by writing to files/ gets no expiry when an edit or a move retires
 *      it.
 *   2. Any other retired version gets a retention period of at least an hour. The period is
 *      versions_days if the version was current at a full hour, or was retired by something other
 *      than an edit. An earlier expiry that a user has set remains.
 *   3. Only a clock that the cluster confirms sets an expiry. A member that is cut off, or whose
 *      clock is wrong, only records the period (version_info.pending_s): the expiry is pending.
 *   4. When a pending expiry is set, the whole period is counted from that moment.
 *   5. A member that is cut off lets no version expire by its own clock, because that would end
 *      the version for all members.
 *   6. A member that is cut off extends no expiry. The extension could overwrite the change of a
 *      user who has restored the version on another member.
 *   7. No expiry is made later, unless unstored changes need the version.
 *   8. A version is evicted only if Kubo is short of space, the version has a retention period,
 *      and no unstored changes need it.
 * The other members may have left for good. So a member follows the rules 3 and 5 for only 30 days,
 * or for a day if the version's period is an hour, and then trusts its own clock.
 *
 * Source: "Earlier versions" in pinfs-tree(7); docs/decisions/0025.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/pin.h"
#include "types/version_info.h"

#define RETENTION_HOUR_S ((int64_t)3600)
#define RETENTION_DAY_S (24 * RETENTION_HOUR_S)
/* An evicted version expires after this delay, because members may still be fetching blocks that it
 * shares with a later version. */
#define RETENTION_EVICTED_S ((int64_t)600)

/* The current time on this peer, how reliable it is, and the settings that retention needs. */
struct retention_clock {
	int64_t now;    /* Unix seconds */
	bool confirmed; /* @now agrees with the other members, if any */
	bool cut_off;   /* the peer knows other members, but gets no pings */
	/* Identifies an uninterrupted run of this peer's clock. It differs between peers, changes
	 * when the peer starts or its clock is set, and is never 0. */
	uint64_t run;
	int32_t days; /* the setting fuse.versions_days */
	struct peerid self;
};

/* ---- a new version ---- */

/* Describes a new version. The retention period of the version that it replaces depends on this. */
struct retention_edit {
	uint64_t size; /* total bytes of the version's blocks; 0 if unknown */
	int64_t age_s; /* time since the first change in the version */
	/* The CID of the new version is pinned already, for example because a user has restored an
	 * earlier version. The age of the new version then counts as uncertain. So its retention
	 * period will be versions_days when it is retired. */
	bool returns;
	/* Content came into the version from another top-level name, as by mv. */
	bool borrows;
	/* The name was removed and created again since the previous version. */
	bool anew;
	/* The Unix time that files/ shows for content without a modification time; 0 for the time
	 * of the pin. */
	int64_t untimed;
};

/* Makes the present @pin an earlier version, for the reason @end, and gives it its retention
 * period. @edit describes the successor if @end is VERSION_REPLACED, and must be NULL otherwise.
 * Returns 0 or -ENOMEM. */
int retention_retire(struct pin *pin, enum version_end end, const struct retention_edit *edit,
		     const struct retention_clock *clock);

/* Writes the metadata that marks @pin as a version made by files/. The CID and timestamp of @pin
 * must be set. @before describes the previous version as it was before retention_retire, or is NULL
 * if there is none. Returns 0 or -ENOMEM. */
int retention_mark(struct pin *pin, const struct version_info *before,
		   const struct retention_edit *edit, const struct retention_clock *clock);

/* ---- earlier versions, as time passes ---- */

/* What has to be done with an earlier version. */
enum retention_action {
	RETENTION_NOTHING,
	/* Set the pending expiry: the retention period starts now. */
	RETENTION_DATE,
	/* Postpone the expiry, because unstored changes still need the version. */
	RETENTION_EXTEND,
	/* Bring the expiry forward, in order to free space in Kubo. */
	RETENTION_EVICT,
	/* Unpin the version to free space. This is used instead of RETENTION_EVICT if the other
	 * members have not confirmed this peer's clock, because this peer may then set no
	 * expiry. */
	RETENTION_REMOVE,
};

/* The input and the result of retention_plan for one earlier version. */
struct retention_entry {
	struct version_info info;
	int64_t expire_at;            /* Unix seconds, or PIN_TIME_UNSET */
	bool is_here;                 /* the version takes space in this peer's Kubo */
	enum retention_action action; /* set by retention_plan */

	/* The pin's number in the store, and the time of its last change. The caller uses them to
	 * find the pin again, and to notice that it has changed. This module ignores both. */
	uint64_t serial;
	int64_t changed_ns;
};

/* Returns whether the version takes space in this peer's Kubo, and has a running or pending
 * retention period. */
static inline bool retention_will_free_space(const struct retention_entry *entry)
{
	return entry->is_here && (entry->info.dated > 0 || entry->info.pending_s > 0);
}

/* This peer's reasons to keep versions longer, or to end them early. */
struct retention_demand {
	/* Versions retired at or after this Unix time must stay: unstored changes can refer to
	 * their blocks, which members have yet to fetch. INT64_MAX if no version is needed. */
	int64_t needed_since;
	/* Number of versions to evict because Kubo is short of space. */
	size_t evict;
};

/* Sorts the entries, the oldest first, and sets their actions. */
void retention_plan(struct retention_entry *entries, size_t n,
		    const struct retention_demand *demand, const struct retention_clock *clock);

/* Changes the expiry and the metadata of the earlier version @pin as @action says. @action must not
 * be RETENTION_REMOVE, for which the caller unpins the version. Returns 0 or -ENOMEM. */
int retention_apply(struct pin *pin, enum retention_action action,
		    const struct retention_clock *clock);

/*
 * Returns whether a member that is cut off may remove @pin, which has expired by that member's time
 * @now. An earlier version with a retention period of more than an hour may be removed only 30 days
 * after its expiry (rule 5).
 *
 * For all other pins, the result is true. The wait of a day for versions with a period of an hour
 * is not checked here: no pin expires on a member during the first day that it is cut off.
 */
bool retention_is_overdue(const struct pin *pin, int64_t now);

/* ---- imports ---- */

/* What an import does with a version that is in the pinset. */
enum retention_import {
	RETENTION_AS_DUMPED, /* The pin in the dump replaces the stored pin. */
	RETENTION_AS_STORED, /* The stored pin stays unchanged. */
	RETENTION_DISPLACED, /* The stored pin becomes an earlier version. */
};

/*
 * Returns what an import does with @stored, which is a folder of files/ or an earlier version.
 * @dumped is the dump's pin with the same CID, or NULL. @merges says that the import only adds
 * and updates pins, and removes none. The first matching rule applies:
 *   1. @dumped exists but has no name: RETENTION_AS_STORED.
 *   2. files/ has made @stored, and @dumped exists without version metadata: RETENTION_AS_STORED.
 *   3. @dumped exists, and is neither expired nor an earlier version: RETENTION_AS_DUMPED.
 *   4. @merges is true, or @stored is an earlier version: RETENTION_AS_STORED.
 *   5. Otherwise: RETENTION_DISPLACED.
 */
enum retention_import retention_import(const struct pin *stored, const struct pin *dumped,
				       bool merges, int64_t now);

/* ---- invariants ---- */

/* Checks one change of a version against the invariants above. @before is the pin before the
 * change. @after is the pin after the change, or NULL if it was removed. @demand is the argument of
 * retention_plan that led to the change, or NULL if the version was retired or has expired. Returns
 * NULL, or the text of the first violated invariant. */
const char *retention_check_invariants(const struct pin *before, const struct pin *after,
				       const struct retention_demand *demand,
				       const struct retention_clock *clock);
