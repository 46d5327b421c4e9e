#include "folders/versions/vanished.h"

#include <errno.h>
#include <string.h>

#include "folders/versions/removed_names.h"
#include "store/history.h"
#include "types/time_name.h"
#include "util/quote.h"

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
	    record->closed_ms <= now_ms - TIMELINE_DAY_MS)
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
	if (vanished->n > NAMES_LISTED)
		return vanished->n == NAMES_LISTED + 1 ? buf_str(&vanished->names, ", ...") : 0;
	r = vanished->n > 1 ? buf_str(&vanished->names, ", ") : 0;
	return r < 0 ? r : quote_append(&vanished->names, shown);
}

int vanished_explain(const struct vanished *vanished, int32_t versions_days, struct buf *out)
{
	const struct span before = { .record.opened_ms = vanished->opened_ms,
				     .until_ms = vanished->first_ms };
	char time[TIME_NAME_MAX];
	int r;

	if (vanished->n == 0 || (vanished->n <= FEW && vanished->has_others) ||
	    time_name_format(span_last_time(&before), time) < 0)
		return 0;
	r = buf_printf(
	    out,
	    "%zu %s vanished from files/ without earlier versions: %.*s. This machine keeps "
	    "its own copy in files/~versions/%s/ for %d days, unless you write to ipfs/gc, which "
	    "also ends this report. If files were overwritten before that time, choose an earlier "
	    "one from files/~versions/. To set all folders on all machines back: cp "
	    "files/~versions/%s.json state/import\n",
	    vanished->n, vanished->n == 1 ? "folder has" : "folders have", (int)vanished->names.len,
	    (const char *)vanished->names.data, time, versions_days, time);
	return r < 0 ? r : 1;
}

void vanished_deinit(struct vanished *vanished)
{
	buf_deinit(&vanished->names);
	*vanished = (struct vanished){ .n = 0 };
}
