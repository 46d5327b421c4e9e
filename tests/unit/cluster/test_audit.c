#include "tests/lib/unit.h"

#include <string.h>

#include "cluster/context/context.h"
#include "cluster/context/log_events.h"
#include "tests/lib/store_fixture.h"
#include "types/versions/version_info.h"

#define TIME "{\"time\":\"2026-11-23T12:00:00.5Z\"," /* 1795435200 */

static bool keeps(const char *line)
{
	return audit_keeps(line, strlen(line), 1795435200);
}

TEST(changes_are_kept_and_refusals_are_not)
{
	assert_true(keeps(TIME "\"op\":\"change\",\"uid\":0,\"cid\":\"b\",\"after\":null}"));
	assert_true(keeps(TIME "\"op\":\"expire\",\"peer\":\"1\",\"cid\":\"b\"}"));
	assert_false(keeps(TIME "\"op\":\"refused\",\"uid\":0,\"path\":\"p\",\"error\":\"E\"}"));
}

TEST(what_failed_is_not_kept_whatever_documents_say)
{
	assert_true(keeps(TIME "\"op\":\"import\",\"uid\":0,\"pins\":3}"));
	assert_false(keeps(TIME "\"op\":\"import\",\"uid\":0,\"error\":\"E\",\"reason\":\"r\"}"));
	assert_true(keeps(TIME "\"op\":\"expire\",\"before\":{\"metadata\":{\"error\":\"x\"}}}"));
}

TEST(old_and_damaged_lines_are_not_kept)
{
	assert_false(keeps("{\"time\":\"2026-11-23T11:59:59Z\",\"op\":\"change\"}"));
	assert_false(keeps("{\"time\":\"yesterday\",\"op\":\"change\"}"));
	assert_false(keeps("{\"time\":\""));
	assert_false(keeps(TIME "\"op\":\""));
	assert_false(keeps(""));
}

/* ---- versions of files/ ---- */

#define BY_USER "\"op\":\"change\",\"uid\":0,\"pid\":1,\"program\":\"cp\""
#define BY_PEER "\"op\":\"change\",\"peer\":\"1\""
#define EXPIRY "\"op\":\"expire\",\"peer\":\"1\""
#define ABSENT (-1)

/* The folder of the lines. */
struct folder {
	const char *name;
	bool is_foreign; /* Another program has made its pin. */
	bool shrinks;    /* Its versions have the flag version_info.shrunk. */
};

static const struct pin *version_of(const struct folder *folder, int end, struct pin *pin)
{
	static const char author[] = "12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN";
	struct version_info info = { .stored = 1, .replaced = 2, .shrunk = folder->shrinks };

	pin_init(pin);
	if (end == ABSENT)
		return NULL;
	info.end = (enum version_end)end;
	store_fix_pin(pin, 1, folder->name);
	if (!folder->is_foreign)
		assert_int_equal(0, peerid_parse(author, strlen(author), &info.author, NULL));
	assert_int_equal(0, version_info_write(pin, &info));
	return pin;
}

/* @before and @after are ABSENT, or values of enum version_end. */
static bool keeps_change(const struct folder *folder, const char *origin, int before, int after)
{
	struct buf line = BUF_INIT(0);
	struct pin old, new;
	bool is_kept;

	assert_int_equal(0, buf_printf(&line, TIME "%s,", origin));
	assert_int_equal(0, pin_json_change(version_of(folder, before, &old),
					    version_of(folder, after, &new), &line));
	line.data[line.len - 1] = '}';
	is_kept = audit_keeps((const char *)line.data, line.len, 0);
	pin_deinit(&old);
	pin_deinit(&new);
	buf_deinit(&line);
	return is_kept;
}

TEST(routine_versions_are_not_kept_whatever_their_name)
{
	const struct folder folders[] = { { .name = "photos" },
					  { .name = "B\xc3\xbcro\t,\"after\":null,\"before\":{" } };

	for (const struct folder *folder = folders; folder < folders + 2; folder++) {
		assert_false(keeps_change(folder, BY_USER, ABSENT, VERSION_PRESENT));
		assert_false(keeps_change(folder, BY_USER, VERSION_PRESENT, VERSION_REPLACED));
		assert_false(keeps_change(folder, BY_PEER, VERSION_REPLACED, VERSION_REPLACED));
		assert_false(keeps_change(folder, EXPIRY, VERSION_REPLACED, ABSENT));
	}
}

TEST(lines_about_removed_moved_restored_and_edited_versions_are_kept)
{
	const struct folder folder = { .name = "photos" };

	assert_true(keeps_change(&folder, BY_USER, VERSION_PRESENT, VERSION_REMOVED));
	assert_true(keeps_change(&folder, BY_USER, VERSION_PRESENT, VERSION_MOVED));
	assert_true(keeps_change(&folder, BY_USER, VERSION_PRESENT, ABSENT));
	assert_true(keeps_change(&folder, BY_USER, VERSION_REPLACED, ABSENT));
	assert_true(keeps_change(&folder, BY_PEER, VERSION_REPLACED, ABSENT));
	assert_true(keeps_change(&folder, BY_USER, VERSION_REPLACED, VERSION_PRESENT));
	assert_true(keeps_change(&folder, BY_USER, VERSION_PRESENT, VERSION_PRESENT));
	assert_true(keeps_change(&folder, BY_USER, VERSION_REPLACED, VERSION_REPLACED));
	assert_true(keeps_change(&folder, EXPIRY, VERSION_REMOVED, ABSENT));
	assert_true(keeps_change(&folder, EXPIRY, VERSION_PRESENT, ABSENT));
}

TEST(lines_about_a_pin_that_files_did_not_make_are_kept)
{
	const struct folder folder = { .name = "photos", .is_foreign = true };

	assert_true(keeps_change(&folder, BY_USER, ABSENT, VERSION_PRESENT));
	assert_true(keeps_change(&folder, BY_USER, VERSION_PRESENT, VERSION_REPLACED));
	assert_true(keeps_change(&folder, EXPIRY, VERSION_REPLACED, ABSENT));
}

TEST(of_the_lines_about_a_folder_that_shrinks_only_the_replacement_is_kept)
{
	const struct folder folder = { .name = "photos", .shrinks = true };

	assert_true(keeps_change(&folder, BY_USER, VERSION_PRESENT, VERSION_REPLACED));
	assert_false(keeps_change(&folder, BY_USER, ABSENT, VERSION_PRESENT));
	assert_false(keeps_change(&folder, BY_PEER, VERSION_REPLACED, VERSION_REPLACED));
	assert_false(keeps_change(&folder, EXPIRY, VERSION_REPLACED, ABSENT));
}
