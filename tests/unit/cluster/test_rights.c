#include "tests/lib/unit.h"

#include <errno.h>
#include <unistd.h>

#include "cluster/safety/rights.h"

#define OWNER 1000
#define OWNERS 1000
#define READERS 5001
#define WRITERS 5002
#define BACKUP 5003
#define NONE RIGHTS_NO_GROUP

static const struct rights alone = { OWNER, OWNERS, { NONE, NONE, NONE }, false };
static const struct rights shared = { OWNER, OWNERS, { NONE, NONE, NONE }, true };
static const struct rights grouped = { OWNER, OWNERS, { NONE, WRITERS, BACKUP }, true };
static const struct rights closed = { OWNER, OWNERS, { READERS, WRITERS, BACKUP }, true };

static void assert_explained(const struct rights *r, enum right what, uid_t uid, gid_t group,
			     const char *expected)
{
	const gid_t groups[] = { 1, group };
	const struct rights_user user = { uid, groups, 2 };
	struct buf text = BUF_INIT(0);

	assert_int_equal(0, rights_explain(r, what, &user, &text));
	assert_int_equal(0, buf_terminate(&text));
	assert_string_equal(expected, (const char *)text.data);
	buf_deinit(&text);
}

TEST(root_and_the_owner_have_all_rights)
{
	for (int i = 0; i < RIGHT_NR; i++) {
		assert_explained(&alone, (enum right)i, 0, 0, "");
		assert_explained(&closed, (enum right)i, OWNER, OWNERS, "");
	}
}

TEST(others_are_told_who_may_and_which_option_opens_it)
{
	assert_explained(&shared, RIGHT_READ, 7, OWNERS, "");
	assert_explained(&shared, RIGHT_WRITE, 7, OWNERS,
			 "user 7 may not change pins: only user 1000 may; the mount option "
			 "-o write=GROUP allows a group");
	assert_explained(&shared, RIGHT_BACKUP, 7, OWNERS,
			 "user 7 may not use backups/, audit, or state/ except state/export: "
			 "only user 1000 may; the "
			 "mount option -o backup=GROUP allows a group");
}

TEST(without_allow_other_others_may_not_even_read)
{
	assert_explained(&alone, RIGHT_WRITE, 7, OWNERS,
			 "user 7 may not read pins: only user 1000 may; the mount options -o "
			 "allow_other,access=GROUP allow a group");
}

TEST(without_allow_other_groups_have_no_rights)
{
	static const struct rights r = { OWNER, OWNERS, { READERS, READERS, READERS }, false };

	for (int i = 0; i < RIGHT_NR; i++)
		assert_explained(&r, (enum right)i, 7, READERS,
				 "user 7 may not read pins: only user 1000 may; the mount options "
				 "-o allow_other,access=GROUP allow a group");
}

TEST(groups_matter_only_if_one_is_named_and_may_enter)
{
	static const struct rights unshared = {
		OWNER, OWNERS, { READERS, WRITERS, BACKUP }, false
	};

	assert_true(rights_need_groups(&grouped, 7));
	assert_false(rights_need_groups(&grouped, 0));
	assert_false(rights_need_groups(&grouped, OWNER));
	assert_false(rights_need_groups(&shared, 7));
	assert_false(rights_need_groups(&unshared, 7));
}

TEST(a_group_is_told_what_it_has_not)
{
	assert_explained(&grouped, RIGHT_WRITE, 7, WRITERS, "");
	assert_explained(&grouped, RIGHT_BACKUP, 7, WRITERS,
			 "user 7 may not use backups/, audit, or state/ except state/export: "
			 "only user 1000 and group "
			 "5003 (mount option -o backup) may");
	assert_explained(&grouped, RIGHT_BACKUP, 7, BACKUP, "");
	assert_explained(&grouped, RIGHT_WRITE, 7, BACKUP,
			 "user 7 may not change pins: only user 1000 and group 5002 (mount option "
			 "-o write) may");
}

TEST(members_of_other_groups_must_be_in_the_group_of_access_too)
{
	assert_explained(&closed, RIGHT_READ, 7, READERS, "");
	assert_explained(&closed, RIGHT_WRITE, 7, WRITERS,
			 "user 7 may not read pins: only user 1000 and group 5001 (mount option -o "
			 "access) may");
}

TEST(the_owners_own_group_is_one_like_others_where_it_is_named)
{
	static const struct rights own = { OWNER, OWNERS, { NONE, OWNERS, OWNERS }, true };

	assert_explained(&own, RIGHT_WRITE, 7, OWNERS, "");
	assert_explained(&own, RIGHT_BACKUP, 7, OWNERS, "");
	assert_explained(&own, RIGHT_WRITE, 7, 7,
			 "user 7 may not change pins: only user 1000 and group 1000 (mount option "
			 "-o write) may");
}

TEST(groups_are_names_or_numbers)
{
	const char *const good[RIGHT_NR] = { "", "root", "70001" };
	const char *const bad[RIGHT_NR] = { "", "no such group", "" };
	struct rights r;
	struct err e = { 0 };

	assert_int_equal(0, rights_init(good, true, &r, &e));
	assert_int_equal(NONE, r.groups[RIGHT_READ]);
	assert_int_equal(0, r.groups[RIGHT_WRITE]);
	assert_int_equal(70001, r.groups[RIGHT_BACKUP]);
	assert_int_equal(-EINVAL, rights_init(bad, true, &r, &e));
	assert_string_equal("unknown group \"no such group\"", e.msg);
}

TEST(the_mode_of_content_is_read_as_that_of_a_file_of_the_group_for_write)
{
	const gid_t writers[] = { READERS, WRITERS }, readers[] = { READERS };
	const struct rights_user owner = { OWNER, NULL, 0 }, writer = { 2000, writers, 2 },
				 reader = { 2001, readers, 1 };

	assert_int_equal(WRITERS, rights_content_group(&closed));
	assert_int_equal(OWNERS, rights_content_group(&shared));
	assert_true(rights_mode_allows(&closed, &owner, 0000, R_OK));
	assert_false(rights_mode_allows(&closed, &writer, 0600, R_OK));
	assert_true(rights_mode_allows(&closed, &writer, 0640, R_OK));
	assert_false(rights_mode_allows(&closed, &reader, 0640, R_OK));
	assert_true(rights_mode_allows(&closed, &reader, 0644, R_OK));
	assert_false(rights_mode_allows(&closed, &reader, 0754, R_OK | X_OK));
}
