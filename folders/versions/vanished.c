#include "folders/versions/vanished.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/versions/time_name.h"
#include "types/versions/version_vector.h"
#include "util/array.h"
#include "util/clock.h"

#define FEW 2
#define NAMES_LISTED 5
#define UNRETURNED_LISTED 20 /* Further versions are only counted. */

/* ---- after a reset ---- */

/* A version that was present at a reset. */
struct unreturned {
	struct version_vector vector; /* It has the CID and the name too. */
	int64_t timestamp;            /* that of its pin */
	int64_t shown_ms;             /* a time at which files/~versions shows it */
	int64_t reset_ms;
};

/* Returns whether @pin, which has @vector, includes @version. If @version has no stamps, any later
 * edit of its name counts. */
static bool has_returned_in(const struct unreturned *version, const struct pin *pin,
			    const struct version_vector *vector)
{
	return version_vector_covers(vector, &version->vector) ||
	       (!version_vector_is_stamped(&version->vector) && cid_defined(&pin->pin_update) &&
		pin->timestamp > version->timestamp &&
		strcmp(vector->name, version->vector.name) == 0);
}

/* Removes the versions from the index @first on that have returned in @pin. */
static int drop_returned(struct vanished *vanished, size_t first, const struct pin *pin)
{
	struct version_vector vector = { 0 };
	const int r = version_vector_of_pin(pin, &vector);

	for (size_t i = vanished->n_unreturned; r >= 0 && i-- > first;) {
		if (!has_returned_in(&vanished->unreturned[i], pin, &vector))
			continue;
		version_vector_deinit(&vanished->unreturned[i].vector);
		vanished->unreturned[i] = vanished->unreturned[--vanished->n_unreturned];
	}
	version_vector_deinit(&vector);
	return r < 0 ? r : 0;
}

int vanished_note_pin(struct vanished *vanished, const struct pin *pin)
{
	return vanished->n_unreturned > 0 ? drop_returned(vanished, 0, pin) : 0;
}

static int add_unreturned(struct vanished *vanished, const struct span *span, const struct pin *pin)
{
	struct unreturned version = { .timestamp = pin->timestamp,
				      .shown_ms = span_last_time(span),
				      .reset_ms = span->record.closed_ms };

	if (array_room(vanished->unreturned, vanished->n_unreturned) < 0 ||
	    version_vector_of_pin(pin, &version.vector) < 0)
		return -ENOMEM;
	vanished->unreturned[vanished->n_unreturned++] = version;
	return 0;
}

/* A later record shows that a version has returned, even if a user has removed the folder since. */
static int add_resets(struct vanished *vanished, const struct store_txn *txn,
		      const struct timeline *timeline)
{
	const size_t first = vanished->n_unreturned;
	struct pin pin;
	int r = 0;

	pin_init(&pin);
	for (size_t i = 0; r != -ENOMEM && i < timeline->n; i++) {
		const struct span *span = &timeline->spans[i];
		const bool is_missing =
		    span->record.state == RECORD_RESET &&
		    !dismissals_cover(vanished->dismissals, PROBLEM_VERSION_NOT_RETURNED,
				      span->record.closed_ms) &&
		    span_is_lost(txn, span);

		if (!is_missing && vanished->n_unreturned == first)
			continue;
		pin_reset(&pin);
		r = record_decode(&span->record, &pin);
		if (r == 0)
			r = drop_returned(vanished, first, &pin);
		if (r == 0 && is_missing)
			r = add_unreturned(vanished, span, &pin);
	}
	pin_deinit(&pin);
	return r == -ENOMEM ? r : 0;
}

/* All these problems have one period, so that a dismissal covers the unnamed versions too. */
static void report_unreturned(const struct vanished *vanished, int32_t versions_days,
			      struct problems *problems)
{
	char folder[NAME_FOLDER_MAX + 1], shown[NAME_FOLDER_MAX + 1], time[TIME_NAME_MAX];
	int64_t first_ms = INT64_MAX, last_ms = INT64_MIN;
	const size_t n = vanished->n_unreturned;

	for (size_t i = 0; i < n; i++) {
		const int64_t reset_ms = vanished->unreturned[i].reset_ms;

		first_ms = reset_ms < first_ms ? reset_ms : first_ms;
		last_ms = reset_ms > last_ms ? reset_ms : last_ms;
	}
	for (size_t i = 0; i < n && i < UNRETURNED_LISTED; i++) {
		const struct version_vector *vector = &vanished->unreturned[i].vector;

		if (time_name_format(vanished->unreturned[i].shown_ms, time) < 0)
			continue;
		name_shown(folder, name_folder(vector->name, strlen(vector->name), folder), shown);
		problems_add(problems, PROBLEM_VERSION_NOT_RETURNED, fact_text("name", shown),
			     fact_text("cid", cid_text(&vector->cid).s), fact_text("version", time),
			     fact_number("days", versions_days),
			     fact_number("more", i + 1 == UNRETURNED_LISTED ? n - i - 1 : 0));
		problems_set_period(problems, first_ms, last_ms);
	}
}

/* ---- folders that have left the pinset ---- */

static bool is_dismissed(const void *dismissals, int64_t time_ms)
{
	return dismissals_cover(dismissals, PROBLEM_FOLDERS_VANISHED, time_ms);
}

int vanished_add(struct vanished *vanished, const struct store_txn *txn,
		 const struct timeline *timeline, int64_t now_ms)
{
	int r = add_resets(vanished, txn, timeline);

	vanished->gone.since_ms = now_ms - TIMELINE_DAY_MS;
	vanished->gone.ignores = is_dismissed;
	vanished->gone.arg = vanished->dismissals;
	if (r == 0)
		r = gone_add(&vanished->gone, txn, timeline);
	vanished->has_others |=
	    r == 0 && timeline->spans[timeline->n - 1].record.state == RECORD_OPEN;
	return r < 0 ? r : 0;
}

static bool is_counted(const struct gone_version *version)
{
	return !version->is_temporary && !version->is_concurrent;
}

/* What the report says about all gone folders. */
struct summary {
	size_t n_returning, n_deleted, n_made_anew, n_outdated;
	struct problem_period period;
	/* From the latest start of a returning state to the earliest end. Its last time precedes
	 * all these ends, even if the states have no time in common. */
	struct span before;
};

static struct summary sum_up(const struct gone *gone)
{
	struct summary sum = { .period = { INT64_MAX, INT64_MIN }, .before.until_ms = INT64_MAX };

	for (size_t i = 0; i < gone->n; i++) {
		const struct gone_version *version = &gone->versions[i];

		if (version->closed_ms < sum.period.first_ms)
			sum.period.first_ms = version->closed_ms;
		if (version->closed_ms > sum.period.last_ms)
			sum.period.last_ms = version->closed_ms;
		if (version->stays_deleted) {
			sum.n_deleted += is_counted(version);
			continue;
		}
		if (version->opened_ms > sum.before.record.opened_ms)
			sum.before.record.opened_ms = version->opened_ms;
		if (version->closed_ms < sum.before.until_ms)
			sum.before.until_ms = version->closed_ms;
		sum.n_returning += is_counted(version);
		sum.n_made_anew += is_counted(version) && version->is_made_anew;
		sum.n_outdated += is_counted(version) && version->is_outdated;
	}
	return sum;
}

/* Adds the list @fact, with the first names of the folders that stay deleted or of the others. */
static void list_names(const struct gone *gone, const char *fact, bool stay_deleted,
		       struct problems *problems)
{
	for (size_t i = 0, n = 0; i < gone->n && n < NAMES_LISTED; i++) {
		const struct gone_version *version = &gone->versions[i];

		if (!is_counted(version) || version->stays_deleted != stay_deleted)
			continue;
		problems_add_item(problems, fact_text(fact, gone_name(gone, version)));
		n++;
	}
}

void vanished_report(struct vanished *vanished, int32_t versions_days, struct problems *problems)
{
	char version[TIME_NAME_MAX];
	struct summary sum;

	report_unreturned(vanished, versions_days, problems);
	gone_finish(&vanished->gone);
	sum = sum_up(&vanished->gone);
	if (sum.n_returning == 0 ||
	    (sum.n_returning + sum.n_deleted <= FEW && vanished->has_others) ||
	    time_name_format(span_last_time(&sum.before), version) < 0)
		return;
	problems_add(problems, PROBLEM_FOLDERS_VANISHED, fact_number("name_count", sum.n_returning),
		     fact_flag("more", sum.n_returning > NAMES_LISTED),
		     fact_text("version", version),
		     fact_time("time", span_last_time(&sum.before) * NS_PER_MS),
		     fact_number("days", versions_days), fact_number("made_anew", sum.n_made_anew),
		     fact_number("outdated", sum.n_outdated), fact_number("deleted", sum.n_deleted),
		     fact_flag("more_deleted", sum.n_deleted > NAMES_LISTED));
	list_names(&vanished->gone, "names", false, problems);
	list_names(&vanished->gone, "deleted_names", true, problems);
	problems_set_period(problems, sum.period.first_ms, sum.period.last_ms);
}

void vanished_deinit(struct vanished *vanished)
{
	for (size_t i = 0; i < vanished->n_unreturned; i++)
		version_vector_deinit(&vanished->unreturned[i].vector);
	free(vanished->unreturned);
	gone_deinit(&vanished->gone);
	*vanished = (struct vanished){ .n_unreturned = 0 };
}
