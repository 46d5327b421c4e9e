/* Tests the dump that brings back the folders that have vanished. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <jansson.h>

#include "store/versions/gone.h"
#include "tests/unit/store/records_fixture.h"

/* Checks that the dump has the versions in @expected, each as " NAME:NUMBER", in any order. */
static void assert_returning(struct store_fix *f, int64_t since_ms, const char *expected)
{
	struct spool dump = { .folder = f->folder };
	struct store_txn *t = store_fix_read(f);
	const int r = gone_dump(t, since_ms, NULL, NULL, NULL, &dump, NULL);
	size_t n_found = 0;

	store_read_end(t);
	assert_int_equal(*expected ? 0 : -ENODATA, r);
	for (size_t at = 0; r == 0 && at < dump.len;) {
		const char *line = (const char *)dump.data + at;
		const size_t n = (size_t)((const char *)memchr(line, '\n', dump.len - at) - line);
		json_t *pin = json_loadb(line, n, 0, NULL);
		const char *name, *text;
		char entry[300];

		if (at == 0) {
			assert_int_equal(0, json_unpack(pin, "{s{ss}}", "import", "method", &text));
			assert_string_equal("merge", text);
		} else {
			unsigned number = 0;

			assert_int_equal(0,
					 json_unpack(pin, "{ssss}", "name", &name, "cid", &text));
			for (struct cid cid = fix_cid(0); strcmp(cid_text(&cid).s, text) != 0;)
				cid = fix_cid(++number);
			n_found += (size_t)snprintf(entry, sizeof(entry), " %s:%u", name, number);
			if (!strstr(expected, entry))
				fail_msg("\"%s\" is not in \"%s\"", entry, expected);
		}
		json_decref(pin);
		at += n + 1;
	}
	assert_int_equal(strlen(expected), n_found);
	spool_deinit(&dump);
}

static void hold(struct store_fix *f, unsigned number, const char *name)
{
	fix_hold(f, PIN(number, name, .stored_ms = fix_now_ms));
	fix_now_ms += SECOND;
}

/* Replaces the version @from, and unpins it. */
static void edit(struct store_fix *f, unsigned from, unsigned number, const char *name)
{
	fix_put(f, PIN(from, name, .end = VERSION_REPLACED));
	fix_hold(f, PIN(number, name, .stored_ms = fix_now_ms, .made_from = from));
	fix_remove(f, from);
	fix_now_ms += SECOND;
}

/* Deletes a folder in files/, and unpins its earlier version. */
static void purge(struct store_fix *f, unsigned number, const char *name)
{
	fix_put(f, PIN(number, name, .end = VERSION_REMOVED));
	fix_remove(f, number);
	fix_now_ms += SECOND;
}

RECORDS_TEST(each_folder_returns_in_its_last_state_whenever_it_has_vanished)
{
	hold(f, 1, "photos");
	hold(f, 2, "docs");
	hold(f, 9, "remains");
	fix_remove(f, 1);
	fix_now_ms += HOUR;
	edit(f, 2, 3, "docs");
	hold(f, 4, ".settings");
	fix_remove(f, 3);
	fix_remove(f, 4);
	assert_returning(f, TEN, " photos:1 docs:3 .settings:4");
	assert_returning(f, TEN + MINUTE, " docs:3 .settings:4");
	assert_returning(f, fix_now_ms, "");
}

RECORDS_TEST(a_folder_that_was_deleted_before_other_work_stays_deleted)
{
	hold(f, 1, "scratch");
	hold(f, 2, "docs");
	purge(f, 1, "scratch");
	edit(f, 2, 3, "docs");
	purge(f, 3, "docs");
	assert_returning(f, TEN, " docs:3");
}

RECORDS_TEST(a_folder_that_was_deleted_long_before_the_pins_were_removed_stays_deleted)
{
	hold(f, 1, "scratch");
	hold(f, 2, "docs");
	hold(f, 3, "photos");
	purge(f, 1, "scratch");
	fix_now_ms += MINUTE;
	purge(f, 3, "photos");
	fix_remove(f, 2);
	assert_returning(f, TEN, " docs:2 photos:3");
}

RECORDS_TEST(folders_that_were_all_deleted_with_their_versions_return_however_long_that_took)
{
	hold(f, 1, "docs");
	hold(f, 2, "photos");
	purge(f, 1, "docs");
	fix_now_ms += HOUR;
	hold(f, 3, ".DS_Store");
	purge(f, 2, "photos");
	purge(f, 3, ".DS_Store");
	assert_returning(f, TEN, " docs:1 photos:2 .DS_Store:3");
}

RECORDS_TEST(a_renamed_folder_returns_only_under_its_last_name)
{
	hold(f, 1, "photos");
	hold(f, 1, "pictures");
	hold(f, 2, "notes");
	hold(f, 2, "docs");
	edit(f, 2, 3, "docs");
	fix_remove(f, 1);
	fix_remove(f, 3);
	assert_returning(f, TEN, " pictures:1 docs:3");
}

RECORDS_TEST(versions_that_were_not_merged_all_return)
{
	hold(f, 1, "docs");
	hold(f, 2, "docs");
	fix_remove(f, 2);
	assert_returning(f, TEN, "");
	fix_remove(f, 1);
	assert_returning(f, TEN, " docs:1 docs:2");
}

RECORDS_TEST(a_folder_whose_name_was_made_anew_returns_once_under_a_free_name)
{
	hold(f, 1, "docs");
	fix_remove(f, 1);
	hold(f, 2, "docs");
	edit(f, 2, 3, "docs");
	assert_returning(f, TEN, " docs.restored:1");
	fix_put(f, PIN(4, "docs.restored", .is_foreign = true));
	assert_returning(f, TEN, " docs.restored-2:1");
	hold(f, 1, "docs.restored-2");
	edit(f, 1, 5, "docs.restored-2");
	assert_returning(f, TEN, "");
}

RECORDS_TEST(long_names_that_begin_alike_get_different_new_names)
{
	char names[2][NAME_FOLDER_MAX + 1] = { "" }, expected[300];

	for (unsigned i = 0; i < 2; i++) {
		memset(names[i], 'x', NAME_FOLDER_MAX - i);
		hold(f, i, names[i]);
		fix_remove(f, i);
		hold(f, 2 + i, names[i]);
	}
	snprintf(expected, sizeof(expected), " %.73s.restored:1 %.73s.restored-2:0", names[0],
		 names[0]);
	assert_returning(f, TEN, expected);
}

RECORDS_TEST(a_folder_that_a_user_has_set_back_to_an_earlier_state_does_not_return_again)
{
	hold(f, 1, "docs");
	edit(f, 1, 2, "docs");
	fix_remove(f, 2);
	hold(f, 1, "docs");
	assert_returning(f, TEN, "");
}
