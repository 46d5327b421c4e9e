#include "folders/versions/present.h"

#include <errno.h>
#include <stdlib.h>

#include "store/pinset.h"
#include "util/array.h"
#include "util/order.h"

/* ---- sets of numbers in a struct buf ---- */

static uint64_t *numbers_of(const struct buf *set)
{
	return (uint64_t *)(void *)set->data;
}

static size_t count_of(const struct buf *set)
{
	return set->len / sizeof(uint64_t);
}

static int add_number(struct buf *set, uint64_t number)
{
	return buf_append(set, &number, sizeof(number));
}

static void sort_unique(struct buf *set)
{
	uint64_t *numbers = numbers_of(set);
	size_t kept = 0;

	if (count_of(set) > 1)
		qsort(numbers, count_of(set), sizeof(*numbers), uint64_compare);
	for (size_t i = 0; i < count_of(set); i++)
		if (kept == 0 || numbers[kept - 1] != numbers[i])
			numbers[kept++] = numbers[i];
	set->len = kept * sizeof(*numbers);
}

static bool has_number(const struct buf *sorted, uint64_t number)
{
	return sorted->len > 0 &&
	       bsearch(&number, sorted->data, count_of(sorted), sizeof(number), uint64_compare);
}

/* ---- questions ---- */

static int compare_keys(const void *a, const void *b)
{
	const struct present_key *x = a, *y = b;

	if (x->kind != y->kind)
		return x->kind < y->kind ? -1 : 1;
	if (x->value != y->value)
		return x->value < y->value ? -1 : 1;
	return (x->serial > y->serial) - (x->serial < y->serial);
}

static const struct present_key *key_at(const struct present_index *index, size_t i,
					const struct present_key *like)
{
	const struct present_key *key = i < index->n ? &index->keys[i] : NULL;

	return key && key->kind == like->kind && key->value == like->value ? key : NULL;
}

const struct present_key *present_find(const struct present_index *index, enum present_kind kind,
				       uint64_t value)
{
	const struct present_key wanted = { kind, value, 0 };
	size_t low = 0, high = index->n;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (compare_keys(&index->keys[middle], &wanted) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return key_at(index, low, &wanted);
}

const struct present_key *present_next(const struct present_index *index,
				       const struct present_key *key)
{
	return key_at(index, (size_t)(key - index->keys) + 1, key);
}

int present_relatives(const struct present_index *index, const struct version_vector *vector,
		      struct buf *ret)
{
	int r = 0;

	for (size_t i = 0; i < vector->n_seen; i++)
		for (const struct present_key *key =
			 present_find(index, PRESENT_ACTOR, vector->seen[i].last.actor);
		     r == 0 && key; key = present_next(index, key))
			r = add_number(ret, key->serial);
	sort_unique(ret);
	return r;
}

int present_notable(const struct present_index *index, struct buf *ret)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < index->n; i++) {
		const struct present_key *key = &index->keys[i];

		if (key->kind == PRESENT_CONFLICTS || key_at(index, i + 1, key) ||
		    (i > 0 && key_at(index, i - 1, key)))
			r = add_number(ret, key->serial);
	}
	sort_unique(ret);
	return r;
}

int present_all(const struct present_index *index, struct buf *ret)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < index->n; i++)
		r = add_number(ret, index->keys[i].serial);
	sort_unique(ret);
	return r;
}

bool present_is_version(const struct pin *pin, const struct version_info *info)
{
	return version_is_made(info) ||
	       (info->has_own_keys && pin_find_metadata(pin, VERSION_VECTOR_KEY));
}

void present_deinit(struct present_index *index)
{
	free(index->keys);
	*index = (struct present_index){ 0 };
}

/* ---- updating ---- */

struct update {
	const struct present_index *old;
	struct present_index added; /* the new keys, not sorted yet */
	struct buf names;           /* uint64_t: the names whose pins are read again */
	struct pin pin;
	struct version_vector vector;
};

static int add_key(struct update *update, enum present_kind kind, uint64_t value, uint64_t serial)
{
	if (array_room(update->added.keys, update->added.n) < 0)
		return -ENOMEM;
	update->added.keys[update->added.n++] = (struct present_key){ kind, value, serial };
	return 0;
}

/* Decodes the row into update.pin. Returns 1 for a present pin that files/ lists, and otherwise 0
 * or -ENOMEM. */
static int read_present(struct update *update, const struct pin_row *row, struct version_info *ret)
{
	int r;

	pin_reset(&update->pin);
	r = pinset_decode(row, &update->pin, NULL);
	if (r < 0)
		return r == -ENOMEM ? r : 0;
	version_info_read(&update->pin, ret);
	return !version_is_earlier(ret) && update->pin.name.n > 0 &&
	       update->pin.type != PIN_TYPE_CLUSTERDAG && update->pin.type != PIN_TYPE_SHARD;
}

/* Adds the name of the row to update.names. With @if_known, the name is added only if it has a
 * version in the old index. A name that the store has not indexed yet is left to the next update.
 */
static int add_name(struct update *update, const struct store_txn *txn, const struct pin_row *row,
		    bool if_known)
{
	uint64_t name;
	const int r =
	    if_known && update->old->n == 0 ? -ENOENT : pinset_name_number(txn, row, &name);

	if (r < 0)
		return r == -ENOMEM ? r : 0;
	return if_known && !present_find(update->old, PRESENT_NAME, name)
		   ? 0
		   : add_number(&update->names, name);
}

static int read_changed(struct update *update, const struct store_txn *txn, uint64_t serial)
{
	struct version_info info;
	struct pin_row row;
	int r;

	if (pinset_row(txn, serial, &row) < 0)
		return 0;
	r = add_name(update, txn, &row, true);
	if (r == 0 && version_info_may_be_in(row.value, row.value_len))
		r = read_present(update, &row, &info);
	if (r <= 0 || !present_is_version(&update->pin, &info))
		return r < 0 ? r : 0;
	r = add_name(update, txn, &row, false);
	if (r == 0)
		r = version_vector_read(&update->pin, &update->vector);
	for (size_t i = 0; r >= 0 && i < update->vector.n_seen; i++)
		r = add_key(update, PRESENT_ACTOR, update->vector.seen[i].last.actor, serial);
	if (r >= 0 && (update->vector.conflicts.len > 0 || update->vector.has_more_conflicts))
		r = add_key(update, PRESENT_CONFLICTS, 0, serial);
	return r < 0 ? r : 0;
}

static int read_name(struct update *update, const struct store_txn *txn, uint64_t name)
{
	const size_t before = update->added.n;
	size_t versions = 0, foreign = 0;
	struct version_info info;
	struct pin_row row;
	int r = 0;

	for (uint64_t serial = 0; r >= 0 && names_next_pin(txn, name, serial, &serial) == 0;) {
		r = pinset_row(txn, serial, &row) == 0 ? read_present(update, &row, &info) : 0;
		if (r <= 0 || info.suffixed)
			continue;
		if (present_is_version(&update->pin, &info))
			versions++;
		else if (++foreign > PRESENT_FOREIGN_MAX)
			continue;
		r = add_key(update, PRESENT_NAME, name, serial);
	}
	if (versions == 0)
		update->added.n = before;
	return r < 0 ? r : 0;
}

/* Sorts @set, and calls @each for its numbers, in transactions of a limited length. */
static int read_each(struct update *update, struct store *store, struct buf *set,
		     int (*each)(struct update *update, const struct store_txn *txn,
				 uint64_t number))
{
	int r = 0;

	sort_unique(set);
	for (size_t i = 0; r == 0 && i < count_of(set);) {
		const size_t end = i + PINSET_TURN_ROWS;
		struct store_txn *txn;

		r = store_read(store, &txn);
		if (r < 0)
			break;
		update->added.lacks_names |= store_info(txn)->names_after > 0;
		for (; r == 0 && i < count_of(set) && i < end; i++)
			r = each(update, txn, numbers_of(set)[i]);
		store_read_end(txn);
	}
	return r;
}

/* Merges the added keys with the old ones that are still valid. */
static int merge_keys(struct update *update, const struct buf *changed, struct present_index *ret)
{
	struct present_key *keys = calloc(update->old->n + update->added.n + 1, sizeof(*keys));
	size_t n = 0, next = 0;

	if (!keys)
		return -ENOMEM;
	if (update->added.n > 1)
		qsort(update->added.keys, update->added.n, sizeof(*keys), compare_keys);
	for (size_t i = 0; i < update->old->n; i++) {
		const struct present_key *key = &update->old->keys[i];

		if (key->kind == PRESENT_NAME ? has_number(&update->names, key->value)
					      : has_number(changed, key->serial))
			continue;
		while (next < update->added.n && compare_keys(&update->added.keys[next], key) < 0)
			keys[n++] = update->added.keys[next++];
		keys[n++] = *key;
	}
	while (next < update->added.n)
		keys[n++] = update->added.keys[next++];
	*ret = (struct present_index){ keys, n, update->added.lacks_names };
	return 0;
}

int present_update(const struct present_index *old, struct buf *changed, bool rereads,
		   struct store *store, struct present_index *ret)
{
	struct update update = { .old = old };
	int r = 0;

	pin_init(&update.pin);
	for (size_t i = 0; r == 0 && (rereads || old->lacks_names) && i < old->n; i++)
		r = add_number(changed, old->keys[i].serial);
	if (r == 0)
		r = read_each(&update, store, changed, read_changed);
	/* A changed pin may have lost its name, so its former name is read again too. */
	for (size_t i = 0; r == 0 && i < old->n; i++)
		if (old->keys[i].kind == PRESENT_NAME && has_number(changed, old->keys[i].serial))
			r = add_number(&update.names, old->keys[i].value);
	if (r == 0)
		r = read_each(&update, store, &update.names, read_name);
	if (r == 0)
		r = merge_keys(&update, changed, ret);
	pin_deinit(&update.pin);
	version_vector_deinit(&update.vector);
	buf_deinit(&update.names);
	present_deinit(&update.added);
	return r;
}
