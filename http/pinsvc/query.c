/* The query of GET /pins. */
#include "http/pinsvc/query.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/request.h"
#include "http/harmless.h"
#include "types/cid_text.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/fold.h"
#include "util/rfc3339.h"

const char *const pinsvc_status_names[PINSVC_STATUS_NR] = {
	[PINSVC_QUEUED] = "queued",
	[PINSVC_PINNING] = "pinning",
	[PINSVC_PINNED] = "pinned",
	[PINSVC_FAILED] = "failed",
};

static const char *const match_names[] = {
	[PINSVC_EXACT] = "exact",
	[PINSVC_IEXACT] = "iexact",
	[PINSVC_PARTIAL] = "partial",
	[PINSVC_IPARTIAL] = "ipartial",
};

/* ---- parameters ---- */

static int find_name(const char *const *names, size_t n_names, const char *text, size_t n)
{
	for (size_t i = 0; i < n_names; i++)
		if (strlen(names[i]) == n && memcmp(names[i], text, n) == 0)
			return (int)i;
	return -1;
}

/* Calls @read for each entry of a list: separated by commas, or in repeated parameters. */
static int query_each(const struct http_query *params, const char *name, struct pinsvc_query *query,
		      int (*read)(struct pinsvc_query *query, const char *text, size_t n,
				  struct err *e),
		      struct err *e)
{
	int r = 0;

	for (size_t i = 0; i < params->n; i++) {
		const char *list = params->v[i].value, *entry;
		size_t n;

		while (r == 0 && strcmp(params->v[i].name, name) == 0 &&
		       http_list_next(&list, &entry, &n))
			r = read(query, entry, n, e);
	}
	return r;
}

static int add_status(struct pinsvc_query *query, const char *text, size_t n, struct err *e)
{
	int i = find_name(pinsvc_status_names, PINSVC_STATUS_NR, text, n);

	if (i < 0)
		return err_set(e, -EINVAL,
			       "invalid status %.*s: must be queued, pinning, pinned or failed",
			       (int)(n < 40 ? n : 40), text);
	query->statuses |= 1u << i;
	return 0;
}

static int add_cid(struct pinsvc_query *query, const char *text, size_t n, struct err *e)
{
	struct cid *cids = realloc(query->cids, (query->n_cids + 1) * sizeof(*cids));
	struct err why = { 0 };

	if (!cids)
		return err_sys(e, -ENOMEM, "reading cid");
	query->cids = cids;
	if (cid_text_parse(text, n, &cids[query->n_cids], &why) < 0)
		return err_set(e, -EINVAL, "invalid cid: %s", why.msg);
	query->n_cids++;
	return 0;
}

static int read_match(const char *text, enum pinsvc_match *ret, struct err *e)
{
	int i = text ? find_name(match_names, ARRAY_LEN(match_names), text, strlen(text)) : 0;

	if (i < 0)
		return err_set(e, -EINVAL,
			       "invalid match %.40s: must be exact, iexact, partial or ipartial",
			       text);
	*ret = (enum pinsvc_match)i;
	return 0;
}

static int read_limit(const char *text, unsigned *ret, struct err *e)
{
	size_t n = text ? strspn(text, "0123456789") : 0;
	unsigned long value;

	*ret = PINSVC_LIMIT_DEFAULT;
	if (!text)
		return 0;
	value = n > 9 ? PINSVC_LIMIT_MAX : strtoul(text, NULL, 10);
	if (n == 0 || text[n] || value == 0)
		return err_set(e, -EINVAL, "invalid limit %.40s: must be a number from 1 to %d",
			       text, PINSVC_LIMIT_MAX);
	*ret = value < PINSVC_LIMIT_MAX ? (unsigned)value : PINSVC_LIMIT_MAX;
	return 0;
}

static int read_time(const struct http_query *params, const char *name, struct pinsvc_time *ret,
		     struct err *e)
{
	const char *text = http_query_given(params, name, NULL);

	if (!text || pinsvc_time_parse(text, ret) == 0)
		return 0;
	return err_set(e, -EINVAL, "invalid %s: %.60s is not an RFC 3339 time", name, text);
}

/* The official JavaScript client sends meta[KEY]=VALUE instead of a JSON object. That parameter
 * arrives here as meta-KEY. */
static int read_meta(const struct http_query *params, json_t **ret, struct err *e)
{
	const char *text = http_query_given(params, "meta", "{}"), *key;
	json_t *value;

	*ret = json_loads(text, 0, NULL);
	if (!json_is_object(*ret))
		return err_set(e, -EINVAL, "invalid meta: must be a JSON object");
	for (size_t i = 0; i < params->n; i++)
		if (strncmp(params->v[i].name, "meta-", 5) == 0 &&
		    json_object_set_new(*ret, params->v[i].name + 5,
					json_string(params->v[i].value)) < 0)
			return err_set(e, -EINVAL, "invalid meta: must be UTF-8");
	if (json_object_size(*ret) == 0) { /* matches all pins, without reading them */
		json_decref(*ret);
		*ret = NULL;
	}
	json_object_foreach (*ret, key, value)
		if (!json_is_string(value))
			return err_set(e, -EINVAL,
				       "invalid meta: the value of %.40s must be a string", key);
	return 0;
}

/* ---- the whole query ---- */

int pinsvc_query_read(const struct http_query *query, struct pinsvc_query *ret, struct err *e)
{
	int r;

	*ret = (struct pinsvc_query){ .name = http_query_given(query, "name", NULL) };
	r = query_each(query, "cid", ret, add_cid, e);
	if (r < 0)
		return r;
	r = query_each(query, "status", ret, add_status, e);
	if (r < 0)
		return r;
	if (ret->statuses == 0)
		ret->statuses = 1u << PINSVC_PINNED; /* as the specification says */
	r = read_match(http_query_given(query, "match", NULL), &ret->match, e);
	if (r < 0)
		return r;
	r = read_limit(http_query_given(query, "limit", NULL), &ret->limit, e);
	if (r < 0)
		return r;
	r = read_time(query, "before", &ret->before, e);
	if (r < 0)
		return r;
	r = read_time(query, "after", &ret->after, e);
	if (r < 0)
		return r;
	r = read_meta(query, &ret->meta, e);
	if (r < 0)
		return r;
	ret->any_case = ret->match == PINSVC_IEXACT || ret->match == PINSVC_IPARTIAL;
	if (ret->name && ret->any_case && fold_case(&ret->folded, ret->name, strlen(ret->name)) < 0)
		return err_sys(e, -ENOMEM, "reading name");
	return 0;
}

void pinsvc_query_clear(struct pinsvc_query *query)
{
	free(query->cids);
	json_decref(query->meta);
	buf_deinit(&query->folded);
	buf_deinit(&query->other);
	*query = (struct pinsvc_query){ 0 };
}

/* ---- matching ---- */

static bool match_name(struct pinsvc_query *query, const struct pin_text *pin)
{
	struct pin_text name = *pin, wanted = { query->name, strlen(query->name) };

	if (query->any_case) {
		buf_reset(&query->other);
		if (fold_case(&query->other, pin->p, pin->n) < 0)
			return false;
		name = (struct pin_text){ (const char *)query->other.data, query->other.len };
		wanted = (struct pin_text){ (const char *)query->folded.data, query->folded.len };
	}
	if (name.n < wanted.n)
		return false;
	if (query->match == PINSVC_PARTIAL || query->match == PINSVC_IPARTIAL)
		return memmem(name.p, name.n, wanted.p, wanted.n) != NULL;
	return name.n == wanted.n && memcmp(name.p, wanted.p, name.n) == 0;
}

static bool match_meta(const char *key, const json_t *value, const struct pin *pin)
{
	const struct pin_meta *meta = pin_find_metadata(pin, key);
	size_t len = json_string_length(value);

	return meta && meta->value.n == len &&
	       (len == 0 || memcmp(meta->value.p, json_string_value(value), len) == 0);
}

bool pinsvc_query_match(struct pinsvc_query *query, const struct pin *pin)
{
	const char *key;
	json_t *value;

	if (query->name && !match_name(query, &pin->name))
		return false;
	json_object_foreach (query->meta, key, value)
		if (!match_meta(key, value, pin))
			return false;
	return true;
}

/* ---- creation times ---- */

#define BASE 999

int pinsvc_time_parse(const char *text, struct pinsvc_time *ret)
{
	uint32_t unit = NS_PER_S / 10;

	*ret = (struct pinsvc_time){ .given = true };
	if (rfc3339_parse(text, strlen(text), &ret->s) < 0)
		return -EINVAL;
	if (text[19] != '.' && text[19] != ',')
		return 0;
	for (const char *c = text + 20; *c >= '0' && *c <= '9'; c++, unit /= 10)
		ret->ns += (uint32_t)(*c - '0') * unit;
	return 0;
}

static int last_before(const struct store_txn *txn, uint64_t serial, struct pin_row *ret)
{
	struct pinset_iter iter;
	int r = pinset_iter_back(txn, serial, &iter);

	if (r < 0)
		return r;
	r = pinset_next(&iter, ret);
	pinset_iter_end(&iter);
	return r;
}

/* Returns the second of the pin's creation time. Serials form groups of 999, and a pin is at least
 * one second later than the pins of the previous group, if those are recent. */
static int64_t second_of(const struct store_txn *txn, const struct pin_row *row)
{
	uint64_t end = row->serial - row->serial % BASE;
	int64_t second = row->timestamp;
	struct pin_row older;

	for (int64_t ahead = 1; ahead <= PINSVC_AHEAD_MAX_S && end > 0; ahead++, end -= BASE) {
		if (second > RFC3339_MAX || last_before(txn, end, &older) < 0)
			break;
		if (older.timestamp > row->timestamp) /* the older pin was changed later */
			continue;
		if (older.timestamp + PINSVC_AHEAD_MAX_S < row->timestamp)
			break;
		if (older.timestamp + ahead > second)
			second = older.timestamp + ahead;
	}
	return second;
}

struct pinsvc_time pinsvc_time_of(const struct store_txn *txn, const struct pin_row *row)
{
	uint64_t low = row->serial % BASE, middle = row->serial / BASE % BASE,
		 high = row->serial / BASE / BASE % BASE;

	return (
	    struct pinsvc_time){ true, second_of(txn, row),
				 (uint32_t)((low + 1) * 1000000 + (middle + 1) * 1000 + high + 1) };
}

int pinsvc_time_find(const struct store_txn *txn, const struct pinsvc_time *at, uint64_t *next,
		     uint64_t *ret, struct err *e)
{
	const unsigned digits[] = { at->ns / 1000000, at->ns / 1000 % 1000, at->ns % 1000 };
	uint64_t step = 1, serial = 0, end = store_info(txn)->next_serial;

	for (unsigned i = 0; i < 3 && digits[i] > 0; i++) {
		serial += step * (digits[i] - 1);
		step *= BASE;
	}
	if (!at->given || step == 1)
		return 0;
	if (*next > 0)
		serial = *next;
	for (unsigned n = 0; serial < end; serial += step, n++) {
		struct pin_row row;

		if (n == PINSET_TURN_ROWS) {
			*next = serial;
			return 1;
		}
		if (pinset_row(txn, serial, &row) < 0 || row.timestamp > at->s ||
		    row.timestamp < at->s - PINSVC_AHEAD_MAX_S || second_of(txn, &row) != at->s)
			continue;
		if (*ret)
			return err_set(e, -EINVAL,
				       "several pins were created at this time: send all digits of "
				       "`created`");
		*ret = serial;
	}
	*next = 0;
	return 0;
}

/* ---- the Pin object that a client sends: {"cid", "name", "origins", "meta"} ---- */

/* Counts the unknown keys of the object again, and leaves out the harmless keys. */
static void forget_harmless_keys(const void *data, size_t n, struct cluster_item *item)
{
	struct http_param option = { "mode", pin_mode_name(item->mode) };
	const struct http_query options = { &option, 1 };
	json_t *object = json_loadb(data, n, 0, NULL), *value;
	const char *key;

	if (!object)
		return;
	item->keys.unknown = 0;
	item->keys.mistyped = false;
	json_object_foreach (object, key, value) {
		struct http_param param = { key, json_string_value(value) };
		char *other = NULL;

		if (json_is_null(value) || pin_option_find(key, strlen(key)))
			continue;
		if (!param.value)
			param.value = other = json_dumps(value, JSON_ENCODE_ANY);
		if (!param.value ||
		    harmless_judge(HTTP_KIND_PIN, &options, &param, NULL) != HARMLESS_YES)
			pin_option_note_unknown(&item->keys, key, strlen(key));
		free(other);
	}
	json_decref(object);
}

int pinsvc_pin_read(const void *data, size_t n, struct cluster_item *item, struct err *e)
{
	struct pin *pin = &item->pin;
	size_t characters = 0;
	int r = pin_json_decode(data, n, pin, &item->mode, &item->keys, e);

	if (r == 0 && item->keys.unknown > 0)
		forget_harmless_keys(data, n, item);
	if (r == 0)
		r = pin_option_check_request(&item->keys, true, e);
	if (r < 0)
		return r;
	if (!cid_defined(&pin->cid))
		return err_set(e, -EINVAL, "cid is missing");
	for (size_t i = 0; i < pin->name.n; i++)
		characters += ((unsigned char)pin->name.p[i] & 0xc0) != 0x80;
	if (characters > PINSVC_NAME_MAX)
		return err_set(e, -EINVAL, "name is longer than %d characters", PINSVC_NAME_MAX);
	pin->type = PIN_TYPE_DATA;
	pin->timestamp = PIN_TIME_UNSET;
	pin->n_allocations = 0;
	item->keys.given = (item->keys.given & ~(unsigned)PIN_KEY_STATE) | PIN_KEY_MODE;
	return 0;
}
