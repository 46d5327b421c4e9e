#include "types/status_fault.h"

#include <string.h>

#include "tests/lib/unit.h"

static enum status_fault fault_of(const char *error)
{
	return status_fault(error, strlen(error));
}

TEST(the_errors_that_releases_have_stored_are_recognised)
{
	assert_int_equal(FAULT_NONE, status_fault(NULL, 0));
	assert_int_equal(FAULT_OTHER, fault_of("context canceled"));
	assert_int_equal(FAULT_OTHER, fault_of("damaged"));
	assert_int_equal(FAULT_DAMAGED, fault_of("damaged: blocks are wrong or lost"));
	assert_int_equal(FAULT_NO_ROOM, fault_of("not enough space: the content does not fit"));
	assert_int_equal(FAULT_DISK_FULL, fault_of("write blocks/X: no space left on device"));
	assert_int_equal(FAULT_DISK_FULL, fault_of("write blocks/X: disk quota exceeded"));
	assert_int_equal(FAULT_AWAITS_KUBO, fault_of("waiting for Kubo: connection refused"));
	assert_int_equal(FAULT_NOT_ASKED, fault_of("Kubo has not answered yet"));
}

TEST(the_name_of_a_file_is_never_taken_for_a_fault)
{
	assert_int_equal(
	    FAULT_DAMAGED,
	    fault_of("damaged: disk quota exceeded.txt: the block b is wrong or lost"));
	assert_int_equal(FAULT_OTHER, fault_of("no link named \"not enough space\""));
}
