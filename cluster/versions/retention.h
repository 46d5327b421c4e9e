/*
 * For how long the versions of files/ stay. Pure functions of pins and the time.
 *
 * A version that is replaced stays for versions_days if it was in the folder at a full hour, if it
 * is the last state of a removed name, if it is the first one of its hour before a change that
 * shrinks the folder by more than a tenth, or if its age is uncertain. Other versions stay for an
 * hour. A file that is in a folder for an hour is there at a full hour, and therefore in a version
 * that stays for versions_days.
 * Invariants, which retention_check_invariants checks for one change of a pin:
 *   1. An edit or a move gives no expiry to a pin that files/ did not make.
 *   2. Any other retired version gets a retention period of at least an hour. The period is
 *      versions_days if the version was present at a full hour, or if no edit has replaced it.
 *      An earlier expiry that a user has set remains.
 *   3. Only a clock that the cluster confirms sets an expiry. A member that is cut off, or whose
 *      clock is wrong, only records the period (version_info.pending_s): the expiry is pending.
 *   4. When a pending expiry is set, the whole period is counted from that moment.
 *   5. A member that is cut off lets no version expire by its own clock, because that would end
 *      the version for all members.
 *   6. A member that is cut off extends no expiry. Its change could overwrite that of a user who
 *      has brought the version back.
 *   7. No expiry is made later, unless unstored changes need the version.
 *   8. A version is evicted only if Kubo is short of space, the version has a retention period,
 *      and no unstored changes need it.
 * Since the other members may have left for good, 3 and 5 end after 30 days, or after a day for a
 * version whose period is an hour.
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
/* An evicted version stays so long, for members that still copy its blocks to a later one. */
#define RETENTION_EVICTED_S ((int64_t)600)

/* This peer at one moment. */
struct retention_clock {
	int64_t now;    /* Unix seconds */
	bool confirmed; /* @now is the cluster's time */
	bool cut_off;   /* the peer knows other members, and hears none */
	/* Differs between peers, and changes when the peer starts or its clock is set. Not 0. */
	uint64_t run;
	int32_t days; /* fuse.versions_days */
	struct peerid self;
};

/* ---- a new version ---- */

/* What is known of the version that takes the place of another one. */
struct retention_edit {
	uint64_t size; /* of all blocks; 0: unknown */
	int64_t age_s; /* since the first of its changes */
	/* Its CID was a version before. That may have been promised versions_days. */
	bool returns;
	bool borrows;    /* it has content that was under another name */
	bool anew;       /* the name was removed in between, and made again */
	int64_t untimed; /* as in struct version_info */
};

/* Makes the present @pin an earlier version. @edit: with VERSION_REPLACED only, otherwise NULL.
 * -ENOMEM, as for all functions that change a pin. */
int retention_retire(struct pin *pin, enum version_end end, const struct retention_edit *edit,
		     const struct retention_clock *clock);
/* Marks @pin, which has its CID and timestamp, as made by files/. @before: the version that it
 * follows, as it was before retention_retire; NULL: there is none. */
int retention_mark(struct pin *pin, const struct version_info *before,
		   const struct retention_edit *edit, const struct retention_clock *clock);

/* ---- earlier versions, as time passes ---- */

enum retention_action {
	RETENTION_NOTHING,
	RETENTION_DATE,   /* gives it its pending expiry */
	RETENTION_EXTEND, /* it would expire while unstored changes need it */
	RETENTION_EVICT,  /* makes room in Kubo, by an early expiry */
	RETENTION_REMOVE, /* the same without a confirmed clock: the caller unpins it */
};

/* An earlier version in the pinset. */
struct retention_entry {
	struct version_info info;
	int64_t expire_at;
	bool is_here;                 /* it takes space in this peer's Kubo */
	enum retention_action action; /* the result */

	/* for the caller */
	uint64_t serial;
	int64_t changed_ns;
};

/* Whether the version takes space in this peer's Kubo, and has an expiry or is to get one. */
static inline bool retention_will_free_space(const struct retention_entry *entry)
{
	return entry->is_here && (entry->info.dated > 0 || entry->info.pending_s > 0);
}

struct retention_demand {
	/* Unstored changes can refer to the versions that were replaced since this time, and
	 * members copy their blocks from there. INT64_MAX: all changes are safe. */
	int64_t needed_since;
	size_t evict; /* versions that are to go, because Kubo is short of space */
};

/* Sorts the entries, the oldest first, and sets their actions. */
void retention_plan(struct retention_entry *entries, size_t n,
		    const struct retention_demand *demand, const struct retention_clock *clock);
int retention_apply(struct pin *pin, enum retention_action action,
		    const struct retention_clock *clock);

/* Whether a member that is cut off may remove @pin, which has expired by its clock, @now. */
bool retention_is_overdue(const struct pin *pin, int64_t now);

/* ---- imports ---- */

enum retention_import {
	RETENTION_AS_DUMPED, /* the dump decides */
	RETENTION_AS_STORED, /* the present pin stays as it is */
	RETENTION_DISPLACED, /* it stays as an earlier version */
};

/* What an import does with @stored, which is a folder of files/ or an earlier version. @dumped: its
 * pin in the dump; NULL: there is none. @merges: the import removes nothing. */
enum retention_import retention_import(const struct pin *stored, const struct pin *dumped,
				       bool merges, int64_t now);

/* ---- invariants ---- */

/* Checks one change of a version against the invariants above. @before and @after are its pin;
 * @after is NULL if the pin was removed. @demand is the argument of retention_plan that led to the
 * change, or NULL if the version was retired or has expired. Returns NULL, or the text of the first
 * violated invariant. */
const char *retention_check_invariants(const struct pin *before, const struct pin *after,
				       const struct retention_demand *demand,
				       const struct retention_clock *clock);
