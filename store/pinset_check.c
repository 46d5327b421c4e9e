#include "store/pinset_check.h"

#include <assert.h>
#include <string.h>

#include "store/lost.h"
#include "store/pinset_repair.h"
#include "store/row_check.h"
#include "types/problem.h"
#include "util/clock.h"
#include "util/path.h"

#define LOG_AREA "store"
#include "util/log.h"

#define STEP_ROWS 2000
/* A reader of an old snapshot can report the same damage again and again. So a pause follows each
 * repair, and is this many times as long as the repair. */
#define PAUSE_FACTOR 10
#define RETRY_MS 5000 /* The pause is longer by this time after a failure. */
#define LISTED_MAX 10 /* The lost pins that the problem names. */

/* ---- the writer thread ---- */

static void log_report(const struct store *store, const struct buf *report)
{
	for (size_t at = 0, n; at < report->len; at += n + 1) {
		const char *line = (const char *)report->data + at;

		n = (size_t)((const char *)memchr(line, '\n', report->len - at) - line);
		if (store->temporary)
			log_warn("in this dump, %.*s", (int)n, line);
		else
			log_warn("%s/data.mdb was damaged: %.*s. Check the disk and the memory",
				 store->folder, (int)n, line);
	}
}

static int repair_and_commit(struct store *store)
{
	struct buf report = BUF_INIT(0);
	struct store_txn *txn;
	int r = store_write(store, &txn);

	if (r < 0)
		return r;
	r = pinset_repair(txn, &report);
	if (r <= 0)
		store_abort(txn);
	else
		r = store_commit(txn);
	if (r == 0 && report.len > 0) {
		log_report(store, &report);
		store->check.n_repairs++;
		store->check.n_requested++; /* The damage has ended the sealing of rows. */
	}
	buf_deinit(&report);
	return r;
}

static void repair(struct store *store)
{
	struct pinset_check *check = &store->check;
	const int64_t began_ms = clock_mono_ms();
	const int r = repair_and_commit(store);
	const int64_t now_ms = clock_mono_ms();

	check->repair_ms = now_ms + PAUSE_FACTOR * (now_ms - began_ms) + (r < 0 ? RETRY_MS : 0);
	if (atomic_exchange(&check->failure, r) != r && r < 0)
		log_err("%s/data.mdb has damaged pins, and their repair has failed: %s. See "
			"health/problems",
			store->folder, r == -EBADMSG ? "a page is damaged" : strerror(-r));
	check->is_damaged = r < 0;
}

/* Gives checksums to the plausible rows with serials above @after, up to @last. */
static int seal_rows(struct store *store, uint64_t after, uint64_t last)
{
	struct stored_row row = { .serial = after };
	struct store_txn *txn;
	int r = store_write(store, &txn);

	if (r < 0)
		return r;
	while (r >= 0 && row.serial < last) {
		r = row_check_next(txn, ROW_THOROUGHLY, &row);
		if (r == ROW_PLAUSIBLE)
			r = sums_put(txn, row.serial, sums_of_row(&row.bytes));
	}
	return store_write_end(txn, r < 0 ? r : 0);
}

static void scan_some(struct store *store, uint64_t n_rows)
{
	struct pinset_check *check = &store->check;
	const uint64_t n_requested = check->n_requested;
	struct store_txn *txn;
	uint64_t after;
	int r;

	if (check->scan_answers != n_requested)
		check->scan = (struct pinset_scan){ 0 };
	check->scan_answers = n_requested;
	check->scan.n_unsealed = 0;
	after = check->scan.serial;
	r = store_read(store, &txn);
	if (r == 0) {
		r = pinset_scan_some(txn, &check->scan, n_rows);
		store_read_end(txn);
	}
	/* A repair begins with a whole scan, and is retried. So it also follows a failed scan. */
	if (r < 0 || pinset_scan_found_damage(&check->scan))
		check->is_damaged = true;
	else if (check->scan.n_unsealed > 0 && store_writable(store) == 0)
		seal_rows(store, after, check->scan.serial); /* The next check would try again. */
	if (r <= 0 || pinset_scan_found_damage(&check->scan))
		check->n_answered = n_requested;
}

int64_t pinset_check_wait(const struct store *store)
{
	const struct pinset_check *check = &store->check;
	int64_t left_ms;

	if (!check->is_enabled)
		return -1;
	if (check->n_answered != check->n_requested)
		return 0;
	if (!check->is_damaged)
		return -1;
	left_ms = check->repair_ms - clock_mono_ms();
	return left_ms > 0 ? left_ms : 0;
}

void pinset_check_step(struct store *store)
{
	const struct pinset_check *check = &store->check;

	if (!check->is_enabled)
		return;
	if (check->is_damaged && clock_mono_ms() >= check->repair_ms)
		repair(store);
	else if (check->n_answered != check->n_requested)
		scan_some(store, STEP_ROWS);
}

struct first_check {
	struct store *store;
	uint64_t n_rows;
};

static int check_first(void *arg)
{
	const struct first_check *first = arg;
	struct store *store = first->store;

	store->check.n_requested++;
	store->check.is_enabled = true;
	scan_some(store, first->n_rows);
	if (store->check.is_damaged)
		repair(store);
	return 0;
}

/* ---- any thread ---- */

int pinset_check_start(struct store *store, const char *copy, const char *raft_log, uint64_t n_rows)
{
	struct first_check first = { store, n_rows };
	char **sources = store->check.sources;

	assert(!store->check.is_enabled);
	if (store->read_only)
		return 0;
	sources[0] = raft_log ? strdup(raft_log) : NULL;
	sources[1] = copy ? strdup(copy) : NULL;
	if ((raft_log && !sources[0]) || (copy && !sources[1]))
		return -ENOMEM;
	return store_run(store, check_first, &first);
}

void pinset_check_request(struct store *store)
{
	if (!store->check.is_enabled)
		return;
	store->check.n_requested++;
	writer_wake(store);
}

int pinset_check_note_damage(struct store *store)
{
	if (!atomic_exchange(&store->check.is_damaged, true))
		writer_wake(store);
	return -EUCLEAN;
}

bool pinset_check_is_running(const struct store *store)
{
	const struct pinset_check *check = &store->check;

	return check->is_enabled && !store_broken(store) &&
	       (check->n_answered != check->n_requested ||
		(check->is_damaged && check->failure == 0));
}

uint64_t pinset_check_repairs(const struct store *store)
{
	return store->check.n_repairs;
}

static void report_lost(const struct store_txn *txn, struct problems *problems)
{
	struct problem_period period = { INT64_MAX, INT64_MIN };
	struct lost_pin pin = { .serial = 0 };
	uint64_t n = 0;

	while (lost_next(txn, &pin) == 0) {
		if (n++ == 0)
			problems_add(problems, PROBLEM_PINSET_DAMAGED);
		if (n <= LISTED_MAX && cid_defined(&pin.cid))
			problems_add_item(problems, fact_text("cids", cid_text(&pin.cid).s));
		if (pin.lost_ms < period.first_ms)
			period.first_ms = pin.lost_ms;
		if (pin.lost_ms > period.last_ms)
			period.last_ms = pin.lost_ms;
	}
	if (n == 0)
		return;
	problems_add_fact(problems, fact_number("lost", n));
	problems_set_period(problems, period.first_ms, period.last_ms);
}

void pinset_check_problems(struct store *store, struct problems *problems)
{
	const int failure = store->read_only ? -EROFS : store->check.failure;
	struct store_txn *txn;

	if (store->check.is_damaged && failure < 0) {
		const int64_t now_ms = clock_now_ns() / NS_PER_MS;

		problems_add(problems, PROBLEM_PINSET_DAMAGED,
			     fact_text("path", path_in(store->folder, "data.mdb").s),
			     fact_text("reason", failure == -EBADMSG
						     ? "a page of that file is damaged"
						     : strerror(-failure)),
			     fact_flag("is_retried", failure != -EBADMSG),
			     fact_flag("needs_copy", failure == -EBADMSG));
		problems_set_period(problems, now_ms,
				    now_ms); /* No dismissal covers the present. */
	}
	if (store_read(store, &txn) < 0)
		return;
	report_lost(txn, problems);
	store_read_end(txn);
}
