#include "tests/lib/unit.h"

#include "cluster/members/seen.h"
#include "tests/lib/folder.h"

#define MEMBER "QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn 0 1\n"

static size_t count_members(const char *folder)
{
	struct buf list = BUF_INIT(0);
	size_t n;

	assert_int_equal(seen_read(folder, &list), 0);
	n = list.len / sizeof(struct peerid);
	buf_deinit(&list);
	return n;
}

TEST_WITH(only_removing_the_list_forgets_the_members_and_not_a_power_failure, folder_make,
	  folder_remove)
{
	folder_put(*state, "seen.synced", MEMBER);
	assert_int_equal(count_members(*state), 0);
	folder_put(*state, SEEN_FILE, "");
	assert_int_equal(count_members(*state), 1);
	folder_put(*state, SEEN_FILE, MEMBER);
	assert_int_equal(count_members(*state), 1);
}
