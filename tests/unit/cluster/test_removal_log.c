/* The list of removed pins is complete, or refused. tests/bats/undo.bats has its everyday use. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <signal.h>
#include <sys/resource.h>

#include "cluster/context/request.h"
#include "cluster/safety/removal_log.h"
#include "tests/lib/store_fixture.h"
#include "util/clock.h"
#include "util/spool.h"

#define FILE_BYTES (32u << 10) /* room for about 75 pins */

static int64_t now_s;

static int64_t fake_now_ns(void)
{
	return now_s * NS_PER_S;
}

static struct removal_log *open_log(struct store_fix *f)
{
	struct removal_log *log;

	now_s = 1800000000;
	clock_fake(fake_now_ns);
	assert_int_equal(0, removal_log_open(f->folder, FILE_BYTES, 0, &log, NULL));
	return log;
}

static void close_log(struct removal_log *log)
{
	removal_log_close(log);
	clock_fake(NULL);
}

/* Records the removal of the @n pins from the number @first on. */
static void remove_pins(struct removal_log *log, unsigned first, unsigned n)
{
	static const struct cluster_who who = { .program = "a,\tb\n" };
	struct buf lines = BUF_INIT(0);
	struct pin pin;

	for (unsigned i = first; i < first + n; i++) {
		pin_init(&pin);
		store_fix_pin(&pin, i, "name");
		assert_int_equal(0, pin_json_line(&pin, &lines));
		assert_int_equal(0, buf_byte(&lines, '\n'));
		pin_deinit(&pin);
	}
	removal_log_add(log, &who, lines.data, lines.len);
	buf_deinit(&lines);
}

/* Returns the number of pins in the list, or its error. */
static int count_listed(struct store_fix *f, struct removal_log *log, bool all)
{
	struct store_txn *txn = store_fix_read(f);
	struct spool text = { .folder = f->folder };
	struct err e = { 0 };
	int r = removal_log_list(log, txn, all, &text, &e);

	for (size_t i = 1; r >= 0 && i < text.len; i++)
		r += text.data[i - 1] == '\n' && text.data[i] == '?';
	spool_deinit(&text);
	store_read_end(txn);
	return r;
}

STORE_TEST(no_rotation_of_the_log_shortens_the_list)
{
	struct removal_log *log = open_log(*state);

	for (unsigned i = 0; i < 20; i++) {
		remove_pins(log, 1 + i * 50, 50);
		assert_int_equal(50, count_listed(*state, log, false));
		now_s += 3601;
		assert_int_equal(0, count_listed(*state, log, false));
	}
	close_log(log);
}

STORE_TEST(a_list_of_more_pins_than_the_log_holds_is_refused)
{
	struct removal_log *log = open_log(*state);

	remove_pins(log, 1, 500);
	assert_int_equal(-EFBIG, count_listed(*state, log, false));
	assert_in_range(count_listed(*state, log, true), 50, 200);
	close_log(log);
}

STORE_TEST(the_list_is_refused_for_an_hour_after_a_removal_could_not_be_written)
{
	struct removal_log *log = open_log(*state);
	struct rlimit before;

	assert_int_equal(0, getrlimit(RLIMIT_FSIZE, &before));
	signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(0, setrlimit(RLIMIT_FSIZE, &(struct rlimit){ 1, before.rlim_max }));
	remove_pins(log, 1, 1);
	assert_int_equal(0, setrlimit(RLIMIT_FSIZE, &before));
	remove_pins(log, 2, 1);
	assert_int_equal(-ENODATA, count_listed(*state, log, false));
	assert_int_equal(1, count_listed(*state, log, true));
	now_s += 3601;
	remove_pins(log, 3, 1);
	assert_int_equal(1, count_listed(*state, log, false));
	close_log(log);
}
