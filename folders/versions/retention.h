/*
 * Decides the retention period of the versions of files/: how long a version stays pinned after it
 * was superseded, that is, replaced or removed. The functions depend only on their arguments and
 * change only the caller's pins, so any thread may call them.
 *
 * The retention period of an earlier version is normally an hour.
 * The period is the setting fuse.versions_days in these cases:
 *   - The version was the current one at a full hour, such as 10:00. So a file that has been in a
 *     folder for an hour is always in a version with the long period.
 *   - The version is the last state of a removed name.
 *   - This peer cannot tell when the version became the current one. For example, another peer has
 *     recorded that time, and the clocks of two peers cannot be compared.
 *   - The version that replaces it is smaller by more than a tenth. If a folder shrinks that much
 *     several times within an hour, only the first time results in the long period.
 *
 * The expiry of a replaced version is rounded up to RETENTION_STEP_S.
 *
 * Terms:
 *   - A member is "cut off" if the cluster has other members, but none of their pings arrive.
 *   - A member's clock is "confirmed" if it roughly agrees with the times in the other members'
 *     pings, or if there are no other members. A member that is cut off has no confirmed clock.
 *   - "Unstored changes" are local edits that the cluster has not completely stored yet. They can
 *     refer to blocks of superseded versions, and then "need" these versions.
 *   - To "evict" a version is to end its retention period early, in order to free space.
 *
 * The following rules are invariants. retention_check_invariants checks them for one change of a
 * pin:
 *   1. If a pin was not made by writing to files/, pinfs sets no expiry on it when a user edits its
 *      content or moves it with mv. The superseded pin thus stays pinned.
 *   2. In all other cases, a superseded version gets a retention period of at least an hour. The
 *      period is versions_days if the version was current at a full hour, or if it was removed,
 *      moved, or displaced by an import. If a user has set the pin to expire sooner, that expiry
 *      remains.
 *   3. A member sets an expiry only if its clock is confirmed. Otherwise it just records the length
 *      of the period (version_info.pending_s), and the expiry is "pending".
 *   4. When a pending expiry is set, the whole period is counted from that moment.
 *   5. A member that is cut off does not treat a version as expired, even if the member's clock is
 *      past the expiry. Removing the expired version would take effect on all members.
 *   6. A member that is cut off extends no expiry. The extension could overwrite the change of a
 *      user who has restored the version on another member.
 *   7. No expiry is made later, unless unstored changes need the version.
 *   8. A version is evicted only if Kubo is short of space, the version has a retention period,
 *      and no unstored changes need it.
 *
 * Eviction takes the brief versions first (store/versions/timeline.h), and then the oldest. A
 * version with a period of an hour is brief. retention_plan evicts no other version while a brief
 * one takes space here, even one that is evicted already, unless present data waits for room
 * (pressure.h). On a peer that keeps records, it never evicts a daily version.
 *
 * Rules 3 and 5 make a member wait for the other members, but these may have left for good. So the
 * wait is limited to 30 days, or to a day if the version's period is an hour. The wait begins when
 * the version is superseded (rule 3), or when its expiry time passes (rule 5). After the wait, the
 * member acts by its own clock.
 *
 * Source: "Earlier versions" in pinfs-files(7); docs/dev/decisions/0025.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/versions/timeline.h"
#include "types/pin.h"
#include "types/versions/version_info.h"

#define RETENTION_HOUR_S ((int64_t)3600)
#define RETENTION_DAY_S (24 * RETENTION_HOUR_S)
/* Replaced versions expire at multiples of this time, so that their removals share CRDT blocks. */
#define RETENTION_STEP_S ((int64_t)600)
/* An evicted version stays pinned for this many more seconds. Members may still be fetching a later
 * version, which shares blocks with the evicted one. The delay keeps these blocks available. */
#define RETENTION_EVICTED_S ((int64_t)600)

/* The current time on this peer, how reliable it is, and the settings that retention needs. */
struct retention_clock {
	int64_t now;    /* Unix seconds */
	bool confirmed; /* @now agrees with the other members, if any */
	bool cut_off;   /* the peer knows other members, but gets no pings */
	/* An ID for this peer's clock. Two times can be compared only if they were read under the
	 * same ID. The ID differs between peers, and changes when the peer starts or its clock is
	 * set. It is never 0. */
	uint64_t run;
	int32_t days; /* the setting fuse.versions_days */
	struct peerid self;
};

/* ---- a new version ---- */

/* Describes a new version. Its fields help to decide the retention period of the replaced version
 * and, later, that of the new version itself. */
struct retention_edit {
	uint64_t size; /* total bytes of the version's blocks; 0 if unknown */
	/* Seconds since the user made the oldest of the edits that this version stores. */
	int64_t age_s;
	/* The CID of the new version is pinned already, for example because a user has restored an
	 * earlier version. The version is then older than @age_s says, by an unknown time, and may
	 * have been current at a full hour. So it will get the long retention period
	 * (versions_days) when it is superseded. */
	bool returns;
	/* Content was moved between this top-level name and another. */
	bool borrows;
	/* The name was removed and created again since the previous version. */
	bool anew;
	/* The modification time, in Unix seconds, that files/ shows for those files and folders of
	 * the version that store none. If it is 0, files/ shows the timestamp of the pin. */
	int64_t untimed;
};

/* Makes the present @pin an earlier version, for the reason @end, and gives it its retention
 * period. @edit describes the change, and may be NULL unless @end is VERSION_REPLACED.
 * Returns 0 or -ENOMEM. */
int retention_supersede(struct pin *pin, enum version_end end, const struct retention_edit *edit,
			const struct retention_clock *clock);

/* Writes the metadata that identifies @pin as a version made by files/. The CID and timestamp of
 * @pin must be set. @before describes the previous version as it was before retention_supersede, or
 * is NULL if there is none. Returns 0 or -ENOMEM. */
int retention_describe(struct pin *pin, const struct version_info *before,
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
	/* Unpin the version to free space. This is used instead of RETENTION_EVICT if present data
	 * waits for room. It is also used if the other members have not confirmed this peer's
	 * clock, because this peer may then set no expiry. */
	RETENTION_REMOVE,
};

/* The input and the result of retention_plan for one earlier version. */
struct retention_entry {
	struct version_info info;
	int64_t expire_at; /* Unix seconds, or PIN_TIME_UNSET */
	bool is_here;      /* the version takes space here, and no choice has given it up */
	/* The highest tier of this peer's records of the version, or TIER_UNKNOWN. */
	enum span_tier recorded;
	/* The version has left the pinset, and only its records keep it here. @info then has no
	 * more than the end of their last span as the fields `replaced` and `dated`. */
	bool is_only_recorded;
	enum retention_action action; /* set by retention_plan */

	/* The pin's number in the store, and the time of its last change. The caller uses them to
	 * find the pin again, and to notice that it has changed. It finds the records by @cid_hash.
	 * This module ignores all three. */
	uint64_t serial;
	int64_t changed_ns;
	uint64_t cid_hash;
};

/* Returns whether the version takes space here, and no choice has given it up, and has a running or
 * pending retention period. */
static inline bool retention_will_free_space(const struct retention_entry *entry)
{
	return entry->is_here && (entry->info.dated > 0 || entry->info.pending_s > 0);
}

/* Returns how much is promised for the version, by its pin or by this peer's records. */
enum span_tier retention_tier(const struct retention_entry *entry);

/* This peer's reasons to keep versions longer, or to end them early. */
struct retention_demand {
	/* Versions that were superseded at or after this Unix time must neither expire nor be
	 * evicted. Unstored changes can refer to the blocks of these versions, so the members may
	 * have to fetch those blocks in order to store the changes. INT64_MAX if no version is
	 * needed. */
	int64_t needed_since;
	/* Number of versions to evict because Kubo is short of space. */
	size_t evict;
	/* Brief versions have ended, and their space is not free yet. So only brief ones are
	 * evicted. */
	bool awaits_collection;
	bool spares_days; /* No daily version is evicted. */
	/* The result of pressure_update. From TIER_BRIEF on, all brief versions are removed at
	 * once. With TIER_HOURLY, so is the older half of the hourly ones. @evict is then ignored.
	 */
	enum span_tier pressure;
};

/* Sets the action of each of the @n @entries. Also sorts the entries by the time at which their
 * retention period began, the earliest first. Entries with a pending expiry come last. */
void retention_plan(struct retention_entry *entries, size_t n,
		    const struct retention_demand *demand, const struct retention_clock *clock);

/* Changes the expiry and the metadata of the earlier version @pin as @action says. @action must not
 * be RETENTION_REMOVE, for which the caller unpins the version. Returns 0 or -ENOMEM. */
int retention_apply(struct pin *pin, enum retention_action action,
		    const struct retention_clock *clock);

/*
 * Returns whether a member that is cut off may remove the expired @pin (rule 5). @now is the time
 * by that member's clock.
 *   - For an earlier version with a retention period of more than an hour, the result is true once
 *     @now is 30 days past the expiry.
 *   - For any other pin, the result is always true.
 *
 * A version with a period of an hour has to wait a day, but this function need not check that.
 * While a member is cut off, the caller (cluster/pins/expiry.h) already delays every expiry by a
 * day.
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
 * An import loads a dump, which is a file with pins, into the pinset. Returns what the import does
 * with @stored, a pin of the pinset that is a folder of files/ or an earlier version. @dumped is
 * the dump's pin with the same CID, or NULL. @merges says that the import only adds and updates
 * pins, and removes none. The first matching rule applies:
 *   1. @dumped exists but has no name: RETENTION_AS_STORED.
 *   2. @stored was made by writing to files/, and @dumped exists but has no version metadata:
 *      RETENTION_AS_STORED.
 *   3. @dumped exists, and is neither expired nor an earlier version: RETENTION_AS_DUMPED.
 *   4. @merges is true, or @stored is an earlier version: RETENTION_AS_STORED.
 *   5. Otherwise: RETENTION_DISPLACED.
 */
enum retention_import retention_import(const struct pin *stored, const struct pin *dumped,
				       bool merges, int64_t now);

/* ---- invariants ---- */

/*
 * Checks one change of a version against the numbered rules at the top of this file. Returns NULL,
 * or the text of the first violated rule.
 *
 * @before is the pin before the change. @after is the pin after the change, or NULL if the pin was
 * removed. If the change is an action from retention_plan, @demand is the demand that was passed to
 * that function. If the change supersedes the version, or removes it because it has expired,
 * @demand is NULL.
 */
const char *retention_check_invariants(const struct pin *before, const struct pin *after,
				       const struct retention_demand *demand,
				       const struct retention_clock *clock);
