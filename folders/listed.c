#include "folders/listed.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "folders/merging/splits.h"
#include "folders/versions/present.h"
#include "store/pinset.h"
#include "types/name.h"
#include "util/order.h"

#define NAMED_ROWS_MAX 20000 /* the number of pins that are read through the index of names */

struct search {
	const struct store_txn *txn;
	bool wants_versions; /* Only pins that were made in files/ are taken. */
	uint64_t serials[LISTED_MAX];
	size_t n;
	struct pin pin;
};

/* Takes the pin of @row if it is to be listed. Returns 1 if the list is full, 0, or -ENOMEM. */
static int take_row(void *arg, const struct pin_row *row)
{
	struct search *search = arg;
	struct version_info info;
	int r;

	if (search->n == LISTED_MAX)
		return 1;
	r = pinset_decode(row, &search->pin, NULL);
	if (r < 0)
		return r == -ENOMEM ? r : 0;
	version_info_read(&search->pin, &info);
	if (search->pin.name.n == 0 || search->pin.type != PIN_TYPE_DATA ||
	    version_is_earlier(&info) ||
	    (search->wants_versions && !present_is_version(&search->pin, &info)))
		return 0;
	for (size_t i = 0; i < search->n; i++)
		if (search->serials[i] == row->serial)
			return 0;
	search->serials[search->n++] = row->serial;
	return 0;
}

static int take_serial(struct search *search, uint64_t serial)
{
	struct pin_row row;
	const int r = pinset_row(search->txn, serial, &row);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	return take_row(search, &row);
}

static int take_row_of_version(void *arg, const struct pin_row *row)
{
	return version_info_may_be_in(row->value, row->value_len) ? take_row(arg, row) : 0;
}

/* The index of present versions follows the pinset with a delay, so the newest rows come first. */
static int take_versions(struct search *search, struct folders *folders)
{
	struct buf indexed = BUF_INIT(0);
	const uint64_t *serials;
	uint64_t at = 0;
	int r = pinset_turn(search->txn, true, &at, take_row_of_version, search);

	if (r <= 0)
		return r;
	r = splits_list_present(folders, &indexed);
	serials = (const void *)indexed.data;
	for (size_t i = indexed.len / sizeof(*serials); r == 0 && i > 0; i--)
		r = take_serial(search, serials[i - 1]);
	buf_deinit(&indexed);
	return r;
}

/* The index of names leads to the named pins behind any number of pins without a name. */
static int take_others(struct search *search)
{
	uint64_t at = 0, number = 0, n_pins, n_read = 0;
	const char *name;
	size_t length;
	int r = pinset_turn(search->txn, true, &at, take_row, search);

	if (r <= 0)
		return r;
	while ((r = names_next(search->txn, number, &number, &name, &length, &n_pins)) == 0) {
		uint64_t serial = 0;

		if (length == strlen(NAME_UNNAMED) && memcmp(name, NAME_UNNAMED, length) == 0)
			continue;
		while (r == 0 && (r = names_next_pin(search->txn, number, serial, &serial)) == 0)
			r = n_read++ < NAMED_ROWS_MAX ? take_serial(search, serial) : 1;
		if (r != -ENOENT)
			return r;
	}
	return r == -ENOENT ? 0 : r;
}

int listed_find(struct folders *folders, const struct store_txn *txn, struct cid *ret)
{
	struct search search = { .txn = txn, .wants_versions = true };
	struct pin_row row;
	int r;

	pin_init(&search.pin);
	r = take_versions(&search, folders);
	search.wants_versions = false;
	if (r >= 0)
		r = take_others(&search);
	pin_deinit(&search.pin);
	qsort(search.serials, search.n, sizeof(*search.serials), uint64_compare);
	for (size_t i = 0; r >= 0 && i < search.n; i++) {
		r = pinset_row(txn, search.serials[search.n - 1 - i], &row);
		if (r == 0)
			r = cid_from_bytes(row.cid, row.cid_len, &ret[i], NULL);
	}
	return r < 0 ? r : (int)search.n;
}
