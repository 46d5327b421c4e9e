#include "store/versions/earlier_versions.h"

#include <errno.h>

#include "store/versions/history.h"
#include "store/versions/records.h"
#include "types/cid_set.h"
#include "util/clock.h"

struct survey {
	struct earlier_versions versions;
	struct cid_set seen;
};

static int add_version(struct survey *survey, const struct cid *cid, int64_t stored_ms)
{
	struct earlier_versions *versions = &survey->versions;
	const bool is_first = versions->cids.len == 0;
	const int r = cid_set_add(&survey->seen, cid);

	if (r != 0)
		return r < 0 ? r : 0;
	if (is_first || stored_ms < versions->oldest_ms)
		versions->oldest_ms = stored_ms;
	if (is_first || stored_ms > versions->newest_ms)
		versions->newest_ms = stored_ms;
	return buf_append(&versions->cids, cid, sizeof(*cid));
}

static int add_history(struct survey *survey, const struct history *history,
		       enum history_state state)
{
	struct cid cid = { .len = 0 };
	int r = 0;

	for (size_t i = 0; r >= 0 && i < history->n; i++) {
		const struct history_entry *entry = &history->entries[i];

		if (entry->state != state)
			continue;
		history_cid(history, entry, &cid);
		if (state == HISTORY_PRESENT) {
			survey->versions.is_removed = false;
			r = entry->remote ? 0 : cid_set_add(&survey->seen, &cid);
		} else {
			r = add_version(survey, &cid, clock_ns_of(entry->stored, 0) / NS_PER_MS);
		}
	}
	return r < 0 ? r : 0;
}

static int add_records(struct survey *survey, const struct store_txn *txn, const char *folder)
{
	struct version_record record = { .state = RECORD_OPEN };
	struct cid cid = { .len = 0 };
	int r = 0;

	while (r == 0 && (r = records_next(txn, folder, &record.key, &record)) == 0) {
		record_cid(&record, &cid);
		if (record.state != RECORD_OPEN)
			r = add_version(survey, &cid, record.opened_ms);
	}
	return r == -ENOENT ? 0 : r;
}

int earlier_versions_read(const struct store_txn *txn, const char *folder,
			  struct earlier_versions *ret)
{
	struct survey survey = { .versions.is_removed = true };
	struct history history = { 0 };
	int r = history_read(txn, folder, &history);

	cid_set_init(&survey.seen);
	if (r < 0)
		goto out;
	r = add_history(&survey, &history, HISTORY_PRESENT);
	if (r < 0)
		goto out;
	r = add_history(&survey, &history, HISTORY_EARLIER);
	if (r < 0)
		goto out;
	survey.versions.n_pinned = earlier_versions_count(&survey.versions);
	r = add_history(&survey, &history, HISTORY_LAST_VERSION);
	if (r < 0)
		goto out;
	r = add_records(&survey, txn, folder);
out:
	if (r == 0)
		*ret = survey.versions;
	else
		earlier_versions_deinit(&survey.versions);
	cid_set_deinit(&survey.seen);
	history_deinit(&history);
	return r;
}

void earlier_versions_deinit(struct earlier_versions *versions)
{
	buf_deinit(&versions->cids);
	*versions = (struct earlier_versions){ .n_pinned = 0 };
}
