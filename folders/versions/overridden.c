#include "folders/versions/overridden.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/pins/change.h"
#include "cluster/pins/pinning.h"
#include "types/hash.h"
#include "types/pin_pb.h"
#include "types/versions/version_info.h"
#include "types/versions/version_vector.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/order.h"

/* Two concurrent changes of a pin leave their own values, and the one that both have changed. */
#define CONCURRENT_VALUES_MIN 3

struct value {
	struct consensus_value stored;
	int64_t mark;
	uint64_t substance; /* a hash of all that a passing leaves as it is */
	enum version_end end;
	int64_t replaced;             /* see version_info.replaced */
	struct version_vector vector; /* that of an origin, if the pin has no stamps */
};

/* Fills the other fields from value->stored. Returns 0 or -errno. */
static int decode_value(const struct pin_row *row, struct value *value)
{
	struct buf encoded = BUF_INIT(0);
	struct version_info info;
	struct pin pin;
	int r;

	pin_init(&pin);
	r = pin_pb_decode(value->stored.p, value->stored.n, &pin, NULL);
	if (r == 0)
		r = cid_from_bytes(row->cid, row->cid_len, &pin.cid, NULL);
	if (r == 0)
		r = version_vector_of_pin(&pin, &value->vector);
	if (r < 0)
		goto out;
	version_info_read(&pin, &info);
	value->end = info.end;
	value->replaced = info.replaced;
	value->mark = version_info_passed_mark(&pin);
	pin.timestamp = PIN_TIME_UNSET;
	r = version_info_forget_holders(&pin);
	if (r < 0)
		goto out;
	r = pin_pb_encode(&pin, &encoded);
	if (r == 0)
		value->substance = hash_short(encoded.data, encoded.len);
out:
	buf_deinit(&encoded);
	pin_deinit(&pin);
	return r;
}

static int add_value(void *values, const struct consensus_value *stored)
{
	return buf_append(values, &(struct value){ .stored = *stored }, sizeof(struct value));
}

static void free_values(struct buf *values)
{
	struct value *all = (void *)values->data;

	for (size_t i = 0; i < values->len / sizeof(*all); i++)
		version_vector_deinit(&all[i].vector);
	buf_deinit(values);
}

/* Puts the value that wins first. */
static int compare_values(const void *a, const void *b)
{
	const struct consensus_value *x = &((const struct value *)a)->stored;
	const struct consensus_value *y = &((const struct value *)b)->stored;

	return x->priority != y->priority ? uint64_compare(&y->priority, &x->priority)
					  : bytes_compare(y->p, y->n, x->p, x->n);
}

/* The import of a new pin can bring a mark from another history. So a passing also needs a value
 * before it from which it can have been made. */
static bool is_passing(const struct value *value, const struct value *end)
{
	bool has_source = false;

	for (const struct value *lower = value + 1; value->mark != 0 && lower < end; lower++) {
		if (lower->mark == value->mark)
			return false;
		has_source |= lower->substance == value->substance;
	}
	return has_source;
}

/* Fills the empty @ret with the valid values of @row, the one that wins first. It stays empty if
 * the pin has had no concurrent changes. Returns 0 or -errno. */
static int read_values(const struct cluster *cluster, const struct store_txn *txn,
		       const struct pin_row *row, struct buf *ret)
{
	const bool has_history = cluster->consensus && cluster->consensus->ops->each_value;
	int r = has_history && !(row->flags & PIN_ROW_PENDING)
		    ? cluster->consensus->ops->each_value(txn, row, 0, add_value, ret)
		    : 0;
	struct value *all = (void *)ret->data;
	const size_t n = ret->len / sizeof(*all);
	size_t n_valid = 0;

	for (size_t i = 0; r == 0 && n >= CONCURRENT_VALUES_MIN && i < n; i++) {
		struct value value = all[i];

		r = decode_value(row, &value);
		if (r == 0)
			all[n_valid++] = value;
		else
			version_vector_deinit(&value.vector);
		r = r == -ENOMEM ? r : 0;
	}
	ret->len = n_valid * sizeof(*all);
	if (n_valid > 1)
		qsort(all, n_valid, sizeof(*all), compare_values);
	return r;
}

static bool is_supersession(enum version_end end)
{
	return end == VERSION_REPLACED || end == VERSION_MOVED;
}

/* Returns the present value with a later version vector that the supersession @change has not seen,
 * or NULL. */
static const struct value *find_unseen(const struct value *change, const struct value *end)
{
	for (const struct value *lower = change + 1; is_supersession(change->end) && lower < end;
	     lower++) {
		if (is_passing(lower, end))
			continue;
		if (version_vector_supersedes(&lower->vector, &change->vector))
			return lower->end == VERSION_PRESENT ? lower : NULL;
		if (lower->end == VERSION_PRESENT)
			break;
	}
	return NULL;
}

struct overridden {
	struct consensus_value value;
	bool by_passing;
};

/* Returns 1 and the overridden value of @row, 0 if there is none, or -errno. */
static int find(const struct cluster *cluster, const struct store_txn *txn,
		const struct pin_row *row, struct overridden *ret)
{
	struct buf values = BUF_INIT(0);
	int r = read_values(cluster, txn, row, &values);
	const struct value *all = (void *)values.data, *change = all, *unseen;
	const size_t n = values.len / sizeof(*all);

	if (r == 0 && n > 0) {
		while (is_passing(change, all + n))
			change++;
		unseen = find_unseen(change, all + n);
		r = unseen || change->substance != all->substance;
		*ret = (struct overridden){ unseen ? unseen->stored : change->stored, !unseen };
	}
	free_values(&values);
	return r;
}

int overridden_check(const struct cluster *cluster, const struct store_txn *txn,
		     const struct pin_row *row, const struct pin *pin)
{
	struct overridden overridden;

	if ((version_info_passed_mark(pin) == 0 && !version_pin_is_earlier(pin)) ||
	    cluster->opt.offline || cluster->opt.config->follower_mode)
		return 0;
	return find(cluster, txn, row, &overridden);
}

int overridden_find_displacement(const struct cluster *cluster, const struct store_txn *txn,
				 const struct pin_row *row, int64_t *ret_time)
{
	struct buf values = BUF_INIT(0);
	const int r = read_values(cluster, txn, row, &values);
	const struct value *all = (void *)values.data, *displaced = NULL;
	const size_t n = values.len / sizeof(*all);
	bool is_superseded = false, is_found;

	/* Only a present version is displaced or superseded. So if no present value lies between
	 * two such changes, they are concurrent. */
	for (size_t i = 0; r == 0 && i < n; i++) {
		if (all[i].end == VERSION_PRESENT && !is_passing(&all[i], all + n))
			break;
		is_superseded |= is_supersession(all[i].end);
		if (all[i].end == VERSION_DISPLACED)
			displaced = &all[i];
	}
	is_found = displaced && is_superseded;
	if (is_found)
		*ret_time = displaced->replaced;
	free_values(&values);
	return r < 0 ? r : is_found;
}

struct repetition {
	struct change_plan plan;
	uint64_t serials[];
};

static int add_item(struct cluster_request *rq, const struct store_txn *txn,
		    const struct pin_row *row, struct err *e)
{
	struct overridden overridden = { 0 };
	struct cluster_item *item;
	int r = find(rq->cluster, txn, row, &overridden);

	if (r <= 0)
		return r;
	item = &rq->items[rq->n_items++];
	item->as_it_was = true;
	pin_reset(&item->pin);
	r = pin_pb_decode(overridden.value.p, overridden.value.n, &item->pin, e);
	if (r < 0)
		return r;
	r = cid_from_bytes(row->cid, row->cid_len, &item->pin.cid, e);
	if (r < 0)
		return r;
	r = pinning_pass_on(cluster_change_of(rq)->candidates, NULL, &item->pin);
	if (r < 0)
		return r;
	if (!overridden.by_passing)
		return 0;
	return version_info_mark_passed(&item->pin, &rq->who.peer, clock_now_ns());
}

static int fill(struct change_plan *plan, struct cluster_request *rq, const struct store_txn *txn,
		struct err *e)
{
	const struct repetition *repetition = container_of(plan, struct repetition, plan);
	struct pin_row row;
	int r = 0;

	for (size_t i = 0; r == 0 && i < plan->items_max; i++)
		if (pinset_row(txn, repetition->serials[i], &row) == 0)
			r = add_item(rq, txn, &row, e);
	return r;
}

struct cluster_request *overridden_request(const uint64_t *serials, size_t n)
{
	struct repetition *repetition = calloc(1, sizeof(*repetition) + n * sizeof(*serials));

	if (!repetition)
		return NULL;
	repetition->plan = (struct change_plan){ .items_max = n, .fill = fill };
	memcpy(repetition->serials, serials, n * sizeof(*serials));
	return cluster_change_planned(&repetition->plan);
}
