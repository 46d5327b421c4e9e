#include "types/problem.h"

#include <errno.h>

#include "tests/lib/problems.h"

TEST(problems_are_listed_by_kind_whichever_module_reports_first)
{
	struct problems problems = { .n = 0 }, copy = { .n = 0 };

	problems_add(&problems, PROBLEM_PINS_FAILED, fact_number("pins", 1));
	problems_add(&problems, PROBLEM_STORE_UNWRITABLE);
	problems_add_fact(&problems, fact_text("reason", "the disk is full"));
	problems_add(&problems, PROBLEM_PINS_FAILED, fact_number("pins", 2));
	problems_append(&copy, &problems);
	problems_deinit(&problems);
	assert_string_equal("the disk is full\n"
			    "pins in error: 1; see status/errors\n"
			    "pins in error: 2; see status/errors\n",
			    take_lines(&copy).s);
}

TEST(a_name_stays_text_in_a_line_and_one_word_in_a_command)
{
	struct problems problems = { .n = 0 };

	problems_add(&problems, PROBLEM_FOLDER_UNSTORED, fact_text("name", "{reason}\n%s"),
		     fact_text("reason", "full"));
	assert_true(lines_have(&problems, "files/{reason}\\n%s cannot be stored"));
	problems_add(&problems, PROBLEM_RAFT_WITHOUT_CLUSTER, fact_text("path", "a b; rm c"));
	assert_true(lines_have(&problems, "run: touch 'a b; rm c'\n"));
}

TEST(scripts_get_the_kind_the_facts_and_the_remedies_that_apply)
{
	struct problems problems = { .n = 0 };
	struct buf json = BUF_INIT(0);

	problems_add(&problems, PROBLEM_TOO_FEW_COPIES, fact_number("pins", 3),
		     fact_flag("needs_repin", true));
	problems_add_item(&problems, fact_text("names", "a\xff"));
	problems_add_item(&problems, fact_text("names", "b"));
	problems_add_fact(&problems, fact_time("time", 1000000000));
	assert_int_equal(0, problems_write_json(&problems, &json));
	assert_int_equal(0, buf_terminate(&json));
	assert_string_equal(
	    "[{\"kind\":\"too_few_copies\",\"severity\":\"warning\","
	    "\"text\":\"pins with fewer live copies than replication_factor_min: 3\","
	    "\"facts\":{\"pins\":3,\"needs_repin\":true,\"names\":[\"a\\ufffd\",\"b\"],"
	    "\"time\":\"1970-01-01T00:00:01Z\"},"
	    "\"remedies\":[{\"kind\":\"repin\",\"effect\":\"safe\","
	    "\"text\":\"to reallocate them: echo 1 \\u003e peers/repin\","
	    "\"command\":\"echo 1 \\u003e peers/repin\"}]}]",
	    (const char *)json.data);
	buf_deinit(&json);
	problems_deinit(&problems);
}

TEST(an_incomplete_report_is_an_error_and_never_looks_good)
{
	struct problems problems = { .n = 0 }, copy = { .n = 0 };
	struct buf out = BUF_INIT(0);

	problems_fail(&problems, -EIO);
	problems_append(&copy, &problems);
	assert_int_equal(-EIO, problems_write_lines(&copy, &out));
	assert_int_equal(-EIO, problems_write_json(&copy, &out));
	assert_int_equal(-EIO, problems_write_page(&copy, &out));
	assert_int_equal(0, out.len);
}
