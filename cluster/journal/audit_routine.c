#include "cluster/journal/audit_routine.h"

#include <string.h>

#include "types/pin_json.h"
#include "types/versions/version_info.h"

/* A text in JSON has no unescaped quotes, and metadata has only texts as values. So only the line's
 * own members match these strings. */
#define BEFORE_PIN ",\"before\":{"
#define BEFORE_NULL ",\"before\":null"
#define AFTER_PIN ",\"after\":{"
#define AFTER_NULL ",\"after\":null"
#define BY_PEER ",\"peer\":"

enum state {
	STATE_ABSENT,
	STATE_PRESENT,  /* The pin is a present version that files/ has made. */
	STATE_REPLACED, /* The pin is such a version that a newer one has replaced. */
	STATE_SHRUNK,   /* The pin is such a version that a much smaller one has replaced. */
	STATE_OTHER,
};

static const char *find(const char *from, const char *end, const char *text)
{
	return memmem(from, (size_t)(end - from), text, strlen(text));
}

static enum state state_of_pin(const char *text, const char *end)
{
	const size_t n = (size_t)(end - text);
	struct version_info info = { 0 };
	struct pin_json_keys keys;
	enum pin_mode mode;
	struct pin pin;

	pin_init(&pin);
	if (pin_json_decode_canonical(text, n, &pin) ||
	    pin_json_decode(text, n, &pin, &mode, &keys, NULL) == 0)
		version_info_read(&pin, &info);
	pin_deinit(&pin);
	if (!version_is_made(&info))
		return STATE_OTHER;
	if (info.end == VERSION_PRESENT)
		return STATE_PRESENT;
	if (info.end != VERSION_REPLACED)
		return STATE_OTHER;
	return info.shrunk ? STATE_SHRUNK : STATE_REPLACED;
}

static bool is_replaced(enum state state)
{
	return state == STATE_REPLACED || state == STATE_SHRUNK;
}

/* Reads a member that lasts until @end. @as_pin and @as_null are its two possible beginnings. */
static enum state state_of_member(const char *from, const char *end, const char *as_pin,
				  const char *as_null)
{
	const char *member = find(from, end, as_pin);

	if (member)
		return state_of_pin(member + strlen(as_pin) - 1, end);
	return find(from, end, as_null) ? STATE_ABSENT : STATE_OTHER;
}

bool audit_is_routine(const char *members, size_t n, bool is_expiry)
{
	const char *const end = members + n;
	enum state before, after;
	const char *second;

	if (!version_info_may_be_in((const uint8_t *)members, n))
		return false;
	second = find(members, end, AFTER_PIN);
	if (!second)
		second = find(members, end, AFTER_NULL);
	if (!second)
		return false;
	before = state_of_member(members, second, BEFORE_PIN, BEFORE_NULL);
	/* The line of a failed change has further members, so its last pin cannot be decoded. */
	after = state_of_member(second, end - 1, AFTER_PIN, AFTER_NULL);
	if (is_expiry)
		return is_replaced(before) && after == STATE_ABSENT;
	if (is_replaced(before))
		return is_replaced(after) && strncmp(members, BY_PEER, strlen(BY_PEER)) == 0;
	return (before == STATE_ABSENT && after == STATE_PRESENT) ||
	       (before == STATE_PRESENT && after == STATE_REPLACED);
}
