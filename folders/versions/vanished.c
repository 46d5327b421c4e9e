#include "folders/versions/vanished.h"

#include <errno.h>
#include <string.h>

#include "folders/versions/removed_names.h"
#include "store/history.h"
#include "types/time_name.h"
#include "util/clock.h"

#define FEW 2
#define NAMES_LISTED 5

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
	int r;

	vanished->has_others |= record->state == RECORD_OPEN;
	if (record->state == RECORD_OPEN || record->state == RECORD_RESET ||
	    record->closed_ms <= now_ms - TIMELINE_DAY_MS ||
	    dismissals_cover(vanished->dismissals, PROBLEM_FOLDERS_VANISHED, record->closed_ms))
		return 0;
	record_folder(record, folder);
	name_shown(record->folder, record->folder_len, shown);
	r = removed_name_is_temporary(shown, strlen(shown)) ? 0 : is_gone(txn, folder, last);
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
	buf_deinit(&vanished->names);
	*vanished = (struct vanished){ .n = 0 };
}
