#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "gostore/scan.h"

/* One key, whose entries are reported in this order. The value of an entry is its letter. */
struct entry {
	char value;
	uint64_t version;
	unsigned flags;
};

static const struct entry *entries;

static int read_entries(struct scan *s, struct err *e)
{
	static const struct span key = { (const uint8_t *)"key", 3 };

	for (const struct entry *x = entries; x->value; x++) {
		int r = scan_entry(s, key, x->version, x->flags);

		if (r > 0)
			r = scan_value(s, (struct span){ (const uint8_t *)&x->value, 1 });
		else if (r == 0 && scan_is_lost(s))
			r = scan_damaged(s, e, "file", "a value is lost");
		if (r < 0)
			return r;
	}
	return 0;
}

static int take_value(void *arg, struct span key, struct span value)
{
	char *found = arg;

	assert_int_equal(*found, 0); /* one value per key */
	*found = (char)*value.p;
	return 0;
}

static char scan(const struct entry *all, bool salvage, bool constant)
{
	char found = 0;
	struct scan_query q = { .folder = "store",
				.prefix = "key",
				.suffix = "",
				.salvage = salvage,
				.constant = constant,
				.fn = take_value,
				.arg = &found };
	uint64_t damages = 0;
	struct err e = { 0 };
	int r;

	entries = all;
	r = scan_run(&q, read_entries, &damages, &e);
	assert_int_equal(r, r < 0 ? -EBADMSG : 0);
	assert_true(r == 0 || found == 0);
	return r < 0 ? '!' : found ? found : '-';
}

/* @normal, @salvaged, @constant: the found value, '-': none, '!': refused. */
static void check(const struct entry *all, char normal, char salvaged, char constant)
{
	assert_int_equal(scan(all, false, false), normal);
	assert_int_equal(scan(all, true, false), salvaged);
	assert_int_equal(scan(all, true, true), constant);
}

#define ENTRIES(...)                                                                               \
	(const struct entry[])                                                                     \
	{                                                                                          \
		__VA_ARGS__,                                                                       \
		{                                                                                  \
			0                                                                          \
		}                                                                                  \
	}

TEST(the_newest_version_counts_in_any_order)
{
	check(ENTRIES({ 'a', 1 }, { 'b', 3 }, { 'c', 2 }), 'b', 'b', 'b');
	check(ENTRIES({ 'a', 2 }, { 'b', 2 }), 'b', 'b', 'b');
}

TEST(a_removed_key_has_no_value)
{
	check(ENTRIES({ 'a', 2, SCAN_DELETED }, { 'b', 1 }), '-', '-', 'b');
}

TEST(a_copy_counts_only_for_an_unreadable_value)
{
	check(ENTRIES({ 'a', 1, SCAN_COPY }), '-', '-', 'a');
	check(ENTRIES({ 'a', 2, SCAN_DELETED }, { 'b', 3, SCAN_COPY }), '-', '-', 'b');
	check(ENTRIES({ 'a', 1, SCAN_COPY }, { 'b', 1, SCAN_UNREADABLE }), 'a', 'a', 'a');
	check(ENTRIES({ 'a', 1, SCAN_UNREADABLE }, { 'b', 1, SCAN_COPY }), 'b', 'b', 'b');
}

TEST(of_several_copies_a_readable_one_counts)
{
	check(ENTRIES({ 'a', 1, SCAN_UNREADABLE }, { 'b', 1, SCAN_COPY },
		      { 'c', 1, SCAN_COPY | SCAN_UNREADABLE },
		      { 'd', 1, SCAN_COPY | SCAN_DELETED }),
	      'b', 'b', 'b');
}

TEST(a_lost_value_is_an_error_or_an_older_one_is_salvaged)
{
	check(ENTRIES({ 'a', 2, SCAN_UNREADABLE }, { 'b', 1 }), '!', 'b', 'b');
	check(ENTRIES({ 'a', 3, SCAN_UNREADABLE }, { 'b', 2, SCAN_DELETED }, { 'c', 1 }), '!', '-',
	      'c');
}

/* Reports one entry in the first pass, and many in the second. */
static int read_growing(struct scan *s, struct err *e)
{
	static const struct span key = { (const uint8_t *)"key", 3 };
	unsigned *passes = scan_arg(s);
	const unsigned n = ++*passes == 1 ? 1 : 1000;

	for (unsigned i = 0; i < n; i++)
		assert_int_equal(*passes == 2 && i == 0, scan_entry(s, key, i, 0));
	return 0;
}

TEST(a_store_that_grows_while_it_is_read_is_refused)
{
	unsigned passes = 0;
	struct scan_query q = { .folder = "store", .prefix = "key", .suffix = "", .arg = &passes };
	uint64_t damages = 0;
	struct err e = { 0 };

	assert_int_equal(-EBUSY, scan_run(&q, read_growing, &damages, &e));
	assert_string_equal("store has changed while it was read", e.msg);
}
