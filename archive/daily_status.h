/*
 * Tells users about the daily backups: the text of archive/daily, and the problems. It only reads
 * the plan and the record of the last save, whose owner serialises the calls.
 */
#pragma once

#include "archive/daily_plan.h"

/* Appends the text of archive/daily. Returns 0 or -ENOMEM. */
int daily_status_render(const struct daily_plan *plan, const struct last_save *record,
			int64_t now_ms, struct buf *out);

/* Adds the problems of @record, and each failure of a run that @record does not show. They contain
 * no path. @dismissals may be NULL. */
void daily_status_problems(const struct daily_plan *plan, const struct last_save *record,
			   int64_t now_ms, const struct dismissals *dismissals,
			   struct problems *problems);
