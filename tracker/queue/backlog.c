#include "tracker/queue/backlog.h"

#include <stdlib.h>

#include "store/versions/history.h"

void backlogs_init(struct backlogs *backlogs)
{
	list_init(&backlogs->all);
}

void backlogs_remove(struct backlogs *backlogs, struct backlog *backlog)
{
	list_del(&backlog->link);
	backlogs->n--;
	free(backlog);
}

void backlogs_deinit(struct backlogs *backlogs)
{
	list_each_entry_safe (struct backlog, backlog, &backlogs->all, link)
		backlogs_remove(backlogs, backlog);
}

static int compare_newest_first(const void *left, const void *right)
{
	const struct history_entry *a = left, *b = right;

	if (a->stored != b->stored)
		return a->stored > b->stored ? -1 : 1;
	return (a->serial < b->serial) - (a->serial > b->serial);
}

/* Returns the list for @history, or NULL if memory is short or the list would lack @serial. */
static struct backlog *backlog_of(struct history *history, uint64_t serial)
{
	struct backlog *backlog = calloc(1, sizeof(*backlog) + history->n * sizeof(uint64_t));
	bool has_serial = false;

	if (backlog && history->n > 0)
		qsort(history->entries, history->n, sizeof(*history->entries),
		      compare_newest_first);
	for (size_t i = 0; backlog && i < history->n; i++) {
		if (history->entries[i].state != HISTORY_EARLIER)
			continue;
		backlog->serials[backlog->n++] = history->entries[i].serial;
		has_serial |= history->entries[i].serial == serial;
	}
	if (has_serial)
		return backlog;
	free(backlog);
	return NULL;
}

bool backlogs_add(struct backlogs *backlogs, const struct store_txn *txn, uint64_t folder,
		  uint64_t serial, const struct pin *pin)
{
	struct history history = { .n = 0 };
	struct backlog *backlog = NULL;

	if (backlogs->n == BACKLOGS_MAX)
		return true;
	list_each_entry (const struct backlog, other, &backlogs->all, link)
		if (other->folder == folder)
			return true;
	if (history_read_name(txn, pin->name.p, pin->name.n, &history) == 0)
		backlog = backlog_of(&history, serial);
	history_deinit(&history);
	if (!backlog)
		return false;
	backlog->folder = folder;
	list_add_tail(&backlogs->all, &backlog->link);
	backlogs->n++;
	return true;
}
