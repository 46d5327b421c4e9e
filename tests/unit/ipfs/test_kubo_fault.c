#include "tests/lib/unit.h"

#include "ipfs/kubo_fault.h"
#include "util/container.h"

#define CORRUPTION                                                                                 \
	"leveldb/table: corruption on data-block (pos=0): checksum mismatch [file=000004.ldb]"
#define NO_SPACE ": no space left on device"

TEST(corruption_is_recognised_at_the_start_and_in_a_call)
{
	assert_int_equal(KUBO_FAULT_CORRUPT, kubo_fault_of(CORRUPTION));
	assert_int_equal(KUBO_FAULT_CORRUPT, kubo_fault_of("pin: " CORRUPTION));
	assert_int_equal(KUBO_FAULT_CORRUPT,
			 kubo_fault_of("Error: function \"node\".Pinning failed: " CORRUPTION));
}

TEST(names_and_other_errors_are_no_corruption)
{
	assert_int_equal(KUBO_FAULT_NONE, kubo_fault_of(""));
	assert_int_equal(KUBO_FAULT_NONE, kubo_fault_of("leveldb: closed"));
	assert_int_equal(KUBO_FAULT_NONE, kubo_fault_of("no link named \"a " CORRUPTION "\""));
	assert_int_equal(KUBO_FAULT_NONE, kubo_fault_of("open /leveldb/corrupt/config" NO_SPACE));
}

TEST(only_a_failed_write_to_a_journal_needs_a_restart)
{
	assert_int_equal(KUBO_FAULT_STUCK,
			 kubo_fault_of("pin: write /a b/datastore/000005.log" NO_SPACE));
	assert_int_equal(KUBO_FAULT_STUCK,
			 kubo_fault_of("write /r/datastore/MANIFEST-000009: input/output error"));
	assert_int_equal(KUBO_FAULT_NONE, kubo_fault_of("write /r/datastore/000011.ldb" NO_SPACE));
	assert_int_equal(KUBO_FAULT_NONE, kubo_fault_of("write /r/blocks/.temp/temp-2" NO_SPACE));
}

TEST(the_most_severe_fault_of_a_call_for_pins_is_taken_once)
{
	kubo_fault_note("resolve?arg=x", CORRUPTION);
	kubo_fault_note("add?pin=true", CORRUPTION);
	assert_int_equal(KUBO_FAULT_NONE, kubo_fault_take().kind);
	kubo_fault_note("pin/rm?arg=x", CORRUPTION);
	kubo_fault_note("pin/rm?arg=x", "write /r/datastore/000005.log" NO_SPACE);
	assert_int_equal(KUBO_FAULT_CORRUPT, kubo_fault_take().kind);
	assert_int_equal(KUBO_FAULT_NONE, kubo_fault_take().kind);
}

TEST(only_a_successful_pin_shows_that_a_write_error_has_ended)
{
	static const char *const pins[] = { "pin/add?arg=x", "block/put?mhlen=32&pin=true" };

	for (size_t i = 0; i < ARRAY_LEN(pins); i++) {
		kubo_fault_note(pins[i], "write /r/datastore/000005.log" NO_SPACE);
		kubo_fault_note_success("pin/ls?arg=x");
		kubo_fault_note_success("block/put?mhlen=32&pin=false");
		assert_false(kubo_fault_has_pinned_since());
		kubo_fault_note_success(pins[i]);
		assert_true(kubo_fault_has_pinned_since());
		assert_int_equal(KUBO_FAULT_STUCK, kubo_fault_take().kind);
	}
}

#define OVER_QUOTA "write /r/blocks/.temp/temp-2: disk quota exceeded"

TEST(an_exceeded_quota_counts_only_if_no_name_can_have_made_the_error)
{
	kubo_fault_note("pin/add?arg=x", "write /r/blocks/.temp/temp-2" NO_SPACE);
	kubo_fault_note("pin/add?arg=x", "no link named \"" OVER_QUOTA "\"");
	kubo_fault_note("add?pin=true", OVER_QUOTA);
	kubo_fault_note("resolve?arg=x", OVER_QUOTA);
	assert_int_equal(0, kubo_fault_quota_ms());
	kubo_fault_note("dag/import?pin-roots=false", OVER_QUOTA);
	assert_int_not_equal(0, kubo_fault_quota_ms());
}
