#include "cluster/pins/added.h"

#include "types/pin_field.h"
#include "util/container.h"
#include "util/rfc3339.h"

static bool is_better(const struct pin_field *field, int64_t a, int64_t b)
{
	if (field->value.kind == MP_SECONDS) /* a later time, or none */
		return b != PIN_TIME_UNSET && (a == PIN_TIME_UNSET || a > b);
	if (field->value.kind == MP_INT32) /* more copies; -1 means all peers */
		return b != -1 && (a == -1 || a > b);
	return b == 0 && a != 0;
}

unsigned added_improves(const struct cluster_item *item, const struct pin *stored)
{
	unsigned ret = 0;

	for (const struct pin_field *field = pin_fields; field < pin_fields_end; field++)
		if ((field->option.flags & PIN_OPTION_IMPROVES) &&
		    is_better(field, (int64_t)pin_number(&item->pin, field),
			      (int64_t)pin_number(stored, field)))
			ret |= field->option.key;
	if (item->mode == PIN_MODE_RECURSIVE && stored->max_depth != PIN_DEPTH_RECURSIVE)
		ret |= PIN_KEY_MODE;
	return ret;
}

unsigned added_refused(const struct cluster_item *item, const struct pin *pin)
{
	unsigned ret = item->mode == pin_mode(pin) ? 0 : PIN_KEY_MODE;

	for (const struct pin_field *field = pin_fields; field < pin_fields_end; field++) {
		struct pin as_asked = *pin; /* a shallow copy */

		if (!(field->option.flags & PIN_OPTION_IMPROVES) ||
		    pin_number(&item->pin, field) == 0)
			continue;
		pin_take(&as_asked, &item->pin, field);
		ret |= pin_equal_but_time(pin, &as_asked) ? 0 : field->option.key;
	}
	return ret;
}

static int explain_expiry(const struct pin *pin, struct buf *out)
{
	char time[RFC3339_LEN];

	if (pin->expire_at == PIN_TIME_UNSET || rfc3339_format(pin->expire_at, time) < 0)
		return buf_str(out, " has no expiry,");
	return buf_printf(out, " expires at %.*s,", RFC3339_LEN, time);
}

int added_explain(const struct cluster_item *item, const struct pin *pin, struct buf *out)
{
	static const struct {
		unsigned keys;
		const char *text;
	} phrases[] = {
		{ PIN_KEY_REPLICATION_MIN | PIN_KEY_REPLICATION_MAX, " has more copies," },
		{ PIN_KEY_MODE, " is recursive," },
		{ PIN_KEY_METADATA | PIN_KEY_ORIGINS, " has metadata or origins of its own," },
	};
	const unsigned refused = added_refused(item, pin);
	int r;

	if (!refused)
		return 0;
	r = buf_str(out, "the content is pinned already: its pin");
	if (r < 0)
		return r;
	if (refused & PIN_KEY_NAME) {
		r = buf_printf(out, " is called \"%.*s\",", (int)pin->name.n, pin->name.p);
		if (r < 0)
			return r;
	}
	if (refused & PIN_KEY_EXPIRE_AT) {
		r = explain_expiry(pin, out);
		if (r < 0)
			return r;
	}
	for (size_t i = 0; i < ARRAY_LEN(phrases); i++) {
		if (!(refused & phrases[i].keys))
			continue;
		r = buf_str(out, phrases[i].text);
		if (r < 0)
			return r;
	}
	return buf_str(out, " and this stays");
}
