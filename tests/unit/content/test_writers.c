/* Tests the file in which a member keeps the last numbers of its writers. */
#include "tests/lib/unit.h"

#include <errno.h>

#include "content/writers.h"
#include "tests/lib/store_fixture.h"
#include "util/path.h"

static uint64_t last(struct writers *writers, uint64_t writer)
{
	return writers->own.last(writers->own.arg, writer);
}

TEST(the_last_number_of_a_writer_survives_a_restart_and_is_used_once)
{
	struct store_fix fix;
	struct writers writers;
	struct err e = { 0 };
	uint64_t writer;

	store_fix_setup(&fix);
	writers_init(&writers, fix.folder, "laptop");
	writer = writers.own.random(writers.own.arg);
	assert_int_equal(0, last(&writers, writer));
	assert_false(path_has(fix.folder, "files")); /* a peer that only reads has no such folder */
	assert_int_equal(0, writers_record(&writers, (struct stamp){ 5, writer }, 0, &e));
	writers_deinit(&writers);

	writers_init(&writers, fix.folder, "laptop");
	assert_int_equal(5, last(&writers, writer));
	assert_int_equal(-EBUSY, writers_record(&writers, (struct stamp){ 7, writer }, 4, &e));
	assert_int_equal(0, writers_record(&writers, (struct stamp){ 7, writer }, 5, &e));

	/* A writer with the same place makes the member forget the first one. */
	assert_int_equal(0, last(&writers, writer ^ 1));
	assert_int_equal(0, writers_record(&writers, (struct stamp){ 9, writer ^ 1 }, 0, &e));
	assert_int_equal(0, last(&writers, writer));
	writers_deinit(&writers);
	store_fix_teardown(&fix);
}
