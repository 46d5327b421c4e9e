/*
 * Any metadata on a pin, as a version of files/: it is read, written, kept in a document, cleared
 * and superseded, and the promises of version_info.h and retention.h hold whatever it says.
 *
 * An input has a struct head, the lines "KEY=VALUE" of the pin, an empty line, and the lines of a
 * document for it. The value "@" stands for the CID of the pin.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "folders/versions/retention.h"
#include "types/pin_pb.h"
#include "types/versions/version_info.h"
#include "util/rfc3339.h"

#define ENTRIES_MAX 64

enum {
	CONFIRMED = 1,
	DOCUMENT_HAS_NAME = 2,
	DOCUMENT_HAS_EXPIRY = 4,
	RETURNS = 8,
};

/* Its numbers are little-endian. */
struct head {
	uint8_t flags, end;
	uint8_t now[4], days[4], size[8], timestamp[8], expire_at[8];
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void check(bool holds)
{
	if (!holds)
		abort();
}

static uint64_t number(const uint8_t *p, size_t n)
{
	uint64_t value = 0;

	while (n > 0)
		value = value << 8 | p[--n];
	return value;
}

/* Returns the start of the lines that follow an empty one. */
static const char *read_metadata(struct pin *pin, const char *at, const char *end)
{
	struct pin_meta *all = pin_alloc(pin, ENTRIES_MAX * sizeof(*all));
	size_t n = 0;

	check(all != NULL);
	for (; at < end && *at != '\n' && n < ENTRIES_MAX; n++) {
		const char *newline = memchr(at, '\n', (size_t)(end - at));
		const char *stop = newline ? newline : end;
		const char *equals = memchr(at, '=', (size_t)(stop - at));

		all[n].key = (struct pin_text){ at, (size_t)((equals ? equals : stop) - at) };
		if (equals)
			all[n].value = (struct pin_text){ equals + 1, (size_t)(stop - equals - 1) };
		if (equals && all[n].value.n == 1 && equals[1] == '@') {
			const struct cid_text cid = cid_text(&pin->cid);

			check(pin_copy_text(pin, &all[n].value, cid.s, strlen(cid.s)) == 0);
		}
		at = newline ? newline + 1 : end;
	}
	check(pin_set_metadata(pin, all, n) == 0);
	return at < end ? at + 1 : end;
}

static struct version_info info_of(const struct pin *pin)
{
	struct version_info v;

	version_info_read(pin, &v);
	check(version_is_earlier(&v) == version_pin_is_earlier(pin));
	check(v.has_own_keys || !(version_is_made(&v) || v.suffixed || v.pending_s > 0));
	check(v.since >= 0 && v.replaced >= 0 && v.pending_s >= 0 && v.dated >= 0);
	check(v.dated == 0 || pin->expire_at != PIN_TIME_UNSET);
	return v;
}

static void check_search(const struct pin *pin, const struct version_info *v)
{
	struct buf value = BUF_INIT(0);

	if ((v->has_own_keys || version_is_earlier(v)) && pin_pb_encode(pin, &value) == 0)
		check(version_info_may_be_in(value.data, value.len));
	buf_deinit(&value);
}

static void check_write(const struct pin *pin, const struct version_info *v, struct pin *a,
			struct pin *b)
{
	struct version_info again;

	check(pin_copy(a, pin) == 0 && version_info_write(a, v) == 0);
	again = info_of(a);
	check(again.has_own_keys && again.suffixed == v->suffixed && again.end == v->end);
	check(peerid_equal(&again.author, &v->author) && again.size == v->size);
	check(again.pending_s == v->pending_s && again.dated == v->dated);
	check(v->replaced == 0 || again.replaced == v->replaced);
	check(!(version_is_made(v) || version_is_earlier(v)) || again.stored == v->stored);
	check(version_is_earlier(v) ||
	      (again.since == v->since && again.shrunk == v->shrunk && again.clock == v->clock));
	check(pin_copy(b, a) == 0 && version_info_write(b, &again) == 0);
	check(pin_equal_but_time(a, b));
}

static void check_clear(const struct pin *pin, struct pin *copy)
{
	struct version_info v;

	check(pin_copy(copy, pin) == 0 && version_info_clear(copy) == 0);
	v = info_of(copy);
	check(!v.has_own_keys && !version_is_earlier(&v));
}

static void check_keep(const struct pin *pin, const struct version_info *v, struct pin *document)
{
	const struct pin_text name = document->name.n > 0 ? document->name : pin->name;
	struct version_info kept;

	check(version_info_keep(pin, document) == 0);
	kept = info_of(document);
	if (!version_is_made(v))
		return;
	check(pin_text_compare(&name, &document->name) == 0);
	check(peerid_equal(&kept.author, &v->author) && kept.since == v->since &&
	      kept.size == v->size);
}

/* Plans for @pin with each kind of demand, and applies the actions in turn. */
static void check_sweep(struct pin *pin, const struct retention_clock *clock)
{
	const struct retention_demand demands[] = { { .needed_since = INT64_MAX },
						    { .needed_since = 0 },
						    { .needed_since = INT64_MAX, .evict = 1 } };

	for (size_t i = 0; i < sizeof(demands) / sizeof(demands[0]); i++) {
		struct retention_entry x = { .info = info_of(pin),
					     .expire_at = pin->expire_at,
					     .is_here = true };
		struct version_info v;

		retention_plan(&x, 1, &demands[i], clock);
		check(x.action == RETENTION_REMOVE || retention_apply(pin, x.action, clock) == 0);
		v = info_of(pin);
		check(v.end == x.info.end);
		check(x.action != RETENTION_DATE || v.pending_s == 0);
		if (pin->expire_at == x.expire_at)
			continue;
		check(pin->expire_at > clock->now && pin->expire_at <= RFC3339_MAX);
		if (x.expire_at == PIN_TIME_UNSET)
			check(x.info.pending_s > 0);
		else
			check(pin->expire_at < x.expire_at || x.action == RETENTION_EXTEND);
	}
}

static void check_supersede(struct pin *pin, const struct version_info *v, const struct head *head,
			    const struct retention_clock *clock)
{
	const enum version_end end = VERSION_REPLACED + head->end % VERSION_DISPLACED;
	const struct retention_edit edit = { .size = number(head->size, sizeof(head->size)),
					     .returns = head->flags & RETURNS };
	const int64_t before = pin->expire_at;
	struct version_info superseded;

	check(retention_supersede(pin, end, end == VERSION_REPLACED ? &edit : NULL, clock) == 0);
	superseded = info_of(pin);
	check(superseded.end == end && superseded.stored == v->stored);
	check(version_is_made(&superseded) == version_is_made(v));
	check(before == PIN_TIME_UNSET || pin->expire_at <= before);
	check(pin->expire_at == before ||
	      (clock->confirmed && pin->expire_at >= clock->now + RETENTION_HOUR_S));
	if (!version_is_made(v) && end == VERSION_REPLACED)
		check(pin->expire_at == before && superseded.pending_s == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static const uint8_t key[32] = { 7 };
	const char *end = (const char *)data + n, *rest;
	struct pin pin, document, a, b;
	struct retention_clock clock;
	struct version_info v;
	struct head head;

	if (n < sizeof(head))
		return 0;
	memcpy(&head, data, sizeof(head));
	clock = (struct retention_clock){
		.now = 1 + (int64_t)number(head.now, sizeof(head.now)),
		.confirmed = head.flags & CONFIRMED,
		.run = 1,
		.days = (int32_t)(1 + number(head.days, sizeof(head.days)) % INT32_MAX),
	};
	peerid_from_ed25519(key, &clock.self);
	pin_init(&pin);
	pin_init(&document);
	pin_init(&a);
	pin_init(&b);
	cid_of_block(CODEC_RAW, "1", 1, &pin.cid);
	cid_copy(&document.cid, &pin.cid);
	pin.name = (struct pin_text){ "photos", 6 };
	pin.timestamp = (int64_t)number(head.timestamp, sizeof(head.timestamp));
	pin.expire_at = (int64_t)number(head.expire_at, sizeof(head.expire_at));
	if (head.flags & DOCUMENT_HAS_NAME)
		document.name = (struct pin_text){ "pictures", 8 };
	if (head.flags & DOCUMENT_HAS_EXPIRY)
		document.expire_at = pin.expire_at;
	rest = read_metadata(&pin, (const char *)data + sizeof(head), end);
	read_metadata(&document, rest, end);

	v = info_of(&pin);
	check_search(&pin, &v);
	check_write(&pin, &v, &a, &b);
	check_clear(&pin, &a);
	check_keep(&pin, &v, &document);
	if (!version_is_earlier(&v))
		check_supersede(&pin, &v, &head, &clock);
	check_sweep(&pin, &clock);

	pin_deinit(&b);
	pin_deinit(&a);
	pin_deinit(&document);
	pin_deinit(&pin);
	return 0;
}
