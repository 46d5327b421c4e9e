#include "tests/lib/unit.h"

#include "tests/sim/daily_judge.h"

#include <time.h>
#include <unistd.h>

#include "archive/disk/thinning.h"
#include "tests/sim/sim_clock.h"
#include "util/clock.h"
#include "util/container.h"

#define LATE_S (45 * DAY_S)
#define POSTPONED_S (10 * DAY_S)

struct judge_counts judge_counts;

static bool is_misdated(int64_t time)
{
	return time / DAY_S == PAST_DATE / DAY_S || time / DAY_S == FUTURE_DATE / DAY_S;
}

/* ---- which snapshots stay ---- */

static bool counts(const struct snapshot *snapshot)
{
	return snapshot->path && snapshot->is_own && snapshot->is_complete;
}

static int month_of(int64_t time)
{
	struct tm utc;

	gmtime_r(&(time_t){ time }, &utc);
	return utc.tm_year * 12 + utc.tm_mon;
}

/* Returns the last complete snapshot before @index, or NULL. */
static struct snapshot *complete_before(struct known_disk *disk, size_t index, bool must_be_own)
{
	while (index-- > 0) {
		struct snapshot *snapshot = &disk->snapshots[index];

		if (snapshot->path && snapshot->is_complete && (snapshot->is_own || !must_be_own))
			return snapshot;
	}
	return NULL;
}

/* The first one of a disk and its copy that gets a save continues their record. */
static void note_daily_save(struct known_disk *disk, const struct snapshot *new)
{
	if (disk->twin) {
		disk->twin->is_watched = false;
		disk->twin->twin = NULL;
		disk->twin = NULL;
	}
	if (!disk->is_watched) {
		disk->first_time = new->time;
		disk->complete_time = 0;
		disk->is_dismissed = false;
	}
	disk->is_watched = true;
	if (new->is_complete) {
		disk->complete_time = new->time;
		disk->is_dismissed = false;
	}
}

void judge_note_snapshot(struct known_disk *disk, const struct path *path, struct snapshot new)
{
	struct snapshot *old = complete_before(disk, disk->n_snapshots, true);
	const struct snapshot *last =
	    disk->n_snapshots > 0 ? &disk->snapshots[disk->n_snapshots - 1] : NULL;

	assert_in_range(disk->n_snapshots, 0, ARRAY_LEN(disk->snapshots) - 1);
	new.is_promised = !new.is_own;
	new.path = test_malloc(sizeof(struct path));
	*new.path = *path;
	disk->snapshots[disk->n_snapshots++] = new;
	if (new.is_own)
		note_daily_save(disk, &new);
	/* Beside a save by hand, the database can seem lost. */
	disk->n_excuses += new.is_own ? 0 : 2;
	/* So it can after two saves of one day, since the second one has replaced nothing. The
	 * retry of an incomplete one is no such case. */
	disk->n_excuses += new.is_own &&last && last->is_own && last->database == new.database &&
			   (last->is_complete || !new.is_complete);
	/* An incomplete snapshot can be the last one before a loss too. */
	disk->n_excuses += last && !last->is_complete && last->photos != new.photos;
	if (counts(&new) && old && old->photos != new.photos) {
		const struct snapshot *before =
		    complete_before(disk, (size_t)(old - disk->snapshots), false);

		/* If photos are replaced twice in a row, the first loss has kept them. */
		old->is_promised |= !before || before->photos == old->photos;
		judge_counts.losses += old->is_promised;
		/* An interrupted prune can keep the snapshot before it too. */
		disk->n_excuses += 2;
	}
}

/* Returns in how many different days, or months, snapshots count. */
static unsigned count_different(const struct known_disk *disk, bool of_months)
{
	int64_t seen[SNAPSHOTS_MAX];
	unsigned n = 0;

	for (const struct snapshot *one = disk->snapshots;
	     one < disk->snapshots + disk->n_snapshots; one++) {
		const int64_t key = of_months ? month_of(one->time) : one->time / DAY_S;
		unsigned i = 0;

		while (i < n && seen[i] != key)
			i++;
		if (counts(one) && i == n)
			seen[n++] = key;
	}
	return n;
}

void judge_removals(struct known_disk *disk, bool may_remove)
{
	const unsigned days = count_different(disk, false), months = count_different(disk, true);
	unsigned n_later = 0, n_gone = 0;

	for (size_t i = disk->n_snapshots; i-- > 0;) {
		struct snapshot *snapshot = &disk->snapshots[i];

		if (!snapshot->path || access(snapshot->path->s, F_OK) == 0) {
			n_later += counts(snapshot);
			continue;
		}
		sim_say("#   removed %s\n", snapshot->path->s);
		assert_true(may_remove && snapshot->is_own && !snapshot->is_promised);
		assert_in_range(n_later, THINNING_DAYS, UINT_MAX);
		test_free(snapshot->path);
		snapshot->path = NULL;
		n_gone++;
	}
	if (n_gone == 0)
		return;
	judge_counts.removals += n_gone;
	assert_in_range(count_different(disk, false), THINNING_DAYS, days);
	assert_in_range(count_different(disk, true),
			months < THINNING_MONTHS ? months : THINNING_MONTHS, months);
}

/* Returns how many snapshots of the last days are not the first complete one of their day, as after
 * a second visit of their disk. */
static unsigned count_repeats(const struct known_disk *disk)
{
	const struct snapshot *later = NULL;
	unsigned n_days = 0, n_repeats = 0;

	for (size_t i = disk->n_snapshots; i-- > 0 && n_days <= THINNING_DAYS;) {
		const struct snapshot *snapshot = &disk->snapshots[i];

		if (!counts(snapshot) || is_misdated(snapshot->time))
			continue;
		if (later && later->time / DAY_S == snapshot->time / DAY_S)
			n_repeats++;
		else
			n_days++;
		later = snapshot;
	}
	return n_repeats;
}

void judge_rest(const struct known_disk *disk, const struct archive_findings *findings)
{
	unsigned n_present = 0, n_complete = 0, n_by_hand = 0, n_misdated = 0;

	for (size_t i = 0; i < disk->n_snapshots; i++) {
		const struct snapshot *snapshot = &disk->snapshots[i];

		if (!snapshot->path)
			continue;
		n_present++;
		n_complete += counts(snapshot);
		n_by_hand += !snapshot->is_own;
		n_misdated += counts(snapshot) && is_misdated(snapshot->time);
	}
	assert_int_equal(n_present, findings->n_snapshots);
	assert_in_range(findings->n_kept, n_by_hand, disk->n_excuses);
	assert_in_range(n_complete, 1,
			THINNING_DAYS + THINNING_MONTHS + findings->n_kept - n_by_hand +
			    n_misdated + count_repeats(disk));
}

/* ---- late disks ---- */

static const struct fact *find_fact(const struct problem *problem, const char *name)
{
	for (size_t i = 0; i < problem->n_facts; i++)
		if (strcmp(problem->facts[i].name, name) == 0)
			return &problem->facts[i];
	return NULL;
}

bool judge_is_about_one_disk(const struct problem *problem)
{
	return problem->kind == PROBLEM_BACKUP_LATE &&
	       (find_fact(problem, "one_path") || find_fact(problem, "other_disk"));
}

/* A problem has no path, so it names a disk by the time that archive/daily shows for it. */
static bool names(const struct problem *problem, const struct known_disk *disk)
{
	const struct fact *last = find_fact(problem, "last_complete");

	return find_fact(problem, disk->is_replaced ? "other_disk" : "one_path") &&
	       (last ? last->number / NS_PER_S : 0) == disk->complete_time;
}

void judge_note_dismissal(struct known_disk *disk, int64_t now)
{
	disk->is_dismissed = true;
	disk->dismissed_time = now;
	disk->is_watched &= !disk->is_replaced;
	judge_counts.retired_disks += disk->is_replaced;
}

void judge_note_replacement(struct known_disk *disk, const struct dismissals *dismissals)
{
	const int64_t deadline = (disk->complete_time ?: disk->first_time) + LATE_S;

	disk->is_replaced = true;
	if (disk->is_dismissed &&
	    dismissals_cover(dismissals, PROBLEM_BACKUP_LATE, deadline * 1000))
		disk->is_watched = false;
}

/* A wrong date on the very day on which a disk leaves is two accidents at once. */
bool judge_lateness(struct known_disk *disk, const struct problems *problems,
		    const struct dismissals *dismissals, int64_t now)
{
	const int64_t since = disk->complete_time ?: disk->first_time;
	bool is_named = false, does_none_work = false;

	for (const struct problem *problem = problems->all; problem < problems->all + problems->n;
	     problem++) {
		if (judge_is_about_one_disk(problem))
			is_named |=
			    names(problem, disk) &&
			    !dismissals_cover(dismissals, problem->kind, problem->period.first_ms);
		else
			does_none_work |= problem->kind == PROBLEM_BACKUP_LATE;
	}
	if (!disk->is_watched || now - since <= LATE_S || is_misdated(since))
		return is_named;
	judge_counts.late_disks += is_named;
	if (disk->is_dismissed && now - disk->dismissed_time <= POSTPONED_S)
		return is_named;
	assert_true(is_named || does_none_work);
	return is_named;
}

/* ---- whole disks ---- */

void judge_note_copy(struct known_disk *disk, struct known_disk *copy)
{
	*copy = *disk;
	for (size_t i = 0; i < copy->n_snapshots; i++) {
		if (!disk->snapshots[i].path)
			continue;
		copy->snapshots[i].path = test_malloc(sizeof(struct path));
		*copy->snapshots[i].path = *disk->snapshots[i].path;
	}
	disk->twin = copy;
	copy->twin = disk;
}

void judge_forget(struct known_disk *disk)
{
	for (size_t i = 0; i < disk->n_snapshots; i++)
		test_free(disk->snapshots[i].path);
	memset(disk, 0, sizeof(*disk));
}
