#include "folders/joining/own_pins.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/context/context.h"
#include "types/pin_pb.h"
#include "types/versions/version_info.h"
#include "types/versions/version_vector.h"
#include "util/order.h"
#include "util/utf8.h"

#define HOST_BYTES_MAX 48
#define EXTENSION_BYTES_MAX 16

/* ---- the sides of a pin ---- */

void pin_sides_init(struct pin_sides *sides)
{
	pin_init(&sides->own);
	pin_init(&sides->theirs);
}

void pin_sides_deinit(struct pin_sides *sides)
{
	pin_deinit(&sides->own);
	pin_deinit(&sides->theirs);
}

/* Returns whether files/ of this peer has written @value since the peer began to join. A version
 * that was being stored at that moment writes its own pin, and supersedes one that is @known from
 * before. Other pins with this peer's ID belong to the cluster: the peer may have lost its data,
 * and be joining again. */
static bool is_written_here(const struct own_view *view, const uint8_t *value, size_t n, bool known)
{
	struct version_info info = { 0 };
	struct pin pin;

	if (!version_info_may_be_in(value, n))
		return false;
	pin_init(&pin);
	if (pin_pb_decode(value, n, &pin, NULL) == 0)
		version_info_read(&pin, &info);
	pin_deinit(&pin);
	return peerid_equal(&info.author, &view->cluster->opt.self) &&
	       (info.stored >= view->limits.time_s ||
		(known && info.replaced >= view->limits.time_s));
}

struct best_values {
	const struct own_view *view;
	struct consensus_value own, theirs;
};

static int offer_value(void *arg, const struct consensus_value *value)
{
	struct best_values *values = arg;
	const bool is_own = value->block < values->view->limits.block ||
			    is_written_here(values->view, value->p, value->n, true);
	struct consensus_value *best = is_own ? &values->own : &values->theirs;

	if (!best->p || value->priority > best->priority ||
	    (value->priority == best->priority &&
	     bytes_compare(value->p, value->n, best->p, best->n) > 0))
		*best = *value;
	return 0;
}

/* A value that cannot be decoded counts as missing. */
static int decode_value(const struct consensus_value *value, const struct pin_row *row,
			struct pin *ret)
{
	int r = value->p ? pin_pb_decode(value->p, value->n, ret, NULL) : -EBADMSG;

	if (r == 0)
		r = cid_from_bytes(row->cid, row->cid_len, &ret->cid, NULL);
	if (r < 0)
		pin_reset(ret);
	return r == -ENOMEM ? r : 0;
}

int own_pins_read(const struct own_view *view, const struct pin_row *row, struct pin_sides *ret)
{
	const struct consensus_value stored = { .p = row->value, .n = row->value_len };
	struct consensus *engine = view->cluster->consensus;
	struct best_values values = { .view = view };
	int r = 0;

	if (row->serial >= view->limits.serial) {
		if (is_written_here(view, row->value, row->value_len, false))
			values.own = stored;
		else
			values.theirs = stored;
	} else {
		r = engine->ops->each_value(view->txn, row, view->limits.block, offer_value,
					    &values);
		if (!values.theirs.p) /* The stored value may be pending, and in no block yet. */
			values.own = stored;
	}
	if (r == 0)
		r = decode_value(&values.own, row, &ret->own);
	return r < 0 ? r : decode_value(&values.theirs, row, &ret->theirs);
}

struct pin *own_pins_choose(struct pin_sides *sides)
{
	if (!cid_defined(&sides->theirs.cid))
		return &sides->own;
	if (cid_defined(&sides->own.cid) && version_pin_is_earlier(&sides->theirs) &&
	    !version_pin_is_earlier(&sides->own))
		return &sides->own;
	return &sides->theirs;
}

/* ---- the sides of a name ---- */

void name_side_add(struct name_side *side, const struct pin *pin)
{
	struct version_info info;

	version_info_read(pin, &info);
	side->has_earlier |= version_is_earlier(&info);
	side->has_present |= !version_is_earlier(&info);
	side->is_of_files |= version_is_of_files(&info);
}

int own_pins_find_name(const struct store_txn *txn, const char *shown, uint64_t *ret_number)
{
	char name[NAME_MAX + 1], folder[NAME_FOLDER_MAX + 1];
	const size_t n = name_of_shown(shown, name);

	return names_find(txn, folder, name_folder(name, n, folder), ret_number);
}

void own_pins_shown_name(const struct pin *pin, char ret[NAME_FOLDER_MAX + 1])
{
	char folder[NAME_FOLDER_MAX + 1];

	name_shown(folder, name_folder(pin->name.p, pin->name.n, folder), ret);
}

/* Adds @pin to @side. @vector receives the version vector of the side's first present stamped
 * pin. */
static int add_to_name(const struct pin *pin, struct name_side *side, struct version_vector *vector)
{
	name_side_add(side, pin);
	if (version_pin_is_earlier(pin) || !version_vector_is_empty(vector))
		return 0;
	return version_vector_read(pin, vector) < 0 ? -ENOMEM : 0;
}

int own_pins_of_name(const struct own_view *view, const char *shown, struct name_sides *ret)
{
	struct version_vector own = { 0 }, theirs = { 0 };
	uint64_t number, serial = 0;
	struct pin_sides sides;
	struct pin_row row;
	int r = own_pins_find_name(view->txn, shown, &number);

	*ret = (struct name_sides){ .are_related = false };
	pin_sides_init(&sides);
	while (r == 0 && (r = names_next_pin(view->txn, number, serial, &serial)) == 0) {
		const struct pin *pin;

		if (pinset_row(view->txn, serial, &row) < 0)
			continue;
		r = own_pins_read(view, &row, &sides);
		pin = own_pins_choose(&sides);
		if (r < 0 || !cid_defined(&pin->cid))
			continue;
		if (pin == &sides.theirs) {
			r = add_to_name(pin, &ret->theirs, &theirs);
			continue;
		}
		if (!ret->own.has_present)
			cid_copy(&ret->sample, &pin->cid);
		r = add_to_name(pin, &ret->own, &own);
	}
	ret->are_related = version_vector_related(&own, &theirs);
	version_vector_deinit(&own);
	version_vector_deinit(&theirs);
	pin_sides_deinit(&sides);
	return r == -ENOENT ? 0 : r;
}

bool own_pins_clash(const struct name_sides *sides)
{
	const struct name_side *own = &sides->own, *theirs = &sides->theirs;

	if (sides->are_related || !(own->is_of_files || theirs->is_of_files))
		return false;
	/* A name that the cluster has removed is free, as it is for any member. */
	if (own->has_present)
		return theirs->has_present;
	return own->has_earlier && (theirs->has_present || theirs->has_earlier);
}

/* ---- new names ---- */

int own_pins_rename(struct pin *pin, const char *shown)
{
	struct version_vector vector = { 0 };
	const int stamped = version_vector_read(pin, &vector);
	const size_t n = name_of_shown(shown, vector.name);
	int r = stamped < 0 ? stamped : pin_copy_text(pin, &pin->name, vector.name, n);

	if (r == 0 && stamped)
		r = version_vector_write(pin, &vector);
	version_vector_deinit(&vector);
	return r;
}

/* Copies @text to @ret, with a hyphen for each character that a name in files/ would have to
 * encode, or at which a shell would split the name. */
static void clean_part(const char *text, size_t n, char *ret, size_t max)
{
	n = utf8_clean(text, n, ret, max);
	for (size_t i = 0; i < n; i++)
		if ((uint8_t)ret[i] <= ' ' || strchr("/%~\x7f", ret[i]))
			ret[i] = '-';
	ret[n] = '\0';
}

void own_pins_new_name(const char *shown, bool is_file, const char *host, unsigned number,
		       char ret[NAME_FOLDER_MAX + 1])
{
	const char *dot = is_file ? strrchr(shown, '.') : NULL;
	char clean_host[HOST_BYTES_MAX + 1], extension[EXTENSION_BYTES_MAX + 1] = "",
									     count[16] = "";
	char name[2 * NAME_MAX];
	size_t stem = strlen(shown);

	if (dot && dot > shown && strlen(dot) <= EXTENSION_BYTES_MAX) {
		clean_part(dot, strlen(dot), extension, EXTENSION_BYTES_MAX);
		stem = (size_t)(dot - shown);
	}
	clean_part(host, strlen(host), clean_host, HOST_BYTES_MAX);
	if (number > 1)
		snprintf(count, sizeof(count), "-%u", number);
	/* Shorten the stem until the name is valid. With an empty stem, it always is. */
	for (;; stem--) {
		snprintf(name, sizeof(name), "%.*s.%s%s%s", (int)stem, shown, clean_host, count,
			 extension);
		if (strlen(name) <= NAME_FOLDER_MAX && name_check(name) == 0)
			break;
		assert(stem > 0);
	}
	strcpy(ret, name);
}
