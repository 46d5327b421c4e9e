#include "gostore/object.h"

#include <string.h>

#include "types/msgpack.h"

#define FIXMAP 0x80
#define ARRAY16 0xdc /* then array32, map16, map32 */
#define MAP32 0xdf
#define FIXSTR 0xa0
#define FIXSTR_MAX 31

struct span object_take(struct cursor *cursor)
{
	struct mp_scan scan = { 0 };
	size_t n = (size_t)(cursor->end - cursor->p);

	if (mp_scan(&scan, cursor->p, n, n) == 1)
		return cursor_take(cursor, scan.at);
	cursor->bad = true;
	cursor->p = cursor->end;
	return (struct span){ cursor->end, 0 };
}

uint64_t object_count(struct cursor *cursor)
{
	struct span head = cursor_take(cursor, 1), size;
	uint64_t n = 0;

	if (head.n == 0)
		return 0;
	if ((head.p[0] & 0xe0) == FIXMAP) /* or a short array */
		return head.p[0] & 0x0f;
	if (head.p[0] < ARRAY16 || head.p[0] > MAP32)
		return 0;
	size = cursor_take(cursor, head.p[0] % 2 == 0 ? 2 : 4);
	for (size_t i = 0; i < size.n; i++)
		n = n << 8 | size.p[i];
	return n;
}

/* All names of fields are short. */
static bool is_name(struct span key, const char *name)
{
	size_t n = strlen(name);

	return n <= FIXSTR_MAX && key.n == 1 + n && key.p[0] == (FIXSTR | n) &&
	       memcmp(key.p + 1, name, n) == 0;
}

struct span object_field(struct span map, const char *name)
{
	struct cursor cursor = cursor_of(map);

	for (uint64_t n = object_count(&cursor); n > 0 && !cursor.bad; n--) {
		struct span key = object_take(&cursor), value = object_take(&cursor);

		if (is_name(key, name))
			return value;
	}
	return (struct span){ 0 };
}

bool object_number(struct span value, uint64_t *ret)
{
	static const struct mp_field number = { .name = "number", .kind = MP_UINT };

	return mp_read(&number, value.p, value.n, NULL, ret, NULL) == 0;
}

bool object_string(struct span value, struct span *ret)
{
	static const struct mp_field text = MP_LIST("text", struct span, p, n, MP_BYTES);

	*ret = (struct span){ 0 };
	return mp_read(&text, value.p, value.n, NULL, ret, NULL) == 0;
}
