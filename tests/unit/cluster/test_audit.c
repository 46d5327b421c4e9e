#include "tests/lib/unit.h"

#include <string.h>

#include "cluster/context/context.h"
#include "cluster/context/log_events.h"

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
