#include "folders/versions/vanished.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "store/versions/history.h"
#include "types/versions/time_name.h"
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

/* Returns 1 if @last, the last state of the name @folder, cannot be found in files/ or in
 * NAME~versions of other peers. Otherwise returns 0 or -errno. */
static int is_gone(const struct store_txn *txn, const char *folder, const struct span *last)
{
	struct history history = { .n = 0 };
	bool has_substitute = false;
	int r;

	if (!span_is_lost(txn, last))
		return 0;
	r = history_read(txn, folder, &history);
	/* A version that was replaced, or given to other peers, can have had successors that this
	 * peer has never held. */
	for (size_t i = 0; i < history.n; i++)
		has_substitute |= history.entries[i].state == HISTORY_PRESENT ||
				  (history.entries[i].state == HISTORY_EARLIER &&
				   last->record.state != RECORD_VANISHED);
	history_deinit(&history);
	return r < 0 ? r : !has_substitute;
}

int vanished_add(struct vanished *vanished, const struct store_txn *txn,
		 const struct timeline *timeline, int64_t now_ms)
{
	const struct span *last = &timeline->spans[timeline->n - 1];
	const struct version_record *record = &last->record;
	char folder[NAME_FOLDER_MAX + 1], shown[NAME_FOLDER_MAX + 1];
	int r = add_resets(vanished, txn, timeline);

	if (r < 0 || record->state == RECORD_RESET)
		return r;
	vanished->has_others |= record->state == RECORD_OPEN;
	if (record->state == RECORD_OPEN || record->closed_ms <= now_ms - TIMELINE_DAY_MS ||
	    dismissals_cover(vanished->dismissals, PROBLEM_FOLDERS_VANISHED, record->closed_ms))
		return 0;
	record_folder(record, folder);
	name_shown(record->folder, record->folder_len, shown);
	r = name_is_temporary(shown, strlen(shown)) ? 0 : is_gone(txn, folder, last);
	if (r <= 0)
		return r;
	if (vanished->n++ == 0 || record->closed_ms < vanished->first_ms)
		vanished->first_ms = record->closed_ms;
	if (record->opened_ms > vanished->opened_ms)
		vanished->opened_ms = record->opened_ms;
	if (record->closed_ms > vanished->last_ms)
		vanished->last_ms = record->closed_ms;
	return vanished->n > NAMES_LISTED ? 0
					  : buf_append(&vanished->names, shown, strlen(shown) + 1);
}

void vanished_report(const struct vanished *vanished, int32_t versions_days,
		     struct problems *problems)
{
	const struct span before = { .record.opened_ms = vanished->opened_ms,
				     .until_ms = vanished->first_ms };
	char version[TIME_NAME_MAX];

	report_unreturned(vanished, versions_days, problems);
	if (vanished->n == 0 || (vanished->n <= FEW && vanished->has_others) ||
	    time_name_format(span_last_time(&before), version) < 0)
		return;
	problems_add(problems, PROBLEM_FOLDERS_VANISHED, fact_number("name_count", vanished->n),
		     fact_flag("more", vanished->n > NAMES_LISTED), fact_text("version", version),
		     fact_time("time", span_last_time(&before) * NS_PER_MS),
		     fact_number("days", versions_days));
	buf_each_text (name, &vanished->names)
		problems_add_item(problems, fact_text("names", name));
	problems_set_period(problems, vanished->first_ms, vanished->last_ms);
}

void vanished_deinit(struct vanished *vanished)
{
	for (size_t i = 0; i < vanished->n_unreturned; i++)
		version_vector_deinit(&vanished->unreturned[i].vector);
	free(vanished->unreturned);
	buf_deinit(&vanished->names);
	*vanished = (struct vanished){ .n = 0 };
}
