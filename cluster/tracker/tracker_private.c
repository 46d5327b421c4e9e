/* Explains why pins wait while Kubo is in a private network, where only members have content. */
#include "cluster/tracker/tracker_internal.h"

#include <errno.h>

#include "types/version_info.h"
#include "util/clock.h"
#include "util/program.h"

#define WAITING_MS 4000 /* A pin without progress for this time waits for content. */

/* The content of files/ comes from members, so an open network would not help to find it. */
static bool may_be_outside(const struct op *op)
{
	struct tracker *t = op->t;
	struct version_info version = { 0 };
	struct store_txn *txn;
	struct pin_row row;

	if (op->kind != OP_PIN || store_read(t->opt.store, &txn) < 0)
		return false;
	if (pinset_row(txn, op->serial, &row) == 0 && pinset_decode(&row, &t->pin, NULL) == 0)
		version_info_read(&t->pin, &version);
	store_read_end(txn);
	return !version_is_made(&version);
}

bool tracker_pins_wait(struct tracker *t)
{
	const int64_t now = clock_mono_ms();

	list_each_entry (const struct op, op, &t->calling, link)
		if (op->pins && now - op->progress_ms >= WAITING_MS && may_be_outside(op))
			return true;
	return false;
}

bool tracker_explain_private(const struct op *op, long long waited_s, struct err *e)
{
	const struct tracker_events *events = &op->t->opt.events;

	if (!events->is_private || !events->is_private(events->arg) || !may_be_outside(op))
		return false;
	err_set(e, -ETIMEDOUT, "content not found within %lld s; " TRACKER_PRIVATE_HELP, waited_s,
		program_public_command());
	return true;
}
