#include "cluster/damage/failed.h"

#include <stdio.h>
#include <string.h>

#include "cluster/damage/damaged.h"
#include "store/status.h"
#include "tracker/space.h"

#define ERRORS_SEARCHED 5000 /* the number of failed pins whose error is read */

/* Returns the number of failed pins that losses.h reports instead. */
static uint64_t report_causes(const struct store_txn *txn, struct tracker *tracker,
			      struct problems *problems)
{
	struct status_place place = { 0 };
	char reason[STATUS_ERROR_MAX] = "";
	bool is_disk_full = false, is_damaged = false;
	uint64_t n_without_room = 0, n_losses = 0;
	struct status_row row;

	for (int i = 0; i < ERRORS_SEARCHED && status_next(txn, STATUS_PIN_ERROR, &place) == 0;
	     i++) {
		const enum status_fault fault =
		    status_get(txn, place.serial, &row) == 0 ? status_failure(&row) : FAULT_NONE;

		if (fault != FAULT_DISK_FULL && fault != FAULT_NO_ROOM &&
		    damaged_is_version(txn, place.serial)) {
			n_losses++;
			continue;
		}
		is_disk_full |= fault == FAULT_DISK_FULL;
		is_damaged |= fault == FAULT_DAMAGED;
		if (fault == FAULT_NO_ROOM && n_without_room++ == 0)
			snprintf(reason, sizeof(reason), "%.*s", (int)row.error_len, row.error);
	}
	if (n_without_room > 0)
		problems_add(problems, PROBLEM_PINS_DO_NOT_FIT, fact_number("pins", n_without_room),
			     fact_text("reason", reason));
	if (is_disk_full && !problems_find(problems, PROBLEM_KUBO_DISK_FULL))
		problems_add(problems, PROBLEM_KUBO_DISK_FULL,
			     fact_flag("lacks_inodes", tracker_lacks_inodes(tracker)));
	if (is_damaged && !problems_find(problems, PROBLEM_BLOCKS_DAMAGED))
		problems_add(problems, PROBLEM_COPIES_DAMAGED);
	return n_losses;
}

void failed_problems(struct store *store, struct tracker *tracker, struct problems *problems)
{
	const uint32_t errors = status_set("error", strlen("error"));
	struct store_txn *txn;
	uint64_t n = 0;
	const int r = store_read(store, &txn);

	problems_fail(problems, r);
	if (r < 0)
		return;
	for (enum status status = 0; status < STATUS_NR; status++)
		if (errors & status_bit(status))
			n += store_info(txn)->by_status[status];
	if (n > 0)
		n -= report_causes(txn, tracker, problems);
	if (n > 0)
		problems_add(problems, PROBLEM_PINS_FAILED, fact_number("pins", n));
	store_read_end(txn);
}
